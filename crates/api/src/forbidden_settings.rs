//! Settings that nobody may give, as tables: what the operator sets itself, and what would load code, weaken the cluster or run a
//! command. The API server rejects them by the CEL rules made here, and broker keys by an admission policy of the chart.
//! `model::validate` checks the same tables again, because rules and policies may be older than the operator, or missing.
//!
//! The rules ask only how a text begins and ends: the apiserver limits what a rule may cost, and a key has no greatest length.

use kube::core::{Message, Rule};

pub const REPLICATION_FACTOR: &str = "highAvailability.replicationFactor";
pub const MIN_IN_SYNC_REPLICAS: &str = "highAvailability.minInSyncReplicas";

/// Broker keys that follow from another field, with that field.
pub const OWNED_KEYS: [(&str, &str); 29] = [
    ("advertised.listeners", "listeners"),
    (
        "allow.everyone.if.no.acl.found",
        "security: authorisation can't be switched off",
    ),
    (
        "auto.create.topics.enable",
        "KafkaTopic resources, or security.autoCreateTopics",
    ),
    ("broker.id", "nodePools"),
    ("broker.rack", "highAvailability.rack"),
    (
        "controlled.shutdown.enable",
        "nothing: clean shutdowns can't be switched off",
    ),
    ("cordoned.log.dirs", "nodePools"),
    ("default.replication.factor", REPLICATION_FACTOR),
    ("early.start.listeners", "listeners"),
    (
        "group.coordinator.new.enable",
        "nothing: the group coordinator is chosen by version",
    ),
    (
        "follower.replication.throttled.rate",
        "nothing: reassignments are throttled by the operator while they run",
    ),
    (
        "leader.replication.throttled.rate",
        "nothing: reassignments are throttled by the operator while they run",
    ),
    ("listeners", "listeners"),
    ("log.dir", "nodePools[].storage"),
    ("log.dirs", "nodePools[].storage"),
    ("metadata.log.dir", "nodePools[].storage"),
    ("min.insync.replicas", MIN_IN_SYNC_REPLICAS),
    ("node.id", "nodePools"),
    ("offsets.topic.replication.factor", REPLICATION_FACTOR),
    ("principal.builder.class", "listeners"),
    ("process.roles", "nodePools[].roles"),
    (
        "replica.alter.log.dirs.io.max.bytes.per.second",
        "nothing: moves between disks are throttled by the operator while they run",
    ),
    ("replica.selector.class", "highAvailability.rack"),
    ("share.coordinator.state.topic.min.isr", MIN_IN_SYNC_REPLICAS),
    ("share.coordinator.state.topic.replication.factor", REPLICATION_FACTOR),
    ("super.users", "security.authorization.superUsers"),
    ("transaction.state.log.min.isr", MIN_IN_SYNC_REPLICAS),
    ("transaction.state.log.replication.factor", REPLICATION_FACTOR),
    (
        "unclean.leader.election.enable",
        "nothing: it would lose acknowledged writes",
    ),
];

/// Keys of the operator that have the same value in every cluster. A spec may repeat it.
pub const CONSTANTS: [(&str, &str); 7] = [
    ("allow.everyone.if.no.acl.found", "false"),
    (
        "authorizer.class.name",
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    ),
    ("auto.create.topics.enable", "false"),
    ("controlled.shutdown.enable", "true"),
    ("group.coordinator.new.enable", "true"),
    ("ssl.endpoint.identification.algorithm", "https"),
    ("unclean.leader.election.enable", "false"),
];

/// Key and value that brokers get if the cluster has racks.
pub const REPLICA_SELECTOR: (&str, &str) = (
    "replica.selector.class",
    "org.apache.kafka.common.replica.RackAwareReplicaSelector",
);

/// The field that a key of the operator follows from.
pub fn field_of(key: &str) -> Option<&'static str> {
    OWNED_KEYS
        .iter()
        .find(|(owned, _)| *owned == key)
        .map(|(_, field)| *field)
}

/// Families of broker keys that the operator owns.
pub const OWNED_PREFIXES: [&str; 11] = [
    "advertised.",
    "authorizer.",
    "config.providers",
    "controller.",
    "inter.broker.",
    "listener.",
    "sasl.",
    "security.",
    "ssl.",
    "zookeeper.",
    "java.",
];

/// Beginnings of JVM options that run code, open a port, read files of options or undo what the operator sets.
pub const JVM_OPTIONS: [&str; 27] = [
    "-javaagent",
    "-agentlib",
    "-agentpath",
    "-Xrun",
    "-Xdebug",
    "-Xbootclasspath",
    "-Xmx",
    "-Xms",
    "-Xloggc",
    "-XX:OnError",
    "-XX:OnOutOfMemoryError",
    "-XX:Flags",
    "-XX:VMOptionsFile",
    "-XX:HeapDumpPath",
    "-XX:ErrorFile",
    "-XX:SharedArchiveFile",
    "-XX:MaxHeapSize",
    "-XX:InitialHeapSize",
    "-Dcom.sun.management",
    "-Dorg.apache.kafka",
    "-Djava.class.path",
    "-Djava.library.path",
    "-Djava.security",
    "-Djava.system.class.loader",
    "-Djavax.net.ssl",
    "-Dlog4j",
    "-Djdk.",
];

/// Of a map or list, `self`: refused if there is an item `k` of which the condition is true; the message names the first
/// such item (to join all of them may cost more than the apiserver allows).
fn none(condition: &str, advice: &str) -> Rule {
    let message = format!("self.filter(k, {condition})[0] + ' {advice}'");
    Rule::new(format!("!self.exists(k, {condition})")).message(Message::Expression(message))
}

fn quoted(texts: impl IntoIterator<Item = &'static str>) -> String {
    let all: Vec<String> = texts.into_iter().map(|text| format!("'{text}'")).collect();
    format!("[{}]", all.join(", "))
}

/// `tuning.jvm.options`.
pub fn jvm_options() -> Rule {
    let refused = quoted(JVM_OPTIONS);
    none(
        &format!("{refused}.exists(refused, k.startsWith(refused))"),
        "runs code, opens a port or undoes a safety setting, which is not allowed: remove it, and set the heap by \
         tuning.jvm.heap",
    )
}

/// `security.authorization.superUsers`.
pub fn super_users() -> Rule {
    none(
        "!k.startsWith('User:') || k in ['User:*', 'User:ANONYMOUS']",
        "is no principal that can be a super user: write User:<name>",
    )
}
