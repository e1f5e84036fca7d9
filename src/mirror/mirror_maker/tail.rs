//! Reads the committed records of a topic with one partition, each one once.

use crate::kafka::log_client::Edge;
use crate::kafka::records::{CommittedBatches, Record};
use crate::kafka::{KafkaClient, KafkaError};
use std::ops::ControlFlow;
use std::time::Duration;
use tokio::time::sleep;

const BYTES: usize = 1024 * 1024;
/// How often, and how long, an open transaction is waited for.
const WAITS: u32 = 20;
const WAIT: Duration = Duration::from_millis(50);

pub struct Tail {
    pub topic: String,
    pub next: i64,
}

impl Tail {
    /// The offset at which a topic ends. One that doesn't exist yet will begin at 0.
    pub async fn end(client: &KafkaClient, topic: &str) -> Result<i64, KafkaError> {
        match client.first_log(topic).await? {
            Some(log) => client.log_offset(Edge::End, &log).await,
            None => Ok(0),
        }
    }

    /// Returns whether all was read that the topic had when the call began.
    pub async fn read(&mut self, client: &KafkaClient, mut visit: impl FnMut(&Record<'_>)) -> Result<bool, KafkaError> {
        let Some(log) = client.first_log(&self.topic).await? else {
            return Ok(true);
        };
        let (end, mut waits) = (client.log_offset(Edge::End, &log).await?, 0);
        let unreadable = |_| KafkaError::missing("Fetch", &log.partition);
        while self.next < end && waits < WAITS {
            let (part, before) = (client.fetch_one(&log, self.next, BYTES).await?, self.next);
            for batch in CommittedBatches::of(&part) {
                let batch = batch.map_err(unreadable)?;
                let each = |record: Record<'_>| {
                    visit(&record);
                    ControlFlow::Continue(())
                };
                if batch.is_visible {
                    let _never_breaks = batch.each_record(self.next, BYTES, each).map_err(unreadable)?;
                }
                self.next = self.next.max(batch.end().offset);
            }
            if self.next == before {
                waits += 1;
                sleep(WAIT).await;
            }
        }
        Ok(self.next >= end)
    }
}
