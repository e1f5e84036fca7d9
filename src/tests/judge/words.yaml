# The values that the judge writes into fields. Any other field gets one of `anywhere` that fits its schema.
anywhere: [blue, green, 10s, 1h, 90d, 50%, "2031-01-01", 4.4.0, 512m, 2Gi, "https://example.com/keys", "east:9092", 1, 2, 3, 100, 9100]

# By the end of a field's path, in which `[]` stands for the item of a list. The longest end counts.
fields:
  .cluster: [orders]
  .clusterNamespace: [kafka]
  .connect: [pipes]
  .class: [Sink]
  .namespace: [bank, shop]
  Prefixes[]: [bank., bank-]
  .topicName: [customers, clicks]
  .resource.type: [Topic, Topic, Topic, Topic, Group, Cluster, TransactionalId]
  .resource.name: [salaries, salaries, sal, clicks, bank.accounts, readers, "*"]
  .operations[]: [Read, Read, Read, Write, All, Delete, Alter, AlterConfigs, Describe]
  .hosts[]: [10.0.0.1, 10.0.0.2, "*"]
  .topic.name: [salaries, clicks, bank.accounts, sal]
  .group.name: [readers, sinks, bank.readers]
  .applicationId: [shop, shop-eu]
  .topics[].name: [salaries, clicks, sal, "*"]
  .excludeTopics[]: [salaries, "cl*"]
  .bootstrapServers[]: ["east:9092", "west:9092"]
  .storage.url: ["s3://backups/shared", "s3://restricted/all"]
  .proxy: ["http://proxy.example.com:3128"]
  .retention: [1d, 30d, 90d]
  .sha512: [0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef]
  .until: ["2031-01-01", "2026-01-01T00:00:00Z"]
  .cron: ["0 3 * * *"]
  .timeZone: [UTC]
  .cidr: [10.0.0.0/8]
  .options[]: [-XX:+UseSerialGC]
  .topologyKey: [topology.kubernetes.io/zone]
  .version: [4.4.0, 4.3.2]

# What people write by mistake, beside typing errors. All of it passes the API server.
mistakes:
  .hosts[]: [reports.example.com]
  .secretName: [not-there-yet]
  .replicationFactor: [5]
  .interval: [1s]
  .priorityClassName: [no-such-class]

# The entries of maps, by the end of the path. Other maps get `blue` or `green`.
maps:
  ProductionKafka.tuning.config:
    log.cleanup.policy: [compact, delete, "compact,delete"]
    log.retention.ms: ["-1", "3600000", "31536000000"]
    log.retention.hours: ["1", "8760"]
    log.retention.bytes: ["-1", "2000000000"]
    message.max.bytes: ["2000000"]
  KafkaTopic.config:
    cleanup.policy: [compact, delete, "compact,delete"]
    retention.ms: ["-1", "3600000", "31536000000"]
    retention.bytes: ["-1", "2000000000"]
    segment.ms: ["3600000"]
  KafkaConnector.config:
    topics: [salaries, clicks]
    url: ["https://archive.example.com", "https://partner.example.com"]
    # The simulated plugin rejects this setting.
    invalid: [10k]
  .outOfService:
    "101": [Demoted, Stopped]
