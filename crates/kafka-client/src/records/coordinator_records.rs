//! The records that coordinators write to `__transaction_state` and `__consumer_offsets`.
//!
//! Kafka describes them in `TransactionLogValue.json`, `OffsetCommitKey.json` and `OffsetCommitValue.json`. It adds only
//! tagged fields at their ends (KIP-915), which aren't read here.

use super::record::{Fields, Record, Unreadable};
use super::varint;
use crate::partition::TopicPartition;
use bytes::Buf;
use std::collections::BTreeSet;

/// Values of `TransactionStatus`.
const PREPARE_COMMIT: i8 = 2;
const COMPLETE_COMMIT: i8 = 4;
/// Higher types of keys describe the members of groups.
const LAST_OFFSET_COMMIT_KEY: i16 = 1;

/// A record of `__transaction_state`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionChange {
    pub producer: i64,
    pub step: TransactionStep,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransactionStep {
    /// The commit is decided. Each of these partitions gets a marker after this record.
    PrepareCommit(BTreeSet<TopicPartition>),
    /// All markers are below the high watermarks. The producer's next transaction begins after this record.
    CompleteCommit,
    Other,
}

/// A record of `__consumer_offsets` that sets or deletes a committed offset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OffsetCommit {
    pub group: String,
    pub partition: TopicPartition,
    /// The offset and its metadata. `None` deletes them.
    pub position: Option<(i64, String)>,
}

struct Reader<'a> {
    rest: &'a [u8],
    /// Flexible versions have lengths of a variable size (KIP-482).
    is_flexible: bool,
}

impl Reader<'_> {
    /// Reads the version at the beginning. `None` for one after `first_flexible`, whose layout is unknown.
    fn version(&mut self, first_flexible: i16) -> Option<i16> {
        let version = self.rest.try_get_i16().ok()?;
        self.is_flexible = version == first_flexible;
        (0..=first_flexible).contains(&version).then_some(version)
    }

    /// A null counts as empty.
    fn compact_length(&mut self) -> Option<usize> {
        varint::read_unsigned(&mut self.rest)?.saturating_sub(1).try_into().ok()
    }

    fn array_length(&mut self) -> Option<usize> {
        if self.is_flexible {
            return self.compact_length();
        }
        self.rest.try_get_i32().ok()?.max(0).try_into().ok()
    }

    fn string(&mut self) -> Option<String> {
        let length = if self.is_flexible {
            self.compact_length()?
        } else {
            self.rest.try_get_i16().ok()?.max(0).try_into().ok()?
        };
        Some(String::from_utf8_lossy(self.rest.split_off(..length)?).into_owned())
    }

    fn skip(&mut self, bytes: usize) -> Option<()> {
        self.rest.split_off(..bytes).map(drop)
    }

    fn skip_tagged_fields(&mut self) -> Option<()> {
        if self.is_flexible {
            for _ in 0..varint::read_unsigned(&mut self.rest)? {
                let _tag = varint::read_unsigned(&mut self.rest)?;
                let size = varint::read_unsigned(&mut self.rest)?;
                self.skip(size.try_into().ok()?)?;
            }
        }
        Some(())
    }
}

const fn reader(rest: &[u8]) -> Reader<'_> {
    Reader {
        rest,
        is_flexible: false,
    }
}

impl TransactionChange {
    /// `None` for the deletion of a transactional id that has expired.
    pub fn of(record: &Record<'_>) -> Result<Option<Self>, Unreadable> {
        let damaged = Unreadable::Damaged { last: record.offset };
        let value = record.fields().ok_or(damaged)?.value;
        value.map(|value| Self::parse(value).ok_or(damaged)).transpose()
    }

    fn parse(value: &[u8]) -> Option<Self> {
        let mut value = reader(value);
        value.version(1)?;

        let producer = value.rest.try_get_i64().ok()?;
        let _epoch = value.rest.try_get_i16().ok()?;
        let _timeout = value.rest.try_get_i32().ok()?;

        let step = match value.rest.try_get_i8().ok()? {
            PREPARE_COMMIT => TransactionStep::PrepareCommit(Self::partitions(&mut value)?),
            COMPLETE_COMMIT => TransactionStep::CompleteCommit,
            _ => TransactionStep::Other,
        };
        Some(Self { producer, step })
    }

    fn partitions(value: &mut Reader<'_>) -> Option<BTreeSet<TopicPartition>> {
        let mut partitions = BTreeSet::new();
        for _ in 0..value.array_length()? {
            let topic = value.string()?;
            for _ in 0..value.array_length()? {
                partitions.insert(TopicPartition::new(&topic, value.rest.try_get_i32().ok()?));
            }
            value.skip_tagged_fields()?;
        }
        Some(partitions)
    }
}

impl OffsetCommit {
    /// `None` for the other records of the topic.
    pub fn of(record: &Record<'_>) -> Result<Option<Self>, Unreadable> {
        let damaged = Unreadable::Damaged { last: record.offset };
        let Fields { key, value, .. } = record.fields().ok_or(damaged)?;

        let mut key = key.ok_or(damaged)?;
        if key.try_get_i16().map_err(|_| damaged)? > LAST_OFFSET_COMMIT_KEY {
            return Ok(None);
        }
        Self::parse(key, value).map(Some).ok_or(damaged)
    }

    fn parse(key: &[u8], value: Option<&[u8]>) -> Option<Self> {
        let mut key = reader(key);
        let group = key.string()?;
        let partition = TopicPartition::new(key.string()?, key.rest.try_get_i32().ok()?);

        let position = match value {
            Some(value) => Some(Self::position(value)?),
            None => None,
        };
        Some(Self {
            group,
            partition,
            position,
        })
    }

    fn position(value: &[u8]) -> Option<(i64, String)> {
        const FIRST_WITH_LEADER_EPOCH: i16 = 3;

        let mut value = reader(value);
        let version = value.version(4)?;

        let offset = value.rest.try_get_i64().ok()?;
        if version >= FIRST_WITH_LEADER_EPOCH {
            value.skip(size_of::<i32>())?;
        }
        Some((offset, value.string()?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_commit_names_its_partitions_in_both_versions_and_a_later_version_is_unreadable() {
        let head: &[u8] = &[0, 0, 0, 0, 0, 0, 0, 7, 0, 1, 0, 0, 0, 9, 2];
        let fixed: &[u8] = &[0, 0, 0, 1, 0, 1, b'a', 0, 0, 0, 2, 0, 0, 0, 3, 0, 0, 0, 5];
        let flexible: &[u8] = &[3, 2, b'a', 2, 0, 0, 0, 3, 1, 9, 1, 0, 2, b'a', 2, 0, 0, 0, 5, 0];
        let commit = TransactionChange {
            producer: 7,
            step: TransactionStep::PrepareCommit([3, 5].map(|number| TopicPartition::new("a", number)).into()),
        };

        for (version, partitions, expected) in [
            (0, fixed, Some(&commit)),
            (1, flexible, Some(&commit)),
            (2, flexible, None),
        ] {
            let value = [&[0, version], head, partitions].concat();
            assert_eq!(TransactionChange::parse(&value).as_ref(), expected, "{version}");
        }
    }

    #[test]
    fn a_committed_offset_is_read_in_each_version() {
        let offset: &[u8] = &[0, 0, 0, 0, 0, 0, 0, 7];
        let rests: [(u8, &[u8]); 3] = [
            (1, &[0, 1, b'm']),
            (3, &[0, 0, 0, 1, 0, 1, b'm']),
            (4, &[0, 0, 0, 1, 2, b'm']),
        ];

        for (version, rest) in rests {
            let value = [&[0, version], offset, rest].concat();
            assert_eq!(OffsetCommit::position(&value), Some((7, "m".to_owned())), "{version}");
        }
    }
}
