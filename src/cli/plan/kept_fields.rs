//! Adds to the input what applying it would leave alone: fields that a command or a person has set beside the manifest.

use crate::cli::kubernetes::field_managers;
use crate::cli::output;
use crate::k8s::request::bounded;
use kube::ResourceExt as _;
use kube::api::{Api, ApiResource, DynamicObject, ListParams};
use productionkafka_api::KafkaResource;
use productionkafka_api::{KafkaTopic, KafkaUser, ProductionKafka};
use serde_json::Value;
use std::collections::BTreeMap;

pub async fn add(client: &kube::Client, documents: &mut [&mut Value]) {
    add_of_kind::<ProductionKafka>(client, documents).await;
    add_of_kind::<KafkaTopic>(client, documents).await;
    add_of_kind::<KafkaUser>(client, documents).await;
}

fn text<'a>(document: &'a Value, pointer: &str) -> Option<&'a str> {
    document.pointer(pointer)?.as_str().filter(|text| !text.is_empty())
}

async fn add_of_kind<K: KafkaResource>(client: &kube::Client, documents: &mut [&mut Value]) {
    let kind = K::KIND;
    let mut by_namespace: BTreeMap<String, Vec<&mut Value>> = BTreeMap::new();
    for document in documents
        .iter_mut()
        .filter(|document| text(document, "/kind") == Some(kind))
    {
        let namespace = text(document, "/metadata/namespace").unwrap_or(client.default_namespace());
        by_namespace
            .entry(namespace.to_owned())
            .or_default()
            .push(&mut **document);
    }

    for (namespace, documents) in by_namespace {
        let api: Api<DynamicObject> = Api::namespaced_with(client.clone(), &namespace, &ApiResource::erase::<K>(&()));
        let listed = match bounded("list", kind, &namespace, "", api.list(&ListParams::default())).await {
            Ok(listed) => listed,
            Err(error) => {
                output::note(format_args!(
                    "warning: fields that aren't in the input count as removed: {}",
                    error.chain()
                ));
                continue;
            }
        };
        let by_name: BTreeMap<String, DynamicObject> = listed.into_iter().map(|live| (live.name_any(), live)).collect();

        for document in documents {
            if let Some(live) = text(document, "/metadata/name").and_then(|name| by_name.get(name)) {
                for (path, value) in field_managers::lasting_edits(live) {
                    set_if_missing(document, &path, value);
                }
            }
        }
    }
}

fn set_if_missing(document: &mut Value, path: &[&str], value: &Value) {
    let (Some(fields), Some((name, rest))) = (document.as_object_mut(), path.split_first()) else {
        return;
    };
    if rest.is_empty() {
        fields.entry(*name).or_insert_with(|| value.clone());
    } else {
        set_if_missing(
            fields.entry(*name).or_insert_with(|| serde_json::json!({})),
            rest,
            value,
        );
    }
}
