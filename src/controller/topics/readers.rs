//! Holds back the deletion of a topic while a group reads it.

use super::reconciliation::Reconciliation;
use super::status;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::resource::is_older;
use crate::error::{ReconcileError, in_kafka};
use kube::ResourceExt as _;
use productionkafka_api::KafkaTopic;
use productionkafka_decisions::model::text::{first_chars, short_list};
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::TopicReason;
use productionkafka_decisions::planner::topics::name_of;
use productionkafka_kafka_client::TopicId;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// With `"true"`, the topic is deleted although groups read it.
const IGNORE_READERS: &str = "productionkafka.dev/ignore-readers";

/// Each check describes all groups that have members.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
const MAX_LISTED_GROUPS: usize = 5;
const MAX_NAME_CHARS: usize = 100;

/// Takes the topics that are being read out of `to_delete`, and tells their resources.
pub(super) async fn keep_read_topics(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    to_delete: &mut BTreeMap<TopicId, Arc<KafkaTopic>>,
) -> Result<(), ReconcileError> {
    let careful = to_delete.values().filter(|topic| waits_for_readers(topic));
    let names: BTreeSet<String> = careful.map(|topic| name_of(topic)).collect();
    if names.is_empty() {
        return Ok(());
    }

    // A failure must not stop the other work on topics.
    let readers = handle.admin.readers(names).await;
    let readers = readers.map_err(in_kafka("find out whether a group reads the topic"));

    let mut kept = Vec::new();
    to_delete.retain(|_, topic| {
        let state = match &readers {
            _ if !waits_for_readers(topic) => None,
            Ok(readers) => readers.get(&name_of(topic)).map(|groups| read_by(topic, groups)),
            Err(error) => Some(in_use(&error.chain())),
        };
        state.map(|state| kept.push((Arc::clone(topic), state))).is_none()
    });

    for (topic, state) in kept {
        reconciliation.cache.of(&topic).read_at = Some(reconciliation.context.now());
        reconciliation.requeue.wait(CHECK_INTERVAL);
        status::write(
            reconciliation.context,
            &topic,
            &state,
            &reconciliation.cache.applied(&topic),
        )
        .await?;
    }
    Ok(())
}

/// Whether a group has just been found to read the topic. If so, the next check is scheduled.
pub(super) fn is_still_read(reconciliation: &mut Reconciliation<'_>, topic: &KafkaTopic) -> bool {
    let read_at = reconciliation.cache.of(topic).read_at;
    let is_read = waits_for_readers(topic) && !is_older(read_at, CHECK_INTERVAL, reconciliation.context.now());
    if is_read {
        reconciliation.requeue.wait(CHECK_INTERVAL);
    }
    is_read
}

fn waits_for_readers(topic: &KafkaTopic) -> bool {
    topic
        .annotations()
        .get(IGNORE_READERS)
        .is_none_or(|value| value != "true")
}

fn read_by(topic: &KafkaTopic, groups: &BTreeSet<String>) -> ReadyState {
    let names = groups.iter().map(|name| first_chars(name, MAX_NAME_CHARS));
    let names = short_list(names, MAX_LISTED_GROUPS).join(", ");
    in_use(&format!(
        "topic {} is deleted once these groups have stopped reading it: {names}",
        name_of(topic)
    ))
}

fn in_use(why: &str) -> ReadyState {
    let message = format!(
        "{why}; to delete it now, annotate this resource with {IGNORE_READERS}=true, or to keep it, set \
         spec.deletionPolicy to Orphan"
    );
    ReadyState::waiting(TopicReason::InUse, &message)
}
