//! Decompresses and prints records. It has a thread of its own, so that the next ones are fetched meanwhile.

use super::record_format::{as_json, as_text};
use crate::cli::error::CommandError;
use crate::cli::output;
use productionkafka_kafka_client::TopicPartition;
use productionkafka_kafka_client::records::{Record, StoredBatch, Unreadable};
use std::ops::ControlFlow;
use tokio::sync::mpsc;

/// Lines are printed together, because a system call for each takes longer than reading it.
const OUTPUT_BYTES: usize = 64 << 10;
/// Of a record after it's decompressed.
const MAX_RECORD_BYTES: usize = 100 << 20;

/// Batches of one partition that follow each other.
pub struct Part {
    pub id: TopicPartition,
    /// The first batch may begin before this offset.
    pub first_offset: i64,
    pub batches: Vec<StoredBatch>,
}

pub struct Printer {
    is_json: bool,
    /// Records that may still be printed. It is 0 once nobody reads the output.
    remaining: u64,
    unprinted: String,
}

impl Printer {
    pub fn new(is_json: bool, most_records: Option<u64>) -> Self {
        Self {
            is_json,
            remaining: most_records.unwrap_or(u64::MAX),
            unprinted: String::new(),
        }
    }

    /// Blocks until the parts end, or breaks when no more records are wanted.
    pub fn print_all(mut self, mut parts: mpsc::Receiver<Part>) -> Result<ControlFlow<()>, CommandError> {
        while let Some(part) = parts.blocking_recv() {
            let printed = self.print_part(&part);
            self.flush();
            printed.map_err(|error| unreadable(&part.id, &error))?;

            if self.remaining == 0 {
                return Ok(ControlFlow::Break(()));
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    fn print_part(&mut self, part: &Part) -> Result<(), Unreadable> {
        for batch in &part.batches {
            if batch.is_visible && self.remaining > 0 {
                let print = |record: Record<'_>| self.print_one(&part.id, &record);
                let _ = batch.each_record(part.first_offset, MAX_RECORD_BYTES, print)?;
            }
        }
        Ok(())
    }

    fn print_one(&mut self, id: &TopicPartition, record: &Record<'_>) -> ControlFlow<()> {
        let Some(fields) = record.fields() else {
            output::note(format_args!(
                "the record at offset {} of {id} is damaged",
                record.offset
            ));
            return ControlFlow::Continue(());
        };

        let line = if self.is_json {
            as_json(id, record, &fields)
        } else {
            as_text(id, record, &fields)
        };
        self.unprinted.push_str(&line);
        self.unprinted.push('\n');
        self.remaining -= 1;
        if self.unprinted.len() >= OUTPUT_BYTES {
            self.flush();
        }

        if self.remaining == 0 {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    }

    fn flush(&mut self) {
        let lines = self.unprinted.strip_suffix('\n');
        if lines.is_some_and(|lines| !output::stream(lines)) {
            self.remaining = 0;
        }
        self.unprinted.clear();
    }
}

pub fn unreadable(id: &TopicPartition, error: &Unreadable) -> CommandError {
    CommandError::Failed(format!("can't read {id}: {error}"))
}
