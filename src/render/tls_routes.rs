//! TLSRoutes for listeners behind a Gateway: one for each broker and one for bootstrapping, each with its own host
//! name. The Gateway passes TLS connections through by host name, so clients see the broker's certificate.

use super::listener_properties::by_name;
use super::{DesiredObject, ObjectKind, labels};
use crate::api::{ExposureType, Gateway};
use crate::model::{ClientListener, Cluster, ClusterState};
use serde_json::json;
use std::collections::BTreeSet;

/// All TLSRoutes of the cluster; empty if no listener is behind a Gateway.
pub fn routes(cluster: &Cluster, identity: &ClusterState) -> Vec<DesiredObject> {
    let mut all = Vec::new();
    for listener in by_name(cluster) {
        if gateways(listener).next().is_none() {
            continue;
        }
        all.push(route(
            cluster,
            listener,
            &cluster.names.bootstrap_service(&listener.name),
            Gateway::bootstrap_host,
        ));
        for node in cluster.nodes(identity).iter().filter(|node| node.roles.broker) {
            let name = cluster.names.broker_service(&listener.name, node.id);
            all.push(route(cluster, listener, &name, |gateway| gateway.broker_host(node.id)));
        }
    }
    all
}

/// The listener's Gateway, and those of its former addresses.
fn gateways(listener: &ClientListener) -> impl Iterator<Item = &Gateway> {
    let behind = listener
        .exposures()
        .filter(|exposure| exposure.kind == ExposureType::Gateway);
    behind.filter_map(|exposure| exposure.gateway.as_ref())
}

/// A TLSRoute has the same name as the Service that it leads to.
fn route(cluster: &Cluster, listener: &ClientListener, name: &str, host: impl Fn(&Gateway) -> String) -> DesiredObject {
    let hosts: BTreeSet<String> = gateways(listener).map(host).collect();
    let parents: BTreeSet<_> = gateways(listener)
        .map(|gateway| (&gateway.name, &gateway.section_name))
        .collect();
    let parents = parents.into_iter().map(|(name, section)| match section {
        Some(section) => json!({"name": name, "sectionName": section}),
        None => json!({"name": name}),
    });
    let kind = ObjectKind::TLSRoute;
    let object = json!({
        "apiVersion": kind.api_version(),
        "kind": kind.as_str(),
        "metadata": labels::owned(cluster, name, labels::labels(&cluster.names, labels::Component::Node)),
        "spec": {
            "parentRefs": parents.collect::<Vec<_>>(),
            "hostnames": hosts,
            "rules": [{"backendRefs": [{"name": name, "port": listener.port}]}],
        },
    });
    DesiredObject::new(kind, name, &object)
}
