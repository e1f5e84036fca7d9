//! What the operator does to clients while a broker runs but doesn't serve. The rules read only Kubernetes and Kafka.
//!
//! | rule                   | it is broken if                                                                        |
//! |------------------------|----------------------------------------------------------------------------------------|
//! | leader for a failure   | the failing broker gets a partition from a healthy leader                              |
//! | restart into a failure | another broker restarts, or any node while DNS is down                                 |
//! | wrong advice           | the first line advises anything but to stop the failing broker                         |
//! | refused advice         | the operator refuses the stop that it has advised                                      |
//! | false alarm            | the status blames a broker or a listener that only the operator can't reach            |
//! | silent failure         | clients have failed for a quarter of three minutes, and the status blames no broker    |
//! | blocked operation      | Kafka keeps rejecting a demotion or a return because of another step of the operator   |

use super::world::World;
use crate::tests::simulation::{CLUSTER, GreyFailure, Simulation, clock, node_id};
use jiff::{SignedDuration, Timestamp};
use productionkafka_kafka_client::TopicPartition;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The probe has tried each broker after this many ticks.
const NOTICE_TICKS: usize = 3;
/// The status follows the cluster within this many ticks.
const REPORT_TICKS: usize = 20;
/// Three minutes.
const ALERT_TICKS: usize = 90;

#[derive(Default)]
pub struct Clients {
    failure: Option<GreyFailure>,
    /// For how long it has lasted.
    ticks: usize,
    leaders: BTreeMap<TopicPartition, i32>,
    /// How often the operator had removed each pod, and the node of each one that was ready.
    removals: BTreeMap<String, usize>,
    ready_pods: BTreeMap<String, i32>,
    rejected_ticks: usize,
    /// For how long all pods have stayed the same, and ready, during this failure.
    calm_ticks: usize,
    deaths: usize,
    last_tick: Option<Timestamp>,
    /// The restart for a certificate that is about to expire waits for no probe.
    have_certificates_aged: bool,
}

impl Clients {
    pub fn after_tick(&mut self, simulation: &Simulation) -> Result<(), String> {
        let failure = simulation.kafka.state().grey_failure;
        self.ticks = if failure == self.failure { self.ticks + 1 } else { 0 };
        self.failure = failure;

        let cluster = simulation.get(CLUSTER.0, CLUSTER.1).unwrap_or_default();
        let leaders = leaders(simulation);
        let removals = simulation.disruptions();
        let ready_pods = ready_pods(simulation);
        let tick = self
            .last_tick
            .replace(clock::now())
            .map_or_default(|last| clock::now().duration_since(last));
        self.have_certificates_aged |= tick > SignedDuration::from_hours(24);
        let is_calm = self.ticks > 0
            && tick < SignedDuration::from_mins(1)
            && ready_pods == self.ready_pods
            && simulation.deaths == self.deaths;
        self.calm_ticks = if is_calm { self.calm_ticks + 1 } else { 0 };

        if let Some(failure) = failure {
            if self.is_noticed(failure) {
                self.check_leaders(failure, &leaders, &cluster)?;
                self.check_restarts(failure, &removals, &cluster)?;
            }
            if self.ticks >= REPORT_TICKS {
                check_advice(failure, simulation)?;
            }
            self.check_alarm(failure, &cluster)?;
        }

        self.leaders = leaders;
        self.removals = removals;
        self.ready_pods = ready_pods;
        self.deaths = simulation.deaths;
        self.check_rejections(&cluster)
    }

    /// A broker that pauses is well at most moments, so it takes longer to find.
    fn is_noticed(&self, failure: GreyFailure) -> bool {
        match failure {
            GreyFailure::Pausing(_) => self.calm_ticks >= ALERT_TICKS,
            _ => self.ticks >= NOTICE_TICKS && !failure.is_only_for_operator(),
        }
    }

    fn check_alarm(&self, failure: GreyFailure, cluster: &Value) -> Result<(), String> {
        let probe = &cluster["status"]["probe"];
        let blames = |id: i32| {
            let mut failures = probe["failures"].as_array().into_iter().flatten();
            failures.any(|failure| failure["brokers"] == json!([id]))
                || probe["slowBroker"] == id
                || probe["interruptions"]["broker"] == id
        };

        match failure {
            GreyFailure::ListenersOutOfReach(id) | GreyFailure::BrokerOutOfReach(id)
                if self.calm_ticks >= REPORT_TICKS && blames(id) =>
            {
                Err(format!("false alarm: {probe} during {failure:?}"))
            }
            GreyFailure::MuteListeners(id) | GreyFailure::Pausing(id)
                if self.calm_ticks >= ALERT_TICKS && self.is_ready(id) && !probe.is_null() && !blames(id) =>
            {
                Err(format!("silent failure: {probe} during {failure:?}"))
            }
            _ => Ok(()),
        }
    }

    fn is_ready(&self, node: i32) -> bool {
        self.ready_pods.values().any(|id| *id == node)
    }

    fn check_leaders(
        &self,
        failure: GreyFailure,
        leaders: &BTreeMap<TopicPartition, i32>,
        cluster: &Value,
    ) -> Result<(), String> {
        // Kafka chooses the successor of a broker that leaves.
        let nodes = cluster["status"]["nodes"].as_array().map_or_default(Vec::as_slice);
        let stays = |id: i32| {
            let is_removed = nodes.iter().any(|node| node["id"] == id && node["leaving"] == true);
            let is_requested = cluster["spec"]["maintenance"]["outOfService"][id.to_string()].is_string();
            !is_removed && !is_requested && !is_restarting(cluster, id) && leaders.values().any(|leader| *leader == id)
        };

        for (partition, leader) in leaders.iter().filter(|(_, id)| Some(**id) == failure.broker()) {
            let former = self.leaders.get(partition);
            if let Some(former) = former.filter(|former| *former != leader && stays(**former)) {
                return Err(format!(
                    "leader for a failure: {failure:?} gets {partition} from broker {former}"
                ));
            }
        }
        Ok(())
    }

    fn check_restarts(
        &self,
        failure: GreyFailure,
        removals: &BTreeMap<String, usize>,
        cluster: &Value,
    ) -> Result<(), String> {
        if self.have_certificates_aged {
            return Ok(());
        }

        let is_harmed_by = |node: i32| match failure.broker() {
            Some(failing) => node != failing && node >= 100 && self.is_ready(failing),
            None => true,
        };

        let removed = removals
            .keys()
            .filter(|pod| removals.get(*pod) != self.removals.get(*pod));
        let mut nodes = removed.filter_map(|pod| self.ready_pods.get(pod).copied());
        match nodes.find(|node| is_restarting(cluster, *node) && is_harmed_by(*node)) {
            Some(node) => Err(format!(
                "restart into a failure: node {node} restarts during {failure:?}"
            )),
            None => Ok(()),
        }
    }

    fn check_rejections(&mut self, cluster: &Value) -> Result<(), String> {
        let entries = &cluster["status"]["outOfService"];
        let is_rejected = entries.to_string().contains("is cordoned");
        self.rejected_ticks = if is_rejected { self.rejected_ticks + 1 } else { 0 };

        if self.rejected_ticks > REPORT_TICKS {
            return Err(format!("blocked operation: {entries}"));
        }
        Ok(())
    }
}

fn is_restarting(cluster: &Value, node: i32) -> bool {
    let current = cluster["status"]["rollout"]["current"].as_array();
    current.is_some_and(|pods| pods.iter().any(|pod| pod["node"] == node))
}

fn leaders(simulation: &Simulation) -> BTreeMap<TopicPartition, i32> {
    let kafka = simulation.kafka.state();
    let partitions = kafka.replication.partitions.iter();
    partitions
        .filter_map(|(id, partition)| Some((id.clone(), partition.leader?)))
        .collect()
}

fn ready_pods(simulation: &Simulation) -> BTreeMap<String, i32> {
    let api = simulation.api.state();
    let pods = api.of_kind("pods");
    pods.filter(|(_, pod)| pod["status"]["conditions"][0]["status"] == "True")
        .map(|(key, pod)| (key.name.clone(), node_id(pod)))
        .collect()
}

/// The subcommand and the node that the first line of `status` advises. Ending planned work is no cure.
fn advice(simulation: &Simulation) -> Option<(String, i32)> {
    let message = simulation.overview().diagnosis.message;
    let words: Vec<&str> = message.split('`').nth(1)?.split(' ').collect();
    let node = words.iter().skip_while(|word| **word != "--node").nth(1)?;
    Some((words[2].to_owned(), node.parse().unwrap())).filter(|(subcommand, _)| subcommand != "bring-back")
}

fn check_advice(failure: GreyFailure, simulation: &Simulation) -> Result<(), String> {
    match advice(simulation) {
        Some((subcommand, node)) if subcommand != "stop" || Some(node) != failure.broker() => {
            Err(format!("wrong advice: {subcommand} for node {node} during {failure:?}"))
        }
        _ => Ok(()),
    }
}

/// Waits until the status has caught up, and stops the broker that it names, if any.
pub async fn follow_advice(world: &mut World) -> Result<(), String> {
    world.ticks(REPORT_TICKS).await?;
    let Some((_, node)) = advice(&world.simulation) else {
        return Ok(());
    };

    let mut entries = world.spec["maintenance"]["outOfService"].clone();
    entries[node.to_string()] = json!("Stopped");
    world.edit("maintenance/outOfService", entries);
    world.ticks(REPORT_TICKS).await?;

    let entries = world.status()["outOfService"].clone();
    let mut all = entries.as_array().into_iter().flatten();
    if all.any(|entry| entry["node"] == node && entry["phase"] == "Stopped") {
        return Ok(());
    }
    Err(format!("refused advice: node {node} doesn't stop: {entries}"))
}
