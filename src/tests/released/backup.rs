//! `backups/` has buckets that releases have filled from real Kafka, which the suite `backup` also restores. Its folder
//! `documents` has the stored documents with every field set. Never change any of them.

use crate::cli::backup::{dump, list, verify};
use crate::cli::flags::OutputFlag;
use productionkafka_kafka_client::TopicPartition;
use productionkafka_transfer::backup::Credentials;
use productionkafka_transfer::backup::bucket::{Bucket, Owner, checkpoint_path};
use productionkafka_transfer::backup::checkpoint::{Checkpoint, PartitionCut, Transactions};
use productionkafka_transfer::backup::deletion::Deletion;
use productionkafka_transfer::backup::report::{BackupReport, RestoreReport};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The folder, and the topic and the group with the same records and offset. Version 0.2.0 has written the first.
const BUCKETS: [(&str, &str, &str); 3] = [
    ("1", "sample", "sample"),
    ("0.5.0", "recorded-orders", "recorded-readers"),
    ("0.6.0", "recorded-orders", "recorded-readers"),
];

fn path(name: &str) -> String {
    format!("{}/src/tests/released/backups/{name}", env!("CARGO_MANIFEST_DIR"))
}

fn open(folder: &str) -> Bucket {
    let storage = serde_json::from_value(json!({"url": path(folder)})).unwrap();
    Bucket::open(&storage, &Credentials::default()).unwrap()
}

fn assert_keeps_every_key<T: Serialize + DeserializeOwned>(stored: &[u8], name: &str) {
    let read: T = serde_json::from_slice(stored).unwrap();
    assert_eq!(json!(read), serde_json::from_slice::<Value>(stored).unwrap(), "{name}");
}

/// The key, value and headers of each record, with its timestamp.
fn written_records() -> Vec<(Value, i64)> {
    let three = |key| {
        [
            json!([key, "value", [["twice", {"base64": "/wA="}], ["twice", null]]]),
            json!(["", null, []]),
            json!([null, "", []]),
        ]
    };
    let written = ["none", "gzip", "snappy", "lz4", "zstd"].into_iter().flat_map(three);
    written.zip(1_700_000_000_000..).collect()
}

#[tokio::test]
async fn a_backup_of_each_release_opens_whole() {
    for (folder, name, group) in BUCKETS {
        let bucket = open(folder);
        verify(OutputFlag::default(), &bucket).await.unwrap();
        let listing = list(OutputFlag::default(), &bucket).await.unwrap();
        assert!(listing.contains(&format!("\n{name} ")), "{listing}");

        let checkpoint = bucket.checkpoint(bucket.checkpoints().await.unwrap()[0]).await.unwrap();
        let topic = &checkpoint.topics[name];
        assert_eq!(topic.partition_count, 2);
        assert_eq!(topic.config["retention.ms"], "-1");
        assert_eq!(topic.groups[group][&0].offset, 15);

        let mut text = Vec::new();
        dump(&bucket, name.into(), None, &mut text).await.unwrap();
        let lines = serde_json::Deserializer::from_slice(&text).into_iter::<Value>();
        let found = lines.map(Result::unwrap).map(|line| {
            let content = json!([line["key"], line["value"], line["headers"]]);
            (content, line["timestamp"].as_i64().unwrap())
        });
        assert_eq!(found.collect::<Vec<_>>(), written_records(), "{folder}");
    }
}

#[tokio::test]
async fn a_dump_has_the_transactions_after_the_cut() {
    const TOPIC: &str = "recorded-orders";
    let recorded = open("0.6.0");
    let time = *recorded.checkpoints().await.unwrap().last().unwrap();
    let mut checkpoint = recorded.checkpoint(time).await.unwrap();

    let nothing = BTreeMap::from([(0, PartitionCut::default()), (1, PartitionCut::default())]);
    checkpoint.transactions = Some(Transactions::Cut([(TOPIC.to_owned(), nothing)].into()));
    let partition = checkpoint.partition_mut(&TopicPartition::new(TOPIC, 0)).unwrap();
    partition.has_transactions = true;
    let directory = partition.directory(&TopicPartition::new(TOPIC, 0));

    let folder = tempfile::tempdir().unwrap();
    let storage = serde_json::from_value(json!({"url": folder.path()})).unwrap();
    let bucket = Bucket::open(&storage, &Credentials::default()).unwrap();
    bucket
        .write_checkpoint(&checkpoint_path(time), &checkpoint)
        .await
        .unwrap();
    for entry in recorded.list(&directory).await.unwrap() {
        let path = format!("{directory}/{}", entry.name);
        let content = recorded.get(&path).await.unwrap();
        bucket.put(&path, content.into()).await.unwrap();
    }

    let mut text = Vec::new();
    dump(&bucket, TOPIC.into(), None, &mut text).await.unwrap();
    assert_eq!(
        String::from_utf8(text).unwrap().lines().count(),
        written_records().len()
    );
}

#[tokio::test]
async fn each_kind_of_object_in_a_bucket_keeps_every_key() {
    for folder in ["0.5.0", "0.6.0"] {
        let bucket = open(folder);
        assert_keeps_every_key::<Owner>(&bucket.get("backup.json").await.unwrap(), folder);

        let times = bucket.checkpoints().await.unwrap();
        let progress = bucket.list("progress").await.unwrap();
        let progress = progress.iter().map(|entry| format!("progress/{}", entry.name));
        for path in times.iter().copied().map(checkpoint_path).chain(progress) {
            let compressed = bucket.get(&path).await.unwrap();
            let text = std::io::read_to_string(flate2::read::GzDecoder::new(&compressed[..])).unwrap();
            assert_keeps_every_key::<Checkpoint>(text.as_bytes(), &path);
        }

        let last = bucket.checkpoint(*times.last().unwrap()).await.unwrap();
        assert!(last.topics["recorded-table"].partitions[&0].replaced.is_some());
        assert_eq!(last.transactions.is_some(), folder != "0.5.0");

        let deletions = Deletion::list(&bucket).await.unwrap();
        assert_eq!((&deletions[0].topic_id, deletions[0].next), (&last.former[0].id, 5));
        bucket.get(&deletions[0].path()).await.unwrap();
    }
}

#[test]
fn reports_and_checkpoints_with_every_field_keep_every_key() {
    let read = |name: &str| std::fs::read(path(&format!("documents/{name}.json"))).unwrap();

    assert_keeps_every_key::<BackupReport>(&read("backup-report"), "the backup's report");
    assert_keeps_every_key::<RestoreReport>(&read("restore-report"), "the restore's report");
    for name in ["checkpoint", "checkpoint-without-cut"] {
        assert_keeps_every_key::<Checkpoint>(&read(name), name);
    }
}
