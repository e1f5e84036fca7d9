//! Reads record batches as brokers store them, and writes their records to other logs without changing them. This
//! module does no I/O.

mod batch;
mod compression;
mod coordinator_records;
mod extract;
mod format;
mod legacy;
mod record;
mod stored;
#[cfg(test)]
mod tests;
pub(crate) mod varint;

pub use batch::{Batch, Origin, Run};
pub use coordinator_records::{OffsetCommit, TransactionChange, TransactionStep};
pub use extract::{Extract, Sizes, extract, extract_before};
pub use record::{Fields, Record, Unreadable};
pub(crate) use stored::extent;
pub use stored::{CommittedBatches, StoredBatch, TransactionPart};
