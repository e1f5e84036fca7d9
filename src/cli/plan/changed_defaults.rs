//! Names the defaults that change for a cluster when its operator is upgraded to this version. `CHANGELOG.md` has a step for
//! each.

use super::topics_and_users::list;
use crate::error::ReconcileError;
use kube::ResourceExt;
use productionkafka_api::{KafkaResource, KafkaUser, ProductionKafka, RoleType};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::text::short_list;

/// The major and minor version that has changed them.
const SINCE: (u32, u32) = (0, 7);
const MAX_LISTED_NAMES: usize = 6;

/// Whether an operator of this version has the former defaults.
pub fn has_former_defaults(version: &str) -> bool {
    let mut numbers = version.split('.').map(str::parse::<u32>);
    matches!((numbers.next(), numbers.next()), (Some(Ok(major)), Some(Ok(minor))) if (major, minor) < SINCE)
}

pub async fn of(client: &kube::Client, cluster: &ProductionKafka) -> Vec<String> {
    let mut lines = vec![
        "its CAs and its cluster state can't be deleted without the annotation allow-deletion".to_owned(),
        "the valid fields of a rejected edit wait until the whole edit is valid".to_owned(),
    ];

    match users_of(client, cluster).await {
        Ok(users) => lines.extend(of_users(&users)),
        Err(error) => lines.push(format!("those of its users aren't known: {}", error.chain())),
    }
    lines
}

async fn users_of(client: &kube::Client, cluster: &ProductionKafka) -> Result<Vec<KafkaUser>, ReconcileError> {
    let key = ClusterKey::of(cluster);
    let of_teams = cluster.spec.teams.iter().map(|team| &team.namespace);

    let mut users: Vec<KafkaUser> = Vec::new();
    for namespace in of_teams.chain([&key.namespace]) {
        users.extend(list(client, namespace).await?);
    }
    users.retain(|user| ClusterKey::named_by(user) == key);
    Ok(users)
}

fn of_users(users: &[KafkaUser]) -> impl Iterator<Item = String> {
    let has_role = |kind: RoleType| move |user: &KafkaUser| user.spec.roles.iter().any(|role| role.kind == kind);

    let lines = [
        line(
            users,
            has_role(RoleType::Streams),
            "the role Streams is allowed its internal topics by name",
        ),
        line(
            users,
            has_role(RoleType::Connect),
            "the role Connect is allowed the workers' topics by name",
        ),
    ];
    lines.into_iter().flatten()
}

/// Names the affected resources, if there are any.
fn line<K: KafkaResource>(resources: &[K], is_affected: impl Fn(&K) -> bool, change: &str) -> Option<String> {
    let affected = resources.iter().filter(|resource| is_affected(resource));
    let names: Vec<String> = affected.map(ResourceExt::name_any).collect();
    if names.is_empty() {
        return None;
    }

    let names = short_list(names.into_iter(), MAX_LISTED_NAMES).join(", ");
    Some(format!("{} {names}: {change}", K::KIND))
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_api::json::typed;
    use serde_json::{Value, json};

    #[test]
    fn only_earlier_operators_have_the_former_defaults() {
        let versions = ["0.1.0", "0.6.0+1a2b3c4d", "0.7.0", "0.10.0", "1.0.0", "latest"];

        assert_eq!(
            versions.map(has_former_defaults),
            [true, true, false, false, false, false]
        );
    }

    #[test]
    fn only_the_affected_users_are_named() {
        let user = |name: &str, role: Value| {
            let spec = json!({"cluster": "orders", "authentication": {"type": "Mtls"}, "roles": [role]});
            typed(&json!({"metadata": {"name": name}, "spec": spec})).unwrap()
        };
        let users = [
            user("billing", json!({"type": "Streams", "applicationId": "billing"})),
            user("shop", json!({"type": "Producer", "topic": {"name": "orders"}})),
        ];

        let lines: Vec<String> = of_users(&users).collect();

        assert_eq!(
            lines,
            ["KafkaUser billing: the role Streams is allowed its internal topics by name"]
        );
    }
}
