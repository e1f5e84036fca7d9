//! Keeps the brokers that are out of service last in all lists of replicas, also in those of new topics.

use super::fitness;
use super::status::Progress;
use crate::planner::cluster::action::{Action, Event, Plan};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::probe::leaders;
use crate::planner::out_of_service::replica_order::{Demotion, Replicas, with_lost_places};
use crate::planner::rolling_update::{LeaderVerdict, node_list};
use productionkafka_api::ServicePhase;
use productionkafka_kafka_client::TopicPartition;
use std::collections::{BTreeMap, BTreeSet};

/// `went_back`: returning brokers that are demoted again. `may_act` is cleared if replicas are reordered.
pub fn plan(
    input: &ClusterInput,
    went_back: &BTreeSet<i32>,
    may_act: &mut bool,
    plan: &mut Plan,
) -> BTreeMap<i32, Progress> {
    let requested = input.cluster.maintenance.out_of_service.keys().copied();
    let requested: BTreeSet<i32> = requested
        .filter(|id| input.node(*id).is_some_and(|node| node.roles.broker))
        .collect();
    let demoted = &requested | went_back;
    if demoted.is_empty() {
        return BTreeMap::new();
    }

    let each = |progress: Progress| requested.iter().map(|id| (*id, progress.clone())).collect();
    let demoting = Progress::of(ServicePhase::Demoting);
    let Some(view) = input.partitions() else {
        return each(demoting.blocked_by(Some("the operator can't read the partitions".to_owned())));
    };

    let demotion = Demotion {
        demoted: &demoted,
        fit: &fitness::fit_brokers(input),
    };
    let observed: Vec<Replicas<'_>> = view.partitions.iter().map(Replicas::from).collect();
    if demotion.reordering(&observed).is_empty() {
        let done = |id: &i32| {
            (
                *id,
                demoted_broker(input, *id, demotion.without_successor(*id, &observed)),
            )
        };
        return requested.iter().map(done).collect();
    }
    if !*may_act {
        return each(demoting);
    }

    let Some(partitions) = settled_partitions(input, plan) else {
        return each(demoting.blocked_by(Some(input.live.kafka_problem())));
    };
    let reordering = demotion.reordering(&partitions);
    if reordering.is_empty() {
        return each(demoting.saying("partitions that are being moved follow afterwards".to_owned()));
    }

    let refusal = plan.report.refused_reordering.clone();
    if !reordering.elections.is_empty() && refusal.is_none() {
        plan.events.push(Event {
            is_warning: false,
            reason: "DemotingBroker",
            note: format!(
                "broker {} hands over {} partitions",
                node_list(&demoted),
                reordering.elections.len()
            ),
        });
    }

    let places = with_lost_places(input.state.observed.former_places.clone(), &partitions, &reordering);
    *may_act = false;
    plan.push(Action::ReorderReplicas {
        before: Some(places),
        reordering,
        after: None,
    });
    each(demoting.blocked_by(refusal))
}

fn demoted_broker(input: &ClusterInput, broker: i32, still_led: usize) -> Progress {
    if still_led > 0 {
        let why = format!("no other healthy replica is in sync to lead {still_led} of its partitions");
        return Progress::of(ServicePhase::Demoting).blocked_by(Some(why));
    }

    match leaders::verdict(input, broker) {
        LeaderVerdict::Fails(why) => Progress::of(ServicePhase::Demoted).saying(why),
        _ => Progress::of(ServicePhase::Demoted),
    }
}

/// The live partitions whose order may change. For one that is being moved, an order would replace the goal of the move.
pub(super) fn settled_partitions<'a>(input: &'a ClusterInput, plan: &mut Plan) -> Option<Vec<Replicas<'a>>> {
    let mut moved = BTreeSet::new();
    for action in &plan.actions {
        if let Action::MoveReplicas(moves) = action {
            moved.extend(moves.batch.iter().map(|next| TopicPartition::from(&next.id)));
        }
    }

    let partitions = plan.read_kafka(input)?.partitions.iter();
    let settled = partitions
        .filter(|partition| !partition.reassigning)
        .map(Replicas::from);
    Some(settled.filter(|partition| !moved.contains(&partition.id())).collect())
}
