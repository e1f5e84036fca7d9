//! Keeps the users of teams within what the cluster's owner allows.

use super::cache::UsersCache;
use super::foreign_access::principal;
use super::principals::has_finalizer;
use crate::api::{KafkaUser, KafkaUserStatus, Team, TeamResource};
use crate::controller::cluster::handle::ClusterHandle;
use crate::error::{ReconcileError, in_kafka};
use crate::kafka::AclBinding;
use crate::planner::ready_state::ReadyState;
use crate::planner::teams;
use jiff::Timestamp;
use std::collections::HashMap;
use std::sync::Arc;

/// ACLs in one request.
const AT_ONCE: usize = 1_000;

#[derive(Default)]
pub struct SortedUsers {
    pub staying: Vec<Arc<KafkaUser>>,
    /// They are being deleted, or aren't allowed any more.
    pub leaving: Vec<Arc<KafkaUser>>,
    /// Those that aren't allowed and whose status doesn't say so yet.
    pub unreported: Vec<(Arc<KafkaUser>, KafkaUserStatus)>,
}

/// `are_in_force`: the teams are those of a valid cluster that answers. Otherwise nobody loses anything.
pub fn sort(users: Vec<Arc<KafkaUser>>, all: &[Team], are_in_force: bool, now: Timestamp) -> SortedUsers {
    let mut sorted = SortedUsers::default();
    for user in users {
        let rejection = teams::user_rejection(&user, all);
        if let Some(state) = rejection.as_ref().filter(|_| !has_finalizer(&user)) {
            let (old, generation) = (user.status.clone().unwrap_or_default(), user.metadata.generation);
            let kept = if are_in_force {
                KafkaUserStatus::default()
            } else {
                old.clone()
            };
            let status = KafkaUserStatus {
                observed_generation: generation,
                conditions: state.conditions(&old.conditions, generation, now),
                ..kept
            };
            sorted.unreported.extend((status != old).then_some((user, status)));
        } else if user.metadata.deletion_timestamp.is_some() || (rejection.is_some() && are_in_force) {
            sorted.leaving.push(user);
        } else {
            sorted.staying.push(user);
        }
    }
    sorted
}

/// The ACLs that Kafka has for any name of the user, and that its team may not have.
fn excess(user: &KafkaUser, team: &Team, cache: &UsersCache) -> Vec<AclBinding> {
    let (own, Some(snapshot)) = (principal(user), &cache.snapshot) else {
        return Vec::new();
    };
    let later = snapshot
        .acls
        .range(format!("{own}~0")..format!("{own}~:"))
        .map(|(_, acls)| acls);
    snapshot
        .acls
        .get(&own)
        .into_iter()
        .chain(later)
        .flatten()
        .filter(|acl| !teams::allows(team, acl))
        .cloned()
        .collect()
}

/// Rejects users that ask for more than their team may grant, or that would take over a user who has more.
pub fn reject(
    users: &[Arc<KafkaUser>],
    handle: &ClusterHandle,
    cache: &mut UsersCache,
    refused: &mut HashMap<String, ReadyState>,
) {
    for user in users {
        let Some(team) = teams::team_of(&**user, &handle.cluster.teams) else {
            continue;
        };
        let has_excess = !excess(user, team, cache).is_empty();
        let cached = cache.users.entry(user.full_name()).or_default();
        if let Some(others) = &mut cached.others {
            others.acls.retain(|acl| teams::allows(team, acl));
        }
        let is_checked = cached.settled && cached.mark == Some(super::secret_updates::mark(user, handle));
        if is_checked || refused.contains_key(&user.full_name()) {
            continue;
        }
        let adoption = (has_excess && cached.others.is_none()).then(|| teams::adoption_rejection(user));
        let rejection = teams::grant_rejection(user, team, handle.cluster.default_user_quotas.as_ref()).or(adoption);
        refused.extend(rejection.map(|state| (user.full_name(), state)));
    }
}

/// Deletes the ACLs that a team may no longer have. A rejected user otherwise keeps all that it had.
pub async fn revoke_excess(
    users: &[Arc<KafkaUser>],
    handle: &ClusterHandle,
    cache: &mut UsersCache,
) -> Result<(), ReconcileError> {
    let of_teams = users
        .iter()
        .filter_map(|user| Some((user, teams::team_of(&**user, &handle.cluster.teams)?)));
    let applied = of_teams.filter(|(user, _)| {
        cache
            .users
            .get(&user.full_name())
            .is_some_and(|cached| cached.others.is_some())
    });
    let acls: Vec<AclBinding> = applied
        .flat_map(|(user, team)| excess(user, team, cache))
        .take(AT_ONCE)
        .collect();
    if acls.is_empty() {
        return Ok(());
    }
    tracing::info!(count = acls.len(), "deleting ACLs that teams may no longer have");
    cache.snapshot = None;
    for (acl, outcome) in handle
        .admin
        .delete_acls(acls)
        .await
        .map_err(in_kafka("delete ACLs of teams"))?
    {
        outcome.map_err(|error| ReconcileError::Content {
            kind: "ACL",
            namespace: String::new(),
            name: acl.principal,
            problem: error.to_string(),
        })?;
    }
    Ok(())
}
