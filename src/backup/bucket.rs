//! The objects below the address of one backup.

use super::checkpoint::Checkpoint;
use super::error::BackupError;
use super::store::{self, Credentials};
use crate::api::ObjectStorage;
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use jiff::Timestamp;
use object_store::path::Path;
use object_store::{ObjectStore, ObjectStoreExt, PutPayload};
use serde::{Deserialize, Serialize};

/// The version of the layout that is written. No later one can be read.
pub const FORMAT: u32 = 1;
const OWNER: &str = "backup.json";
const CHECKPOINTS: &str = "checkpoints";
/// No object that a backup writes has more bytes.
const MAX_OBJECT_BYTES: u64 = 256 << 20;

/// Whose backup this is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Owner {
    pub format: u32,
    #[serde(default)]
    pub cluster_id: String,
    /// Name of the `KafkaBackup`.
    #[serde(default)]
    pub backup: String,
}

pub struct Bucket {
    store: Box<dyn ObjectStore>,
    url: String,
}

/// An object in a directory.
pub struct Entry {
    pub name: String,
    pub bytes: i64,
}

pub fn checkpoint_path(time: Timestamp) -> String {
    format!("{CHECKPOINTS}/{}.json.gz", time.strftime("%Y%m%dT%H%M%S%.3fZ"))
}

impl Bucket {
    /// Nothing connects yet.
    pub fn open(storage: &ObjectStorage, credentials: &Credentials) -> Result<Self, BackupError> {
        let url = storage.url.trim_end_matches('/').to_owned();
        let invalid = |why: &dyn std::fmt::Display| BackupError::Invalid(format!("can't use {url}: {why}"));

        match store::open(storage, credentials) {
            Ok(Some(store)) => Ok(Self { store, url }),
            Ok(None) => Err(invalid(&"write s3://, az://, gs:// or a directory")),
            Err(error) => Err(invalid(&error)),
        }
    }

    pub fn url_of(&self, path: &str) -> String {
        format!("{}/{path}", self.url)
    }

    fn failed(&self, verb: &'static str, path: &str) -> impl Fn(object_store::Error) -> BackupError {
        move |error| BackupError::storage(verb, self.url_of(path), &error)
    }

    pub async fn get(&self, path: &str) -> Result<Bytes, BackupError> {
        match self.store.get(&Path::from(path)).await {
            Ok(found) if found.meta.size > MAX_OBJECT_BYTES => Err(BackupError::Damaged(self.url_of(path))),
            Ok(found) => found.bytes().await.map_err(self.failed("read", path)),
            Err(object_store::Error::NotFound { .. }) => Err(BackupError::Missing(self.url_of(path))),
            Err(error) => Err(self.failed("read", path)(error)),
        }
    }

    pub async fn put(&self, path: &str, content: PutPayload) -> Result<(), BackupError> {
        let written = self.store.put(&Path::from(path), content).await;
        written.map_err(self.failed("write", path))?;
        Ok(())
    }

    /// Sorted by name.
    pub async fn list(&self, directory: &str) -> Result<Vec<Entry>, BackupError> {
        let listing = self.store.list(Some(&Path::from(directory))).map_ok(|object| Entry {
            name: object.location.filename().unwrap_or_default().to_owned(),
            bytes: object.size.cast_signed(),
        });
        let mut entries: Vec<Entry> = listing.try_collect().await.map_err(self.failed("list", directory))?;

        // The library promises no order.
        entries.sort_by(|left, right| left.name.cmp(&right.name));
        Ok(entries)
    }

    /// The paths of the directories in a directory.
    pub async fn directories(&self, directory: &str) -> Result<Vec<String>, BackupError> {
        let listing = self.store.list_with_delimiter(Some(&Path::from(directory))).await;
        let listing = listing.map_err(self.failed("list", directory))?;
        Ok(listing.common_prefixes.into_iter().map(String::from).collect())
    }

    /// An object that is already gone is no error. Any error names the first path.
    pub async fn delete(&self, paths: Vec<String>) -> Result<(), BackupError> {
        let Some(first) = paths.first().cloned() else {
            return Ok(());
        };

        let locations = stream::iter(paths).map(|path| Ok(Path::from(path))).boxed();
        let mut results = self.store.delete_stream(locations);
        while let Some(result) = results.next().await {
            match result {
                Ok(_) | Err(object_store::Error::NotFound { .. }) => {}
                Err(error) => return Err(self.failed("delete", &first)(error)),
            }
        }
        Ok(())
    }

    /// `None` if there's no backup here. Fails for a format that this version doesn't know.
    pub async fn owner(&self) -> Result<Option<Owner>, BackupError> {
        let bytes = match self.get(OWNER).await {
            // With checkpoints, the address isn't free: a backup that claimed it would delete them as they expire.
            Err(BackupError::Missing(_)) if self.list(CHECKPOINTS).await?.is_empty() => return Ok(None),
            bytes => bytes?,
        };
        let owner: Owner = serde_json::from_slice(&bytes).map_err(|_| BackupError::Damaged(self.url_of(OWNER)))?;

        if owner.format > FORMAT {
            let url = &self.url;
            let format = owner.format;
            return Err(BackupError::Invalid(format!(
                "{url} has format {format}, and this version reads up to {FORMAT}: use a newer one"
            )));
        }
        Ok(Some(owner))
    }

    /// Fails if the address belongs to another backup, whose objects must be neither mixed with these nor deleted.
    pub async fn claim(&self, own: &Owner) -> Result<(), BackupError> {
        match self.owner().await? {
            None => self.put(OWNER, serde_json::json!(own).to_string().into()).await,
            Some(owner) if owner == *own => Ok(()),
            Some(Owner { cluster_id, backup, .. }) => Err(BackupError::Invalid(format!(
                "{} belongs to KafkaBackup {backup:.63} of cluster {cluster_id:.63}, and this cluster is {}: \
                 choose another path in spec.storage.url",
                self.url, own.cluster_id
            ))),
        }
    }

    /// The times of all checkpoints, the oldest first.
    pub async fn checkpoints(&self) -> Result<Vec<Timestamp>, BackupError> {
        let entries = self.list(CHECKPOINTS).await?;
        let times = entries
            .iter()
            .filter_map(|entry| entry.name.strip_suffix(".json.gz")?.parse::<Timestamp>().ok());
        Ok(times.collect())
    }

    pub async fn checkpoint(&self, time: Timestamp) -> Result<Checkpoint, BackupError> {
        self.read_checkpoint(&checkpoint_path(time)).await
    }

    pub async fn read_checkpoint(&self, path: &str) -> Result<Checkpoint, BackupError> {
        let bytes = self.get(path).await?;
        Checkpoint::decode(&bytes).ok_or_else(|| BackupError::Damaged(self.url_of(path)))
    }

    pub async fn write_checkpoint(&self, path: &str, checkpoint: &Checkpoint) -> Result<(), BackupError> {
        let bytes = checkpoint
            .encode()
            .map_err(|error| BackupError::Invalid(format!("can't encode {path}: {error}")))?;
        self.put(path, bytes.into()).await
    }
}
