//! Finds and drops the replicas of compacted topics that may have missed deletions, by the rules of
//! `planner::start_check::stale_replicas`.

use super::stored_logs::{Replica, StoredReplicas};
use crate::agent::node_init::checkpoint::{self, CLEANED_OFFSETS, HIGH_WATERMARKS};
use productionkafka_decisions::planner::start_check::stale_replicas::{
    SETTINGS, is_superseded, may_have_missed_deletions,
};
use productionkafka_kafka_client::{
    ConfigQuery, ConfigResource, ErrorCode, KafkaAdmin as _, KafkaClient, KafkaError, PartitionState,
};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

/// For how long Kafka hasn't run on each log directory that it has used.
pub struct Absences(BTreeMap<PathBuf, Duration>);

impl Absences {
    /// Kafka writes its high watermarks every five seconds, also if they haven't changed.
    pub fn read(directories: &[PathBuf]) -> Self {
        let absence = |directory: &PathBuf| {
            let written = fs::metadata(directory.join(HIGH_WATERMARKS)).ok()?.modified().ok()?;
            Some((directory.clone(), written.elapsed().unwrap_or_default()))
        };
        Self(directories.iter().filter_map(absence).collect())
    }

    pub fn longest(&self) -> Duration {
        self.0.values().max().copied().unwrap_or_default()
    }

    fn of(&self, replica: &Replica) -> Option<Duration> {
        self.0.get(replica.path.parent()?).copied()
    }
}

/// It fails unless Kafka has answered all that the decision needs.
pub async fn find<'a>(
    client: &KafkaClient,
    broker: i32,
    stored: &'a StoredReplicas,
    absences: &Absences,
) -> Result<Vec<&'a Replica>, KafkaError> {
    let mut partitions = client.partitions_with_elr().await?.partitions;
    partitions.retain(|partition| partition.replicas.contains(&broker) && stored.of(partition).is_some());

    let topic = |partition: &PartitionState| ConfigResource::Topic(partition.topic.clone());
    let topics: BTreeSet<ConfigResource> = partitions.iter().map(topic).collect();
    let query = ConfigQuery {
        keys: Some(SETTINGS.map(str::to_owned).into()),
        synonyms: false,
    };
    let settings = client.query_configs(topics.into_iter().collect(), query).await?;

    for (topic, outcome) in &settings {
        if let (ConfigResource::Topic(name), Err(error)) = (topic, outcome)
            && error.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
        {
            return Err(KafkaError::of_topic("DescribeConfigs", name, error.clone()));
        }
    }

    partitions.retain(|partition| {
        let absence = stored.of(partition).and_then(|replica| absences.of(replica));
        // Kafka has no settings for a topic that has just been deleted.
        let settings = settings
            .get(&topic(partition))
            .and_then(|entries| entries.as_ref().ok());
        settings
            .zip(absence)
            .is_some_and(|(settings, absence)| may_have_missed_deletions(settings, absence))
    });
    for partition in &mut partitions {
        partition.replicas = partition
            .leader
            .into_iter()
            .filter(|leader| *leader != broker)
            .collect();
    }

    let (logs, mut errors) = client.replica_logs(&partitions).await;
    if let Some((_, error)) = errors.pop_first() {
        return Err(error);
    }

    let stale = partitions.iter().filter_map(|partition| {
        let replica = stored.of(partition)?;
        match replica.valid_end() {
            Ok(own) => is_superseded(broker, own.end, partition, &logs).then_some(replica),
            Err(error) => {
                eprintln!(
                    "can't find out whether {} has missed deletions: {error}",
                    replica.path.display()
                );
                None
            }
        }
    });
    Ok(stale.collect())
}

/// An interruption leaves the whole replica, or a directory that Kafka deletes when it starts.
pub fn remove(replica: &Path) -> io::Result<()> {
    let name = replica.file_name().unwrap_or_default().to_string_lossy();

    // Otherwise the cleaner would take the beginning of the new copy for compacted.
    let key = checkpoint::partition_key(&name);
    checkpoint::edit(&replica.with_file_name(CLEANED_OFFSETS), |entries| {
        entries.retain(|entry| Some(&entry.key) != key.as_ref());
    })?;

    // The longest name of a topic leaves no room for a suffix.
    let deleted = replica.with_file_name("stale-0.0-delete");
    if deleted.try_exists()? {
        fs::remove_dir_all(&deleted)?;
    }
    fs::rename(replica, &deleted)?;
    fs::remove_dir_all(deleted)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::SystemTime;

    #[test]
    fn only_the_replica_and_its_cleaned_offset_are_removed() {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name);
        for name in ["customers-0", "customers-1"] {
            fs::create_dir(at(name)).unwrap();
            fs::write(at(name).join("00000000000000000000.log"), "records").unwrap();
        }
        fs::write(at(CLEANED_OFFSETS), "0\n2\ncustomers 0 70\ncustomers 1 80\n").unwrap();

        remove(&at("customers-0")).unwrap();

        let names = fs::read_dir(directory.path()).unwrap();
        let names: BTreeSet<_> = names.map(|entry| entry.unwrap().path()).collect();
        assert_eq!(names, [at(CLEANED_OFFSETS), at("customers-1")].into());
        assert_eq!(
            fs::read_to_string(at(CLEANED_OFFSETS)).unwrap(),
            "0\n1\ncustomers 1 80\n"
        );
    }

    #[test]
    fn a_volume_has_been_absent_since_its_last_high_watermarks() {
        let [used, new] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let file = fs::File::create(used.path().join(HIGH_WATERMARKS)).unwrap();
        file.set_modified(SystemTime::now() - Duration::from_hours(30)).unwrap();

        let absences = Absences::read(&[used.path().to_owned(), new.path().to_owned()]);
        assert_eq!(absences.0.len(), 1);
        assert_eq!(absences.longest().as_secs() / 3600, 30);
    }
}
