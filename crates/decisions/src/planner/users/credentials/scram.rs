//! Decides which SCRAM credentials of users are written to Kafka, and which are removed. One that exists already must not
//! be written, because each write is a metadata record.

use super::stored_credentials::{NEXT, PASSWORD};
use crate::planner::users::credentials::credential_rotation::Phase;
use crate::planner::users::known::KnownSecret;
use crate::planner::users::principals::name_of;
use crate::planner::users::snapshot::UsersSnapshot;
use productionkafka_api::KafkaUser;
use productionkafka_kafka_client::views::ScramDeletion;
use productionkafka_kafka_client::{ScramCredential, ScramMechanism, Secret};
use std::collections::BTreeMap;

/// Name of the guard, a user that keeps Kafka from losing credentials (see `controller::users::scram`).
/// Its `String.hashCode()` is 0, and no `KafkaUser` can have this name.
pub const GUARD: &str = "scram_guard_gegizuf";

/// Credentials in one request. Each takes about 5 ms to compute.
pub const SCRAM_BATCH: usize = 200;

/// A credential that Kafka should have.
#[derive(Clone)]
pub struct DesiredCredential {
    pub user: String,
    pub mechanism: ScramMechanism,
    pub password: Secret,
    pub iterations: u32,
}

/// Credentials to write and to delete.
#[derive(Default)]
pub struct ScramChange {
    pub writes: Vec<DesiredCredential>,
    pub deletions: Vec<ScramDeletion>,
}

impl ScramChange {
    pub fn is_empty(&self) -> bool {
        self.writes.is_empty() && self.deletions.is_empty()
    }
}

/// What has to change in Kafka for the user's credentials, compared with `snapshot`.
pub fn scram_change(user: &KafkaUser, secret: &KnownSecret, snapshot: &UsersSnapshot) -> ScramChange {
    let Some(own) = &secret.credentials else {
        return ScramChange::default();
    };
    let name = name_of(user);
    if own.text(PASSWORD).is_none() {
        return ScramChange::default();
    }

    let is_generated = user.spec.authentication.password_from.is_none();
    let actual = snapshot.scram.get(&name).map_or_default(Vec::as_slice);
    let mut change = ScramChange::default();
    let mut want = |mechanism, key| {
        let Some((password, iterations)) = own.text(key).zip(own.iterations(key, is_generated)) else {
            return;
        };
        let is_there = |credential: &ScramCredential| {
            credential.mechanism == mechanism && u32::try_from(credential.iterations) == Ok(iterations)
        };
        if !actual.iter().any(is_there) {
            change.writes.push(DesiredCredential {
                user: name.clone(),
                mechanism,
                password: Secret::new(password.as_bytes().to_vec()),
                iterations,
            });
        }
    };

    let (named, other) = mechanisms(own.rotation.uses_second_mechanism());
    want(named, PASSWORD);
    match own.rotation.phase {
        Phase::Preparing => want(other, NEXT),
        // The other mechanism still has the old password, which the Secret doesn't contain any more.
        Phase::Overlapping => {}
        Phase::Ending => want(other, PASSWORD),
        Phase::Steady if own.rotation.generation > 1 || user.spec.authentication.both_mechanisms => {
            want(other, PASSWORD);
        }
        Phase::Steady => {
            let left = actual.iter().filter(|credential| credential.mechanism == other);
            change.deletions.extend(left.map(|credential| ScramDeletion {
                user: name.clone(),
                mechanism: credential.mechanism,
            }));
        }
    }

    change
}

/// The mechanism that the Secret names, and the other one.
const fn mechanisms(second: bool) -> (ScramMechanism, ScramMechanism) {
    if second {
        (ScramMechanism::Sha256, ScramMechanism::Sha512)
    } else {
        (ScramMechanism::Sha512, ScramMechanism::Sha256)
    }
}

/// The deletions that remove all credentials of a user.
pub fn scram_removal(user: &str, snapshot: &UsersSnapshot) -> Vec<ScramDeletion> {
    let known = snapshot.scram.get(user).map_or_default(Vec::as_slice);
    let deletion = |credential: &ScramCredential| ScramDeletion {
        user: user.to_owned(),
        mechanism: credential.mechanism,
    };
    known.iter().map(deletion).collect()
}

/// Splits the changes into requests with at most one change per user. Kafka rejects several changes of a user in one
/// request, even for different mechanisms (`ScramControlManager`).
pub fn split_into_requests(change: ScramChange) -> Vec<ScramChange> {
    let mut seen = BTreeMap::<String, usize>::new();
    let mut rounds = BTreeMap::<usize, ScramChange>::new();
    let mut next_round = |user: &str| {
        let count = seen.entry(user.to_owned()).or_default();
        *count += 1;
        *count
    };

    for write in change.writes {
        rounds.entry(next_round(&write.user)).or_default().writes.push(write);
    }
    for deletion in change.deletions {
        rounds
            .entry(next_round(&deletion.user))
            .or_default()
            .deletions
            .push(deletion);
    }

    rounds.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{World, sha512, stored_password, user};
    use serde_json::json;

    /// `String.hashCode` is s[0]*31^(n-1) + … + s[n-1] in 32 bits. `HashMap` puts hash 0 into its first bucket,
    /// whatever its size.
    #[test]
    fn the_guard_comes_first_in_a_java_hash_map() {
        let hash = |name: &str| {
            name.bytes()
                .fold(0_u32, |hash, byte| hash.wrapping_mul(31).wrapping_add(u32::from(byte)))
        };
        assert_eq!(hash("hello"), 99_162_322, "as Java has it");
        assert_eq!(hash(GUARD), 0);
    }

    #[test]
    fn only_credentials_that_differ_are_changed() {
        use ScramMechanism::{Sha256, Sha512};
        let second = ScramCredential {
            mechanism: Sha256,
            iterations: 4_096,
        };

        // The rotation, what Kafka has, what is written, and how many credentials are deleted.
        for (phase, generation, actual, written, deleted) in [
            (Phase::Steady, 1, vec![], vec![Sha512], 0),
            (Phase::Steady, 1, vec![sha512(5_000)], vec![], 0),
            (Phase::Steady, 1, vec![sha512(4_096), second], vec![Sha512], 1),
            (Phase::Overlapping, 2, vec![sha512(4_096)], vec![Sha256], 0),
            (Phase::Ending, 2, vec![sha512(4_096)], vec![Sha256, Sha512], 0),
        ] {
            let mut snapshot = World::empty().snapshot;
            snapshot.scram.insert("app".into(), actual);
            let secret = KnownSecret {
                credentials: Some(stored_password(phase, generation)),
                ..KnownSecret::default()
            };

            let change = scram_change(&user("app", &json!({})), &secret, &snapshot);
            let mechanisms: Vec<_> = change.writes.iter().map(|write| write.mechanism).collect();
            assert_eq!(mechanisms, written, "{phase}");
            assert_eq!(change.deletions.len(), deleted, "{phase}");
        }
    }
}
