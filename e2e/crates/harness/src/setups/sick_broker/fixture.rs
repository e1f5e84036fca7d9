//! The cluster, and the steps before, during and after each fault.

use super::observation::{self, ALERT_SECONDS, Observation, Subject};
use crate::objects::Pod;
use crate::setups::three_nodes::{self, BROKERS, LISTENER, ThreeNodes};
use crate::witness::{Client, Health, Outcome, View, Witness};
use crate::{Context, say};
use anyhow::{Context as _, Result, bail, ensure};
use jiff::{SignedDuration, Timestamp};
use serde_json::json;
use std::collections::BTreeSet;
use std::ops::Deref;
use std::thread::sleep;
use std::time::Duration;

pub const TIMEOUT: Duration = Duration::from_mins(2);

/// Each volume of this StorageClass is a file system of its own, so a fault of one leaves all others alone.
const CLASS: &str = "ext4";

/// The probe is patient with a process that is younger than this.
const NEW_PROCESS: SignedDuration = SignedDuration::from_secs(45);

/// Time for the probe's first result, once the witness works.
const FIRST_RESULT: Duration = Duration::from_secs(30);

/// It also has all fields and methods of [`ThreeNodes`].
pub struct Fixture<'a>(ThreeNodes<'a>);

impl<'a> Deref for Fixture<'a> {
    type Target = ThreeNodes<'a>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<'a> Fixture<'a> {
    pub fn start(context: &'a Context, namespace: &'a str, witness: &Witness<'a>) -> Result<Self> {
        Self::start_with_class(context, namespace, witness, CLASS)
    }

    pub fn start_with_class(
        context: &'a Context,
        namespace: &'a str,
        witness: &Witness<'a>,
        class: &str,
    ) -> Result<Self> {
        let cluster = three_nodes::start_cluster(context, namespace, Some(class))?;
        let pods = cluster.pods()?.into_iter();
        let machines: BTreeSet<String> = pods.filter_map(|pod| pod.spec.node_name).collect();
        ensure!(machines.len() == BROKERS.len(), "the brokers share {machines:?}");

        let fixture = ThreeNodes::watch(cluster, witness).map(Self)?;

        // Without a probe the tests still run, and show what people see then.
        if let Err(error) = context.wait_until("the probe has checked the listener", FIRST_RESULT, || {
            Ok(fixture
                .status("probe.checkedListeners")?
                .contains(LISTENER)
                .then_some(()))
        }) {
            say(&format!("{error:#}"));
        }
        Ok(fixture)
    }

    pub fn client(&self) -> Result<Client<'a>> {
        self.witness.client(self.namespace)
    }

    pub fn pod(&self, broker: i32) -> Result<Pod> {
        self.context.get(self.namespace, &["pod", &three_nodes::pod(broker)])
    }

    pub fn views_since(&self, since: Timestamp) -> Result<Vec<View>> {
        self.witness.views_since(self.namespace, since)
    }

    /// Waits until nothing is left of earlier faults, and returns the broker for the next one. It leads the witness's
    /// partition, so that the witness feels the fault. It isn't the active controller, whose failure is another case.
    pub fn prepare(&self) -> Result<i32> {
        let controller = self.resource()?.status.active_controller();
        let is_follower = |broker: &i32| Some(i64::from(*broker)) != controller;
        let broker = BROKERS
            .into_iter()
            .rfind(is_follower)
            .context("a broker that isn't the active controller")?;
        self.move_witness_to(broker)?;

        let since = Timestamp::now();
        self.context.wait_until("the cluster is calm", TIMEOUT, || {
            let view = self.healthy_view(since)?;
            ensure!(observation::broker_alerts(&view).next().is_none(), "{view}");

            let is_old = |start: Timestamp| Timestamp::now().duration_since(start) >= NEW_PROCESS;
            let pods = self.pods()?;
            ensure!(
                pods.iter().all(|pod| pod.running_since().is_some_and(is_old)),
                "a process is new"
            );
            Ok(Some(broker))
        })
    }

    fn move_witness_to(&self, leader: i32) -> Result<()> {
        let mut replicas = BROKERS;
        replicas.sort_by_key(|broker| *broker != leader);
        let plan = json!({"version": 1, "partitions": [{"topic": "witness", "partition": 0, "replicas": replicas}]});

        self.context
            .wait_until("the witness's partition has its leader", TIMEOUT, || {
                let described = self.admin.tool("kafka-topics.sh", "--describe --topic witness")?;
                if described.contains(&format!("Leader: {leader}\tReplicas: {leader},")) {
                    return Ok(Some(()));
                }

                self.admin.write("/tmp/plan.json", &plan.to_string())?;
                let reassignment = "--execute --reassignment-json-file /tmp/plan.json";
                self.admin.tool("kafka-reassign-partitions.sh", reassignment)?;
                let election = "--election-type preferred --topic witness --partition 0";
                self.admin.tool("kafka-leader-election.sh", election)?;
                bail!("{described}")
            })
    }

    /// Observes a fault until `is_enough` accepts what people have seen, or an alert would be too late. Prints all that
    /// they have seen.
    pub fn observe(
        &self,
        subject: Subject,
        begun: Timestamp,
        is_enough: impl Fn(&Observation) -> bool,
    ) -> Result<Observation> {
        loop {
            let observation = Observation::new(subject, begun.as_second(), self.views_since(begun)?);
            if is_enough(&observation) || Timestamp::now().duration_since(begun).as_secs() > ALERT_SECONDS {
                for line in observation.lines() {
                    say(&line);
                }
                return Ok(observation);
            }
            sleep(Duration::from_millis(500));
        }
    }

    /// Waits until the cluster is healthy and the witness works, and checks that it has lost no record since `begun`.
    pub fn recover(&self, begun: Timestamp) -> Result<()> {
        let ended = Timestamp::now();
        let client = self.client()?;

        client.wait_until_working()?;
        self.context
            .wait_until("the cluster is Healthy", TIMEOUT, || self.healthy_view(ended).map(Some))?;
        say(&format!(
            "Healthy after {} s; the witness's longest outage was {} s",
            Timestamp::now().duration_since(ended).as_secs(),
            client.longest_outage_since(begun)?
        ));

        let has_lost = client.outcomes_since(begun)?.contains(&Outcome::Lost);
        ensure!(!has_lost, "the witness has lost an acknowledged record");
        Ok(())
    }

    /// The newest view, if it is from after `since` and the cluster is healthy.
    fn healthy_view(&self, since: Timestamp) -> Result<View> {
        let view = self.views_since(since)?.pop().context("the witness has no new view")?;
        ensure!(view.headline.health == Health::Healthy, "{view}");

        let resource = self.resource()?;
        ensure!(resource.is_settled(), "{}", resource.summary());
        Ok(view)
    }
}
