//! The settings that all workers of a group share. Each pod adds its own name and the login when it starts.

use super::group::{STORE, STORE_PASSWORD, TLS, Workers};
use crate::model::{ports, properties};
use std::collections::BTreeMap;

const BYTES: &str = "org.apache.kafka.connect.converters.ByteArrayConverter";

const DEFAULTS: [(&str, &str); 7] = [
    ("key.converter", BYTES),
    ("value.converter", BYTES),
    ("exactly.once.source.support", "enabled"),
    // Kafka leaves the tasks of a stopped worker idle for five minutes.
    ("scheduled.rebalance.max.delay.ms", "0"),
    ("offset.flush.interval.ms", "5000"),
    ("task.shutdown.graceful.timeout.ms", "20000"),
    // Otherwise a connector could send the workers' password to a server of its choice.
    ("connector.client.config.override.policy", "None"),
];

pub fn text(workers: &Workers<'_>) -> String {
    let mut all = BTreeMap::from(DEFAULTS.map(|(key, value)| (key.to_owned(), value.to_owned())));
    all.extend(workers.config.clone());
    // A second listener would have its own TLS settings, or none.
    all.remove("admin.listeners");
    let mut set = |key: &str, value: &str| all.insert(key.to_owned(), value.to_owned());
    set("group.id", workers.name);
    for topic in ["config", "offset", "status"] {
        set(&format!("{topic}.storage.topic"), &format!("{}-{topic}", workers.name));
        // The cluster's default.
        set(&format!("{topic}.storage.replication.factor"), "-1");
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
    properties::text(&all)
}
