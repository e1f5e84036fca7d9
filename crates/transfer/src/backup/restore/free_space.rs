//! Keeps the restore of a tiered topic from filling the volumes. Kafka deletes a local segment only after its upload, and
//! a restore may write much faster than that.

use crate::backup::clients::Clients;
use crate::backup::error::BackupError;
use productionkafka_kafka_client::{ClusterMetadata, KafkaError, LogDir, TopicPartition};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const MIN_FREE_PERCENT: i64 = 20;
/// How much of a volume one lane may fill between two checks. All lanes together must stay well below
/// `MIN_FREE_PERCENT`, however fast they write.
const UNCHECKED_PERCENT: i64 = 1;
/// Other producers fill the volumes, too. A shorter interval would cost the brokers time, because they go through all
/// their logs for each `DescribeLogDirs` request.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Twice the default of `log.retention.check.interval.ms`.
const TIMEOUT: Duration = Duration::from_mins(10);

/// Why each waiting partition isn't written.
pub type Waits = RefCell<BTreeMap<TopicPartition, String>>;

/// The log directories of each broker.
type Answers = BTreeMap<i32, Result<Vec<LogDir>, KafkaError>>;

/// Pauses the writer of one partition while a volume with one of its replicas is nearly full.
pub struct Guard<'a> {
    clients: &'a Clients,
    metadata: &'a ClusterMetadata,
    partition: &'a TopicPartition,
    waits: &'a Waits,
    allowance: Allowance,
}

impl<'a> Guard<'a> {
    pub fn new(
        clients: &'a Clients,
        metadata: &'a ClusterMetadata,
        partition: &'a TopicPartition,
        waits: &'a Waits,
    ) -> Self {
        Self {
            clients,
            metadata,
            partition,
            waits,
            allowance: Allowance::none(Instant::now()),
        }
    }

    /// Returns once a batch of this size may be written.
    pub async fn admit(&mut self, bytes: usize) -> Result<(), BackupError> {
        if self.allowance.is_used_up(Instant::now()) {
            let answers = self.wait_for_room().await;
            self.waits.borrow_mut().remove(self.partition);
            self.allowance = Allowance::after_check(&answers?, self.partition, Instant::now());
        }

        self.allowance.spend(bytes);
        Ok(())
    }

    async fn wait_for_room(&self) -> Result<Answers, BackupError> {
        let begun = Instant::now();
        loop {
            let answers = self.clients.log_dirs(self.metadata).await;
            let Some(obstacle) = obstacle(&answers, self.partition) else {
                return Ok(answers);
            };
            if begun.elapsed() > TIMEOUT {
                return Err(BackupError::Invalid(obstacle));
            }

            self.waits.borrow_mut().insert(self.partition.clone(), obstacle);
            sleep(CHECK_INTERVAL).await;
        }
    }
}

/// How much and how long a writer may write without another check.
#[derive(Clone, Copy)]
struct Allowance {
    bytes: i64,
    until: Instant,
}

impl Allowance {
    const fn none(now: Instant) -> Self {
        Self { bytes: 0, until: now }
    }

    /// The smallest volume with a replica decides. If no size is known, only the time counts.
    fn after_check(answers: &Answers, id: &TopicPartition, now: Instant) -> Self {
        let dirs = answers.values().flatten().flatten().filter(|dir| has_replica(dir, id));
        let smallest = dirs.filter_map(|dir| dir.total_bytes).min();

        Self {
            bytes: smallest.map_or(i64::MAX, |total| total / 100 * UNCHECKED_PERCENT),
            until: now + CHECK_INTERVAL,
        }
    }

    fn is_used_up(self, now: Instant) -> bool {
        self.bytes <= 0 || now >= self.until
    }

    fn spend(&mut self, bytes: usize) {
        self.bytes = self.bytes.saturating_sub(i64::try_from(bytes).unwrap_or(i64::MAX));
    }
}

/// Why the partition must wait, if it must. Brokers that don't answer are ignored, because the volumes of a broker that
/// is down don't fill.
fn obstacle(answers: &Answers, id: &TopicPartition) -> Option<String> {
    answers.iter().find_map(|(broker, answer)| match answer {
        Ok(dirs) => dirs.iter().any(|dir| is_crowded(dir, id)).then(|| {
            format!(
                "a volume of broker {broker} has less than {MIN_FREE_PERCENT} % free: if this lasts, check the cluster's \
                 condition TieredStorageHealthy, lower the topic's local retention, or enlarge the volumes"
            )
        }),
        Err(error) if error.code().is_some() => {
            Some(format!("broker {broker} doesn't say how full its volumes are: {}", error.explain()))
        }
        Err(error) => {
            tracing::warn!(broker, error = error.explain(), "can't read the log directories of a broker");
            None
        }
    })
}

fn is_crowded(dir: &LogDir, id: &TopicPartition) -> bool {
    let sizes = dir.usable_bytes.zip(dir.total_bytes);
    sizes.is_some_and(|(usable, total)| usable < total / 100 * MIN_FREE_PERCENT) && has_replica(dir, id)
}

fn has_replica(dir: &LogDir, id: &TopicPartition) -> bool {
    dir.replicas.iter().any(|replica| replica.partition == *id)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backup::clients::LANES;
    use productionkafka_kafka_client::{BrokerError, ErrorCode, LogDirReplica, Target};

    const MIB: i64 = 1 << 20;
    const BATCH_BYTES: usize = 1 << 20;

    fn volume(total: i64, usable: i64, partition: &TopicPartition) -> LogDir {
        LogDir {
            path: "/data".to_owned(),
            error: None,
            total_bytes: Some(total),
            usable_bytes: Some(usable),
            replicas: vec![LogDirReplica {
                partition: partition.clone(),
                size_bytes: total - usable,
                offset_lag: 0,
                future: false,
            }],
        }
    }

    #[test]
    fn lanes_that_write_in_no_time_leave_a_tenth_of_the_smallest_volume_free() {
        let id = TopicPartition::new("payments", 0);
        let now = Instant::now();
        let large = 1 << 40;

        for total in [256 * MIB, 1024 * MIB, 10_240 * MIB] {
            let mut usable = total;
            let mut lanes = [Allowance::none(now); LANES];

            loop {
                // In the worst case, all lanes check before any of them writes.
                let answers = Answers::from([
                    (100, Ok(vec![volume(large, large, &id)])),
                    (101, Ok(vec![volume(total, usable, &id)])),
                ]);
                let before = usable;

                for lane in &mut lanes {
                    if lane.is_used_up(now) {
                        if obstacle(&answers, &id).is_some() {
                            continue;
                        }
                        *lane = Allowance::after_check(&answers, &id, now);
                    }
                    lane.spend(BATCH_BYTES);
                    usable -= MIB;
                }

                assert!(usable > total / 10, "{usable} of {total} bytes are free");
                if usable == before {
                    break;
                }
            }
            assert!(usable < total / 5, "paused with {usable} of {total} bytes free");
        }
    }

    #[test]
    fn a_large_volume_is_checked_once_in_each_interval() {
        let id = TopicPartition::new("payments", 0);
        let other = TopicPartition::new("orders", 0);
        let now = Instant::now();
        let dirs = vec![volume(1 << 40, 1 << 40, &id), volume(MIB, MIB, &other)];

        let mut allowance = Allowance::after_check(&[(100, Ok(dirs))].into(), &id, now);
        allowance.spend(1000 * BATCH_BYTES);

        assert!(!allowance.is_used_up(now + CHECK_INTERVAL / 2));
        assert!(allowance.is_used_up(now + CHECK_INTERVAL));
    }

    #[test]
    fn a_broker_that_rejects_the_request_may_be_full_but_one_that_is_down_is_not() {
        let obstacle = |error| obstacle(&[(100, Err(error))].into(), &TopicPartition::new("payments", 0));
        let rejection = BrokerError::new(ErrorCode::CLUSTER_AUTHORIZATION_FAILED, None);

        assert!(obstacle(KafkaError::rejected("DescribeLogDirs", 100, rejection)).is_some());
        assert_eq!(
            obstacle(KafkaError::NoEndpoint {
                target: Target::Node(100)
            }),
            None
        );
    }
}
