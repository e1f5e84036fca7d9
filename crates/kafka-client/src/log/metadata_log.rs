//! Finds unclean leader elections in the metadata log. No other request shows them once the new leader serves.
//!
//! The fetch has no replica id, so the quorum doesn't count this client as an observer (`LeaderState`).

use super::{FetchedPartition, Leader, LogPosition, ReadFrom};
use crate::client::call::Caller;
use crate::connection::endpoint::Target;
use crate::connection::sizes::LARGEST;
use crate::errors::KafkaError;
use crate::partition::TopicPartition;
use crate::records::varint::read_unsigned;
use crate::records::{CommittedBatches, Unreadable};
use crate::topics::topic_id::TopicId;
use crate::wire::logs::Fetch;
use bytes::Buf as _;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use uuid::Uuid;

const TOPIC: &str = "__cluster_metadata";
/// `Uuid.METADATA_TOPIC_ID`.
const TOPIC_ID: TopicId = TopicId(Uuid::from_u128(1));
const FETCH_BYTES: i32 = 1 << 20;

// From `PartitionChangeRecord.json`.
const PARTITION_CHANGE_RECORD: u64 = 5;
pub const LEADER_TAG: u64 = 1;
pub const LEADER_RECOVERY_STATE_TAG: u64 = 5;
pub const ELR_TAG: u64 = 6;
pub const LAST_KNOWN_ELR_TAG: u64 = 7;
pub const RECOVERING: &[u8] = &[1];
const NO_LEADER: &[u8] = &[0xff; 4];
pub const EMPTY_LIST: &[u8] = &[1];
const LIST_OF_ONE: &[u8] = &[2];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LeaderChange {
    /// In the metadata log.
    pub offset: i64,
    pub topic: TopicId,
    pub partition: i32,
    pub leadership: Leadership,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Leadership {
    /// The last replica has left the ISR. Kafka records that only with eligible leader replicas (KIP-966).
    Ended {
        last_leader: i32,
    },
    CleanElection,
    UncleanElection {
        winner: Option<i32>,
    },
}

/// What one part of the metadata log contains.
#[derive(Debug, PartialEq, Eq)]
pub struct ElectionPage {
    pub changes: Vec<LeaderChange>,
    pub next_offset: i64,
}

pub(crate) async fn election_page(
    caller: &Caller,
    controller: Leader,
    offset: i64,
) -> Result<ElectionPage, KafkaError> {
    let from = ReadFrom {
        partition: TopicPartition::new(TOPIC, 0),
        topic: TOPIC_ID,
        leader_epoch: controller.epoch,
        // The present epoch is valid with every offset after the start of the log (`validateOffsetAndEpoch`).
        position: LogPosition {
            offset,
            epoch: controller.epoch,
        },
    };
    let fetch = Fetch {
        from: vec![from],
        wait_ms: 0,
        most: FETCH_BYTES,
    };

    let mut parts = caller.call(Target::Controller(controller.id), fetch).await?;
    let (_, part) = parts.pop().ok_or_else(|| KafkaError::missing("Fetch", &TOPIC))?;
    let part = part.map_err(|error| KafkaError::rejected("Fetch", controller.id, error))?;

    if offset < part.start {
        tracing::warn!(
            from = offset,
            to = part.start,
            "Kafka has deleted these offsets of the metadata log, so they aren't checked for unclean elections"
        );
    }
    parse_election_page(&part, offset).map_err(|unreadable| {
        KafkaError::missing(
            "Fetch",
            &format!("a valid batch at offset {} of {TOPIC}", unreadable.last()),
        )
    })
}

fn parse_election_page(part: &FetchedPartition, offset: i64) -> Result<ElectionPage, Unreadable> {
    // Up to the start of its log, the controller offers a snapshot instead of records.
    let mut page = ElectionPage {
        changes: Vec::new(),
        next_offset: offset.max(part.start.saturating_add(1)),
    };

    for batch in CommittedBatches::of(part) {
        let batch = batch?;
        // Controllers also send what the quorum hasn't committed yet.
        if batch.last >= part.end {
            break;
        }

        page.next_offset = batch.end().offset;
        if batch.is_visible {
            let _all = batch.each_record(offset, LARGEST, |record| {
                page.changes
                    .extend(record.value().and_then(|value| leader_change(record.offset, value)));
                ControlFlow::Continue(())
            })?;
        }
    }
    Ok(page)
}

/// `None` for all other records.
fn leader_change(offset: i64, mut value: &[u8]) -> Option<LeaderChange> {
    let _frame_version = read_unsigned(&mut value)?;
    if read_unsigned(&mut value)? != PARTITION_CHANGE_RECORD {
        return None;
    }

    let _version = read_unsigned(&mut value)?;
    let partition = value.try_get_i32().ok()?;
    let topic = TopicId(Uuid::from_u128(value.try_get_u128().ok()?));

    let mut changed_fields = BTreeMap::new();
    for _ in 0..read_unsigned(&mut value)? {
        let tag = read_unsigned(&mut value)?;
        let size = usize::try_from(read_unsigned(&mut value)?).ok()?;
        changed_fields.insert(tag, value.split_off(..size)?);
    }

    Some(LeaderChange {
        offset,
        topic,
        partition,
        leadership: leadership(&changed_fields)?,
    })
}

/// What a change of a partition says about its leader, if anything.
pub fn leadership(changed_fields: &BTreeMap<u64, &[u8]>) -> Option<Leadership> {
    let broker = |bytes: &[u8]| Some(i32::from_be_bytes(bytes.try_into().ok()?)).filter(|id| *id >= 0);
    let winner = changed_fields.get(&LEADER_TAG).and_then(|field| broker(field));

    if is_unclean(changed_fields) {
        Some(Leadership::UncleanElection { winner })
    } else if winner.is_some() {
        Some(Leadership::CleanElection)
    } else {
        let last_leader = broker(changed_fields.get(&LAST_KNOWN_ELR_TAG)?.strip_prefix(LIST_OF_ONE)?)?;
        Some(Leadership::Ended { last_leader })
    }
}

/// Only an unclean election sets the state `RECOVERING` (KIP-704). But the state lasts until the ISR changes, which never
/// happens with one replica, and the record of the next election then leaves it out.
///
/// That election still clears the last known leader, which only a partition without a leader has. A clean one would also
/// take the new leader out of the ELR (`PartitionChangeBuilder`).
fn is_unclean(changed_fields: &BTreeMap<u64, &[u8]>) -> bool {
    let field = |tag: u64| changed_fields.get(&tag).copied();
    let gets_leader = field(LEADER_TAG).is_some_and(|leader| leader != NO_LEADER);
    let was_offline = field(LAST_KNOWN_ELR_TAG) == Some(EMPTY_LIST);

    field(LEADER_RECOVERY_STATE_TAG) == Some(RECOVERING) || gets_leader && was_offline && field(ELR_TAG).is_none()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::records::Batch;

    /// A log with a change of partition 7 for each of these recovery states.
    fn log(states: &[u8], high_watermark: i64) -> FetchedPartition {
        let mut records = Vec::new();
        for (offset, state) in (0_i64..).zip(states) {
            let leader_and_state = [2, 1, 4, 0, 0, 0, 100, 5, 1, *state];
            let value = [&[1, 5, 2, 0, 0, 0, 7][..], &[9; 16], &leader_and_state].concat();
            records.extend(offset.to_be_bytes());
            records.extend(&Batch::of_value(&value, 0).encode(None)[8..]);
        }

        FetchedPartition {
            start: 0,
            end: high_watermark,
            stable: high_watermark,
            diverges: None,
            aborted: Vec::new(),
            records: records.into(),
        }
    }

    #[test]
    fn only_new_and_committed_unclean_elections_count() {
        let found = parse_election_page(&log(&[1, 0, 1, 1], 3), 1).unwrap();

        let change = |offset, leadership| LeaderChange {
            offset,
            topic: TopicId(Uuid::from_bytes([9; 16])),
            partition: 7,
            leadership,
        };
        let unclean = Leadership::UncleanElection { winner: Some(100) };
        assert_eq!(
            found.changes,
            [change(1, Leadership::CleanElection), change(2, unclean)]
        );
        assert_eq!(found.next_offset, 3);
    }

    #[test]
    fn a_partition_that_goes_offline_names_its_last_leader() {
        let fields = [(LEADER_TAG, NO_LEADER), (LAST_KNOWN_ELR_TAG, &[2, 0, 0, 0, 101])];
        assert_eq!(leadership(&fields.into()), Some(Leadership::Ended { last_leader: 101 }));
        assert_eq!(leadership(&[(LEADER_TAG, NO_LEADER)].into()), None);
    }

    #[test]
    fn reading_continues_after_the_part_that_kafka_has_deleted() {
        let part = FetchedPartition {
            start: 500,
            ..log(&[], 900)
        };
        assert_eq!(parse_election_page(&part, 20).unwrap().next_offset, 501);
    }

    #[test]
    fn a_second_unclean_election_is_found_without_the_recovery_state() {
        let leader = (LEADER_TAG, &[0, 0, 0, 100][..]);
        let was_offline = (LAST_KNOWN_ELR_TAG, EMPTY_LIST);

        for (change, fields, expected) in [
            ("the last leader is elected", vec![leader, was_offline], true),
            (
                "an eligible replica is elected",
                vec![leader, was_offline, (ELR_TAG, EMPTY_LIST)],
                false,
            ),
            ("a replica in sync is elected", vec![leader], false),
            ("the leader stops", vec![(LEADER_TAG, NO_LEADER), was_offline], false),
        ] {
            assert_eq!(is_unclean(&fields.into_iter().collect()), expected, "{change}");
        }
    }
}
