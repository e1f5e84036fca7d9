//! Plans and attempts a restore, and retries with a back-off until no topic is blocked.

use super::attempt::Attempt;
use super::preview::Previewer;
use super::topics;
use super::verification::Verified;
use crate::backup::bucket::Bucket;
use crate::backup::clients::Clients;
use crate::backup::error::{BackupError, StartError};
use crate::backup::plan::{Plan, Query};
use crate::backup::report::{Pin, RestoreReport, listed};
use crate::backup::settings::{Request, Settings};
use crate::backup::store::Credentials;
use crate::stored;
use jiff::Timestamp;
use productionkafka_api::RestorePhase;
use serde_json::json;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;
use tokio::time::sleep;

const FIRST_RETRY_INTERVAL: Duration = Duration::from_secs(2);
const MAX_RETRY_INTERVAL: Duration = Duration::from_mins(1);

struct Restore<'a> {
    settings: &'a Settings,
    request: &'a Request,
    clients: &'a Clients,
    report: RefCell<RestoreReport>,
    /// The offsets that the dry run has verified, by directory.
    verified: RefCell<BTreeMap<String, Verified>>,
}

/// Returns once the restore or its dry run has succeeded. `tls` and `secret` are directories with the credentials for
/// Kafka and for the bucket.
pub async fn run(settings: &Settings, request: &Request, tls: &Path, secret: &Path) -> Result<(), StartError> {
    let clients = &Clients::new(settings, 0, tls).await?;

    // A restore that has begun must continue with the same checkpoints and producer. Any other starts afresh.
    // Without the report, it could write its topics a second time, so it doesn't start.
    let mut report: RestoreReport = clients.last_report().await?;
    if report.begun.is_none() {
        report = RestoreReport {
            pin: report.pin,
            ..RestoreReport::default()
        };
    }
    report.generation = settings.generation;

    let restore = Restore {
        settings,
        request,
        clients,
        report: RefCell::new(report),
        verified: RefCell::default(),
    };
    let mut retry_interval = FIRST_RETRY_INTERVAL;
    loop {
        let has_succeeded = restore.report.borrow().phase == RestorePhase::Succeeded;
        if !has_succeeded && let Err(error) = restore.attempt_restore(secret).await {
            let mut report = restore.report.borrow_mut();
            report.phase = RestorePhase::Blocked;
            report.obstacles = listed(vec![error.to_string()]);
        }

        let report = restore.report.borrow().clone();
        clients.report(&report).await;
        if report.phase != RestorePhase::Blocked {
            return Ok(());
        }

        for obstacle in &report.obstacles {
            tracing::warn!("{obstacle}");
        }
        sleep(retry_interval).await;
        retry_interval = (retry_interval * 2).min(MAX_RETRY_INTERVAL);
    }
}

impl Restore<'_> {
    /// Tries the restore once. Returns only errors that block every topic.
    async fn attempt_restore(&self, secret: &Path) -> Result<(), BackupError> {
        let storage = &self.settings.storage;
        let bucket = &Bucket::open(storage, &Credentials::read(storage, secret)?)?;
        let plan = &self.plan_with_pinned_checkpoints(bucket).await?;

        let topic_ids = plan
            .topics
            .values()
            .map(|topic| &topic.id)
            .chain(plan.excluded.values());
        stored::restore::list_started_topics(&mut self.report.borrow_mut(), topic_ids);

        let report = self.report.borrow().clone();
        let previewer = Previewer {
            clients: self.clients,
            bucket,
            plan,
            request: self.request,
            report: &report,
        };
        let defaults = topics::defaults(self.clients, self.settings).await?;
        let preview = previewer.preview(defaults).await?;

        let attempt = Attempt {
            settings: self.settings,
            request: self.request,
            clients: self.clients,
            bucket,
            plan,
            report: &self.report,
            preview: RefCell::new(preview),
            waits: RefCell::default(),
            records: Cell::new(report.finished_records),
        };
        if self.request.dry_run {
            attempt.dry_run(&self.verified).await;
            return Ok(());
        }
        attempt.restore().await
    }

    /// Plans with the checkpoints that an earlier attempt has begun with, or that the dry run has shown.
    async fn plan_with_pinned_checkpoints(&self, bucket: &Bucket) -> Result<Plan, BackupError> {
        let request = self.request;
        let settings = self.settings;
        let described = json!([
            settings.storage.url,
            settings.topics,
            request.until,
            request.end_at_checkpoint == Some(true)
        ])
        .to_string();

        let begun = self.report.borrow().begun;
        let was_shown = |pin: &Pin| pin.is_dry_run && !request.dry_run && pin.request == described;
        let pin = self.report.borrow().pin.clone();
        let pin = pin.filter(|pin| begun.is_some() || was_shown(pin));

        let planned_at = pin.as_ref().map_or_else(Timestamp::now, |pin| pin.planned_at);
        let pinned_checkpoint = pin.as_ref().map(|pin| pin.last_checkpoint);
        let query = Query {
            topics: &self.settings.topics,
            excluded: &self.settings.exclude_topics,
            until: request.until,
            ends_at_checkpoint: request.end_at_checkpoint,
            last_checkpoint: begun.map(|begun| begun.last_checkpoint).or(pinned_checkpoint),
            planned_at: Some(planned_at),
        };
        let mut plan = Plan::of(bucket, &query).await?;

        self.report.borrow_mut().pin = pin.or(Some(Pin {
            request: described,
            last_checkpoint: plan.last_checkpoint,
            planned_at,
            is_dry_run: request.dry_run,
        }));

        for topic in plan.topics.values_mut() {
            topic.groups.retain(|group, _| self.settings.has_group(group));
        }
        plan.share_groups.retain(|group| self.settings.has_group(group));
        Ok(plan)
    }
}
