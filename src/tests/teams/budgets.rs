//! A team stays within its budget, and nobody else notices its attempts.

use crate::overview::entry::Health;
use crate::tests::simulation::{Simulation, on_one_thread};
use crate::tests::users::teams::{edit, minutes, put, shared};
use crate::tests::users::{is_ready, topic};
use productionkafka_kafka_client::{AclOperation, QuotaName};
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value, json};

/// The team `shop` begins with one partition of three replicas, and two users with the default of 1,000,000 B/s.
async fn with_budget(budget: Value) -> Simulation {
    let mut simulation = shared().await;
    edit(&simulation, |spec| spec["teams"][0]["budget"] = budget);
    minutes(&mut simulation).await;
    simulation
}

fn ready(simulation: &Simulation, plural: &str, name: &str) -> String {
    let condition = simulation.condition(plural, name, "Ready");
    format!("{} {}", condition["reason"], condition["message"])
}

fn replicas_of_shop(simulation: &Simulation) -> usize {
    let state = simulation.kafka.state();
    let own = state.topics.iter().filter(|(name, _)| name.starts_with("shop."));
    own.flat_map(|(_, topic)| &topic.replicas).map(Vec::len).sum()
}

fn rates_of_shop(simulation: &Simulation) -> f64 {
    let state = simulation.kafka.state();
    let rate = |user: &String| {
        let mut quotas = state.quotas.iter();
        let own = quotas.find(|(entity, _)| entity.user == Some(QuotaName::Named(user.clone())));
        own.and_then(|(_, values)| values.get("producer_byte_rate").copied())
            .unwrap_or(1e6)
    };
    let users: std::collections::BTreeSet<&String> = state.scram.keys().map(|(name, _)| name).collect();
    1e6 + users
        .into_iter()
        .filter(|name| name.starts_with("shop-"))
        .map(rate)
        .sum::<f64>()
}

#[test]
fn a_topic_beyond_the_budget_waits_until_there_is_room() {
    on_one_thread(async {
        let mut simulation = with_budget(json!({"partitions": 12})).await;
        put(&simulation, "KafkaTopic", "shop/shop.a", &json!({"partitions": 2}));
        put(&simulation, "KafkaTopic", "shop/shop.b", &json!({"partitions": 2}));
        minutes(&mut simulation).await;

        let told = ready(&simulation, "kafkatopics", "shop/shop.b");
        assert!(
            told.contains("OverBudget") && told.contains("uses 9 of 12, which leaves 3"),
            "{told}"
        );

        // Its topic stays, and so it still counts.
        simulation.delete("kafkatopics", "shop/shop.a");
        minutes(&mut simulation).await;
        assert_eq!(replicas_of_shop(&simulation), 9);

        simulation.delete("kafkatopics", "shop/main");
        minutes(&mut simulation).await;
        assert_eq!(replicas_of_shop(&simulation), 12);

        edit(&simulation, |spec| spec["teams"][0]["budget"]["partitions"] = json!(1));
        minutes(&mut simulation).await;
        assert_eq!(
            simulation.condition("kafkatopics", "shop/shop.b", "Ready")["status"],
            "True"
        );
    });
}

#[test]
fn a_budget_for_bytes_needs_a_retention_and_counts_the_open_segments() {
    on_one_thread(async {
        let mut simulation = with_budget(json!({"retainedBytes": "60Mi"})).await;
        let told = ready(&simulation, "kafkatopics", "shop/main");
        assert!(told.contains("spec.config[retention.bytes]: needs a limit"), "{told}");

        for (name, segment, fits) in [("shop.large", 11 << 20, false), ("shop.small", 10 << 20, true)] {
            let config = json!({"retention.bytes": 10 << 20, "segment.bytes": segment});
            put(
                &simulation,
                "KafkaTopic",
                &format!("shop/{name}"),
                &json!({"config": config}),
            );
            minutes(&mut simulation).await;
            assert_eq!(simulation.kafka.state().topics.contains_key(name), fits, "{name}");
        }
    });
}

#[test]
fn no_replica_is_added_beyond_the_budget() {
    on_one_thread(async {
        let mut simulation = with_budget(json!({"partitions": 7})).await;
        let spec = json!({"partitions": 2, "replicationFactor": 2, "config": {"min.insync.replicas": 1}});
        put(&simulation, "KafkaTopic", "shop/shop.a", &spec);
        minutes(&mut simulation).await;
        simulation.edit("kafkatopics", "shop/shop.a", |topic| {
            topic["spec"]["replicationFactor"] = json!(3);
        });

        for (budget, expected) in [(7, 7), (9, 9)] {
            edit(&simulation, |spec| {
                spec["teams"][0]["budget"]["partitions"] = json!(budget);
            });
            minutes(&mut simulation).await;
            minutes(&mut simulation).await;
            assert_eq!(replicas_of_shop(&simulation), expected);
        }
    });
}

#[test]
fn more_users_give_a_team_no_more_traffic() {
    on_one_thread(async {
        let mut simulation = with_budget(json!({"producerByteRate": 2_500_000})).await;
        let quotas = json!({"quotas": {"producerByteRate": 500_000}});
        put(&simulation, "KafkaUser", "shop/shop-small", &quotas);
        minutes(&mut simulation).await;
        put(&simulation, "KafkaUser", "shop/shop-new", &quotas);
        simulation.edit("kafkausers", "shop/shop-small", |user| {
            user["spec"]["quotas"] = json!({});
        });
        minutes(&mut simulation).await;

        for name in ["shop/shop-small", "shop/shop-new"] {
            let told = ready(&simulation, "kafkausers", name);
            assert!(told.contains("OverBudget") && told.contains("leaves 0 B/s"), "{told}");
        }
        assert!(is_ready(&simulation, "shop/app"));
        assert_eq!(rates_of_shop(&simulation).to_string(), "2500000");

        simulation.delete("kafkausers", "shop/app");
        minutes(&mut simulation).await;
        assert!(is_ready(&simulation, "shop/shop-small") && is_ready(&simulation, "shop/shop-new"));
    });
}

#[test]
fn a_budget_takes_away_the_acls_that_get_around_it() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let acls = [topic("shop.carts", &["Write", "Create", "Alter", "AlterConfigs"])];
        put(&simulation, "KafkaUser", "shop/shop-admin", &json!({"acls": acls}));
        minutes(&mut simulation).await;
        assert!(is_ready(&simulation, "shop/shop-admin"));

        edit(&simulation, |spec| {
            spec["teams"][0]["budget"] = json!({"partitions": 12});
        });
        minutes(&mut simulation).await;

        assert!(ready(&simulation, "kafkausers", "shop/shop-admin").contains("would get around the budget"));
        let state = simulation.kafka.state();
        let left = state.acls.iter().filter(|acl| acl.principal == "User:shop-admin");
        assert_eq!(left.map(|acl| acl.operation).collect::<Vec<_>>(), [AclOperation::Write]);
    });
}

/// The kind, the name, and the spec, without which the resource is deleted.
type Attempt = (&'static str, &'static str, Option<Value>);

fn attempts() -> impl Strategy<Value = Attempt> {
    let topics = (
        select(vec![1, 2, 3, 50_000]),
        1..=4,
        1..=3,
        select(vec!["Orphan", "Delete"]),
    );
    let topics = topics.prop_map(|(partitions, factor, minimum, policy)| {
        json!({
            "partitions": partitions, "replicationFactor": factor, "deletionPolicy": policy,
            "config": {"min.insync.replicas": minimum},
        })
    });
    let users = (
        select(vec![200_000, 600_000, 5_000_000]),
        select(vec!["shop.a", "bank.accounts"]),
    );
    let users =
        users.prop_map(|(rate, name)| json!({"quotas": {"producerByteRate": rate}, "acls": [topic(name, &["Write"])]}));

    let topic_names = select(vec!["shop/shop.a", "shop/shop.b", "shop/shop.c", "shop/bank.accounts"]);
    let user_names = select(vec!["shop/shop-a", "shop/shop-b", "shop/bank-app"]);
    prop_oneof![
        (Just("KafkaTopic"), topic_names, proptest::option::weighted(0.8, topics)),
        (Just("KafkaUser"), user_names, proptest::option::weighted(0.8, users)),
    ]
}

fn of_bank(simulation: &Simulation) -> String {
    let resources =
        [("kafkatopics", "bank/main"), ("kafkausers", "bank/app")].map(|(plural, name)| simulation.get(plural, name));
    let state = simulation.kafka.state();
    let acls: Vec<_> = state
        .acls
        .iter()
        .filter(|acl| acl.principal.contains("bank-") || acl.resource_name == "bank.accounts")
        .collect();
    format!("{resources:?} {acls:?} {:?}", state.topics.get("bank.accounts"))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 4, max_shrink_iters: 8, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn whatever_a_team_applies_stays_in_its_budget_and_affects_nobody_else(
        history in proptest::collection::vec((attempts(), 0..4_usize), 20),
    ) {
        on_one_thread(async {
            let mut simulation = with_budget(json!({"partitions": 15, "producerByteRate": 2_800_000})).await;
            let before = of_bank(&simulation);

            for ((kind, name, spec), ticks) in history {
                match spec {
                    Some(spec) => put(&simulation, kind, name, &spec),
                    None => simulation.delete(&format!("{}s", kind.to_lowercase()), name),
                }
                for _ in 0..ticks {
                    simulation.tick().await;
                    assert!(replicas_of_shop(&simulation) <= 15);
                }
            }
            minutes(&mut simulation).await;

            assert!(replicas_of_shop(&simulation) <= 15 && rates_of_shop(&simulation) <= 2_800_000.0);
            assert_eq!(of_bank(&simulation), before);
            assert_eq!(simulation.overview().diagnosis.health, Health::Healthy);

            let pods = simulation.pod_uids();
            simulation.rollout_restart("orders-brokers-100");
            minutes(&mut simulation).await;
            assert_ne!(simulation.pod_uids(), pods);
        });
    }
}
