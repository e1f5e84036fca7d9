//! The credentials in a user's Secret.

use crate::model::settings::client_tuning::Partitioner;
use crate::pki;
use crate::planner::users::credentials::credential_rotation::Rotation;
use crate::render::LIBRDKAFKA_FILE;
use crate::stored::passwords::derived_iterations;
use jiff::Timestamp;
use productionkafka_kafka_client::secret::{Redacted, SecretData};
use std::collections::BTreeMap;

/// Keys of the certificate in a user's Secret.
pub const CERTIFICATE: &str = "user.crt";
pub const KEY: &str = "user.key";

/// Keys of the passwords in a user's Secret.
pub const PASSWORD: &str = "password";
pub const NEXT: &str = "password.next";

/// Key of the Secret: the state of the rotation.
pub const ROTATION: &str = "rotation.json";

/// Keys with values that can't be created again from other objects.
const STORED_KEYS: [&str; 4] = [PASSWORD, NEXT, CERTIFICATE, KEY];

/// A longer password, certificate or key is unusable, in bytes. The operator keeps them in memory for every user.
const MAX_TEXT_LENGTH: usize = 16 << 10;

/// A few texts of a Secret, by key. A map would take 550 bytes for each user.
#[derive(Clone, Debug)]
pub struct SecretTexts(Vec<(&'static str, Redacted<String>)>);

impl SecretTexts {
    pub fn of(texts: impl IntoIterator<Item = (&'static str, String)>) -> Self {
        let mut all: Vec<_> = texts
            .into_iter()
            .map(|(key, text)| (key, Redacted::new(text)))
            .collect();
        all.shrink_to_fit();
        Self(all)
    }

    pub fn iter(&self) -> impl Iterator<Item = (&'static str, &str)> {
        self.0.iter().map(|(key, text)| (*key, text.expose()))
    }

    pub fn insert(&mut self, key: &'static str, text: String) {
        self.remove(key);
        self.0.push((key, Redacted::new(text)));
    }

    pub fn remove(&mut self, key: &str) -> Option<String> {
        let index = self.0.iter().position(|(other, _)| *other == key)?;
        Some(self.0.remove(index).1.expose().to_owned())
    }
}

/// The part of a user's Secret that can't be derived from other objects.
#[derive(Clone, Debug)]
pub struct StoredCredentials {
    /// `password`, `password.next`, `user.crt` and `user.key`, if they exist.
    pub texts: SecretTexts,
    pub rotation: Rotation,
    /// When the certificate must be checked again.
    pub until: Option<Timestamp>,
    /// `None` if the Secret has no client settings yet.
    pub partitioner: Option<Partitioner>,
}

impl StoredCredentials {
    pub fn text(&self, key: &str) -> Option<&str> {
        self.texts
            .iter()
            .find_map(|(other, text)| (other == key).then_some(text))
    }

    /// Iteration count of the password under this key in Kafka.
    pub fn iterations(&self, key: &str, is_generated: bool) -> Option<u32> {
        let drawn = if key == NEXT {
            self.rotation.next_iterations
        } else {
            self.rotation.iterations
        };
        drawn.or_else(|| Some(derived_iterations(self.text(key)?, is_generated)))
    }

    /// Whether this is the current or the next password.
    pub fn has(&self, password: &str) -> bool {
        [PASSWORD, NEXT].iter().any(|key| self.text(key) == Some(password))
    }
}

/// The state of the rotation in a Secret can't be read. The message leaves out the parser's, which may quote the text.
#[derive(Debug, thiserror::Error)]
#[error(
    "the key {ROTATION} can't be read, so it's unknown which credentials are in use: restore the Secret, or remove that \
     key and restart the user's applications"
)]
pub struct UnreadableRotation;

/// The state of the rotation in the data of a user's Secret, if it has one.
pub fn stored_rotation(data: &BTreeMap<String, String>) -> Result<Option<Rotation>, UnreadableRotation> {
    let parsed = data.get(ROTATION).map(|text| serde_json::from_str(text));
    parsed.transpose().map_err(|_| UnreadableRotation)
}

/// The credentials in the data of a user's Secret, if it has a password, or a certificate with its key.
pub fn usable_credentials(
    SecretData(mut data): SecretData,
    now: Timestamp,
) -> Result<Option<StoredCredentials>, UnreadableRotation> {
    let partitioner = data.get(LIBRDKAFKA_FILE).map(|text| Partitioner::of_file(text));
    let mut state = stored_rotation(&data)?;
    // Others can edit the Secret. A count that Kafka doesn't take would fail the request for all users.
    for count in state
        .iter_mut()
        .flat_map(|state| [&mut state.iterations, &mut state.next_iterations])
    {
        count.take_if(|count| !productionkafka_kafka_client::users::scram::ITERATIONS.contains(count));
    }

    data.retain(|_, text| (1..=MAX_TEXT_LENGTH).contains(&text.len()));
    let is_usable = data.contains_key(PASSWORD) || (data.contains_key(CERTIFICATE) && data.contains_key(KEY));
    Ok(is_usable.then(|| StoredCredentials {
        rotation: state.unwrap_or_else(|| Rotation {
            // Starting at 1 again would give a replaced certificate its ACLs back.
            generation: data.get(CERTIFICATE).and_then(|pem| generation_of(pem)).unwrap_or(1),
            ..Rotation::first(None, now)
        }),
        texts: SecretTexts::of(STORED_KEYS.into_iter().filter_map(|key| Some((key, data.remove(key)?)))),
        until: None,
        partitioner,
    }))
}

/// The number in the name of a later certificate.
fn generation_of(certificate: &str) -> Option<u32> {
    let name = pki::inspect(certificate).ok()?.subject_cn;
    name.rsplit_once('~')?.1.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::at;

    #[test]
    fn a_secret_needs_a_password_or_a_certificate_with_its_key() {
        let too_long = "x".repeat(MAX_TEXT_LENGTH + 1);
        for (entries, expected) in [
            (vec![(PASSWORD, "text")], true),
            (vec![(PASSWORD, "")], false),
            (vec![(PASSWORD, too_long.as_str())], false),
            (vec![(CERTIFICATE, "text")], false),
            (vec![(CERTIFICATE, "text"), (KEY, "text")], true),
        ] {
            let data = SecretData(
                entries
                    .into_iter()
                    .map(|(key, text)| (key.into(), text.into()))
                    .collect(),
            );
            assert_eq!(usable_credentials(data, at(0)).unwrap().is_some(), expected);
        }
    }

    fn with_rotation(text: &str) -> Result<Option<StoredCredentials>, UnreadableRotation> {
        let data = [(PASSWORD.into(), "text".into()), (ROTATION.into(), text.into())];
        usable_credentials(SecretData(data.into()), at(0))
    }

    #[test]
    fn a_rotation_of_version_0_5_0_loses_no_key() {
        for phase in ["Steady", "Preparing", "Overlapping", "Ending"] {
            let sample = r#"{"request":"2026-11","phase":"PHASE","since":"2026-11-02T08:15:30.123456789Z","generation":4,"iterations":4711,"nextIterations":5003}"#;
            let sample = sample.replace("PHASE", phase);

            let rotation = with_rotation(&sample).unwrap().unwrap().rotation;
            assert_eq!(serde_json::to_string(&rotation).unwrap(), sample);
        }
    }

    #[test]
    fn an_unreadable_rotation_is_not_taken_as_absent() {
        for text in [
            "",
            "{",
            r#"{"phase":"Later","since":"2026-11-02T08:15:30Z","generation":4}"#,
        ] {
            assert!(with_rotation(text).is_err(), "{text}");
        }
    }
}
