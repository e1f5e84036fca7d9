//! Client configuration for applications, by library. `client.properties` is for Java. It contains the certificates,
//! so it works wherever the Secret is mounted. `librdkafka.conf` and `kcat.conf` refer to files and need the Secret
//! mounted at [`MOUNT`].
//!
//! `client.properties` and `librdkafka.conf` also have the client settings of the cluster's tuning profile. The other
//! files have only the connection: share consumers reject some of those settings, and not every library reads lz4.
//! All files for librdkafka have the same partitioner.

use crate::model::settings::client_tuning::{self, Partitioner};
use crate::model::settings::properties;
use productionkafka_api::Profile;
use std::collections::BTreeMap;

/// `socket.connection.setup.timeout.ms` for Java clients. It covers only the TCP connection, and doubles with each
/// failure (KIP-601).
const JAVA_SETUP_MS: u32 = 3_000;
/// The same key for librdkafka. There it also covers TLS and authentication, which take seconds with a broker that has
/// just started, and it doesn't double.
const LIBRDKAFKA_SETUP_MS: u32 = 10_000;
/// Path where the Secret must be mounted for the files that refer to others.
pub const MOUNT: &str = "/etc/kafka-credentials";
/// Instead of a CA: the files name no trust store, so that clients use that of their system.
pub const SYSTEM_TRUST: &str = "";
/// The setting of librdkafka that names the trust store.
pub const CA_LOCATION: &str = "ssl.ca.location";
/// The file for librdkafka that every release has written.
pub const LIBRDKAFKA_FILE: &str = "librdkafka.conf";
/// Settings that are also keys of their own, for frameworks and charts that take variables.
const SINGLE_SETTINGS: [&str; 3] = ["security.protocol", "sasl.mechanism", "sasl.jaas.config"];

/// How the application authenticates. There's no `Debug`, because it contains a password.
#[derive(Clone, Copy)]
pub enum ClientCredentials<'a> {
    Scram {
        /// Use SCRAM-SHA-256 instead of SCRAM-SHA-512. The mechanism alternates with each new password.
        second: bool,
        username: &'a str,
        password: &'a str,
    },
    /// PEM texts.
    Mtls { certificate: &'a str, key: &'a str },
    /// The pod has the token of its ServiceAccount in the file `token` at [`MOUNT`].
    Token,
}

/// The configuration files, by name. With an empty `ca`, clients trust the CAs of their system.
pub fn client_files(
    bootstrap_servers: &str,
    ca: &str,
    credentials: ClientCredentials<'_>,
    profile: Profile,
    partitioner: Partitioner,
) -> BTreeMap<String, String> {
    let mut connection = librdkafka_settings(bootstrap_servers, ca, credentials);
    connection.extend(partitioner.setting().map(owned));
    let mut tuned = connection.clone();
    tuned.extend(
        client_tuning::client_settings(profile)
            .filter_map(|setting| setting.librdkafka)
            .map(owned),
    );

    let java_connection = java(bootstrap_servers, ca, credentials);
    let mut java_tuned = java_connection.clone();
    java_tuned.extend(
        client_tuning::client_settings(profile)
            .filter_map(|setting| setting.java)
            .map(owned),
    );

    let mut files = BTreeMap::from([
        ("client.properties".to_owned(), properties::text(&java_tuned)),
        ("connection.properties".to_owned(), properties::text(&java_connection)),
        (LIBRDKAFKA_FILE.to_owned(), lines(&tuned)),
        ("connection.conf".to_owned(), lines(&connection)),
        ("kcat.conf".to_owned(), lines(&connection)),
    ]);
    files.extend(
        java_connection
            .into_iter()
            .filter(|(key, _)| SINGLE_SETTINGS.contains(&key.as_str())),
    );
    files
}

fn owned((key, value): (&str, &str)) -> (String, String) {
    (key.to_owned(), value.to_owned())
}

const fn mechanism(second: bool) -> &'static str {
    if second { "SCRAM-SHA-256" } else { "SCRAM-SHA-512" }
}

pub(crate) fn java(bootstrap_servers: &str, ca: &str, credentials: ClientCredentials<'_>) -> BTreeMap<String, String> {
    let mut settings = BTreeMap::new();
    let mut set = |key: &str, value: String| settings.insert(key.to_owned(), value);

    set("bootstrap.servers", bootstrap_servers.to_owned());
    // A restarted broker has another address. Clients should abandon the old one after 3 s, not after Kafka's default
    // of 10 s.
    set("socket.connection.setup.timeout.ms", JAVA_SETUP_MS.to_string());

    if ca != SYSTEM_TRUST {
        set("ssl.truststore.type", "PEM".into());
        set("ssl.truststore.certificates", ca.to_owned());
    }
    set("ssl.endpoint.identification.algorithm", "https".into());

    match credentials {
        ClientCredentials::Scram {
            second,
            username,
            password,
        } => {
            set("security.protocol", "SASL_SSL".into());
            set("sasl.mechanism", mechanism(second).into());
            set("sasl.jaas.config", login_module(username, password));
        }
        ClientCredentials::Mtls { certificate, key } => {
            set("security.protocol", "SSL".into());
            set("ssl.keystore.type", "PEM".into());
            set("ssl.keystore.certificate.chain", certificate.to_owned());
            set("ssl.keystore.key", key.to_owned());
        }
        ClientCredentials::Token => {
            let package = "org.apache.kafka.common.security.oauthbearer";
            set("security.protocol", "SASL_SSL".into());
            set("sasl.mechanism", "OAUTHBEARER".into());
            set(
                "sasl.jaas.config",
                format!("{package}.OAuthBearerLoginModule required;"),
            );
            set(
                "sasl.login.callback.handler.class",
                format!("{package}.OAuthBearerLoginCallbackHandler"),
            );
            set("sasl.oauthbearer.token.endpoint.url", format!("file:{MOUNT}/token"));
        }
    }

    settings
}

/// A value in a JAAS configuration.
pub(crate) fn quoted(text: &str) -> String {
    format!(
        "\"{}\"",
        text.replace('\\', "\\\\")
            .replace('"', "\\\"")
            .replace('\n', "\\n")
            .replace('\r', "\\r")
    )
}

fn login_module(username: &str, password: &str) -> String {
    format!(
        "org.apache.kafka.common.security.scram.ScramLoginModule required username={} password={};",
        quoted(username),
        quoted(password)
    )
}

fn librdkafka_settings(
    bootstrap_servers: &str,
    ca: &str,
    credentials: ClientCredentials<'_>,
) -> BTreeMap<String, String> {
    let mut settings = BTreeMap::new();
    let mut set = |key: &str, value: String| settings.insert(key.to_owned(), value);

    set("bootstrap.servers", bootstrap_servers.to_owned());
    set("socket.connection.setup.timeout.ms", LIBRDKAFKA_SETUP_MS.to_string());
    if ca != SYSTEM_TRUST {
        set(CA_LOCATION, format!("{MOUNT}/ca.crt"));
    }
    set("ssl.endpoint.identification.algorithm", "https".into());

    match credentials {
        ClientCredentials::Scram {
            second,
            username,
            password,
        } => {
            set("security.protocol", "SASL_SSL".into());
            set("sasl.mechanism", mechanism(second).into());
            set("sasl.username", username.to_owned());
            set("sasl.password", password.to_owned());
        }
        ClientCredentials::Mtls { .. } => {
            set("security.protocol", "SSL".into());
            set("ssl.certificate.location", format!("{MOUNT}/user.crt"));
            set("ssl.key.location", format!("{MOUNT}/user.key"));
        }
        // No setting makes librdkafka read a token from a file, so the application needs a callback.
        ClientCredentials::Token => {
            set("security.protocol", "SASL_SSL".into());
            set("sasl.mechanism", "OAUTHBEARER".into());
        }
    }

    settings
}

/// Lines of `key=value`, the format of librdkafka's tools. Nothing is escaped.
fn lines(settings: &BTreeMap<String, String>) -> String {
    let line = |(key, value): (&String, &String)| format!("{key}={value}\n");
    settings.iter().map(line).collect()
}
