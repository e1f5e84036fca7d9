//! The simulation as tests use it. Each tick advances the clock, delivers watch events, runs the reconciliations that
//! are due, and lets Kubernetes act.

use super::apiserver::Apiserver;
use super::faults::{Fault, Gate};
use super::invariants::Actor;
use super::kafka::Kafka;
use super::operator::Operator;
use super::request::Key;
use super::{clock, end_state, kube_controllers, secrets};
use crate::cli::manifests::yaml;
use crate::k8s::limits::MemoryLimit;
use crate::overview::entry::{Entry, Kind};
use crate::overview::snapshot::{Observed, Overview};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::cluster::probe::results::ProbeResults;
use serde_json::{Value, json};
use std::sync::Arc;

pub const NAMESPACE: &str = "kafka";
/// Plural and name of the example's cluster.
pub const CLUSTER: (&str, &str) = ("productionkafkas", "orders");
const TICK: i64 = 2;
/// Seconds. Longer than the operator waits between two reconciliations of a healthy cluster.
const LONG_TICK: i64 = 660;
/// Ticks without a write after which the cluster counts as settled.
const QUIET_TICKS: usize = 16;

pub struct Simulation {
    pub api: Arc<Apiserver>,
    pub kafka: Arc<Kafka>,
    gate: Arc<Gate>,
    operator: Option<Operator>,
    /// The operator's watches deliver no events.
    pub is_deaf: bool,
    /// The probe checks the brokers in each tick.
    pub has_probe: bool,
    is_kubernetes_late: bool,
    pub deaths: usize,
    /// The operator's memory limit, in bytes, from the next process on.
    pub memory: Option<usize>,
}

impl Simulation {
    /// A Kubernetes cluster with nodes and a storage class. `fault` happens at the operator's write with that number.
    pub fn new(fault: Option<(usize, Fault)>) -> Self {
        clock::reset();
        let gate = Arc::new(Gate::new(fault));
        let api = Apiserver::new(Arc::clone(&gate));

        for zone in ["a", "b", "c"] {
            let labels = json!({"topology.kubernetes.io/zone": zone});
            let node = json!({"apiVersion": "v1", "kind": "Node", "metadata": {"labels": labels}});
            api.state().put(Actor::Other, &Key::new("nodes", zone), node);
        }

        let class = json!({
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "simulated",
            "metadata": {"annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
        });
        api.state()
            .put(Actor::Other, &Key::new("storageclasses", "standard"), class);

        let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {}});
        api.state()
            .put(Actor::Other, &Key::new("namespaces", NAMESPACE), namespace);

        Self::over(Arc::clone(&api), Kafka::new(&api, &gate), gate)
    }

    /// A simulation of an existing API server and Kafka, without an operator.
    pub(crate) fn over(api: Arc<Apiserver>, kafka: Arc<Kafka>, gate: Arc<Gate>) -> Self {
        Self {
            api,
            kafka,
            gate,
            operator: None,
            is_deaf: false,
            has_probe: false,
            is_kubernetes_late: false,
            deaths: 0,
            memory: None,
        }
    }

    /// The example's cluster, created and settled.
    pub async fn ready() -> Self {
        let mut simulation = Self::new(None);
        simulation.create();
        simulation.settle().await.unwrap();
        simulation
    }

    /// A ready cluster with a static quorum (`kraft.version` 0), whose identity lists the voters. The operator is
    /// restarted, so that it reads the identity.
    pub async fn with_listed_voters() -> Self {
        let mut simulation = Self::ready().await;
        simulation.kafka.state().features.insert("kraft.version".into(), 0);
        simulation.edit("configmaps", "orders-identity", |map| {
            let text = map["data"]["identity.json"].as_str().unwrap();
            let mut identity: Value = serde_json::from_str(text).unwrap();
            identity["staticVoters"] = json!([0, 1, 2]);
            map["data"]["identity.json"] = json!(identity.to_string());
        });
        simulation.kill();
        simulation
    }

    /// Fails if an invariant was violated.
    pub fn assert_no_violations(&self) {
        assert_eq!(self.violations(), Vec::<String>::new());
    }

    /// `kubectl apply` of the example that the documentation shows.
    pub fn create(&self) {
        for document in include_str!("../../../examples/production.yaml").split("\n---\n") {
            let mut object: Value = yaml::from_str(document).unwrap();
            let plural = match object["kind"].as_str().unwrap() {
                "ProductionKafka" => {
                    // Tests need a later version to upgrade to.
                    object["spec"]["version"] = json!("4.3.2");
                    "productionkafkas"
                }
                "KafkaUser" => "kafkausers",
                "KafkaTopic" => "kafkatopics",
                _ => continue,
            };

            let name = object["metadata"]["name"].as_str().unwrap().to_owned();
            self.api.state().put(Actor::Other, &Key::new(plural, &name), object);
        }
    }

    pub fn get(&self, plural: &str, name: &str) -> Option<Value> {
        self.api.state().get(&Key::new(plural, name)).cloned()
    }

    /// Edits an object as a user or another controller would.
    pub fn edit(&self, plural: &str, name: &str, change: impl FnOnce(&mut Value)) {
        let mut object = self.get(plural, name).unwrap();
        change(&mut object);
        self.api.state().put(Actor::Other, &Key::new(plural, name), object);
    }

    /// Creates an object as a user or another controller would.
    pub fn put(&self, plural: &str, name: &str, object: Value) {
        self.api.state().put(Actor::Other, &Key::new(plural, name), object);
    }

    /// Creates a resource of the operator, or replaces its spec.
    pub fn put_spec(&self, kind: &str, name: &str, spec: &Value) {
        let plural = format!("{}s", kind.to_lowercase());
        let new = || json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": kind, "metadata": {}});
        let mut resource = self.get(&plural, name).unwrap_or_else(new);
        resource["spec"] = spec.clone();
        self.put(&plural, name, resource);
    }

    /// Creates an object with the spec of an existing one.
    pub fn put_like(&self, plural: &str, example: &str, name: &str) {
        let example = self.get(plural, example).unwrap();
        let object = json!({
            "apiVersion": example["apiVersion"], "kind": example["kind"], "metadata": {}, "spec": example["spec"],
        });
        self.put(plural, name, object);
    }

    /// Replaces the PVC of a pod's first volume by a new one with the same name and an empty volume.
    pub fn replace_disk(&self, pod: &str) {
        self.replace_claim(&format!("data-0-{pod}"));
    }

    /// Replaces a PVC by a new one with the same name and an empty volume.
    pub fn replace_claim(&self, name: &str) {
        let mut claim = self.get("persistentvolumeclaims", name).unwrap();
        self.delete("persistentvolumeclaims", name);

        claim["metadata"].as_object_mut().unwrap().remove("uid");
        self.put("persistentvolumeclaims", name, claim);
    }

    /// Plural and name of every ConfigMap, Secret, Service, NetworkPolicy and PodDisruptionBudget.
    pub fn children(&self) -> Vec<(String, String)> {
        let kinds = [
            "configmaps",
            "secrets",
            "services",
            "networkpolicies",
            "poddisruptionbudgets",
        ];

        let state = self.api.state();
        let all = kinds.iter().flat_map(|kind| state.of_kind(kind));
        all.map(|(key, _)| (key.plural.clone(), key.name.clone())).collect()
    }

    pub fn pod_uids(&self) -> Vec<Value> {
        self.api
            .state()
            .of_kind("pods")
            .map(|(_, pod)| pod["metadata"]["uid"].clone())
            .collect()
    }

    /// A pod's Kafka process is killed because it's out of memory; the kubelet restarts it in the same pod.
    pub fn end_process(&self, pod: &str) {
        let node = super::kafka::node_id(&self.get("pods", pod).unwrap());
        self.kafka.state().replication.crashed.insert(node);

        self.edit("pods", pod, |pod| {
            let status = &mut pod["status"];
            status["conditions"][0]["status"] = json!("False");
            status["containerStatuses"][0]["ready"] = json!(false);
            status["containerStatuses"][0]["state"] = json!({"terminated": {"exitCode": 137, "reason": "OOMKilled"}});
        });
    }

    /// The Kubernetes node of a pod has restarted.
    pub fn renew_sandbox(&self, pod: &str) {
        Self::pass_time(1);
        let now = clock::now().to_string();
        self.edit("pods", pod, |pod| {
            let sandbox = json!({"type": "PodReadyToStartContainers", "status": "True", "lastTransitionTime": now});
            let conditions = pod["status"]["conditions"].as_array_mut().unwrap();
            conditions.retain(|condition| condition["type"] != sandbox["type"]);
            conditions.push(sandbox);
        });
    }

    /// The kubelet evicts a pod, if it exists, and its StatefulSet deletes it.
    pub fn evict_by_kubelet(&self, name: &str) {
        if self.get("pods", name).is_none() {
            return;
        }

        self.edit("pods", name, |pod| {
            let now = productionkafka_api::conditions::rfc3339(clock::now());
            let status = &mut pod["status"];
            status["phase"] = json!("Failed");
            status["reason"] = json!("Evicted");
            status["message"] = json!("Usage of EmptyDir volume \"tmp\" exceeds the limit \"256Mi\". ");
            status["conditions"] = json!([{"type": "Ready", "status": "False", "lastTransitionTime": now}]);
        });
        self.delete("pods", name);
    }

    /// A pod's Kafka process has ended again and again, and the kubelet waits before the next start.
    pub fn crash_loop(&self, pod: &str) {
        self.end_process(pod);
        self.edit("pods", pod, |pod| {
            let container = &mut pod["status"]["containerStatuses"][0];
            container["lastState"] = container["state"].take();
            container["state"] = json!({"waiting": {"reason": "CrashLoopBackOff"}});
        });
    }

    /// Deletes an object as a user or another controller would.
    pub fn delete(&self, plural: &str, name: &str) {
        self.api.state().delete(Actor::Other, &Key::new(plural, name));
    }

    /// Deletes a PVC that a pod uses. Kubernetes keeps it until the pod has ended.
    pub fn delete_claim_in_use(&self, name: &str) {
        self.edit("persistentvolumeclaims", name, |claim| {
            claim["metadata"]["finalizers"] = serde_json::json!(["kubernetes.io/pvc-protection"]);
        });
        self.delete("persistentvolumeclaims", name);
    }

    /// Makes an admission webhook reject the operator's writes to an object, except to its status, or accept them
    /// again.
    pub fn deny(&self, plural: &str, name: &str, denied: bool) {
        let key = Key::new(plural, name);
        let message = "admission webhook denied the request: no labels";

        let denials = &mut self.api.state().denied;
        if denied {
            denials.insert(key, message.to_owned());
        } else {
            denials.remove(&key);
        }
    }

    /// Waits until the `Ready` condition of a denied object has the reason `NotHeld` and contains the webhook's
    /// message. Then checks that the status isn't written again.
    pub async fn told_not_held(&mut self, plural: &str, name: &str) {
        let says = |simulation: &Self| simulation.condition(plural, name, "Ready");
        let is_reported = |simulation: &Self| {
            let generation = simulation.get(plural, name).unwrap()["metadata"]["generation"].clone();
            let ready = says(simulation);
            ready["reason"] == "NotHeld" && ready["observedGeneration"] == generation
        };
        assert!(self.until(is_reported).await);
        let told = says(self)["message"].to_string();
        assert!(told.contains("no labels"), "the API server's words: {told}");

        let before = self.trace().len();
        for _ in 0..20 {
            self.tick().await;
            assert_eq!(says(self)["reason"], "NotHeld", "it's told once and stays");
        }

        let again = self.trace().split_off(before);
        let status = format!("{plural}/{name}/status");
        assert!(!again.iter().any(|call| call.contains(&status)), "{again:?}");
    }

    /// Kills the operator; the next tick starts a new process.
    pub fn kill(&mut self) {
        self.operator = None;
        self.gate.revive();
    }

    /// Kills the operator, and returns the memory that it used and the memory that it had counted.
    pub fn weigh(&mut self) -> (usize, usize) {
        let counted = self.operator.as_ref().unwrap().reconcilers.memory_in_use();
        let freed = allocation_counter::measure(|| self.kill()).bytes_current;
        (usize::try_from(-freed).unwrap(), counted)
    }

    pub async fn tick(&mut self) {
        self.tick_of(TICK).await;
    }

    async fn tick_of(&mut self, seconds: i64) {
        clock::advance(seconds);

        let operator = self
            .operator
            .get_or_insert_with(|| Operator::start(&self.api, &self.kafka, MemoryLimit(self.memory)));
        if !self.is_deaf {
            operator.feed();
        }
        if self.has_probe {
            operator.probe(&self.kafka);
        }

        tokio::select! {
            biased;
            () = self.gate.death() => {}
            () = operator.work() => {}
        }

        if self.gate.is_dead() {
            self.deaths += 1;
            self.kill();
        }

        if !self.is_kubernetes_late {
            kube_controllers::step(&self.api, &self.kafka);
        }
    }

    /// Runs ticks in which Kubernetes' own controllers do nothing.
    pub async fn work_without_kubernetes(&mut self, ticks: usize) {
        self.is_kubernetes_late = true;
        for _ in 0..ticks {
            self.tick().await;
        }
        self.is_kubernetes_late = false;
    }

    /// Runs ticks while the operator is down.
    pub fn work_without_operator(&mut self, ticks: usize) {
        self.kill();
        for _ in 0..ticks {
            clock::advance(TICK);
            kube_controllers::step(&self.api, &self.kafka);
        }
    }

    /// Stands in for the probe, unless `has_probe` is set.
    pub fn set_probe_results(&self, results: &ProbeResults) {
        let key = ClusterKey {
            namespace: NAMESPACE.to_owned(),
            name: CLUSTER.1.to_owned(),
        };
        let probes = &self.operator.as_ref().unwrap().reconcilers.probes;
        probes.results.set(&key, Arc::new(results.clone()));
    }

    /// All metrics, as Prometheus reads them.
    pub fn metrics(&self) -> String {
        let context = &self.operator.as_ref().unwrap().reconcilers.context;
        context.metrics.encode().unwrap()
    }

    /// Value of the cluster's metric `productionkafka_cluster_<name>`.
    pub fn gauge(&self, name: &str) -> String {
        let text = self.metrics();
        let line = text
            .lines()
            .find(|line| line.starts_with(&format!("productionkafka_cluster_{name}{{")));
        line.unwrap().rsplit(' ').next().unwrap().to_owned()
    }

    /// Delivers watch events to the operator without running a reconciliation.
    pub fn hear(&mut self) {
        self.operator.iter_mut().for_each(Operator::feed);
    }

    /// Advances the clock. Nothing else happens.
    pub fn pass_time(seconds: i64) {
        clock::advance(seconds);
    }

    /// Kills the operator and lets Kubernetes act for one tick.
    pub fn tick_without_operator(&mut self) {
        self.kill();
        clock::advance(TICK);
        kube_controllers::step(&self.api, &self.kafka);
    }

    /// Ticks until `done` returns true, at most 150 times. Returns false if it never does.
    pub async fn until(&mut self, done: impl Fn(&Self) -> bool) -> bool {
        for _ in 0..150 {
            if done(self) {
                return true;
            }
            self.tick().await;
        }
        false
    }

    /// Does what `kubectl rollout restart` does to a StatefulSet.
    pub fn rollout_restart(&self, set: &str) {
        self.edit("statefulsets", set, |set| {
            set["spec"]["template"]["metadata"]["annotations"]["kubectl.kubernetes.io/restartedAt"] =
                json!(clock::now().to_string());
        });
    }

    /// Gives each Kubernetes node an `ExternalIP`.
    pub fn add_external_addresses(&self) {
        for (number, name) in (1..).zip(["a", "b", "c"]) {
            let addresses = json!([{"type": "ExternalIP", "address": format!("192.0.2.{number}")}]);
            self.edit("nodes", name, |node| node["status"]["addresses"] = addresses);
        }
    }

    pub fn writes(&self) -> usize {
        self.gate.writes()
    }

    pub fn trace(&self) -> Vec<String> {
        self.gate.trace()
    }

    pub fn condition(&self, plural: &str, name: &str, kind: &str) -> Value {
        let object = self.get(plural, name).unwrap_or_default();
        let conditions = object.pointer("/status/conditions").and_then(Value::as_array);
        conditions
            .into_iter()
            .flatten()
            .find(|condition| condition["type"] == kind)
            .cloned()
            .unwrap_or_default()
    }

    /// What the command `status` shows of the cluster.
    pub fn overview(&self) -> Entry {
        let resource = serde_json::from_value(self.get(CLUSTER.0, CLUSTER.1).unwrap()).unwrap();
        let observed = Observed::parse(Kind::ProductionKafka, &resource);
        Overview::of(&[observed], clock::now()).items.remove(0)
    }

    fn observes_canary(&self) -> bool {
        self.get(CLUSTER.0, CLUSTER.1)
            .is_some_and(|cluster| cluster["status"]["rollout"]["soakingSince"].is_string())
    }

    /// Whether all resources of the example are ready.
    pub fn is_ready(&self) -> bool {
        let is_ready = |(plural, name): &(&str, &str)| self.condition(plural, name, "Ready")["status"] == "True";
        [
            ("productionkafkas", "orders"),
            ("kafkausers", "payments-app"),
            ("kafkausers", "payments-mtls"),
            ("kafkatopics", "payments"),
        ]
        .iter()
        .all(is_ready)
    }

    /// Injects a fault at the write with that number, counted from the start of the simulation.
    pub fn arm_fault(&self, fault: (usize, Fault)) {
        self.gate.arm(fault);
    }

    /// Ticks until everything is ready and nothing has been written for `QUIET_TICKS` ticks. If that takes more than
    /// 150 ticks, the error says what isn't ready.
    pub async fn settle(&mut self) -> Result<(), String> {
        let mut writes_seen = 0;
        let mut quiet_since = 0;
        for tick in 0..150 {
            // The observation of a canary has no writes, and takes longer than `QUIET_TICKS` ticks.
            self.tick_of(if self.observes_canary() { 5 * TICK } else { TICK }).await;

            if self.writes() != writes_seen || !self.is_ready() {
                writes_seen = self.writes();
                quiet_since = tick;
            }
            if tick - quiet_since >= QUIET_TICKS {
                self.await_team_reports().await;
                return Ok(());
            }
        }

        let recent = self.trace().split_off(self.writes().saturating_sub(8));
        let state = |name: &str| self.condition("productionkafkas", "orders", name).to_string();
        Err(format!(
            "never settled: {} {}; last writes {recent:?}",
            state("Ready"),
            state("Reconciling")
        ))
    }

    /// The reports follow the operator's measurements, which take two readings a minute apart.
    async fn await_team_reports(&mut self) {
        let cluster = self.get(CLUSTER.0, CLUSTER.1).unwrap_or_default();
        if cluster["spec"]["teams"][0].is_object() {
            for _ in 0..8 {
                self.tick_of(31).await;
            }
        }
    }

    /// Fails if the operator writes anything in 20 ticks, one of which is `LONG_TICK`. Then checks the same with a new
    /// process.
    pub async fn stay_quiet(&mut self) -> Result<(), String> {
        for process in ["the same", "a new"] {
            let before = self.writes();
            for tick in 0..20 {
                self.tick_of(if tick == 10 { LONG_TICK } else { TICK }).await;
            }

            if self.writes() != before {
                return Err(format!("{process} process wrote: {:?}", self.trace().split_off(before)));
            }

            self.kill();
        }
        Ok(())
    }

    /// The state of Kubernetes and Kafka as text, to compare two runs.
    pub fn end_state(&self) -> String {
        end_state::text(&self.api.state(), &self.kafka.state())
    }

    pub fn difference(expected: &str, actual: &str) -> String {
        end_state::difference(expected, actual)
    }

    /// Violations of invariants that the simulated Kafka found.
    pub fn violations_in_kafka(&self) -> Vec<String> {
        self.kafka.state().violations.iter().cloned().collect()
    }

    pub fn running_jobs(&self) -> usize {
        let state = self.api.state();
        state
            .of_kind("jobs")
            .filter(|(_, job)| job["status"]["endedAt"].is_null())
            .count()
    }

    /// All violations of invariants, including Secrets that don't match the CAs or Kafka.
    pub fn violations(&self) -> Vec<String> {
        let kafka = self.kafka.state();
        let state = self.api.state();

        let mut all: Vec<String> = state
            .oracles
            .violations()
            .iter()
            .chain(&kafka.violations)
            .cloned()
            .collect();
        all.extend(secrets::problems(&state, &kafka));
        all
    }

    /// How often the operator evicted or deleted each pod.
    pub fn disruptions(&self) -> std::collections::BTreeMap<String, usize> {
        self.api.state().oracles.disruptions().clone()
    }

    /// Pods that the operator evicted or deleted, in order.
    pub fn taken(&self) -> Vec<String> {
        let pod = |line: &String| {
            let name = line
                .strip_prefix("POST pods/")
                .and_then(|rest| rest.strip_suffix("/eviction"));
            name.or_else(|| line.strip_prefix("DELETE pods/")).map(str::to_owned)
        };
        self.trace().iter().filter_map(pod).collect()
    }

    /// Objects that the operator created more than once, and objects that it deleted.
    pub fn repeated(&self) -> (Vec<String>, Vec<String>) {
        self.api.state().oracles.repeated()
    }
}
