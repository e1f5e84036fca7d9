//! Command-line arguments of the `node-init` steps.

use clap::Parser;
use std::path::PathBuf;
use std::time::Duration;

#[derive(Clone, Debug, Parser)]
pub struct PrepareArgs {
    /// Directory to copy to.
    #[arg(long)]
    pub to: PathBuf,
}

#[derive(Clone, Debug, Parser)]
pub struct TrustArgs {
    /// Directory for the trust store, and for the file with the options of the JVM.
    #[arg(long)]
    pub to: PathBuf,
    /// Files with certificates as PEM.
    #[arg(required = true)]
    pub cas: Vec<PathBuf>,
}

#[derive(Clone, Debug, Parser)]
pub struct FormatArgs {
    /// Node id that this pod was made for.
    #[arg(long, env = "PK_NODE_ID")]
    pub node_id: u32,
    /// Cluster id that every disk of this node must carry.
    #[arg(long, env = "PK_CLUSTER_ID")]
    pub cluster_id: String,
    /// Host name that the other nodes know this node by.
    #[arg(long, env = "PK_NODE_HOST")]
    pub node_host: String,
    /// Initial voters, as `id@host:port:directoryId,…`. Only set during the quorum bootstrap.
    #[arg(long, env = "PK_INITIAL_VOTERS")]
    pub initial_voters: Option<String>,
    /// Uid of this pod. Only set together with the initial voters.
    #[arg(long, env = "PK_POD_UID", default_value = "")]
    pub pod_uid: String,
    /// Permission to format an empty volume during the quorum bootstrap: the uid of the pod, and `Voter` or `Observer`.
    #[arg(long, env = "PK_FIRST_FORMAT", default_value = "")]
    pub first_format: String,
    /// End offset of the metadata log. If set, this controller becomes the only voter, as the others are lost.
    #[arg(long, env = "PK_SOLE_VOTER")]
    pub sole_voter: Option<i64>,
    /// Minimum `vm.max_map_count` of the Kubernetes node.
    #[arg(long, env = "PK_LEAST_MAP_COUNT")]
    pub least_map_count: Option<u64>,
    /// Broker or controller configuration.
    #[arg(long, default_value = "/etc/kafka/operator/server.properties")]
    pub config: PathBuf,
    /// The image's storage tool.
    #[arg(long, default_value = "/opt/kafka/bin/kafka-storage.sh")]
    pub storage_tool: PathBuf,
    /// How long to wait until the node's host name resolves.
    #[arg(long, default_value = "120s", value_parser = duration)]
    pub resolve_timeout: Duration,
    /// Where the kubelet reads the reason of a failure.
    #[arg(long, default_value = "/dev/termination-log", hide = true)]
    pub termination_log: PathBuf,
}

#[derive(Clone, Debug, Parser)]
pub struct ConfigureArgs {
    /// SHA-256 of the node's own files together.
    #[arg(long, env = "PK_CONFIG_HASH", default_value = "")]
    pub hash: String,
    /// Directory with the node's own files.
    #[arg(long, default_value = "/etc/kafka/operator")]
    pub files: PathBuf,
    /// Settings that may change without a restart: `min.insync.replicas` and sizes of thread pools. All others are left out.
    #[arg(long)]
    pub starting: Option<PathBuf>,
    /// Settings from a Secret.
    #[arg(long)]
    pub delegation: Option<PathBuf>,
    /// Addresses of Kubernetes nodes, for the keys in braces in the advertised listeners.
    #[arg(long)]
    pub node_addresses: Option<PathBuf>,
    /// `advertised.listeners`. Only used with --node-addresses.
    #[arg(long, env = "PK_ADVERTISED_LISTENERS", default_value = "")]
    pub advertised_listeners: String,
    /// Directory with the jars of the plugin for tiered storage.
    #[arg(long)]
    pub storage_plugin: Option<PathBuf>,
    /// Directory with a directory for each Secret that the plugin's settings refer to.
    #[arg(long)]
    pub storage_secrets: Option<PathBuf>,
    /// File with the CA of the bucket. A trust store with it is written beside the configuration.
    #[arg(long)]
    pub storage_ca: Option<PathBuf>,
    /// Where the configuration goes.
    #[arg(long, default_value = "/tmp/server.properties")]
    pub to: PathBuf,
}

#[derive(Clone, Debug, Parser)]
pub struct TrimArgs {
    /// The topic whose oldest records are deleted.
    #[arg(long, value_parser = application_topic)]
    pub topic: String,
    /// How much of each partition stays at least, for example 1Gi.
    #[arg(long, value_parser = size, value_name = "SIZE")]
    pub keep: u64,
    /// Delete. Without it, the command only shows what it would delete.
    #[arg(long)]
    pub yes: bool,
    /// The broker's configuration.
    #[arg(long, default_value = "/etc/kafka/operator/server.properties")]
    pub config: PathBuf,
}

fn application_topic(name: &str) -> Result<String, &'static str> {
    if name.starts_with("__") {
        return Err("the oldest records of an internal topic are still needed");
    }
    Ok(name.to_owned())
}

fn size(text: &str) -> Result<u64, &'static str> {
    productionkafka_decisions::model::quantities::parse_bytes(text).ok_or("write a size such as 500Mi")
}

pub(crate) fn duration(text: &str) -> Result<Duration, String> {
    let duration: jiff::SignedDuration = text.parse().map_err(|error: jiff::Error| error.to_string())?;
    Duration::try_from(duration).map_err(|_| "the duration is negative".to_owned())
}
