//! What a reconciliation has found out about a mirror, and whether it's ready. Pure.

use super::pod_settings::revision;
use jiff::Timestamp;
use productionkafka_api::{KafkaMirror, MirrorPhase, MirrorRole, MirrorWrites};
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::MirrorReason;
use productionkafka_transfer::mirror::report::Report;
use productionkafka_transfer::mirror::roles::State;
use std::time::Duration;

/// A mirror reports every few seconds.
const MAX_REPORT_AGE: Duration = Duration::from_secs(45);

/// The message while the last report is for an earlier spec.
const RESTARTING_MESSAGE: &str = "wait: the mirror's pod restarts with new settings";

/// Reason and message of a condition that is `Unknown`.
pub type NotKnown = (MirrorReason, &'static str);

/// Whether a time in a report is recent. The pod's clock may be a little ahead of the operator's.
pub fn is_recent(at: Option<Timestamp>, now: Timestamp) -> bool {
    at.is_some_and(|at| now.duration_since(at).unsigned_abs() < MAX_REPORT_AGE)
}

/// What a reconciliation has found.
pub struct MirrorSnapshot {
    pub report: Option<Report>,
    pub state: ReadyState,
    /// Overrides the phase of the report.
    pub phase: Option<MirrorPhase>,
    /// What Kafka's ACLs say, if they were read.
    pub writes: Option<MirrorWrites>,
    /// Problems that the operator has found itself.
    pub problems: Vec<String>,
}

impl MirrorSnapshot {
    pub const fn waiting(state: ReadyState) -> Self {
        Self {
            report: None,
            state,
            phase: Some(MirrorPhase::Preparing),
            writes: None,
            problems: Vec::new(),
        }
    }

    /// The role can't change until the ACLs of some users have.
    pub fn waiting_for_acls(report: Option<Report>, writes: MirrorWrites, state: ReadyState) -> Self {
        Self {
            report,
            phase: Some(MirrorPhase::Promoting),
            writes: Some(writes),
            ..Self::waiting(state)
        }
    }

    /// What the mirror reports, or why it doesn't.
    pub fn of(mirror: &KafkaMirror, report: Option<Report>, pod: Option<&KafkaPod>, now: Timestamp) -> Self {
        if !is_recent(report.as_ref().and_then(|report| report.at), now) {
            let trouble = pod.and_then(|pod| pod.trouble.clone().or_else(|| pod.waiting.clone()));
            let text = trouble.map_or_else(
                || "wait: the mirror's pod starts".to_owned(),
                |trouble| format!("fix: the mirror's pod doesn't run: {trouble}"),
            );
            return Self {
                report,
                ..Self::waiting(ReadyState::waiting(MirrorReason::PodNotRunning, &text))
            };
        }

        let phase = report.as_ref().map_or_default(|report| report.phase);
        let text = report.as_ref().map_or_default(|report| report.next.clone());
        let is_settled = match mirror.spec.role {
            MirrorRole::Standby => phase == MirrorPhase::Mirroring,
            MirrorRole::Primary => phase == MirrorPhase::Primary,
        };

        let is_outdated = |report: &Report| report.revision != revision(mirror);
        let state = match phase {
            _ if is_settled && report.as_ref().is_some_and(is_outdated) => {
                ReadyState::waiting(MirrorReason::Restarting, RESTARTING_MESSAGE)
            }
            _ if is_settled => ReadyState::ready(&text),
            MirrorPhase::Replaced => ReadyState::refused(MirrorReason::Replaced, &text),
            phase => ReadyState::waiting(reason(phase), &text),
        };

        Self {
            report,
            phase: None,
            ..Self::waiting(state)
        }
    }

    /// The report if it's recent and for the current spec; otherwise why nothing is known.
    pub fn current(&self, mirror: &KafkaMirror, now: Timestamp) -> Result<&Report, NotKnown> {
        match &self.report {
            None => Err((
                MirrorReason::NoReport,
                "there's no report of the mirror's pod; see the condition Ready",
            )),
            Some(report) if !is_recent(report.at, now) => Err((
                MirrorReason::PodSilent,
                "the mirror's pod has stopped reporting; see the condition Ready",
            )),
            Some(report) if report.revision != revision(mirror) => Err((MirrorReason::Restarting, RESTARTING_MESSAGE)),
            Some(report) => Ok(report),
        }
    }

    /// The problems that have a text: the operator's, the pod's, and then the losses.
    pub fn described_problems(&self) -> impl Iterator<Item = &String> {
        let reported = self.report.iter();
        let reported = reported.flat_map(|report| report.problems.iter().chain(&report.lost));
        self.problems.iter().chain(reported)
    }

    /// Number of all problems and losses.
    pub fn problem_count(&self) -> usize {
        let unlisted = self
            .report
            .as_ref()
            .map_or(0, |report| report.more_problems.saturating_add(report.more_lost));
        self.described_problems().count().saturating_add(unlisted)
    }

    /// Whether applications may write here although the other cluster is the primary one. Nothing is copied meanwhile.
    pub fn is_drill(&self) -> bool {
        let report = self.report.as_ref();
        report.is_some_and(|report| report.open && report.mark.state != State::Leads)
    }

    /// Whether the role changes, so that somebody may be waiting.
    pub fn is_changing(&self, mirror: &KafkaMirror) -> bool {
        if self.writes == Some(MirrorWrites::Closing) || self.state.has_reason(MirrorReason::Restarting) {
            return true;
        }

        let phase = self
            .phase
            .or(self.report.as_ref().map(|report| report.phase))
            .unwrap_or_default();
        let is_transitional = matches!(phase, MirrorPhase::Preparing | MirrorPhase::Promoting);
        let is_primary = phase == MirrorPhase::Primary;
        let should_be_primary = mirror.spec.role == MirrorRole::Primary;
        !self.state.is_refused() && (is_transitional || is_primary != should_be_primary)
    }
}

const fn reason(phase: MirrorPhase) -> MirrorReason {
    match phase {
        MirrorPhase::Preparing => MirrorReason::Preparing,
        MirrorPhase::CatchingUp => MirrorReason::CatchingUp,
        MirrorPhase::Mirroring => MirrorReason::Mirroring,
        MirrorPhase::WaitingForSource => MirrorReason::WaitingForSource,
        MirrorPhase::Promoting => MirrorReason::Promoting,
        MirrorPhase::Primary => MirrorReason::Primary,
        MirrorPhase::Replaced => MirrorReason::Replaced,
    }
}
