//! Keeps the addresses that brokers advertise while Kubernetes reports none, for example because a Gateway hasn't
//! accepted a new host name yet or a load balancer is being replaced. Without an address, the listener would be removed
//! from the broker's configuration.

use crate::model::{ClientListener, ListenerAddress, Node, ObservedListeners};
use crate::planner::cluster::snapshot::objects::{KubernetesView, ObjectReads, Undecided, WatchedObjects};
use crate::render::ObjectKind;
use productionkafka_api::ExposureType;
use std::collections::BTreeMap;

const KEY: &str = "advertised.listeners=";

/// The `advertised.listeners` in the nodes' ConfigMaps, by name of the ConfigMap. These ConfigMaps never change.
pub type AdvertisedListeners = BTreeMap<String, String>;

/// Adds the previous address of each exposed listener that has none. Returns what is `known` the next time.
pub fn keep(
    view: KubernetesView<'_>,
    found: &mut ObservedListeners,
    before: &ObservedListeners,
    known: &AdvertisedListeners,
    live: &ObjectReads,
) -> Result<AdvertisedListeners, Undecided> {
    let cluster = view.cluster;
    let state = view.state;

    let mut used = AdvertisedListeners::new();
    for node in cluster.nodes(state).iter().filter(|node| node.roles.broker) {
        for listener in &cluster.listeners {
            if found.has_address(listener, node.id) {
                continue;
            }

            let former = match before.of(&listener.name, node.id) {
                Some(address) => Some(address.clone()),
                None => of_pod(node, view.watched, known, live)?
                    .and_then(|(map, advertised)| address(used.entry(map).or_insert(advertised), listener)),
            };
            if let Some(address) = former.filter(|address| can_stay(listener.exposure.kind, address)) {
                found.keep(listener, node.id, address);
            }
        }
    }

    for (listener, servers) in &before.bootstrap {
        let is_waiting = found.former.iter().any(|(name, _)| name == listener);
        if is_waiting && !found.bootstrap.contains_key(listener) {
            found.bootstrap.insert(listener.clone(), servers.clone());
            let hosts = before.bootstrap_hosts.get(listener).cloned();
            found
                .bootstrap_hosts
                .insert(listener.clone(), hosts.unwrap_or_default());
        }
    }

    Ok(used)
}

/// Whether a listener of this exposure can keep the address. A node port exists as soon as its Service does, and its
/// host is the pod's Kubernetes node, so a previous address is never right for it. An address without a host comes from
/// a node port and is wrong for every other exposure.
fn can_stay(exposure: ExposureType, address: &ListenerAddress) -> bool {
    exposure != ExposureType::NodePort && address.host.is_some()
}

/// The ConfigMap that the node's pod was created with, and its `advertised.listeners`.
fn of_pod(
    node: &Node<'_>,
    watched: &WatchedObjects,
    known: &AdvertisedListeners,
    live: &ObjectReads,
) -> Result<Option<(String, String)>, Undecided> {
    let prefix = node.names.config_map("");
    let mut maps = watched.pod(node).into_iter().flat_map(|pod| &pod.config_maps);
    let Some(name) = maps.find(|name| name.starts_with(&prefix)) else {
        return Ok(None);
    };

    if let Some(advertised) = known.get(name) {
        return Ok(Some((name.clone(), advertised.clone())));
    }

    let map = live.get(ObjectKind::ConfigMap, name)?;
    let text = map.and_then(|map| map.data.get("data")?.get("server.properties")?.as_str());
    let mut lines = text.unwrap_or_default().lines();
    let advertised = lines.find_map(|line| line.strip_prefix(KEY)).unwrap_or_default();
    Ok(Some((name.clone(), advertised.to_owned())))
}

fn address(advertised: &str, listener: &ClientListener) -> Option<ListenerAddress> {
    let prefix = format!("{}://", listener.kafka_name());
    let socket = advertised.split(',').find_map(|socket| socket.strip_prefix(&prefix))?;
    let (host, port) = socket.rsplit_once(':')?;
    let host = host.trim_start_matches('[').trim_end_matches(']');
    Some(ListenerAddress {
        host: Some(host.to_owned()),
        port: port.parse().ok()?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listener_keeps_no_address_that_is_impossible_for_its_exposure() {
        let address = |host: Option<&str>| ListenerAddress {
            host: host.map(str::to_owned),
            port: 9094,
        };
        for (exposure, host, stays) in [
            (ExposureType::LoadBalancer, Some("192.0.2.1"), true),
            (ExposureType::Gateway, Some("broker-100.example.com"), true),
            (ExposureType::LoadBalancer, None, false),
            (ExposureType::NodePort, Some("192.0.2.1"), false),
        ] {
            assert_eq!(can_stay(exposure, &address(host)), stays, "{exposure:?} {host:?}");
        }
    }
}
