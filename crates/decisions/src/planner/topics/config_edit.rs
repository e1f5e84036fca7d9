//! Decides which edits of a topic's settings are made. A removed line must not shorten what the topic keeps, and an edit
//! that can't be made holds back no other.

use super::{topic_config, topic_tiering};
use crate::model::Finding;
use crate::model::settings::retention::RetentionSetting;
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

pub struct ConfigEdit {
    pub ops: Vec<ConfigOp>,
    /// Why other edits are left out.
    pub held: Option<ReadyState>,
}

impl TopicSettings<'_> {
    /// `missing_storage`: why the topic can't become tiered yet.
    pub fn edit(self, missing_storage: Option<ReadyState>) -> ConfigEdit {
        let mut ops = topic_config::topic_edits(self.wanted, self.current, self.applied);

        let mut held =
            missing_storage.or_else(|| topic_tiering::edit_rejection(self.wanted, self.current, self.applied));
        if held.is_some() {
            ops.retain(|op| !topic_tiering::is_tiering_setting(op.name()));
        }

        ops.retain(|op| {
            let Some(rejection) = self.removal_rejection(op) else {
                return true;
            };
            held.get_or_insert(rejection);
            false
        });
        ConfigEdit { ops, held }
    }

    /// Whether the edit deletes nothing, whichever of the others Kafka rejects.
    pub fn is_harmless(self, op: &ConfigOp) -> bool {
        let Some(setting) = RetentionSetting::of_topic_key(op.name()) else {
            return !topic_tiering::is_tiering_setting(op.name());
        };
        let values = self.values(setting, op);
        values.is_some_and(|(new, old)| !setting.keeps_less(&new, &old))
    }

    pub fn keeps_more(self, op: &ConfigOp) -> bool {
        RetentionSetting::of_topic_key(op.name()).is_some() && self.is_harmless(op)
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
            let message =
                format!("spec.config[{name}]: is removed once Kafka says which value the topic would inherit");
            return Some(ReadyState::waiting(TopicReason::NotObserved, &message));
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

#[cfg(test)]
mod tests {
    use super::*;

    fn config(text: &str) -> Config {
        let pairs = text.split_whitespace().map(|pair| pair.split_once('=').unwrap());
        pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
    }

    /// The edited keys, and the reason for holding others back.
    fn edit(current: &str, wanted: &str, brokers: Option<&str>) -> (String, Option<&'static str>) {
        let current = config(current);
        let brokers = brokers.map(config);
        let settings = TopicSettings {
            wanted: &config(wanted),
            current: &current,
            applied: &current.keys().cloned().collect(),
            inherited: brokers.as_ref(),
        };

        let ConfigEdit { ops, held } = settings.edit(None);
        let keys: Vec<&str> = ops.iter().map(ConfigOp::name).collect();
        (keys.join(" "), held.map(|state| state.reason()))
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
            let (keys, held) = edit(current, "", Some(brokers));

            assert_eq!(!keys.is_empty(), is_removed, "{current} with {brokers}");
            assert_eq!(held, (!is_removed).then_some("WouldDeleteRecords"), "{current}");
        }
    }

    #[test]
    fn a_line_stays_while_the_inherited_value_is_unknown() {
        assert_eq!(
            edit("retention.ms=1000", "", None),
            (String::new(), Some("NotObserved"))
        );
    }

    #[test]
    fn what_is_held_back_delays_no_other_setting() {
        for (current, wanted, key, reason) in [
            (
                "retention.ms=-1",
                "retention.bytes=5",
                "retention.bytes",
                "WouldDeleteRecords",
            ),
            (
                "remote.storage.enable=true",
                "retention.ms=-1",
                "retention.ms",
                "WouldDeleteRemoteRecords",
            ),
        ] {
            assert_eq!(edit(current, wanted, Some("")), (key.to_owned(), Some(reason)));
        }
    }
}
