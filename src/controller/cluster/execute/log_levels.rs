//! Sets the log levels of the resource on the running nodes. A process forgets them when it ends, so each new process is
//! checked when it's ready, and all of them every few minutes: Kafka creates some loggers later. Nothing here may fail a
//! reconciliation.

use crate::api::LogLevel;
use crate::kafka::{KafkaAdmin, Target};
use crate::model::age::is_recent;
use crate::model::log_levels::covers;
use crate::model::{Cluster, ClusterState};
use crate::planner::cluster::snapshot::pod::{ClusterNodes, KafkaPod};
use crate::planner::log_levels::{self, DesiredLevels, Levels};
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// Interval of the checks while all nodes have the wanted levels.
const CHECK: SignedDuration = SignedDuration::from_mins(5);
/// Interval of the checks while a node doesn't answer.
const AGAIN: SignedDuration = SignedDuration::from_secs(30);

/// The result of the last check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogLevels {
    at: Timestamp,
    generation: i64,
    nodes: BTreeMap<i32, Checked>,
    /// Names of loggers whose levels the operator has set. A name that was removed from the resource stays until all nodes
    /// have their former levels back.
    pub set: Vec<String>,
    /// Names in the resource that stand for no logger of any node.
    pub unknown: Vec<String>,
    /// Levels were changed, so the next check follows soon.
    pub on_the_way: bool,
}

/// The result of the check of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Checked {
    /// The process that was checked.
    process: String,
    /// `None`: the node didn't answer.
    changes: Option<Levels>,
    /// Names in the resource for which the node has a logger.
    known: BTreeSet<String>,
}

/// A running node.
struct Running {
    process: String,
    target: Target,
}

impl LogLevels {
    fn holds(&self, cluster: &Cluster, running: &BTreeMap<i32, Running>, now: Timestamp) -> bool {
        let is_same =
            |(id, node): (&i32, &Running)| self.nodes.get(id).is_some_and(|known| known.process == node.process);
        let silent = self.nodes.values().any(|known| known.changes.is_none());
        let bound = if silent { AGAIN } else { CHECK };
        self.generation == cluster.generation
            && !self.on_the_way
            && running.iter().all(is_same)
            && is_recent(self.at, bound, now)
    }
}

/// Nodes whose log levels have to be checked.
pub struct LogLevelCheck {
    running: BTreeMap<i32, Running>,
    /// Names of loggers in the resource, and those whose levels the operator has set before.
    managed: Vec<String>,
    now: Timestamp,
}

impl LogLevelCheck {
    /// Returns `None` while the last result is valid, or if the resource never named a logger. `former`: names whose levels
    /// the operator has set, as the status has them.
    pub fn plan(
        ClusterNodes { cluster, state, pods }: ClusterNodes<'_>,
        last: Option<&LogLevels>,
        former: &[String],
        now: Timestamp,
    ) -> Option<Self> {
        let running = running(cluster, state, pods);
        let former = last.map_or(former, |last| last.set.as_slice());
        if (cluster.log_levels.is_empty() && former.is_empty()) || running.is_empty() {
            return None;
        }
        if last.is_some_and(|last| last.holds(cluster, &running, now)) {
            return None;
        }
        let names: BTreeSet<&String> = cluster.log_levels.keys().chain(former).collect();
        Some(Self {
            running,
            managed: names.into_iter().cloned().collect(),
            now,
        })
    }

    /// Reads the levels of each node, and sets those that differ.
    pub async fn carry_out(self, cluster: &Cluster, admin: &dyn KafkaAdmin, last: Option<&LogLevels>) -> LogLevels {
        let wanted = DesiredLevels {
            levels: &cluster.log_levels,
            audit: cluster.security.audit,
            managed: &self.managed,
        };
        let checks = self.running.into_iter().map(|(id, node)| {
            let wanted = &wanted;
            async move { (id, check(admin, node, wanted).await) }
        });
        let nodes: BTreeMap<i32, Checked> = futures::future::join_all(checks).await.into_iter().collect();
        summary(cluster, nodes, last, self.managed, self.now)
    }
}

/// Nodes that are ready. Others may not answer for a long time.
fn running(cluster: &Cluster, state: &ClusterState, pods: &[KafkaPod]) -> BTreeMap<i32, Running> {
    let nodes = cluster.nodes(state).into_iter();
    let running = nodes.filter_map(|node| {
        let pod = pods.iter().find(|pod| pod.name == node.names.pod)?;
        let target = if node.roles.broker {
            Target::Node(node.id)
        } else {
            Target::Controller(node.id)
        };
        let process = pod.process.clone().filter(|_| pod.ready && !pod.terminating)?;
        Some((node.id, Running { process, target }))
    });
    running.collect()
}

async fn check(admin: &dyn KafkaAdmin, node: Running, wanted: &DesiredLevels<'_>) -> Checked {
    let silent = |process| Checked {
        process,
        changes: None,
        known: BTreeSet::new(),
    };
    let loggers = match read(admin, node.target).await {
        Ok(loggers) => loggers,
        Err(problem) => {
            tracing::warn!(node = ?node.target, %problem, "can't read log levels");
            return silent(node.process);
        }
    };
    let changes = log_levels::changes(wanted, &loggers);
    if !changes.is_empty()
        && let Err(problem) = set(admin, node.target, &changes).await
    {
        tracing::warn!(node = ?node.target, %problem, "can't set log levels");
        return silent(node.process);
    }
    let has_logger = |name: &&String| loggers.keys().any(|logger| covers(name, logger));
    Checked {
        process: node.process,
        changes: Some(changes),
        known: wanted.levels.keys().filter(has_logger).cloned().collect(),
    }
}

async fn read(admin: &dyn KafkaAdmin, node: Target) -> Result<Levels, String> {
    let described = admin.describe_loggers(node).await.map_err(|error| error.explain())?;
    let entries = described.into_values().next().ok_or("the answer is empty")?;
    let entries = entries.map_err(|error| error.to_string())?;
    let levels = entries.into_iter().filter_map(|entry| Some((entry.name, entry.value?)));
    Ok(levels.collect())
}

async fn set(admin: &dyn KafkaAdmin, node: Target, levels: &Levels) -> Result<(), String> {
    let outcomes = admin.alter_loggers(node, levels.clone()).await;
    let outcomes = outcomes.map_err(|error| error.explain())?;
    let refusal = outcomes.into_values().find_map(Result::err);
    refusal.map_or(Ok(()), |error| Err(error.to_string()))
}

fn summary(
    cluster: &Cluster,
    nodes: BTreeMap<i32, Checked>,
    last: Option<&LogLevels>,
    managed: Vec<String>,
    now: Timestamp,
) -> LogLevels {
    let before = |id: &i32| last.and_then(|last| last.nodes.get(id));
    // If Kafka doesn't apply a change, the same one is found again. It's repeated after the usual interval only.
    let is_new = |(id, node): (&i32, &Checked)| {
        let changes = node.changes.as_ref().filter(|changes| !changes.is_empty());
        changes.is_some() && before(id).is_none_or(|before| before != node)
    };
    let on_the_way = nodes.iter().any(is_new);
    let is_settled = nodes
        .values()
        .all(|node| node.changes.as_ref().is_some_and(Levels::is_empty));
    let names: &BTreeMap<String, LogLevel> = &cluster.log_levels;
    let all_answered = nodes.values().all(|node| node.changes.is_some());
    let is_unknown = |name: &&String| all_answered && !nodes.values().any(|node| node.known.contains(*name));
    LogLevels {
        at: now,
        generation: cluster.generation,
        set: if is_settled {
            names.keys().cloned().collect()
        } else {
            managed
        },
        unknown: names.keys().filter(is_unknown).cloned().collect(),
        on_the_way,
        nodes,
    }
}
