//! Decides what a reconciliation adds to the observed part of the cluster state. Pure.

use super::broker_template;
use super::state_change::StateChange;
use crate::model::listeners::listener_changes::ListenerRecords;
use crate::model::version::METADATA;
use crate::model::{Cluster, ClusterState};
use crate::planner::capacity::trend;
use crate::planner::cluster::action::{Action, BUSY_INTERVAL, Plan};
use crate::planner::cluster::certificates::certificate_reload;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::render;
use productionkafka_api::Finalize;
use std::collections::BTreeSet;
use std::sync::Arc;

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let before = &input.state.observed;
    if !input.state.bootstrapped {
        return;
    }

    let level = input.level(METADATA).map(i32::from);
    let metadata_version = match input.cluster.upgrade.finalize {
        Finalize::Automatic => level.max(before.metadata_version),
        // People who raise levels themselves can also lower some of them.
        Finalize::Manual => level.or(before.metadata_version),
    };

    let usage = input.snapshot.volumes.usage.as_deref();
    if let Some(level) = usage.and_then(|usage| usage.level)
        && let Some(samples) = trend::with_sample(&before.daily_samples, input.now.as_second(), level.0)
    {
        plan.actions
            .push(Action::SaveState(StateChange::DailySampleTaken(samples)));
    }

    // If the operator ends before the status has a loss, its next process has to check these brokers again.
    let losses = input.snapshot.losses.as_ref();
    if let Some(losses) = losses.filter(|losses| !losses.checked_brokers.is_empty() && losses.unsaved.is_none()) {
        plan.save(StateChange::BrokersChecked(losses.checked_brokers.clone()));
    }

    if let Some(offset) = input.snapshot.elections_checked_until() {
        let last_election = losses.and_then(|losses| losses.elections.last_election);
        let has_new_election = |saved| last_election.is_some_and(|election| (saved..offset).contains(&election));
        if before
            .elections_checked_until
            .is_none_or(|saved| saved > offset || has_new_election(saved))
        {
            plan.actions
                .push(Action::SaveState(StateChange::ElectionsChecked(offset)));
        }
    }

    broker_template::plan(input, plan);

    let listeners = listener_records(input);
    if listeners != before.listeners && listeners.is_changing() {
        plan.again_in(BUSY_INTERVAL);
    }

    if listeners != before.listeners || metadata_version != before.metadata_version {
        plan.actions.push(Action::SaveState(StateChange::Observed {
            metadata_version,
            listeners,
        }));
    }
}

fn listener_records(input: &ClusterInput) -> ListenerRecords {
    let cluster = &input.cluster;
    let addresses = &input.snapshot.addresses;

    let mut records = input.state.observed.listeners.clone();
    for listener in &cluster.listeners {
        if let Some(record) = records.of_mut(listener) {
            record.address = render::bootstrap_servers(cluster, listener, addresses);
            let brokers = input.state.disks.keys();
            let hosts = brokers.map(|id| (*id, addresses.hosts_of(listener, *id)));
            record.hosts = hosts.filter(|(_, hosts)| !hosts.is_empty()).collect();
        }
    }

    if records.is_changing() && are_served(input) {
        records.note_served(&cluster.listeners);
        let bootstrap = render::client_addresses(cluster, &records, addresses);
        let secrets = input.snapshot.users.as_ref().and_then(|users| users.secrets.as_ref());
        let are_written = secrets.is_some_and(|secrets| secrets.addresses == bootstrap && secrets.outdated.is_none());
        records.begin_overlap(are_written, input.now);
    }

    records
}

/// Whether every broker is ready, and has every listener with its own address and certificate.
fn are_served(input: &ClusterInput) -> bool {
    let mut brokers = input.nodes().into_iter().filter(|node| node.roles.broker);
    !input.snapshot.apply_failed
        && certificate_reload::reloading_brokers(&input.snapshot.certificates.served, input.now).is_empty()
        && brokers.all(|node| input.is_current(&node))
        && input
            .snapshot
            .addresses
            .missing(&input.cluster, &input.state)
            .is_empty()
}

/// The cluster to render: while listeners change, it has what clients need of the former ones.
pub fn as_served(cluster: Arc<Cluster>, state: &ClusterState, pods: &[KafkaPod]) -> Arc<Cluster> {
    let pod_ports = |name: &str| pods.iter().filter_map(|pod| pod.port_of(name)).collect();
    let listeners = state.observed.listeners.served(&cluster.listeners, pod_ports);
    let mut former_exceptions = state.observed.listeners.former_exceptions().peekable();
    let stopped = stopped_nodes(&cluster, state, pods);
    if listeners == cluster.listeners && former_exceptions.peek().is_none() && stopped.is_empty() {
        return cluster;
    }

    let mut served = Cluster {
        listeners,
        ..Cluster::clone(&cluster)
    };
    served.maintenance.stopped = stopped;

    // Only the NetworkPolicy and the Deny ACLs protect such a listener, so they stay until the last broker has restarted.
    for former in former_exceptions {
        served.security.network_policy = true;
        if !former.authentication.has_login() {
            served.security.anonymous.get_or_insert_default();
        }
    }
    Arc::new(served)
}

/// The nodes that get no pod. Only the planner ends a pod that serves, directly after its checks: the cluster may have
/// changed since they passed, if the operator was interrupted.
fn stopped_nodes(cluster: &Cluster, state: &ClusterState, pods: &[KafkaPod]) -> BTreeSet<i32> {
    let is_requested = |id: &i32| {
        cluster
            .maintenance
            .out_of_service
            .get(id)
            .is_some_and(|level| level.is_stopped())
    };
    let serves = |id: &i32| pods.iter().any(|pod| pod.node_id == Some(*id) && pod.serves());

    let checked = state.observed.stopped_nodes.iter().copied();
    checked.filter(|id| is_requested(id) && !serves(id)).collect()
}
