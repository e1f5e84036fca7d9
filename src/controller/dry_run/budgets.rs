//! Names the topics and users that an edit of the cluster puts over their team's budget.

use productionkafka_api::{KafkaTopic, KafkaUser};
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::text::short_list;
use productionkafka_decisions::planner::teams::budget;
use productionkafka_decisions::planner::teams::ledger::budget_of;
use std::sync::Arc;

const MAX_NAMED: usize = 20;

/// `topics` and `users` name the cluster.
pub fn warnings(
    topics: &[Arc<KafkaTopic>],
    users: &[Arc<KafkaUser>],
    before: &Cluster,
    after: &Cluster,
) -> Vec<String> {
    let judge = |cluster| {
        [
            budget::of_topics(
                cluster,
                topics,
                &budget::extents_in_statuses(topics.iter().map(Arc::as_ref), cluster),
            ),
            budget::of_users(cluster, users, |user| budget::applied_rates(user, cluster)),
        ]
    };

    let mut warnings = Vec::new();
    for ((former, verdict), kind) in judge(before).into_iter().zip(judge(after)).zip(["topics", "users"]) {
        let mut names: Vec<String> = verdict.rejections.into_keys().collect();
        names.retain(|name| !former.rejections.contains_key(name));
        names.sort();
        if !names.is_empty() {
            let names = short_list(names.into_iter(), MAX_NAMED).join(", ");
            warnings.push(format!(
                "these {kind} keep working, but report OverBudget until they have a limit within their team's budget: {names}"
            ));
        }

        for team in after.teams.iter().filter(|team| !before.teams.contains(team)) {
            let used = verdict.used.get(&team.namespace);
            for (item, limit) in budget_of(team) {
                if let Some(used) = used.and_then(|used| used.get(&item)).filter(|used| **used > limit) {
                    warnings.push(format!(
                        "team {} uses {} of its budget of {} for {item}, so it can't add any",
                        team.namespace,
                        item.text(*used),
                        item.text(limit)
                    ));
                }
            }
        }
    }
    warnings
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_decisions::test_support::resource::valid_cluster;
    use serde_json::{Value, json};

    #[test]
    fn a_new_budget_names_what_it_rejects_and_what_exceeds_it() {
        let cluster = |budget: Value| {
            let team =
                json!({"namespace": "shop", "topicPrefixes": ["shop."], "userPrefixes": ["shop-"], "budget": budget});
            let mut cluster = valid_cluster();
            cluster.teams = vec![serde_json::from_value(team).unwrap()];
            cluster
        };
        let topic = json!({
            "metadata": {"name": "shop.carts", "namespace": "shop"},
            "spec": {"cluster": "orders", "clusterNamespace": "kafka", "partitions": 2},
            "status": {"topicName": "shop.carts", "topicId": "id", "partitions": 2, "replicationFactor": 3},
        });
        let topics = [Arc::new(serde_json::from_value(topic).unwrap())];

        for (budget, expected) in [
            (json!({"partitions": 6}), ""),
            (
                json!({"partitions": 4}),
                "uses 6 of its budget of 4 for partitions, so it can't add any",
            ),
            (json!({"retainedBytes": "1Ti"}), "budget: shop/shop.carts"),
        ] {
            let warnings = warnings(&topics, &[], &cluster(Value::Null), &cluster(budget)).concat();
            assert!(
                warnings.ends_with(expected) && warnings.is_empty() == expected.is_empty(),
                "{warnings}"
            );
        }
    }
}
