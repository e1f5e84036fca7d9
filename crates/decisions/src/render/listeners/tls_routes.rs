//! TLSRoutes for listeners behind a Gateway: one for each broker and one for bootstrapping, each with its own host
//! name. The Gateway passes TLS connections through by host name, so clients see the broker's certificate.

use super::listener_properties::by_name;
use crate::model::{ClientListener, Cluster, ClusterState};
use crate::render::{DesiredObject, ObjectKind, labels};
use productionkafka_api::{Exposure, ExposureType, Gateway};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// All TLSRoutes of the cluster; empty if no listener is behind a Gateway.
pub fn routes(cluster: &Cluster, state: &ClusterState) -> Vec<DesiredObject> {
    let mut routes = Vec::new();
    for listener in by_name(cluster) {
        let bootstrap = cluster.names.bootstrap_service(&listener.name);
        routes.extend(to_service(cluster, listener, &bootstrap, Gateway::bootstrap_host));

        for node in cluster.nodes(state).iter().filter(|node| node.roles.broker) {
            let service = cluster.names.broker_service(&listener.name, node.id);
            routes.extend(to_service(cluster, listener, &service, |gateway| {
                gateway.broker_host(node.id)
            }));
        }
    }

    routes
}

fn gateway(exposure: &Exposure) -> Option<&Gateway> {
    if exposure.kind == ExposureType::Gateway {
        exposure.gateway.as_ref()
    } else {
        None
    }
}

/// A TLSRoute has the same name as the Service that it leads to. Former addresses have another one, so that the status
/// of the first says whether the Gateway accepts the new address.
fn to_service(
    cluster: &Cluster,
    listener: &ClientListener,
    service: &str,
    host: impl Fn(&Gateway) -> String,
) -> Vec<DesiredObject> {
    let present = gateway(&listener.exposure);
    let former = listener
        .exposures()
        .filter_map(gateway)
        .filter(|candidate| Some(*candidate) != present);

    let backend = json!({"name": service, "port": listener.port});
    let routes: [(String, Vec<&Gateway>); 2] = [
        (format!("{service}.former"), former.collect()),
        (service.to_owned(), present.into_iter().collect()),
    ];
    let needed = routes.iter().filter(|(_, gateways)| !gateways.is_empty());
    needed
        .map(|(name, gateways)| tls_route(cluster, name, gateways, &host, &backend))
        .collect()
}

fn tls_route(
    cluster: &Cluster,
    name: &str,
    gateways: &[&Gateway],
    host: impl Fn(&Gateway) -> String,
    backend: &Value,
) -> DesiredObject {
    let hosts: BTreeSet<String> = gateways.iter().copied().map(host).collect();

    let parents: BTreeSet<_> = gateways
        .iter()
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
            "rules": [{"backendRefs": [backend]}],
        },
    });
    DesiredObject::new(kind, &object)
}
