//! A team whose consent comes, narrows and goes, while it creates and deletes resources.

use crate::tests::simulation::Simulation;
use crate::tests::users::teams::put;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug)]
pub enum TeamEvent {
    /// With the topic that it reads.
    User(&'static str),
    Topic(&'static str),
    Delete(&'static str, &'static str),
}

/// Values of `spec.teams`.
pub fn consents() -> [Value; 4] {
    let with = |prefixes: &[&str]| json!([{"namespace": "shop", "topicPrefixes": prefixes, "userPrefixes": ["shop-"]}]);
    [
        with(&["shop.", "cart."]),
        with(&["shop.", "cart."]),
        with(&["shop."]),
        json!([]),
    ]
}

pub fn events() -> impl Strategy<Value = TeamEvent> {
    let topics = || select(vec!["shop.a", "cart.a", "payments"]);
    let objects = vec![
        ("kafkausers", "shop/shop-app"),
        ("kafkatopics", "shop/payments"),
        ("kafkatopics", "shop/cart.a"),
    ];
    prop_oneof![
        3 => topics().prop_map(TeamEvent::User),
        1 => topics().prop_map(TeamEvent::Topic),
        1 => select(objects).prop_map(|(plural, name)| TeamEvent::Delete(plural, name)),
    ]
}

pub fn happen(simulation: &Simulation, event: TeamEvent) {
    match event {
        TeamEvent::User(topic) => put(
            simulation,
            "KafkaUser",
            "shop/shop-app",
            &json!({"acls": [{"resource": {"type": "Topic", "name": topic}, "operations": ["Read"]}]}),
        ),
        TeamEvent::Topic(name) => put(
            simulation,
            "KafkaTopic",
            &format!("shop/{name}"),
            &json!({"deletionPolicy": "Delete"}),
        ),
        TeamEvent::Delete(plural, name) => simulation.delete(plural, name),
    }
}

/// The user has nothing that isn't allowed, and it has what it asks for if that is allowed.
pub fn check(simulation: &Simulation) -> Result<(), String> {
    let team = simulation.get("productionkafkas", "orders").unwrap()["spec"]["teams"][0].clone();
    let user = simulation.get("kafkausers", "shop/shop-app").unwrap_or_default();
    let asked = user["spec"]["acls"][0]["resource"]["name"].as_str();
    let is_allowed = |topic: &str| {
        asked.is_some()
            && team["topicPrefixes"]
                .as_array()
                .into_iter()
                .flatten()
                .any(|prefix| topic.starts_with(prefix.as_str().unwrap()))
    };

    let kafka = simulation.kafka.state();
    let has: Vec<&str> = kafka
        .acls
        .iter()
        .filter(|acl| acl.principal == "User:shop-app")
        .map(|acl| &*acl.resource_name)
        .collect();
    let logs_in = kafka.scram.keys().any(|(name, _)| name == "shop-app");

    let is_right = match asked.filter(|topic| is_allowed(topic)) {
        Some(topic) => has == [topic] && logs_in,
        None => has.iter().all(|topic| is_allowed(topic)) && (is_allowed("shop.") || !logs_in),
    };
    if is_right {
        Ok(())
    } else {
        Err(format!(
            "team's access: {team} asks for {asked:?}, has {has:?}, logs in: {logs_in}"
        ))
    }
}
