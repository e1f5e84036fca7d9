//! The end of a history: the faults end, people correct their mistakes and do what the status asks for, and the cluster
//! must settle.

use super::events::ResourceEvent;
use super::world::{MTLS_USER, SCRAM_USER, World};
use crate::cli::plan::report::text;
use crate::tests::simulation::{CLUSTER, Simulation};
use productionkafka_decisions::model::principals::ANONYMOUS;
use serde_json::{Value, json};

/// Seconds. Slightly more than the longest delay before a rejected object is tried again.
const LONGEST_RETRY: i64 = 70;
/// Ticks without a write after which the clock jumps ahead, or a ready cluster counts as settled.
const QUIET_TICKS: usize = 5;
/// Jumps after which the cluster counts as stuck. Together they are longer than any wait of the operator.
const MAX_CLOCK_JUMPS: usize = 25;

impl World {
    pub fn end_troubles(&mut self) {
        self.simulation.is_deaf = false;

        let mut kafka = self.simulation.kafka.state();
        kafka.cut_off = false;
        kafka.set_grey_failure(None);
        kafka.dead.clear();
        kafka.lagging.clear();
        kafka.copies_stall = false;
        kafka.replication.ballast.clear();
        kafka.bucket.end_faults();
        drop(kafka);

        let mut api = self.simulation.api.state();
        api.no_more_pods = None;
        if !std::mem::take(&mut api.denied).is_empty() {
            Simulation::pass_time(LONGEST_RETRY);
        }
    }

    pub async fn end(&mut self) -> Result<(), String> {
        super::certificates::renew(self);
        self.settle().await?;

        for attempt in 0.. {
            let load = &self.simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["brokerLoad"];
            if load.is_null() {
                break;
            } else if attempt == MAX_CLOCK_JUMPS {
                return Err(format!("the status keeps a load that has ended: {load}"));
            }
            Simulation::pass_time(LONGEST_RETRY);
            self.ticks(1).await?;
        }

        for attempt in 0.. {
            match super::tiered_storage::check(&self.simulation) {
                Ok(()) => break,
                Err(problem) if attempt == MAX_CLOCK_JUMPS => return Err(problem),
                Err(_) => Simulation::pass_time(LONGEST_RETRY),
            }
            self.ticks(3).await?;
        }

        // A ready cluster may still report a new topic, or reload a certificate.
        for ticks in [3, 10, 10, 10, 10, 10] {
            let writes = self.simulation.writes();
            Simulation::pass_time(LONGEST_RETRY);
            self.ticks(ticks).await?;
            if writes == self.simulation.writes() {
                break;
            }
        }

        self.until("teams never settle", |world| {
            super::teams::check(&world.simulation).is_ok()
        })
        .await
        .or_else(|_| super::teams::check(&self.simulation))?;
        self.until("backups never settle", |world| {
            super::backup::check(&world.simulation).is_ok()
        })
        .await
        .or_else(|_| super::backup::check(&self.simulation))?;

        self.simulation
            .stay_quiet()
            .await
            .map_err(|writes| format!("not idle: {writes}"))?;

        let plan = self.simulation.plan(self.simulation.file()).await;
        if !plan.objects.is_empty() {
            return Err(format!("the operator is idle, but plan prints {}", text(&plan)));
        }

        let has_anonymous_acls = self
            .simulation
            .kafka
            .state()
            .acls
            .iter()
            .any(|acl| acl.principal == ANONYMOUS);
        if has_anonymous_acls == self.spec["security"]["authorization"]["anonymous"].is_null() {
            return Err("the ACLs of clients without a login don't follow the spec".into());
        }

        super::connect::check(&self.simulation)?;
        super::capacity::check(&self.simulation)?;
        self.checker().at_the_end(&self.simulation)
    }

    /// Ends all faults, corrects all mistakes, and waits until everything is ready.
    pub async fn settle(&mut self) -> Result<(), String> {
        self.end_troubles();
        self.write_spec();
        self.simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            let annotations = cluster["metadata"]
                .get_mut("annotations")
                .and_then(Value::as_object_mut);
            if let Some(annotations) = annotations {
                annotations.retain(|_, text| text != "now");
            }
        });

        self.recover_quorum().await?;
        if self.spec["maintenance"]["hibernated"] == true {
            self.until("never hibernates", |world| {
                world.is_hibernated() || world.is_short_of_volumes()
            })
            .await?;
        }

        self.edit("maintenance", json!({"listenerOverlap": "30s"}));
        if self.spec["image"].to_string().contains("no-such") {
            self.set_image("corrected");
        }
        self.resource(&ResourceEvent::DeleteUser("twin"));
        super::connect::correct(&self.simulation);

        self.until("never settles", Self::is_settled).await
    }

    fn is_short_of_volumes(&self) -> bool {
        self.simulation.condition(CLUSTER.0, CLUSTER.1, "Ready")["reason"] == "VolumesLost"
    }

    async fn recover_quorum(&mut self) -> Result<(), String> {
        let Some(id) = self.survivor else {
            return Ok(());
        };
        let is_recovered = self
            .simulation
            .kafka
            .state()
            .votes
            .iter()
            .any(|vote| vote.starts_with('='));
        if is_recovered {
            return Ok(());
        }

        let survivors = |world: &Self| {
            world.status()["quorum"]["survivors"]
                .as_array()
                .cloned()
                .unwrap_or_default()
        };
        self.until("no survivors in the status", |world| survivors(world).len() == 3)
            .await?;

        let survivor = survivors(self)
            .into_iter()
            .find(|survivor| survivor["id"] == id)
            .unwrap();
        self.annotate(
            "recover-quorum",
            &format!(
                "controller={id} epoch={} offset={}",
                survivor["epoch"], survivor["logEndOffset"]
            ),
        );

        self.until("the quorum isn't recovered", |world| {
            world.simulation.kafka.quorum().1.is_some()
        })
        .await
    }

    pub fn status(&self) -> Value {
        self.simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"].clone()
    }

    /// Whether every resource is ready. People look after the users meanwhile.
    fn is_settled(&mut self) -> bool {
        super::records::repair(&self.simulation);
        for name in [SCRAM_USER, MTLS_USER] {
            self.resource(&ResourceEvent::PutUser(name));
            let ready = self.simulation.condition("kafkausers", name, "Ready");
            if ready["reason"] == "PasswordUnknown" {
                self.resource(&ResourceEvent::Rotate(name));
            }
        }

        let certificates = self.simulation.condition(CLUSTER.0, CLUSTER.1, "CertificatesValid");
        let is_replacing_ca = certificates["message"].to_string().contains("is being replaced");
        self.status()["nextAction"] == "nothing to do" && self.unready().is_none() && !is_replacing_ca
    }

    fn unready(&self) -> Option<String> {
        let state = self.simulation.api.state();
        let mut all = [
            CLUSTER.0,
            "kafkausers",
            "kafkatopics",
            "kafkaconnects",
            "kafkaconnectors",
        ]
        .into_iter()
        .flat_map(|plural| state.of_kind(plural));
        all.find_map(|(key, resource)| {
            let mut conditions = resource["status"]["conditions"].as_array().into_iter().flatten();
            let ready = conditions
                .find(|condition| condition["type"] == "Ready")
                .unwrap_or(&Value::Null);
            let is_ready = (ready["status"] == "True" || ready["reason"] == "NotAllowed")
                && ready["observedGeneration"] == resource["metadata"]["generation"];
            (!is_ready || !resource["status"]["rotation"].is_null())
                .then(|| format!("{key}: {} {}", ready["reason"], ready["message"]))
        })
    }

    /// Ticks until `is_done` holds while the operator writes nothing.
    pub async fn until(&mut self, invariant: &str, is_done: impl Fn(&mut Self) -> bool) -> Result<(), String> {
        let mut jumps = 0;
        for _ in 0..200 {
            let writes = self.simulation.writes();
            self.ticks(QUIET_TICKS).await?;
            let is_done = is_done(self);
            if writes != self.simulation.writes() {
                continue;
            }

            // What is due within the next half minute has happened after the first jump.
            if is_done && jumps > 0 {
                return Ok(());
            }
            if jumps == MAX_CLOCK_JUMPS {
                break;
            }
            jumps += 1;
            Simulation::pass_time(LONGEST_RETRY);
        }

        let last = self
            .simulation
            .trace()
            .split_off(self.simulation.writes().saturating_sub(3));
        Err(format!(
            "{invariant}: {}; {:?}; last writes {last:?}",
            self.status()["nextAction"],
            self.unready()
        ))
    }
}
