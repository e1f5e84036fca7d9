//! Errors of the init steps. Each names the file, host or disk that caused it.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use super::disks::format_decision::FormatRejection;
use super::properties::ConfigError;

#[derive(Debug, thiserror::Error)]
pub enum NodeInitError {
    #[error("copy {from} to {to}")]
    Copy {
        from: PathBuf,
        to: PathBuf,
        source: io::Error,
    },
    #[error("read {path}")]
    ReadConfig { path: PathBuf, source: io::Error },
    #[error(
        "somebody has changed the ConfigMap with this pod's configuration: delete the pod, and the next one gets what \
         the operator has written ({path} has the hash {found}, not {expected})"
    )]
    OtherConfig {
        path: PathBuf,
        found: String,
        expected: String,
    },
    #[error("write {path}")]
    WriteConfig { path: PathBuf, source: io::Error },
    #[error("use the configuration {path}")]
    Config { path: PathBuf, source: ConfigError },
    #[error("{0}")]
    Refused(Box<FormatRejection>),
    #[error("{0}")]
    StartBlocked(String),
    #[error("connect to the other brokers")]
    Certificate(#[source] Box<dyn std::error::Error + Send + Sync>),
    #[error("no full volume has older segments of topic {topic} than --keep asks for; on other volumes, use retention")]
    NothingToTrim { topic: String },
    #[error("delete segments in {path}")]
    Trim { path: PathBuf, source: io::Error },
    #[error("make this controller the only voter")]
    SoleVoter(#[from] productionkafka_kafka_client::unsafe_recovery::sole_voter::SoleVoterError),
    #[error(
        "wait until {host} resolves: no address after {}s; a node that starts before the others can resolve it never \
         joins. Check the headless Service (publishNotReadyAddresses) and the cluster's DNS",
        timeout.as_secs()
    )]
    Unresolved {
        host: String,
        timeout: Duration,
        source: io::Error,
    },
    #[error(
        "this pod's resolver has ndots:{0}, with which the image's C library (musl) finds no other Kafka node: exempt \
         the pod from the admission policy that lowers ndots, or let it set 4 or more"
    )]
    LowNdots(usize),
    #[error(
        "the address {key} of this pod's Kubernetes node is unknown: check that the operator runs, and that the node \
         has this type in status.addresses; keep brokers off other nodes with template.nodeSelector"
    )]
    NoNodeAddress { key: String },
    #[error("look for metadata in {path}, and remove quorum-state there if there is none")]
    FirstStart { path: PathBuf, source: io::Error },
    #[error("remove {path}, which an interrupted format left behind")]
    Clean { path: PathBuf, source: io::Error },
    #[error(
        "vm.max_map_count of this Kubernetes node is {found}, and spec.tuning.os.requireMaxMapCount asks for {least}: \
         raise it there (sysctl -w vm.max_map_count={least}, or the chart productionkafka-node-tuning)"
    )]
    MapCount { found: u64, least: u64 },
    #[error("start the storage tool {tool}")]
    StartTool { tool: PathBuf, source: io::Error },
    #[error("format with {tool}: no end after {}s", timeout.as_secs())]
    ToolTimeout { tool: PathBuf, timeout: Duration },
    #[error("format with {tool}: {status}: {output}")]
    ToolFailed {
        tool: PathBuf,
        status: std::process::ExitStatus,
        output: String,
    },
    #[error("format with {tool}: it reported success, but {path} is not formatted for this node")]
    NotFormatted { tool: PathBuf, path: PathBuf },
}
