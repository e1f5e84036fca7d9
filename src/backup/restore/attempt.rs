//! Plans, checks, writes and reports, again and again until nothing is in the way.

use super::groups::{self, Groups};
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

const FIRST_WAIT: Duration = Duration::from_secs(2);
const LONGEST_WAIT: Duration = Duration::from_mins(1);
const PROGRESS: Duration = Duration::from_secs(3);
const LISTED_TOPICS: usize = 100;

struct Restore<'a> {
    settings: &'a Settings,
    request: &'a Request,
    clients: &'a Clients,
    report: RestoreReport,
}

/// Returns once the restore or its dry run has succeeded. `tls` and `secret` are directories with the credentials for Kafka and for
/// the bucket.
pub async fn run(settings: &Settings, request: &Request, tls: &Path, secret: &Path) -> Result<(), ConnectionError> {
    let clients = &Clients::new(settings, 0, tls).await?;
    let last: RestoreReport = clients.last_report().await;
    let report = RestoreReport {
        generation: settings.generation,
        ..Some(last).filter(|last| last.begun.is_some()).unwrap_or_default()
    };
    let (mut restore, mut wait) = (
        Restore {
            settings,
            request,
            clients,
            report,
        },
        FIRST_WAIT,
    );
    while restore.report.phase != RestorePhase::Succeeded
        && let Err(Obstacles(all)) = restore.attempt(secret).await
    {
        for obstacle in &all {
            tracing::warn!("{obstacle}");
        }
        (restore.report.phase, restore.report.obstacles) = (RestorePhase::Blocked, listed(all));
        clients.report(&restore.report).await;
        sleep(wait).await;
        wait = (wait * 2).min(LONGEST_WAIT);
    }
    restore.report.obstacles.clear();
    clients.report(&restore.report).await;
    Ok(())
}

impl Restore<'_> {
    async fn attempt(&mut self, secret: &Path) -> Result<(), Obstacles> {
        let (settings, prefix) = (self.settings, self.request.prefix.as_str());
        let bucket = &Bucket::open(&settings.storage, &Credentials::read(&settings.storage, secret)?)?;
        let mut plan = Plan::new(
            bucket,
            &settings.topics,
            self.request.until,
            self.report.begun.map(|begun| begun.last_checkpoint),
        )
        .await?;
        for topic in plan.topics.values_mut() {
            topic.groups.retain(|group, _| settings.has_group(group));
        }
        let topics = Topics {
            clients: self.clients,
            plan: &plan,
            prefix,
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
        groups::set(self.clients, positions, true).await?;
        self.report.notes = listed([topics.finish().await?, plan.notes.clone()].concat());
        (self.report.phase, self.report.records) = (RestorePhase::Succeeded, self.report.restored_records);
        Ok(())
    }

    /// Puts the plan into the report. Returns the objects that are missing.
    async fn describe(&mut self, bucket: &Bucket, plan: &Plan) -> Result<Vec<String>, BackupError> {
        let mut topics = BTreeMap::new();
        for (name, topic) in &plan.topics {
            let (topic_id, partitions, groups) = (
                topic.id.clone(),
                topic.partition_count,
                topic.groups.len().try_into().unwrap_or_default(),
            );
            topics.insert(
                name,
                RestoredTopic {
                    name: format!("{}{name}", self.request.prefix),
                    topic_id,
                    partitions,
                    groups,
                    records: 0,
                    bytes: 0,
                },
            );
        }
        let (mut gaps, mut missing) = (plan.gaps.clone(), Vec::new());
        let mut listings = stream::iter(&plan.partitions)
            .map(async |(id, selection)| (id, selection.pieces(bucket).await))
            .buffered(8);
        while let Some((id, pieces)) = listings.next().await {
            if let Err(error @ BackupError::Missing(_)) = pieces {
                missing.push(advised(id, &error));
                continue;
            }
            for piece in pieces? {
                let topic = topics.entry(&id.topic).or_default();
                (topic.records, topic.bytes) =
                    (topic.records + piece.segment.records, topic.bytes + piece.segment.bytes);
                gaps.extend(piece.gap(id));
            }
        }
        let report = &mut self.report;
        (report.checkpoint, report.gaps, report.notes) =
            (Some(plan.checkpoint), listed(gaps), listed(plan.notes.clone()));
        report.records = Some(topics.values().map(|topic| topic.records).sum());
        report.topics = topics.into_values().take(LISTED_TOPICS).collect();
        Ok(missing)
    }

    async fn begin(&mut self, plan: &Plan) -> Result<Producer, Obstacles> {
        if let Some(Begun {
            producer_id: id,
            producer_epoch: epoch,
            ..
        }) = self.report.begun
        {
            return Ok(Producer { id, epoch });
        }
        // Kafka rejects this for a group with members. Those would read everything from the beginning.
        let mut beginnings = Groups::default();
        for id in plan.partitions.keys() {
            beginnings.add(plan, &self.request.prefix, id, &BTreeMap::new());
        }
        groups::set(self.clients, beginnings, false).await?;
        let producer = self
            .clients
            .admin
            .start_producer(&self.settings.report_topic(0))
            .await?
            .producer;
        self.report.begun = Some(Begun {
            last_checkpoint: plan.last_checkpoint,
            producer_id: producer.id,
            producer_epoch: producer.epoch,
        });
        (self.report.phase, self.report.obstacles) = (RestorePhase::Restoring, Vec::new());
        self.clients.report(&self.report).await;
        Ok(producer)
    }

    /// Writes all partitions. One that fails doesn't stop the others.
    async fn write(&mut self, bucket: &Bucket, plan: &Plan, producer: Producer) -> Result<Groups, Obstacles> {
        let (clients, prefix, restored) = (self.clients, self.request.prefix.as_str(), &Cell::new(0));
        let (queue, positions, obstacles) = (
            RefCell::new(plan.partitions.iter()),
            RefCell::new(Groups::default()),
            RefCell::new(Vec::new()),
        );
        let next = || queue.borrow_mut().next();
        let lanes = clients.lanes.iter().map(async |client| {
            while let Some((id, selection)) = next() {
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
                match writer.write(groups::offsets(plan, id)).await {
                    Ok(translated) => positions.borrow_mut().add(plan, prefix, id, &translated),
                    Err(error) => obstacles.borrow_mut().push(advised(id, &error)),
                }
            }
        });
        let report = &mut self.report;
        let reports = async {
            loop {
                sleep(PROGRESS).await;
                if Some(restored.get()) > report.restored_records {
                    (report.phase, report.restored_records, report.obstacles) = (
                        RestorePhase::Restoring,
                        Some(restored.get()),
                        listed(obstacles.borrow().clone()),
                    );
                    clients.report(report).await;
                }
            }
        };
        tokio::select! { _ = join_all(lanes) => {}, () = reports => {} }
        self.report.restored_records = Some(restored.get());
        Obstacles::unless_empty(obstacles.take()).map(|()| positions.take())
    }
}

fn advised(id: &TopicPartition, error: &BackupError) -> String {
    let advice = match error {
        BackupError::Missing(_) | BackupError::Damaged(_) => "; put it back, or restore another moment",
        _ => "",
    };
    format!("{id} can't be restored: {error}{advice}")
}
