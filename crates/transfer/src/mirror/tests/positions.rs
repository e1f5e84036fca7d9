//! Properties of stored positions, and of the place where copying continues.

use crate::mirror::offset_map::OffsetMap;
use crate::mirror::position::StoredPosition;
use crate::mirror::resume::{Facts, Restart, resume};
use productionkafka_api::SkippedRecords;
use productionkafka_kafka_client::log::log_client::LogRange;
use productionkafka_kafka_client::records::Run;
use productionkafka_kafka_client::{LogPosition, TopicId, TopicPartition};
use proptest::prelude::*;
use uuid::Uuid;

const SOURCE_TOPIC: TopicId = TopicId(Uuid::from_u128(1));
const OTHER_TOPIC: TopicId = TopicId(Uuid::from_u128(2));

/// Copied batches with gaps on both sides. They are few enough for the map to keep all of them.
fn runs() -> impl Strategy<Value = Vec<Run>> {
    proptest::collection::vec((0_i64..3, 0_i64..3, 1_i64..10), 1..12).prop_map(|batches| {
        let mut runs = Vec::new();
        let mut from = 0;
        let mut to = 0;
        for (source_gap, target_gap, count) in batches {
            from += source_gap;
            to += target_gap;
            runs.push(Run { from, to, count });
            from += count;
            to += count;
        }
        runs
    })
}

fn position_after(runs: &[Run]) -> StoredPosition {
    let map: OffsetMap = runs.iter().copied().collect();
    StoredPosition {
        next: LogPosition::at(map.end().unwrap().from),
        primary_epoch: 2,
        topic: SOURCE_TOPIC,
        map,
        misses_tombstones: false,
    }
}

/// What has happened to a partition since its position was stored.
#[derive(Debug)]
struct Changes {
    id: TopicPartition,
    topic: TopicId,
    source: LogRange,
    target: LogRange,
    restart: Option<Restart>,
    skip: SkippedRecords,
}

impl Changes {
    fn facts(&self) -> Facts<'_> {
        Facts {
            id: &self.id,
            topic: self.topic,
            source: self.source,
            target: self.target,
            restart: self.restart,
            skip: vec![&self.skip],
        }
    }
}

fn range() -> impl Strategy<Value = LogRange> {
    (0_i64..50, 0_i64..80).prop_map(|(start, length)| LogRange {
        start,
        end: start + length,
    })
}

fn changes() -> impl Strategy<Value = Changes> {
    let topic = prop_oneof![4 => Just(SOURCE_TOPIC), 1 => Just(OTHER_TOPIC)];
    let restart = proptest::option::of(prop_oneof![
        Just(Restart::Replaced),
        Just(Restart::OutOfRange),
        (0_i64..80).prop_map(Restart::Shortened),
    ]);

    (topic, range(), range(), restart, range()).prop_map(|(topic, source, target, restart, skipped)| Changes {
        id: TopicPartition::new("orders", 0),
        topic,
        source,
        target,
        restart,
        skip: SkippedRecords {
            topic: "orders".into(),
            partition: 0,
            from: skipped.start,
            to: skipped.end,
        },
    })
}

proptest! {
    #[test]
    fn a_position_is_read_as_it_was_written(runs in runs()) {
        let stored = position_after(&runs);

        prop_assert_eq!(StoredPosition::parse(&stored.to_position()), Some(stored));
    }

    #[test]
    fn a_reversed_position_leads_from_each_copy_to_its_original(runs in runs()) {
        let stored = position_after(&runs);

        let reversed = stored.reversed(OTHER_TOPIC);

        prop_assert_eq!(reversed.next.offset, stored.copy_end());
        for run in runs {
            for index in 0..run.count {
                prop_assert_eq!(reversed.map.translate(run.to + index).offset, run.from + index);
            }
        }
        prop_assert_eq!(reversed.reversed(SOURCE_TOPIC), stored);
    }

    #[test]
    fn a_jump_continues_at_the_end_of_the_copy_and_keeps_earlier_records(runs in runs(), next in 0_i64..100) {
        let mut stored = position_after(&runs);
        let copy_end = stored.copy_end();

        stored.jump(LogPosition::at(next));

        prop_assert_eq!(stored.copy_end(), copy_end);
        prop_assert_eq!(stored.map.translate(next).offset, copy_end);
        for run in runs.iter().filter(|run| run.from < next) {
            prop_assert_eq!(stored.map.translate(run.from).offset, run.to);
        }
    }

    #[test]
    fn no_position_changes_without_a_reported_loss(runs in runs(), changes in changes()) {
        let before = position_after(&runs);
        let mut stored = before.clone();

        let losses = resume(&mut stored, &changes.facts());

        if losses.is_empty() {
            prop_assert_eq!(stored, before);
        }
    }

    #[test]
    fn records_that_the_source_has_are_only_left_out_if_the_spec_says_so(runs in runs(), changes in changes()) {
        let mut stored = position_after(&runs);
        let first_uncopied = if changes.topic == SOURCE_TOPIC {
            stored.next.offset.max(changes.source.start)
        } else {
            changes.source.start
        };

        resume(&mut stored, &changes.facts());

        prop_assert!(stored.next.offset >= changes.source.start);
        prop_assert!(stored.copy_end() <= changes.target.end);
        for left_out in first_uncopied..stored.next.offset {
            prop_assert!((changes.skip.from..=changes.skip.to).contains(&left_out));
            prop_assert!(left_out < changes.source.end, "a future record is left out");
        }
    }
}
