//! Gives a broker its partitions back in steps. Each step waits until the followers have kept up with the last one, and
//! the broker is demoted again if they haven't.

use super::status::Progress;
use super::{demotion, fitness};
use crate::model::state::former_places::FormerPlaces;
use crate::model::time::age::is_recent;
use crate::planner::cluster::action::{Action, Event, Plan};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::probe::leaders;
use crate::planner::cluster::report::LeaderReturn;
use crate::planner::cluster::rolling_update::restart_input;
use crate::planner::out_of_service::replica_order::{Replicas, Return};
use crate::planner::rolling_update::LeaderVerdict;
use jiff::SignedDuration;
use productionkafka_api::ServicePhase;
use productionkafka_api::conditions::rfc3339;
use productionkafka_kafka_client::PartitionState;
use std::collections::{BTreeMap, BTreeSet};

/// The probe writes at least once in this time.
const STEP_TIME: SignedDuration = SignedDuration::from_secs(8);
/// Kafka drops a follower after 1.5 times `replica.lag.time.max.ms` at most.
const STEP_TIME_WITHOUT_PROBE: SignedDuration = SignedDuration::from_secs(50);
/// Until a broker that went back gets another try.
const RETRY_TIME: SignedDuration = SignedDuration::from_mins(5);

/// The brokers that have lost places, and aren't out of service.
fn returning(input: &ClusterInput) -> impl Iterator<Item = (i32, &FormerPlaces)> {
    let places = input
        .state
        .observed
        .former_places
        .iter()
        .map(|(id, places)| (*id, places));
    places.filter(|(id, _)| !input.cluster.maintenance.out_of_service.contains_key(id) && input.node(*id).is_some())
}

fn observed(input: &ClusterInput) -> impl Iterator<Item = &PartitionState> {
    input.partitions().into_iter().flat_map(|view| &view.partitions)
}

/// Returns the brokers whose partitions go back to the others, or stay there.
pub fn demoted_again(input: &ClusterInput, plan: &mut Plan) -> BTreeSet<i32> {
    plan.report.returns.retain(|id, last| {
        let is_over = matches!(last, LeaderReturn::WentBack { at, .. } if !is_recent(*at, RETRY_TIME, input.now));
        !is_over && returning(input).any(|(broker, _)| broker == *id)
    });

    let mut demoted = BTreeSet::new();
    for (broker, places) in returning(input) {
        if matches!(plan.report.returns.get(&broker), Some(LeaderReturn::WentBack { .. })) {
            demoted.insert(broker);
        } else if let Some(why) = failure_as_leader(input, broker, places) {
            plan.events.push(Event {
                is_warning: true,
                reason: "LeadersWentBack",
                note: format!("broker {broker} is demoted again: {why}"),
            });
            plan.report
                .returns
                .insert(broker, LeaderReturn::WentBack { at: input.now, why });
            demoted.insert(broker);
        }
    }
    demoted
}

/// `None` while the broker leads none of its former partitions.
fn failure_as_leader(input: &ClusterInput, broker: i32, places: &FormerPlaces) -> Option<String> {
    let partitions: Vec<Replicas<'_>> = observed(input).map(Replicas::from).collect();
    let progress = Return::new(broker, places, &partitions);
    if progress.progress().0 == 0 {
        return None;
    }
    if let LeaderVerdict::Fails(why) = leaders::verdict(input, broker) {
        return Some(why);
    }

    // A follower that has just restarted is behind every leader.
    let mut followers = fitness::fit_brokers(input);
    for partition in observed(input).filter(|partition| partition.leader != Some(broker)) {
        followers.retain(|id| !partition.replicas.contains(id) || partition.isr.contains(id));
    }
    let (follower, partition) = progress.lagging_follower(&followers)?;
    Some(format!("broker {follower} doesn't keep up with it in {partition}"))
}

/// Reorders the replicas of one broker at most, and only if `may_act`.
pub fn plan(input: &ClusterInput, mut may_act: bool, plan: &mut Plan) -> BTreeMap<i32, Progress> {
    let mut all = BTreeMap::new();
    for (broker, places) in returning(input).filter(|(broker, _)| is_expected(input, *broker)) {
        let actions = plan.actions.len();
        all.insert(broker, next_step(input, broker, places, may_act, plan));
        may_act &= plan.actions.len() == actions;
    }
    all
}

/// A demotion also takes the places of a broker that is dead at the time. Its absence must not look like planned work.
fn is_expected(input: &ClusterInput, broker: i32) -> bool {
    let mut entries = input.status().into_iter().flat_map(|status| &status.out_of_service);
    entries.any(|entry| entry.node == broker) || fitness::fit_brokers(input).contains(&broker)
}

fn next_step(input: &ClusterInput, broker: i32, places: &FormerPlaces, may_act: bool, plan: &mut Plan) -> Progress {
    let returning = Progress::of(ServicePhase::Returning);
    let observed_since = match plan.report.returns.get(&broker) {
        Some(LeaderReturn::WentBack { at, why }) => {
            let retry = rfc3339(at.checked_add(RETRY_TIME).unwrap_or(*at));
            return returning.blocked_by(Some(format!("{why}; the next try is at {retry}")));
        }
        Some(LeaderReturn::Observed { since }) => Some(*since),
        None => None,
    };

    let step_time = match observation_time(input, broker) {
        Ok(time) => time,
        Err(obstacle) => {
            plan.report.returns.remove(&broker);
            return obstacle;
        }
    };

    let partitions: Vec<Replicas<'_>> = observed(input).map(Replicas::from).collect();
    let (returned, all) = Return::new(broker, places, &partitions).progress();
    let progress = returning
        .saying(format!("it leads {returned} of its {all} partitions"))
        .blocked_by(plan.report.refused_reordering.clone());

    // A new process of the operator doesn't know when the last step was.
    let since = observed_since.or((returned > 0).then_some(input.now));
    if let Some(since) = since.filter(|since| is_recent(*since, step_time, input.now)) {
        plan.report.returns.insert(broker, LeaderReturn::Observed { since });
    } else if may_act && let Some(live) = demotion::settled_partitions(input, plan) {
        begin_step(input, broker, &Return::new(broker, places, &live), plan);
    }
    progress
}

/// How long followers must keep up with each step, or why the broker can't lead now.
fn observation_time(input: &ClusterInput, broker: i32) -> Result<SignedDuration, Progress> {
    let returning = Progress::of(ServicePhase::Returning);
    let waits = |why: &str| Err(returning.clone().saying(why.to_owned()));

    let verdict = leaders::verdict(input, broker);
    if let LeaderVerdict::Fails(why) = verdict {
        return Err(returning.blocked_by(Some(why)));
    }
    if input.partitions().is_none() || !fitness::fit_brokers(input).contains(&broker) {
        return waits("it doesn't serve yet");
    }

    let is_behind =
        |partition: &PartitionState| partition.replicas.contains(&broker) && !partition.isr.contains(&broker);
    if observed(input).any(is_behind)
        || input
            .kafka()
            .is_some_and(|kafka| kafka.stale_brokers().contains(&broker))
    {
        return waits("its replicas catch up");
    }

    let pod = input.node(broker).and_then(|node| input.pod(&node));
    let cache_time = restart_input::policy(input).dns_cache_time;
    if pod
        .and_then(|pod| pod.address_since)
        .is_some_and(|since| is_recent(since, cache_time, input.now))
    {
        return waits("DNS caches may still have its former address");
    }

    match verdict {
        LeaderVerdict::Passes if leaders::may_turn_out_slow(input, broker) => waits("some writes wait for it"),
        LeaderVerdict::Passes => Ok(STEP_TIME),
        LeaderVerdict::Pending => waits("the probe checks it"),
        LeaderVerdict::Unknown | LeaderVerdict::Fails(_) => Ok(STEP_TIME_WITHOUT_PROBE),
    }
}

fn begin_step(input: &ClusterInput, broker: i32, progress: &Return<'_>, plan: &mut Plan) {
    plan.report
        .returns
        .insert(broker, LeaderReturn::Observed { since: input.now });

    let leaders = progress.next_leaders();
    if !leaders.is_empty() {
        return plan.push(Action::ReorderReplicas {
            before: None,
            reordering: leaders,
            after: None,
        });
    }

    let mut places = input.state.observed.former_places.clone();
    places.remove(&broker);
    plan.events.push(Event {
        is_warning: false,
        reason: "BrokerReturned",
        note: format!("broker {broker} leads its {} partitions again", progress.progress().1),
    });
    plan.push(Action::ReorderReplicas {
        before: None,
        reordering: progress.followers(),
        after: Some(places),
    });
}
