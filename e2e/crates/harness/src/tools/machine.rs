//! Switches a Kubernetes node of the local cluster off and on.

use crate::objects::Pod;
use crate::{Context, install};
use anyhow::{Context as _, Result};

/// Taint that tells Kubernetes that a node is shut down, so that it deletes the node's pods.
pub const OUT_OF_SERVICE: &str = "node.kubernetes.io/out-of-service";
/// Leaves out the pods of finished Jobs.
const RUNNING: &str = "--field-selector=status.phase=Running";

/// A Kubernetes node of the local cluster that can be switched off.
pub struct Machine<'a> {
    context: &'a Context,
    namespace: &'a str,
    pub name: String,
    is_off: bool,
}

impl<'a> Machine<'a> {
    /// Chooses a Kubernetes node without pods of the load and of the operator.
    pub fn pick(context: &'a Context, namespace: &'a str) -> Result<Self> {
        let busy = [
            (install::NAMESPACE, "app.kubernetes.io/name"),
            (namespace, "!productionkafka.dev/node-id"),
        ];
        let mut taken = Vec::new();
        for (namespace, selector) in busy {
            let pods: Vec<Pod> = context.list(namespace, &["pods", "-l", selector, RUNNING])?;
            taken.extend(pods.into_iter().filter_map(|pod| pod.spec.node_name));
        }

        let name = (1..=3)
            .map(|number| format!("node-{number}"))
            .find(|name| !taken.contains(name));
        Ok(Self {
            context,
            namespace,
            name: name.context("a machine without load and operator")?,
            is_off: false,
        })
    }

    pub fn kafka_pods(&self) -> Result<Vec<String>> {
        let field = format!("spec.nodeName={}", self.name);
        let words = ["pods", "-l", "productionkafka.dev/node-id", "--field-selector", &field];
        let pods: Vec<Pod> = self.context.list(self.namespace, &words)?;
        Ok(pods.into_iter().map(|pod| pod.metadata.name).collect())
    }

    /// Stops the kubelet, and kills all processes of its pods.
    pub fn stop(&mut self) -> Result<()> {
        self.is_off = true;
        self.kubelet("STOP")?;
        let groups = format!(
            "*/productionkafka-{}/{}/kubepods/*",
            self.context.target().name,
            self.name
        );
        let line = format!(
            "find /sys/fs/cgroup -path '{groups}' -name cgroup.procs -exec cat {{}} + | sort -u | xargs -r kill -9; true"
        );
        self.context.sh(&line).map(drop)
    }

    pub fn declare_off(&self) -> Result<()> {
        let taint = format!("{OUT_OF_SERVICE}=nodeshutdown:NoExecute");
        self.context.kubectl(&["taint", "node", &self.name, &taint]).map(drop)
    }

    /// Continues the kubelet, and removes the taint.
    pub fn start(&mut self) -> Result<()> {
        self.is_off = false;
        self.kubelet("CONT")?;
        let taint = format!("{OUT_OF_SERVICE}-");
        // Fails if the node has no such taint, which is fine.
        let _ = self.context.kubectl(&["taint", "node", &self.name, &taint]);
        Ok(())
    }

    fn kubelet(&self, signal: &str) -> Result<()> {
        // The brackets prevent the pattern from matching the shell that runs this command.
        let line = format!("pkill -{signal} -f 'hostname-overrid[e]={} --node-ip'", self.name);
        self.context.sh(&line).map(drop)
    }
}

impl Drop for Machine<'_> {
    fn drop(&mut self) {
        if self.is_off {
            // The test has already failed. Other tests need this node.
            let _ = self.start();
        }
    }
}
