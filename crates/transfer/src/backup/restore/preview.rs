//! Finds out what a restore will write, what blocks each topic, and what will differ. The dry run and the restore
//! both use this, so they agree. It changes nothing.

use super::groups;
use super::topic_settings::{self, ClusterDefaults};
use super::topics::{self, ExistingTopic};
use crate::backup::bucket::Bucket;
use crate::backup::checkpoint::{Topic, is_repartition_topic};
use crate::backup::clients::Clients;
use crate::backup::error::BackupError;
use crate::backup::plan::{Plan, Selection};
use crate::backup::report::{LISTED, RestoreReport, listed};
use crate::backup::segment::Piece;
use crate::backup::settings::Request;
use futures::{StreamExt, stream};
use jiff::Timestamp;
use productionkafka_api::{RestorePhase, RestoredTopic};
use productionkafka_kafka_client::topics::topic_config;
use productionkafka_kafka_client::{ClusterMetadata, KafkaError, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};

const MAX_CONCURRENT_LISTINGS: usize = 16;
/// About 4 MiB. The partitions that don't fit are listed again when they are written.
const MAX_KEPT_PIECES: usize = 60_000;

/// What has to happen in Kafka before a topic gets records.
#[derive(Clone, Default, PartialEq, Eq)]
pub enum Preparation {
    #[default]
    Nothing,
    Create,
    /// Apply `ACCEPT_ALL`. Contains the original settings, which are put back afterwards.
    AcceptAll(BTreeMap<String, String>),
}

#[derive(Default)]
pub struct TopicPreview {
    pub status: RestoredTopic,
    pub obstacles: Vec<String>,
    pub preparation: Preparation,
    /// Kafka moves its older records to tiered storage while it is restored.
    pub offloads: bool,
    /// In milliseconds since 1970.
    oldest_timestamp: Option<i64>,
}

pub struct Preview {
    /// By their names in the backup.
    pub topics: BTreeMap<String, TopicPreview>,
    pub gaps: Vec<String>,
    pub notes: Vec<String>,
    pub defaults: ClusterDefaults,
    /// The listings of partitions without missing objects, so that the restore needn't list them again.
    pub pieces: BTreeMap<TopicPartition, Vec<Piece>>,
}

pub struct Previewer<'a> {
    pub clients: &'a Clients,
    pub bucket: &'a Bucket,
    pub plan: &'a Plan,
    pub request: &'a Request,
    /// Says what earlier attempts have done.
    pub report: &'a RestoreReport,
}

/// What the bucket has of one partition.
#[derive(Default)]
struct PartitionPreview {
    records: i64,
    bytes: i64,
    oldest_timestamp: Option<i64>,
    gaps: Vec<String>,
    pieces: Vec<Piece>,
    missing: Vec<BackupError>,
}

impl TopicPreview {
    fn oldest_age_ms(&self) -> Option<i64> {
        let now = Timestamp::now().as_millisecond();
        self.oldest_timestamp.map(|oldest| now.saturating_sub(oldest))
    }

    pub fn is_finished(&self) -> bool {
        self.status.phase == Some(RestorePhase::Succeeded)
    }

    /// `phase`: that of a topic that is neither blocked nor finished.
    pub fn to_status(&self, phase: RestorePhase) -> RestoredTopic {
        let mut status = self.status.clone();
        status.problem = self.obstacles.first().map(|obstacle| format!("{obstacle:.1000}"));
        status.differences = listed(status.differences);

        let unfinished = if status.problem.is_some() {
            RestorePhase::Blocked
        } else {
            phase
        };
        status.phase.get_or_insert(unfinished);
        status
    }

    /// Whether the topic is neither finished nor blocked.
    pub fn can_continue(&self) -> bool {
        !self.is_finished() && self.obstacles.is_empty()
    }
}

impl Preview {
    pub fn block(&mut self, topic: &str, obstacle: String) {
        if let Some(topic) = self.topics.get_mut(topic)
            && topic.obstacles.len() < LISTED
        {
            topic.obstacles.push(obstacle);
        }
    }

    /// Notes an error of a partition. It blocks the topic, unless it is a loss that the request accepts.
    pub fn add_error(&mut self, request: &Request, id: &TopicPartition, error: &BackupError) {
        if error.is_lost_object() && request.accepts_loss(&id.topic) {
            self.gaps.push(accepted_loss(id, error));
        } else {
            self.block_partition(id, error);
        }
    }

    pub fn block_partition(&mut self, id: &TopicPartition, error: &BackupError) {
        let topic = &id.topic;
        let advice = if error.is_lost_object() {
            format!("; put it back, or add {topic} to spec.acceptLoss to get all other records")
        } else {
            String::new()
        };
        self.block(topic, format!("{id} can't be restored: {error}{advice}"));
    }

    /// Computes the final settings of a created topic again, because its records have aged since the preview.
    pub fn final_settings(&mut self, name: &str, saved: &Topic) -> BTreeMap<String, String> {
        let topic = self.topics.entry(name.to_owned()).or_default();
        let settings = topic_settings::of_created(saved, &self.defaults, topic.oldest_age_ms());
        topic.status.differences = settings.differences;
        settings.values
    }
}

pub fn accepted_loss(id: &TopicPartition, error: &BackupError) -> String {
    format!("{id} is restored without some records, because {error}")
}

impl Previewer<'_> {
    pub async fn preview(&self, defaults: ClusterDefaults) -> Result<Preview, BackupError> {
        let mut preview = Preview {
            topics: self
                .plan
                .topics
                .iter()
                .map(|(name, saved)| (name.clone(), self.initial_topic_preview(name, saved)))
                .collect(),
            gaps: self.plan.gaps.clone(),
            notes: self.notes_for_user(),
            defaults,
            pieces: BTreeMap::new(),
        };
        self.add_objects(&mut preview).await?;

        let names = preview.topics.values().map(|topic| topic.status.name.clone());
        let metadata = self.clients.metadata(Some(names.collect())).await?;
        self.add_existing_topics(&metadata, &mut preview).await;
        self.add_groups_with_members(&metadata, &mut preview).await?;
        self.check_free_space(&metadata, &mut preview).await;
        Ok(preview)
    }

    fn initial_topic_preview(&self, name: &str, saved: &Topic) -> TopicPreview {
        let mut topic = TopicPreview::default();
        topic.status.name = self.request.target(name);
        topic.status.topic_id.clone_from(&saved.id);
        topic.status.partitions = saved.partition_count;
        topic.status.groups = saved.groups.len().try_into().unwrap_or_default();

        if self.report.finished.contains(&saved.id) {
            let reported = self.report.topics.iter().find(|reported| reported.topic_id == saved.id);
            topic.status.differences = reported.map_or_default(|reported| reported.differences.clone());
            topic.status.phase = Some(RestorePhase::Succeeded);
        } else if let Some(hint) = self.plan.empty_successors.get(name) {
            topic.obstacles.push(format!(
                "topic {name} was created again, and is empty in the backup; {hint}"
            ));
        }
        topic
    }

    fn notes_for_user(&self) -> Vec<String> {
        let plan = self.plan;
        let mut notes = Vec::new();

        for (name, id) in &plan.excluded {
            if self.report.has_started(id) {
                let name = self.request.target(name);
                notes.push(format!(
                    "topic {name} was excluded after its restore had begun: delete it"
                ));
            }
        }

        let has_groups = plan.topics.values().any(|topic| !topic.groups.is_empty());
        let ends_at_checkpoint = self.request.end_at_checkpoint;
        let is_after_checkpoint = self.request.until > Some(plan.checkpoint) && ends_at_checkpoint != Some(true);
        if has_groups && is_after_checkpoint && !plan.has_whole_transactions {
            notes.push(format!(
                "groups continue at {}, so applications repeat the work after that; endAtCheckpoint: true avoids that",
                plan.checkpoint
            ));
        }

        if ends_at_checkpoint == Some(false) && plan.has_transactions() {
            notes.push("the last transactions may be split, because spec.endAtCheckpoint is false".to_owned());
        }

        if plan.topics.keys().any(|name| name.ends_with("-changelog")) {
            notes.push("delete the local state of Kafka Streams applications before they start".to_owned());
        }

        if !plan.share_groups.is_empty() {
            notes.push(format!(
                "the share groups {} aren't restored, and begin at the end unless their share.auto.offset.reset is \
                 earliest",
                plan.share_groups.join(", ")
            ));
        }

        notes.extend_from_slice(&plan.notes);
        notes
    }

    async fn add_objects(&self, preview: &mut Preview) -> Result<(), BackupError> {
        let mut partitions = stream::iter(&self.plan.partitions)
            .map(async |(id, selection)| (id, self.preview_partition(id, selection).await))
            .buffered(MAX_CONCURRENT_LISTINGS);

        let mut kept_pieces = 0;
        while let Some((id, partition)) = partitions.next().await {
            let partition = partition?;
            preview.gaps.extend(partition.gaps);
            let Some(topic) = preview.topics.get_mut(&id.topic) else {
                continue;
            };

            topic.status.records += partition.records;
            topic.status.bytes += partition.bytes;
            let timestamps = [topic.oldest_timestamp, partition.oldest_timestamp];
            topic.oldest_timestamp = timestamps.into_iter().flatten().min();

            if !topic.is_finished() {
                for error in &partition.missing {
                    preview.add_error(self.request, id, error);
                }
            }

            if partition.missing.is_empty() && kept_pieces + partition.pieces.len() <= MAX_KEPT_PIECES {
                kept_pieces += partition.pieces.len();
                preview.pieces.insert(id.clone(), partition.pieces);
            }
        }
        Ok(())
    }

    async fn preview_partition(
        &self,
        id: &TopicPartition,
        selection: &Selection,
    ) -> Result<PartitionPreview, BackupError> {
        let coverage = selection.coverage(self.bucket).await?;

        let mut partition = PartitionPreview {
            missing: coverage.missing,
            ..PartitionPreview::default()
        };
        for piece in &coverage.pieces {
            partition.records += piece.segment.records;
            partition.bytes += piece.segment.bytes;
            if !self.was_processed(id, piece) {
                partition.gaps.extend(piece.gap(id));
            }
        }

        if let Some(first) = coverage.pieces.iter().find(|piece| piece.segment.records > 0) {
            partition.oldest_timestamp = first.segment.first_timestamp(self.bucket, &selection.directory).await?;
        }

        partition.pieces = coverage.pieces;
        Ok(partition)
    }

    /// Whether these are records of a repartition topic that Kafka Streams doesn't need any more.
    fn was_processed(&self, id: &TopicPartition, piece: &Piece) -> bool {
        let mut committed = groups::saved_positions(self.plan, id);
        is_repartition_topic(&id.topic) && committed.all(|(_, position)| position.offset >= piece.offsets.end)
    }

    async fn add_existing_topics(&self, metadata: &ClusterMetadata, preview: &mut Preview) {
        for (name, saved) in &self.plan.topics {
            let Some(topic) = preview.topics.get_mut(name).filter(|topic| !topic.is_finished()) else {
                continue;
            };

            let created = topic_settings::of_created(saved, &preview.defaults, topic.oldest_age_ms());
            topic.status.differences = created.differences;

            match topics::describe(self.clients, metadata, &topic.status.name).await {
                Ok(Some(existing)) => {
                    topic.offloads = existing.config.offloads();
                    self.check_existing_topic(saved, &existing, topic);
                }
                Ok(None) => {
                    topic.offloads = topic_config::offloads(&preview.defaults.tiering(saved));
                    topic.preparation = Preparation::Create;
                }
                Err(error) => {
                    let name = &topic.status.name;
                    topic
                        .obstacles
                        .push(format!("Kafka doesn't describe topic {name}: {}", error.explain()));
                }
            }
        }
    }

    fn check_existing_topic(&self, saved: &Topic, existing: &ExistingTopic, topic: &mut TopicPreview) {
        let name = &topic.status.name;
        let current = &existing.config;

        // The n-th record must get the offset n, so the log end offset must be 0, even if all records were deleted.
        if !self.report.has_started(&saved.id) && existing.end_offsets.iter().any(|end| *end > 0) {
            topic.obstacles.push(format!(
                "topic {name} has or had records: restore with a spec.prefix, delete the topic, or add it to \
                 spec.excludeTopics"
            ));
            return;
        }

        let partitions = existing.end_offsets.len();
        if i32::try_from(partitions).is_ok_and(|count| count < saved.partition_count) {
            let needed = saved.partition_count;
            topic.obstacles.push(format!(
                "topic {name} has {partitions} partitions, and needs {needed}: add them"
            ));
            return;
        }

        let is_created_by_restore = topic_settings::is_unfinished(current) && !self.report.lifted.contains_key(name);
        if is_created_by_restore {
            return;
        }
        topic.status.differences = topic_settings::differences_of_existing(saved, current, topic.oldest_age_ms());
        if topic.status.records == 0 {
            return;
        }

        let checkpoint_age_ms = Timestamp::now().as_millisecond() - self.plan.checkpoint.as_millisecond();
        if let Some(setting) = topic_settings::harmful_setting(saved, current, checkpoint_age_ms) {
            topic.obstacles.push(format!(
                "topic {name} would delete restored records: change its {setting}, or add it to spec.excludeTopics"
            ));
        } else if topic_settings::needs_to_accept_all(saved, current) {
            topic.preparation = Preparation::AcceptAll(topics::originals(current));
        }
    }

    /// Blocks the topics whose groups have members. Kafka rejects the restore's commits for such a group, and its
    /// consumers would read all restored records.
    async fn add_groups_with_members(
        &self,
        metadata: &ClusterMetadata,
        preview: &mut Preview,
    ) -> Result<(), KafkaError> {
        let mut active = BTreeSet::new();
        for broker in metadata.brokers.iter().filter_map(|broker| broker.node_id) {
            let listed = self.clients.admin.list_groups(broker).await?.into_iter();
            active.extend(listed.filter(|group| group.has_members).map(|group| group.name));
        }

        for (name, saved) in self.plan.topics.iter().filter(|(_, saved)| self.is_waiting(saved)) {
            for group in saved.groups.keys().map(|group| self.request.target(group)) {
                if active.contains(&group) {
                    preview.block(name, groups::has_members(&group));
                }
            }
        }
        Ok(())
    }

    fn is_waiting(&self, saved: &Topic) -> bool {
        !self.report.has_started(&saved.id) && !self.report.finished.contains(&saved.id)
    }

    /// Blocks the topics that don't fit on the volumes, because a full volume stops its broker for all applications.
    async fn check_free_space(&self, metadata: &ClusterMetadata, preview: &mut Preview) {
        let mut free: i64 = 0;
        for (broker, directories) in self.clients.log_dirs(metadata).await {
            match directories {
                Ok(directories) => {
                    let usable = directories.iter().filter_map(|directory| directory.usable_bytes);
                    free += usable.sum::<i64>();
                }
                Err(error) => {
                    let why = error.explain();
                    preview.notes.push(format!(
                        "the free space isn't checked, because broker {broker} doesn't report it: {why}"
                    ));
                    return;
                }
            }
        }

        // The smallest topics come first, so that one large topic doesn't block them.
        let mut topics = Vec::new();
        for (name, topic) in &mut preview.topics {
            if topic.can_continue() && self.plan.topics.get(name).is_some_and(|saved| self.is_waiting(saved)) {
                topics.push(topic);
            }
        }
        topics.sort_by_key(|topic| topic.status.bytes);

        for topic in topics {
            let existing = metadata
                .topics
                .get(&topic.status.name)
                .and_then(|existing| existing.partitions.get(&0));
            let replicas = existing.map_or(preview.defaults.replication_factor, |partition| partition.replicas);
            let needed = topic
                .status
                .bytes
                .saturating_mul(replicas.try_into().unwrap_or(i64::MAX));

            if needed <= free {
                free -= needed;
            } else if topic.offloads {
                preview.notes.push(format!(
                    "topic {} fits only with tiered storage, so it's restored no faster than Kafka uploads it",
                    topic.status.name
                ));
            } else {
                topic.obstacles.push(format!(
                    "topic {} needs {} MiB for {replicas} replicas, and the brokers have {} MiB left for it: enlarge \
                     their volumes",
                    topic.status.name,
                    needed >> 20,
                    free >> 20
                ));
            }
        }
    }
}
