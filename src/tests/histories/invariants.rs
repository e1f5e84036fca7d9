//! What must hold after every write of a history, beside the invariants of every simulation. The checker reads only
//! Kubernetes and Kafka, never what the operator remembers.

use super::access::Access;
use super::addresses;
use super::clients::Clients;
use super::witness::Witness;
use super::world::RECORD_OF_USERS;
use crate::tests::simulation::{
    Apiserver, CLUSTER, Kafka, KafkaState, Key, Simulation, State, metadata_claim, node_id,
};
use productionkafka_decisions::render::labels::{BROKER, REVISION};
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

/// Ticks after which an undisturbed operator has repaired a deleted object.
const REPAIR_TICKS: usize = 10;
/// Ticks after which the status of an undisturbed operator reports what has happened.
const REPORT_TICKS: usize = 40;

/// What was seen of one Kafka node.
#[derive(Default)]
struct Node {
    /// Uid of its StatefulSet, and the revision and image in the template.
    set: Value,
    revision: Value,
    image: String,
    /// Uid of its last pod.
    pod: Value,
    /// The PVC that has its records.
    claim: Option<String>,
    /// How often the operator had removed its pod when its last process started.
    removals: usize,
}

#[derive(Default)]
pub struct Checker {
    violation: Option<String>,
    /// Changes of the API server that were checked.
    seen: usize,
    nodes: BTreeMap<i32, Node>,
    /// Images that don't start, with the first node that had each and the tick at which it failed.
    failed: BTreeMap<String, (i32, usize)>,
    access: Access,
    witness: Witness,
    clients: Clients,
    tick: usize,
    /// The last tick in which the operator couldn't see or change everything.
    disturbed: usize,
    /// The last tick in which no broker was behind.
    in_sync: usize,
    /// The generation for which the status has reported a halt.
    halted: Value,
    /// When the PVCs of a hibernated cluster were deleted.
    volumes_deleted: Option<usize>,
    may_expire: bool,
}

impl Checker {
    /// Returns a checker that sees every write of the operator.
    pub fn watch(simulation: &Simulation) -> Arc<Mutex<Self>> {
        let checker = Arc::new(Mutex::new(Self::default()));
        let shared = Arc::clone(&checker);
        let kafka = Arc::downgrade(&simulation.kafka);
        simulation.kafka.gate.observe(move || {
            let kafka = kafka.upgrade().unwrap();
            shared.lock().unwrap().check(&kafka.api, &kafka);
        });
        checker
    }

    pub fn disturbed(&mut self) {
        self.disturbed = self.tick;
    }

    /// If the node that has failed is removed, another one has to try the image.
    pub fn forget_failed_images(&mut self) {
        self.failed.clear();
        self.disturbed();
    }

    pub fn certificates_may_expire(&mut self) {
        self.may_expire = true;
        self.access.forget_certificates();
    }

    pub fn volumes_deleted(&mut self) {
        self.volumes_deleted = Some(self.tick);
        self.nodes.values_mut().for_each(|node| node.claim = None);
    }

    /// Only the process that has read a deleted ConfigMap can restore it.
    pub fn operator_restarted(&mut self, simulation: &Simulation) {
        if simulation.get("configmaps", RECORD_OF_USERS).is_none() {
            self.access.forget_certificates();
        }
    }

    /// Returns the first violation so far.
    pub fn after_tick(&mut self, simulation: &Simulation) -> Result<(), String> {
        self.tick += 1;
        let api = simulation.api.state();
        let kafka = simulation.kafka.state();

        let is_denied = api.denied.keys().any(|key| key.plural != "pods") || api.unlisted.is_some();
        if simulation.is_deaf || kafka.cut_off || is_denied || api.get(&Key::new(CLUSTER.0, CLUSTER.1)).is_none() {
            self.disturbed();
        }
        if kafka.lagging.is_empty() {
            self.in_sync = self.tick;
        }

        let status = self.status(&api).err();
        let general = api
            .oracles
            .violations()
            .iter()
            .chain(&kafka.violations)
            .find(|text| self.applies(text))
            .cloned();
        drop(api);
        drop(kafka);

        self.check(&simulation.api, &simulation.kafka);
        self.violation.take().or(general).or(status).map_or(Ok(()), Err)?;
        if simulation.has_probe {
            self.clients.after_tick(simulation)?;
        }
        self.witness.after_tick(simulation)
    }

    pub fn at_the_end(&self, simulation: &Simulation) -> Result<(), String> {
        simulation
            .violations()
            .into_iter()
            .find(|text| self.applies(text))
            .map_or(Ok(()), Err)
    }

    /// Two invariants of every simulation are too strict here. `template` has the rule about images that fail, and
    /// nodes with expired certificates restart together.
    fn applies(&self, violation: &str) -> bool {
        let is_about_batch = self.may_expire && violation.contains("others were down");
        !violation.contains("which has failed on") && !is_about_batch
    }

    fn check(&mut self, api: &Apiserver, kafka: &Kafka) {
        let api = api.state();
        let kafka = kafka.state();

        let mut checked = self.access.check(&api, &kafka);
        if self.seen != api.log.len() {
            self.seen = api.log.len();
            checked = checked.and(self.objects(&api, &kafka));
        }
        self.violation = self.violation.take().or(checked.err());
    }

    fn objects(&mut self, api: &State, kafka: &KafkaState) -> Result<(), String> {
        for (key, set) in api.of_kind("statefulsets") {
            let pod = api.get(&Key::new("pods", &format!("{}-0", key.name)));
            self.template(api, set, pod)?;
        }

        for (key, pod) in api.of_kind("pods") {
            if pod["status"]["containerStatuses"][0]["state"]["waiting"].is_object() {
                self.failed.entry(image(pod)).or_insert((node_id(pod), self.tick));
            }
            if is_broker(pod) {
                self.volume(api, kafka, &key.name, pod)?;
            }
        }

        if self.tick - self.disturbed >= REPAIR_TICKS {
            addresses::check(api)?;
        }
        Ok(())
    }

    /// No node gets a revision that has failed, or one whose turn hasn't come.
    fn template(&mut self, api: &State, set: &Value, pod: Option<&Value>) -> Result<(), String> {
        let template = &set["spec"]["template"];
        let id = node_id(template);
        let revision = &template["metadata"]["annotations"][REVISION];
        let node = self.nodes.entry(id).or_default();
        if node.revision == *revision && node.set == set["metadata"]["uid"] {
            return Ok(());
        }

        let is_new = node.set != set["metadata"]["uid"];
        let is_other_image = node.image != image(template);
        let before = std::mem::replace(&mut node.revision, revision.clone());
        node.set = set["metadata"]["uid"].clone();
        node.image = image(template);

        let image = &node.image;
        if image.contains("4.2.2") {
            return Err(format!(
                "downgrade: node {id} gets {image}, which can't read the metadata"
            ));
        }

        let state = api.get(&Key::new("configmaps", "orders-identity")).unwrap()["data"]["identity.json"]
            .as_str()
            .unwrap();
        if is_new || !state.contains("\"bootstrapped\":true") || state.contains("\"recovery\"") {
            return Ok(());
        }

        let is_known = |(first, since): &&(i32, usize)| *first != id && self.tick > self.disturbed.max(*since) + 3;
        if is_other_image && let Some((first, _)) = self.failed.get(image).filter(is_known) {
            return Err(format!(
                "failed revision: node {id} gets {image}, which has failed on node {first}"
            ));
        }

        let runs = |pod: &&Value| pod["metadata"]["annotations"][REVISION] == before && set["spec"]["replicas"] == 1;
        let Some(pod) = pod.filter(runs) else {
            return Ok(());
        };
        if self.tick <= self.disturbed + 1 {
            return Ok(());
        }

        let rollout = &api.get(&Key::new(CLUSTER.0, CLUSTER.1)).unwrap()["status"]["rollout"];
        let has_turn = rollout["current"]
            .as_array()
            .is_some_and(|members| members.iter().any(|member| member["node"] == id));
        if !has_turn {
            return Err(format!(
                "out of turn: node {id} gets a revision while the rolling update is at {}",
                rollout["current"]
            ));
        }
        if pod["status"]["containerStatuses"][0]["state"]["terminated"].is_object() {
            return Err(format!("after one crash: node {id} gets another revision"));
        }
        Ok(())
    }

    /// A broker gets an empty volume only in a restart that the operator has checked, or while another one has its
    /// records.
    fn volume(&mut self, api: &State, kafka: &KafkaState, name: &str, pod: &Value) -> Result<(), String> {
        let id = node_id(pod);
        let claim = metadata_claim(pod)
            .ok_or(format!("lost records: broker {id} has no volume"))?
            .name;

        let removals = api.oracles.disruptions().get(name).copied().unwrap_or_default();
        let node = self.nodes.entry(id).or_default();
        let is_new = node.pod != pod["metadata"]["uid"];
        node.pod = pod["metadata"]["uid"].clone();

        let former = node
            .claim
            .as_ref()
            .filter(|former| is_new && **former != claim && removals == node.removals);
        if let Some(former) = former
            && kafka.counts().contains_key(&id)
        {
            let has_records =
                |other: &Value| is_broker(other) && is_running(other) && !kafka.lagging.contains(&node_id(other));
            if !api
                .of_kind("pods")
                .any(|(key, other)| key.name != name && has_records(other))
            {
                return Err(format!(
                    "lost records: broker {id} gets {claim}, and only {former} has its records"
                ));
            }
        }

        if is_running(pod) && pod["metadata"]["deletionTimestamp"].is_null() {
            node.claim = Some(claim);
            node.removals = removals;
        }
        Ok(())
    }

    /// The status doesn't say that all is well when it isn't.
    fn status(&mut self, api: &State) -> Result<(), String> {
        let Some(cluster) = api.get(&Key::new(CLUSTER.0, CLUSTER.1)) else {
            return Ok(());
        };

        let conditions = cluster["status"]["conditions"].as_array().map_or_default(Vec::as_slice);
        let condition = |kind: &str| {
            conditions
                .iter()
                .find(|condition| condition["type"] == kind)
                .unwrap_or(&Value::Null)
        };

        let calm = self.tick - self.disturbed;
        let brokers = api
            .of_kind("pods")
            .filter(|(_, pod)| is_broker(pod) && is_running(pod))
            .count();
        if calm.min(self.tick - self.in_sync) >= REPORT_TICKS
            && brokers >= 3
            && condition("FullyReplicated")["status"] == "True"
        {
            return Err("false replication status: FullyReplicated is true while brokers are behind".into());
        }

        if api.of_kind("pods").next().is_some() {
            self.volumes_deleted = None;
        }
        let is_old = |since: usize| calm.min(self.tick - since) >= REPAIR_TICKS;
        if self.volumes_deleted.is_some_and(is_old) && condition("Ready")["status"] == "True" {
            return Err(format!(
                "false hibernation status: {} after the PVCs were deleted",
                condition("Ready")["message"]
            ));
        }

        let generation = &cluster["metadata"]["generation"];
        let stalled = condition("Stalled");
        let fails = api
            .of_kind("pods")
            .any(|(_, pod)| pod["status"]["containerStatuses"][0]["state"]["waiting"].is_object());
        // A repair is another attempt, which ends the halt. A restart for expired certificates is none.
        let action = cluster["status"]["nextAction"].as_str().unwrap_or_default();
        let replaces = action.contains("replace node");
        if !fails || (replaces && !action.contains("CertificateEnded")) {
            self.halted = Value::Null;
        } else if stalled["reason"] == "RolloutHalted" {
            self.halted = stalled["observedGeneration"].clone();
        } else if self.halted == *generation && !replaces && calm >= REPAIR_TICKS && stalled["status"] == "False" {
            return Err(format!("forgotten halt: {}", cluster["status"]["nextAction"]));
        }
        Ok(())
    }
}

pub fn is_broker(pod: &Value) -> bool {
    pod["metadata"]["labels"][BROKER] == "true"
}

fn is_running(pod: &Value) -> bool {
    pod["status"]["containerStatuses"][0]["state"]["running"].is_object()
}

/// Of a pod or a template, without a digest that an admission webhook has added.
fn image(pod: &Value) -> String {
    pod["spec"]["containers"][0]["image"]
        .as_str()
        .unwrap()
        .split('@')
        .next()
        .unwrap()
        .to_owned()
}
