//! Starts one node: containerd with its images, kubelet and kube-proxy in the node's own network.

use std::fs;

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use super::spec::{DOMAIN, Node, Spec};
use super::{cgroup, containerd, control_plane, daemon, network, pki, policies};

/// Starts containerd with all images. Needs no API server.
pub fn prepare(spec: &Spec, node: &Node) -> Result<()> {
    cgroup::create(&spec.name, node)?;
    containerd::start(spec, node)
}

/// Starts kubelet and kube-proxy. The API server must already answer.
pub fn join(spec: &Spec, node: &Node) -> Result<()> {
    if spec.network.enforce_policies {
        policies::enforce(spec, node)?;
    }
    start_kubelet(spec, node)?;

    let mut proxy = network::on(node, &spec.program("kube-proxy")?);
    proxy
        .arg(control_plane::kubeconfig(spec, "proxy"))
        .args(control_plane::proxy_flags(spec, &node.name));
    daemon::start(spec, &format!("proxy-{}", node.number), &mut proxy)
}

/// Starts the kubelet. Also used to restart it.
pub fn start_kubelet(spec: &Spec, node: &Node) -> Result<()> {
    let config = node.folder.join("kubelet.json");
    fs::write(&config, serde_json::to_vec_pretty(&kubelet_configuration(spec, node))?)
        .with_context(|| format!("write {}", config.display()))?;

    let root = node.folder.join("kubelet");
    let mut kubelet = network::on(node, &spec.program("kubelet")?);
    kubelet
        .arg(format!("--config={}", config.display()))
        .arg(control_plane::kubeconfig(spec, &node.name));
    kubelet
        .arg(format!("--root-dir={}", root.display()))
        .arg(format!("--cert-dir={}/pki", root.display()));
    kubelet.arg(format!("--hostname-override={}", node.name)).arg(format!(
        "--node-ip={}",
        spec.per_family(|family| family.node(node.number))
    ));
    if spec.network.external_addresses {
        kubelet.arg("--cloud-provider=external");
    }
    if !spec.platform.no_zones {
        kubelet.arg(format!(
            "--node-labels=topology.kubernetes.io/region=local,topology.kubernetes.io/zone={}",
            node.zone
        ));
    }

    daemon::start(spec, &format!("kubelet-{}", node.number), &mut kubelet)
}

fn kubelet_configuration(spec: &Spec, node: &Node) -> Value {
    let (certificate, key) = pki::files(spec, &node.name);
    let mut configuration = json!({
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "address": node.address,
        "authentication": {
            "anonymous": {"enabled": false},
            "webhook": {"enabled": true},
            "x509": {"clientCAFile": spec.certificates().join("ca.crt")},
        },
        "authorization": {"mode": "Webhook"},
        "tlsCertFile": certificate,
        "tlsPrivateKeyFile": key,
        "cgroupDriver": "cgroupfs",
        // Kubelets on one machine must not see each other's pods.
        "cgroupRoot": cgroup::node_group(&spec.name, node),
        "enforceNodeAllocatable": ["pods"],
        "failCgroupV1": false,
        "failSwapOn": false,
        "containerRuntimeEndpoint": format!("unix://{}", containerd::socket(node).display()),
        "clusterDNS": [spec.addresses().dns],
        "clusterDomain": DOMAIN,
        "resolvConf": "",
        "evictionHard": {"nodefs.available": "1Gi"},
        "imageGCHighThresholdPercent": 100,
        "maxPods": 110,
        // Kubelets that share /var/log/pods delete each other's logs.
        "podLogsDir": node.folder.join("pod-logs"),
        "volumePluginDir": node.folder.join("volume-plugins"),
        "serializeImagePulls": false,
    });

    if !spec.default_kubelet
        && let Some(settings) = configuration.as_object_mut()
    {
        // Changes of Secrets and ConfigMaps reach a pod within seconds instead of a minute.
        settings.insert("syncFrequency".into(), json!("10s"));
        settings.insert("nodeStatusUpdateFrequency".into(), json!("4s"));
    }
    configuration
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kubelets_of_different_nodes_share_no_addresses_or_folders() {
        let spec = Spec {
            name: "probe".into(),
            nodes: 2,
            kafka: vec![],
            folder: "/c/probe".into(),
            program_folders: vec![],
            ..Spec::default()
        };

        let nodes = spec.node_list();
        let rendered: Vec<Value> = nodes.iter().map(|node| kubelet_configuration(&spec, node)).collect();
        for key in [
            "address",
            "cgroupRoot",
            "containerRuntimeEndpoint",
            "podLogsDir",
            "tlsCertFile",
        ] {
            assert_ne!(rendered[0][key], rendered[1][key], "{key}");
        }
        assert_eq!(rendered[1]["cgroupRoot"], "/productionkafka-probe/node-2");
    }
}
