//! Carries out the events of a history in the simulation.

use super::events::{Event, ResourceEvent, Restore, Step, Trouble, Wait};
use super::invariants::Checker;
use super::records::{self, RecordEvent};
use super::themes::Start;
use crate::tests::cluster::security::exceptions;
use crate::tests::simulation::{CLUSTER, Simulation, clock, metadata_claim};
use serde_json::{Value, json};
use std::sync::{Arc, Mutex, MutexGuard};

pub const SCRAM_USER: &str = "payments-app";
pub const MTLS_USER: &str = "payments-mtls";
pub const RECORD_OF_USERS: &str = "orders-former-users";
const CLAIMS: &str = "persistentvolumeclaims";
const ZONES: [&str; 3] = ["a", "b", "c"];
/// Never deleted by `DeleteObject`: without them, a cluster needs a backup, which other tests cover.
const PRECIOUS: [&str; 4] = [
    "orders-identity",
    "orders-cluster-ca",
    "orders-clients-ca",
    RECORD_OF_USERS,
];

pub struct World {
    pub simulation: Simulation,
    checker: Arc<Mutex<Checker>>,
    /// The spec with all valid edits.
    pub spec: Value,
    /// Makes names unique.
    count: usize,
    /// The controller that has kept its volume when the quorum was lost.
    pub survivor: Option<i32>,
}

impl World {
    pub async fn new(start: Start) -> Self {
        let mut simulation = Simulation::new(None);
        {
            let mut state = simulation.api.state();
            state.names_digests = start.names_digests;
            state.binds_in = start.binds_at_once.then(|| "b".to_owned());
            state.assigns_addresses = true;
        }
        for name in ["fast", "slow", "restored"] {
            let class =
                json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {}, "provisioner": "x"});
            simulation.put("storageclasses", name, class);
        }
        simulation.add_external_addresses();

        simulation.create();
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["maintenance"]["listenerOverlap"] = json!("30s");

            if start.has_spare_broker {
                cluster["spec"]["nodePools"][1]["replicas"] = json!(4);
            }
            if start.has_both_roles {
                let mut pool = cluster["spec"]["nodePools"][1].take();
                let storage = json!({"volumes": [{"size": "2Gi"}, {"size": "2Gi"}]});
                json_patch::merge(
                    &mut pool,
                    &json!({"roles": ["Controller", "Broker"], "firstNodeId": 100, "storage": storage}),
                );
                cluster["spec"]["nodePools"] = json!([pool]);
            }
        });
        simulation.kafka.state().replication.has_both_roles = start.has_both_roles;
        simulation.kafka.state().replication.keeps_leaders = start.has_probe;
        simulation.has_probe = start.has_probe;
        if !start.is_early {
            assert!(simulation.until(Simulation::is_ready).await);
        }

        let spec = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["spec"].clone();
        Self {
            checker: Checker::watch(&simulation),
            simulation,
            spec,
            count: 0,
            survivor: None,
        }
    }

    pub fn checker(&self) -> MutexGuard<'_, Checker> {
        self.checker.lock().unwrap()
    }

    /// Returns the first violation.
    pub async fn play(&mut self, steps: &[Step]) -> Result<(), String> {
        for step in steps {
            Box::pin(self.happen(&step.event)).await?;
            match step.wait {
                Wait::Ticks(ticks) => self.ticks(ticks).await?,
                Wait::Decisions(count) => self.decisions(count).await?,
            }
        }
        Box::pin(self.end()).await
    }

    pub async fn ticks(&mut self, count: usize) -> Result<(), String> {
        for _ in 0..count {
            let deaths = self.simulation.deaths;
            self.simulation.tick().await;
            if self.simulation.deaths != deaths {
                self.checker().operator_restarted(&self.simulation);
            }
            self.autoscale();
            self.checker().after_tick(&self.simulation)?;
        }
        Ok(())
    }

    async fn decisions(&mut self, count: usize) -> Result<(), String> {
        let saved = |world: &Self| {
            world
                .simulation
                .get("configmaps", "orders-identity")
                .map(|map| map["data"]["identity.json"].clone())
        };
        let mut last = saved(self);
        let mut seen = 0;
        for _ in 0..40 {
            self.ticks(1).await?;

            let current = saved(self);
            if current != last {
                seen += 1;
            }
            last = current;
            if seen == count {
                break;
            }
        }
        Ok(())
    }

    fn autoscale(&self) {
        let state = self.simulation.api.state();
        let is_needed = state.of_kind("nodes").next().is_none() && state.of_kind("pods").next().is_some();
        drop(state);
        if !is_needed {
            return;
        }

        for zone in ZONES {
            let labels = json!({"topology.kubernetes.io/zone": zone});
            self.simulation.put(
                "nodes",
                zone,
                json!({"apiVersion": "v1", "kind": "Node", "metadata": {"labels": labels}}),
            );
        }
        self.simulation.add_external_addresses();
    }

    fn unique(&mut self) -> usize {
        self.count += 1;
        self.count
    }

    /// Makes a valid edit, which also takes back an invalid one.
    pub fn edit(&mut self, path: &str, value: Value) {
        set(&mut self.spec, path, value);
        self.write_spec();
    }

    pub fn write_spec(&self) {
        self.simulation
            .edit(CLUSTER.0, CLUSTER.1, |cluster| cluster["spec"] = self.spec.clone());
    }

    fn invalid_edit(&self, path: &str, value: Value) {
        self.simulation
            .edit(CLUSTER.0, CLUSTER.1, |cluster| set(&mut cluster["spec"], path, value));
    }

    pub fn annotate(&self, name: &str, text: &str) {
        self.simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["metadata"]["annotations"][format!("productionkafka.dev/{name}")] = json!(text);
        });
    }

    pub fn set_image(&mut self, build: &str) {
        let image = format!("registry.example.com/kafka:4.3.2-{build}-{}", self.unique());
        self.edit("image", json!(image));
    }

    /// Names of the objects of a kind that contain `part`.
    pub fn names(&self, plural: &str, part: &str) -> Vec<String> {
        let state = self.simulation.api.state();
        let names = state.of_kind(plural).map(|(key, _)| key.name.clone());
        names.filter(|name| name.contains(part)).collect()
    }

    pub fn is_hibernated(&self) -> bool {
        self.simulation.condition(CLUSTER.0, CLUSTER.1, "Ready")["reason"] == "Hibernated"
    }

    fn has_no_pods(&self) -> bool {
        self.is_hibernated() && self.spec["maintenance"]["hibernated"] == true && self.names("pods", "").is_empty()
    }

    pub async fn happen(&mut self, event: &Event) -> Result<(), String> {
        match event {
            Event::Edit(path, value) => {
                if path.ends_with("/replicas") {
                    self.checker().forget_failed_images();
                }
                self.edit(path, value.clone());
            }
            Event::InvalidEdit(path, value) => self.invalid_edit(path, value.clone()),
            Event::Trial(trial) => super::ways_back::happen(self, *trial).await?,
            Event::ImageThatWorks => self.set_image("build"),
            Event::ImageThatFails => self.set_image("no-such"),
            Event::Downgrade => {
                self.invalid_edit("version", json!("4.2.2"));
                self.invalid_edit("image", json!("docker.io/apache/kafka:4.2.2"));
            }
            Event::Request(name) => self.annotate(name, &clock::now().to_string()),
            Event::InvalidAnnotation(name) => self.annotate(name, "now"),
            Event::RolloutRestart(number) => {
                if let Some(set) = pick(self.names("statefulsets", ""), *number) {
                    self.simulation.rollout_restart(&set);
                }
            }
            Event::ToggleNodePort => self.toggle_node_port(),
            Event::ToggleExceptions => self.toggle_exceptions(),
            Event::Resource(event) => self.resource(event),
            Event::Connect(event) => super::connect::happen(&self.simulation, event),
            Event::Backup(event) => super::backup::happen(&self.simulation, event),
            Event::Records(event) => self.with_records(*event).await?,
            Event::Capacity(event) => super::capacity::happen(self, event),
            Event::Tiered(event) => super::tiered_storage::happen(self, *event),
            Event::Team(event) => super::teams::happen(&self.simulation, *event),
            Event::Certificate(event) => super::certificates::happen(self, *event).await?,
            Event::Trouble(trouble) => self.trouble(trouble).await?,
            Event::FollowAdvice => super::clients::follow_advice(self).await?,
            Event::Recreate(restore) => self.recreate(*restore).await?,
            Event::LoseVolume(number) => {
                // Two lost volumes at a time would lose records, whatever the operator does.
                self.settle().await?;
                if let Some(pod) = pick(self.names("pods", ""), *number) {
                    self.lose_volume(&pod);
                }
            }
            Event::LoseQuorum if self.survivor.is_none() => {
                self.settle().await?;
                for pod in self.names("pods", "controllers").iter().take(2) {
                    self.lose_volume(pod);
                }
                self.survivor = Some(2);
            }
            Event::PassDays(days) => {
                Simulation::pass_time(days * 86_400);
                self.checker().certificates_may_expire();
                self.ticks(30).await?;
            }
            Event::RemoveWorkerNodes if self.has_no_pods() => {
                for zone in ZONES {
                    self.simulation.delete("nodes", zone);
                }
            }
            Event::DeleteVolumesWhileHibernated if self.has_no_pods() => {
                for claim in self.names(CLAIMS, "brokers") {
                    self.simulation.delete(CLAIMS, &claim);
                }
                self.checker().volumes_deleted();
            }
            Event::LoseQuorum | Event::RemoveWorkerNodes | Event::DeleteVolumesWhileHibernated => {}
        }
        Ok(())
    }

    async fn with_records(&mut self, event: RecordEvent) -> Result<(), String> {
        records::produce(&self.simulation, 25);
        match event {
            RecordEvent::Scale(brokers) => {
                self.edit("nodePools/1/replicas", json!(brokers));
                self.annotate("rebalance", &clock::now().to_string());
            }
            RecordEvent::CancelRebalance => self.simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
                cluster["metadata"]["annotations"] = json!({});
            }),
            RecordEvent::StallCopies => self.simulation.kafka.state().copies_stall = true,
            RecordEvent::PowerFailure { last, volume } => {
                self.settle().await?;
                records::power_failure(&self.simulation, last, volume);
            }
            RecordEvent::PowerCut { last, fullest, dead } => {
                self.settle().await?;
                self.simulation.kafka.state().dead.extend(dead);
                records::power_cut(&self.simulation, last, fullest);

                if dead.is_some() {
                    let others_run = |world: &mut Self| world.simulation.kafka.brokers_up().len() >= 2;
                    self.until("brokers wait for ever for a dead one", others_run).await?;
                }
            }
            RecordEvent::DeposedLeader => {
                self.settle().await?;
                records::depose_leader(&self.simulation);
            }
            RecordEvent::LoseDataVolumes { except } => {
                self.settle().await?;
                records::lose_data_volumes(&self.simulation, except);
            }
        }
        Ok(())
    }

    fn toggle_node_port(&mut self) {
        let listeners = self.spec["listeners"].as_array_mut().unwrap();
        if listeners.pop_if(|listener| listener["name"] == "outside").is_none() {
            let exposure = json!({"type": "NodePort", "nodePort": {"addressType": "ExternalIP"}});
            listeners.push(json!({
                "name": "outside", "port": 9099, "authentication": {"type": "ScramSha512"}, "exposure": exposure,
                "alternativeNames": ["old.example.com"],
            }));
        }
        self.write_spec();
    }

    fn toggle_exceptions(&mut self) {
        if self.spec["security"]["autoCreateTopics"].is_null() {
            let listeners = self.spec["listeners"].as_array_mut().unwrap();
            listeners.insert(2, exceptions::open_listener());
            json_patch::merge(&mut self.spec["security"], &exceptions::open_security());
        } else {
            exceptions::remove(&mut self.spec);
        }
        self.write_spec();
    }

    fn claim_of(&self, pod: &str) -> String {
        metadata_claim(&self.simulation.get("pods", pod).unwrap()).unwrap().name
    }

    fn lose_volume(&self, pod: &str) {
        self.simulation.replace_claim(&self.claim_of(pod));
        self.simulation.delete("pods", pod);
    }

    async fn recreate(&mut self, restore: Restore) -> Result<(), String> {
        self.settle().await?;
        let claims: Vec<String> = self
            .names("pods", "brokers")
            .iter()
            .map(|pod| self.claim_of(pod))
            .collect();
        let resource = self.simulation.get(CLUSTER.0, CLUSTER.1).unwrap();

        self.simulation.delete(CLUSTER.0, CLUSTER.1);
        self.ticks(5).await?;

        if restore != Restore::Nothing {
            for claim in &claims {
                self.simulation.edit(CLAIMS, claim, |claim| restored(claim, restore));
            }
        }
        if restore == Restore::FromSnapshotsInAnotherClass {
            set(
                &mut self.spec,
                "nodePools/1/storage/volumes/0/storageClassName",
                json!("restored"),
            );
        }

        let again =
            json!({"apiVersion": resource["apiVersion"], "kind": resource["kind"], "metadata": {}, "spec": self.spec});
        self.simulation.put(CLUSTER.0, CLUSTER.1, again);
        self.ticks(10).await?;
        if restore == Restore::FromSnapshotsLarger {
            self.edit("nodePools/1/storage/volumes/0/size", json!("4Gi"));
        }
        Ok(())
    }

    /// Changes a user unless it is deleted.
    fn edit_user(&self, name: &str, change: impl FnOnce(&mut Value)) {
        let user = self.simulation.get("kafkausers", name);
        if user.is_some_and(|user| user["metadata"]["deletionTimestamp"].is_null()) {
            self.simulation
                .edit("kafkausers", name, |user| change(&mut user["spec"]));
        }
    }

    fn put_user(&self, name: &str, authentication: &Value) {
        let acls = json!([{"resource": {"type": "Topic", "name": "payments"}, "operations": ["Read"]}]);
        if self.simulation.get("kafkausers", name).is_some() {
            return self.edit_user(name, |spec| spec["acls"] = acls);
        }

        let spec = json!({"cluster": "orders", "authentication": authentication, "acls": acls});
        self.simulation.put("kafkausers", name, resource_of("KafkaUser", &spec));
    }

    pub fn resource(&mut self, event: &ResourceEvent) {
        match *event {
            ResourceEvent::PutUser(name) => {
                self.put_user(
                    name,
                    &json!({"type": if name == MTLS_USER { "Mtls" } else { "ScramSha512" }}),
                );
            }
            ResourceEvent::PutTwin(kind) => self.put_user("twin", &json!({"type": kind, "principalName": SCRAM_USER})),
            ResourceEvent::DeleteUser(name) => self.simulation.delete("kafkausers", name),
            ResourceEvent::Rotate(name) => {
                let request = self.unique();
                let rotation = json!({
                    "request": request.to_string(), "overlap": "10s", "keepMechanism": request.is_multiple_of(2),
                });
                self.edit_user(name, |spec| {
                    spec["authentication"]["rotation"] = rotation;
                    if name == SCRAM_USER {
                        spec["authentication"]["bothMechanisms"] = request.is_multiple_of(3).into();
                    }
                });
            }
            ResourceEvent::InvalidUser(name) => {
                self.edit_user(name, |spec| spec["acls"][0]["hosts"] = json!(["10.0.0.0/8"]));
            }
            ResourceEvent::ChooseListener => self.edit_user(MTLS_USER, |spec| spec["listener"] = json!("mtls")),
            ResourceEvent::LoseSecret(name) => {
                self.restart_operator();
                self.simulation.delete("secrets", &format!("{name}-kafka-credentials"));
            }
            ResourceEvent::PutTopic { retention } => {
                let config = json!({"retention.ms": retention * 1_000_000});
                let spec = json!({"cluster": "orders", "partitions": 2, "deletionPolicy": "Delete", "config": config});
                self.simulation.kafka.state().may_go.insert("events".into());
                if self.simulation.get("kafkatopics", "events").is_some() {
                    self.simulation
                        .edit("kafkatopics", "events", |topic| topic["spec"] = spec);
                } else {
                    self.simulation
                        .put("kafkatopics", "events", resource_of("KafkaTopic", &spec));
                }
            }
            ResourceEvent::DeleteTopic => self.simulation.delete("kafkatopics", "events"),
        }
    }

    fn restart_operator(&mut self) {
        self.simulation.kill();
        self.checker().operator_restarted(&self.simulation);
    }

    fn delete_object(&self, number: usize) {
        let mut all = self.simulation.children();
        all.retain(|(_, name)| !PRECIOUS.contains(&name.as_str()));
        all.extend(
            self.names("statefulsets", "")
                .into_iter()
                .map(|name| ("statefulsets".into(), name)),
        );

        if let Some((plural, name)) = pick(all, number) {
            self.simulation.delete(&plural, &name);
        }
        self.checker().disturbed();
    }

    fn delete_one(&self, plural: &str, part: &str, number: usize) {
        if let Some(name) = pick(self.names(plural, part), number) {
            self.simulation.delete(plural, &name);
        }
    }

    fn crash(&self, part: &str, number: usize) {
        let runs = |pod: &String| {
            self.simulation.get("pods", pod).unwrap()["status"]["containerStatuses"][0]["state"]["running"].is_object()
        };

        if let Some(pod) = pick(self.names("pods", part), number).filter(runs) {
            self.simulation.end_process(&pod);
        }
    }

    pub async fn trouble(&mut self, trouble: &Trouble) -> Result<(), String> {
        let api = Arc::clone(&self.simulation.api);
        let kafka = Arc::clone(&self.simulation.kafka);

        match *trouble {
            Trouble::RestartOperator => self.restart_operator(),
            Trouble::AtWrite(ahead, fault) => self.simulation.arm_fault((self.simulation.writes() + ahead, fault)),
            Trouble::At(write, fault) => kafka.gate.arm_at(write, fault),
            Trouble::DeletePod(number) => self.delete_one("pods", "", number),
            Trouble::DeleteBrokerPod(number) => self.delete_one("pods", "brokers", number),
            Trouble::DeleteBrokerSet(number) => self.delete_one("statefulsets", "brokers", number),
            Trouble::CrashBroker(number) => self.crash("brokers", number),
            Trouble::Crash(number) => self.crash("", number),
            Trouble::DeleteObject(number) => self.delete_object(number),
            Trouble::DeleteObjectWithoutOperator(number) => {
                self.restart_operator();
                self.delete_object(number);
                for _ in 0..3 {
                    self.simulation.tick_without_operator();
                }
            }
            Trouble::DeleteRecordOfUsers => self.simulation.delete("configmaps", RECORD_OF_USERS),
            Trouble::Deny(number) => {
                if let Some((plural, name)) = pick(self.simulation.children(), number) {
                    self.simulation.deny(&plural, &name, true);
                }
            }
            Trouble::DenyBrokerEvictions => {
                for pod in self.names("pods", "brokers") {
                    self.simulation.deny("pods", &pod, true);
                }
            }
            Trouble::DenyNewPods => api.state().no_more_pods = Some("exceeded quota: pods".into()),
            Trouble::Overload => {
                api.state().unlisted = Some("pods");
                self.ticks(4).await?;
                api.state().unlisted = None;
            }
            Trouble::KafkaUnreachable => kafka.state().cut_off = true,
            Trouble::SilentWatches => self.simulation.is_deaf = true,
            Trouble::DeadWorkerNode(id) => kafka.state().dead = [id].into(),
            Trouble::Lag => kafka.state().lagging = (101..104).collect(),
            Trouble::Grey(failure) => kafka.state().set_grey_failure(Some(failure)),
            Trouble::End => self.end_troubles(),
        }
        Ok(())
    }
}

fn pick<T>(mut all: Vec<T>, number: usize) -> Option<T> {
    Some(all.swap_remove(number.checked_rem(all.len())?))
}

pub fn set(spec: &mut Value, path: &str, value: Value) {
    let field = path.split('/').fold(spec, |parent, name| match name.parse::<usize>() {
        Ok(index) => &mut parent[index],
        Err(_) => &mut parent[name],
    });
    *field = value;
}

fn resource_of(kind: &str, spec: &Value) -> Value {
    json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": kind, "metadata": {}, "spec": spec})
}

/// A PVC as it is after a restore from a snapshot, until a pod uses it.
fn restored(claim: &mut Value, restore: Restore) {
    claim["metadata"]["annotations"] = json!({});
    let spec = &mut claim["spec"];
    spec.as_object_mut().unwrap().remove("volumeName");
    spec["dataSource"] = json!({"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": "last-night"});
    match restore {
        Restore::FromSnapshotsLarger => spec["resources"]["requests"]["storage"] = json!("4Gi"),
        Restore::FromSnapshotsInAnotherClass => spec["storageClassName"] = json!("restored"),
        Restore::Nothing | Restore::FromSnapshots => {}
    }
}
