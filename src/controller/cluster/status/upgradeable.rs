//! The condition `Upgradeable`: whether a change of the Kafka version can start, and whether there is a reason for one.

use super::input::{StatusInput, Verdict};
use crate::api::ConditionStatus;
use crate::model::version::CATALOGUE;
use crate::model::{KafkaVersion, vulnerabilities};

/// The Kafka version that the pods run, or the oldest if they differ. The wanted version if no pod reports one.
pub fn running(observed: &StatusInput<'_>) -> String {
    let versions = observed.pods.iter().filter_map(|pod| pod.kafka_version.as_deref());
    let oldest = versions.min_by_key(|text| KafkaVersion::release(text));
    oldest.map_or_else(|| observed.cluster.version.to_string(), str::to_owned)
}

/// Returns a message if every pod is up to date but its image has another Kafka version than `spec.version`.
pub fn held_by_image(observed: &StatusInput<'_>) -> Option<String> {
    let wanted = observed.cluster.version;
    let runs = running(observed);
    let is_wanted = KafkaVersion::release(&runs).is_some_and(|runs| runs.minor() == wanted.minor() && runs >= wanted);
    let mut pods = observed.cluster.nodes(observed.state).into_iter();
    let settled = pods.all(|node| {
        let revision = observed.revisions.get(&node.names.stateful_set);
        let pod = observed.pods.iter().find(|pod| pod.name == node.names.pod);
        pod.is_some_and(|pod| pod.revision.as_ref() == revision)
    });
    (settled && !is_wanted).then(|| {
        format!(
            "spec.version is {wanted}, and the image {} holds Kafka {runs}: name an image of Kafka {wanted} in spec.image",
            observed.cluster.image
        )
    })
}

pub fn upgradeable(observed: &StatusInput<'_>) -> Verdict {
    if let Some(why) = held_by_image(observed) {
        return (ConditionStatus::False, "ImageOfAnotherVersion", why);
    }
    if let Some(upgrade) = observed.upgrade {
        let next = upgrade.next.as_deref().unwrap_or("the feature levels");
        let what = upgrade.message.as_deref().unwrap_or_default();
        let message = format!("Kafka {} runs everywhere; {next}: {what}", upgrade.version);
        return (ConditionStatus::False, "LevelsNotFinalized", message);
    }
    let version = KafkaVersion::release(&running(observed)).unwrap_or(observed.cluster.version);
    let newer: Vec<KafkaVersion> = CATALOGUE.into_iter().filter(|other| *other > version).collect();
    let known = vulnerabilities::of(version);
    if !known.is_empty() {
        let cure = newer.iter().find(|other| vulnerabilities::of(**other).is_empty());
        let cure = cure.map_or_else(String::new, |cure| format!("; Kafka {cure} fixes them"));
        let message = format!(
            "published vulnerabilities of Kafka {version}: {}{cure}",
            known.join("; ")
        );
        return (ConditionStatus::True, "Vulnerable", message);
    }
    match newer.last() {
        Some(newest) => (
            ConditionStatus::True,
            "NewerVersion",
            format!("Kafka {newest} is available"),
        ),
        None => (
            ConditionStatus::True,
            "Newest",
            format!("Kafka {version} is the newest that this operator knows"),
        ),
    }
}
