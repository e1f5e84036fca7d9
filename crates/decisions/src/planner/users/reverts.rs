//! Finds the changes that undo what somebody else has done to a user in Kafka, so that each gets an event. That is known
//! of a user which was ready with its present spec. Pure.

use super::acl::line;
use super::acl::user_acls::{AclsByPrincipal, wanted_acls};
use super::change::AccessChange;
use super::input::{ClusterFacts, Users};
use super::known::KnownUser;
use super::principals::name_of;
use super::snapshot::UsersSnapshot;
use crate::model::text::short_list;
use crate::planner::teams;
use productionkafka_api::{KafkaResource, KafkaUser};
use productionkafka_kafka_client::{AclBinding, QuotaName};
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

/// ACLs that an event names, of the missing and of the added ones each.
const MAX_NAMED_ACLS: usize = 5;

/// The event for something that the operator puts back.
pub struct Revert {
    pub user: Arc<KafkaUser>,
    pub reason: &'static str,
    pub note: String,
}

/// The users in which nothing but a change in Kafka can cause a difference, by their present names there.
fn steady_users(users: Users<'_>) -> HashMap<String, (&Arc<KafkaUser>, &KnownUser)> {
    let steady = users.staying.iter().filter_map(|user| {
        let known = users.get(user)?;
        let status = user.status.as_ref()?;
        let name = status.principal.as_deref()?.strip_prefix("User:")?;
        let is_rotating = status.rotation.is_some() || known.secret.is_rotating();
        (user.is_ready() && !is_rotating).then(|| (name.to_owned(), (user, known)))
    });
    steady.collect()
}

/// The passwords and quotas that `change` puts back. `snapshot`: Kafka before the change.
pub fn of_change(users: Users<'_>, change: &AccessChange, snapshot: &UsersSnapshot) -> Vec<Revert> {
    if change.scram.is_empty() && change.quotas.is_empty() {
        return Vec::new();
    }

    let steady = steady_users(users);
    let mut reverts = Vec::new();

    let written = change.scram.writes.iter().map(|write| (&write.user, write.mechanism));
    let deleted = change.scram.deletions.iter().map(|gone| (&gone.user, gone.mechanism));
    for (name, mechanism) in written.chain(deleted) {
        // A Secret that is newer than the observation was lost and written again, and Kafka only follows it.
        if let Some((user, known)) = steady.get(name)
            && let Some(own) = &known.secret.credentials
            && own.rotation.since < snapshot.at
        {
            reverts.push(Revert {
                user: Arc::clone(user),
                reason: "PasswordReverted",
                note: format!(
                    "the {mechanism} password of user {} was changed in Kafka, and is as in its Secret again: to change \
                     it, set spec.authentication.rotation.request or passwordFrom",
                    name_of(user)
                ),
            });
        }
    }

    for quota in &change.quotas {
        let Some(QuotaName::Named(name)) = &quota.entity.user else {
            continue;
        };
        let Some((user, _)) = steady.get(name) else { continue };

        // With `prune`, the operator removes the quotas of others without anybody having changed them.
        let is_of_others = |key: &String| user.status.iter().any(|status| status.other_quotas.contains(key));
        let text = |value: Option<&f64>| value.map_or_else(|| "unset".to_owned(), f64::to_string);
        for (key, wanted) in quota.ops.iter().filter(|(key, _)| !is_of_others(key)) {
            let found = snapshot.quotas.get(&quota.entity).and_then(|values| values.get(key));
            reverts.push(Revert {
                user: Arc::clone(user),
                reason: "QuotaReverted",
                note: format!(
                    "{key} of user {name} was {} in Kafka, and is {} again: to change it, edit spec.quotas",
                    text(found),
                    text(wanted.as_ref())
                ),
            });
        }
    }

    reverts
}

/// The ACLs that the next Job puts back. `changed`: those of principals whose ACLs were in place at the observation
/// before, and are different now.
pub fn of_acls(users: Users<'_>, facts: &ClusterFacts<'_>, changed: &AclsByPrincipal) -> Vec<Revert> {
    if changed.is_empty() {
        return Vec::new();
    }

    let mut reverts = Vec::new();
    for (name, (user, known)) in steady_users(users) {
        let principal = format!("User:{name}");
        let Some(found) = changed.get(&principal) else {
            continue;
        };
        let wanted = wanted_acls(user, known, users.acls, &principal);
        if wanted == *found {
            continue;
        }

        // A team must not learn the names of other teams.
        let team = teams::team_of(user.as_ref(), &facts.cluster.teams);
        let describe = |acl: &AclBinding| match team {
            Some(team) if !teams::allows(team, acl) => "an ACL outside of the team".to_owned(),
            _ => line::write(acl),
        };
        let difference = |all: &BTreeSet<AclBinding>, without: &BTreeSet<AclBinding>| {
            let lines: Vec<String> = all.difference(without).map(describe).collect();
            short_list(lines.into_iter(), MAX_NAMED_ACLS).join(", ")
        };

        reverts.push(Revert {
            user: Arc::clone(user),
            reason: "AclsReverted",
            note: format!(
                "the ACLs of user {name} were changed in Kafka, so the operator removes [{}] and adds [{}]: to change \
                 them, edit spec.roles or spec.acls",
                difference(found, &wanted),
                difference(&wanted, found)
            ),
        });
    }
    reverts
}
