//! Compares a topic's settings with those of its resource. Only a value that the resource has written may shorten what the
//! topic keeps.

use super::{topic_config, topic_tiering};
use crate::model::Finding;
use crate::model::settings::retention::{self, RetentionSetting};
use crate::planner::ready_state::ReadyState;
use crate::planner::reasons::TopicReason;
use productionkafka_kafka_client::configs::ConfigOp;
use std::collections::{BTreeMap, BTreeSet};

type Config = BTreeMap<String, String>;

/// The settings of a topic and of its resource.
#[derive(Clone, Copy)]
pub struct TopicSettings<'a> {
    pub wanted: &'a Config,
    /// Those of the topic itself.
    pub current: &'a Config,
    /// The keys that the resource has set.
    pub applied: &'a BTreeSet<String>,
    /// The brokers' settings for retention; `None` if they aren't known.
    pub inherited: Option<&'a Config>,
}

impl TopicSettings<'_> {
    pub fn edits(self) -> Vec<ConfigOp> {
        topic_config::topic_edits(self.wanted, self.current, self.applied)
    }

    /// Why these edits can't be made.
    pub fn rejection(self, edits: &[ConfigOp]) -> Option<ReadyState> {
        topic_tiering::edit_rejection(self.wanted, self.current, self.applied)
            .or_else(|| edits.iter().find_map(|op| self.removal_rejection(op)))
            .or_else(|| self.unwritten_limit(edits))
    }

    /// Whether the edit deletes nothing, whichever of the others are made.
    pub fn keeps_more(self, op: &ConfigOp) -> bool {
        RetentionSetting::of_topic_key(op.name()).is_some_and(|setting| {
            let values = self.values(setting, op);
            values.is_some_and(|(new, old)| !setting.keeps_less(&new, &old))
        })
    }

    /// Rejects a cleanup policy that gets `delete`, unless the resource has each limit that then deletes.
    fn unwritten_limit(self, edits: &[ConfigOp]) -> Option<ReadyState> {
        edits.iter().find(|op| op.name() == "cleanup.policy")?;
        let Some(brokers) = self.inherited else {
            return Some(not_observed("cleanup.policy", "changed"));
        };

        let own = |setting: &RetentionSetting, config: &Config| config.get(setting.topic_key?).cloned();
        let before =
            |setting: &RetentionSetting| own(setting, self.current).unwrap_or_else(|| setting.value_in(brokers));
        let after = |setting: &RetentionSetting| {
            let edit = edits.iter().find(|op| setting.topic_key == Some(op.name()));
            let values = edit.and_then(|op| self.values(setting, op));
            values.map_or_else(|| before(setting), |(new, _)| new)
        };

        let mut limits = retention::limits_that_begin_to_delete(before, after).into_iter();
        let (setting, value) = limits.find(|(setting, _)| own(setting, self.wanted).is_none())?;
        let path = format!("spec.config[{}]", setting.topic_key?);
        let finding = Finding::error(path, retention::unwritten_limit_message(&value));
        Some(ReadyState::invalid(TopicReason::WouldDeleteRecords, &finding))
    }

    /// The values in force after and before the edit, if they are known.
    fn values(self, setting: &RetentionSetting, op: &ConfigOp) -> Option<(String, String)> {
        let inherited = self.inherited.map(|brokers| setting.value_in(brokers));
        let old = self.current.get(op.name()).cloned().or_else(|| inherited.clone())?;
        let new = match op {
            ConfigOp::Set { value, .. } => value.clone(),
            ConfigOp::Delete { .. } => inherited?,
        };
        Some((new, old))
    }

    fn removal_rejection(self, op: &ConfigOp) -> Option<ReadyState> {
        let ConfigOp::Delete { name } = op else { return None };
        let setting = RetentionSetting::of_topic_key(name)?;

        let Some((inherited, own)) = self.values(setting, op) else {
            return Some(not_observed(name, "removed"));
        };
        if !setting.keeps_less(&inherited, &own) {
            return None;
        }

        let message = format!(
            "is missing, but the topic keeps {own:?}, because the cluster's default of {inherited} would \
             delete {}: write the value that you want",
            setting.deletes
        );
        let reason = if topic_tiering::is_tiered(self.current) {
            TopicReason::WouldDeleteRemoteRecords
        } else {
            TopicReason::WouldDeleteRecords
        };
        let finding = Finding::error(format!("spec.config[{name}]"), message);
        Some(ReadyState::invalid(reason, &finding))
    }
}

fn not_observed(key: &str, change: &str) -> ReadyState {
    let message = format!("spec.config[{key}]: is {change} once Kafka says which value the topic would inherit");
    ReadyState::waiting(TopicReason::NotObserved, &message)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(text: &str) -> Config {
        let pairs = text.split_whitespace().map(|pair| pair.split_once('=').unwrap());
        pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
    }

    fn rejection(current: &str, wanted: &str, brokers: Option<&str>) -> Option<&'static str> {
        let current = config(current);
        let brokers = brokers.map(config);
        let settings = TopicSettings {
            wanted: &config(wanted),
            current: &current,
            applied: &current.keys().cloned().collect(),
            inherited: brokers.as_ref(),
        };

        settings.rejection(&settings.edits()).map(|state| state.reason())
    }

    #[test]
    fn a_line_is_removed_only_if_the_inherited_value_keeps_as_much() {
        for (current, brokers, is_removed) in [
            ("retention.ms=-1", "", false),
            ("retention.ms=-1", "log.retention.ms=-1", true),
            ("retention.ms=1000", "", true),
            ("retention.ms=7200000", "log.retention.hours=1", false),
            ("retention.bytes=-1", "log.retention.bytes=1000", false),
            ("retention.bytes=1000", "", true),
            ("cleanup.policy=compact", "", false),
            ("cleanup.policy=", "", false),
            ("cleanup.policy=delete", "log.cleanup.policy=compact", false),
            ("cleanup.policy=compact,delete", "", true),
            ("delete.retention.ms=604800000", "", false),
            ("min.compaction.lag.ms=1000", "", false),
            ("segment.ms=1000", "", true),
        ] {
            let expected = (!is_removed).then_some("WouldDeleteRecords");
            assert_eq!(
                rejection(current, "", Some(brokers)),
                expected,
                "{current} with {brokers}"
            );
        }
    }

    #[test]
    fn nothing_is_decided_while_the_inherited_value_is_unknown() {
        assert_eq!(rejection("retention.ms=1000", "", None), Some("NotObserved"));
        assert_eq!(rejection("", "cleanup.policy=delete", None), Some("NotObserved"));
    }

    #[test]
    fn a_policy_begins_to_delete_only_by_written_limits() {
        let compact = "cleanup.policy=compact";
        for (current, wanted, brokers, is_accepted) in [
            (compact, "cleanup.policy=compact,delete", "", false),
            (compact, "cleanup.policy=delete", "log.retention.ms=1000", false),
            (compact, "cleanup.policy=delete retention.bytes=1000", "", false),
            (
                compact,
                "cleanup.policy=delete retention.ms=-1",
                "log.retention.bytes=1000",
                false,
            ),
            ("", "cleanup.policy=delete", "log.cleanup.policy=compact", false),
            (
                "cleanup.policy=compact retention.ms=1",
                "cleanup.policy=delete",
                "",
                false,
            ),
            (compact, "cleanup.policy=compact,delete retention.ms=1000", "", true),
            (compact, "cleanup.policy=compact,delete", "log.retention.ms=-1", true),
            ("", "cleanup.policy=compact,delete", "", true),
            ("", compact, "", true),
        ] {
            let expected = (!is_accepted).then_some("WouldDeleteRecords");
            assert_eq!(
                rejection(current, wanted, Some(brokers)),
                expected,
                "{wanted} with {brokers}"
            );
        }
    }
}
