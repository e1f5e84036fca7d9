//! Waits until Kafka can start without harm.
//!
//! A pod can only report through its termination message, so the container ends once for each new reason. It then
//! keeps checking, because in a crash loop the kubelet would delay the start by up to five minutes.

use super::args::ConfigureArgs;
use super::log_directories::METADATA_PARTITION;
use super::properties::NodeConfig;
use super::replica_check::{self, Comparison, ReplicaCheck};
use super::{NodeInitError, format, own_vote, trim};
use crate::model::start_check::{self, StartCheck, VOLUME_FULL};
use crate::planner::broker_start::{REPORT_PREFIX, StartObstacle};
use std::fs;
use std::io::ErrorKind;
use std::path::Path;
use std::time::{Duration, Instant};

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Kafka notices a stopped broker within 9 s, and shorter waits need nobody's attention.
const REPORT_AFTER: Duration = Duration::from_secs(15);
const TERMINATION_LOG: &str = "/dev/termination-log";

#[derive(Clone, Copy, PartialEq, Eq, strum::Display, strum::EnumString)]
enum BlockReason {
    VolumeFull,
    FewerRecords,
    OtherBrokers,
}

struct Block {
    reason: BlockReason,
    message: String,
    details: String,
}

pub async fn prepare(args: &ConfigureArgs) -> Result<(), NodeInitError> {
    let config = format::read_config(&args.to)?;
    // Only brokers have this file.
    if let Some(starting) = &args.starting {
        wait(args, &config, starting).await?;
    }

    let path = config.metadata_directory.join(METADATA_PARTITION);
    own_vote::clear(&path, config.node_id).map_err(|source| NodeInitError::WriteConfig { path, source })
}

async fn wait(args: &ConfigureArgs, config: &NodeConfig, starting: &Path) -> Result<(), NodeInitError> {
    // The pod's temporary volume outlives the container.
    let marker = args.to.with_file_name("start-blocked");
    let reported: Option<BlockReason> = fs::read_to_string(&marker).ok().and_then(|text| text.parse().ok());
    let mut was_behind = matches!(reported, Some(BlockReason::FewerRecords | BlockReason::OtherBrokers));
    let began = Instant::now();

    for attempt in 0.. {
        let cluster = read_start_check(&starting.with_file_name(start_check::FILE))?;
        let check = ReplicaCheck {
            broker: config.node_id.cast_signed(),
            config,
            cluster: &cluster,
            was_behind,
            attempt,
        };
        let Some(block) = find_block(&check).await? else { break };
        was_behind |= block.reason == BlockReason::FewerRecords;

        let message = format!("the broker doesn't start, because {}", block.message);
        println!("{message}\n{}", block.details);
        if reported != Some(block.reason) && began.elapsed() > REPORT_AFTER {
            write(&marker, &block.reason.to_string())?;
            write(Path::new(TERMINATION_LOG), &message)?;
            return Err(NodeInitError::StartBlocked(message));
        }

        // Each check reads all partitions, so a long wait checks less often.
        tokio::time::sleep((began.elapsed() / 20).clamp(CHECK_INTERVAL, REPORT_AFTER)).await;
    }

    write(&marker, "")
}

async fn find_block(check: &ReplicaCheck<'_>) -> Result<Option<Block>, NodeInitError> {
    // Kafka can run without its other volumes, but not without this one.
    let directory = &check.config.metadata_directory;
    if trim::is_full(directory) {
        return Ok(Some(Block {
            reason: BlockReason::VolumeFull,
            message: format!(
                "{} {VOLUME_FULL}, or see docs/runbooks/disk-full.md",
                directory.display()
            ),
            details: String::new(),
        }));
    }

    if !check.cluster.applies_to(check.broker) {
        return Ok(None);
    }

    let Comparison {
        obstacles,
        without_leader,
    } = check.run().await?;
    Ok(obstacles.iter().min().map(|obstacle| Block {
        reason: match obstacle {
            StartObstacle::FewerRecords { .. } => BlockReason::FewerRecords,
            _ => BlockReason::OtherBrokers,
        },
        message: replica_check::explain(obstacle, check.cluster),
        details: format!("{REPORT_PREFIX}{}", serde_json::json!(without_leader)),
    }))
}

/// A new cluster has no such file.
fn read_start_check(path: &Path) -> Result<StartCheck, NodeInitError> {
    match fs::read(path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(StartCheck::default()),
        result => result.map_err(|source| NodeInitError::ReadConfig {
            path: path.to_owned(),
            source,
        }),
    }
}

fn write(path: &Path, text: &str) -> Result<(), NodeInitError> {
    fs::write(path, text).map_err(|source| NodeInitError::WriteConfig {
        path: path.to_owned(),
        source,
    })
}
