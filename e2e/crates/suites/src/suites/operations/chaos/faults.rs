//! Carries out the events of a history, and ends the faults that last.

use super::history::Event;
use super::on_call;
use anyhow::{Context as _, Result};
use e2e_harness::ledger::Ledger;
use e2e_harness::setups::bounded_cluster::{BROKERS, BoundedCluster, NAMESPACE, pod};
use e2e_harness::setups::power_loss::{self, CONTROLLER};
use e2e_harness::{Processes, install};
use serde_json::json;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Roles {
    Separate,
    Both,
}

impl Roles {
    /// Position in `nodePools`.
    const fn broker_pool(self) -> usize {
        match self {
            Self::Separate => 1,
            Self::Both => 0,
        }
    }
}

pub struct Faults<'c, 'a> {
    cluster: &'c BoundedCluster<'a>,
    roles: Roles,
    ledger: &'c Ledger<'a>,
    frozen: Vec<Processes<'a>>,
    /// Files that fill volumes.
    ballast: Vec<String>,
}

impl<'c, 'a> Faults<'c, 'a> {
    pub fn new(cluster: &'c BoundedCluster<'a>, roles: Roles, ledger: &'c Ledger<'a>) -> Self {
        Self {
            cluster,
            roles,
            ledger,
            frozen: Vec::new(),
            ballast: Vec::new(),
        }
    }

    pub fn inject(&mut self, event: Event) -> Result<()> {
        let cluster = self.cluster;
        let context = cluster.context;
        let pool = self.roles.broker_pool();

        match event {
            // A quorum needs an odd number of voters.
            Event::ToggleScaleOut if self.roles == Roles::Both => cluster.request("rebalance"),
            Event::ToggleScaleOut => {
                let is_scaled = cluster.field("pk/orders", ".spec.nodePools[1].replicas")? == "4";
                cluster.edit(&json!({"nodePools/1/replicas": if is_scaled { 3 } else { 4 }}))?;
                cluster.request("rebalance")
            }
            Event::ToggleMemory => {
                let memory = cluster.field("pk/orders", &format!(".spec.nodePools[{pool}].resources.limits.memory"))?;
                let next = if memory == "3Gi" { "2900Mi" } else { "3Gi" };
                cluster.edit(&json!({format!("nodePools/{pool}/resources/limits/memory"): next}))
            }
            Event::ToggleCapacity => {
                let is_on = cluster.field("pk/orders", ".spec.capacity.protectDisks")? != "false";
                set_capacity(cluster, self.roles, !is_on)
            }
            Event::NearlyFillAllBrokers { free_permille } => {
                for broker in BROKERS {
                    self.ballast.push(cluster.leave_free(broker, 0, free_permille)?);
                }
                Ok(())
            }
            Event::PowerCut { seed, dead } => self.cut_power(seed, dead),
            Event::Kill(broker) => cluster.process(broker)?.kill(),
            Event::KillAllBrokers => {
                let mut running: Vec<Processes<'_>> =
                    BROKERS.iter().flat_map(|broker| cluster.process(*broker)).collect();
                running.iter_mut().try_for_each(Processes::kill)
            }
            Event::KillController if self.roles == Roles::Both => cluster.process(100)?.kill(),
            Event::KillController => Processes::of(context, NAMESPACE, &[CONTROLLER])?.kill(),
            Event::KillOperator => {
                let pods = install::pods(context)?;
                let operator = pods.first().context("the operator has a pod")?;
                Processes::of_operator(context, install::NAMESPACE, &operator.metadata.name)?.kill()
            }
            Event::Freeze(broker) => {
                let mut process = cluster.process(broker)?;
                process.stop()?;
                self.frozen.push(process);
                Ok(())
            }
            Event::Drain(broker) => self.evict(&pod(broker)),
            Event::LoseVolume { broker, volume } => cluster.lose_volumes(broker, &[volume]),
            Event::FillVolume { broker, volume } => {
                let file = format!("{}/ballast", cluster.volume_path(broker, volume)?);
                context.sh(&format!("head -c 1G /dev/zero >>'{file}' 2>/dev/null || true"))?;
                self.ballast.push(file);
                Ok(())
            }
            Event::EndFaults => self.end(),
        }
    }

    /// All replicas must be in sync first, or the one that keeps its end might lack acknowledged records.
    fn cut_power(&mut self, seed: u8, dead: Option<i32>) -> Result<()> {
        let cluster = self.cluster;
        self.end()?;
        on_call::repair(cluster)?;
        cluster.throttle("2Mi")?;

        let count: i32 = cluster
            .field(
                "pk/orders",
                &format!(".spec.nodePools[{}].replicas", self.roles.broker_pool()),
            )?
            .parse()?;
        let returning: Vec<i32> = (100..100 + count).filter(|broker| Some(*broker) != dead).collect();
        let mut pods: Vec<String> = returning.iter().copied().map(pod).collect();
        if self.roles == Roles::Separate {
            pods.push(CONTROLLER.to_owned());
        }

        let _stopped = power_loss::stop(cluster, &pods)?;
        if let Some(broker) = dead {
            self.inject(Event::Freeze(broker))?;
        }
        power_loss::lose_unflushed_ends(cluster, self.ledger, &returning, seed)?;
        power_loss::reboot(cluster, &pods)
    }

    fn evict(&self, pod: &str) -> Result<()> {
        let eviction = json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}});
        let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{pod}/eviction");
        self.cluster
            .context
            .sh(&format!(
                "echo '{eviction}' | kubectl create --request-timeout=5s --raw {path} -f -"
            ))
            .map(drop)
    }

    pub fn end(&mut self) -> Result<()> {
        self.frozen.clear();
        for file in self.ballast.drain(..) {
            self.cluster.context.sh(&format!("rm -f '{file}'"))?;
        }
        Ok(())
    }
}

pub fn set_capacity(cluster: &BoundedCluster<'_>, roles: Roles, is_on: bool) -> Result<()> {
    let max_size = format!("nodePools/{}/storage/volumes/0/maxSize", roles.broker_pool());
    cluster.edit(&json!({
        "capacity": {"protectDisks": is_on, "rebalance": if is_on { "Continuous" } else { "OnRequest" }},
        max_size: if is_on { "1536Mi" } else { "1Gi" },
    }))
}
