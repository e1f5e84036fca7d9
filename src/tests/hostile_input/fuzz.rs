//! Damaged and malicious resources and certificates: they must be read or rejected without a crash, and it must be
//! possible to render what is accepted. The tests for Kafka's answers are in `kafka/tests/fuzz.rs`.

use crate::cli::manifests::yaml;
use base64::{Engine, engine::general_purpose::STANDARD};
use productionkafka_api::{KafkaTopic, KafkaUser, ProductionKafka};
use productionkafka_decisions::model::validate;
use productionkafka_decisions::pki::{
    self, AuthorityRequest, CaRotation, CertificateAuthority, KeyAlgorithm, LeafRequest, Usages,
};
use productionkafka_decisions::test_support::objects::World;
use productionkafka_decisions::test_support::resource::{VALID, facts};
use productionkafka_kafka_client::test_support::mutate::{Dice, rounds};
use serde_json::{Value, json};
use std::time::Duration;

fn now() -> jiff::Timestamp {
    "2026-11-23T12:00:00Z".parse().unwrap()
}

fn authority(algorithm: KeyAlgorithm) -> CertificateAuthority {
    let request = AuthorityRequest {
        common_name: "orders-cluster-ca".into(),
        organisation: Some("productionkafka".into()),
        algorithm,
        lifetime: Duration::from_hours(24 * 365),
    };
    CertificateAuthority::generate(&request, now()).unwrap()
}

/// A certificate with damaged DER inside intact PEM.
fn inside(dice: &mut Dice, pem: &str) -> String {
    let body: String = pem.lines().filter(|line| !line.starts_with('-')).collect();
    let Ok(der) = STANDARD.decode(body) else {
        return pem.to_owned();
    };

    let text = STANDARD.encode(dice.mutated(&der));
    format!("-----BEGIN CERTIFICATE-----\n{text}\n-----END CERTIFICATE-----\n")
}

#[test]
fn damaged_certificates_and_keys_cause_no_crash() {
    let mut read = 0;
    for algorithm in [KeyAlgorithm::EcdsaP256, KeyAlgorithm::EcdsaP384] {
        let ca = authority(algorithm);
        let cert = ca.cert_pem().to_owned();
        let key = ca.key_pem().expose().to_owned();
        let wanted = LeafRequest {
            common_name: "kafka-node".into(),
            organisation: None,
            dns_names: vec!["a.b".into()],
            ip_addresses: Vec::new(),
            usages: Usages::Both,
            algorithm,
            lifetime: Duration::from_hours(48),
        };
        let leaf = pki::issue(&ca, &wanted, now()).unwrap();

        for seed in 0..rounds(1_000) {
            let mut dice = Dice::new(seed);
            let text = |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).into_owned();
            let (cert_pem, key_text) = match dice.roll(4) {
                0 => (text(dice.mutated(cert.as_bytes())), key.clone()),
                1 => (inside(&mut dice, &cert), key.clone()),
                2 => (
                    text(dice.mutated(leaf.cert_pem.as_bytes())),
                    text(dice.mutated(key.as_bytes())),
                ),
                _ => (
                    inside(
                        &mut dice,
                        leaf.cert_pem
                            .split_inclusive("-----END CERTIFICATE-----\n")
                            .next()
                            .unwrap(),
                    ),
                    key.clone(),
                ),
            };

            read += usize::from(pki::inspect(&cert_pem).is_ok());
            let _ = pki::trusts(&cert_pem);
            let _ = pki::own_certificate_problem(&cert_pem, &key_text, now());
            let key_pem = &pki::SecretPem::new(&*key_text);
            let existing = pki::ExistingLeaf {
                cert_pem: &cert_pem,
                key_pem,
            };
            let _ = pki::decide(&ca, Some(existing), &wanted, pki::Renewal::default(), now());

            // If a damaged CA is accepted, issuing a certificate must work or return an error.
            if let Ok(damaged) = CertificateAuthority::from_pem(&cert_pem, &key_text) {
                let _ = pki::issue(&damaged, &wanted, now());
                let _ = CaRotation::alone(damaged).trusted();
            }
        }
    }

    assert!(
        read > 100,
        "only {read} were readable: the mutations are too rough to say anything"
    );
}

/// A value that replaces a part of a resource.
fn hostile(dice: &mut Dice) -> Value {
    let long = "x".repeat(70_000);
    let all = [
        json!(null),
        json!(true),
        json!(-1),
        json!(i64::MAX),
        json!(u64::MAX),
        json!(1e308),
        json!(""),
        json!("\u{0}"),
        json!("\u{202e}../../etc/passwd"),
        json!("9999999999999999999999d"),
        json!("1e99Ei"),
        json!("$(hostname)"),
        json!("${env:HOME}"),
        json!("a,b\nc=d"),
        json!("٣d"),
        json!(long),
        json!([]),
        json!({}),
        json!([{}]),
        json!({"a": {"b": ["c"]}}),
    ];
    all[dice.roll(all.len())].clone()
}

fn damage(dice: &mut Dice, value: &mut Value) {
    let children: Vec<String> = match value {
        Value::Object(fields) => fields.keys().cloned().collect(),
        Value::Array(items) => (0..items.len()).map(|index| index.to_string()).collect(),
        _ => Vec::new(),
    };
    if children.is_empty() || dice.roll(5) == 0 {
        *value = hostile(dice);
        return;
    }

    let chosen = &children[dice.roll(children.len())];
    let child = match value {
        Value::Object(fields) => fields.get_mut(chosen),
        Value::Array(items) => items.get_mut(chosen.parse::<usize>().unwrap()),
        _ => None,
    };
    damage(dice, child.unwrap());
}

#[test]
fn damaged_resources_are_rejected_with_findings_or_can_be_rendered() {
    let good: Value = yaml::from_str(VALID).unwrap();
    let mut refused = 0;
    let mut accepted = 0;

    for seed in 0..rounds(3_000) {
        let mut dice = Dice::new(seed);
        let mut value = good.clone();
        for _ in 0..=dice.roll(3) {
            damage(&mut dice, &mut value["spec"]);
        }

        let Ok(resource) = serde_json::from_value::<ProductionKafka>(value) else {
            continue;
        };
        match validate(&resource, &facts()) {
            Ok(cluster) => {
                accepted += 1;
                assert_ne!(World::of(cluster).children(), []);
            }
            Err(findings) => {
                refused += 1;
                assert_ne!(findings.0, []);
                assert!(findings.summary(1_000).len() <= 1_000, "seed {seed}");
            }
        }
    }

    assert!(
        refused > 100 && accepted > 20,
        "{refused} refused, {accepted} accepted: too rough or too mild"
    );
}

#[test]
fn damaged_users_topics_and_documents_cause_no_crash() {
    let documents = include_str!("../../../examples/production.yaml");
    for seed in 0..rounds(200) {
        let mut dice = Dice::new(seed);
        let bytes = dice.mutated(documents.as_bytes());
        let text = String::from_utf8_lossy(&bytes);

        for document in text.split("\n---\n") {
            let _ = yaml::typed::<KafkaUser>(document);
            let _ = yaml::typed::<KafkaTopic>(document);
            let _ = yaml::typed::<ProductionKafka>(document);
        }
        let _ = productionkafka_decisions::planner::users::acl::AclDocument::parse(&bytes);
        let _ = serde_json::from_slice::<productionkafka_decisions::model::ClusterState>(&bytes);
    }
}
