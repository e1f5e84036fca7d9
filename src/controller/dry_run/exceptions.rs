//! Warns before an edit removes a security exception that applications may still use.

use crate::api::{ExceptionStatus, ProductionKafka, ProductionKafkaSpec};
use crate::model::validate::exceptions;

pub fn notes(before: &ProductionKafka, after: &ProductionKafkaSpec) -> Vec<String> {
    let remaining = exceptions::of(&after.security, &after.listeners);
    let observed = before.status.iter().flat_map(|status| &status.exceptions);

    let mut notes = Vec::new();
    for exception in exceptions::of(&before.spec.security, &before.spec.listeners) {
        let is_same =
            |other: &&ExceptionStatus| other.listener == exception.listener && other.allows == exception.allows;
        if remaining.iter().any(|other| is_same(&other)) {
            continue;
        }

        let connections = observed.clone().find(is_same).and_then(|observed| observed.connections);
        let effect = match (&exception.listener, connections) {
            (_, Some(0)) => continue,
            (Some(name), Some(count)) => format!("{count} connections still use listener {name}, and will fail"),
            (Some(name), None) => format!("it's unknown how many connections use listener {name}; they will fail"),
            (None, _) => "clients can't create a topic by writing to it any more".to_owned(),
        };
        notes.push(format!("warning: a security exception is removed: {effect}"));
    }
    notes
}
