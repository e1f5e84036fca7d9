//! What it means for applications that a field has no equivalent, and what to do.

/// Names of fields, and the remedy for everything below them. The first row that matches counts.
const REMEDIES: &[[&str; 2]] = &[
    [
        "entityOperator",
        "isn't needed: the operator itself manages topics and users",
    ],
    [
        "cruiseControl",
        "there is no Cruise Control, so nothing is balanced by CPU or network load. Run `rebalance` after adding \
         brokers (docs/scaling.md)",
    ],
    [
        "kafkaExporter",
        "the operator exports consumer lag itself, under other names: change your dashboards and alerts \
         (docs/monitoring.md)",
    ],
    [
        "metricsConfig",
        "the metrics are fixed, and may have other names: use the chart's dashboards and alerts (docs/monitoring.md)",
    ],
    [
        "jmxOptions",
        "JMX isn't reachable from other pods: let your tools read the metrics instead (docs/monitoring.md)",
    ],
    [
        "tieredStorage",
        "there is no tiered storage: size the volumes for all records, also the remote ones",
    ],
    [
        "maintenanceTimeWindows",
        "restarts can happen at any time: set spec.maintenance.windows, which have a start and a duration \
         (docs/restarts.md)",
    ],
    [
        "clusterCa clientsCa validityDays renewalDays",
        "certificates have this operator's lifetimes: change them in spec.security.tls (docs/certificates.md)",
    ],
    [
        "authorization",
        "only Kafka's own ACLs are checked: give each KafkaUser the roles or ACLs that its application needs \
         (docs/users.md)",
    ],
    [
        "quotas",
        "there are no limits for a whole broker, and producers aren't stopped before a disk is full: use \
         defaultUserQuotas and the disk alerts",
    ],
    [
        "brokerCertChainAndKey",
        "the listener gets a certificate of the new cluster CA: for your own, with the new host names, set its \
         certificate.secretName (docs/certificates.md)",
    ],
    [
        "configuration",
        "the listener gets addresses of its own, because the old ones are in use during the move: set its exposure \
         (docs/expose.md)",
    ],
    [
        "image brokerRackInitImage clientRackInitImage",
        "Strimzi's images don't run here, so apache/kafka is used: add what your image had as plugins or volumes",
    ],
    [
        "metadataVersion",
        "a new cluster has the metadata version of its Kafka. Applications aren't affected",
    ],
    [
        "livenessProbe readinessProbe",
        "the operator sets the probes. Applications aren't affected",
    ],
    [
        "logging",
        "the default log levels apply: for brokers, set spec.logging.loggers",
    ],
    [
        "jvmOptions",
        "the operator chooses this: change it in jvm if you need it (docs/tuning.md)",
    ],
    [
        "deleteClaim",
        "volumes stay when the cluster is deleted: delete them yourself, or see storage.reclaim (docs/scaling.md)",
    ],
    [
        "storage",
        "volumes have only a size and a StorageClass, and the first one has the metadata log: put other wishes into \
         the StorageClass",
    ],
    [
        "securityContext",
        "pods always have the restricted security profile: for another user id, set spec.security.runAsUser of the \
         cluster",
    ],
    [
        "template",
        "has no equivalent: check the labels, annotations and pod settings that exist (docs/cluster.md)",
    ],
    [
        "zookeeper",
        "KRaft controllers replace ZooKeeper: tools that connect to it must use Kafka's admin API",
    ],
    [
        "rack",
        "isn't converted, so clients may read from another zone: set highAvailability.rack of the cluster, and \
         client.rack of consumers",
    ],
    ["tracing", "no traces are sent: instrument the applications instead"],
    [
        "build",
        "no image is built or pushed: each worker downloads its plugins (docs/connect.md)",
    ],
    [
        "externalConfiguration",
        "connectors don't get these files and variables: list their Secrets in spec.secrets, and write \
         ${secret:NAME:KEY}",
    ],
    [
        "autoRestart",
        "failed tasks are always restarted, with growing pauses: stop the connector if you don't want that",
    ],
    [
        "listOffsets alterOffsets",
        "offsets don't go through ConfigMaps: use `connector offsets`",
    ],
    [
        "sourceConnector checkpointConnector heartbeatConnector",
        "a KafkaMirror always copies settings and group positions, and no ACLs, heartbeats or transformations: check \
         that this suits you (docs/mirrors.md)",
    ],
    [
        "config",
        "this setting isn't converted: write it as text, where the new resource has a config",
    ],
    [
        "version",
        "the newest installed version of the plugin runs: install only the one that you need",
    ],
];

/// Other parts of these fields are converted, so a note names the part.
const PARTLY_CONVERTED: [&str; 8] = [
    "configuration",
    "template",
    "storage",
    "jvmOptions",
    "build",
    "config",
    "logging",
    "quotas",
];

/// The path that the note is about, and its message.
pub fn of(path: &str) -> (String, &'static str) {
    let parts: Vec<&str> = path.split('/').collect();
    let found = REMEDIES.iter().find_map(|[names, remedy]| {
        let (index, name) = parts
            .iter()
            .enumerate()
            .find(|(_, part)| names.split(' ').any(|name| name == **part))?;
        let length = index + if PARTLY_CONVERTED.contains(name) { 3 } else { 1 };
        Some((parts.get(..length).unwrap_or(&parts).join("/"), *remedy))
    });

    found.unwrap_or_else(|| {
        (
            path.to_owned(),
            "the importer doesn't know this field or value, so it has no effect: look for an equivalent in \
             docs/reference.md",
        )
    })
}
