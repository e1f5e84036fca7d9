//! Enforces NetworkPolicies on a node with kube-network-policies, which judges the first packet of each connection.
//!
//! Its own rules need the queue statement of nftables, which some kernels don't have. So iptables sends it the packets.
//! They have passed kube-proxy by then, and traffic of the node itself, such as probes, isn't judged.

use std::path::Path;

use anyhow::Result;

use super::spec::{Node, Spec};
use super::{control_plane, daemon, network};
use crate::exec;

pub const PROGRAM: &str = "policies";
const QUEUE: u16 = 100;

pub fn enforce(spec: &Spec, node: &Node) -> Result<()> {
    for family in spec.families() {
        // Also between pods of this node.
        let bridged = format!("net.bridge.bridge-nf-call-{}=1", family.iptables);
        exec::quietly(network::on(node, Path::new("sysctl")).args(["-qw", &bridged]))?;

        for protocol in ["tcp", "udp"] {
            let rule = format!(
                "--wait -t mangle -A FORWARD -p {protocol} -m conntrack --ctstate NEW -j NFQUEUE --queue-num {QUEUE}"
            );
            exec::quietly(network::on(node, Path::new(family.iptables)).args(rule.split(' ')))?;
        }
    }

    let mut enforcer = network::on(node, &spec.program(PROGRAM)?);
    enforcer.args([
        control_plane::kubeconfig(spec, "admin"),
        format!("--node={}", node.name),
        format!("--queue={QUEUE}"),
    ]);
    daemon::start(spec, &format!("policies-{}", node.number), &mut enforcer)
}
