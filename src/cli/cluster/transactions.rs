//! Shows the open transactions at which consumers with `read_committed` stop.

use crate::cli::output::terminal::{known, plain, table};
use crate::overview::text::duration;
use jiff::Timestamp;
use productionkafka_kafka_client::groups::lag::seconds_between;
use productionkafka_kafka_client::{KafkaClient, KafkaError, TopicPartition};
use serde::Serialize;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Transaction {
    transactional_id: Option<String>,
    producer_id: Option<i64>,
    age_seconds: Option<i64>,
    partitions: Vec<BlockedPartition>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct BlockedPartition {
    topic: String,
    partition: i32,
    first_offset: i64,
}

pub async fn open_in(kafka: &KafkaClient, partitions: &[TopicPartition]) -> Result<Vec<Transaction>, KafkaError> {
    let open = kafka.open_transactions(partitions).await?;
    let now = Timestamp::now();

    let blocked = |(id, first_offset): (TopicPartition, i64)| BlockedPartition {
        topic: id.topic,
        partition: id.partition,
        first_offset,
    };
    let all = open.into_iter().map(|transaction| Transaction {
        transactional_id: transaction.id,
        producer_id: transaction.producer,
        age_seconds: transaction.began.map(|began| seconds_between(began, now)),
        partitions: transaction.first_offsets.into_iter().map(blocked).collect(),
    });
    Ok(all.collect())
}

/// A table after a blank line, or nothing.
pub fn section(all: &[Transaction]) -> String {
    if all.is_empty() {
        return String::new();
    }

    let rows = all.iter().map(|transaction| {
        let partitions = transaction.partitions.iter();
        let names = partitions.map(|blocked| format!("{}-{}", blocked.topic, blocked.partition));
        [
            known(transaction.transactional_id.as_ref()),
            known(transaction.producer_id),
            known(transaction.age_seconds.map(duration)),
            plain(names.collect::<Vec<_>>().join(", ")),
        ]
    });
    format!(
        "\n{}",
        table(Some(["OPEN-TRANSACTION", "PRODUCER-ID", "AGE", "BLOCKS"]), rows)
    )
}
