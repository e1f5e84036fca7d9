//! Moves replicas as the planner decides: off brokers that are being decommissioned, to spread them on request, or to
//! change a replication factor. Only the status is remembered. Each reconciliation reads Kafka's state again, so it
//! also continues correctly after a crash.
//!
//! | Step                                                       | If it's repeated            |
//! |------------------------------------------------------------|-----------------------------|
//! | record the start in the status                             | the status is the same      |
//! | cordon the brokers that are being decommissioned           | observed, not set again     |
//! | set throttles for the ongoing moves and the next batch     | observed, not set again     |
//! | request the batch                                          | in progress, not planned    |
//! | remove throttles that aren't needed                        | observed, not removed again |
//! | if all replicas are in place, record the end in the status | the status is the same      |
//!
//! If nothing is requested and nothing is in progress, Kafka isn't queried.

use crate::controller::cluster::snapshot::replicas;
use crate::planner::reassignment::config_changes;
use crate::planner::reassignment::goal;
use crate::planner::reassignment::status;

use crate::api::{ProductionKafka, REBALANCE, REBALANCE_THROTTLE, RebalanceGoal, RebalanceStatus};
use crate::controller::cluster::snapshot::replicas::ReplicaSnapshot;
use crate::controller::context::Context;
use crate::kafka::configs::ConfigChange;
use crate::kafka::errors::KafkaError;
use crate::kafka::{KafkaAdmin, TopicPartition};
use crate::model::{Cluster, ClusterState, validate};
use crate::planner::reassignment::goal::RequestedGoal;
use crate::planner::reassignment::status::Step;
use crate::planner::reassignment::{
    Goal, Limits, Move, Plan, Rules, Throttle, ThrottleChange, needed_throttle, next_batch, plan, throttle_changes,
    under_way,
};
use jiff::Timestamp;
use kube::ResourceExt;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Throttle of each broker for sending and for receiving moved replicas, in bytes per second, unless the resource sets
/// another one.
const RATE: u64 = 50 << 20;
/// Maximum that is copied at the same time.
const AT_ONCE: Limits = Limits {
    partitions: 20,
    bytes: 100 << 30,
};

/// The input of a reassignment.
pub struct ReassignmentRun<'a> {
    pub context: &'a Context,
    pub resource: &'a ProductionKafka,
    pub cluster: &'a Cluster,
    pub state: &'a ClusterState,
    /// Finalized `metadata.version`.
    pub metadata_version: Option<i16>,
    /// Topics whose replication factor has to change, with the wanted factor.
    pub resized: BTreeMap<String, usize>,
    /// One of them has more replicas than there will be brokers, so no broker can be drained before it is changed.
    pub blocks_drain: bool,
}

/// The next step.
pub enum ReassignmentPlan {
    /// Nothing is requested.
    Nothing,
    /// The work isn't complete, but there's nothing to request now.
    Wait(RebalanceStatus),
    Move(ReplicaMoves),
    /// The work is complete.
    Finished(RebalanceStatus),
    /// The brokers that are being decommissioned have no replicas left, neither in Kafka's metadata nor on their disks.
    /// The status isn't `Finished` until the cluster state says so too. Otherwise the work would start again.
    Drained(RebalanceStatus),
}

/// Requests to Kafka. Settings come first: cordons or throttles.
#[derive(Default)]
struct Requests {
    settings: Vec<Vec<ConfigChange>>,
    moves: BTreeMap<TopicPartition, Option<Vec<i32>>>,
    /// The moves change replication factors.
    resizes: bool,
}

/// Replicas to move, with the settings that this needs.
pub struct ReplicaMoves {
    asked: RequestedGoal,
    step: Step,
    requests: Requests,
    now: Timestamp,
}

impl ReplicaMoves {
    /// Sends the requests. Returns the progress.
    pub async fn carry_out(mut self, admin: &dyn KafkaAdmin, last: Option<&RebalanceStatus>) -> RebalanceStatus {
        match send(admin, self.requests).await {
            Ok(refused) => self.step.blocked.extend(refused),
            Err(error) => self.step = failed(&error, last),
        }
        status::stands(&self.asked, &self.step, last, self.now)
    }
}

impl ReassignmentRun<'_> {
    pub async fn plan(&self, admin: &dyn KafkaAdmin, last: Option<&RebalanceStatus>) -> ReassignmentPlan {
        let given = self.resource.annotations().get(REBALANCE);
        let request = given.and_then(|text| text.parse().ok());
        let now = self.context.now();
        let Some(mut asked) = goal::requested_goal(request, !self.resized.is_empty(), self.state, last, now) else {
            return ReassignmentPlan::Nothing;
        };
        if self.blocks_drain {
            asked.goal = Some(RebalanceGoal::ReplicationFactor);
        }
        if !asked.is_begun(last) {
            return ReassignmentPlan::Wait(status::begun(&asked, last, now));
        }
        let planned = self.step(admin, &asked, last).await;
        let (mut step, requests) = planned.unwrap_or_else(|error| (failed(&error, last), Requests::default()));
        if !requests.settings.is_empty() || !requests.moves.is_empty() {
            return ReassignmentPlan::Move(ReplicaMoves {
                asked,
                step,
                requests,
                now,
            });
        }
        if step.over && asked.goal == Some(RebalanceGoal::Drain) {
            step.over = false;
            return ReassignmentPlan::Drained(status::stands(&asked, &step, last, now));
        }
        let status = status::stands(&asked, &step, last, now);
        if step.over {
            ReassignmentPlan::Finished(status)
        } else {
            ReassignmentPlan::Wait(status)
        }
    }

    async fn step(
        &self,
        admin: &dyn KafkaAdmin,
        asked: &RequestedGoal,
        last: Option<&RebalanceStatus>,
    ) -> Result<(Step, Requests), KafkaError> {
        let former: BTreeSet<i32> = last.into_iter().flat_map(|last| &last.leaving).copied().collect();
        let seen = replicas::observe(admin, &asked.leaving, &self.state.drained).await?;
        let mut step = Step {
            leaving: self.marked(asked, &seen, &former),
            moving: !seen.input.ongoing.is_empty(),
            ..Step::default()
        };
        let cordons = config_changes::cordons(&seen.cordoned, &self.closed(asked), &former, &seen.up);
        if !seen.unknown.is_empty() || !cordons.is_empty() {
            step.blocked.extend(seen.unknown);
            let settings = if cordons.is_empty() { Vec::new() } else { vec![cordons] };
            let requests = Requests {
                settings,
                ..Requests::default()
            };
            return Ok((step, requests));
        }
        let (planned, mut waits) = self.planned(&seen, asked).await;
        let left = [planned.work(), under_way(&seen.input)].into_iter().sum();
        step.left = Some(left).filter(|_| waits.is_empty());
        waits.extend(self.absent(&seen));
        let batch = if waits.is_empty() {
            next_batch(&planned, &seen.input, AT_ONCE)
        } else {
            Vec::new()
        };
        let changes = self.throttles(&seen, &batch);
        step.blocked.extend(waits);
        step.blocked.extend(held(&planned, &seen));
        step.moving |= !batch.is_empty();
        let quiet = planned.is_empty() && seen.input.ongoing.is_empty() && changes.is_empty();
        step.over = quiet && step.blocked.is_empty();
        let target = |next: &&Move| {
            let id = TopicPartition::new(next.id.topic.clone(), next.id.partition);
            (id, Some(next.to.clone()))
        };
        let requests = Requests {
            settings: config_changes::requests(&changes),
            moves: batch.iter().map(target).collect(),
            resizes: asked.goal == Some(RebalanceGoal::ReplicationFactor),
        };
        Ok((step, requests))
    }

    /// Brokers to cordon. Earlier versions of `metadata.version` don't support cordons.
    fn closed(&self, asked: &RequestedGoal) -> BTreeSet<i32> {
        let known = self
            .metadata_version
            .is_some_and(|level| level >= config_changes::CORDON_SINCE);
        let leaving = asked.leaving.iter().copied();
        leaving.filter(|_| known).collect()
    }

    /// Brokers that are being decommissioned, and those that stay after all but may still be cordoned.
    fn marked(&self, asked: &RequestedGoal, seen: &ReplicaSnapshot, former: &BTreeSet<i32>) -> BTreeSet<i32> {
        let stays = |id: &&i32| self.brokers().any(|stays| stays == **id);
        let open = |id: &&i32| seen.up.contains(id) && !seen.cordoned.contains(id);
        let back = former.iter().filter(stays).filter(|id| !open(id)).copied();
        asked.leaving.iter().copied().chain(back).collect()
    }

    /// Brokers that aren't being decommissioned.
    fn brokers(&self) -> impl Iterator<Item = i32> {
        let nodes = self.cluster.nodes(self.state).into_iter();
        nodes
            .filter(|node| node.roles.broker && !node.leaving)
            .map(|node| node.id)
    }

    /// Returns the moves that are left to request, or the reasons why none can be planned. Plans outside the threads of
    /// the async runtime, because that takes up to a second of CPU time for 100 000 partitions.
    async fn planned(&self, seen: &ReplicaSnapshot, asked: &RequestedGoal) -> (Plan, Vec<String>) {
        let goal = match asked.goal {
            Some(RebalanceGoal::Spread) => Goal::Spread,
            Some(RebalanceGoal::Drain) => Goal::Drain(asked.leaving.clone()),
            Some(RebalanceGoal::ReplicationFactor) => Goal::ReplicationFactors(self.resized.clone()),
            None => return (Plan::default(), Vec::new()),
        };
        let input = Arc::clone(&seen.input);
        let planned = tokio::task::spawn_blocking(move || plan(&input, &goal, Rules::default()));
        match planned.await {
            Ok(Ok(plan)) => (plan, Vec::new()),
            Ok(Err(findings)) => (Plan::default(), findings.iter().map(ToString::to_string).collect()),
            Err(_) => (Plan::default(), vec!["the operator is stopping".to_owned()]),
        }
    }

    /// Returns which brokers don't serve although they should. Nothing is moved in the meantime: such a broker may be
    /// back soon, and its partitions already have one in-sync replica fewer.
    fn absent(&self, seen: &ReplicaSnapshot) -> Vec<String> {
        let absent = self.brokers().filter(|id| !seen.up.contains(id));
        absent.map(|id| format!("broker {id} doesn't serve")).collect()
    }

    /// Returns how to change the current throttles for this batch. Only brokers that are up get a throttle.
    fn throttles(&self, seen: &ReplicaSnapshot, batch: &[&Move]) -> Vec<ThrottleChange> {
        let given = self.resource.annotations().get(REBALANCE_THROTTLE);
        let rate = given.and_then(|text| validate::throttle(text)).unwrap_or(RATE);
        let mut needed: Throttle = needed_throttle(&seen.input, batch, rate);
        needed.brokers.retain(|id, _| seen.up.contains(id));
        throttle_changes(&seen.set, &needed)
    }
}

/// Returns what blocks the end: partitions without an available in-sync replica to copy from, and replicas that are
/// removed from Kafka's metadata but not yet from disk.
fn held(planned: &Plan, seen: &ReplicaSnapshot) -> Vec<String> {
    let held = planned
        .held
        .iter()
        .map(|id| format!("no in-sync replica of {id} is available"));
    let disks = (planned.is_empty() && seen.input.ongoing.is_empty() && seen.left > 0).then(|| {
        format!(
            "{} replicas are still on the disks of brokers that are being decommissioned",
            seen.left
        )
    });
    held.chain(disks).collect()
}

/// The step after an error. What is left to do is only known again after the next one.
fn failed(error: &KafkaError, last: Option<&RebalanceStatus>) -> Step {
    let leaving = last.map(|last| last.leaving.iter().copied().collect());
    Step {
        blocked: vec![status::words(error)],
        leaving: leaving.unwrap_or_default(),
        ..Step::default()
    }
}

/// Changes the settings first, then requests the moves. Stops when Kafka rejects a change, and returns its error
/// messages.
async fn send(admin: &dyn KafkaAdmin, requests: Requests) -> Result<Vec<String>, KafkaError> {
    for changes in requests.settings {
        let refused = alter(admin, changes).await?;
        if !refused.is_empty() {
            return Ok(refused);
        }
    }
    if requests.moves.is_empty() {
        return Ok(Vec::new());
    }
    tracing::info!(partitions = requests.moves.len(), "ordering reassignments");
    let outcomes = admin
        .alter_partition_reassignments(requests.moves, requests.resizes)
        .await?;
    let refused = outcomes
        .into_iter()
        .filter_map(|(id, outcome)| Some((id, outcome.err()?)));
    Ok(refused.map(|(id, error)| format!("{id}: {error}")).collect())
}

/// Changes settings. Returns Kafka's error messages for those that it rejects.
async fn alter(admin: &dyn KafkaAdmin, changes: Vec<ConfigChange>) -> Result<Vec<String>, KafkaError> {
    tracing::info!(?changes, "changing settings of a rebalance");
    let outcomes = admin.incremental_alter_configs(changes, false).await?;
    let refused = outcomes
        .into_iter()
        .filter_map(|(of, outcome)| Some((of, outcome.err()?)));
    Ok(refused.map(|(of, error)| format!("{of:?}: {error}")).collect())
}
