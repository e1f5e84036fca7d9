//! Decides whether a backup may write to a URL.
//!
//! A copy of a cluster, such as one that Velero has restored for a drill, has the original's cluster id and the name of
//! its backup. Only the uids of its resources differ, so those are stored, too.

use crate::backup::bucket::{Bucket, FORMAT, Owner, time_name};
use crate::backup::error::BackupError;
use crate::backup::settings::Settings;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

/// The newest object in this directory names the writer. `backup.json` can't, because some buckets reject overwrites.
const DIRECTORY: &str = "writers";

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Writer {
    backup_uid: String,
    cluster_uid: String,
}

impl Writer {
    /// Whether this writer may continue the backup of `previous`. Either the `KafkaBackup` or the `ProductionKafka` may
    /// have been recreated. If both uids differ, the cluster is a copy, and needs `take_over_from`.
    fn continues(&self, previous: &Self, take_over_from: Option<&str>) -> bool {
        let is_same_cluster = !self.cluster_uid.is_empty() && self.cluster_uid == previous.cluster_uid;
        is_same_cluster || self.backup_uid == previous.backup_uid || take_over_from == Some(&previous.backup_uid)
    }
}

/// Registers this backup as the writer of the URL. Fails if the URL belongs to another backup.
pub async fn claim(bucket: &Bucket, settings: &Settings, cluster_id: &str) -> Result<(), BackupError> {
    let owner = Owner {
        format: FORMAT,
        cluster_id: cluster_id.to_owned(),
        backup: settings.name.clone(),
    };
    let own = Writer {
        backup_uid: settings.uid.clone(),
        cluster_uid: settings.cluster_uid.clone(),
    };
    let previous = last_writer(bucket).await?;
    let is_known_writer = previous.as_ref().is_some_and(|(_, writer)| *writer == own);

    match bucket.claim(&owner).await {
        Err(BackupError::Missing(_)) if is_known_writer => bucket.write_owner(&owner).await?,
        Err(BackupError::Missing(url)) => {
            return Err(BackupError::Invalid(format!(
                "{url} is missing, so the checkpoints there may belong to another backup: put it back, or choose \
                 another path in spec.storage.url"
            )));
        }
        claimed => claimed?,
    }
    if is_known_writer {
        return Ok(());
    }

    let mut time = Timestamp::now();
    if let Some((written, writer)) = previous {
        if !own.continues(&writer, settings.take_over_from.as_deref()) {
            return Err(BackupError::Invalid(format!(
                "{} was written by another copy of this cluster: choose another path in spec.storage.url, or, if this \
                 cluster replaces that one, set spec.takeOverFrom to {:.63}",
                bucket.url_of(""),
                writer.backup_uid
            )));
        }
        time = time.max(written.checked_add(SignedDuration::from_millis(1)).unwrap_or(written));
    }

    let content = serde_json::json!(own).to_string();
    bucket.put(&path(time), content.into()).await
}

fn path(time: Timestamp) -> String {
    format!("{DIRECTORY}/{}.json", time_name(time))
}

/// `None` if no writer is registered at the URL.
async fn last_writer(bucket: &Bucket) -> Result<Option<(Timestamp, Writer)>, BackupError> {
    let entries = bucket.list(DIRECTORY).await?;
    let mut names = entries
        .iter()
        .rev()
        .filter_map(|entry| entry.name.strip_suffix(".json"));
    let Some(time) = names.find_map(|name| name.parse().ok()) else {
        return Ok(None);
    };

    let content = bucket.get(&path(time)).await?;
    let writer = serde_json::from_slice(&content).map_err(|_| BackupError::Damaged(bucket.url_of(&path(time))))?;
    Ok(Some((time, writer)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backup::Credentials;
    use serde_json::{Value, json};

    #[tokio::test]
    async fn the_writer_of_a_released_bucket_keeps_every_key() {
        let url = concat!(env!("CARGO_MANIFEST_DIR"), "/../../src/tests/released/backups/0.5.0");
        let storage = serde_json::from_value(json!({"url": url})).unwrap();
        let bucket = Bucket::open(&storage, &Credentials::default()).unwrap();

        let (time, writer) = last_writer(&bucket).await.unwrap().unwrap();
        let stored: Value = serde_json::from_slice(&bucket.get(&path(time)).await.unwrap()).unwrap();
        assert_eq!(json!(writer), stored);
    }
}
