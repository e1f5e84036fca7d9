//! Names the users that an edit of the cluster locks out, or takes ACLs from.

use productionkafka_api::{AuthenticationType, KafkaUser, ProductionKafkaSpec, TeamResource, UserAuthenticationType};
use productionkafka_decisions::model::text::short_list;
use productionkafka_decisions::planner::teams;
use std::sync::Arc;

const MAX_NAMED_USERS: usize = 20;

/// `users` name the cluster.
pub fn notes(users: &[Arc<KafkaUser>], before: &ProductionKafkaSpec, after: &ProductionKafkaSpec) -> Vec<String> {
    let mut locked_out = Vec::new();
    let mut restricted = Vec::new();
    for user in users.iter().filter(|user| can_log_in(user, before)) {
        if !can_log_in(user, after) {
            locked_out.push(user.full_name());
        } else if keeps_grants(user, before) && !keeps_grants(user, after) {
            restricted.push(user.full_name());
        }
    }

    let all = [
        (
            "these users are locked out, so their applications can't log in",
            locked_out,
        ),
        (
            "these users are rejected, and lose the ACLs that their team doesn't have any more",
            restricted,
        ),
    ];
    let mut notes: Vec<String> = all
        .into_iter()
        .filter(|(_, names)| !names.is_empty())
        .map(|(what, names)| format!("{what}: {}", listed(&names)))
        .collect();

    // The caller may not be allowed to list the users of a team.
    for team in before.teams.iter().filter(|team| !after.teams.contains(team)) {
        if users.iter().all(|user| user.team() != Some(&team.namespace)) {
            notes.push(format!(
                "team {} changes or is removed, and none of its users can be read from here: they lose the access that it no longer has",
                team.namespace
            ));
        }
    }
    notes
}

fn can_log_in(user: &KafkaUser, cluster: &ProductionKafkaSpec) -> bool {
    if teams::user_rejection(user, &cluster.teams).is_some() {
        return false;
    }

    let authentication = match user.spec.authentication.kind {
        UserAuthenticationType::ScramSha512 => AuthenticationType::ScramSha512,
        UserAuthenticationType::Mtls => AuthenticationType::Mtls,
        UserAuthenticationType::ServiceAccount => AuthenticationType::ServiceAccount,
        UserAuthenticationType::External => return true,
    };
    let of_team = teams::team_of(user, &cluster.teams).map_or_default(|team| team.listeners.as_slice());

    cluster.listeners.iter().any(|listener| {
        let is_named = user.spec.listener.as_ref().is_none_or(|name| *name == listener.name);
        let is_open = of_team.is_empty() || of_team.contains(&listener.name);
        listener.is_for_secrets(authentication) && is_named && is_open
    })
}

fn keeps_grants(user: &KafkaUser, cluster: &ProductionKafkaSpec) -> bool {
    teams::team_of(user, &cluster.teams).is_none_or(|team| teams::grant_rejection(user, team, None).is_none())
}

fn listed(names: &[String]) -> String {
    short_list(names.iter().cloned(), MAX_NAMED_USERS).join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn cluster(team: &Value) -> ProductionKafkaSpec {
        let mut shop = json!({"namespace": "shop", "topicPrefixes": ["shop."], "userPrefixes": ["shop-"]});
        json_patch::merge(&mut shop, team);
        let listener = json!({"name": "scram", "port": 9094, "authentication": {"type": "ScramSha512"}});
        serde_json::from_value(json!({"nodePools": [], "listeners": [listener], "teams": [shop]})).unwrap()
    }

    #[test]
    fn only_an_edit_that_takes_something_from_a_user_names_it() {
        let user = json!({
            "metadata": {"name": "shop-app", "namespace": "shop"},
            "spec": {"cluster": "orders", "clusterNamespace": "kafka", "authentication": {"type": "ScramSha512"},
                "roles": [{"type": "Producer", "topic": {"name": "shop.carts"}}]},
        });
        let users = [Arc::new(serde_json::from_value(user).unwrap())];

        for (edit, expected) in [
            (json!({"userPrefixes": ["shop-", "more-"]}), ""),
            (json!({"userPrefixes": ["shp-"]}), "can't log in: shop/shop-app"),
            (json!({"namespace": "shp"}), "can't log in: shop/shop-app"),
            (json!({"listeners": ["other"]}), "can't log in: shop/shop-app"),
            (json!({"topicPrefixes": ["shp."]}), "any more: shop/shop-app"),
        ] {
            let notes = notes(&users, &cluster(&json!({})), &cluster(&edit)).concat();
            assert!(
                notes.ends_with(expected) && notes.is_empty() == expected.is_empty(),
                "{edit}: {notes}"
            );
        }
    }
}
