//! Chooses how fast users may write, and notices when that isn't enough.

use super::filling::Filling;
use super::limits::{DENY_BEFORE, ENDANGERED_PERCENT, STEP_TIME, THROTTLE_BEFORE, WATCH_BEFORE};
use super::loss::{Loss, until_there_is_room};
use super::{quotas, write_rate};
use crate::model::disks::throttled_writes::ThrottledWrites;
use crate::planner::capacity::units::{Rate, Seconds};
use crate::planner::cluster::action::{Action, Event, Plan};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::live::Read;
use std::cmp::Reverse;

/// No quota begins below the one that lets a user write for this long.
const TARGET_TIME: Seconds = Seconds(4 * 3_600);
/// Kafka pauses a client until its last request fits the quota, also if the quota is removed meanwhile (`QuotaUtils`).
/// With this rate, a request of 1 MiB earns less than the 30 s of `request.timeout.ms`.
const MIN_RATE: u32 = 32 << 10;
/// Kafka judges the last ten seconds by the new quota (`ClientQuotaManager`), so a step of this size pauses a client for 30 s.
/// With a larger one, also as the first, records would expire after the two minutes of `delivery.timeout.ms`.
const STEP_FACTOR: u32 = 4;

const DENY_PERCENT: i32 = 99;
const ALLOW_PERCENT: i32 = 90;
/// With limited writes, nothing fills fast any more. So the limit only ends once there is this much more room, in points.
const MIN_RELIEF: i32 = 5;

/// Returns the state that the plan saves, or `None` if the quota is no longer needed.
pub fn adjust(loss: &Loss<'_>, plan: &mut Plan) -> Option<ThrottledWrites> {
    let input = loss.input;
    let before = input.state.observed.writes.throttled();
    let mut throttled = before.cloned().unwrap_or_else(|| first(loss));
    throttled.volumes.extend(loss.volumes);

    let stepped_at = throttled.stepped_at;
    let quota = throttled.bytes_per_second;
    let shows_effect = |filling: &Filling<'_>| filling.volume.read_at.duration_since(stepped_at) >= STEP_TIME;
    let since_step: Vec<Filling<'_>> = loss.fillings().filter(shows_effect).collect();

    let is_out_of_time =
        |filling: &Filling<'_>| filling.is_full_within(DENY_BEFORE) && !would_lower_quota_help(loss, filling, quota);
    if since_step.iter().any(is_out_of_time) || loss.fillings().any(|filling| filling.reaches(DENY_PERCENT)) {
        throttled.denial_due_since.get_or_insert(input.now);
    }

    // During a denial, nothing fills only because of the ACLs.
    let is_only_throttled = throttled.denial_due_since.is_none() && input.state.observed.writes.denied().is_none();
    let lasts =
        |filling: &Filling<'_>| !filling.reaches(ENDANGERED_PERCENT) && !filling.may_be_full_within(TARGET_TIME);
    let do_all_last = since_step.len() == loss.volumes.len() && since_step.iter().all(lasts);

    // The quota counts for each user, and it's unknown how many of them write. The pause after a step hides the lasting
    // rate, so the average decides while even one user could fill the volumes.
    let is_generous = quota > quota_that_fills_within(loss, WATCH_BEFORE);
    let is_too_fast = |filling: &Filling<'_>| {
        filling.is_full_within(WATCH_BEFORE) || is_generous && filling.may_be_full_within(WATCH_BEFORE)
    };
    if since_step.iter().any(is_too_fast) && quota > MIN_RATE {
        throttled.bytes_per_second = (throttled.bytes_per_second / STEP_FACTOR).max(MIN_RATE);
        throttled.stepped_at = input.now;
    } else if is_only_throttled && do_all_last {
        throttled.bytes_per_second = throttled.bytes_per_second.saturating_mul(STEP_FACTOR);
        throttled.stepped_at = input.now;
        if throttled.bytes_per_second >= quota_that_fills_within(loss, THROTTLE_BEFORE) {
            return None;
        }
    }

    let have_stopped =
        throttled.denial_due_since.is_some() && input.snapshot.connector_that_would_drop_records().is_none();
    throttled.connectors_stopped_at = have_stopped.then(|| throttled.connectors_stopped_at.unwrap_or(input.now));

    // If the quotas can't be read, the denial must still follow.
    let existing = plan.read(Read::Quotas, input.live.quotas.as_ref());
    let changes = existing.map_or_default(|existing| quotas::lower(&mut throttled, existing));

    if before.is_none() {
        plan.events.push(Event {
            is_warning: true,
            reason: "WritesThrottled",
            note: describe(&throttled),
        });
    }
    if before != Some(&throttled) || !changes.is_empty() {
        plan.push(Action::ThrottleWrites {
            throttled: throttled.clone(),
            changes,
        });
    }
    Some(throttled)
}

/// The quota with which one user fills the fullest volume in that time.
fn quota_that_fills_within(loss: &Loss<'_>, time: Seconds) -> u32 {
    let room = loss.usages().map(|volume| volume.free().0).min().unwrap_or_default();
    u32::try_from(room / time.0 / loss.copies()).unwrap_or(u32::MAX)
}

/// Whether the quota is what sets the pace of the volume, and can still be lowered. With many busy users it isn't.
fn would_lower_quota_help(loss: &Loss<'_>, filling: &Filling<'_>, quota: u32) -> bool {
    // A client may exceed its quota at first, until Kafka has measured it.
    let explained = Rate(quota.into()) * loss.copies() * 2;
    quota > MIN_RATE && filling.rate <= explained
}

fn first(loss: &Loss<'_>) -> ThrottledWrites {
    let mut topics = loss.topics();
    topics.sort_by_key(|topic| Reverse(topic.bytes));

    let present = u32::try_from(write_rate::of_busiest_leader(loss)).unwrap_or(u32::MAX);
    let lasting = quota_that_fills_within(loss, TARGET_TIME);

    ThrottledWrites {
        bytes_per_second: (present / STEP_FACTOR).max(lasting).max(MIN_RATE),
        stepped_at: loss.input.now,
        until_percent: loss
            .usages()
            .map(|volume| volume.percent() - MIN_RELIEF)
            .fold(ALLOW_PERCENT, i32::min),
        largest_topics: topics.iter().take(3).map(|topic| topic.name.to_owned()).collect(),
        ..ThrottledWrites::default()
    }
}

pub fn remove(input: &ClusterInput, plan: &mut Plan) {
    let Some(throttled) = input.state.observed.writes.throttled() else {
        return;
    };

    let Some(existing) = plan.read(Read::Quotas, input.live.quotas.as_ref()) else {
        return;
    };

    plan.push(Action::UnthrottleWrites(quotas::restore(throttled, existing)));
    plan.events.push(Event {
        is_warning: false,
        reason: "WritesUnthrottled",
        note: "protectDisks no longer limits the rate of producers".to_owned(),
    });
}

pub fn describe(throttled: &ThrottledWrites) -> String {
    let rate = Rate(throttled.bytes_per_second.into());
    let until = until_there_is_room(throttled);
    format!("protectDisks limits each user to {rate} for each broker {until}")
}
