//! The settings that all workers of a group share. Each pod adds its own name and the login when it starts.

use super::group::{STORE, STORE_PASSWORD, TLS, Workers};
use super::plugins;
use crate::model::connect::{PROVIDER, SECRETS};
use crate::model::listeners::ports;
use crate::model::settings::properties;
use std::collections::BTreeMap;

const DIRECTORY_PROVIDER: &str = "org.apache.kafka.common.config.provider.DirectoryConfigProvider";
const JSON: &str = "org.apache.kafka.connect.json.JsonConverter";

const DEFAULTS: [(&str, &str); 15] = [
    ("key.converter", JSON),
    ("value.converter", JSON),
    ("exactly.once.source.support", "enabled"),
    ("consumer.isolation.level", "read_committed"),
    // Kafka leaves the tasks of a stopped worker idle for five minutes, and the partitions of its sinks for 45 seconds.
    ("scheduled.rebalance.max.delay.ms", "0"),
    ("consumer.session.timeout.ms", "10000"),
    ("offset.flush.interval.ms", "5000"),
    ("task.shutdown.graceful.timeout.ms", "20000"),
    // Clients give up the former address of a restarted broker after this time.
    ("socket.connection.setup.timeout.ms", "3000"),
    ("admin.socket.connection.setup.timeout.ms", "3000"),
    ("consumer.socket.connection.setup.timeout.ms", "3000"),
    ("producer.socket.connection.setup.timeout.ms", "3000"),
    // The cluster's default.
    ("config.storage.replication.factor", "-1"),
    ("offset.storage.replication.factor", "-1"),
    ("status.storage.replication.factor", "-1"),
];

/// The client settings that a connector may override. With an address or a login, it could send the workers'
/// credentials to a server of its choice.
const OVERRIDES: [&str; 36] = [
    "acks",
    "auto.offset.reset",
    "batch.size",
    "buffer.memory",
    "client.id",
    "client.rack",
    "compression.type",
    "connections.max.idle.ms",
    "default.api.timeout.ms",
    "delivery.timeout.ms",
    "enable.idempotence",
    "fetch.max.bytes",
    "fetch.max.wait.ms",
    "fetch.min.bytes",
    "group.id",
    "heartbeat.interval.ms",
    "isolation.level",
    "linger.ms",
    "max.block.ms",
    "max.in.flight.requests.per.connection",
    "max.partition.fetch.bytes",
    "max.poll.interval.ms",
    "max.poll.records",
    "max.request.size",
    "metadata.max.age.ms",
    "partition.assignment.strategy",
    "receive.buffer.bytes",
    "reconnect.backoff.max.ms",
    "reconnect.backoff.ms",
    "request.timeout.ms",
    "retries",
    "retry.backoff.max.ms",
    "retry.backoff.ms",
    "send.buffer.bytes",
    "session.timeout.ms",
    "transaction.timeout.ms",
];

/// The settings as properties files. No key is in both.
pub struct Texts {
    pub public: String,
    /// What a user has written.
    pub secret: Option<String>,
}

pub fn texts(workers: &Workers<'_>) -> Texts {
    let fixed = fixed_settings(workers);
    let mut config = workers.config.clone();
    // A second listener would have its own TLS settings, or none.
    config.retain(|key, _| key != "admin.listeners" && !fixed.contains_key(key));

    let mut public = BTreeMap::from(DEFAULTS.map(|(key, value)| (key.to_owned(), value.to_owned())));
    public.retain(|key, _| !config.contains_key(key));
    public.extend(fixed);

    let secret = workers.has_secret_config().then(|| properties::text(&config));
    if secret.is_none() {
        public.extend(config);
    }
    Texts {
        public: properties::text(&public),
        secret,
    }
}

/// The settings that `config` can't replace.
fn fixed_settings(workers: &Workers<'_>) -> BTreeMap<String, String> {
    let mut settings = BTreeMap::new();
    let mut set = |key: &str, value: &str| settings.insert(key.to_owned(), value.to_owned());
    set("group.id", &workers.group_id);
    for topic in ["config", "offset", "status"] {
        set(&format!("{topic}.storage.topic"), &format!("{}{topic}", workers.topics));
    }

    set("plugin.path", plugins::DIRECTORY);
    set("connector.client.config.override.policy", "Allowlist");
    set("connector.client.config.override.allowlist", &OVERRIDES.join(","));

    // The provider fails if its directory doesn't exist.
    if !workers.secrets.is_empty() {
        set("config.providers", PROVIDER);
        set(&format!("config.providers.{PROVIDER}.class"), DIRECTORY_PROVIDER);
        set(&format!("config.providers.{PROVIDER}.param.allowed.paths"), SECRETS);
    }

    set("listeners", &format!("https://:{}", ports::CONNECT));
    set("rest.advertised.listener", "https");
    set("rest.advertised.port", &ports::CONNECT.to_string());

    let mut tls = |key: &str, value: &str| set(&format!("listeners.https.ssl.{key}"), value);
    tls("client.auth", "required");
    tls("enabled.protocols", "TLSv1.3");
    tls("cipher.suites", "TLS_AES_256_GCM_SHA384,TLS_AES_128_GCM_SHA256");
    tls("endpoint.identification.algorithm", "https");
    for store in ["keystore", "truststore"] {
        tls(&format!("{store}.type"), "PKCS12");
        tls(&format!("{store}.location"), &format!("{TLS}/{STORE}"));
        tls(&format!("{store}.password"), STORE_PASSWORD);
    }

    settings
}
