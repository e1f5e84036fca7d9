//! Reads CAs from external Secrets, and reports what is wrong with them. The operator must not write such a Secret.

use crate::pki::CertificateAuthority;
use crate::planner::cluster::snapshot::objects::{ObjectReads, Undecided};
use jiff::Timestamp;
use productionkafka_kafka_client::secret::SecretData;
use std::time::Duration;

/// The reason of `CertificatesValid` shortly before the end of a CA that the operator doesn't renew.
pub const CA_EXPIRING: &str = "CaExpiring";

/// How often an external Secret is read. The operator may not watch Secrets.
pub(crate) const READ_INTERVAL: Duration = Duration::from_mins(5);

/// The same on a CA's last day and after it, when somebody waits for a renewed CA to take effect.
pub(crate) const URGENT_READ_INTERVAL: Duration = Duration::from_secs(15);

/// What is wrong with a CA that isn't independent of the cluster's other CA.
pub(crate) const STACKED: &str = "has a CA that isn't independent of the cluster's other CA: they share a key, or one \
    has signed the other, so a user's certificate could pass for a node's; use two CAs of which neither has signed the \
    other";

/// Returns the CA in an external Secret, or a message about the Secret if it has no usable CA.
pub fn read(
    secret: &str,
    now: Timestamp,
    live: &ObjectReads,
) -> Result<Result<CertificateAuthority, String>, Undecided> {
    Ok(read_at_any_age(secret, live)?.and_then(|ca| unexpired(ca, now)))
}

pub(super) fn read_at_any_age(
    secret: &str,
    live: &ObjectReads,
) -> Result<Result<CertificateAuthority, String>, Undecided> {
    Ok(match live.secret(secret)? {
        Some(data) => parse(&data),
        None => Err("is missing: create it with tls.crt and tls.key of a CA, or correct spec.security.tls".to_owned()),
    })
}

/// Parses a CA with its chain. `ca.crt` is appended unless the chain contains it: cert-manager also writes it for a
/// self-signed CA.
fn parse(data: &SecretData) -> Result<CertificateAuthority, String> {
    let text = |key: &str| data.0.get(key).map_or_default(|text| text.trim());
    let chain = text("tls.crt");
    let root = text("ca.crt");
    let full_chain = if chain.contains(root) {
        chain.to_owned()
    } else {
        format!("{chain}\n{root}")
    };
    CertificateAuthority::from_pem(&full_chain, text("tls.key"))
        .map_err(|error| format!("has no usable CA in tls.crt and tls.key: {error}"))
}

pub(super) fn unexpired(ca: CertificateAuthority, now: Timestamp) -> Result<CertificateAuthority, String> {
    let end = ca.facts().not_after;
    if end <= now {
        return Err(format!("has a CA that expired at {end}: replace it"));
    }

    Ok(ca)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::cluster::certificates::ca::tests::new_ca;
    use std::collections::BTreeMap;

    fn at(hours: i64) -> Timestamp {
        Timestamp::UNIX_EPOCH + jiff::SignedDuration::from_hours(9 + hours)
    }

    fn data(texts: &[(&str, &str)]) -> SecretData {
        let texts = texts.iter().map(|(key, text)| ((*key).to_owned(), (*text).to_owned()));
        SecretData(texts.collect::<BTreeMap<_, _>>())
    }

    #[test]
    fn the_root_certificate_is_added_only_once() {
        let own = new_ca("own");
        let root = new_ca("root");
        let count = |ca: &str| {
            let data = data(&[
                ("tls.crt", own.cert_pem()),
                ("tls.key", own.key_pem().expose()),
                ("ca.crt", ca),
            ]);
            parse(&data, at(1))
                .unwrap()
                .cert_pem()
                .matches("BEGIN CERTIFICATE")
                .count()
        };

        assert_eq!((count(root.cert_pem()), count(own.cert_pem()), count("")), (2, 1, 1));
    }

    #[test]
    fn an_unusable_ca_is_reported() {
        let own = new_ca("own");
        let other = new_ca("other");
        let problem_of = |cert: &str, key: &str, hours: i64| {
            let data = data(&[("tls.crt", cert), ("tls.key", key)]);
            parse(&data, at(hours)).unwrap_err()
        };

        let key = own.key_pem().expose();
        assert!(problem_of("", "", 1).contains("tls.crt and tls.key"));
        assert!(problem_of(own.cert_pem(), other.key_pem().expose(), 1).contains("key"));
        assert!(problem_of(own.cert_pem(), key, 2_000).contains("expired at"));
    }

    fn parse(data: &SecretData, now: Timestamp) -> Result<CertificateAuthority, String> {
        unexpired(super::parse(data)?, now)
    }
}
