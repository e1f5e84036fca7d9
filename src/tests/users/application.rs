//! An application that has read its Secret once and keeps using it. Tests check whether it can log in to Kafka and has
//! its ACLs.

use crate::tests::simulation::{Simulation, secrets};
use productionkafka_decisions::pki;
use productionkafka_kafka_client::views::ScramMechanism;
use std::collections::BTreeMap;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Application {
    name: String,
    texts: BTreeMap<String, String>,
}

impl Application {
    /// Starts with the current Secret. `None` if it doesn't exist yet.
    pub fn start(simulation: &Simulation, name: &str) -> Option<Self> {
        let secret = simulation.get("secrets", &format!("{name}-kafka-credentials"))?;
        let mut texts = secrets::texts(&secret);
        texts.remove("rotation.json");
        texts.remove("password.next");

        Some(Self {
            name: name.to_owned(),
            texts,
        })
    }

    fn text(&self, key: &str) -> &str {
        self.texts.get(key).map_or_default(String::as_str)
    }

    /// The principal that Kafka sees, if the application can log in.
    pub fn principal(&self, simulation: &Simulation) -> Option<String> {
        if let Some(certificate) = self.texts.get("user.crt") {
            return Some(format!("User:{}", pki::inspect(certificate).unwrap().subject_cn));
        }

        let properties = self.text("client.properties");
        let mechanism = if properties.contains("sasl.mechanism=SCRAM-SHA-256") {
            ScramMechanism::Sha256
        } else {
            ScramMechanism::Sha512
        };

        let kafka = simulation.kafka.state();
        let opens = secrets::opens_by(&kafka, mechanism, &self.name, self.text("password"));
        opens.then(|| format!("User:{}", self.name))
    }

    /// True if the password is valid with this mechanism.
    pub fn opens_by(&self, simulation: &Simulation, mechanism: ScramMechanism) -> bool {
        secrets::opens_by(&simulation.kafka.state(), mechanism, &self.name, self.text("password"))
    }

    /// True if the application can log in and has exactly the ACLs in `expected`.
    pub fn works(&self, simulation: &Simulation, expected: &[String]) -> bool {
        let principal = self.principal(simulation);
        principal.is_some_and(|principal| super::rights_of(simulation, &principal) == expected)
    }
}
