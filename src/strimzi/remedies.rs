//! What it means for applications that a field has no equivalent, and what to do.

use super::weight::Weight::{self, Breaks, Information, Lost};

struct Row {
    weight: Weight,
    /// Names of fields, with spaces between them.
    fields: &'static str,
    message: &'static str,
}

const fn row(weight: Weight, fields: &'static str, message: &'static str) -> Row {
    Row {
        weight,
        fields,
        message,
    }
}

pub struct Remedy {
    pub weight: Weight,
    /// The part of the path that the note is about.
    pub path: String,
    pub message: &'static str,
}

/// A row is for everything below its fields. The first that matches counts.
const REMEDIES: &[Row] = &[
    row(
        Breaks,
        "watchedNamespace",
        "the topics and users of that namespace aren't imported: import them with -f, and make it a team \
         (docs/team-namespaces.md)",
    ),
    row(
        Information,
        "entityOperator",
        "isn't needed: the operator itself manages topics and users",
    ),
    row(
        Lost,
        "maxConnections maxConnectionCreationRate",
        "a listener has no connection limits of its own: set max.connections and max.connection.creation.rate of the \
         whole broker in tuning.config",
    ),
    row(
        Breaks,
        "alternativeNames",
        "the certificates don't have these names: list those of Services in bootstrapAliases, or set the listener's \
         certificate (docs/certificates.md)",
    ),
    row(
        Information,
        "useServiceDnsDomain",
        "brokers advertise names that end with .svc, which the search domains of pods complete",
    ),
    row(
        Lost,
        "ipFamilyPolicy ipFamilies",
        "Services have the default IP family of the Kubernetes cluster: check that your clients reach it",
    ),
    row(
        Lost,
        "cruiseControl",
        "there is no Cruise Control. The operator balances disks and traffic, but not CPU load: run `rebalance`, or set \
         capacity.rebalance (docs/rebalance.md)",
    ),
    row(
        Lost,
        "kafkaExporter",
        "the operator exports consumer lag itself, under other names: change your dashboards and alerts \
         (docs/monitoring.md)",
    ),
    row(
        Lost,
        "metricsConfig",
        "the metrics are fixed, and may have other names: use the chart's dashboards and alerts (docs/monitoring.md)",
    ),
    row(
        Breaks,
        "jmxOptions",
        "JMX isn't reachable from other pods: let your tools read the metrics instead (docs/monitoring.md)",
    ),
    row(
        Breaks,
        "tieredStorage",
        "the plugin has no directory of its own in spec.kafka.image: add spec.tieredStorage (docs/tiered-storage.md), or \
         size the volumes for all records",
    ),
    row(
        Lost,
        "maintenanceTimeWindows",
        "restarts can happen at any time: set spec.maintenance.windows, which have a start and a duration \
         (docs/restarts.md)",
    ),
    row(
        Lost,
        "clusterCa clientsCa validityDays renewalDays",
        "certificates have this operator's lifetimes: change them in spec.security.tls (docs/certificates.md)",
    ),
    row(
        Breaks,
        "authorization",
        "only Kafka's own ACLs are checked: give each KafkaUser the roles or ACLs that its application needs \
         (docs/users.md)",
    ),
    row(
        Lost,
        "quotas",
        "there are no limits for a whole broker, and producers aren't stopped before a disk is full: use \
         defaultUserQuotas and the disk alerts",
    ),
    row(
        Breaks,
        "brokerCertChainAndKey",
        "the listener gets a certificate of the new cluster CA: for your own, with the new host names, set its \
         certificate.secretName (docs/certificates.md)",
    ),
    row(
        Breaks,
        "configuration",
        "the listener gets addresses of its own, because the old ones are in use during the move: set its exposure \
         (docs/expose.md)",
    ),
    row(
        Lost,
        "image brokerRackInitImage clientRackInitImage",
        "Strimzi's images don't run here, so apache/kafka is used: add what your image had as plugins or volumes",
    ),
    row(
        Information,
        "metadataVersion",
        "a new cluster has the metadata version of its Kafka, so it can't go back to an earlier minor version",
    ),
    row(
        Information,
        "livenessProbe readinessProbe",
        "the operator sets the probes. Applications aren't affected",
    ),
    row(
        Lost,
        "logging",
        "the default log levels apply: for brokers, set spec.logging.loggers",
    ),
    row(
        Lost,
        "jvmOptions",
        "the operator chooses this: change it in jvm if you need it (docs/tuning.md)",
    ),
    row(
        Lost,
        "deleteClaim",
        "volumes stay when the cluster is deleted: delete them yourself, or see storage.reclaim (docs/scaling.md)",
    ),
    row(
        Lost,
        "storage",
        "volumes have only a size and a StorageClass, and the first one has the metadata log: put other wishes into \
         the StorageClass",
    ),
    row(
        Lost,
        "securityContext",
        "pods always have the restricted security profile: for another user id, set spec.security.runAsUser of the \
         cluster",
    ),
    row(
        Lost,
        "template",
        "has no equivalent: check the labels, annotations and pod settings that exist (docs/cluster.md)",
    ),
    row(
        Information,
        "zookeeper",
        "KRaft controllers replace ZooKeeper: tools that connect to it must use Kafka's admin API",
    ),
    row(
        Lost,
        "rack",
        "isn't converted, so clients may read from another zone: set highAvailability.rack of the cluster, and \
         client.rack of consumers",
    ),
    row(
        Lost,
        "tracing",
        "no traces are sent: instrument the applications instead",
    ),
    row(
        Information,
        "build",
        "no image is built or pushed: each worker downloads its plugins (docs/connect.md)",
    ),
    row(
        Breaks,
        "externalConfiguration",
        "connectors don't get these files and variables: list their Secrets in spec.secrets, and write \
         ${secret:NAME:KEY}",
    ),
    row(
        Lost,
        "autoRestart",
        "failed tasks are always restarted, with growing pauses: stop the connector if you don't want that",
    ),
    row(
        Information,
        "listOffsets alterOffsets",
        "offsets don't go through ConfigMaps: use `connector offsets`",
    ),
    row(
        Lost,
        "sourceConnector checkpointConnector heartbeatConnector",
        "a KafkaMirror always copies settings and committed offsets, and no ACLs, heartbeats or transformations: check \
         that this suits you (docs/mirrors.md)",
    ),
    row(
        Lost,
        "config",
        "this setting isn't converted: write it as text, where the new resource has a config",
    ),
    row(
        Lost,
        "version",
        "the newest installed version of the plugin runs: install only the one that you need",
    ),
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

pub fn of(path: &str) -> Remedy {
    let parts: Vec<&str> = path.split('/').collect();
    let found = REMEDIES.iter().find_map(|row| {
        let mut named = parts.iter().enumerate();
        let (index, name) = named.find(|(_, part)| row.fields.split(' ').any(|name| name == **part))?;
        let length = index + if PARTLY_CONVERTED.contains(name) { 3 } else { 1 };
        Some(Remedy {
            weight: row.weight,
            path: parts.get(..length).unwrap_or(&parts).join("/"),
            message: row.message,
        })
    });

    found.unwrap_or_else(|| Remedy {
        weight: Lost,
        path: path.to_owned(),
        message: "the importer doesn't know this field or value, so it has no effect: look for an equivalent in \
                  docs/reference.md",
    })
}
