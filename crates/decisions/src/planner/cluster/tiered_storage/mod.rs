//! Records whether tiered storage is in use, and protects `__remote_log_metadata`. That topic is the only index of the
//! bucket: without its records, a new leader moves the log start past the segments that they described.

pub(super) mod guards;

use super::action::{Action, Plan};
use super::input::ClusterInput;
use super::snapshot::tiered_storage::MetadataTopic;
use super::state::state_change::StateChange;
use crate::model::Node;
use crate::model::principals::EVERYONE;
use crate::model::state::observed_state::{TieredStorageState, UploadedSegments};
use crate::model::tiered_storage::METADATA_TOPIC;
use crate::planner::users::acl::bindings::topic_denial;
use productionkafka_kafka_client::{AclBinding, AclOperation, ConfigOp, ConfigSource};
use std::collections::BTreeSet;

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let state = next_state(input);
    if state != input.state.observed.tiered_storage {
        plan.actions.push(Action::SaveState(StateChange::TieredStorage(state)));
    }

    let tiered = input.snapshot.tiered_storage.as_ref();
    if let Some(topic) = tiered.and_then(|tiered| tiered.metadata_topic.as_ref()) {
        let settings = missing_settings(input, topic);
        let acls = &denials() - &topic.acls_of_everyone;
        if !settings.is_empty() || !acls.is_empty() {
            plan.actions.push(Action::ProtectRemoteLogMetadata { settings, acls });
        }
    }
}

fn next_state(input: &ClusterInput) -> Option<TieredStorageState> {
    input.cluster.tiered_storage.as_ref()?;

    let before = &input.state.observed.tiered_storage;
    let has_started = |node: &Node<'_>| input.pod(node).is_some_and(|pod| pod.ready && pod.has_tiered_storage);
    let is_in_force = before.is_some() || input.nodes().iter().filter(|node| !node.leaving).all(has_started);

    let tiered = input.snapshot.tiered_storage.as_ref();
    match tiered.and_then(|tiered| tiered.topics.as_ref()) {
        Some(topics) if is_in_force => Some(TieredStorageState {
            topic: topics.keys().next().cloned(),
            uploaded: if topics.is_empty() {
                Some(UploadedSegments::Nothing)
            } else {
                uploaded(input, before.as_ref().and_then(|before| before.uploaded))
            },
        }),
        _ => before.clone(),
    }
}

fn uploaded(input: &ClusterInput, before: Option<UploadedSegments>) -> Option<UploadedSegments> {
    match input.snapshot.tiered_storage.as_ref()?.uploaded() {
        // A broker that has just started doesn't know its uploads yet.
        Some(UploadedSegments::Nothing) if before > Some(UploadedSegments::Nothing) => {
            Some(UploadedSegments::AlsoLocal)
        }
        observed => observed.or(before),
    }
}

/// Kafka gives the topic no `retention.bytes`, so it would inherit `log.retention.bytes`.
fn missing_settings(input: &ClusterInput, topic: &MetadataTopic) -> Vec<ConfigOp> {
    let wanted = [
        ("retention.ms", "-1".to_owned()),
        ("retention.bytes", "-1".to_owned()),
        ("min.insync.replicas", input.cluster.min_in_sync_replicas.to_string()),
    ];

    let is_set = |name: &str, value: &String| {
        let mut own = topic
            .config
            .iter()
            .filter(|entry| entry.source == ConfigSource::DynamicTopic);
        own.any(|entry| entry.name == name && entry.value.as_ref() == Some(value))
    };
    let missing = wanted.into_iter().filter(|(name, value)| !is_set(name, value));
    missing
        .map(|(name, value)| ConfigOp::Set {
            name: name.to_owned(),
            value,
        })
        .collect()
}

/// The role `Admin` could delete the topic. Brokers and the operator are super users, to whom no ACL applies.
fn denials() -> BTreeSet<AclBinding> {
    let denial = |operation| topic_denial(EVERYONE, METADATA_TOPIC, operation);
    [
        AclOperation::Write,
        AclOperation::Delete,
        AclOperation::Alter,
        AclOperation::AlterConfigs,
    ]
    .map(denial)
    .into()
}
