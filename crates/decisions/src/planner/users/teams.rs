//! Keeps the users of teams within what the cluster's owner allows.

use super::foreign_access::was_applied;
use super::input::{ClusterFacts, Users};
use super::principals::{FINALIZER, has_finalizer, name_of, names_in_kafka, principal_of};
use super::quotas;
use super::snapshot::UsersSnapshot;
use crate::model::Cluster;
use crate::planner::ready_state::ReadyState;
use crate::planner::teams::ledger::Amounts;
use crate::planner::teams::{self, budget};
use crate::planner::users::acl::{bindings, fence};
use jiff::Timestamp;
use kube::ResourceExt;
use productionkafka_api::{KafkaUser, KafkaUserStatus, Pattern, Team, TeamResource};
use productionkafka_kafka_client::AclBinding;
use std::cell::LazyCell;
use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

/// ACLs in one request.
const MAX_ACLS_PER_REQUEST: usize = 1_000;

#[derive(Default)]
pub struct SortedUsers {
    pub staying: Vec<Arc<KafkaUser>>,
    /// They are being deleted, or aren't allowed any more.
    pub leaving: Vec<Arc<KafkaUser>>,
    /// Those that aren't allowed and whose status doesn't say so yet.
    pub unreported: Vec<(Arc<KafkaUser>, KafkaUserStatus)>,
    /// Uids of users whose access is revoked, until their status says so.
    pub revoked: HashSet<String>,
}

/// `are_in_force`: the teams are those of a valid cluster that answers. Otherwise nobody loses anything.
pub fn sort_users(
    users: Vec<Arc<KafkaUser>>,
    all: &[Team],
    are_in_force: bool,
    previously_revoked: &HashSet<String>,
    now: Timestamp,
) -> SortedUsers {
    let mut sorted = SortedUsers::default();

    for mut user in users {
        let rejection = teams::user_rejection(&user, all);
        if rejection.is_some() && was_applied(&user) {
            if let Some(uid) = user.uid().filter(|uid| previously_revoked.contains(uid)) {
                sorted.revoked.insert(uid);
            } else if are_in_force && !has_finalizer(&user) {
                // Its access is revoked even if the team has removed the finalizer.
                Arc::make_mut(&mut user).finalizers_mut().push(FINALIZER.into());
            }
        }

        if let Some(state) = &rejection
            && !has_finalizer(&user)
        {
            let old = user.status.clone().unwrap_or_default();
            let generation = user.metadata.generation;
            let kept = if are_in_force {
                KafkaUserStatus::default()
            } else {
                old.clone()
            };
            let status = KafkaUserStatus {
                observed_generation: generation,
                locked_out: old.locked_out || (are_in_force && was_applied(&user)),
                conditions: state.conditions(&old.conditions, generation, now),
                ..kept
            };
            if status != old {
                sorted.unreported.push((user, status));
            }
        } else if user.metadata.deletion_timestamp.is_some() || (rejection.is_some() && are_in_force) {
            sorted.leaving.push(user);
        } else {
            sorted.staying.push(user);
        }
    }

    sorted
}

/// The ACLs that Kafka has for each name of the user.
fn observed_acls<'a>(
    user: &KafkaUser,
    snapshot: Option<&'a UsersSnapshot>,
) -> Vec<(&'a String, &'a BTreeSet<AclBinding>)> {
    let own = principal_of(user);
    let Some(snapshot) = snapshot else {
        return Vec::new();
    };

    // Later certificates of the user have names that end in `~` and a number. In ASCII, `:` follows the digits.
    snapshot
        .acls
        .get_key_value(&own)
        .into_iter()
        .chain(snapshot.acls.range(format!("{own}~0")..format!("{own}~:")))
        .collect()
}

/// Rejects a user that asks for more than its team may grant, or that would take over a user who has more.
pub fn team_rejection(
    users: Users<'_>,
    user: &KafkaUser,
    facts: &ClusterFacts<'_>,
    snapshot: Option<&UsersSnapshot>,
) -> Option<ReadyState> {
    let team = teams::team_of(user, &facts.cluster.teams)?;
    let is_checked = users.get(user).is_some_and(|known| {
        known.status.is_settled && known.secret.inputs_hash == Some(facts.secret_inputs_hash(user))
    });
    if is_checked {
        return None;
    }

    let has_excess = observed_acls(user, snapshot)
        .into_iter()
        .flat_map(|(_, acls)| acls)
        .any(|acl| !teams::allows(team, acl));
    let adoption = (has_excess && !users.is_applied(user)).then(|| teams::adoption_rejection(user));
    teams::grant_rejection(user, team, facts.cluster.default_user_quotas.as_ref()).or(adoption)
}

/// The byte rates that a user has in Kafka. They are empty for a new user.
pub fn held_rates(users: Users<'_>, user: &KafkaUser, cluster: &Cluster, snapshot: Option<&UsersSnapshot>) -> Amounts {
    if !users.is_applied(user) {
        return Amounts::new();
    }
    // No quota changes before Kafka is observed.
    let Some(snapshot) = snapshot else {
        return budget::wanted_rates(user, cluster);
    };

    let mut names = names_in_kafka(user, snapshot).into_iter().chain([name_of(user)]);
    let actual = names.find_map(|name| snapshot.quotas.get(&quotas::entity(&name)));
    budget::rates(actual.map(quotas::byte_rates).as_ref(), cluster)
}

/// Changes of ACLs that the owner's decisions need, even if the spec of a team's user isn't applied. Such a user
/// otherwise keeps all that it had.
#[derive(Default)]
pub struct Corrections {
    pub deleted: Vec<AclBinding>,
    pub created: Vec<AclBinding>,
}

/// `mirrored`: the topics of all mirrors, whether users may write to them or not.
pub fn corrections(
    users: Users<'_>,
    teams: &[Team],
    snapshot: Option<&UsersSnapshot>,
    mirrored: &[Pattern],
    prunes: bool,
) -> Corrections {
    let mut corrections = Corrections::default();
    let owner_principals = LazyCell::new(|| {
        users
            .staying
            .iter()
            .filter(|user| user.team().is_none())
            .map(|user| principal_of(user))
            .collect::<BTreeSet<_>>()
    });

    for (user, team) in users
        .staying
        .iter()
        .filter_map(|user| Some((user, teams::team_of(&**user, teams)?)))
    {
        let Some(known) = users.get(user) else {
            continue;
        };
        let is_managed =
            known.ownership.others.is_some() || (prunes && !owner_principals.contains(&principal_of(user)));
        if !is_managed {
            continue;
        }

        for (name, acls) in observed_acls(user, snapshot) {
            corrections
                .deleted
                .extend(acls.iter().filter(|acl| !teams::allows(team, acl)).cloned());

            if known.succession.rejection.is_some() || known.retries.stuck_at.is_some() {
                let own = bindings::bindings(&user.spec, name);
                let lifted = acls
                    .difference(&own)
                    .filter(|acl| fence::is_denial(acl, mirrored) && !fence::is_denial(acl, &users.acls.closed_topics));
                corrections.deleted.extend(lifted.cloned());
                corrections.created.extend(
                    fence::denials(name, acls, &users.acls.closed_topics)
                        .difference(acls)
                        .cloned(),
                );
            }
        }
    }

    corrections.deleted.truncate(MAX_ACLS_PER_REQUEST);
    corrections.created.truncate(MAX_ACLS_PER_REQUEST);
    corrections
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::foreign_access::Others;
    use crate::planner::users::tests::{World, acl, at, topics, user};
    use serde_json::json;

    #[test]
    fn a_user_loses_its_access_only_by_teams_that_are_in_force() {
        let all = World::empty().cluster.teams;
        let applied = json!({"status": {"applied": true}});
        let released = json!({"metadata": {"finalizers": null}, "status": {"applied": true}});

        // The numbers of users that stay, that leave, and whose status is written.
        for (name, patch, are_in_force, revoked, expected) in [
            ("shop/shop-app", &applied, true, "", [1, 0, 0]),
            ("bank/app", &applied, true, "", [0, 1, 0]),
            ("bank/app", &applied, false, "", [1, 0, 0]),
            ("bank/app", &released, true, "", [0, 1, 0]),
            ("bank/app", &released, true, "bank/app", [0, 0, 1]),
        ] {
            let users = vec![Arc::new(user(name, patch))];
            let sorted = sort_users(users, &all, are_in_force, &[revoked.to_owned()].into(), at(0));
            let actual = [sorted.staying.len(), sorted.leaving.len(), sorted.unreported.len()];
            assert_eq!(actual, expected, "{name} {patch}");
        }
    }

    #[test]
    fn acls_outside_of_the_team_reject_a_new_user_and_are_taken_from_a_managed_one() {
        for (is_applied, prunes, deleted) in [
            (false, false, vec![]),
            (false, true, vec!["bank.rates"]),
            (true, false, vec!["bank.rates"]),
        ] {
            let mut world = World::empty();
            world.add_new(user("shop/shop-app", &json!({}))).ownership.others = is_applied.then(Others::default);
            world.add_to_kafka(acl("shop-app", "shop.carts"));
            world.add_to_kafka(acl("shop-app~2", "bank.rates"));
            let snapshot = Some(&world.snapshot);

            let rejection = team_rejection(world.users(), &world.staying[0], &world.facts(), snapshot);
            assert_eq!(rejection.is_none(), is_applied);
            let needed = corrections(world.users(), &world.cluster.teams, snapshot, &[], prunes);
            assert_eq!(topics(&needed.deleted), deleted);
        }
    }
}
