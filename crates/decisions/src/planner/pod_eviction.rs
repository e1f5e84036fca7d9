//! The condition `PodEvicted`: the kubelet has evicted a pod of this resource.
//!
//! The StatefulSet replaces such a pod within seconds, and with it the only sign of the eviction. So the condition is
//! true for an hour. After that it is false, and keeps the message of the last eviction.

use super::reasons::CommonReason;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{Pod, PodStatus};
use kube::ResourceExt;
use productionkafka_api::conditions::{bounded, condition, rfc3339};
use productionkafka_api::{Condition, ConditionStatus, ConditionType};

pub const REPORTED_FOR: SignedDuration = SignedDuration::from_hours(1);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodEviction {
    pub pod: String,
    pub uid: String,
    pub at: Timestamp,
    /// The kubelet's message, which names the volume or the resource.
    cause: String,
}

impl PodEviction {
    /// `None` unless the kubelet has evicted this pod of a StatefulSet.
    pub fn of(pod: &Pod) -> Option<Self> {
        let status = pod.status.as_ref()?;
        let cause = cause_of(pod, status)?;

        // The status has no time of its own, but the eviction is its last change.
        let conditions = status.conditions.iter().flatten();
        let transitions = conditions.filter_map(|condition| condition.last_transition_time.as_ref());
        let last_change = transitions.chain(&pod.metadata.creation_timestamp).max()?;

        Some(Self {
            pod: pod.name_any(),
            uid: pod.uid().unwrap_or_default(),
            at: last_change.0,
            cause: bounded(cause.trim_end_matches(['.', ' '])),
        })
    }

    fn condition(&self) -> Condition {
        let at = rfc3339(self.at);
        let message = format!(
            "Kubernetes evicted pod {} at {at}: {}; give the pod more local storage or memory, or free some on its \
             Kubernetes node (docs/troubleshooting.md#a-pod-was-evicted)",
            self.pod, self.cause
        );

        let reason = CommonReason::PodEvicted.into_str();
        Condition {
            last_transition_time: at,
            ..condition(ConditionType::PodEvicted, ConditionStatus::True, reason, &message, None)
        }
    }
}

/// Why the kubelet has evicted the pod, if it has.
fn cause_of(pod: &Pod, status: &PodStatus) -> Option<String> {
    let see_events = || {
        let namespace = pod.namespace().unwrap_or_default();
        format!("`kubectl -n {namespace} get events --field-selector reason=Evicted` has the cause")
    };
    if status.reason.as_deref() == Some("Evicted") {
        return Some(status.message.clone().unwrap_or_else(see_events));
    }

    // The kubelet drops that reason if the containers exit with 0, as those of backups and mirrors do. But it restarts the
    // containers of a StatefulSet, so such a pod only ends without a deletion if the kubelet has stopped it.
    if status.phase.as_deref() != Some("Succeeded") || pod.metadata.deletion_timestamp.is_some() {
        return None;
    }

    let mut conditions = status.conditions.iter().flatten();
    let disruption = conditions.find(|condition| condition.type_ == "DisruptionTarget" && condition.status == "True");
    match disruption.and_then(|condition| condition.message.clone()) {
        Some(message) if message.contains("node shutdown") => None,
        message => Some(message.unwrap_or_else(see_events)),
    }
}

/// The condition of a resource, or `None` if none of its pods was ever evicted. `old`: the conditions of its last status,
/// which still have an eviction after the operator has restarted.
pub fn next_condition(noticed: Option<&PodEviction>, old: &[Condition], now: Timestamp) -> Option<Condition> {
    let old = old.iter().find(|condition| condition.is(ConditionType::PodEvicted));
    let since = |condition: &Condition| condition.last_transition_time.parse::<Timestamp>().unwrap_or_default();

    let is_new = |noticed: &&PodEviction| old.is_none_or(|old| noticed.at > since(old));
    let latest = noticed
        .filter(is_new)
        .map(PodEviction::condition)
        .or_else(|| old.cloned())?;
    if latest.status == ConditionStatus::False || now.duration_since(since(&latest)) < REPORTED_FOR {
        return Some(latest);
    }

    Some(Condition {
        status: ConditionStatus::False,
        reason: CommonReason::NoRecentEviction.into_str().to_owned(),
        last_transition_time: rfc3339(now),
        ..latest
    })
}

/// Puts the condition into a new status. `is_idle`: its `nextAction` asks for nothing, so a recent eviction replaces it.
pub fn add(
    evicted: Option<Condition>,
    conditions: &mut Vec<Condition>,
    next_action: &mut Option<String>,
    is_idle: bool,
) {
    conditions.retain(|condition| !condition.is(ConditionType::PodEvicted));
    let Some(evicted) = evicted else { return };

    if evicted.status == ConditionStatus::True && is_idle {
        *next_action = Some(format!("fix: {}", evicted.message));
    }
    conditions.push(evicted);
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn minute(number: i64) -> Timestamp {
        Timestamp::from_second(number * 60).unwrap()
    }

    fn eviction(pod: &str, at: i64) -> PodEviction {
        PodEviction {
            pod: pod.to_owned(),
            uid: String::new(),
            at: minute(at),
            cause: "full".to_owned(),
        }
    }

    #[test]
    fn an_eviction_is_recognised_also_if_the_containers_have_exited_with_0() {
        let disrupted = |message| json!([{"type": "DisruptionTarget", "status": "True", "message": message}]);
        let low = disrupted("The node was low on resource: memory. ");
        let shutdown = disrupted("Pod was terminated in response to imminent node shutdown.");

        for (status, is_deleted, expected) in [
            (
                json!({"phase": "Failed", "reason": "Evicted", "message": "too large. "}),
                false,
                Some("too large"),
            ),
            (json!({"phase": "Succeeded"}), false, Some("has the cause")),
            (
                json!({"phase": "Succeeded", "conditions": low}),
                false,
                Some("low on resource: memory"),
            ),
            (json!({"phase": "Succeeded", "conditions": shutdown}), false, None),
            (json!({"phase": "Succeeded"}), true, None),
            (json!({"phase": "Running"}), false, None),
        ] {
            let time = "2026-01-01T00:00:00Z";
            let metadata = json!({"creationTimestamp": time, "deletionTimestamp": is_deleted.then_some(time)});
            let pod = productionkafka_api::json::typed(&json!({"metadata": metadata, "status": status})).unwrap();

            let cause = PodEviction::of(&pod).map(|eviction| eviction.cause);

            assert_eq!(cause.is_some(), expected.is_some(), "{status}");
            assert!(
                cause.unwrap_or_default().ends_with(expected.unwrap_or_default()),
                "{status}"
            );
        }
    }

    #[test]
    fn each_eviction_is_reported_for_an_hour_and_the_last_one_stays_readable() {
        let mut conditions = Vec::new();
        assert_eq!(next_condition(None, &conditions, minute(0)), None);

        for (noticed, now, status, pod) in [
            (Some(eviction("a", 10)), 10, ConditionStatus::True, "pod a"),
            (None, 69, ConditionStatus::True, "pod a"),
            (Some(eviction("b", 69)), 71, ConditionStatus::True, "pod b"),
            (Some(eviction("b", 69)), 129, ConditionStatus::False, "pod b"),
            (Some(eviction("b", 69)), 130, ConditionStatus::False, "pod b"),
            (Some(eviction("c", 500)), 500, ConditionStatus::True, "pod c"),
        ] {
            conditions = Vec::from_iter(next_condition(noticed.as_ref(), &conditions, minute(now)));

            assert_eq!(conditions[0].status, status, "minute {now}");
            assert!(conditions[0].message.contains(pod), "minute {now}");
        }
    }
}
