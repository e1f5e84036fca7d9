//! Paths and modes of files in the Kafka container.

/// File mode of keys: only the owner and the group (`fsGroup`) can read them.
pub const KEY_MODE: i32 = 0o440;

/// Directory with the operator's files for client listeners: SASL/PLAIN users and certificates that the user provides.
/// Files for Kerberos and OAuth have their own directories.
pub const LISTENER_FILES: &str = "/etc/kafka/listeners";

pub const KERBEROS: &str = "/etc/kafka/kerberos";

/// Directory with the master key for delegation tokens, on every node.
pub const DELEGATION: &str = "/etc/kafka/delegation";

pub const DELEGATION_FILE: &str = "delegation.properties";

/// Directory with the settings that a broker starts with.
pub const STARTING: &str = "/etc/kafka/starting";

/// File with the SASL/PLAIN users.
pub const JAAS: &str = "jaas.conf";

pub(crate) const OAUTH: &str = "/etc/kafka/oauth";

/// Directory with the keys with which Kubernetes signs tokens.
pub const SIGNING_KEYS: &str = "/etc/kafka/oauth-signing-keys";

pub fn signing_keys_url() -> String {
    format!(
        "file:{SIGNING_KEYS}/{}",
        crate::model::listeners::signing_keys::KEYS_FILE
    )
}

/// CA certificate for the JWKS endpoint of an OAuth listener.
pub fn oauth_authority(listener: &str) -> String {
    format!("{OAUTH}-{listener}/ca.crt")
}

/// File with the user-provided certificate of a listener and its key.
pub fn certificate_file(listener: &str) -> String {
    format!("{listener}{CERTIFICATE_SUFFIX}")
}

/// Suffix of certificate files. No other file in the directory has it.
pub const CERTIFICATE_SUFFIX: &str = ".pem";

/// Mount points of two Secrets: the certificate for connections between nodes, and the one that clients see.
pub const TLS: &str = "/etc/kafka/tls";

pub const SERVER_TLS: &str = "/etc/kafka/server-tls";

/// Directory below which the PVCs are mounted, each under the name of its volume.
pub const DATA: &str = "/var/lib/kafka";
