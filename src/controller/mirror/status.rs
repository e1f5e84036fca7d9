//! The status of a `KafkaMirror`. Live numbers are metrics. The status has them only while something is wrong, and then at
//! most once a minute, so that a calm mirror causes no writes.

use super::cache::MirrorCache;
use super::read_only_topics;
use crate::api::conditions::{condition, merge};
use crate::api::{
    ConditionStatus, ConditionType, KafkaMirror, KafkaMirrorStatus, MirrorPhase, MirrorRole, MirrorWrites,
};
use crate::controller::context::Context;
use crate::controller::error::ReconcileError;
use crate::controller::kafka_pods::KafkaPod;
use crate::controller::resource::{ReadyState, is_older};
use crate::k8s::resource_status;
use crate::mirror::report::{LISTED, Report};
use crate::model::names::ClusterKey;
use crate::model::quantities;
use crate::runtime::metrics::{MirrorGauges, MirrorLabels};
use jiff::{SignedDuration, Timestamp};
use std::time::Duration;

/// A mirror reports every few seconds.
const SILENT: Duration = Duration::from_secs(45);
const NUMBERS: Duration = Duration::from_mins(1);

/// What a reconciliation has found.
pub struct Seen {
    pub report: Option<Report>,
    pub state: ReadyState,
    /// Overrides the phase of the report.
    pub phase: Option<MirrorPhase>,
    /// What Kafka's ACLs say, if they were read.
    pub writes: Option<MirrorWrites>,
}

impl Seen {
    pub const fn waiting(state: ReadyState) -> Self {
        Self {
            report: None,
            state,
            phase: Some(MirrorPhase::Preparing),
            writes: None,
        }
    }

    /// The role can't change until the ACLs of some users have.
    pub const fn waiting_for_acls(report: Option<Report>, writes: MirrorWrites, state: ReadyState) -> Self {
        Self {
            report,
            state,
            phase: Some(MirrorPhase::Promoting),
            writes: Some(writes),
        }
    }

    /// What the mirror reports, or why it doesn't.
    pub fn of(mirror: &KafkaMirror, report: Option<Report>, pod: Option<&KafkaPod>, now: Timestamp) -> Self {
        let is_silent = is_older(report.as_ref().and_then(|report| report.at), SILENT, now);
        if is_silent {
            let trouble = pod.and_then(|pod| pod.trouble.clone().or_else(|| pod.waiting.clone()));
            let text = trouble.map_or_else(
                || "wait: the mirror's pod starts".to_owned(),
                |trouble| format!("fix: the mirror's pod doesn't run: {trouble}"),
            );
            return Self {
                report,
                state: ReadyState::waiting("PodNotRunning", &text),
                phase: Some(MirrorPhase::Preparing),
                writes: None,
            };
        }
        let phase = report.as_ref().map(|report| report.phase).unwrap_or_default();
        let text = report.as_ref().map(|report| report.next.clone()).unwrap_or_default();
        let is_settled = match mirror.spec.role {
            MirrorRole::Standby => phase == MirrorPhase::Mirroring,
            MirrorRole::Primary => phase == MirrorPhase::Primary,
        };
        let state = match phase {
            _ if is_settled => ReadyState::ready(&text),
            MirrorPhase::Replaced => ReadyState::refused("Replaced", &text),
            phase => ReadyState::waiting(reason(phase), &text),
        };
        Self {
            report,
            state,
            phase: None,
            writes: None,
        }
    }

    /// Whether the role changes, so that somebody may be waiting.
    pub fn is_changing(&self, mirror: &KafkaMirror) -> bool {
        if self.writes == Some(MirrorWrites::Closing) {
            return true;
        }
        let phase = self
            .phase
            .or(self.report.as_ref().map(|report| report.phase))
            .unwrap_or_default();
        let is_led = phase == MirrorPhase::Primary;
        !self.state.is_refused()
            && (matches!(phase, MirrorPhase::Preparing | MirrorPhase::Promoting)
                || is_led != (mirror.spec.role == MirrorRole::Primary))
    }
}

const fn reason(phase: MirrorPhase) -> &'static str {
    match phase {
        MirrorPhase::Preparing => "Preparing",
        MirrorPhase::CatchingUp => "CatchingUp",
        MirrorPhase::Mirroring => "Mirroring",
        MirrorPhase::WaitingForSource => "WaitingForSource",
        MirrorPhase::Promoting => "Promoting",
        MirrorPhase::Primary => "Primary",
        MirrorPhase::Replaced => "Replaced",
    }
}

pub(super) fn labels(cluster: &ClusterKey, mirror: &str) -> MirrorLabels {
    MirrorLabels {
        namespace: cluster.namespace.clone(),
        name: cluster.name.clone(),
        mirror: mirror.to_owned(),
    }
}

/// The metrics of a mirror. Those that only a standby has are absent for a primary cluster.
pub(super) fn gauges(mirror: &KafkaMirror, seen: &Seen, now: Timestamp) -> MirrorGauges {
    let Some(report) = &seen.report else {
        return MirrorGauges::default();
    };
    let copies = |value: Option<i64>| value.filter(|_| !report.open);
    let tolerated = quantities::duration(&mirror.spec.tolerated_delay);
    let answers = !is_older(report.source_seen, SILENT, now);
    MirrorGauges {
        complete_until: copies(report.complete_until.map(Timestamp::as_second)),
        tolerated_delay: copies(tolerated.and_then(|delay| delay.as_secs().try_into().ok())),
        missing_records: copies(Some(report.effect.lost_records)),
        source_reachable: Some(i64::from(answers)),
        primary: Some(i64::from(report.open)),
        problems: i64::try_from(report.problems.len() + report.lost.len()).ok(),
    }
}

/// Writes the status if it has changed.
pub(super) async fn write(
    context: &Context,
    mirror: &KafkaMirror,
    seen: &Seen,
    cached: &mut MirrorCache,
) -> Result<(), ReconcileError> {
    let old = mirror.status.clone().unwrap_or_default();
    let now = context.now();
    let mut new = status(mirror, &old, seen, now);
    let without_numbers = |status: &KafkaMirrorStatus| KafkaMirrorStatus {
        complete_until: None,
        if_promoted_now: None,
        behind: Vec::new(),
        ..status.clone()
    };
    if new.phase == old.phase && !is_older(cached.numbers, NUMBERS, now) {
        (new.complete_until, new.if_promoted_now, new.behind) =
            (old.complete_until.clone(), old.if_promoted_now, old.behind.clone());
    }
    if new == old {
        return Ok(());
    }
    if without_numbers(&new) == without_numbers(&old) || new.phase != old.phase {
        cached.numbers = Some(now);
    }
    resource_status::write_status(context, mirror, &new).await
}

fn status(mirror: &KafkaMirror, old: &KafkaMirrorStatus, seen: &Seen, now: Timestamp) -> KafkaMirrorStatus {
    let report = seen.report.as_ref();
    let phase = seen.phase.or(report.map(|report| report.phase)).unwrap_or_default();
    let is_calm = matches!(phase, MirrorPhase::Mirroring | MirrorPhase::Primary);
    let numbers = report.filter(|_| !is_calm);
    let problems = report
        .into_iter()
        .flat_map(|report| report.problems.iter().chain(&report.lost));
    let problems: Vec<String> = problems.take(LISTED).cloned().collect();
    let until = report.and_then(|report| report.complete_until);
    KafkaMirrorStatus {
        observed_generation: mirror.metadata.generation,
        phase: Some(phase),
        writes: Some(
            seen.writes
                .unwrap_or_else(|| read_only_topics::writes(mirror, report.map(|report| report.open))),
        ),
        complete_until: numbers
            .and(until)
            .map(|until| until.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()),
        if_promoted_now: numbers.map(|report| report.effect),
        behind: numbers.map(|report| report.behind.clone()).unwrap_or_default(),
        source_cluster_id: report
            .map(|report| report.source_id.clone())
            .filter(|id| !id.is_empty()),
        epoch: report.map(|report| report.mark.epoch),
        conditions: conditions(mirror, old, seen, &problems, now),
        problems,
        next_action: Some(seen.state.message().to_owned()),
    }
}

fn conditions(
    mirror: &KafkaMirror,
    old: &KafkaMirrorStatus,
    seen: &Seen,
    problems: &[String],
    now: Timestamp,
) -> Vec<crate::api::Condition> {
    let generation = mirror.metadata.generation;
    let mut all = seen.state.conditions(&old.conditions, generation, now);
    let is = |flag: bool| {
        if flag {
            ConditionStatus::True
        } else {
            ConditionStatus::False
        }
    };
    let mut more = Vec::new();
    if mirror.spec.role == MirrorRole::Standby && seen.report.is_some() {
        let tolerated = quantities::duration(&mirror.spec.tolerated_delay).unwrap_or(Duration::from_secs(30));
        let until = seen.report.as_ref().and_then(|report| report.complete_until);
        let delay = until.map(|until| now.duration_since(until));
        let tolerated = SignedDuration::try_from(tolerated).unwrap_or(SignedDuration::MAX);
        let is_near = delay.is_some_and(|delay| delay <= tolerated);
        let text = if is_near {
            "the copies are complete up to spec.toleratedDelay before now"
        } else {
            "records are missing that are older than spec.toleratedDelay; see completeUntil and behind"
        };
        let reason = if is_near { "CaughtUp" } else { "Behind" };
        more.push(condition(
            ConditionType::CaughtUp,
            is(is_near),
            reason,
            text,
            generation,
        ));
    }
    if seen.report.is_some() {
        let (reason, text) = match problems.first() {
            None => ("Complete", "nothing is missing"),
            Some(first) => ("Incomplete", first.as_str()),
        };
        more.push(condition(
            ConditionType::Complete,
            is(problems.is_empty()),
            reason,
            text,
            generation,
        ));
    }
    all.extend(merge(Some(&old.conditions), more, now));
    all
}
