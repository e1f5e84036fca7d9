//! Users that were deleted while their cluster had no resource: their record, and what they still have in Kafka.

use super::change::AccessChange;
use super::credentials::scram::scram_removal;
use super::foreign_access::Others;
use super::ownership::lasting_acls;
use super::principals::{name_of, names_with_certificates};
use super::snapshot::UsersSnapshot;
use super::validation;
use crate::model::principals;
use crate::planner::users::acl::line;
use crate::planner::users::quotas as quota;
use productionkafka_api::{KafkaUser, UserAuthenticationType};
use productionkafka_kafka_client::AclBinding;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// An entry of the ConfigMap. Its key is the uid of the `KafkaUser`.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DeletedUser {
    pub name: String,
    #[serde(rename = "type")]
    kind: UserAuthenticationType,
    /// What the principal had before its resource. It stays.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    other_acls: BTreeSet<String>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    other_quotas: BTreeSet<String>,
}

impl DeletedUser {
    /// `None` for a user that was never applied.
    pub fn of(user: &KafkaUser) -> Option<Self> {
        let others = Others::recorded(user)?;
        let name = name_of(user);
        Some(Self {
            kind: user.spec.authentication.kind,
            other_acls: lasting_acls(user, &others, &name).iter().map(line::write).collect(),
            other_quotas: others.quotas,
            name,
        })
    }

    /// Somebody may have edited the entry, so it must have a name that a `KafkaUser` can have.
    pub fn parse(text: &str) -> Result<Self, String> {
        let user: Self = serde_json::from_str(text).map_err(|error| error.to_string())?;

        // The names of the operator's own principals begin with a space.
        let is_shared = format!("User:{}", user.name) == principals::EVERYONE;
        if is_shared || user.name.starts_with(' ') || validation::is_built_in(&user.name) {
            return Err(format!("no KafkaUser can have the name {:?}", user.name));
        }
        Ok(user)
    }

    fn names(&self, snapshot: &UsersSnapshot) -> Vec<String> {
        match self.kind {
            UserAuthenticationType::Mtls => names_with_certificates(&self.name, snapshot),
            UserAuthenticationType::ScramSha512
            | UserAuthenticationType::ServiceAccount
            | UserAuthenticationType::External => vec![self.name.clone()],
        }
    }
}

/// What deleted users still have in Kafka.
pub struct Leftovers {
    pub change: AccessChange,
    pub acls: Vec<AclBinding>,
    /// The users that have any of it.
    pub names: Vec<String>,
}

/// What has to be deleted from Kafka. The users in `replaced` keep their password.
pub fn leftovers(deleted: &[DeletedUser], replaced: &BTreeSet<String>, snapshot: &UsersSnapshot) -> Leftovers {
    let mut change = AccessChange::default();
    let mut acls: Vec<AclBinding> = Vec::new();
    let mut names = Vec::new();
    let count =
        |change: &AccessChange, acls: &[AclBinding]| change.scram.deletions.len() + change.quotas.len() + acls.len();

    for user in deleted {
        let before = count(&change, &acls);
        if user.kind == UserAuthenticationType::ScramSha512 && !replaced.contains(&user.name) {
            change.scram.deletions.extend(scram_removal(&user.name, snapshot));
        }

        for name in user.names(snapshot) {
            let entity = quota::entity(&name);
            let actual = snapshot.quotas.get(&entity);
            change
                .quotas
                .extend(quota::change(entity, None, actual, &user.other_quotas));

            let granted = snapshot.acls.get(&format!("User:{name}")).into_iter().flatten();
            acls.extend(
                granted
                    .filter(|acl| !user.other_acls.contains(&line::write(acl)))
                    .cloned(),
            );
        }
        if count(&change, &acls) > before {
            names.push(user.name.clone());
        }
    }

    Leftovers { change, acls, names }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::credentials::scram::GUARD;
    use crate::planner::users::tests::{World, acl, sha512, topics};
    use serde_json::json;

    #[test]
    fn an_entry_cannot_name_a_principal_of_the_operator_or_of_kafka() {
        for (name, expected) in [
            ("app", true),
            ("*", false),
            ("ANONYMOUS", false),
            (GUARD, false),
            (" kafka-node@internal", false),
        ] {
            let entry = json!({"name": name, "type": "ScramSha512"}).to_string();
            assert_eq!(DeletedUser::parse(&entry).is_ok(), expected, "{name}");
        }
    }

    #[test]
    fn the_acls_of_others_and_a_password_that_is_being_replaced_stay() {
        let mut world = World::empty();
        world.add_to_kafka(acl("app", "carts"));
        world.add_to_kafka(acl("app", "by-hand"));
        world.snapshot.scram.insert("app".into(), vec![sha512(5_000)]);

        for (kind, replaced, passwords) in [
            ("ScramSha512", "other", 1),
            ("ScramSha512", "app", 0),
            ("External", "other", 0),
        ] {
            let entry = json!({"name": "app", "type": kind, "otherAcls": [line::write(&acl("app", "by-hand"))]});
            let deleted = DeletedUser::parse(&entry.to_string()).unwrap();

            let left = leftovers(&[deleted], &[replaced.to_owned()].into(), &world.snapshot);
            assert_eq!(topics(&left.acls), ["carts"]);
            assert_eq!(left.change.scram.deletions.len(), passwords, "{kind} {replaced}");
        }
    }

    #[test]
    fn an_entry_of_version_0_5_0_loses_no_key() {
        for kind in ["ScramSha512", "Mtls", "External"] {
            let sample = json!({"name": "app", "type": kind, "otherAcls": ["Allow Read on Literal Topic by-hand from *"],
                "otherQuotas": ["producer_byte_rate"]});
            assert_eq!(json!(DeletedUser::parse(&sample.to_string()).unwrap()), sample);
        }
    }
}
