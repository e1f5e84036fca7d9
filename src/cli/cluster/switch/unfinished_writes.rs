//! Finds records that the mirror can't read yet, because their transaction is open or they aren't replicated.

use super::old_cluster::Brokers;
use super::wait::wait;
use crate::cli::error::CommandError;
use productionkafka_kafka_client::TopicPartition;
use productionkafka_kafka_client::log::log_client::{Edge, by_leader};
use std::collections::BTreeMap;

/// The offsets at which the logs ended when they were first read.
type Ends = BTreeMap<TopicPartition, i64>;

/// Names a partition whose last stable offset is before the end of its leader's log.
pub async fn unfinished_write(brokers: &Brokers) -> Result<Option<String>, CommandError> {
    unfinished_before(brokers, &mut Ends::new()).await
}

/// Waits until the transactions that are open now have ended. Producers may begin others meanwhile.
pub async fn wait_for_open_transactions(brokers: &Brokers) -> Result<(), CommandError> {
    let mut ends = Ends::new();
    wait(async || unfinished_before(brokers, &mut ends).await).await
}

/// Reads the ends if `ends` is empty.
async fn unfinished_before(Brokers { kafka, .. }: &Brokers, ends: &mut Ends) -> Result<Option<String>, CommandError> {
    let metadata = kafka.layout(None).await?;
    let mut logs = Vec::new();
    for (topic, layout) in &metadata.topics {
        for number in layout.partitions.keys() {
            let id = TopicPartition::new(topic, *number);
            let Some(log) = metadata.log(&id) else {
                return Ok(Some(format!("partition {id} of the old cluster has no leader")));
            };
            logs.push(log);
        }
    }

    // The ends are read first, so that commits of running consumers don't look unfinished for ever.
    let leaders = by_leader(&logs);
    if ends.is_empty() {
        for (leader, partitions) in &leaders {
            let of_leader = kafka.log_ends(*leader, partitions).await?;
            ends.extend(of_leader.into_iter().map(|(id, end)| (id, end.offset)));
        }
    }
    let stable = kafka.log_offsets(Edge::Stable, &leaders).await;

    for id in logs.iter().map(|log| &log.partition) {
        let (Some(Ok(stable)), Some(end)) = (stable.get(id), ends.get(id)) else {
            // The partition may be new, or have another leader, so the next call reads the ends again.
            ends.clear();
            return Ok(Some(format!(
                "partition {id} of the old cluster doesn't report its offsets"
            )));
        };
        if stable < end {
            return Ok(Some(describe(id, *stable)));
        }
    }
    Ok(None)
}

/// The offsets don't show whether a transaction hangs. To abort one that its producer commits later would lose its
/// records in this partition, so only a tool that asks the coordinator is advised.
fn describe(id: &TopicPartition, stable_offset: i64) -> String {
    format!(
        "partition {id} of the old cluster has an open transaction at offset {stable_offset}, or records that aren't \
         replicated; wait, because its producer or its timeout ends a transaction, by default within 15 minutes; after \
         that, run `kafka-transactions.sh --bootstrap-server HOST:PORT find-hanging --topic {} --partition {}` with \
         the old cluster's address",
        id.topic, id.partition
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_advice_for_an_open_transaction_only_reads() {
        let advice = describe(&TopicPartition::new("payouts", 3), 70);

        assert!(advice.contains("--bootstrap-server HOST:PORT find-hanging --topic payouts --partition 3"));
        assert!(!advice.contains("abort"), "{advice}");
    }
}
