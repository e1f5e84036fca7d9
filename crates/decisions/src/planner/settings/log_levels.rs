//! Finds the loggers of a node whose level isn't the wanted one (KIP-412). Pure.
//!
//! Kafka changes only loggers that exist, and forgets all changes when it restarts. So a level for
//! `org.apache.kafka.raft` is set for each existing logger below that name. Only loggers below a name in the resource
//! are changed, and those below a name that was there before.

use crate::model::settings::log_levels::{ROOT, at_start, covers};
use productionkafka_api::{Audit, LogLevel};
use std::collections::BTreeMap;

/// Levels by name of the logger, as Kafka reports them.
pub type Levels = BTreeMap<String, String>;

/// What the resource says about levels.
pub struct DesiredLevels<'a> {
    pub levels: &'a BTreeMap<String, LogLevel>,
    pub audit: Audit,
    /// Names in this or an earlier resource.
    pub managed: &'a [String],
}

impl DesiredLevels<'_> {
    /// The level of a logger: that of the longest name above it, in the resource or in the node's file.
    fn level(&self, logger: &str) -> LogLevel {
        let in_file = at_start(self.audit);
        let in_resource = self.levels.iter().map(|(name, level)| (name.as_str(), *level));
        let covering = in_file
            .into_iter()
            .chain(in_resource)
            .filter(|(name, _)| covers(name, logger));

        // The root is above all. With the same name in both, the resource is last and wins.
        let nearest = covering.max_by_key(|(name, _)| if *name == ROOT { 0 } else { name.len() });
        nearest.map_or(LogLevel::Info, |(_, level)| level)
    }
}

/// Whether the level is that with which the logger starts.
pub fn is_as_at_start(audit: Audit, logger: &str, level: &str) -> bool {
    let of_file = DesiredLevels {
        levels: &BTreeMap::new(),
        audit,
        managed: &[],
    };
    of_file.level(logger).as_str() == level
}

/// The levels to set on a node that has these `loggers`. A logger whose parent gets the same level is left out, because
/// it probably inherits it. If not, the next check finds it.
pub fn changes(wanted: &DesiredLevels<'_>, loggers: &Levels) -> Levels {
    let mut changed = Levels::new();
    let mut next_levels = Levels::new();

    let others = loggers.keys().map(String::as_str).filter(|name| *name != ROOT);
    for logger in std::iter::once(ROOT).chain(others) {
        let Some(current_level) = loggers.get(logger) else {
            continue;
        };
        let level = wanted.level(logger).as_str();
        let is_managed = wanted.managed.iter().any(|name| covers(name, logger));
        if !is_managed || current_level == level {
            continue;
        }

        let parent = parent(logger, loggers);
        let inherits = parent.is_some_and(|parent| {
            next_levels.get(parent).is_some_and(|next| next == level) && loggers.get(parent) == Some(current_level)
        });
        if !inherits {
            changed.insert(logger.to_owned(), level.to_owned());
        }

        next_levels.insert(logger.to_owned(), level.to_owned());
    }

    changed
}

/// The nearest existing logger above this one.
fn parent<'a>(logger: &'a str, loggers: &Levels) -> Option<&'a str> {
    if logger == ROOT {
        return None;
    }

    let mut name = logger;
    while let Some((above, _)) = name.rsplit_once('.') {
        if loggers.contains_key(above) {
            return Some(above);
        }
        name = above;
    }

    Some(ROOT)
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: [(&str, &str); 6] = [
        (ROOT, "INFO"),
        ("kafka.authorizer.logger", "INFO"),
        ("kafka.request.logger", "WARN"),
        ("org.apache.kafka.raft.KafkaRaftClient", "INFO"),
        ("org.apache.kafka.raft.KafkaRaftClient.Inner", "INFO"),
        ("org.apache.kafka.rafting", "INFO"),
    ];

    fn levels(all: &[(&str, &str)]) -> Levels {
        all.iter()
            .map(|(name, level)| ((*name).into(), (*level).into()))
            .collect()
    }

    fn changed(wanted: &[(&str, LogLevel)], former: &[&str], loggers: &Levels) -> Levels {
        let wanted: BTreeMap<String, LogLevel> = wanted.iter().map(|(name, level)| ((*name).into(), *level)).collect();
        let former = former.iter().map(|name| (*name).to_owned());
        let managed: Vec<String> = wanted.keys().cloned().chain(former).collect();
        let wanted = DesiredLevels {
            levels: &wanted,
            audit: Audit::Denied,
            managed: &managed,
        };
        changes(&wanted, loggers)
    }

    #[test]
    fn a_name_stands_for_the_loggers_below_it() {
        let raft = "org.apache.kafka.raft";
        let first = changed(&[(raft, LogLevel::Debug)], &[], &levels(&START));
        assert_eq!(first, levels(&[("org.apache.kafka.raft.KafkaRaftClient", "DEBUG")]));

        let mut after = levels(&START);
        after.extend(first);
        let second = changed(&[(raft, LogLevel::Debug)], &[], &after);
        assert_eq!(
            second,
            levels(&[("org.apache.kafka.raft.KafkaRaftClient.Inner", "DEBUG")]),
            "it has a level of its own"
        );

        after.extend(second);
        assert_eq!(changed(&[(raft, LogLevel::Debug)], &[], &after), Levels::new());
    }

    #[test]
    fn root_changes_only_loggers_without_a_level_in_the_file() {
        let changes = changed(&[(ROOT, LogLevel::Warn)], &[], &levels(&START));
        assert_eq!(changes, levels(&[(ROOT, "WARN")]));
    }

    #[test]
    fn a_removed_name_gets_the_level_of_the_file_back() {
        let mut loggers = levels(&START);
        loggers.extend(levels(&[
            ("kafka.request.logger", "DEBUG"),
            ("org.apache.kafka.rafting", "TRACE"),
        ]));

        let changes = changed(&[], &["kafka.request.logger"], &loggers);
        assert_eq!(
            changes,
            levels(&[("kafka.request.logger", "WARN")]),
            "a level that somebody set by hand stays"
        );
    }

    #[test]
    fn the_longest_name_decides() {
        let wanted = [
            ("org.apache.kafka", LogLevel::Warn),
            ("org.apache.kafka.raft", LogLevel::Info),
        ];
        let changes = changed(&wanted, &[], &levels(&START));
        assert_eq!(changes, levels(&[("org.apache.kafka.rafting", "WARN")]));
    }
}
