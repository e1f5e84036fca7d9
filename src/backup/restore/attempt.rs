//! Plans, checks, writes and reports, again and again until nothing is in the way.

use super::groups::{self, Groups, Stage};
use super::partition::Writer;
use super::topics::Topics;
use crate::api::{RestorePhase, RestoredTopic};
use crate::backup::bucket::Bucket;
use crate::backup::clients::Clients;
use crate::backup::error::{BackupError, Obstacles};
use crate::backup::plan::Plan;
use crate::backup::report::{Begun, RestoreReport, listed};
use crate::backup::settings::{Request, Settings};
use crate::backup::store::Credentials;
use crate::kafka::bootstrap::ConnectionError;
use crate::kafka::{Producer, TopicPartition};
use futures::future::join_all;
use futures::{StreamExt, stream};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;
use tokio::time::sleep;

const FIRST_RETRY_INTERVAL: Duration = Duration::from_secs(2);
const MAX_RETRY_INTERVAL: Duration = Duration::from_mins(1);
const REPORT_INTERVAL: Duration = Duration::from_secs(3);
const MAX_CONCURRENT_LISTINGS: usize = 8;
const LISTED_TOPICS: usize = 100;

struct Restore<'a> {
    settings: &'a Settings,
    request: &'a Request,
    clients: &'a Clients,
    report: RestoreReport,
}

/// Returns once the restore or its dry run has succeeded. `tls` and `secret` are directories with the credentials for
/// Kafka and for the bucket.
pub async fn run(settings: &Settings, request: &Request, tls: &Path, secret: &Path) -> Result<(), ConnectionError> {
    let clients = &Clients::new(settings, 0, tls).await?;

    // A restore that has begun must continue with the same checkpoints and producer. Any other starts afresh.
    let mut report: RestoreReport = clients.last_report().await;
    if report.begun.is_none() {
        report = RestoreReport::default();
    }
    report.generation = settings.generation;

    let mut restore = Restore {
        settings,
        request,
        clients,
        report,
    };
    let mut retry_interval = FIRST_RETRY_INTERVAL;
    while restore.report.phase != RestorePhase::Succeeded
        && let Err(Obstacles(obstacles)) = restore.attempt(secret).await
    {
        for obstacle in &obstacles {
            tracing::warn!("{obstacle}");
        }

        restore.report.phase = RestorePhase::Blocked;
        restore.report.obstacles = listed(obstacles);
        clients.report(&restore.report).await;

        sleep(retry_interval).await;
        retry_interval = (retry_interval * 2).min(MAX_RETRY_INTERVAL);
    }

    restore.report.obstacles.clear();
    clients.report(&restore.report).await;
    Ok(())
}

impl Restore<'_> {
    async fn attempt(&mut self, secret: &Path) -> Result<(), Obstacles> {
        let storage = &self.settings.storage;
        let bucket = &Bucket::open(storage, &Credentials::read(storage, secret)?)?;

        let plan = self.plan(bucket).await?;
        let topics = Topics {
            clients: self.clients,
            plan: &plan,
            prefix: self.request.prefix.as_str(),
        };

        let mut obstacles = self.describe(bucket, &plan).await?;
        obstacles.extend(topics.obstacles(self.report.begun.is_some()).await?);
        Obstacles::unless_empty(obstacles)?;

        topics.create(self.request.dry_run).await?;
        if self.request.dry_run {
            self.report.phase = RestorePhase::Planned;
            return Ok(());
        }

        let producer = self.begin(&plan).await?;
        let positions = self.write(bucket, &plan, producer).await?;
        groups::commit(self.clients, positions, Stage::AfterRecords).await?;

        let mut notes = topics.finish().await?;
        notes.extend_from_slice(&plan.notes);

        self.report.notes = listed(notes);
        self.report.phase = RestorePhase::Succeeded;
        // Until now, this has counted all records of the objects, also those that don't belong to the moment.
        self.report.records = self.report.restored_records;
        Ok(())
    }

    async fn plan(&self, bucket: &Bucket) -> Result<Plan, BackupError> {
        let last_checkpoint = self.report.begun.map(|begun| begun.last_checkpoint);
        let mut plan = Plan::new(bucket, &self.settings.topics, self.request.until, last_checkpoint).await?;

        for topic in plan.topics.values_mut() {
            topic.groups.retain(|group, _| self.settings.has_group(group));
        }
        Ok(plan)
    }

    /// Puts the plan into the report. Returns the objects that are missing.
    async fn describe(&mut self, bucket: &Bucket, plan: &Plan) -> Result<Vec<String>, BackupError> {
        let mut topics = BTreeMap::new();
        for (name, topic) in &plan.topics {
            let restored = RestoredTopic {
                name: format!("{}{name}", self.request.prefix),
                topic_id: topic.id.clone(),
                partitions: topic.partition_count,
                groups: topic.groups.len().try_into().unwrap_or_default(),
                records: 0,
                bytes: 0,
            };
            topics.insert(name, restored);
        }

        let mut gaps = plan.gaps.clone();
        let mut missing = Vec::new();
        let mut listings = stream::iter(&plan.partitions)
            .map(async |(id, selection)| (id, selection.pieces(bucket).await))
            .buffered(MAX_CONCURRENT_LISTINGS);
        while let Some((id, pieces)) = listings.next().await {
            if let Err(error @ BackupError::Missing(_)) = pieces {
                missing.push(partition_obstacle(id, &error));
                continue;
            }

            for piece in pieces? {
                let topic = topics.entry(&id.topic).or_default();
                topic.records += piece.segment.records;
                topic.bytes += piece.segment.bytes;
                gaps.extend(piece.gap(id));
            }
        }

        self.report.checkpoint = Some(plan.checkpoint);
        self.report.gaps = listed(gaps);
        self.report.notes = listed(plan.notes.clone());
        self.report.records = Some(topics.values().map(|topic| topic.records).sum());
        self.report.topics = topics.into_values().take(LISTED_TOPICS).collect();
        Ok(missing)
    }

    /// Returns the producer that all attempts use.
    async fn begin(&mut self, plan: &Plan) -> Result<Producer, Obstacles> {
        if let Some(begun) = self.report.begun {
            return Ok(Producer {
                id: begun.producer_id,
                epoch: begun.producer_epoch,
            });
        }

        // Kafka rejects this commit for a group with members. Those would read everything from the beginning.
        let mut beginnings = Groups::default();
        for id in plan.partitions.keys() {
            beginnings.add(plan, &self.request.prefix, id, &BTreeMap::new());
        }
        groups::commit(self.clients, beginnings, Stage::BeforeRecords).await?;

        let transactional_id = self.settings.report_topic(0);
        let producer = self.clients.admin.start_producer(&transactional_id).await?.producer;

        // This is stored before the first record, or the next pod would take the restored records for somebody else's.
        self.report.begun = Some(Begun {
            last_checkpoint: plan.last_checkpoint,
            producer_id: producer.id,
            producer_epoch: producer.epoch,
        });
        self.report.phase = RestorePhase::Restoring;
        self.report.obstacles.clear();
        self.clients.report(&self.report).await;

        Ok(producer)
    }

    /// Writes all partitions. One that fails doesn't stop the others.
    async fn write(&mut self, bucket: &Bucket, plan: &Plan, producer: Producer) -> Result<Groups, Obstacles> {
        let clients = self.clients;
        let prefix = self.request.prefix.as_str();

        let queue = RefCell::new(plan.partitions.iter());
        let restored = &Cell::new(0);
        let positions = RefCell::new(Groups::default());
        let obstacles = RefCell::new(Vec::new());

        // The closure ends the borrow before a lane waits, and another one needs the queue.
        let next_partition = || queue.borrow_mut().next();
        let lanes = clients.lanes.iter().map(async |client| {
            while let Some((id, selection)) = next_partition() {
                let target = TopicPartition::new(format!("{prefix}{}", id.topic), id.partition);
                let writer = Writer {
                    clients,
                    client,
                    bucket,
                    selection,
                    target,
                    producer,
                    restored,
                };

                match writer.write(groups::source_offsets(plan, id)).await {
                    Ok(translated) => positions.borrow_mut().add(plan, prefix, id, &translated),
                    Err(error) => obstacles.borrow_mut().push(partition_obstacle(id, &error)),
                }
            }
        });
        tokio::select! {
            _ = join_all(lanes) => {}
            () = self.report_progress(restored, &obstacles) => {}
        }

        self.report.restored_records = Some(restored.get());
        Obstacles::unless_empty(obstacles.take())?;
        Ok(positions.take())
    }

    /// Never returns.
    async fn report_progress(&mut self, restored: &Cell<i64>, obstacles: &RefCell<Vec<String>>) {
        loop {
            sleep(REPORT_INTERVAL).await;

            // Each attempt counts from 0, so a blocked restore stays blocked until it gets further than before.
            let count = restored.get();
            if self.report.restored_records.is_none_or(|reported| count > reported) {
                self.report.phase = RestorePhase::Restoring;
                self.report.restored_records = Some(count);
                self.report.obstacles = listed(obstacles.borrow().clone());
                self.clients.report(&self.report).await;
            }
        }
    }
}

fn partition_obstacle(id: &TopicPartition, error: &BackupError) -> String {
    let advice = match error {
        BackupError::Missing(_) | BackupError::Damaged(_) => "; put it back, or restore another moment",
        _ => "",
    };
    format!("{id} can't be restored: {error}{advice}")
}
