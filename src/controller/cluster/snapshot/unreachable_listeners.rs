//! Finds listeners whose Service has no ready broker.

use crate::controller::watch::cache::WatchCache;
use crate::model::Cluster;

/// Returns a message for each listener whose bootstrap Service has no ready endpoint.
pub fn unreachable(stores: &WatchCache, cluster: &Cluster) -> Vec<String> {
    let mut all = Vec::new();
    for listener in &cluster.listeners {
        let service = cluster.names.bootstrap_service(&listener.name);
        if stores.ready_endpoints(&cluster.names.namespace, &service) == Some(0) {
            all.push(format!(
                "Service {service} has no ready endpoint, so clients can't connect to listener {}",
                listener.name
            ));
        }
    }
    all
}
