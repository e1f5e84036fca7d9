//! Carries out the steps of a history in the simulation, and applies the rules to what follows.

use super::admission::allows_deletion;
use super::dice::Dice;
use super::edits::changed;
use super::effects::{COMMON_TOPICS, Observer};
use super::rules::grants::{self, Creators};
use super::rules::keeps::Keeps;
use super::rules::survives::Holdings;
use super::rules::{Violation, sends, tells};
use super::schemas::admitted;
use super::specs::{Specs, Verdict};
use super::steps::{Event, Resource, Step, hibernation};
use crate::tests::simulation::kafka::brokers;
use crate::tests::simulation::{Actor, Fault, Simulation};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

/// The operator compares users and topics with Kafka once a minute.
const ROUND_SECONDS: i64 = 61;
const TICKS_IN_ROUND: usize = 6;
/// The operator is idle after this many rounds without a write.
const QUIET_ROUNDS: usize = 2;
const MAX_ROUNDS: usize = 25;

pub struct World {
    pub simulation: Simulation,
    pub specs: Specs,
    /// What has happened, as the manifests and commands of a person.
    pub story: Vec<String>,
    observer: Arc<Mutex<Observer>>,
    keeps: Keeps,
    creators: Creators,
    /// Kafka ran and the operator was idle at the end of the last step.
    is_settled: bool,
    has_topics: bool,
}

impl World {
    pub fn new() -> Self {
        let simulation = Simulation::new(None);
        simulation.api.state().signing_keys = vec!["key"];
        simulation.api.state().assigns_addresses = true;
        simulation.kafka.state().replication.has_both_roles = true;

        let observer = Arc::<Mutex<Observer>>::default();
        let shared = Arc::clone(&observer);
        let kafka = Arc::downgrade(&simulation.kafka);
        simulation.kafka.gate.observe(move || {
            let kafka = kafka.upgrade().unwrap();
            shared.lock().unwrap().observe(&kafka.api.state(), &kafka.state());
        });

        Self {
            simulation,
            specs: Specs::default(),
            story: Vec::new(),
            observer,
            keeps: Keeps::default(),
            creators: Creators::default(),
            is_settled: false,
            has_topics: false,
        }
    }

    pub fn stored(&self, resource: &Resource) -> Option<Value> {
        self.simulation.api.state().get(&resource.key()).cloned()
    }

    pub fn is_hibernated(&self) -> bool {
        let cluster = self.stored(&Resource::cluster());
        cluster.is_some_and(|cluster| cluster["spec"]["maintenance"]["hibernated"] == true)
    }

    pub async fn take(&mut self, step: &Step) -> Result<(), Violation> {
        Box::pin(self.happen(&step.event)).await?;

        let Some(ticks) = step.ticks else {
            return self.settle().await;
        };
        self.story.push(format!("# only {ticks} ticks pass"));
        self.is_settled = false;
        self.ticks(ticks).await;
        Ok(())
    }

    /// Whatever was left for later must be done once the cluster runs again.
    pub async fn end(&mut self) -> Result<(), Violation> {
        if self.is_hibernated() || self.stored(&Resource::cluster()).is_none() {
            Box::pin(self.happen(&hibernation(false))).await?;
        } else if self.is_settled {
            return Ok(());
        }
        self.settle().await
    }

    async fn happen(&mut self, event: &Event) -> Result<(), Violation> {
        match event {
            Event::Create { resource, spec } => assert!(self.apply(resource, spec.clone(), false), "{resource:?}"),
            Event::Edit {
                resource,
                changes,
                reverts,
            } => {
                let manifest = self.specs.manifest(resource, *reverts);
                if let Some(edited) = manifest.and_then(|manifest| changed(&manifest, changes)) {
                    self.apply(resource, edited, false);
                }
            }
            Event::Delete { resource, is_forced } => self.delete(resource, *is_forced).await,
            Event::DeleteObjects {
                plurals,
                percent,
                seed,
                is_operator_down,
            } => {
                let mut dice = Dice::new(*seed);
                Box::pin(self.delete_objects(plurals, || dice.chance(*percent), *is_operator_down)).await?;
            }
            Event::RestoreFromGit => self.restore_from_git(),
            Event::CreateTopic(name) => self.create_topic(name),
            Event::KillOperator(write) => {
                self.story
                    .push(format!("# the operator is killed at its write {write} from now"));
                self.simulation
                    .arm_fault((self.simulation.writes() + write, Fault::KillUnanswered));
            }
        }
        Ok(())
    }

    /// Returns whether the API server has accepted the manifest.
    fn apply(&mut self, resource: &Resource, written: Value, is_restored: bool) -> bool {
        let before = self.stored(resource);
        // Otherwise a rule that the library can't evaluate would keep all edits from the operator.
        let fits_itself = |stored: &Value| admitted(&resource.kind, &stored["spec"], Some(stored)).is_some();
        assert!(before.as_ref().is_none_or(fits_itself), "{before:?}");

        let is_being_deleted = before
            .as_ref()
            .is_some_and(|before| before["metadata"]["deletionTimestamp"].is_string());
        if is_being_deleted {
            return false;
        }
        let Some(spec) = admitted(&resource.kind, &written, before.as_ref()) else {
            return false;
        };

        let key = resource.key();
        self.story.push(format!(
            "---\napiVersion: productionkafka.dev/v1alpha1\nkind: {}\nmetadata: {{name: {}, namespace: {}}}\nspec: {written}",
            resource.kind, key.name, key.namespace
        ));
        self.simulation.put_spec(&resource.kind, &resource.name, &spec);
        let stored = self.stored(resource).unwrap();
        self.specs.note_applied(resource, written, &stored, is_restored);
        true
    }

    /// Returns whether the admission policies have allowed it.
    fn request_deletion(&mut self, resource: &Resource) -> bool {
        let key = resource.key();
        let object = self.stored(resource);
        if !object.is_some_and(|object| allows_deletion(&key, &object)) {
            return false;
        }

        self.story
            .push(format!("# kubectl -n {} delete {key} --wait=false", key.namespace));
        self.specs.last_mut(resource).unwrap().is_deleted = true;
        self.simulation.delete(&key.plural, &resource.name);
        true
    }

    async fn delete(&mut self, resource: &Resource, is_forced: bool) {
        if !self.request_deletion(resource) || !is_forced {
            return;
        }

        self.ticks(2 * TICKS_IN_ROUND).await;
        if self.stored(resource).is_some() {
            self.story.push("# its finalizers are removed by hand".to_owned());
            self.remove_finalizers(resource);
        }
    }

    fn remove_finalizers(&self, resource: &Resource) {
        self.simulation.edit(&resource.key().plural, &resource.name, |object| {
            object["metadata"]["finalizers"] = json!([]);
        });
    }

    /// Only a cluster that runs with a valid manifest can be expected to start again.
    async fn delete_objects(
        &mut self,
        plurals: &[&str],
        mut is_chosen: impl FnMut() -> bool,
        is_operator_down: bool,
    ) -> Result<(), Violation> {
        let cluster = Resource::cluster();
        if !self.is_settled || self.specs.last(&cluster).unwrap().verdict() != Verdict::InForce {
            return Ok(());
        }
        let holdings = Holdings::of(&self.simulation);

        for plural in plurals {
            let mut objects = self.simulation.api.state().list(plural);
            objects.retain(|(key, object)| key.namespace == "kafka" && is_chosen() && allows_deletion(key, object));

            for (key, _) in objects {
                if key == cluster.key() {
                    self.request_deletion(&cluster);
                } else {
                    self.story.push(format!("# kubectl -n kafka delete {key}"));
                    self.simulation.api.state().delete(Actor::Other, &key);
                }
            }
        }

        if is_operator_down {
            self.story.push("# the operator restarts".to_owned());
            self.simulation.work_without_operator(TICKS_IN_ROUND);
        }
        self.ticks(TICKS_IN_ROUND).await;
        self.apply(&cluster, self.specs.manifest(&cluster, false).unwrap(), false);
        self.settle().await?;
        holdings.check(&self.simulation)
    }

    fn restore_from_git(&mut self) {
        self.story
            .push("# while the operator is down, all resources vanish, and are restored from Git".to_owned());
        self.simulation.kill();

        for resource in self.specs.resources() {
            if self.stored(&resource).is_none() || self.specs.last(&resource).unwrap().is_deleted {
                continue;
            }
            self.remove_finalizers(&resource);
            self.simulation.delete(&resource.key().plural, &resource.name);
            assert!(self.apply(&resource, self.specs.manifest(&resource, false).unwrap(), true));
        }
    }

    fn create_topic(&mut self, name: &'static str) {
        let mut kafka = self.simulation.kafka.state();
        if !self.is_settled || kafka.topics.contains_key(name) {
            return;
        }

        self.story.push(format!("# an application creates the topic {name}"));
        let replicas = kafka.registered.iter().copied().take(3).collect();
        kafka.put_topic(name, vec![replicas], BTreeMap::new());
        drop(kafka);
        // Elects the leader of the new partition.
        brokers::update(&self.simulation.kafka);
        self.creators.note(name, &self.specs);
    }

    async fn ticks(&mut self, count: usize) {
        for _ in 0..count {
            self.simulation.tick().await;

            let api = self.simulation.api.state();
            self.specs.read_verdicts(&api);
            self.observer
                .lock()
                .unwrap()
                .observe(&api, &self.simulation.kafka.state());
        }
    }

    /// Waits until the operator is idle, and judges what has happened since the last time.
    async fn settle(&mut self) -> Result<(), Violation> {
        let mut quiet_rounds = 0;
        for _ in 0..MAX_ROUNDS {
            let writes = self.simulation.writes();
            self.ticks(TICKS_IN_ROUND).await;

            quiet_rounds = if self.simulation.writes() == writes {
                quiet_rounds + 1
            } else {
                0
            };
            if quiet_rounds == QUIET_ROUNDS {
                break;
            }
            Simulation::pass_time(ROUND_SECONDS);
        }
        self.is_settled = quiet_rounds == QUIET_ROUNDS && self.kafka_runs();
        self.judge()?;

        if self.is_settled && !std::mem::replace(&mut self.has_topics, true) {
            for name in COMMON_TOPICS {
                self.create_topic(name);
            }
        }
        Ok(())
    }

    fn kafka_runs(&self) -> bool {
        let cluster = self.stored(&Resource::cluster()).unwrap_or_default();
        let pods = self.simulation.api.state().list("pods");
        let is_ready = |pod: &Value| pod["status"]["conditions"][0]["status"] == "True";

        super::specs::condition(&cluster, "QuorumHealthy")["status"] == "True"
            && !pods.is_empty()
            && pods.iter().all(|(_, pod)| is_ready(pod))
    }

    /// The states are judged afterwards, because the operator may act on a spec before its status says that it's valid.
    fn judge(&mut self) -> Result<(), Violation> {
        let states = std::mem::take(&mut self.observer.lock().unwrap().states);
        for effects in &states {
            self.keeps.check(effects, &self.specs)?;
            grants::check(effects, &self.specs, &self.creators)?;
            sends::check(effects, &self.specs)?;
        }
        if !self.is_settled {
            return Ok(());
        }

        self.specs.retire(&self.simulation.api.state());
        let last = states.last().unwrap();
        grants::check(last, &self.specs, &self.creators)?;
        sends::check(last, &self.specs)?;
        tells::check(&self.simulation, last, &self.specs)
    }
}
