//! Finds passwords that are written into the settings of a connector or of its workers. Whoever may view the resource
//! can read them. No list of names is complete, so the chart also hides these resources from the role `view`.
//!
//! The chart's admission policy has the same patterns, and rejects such a value before it's stored. The operator must
//! not reject it: that would protect nothing any more, and would stop the management of a running connector.

use super::findings::Findings;
use regex::Regex;
use std::collections::BTreeMap;
use std::sync::LazyLock;

// All patterns are for text in lower case, and are valid in CEL, too.

/// Settings whose whole value is secret.
const SECRET_KEY: &str = "(password|passphrase|secret|(secret|secret.?access|private|keystore|api).?key|(access|auth|api|hec|session).?token|auth.user.info)$";
/// The password of a trust store protects no secret.
const HARMLESS_KEY: &str = "truststore.password$";
/// Values of such settings that aren't secret: nothing, a switch, a reference, or the path of a mounted Secret.
const HARMLESS_VALUE: &str = "^(true|false|)$|[$][{]secret:|^/etc/connect/secrets/";
/// Settings that may have a password among other things.
const COMPOUND_KEY: &str = "(jaas.config|url|uri|connection.string)$";
/// A password in such a value, as a parameter or before the host, unless it's a reference.
const EMBEDDED_SECRET: &str =
    r"(password|secret|pwd) *= *[\x22\x27]?([^$\x22\x27 ;&]|[$][^{])|://[^/@:$ ]*:([^$/@ ]|[$][^{])[^/@;? ]*@";

const ADVICE: &str = "has a password that every viewer of this resource could read: put it into a Secret, list that in \
                      spec.secrets of the KafkaConnect, and write ${secret:NAME:KEY}";

const PATTERNS: [&str; 5] = [SECRET_KEY, HARMLESS_KEY, HARMLESS_VALUE, COMPOUND_KEY, EMBEDDED_SECRET];

/// Whether the value of this setting is, or contains, a password in plain text.
pub fn is_literal_secret(key: &str, value: &str) -> bool {
    static COMPILED: LazyLock<[Option<Regex>; 5]> = LazyLock::new(|| PATTERNS.map(|pattern| Regex::new(pattern).ok()));
    let [secret_key, harmless_key, harmless_value, compound_key, embedded_secret] = &*COMPILED;
    let matches = |pattern: &Option<Regex>, text: &str| {
        pattern
            .as_ref()
            .is_some_and(|pattern| pattern.is_match(&text.to_ascii_lowercase()))
    };

    if matches(compound_key, key) {
        return matches(embedded_secret, value);
    }
    matches(secret_key, key) && !matches(harmless_key, key) && !matches(harmless_value, value)
}

/// Checks `spec.config` of a `KafkaConnector` or `KafkaConnect`.
pub fn of_config(config: &BTreeMap<String, String>) -> Findings {
    let mut findings = Findings::default();
    for (key, _) in config.iter().filter(|(key, value)| is_literal_secret(key, value)) {
        findings.add(format!("spec.config[{key}]"), ADVICE);
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_are_found_and_references_are_not() {
        for (key, value, expected) in [
            ("database.password", "made-up", true),
            ("database.password", "1234", true),
            ("database.password", "${secret:db:password}", false),
            ("database.password", "", false),
            ("ssl.truststore.password", "changeit", false),
            ("mask.password", "true", false),
            ("password.field", "pin", false),
            ("oauth.clientSecret", "made-up", true),
            ("aws.secret.access.key", "made-up", true),
            ("s3.secret.key", "made-up", true),
            ("aws.access.key.id", "made-up", false),
            ("snowflake.private.key", "made-up", true),
            ("tls.private.key", "/etc/connect/secrets/db/tls.key", false),
            ("value.converter.basic.auth.user.info", "app:made-up", true),
            ("sasl.jaas.config", r#"Plain required username="a" password="b";"#, true),
            (
                "sasl.jaas.config",
                r#"Plain required username="${secret:a:b}" password='$b';"#,
                true,
            ),
            ("sasl.jaas.config", r#"Plain required password="${secret:a:b}";"#, false),
            ("sasl.jaas.config", "${secret:a:sasl.jaas.config}", false),
            ("sasl.jaas.config", "IAMLoginModule required;", false),
            (
                "connection.url",
                "jdbc:postgresql://db:5432/shop?user=a&password=b",
                true,
            ),
            ("connection.url", "jdbc:sqlserver://db:1433;user=a@example.com", false),
            ("connection.uri", "mongodb://app:made-up@db:27017", true),
            ("connection.uri", "mongodb://app:${secret:db:password}@db:27017", false),
            (
                "connection.uri",
                "mongodb://${secret:db:user}:${secret:db:password}@db",
                false,
            ),
        ] {
            assert_eq!(is_literal_secret(key, value), expected, "{key}: {value}");
        }
    }

    #[test]
    fn the_admission_policy_has_the_same_patterns_and_advice() {
        let policy = include_str!("../../../../../charts/productionkafka/templates/settings-policies.yaml");
        for pattern in PATTERNS {
            assert!(policy.contains(&format!("matches(r\"{pattern}\")")), "{pattern}");
        }
        assert!(policy.contains(ADVICE));
    }
}
