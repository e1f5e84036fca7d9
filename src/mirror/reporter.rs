//! Keeps the mirror's report up to date, and writes it when it says something new.

use super::clients::Clients;
use super::problems::Problem;
use super::report::{PendingDecision, Report};
use super::report_topic::{self, LastReport, ReportError, ReportWriter};
use super::roles::{self, Mark};
use super::session::Summary;
use super::settings::Settings;
use crate::api::{MirrorRole, MirrorStart, PromotionLoss};
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Time between two reports, and between two that say the same.
const REPORT: Duration = Duration::from_secs(2);
const REPEAT: Duration = Duration::from_secs(15);
const PAUSE: Duration = Duration::from_millis(500);
/// Time for the first report. A new topic has no leader at first, and the pod's ACLs may be new, too.
const START: Duration = Duration::from_secs(30);
/// Problems that a report lists, and characters of each.
const MOST: usize = 50;
const LONGEST: usize = 1_000;

pub struct Reporter {
    clients: Arc<Clients>,
    writer: ReportWriter,
    pub report: Report,
    /// The last report that was written, and when.
    written: Option<(Report, Instant)>,
    /// The problems that were logged.
    logged: BTreeSet<String>,
}

impl Reporter {
    /// Continues with the last report, and fences the pod that has written it.
    pub async fn start(clients: Arc<Clients>) -> Result<Self, ReportError> {
        let deadline = Instant::now() + START;
        loop {
            match Self::take_over(Arc::clone(&clients)).await {
                Err(error @ ReportError::Kafka(_)) if Instant::now() < deadline => tracing::debug!("{error}"),
                outcome => return outcome,
            }
            sleep(PAUSE).await;
        }
    }

    async fn take_over(clients: Arc<Clients>) -> Result<Self, ReportError> {
        let Clients { settings, target, .. } = &*clients;
        let cluster_id = target.layout(Some(Vec::new())).await?.cluster_id;
        let (mut writer, mut last) = ReportWriter::start(target, settings).await?;
        let mut report = continued(last.report.take(), settings, &cluster_id);
        let offset = writer.write(target, &stamped(&report)).await?;
        if offset > last.end {
            // The earlier pod has written once more before it was fenced.
            let LastReport { report: later, .. } =
                report_topic::read(target, &settings.own_name(), Some(offset)).await?;
            report = continued(later, settings, &cluster_id);
            writer.write(target, &stamped(&report)).await?;
        }
        clients.losses.restore(report.lost.clone(), report.more_lost);
        Ok(Self {
            written: Some((report.clone(), Instant::now())),
            clients,
            writer,
            report,
            logged: BTreeSet::new(),
        })
    }

    /// Notes what the mirror's work has found, with these problems of the mirror itself.
    pub fn update(&mut self, summary: Summary, mut problems: Vec<Problem>) {
        let own: BTreeSet<String> = problems.iter().map(|problem| problem.about.clone()).collect();
        problems.extend(
            summary
                .problems
                .into_iter()
                .filter(|problem| !own.contains(&problem.about)),
        );
        problems.sort_by_key(|problem| !problem.blocks_switch());
        let report = &mut self.report;
        let first = problems.first().filter(|first| first.blocks_switch());
        report.blocks_switch = first.map(|first| format!("{:.LONGEST$}", first.text));
        let texts: Vec<String> = problems.iter().map(|one| format!("{:.LONGEST$}", one.text)).collect();
        for text in texts.iter().filter(|text| !self.logged.contains(*text)) {
            tracing::warn!("{text}");
        }
        report.more_problems = texts.len().saturating_sub(MOST);
        report.problems = texts.iter().take(MOST).cloned().collect();
        self.logged = texts.into_iter().collect();
        report.checked = summary.is_checked;
        if let Some(lag) = summary.lag {
            report.is_new &= !lag.has_begun;
            (report.complete_until, report.counted_at) = (lag.complete_until, lag.counted_at);
            report.effect.lost_records = lag.missing;
            report.effect.reread_records = lag.reread.unwrap_or(report.effect.reread_records);
            (report.behind, report.copied) = (lag.behind, Some(lag.copied));
        }
    }

    /// Writes the report if it says something new, or the last one is old.
    pub async fn write_if_due(&mut self) -> Result<(), ReportError> {
        let report = &self.report;
        let is_due = self.written.as_ref().is_none_or(|(last, at)| {
            let is_urgent = essence(last) != essence(report) || !self.clients.losses.are_saved();
            is_urgent || at.elapsed() >= REPEAT || (at.elapsed() >= REPORT && last != report)
        });
        if is_due { self.write().await } else { Ok(()) }
    }

    /// Writes the report, however long that takes. It only fails if this pod was replaced.
    pub async fn write(&mut self) -> Result<(), ReportError> {
        loop {
            let losses = self.clients.losses.list();
            let count = losses.count();
            (self.report.lost, self.report.more_lost) = (losses.texts, losses.more);
            match self.writer.write(&self.clients.target, &stamped(&self.report)).await {
                Ok(_) => {
                    self.clients.losses.note_saved(count);
                    self.written = Some((self.report.clone(), Instant::now()));
                    return Ok(());
                }
                Err(error @ ReportError::Kafka(_)) => tracing::warn!("{error}"),
                Err(error) => return Err(error),
            }
            sleep(PAUSE).await;
        }
    }
}

fn stamped(report: &Report) -> Report {
    Report {
        at: Some(Timestamp::now()),
        ..report.clone()
    }
}

/// What is written at once when it changes.
fn essence(report: &Report) -> impl PartialEq {
    let flags = [
        report.open,
        report.checked,
        report.is_new,
        report.complete_until.is_some(),
    ];
    (report.phase, flags, &report.problems, &report.source_id)
}

/// The report with which a new process begins.
fn continued(last: Option<Report>, settings: &Settings, cluster_id: &str) -> Report {
    let spec = &settings.spec;
    let mut report = last.unwrap_or_else(|| Report {
        mark: Mark::new(spec.role),
        primary_epoch: Mark::new(spec.role).epoch,
        is_new: spec.role == MirrorRole::Standby && spec.start_at == Some(MirrorStart::Newest),
        acknowledged: spec.acknowledge.clone(),
        ..Report::default()
    });
    if !report.topics.is_empty() && spec.copies().iter().any(|topic| !report.topics.contains(topic)) {
        report.complete_until = None;
    }
    // An `Accept` that stays in the manifest stays used. Otherwise the next planned switch would lose records.
    if spec.role == MirrorRole::Standby && spec.promotion.loss != PromotionLoss::Accept {
        report.accepted = None;
    } else if roles::uses_up(report.mark, spec.promotion.loss) {
        report.accepted = Some(spec.promotion.request.clone());
    }
    if !spec.acknowledge.is_empty() && spec.acknowledge != report.acknowledged {
        acknowledge(&mut report);
        report.acknowledged.clone_from(&spec.acknowledge);
    }
    Report {
        mirror: settings.name.clone(),
        revision: settings.revision.clone(),
        cluster_id: cluster_id.to_owned(),
        topics: spec.copies(),
        topic_prefix: spec.topic_prefix.clone(),
        checked: false,
        ..report
    }
}

fn acknowledge(report: &mut Report) {
    (report.lost, report.more_lost) = (Vec::new(), 0);
    match report.undecided.take() {
        Some(PendingDecision::OtherSource) => (report.source_id, report.complete_until) = (String::new(), None),
        Some(PendingDecision::Divergence) => report.accepted_divergence = Some(report.primary_epoch),
        None => {}
    }
}
