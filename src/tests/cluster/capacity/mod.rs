//! Growth of volumes, protection from full ones, and rebalances that begin by themselves. The suite `capacity` has them
//! on real Kafka.

mod growth;
mod protection;
mod rebalance;

use crate::tests::simulation::{CLUSTER, Simulation, clock};
use productionkafka_decisions::model::principals::EVERYONE;
use productionkafka_decisions::model::tiered_storage::METADATA_TOPIC;
use productionkafka_kafka_client::topics::internal_topics::PROBE_TOPIC;
use serde_json::{Value, json};

const CLAIMS: &str = "persistentvolumeclaims";
pub const BROKERS: [i32; 3] = [100, 101, 102];

/// Lets the default StorageClass enlarge volumes.
pub fn allow_expansion(simulation: &Simulation) {
    simulation.api.state().max_volume_bytes = Some(u64::MAX);
    simulation.edit("storageclasses", "standard", |class| {
        class["allowVolumeExpansion"] = json!(true);
    });
}

/// Other files fill the first volume of these brokers.
pub fn fill(simulation: &Simulation, brokers: &[i32], percent: i64) {
    let replication = &mut simulation.kafka.state().replication;
    for broker in brokers {
        let size = replication
            .mounts
            .get(broker)
            .and_then(|uids| replication.sizes.get(&uids[0]));
        let size = size.copied().unwrap_or(1 << 30);
        replication.ballast.insert((*broker, 0), size * percent / 100 + 1);
    }
}

/// Kafka takes the second volume of a broker offline, and logs why.
pub fn overflow_second_volume(simulation: &Simulation, broker: i32) {
    simulation.kafka.state().full_volumes.insert(broker);
    let directory = productionkafka_decisions::render::log_dir(1);
    simulation.api.state().pod_log = format!("{} ERROR in {directory}\nNo space left on device", clock::now());
}

/// The topics that nobody may write to.
pub fn denied_topics(simulation: &Simulation) -> Vec<String> {
    let kafka = simulation.kafka.state();
    let acls = kafka
        .acls
        .iter()
        .filter(|acl| acl.principal == EVERYONE && acl.resource_name != PROBE_TOPIC);
    let names = acls.map(|acl| acl.resource_name.clone());
    names.filter(|name| name != METADATA_TOPIC).collect()
}

/// How fast users without a quota of their own may write.
pub fn throttles(simulation: &Simulation) -> Vec<f64> {
    let kafka = simulation.kafka.state();
    let values = kafka
        .quotas
        .get(&productionkafka_decisions::planner::users::quotas::default_entity());
    Vec::from_iter(values.and_then(|values| values.get("producer_byte_rate").copied()))
}

/// What the PVCs of the brokers' first volumes request.
pub fn sizes(simulation: &Simulation) -> Vec<String> {
    let state = simulation.api.state();
    let claims = state
        .of_kind(CLAIMS)
        .filter(|(key, _)| key.name.starts_with("data-0-orders-brokers"));
    let size = |claim: &Value| {
        claim["spec"]["resources"]["requests"]["storage"]
            .as_str()
            .unwrap()
            .to_owned()
    };
    claims.map(|(_, claim)| size(claim)).collect()
}

fn edit(simulation: &Simulation, patch: &Value) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        json_patch::merge(&mut cluster["spec"], patch);
    });
}

fn edit_brokers(simulation: &Simulation, patch: &Value) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        json_patch::merge(&mut cluster["spec"]["nodePools"][1], patch);
    });
}

fn status(simulation: &Simulation) -> Value {
    simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"].clone()
}

/// Lets the operator read the volumes this many times, a minute apart, and act on each reading.
async fn readings(simulation: &mut Simulation, count: usize) {
    for _ in 0..count {
        Simulation::pass_time(52);
        for _ in 0..4 {
            simulation.tick().await;
        }
    }
}
