//! When the status may differ from the witness's experience: for a danger that is near, and if a test expects it. Pure.
//!
//! An alarm is the reason of a `Critical` headline, or the name of an alert that pages. The operator's probe speaks for
//! clients, so its warnings are alarms, too.

use super::timeline::{Health, View};

/// Alarms that name a danger which is near, although clients still work.
const NEAR_DANGERS: &[&str] = &[
    // A volume is at its critical level.
    "VolumeFull",
    "WritesThrottled",
    "WritesDenied",
    "KafkaDiskFull",
    "KafkaWritesThrottled",
    "KafkaWritesDenied",
    "KafkaTieredStorageDiskFullSoon",
    // A certificate is about to end.
    "Expiring",
    "KafkaCertificateExpiring",
    // Without an active controller, no partition gets another leader.
    "QuorumLost",
    "NoLeader",
    "QuorumRecovering",
    "KafkaQuorumLost",
    // A replica is missing, so the next failure stops writes.
    "KafkaBrokerDown",
    "KafkaUnderReplicatedPartitions",
    "KafkaReplicasStayBehind",
    // Outages have kept coming back until a moment ago.
    "KafkaClientsInterrupted",
    // The data is lost when the pod ends.
    "KafkaVolumeBeingDeleted",
];

/// Reasons and alerts with which the operator's probe says that clients fail.
const PROBE_FAILURES: &[&str] = &[
    "BrokerHangs",
    "DnsFailing",
    "LeaderIsolated",
    "ListenerFailing",
    "ProbeCutOff",
    "KafkaDnsFailing",
    "KafkaListenerFailing",
    "KafkaProbeCutOff",
    "KafkaWritesFailing",
];

/// Those with which it says that they wait.
const PROBE_DELAYS: &[&str] = &["BrokerSlow", "KafkaBrokerSlow"];

/// A headline with this runbook is about a full volume, whatever its reason is.
const FULL_VOLUME_RUNBOOK: &str = "disk-full";

/// What a test does on purpose, and the witness can't know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expected {
    /// The spec asks for an outage, such as a hibernation. The status may be anything while the witness fails.
    Outage,
    /// The operator is stopped. The health may be `Unknown` while the witness fails.
    OperatorDown,
    /// Partitions of other topics have no leader, or too few replicas for writes.
    OtherPartitionsUnavailable,
    /// Records of other topics are lost.
    OtherRecordsLost,
    /// DNS fails for others, but not for the witness.
    DnsDown,
    /// A broker that its followers can't reach leads nothing, until Kafka next elects the preferred leaders.
    IsolatedPreferredLeader,
    /// The operator can't reach a broker that the witness can.
    OperatorCutOff,
}

impl Expected {
    pub fn allows_alarm(self, alarm: &str) -> bool {
        let allowed: &[&str] = match self {
            Self::Outage => &[],
            Self::OperatorDown => &["KafkaOperatorDown"],
            Self::OtherPartitionsUnavailable => &[
                "PartitionsOffline",
                "UnderMinIsr",
                "StartBlocked",
                "KafkaOfflinePartitions",
                "KafkaPartitionsRefuseWrites",
            ],
            Self::OtherRecordsLost => &["DataLost", "KafkaDataLost"],
            Self::DnsDown => &["DnsFailing", "KafkaDnsFailing"],
            Self::IsolatedPreferredLeader => &["LeaderIsolated", "KafkaWritesFailing"],
            Self::OperatorCutOff => &["ProbeCutOff", "KafkaProbeCutOff"],
        };
        allowed.contains(&alarm)
    }

    /// Whether people may be shown this view, which is too good for an outage.
    pub fn allows_during_outage(self, view: &View) -> bool {
        match self {
            Self::Outage => true,
            Self::OperatorDown => view.headline.health == Health::Unknown,
            Self::OtherPartitionsUnavailable
            | Self::OtherRecordsLost
            | Self::DnsDown
            | Self::IsolatedPreferredLeader
            | Self::OperatorCutOff => false,
        }
    }
}

pub fn has_alarm(view: &View) -> bool {
    view.headline.health == Health::Critical || view.alerts.iter().any(|alert| alert.pages)
}

/// Whether a reason or an alert comes from the operator's probe.
pub fn is_of_probe(alarm: &str) -> bool {
    PROBE_FAILURES.contains(&alarm) || is_about_delay(alarm)
}

pub fn is_about_delay(alarm: &str) -> bool {
    PROBE_DELAYS.contains(&alarm)
}

/// The headline's reason and the firing alerts, as far as they come from the operator's probe.
pub fn probe_alarms(view: &View) -> Vec<&str> {
    let firing = view.alerts.iter().filter(|alert| alert.is_firing);
    let names = std::iter::once(&view.headline.reason).chain(firing.map(|alert| &alert.name));
    names.map(String::as_str).filter(|name| is_of_probe(name)).collect()
}

/// The alarms of a view that name no near danger.
pub fn without_danger(view: &View) -> Vec<&str> {
    let headline = &view.headline;
    let is_about_full_volume = headline.runbook.as_deref() == Some(FULL_VOLUME_RUNBOOK);
    let reason = (headline.health == Health::Critical && !is_about_full_volume).then_some(headline.reason.as_str());

    let pages = view.alerts.iter().filter(|alert| alert.pages);
    let alarms = reason.into_iter().chain(pages.map(|alert| alert.name.as_str()));
    let others = alarms.filter(|alarm| !NEAR_DANGERS.contains(alarm) && !is_of_probe(alarm));
    others.chain(probe_alarms(view)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_listed_alert_is_one_of_the_chart() {
        let rules = std::fs::read_to_string(local_cluster::paths::alert_rules()).unwrap();
        let alarms = [NEAR_DANGERS, PROBE_FAILURES, PROBE_DELAYS].concat();

        for alert in alarms.iter().filter(|alarm| alarm.starts_with("Kafka")) {
            assert!(rules.contains(&format!("alert: {alert}\n")), "{alert}");
        }
    }

    #[test]
    fn each_reason_of_the_probe_is_in_the_manual() {
        let manual =
            std::fs::read_to_string(local_cluster::paths::repository().join("docs/runbooks/probe.md")).unwrap();
        let alarms = [PROBE_FAILURES, PROBE_DELAYS].concat();

        for reason in alarms.iter().filter(|alarm| !alarm.starts_with("Kafka")) {
            assert!(manual.contains(&format!("`{reason}`")), "{reason}");
        }
    }
}
