//! Decides which credentials and quotas of users change in Kafka next.

use super::credentials::scram::{SCRAM_BATCH, ScramChange, scram_change};
use super::input::{ClusterFacts, Users};
use super::known::KnownUser;
use super::snapshot::UsersSnapshot;
use crate::model::principals;
use crate::planner::teams;
use crate::planner::users::acl::batches::PrincipalAcls;
use crate::planner::users::quotas as quota;
use productionkafka_api::Quotas;
use productionkafka_kafka_client::QuotaChange;
use std::collections::BTreeSet;

/// Entities whose quotas change in one request.
pub const QUOTA_BATCH: usize = 500;

/// Credentials and quotas that have to change in Kafka, for several users.
#[derive(Default)]
pub struct AccessChange {
    pub scram: ScramChange,
    pub quotas: Vec<QuotaChange>,
}

/// The changes for a limited number of users.
#[derive(Default)]
pub struct ChangeBatch {
    pub change: AccessChange,
    /// The limit is reached, so other users may need changes, too.
    pub is_at_limit: bool,
}

/// The credentials and quotas to change next: those of users, and the default quotas.
pub fn next_changes(
    users: Users<'_>,
    facts: &ClusterFacts<'_>,
    snapshot: &UsersSnapshot,
    is_full: bool,
) -> ChangeBatch {
    let mut batch = changes_of_users(users, facts, snapshot, is_full);
    batch.change.quotas.extend(default_quota_changes(facts, snapshot));

    if let Some(bytes_per_second) = facts.throttle {
        quota::keep_throttle(&mut batch.change.quotas, bytes_per_second);
    }
    batch
}

/// The changes for `spec.defaultUserQuotas`, and for the operator's own clients that are exempt from them.
fn default_quota_changes(facts: &ClusterFacts<'_>, snapshot: &UsersSnapshot) -> Vec<QuotaChange> {
    let Some(wanted) = &facts.cluster.default_user_quotas else {
        return Vec::new();
    };

    let mut changes = Vec::new();
    let entity = quota::default_entity();
    let actual = snapshot.quotas.get(&entity);
    changes.extend(quota::change(entity, Some(wanted), actual, &BTreeSet::new()));

    // A mirror or a backup copies what all applications write, so the limit of one would keep it behind for ever. The
    // operator creates the topics of all of them. `protectDisks` lowers these quotas like any others.
    for names in principals::ALL {
        for principal in facts.principals.of(*names) {
            let user = principal.trim_start_matches("User:");
            let actual = snapshot.quotas.get(&quota::entity(user));
            changes.extend(quota::exemption(user, wanted, actual));
        }
    }
    changes
}

/// The changes that users need in Kafka, for a limited number of users. Users that are being deleted aren't
/// included.
fn changes_of_users(
    users: Users<'_>,
    facts: &ClusterFacts<'_>,
    snapshot: &UsersSnapshot,
    is_full: bool,
) -> ChangeBatch {
    let mut batch = ChangeBatch::default();
    for user in users.staying {
        let Some(known) = users.get(user).filter(|known| known.needs_comparison(is_full)) else {
            continue;
        };

        // Kafka must not get a password that the Secret may not have.
        if known.secret.inputs_hash.is_some() {
            let of_user = scram_change(user, &known.secret, snapshot);
            batch.change.scram.writes.extend(of_user.writes);
            batch.change.scram.deletions.extend(of_user.deletions);
        }

        let quotas = teams::capped_quotas(user, facts.cluster.default_user_quotas.as_ref());
        batch
            .change
            .quotas
            .extend(quota_changes(quotas.as_ref(), known, snapshot));

        if batch.change.scram.writes.len() >= SCRAM_BATCH {
            batch.is_at_limit = true;
            break;
        }
    }
    batch
}

fn quota_changes(wanted: Option<&Quotas>, known: &KnownUser, snapshot: &UsersSnapshot) -> Vec<QuotaChange> {
    let change = |grant: &PrincipalAcls| {
        let name = grant.principal.strip_prefix("User:")?;
        let entity = quota::entity(name);
        let actual = snapshot.quotas.get(&entity);
        let none = BTreeSet::new();
        let others = known.ownership.others.as_ref().map_or(&none, |others| &others.quotas);
        let change = quota::change(entity.clone(), wanted, actual, others)?;
        if known.access.is_over_budget || known.access.partial.is_some() {
            return quota::without_increases(change, actual);
        }
        Some(change)
    };

    known.access.grants.iter().filter_map(change).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{Edit, World, user};
    use serde_json::json;

    #[test]
    fn only_users_with_a_secret_and_an_accepted_spec_are_changed() {
        let settle: Edit = |world| world.known_mut("app").status.is_settled = true;
        // Whether it's refused, whether everything is compared, and the changes of each kind.
        let cases: [(&str, Edit, bool, bool, usize); 5] = [
            ("new", |_| {}, false, false, 1),
            ("refused", |_| {}, true, true, 0),
            (
                "no Secret",
                |world| world.known_mut("app").secret.inputs_hash = None,
                false,
                true,
                0,
            ),
            ("settled", settle, false, false, 0),
            ("settled, but compared", settle, false, true, 1),
        ];

        for (what, edit, is_refused, is_full, expected) in cases {
            let mut world = World::empty();
            let app = user("app", &json!({"spec": {"quotas": {"producerByteRate": 1_000}}}));
            world.add_applied(app).access.grants = vec![PrincipalAcls::none("User:app")];
            edit(&mut world);

            world.known_mut("app").access.is_withheld = is_refused;
            let change = changes_of_users(world.users(), &world.facts(), &world.snapshot, is_full).change;
            assert_eq!(
                [change.scram.writes.len(), change.quotas.len()],
                [expected; 2],
                "{what}"
            );
        }
    }
}
