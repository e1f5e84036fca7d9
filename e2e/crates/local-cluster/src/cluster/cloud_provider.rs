//! Does for a node what the controller of a cloud provider does: it reports the addresses, and lets pods be scheduled.

use anyhow::Result;
use serde_json::json;

use super::kubeconfig::kubectl;
use super::network::ip;
use super::spec::{Node, Spec};
use crate::exec;

pub fn initialise(spec: &Spec, node: &Node) -> Result<()> {
    // Reserved for documentation (RFC 5737).
    let external = format!("203.0.113.{}", node.number);
    ip(&format!("-n {} addr add {external}/32 dev eth0", node.name))?;

    let internal = spec
        .families()
        .iter()
        .map(|family| json!({"type": "InternalIP", "address": family.node(node.number)}));
    let addresses: Vec<_> = internal
        .chain([json!({"type": "ExternalIP", "address": external})])
        .collect();
    let status = json!({"status": {"addresses": addresses}}).to_string();
    exec::quietly(kubectl(spec)?.args([
        "patch",
        "node",
        &node.name,
        "--subresource=status",
        "--type=merge",
        "-p",
        &status,
    ]))?;

    exec::quietly(kubectl(spec)?.args([
        "taint",
        "node",
        &node.name,
        "node.cloudprovider.kubernetes.io/uninitialized-",
    ]))
}
