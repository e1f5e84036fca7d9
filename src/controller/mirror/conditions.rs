//! The conditions of a `KafkaMirror`. One that depends on the pod is true only if its current report proves that. Pure.

use super::snapshot::{MirrorSnapshot, NotKnown};
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::ConditionStatus::{self, False, True, Unknown};
use productionkafka_api::conditions::{condition, merge};
use productionkafka_api::{
    Condition, ConditionType, KafkaMirror, MirrorAuthenticationType, MirrorRole, MirrorSource, MirrorTls,
};
use productionkafka_decisions::model::quantities;
use productionkafka_decisions::planner::reasons::MirrorReason;
use std::time::Duration;

/// Status, reason and message.
type Verdict<'a> = (ConditionStatus, MirrorReason, &'a str);

const NOT_CHECKED: NotKnown = (
    MirrorReason::NotChecked,
    "the mirror hasn't checked all topics, settings and consumer groups; see the condition Ready",
);

const fn unknown((reason, message): NotKnown) -> Verdict<'static> {
    (Unknown, reason, message)
}

pub fn of(mirror: &KafkaMirror, old: &[Condition], seen: &MirrorSnapshot, now: Timestamp) -> Vec<Condition> {
    let generation = mirror.metadata.generation;
    let is_standby = mirror.spec.role == MirrorRole::Standby;

    let mut verdicts = Vec::new();
    if is_standby || seen.is_drill() {
        verdicts.push((ConditionType::CaughtUp, caught_up(mirror, seen, now)));
    }
    verdicts.push((ConditionType::Complete, complete(mirror, seen, now)));
    if is_standby {
        verdicts.push((ConditionType::SwitchReady, switch_ready(mirror, seen, now)));
    }
    verdicts.push((ConditionType::Secure, source_security_verdict(&mirror.spec.source)));

    let of_verdicts = verdicts
        .into_iter()
        .map(|(kind, (status, reason, message))| condition(kind, status, reason.into_str(), message, generation));
    let mut conditions = seen.state.conditions(old, generation, now);
    conditions.extend(merge(Some(old), of_verdicts.collect(), now));
    conditions
}

fn caught_up(mirror: &KafkaMirror, seen: &MirrorSnapshot, now: Timestamp) -> Verdict<'static> {
    if seen.is_drill() {
        let text = "nothing is copied during a drill; to end it, set spec.role: Standby";
        return (False, MirrorReason::Drill, text);
    }

    let tolerated = quantities::duration(&mirror.spec.tolerated_delay).unwrap_or(Duration::from_secs(30));
    let tolerated = SignedDuration::try_from(tolerated).unwrap_or(SignedDuration::MAX);

    match seen.report.as_ref().map(|report| report.complete_until) {
        Some(None) => {
            let text = "a partition isn't complete up to any known time; see problems and behind";
            (False, MirrorReason::Behind, text)
        }
        Some(Some(until)) if now.duration_since(until) > tolerated => {
            let text = "records are missing that are older than spec.toleratedDelay; see completeUntil and behind";
            (False, MirrorReason::Behind, text)
        }
        _ => {
            let text = "the copies are complete up to spec.toleratedDelay before now";
            match seen.current(mirror, now) {
                Ok(_) => (True, MirrorReason::CaughtUp, text),
                Err(why) => unknown(why),
            }
        }
    }
}

fn complete<'a>(mirror: &KafkaMirror, seen: &'a MirrorSnapshot, now: Timestamp) -> Verdict<'a> {
    if seen.problem_count() > 0 {
        let first = seen.described_problems().next();
        return (
            False,
            MirrorReason::Incomplete,
            first.map_or("see problems", String::as_str),
        );
    }

    match seen.current(mirror, now) {
        Ok(report) if report.checked => (True, MirrorReason::Complete, "nothing is missing"),
        Ok(_) => unknown(NOT_CHECKED),
        Err(why) => unknown(why),
    }
}

fn switch_ready<'a>(mirror: &KafkaMirror, seen: &'a MirrorSnapshot, now: Timestamp) -> Verdict<'a> {
    // The pod doesn't know of the topics that it was denied.
    if seen.state.has_reason(MirrorReason::TopicTaken) {
        return (False, MirrorReason::Blocked, seen.state.message());
    }

    let report = seen.current(mirror, now);
    match report.map(|report| (report.blocks_switch.as_deref(), report.checked)) {
        Ok((Some(problem), _)) => (False, MirrorReason::Blocked, problem),
        Ok((None, true)) => (
            True,
            MirrorReason::SwitchReady,
            "nothing blocks a planned switch to this cluster",
        ),
        Ok((None, false)) => unknown(NOT_CHECKED),
        Err(why) => unknown(why),
    }
}

fn source_security_verdict(source: &MirrorSource) -> Verdict<'static> {
    let is_plaintext = source.tls == Some(MirrorTls::Disabled);
    let is_anonymous = source.authentication.kind == MirrorAuthenticationType::None;

    match (is_plaintext, is_anonymous) {
        (false, false) => (
            True,
            MirrorReason::Secure,
            "the mirror logs in to the source cluster over TLS",
        ),
        (true, false) => (
            False,
            MirrorReason::TlsDisabled,
            "spec.source.tls is Disabled: records and credentials cross the network unencrypted; use a listener with \
             TLS",
        ),
        (false, true) => (
            False,
            MirrorReason::NoAuthentication,
            "spec.source.authentication.type is None: whoever reaches the source cluster can read its records; use a \
             listener with a login",
        ),
        (true, true) => (
            False,
            MirrorReason::TlsDisabled,
            "spec.source.tls is Disabled and spec.source.authentication.type is None: records cross the network \
             unencrypted, and whoever reaches the source cluster can read them; use a listener with TLS and a login",
        ),
    }
}
