//! Decides what a reconciliation adds to the observed part of the cluster state. Pure.

use super::reconcile_kafka::KafkaReconcile;
use super::snapshot::Snapshot;
use crate::api::Finalize;
use crate::model::listener_changes::ListenerRecords;
use crate::model::observed_state::ObservedState;
use crate::model::version::METADATA;
use crate::model::{ClusterState, ObservedListeners};
use crate::render;

impl KafkaReconcile<'_> {
    /// `is_applied`: every object of the cluster is as rendered.
    pub(super) fn observed_state(
        &self,
        state: &ClusterState,
        snapshot: &Snapshot,
        addresses: &ObservedListeners,
        is_applied: bool,
    ) -> ObservedState {
        let mut observed = state.observed.clone();
        if !state.bootstrapped {
            return observed;
        }
        let features = snapshot.kafka.as_ref().and_then(|kafka| kafka.features.as_ref());
        let level = features
            .and_then(|features| features.finalized.get(METADATA))
            .map(|level| i32::from(*level));
        observed.metadata_version = match self.cluster.upgrade.finalize {
            Finalize::Automatic => level.max(observed.metadata_version),
            // People who raise levels themselves can also lower some of them.
            Finalize::Manual => level.or(observed.metadata_version),
        };
        self.note_addresses(state, addresses, &mut observed.listeners);
        if observed.listeners.is_changing()
            && is_applied
            && snapshot.reloading.is_none()
            && self.brokers_are_current(state, addresses)
        {
            observed.listeners.note_served(&self.cluster.listeners);
            let bootstrap = render::client_addresses(self.cluster, &observed.listeners, addresses);
            let secrets = self.users.secrets.as_ref();
            let are_written =
                secrets.is_some_and(|secrets| secrets.addresses == bootstrap && secrets.outdated.is_none());
            observed.listeners.begin_overlap(are_written, self.context.now());
        }
        observed
    }

    fn note_addresses(&self, state: &ClusterState, addresses: &ObservedListeners, records: &mut ListenerRecords) {
        for listener in &self.cluster.listeners {
            let Some(record) = records.of_mut(listener) else {
                continue;
            };
            record.address = render::bootstrap_servers(self.cluster, listener, addresses);
            let brokers = state.disks.keys().map(|id| (*id, addresses.hosts_of(listener, *id)));
            record.hosts = brokers.filter(|(_, hosts)| !hosts.is_empty()).collect();
        }
    }

    /// Whether every broker is ready, and has every listener with its own address.
    fn brokers_are_current(&self, state: &ClusterState, addresses: &ObservedListeners) -> bool {
        let nodes = self.cluster.nodes(state);
        nodes
            .iter()
            .filter(|node| node.roles.broker)
            .all(|node| self.is_current(node))
            && addresses.missing(self.cluster, state).is_empty()
    }
}
