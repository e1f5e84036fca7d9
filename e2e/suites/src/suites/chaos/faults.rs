//! Carries out the events of a history, and ends the faults that last.

use super::history::Event;
use crate::harness::{Processes, install};
use crate::suites::incidents::fixture::{BROKERS, NAMESPACE, TestCluster, pod};
use anyhow::{Context as _, Result};
use serde_json::json;

pub struct Faults<'c, 'a> {
    cluster: &'c TestCluster<'a>,
    frozen: Vec<Processes<'a>>,
    /// Files that fill volumes.
    ballast: Vec<String>,
}

impl<'c, 'a> Faults<'c, 'a> {
    pub fn new(cluster: &'c TestCluster<'a>) -> Self {
        Self {
            cluster,
            frozen: Vec::new(),
            ballast: Vec::new(),
        }
    }

    pub fn inject(&mut self, event: Event) -> Result<()> {
        let cluster = self.cluster;
        let context = cluster.context;
        match event {
            Event::ToggleScaleOut => {
                let is_scaled = cluster.field("pk/orders", ".spec.nodePools[1].replicas")? == "4";
                cluster.edit(&json!({"nodePools/1/replicas": if is_scaled { 3 } else { 4 }}))?;
                cluster.request("rebalance")
            }
            Event::ToggleMemory => {
                let memory = cluster.field("pk/orders", ".spec.nodePools[1].resources.limits.memory")?;
                cluster.edit(
                    &json!({"nodePools/1/resources/limits/memory": if memory == "3Gi" { "2900Mi" } else { "3Gi" }}),
                )
            }
            Event::ToggleCapacity => {
                let is_on = cluster.field("pk/orders", ".spec.capacity.protectDisks")? == "true";
                set_capacity(cluster, !is_on)
            }
            Event::NearlyFillAllBrokers => {
                for broker in BROKERS {
                    self.ballast.push(format!("{}/most", cluster.volume_path(broker, 0)?));
                    let bytes = "$(df -B1 --output=avail,size . | awk 'NR == 2 { printf \"%d\", $1 - $2 / 50 }')";
                    cluster.in_volume(broker, 0, &format!("rm -f most; fallocate -l {bytes} most"))?;
                }
                Ok(())
            }
            Event::Kill(broker) => cluster.process(broker)?.kill(),
            Event::KillAllBrokers => {
                let mut running: Vec<Processes<'_>> =
                    BROKERS.iter().flat_map(|broker| cluster.process(*broker)).collect();
                running.iter_mut().try_for_each(Processes::kill)
            }
            Event::KillController => Processes::of(context, NAMESPACE, &["orders-controllers-0-0"])?.kill(),
            Event::KillOperator => {
                let pods = install::pods(context)?;
                let name = pods.iter().find_map(|pod| pod.pointer("/metadata/name")?.as_str());
                Processes::of_operator(context, install::NAMESPACE, name.context("the operator has a pod")?)?.kill()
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

pub fn set_capacity(cluster: &TestCluster<'_>, is_on: bool) -> Result<()> {
    cluster.edit(&json!({
        "capacity": {"protectDisks": is_on, "rebalance": if is_on { "Continuous" } else { "OnRequest" }},
        "nodePools/1/storage/volumes/0/maxSize": if is_on { "1536Mi" } else { "1Gi" },
    }))
}
