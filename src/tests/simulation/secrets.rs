//! Checks that the Secrets match: each certificate is signed by the cluster's CA and belongs to its key, and each
//! password is the one that Kafka has.

use super::apiserver::State;
use super::clock;
use super::kafka::KafkaState;
use super::request::Key;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use productionkafka_decisions::pki::{
    self, CertificateAuthority, ExistingLeaf, KeyAlgorithm, LeafDecision, LeafRequest, Renewal, SecretPem,
};
use productionkafka_kafka_client::Secret;
use productionkafka_kafka_client::users::scram;
use productionkafka_kafka_client::views::ScramMechanism;
use serde_json::Value;
use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

pub type Texts = BTreeMap<String, String>;

/// A Secret's data, decoded.
pub fn texts(secret: &Value) -> Texts {
    secret["data"]
        .as_object()
        .into_iter()
        .flatten()
        .map(|(key, value)| (key.clone(), decoded(value)))
        .collect()
}

fn decoded(value: &Value) -> String {
    String::from_utf8_lossy(&STANDARD.decode(value.as_str().unwrap()).unwrap()).into_owned()
}

/// Encodes a text for a Secret's data.
pub fn encoded(text: &str) -> Value {
    Value::String(STANDARD.encode(text))
}

fn authority(state: &State, name: &str) -> Option<CertificateAuthority> {
    let texts = texts(state.get(&Key::new("secrets", name))?);
    CertificateAuthority::from_pem(texts.get("ca.crt")?, texts.get("ca.key")?).ok()
}

/// When the cluster CA expires that signs.
pub fn end_of_cluster_ca(state: &State) -> Option<jiff::Timestamp> {
    let secret = state.get(&Key::new("secrets", "orders-cluster-ca"))?;
    Some(end_of(&serial_of(&secret["data"]["ca.crt"])?))
}

/// Serial number of the certificate in a node's Secret.
pub fn serial(secret: &Value) -> Option<String> {
    serial_of(&secret["data"]["node.pem"])
}

/// Serial numbers of the certificates for client listeners that a pod mounts, by file.
pub fn certificates_of(state: &State, pod: &Value) -> BTreeMap<String, String> {
    let volumes = pod["spec"]["volumes"].as_array().into_iter().flatten();
    let names = volumes.filter_map(|volume| volume["secret"]["secretName"].as_str());
    let secrets = names.filter_map(|name| state.get(&Key::new("secrets", name)));
    let data = secrets.filter_map(|secret| secret["data"].as_object()).flatten();
    let files = data.filter(|(file, _)| file.strip_suffix(".pem").is_some_and(|name| name != "node"));
    let identify = |(file, text): (&String, &Value)| {
        let id = if file == "server.pem" {
            serial_of(text)
        } else {
            chain_id_of(text)
        };
        Some((file.clone(), id?))
    };
    files.filter_map(identify).collect()
}

/// A user's certificate may change in its issuers only.
fn chain_id_of(encoded: &Value) -> Option<String> {
    let chain = decoded(encoded);
    let id = pki::chain::id_of_pem(&chain)?;

    let end = pki::expiry::end_of_chain(&chain)?;
    ENDS.with_borrow_mut(|ends| ends.insert(id.clone(), end));
    Some(id)
}

/// The CAs that signed the certificate of a Kafka node or the operator, and those that it trusts.
#[derive(Clone, Debug)]
pub struct Credentials {
    shows: Authorities,
    trusts: Authorities,
    /// When the certificate expires.
    ends: jiff::Timestamp,
}

type Authorities = std::collections::BTreeSet<(Vec<u8>, Vec<u8>)>;

thread_local! {
    /// A cache by PEM text: every step reads the certificates, and they rarely change.
    static READ: RefCell<HashMap<[String; 2], Arc<Credentials>>> = RefCell::default();
    static SERIALS: RefCell<HashMap<String, Option<String>>> = RefCell::default();
    static ENDS: RefCell<HashMap<String, jiff::Timestamp>> = RefCell::default();
}

/// When a certificate expires that a pod has mounted.
pub fn end_of(serial: &str) -> jiff::Timestamp {
    ENDS.with_borrow(|ends| ends[serial])
}

/// Serial number of a certificate in a Secret's data.
fn serial_of(encoded: &Value) -> Option<String> {
    let text = encoded.as_str()?;
    SERIALS.with_borrow_mut(|serials| {
        if let Some(known) = serials.get(text) {
            return known.clone();
        }

        let leaf = pki::inspect(&decoded(encoded)).ok();
        ENDS.with_borrow_mut(|ends| ends.extend(leaf.iter().map(|leaf| (leaf.serial_hex.clone(), leaf.not_after))));

        let serial = leaf.map(|leaf| leaf.serial_hex);
        serials.insert(text.to_owned(), serial.clone());
        serial
    })
}

impl Credentials {
    pub fn of(state: &State, secret: &str, files: [&str; 2]) -> Option<Arc<Self>> {
        let data = &state.get(&Key::new("secrets", secret))?["data"];
        let [shown, trusted] = files.map(|file| data[file].as_str());
        let texts = [shown?.to_owned(), trusted?.to_owned()];
        if let Some(known) = READ.with_borrow(|read| read.get(&texts).cloned()) {
            return Some(known);
        }

        let [shown, trusted] = files.map(|file| decoded(&data[file]));
        let credentials = Arc::new(Self {
            shows: pki::trusts(&shown),
            trusts: pki::trusts(&trusted),
            ends: pki::inspect(&shown).ok()?.not_after,
        });
        READ.with_borrow_mut(|read| read.insert(texts, Arc::clone(&credentials)));
        Some(credentials)
    }

    pub fn are_over(&self) -> bool {
        self.ends <= clock::now()
    }

    /// True if both accept each other's certificate.
    pub fn get_along(&self, other: &Self) -> bool {
        let accepts = |verifier: &Self, peer: &Self| !verifier.trusts.is_disjoint(&peer.shows);
        accepts(self, other) && accepts(other, self)
    }
}

/// Secrets that don't match, with the part that is wrong.
pub fn problems(state: &State, kafka: &KafkaState) -> Vec<String> {
    let (Some(cluster), Some(clients)) = (
        authority(state, "orders-cluster-ca"),
        authority(state, "orders-clients-ca"),
    ) else {
        return vec!["an authority is missing or broken".into()];
    };

    let mut problems = Vec::new();
    // Secrets without labels were created by users. Workers have a CA of their own.
    let ours = state
        .list("secrets")
        .into_iter()
        .filter(|(key, _)| !key.name.ends_with("-rest-tls"));
    for (key, secret) in ours.filter(|(_, secret)| secret["metadata"]["labels"].is_object()) {
        // The Secret of a removed team stays, and must not work. `histories::teams` checks that.
        let teams = state
            .get(&super::request::Key::new("productionkafkas", "orders"))
            .map(|cluster| &cluster["spec"]["teams"]);
        let is_listed = teams
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
            .any(|team| team["namespace"] == key.namespace);
        let user = super::request::Key {
            plural: "kafkausers".into(),
            name: key.name.replace("-kafka-credentials", ""),
            ..key.clone()
        };
        if key.namespace != super::driver::NAMESPACE
            && !(is_listed && state.get(&user).is_some_and(|user| user["status"]["applied"] == true))
        {
            continue;
        }

        let texts = texts(&secret);
        let text = |key: &str| texts.get(key).map_or_default(String::as_str);
        let mut expect = |holds: bool, what: &str| {
            if !holds {
                problems.push(format!("{key}: {what}"));
            }
        };

        if texts.contains_key("node.pem") {
            expect(signs(&cluster, text("node.pem"), text("node.pem")), "its certificate");
            expect(trusts(text("cluster-ca.crt"), &cluster), "its cluster authority");
        } else if texts.contains_key("server.pem") {
            expect(
                signs(&cluster, text("server.pem"), text("server.pem")),
                "its certificate",
            );
            expect(trusts(text("clients-ca.crt"), &clients), "its clients' authority");
        } else if texts.contains_key("tls.crt") {
            expect(signs(&cluster, text("tls.crt"), text("tls.key")), "its certificate");
            expect(trusts(text("ca.crt"), &cluster), "its authority");
        } else if texts.contains_key("user.crt") {
            expect(signs(&clients, text("user.crt"), text("user.key")), "its certificate");
            expect(
                text("user.pem") == format!("{}{}", text("user.key"), text("user.crt")),
                "its key store",
            );
            expect(trusts(text("ca.crt"), &cluster), "its authority");
        } else if texts.contains_key("password") {
            expect(
                opens(kafka, text("username"), text("password")),
                "its password isn't Kafka's",
            );
            expect(
                text("client.properties").contains(text("password")),
                "its client.properties",
            );
        } else if key.name.ends_with("ca-cert") {
            expect(trusts(text("ca.crt"), &cluster), "its authority");
        }
    }
    problems
}

/// True if the CA is among the trusted ones.
fn trusts(pem: &str, authority: &CertificateAuthority) -> bool {
    pki::trusts(pem).is_superset(&pki::trusts(&authority.own_pem()))
}

fn signs(authority: &CertificateAuthority, cert_pem: &str, key: &str) -> bool {
    let Ok(facts) = pki::inspect(cert_pem) else {
        return false;
    };

    let wanted = LeafRequest {
        common_name: facts.subject_cn,
        organisation: facts.organisation,
        dns_names: facts.dns_names,
        ip_addresses: facts.ip_addresses,
        usages: facts.usages.unwrap(),
        algorithm: match facts.public_key {
            pki::PublicKeyAlgorithm::EcdsaP384 => KeyAlgorithm::EcdsaP384,
            _ => KeyAlgorithm::EcdsaP256,
        },
        lifetime: Duration::from_hours(24 * 90),
    };
    let key_pem = &SecretPem::new(key);
    let existing = Some(ExistingLeaf { cert_pem, key_pem });
    let renewal = Renewal {
        before: Duration::from_hours(1),
        ..Renewal::default()
    };

    let decision = pki::decide(authority, existing, &wanted, renewal, clock::now());
    matches!(decision, LeafDecision::Keep { .. })
}

fn opens(kafka: &KafkaState, user: &str, password: &str) -> bool {
    opens_by(kafka, ScramMechanism::Sha512, user, password) || opens_by(kafka, ScramMechanism::Sha256, user, password)
}

/// True if the user can log in to Kafka with this password.
pub fn opens_by(kafka: &KafkaState, mechanism: ScramMechanism, user: &str, password: &str) -> bool {
    let stored = kafka.scram.get(&(user.to_owned(), mechanism));
    stored.is_some_and(|stored| {
        let iterations = u32::try_from(stored.iterations).unwrap();
        let password = Secret::new(password);
        let salt = stored.salt.clone();
        scram::credential(stored.mechanism, user, &password, salt, iterations).as_ref() == Ok(stored)
    })
}
