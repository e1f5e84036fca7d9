//! The cluster's networks: one bridge connects the control plane and the network namespaces of all nodes.
//!
//! All of them are inside the cluster's network namespace, which has no connection to the outside. So clusters can
//! use the same addresses.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result};

use super::spec::{DOMAIN, Node, Spec};
use crate::exec;

const RESOLVER: &str = "/etc/resolv.conf";

/// Sets up mounts and networks. Must run inside the cluster's namespaces.
pub fn prepare(spec: &Spec) -> Result<()> {
    private_mounts(spec)?;
    forward(spec, None)?;

    for link in [
        "link set lo up",
        "link add lan type bridge mcast_snooping 0",
        "link set lan up",
    ] {
        ip(link)?;
    }

    for family in spec.families() {
        ip(&format!("addr add {}/{} dev lan", family.control, family.prefix))?;
        // The API server finds its own address through the default route.
        ip(&format!("{} route add default dev lan", family.option))?;
    }

    for node in spec.node_list() {
        attach(spec, &node)?;
    }
    Ok(())
}

/// A command in the network of `node`. It doesn't use `ip netns exec`, because that remounts /sys and hides the
/// cgroups.
pub fn on(node: &Node, program: &Path) -> Command {
    let mut command = Command::new("nsenter");
    command.arg(format!("--net=/run/netns/{}", node.name)).arg(program);
    command
}

fn attach(spec: &Spec, node: &Node) -> Result<()> {
    let name = &node.name;
    let link = format!("lan{}", node.number);

    ip(&format!("netns add {name}"))?;
    forward(spec, Some(node))?;

    ip(&format!("link add {link} type veth peer name eth0 netns {name}"))?;
    ip(&format!("link set {link} master lan up"))?;
    ip(&format!("-n {name} link set lo up"))?;
    ip(&format!("-n {name} link set eth0 up"))?;

    for family in spec.families() {
        let to_pods = |number| format!("route add {} via {}", family.pods_of_node(number), family.node(number));
        ip(&format!(
            "-n {name} addr add {}/{} dev eth0",
            family.node(node.number),
            family.prefix
        ))?;
        ip(&format!("-n {name} route add default via {}", family.control))?;
        for other in (1..=spec.nodes).filter(|other| *other != node.number) {
            ip(&format!("-n {name} {}", to_pods(other)))?;
        }
        ip(&to_pods(node.number))?;
    }
    Ok(())
}

/// Mounts private folders where daemons write outside of the cluster's folder. So no files stay behind, and
/// clusters don't share any.
fn private_mounts(spec: &Spec) -> Result<()> {
    mount(&["--make-rprivate", "/"])?;
    let system_resolver = fs::canonicalize(RESOLVER).with_context(|| format!("find {RESOLVER}"))?;
    for folder in ["/run", "/var/log", "/var/lib/cni"] {
        fs::create_dir_all(folder).with_context(|| format!("create {folder}"))?;
        mount(&["-t", "tmpfs", "tmpfs", folder])?;
    }

    // With systemd-resolved, as on Ubuntu, it is a link into /run, whose content is hidden now.
    if !system_resolver.exists() {
        if let Some(parent) = system_resolver.parent() {
            fs::create_dir_all(parent)?;
        }
        fs::write(&system_resolver, "")?;
    }

    let resolver = spec.folder.join("resolv.conf");
    let text = format!(
        "nameserver {}\nsearch svc.{DOMAIN} {DOMAIN}\noptions ndots:5\n",
        spec.addresses().dns
    );
    fs::write(&resolver, text).with_context(|| format!("write {}", resolver.display()))?;
    mount(&["--bind", &resolver.to_string_lossy(), RESOLVER])
}

fn mount(arguments: &[&str]) -> Result<()> {
    exec::quietly(Command::new("mount").args(arguments))
}

fn forward(spec: &Spec, node: Option<&Node>) -> Result<()> {
    let mut command = match node {
        Some(node) => on(node, Path::new("sysctl")),
        None => Command::new("sysctl"),
    };
    exec::quietly(
        command
            .arg("-qw")
            .args(spec.families().iter().flat_map(|family| family.sysctls)),
    )
}

pub fn ip(arguments: &str) -> Result<()> {
    exec::quietly(Command::new("ip").args(arguments.split_whitespace()))
}
