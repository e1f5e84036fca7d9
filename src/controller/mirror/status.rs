//! The status of a `KafkaMirror`. Live numbers are metrics. The status has them only while something is wrong, and then
//! at most once a minute, so that a calm mirror causes no writes.

use super::cache::MirrorCache;
use super::ownership::Ownership;
use super::snapshot::MirrorSnapshot;
use super::{conditions, read_only_topics};
use crate::controller::context::Context;
use crate::controller::resource::is_older;
use crate::controller::status::finish_status;
use crate::error::ReconcileError;
use jiff::Timestamp;
use productionkafka_api::conditions::rfc3339;
use productionkafka_api::{KafkaMirrorStatus, MirrorPhase};
use productionkafka_transfer::mirror::report::LISTED;
use std::time::Duration;

const NUMBERS_INTERVAL: Duration = Duration::from_mins(1);

/// Writes the status if it has changed.
pub(super) async fn write(
    context: &Context,
    owner: &Ownership,
    seen: &MirrorSnapshot,
    is_created: bool,
    cached: &mut MirrorCache,
) -> Result<(), ReconcileError> {
    let new = next(owner, seen, is_created, cached, context.now());
    finish_status(context, owner.mirror.as_ref(), new).await.map(drop)
}

/// The status that the mirror should have now. `is_created`: it has a StatefulSet.
pub(super) fn next(
    owner: &Ownership,
    seen: &MirrorSnapshot,
    is_created: bool,
    cached: &mut MirrorCache,
    now: Timestamp,
) -> KafkaMirrorStatus {
    let old = owner.mirror.status.clone().unwrap_or_default();
    let new = mirror_status(owner, &old, seen, is_created, now);

    let with_old_numbers = KafkaMirrorStatus {
        complete_until: old.complete_until.clone(),
        counted_at: old.counted_at.clone(),
        if_promoted_now: old.if_promoted_now,
        behind: old.behind.clone(),
        ..new.clone()
    };
    let is_withdrawn = old.complete_until.is_some() && new.complete_until.is_none();
    if new.phase == old.phase && !is_withdrawn && !is_older(cached.numbers, NUMBERS_INTERVAL, now) {
        return with_old_numbers;
    }

    if new != with_old_numbers {
        cached.numbers = Some(now);
    }
    new
}

fn mirror_status(
    owner: &Ownership,
    old: &KafkaMirrorStatus,
    seen: &MirrorSnapshot,
    is_created: bool,
    now: Timestamp,
) -> KafkaMirrorStatus {
    let mirror = owner.mirror.as_ref();
    let report = seen.report.as_ref();
    let phase = seen.phase.or(report.map(|report| report.phase)).unwrap_or_default();
    let is_calm = matches!(phase, MirrorPhase::Mirroring | MirrorPhase::Primary);
    let numbers = if is_calm { None } else { report };

    KafkaMirrorStatus {
        observed_generation: mirror.metadata.generation,
        phase: Some(phase),
        writes: Some(
            seen.writes
                .unwrap_or_else(|| read_only_topics::writes(mirror, report.map(|report| report.open))),
        ),
        complete_until: numbers.and_then(|report| report.complete_until).map(rfc3339),
        if_promoted_now: numbers.map(|report| report.effect),
        counted_at: numbers.and_then(|report| report.counted_at).map(rfc3339),
        copied: report.and_then(|report| report.copied),
        owned_topics: Some(owner.topics.clone()),
        behind: numbers.map_or_default(|report| report.behind.clone()),
        problems: problems(seen),
        source_cluster_id: report
            .map(|report| report.source_id.clone())
            .filter(|id| !id.is_empty()),
        epoch: report.map(|report| report.mark.epoch),
        awaits_write_block: seen.phase.is_none()
            && seen.current(mirror, now).is_ok_and(|report| report.awaits_write_block),
        nothing_created: !is_created && report.is_none(),
        conditions: conditions::of(mirror, &old.conditions, seen, now),
        next_action: Some(seen.state.message().to_owned()),
    }
}

/// The first problems. If there are more, the last entry says how many.
fn problems(seen: &MirrorSnapshot) -> Vec<String> {
    let count = seen.problem_count();
    let mut listed: Vec<String> = seen.described_problems().take(LISTED).cloned().collect();
    if count > listed.len() {
        listed.truncate(LISTED - 1);
        listed.push(format!(
            "and {} more, for which this list has no room",
            count - listed.len()
        ));
    }

    listed
}
