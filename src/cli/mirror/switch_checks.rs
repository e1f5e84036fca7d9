//! What `mirror switch` checks before it stops the writes to the primary cluster. Pure.

use kube::ResourceExt;
use productionkafka_api::{ConditionStatus, ConditionType, KafkaMirror, MirrorPhase, MirrorRole, PromotionLoss};

/// Why the cluster of this mirror can't take over now.
pub fn obstacle(mirror: &KafkaMirror) -> Option<&str> {
    let Some(status) = mirror.status.as_ref().filter(|status| status.phase.is_some()) else {
        return Some("it has no status yet");
    };

    let is_drill = mirror.spec.role == MirrorRole::Primary && mirror.spec.promotion.loss == PromotionLoss::Drill;
    if is_drill || status.phase == Some(MirrorPhase::Replaced) {
        return Some("it doesn't copy from the source cluster: set spec.role: Standby first");
    }

    // The status of a primary has no such condition, and it stays for a moment after the role has changed.
    let mut conditions = status.conditions.iter();
    let ready = conditions.find(|condition| condition.is(ConditionType::SwitchReady));
    let observed = ready.map_or(status.observed_generation, |ready| ready.observed_generation);
    if observed != mirror.metadata.generation {
        return Some("the operator hasn't observed its last change yet");
    }

    let unmet = ready.filter(|ready| ready.status != ConditionStatus::True)?;
    Some(&unmet.message)
}

/// Those of `others` that copy the topics of `mirror` in the other direction. `own_id`: the id of its cluster. If some
/// have exactly its topics, only those are returned.
pub fn ways_back(mirror: &KafkaMirror, own_id: Option<&str>, mut others: Vec<KafkaMirror>) -> Vec<KafkaMirror> {
    let topics = &mirror.spec.topics;
    others.retain(|other| {
        let status = other.status.as_ref();
        let source = status.and_then(|status| status.source_cluster_id.as_deref());
        let keep_names = mirror.spec.topic_prefix.is_none() && other.spec.topic_prefix.is_none();
        let mut theirs = other.spec.topics.iter();
        let overlaps = theirs.any(|theirs| topics.iter().any(|ours| ours.overlaps(theirs)));
        own_id.is_some() && source == own_id && keep_names && overlaps
    });

    let has_same_topics = |other: &KafkaMirror| {
        let theirs = &other.spec.topics;
        theirs.iter().all(|topic| topics.contains(topic)) && topics.iter().all(|topic| theirs.contains(topic))
    };
    if others.iter().any(has_same_topics) {
        others.retain(has_same_topics);
    }
    others
}

/// Their namespaces and names, for a message.
pub fn names(mirrors: &[KafkaMirror]) -> String {
    let name = |mirror: &KafkaMirror| format!("{}/{}", mirror.namespace().unwrap_or_default(), mirror.name_any());
    mirrors.iter().map(name).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn mirror(name: &str, topics: &[&str], status: &Value) -> KafkaMirror {
        let source = json!({"bootstrapServers": [], "authentication": {"type": "None"}});
        let topics: Vec<Value> = topics.iter().map(|name| json!({"name": name})).collect();
        let spec = json!({"cluster": "orders", "source": source, "topics": topics});
        let metadata = json!({"name": name, "namespace": "n", "generation": 2});
        serde_json::from_value(json!({"metadata": metadata, "spec": spec, "status": status})).unwrap()
    }

    #[test]
    fn the_way_back_is_chosen_by_its_topics() {
        let from = |id: &str| json!({"sourceClusterId": id});
        let others = vec![
            mirror("audit", &["audit"], &from("west")),
            mirror("north", &["pay"], &from("north")),
            mirror("pay", &["pay", "refunds"], &from("west")),
            mirror("part", &["refunds"], &from("west")),
        ];
        let found = |topics: &[&str]| {
            let own = mirror("east", topics, &Value::Null);
            names(&ways_back(&own, Some("west"), others.clone()))
        };

        assert_eq!(found(&["pay"]), "n/pay");
        assert_eq!(found(&["refunds", "pay"]), "n/pay");
        assert_eq!(found(&["audit", "pay"]), "n/audit, n/pay");
        assert_eq!(found(&["other"]), "");
    }

    #[test]
    fn a_switch_only_begins_if_nothing_speaks_against_it() {
        let may_begin = |status: &Value| obstacle(&mirror("east", &["pay"], status)).is_none();
        let with = |status: &str, generation: i64| {
            let condition = json!({"type": "SwitchReady", "status": status, "reason": "R", "message": "why",
                "lastTransitionTime": "", "observedGeneration": generation});
            json!({"phase": "Mirroring", "conditions": [condition]})
        };

        assert!(may_begin(&with("True", 2)));
        assert!(
            may_begin(&json!({"phase": "Promoting", "observedGeneration": 2})),
            "it continues"
        );

        let of_former_role = json!({"phase": "Promoting", "observedGeneration": 1});
        for status in [
            with("False", 2),
            with("Unknown", 2),
            with("True", 1),
            of_former_role,
            Value::Null,
        ] {
            assert!(!may_begin(&status), "{status}");
        }
    }
}
