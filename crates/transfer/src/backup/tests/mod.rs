//! Plans, checks and deletions in a directory. The suite `backup` has Kafka and the servers.

mod expiry;
mod history;
mod plan;
mod transactions;

use super::bucket::{Bucket, FORMAT, Owner, checkpoint_path};
use super::checkpoint::{Checkpoint, Partition, Topic};
use super::plan::{Plan, Query};
use super::save::{check_partition, expire};
use super::segment::{Segment, pieces};
use super::{BackupError, Credentials};
use history::at;
use productionkafka_api::ObjectStorage;
use productionkafka_kafka_client::TopicPartition;
use proptest::prelude::*;
use serde_json::{from_value, json};

fn storage(url: &str) -> ObjectStorage {
    from_value(json!({"url": url})).unwrap()
}

/// The bucket exists until the folder is dropped.
fn empty_bucket() -> (tempfile::TempDir, Bucket) {
    let folder = tempfile::tempdir().unwrap();
    let storage = storage(folder.path().to_str().unwrap());
    let bucket = Bucket::open(&storage, &Credentials::default()).unwrap();
    (folder, bucket)
}

/// A segment without committed records, or a gap.
fn segment(first: i64, next: i64, is_gap: bool) -> Segment {
    Segment {
        first,
        next,
        records: 0,
        checksum: if is_gap { None } else { Some(0) },
        bytes: 0,
    }
}

fn any_segment() -> impl Strategy<Value = Segment> {
    (0..20_i64, 1..15_i64, any::<bool>()).prop_map(|(first, count, is_gap)| segment(first, first + count, is_gap))
}

fn covers(segment: &Segment, offset: i64) -> bool {
    (segment.first..segment.next).contains(&offset)
}

fn checkpoint_with(id: &TopicPartition, partition: Partition) -> Checkpoint {
    let topic = Topic {
        partitions: [(id.partition, partition)].into(),
        ..Topic::default()
    };
    Checkpoint {
        topics: [(id.topic.clone(), topic)].into(),
        ..Checkpoint::default()
    }
}

proptest! {
    #[test]
    fn each_offset_comes_from_one_object_and_from_a_gap_only_if_there_is_no_other(
        mut segments in prop::collection::vec(any_segment(), 0..10),
        start in 0..15_i64,
    ) {
        segments.sort_by_key(|segment| segment.first);
        let is_covered = |offset: i64| segments.iter().any(|segment| covers(segment, offset));
        let is_saved = |offset: i64| {
            segments.iter().any(|segment| covers(segment, offset) && segment.checksum.is_some())
        };

        let taken = pieces(&segments, start..20, "");
        prop_assert_eq!(taken.is_ok(), (start..20).all(is_covered));

        if let Ok(taken) = taken {
            let offsets: Vec<i64> = taken.iter().flat_map(|piece| piece.offsets.clone()).collect();
            prop_assert_eq!(offsets, (start..20).collect::<Vec<i64>>());

            for piece in taken {
                for offset in piece.offsets {
                    prop_assert!(covers(&piece.segment, offset));
                    prop_assert_eq!(piece.segment.checksum.is_some(), is_saved(offset));
                }
            }
        }
    }
}

#[tokio::test]
async fn the_checkpoint_before_the_retention_stays_however_old_it_is() {
    let (_folder, bucket) = empty_bucket();
    let mut times = vec![at(10), at(20), at(30)];
    for time in &times {
        let path = checkpoint_path(*time);
        bucket.write_checkpoint(&path, &Checkpoint::default()).await.unwrap();
    }

    for (cutoff, oldest) in [(5, 10), (19, 10), (20, 20), (1_000, 30)] {
        expire(&bucket, &mut times, at(cutoff)).await.unwrap();
        assert_eq!(bucket.checkpoints().await.unwrap()[0], at(oldest));
    }
}

#[tokio::test]
async fn an_object_stays_while_the_oldest_checkpoint_needs_it_and_a_missing_one_begins_a_new_copy() {
    let (_folder, bucket) = empty_bucket();
    let id = TopicPartition::new("orders", 0);
    let mut partition = Partition {
        generation: 2,
        start: 25,
        end: 30,
        next: 30,
        ..Partition::default()
    };

    let directory = partition.directory(&id);
    for first in [0, 10, 20] {
        let path = segment(first, first + 10, false).path(&directory);
        bucket.put(&path, "".into()).await.unwrap();
    }

    for (generation, start, objects_left) in [(1, 25, 3), (2, 9, 3), (2, 10, 2), (2, 25, 1)] {
        let at_oldest = Partition {
            generation,
            start,
            ..partition.clone()
        };
        let oldest = checkpoint_with(&id, at_oldest);

        check_partition(&bucket, &id, &mut partition, &oldest).await.unwrap();
        assert_eq!(bucket.list(&directory).await.unwrap().len(), objects_left);
    }

    // No object has the offsets 30 to 39.
    partition.next = 40;
    let checked = check_partition(&bucket, &id, &mut partition, &Checkpoint::default()).await;

    assert!(matches!(checked, Err(BackupError::Missing(_))));
    assert!(partition.generation > 2);
    assert_eq!(partition.next, 25);
    assert!(partition.loss.is_some());
}

#[tokio::test]
async fn a_later_format_is_neither_read_nor_written() {
    let (_folder, bucket) = empty_bucket();
    let owner = |format| Owner {
        format,
        cluster_id: "id".into(),
        backup: "all".into(),
    };
    bucket.claim(&owner(FORMAT + 1)).await.unwrap();

    let error = bucket.claim(&owner(FORMAT)).await.unwrap_err();
    assert!(error.to_string().contains("use a newer one"), "{error}");
}

#[test]
fn a_secret_without_keys_is_rejected_before_anything_connects() {
    let empty_secret = tempfile::tempdir().unwrap();

    for url in ["s3://a", "az://a", "gs://a"] {
        let error = Credentials::read(&storage(url), empty_secret.path()).unwrap_err();
        assert!(error.to_string().contains("has no key"), "{error}");
    }
}

#[tokio::test]
async fn a_moment_at_which_a_pod_was_down_has_a_gap_until_a_later_checkpoint_has_its_records() {
    let (_folder, bucket) = empty_bucket();
    let segment_path = segment(0, 9, false).path("records/orders/0-0");
    bucket.put("backup.json", r#"{"format": 1}"#.into()).await.unwrap();
    bucket.put(&segment_path, "".into()).await.unwrap();

    let topics = [from_value(json!({"name": "orders"})).unwrap()];
    let until = |second| Query {
        topics: &topics,
        until: Some(at(second)),
        ..Query::default()
    };
    for (time, end_read_at, end, gaps) in [(10, 10, 5, 1), (20, 10, 5, 1), (30, 30, 9, 0)] {
        let partition = json!({"end": end, "next": end, "completeUntil": at(end_read_at)});
        let topic = json!({"partitionCount": 1, "partitions": {"0": partition}});
        let checkpoint = from_value(json!({"time": at(time), "begun": at(time), "topics": {"orders": topic}})).unwrap();
        let path = checkpoint_path(at(time));
        bucket.write_checkpoint(&path, &checkpoint).await.unwrap();

        let plan = Plan::of(&bucket, &until(19)).await.unwrap();
        assert_eq!(plan.gaps.len(), gaps, "{time}");

        let selection = plan.partitions.values().next().unwrap();
        let pieces = selection.pieces(&bucket).await.unwrap();
        assert_eq!(pieces[0].offsets.end, end, "{time}");
    }

    // A damaged checkpoint doesn't block an earlier one that is complete.
    bucket.put(&checkpoint_path(at(40)), "damaged".into()).await.unwrap();
    assert!(Plan::of(&bucket, &until(30)).await.is_ok());
}
