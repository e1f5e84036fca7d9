//! A Kubernetes node dies and stays dead, and the runbook brings its Kafka node back elsewhere.

use super::commands::{NAMESPACE, RECORDS, TOPIC, run};
use super::repairs::wait_in_sync;
use anyhow::{Context as _, Result, ensure};
use e2e_harness::say;
use e2e_harness::setups::sick_broker::fixture::Fixture;
use e2e_harness::setups::three_nodes::{self, BROKERS};
use e2e_harness::tools::machine::Machine;
use e2e_harness::witness::Outcome;
use jiff::Timestamp;
use std::time::Duration;

pub fn replace(fixture: &Fixture<'_>) -> Result<()> {
    let death = Death::cause(fixture)?;
    let replace = format!("replace orders --node {} --yes", death.node);
    run(fixture, &replace, 0, &["deleted PVC", "by force"])?;
    death.ensure_node_is_back(fixture, Volumes::New)
}

/// Only a network disk can do that. Afterwards, each Kubernetes node has one Kafka node again.
pub fn move_with_disk(fixture: &Fixture<'_>) -> Result<()> {
    let death = Death::cause(fixture)?;
    let pod = three_nodes::pod(death.node);
    death.machine.declare_off()?;
    death.ensure_node_is_back(fixture, Volumes::Same)?;

    fixture.kubectl(&["wait", "nodes", "--all", "--for=condition=Ready", "--timeout=2m"])?;
    fixture.kubectl(&["delete", "pod", &pod]).map(drop)
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Volumes {
    Same,
    New,
}

struct Death<'a> {
    machine: Machine<'a>,
    /// The Kafka node that ran there.
    node: i32,
    volume: String,
    begun: Timestamp,
}

impl<'a> Death<'a> {
    /// Switches a Kubernetes node off, and waits until the status advises `replace`.
    fn cause(fixture: &Fixture<'a>) -> Result<Self> {
        // Only the witness and the operator may keep a Kubernetes node from being chosen.
        fixture.kubectl(&[
            "delete",
            "pod",
            "admin",
            "--force",
            "--grace-period=0",
            "--ignore-not-found",
        ])?;
        fixture.client()?.wait_until_working()?;
        wait_in_sync(fixture)?;

        let mut machine = Machine::pick(fixture.context, NAMESPACE)?;
        let pods = machine.kafka_pods()?;
        let node = BROKERS.into_iter().find(|id| pods.contains(&three_nodes::pod(*id)));
        let node = node.context("a Kafka node on that machine")?;
        let volume = volume_of(fixture, node)?;

        let begun = Timestamp::now();
        machine.stop()?;
        let replace = format!("replace orders -n {NAMESPACE} --node {node}");
        fixture.wait_for("the status advises the command", Duration::from_mins(4), |resource| {
            resource.status.has_node_message(&replace)
        })?;

        Ok(Self {
            machine,
            node,
            volume,
            begun,
        })
    }

    /// Checks that the Kafka node runs elsewhere and no record is lost, and switches the Kubernetes node on again.
    fn ensure_node_is_back(mut self, fixture: &Fixture<'_>, expected: Volumes) -> Result<()> {
        let typed = Timestamp::now();
        wait_in_sync(fixture)?;
        say(&format!(
            "in sync after {} s",
            Timestamp::now().duration_since(typed).as_secs()
        ));

        let host = fixture.pod(self.node)?.spec.node_name;
        ensure!(host.as_ref() != Some(&self.machine.name), "the pod hasn't moved");
        let volumes = if volume_of(fixture, self.node)? == self.volume {
            Volumes::Same
        } else {
            Volumes::New
        };
        ensure!(volumes == expected, "the node's volumes are {volumes:?}");

        let consume = format!("topic consume orders {TOPIC} --offset start -o json");
        let records = fixture.plugin.expect(&consume, 0, &[])?;
        ensure!(
            records.lines().count() == usize::try_from(RECORDS)?,
            "{TOPIC} has lost records"
        );
        let has_lost = fixture.client()?.outcomes_since(self.begun)?.contains(&Outcome::Lost);
        ensure!(!has_lost, "the witness has lost an acknowledged record");

        self.machine.start()
    }
}

fn volume_of(fixture: &Fixture<'_>, node: i32) -> Result<String> {
    let claim = fixture.metadata_claim(&three_nodes::pod(node))?;
    fixture.field(&format!("pvc/{claim}"), ".spec.volumeName")
}
