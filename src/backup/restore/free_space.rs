//! Keeps the restore of a tiered topic from filling the volumes. Kafka deletes a local segment only after its upload, and
//! a restore may write much faster than that.

use crate::backup::clients::Clients;
use crate::backup::error::BackupError;
use crate::kafka::{ClusterMetadata, LogDir, TopicPartition};
use std::time::Duration;
use tokio::time::{Instant, sleep};

const MIN_FREE_PERCENT: i64 = 20;
/// For each request, a broker goes through all its logs.
pub const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Twice the default of `log.retention.check.interval.ms`.
const TIMEOUT: Duration = Duration::from_mins(10);

/// Waits until each volume with a replica of the partition has room.
pub async fn wait(clients: &Clients, metadata: &ClusterMetadata, id: &TopicPartition) -> Result<(), BackupError> {
    let begun = Instant::now();
    loop {
        // A broker that doesn't answer is down, and then its volume doesn't fill.
        let answers = clients.log_dirs(metadata).await;
        let mut brokers = answers.iter();
        let Some((broker, _)) = brokers.find(|(_, dirs)| dirs.iter().flatten().any(|dir| is_crowded(dir, id))) else {
            return Ok(());
        };

        if begun.elapsed() > TIMEOUT {
            return Err(BackupError::Invalid(format!(
                "a volume of broker {broker} has had less than {MIN_FREE_PERCENT} % free for {} minutes: check the \
                 cluster's condition TieredStorageHealthy, lower the topic's local retention, or enlarge the volumes",
                TIMEOUT.as_secs() / 60
            )));
        }
        sleep(CHECK_INTERVAL).await;
    }
}

fn is_crowded(dir: &LogDir, id: &TopicPartition) -> bool {
    let sizes = dir.usable_bytes.zip(dir.total_bytes);
    sizes.is_some_and(|(usable, total)| usable < total / 100 * MIN_FREE_PERCENT)
        && dir.replicas.iter().any(|replica| replica.partition == *id)
}
