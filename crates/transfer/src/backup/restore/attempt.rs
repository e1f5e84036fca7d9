//! One attempt to restore all unfinished topics. Each topic is prepared, written and finished independently, so a
//! blocked topic doesn't delay the others.

use super::groups::{self, Groups, Stage};
use super::partition::{Writer, Written};
use super::preview::{Preparation, Preview, TopicPreview, accepted_loss};
use super::verification::Verified;
use super::{topic_settings, topics};
use crate::backup::bucket::Bucket;
use crate::backup::checkpoint::Topic;
use crate::backup::clients::Clients;
use crate::backup::error::BackupError;
use crate::backup::plan::{Plan, Selection};
use crate::backup::report::{Begun, LISTED, LISTED_TOPICS, RestoreReport, listed};
use crate::backup::settings::{Request, Settings};
use futures::future::join_all;
use futures::{StreamExt, stream};
use productionkafka_api::{RestorePhase, RestoredTopic};
use productionkafka_kafka_client::{KafkaClient, Producer, TopicPartition};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::sleep;

const REPORT_INTERVAL: Duration = Duration::from_secs(3);
/// The report must fit into one record, also once it lists topics and problems.
const MAX_REPORT_BYTES: usize = 800_000;
/// Brokers learn of a new topic or setting a moment after the controller.
const METADATA_DELAY: Duration = Duration::from_millis(500);

pub struct Attempt<'a> {
    pub settings: &'a Settings,
    pub request: &'a Request,
    pub clients: &'a Clients,
    pub bucket: &'a Bucket,
    pub plan: &'a Plan,
    pub report: &'a RefCell<RestoreReport>,
    pub preview: RefCell<Preview>,
    /// The number of records that are restored, or that the dry run has checked.
    pub records: Cell<i64>,
    pub waits: super::free_space::Waits,
}

/// The partitions of one topic that have all their records.
#[derive(Default)]
struct TopicProgress {
    /// The number of restored records, by partition.
    records: BTreeMap<i32, i64>,
    positions: Groups,
    losses: Vec<String>,
}

impl Attempt<'_> {
    pub async fn dry_run(&self, verified: &RefCell<BTreeMap<String, Verified>>) {
        for (name, saved) in self.topics_to_continue() {
            self.block_on_error(name, self.create_if_missing(name, saved).await);
        }

        let checks = stream::iter(&self.plan.partitions).for_each_concurrent(
            self.clients.lanes.len(),
            async |(id, selection)| {
                let mut known = verified.borrow_mut().remove(&selection.directory).unwrap_or_default();
                let checked = known.check(self.bucket, selection, &self.records).await;
                verified.borrow_mut().insert(selection.directory.clone(), known);

                for error in checked.unwrap_or_else(|error| vec![error]) {
                    self.preview.borrow_mut().add_error(self.request, id, &error);
                }
            },
        );
        tokio::select! {
            () = checks => {}
            () = self.report_progress(RestorePhase::Preparing) => {}
        }

        self.conclude(RestorePhase::Planned);
    }

    pub async fn restore(&self) -> Result<(), BackupError> {
        for (name, saved) in self.topics_to_continue() {
            self.block_on_error(name, self.create_if_missing(name, saved).await);
        }

        if !self.topics_to_continue().is_empty() {
            let producer = self.begin_topics().await?;
            self.accept_all_records().await;

            tokio::select! {
                () = self.write_partitions(producer) => {}
                () = self.report_progress(RestorePhase::Restoring) => {}
            }
        }

        self.conclude(RestorePhase::Succeeded);
        Ok(())
    }

    fn topics_to_continue(&self) -> Vec<(&String, &Topic)> {
        let preview = self.preview.borrow();
        let can_continue = |name: &str| preview.topics.get(name).is_some_and(TopicPreview::can_continue);
        self.plan.topics.iter().filter(|(name, _)| can_continue(name)).collect()
    }

    fn partitions_of<'s>(&'s self, topic: &str) -> impl Iterator<Item = (&'s TopicPartition, &'s Selection)> + use<'s> {
        let all = TopicPartition::new(topic, 0)..=TopicPartition::new(topic, i32::MAX);
        self.plan.partitions.range(all)
    }

    fn preparation(&self, name: &str) -> Preparation {
        let preview = self.preview.borrow();
        preview
            .topics
            .get(name)
            .map_or_default(|topic| topic.preparation.clone())
    }

    fn block_on_error(&self, name: &str, result: Result<(), BackupError>) {
        if let Err(error) = result {
            self.preview.borrow_mut().block(name, error.to_string());
        }
    }

    /// Creates the target topic. A dry run only lets Kafka validate the request.
    async fn create_if_missing(&self, name: &str, saved: &Topic) -> Result<(), BackupError> {
        if self.preparation(name) == Preparation::Create {
            let target = self.request.target(name);
            let tiering = self.preview.borrow().defaults.tiering(saved);
            topics::create(
                self.clients,
                &target,
                saved.partition_count,
                tiering,
                self.request.dry_run,
            )
            .await?;

            // Any original settings in the report belong to a topic that has since been deleted.
            self.report.borrow_mut().lifted.remove(&target);
        }
        Ok(())
    }

    /// Reports which topics are started, and returns the producer that all attempts use.
    async fn begin_topics(&self) -> Result<Producer, BackupError> {
        let topics = self.topics_to_continue();
        if topics
            .iter()
            .any(|(name, _)| self.preparation(name) == Preparation::Create)
        {
            sleep(METADATA_DELAY).await;
        }

        // Commit offset 0 to detect groups with members, for which Kafka rejects the commit. Their consumers would read
        // all restored records.
        for (name, saved) in topics {
            if !self.report.borrow().has_started(&saved.id) {
                let mut beginnings = Groups::default();
                for (id, _) in self.partitions_of(name) {
                    beginnings.add(self.plan, &self.request.prefix, id, &BTreeMap::new());
                }
                let committed = groups::commit(self.clients, beginnings, Stage::BeforeRecords).await;
                self.block_on_error(name, committed.map(drop));
            }
        }

        let stored = self.report.borrow().begun;
        let producer = match stored {
            Some(begun) => Producer {
                id: begun.producer_id,
                epoch: begun.producer_epoch,
            },
            None => {
                self.clients
                    .admin
                    .start_producer(&self.settings.report_topic(0))
                    .await?
                    .producer
            }
        };

        // Report before the first record, or the next pod would attribute the restored records to another producer.
        if self.note_started(producer)? {
            self.send_report(RestorePhase::Restoring).await;
        }
        Ok(producer)
    }

    /// Returns whether the report has changed.
    fn note_started(&self, producer: Producer) -> Result<bool, BackupError> {
        let topics = self.topics_to_continue();
        let mut report = self.report.borrow_mut();
        let before = report.clone();

        if report.begun.is_none() && !topics.is_empty() {
            report.begun = Some(Begun {
                last_checkpoint: self.plan.last_checkpoint,
                producer_id: producer.id,
                producer_epoch: producer.epoch,
            });
        }

        for (name, saved) in topics {
            report.started.get_or_insert_default().insert(saved.id.clone());
            if let Preparation::AcceptAll(originals) = self.preparation(name) {
                report.lifted.insert(self.request.target(name), originals);
            }
        }

        if serde_json::to_vec(&*report).is_ok_and(|text| text.len() > MAX_REPORT_BYTES) {
            *report = before;
            return Err(BackupError::Invalid(
                "there are too many topics for one restore: exclude some, and restore those with another".to_owned(),
            ));
        }
        Ok(*report != before)
    }

    /// Applies `ACCEPT_ALL` to the existing topics that need it. The report must already have their original settings.
    async fn accept_all_records(&self) {
        let mut has_changed = false;
        for (name, _) in self.topics_to_continue() {
            if matches!(self.preparation(name), Preparation::AcceptAll(_)) {
                self.block_on_error(name, topics::accept_all(self.clients, &self.request.target(name)).await);
                has_changed = true;
            }
        }

        // A broker with the old settings would replace timestamps.
        if has_changed {
            sleep(METADATA_DELAY * 4).await;
        }
    }

    async fn write_partitions(&self, producer: Producer) {
        let topics = self.topics_to_continue();

        // The backup has no partition of these topics, which the plan reports as gaps.
        for (name, _) in topics
            .iter()
            .filter(|(name, _)| self.partitions_of(name).next().is_none())
        {
            self.block_on_error(name, self.finish_topic(name, TopicProgress::default()).await);
        }

        let queue = RefCell::new(topics.iter().flat_map(|(name, _)| self.partitions_of(name)));
        let progress = RefCell::new(BTreeMap::new());

        // The closure ends the borrow before a lane waits, and another one needs the queue.
        let next_partition = || queue.borrow_mut().next();
        let lanes = self.clients.lanes.iter().map(async |client| {
            let mut topic_cache = None;
            while let Some((id, selection)) = next_partition() {
                let writer = self.partition_writer(client, producer, id, selection);
                let known_pieces = self.preview.borrow_mut().pieces.remove(id);
                let source_offsets = groups::source_offsets(self.plan, id);

                match writer.write(known_pieces, source_offsets, &mut topic_cache).await {
                    Ok(written) => {
                        let complete = self.add_partition(&mut progress.borrow_mut(), id, &written);
                        if let Some(topic) = complete {
                            self.block_on_error(&id.topic, self.finish_topic(&id.topic, topic).await);
                        }
                    }
                    Err(error) => self.preview.borrow_mut().block_partition(id, &error),
                }
            }
        });
        join_all(lanes).await;
    }

    fn partition_writer<'s>(
        &'s self,
        client: &'s KafkaClient,
        producer: Producer,
        id: &TopicPartition,
        selection: &'s Selection,
    ) -> Writer<'s> {
        Writer {
            clients: self.clients,
            client,
            bucket: self.bucket,
            selection,
            target: TopicPartition::new(self.request.target(&id.topic), id.partition),
            producer,
            accepts_loss: self.request.accepts_loss(&id.topic),
            offloads: self
                .preview
                .borrow()
                .topics
                .get(&id.topic)
                .is_some_and(|topic| topic.offloads),
            waits: &self.waits,
            restored: &self.records,
        }
    }

    /// Records a finished partition. Returns the topic's progress if all its partitions are finished.
    fn add_partition(
        &self,
        progress: &mut BTreeMap<String, TopicProgress>,
        id: &TopicPartition,
        written: &Written,
    ) -> Option<TopicProgress> {
        let topic = progress.entry(id.topic.clone()).or_default();
        topic.records.insert(id.partition, written.records);
        topic
            .positions
            .add(self.plan, &self.request.prefix, id, &written.translated);
        topic
            .losses
            .extend(written.lost.iter().take(LISTED).map(|error| accepted_loss(id, error)));

        if topic.records.len() < self.partitions_of(&id.topic).count() {
            return None;
        }
        progress.remove(&id.topic)
    }

    /// Commits the groups' offsets and applies the final settings, once a topic has all its records.
    async fn finish_topic(&self, name: &str, progress: TopicProgress) -> Result<(), BackupError> {
        let Some(saved) = self.plan.topics.get(name) else {
            return Ok(());
        };
        let target = self.request.target(name);

        // If the topic was deleted and created again meanwhile, the partitions that were done before are empty.
        let metadata = self.clients.metadata(Some(vec![target.clone()])).await?;
        let existing = topics::describe(self.clients, &metadata, &target).await?;
        let Some(existing) = existing.filter(|existing| existing.has_at_least(&progress.records)) else {
            return Err(BackupError::Invalid(format!(
                "topic {target} was deleted during its restore, which begins again"
            )));
        };

        let not_restored = groups::commit(self.clients, progress.positions, Stage::AfterRecords).await?;

        let originals = self.report.borrow().lifted.get(&target).cloned();
        if let Some(originals) = originals {
            topics::put_back(self.clients, &target, originals).await?;
        } else if topic_settings::is_unfinished(&existing.config) {
            let values = self.preview.borrow_mut().final_settings(name, saved);
            topics::finish_created(self.clients, &target, values).await?;
        }

        if let Some(topic) = self.preview.borrow_mut().topics.get_mut(name) {
            topic.status.phase = Some(RestorePhase::Succeeded);
            let differences = topic.status.differences.join("; ");
            tracing::info!(differences, "topic {target} is restored");
        }

        let mut report = self.report.borrow_mut();
        if let Some(started) = &mut report.started {
            started.remove(&saved.id);
        }
        report.lifted.remove(&target);
        report.finished.insert(saved.id.clone());
        report.finished_records += progress.records.values().sum::<i64>();
        report.finished_gaps.extend(progress.losses);
        report.finished_gaps.extend(not_restored);
        report.finished_gaps.truncate(LISTED_TOPICS);
        Ok(())
    }

    /// Sends a report whenever the restore has advanced. Never returns.
    async fn report_progress(&self, phase: RestorePhase) {
        let count = |report: &RestoreReport| report.restored_records.or(report.verified_records);
        let mut finished = self.report.borrow().finished.len();

        loop {
            sleep(REPORT_INTERVAL).await;

            // Each attempt counts from 0, so a blocked restore stays blocked until it gets further than before.
            let has_more_records = count(&self.report.borrow()).is_none_or(|reported| self.records.get() > reported);
            let finished_before = std::mem::replace(&mut finished, self.report.borrow().finished.len());
            let has_other_wait = self.report.borrow().waits_for != self.waits_for();
            if has_more_records || finished > finished_before || has_other_wait {
                self.send_report(phase).await;
            }
        }
    }

    fn waits_for(&self) -> Option<String> {
        self.waits.borrow().values().next().cloned()
    }

    async fn send_report(&self, phase: RestorePhase) {
        self.fill_report(phase);
        let report = self.report.borrow().clone();
        self.clients.report(&report).await;
    }

    /// Sets the final phase of the attempt: `Blocked` if a topic is blocked, and otherwise `phase`.
    fn conclude(&self, phase: RestorePhase) {
        self.fill_report(phase);

        let mut report = self.report.borrow_mut();
        if !report.obstacles.is_empty() {
            report.phase = RestorePhase::Blocked;
        } else if phase == RestorePhase::Succeeded {
            // So far, `records` has counted whole segments, including records that the plan doesn't select.
            report.records = report.restored_records;
        }
    }

    /// `phase`: that of the topics that are neither blocked nor finished.
    fn fill_report(&self, phase: RestorePhase) {
        let preview = self.preview.borrow();
        let mut report = self.report.borrow_mut();

        let mut topics: Vec<RestoredTopic> = preview.topics.values().map(|topic| topic.to_status(phase)).collect();
        report.records = Some(topics.iter().map(|topic| topic.records).sum());

        let mut notes = preview.notes.clone();
        let different = topics.iter().filter(|topic| !topic.differences.is_empty()).count();
        if different > 0 {
            notes.insert(
                0,
                format!("topics that differ from the backup: {different}; status.topics says how"),
            );
        }

        topics.sort_by_key(|topic| (topic.problem.is_none(), topic.differences.is_empty()));
        topics.truncate(LISTED_TOPICS);

        let mut gaps = preview.gaps.clone();
        gaps.extend(
            report
                .finished_gaps
                .iter()
                .filter(|loss| !preview.gaps.contains(loss))
                .cloned(),
        );

        if self.request.dry_run {
            report.verified_records = Some(self.records.get());
        } else if report.begun.is_some() {
            report.restored_records = Some(self.records.get());
        }
        report.phase = phase;
        report.waits_for = self.waits_for();
        report.checkpoint = Some(self.plan.checkpoint);
        report.topics = topics;
        report.obstacles = listed(
            preview
                .topics
                .values()
                .flat_map(|topic| topic.obstacles.clone())
                .collect(),
        );
        report.gaps = listed(gaps);
        report.notes = listed(notes);
    }
}
