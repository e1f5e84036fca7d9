//! Decides whether a copy follows a source that keeps fewer records. Pure.
//!
//! Deleted records don't come back, so the mirror only shortens what somebody has asked it to: the source's topic must
//! have the value itself, and the copy's value must be one that it has shared with the source. Otherwise a line that is
//! removed there, or a deleted `KafkaTopic` here, would delete records of the copy.

use super::topic_config::{Originals, limit, setting};
use productionkafka_kafka_client::ConfigOp;
use productionkafka_kafka_client::topics::topic_config::{
    CLEANUP_POLICY, CleanupPolicy, RETENTION_BYTES, RETENTION_MS, TopicConfig,
};

/// Settings of which a lower value keeps less: with the policy `delete`, and with the policy `compact`.
const DELETION_LIMITS: [&str; 2] = [RETENTION_MS, RETENTION_BYTES];
const COMPACTION_LIMITS: [&str; 2] = ["delete.retention.ms", "min.compaction.lag.ms"];

/// The settings that decide together which records a topic keeps.
fn names() -> impl Iterator<Item = &'static str> {
    [CLEANUP_POLICY]
        .into_iter()
        .chain(DELETION_LIMITS)
        .chain(COMPACTION_LIMITS)
}

/// The values of the copy that stay, although the source keeps less.
///
/// `originals`: what the copy would have without its lifted limits. `shared`: see [`shared_values`].
pub fn kept_values(
    source: &TopicConfig,
    target: &TopicConfig,
    originals: &Originals,
    shared: &Originals,
) -> Vec<ConfigOp> {
    let unlifted = |name: &str| value(originals, name).or_else(|| target.get(name));
    let is_asked_for = |name: &str| source.own_value(name).is_some() && value(shared, name) == unlifted(name);
    let keep = |name: &str, value: &str| ConfigOp::Set {
        name: name.to_owned(),
        value: value.to_owned(),
    };

    let (Some(wanted), Some(current)) = (source.get(CLEANUP_POLICY), unlifted(CLEANUP_POLICY)) else {
        return Vec::new();
    };
    let mut kept = Vec::new();
    let mut policy = CleanupPolicy::new(wanted);

    // If each policy removes what the other keeps, to stay would lose records, too. A written one wins then.
    let present = CleanupPolicy::new(current);
    let is_needed = source.own_value(CLEANUP_POLICY).is_some() && present.removes_records_kept_by(policy);
    if policy.removes_records_kept_by(present) && !is_asked_for(CLEANUP_POLICY) && !is_needed {
        kept.push(keep(CLEANUP_POLICY, current));
        policy = present;
    }

    let mut limits_in_force = Vec::new();
    if policy.applies_retention() {
        limits_in_force.extend(DELETION_LIMITS);
    }
    if policy.compacts() {
        limits_in_force.extend(COMPACTION_LIMITS);
    }

    for name in limits_in_force {
        if let (Some(wanted), Some(current)) = (source.get(name), unlifted(name))
            && limit(wanted) < limit(current)
            && !is_asked_for(name)
        {
            kept.push(keep(name, current));
        }
    }
    kept
}

/// Whether the source removes records that the copy keeps with its present settings.
pub fn source_keeps_less(source: &TopicConfig, target: &TopicConfig) -> bool {
    let differs = source.get(CLEANUP_POLICY) != target.get(CLEANUP_POLICY);
    differs || !kept_values(source, target, &Originals::new(), &Originals::new()).is_empty()
}

/// The last value of each setting that the copy has had in common with its source. `before`: those known so far.
pub fn shared_values(source: &TopicConfig, target: &TopicConfig, before: Originals) -> Originals {
    let mut shared = before;
    for name in names() {
        if let Some(value) = source.get(name).filter(|value| target.get(name) == Some(value)) {
            shared.insert(name.to_owned(), Some(value.to_owned()));
        }
    }
    shared
}

/// Splits changes that Kafka has rejected together, so that one of them holds back no other. Those that decide which
/// records are kept stay together: a new policy alone would apply the former retention.
pub fn independent_parts(ops: Vec<ConfigOp>) -> Vec<Vec<ConfigOp>> {
    let is_of_retention = |op: &ConfigOp| names().any(|name| name == setting(op).0);
    let (of_retention, others): (Vec<_>, Vec<_>) = ops.into_iter().partition(is_of_retention);

    let mut parts = vec![of_retention];
    parts.extend(others.into_iter().map(|op| vec![op]));
    parts.retain(|part| !part.is_empty());
    parts
}

fn value<'a>(values: &'a Originals, name: &str) -> Option<&'a str> {
    values.get(name)?.as_deref()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mirror::topic_config::tests::config;

    fn values(text: &str) -> Originals {
        shared_values(&config(text), &config(text), Originals::new())
    }

    fn kept(source: &str, target: &str, originals: &str, shared: &str) -> String {
        let kept = kept_values(&config(source), &config(target), &values(originals), &values(shared));
        let words = kept
            .iter()
            .map(setting)
            .map(|(name, value)| format!("{name}={}", value.unwrap()));
        words.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_copy_is_only_shortened_for_a_written_value() {
        // The last value of a setting counts.
        let defaults = "cleanup.policy=delete retention.ms=7 retention.bytes=-1 delete.retention.ms=1";
        for (source, copy, expected) in [
            ("", "retention.ms=-1", "retention.ms=-1"),
            ("", "retention.ms=30", "retention.ms=30"),
            ("retention.bytes=5", "", "retention.bytes=-1"),
            ("", "cleanup.policy=compact", "cleanup.policy=compact"),
            ("cleanup.policy=compact,delete", "", "cleanup.policy=delete"),
            (
                "!cleanup.policy=compact",
                "cleanup.policy=compact delete.retention.ms=9 retention.ms=-1",
                "delete.retention.ms=9",
            ),
            (
                "!cleanup.policy=delete",
                "cleanup.policy=compact retention.ms=-1",
                "retention.ms=-1",
            ),
            ("!retention.ms=7", "retention.ms=-1", ""),
            ("!cleanup.policy=compact,delete", "", ""),
            ("retention.ms=30", "", ""),
            ("", "cleanup.policy=compact,delete", ""),
        ] {
            let source = format!("{defaults} {source}");
            let copy = format!("{defaults} {copy}");
            assert_eq!(kept(&source, &copy, "", &copy), expected, "{source} | {copy}");
        }
    }

    #[test]
    fn a_value_that_the_copy_never_shared_with_the_source_stays() {
        let source = "cleanup.policy=delete !retention.ms=7";
        let copy = "cleanup.policy=delete retention.ms=30";

        assert_eq!(kept(source, copy, "", ""), "retention.ms=30");
        assert_eq!(kept(source, copy, "", source), "retention.ms=30");
        assert_eq!(kept("!cleanup.policy=compact", copy, "", ""), "");
    }

    #[test]
    fn a_lifted_limit_returns_to_an_inherited_value() {
        let source = "cleanup.policy=compact,delete retention.ms=7";
        assert_eq!(kept(source, "cleanup.policy=delete retention.ms=-1", source, ""), "");
    }
}
