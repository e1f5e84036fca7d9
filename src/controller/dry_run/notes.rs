//! Describes the hibernation, listeners and CAs of a forecast.

use super::Preview;
use super::draft::Draft;
use productionkafka_decisions::planner::cluster::forecast::Forecast;
use productionkafka_decisions::planner::cluster::hibernation;
use productionkafka_decisions::planner::cluster::input::ClusterInput;
use productionkafka_decisions::planner::cluster::listeners::certificate_names;
use productionkafka_kafka_client::secret::SecretData;

const HIBERNATES: &str = "the cluster hibernates: all Kafka pods stop, the brokers first; volumes, certificates, \
    addresses, users and topics are kept";
const STAYS_HIBERNATED: &str = "the cluster stays hibernated: changes of its nodes take effect when Kafka starts again";
const HIBERNATION_ENDS: &str =
    "the hibernation ends: all Kafka nodes start at once, as the resource describes them now";
const LISTENERS_CHANGE: &str = "a listener changes: users' Secrets get its address once every broker has it, and a \
    former address stays for spec.maintenance.listenerOverlap";
const ADDRESSES_UNKNOWN: &str =
    "Kubernetes has yet to assign addresses, so the new ConfigMaps of brokers will have other names";
const SECRETS_UNREADABLE: &str = "Secrets can't be read from here, so renewed certificates aren't listed";

pub fn describe(draft: &Draft<'_>, forecast: &Forecast, preview: &mut Preview) {
    describe_hibernation(&draft.input, preview);
    if draft.input.state.observed.listeners.is_changing() {
        preview.notes.push(LISTENERS_CHANGE.to_owned());
    }
    if forecast.assumes_addresses {
        preview.notes.push(ADDRESSES_UNKNOWN.to_owned());
    }

    for warning in missing_names(draft) {
        preview.warn_of_spec(certificate_names::NAMES_MISSING, warning);
    }

    if let Some(certificates) = &draft.certificates {
        preview.notes.extend_from_slice(&certificates.notes);
        if let Some(why) = &certificates.blocked {
            preview.hold(why);
        }
    } else {
        preview.notes.push(SECRETS_UNREADABLE.to_owned());
    }
}

fn missing_names(draft: &Draft<'_>) -> Vec<String> {
    let input = &draft.input;
    let name = input.cluster.names.listener_files();
    let Some(secret) = draft.listeners.secrets.iter().find(|secret| secret.name == name) else {
        return Vec::new();
    };

    let files = SecretData::decoded(&secret.body);
    certificate_names::problems(&input.cluster, &input.state, &draft.listeners.addresses, &files)
}

fn describe_hibernation(input: &ClusterInput, preview: &mut Preview) {
    let stopped_since = input.status().and_then(hibernation::stopped_since);
    match (input.cluster.maintenance.hibernated, stopped_since) {
        (true, None) => preview.warn_of_spec("Hibernating", HIBERNATES.to_owned()),
        (true, Some(_)) => preview.notes.push(STAYS_HIBERNATED.to_owned()),
        (false, Some(_)) => preview.notes.push(HIBERNATION_ENDS.to_owned()),
        (false, None) => {}
    }
}
