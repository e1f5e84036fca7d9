//! TLSRoutes for listeners behind a Gateway: one for each broker and one for bootstrapping, each with its own host
//! name. The Gateway passes TLS connections through by host name, so clients see the broker's certificate.

use super::listener_properties::by_name;
use super::{DesiredObject, ObjectKind, labels};
use crate::api::{ExposureType, Gateway};
use crate::model::{ClientListener, Cluster, ClusterState};
use serde_json::json;

/// All TLSRoutes of the cluster; empty if no listener is behind a Gateway.
pub fn routes(cluster: &Cluster, identity: &ClusterState) -> Vec<DesiredObject> {
    let mut all = Vec::new();
    for listener in by_name(cluster) {
        let Some(gateway) = gateway(listener) else { continue };
        let first = cluster.names.bootstrap_service(&listener.name);
        all.push(route(cluster, listener, gateway, &first, &gateway.bootstrap_host()));
        for node in cluster.nodes(identity).iter().filter(|node| node.roles.broker) {
            let name = cluster.names.broker_service(&listener.name, node.id);
            all.push(route(cluster, listener, gateway, &name, &gateway.broker_host(node.id)));
        }
    }
    all
}

fn gateway(listener: &ClientListener) -> Option<&Gateway> {
    let gateway = listener.exposure.gateway.as_ref();
    gateway.filter(|_| listener.exposure.kind == ExposureType::Gateway)
}

/// A TLSRoute has the same name as the Service that it leads to.
fn route(cluster: &Cluster, listener: &ClientListener, gateway: &Gateway, name: &str, host: &str) -> DesiredObject {
    let mut parent = json!({"name": gateway.name});
    if let (Some(section), Some(parent)) = (&gateway.section_name, parent.as_object_mut()) {
        parent.insert("sectionName".into(), json!(section));
    }
    let kind = ObjectKind::TLSRoute;
    let object = json!({
        "apiVersion": kind.api_version(),
        "kind": kind.as_str(),
        "metadata": labels::owned(cluster, name, labels::labels(&cluster.names, labels::Component::Node)),
        "spec": {
            "parentRefs": [parent],
            "hostnames": [host],
            "rules": [{"backendRefs": [{"name": name, "port": listener.port}]}],
        },
    });
    DesiredObject::new(kind, name, &object)
}
