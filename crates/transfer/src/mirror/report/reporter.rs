//! Keeps the mirror's report up to date, and writes it when it says something new.

use super::problems::Problem;
use super::report_topic::{self, ReportError, ReportWriter};
use super::{PendingDecision, Report};
use crate::mirror::clients::Clients;
use crate::mirror::roles::{self, Mark};
use crate::mirror::session::Summary;
use crate::mirror::settings::{REQUEST_FORMAT, Settings};
use jiff::Timestamp;
use productionkafka_api::{MirrorRole, MirrorStart, PromotionLoss};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Time between two reports, unless a change is urgent.
const REPORT_INTERVAL: Duration = Duration::from_secs(2);
/// Time between two reports that say the same.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(15);
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// Time for the first report. A new topic has no leader at first, and the pod's ACLs may be new, too.
const START_TIMEOUT: Duration = Duration::from_secs(30);
/// Problems that a report lists, and characters of each.
const MAX_PROBLEMS: usize = 50;
const MAX_PROBLEM_CHARS: usize = 1_000;

pub struct Reporter {
    clients: Arc<Clients>,
    writer: ReportWriter,
    pub report: Report,
    last_written: Report,
    written_at: Instant,
    /// The problems that were logged.
    logged: BTreeSet<String>,
}

impl Reporter {
    /// Continues with the last report, and fences the pod that has written it.
    pub async fn start(clients: Arc<Clients>) -> Result<Self, ReportError> {
        let deadline = Instant::now() + START_TIMEOUT;
        loop {
            match Self::take_over(Arc::clone(&clients)).await {
                Err(error @ ReportError::Kafka(_)) if Instant::now() < deadline => tracing::debug!("{error}"),
                outcome => return outcome,
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    async fn take_over(clients: Arc<Clients>) -> Result<Self, ReportError> {
        let Clients { settings, target, .. } = &*clients;
        let cluster_id = target.layout(Some(Vec::new())).await?.cluster_id;

        let (mut writer, last) = ReportWriter::start(target, settings).await?;
        let mut report = starting_report(last.report, settings, &cluster_id);
        let offset = writer.write(target, &stamped(&report)).await?;

        // The earlier pod has written once more before it was fenced. That report may have a new mark or loss.
        if offset > last.end {
            let missed = report_topic::read(target, &settings.own_name(), Some(offset)).await?;
            report = starting_report(missed.report, settings, &cluster_id);
            writer.write(target, &stamped(&report)).await?;
        }

        clients.losses.restore(report.lost.clone(), report.more_lost);
        Ok(Self {
            last_written: report.clone(),
            written_at: Instant::now(),
            clients,
            writer,
            report,
            logged: BTreeSet::new(),
        })
    }

    /// Notes what the mirror's work has found, with these problems of the mirror itself.
    pub fn update(&mut self, summary: Summary, mut problems: Vec<Problem>) {
        let own_subjects: BTreeSet<_> = problems.iter().map(|problem| problem.about.clone()).collect();
        for problem in summary.problems {
            if !own_subjects.contains(&problem.about) {
                problems.push(problem);
            }
        }
        self.set_problems(problems);

        let report = &mut self.report;
        report.checked = summary.is_checked;
        if summary.is_checked {
            report.followed_topics = None;
        }

        // Until the partitions are known, the last figures count.
        let Some(lag) = summary.lag else { return };
        if lag.has_begun {
            report.is_new = false;
        }
        report.complete_until = lag.complete_until;
        report.followed_until = Some(lag.followed_until);
        report.counted_at = lag.counted_at;
        report.effect.lost_records = lag.missing;
        if let Some(reread) = lag.reread {
            report.effect.reread_records = reread;
        }
        report.behind = lag.behind;
        report.copied = Some(lag.copied);
    }

    /// Lists those that block a switch first, and logs the new ones.
    fn set_problems(&mut self, mut problems: Vec<Problem>) {
        problems.sort_by_key(|problem| !problem.blocks_switch());
        let texts: Vec<String> = problems.iter().map(shortened_text).collect();

        self.report.blocks_switch = problems
            .iter()
            .find(|problem| problem.blocks_switch())
            .map(shortened_text);
        self.report.problems = texts.iter().take(MAX_PROBLEMS).cloned().collect();
        self.report.more_problems = texts.len().saturating_sub(MAX_PROBLEMS);

        for text in texts.iter().filter(|text| !self.logged.contains(*text)) {
            tracing::warn!("{text}");
        }
        self.logged = texts.into_iter().collect();
    }

    /// Writes the report if it says something new, or the last one is old.
    pub async fn write_if_due(&mut self) -> Result<(), ReportError> {
        if self.is_due() { self.write().await } else { Ok(()) }
    }

    fn is_due(&self) -> bool {
        // No position moves past a loss until a report has it.
        if has_urgent_change(&self.last_written, &self.report) || !self.clients.losses.are_saved() {
            return true;
        }

        let age = self.written_at.elapsed();
        age >= HEARTBEAT_INTERVAL || (age >= REPORT_INTERVAL && self.last_written != self.report)
    }

    /// Writes the report, however long that takes. It only fails if this pod was replaced.
    pub async fn write(&mut self) -> Result<(), ReportError> {
        loop {
            let losses = self.clients.losses.list();
            let count = losses.count();
            self.report.lost = losses.texts;
            self.report.more_lost = losses.more;

            match self.writer.write(&self.clients.target, &stamped(&self.report)).await {
                Ok(_) => {
                    self.clients.losses.note_saved(count);
                    self.last_written = self.report.clone();
                    self.written_at = Instant::now();
                    return Ok(());
                }
                Err(error @ ReportError::Kafka(_)) => tracing::warn!("{error}"),
                Err(error) => return Err(error),
            }
            sleep(RETRY_INTERVAL).await;
        }
    }
}

fn stamped(report: &Report) -> Report {
    Report {
        at: Some(Timestamp::now()),
        ..report.clone()
    }
}

/// Whether something has changed that is written at once.
fn has_urgent_change(last: &Report, current: &Report) -> bool {
    last.phase != current.phase
        || last.open != current.open
        || last.checked != current.checked
        || last.awaits_write_block != current.awaits_write_block
        || last.is_new != current.is_new
        || last.complete_until.is_some() != current.complete_until.is_some()
        || last.problems != current.problems
        || last.source_id != current.source_id
}

fn shortened_text(problem: &Problem) -> String {
    format!("{:.MAX_PROBLEM_CHARS$}", problem.text)
}

/// The report with which a new process begins.
fn starting_report(last: Option<Report>, settings: &Settings, cluster_id: &str) -> Report {
    let spec = &settings.spec;
    let mut report = last.unwrap_or_else(|| Report {
        mark: Mark::new(spec.role),
        primary_epoch: Mark::new(spec.role).epoch,
        is_new: spec.role == MirrorRole::Standby && spec.start_at == Some(MirrorStart::Newest),
        acknowledged: spec.acknowledge.clone(),
        ..Report::default()
    });

    // The times don't hold for topics that were added to the spec since.
    if spec.copies().iter().any(|topic| !report.topics.contains(topic)) {
        report.followed_until = report.followed_until.or(report.complete_until);
        report.complete_until = None;
        if report.followed_until.is_some() && report.followed_topics.is_none() {
            report.followed_topics = Some(report.topics.clone());
        }
    }

    // The command sets the role together with its consent, so a standby has that consent only if the role was reverted.
    let is_of_command = jiff::civil::DateTime::strptime(REQUEST_FORMAT, &spec.promotion.request).is_ok();
    let has_expired = spec.role == MirrorRole::Standby && is_of_command;

    // An `Accept` that stays in the manifest stays used. Otherwise the next planned switch would lose records.
    if spec.role == MirrorRole::Standby && spec.promotion.loss != PromotionLoss::Accept {
        report.accepted = None;
    } else if has_expired || roles::uses_up(report.mark, spec.promotion.loss) {
        report.accepted = Some(spec.promotion.request.clone());
    }

    // Each value counts once, so one that stays in the manifest doesn't hide later losses.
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
        partitioner: Some(settings.partitioner),
        checked: false,
        awaits_write_block: false,
        ..report
    }
}

fn acknowledge(report: &mut Report) {
    report.lost.clear();
    report.more_lost = 0;

    match report.undecided.take() {
        Some(PendingDecision::OtherSource) => {
            // Without an id, the next cluster that answers becomes the source.
            report.source_id.clear();
            report.complete_until = None;
        }
        Some(PendingDecision::Divergence) => report.accepted_divergence = Some(report.primary_epoch),
        None => {}
    }
}
