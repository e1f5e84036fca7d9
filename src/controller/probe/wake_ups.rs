//! Shortens the pause in writes that follows a change of the leader, while the operator restarts pods.
//!
//! A follower asks the new leader for a partition only after its open fetch request to that broker has ended. In a quiet
//! cluster that takes `replica.fetch.wait.max.ms`, and writes with `acks=all` wait as long. A record in the probe's
//! partition ends the request at once. A shorter `replica.fetch.wait.max.ms` would do so, too, but it costs CPU time all day,
//! and each fetch goes through all partitions.

use super::state::Shared;
use productionkafka_kafka_client::PartitionState;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_millis(100);

/// Waits for `pause`. While pods are restarted, it writes to the partition meanwhile. These writes aren't measured.
pub async fn during_pause(shared: &Shared, partition: &PartitionState, pause: Duration) {
    let end = tokio::time::Instant::now() + pause;
    let _ = tokio::time::timeout_at(end, wake_followers(shared, partition)).await;
    tokio::time::sleep_until(end).await;
}

/// Ends with the first error, because brokers log each write that they reject.
async fn wake_followers(shared: &Shared, partition: &PartitionState) {
    let Some(leader) = partition.leader else { return };
    let mut is_restarting = shared.is_restarting.subscribe();

    while is_restarting.wait_for(|is_restarting| *is_restarting).await.is_ok() {
        let access = shared.access();
        let (written, ()) = tokio::join!(access.client.append(partition, leader), tokio::time::sleep(INTERVAL));
        if written.is_err() {
            return;
        }
    }
}
