//! Decides whose spec is applied. Any other user keeps what it has, or less.

use super::credentials::open_connections;
use super::input::UsersInput;
use super::ownership;
use super::principals::{bindings_of, name_of};
use super::teams::{held_rates, team_rejection};
use super::validation::{self, UserFindings};
use crate::planner::ready_state::{self, ReadyState};
use crate::planner::reasons::UserReason;
use crate::planner::teams::budget;
use productionkafka_api::{KafkaUser, TeamResource};
use std::collections::HashMap;
use std::sync::Arc;

/// The problems of all users. Of several reasons to refuse a user, it gets the first: an unrevoked name, its spec, its
/// team, a postponed adoption, its team's budget. `predecessors`: the deleted user that each has to wait for, if any.
pub fn findings(input: &UsersInput<'_>, predecessors: &HashMap<String, String>) -> UserFindings {
    let users = input.users;
    let mut findings = validation::of(users, &input.facts, predecessors);

    for user in users.staying {
        let name = user.full_name();
        if let Some(unrevoked) = input.unrevoked.get(&name_of(user)) {
            findings.partial.remove(&name);
            findings.refused.insert(name, waiting_for_revocation(unrevoked));
            continue;
        }
        if findings.refused.contains_key(&name) {
            continue;
        }

        let of_team = team_rejection(users, user, &input.facts, input.snapshot);
        match of_team.or_else(|| postponed_adoption(input, user)) {
            Some(state) if !users.is_applied(user) => {
                findings.refused.insert(name, state);
            }
            of_team => {
                if let Some(state) = of_team.or_else(|| of_open_connections(input, user)) {
                    findings.partial.entry(name).or_insert(state);
                }
            }
        }
    }

    add_budgets(input, &mut findings);
    findings
}

/// A new user that is refused anyway takes nothing of a budget.
fn add_budgets(input: &UsersInput<'_>, findings: &mut UserFindings) {
    let users = input.users;
    let cluster = input.facts.cluster;
    let is_counted = |user: &&Arc<KafkaUser>| {
        user.team().is_some() && (users.is_applied(user) || !findings.refused.contains_key(&user.full_name()))
    };
    let counted: Vec<Arc<KafkaUser>> = users.staying.iter().filter(is_counted).cloned().collect();
    findings.budgets = budget::of_users(cluster, &counted, |user| {
        held_rates(users, user, cluster, input.snapshot)
    });

    for user in &counted {
        let name = user.full_name();
        let Some(state) = findings.budgets.rejections.get(&name) else {
            continue;
        };
        if !users.is_applied(user) {
            findings.partial.remove(&name);
            findings.refused.insert(name, state.clone());
        } else if !findings.refused.contains_key(&name) {
            findings.partial.entry(name).or_insert_with(|| state.clone());
        }
    }
}

/// While a resource of the namespace can't be read, no new one gets a user that exists in Kafka: it may belong to that
/// resource.
fn postponed_adoption(input: &UsersInput<'_>, user: &KafkaUser) -> Option<ReadyState> {
    let is_postponed = input.has_unread_resource && ownership::is_adoption(input.users, user, input.snapshot?);
    is_postponed.then(ready_state::owner_unknown)
}

/// The state of a user that asks for more than a deleted one of its name has had, whose logins may still work.
fn of_open_connections(input: &UsersInput<'_>, user: &KafkaUser) -> Option<ReadyState> {
    let reservation = input.users.get(user)?.succession.reservation.as_ref()?;
    let name = name_of(user);
    if reservation.covers(&bindings_of(user, &name)) {
        return None;
    }

    let names = &input.facts.cluster.names;
    let release = format!(
        "remove {} from ConfigMap {}",
        open_connections::key_of(&name),
        names.former_users()
    );
    let message = if reservation.has_end() {
        format!(
            "connections of a deleted KafkaUser with the name {name} may be open until {}, so this user gets no further \
             ACLs before: choose another name, or wait until then; if that user's applications have stopped, {release}",
            reservation.until.strftime("%Y-%m-%d %H:%M UTC")
        )
    } else {
        format!(
            "tokens or other credentials of a deleted KafkaUser with the name {name} may still be valid, so this user gets \
             no further ACLs: choose another name; if they have expired, or only this application has them, {release} in \
             namespace {}",
            names.namespace
        )
    };
    Some(ReadyState::refused(UserReason::NameTaken, &message))
}

/// The state of a new user whose name isn't free yet.
fn waiting_for_revocation(name: &str) -> ReadyState {
    let message =
        format!("the access of the deleted user {name} is being revoked; then this resource manages that name");
    ReadyState::waiting(UserReason::NameTaken, &message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{World, acl, login, reading, user};
    use serde_json::json;

    #[test]
    fn a_user_gets_the_first_reason_that_refuses_it() {
        let invalid = login(&json!({"rotation": {"overlap": "soon"}}));
        // The patch, whether its name is unrevoked, and whether another resource can't be read.
        for (patch, is_unrevoked, has_unread_resource, expected) in [
            (&invalid, true, true, Some("NameTaken")),
            (&invalid, false, true, Some("Invalid")),
            (&reading("bank.accounts"), false, true, Some("NotAllowed")),
            (&reading("shop.carts"), false, true, Some("OwnerUnknown")),
            (&reading("shop.carts"), false, false, None),
        ] {
            let mut world = World::empty();
            world.add_new(user("shop/shop-app", patch));
            world.add_to_kafka(acl("shop-app", "shop.old"));

            let input = UsersInput {
                users: world.users(),
                facts: world.facts(),
                snapshot: Some(&world.snapshot),
                is_full: false,
                prunes: false,
                has_unread_resource,
                unrevoked: &is_unrevoked.then(|| "shop-app".to_owned()).into_iter().collect(),
            };
            let found = findings(&input, &HashMap::new());
            assert_eq!(found.refused.get("shop/shop-app").map(ReadyState::reason), expected);
        }
    }
}
