//! The numbers of a mirror for its gauges. Its status doesn't have them, so that a calm mirror causes no writes.

use super::snapshot::{MirrorSnapshot, is_recent};
use crate::controller::context::Context;
use crate::controller::gauges::readings::MirrorReading;
use jiff::Timestamp;
use productionkafka_api::{KafkaMirror, MirrorRole};
use productionkafka_decisions::model::quantities;

pub fn note(context: &Context, mirror: &KafkaMirror, seen: &MirrorSnapshot) {
    let reading = of(mirror, seen, context.now());
    context.stores.readings.mirrors.note(mirror, reading);
}

/// Those that only a standby has are absent for a primary cluster. A standby always has the tolerated delay, so that an
/// alert can notice that the other metrics are absent.
pub fn of(mirror: &KafkaMirror, seen: &MirrorSnapshot, now: Timestamp) -> MirrorReading {
    let tolerated = quantities::duration(&mirror.spec.tolerated_delay);
    let tolerated = tolerated.and_then(|delay| delay.as_secs().try_into().ok());
    let problems = i64::try_from(seen.problem_count()).unwrap_or(i64::MAX);

    let Some(report) = &seen.report else {
        let is_standby = mirror.spec.role == MirrorRole::Standby;
        return MirrorReading {
            tolerated_delay: if is_standby { tolerated } else { None },
            problems: (problems > 0).then_some(problems),
            ..MirrorReading::default()
        };
    };

    let mut reading = MirrorReading {
        is_source_reachable: Some(is_recent(report.source_seen, now)),
        is_primary: Some(report.open),
        problems: Some(problems),
        ..MirrorReading::default()
    };
    let follows_source = !report.open || seen.is_drill();
    if follows_source {
        reading.complete_until = report.complete_until.map(Timestamp::as_second);
        reading.tolerated_delay = tolerated;
        reading.missing_records = Some(report.effect.lost_records);
    }
    reading
}
