//! At which checkpoint a plan ends its transactions. The topic `out` has some, and the topic `in` has none.

use super::empty_bucket;
use super::history::at;
use crate::backup::bucket::{Bucket, checkpoint_path};
use crate::backup::checkpoint::Checkpoint;
use crate::backup::plan::{Plan, Query};
use crate::backup::save::expiry::first_needed_offset;
use productionkafka_kafka_client::TopicPartition;
use serde_json::{Value, from_value, json};

/// Each topic gets a record in each second. The group is two records behind, and the cut one.
fn checkpoint(second: i64) -> Value {
    let partition = json!({"generation": 1, "end": second, "next": second, "completeUntil": at(second)});
    let topic = json!({"id": "a", "partitionCount": 1, "partitions": {"0": partition}});
    let cut = json!({"0": {"start": 0, "end": second - 1}});

    let mut checkpoint = json!({
        "time": at(second), "begun": at(second), "topics": {"in": topic, "out": topic},
        "transactions": {"cut": {"in": cut, "out": cut}},
    });
    checkpoint["topics"]["in"]["groups"] = json!({"app": {"0": {"offset": second - 2}}});
    checkpoint["topics"]["out"]["partitions"]["0"]["hasTransactions"] = json!(true);
    checkpoint
}

/// A bucket with checkpoints at 10, 20 and 30 seconds. `change` applies to those from `changed_from` on.
async fn bucket_with(changed_from: i64, change: fn(&mut Value)) -> (tempfile::TempDir, Bucket) {
    let (folder, bucket) = empty_bucket();
    for second in [10, 20, 30] {
        let mut checkpoint = checkpoint(second);
        if second >= changed_from {
            change(&mut checkpoint);
        }

        let checkpoint = from_value(checkpoint).unwrap();
        bucket
            .write_checkpoint(&checkpoint_path(at(second)), &checkpoint)
            .await
            .unwrap();
    }
    (folder, bucket)
}

async fn plan(bucket: &Bucket, topic: &str, until: Option<i64>, ends_at_checkpoint: Option<bool>) -> Plan {
    let query = Query {
        topics: &[from_value(json!({"name": topic})).unwrap()],
        until: until.map(at),
        ends_at_checkpoint,
        ..Query::default()
    };
    Plan::of(bucket, &query).await.unwrap()
}

/// The end of the transactions in `out`, the group's offset, and the end of `in`.
fn ends(plan: &Plan) -> (Option<i64>, i64, i64) {
    let selection = |topic| &plan.partitions[&TopicPartition::new(topic, 0)];
    let cut_end = selection("out").cut.as_ref().map(|cut| cut.end);
    (
        cut_end,
        plan.topics["in"].groups["app"][&0].offset,
        selection("in").offsets.end,
    )
}

fn fail_cut(checkpoint: &mut Value) {
    checkpoint["transactions"] = json!({"unknown": "a leader has changed"});
}

#[tokio::test]
async fn transactions_and_groups_end_at_one_cut_and_other_records_at_the_restore_point() {
    let (_folder, bucket) = bucket_with(99, fail_cut).await;

    for (until, ends_at_checkpoint, expected) in [
        (None, None, (Some(29), 28, 30)),
        (Some(25), None, (Some(19), 18, 30)),
        (Some(25), Some(true), (Some(19), 18, 20)),
        (Some(25), Some(false), (None, 18, 30)),
    ] {
        let plan = plan(&bucket, "*", until, ends_at_checkpoint).await;
        assert_eq!(ends(&plan), expected, "{until:?} {ends_at_checkpoint:?}");
        assert_eq!(plan.gaps, [""; 0]);
    }
}

#[tokio::test]
async fn a_cut_that_is_unknown_or_not_saved_is_passed_over_and_a_longer_way_back_is_a_gap() {
    let hang: fn(&mut Value) = |checkpoint| checkpoint["topics"]["out"]["partitions"]["0"]["next"] = json!(21);
    let lose_leader: fn(&mut Value) = |checkpoint| checkpoint["transactions"]["cut"]["out"] = json!({});

    for change in [fail_cut, hang, lose_leader] {
        let (_folder, bucket) = bucket_with(30, change).await;
        let plan = plan(&bucket, "*", None, None).await;
        assert_eq!((ends(&plan), plan.checkpoint), ((Some(19), 18, 30), at(20)));
    }

    for (failed_from, expected, gap) in [
        (20, (Some(9), 8, 30), "are missing: a leader has changed"),
        (10, (None, 28, 30), "may be split"),
    ] {
        let (_folder, bucket) = bucket_with(failed_from, fail_cut).await;
        let all = plan(&bucket, "*", None, None).await;
        assert_eq!(ends(&all), expected);
        assert!(all.gaps[0].contains(gap), "{:?}", all.gaps);

        let without_transactions = plan(&bucket, "in", None, None).await;
        assert_eq!(
            (without_transactions.checkpoint, without_transactions.gaps.len()),
            (at(30), 0)
        );
    }
}

#[tokio::test]
async fn a_checkpoint_of_an_earlier_version_is_restored_as_it_is_with_a_note() {
    let (_folder, bucket) = bucket_with(10, |checkpoint| checkpoint["transactions"] = Value::Null).await;
    let plan = plan(&bucket, "*", Some(25), None).await;

    assert_eq!(ends(&plan), (None, 18, 30));
    assert!(
        plan.gaps.is_empty() && plan.notes[0].contains("may be split"),
        "{:?}",
        plan.notes
    );
}

#[tokio::test]
async fn a_deleted_topic_keeps_its_last_transactions_only_if_it_is_restored_alone() {
    let (_folder, bucket) = bucket_with(30, |checkpoint| {
        checkpoint["topics"].as_object_mut().unwrap().remove("out");
    })
    .await;

    assert!(!plan(&bucket, "out", Some(29), None).await.has_whole_transactions);
    assert!(plan(&bucket, "*", Some(29), None).await.has_whole_transactions);
}

#[tokio::test]
async fn records_that_were_deleted_after_the_cut_are_kept_and_restored() {
    let (_folder, bucket) = bucket_with(30, |checkpoint| {
        checkpoint["transactions"]["cut"]["out"]["0"]["start"] = json!(22);
        checkpoint["topics"]["out"]["partitions"]["0"]["start"] = json!(30);
    })
    .await;
    let id = TopicPartition::new("out", 0);
    let last: Checkpoint = bucket.checkpoint(at(30)).await.unwrap();

    assert_eq!(plan(&bucket, "*", None, None).await.partitions[&id].offsets, 22..30);
    assert_eq!(first_needed_offset(&id, last.partition(&id).unwrap(), &last), 22);
}
