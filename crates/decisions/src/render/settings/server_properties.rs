//! `server.properties` of one node: settings that follow from its role in the cluster, secure defaults, and then the
//! user's settings. Cluster-wide dynamic configuration must not be in this file, above all `min.insync.replicas`.

use crate::model::listeners::ports;
use crate::model::principals::Principals;
use crate::model::settings::properties;
use crate::model::settings::request_limit;
use crate::model::{Cluster, ClusterState, Node, Pool, names};
use crate::render::input::Input;
use crate::render::listeners::listener_properties;
use crate::render::pods::file_paths::DATA;
use crate::render::tiered_storage;
use productionkafka_api::TlsVersion;
use productionkafka_api::forbidden_settings::REPLICA_SELECTOR;
use std::collections::BTreeMap;

/// Key with the controllers that a node contacts when it starts.
pub const BOOTSTRAP_SERVERS: &str = "controller.quorum.bootstrap.servers";

/// Settings of every node.
const EVERY_NODE: [(&str, &str); 9] = [
    // Controllers authorize the requests that brokers forward, so they need the authorizer, too.
    (
        "authorizer.class.name",
        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    ),
    ("allow.everyone.if.no.acl.found", "false"),
    // If an out-of-sync replica became leader, acknowledged writes would be lost.
    ("unclean.leader.election.enable", "false"),
    ("ssl.endpoint.identification.algorithm", "https"),
    // Without these settings, a running broker can't load a renewed certificate with other names (KIP-978).
    ("ssl.allow.dn.changes", "true"),
    ("ssl.allow.san.changes", "true"),
    ("inter.broker.listener.name", listener_properties::REPLICATION),
    // Packets to the old address of a restarted pod may be dropped. With Kafka's default timeout of 10 s, a broker
    // that looks for the active controller there would be fenced before it tries another address
    // (`broker.session.timeout.ms` is 9 s).
    ("socket.connection.setup.timeout.ms", "2000"),
    ("socket.connection.setup.timeout.max.ms", "4000"),
];

/// Settings of every node with the role controller.
const CONTROLLERS: [(&str, &str); 1] = [
    // Joining automatically races with the removal of a voter: a removed controller that still runs would join again
    // (KAFKA-19850).
    ("controller.quorum.auto.join.enable", "false"),
];

/// Settings of every node with the role broker.
const BROKERS: [(&str, &str); 6] = [
    // A follower often asks a new leader before that one knows that it leads. Writes with `acks=all` wait for its next
    // attempt, which comes after 1 s by default.
    ("replica.fetch.backoff.ms", "100"),
    // A misspelled topic name in a client must not create a topic.
    ("auto.create.topics.enable", "false"),
    // Limits for the load by one client or by all clients. The replication listener is exempt from the totals.
    ("max.connections", "10000"),
    ("max.connections.per.ip", "1000"),
    ("max.connection.creation.rate", "200"),
    // A SASL user that was deleted is disconnected after an hour at most.
    ("connections.max.reauth.ms", "3600000"),
];

/// Prefixes of the settings in `tuning.config` that controllers use: limits of their own log, and defaults for topics,
/// which they create and validate. Thread counts and quotas for brokers aren't applied to controllers.
const CONTROLLER_KEYS: [&str; 14] = [
    "broker.heartbeat.interval.ms",
    "broker.session.timeout.ms",
    "auto.leader.rebalance.enable",
    "compression.",
    "delete.topic.enable",
    "initial.broker.registration.timeout.ms",
    "leader.imbalance.",
    "log.",
    "message.max.bytes",
    "metadata.",
    "num.partitions",
    "request.timeout.ms",
    "socket.connection.setup.",
    "socket.request.max.bytes",
];

/// Minimum heap in MiB for the default buffer size of Kafka's log cleaner.
const ROOM_FOR_CLEANER_MIB: u64 = 1024;
/// Kafka's default for `log.cleaner.dedupe.buffer.size`.
const CLEANER_BUFFER: u64 = 128 << 20;

/// Total buffer size in bytes for all log cleaner threads of a broker in this pool.
pub(super) const fn cleaner_buffer(pool: &Pool) -> u64 {
    if pool.heap_mib < ROOM_FOR_CLEANER_MIB {
        (pool.heap_mib << 20) / 8
    } else {
        CLEANER_BUFFER
    }
}

/// Reduces the buffer of the log cleaner for a small heap. The broker allocates it at start, so one that doesn't fit
/// causes an OutOfMemoryError at every start. An eighth of the heap is sufficient for the keys of several hundred
/// thousand records (24 bytes each).
fn cleaner(all: &mut BTreeMap<String, String>, pool: &Pool) {
    if pool.roles.broker && pool.heap_mib < ROOM_FOR_CLEANER_MIB {
        let bytes = cleaner_buffer(pool).to_string();
        all.insert("log.cleaner.dedupe.buffer.size".into(), bytes);
    }
}

/// Kafka lets the active segment of the metadata log grow to 1 GiB, and can't delete it. That would fill small volumes
/// on all controllers at once. These settings aren't part of the revision, and take effect with the next restart.
pub(crate) fn metadata_log_limits(cluster: &Cluster, node: &Node<'_>) -> BTreeMap<String, String> {
    const KAFKA_DEFAULTS: [(&str, u64); 2] = [
        ("metadata.log.segment.bytes", 1 << 30),
        ("metadata.max.retention.bytes", 100 << 20),
    ];
    const MIN_SEGMENT_BYTES: u64 = 8 << 20;

    if !node.roles.controller {
        return BTreeMap::new();
    }

    let size = node
        .pool
        .volumes
        .first()
        .and_then(|volume| crate::model::quantities::parse_bytes(&volume.size));
    let limit = size.map_or(u64::MAX, |size| (size / 8).max(MIN_SEGMENT_BYTES));

    let too_large = KAFKA_DEFAULTS
        .into_iter()
        .filter(|(key, default)| limit < *default && !cluster.config.contains_key(*key));
    too_large.map(|(key, _)| (key.to_owned(), limit.to_string())).collect()
}

/// Text of the file.
pub fn server_properties(input: &Input<'_>, node: &Node<'_>) -> String {
    let cluster = input.cluster;
    let state = input.state;
    let roles = node.roles;

    let mut all = BTreeMap::new();
    extend(&mut all, &EVERY_NODE);
    add_node_identity(&mut all, cluster, state, node);
    listener_properties::add(&mut all, input, node);
    add_security_settings(&mut all, cluster, state.principals);
    replication(&mut all, cluster);
    cleaner(&mut all, node.pool);
    all.extend(metadata_log_limits(cluster, node));
    tiered_storage::add_settings(&mut all, cluster, node);

    if roles.controller {
        extend(&mut all, &CONTROLLERS);
    }
    if roles.broker {
        extend(&mut all, &BROKERS);
        all.insert(
            request_limit::KEY.into(),
            request_limit::derived(cluster, node.pool).to_string(),
        );
        racks(&mut all, cluster, node);
        if cluster.security.creates_topics_automatically() {
            extend(&mut all, &[("auto.create.topics.enable", "true")]);
        }
    }

    // Settings that brokers apply without a restart are cluster-wide dynamic configuration. In this file, they would
    // need a restart.
    let belongs_in_file = |key: &str| {
        !cluster.is_dynamic(key) && (roles.broker || CONTROLLER_KEYS.iter().any(|known| key.starts_with(known)))
    };
    all.extend(
        cluster
            .config
            .clone()
            .into_iter()
            .filter(|(key, _)| belongs_in_file(key)),
    );

    properties::text(&all)
}

fn extend(all: &mut BTreeMap<String, String>, table: &[(&str, &str)]) {
    all.extend(table.iter().map(|(key, value)| ((*key).into(), (*value).into())));
}

fn add_node_identity(all: &mut BTreeMap<String, String>, cluster: &Cluster, state: &ClusterState, node: &Node<'_>) {
    let mut controllers: Vec<String> = cluster
        .controller_nodes(state)
        .iter()
        .map(|node| format!("{}:{}", node.names.host, ports::CONTROLLER))
        .collect();
    // The list has the present controllers, because none of them is ready during the quorum bootstrap, and the Service
    // of the controllers, which also finds later ones.
    controllers.push(format!("{}:{}", cluster.names.controllers_host(), ports::CONTROLLER));

    let log_dirs: Vec<String> = (0..node.disks.len()).map(log_dir).collect();
    all.insert("node.id".into(), node.id.to_string());
    all.insert("process.roles".into(), node.roles.process_roles().into());
    all.insert(BOOTSTRAP_SERVERS.into(), controllers.join(","));
    if !state.static_voters.is_empty() {
        all.insert("controller.quorum.voters".into(), static_voters(cluster, state));
    }
    all.insert("log.dirs".into(), log_dirs.join(","));
    all.insert(
        "num.recovery.threads.per.data.dir".into(),
        recovery_threads(node.pool).to_string(),
    );
}

/// Voters of a static quorum as `id@host:port`.
fn static_voters(cluster: &Cluster, state: &ClusterState) -> String {
    let nodes = cluster.nodes(state).into_iter();
    let voters = nodes.filter(|node| state.static_voters.contains(&node.id));
    let voters = voters.map(|node| format!("{}@{}:{}", node.id, node.names.host, ports::CONTROLLER));
    voters.collect::<Vec<_>>().join(",")
}

/// Log directory on volume `index`. It's a subdirectory, because the root of a file system may contain `lost+found`.
pub fn log_dir(index: usize) -> String {
    format!("{DATA}/{}/kafka-log", names::volume(index))
}

/// About one thread per core, and at least 2, Kafka's default. A restart after an unclean shutdown has to wait for log
/// recovery.
fn recovery_threads(pool: &Pool) -> u64 {
    pool.cores().clamp(2, 16)
}

/// Adds TLS versions, delegation tokens and super users. Nodes are super users, because controllers authorize the
/// requests that brokers forward (KIP-590).
fn add_security_settings(all: &mut BTreeMap<String, String>, cluster: &Cluster, principals: Principals) {
    let settings = &cluster.security;

    let protocols = match settings.minimum_tls {
        TlsVersion::V13 => "TLSv1.3",
        TlsVersion::V12 => "TLSv1.2,TLSv1.3",
    };
    let mut users = principals.super_users();
    users.extend(settings.super_users.iter().cloned());

    all.insert("ssl.enabled.protocols".into(), protocols.into());

    if let Some(tokens) = settings.delegation_tokens {
        let keys = [
            ("delegation.token.expiry.time.ms", tokens.expiry),
            ("delegation.token.max.lifetime.ms", tokens.max_lifetime),
        ];
        all.extend(keys.map(|(key, lifetime)| (key.to_owned(), lifetime.as_millis().to_string())));
    }

    // Distinguished names contain commas, so Kafka separates this list by semicolons.
    all.insert("super.users".into(), users.join(";"));
}

/// Replication settings for all nodes. Controllers need them, too: they create topics, so their
/// `default.replication.factor` applies.
fn replication(all: &mut BTreeMap<String, String>, cluster: &Cluster) {
    let factor = cluster.replication_factor.min(cluster.brokers()).max(1);
    let in_sync = cluster.min_in_sync_replicas.min(factor).max(1);

    for key in [
        "default.replication.factor",
        "offsets.topic.replication.factor",
        "transaction.state.log.replication.factor",
        "share.coordinator.state.topic.replication.factor",
    ] {
        all.insert(key.into(), factor.to_string());
    }
    for key in ["transaction.state.log.min.isr", "share.coordinator.state.topic.min.isr"] {
        all.insert(key.into(), in_sync.to_string());
    }
}

fn racks(all: &mut BTreeMap<String, String>, cluster: &Cluster, node: &Node<'_>) {
    if let Some(rack) = node.rack {
        all.insert("broker.rack".into(), rack.into());
    }
    if cluster.topology_key.is_some() {
        // Consumers with `client.rack` can read from a replica in their own rack (KIP-392).
        extend(all, &[REPLICA_SELECTOR]);
    }
}
