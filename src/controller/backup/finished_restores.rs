//! Recognises a restore that has succeeded, was deleted, and that Argo CD or Flux has created again. Otherwise its own
//! topics would block it, and it would bring their old records back once somebody deletes them.
//!
//! It counts as finished only while those topics exist. So whoever deletes them first still gets a new restore.

use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::records::Records;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::request::bounded;
use jiff::Timestamp;
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};
use productionkafka_api::{KafkaRestore, KafkaRestoreStatus};
use productionkafka_decisions::render::labels::Component;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The oldest entries go once all take more bytes. A ConfigMap holds 1 MiB.
const MAX_BYTES: usize = 256 * 1024;

/// An entry of the ConfigMap. Its key is the name of the `KafkaRestore`.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct FinishedRestore {
    recorded: Timestamp,
    request: Value,
    topic_ids: BTreeSet<String>,
    status: KafkaRestoreStatus,
}

fn parse(text: &str) -> serde_json::Result<FinishedRestore> {
    serde_json::from_str(text)
}

/// An Argo CD hook is meant to run with each sync.
fn is_synced(restore: &KafkaRestore) -> bool {
    let annotations = restore.annotations();
    let is_from_flux = restore
        .labels()
        .keys()
        .any(|key| key.ends_with(".toolkit.fluxcd.io/name"));
    (is_from_flux || annotations.contains_key("argocd.argoproj.io/tracking-id"))
        && !annotations.contains_key("argocd.argoproj.io/hook")
}

/// The watch cache has no labels, so this asks the API server. The operator may list restores, but not get one.
async fn is_from_git(context: &Context, restore: &KafkaRestore) -> Result<bool, ReconcileError> {
    let namespace = restore.namespace().unwrap_or_default();
    let name = restore.name_any();
    let api: Api<KafkaRestore> = Api::namespaced(context.client.clone(), &namespace);
    let by_name = ListParams::default().fields(&format!("metadata.name={name}"));

    let found = bounded("list", "KafkaRestore", &namespace, &name, api.list(&by_name)).await?;
    Ok(found.iter().any(|live| live.uid() == restore.uid() && is_synced(live)))
}

/// What is restored, without the settings of the pod.
fn request(restore: &KafkaRestore) -> Value {
    let spec = &restore.spec;
    json!({
        "url": spec.storage.url, "topics": spec.topics, "excludeTopics": spec.exclude_topics, "groups": spec.groups,
        "until": spec.until, "endAtCheckpoint": spec.end_at_checkpoint, "prefix": spec.prefix, "dryRun": spec.dry_run,
    })
}

/// The ids that the restored topics have in Kafka now. `None` if one of them doesn't exist.
async fn topic_ids(
    status: &KafkaRestoreStatus,
    handle: &ClusterHandle,
) -> Result<Option<BTreeSet<String>>, ReconcileError> {
    let view = handle
        .admin
        .partitions()
        .await
        .map_err(in_kafka("read the ids of restored topics"))?;
    let ids: BTreeMap<&String, _> = view
        .partitions
        .iter()
        .map(|partition| (&partition.topic, partition.topic_id))
        .collect();
    Ok(status
        .topics
        .iter()
        .map(|topic| Some(ids.get(&topic.name)?.to_string()))
        .collect())
}

/// Call it before the status says that the restore has succeeded, because the resource may be deleted right then.
pub async fn record(
    context: &Context,
    handle: &ClusterHandle,
    restore: &KafkaRestore,
    status: &KafkaRestoreStatus,
) -> Result<(), ReconcileError> {
    if status.topics.is_empty() || !is_from_git(context, restore).await? {
        return Ok(());
    }
    let Some(topic_ids) = topic_ids(status, handle).await? else {
        return Ok(());
    };
    let entry = FinishedRestore {
        recorded: context.now(),
        request: request(restore),
        topic_ids,
        status: status.clone(),
    };

    let names = &handle.cluster.names;
    let mut records = Records::read(context, names, names.finished_restores()).await?;
    records.entries.insert(restore.name_any(), json!(entry).to_string());
    records.entries = newest(records.entries);
    records.write(context, names, Component::Identity).await
}

/// An entry that can't be read may be the newest, so it stays.
fn newest(entries: BTreeMap<String, String>) -> BTreeMap<String, String> {
    let mut sorted = Vec::from_iter(entries);
    sorted.sort_by_cached_key(|(_, text)| parse(text).map_or(Timestamp::MAX, |entry| entry.recorded));

    let mut bytes = 0;
    let fitting = sorted.into_iter().rev().take_while(|(_, text)| {
        bytes += text.len();
        bytes <= MAX_BYTES
    });
    fitting.collect()
}

/// The status of an earlier resource with the same name and request.
pub async fn earlier_result(
    context: &Context,
    handle: &ClusterHandle,
    restore: &KafkaRestore,
) -> Result<Option<KafkaRestoreStatus>, ReconcileError> {
    let has_begun = restore.status.as_ref().is_some_and(|status| status.phase.is_some());
    if has_begun {
        return Ok(None);
    }

    let names = &handle.cluster.names;
    let records = Records::read(context, names, names.finished_restores()).await?;
    let Some(text) = records.entries.get(&restore.name_any()) else {
        return Ok(None);
    };
    if !is_from_git(context, restore).await? {
        return Ok(None);
    }

    let mut known = parse(text).map_err(|error| ReconcileError::Content {
        kind: "ConfigMap",
        namespace: names.namespace.clone(),
        name: names.finished_restores(),
        problem: format!(
            "the key {} says that this restore has run before, but can't be read ({:.200}): delete the KafkaRestore from \
             Git, or give it another name to restore again",
            restore.name_any(),
            error.to_string()
        ),
    })?;
    if known.request != request(restore) || topic_ids(&known.status, handle).await? != Some(known.topic_ids) {
        return Ok(None);
    }

    let note = format!(
        "this is the result of an earlier KafkaRestore {}, from {:.0}, and nothing was restored now: to restore again, give it another name",
        restore.name_any(),
        known.recorded
    );
    known.status.notes.insert(0, note);
    Ok(Some(known.status))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAMPLE: &str = include_str!("../../tests/released/backups/documents/finished-restore.json");

    #[test]
    fn a_released_entry_keeps_every_key_and_still_matches_its_resource() {
        let entry = parse(SAMPLE).unwrap();
        assert_eq!(json!(entry), SAMPLE.parse::<Value>().unwrap());

        let mut spec = entry.request.clone();
        spec["cluster"] = json!("orders");
        spec["storage"] = json!({"url": entry.request["url"]});
        let restore = productionkafka_api::json::typed(&json!({"metadata": {}, "spec": spec})).unwrap();
        assert_eq!(request(&restore), entry.request);
    }

    #[test]
    fn a_full_config_map_drops_no_entry_that_cannot_be_read() {
        let mut entries: BTreeMap<_, _> = (0..500).map(|number| (number.to_string(), SAMPLE.to_owned())).collect();
        entries.insert("unreadable".to_owned(), "{}".to_owned());

        let kept = newest(entries);
        assert!(kept.len() < 500 && kept.contains_key("unreadable"));
    }
}
