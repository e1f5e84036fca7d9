//! Finds the users whose Secrets have to be checked in this reconciliation.

use super::credentials_input::{rotation_overlap, rotation_request};
use super::login_method;
use super::scram::scram_change;
use crate::model::time::backoff::is_waiting;
use crate::planner::users::credentials::credential_rotation::Phase;
use crate::planner::users::input::{ClusterFacts, Users};
use crate::planner::users::known::{KnownAcls, KnownSecret, KnownUser};
use crate::planner::users::ownership;
use crate::planner::users::principals::has_finalizer;
use crate::planner::users::snapshot::UsersSnapshot;
use jiff::Timestamp;
use productionkafka_api::{KafkaUser, TeamResource, UserAuthenticationType};
use std::sync::Arc;
use std::time::Duration;

pub struct DueInput<'a> {
    pub users: Users<'a>,
    pub facts: ClusterFacts<'a>,
    pub snapshot: Option<&'a UsersSnapshot>,
    /// Everything is compared with Kafka.
    pub is_full: bool,
    /// Whether the ConfigMaps exist that Kubernetes deletes together with the user's Secret and with its copy.
    pub has_deletion_markers: &'a dyn Fn(&KafkaUser, &KnownSecret) -> bool,
    /// The longest wait after a failure.
    pub longest_retry: Duration,
    pub now: Timestamp,
}

pub struct DueSecrets {
    pub users: Vec<Arc<KafkaUser>>,
    /// The limit has kept out a user that isn't stuck.
    pub has_more: bool,
    /// A new user waits for the next observation of Kafka.
    pub has_unobserved: bool,
}

/// The users whose Secret has to be checked, at most `limit` of them.
pub fn due_secrets(input: &DueInput<'_>, limit: usize) -> DueSecrets {
    let mut due = Vec::new();
    let mut has_unobserved = false;
    for user in input.users.staying.iter().filter(|user| has_finalizer(user)) {
        let Some(known) = input.users.get(user).filter(|known| !known.access.is_withheld) else {
            continue;
        };
        if !ownership::is_observed(&known.ownership, input.snapshot) {
            has_unobserved = true;
            continue;
        }

        let retry = known.retries.next_at;
        let is_backing_off = retry.is_some_and(|retry| is_waiting(retry, input.longest_retry, input.now));
        if is_backing_off || !is_due(input, user, known) {
            continue;
        }
        due.push((known.retries.stuck_at, user));
    }

    // Users that are stuck come last and take turns, so that they keep nobody else waiting.
    due.sort_by_key(|(stuck_at, _)| *stuck_at);
    let has_more = matches!(due.get(limit), Some((None, _)));
    DueSecrets {
        users: due.into_iter().take(limit).map(|(_, user)| Arc::clone(user)).collect(),
        has_more,
        has_unobserved,
    }
}

fn is_due(input: &DueInput<'_>, user: &KafkaUser, known: &KnownUser) -> bool {
    if known.secret.inputs_hash != Some(input.facts.secret_inputs_hash(user)) {
        return true;
    }
    if user.spec.authentication.kind == UserAuthenticationType::External {
        return false;
    }

    let now = input.now;
    let Some(own) = &known.secret.credentials else {
        return true;
    };
    let by_time = own.rotation.phase == Phase::Overlapping;
    let since = known.access.in_place_since;
    let wait = own.rotation.wait(rotation_overlap(user), since, now);
    let rotates = known.secret.is_rotating() && wait.is_zero() && (since.is_some() || by_time);

    let rereads_password = input.is_full && user.spec.authentication.password_from.is_some();
    // No event reports that the Secret of somebody else is gone.
    let checks_alias = input.is_full && known.secret.pending_alias.is_some();
    let is_certificate_due = own.until.is_some_and(|until| until <= now);
    // A request that came during the last rotation.
    let is_requested = own.rotation.phase == Phase::Steady && own.rotation.is_open(rotation_request(user));

    rotates
        || is_requested
        || rereads_password
        || checks_alias
        || is_certificate_due
        || (known.status.is_settled && !(input.has_deletion_markers)(user, &known.secret))
}

/// Since when Kafka has everything that the current phase of the user's rotation needs; `None` while it hasn't.
pub fn in_place_since(
    user: &KafkaUser,
    known: &KnownUser,
    snapshot: Option<&UsersSnapshot>,
    acls: &KnownAcls,
    now: Timestamp,
) -> Option<Timestamp> {
    let snapshot = snapshot?;
    let is_in_place = match user.spec.authentication.kind {
        UserAuthenticationType::ScramSha512 => scram_change(user, &known.secret, snapshot).is_empty(),
        _ => known.secret.inputs_hash.is_some() && known.access.grants.iter().all(|grant| acls.in_kafka.has(grant)),
    };

    let began = known.secret.credentials.as_ref()?.rotation.since;
    let in_this_phase = known.access.in_place_since.filter(|since| *since >= began);
    is_in_place.then(|| in_this_phase.unwrap_or(now))
}

/// The full name of a user whose Secret may still have a former address of a listener.
pub fn first_outdated_secret(users: Users<'_>, facts: &ClusterFacts<'_>) -> Option<String> {
    let kept = facts.listeners.kept();
    let is_outdated = |user: &&Arc<KafkaUser>| {
        let named = user.spec.listener.as_deref();
        let has_listener = login_method(user).is_some_and(|method| facts.cluster.has_listener(&method, named));
        let is_left_behind = kept.iter().any(|former| named == Some(&former.name));
        let known = users.get(user);
        has_listener
            && known.is_some_and(|known| {
                // A team must not hold up the owner.
                let is_awaited =
                    user.team().is_none() || (known.retries.stuck_at.is_none() && known.succession.rejection.is_none());
                is_awaited
                    && known.ownership.others.is_some()
                    && !known.secret.is_absent
                    && (is_left_behind || known.secret.inputs_hash != Some(facts.secret_inputs_hash(user)))
            })
    };

    users.staying.iter().find(is_outdated).map(|user| user.full_name())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{Edit, World, at, user};
    use serde_json::json;

    fn due_names(world: &World, limit: usize) -> Vec<String> {
        let input = DueInput {
            users: world.users(),
            facts: world.facts(),
            snapshot: Some(&world.snapshot),
            is_full: false,
            has_deletion_markers: &|_, _| false,
            longest_retry: Duration::from_mins(1),
            now: at(100),
        };
        due_secrets(&input, limit)
            .users
            .iter()
            .map(|user| user.full_name())
            .collect()
    }

    #[test]
    fn a_secret_is_checked_only_for_a_reason() {
        let cases: [(&str, Edit, bool); 5] = [
            ("nothing has changed", |_| {}, false),
            (
                "other inputs",
                |world| world.known_mut("app").secret.inputs_hash = None,
                true,
            ),
            (
                "no deletion marker",
                |world| world.known_mut("app").status.is_settled = true,
                true,
            ),
            (
                "a certificate is due",
                |world| world.known_mut("app").secret.credentials.as_mut().unwrap().until = Some(at(100)),
                true,
            ),
            (
                "it waits after a failure",
                |world| {
                    world.known_mut("app").secret.inputs_hash = None;
                    world.known_mut("app").retries.next_at = Some(at(101));
                },
                false,
            ),
        ];

        for (what, edit, expected) in cases {
            let mut world = World::empty();
            world.add_applied(user("app", &json!({})));
            edit(&mut world);
            assert_eq!(due_names(&world, 1).len(), usize::from(expected), "{what}");
        }
    }

    #[test]
    fn stuck_users_come_last_and_take_turns() {
        let mut world = World::empty();
        for (name, stuck_at) in [("just-tried", Some(90)), ("stuck", Some(80)), ("new", None)] {
            world.add_new(user(name, &json!({}))).retries.stuck_at = stuck_at.map(at);
        }
        assert_eq!(due_names(&world, 2), ["new", "stuck"]);
    }
}
