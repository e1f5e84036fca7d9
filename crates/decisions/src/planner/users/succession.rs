//! Decides who gets a name in Kafka when its user is deleted and another resource asks for the same name.
//!
//! Applications keep their access only if that resource can take over: it is valid, has the same authentication, and
//! brings a password that replaces the old one. Otherwise the access is revoked first, because the user may have been
//! deleted for a leaked password.

use super::input::Users;
use super::known::KnownUser;
use super::principals::{has_finalizer, name_of};
use crate::planner::ready_state::ReadyState;
use crate::planner::reasons::{CommonReason, UserReason};
use kube::ResourceExt;
use productionkafka_api::{KafkaUser, TeamResource, UserAuthenticationType};
use std::collections::{HashMap, HashSet};

/// Failures in a row after which a revocation doesn't wait for a successor any longer.
const MAX_ATTEMPTS: u32 = 3;

/// Reasons of `Ready` with which a user may wait for any time.
const LONG_WAITS: [&str; 3] = [
    CommonReason::OwnerUnknown.into_str(),
    UserReason::ListenerNotReady.into_str(),
    UserReason::AuthorityLost.into_str(),
];

/// The users that have to wait until the access of a deleted one is revoked, each with that user. Both by their full
/// names.
pub fn awaited_predecessors(users: Users<'_>) -> HashMap<String, String> {
    let deleted = users
        .leaving
        .iter()
        .filter(|user| has_finalizer(user) && users.is_applied(user));
    let deleted: HashMap<String, &KafkaUser> = deleted.map(|user| (name_of(user), user.as_ref())).collect();

    let mut successors: Vec<_> = users.staying.iter().collect();
    successors.retain(|user| deleted.contains_key(&name_of(user)) && !users.is_applied(user));
    successors.sort_by_cached_key(|user| (user.creation_timestamp(), user.full_name()));

    // The oldest resource gets a name, so it decides for all that ask for that name.
    let mut must_wait = HashMap::new();
    for user in &successors {
        let name = name_of(user);
        if let Some(former) = deleted.get(&name)
            && let Some(known) = users.get(user)
            && !known.succession.is_blocked()
        {
            must_wait.entry(name).or_insert_with(|| {
                known.succession.predecessor.is_some() || !can_take_over(user, known, former.spec.authentication.kind)
            });
        }
    }

    successors
        .into_iter()
        .filter(|user| must_wait.get(&name_of(user)) == Some(&true))
        .filter_map(|user| Some((user.full_name(), deleted.get(&name_of(user))?.full_name())))
        .collect()
}

/// The reason of a user that is rejected, or waits for something that may take any time.
pub fn lasting_obstacle(state: &ReadyState) -> Option<&'static str> {
    (state.is_refused() || LONG_WAITS.contains(&state.reason())).then(|| state.reason())
}

/// Names in Kafka that the users who stay have taken over.
pub fn names_in_use(users: Users<'_>) -> HashSet<String> {
    let applied = users.staying.iter().filter(|user| users.is_applied(user));
    applied.map(|user| name_of(user)).collect()
}

pub(super) fn can_take_over(user: &KafkaUser, known: &KnownUser, former: UserAuthenticationType) -> bool {
    let authentication = &user.spec.authentication;
    let has_password = authentication.password_from.is_some() || known.secret.credentials.is_some();
    // One that has only waited for its name is checked once it gets that.
    let is_valid = known
        .succession
        .rejection
        .is_none_or(|reason| reason == UserReason::NameTaken.into_str());

    authentication.kind == former
        && (has_password || authentication.kind != UserAuthenticationType::ScramSha512)
        && is_valid
        && known.retries.failures < MAX_ATTEMPTS
        && known.retries.finalizer_failed_at.is_none()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{Edit, World, at, login, user};
    use serde_json::json;

    #[test]
    fn a_successor_waits_unless_it_can_replace_the_password() {
        let brings = json!({"passwordFrom": {"secretName": "vault"}});
        let cases: [(&str, _, Edit, bool); 8] = [
            ("it brings a password", &brings, |_| {}, false),
            ("it brings none", &json!({}), |_| {}, true),
            ("another authentication", &json!({"type": "Mtls"}), |_| {}, true),
            (
                "it's invalid",
                &brings,
                |world| world.known_mut("app").succession.rejection = Some("Invalid"),
                true,
            ),
            (
                "its name was taken",
                &brings,
                |world| world.known_mut("app").succession.rejection = Some("NameTaken"),
                false,
            ),
            (
                "it keeps failing",
                &brings,
                |world| world.known_mut("app").retries.failures = MAX_ATTEMPTS,
                true,
            ),
            (
                "it gets no finalizer",
                &brings,
                |world| world.known_mut("app").retries.finalizer_failed_at = Some(at(0)),
                true,
            ),
            (
                "it waits already",
                &brings,
                |world| world.known_mut("app").succession.predecessor = Some("former".into()),
                true,
            ),
        ];

        for (what, authentication, edit, waits) in cases {
            let mut world = World::empty();
            world.add_deleted(user("former", &login(&json!({"principalName": "app"}))));
            world.add_new(user("app", &login(authentication)));
            edit(&mut world);

            let awaited = awaited_predecessors(world.users()).remove("app");
            assert_eq!(awaited.as_deref(), waits.then_some("former"), "{what}");
        }
    }
}
