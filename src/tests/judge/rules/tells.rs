//! What a status, the command `status` or a metric says is true, and two of them never disagree. This is checked whenever the
//! operator is idle, because each of them may be a reconciliation late.

use super::Violation;
use super::grants::{Creators, acls_of, allows};
use super::keeps::{config, topic_name};
use crate::tests::judge::effects::{Effects, requests};
use crate::tests::judge::kafka::retention::{Config, Retention, written_age};
use crate::tests::judge::specs::{Life, Specs, Verdict, condition};
use crate::tests::simulation::{CLUSTER, Simulation};
use serde_json::{Value, json};

pub fn check(simulation: &Simulation, effects: &Effects, specs: &Specs) -> Result<(), Violation> {
    for life in specs.lives.iter().filter(|life| !life.is_deleted) {
        let Some(object) = life.stored(&simulation.api.state()).cloned() else {
            continue;
        };
        if life.verdict() != Verdict::InForce || condition(&object, "Ready")["status"] != "True" {
            continue;
        }

        let difference = match life.resource.kind.as_str() {
            "ProductionKafka" => of_cluster(&object, effects),
            "KafkaTopic" => of_topic(life, simulation),
            "KafkaUser" => of_user(&object, effects),
            "KafkaConnector" => of_connector(&object, simulation),
            _ => None,
        };
        if let Some(difference) = difference {
            let kind = format!("Tells: a {} is Ready, but not as specified", life.resource.kind);
            return Err(Violation::new(kind, difference));
        }
    }
    check_agreement(simulation)
}

fn of_cluster(cluster: &Value, effects: &Effects) -> Option<String> {
    let brokers = config(&cluster["spec"]["tuning"]["config"]);
    let age = written_age(&Config::new(), &brokers)?;

    let mut inheriting = effects.topics.iter().filter(|(_, topic)| topic.own_settings.is_empty());
    let is_other = |retention: Retention| retention.deletes && retention.age_limit() != age;
    let (name, topic) = inheriting.find(|(_, topic)| is_other(topic.retention))?;
    Some(format!("{name} has {:?}", topic.retention))
}

fn of_topic(life: &Life, simulation: &Simulation) -> Option<String> {
    let spec = life.last_spec();
    let kafka = simulation.kafka.state();
    let Some(topic) = kafka.topics.get(&topic_name(life, spec)) else {
        return Some("Kafka has no such topic".to_owned());
    };

    let has_partitions = spec["partitions"].is_null() || spec["partitions"] == topic.replicas.len();
    let has_settings = config(&spec["config"])
        .iter()
        .all(|(key, value)| topic.config.get(key) == Some(value));
    (!has_partitions || !has_settings).then(|| format!("Kafka has {topic:?}"))
}

/// Only reading is compared, because a mirror closes its topics for writes.
fn of_user(user: &Value, effects: &Effects) -> Option<String> {
    let mut issued = effects.access.iter();
    let (_, allowed) = issued.rfind(|(credential, _)| {
        credential.owner == user["metadata"]["uid"] && user["status"]["principal"] == credential.principal
    })?;

    // Which internal topics are a role's own is the subject of the rule about grants.
    let acls = acls_of(&user["spec"], &Creators::default());
    let mut reads = requests(|topic| effects.topics.contains_key(topic) && !topic.contains('-')).into_iter();
    let missing =
        reads.find(|request| request.operation == "Read" && allows(&acls, request) && !allowed.contains(request));
    missing.map(|request| format!("{} may not {request:?}", user["status"]["principal"]))
}

fn of_connector(resource: &Value, simulation: &Simulation) -> Option<String> {
    let spec = &resource["spec"];
    let kafka = simulation.kafka.state();
    let Some(connector) = kafka.connect.all.values().next() else {
        return Some("the workers have no connector".to_owned());
    };

    let has_state = connector.state.eq_ignore_ascii_case(spec["state"].as_str().unwrap());
    let has_settings = config(&spec["config"])
        .iter()
        .all(|(key, value)| connector.config[key] == *value);
    (!has_state || !has_settings).then(|| format!("the workers have {connector:?}"))
}

fn check_agreement(simulation: &Simulation) -> Result<(), Violation> {
    let cluster = simulation.get(CLUSTER.0, CLUSTER.1).unwrap();
    let is_true = |name| condition(&cluster, name)["status"] == "True";

    for (name, metric) in [("Ready", "ready"), ("Stalled", "stalled")] {
        let value = simulation.gauge(metric);
        if value.starts_with('1') != is_true(name) {
            let detail = format!("{metric} is {value}, and the status has {}", condition(&cluster, name));
            return Err(Violation::new("Tells: a metric disagrees with the status", detail));
        }
    }

    let shown = json!(simulation.overview().diagnosis);
    if shown["health"] == "Healthy" && is_true("Stalled") {
        return Err(Violation::new(
            "Tells: the command `status` calls a stalled cluster healthy",
            shown.to_string(),
        ));
    }
    Ok(())
}
