//! Asks the planner what belongs to whom and whose spec is applied, and remembers the answers. Sends no request.

use super::reconciliation::{Reconciliation, cluster_facts};
use crate::controller::cluster::handle::ClusterHandle;
use crate::k8s::resource_cache::Completeness;
use productionkafka_api::TeamResource;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::teams;
use productionkafka_decisions::planner::users::admission::{self, AdmissionInput};
use productionkafka_decisions::planner::users::foreign_access::Others;
use productionkafka_decisions::planner::users::known::{KnownUser, PartialSpec};
use productionkafka_decisions::planner::users::{ownership, succession};
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// Reads from the status what the cache doesn't have: which ACLs and quotas belong to others. For resources that
/// were never applied, notes since when they exist.
pub(super) fn note_applied(reconciliation: &mut Reconciliation<'_>) {
    let now = reconciliation.context.now();
    for user in reconciliation.staying.iter().chain(&reconciliation.leaving) {
        let cached = reconciliation.cache.users.entry(user.full_name()).or_default();
        if cached.ownership.others.is_some() {
            continue;
        }

        cached.ownership.others = Others::recorded(user);
        cached.ownership.first_seen = Some(ownership::first_seen(user, cached.ownership.first_seen, now));
    }
}

/// Updates which ACLs and quotas belong to others.
pub(super) fn note_foreign_access(reconciliation: &mut Reconciliation<'_>, handle: &ClusterHandle, is_full: bool) {
    let prunes = reconciliation.prunes(handle);
    let compared = reconciliation.cache.snapshot.as_ref().filter(|_| is_full);

    for user in reconciliation.staying.iter().chain(&reconciliation.leaving) {
        let Some(cached) = reconciliation.cache.users.get_mut(&user.full_name()) else {
            continue;
        };
        let Some(others) = cached.ownership.others.as_mut().filter(|others| !others.is_empty()) else {
            continue;
        };

        let remaining = ownership::remaining_others(user, others, compared, prunes);
        if remaining != *others {
            *others = remaining;
            cached.status.is_settled = false;
        }
    }
}

/// Notes which users have to wait until the access of a deleted one is revoked.
pub(super) fn note_predecessors(reconciliation: &mut Reconciliation<'_>) {
    let mut predecessors = succession::awaited_predecessors(reconciliation.users());
    for user in &reconciliation.staying {
        let name = user.full_name();
        if let Some(cached) = reconciliation.cache.users.get_mut(&name) {
            cached.succession.predecessor = predecessors.remove(&name);
        }
    }
}

/// Returns the states of the users whose spec isn't applied, and notes the warnings of the others.
pub(super) fn note_findings(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    unrevoked: &BTreeSet<String>,
) -> HashMap<String, ReadyState> {
    let mut findings = admission::findings(&AdmissionInput {
        users: reconciliation.users(),
        facts: cluster_facts(handle),
        snapshot: reconciliation.cache.snapshot.as_ref(),
        has_unread_resource: reconciliation.completeness == Completeness::Unknown,
        unrevoked,
    });

    for user in &reconciliation.staying {
        let name = user.full_name();
        let Some(cached) = reconciliation.cache.users.get_mut(&name) else {
            continue;
        };

        cached.status.warning = findings.tolerated.remove(&name);
        cached.access.is_withheld = findings.refused.contains_key(&name);
        cached.access.partial = findings
            .partial
            .remove(&name)
            .map(|state| PartialSpec { state, acls: None });
    }
    findings.refused
}

/// Adds the states of the users whose spec is applied in part. A user that isn't managed yet reports what keeps it from
/// that.
pub(super) fn report_partial_specs(
    reconciliation: &mut Reconciliation<'_>,
    ready_states: &mut BTreeMap<String, ReadyState>,
) {
    for user in &reconciliation.staying {
        let name = user.full_name();
        if let Some(cached) = reconciliation.cache.users.get_mut(&name)
            && let Some(partial) = &cached.access.partial
        {
            cached.status.is_settled = false;
            if cached.ownership.others.is_some() {
                ready_states.insert(name, partial.state.clone());
            }
        }
    }
}

/// Of the ACLs that a team's user had before its resource, it keeps only those that the team may grant.
pub(super) fn note_limits_of_teams(reconciliation: &mut Reconciliation<'_>, handle: &ClusterHandle) {
    for user in &reconciliation.staying {
        if let Some(team) = teams::team_of(&**user, &handle.cluster.teams)
            && let Some(cached) = reconciliation.cache.users.get_mut(&user.full_name())
            && let Some(others) = &mut cached.ownership.others
        {
            others.acls.retain(|acl| teams::allows(team, acl));
        }
    }
}

/// Notes which users are rejected, or wait for something that may take any time.
pub(super) fn note_rejections(users: &mut HashMap<String, KnownUser>, ready_states: &BTreeMap<String, ReadyState>) {
    for (name, cached) in users {
        cached.succession.rejection = ready_states.get(name).and_then(succession::lasting_obstacle);
        if cached.succession.rejection.is_some() {
            cached.status.is_settled = false;
        }
    }
}
