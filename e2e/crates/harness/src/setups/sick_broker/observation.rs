//! What people have seen during a fault, and whether it was right and in time. Pure.

use crate::setups::three_nodes::{BROKERS, LISTENER};
use crate::witness::{self, Alert, Health, View};

/// Seconds from the fault until the first line must name its cause.
pub const NAMING_SECONDS: i64 = 45;
/// Seconds from the fault until an alert must fire.
pub const ALERT_SECONDS: i64 = 120;

/// With those of the probe, the alerts that count. Others, such as one about a filling disk, would fire by chance.
const BROKER_ALERTS: [&str; 4] = [
    "KafkaBrokerDown",
    "KafkaOfflinePartitions",
    "KafkaPartitionsRefuseWrites",
    "KafkaUnderReplicatedPartitions",
];

/// What the first line must name.
#[derive(Clone, Copy)]
pub enum Subject {
    Broker(i32),
    /// A broker whose partitions take no writes, so the health must be `Critical`.
    FailingLeader(i32),
    ListenerOf(i32),
    Dns,
}

impl Subject {
    fn is_named_by(self, view: &View) -> bool {
        let message = &view.headline.message;
        let brokers = blamed_brokers(view);

        match self {
            Self::Broker(broker) => brokers == [broker],
            Self::FailingLeader(broker) => brokers == [broker] && view.headline.health == Health::Critical,
            Self::ListenerOf(broker) => brokers == [broker] && message.contains(&format!("listener {LISTENER}")),
            Self::Dns => brokers.is_empty() && message.contains("DNS"),
        }
    }
}

pub struct Observation {
    subject: Subject,
    /// The start of the fault, in seconds since 1970.
    begun: i64,
    pub views: Vec<View>,
}

impl Observation {
    pub fn new(subject: Subject, begun: i64, views: Vec<View>) -> Self {
        Self { subject, begun, views }
    }

    pub fn is_named(&self) -> bool {
        self.naming_view().is_some()
    }

    pub fn is_named_and_alerted(&self) -> bool {
        self.is_named() && self.first_alert().is_some()
    }

    /// Seconds from the fault until the newest view.
    pub fn seconds(&self) -> i64 {
        self.views.last().map_or(0, |view| self.delay(view))
    }

    /// What was missing or late.
    pub fn complaints(&self) -> Vec<String> {
        let named = self.naming_view().map(|view| self.delay(view));
        let alerted = self.first_alert().map(|(view, _)| self.delay(view));

        let naming = lateness("the right first line", named, NAMING_SECONDS);
        naming
            .into_iter()
            .chain(lateness("an alert", alerted, ALERT_SECONDS))
            .collect()
    }

    /// Each change of what people saw, and the results.
    pub fn lines(&self) -> Vec<String> {
        let mut changes: Vec<&View> = self.views.iter().collect();
        changes.dedup_by_key(|view| (view.headline.reason.clone(), blamed_brokers(view), view.alerts.clone()));
        let mut lines: Vec<String> = changes
            .iter()
            .map(|view| format!("{:3} s {view}", self.delay(view)))
            .collect();

        if let Some(view) = self.naming_view() {
            lines.push(format!("named after {} s: {}", self.delay(view), view.headline));
        }
        if let Some((view, alert)) = self.first_alert() {
            lines.push(format!("{} fires after {} s", alert.name, self.delay(view)));
        }
        lines
    }

    fn naming_view(&self) -> Option<&View> {
        self.views.iter().find(|view| self.subject.is_named_by(view))
    }

    fn first_alert(&self) -> Option<(&View, &Alert)> {
        let mut views = self.views.iter();
        views.find_map(|view| Some((view, broker_alerts(view).find(|alert| alert.is_firing)?)))
    }

    fn delay(&self, view: &View) -> i64 {
        view.time - self.begun
    }
}

fn lateness(what: &str, seconds: Option<i64>, limit: i64) -> Option<String> {
    match seconds {
        Some(seconds) if seconds <= limit => None,
        Some(seconds) => Some(format!("{what} came after {seconds} s instead of {limit} s")),
        None => Some(format!("{what} never came")),
    }
}

/// The pending and firing alerts that say that a broker doesn't serve.
pub fn broker_alerts(view: &View) -> impl Iterator<Item = &Alert> {
    let alerts = view.alerts.iter();
    alerts.filter(|alert| BROKER_ALERTS.contains(&alert.name.as_str()) || witness::is_of_probe(&alert.name))
}

/// The brokers that the first line of an unhealthy cluster names first.
pub fn blamed_brokers(view: &View) -> Vec<i32> {
    if view.headline.health == Health::Healthy {
        return Vec::new();
    }
    first_brokers(&view.headline.message)
}

/// The ids in the first phrase such as `broker 2` or `nodes 0, 1 and 2`.
fn first_brokers(message: &str) -> Vec<i32> {
    let mut words = message.split(' ');

    while let Some(noun) = words.find(|word| ["broker", "brokers", "node", "nodes"].contains(word)) {
        let most = if noun.ends_with('s') { BROKERS.len() } else { 1 };
        let list = words.clone().filter(|word| *word != "and").take(most);
        let ids: Vec<i32> = list
            .map_while(|word| word.trim_end_matches([',', ':', ';']).parse().ok())
            .collect();
        if !ids.is_empty() {
            return ids;
        }
    }
    Vec::new()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_brokers_of_a_message_are_blamed() {
        let table: &[(&str, &[i32])] = &[
            (
                "fix: the followers of broker 2 can't reach it; brokers 0 and 1 wait",
                &[2],
            ),
            ("fix: a broker hangs: node 1: 2 writes failed", &[1]),
            ("fix: brokers 0, 1 and 2 are slow", &[0, 1, 2]),
            ("too few replicas are in sync for 2 partitions", &[]),
            ("1 of 3 nodes run", &[]),
        ];

        for (message, brokers) in table {
            assert_eq!(first_brokers(message), *brokers, "{message}");
        }
    }
}
