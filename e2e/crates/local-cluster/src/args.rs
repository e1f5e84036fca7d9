//! The flags that select or describe a cluster.

use clap::Args;
use serde::{Deserialize, Serialize};

/// Name of the cluster if `--name` isn't given.
pub const DEFAULT_CLUSTER: &str = "local";

/// The cluster that a command works on.
#[derive(Clone, Debug, Args)]
pub struct Target {
    /// Name of the local cluster. Several clusters can run at the same time.
    #[arg(long, global = true, env = "E2E_CLUSTER", default_value = DEFAULT_CLUSTER, value_parser = cluster_name)]
    pub name: String,
    /// Use the cluster of KUBECONFIG's current context instead of a local cluster.
    #[arg(long, global = true, env = "E2E_USE_CURRENT_CONTEXT")]
    pub use_current_context: bool,
    #[command(flatten)]
    pub images: Images,
}

impl Target {
    /// The cluster that a suite starts for itself while it runs on this one.
    #[must_use]
    pub fn for_own_cluster(&self) -> Self {
        Self {
            name: format!("{:.16}-own", self.name),
            ..self.clone()
        }
    }
}

/// Images to use with `--use-current-context`. Local clusters always use the images that are built here.
#[derive(Clone, Debug, Default, Args)]
pub struct Images {
    /// With --use-current-context: the operator image, with tag or digest [default: the chart's image].
    #[arg(long, global = true, env = "E2E_OPERATOR_IMAGE", value_name = "IMAGE")]
    pub operator_image: Option<String>,
    /// With --use-current-context: the Kafka image [default: docker.io/apache/kafka in the operator's default Kafka
    /// version].
    #[arg(long, global = true, env = "E2E_KAFKA_IMAGE", value_name = "IMAGE")]
    pub kafka_image: Option<String>,
}

#[derive(Clone, Debug, Args)]
pub struct UpArgs {
    /// Number of Kubernetes nodes. Each has its own network and zone (a, b, c …). With 0, only the API server runs.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u8).range(0..=9))]
    pub nodes: u8,
    /// Kafka versions whose images are loaded on the nodes.
    #[arg(long, num_args = 1.., default_values_t = [crate::versions::DEFAULT_KAFKA.to_owned()])]
    pub kafka: Vec<String>,
    #[command(flatten)]
    pub network: Network,
    /// Keep the kubelet's default intervals. Otherwise they are shorter, so that tests wait less.
    #[arg(long)]
    pub default_kubelet: bool,
    #[command(flatten)]
    pub platform: Platform,
}

/// What differs between the Kubernetes clusters of users.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Args, Serialize, Deserialize)]
pub struct Platform {
    /// Give the nodes no zone labels.
    #[arg(long)]
    pub no_zones: bool,
    /// Cache the answers of cluster DNS for 30 s, as kubeadm's does.
    #[arg(long)]
    pub dns_cache: bool,
    /// Turn on the admission plugin `OwnerReferencesPermissionEnforcement`, as OpenShift does.
    #[arg(long)]
    pub enforce_owner_references: bool,
    /// Run another version of Kubernetes.
    #[arg(long, value_name = "VERSION")]
    pub kubernetes: Option<OtherKubernetes>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum, Serialize, Deserialize)]
pub enum OtherKubernetes {
    /// The oldest one that the operator supports. It needs micromamba.
    Oldest,
    /// The newest release, but only its API server, which is compiled.
    Newest,
}

/// The network of a local cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Args, Serialize, Deserialize)]
pub struct Network {
    /// Addresses of nodes, pods and Services.
    #[arg(long, default_value = "ipv4")]
    pub ip_family: IpFamily,
    /// Enforce NetworkPolicies. They also apply to commands in the cluster's network.
    #[arg(long)]
    pub enforce_policies: bool,
    /// Give node N the `ExternalIP` 203.0.113.N, as a cloud provider would.
    #[arg(long)]
    pub external_addresses: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum, Serialize, Deserialize)]
pub enum IpFamily {
    #[default]
    Ipv4,
    Ipv6,
    /// Both, IPv4 first.
    Dual,
}

/// Checks a cluster name. It becomes part of folder and cgroup names.
pub fn cluster_name(text: &str) -> Result<String, String> {
    let is_allowed = |character: char| character.is_ascii_lowercase() || character.is_ascii_digit() || character == '-';
    let starts_with_letter = text.starts_with(|first: char| first.is_ascii_lowercase());
    if starts_with_letter && text.len() <= 20 && text.chars().all(is_allowed) {
        return Ok(text.to_owned());
    }
    Err("use at most 20 lower-case letters, digits and dashes, beginning with a letter".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_cluster_names_are_rejected() {
        for bad in ["", "../x", "A", "a/b", "-x", "a-name-that-is-far-too-long"] {
            assert!(cluster_name(bad).is_err(), "{bad}");
        }
    }
}
