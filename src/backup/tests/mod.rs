//! Plans, checks and deletions in a directory. The suite `backup` has Kafka and the servers.

mod expiry;
mod history;
mod plan;

use super::bucket::{Bucket, FORMAT, Owner, checkpoint_path};
use super::checkpoint::{Checkpoint, Partition, Topic};
use super::plan::Plan;
use super::save::{check_partition, expire};
use super::segment::{Segment, pieces};
use super::{BackupError, Credentials};
use crate::kafka::TopicPartition;
use jiff::Timestamp;
use proptest::prelude::*;
use serde_json::{from_value, json};

fn bucket() -> (tempfile::TempDir, Bucket) {
    let folder = tempfile::tempdir().unwrap();
    let bucket = Bucket::open(
        &from_value(json!({"url": folder.path()})).unwrap(),
        &Credentials::default(),
    );
    (folder, bucket.unwrap())
}

/// One without committed records, or a gap.
fn segment(first: i64, next: i64, is_gap: bool) -> Segment {
    Segment {
        first,
        next,
        records: 0,
        checksum: (!is_gap).then_some(0),
        bytes: 0,
    }
}

proptest! {
    #[test]
    fn each_offset_comes_from_one_object_and_from_a_gap_only_if_there_is_no_other(
        mut all in prop::collection::vec((0..20_i64, 1..15_i64, any::<bool>()), 0..10),
        start in 0..15_i64,
    ) {
        all.sort_unstable();
        let all: Vec<_> = all.into_iter().map(|(first, count, is_gap)| segment(first, first + count, is_gap)).collect();
        let has = |it: &Segment, offset| (it.first..it.next).contains(&offset).then_some((offset, it.checksum));
        let best = |offset| all.iter().filter_map(|it| has(it, offset)).max();
        let taken = pieces(&all, start..20, "").ok().map(|all| {
            all.into_iter().flat_map(|it| it.offsets.map(move |offset| has(&it.segment, offset).unwrap())).collect()
        });
        prop_assert_eq!(taken, (start..20).map(best).collect::<Option<Vec<_>>>());
    }
}

#[tokio::test]
async fn the_checkpoint_before_the_retention_stays_however_old_it_is() {
    let ((_folder, bucket), at) = (bucket(), |second| Timestamp::from_second(second).unwrap());
    let mut times = vec![at(10), at(20), at(30)];
    for time in &times {
        bucket
            .write_checkpoint(&checkpoint_path(*time), &Checkpoint::default())
            .await
            .unwrap();
    }
    for (cutoff, oldest) in [(5, 10), (19, 10), (20, 20), (1_000, 30)] {
        expire(&bucket, &mut times, at(cutoff)).await.unwrap();
        assert_eq!(bucket.checkpoints().await.unwrap()[0], at(oldest));
    }
}

#[tokio::test]
async fn an_object_stays_while_the_oldest_checkpoint_needs_it_and_a_missing_one_begins_a_new_copy() {
    let ((_folder, bucket), id) = (bucket(), TopicPartition::new("orders", 0));
    let mut now = Partition {
        generation: 2,
        start: 25,
        end: 30,
        next: 30,
        ..Partition::default()
    };
    let directory = now.directory(&id);
    for first in [0, 10, 20] {
        bucket
            .put(&segment(first, first + 10, false).path(&directory), "".into())
            .await
            .unwrap();
    }
    for (generation, start, left) in [(1, 25, 3), (2, 9, 3), (2, 10, 2), (2, 25, 1)] {
        let topic = Topic {
            partitions: [(
                0,
                Partition {
                    generation,
                    start,
                    ..now.clone()
                },
            )]
            .into(),
            ..Topic::default()
        };
        let oldest = Checkpoint {
            topics: [("orders".to_owned(), topic)].into(),
            ..Checkpoint::default()
        };
        check_partition(&bucket, &id, &mut now, &oldest).await.unwrap();
        assert_eq!(bucket.list(&directory).await.unwrap().len(), left);
    }
    now.next = 40;
    let checked = check_partition(&bucket, &id, &mut now, &Checkpoint::default()).await;
    assert!(
        matches!(checked, Err(BackupError::Missing(_))) && now.generation > 2 && now.next == 25 && now.loss.is_some()
    );
}

#[tokio::test]
async fn a_later_format_is_neither_read_nor_written() {
    let (_folder, bucket) = bucket();
    let owner = |format| Owner {
        format,
        cluster_id: "id".into(),
        backup: "all".into(),
    };
    bucket.claim(&owner(FORMAT + 1)).await.unwrap();
    assert!(
        bucket
            .claim(&owner(FORMAT))
            .await
            .unwrap_err()
            .to_string()
            .contains("use a newer one")
    );
}

#[test]
fn a_secret_without_keys_is_rejected_before_anything_connects() {
    let empty = tempfile::tempdir().unwrap();
    for url in ["s3://a", "az://a", "gs://a"] {
        let error = Credentials::read(&from_value(json!({"url": url})).unwrap(), empty.path()).unwrap_err();
        assert!(error.to_string().contains("has no key"), "{error}");
    }
}

#[tokio::test]
async fn a_moment_at_which_a_pod_was_down_has_a_gap_until_a_later_checkpoint_has_its_records() {
    let ((_folder, bucket), at) = (bucket(), |second| Timestamp::from_second(second).unwrap());
    bucket.put("backup.json", r#"{"format": 1}"#.into()).await.unwrap();
    bucket
        .put(&segment(0, 9, false).path("records/orders/0-0"), "".into())
        .await
        .unwrap();
    let topics = [from_value(json!({"name": "orders"})).unwrap()];
    for (time, seen, end, gaps) in [(10, 10, 5, 1), (20, 10, 5, 1), (30, 30, 9, 0)] {
        let topic =
            json!({"partitionCount": 1, "partitions": {"0": {"end": end, "next": end, "completeUntil": at(seen)}}});
        let checkpoint = from_value(json!({"time": at(time), "begun": at(time), "topics": {"orders": topic}})).unwrap();
        bucket
            .write_checkpoint(&checkpoint_path(at(time)), &checkpoint)
            .await
            .unwrap();
        let plan = Plan::new(&bucket, &topics, Some(at(19)), None).await.unwrap();
        let pieces = plan.partitions.values().next().unwrap().pieces(&bucket).await.unwrap();
        assert_eq!((plan.gaps.len(), pieces[0].offsets.end), (gaps, end), "{time}");
    }
    bucket.put(&checkpoint_path(at(40)), "damaged".into()).await.unwrap();
    assert!(Plan::new(&bucket, &topics, Some(at(30)), None).await.is_ok());
}
