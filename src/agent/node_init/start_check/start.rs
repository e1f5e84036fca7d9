//! Waits until Kafka can start without harm.
//!
//! A pod can only report through its termination message, so the container ends once for each new reason. It then
//! keeps checking, because in a crash loop the kubelet would delay the start by up to five minutes.

use super::replica_check::ReplicaCheck;
use super::start_messages;
use super::stored_logs::{self, UnflushedWrites};
use crate::agent::node_init::args::ConfigureArgs;
use crate::agent::node_init::disks::log_directories::METADATA_PARTITION;
use crate::agent::node_init::disks::{format, trim};
use crate::agent::node_init::properties::NodeConfig;
use crate::agent::node_init::{NodeInitError, config_files, own_vote};
use productionkafka_decisions::model::start_check::{self, StartBlock, StartCheck};
use productionkafka_decisions::planner::start_check::broker_start::{
    REASONS_PREFIX, REPORT_PREFIX, StartObstacle, WaitReasons,
};
use productionkafka_decisions::planner::start_check::start_decision::{KnownLogs, SHORT_WAIT, StartDecision};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
const TERMINATION_LOG: &str = "/dev/termination-log";
/// The kernel draws a new one each time it starts (random(4)).
const BOOT_ID: &str = "/proc/sys/kernel/random/boot_id";

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum BlockReason {
    VolumeFull,
    /// With its index in the log directories, so that each full volume is reported.
    OtherVolumeFull(usize),
    FewerRecords,
    OtherBrokers,
    Crash,
}

/// What the next container needs to know about the wait.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Marker {
    reported: Option<BlockReason>,
    /// For brokers that are missing after a crash. It isn't a point in time, because the pod may outlive another power cut.
    waited: Duration,
    /// The log directories that were full when Kafka last started in this pod.
    full_at_start: Vec<PathBuf>,
    /// The kernel on which Kafka last started in this pod. The marker ends with the pod, so the volumes are the same, too.
    boot_id_at_start: Option<String>,
    handover: Option<Handover>,
}

/// The log ends that a container knew when it ended to report its wait. Reading them again can take minutes.
#[derive(Serialize, Deserialize)]
struct Handover {
    boot_id: String,
    logs: KnownLogs,
}

impl Marker {
    /// After another power cut, the logs may end elsewhere.
    fn take_known_logs(&mut self, boot_id: Option<&str>) -> KnownLogs {
        match self.handover.take() {
            Some(handover) if Some(handover.boot_id.as_str()) == boot_id => handover.logs,
            _ => KnownLogs::default(),
        }
    }

    fn unflushed_writes(&self, boot_id: Option<&str>) -> UnflushedWrites {
        if boot_id.is_some() && boot_id == self.boot_id_at_start.as_deref() {
            UnflushedWrites::Kept
        } else {
            UnflushedWrites::MayBeLost
        }
    }
}

struct Block {
    reason: BlockReason,
    for_operator: StartBlock,
    /// Other waits must not use up the time that missing brokers get.
    has_time_limit: bool,
    is_short: bool,
    message: String,
    details: String,
}

pub async fn prepare(args: &ConfigureArgs) -> Result<(), NodeInitError> {
    let config = format::read_config(&args.to)?;
    // Only brokers have this file.
    if let Some(starting) = &args.starting {
        let check_path = starting.with_file_name(start_check::FILE);
        wait_until_unblocked(args, &config, &check_path).await?;
        mark_added_volumes_clean(&config, &read_start_check(&check_path)?);
    }

    let path = config.metadata_directory.join(METADATA_PARTITION);
    own_vote::clear(&path, config.node_id).map_err(|source| NodeInitError::WriteConfig { path, source })
}

fn mark_added_volumes_clean(config: &NodeConfig, cluster: &StartCheck) {
    if let Some(first_added) = cluster.added_volumes.get(&config.node_id.cast_signed())
        && let Some((used, added)) = config.directories.split_at_checked(*first_added)
        && let Err(error) = stored_logs::extend_clean_shutdown(used, added)
    {
        eprintln!("can't mark an added volume as clean, so Kafka treats this restart as a crash: {error}");
    }
}

async fn wait_until_unblocked(
    args: &ConfigureArgs,
    config: &NodeConfig,
    check_path: &Path,
) -> Result<(), NodeInitError> {
    // The pod's temporary volume outlives the container.
    let marker_path = args.to.with_file_name("start-blocked");
    let mut marker: Marker = fs::read(&marker_path)
        .ok()
        .and_then(|bytes| serde_json::from_slice(&bytes).ok())
        .unwrap_or_default();
    let reported = marker.reported;

    let boot_id = read_boot_id();
    let writes = marker.unflushed_writes(boot_id.as_deref());
    let known = marker.take_known_logs(boot_id.as_deref());
    // This container may copy records, which outdates the handover.
    write(&marker_path, &json!(marker).to_string())?;

    let was_behind = matches!(reported, Some(BlockReason::FewerRecords | BlockReason::OtherBrokers));
    let mut check = ReplicaCheck::new(config, writes, was_behind, known);
    let began = Instant::now();
    let mut has_waited = reported.is_some();
    let mut unreported_since = None;

    loop {
        let checked = Instant::now();
        let cluster = read_start_check(check_path)?;
        let block = match full_volume(config, &marker.full_at_start, trim::is_full) {
            None if cluster.applies_to(config.node_id.cast_signed()) => {
                replica_block(&check.run(&cluster, marker.waited).await?, &cluster)
            }
            block => block,
        };
        let Some(block) = block else { break };
        has_waited = true;

        let message = format!("the broker doesn't start, because {}", block.message);
        let report = block.for_operator.report(&message);
        println!("{report}\n{}", block.details);

        // A report interrupts the exchange with the other brokers, so short waits get none. That includes the short wait
        // for another reason with which a long one often ends.
        if block.is_short || reported == Some(block.reason) {
            unreported_since = None;
        } else if unreported_since.get_or_insert_with(Instant::now).elapsed() > SHORT_WAIT {
            marker.reported = Some(block.reason);
            marker.handover = boot_id.map(|boot_id| Handover {
                boot_id,
                logs: check.known_logs(),
            });
            write(&marker_path, &json!(marker).to_string())?;
            write(Path::new(TERMINATION_LOG), &report)?;
            return Err(NodeInitError::StartBlocked(message));
        }

        // Each check reads all partitions, so a long wait checks less often.
        tokio::time::sleep((began.elapsed() / 20).clamp(CHECK_INTERVAL, SHORT_WAIT / 2)).await;
        if check.take_progress() {
            marker.waited = Duration::ZERO;
        } else if block.has_time_limit {
            marker.waited += checked.elapsed();
        }
        write(&marker_path, &json!(marker).to_string())?;
    }

    let cluster = read_start_check(check_path)?;
    if cluster.applies_to(config.node_id.cast_signed()) {
        check.drop_stale_replicas(&cluster).await?;
    }

    if has_waited {
        // The pod's status keeps its message until Kafka has recovered its logs, so the log withdraws the reports.
        println!("{REPORT_PREFIX}null\n{REASONS_PREFIX}null\nthe broker no longer waits, and starts");
    }

    // The loop has just found space in the metadata directory, and each probe writes to the disk.
    let full_directories = config
        .directories
        .iter()
        .filter(|directory| **directory != config.metadata_directory && trim::is_full(directory));
    let next_marker = Marker {
        full_at_start: full_directories.cloned().collect(),
        boot_id_at_start: boot_id,
        ..Marker::default()
    };
    write(&marker_path, &json!(next_marker).to_string())
}

/// Kafka can't run without the volume with the metadata log.
///
/// Another full volume gets one attempt, because Kafka may take it offline and serve the rest. But if log recovery
/// writes to a memory-mapped index there, the JVM throws an `InternalError`, which is fatal in `LogManager.loadLogs`.
fn full_volume(config: &NodeConfig, full_at_start: &[PathBuf], is_full: impl Fn(&Path) -> bool) -> Option<Block> {
    config.directories.iter().enumerate().find_map(|(index, directory)| {
        let reason = if *directory == config.metadata_directory {
            BlockReason::VolumeFull
        } else if full_at_start.contains(directory) {
            BlockReason::OtherVolumeFull(index)
        } else {
            return None;
        };

        is_full(directory).then(|| Block {
            reason,
            for_operator: StartBlock::VolumeFull(directory.clone()),
            has_time_limit: false,
            is_short: false,
            message: format!(
                "{} is full; enlarge the volume, or see docs/runbooks/disk-full.md",
                directory.display()
            ),
            details: String::new(),
        })
    })
}

fn replica_block(decision: &StartDecision, cluster: &StartCheck) -> Option<Block> {
    let obstacle = decision.obstacles.iter().min()?;
    let reason = match obstacle {
        // The broker has just elected the fuller replicas itself.
        StartObstacle::FewerRecords { .. } if !decision.elections.is_empty() => BlockReason::Crash,
        StartObstacle::FewerRecords { .. } => BlockReason::FewerRecords,
        StartObstacle::BrokerAbsent { .. } | StartObstacle::BrokerCopying { .. } => BlockReason::Crash,
        _ => BlockReason::OtherBrokers,
    };

    let replicas = json!(decision.without_leader);
    let reasons = json!(WaitReasons::of(&decision.obstacles));
    Some(Block {
        reason,
        for_operator: obstacle.block(),
        has_time_limit: decision.waits_with_time_limit(),
        is_short: decision.is_short_wait(),
        message: start_messages::explain(obstacle, cluster),
        details: format!("{REPORT_PREFIX}{replicas}\n{REASONS_PREFIX}{reasons}"),
    })
}

fn read_boot_id() -> Option<String> {
    fs::read_to_string(BOOT_ID)
        .inspect_err(|error| eprintln!("can't read {BOOT_ID}, so a killed process counts as a power cut: {error}"))
        .ok()
}

/// A new cluster has no such file.
fn read_start_check(path: &Path) -> Result<StartCheck, NodeInitError> {
    match fs::read(path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(StartCheck::default()),
        result => result.map_err(|source| config_files::unreadable(path, source)),
    }
}

fn write(path: &Path, text: &str) -> Result<(), NodeInitError> {
    fs::write(path, text).map_err(|source| NodeInitError::WriteConfig {
        path: path.to_owned(),
        source,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_decisions::planner::start_check::broker_start::WaitLimit;

    #[test]
    fn a_full_volume_without_the_metadata_log_blocks_only_after_an_attempt() {
        let config = NodeConfig {
            node_id: 100,
            is_controller: false,
            is_static: false,
            metadata_directory: "/first".into(),
            directories: vec!["/first".into(), "/second".into(), "/third".into()],
        };
        let message = |full_now: &str, full_at_start: &[PathBuf]| {
            let block = full_volume(&config, full_at_start, |directory| directory == Path::new(full_now));
            block.map(|block| block.message)
        };
        let attempted = ["/second".into()];

        assert!(message("/first", &[]).unwrap().starts_with("/first is full"));
        assert_eq!(message("/second", &[]), None);
        assert!(message("/second", &attempted).unwrap().starts_with("/second is full"));
        assert_eq!(message("/third", &attempted), None);
    }

    #[test]
    fn only_the_wait_for_a_missing_broker_counts_towards_its_time_limit() {
        let has_time_limit = |obstacles| {
            let decision = StartDecision {
                obstacles,
                ..StartDecision::default()
            };
            replica_block(&decision, &StartCheck::default()).unwrap().has_time_limit
        };
        let in_sync = || StartObstacle::InSync {
            partition: "payments-0".into(),
        };

        assert!(!has_time_limit(vec![in_sync()]));
        assert!(has_time_limit(vec![
            in_sync(),
            StartObstacle::BrokerAbsent {
                broker: 100,
                limit: WaitLimit::Long
            }
        ]));
    }

    #[test]
    fn only_the_same_pod_on_the_same_kernel_has_kept_its_writes() {
        for (at_start, now, expected) in [
            (Some("first"), Some("first"), UnflushedWrites::Kept),
            (Some("first"), Some("second"), UnflushedWrites::MayBeLost),
            (None, Some("first"), UnflushedWrites::MayBeLost),
            (None, None, UnflushedWrites::MayBeLost),
        ] {
            let marker = Marker {
                boot_id_at_start: at_start.map(str::to_owned),
                ..Marker::default()
            };
            assert_eq!(marker.unflushed_writes(now), expected, "{at_start:?}, then {now:?}");
        }
    }

    #[test]
    fn log_ends_are_handed_over_once_and_not_across_a_power_cut() {
        let stored = json!({"handover": {"boot_id": "first", "logs": {"own": {}, "peers": {"101": {"logs": {}}}}}});

        for (boot_id, peers) in [(Some("first"), 1), (Some("second"), 0), (None, 0)] {
            let mut marker: Marker = serde_json::from_slice(stored.to_string().as_bytes()).unwrap();
            assert_eq!(marker.take_known_logs(boot_id).peers.len(), peers);
            assert!(marker.handover.is_none());
        }
    }
}
