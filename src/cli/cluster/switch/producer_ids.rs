//! Keeps the new cluster from giving out the producer ids of the old one. A producer that runs through the switch keeps its
//! id. If a new producer had the same, a broker could take a record for a duplicate, and acknowledge it without storing it.

use super::clusters::Clusters;
use super::wait::wait;
use crate::cli::error::CommandError;
use crate::cli::output;
use futures::future::try_join_all;
use productionkafka_kafka_client::{ErrorCode, KafkaClient};

/// Each broker takes its ids in blocks of this size.
const BLOCK: i64 = 1_000;
/// Kafka has no request that skips ids, so each one takes a request.
const MAX_SKIPPED: i64 = 200_000;
const CONCURRENT_REQUESTS: usize = 32;

pub async fn skip_those_in_use(clusters: &Clusters) -> Result<(), CommandError> {
    let old = clusters.old.brokers().await?;
    let mut highest = 0;
    for broker in &old.ids {
        highest = highest.max(next_id(&old.kafka, *broker).await? + BLOCK);
    }
    if highest > MAX_SKIPPED {
        output::note(format_args!(
            "warning: the new cluster reuses producer ids above {MAX_SKIPPED}: restart all producers soon after the switch"
        ));
    }

    let kafka = &clusters.new.kafka().await?;
    let skip = async |broker| {
        while next_id(kafka, broker).await? < highest.min(MAX_SKIPPED) {}
        Ok::<_, CommandError>(())
    };
    let brokers = kafka.layout(Some(Vec::new())).await?.brokers;
    try_join_all(
        brokers
            .iter()
            .filter_map(|broker| broker.node_id)
            .flat_map(|id| [id; CONCURRENT_REQUESTS])
            .map(&skip),
    )
    .await
    .map(drop)
}

/// A broker answers with an error while it waits for its next block.
async fn next_id(kafka: &KafkaClient, broker: i32) -> Result<i64, CommandError> {
    let mut id = 0;
    wait(async || match kafka.next_producer_id(broker).await {
        Ok(next) => {
            id = next;
            Ok(None)
        }
        Err(error) if error.code().is_some_and(ErrorCode::is_transient) => Ok(Some(error.explain())),
        Err(error) => Err(error.into()),
    })
    .await?;
    Ok(id)
}
