//! Finds the listeners whose clients must use the CAs of their system. A trust store in a client's settings would replace
//! those.

use crate::model::ClientListener;
use crate::pki::issuers;
use crate::planner::cluster::input::BaseInput;
use crate::render::certificate_file;
use std::collections::BTreeSet;

/// The listeners whose own certificate comes without a CA, and isn't from the cluster CA either.
pub fn listeners(input: &BaseInput<'_>, cluster_ca: &str) -> BTreeSet<String> {
    let is_public = |listener: &&ClientListener| {
        let chain = input.addresses.without_authority.get(&listener.name);
        listener.certificate.is_some()
            && chain.is_some_and(|chain| !issuers::has_any(cluster_ca, &chain.names))
            && is_on_all_brokers(input, listener)
    };

    let public = input.cluster.listeners.iter().filter(is_public);
    public.map(|listener| listener.name.clone()).collect()
}

/// Until it restarts, a broker that had the listener before presents a certificate of the cluster CA.
fn is_on_all_brokers(input: &BaseInput<'_>, listener: &ClientListener) -> bool {
    let file = certificate_file(&listener.name);
    let nodes = input.nodes();

    let brokers = nodes.iter().filter(|node| node.roles.broker);
    brokers
        .filter_map(|node| input.pod(node))
        .all(|pod| pod.port_of(&listener.name).is_none() || pod.listener_keys.contains(&file))
}
