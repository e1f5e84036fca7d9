//! The resources of a cluster and its objects in Kubernetes, as YAML without credentials.

use crate::cli::error::CommandError;
use crate::cli::kubernetes::objects::Objects;
use crate::cli::manifests::yaml;
use futures::future::{join, join_all};
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};
use kube::core::{ApiResource, DynamicObject, GroupVersionKind};
use productionkafka_api::{GROUP, ProductionKafka, VERSION};
use productionkafka_decisions::render::labels::CLUSTER;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::io;

const OWN_KINDS: [&str; 7] = [
    "KafkaTopic",
    "KafkaUser",
    "KafkaMirror",
    "KafkaBackup",
    "KafkaRestore",
    "KafkaConnect",
    "KafkaConnector",
];
/// API groups and kinds.
const CHILDREN: [[&str; 2]; 7] = [
    ["", "Pod"],
    ["", "Service"],
    ["", "PersistentVolumeClaim"],
    ["apps", "StatefulSet"],
    ["batch", "Job"],
    ["policy", "PodDisruptionBudget"],
    ["networking.k8s.io", "NetworkPolicy"],
];
const REDACTED: &str = "(redacted)";

#[derive(Default)]
pub struct Resources {
    /// The objects of each kind.
    pub files: Vec<(&'static str, String)>,
    /// Why the files of some kinds are empty.
    pub missing: Vec<String>,
}

pub async fn read(client: kube::Client, mut cluster: ProductionKafka) -> io::Result<Resources> {
    cluster.metadata.managed_fields = None;
    let name = cluster.name_any();
    let all = ListParams::default();
    // The API server answers from its cache three times as fast.
    let cached = all.clone().match_any();
    let of_cluster = all.clone().labels(&format!("{CLUSTER}={name}"));

    let own = join_all(OWN_KINDS.map(|kind| list(&client, [GROUP, VERSION, kind], &cached)));
    let children = join_all(CHILDREN.map(|[group, kind]| list(&client, [group, "v1", kind], &of_cluster)));
    let ((own, children), events) = join(join(own, children), list(&client, ["", "v1", "Event"], &all)).await;

    let mut resources = Resources::default();
    resources.add("ProductionKafka", json!([cluster]))?;

    let mut names = BTreeSet::from([name.clone()]);
    let mut connects = BTreeSet::new();
    for (kind, listed) in OWN_KINDS.into_iter().zip(own) {
        let mut objects = resources.or_missing(listed);
        objects
            .retain(|object| text(object, "/spec/cluster") == name || connects.contains(text(object, "/spec/connect")));
        if kind == "KafkaConnect" {
            connects.extend(objects.iter().map(DynamicObject::name_any));
        }
        names.extend(objects.iter().map(DynamicObject::name_any));
        resources.add(kind, json!(objects))?;
    }

    for ([_, kind], listed) in CHILDREN.into_iter().zip(children) {
        let objects = resources.or_missing(listed);
        names.extend(objects.iter().map(DynamicObject::name_any));
        resources.add(kind, json!(objects))?;
    }

    let mut events = resources.or_missing(events);
    events.retain(|event| names.contains(text(event, "/involvedObject/name")));
    resources.add("Event", json!(events))?;
    Ok(resources)
}

async fn list(
    client: &kube::Client,
    [group, version, kind]: [&'static str; 3],
    params: &ListParams,
) -> Result<Vec<DynamicObject>, CommandError> {
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
    let api = Api::default_namespaced_with(client.clone(), &resource);
    let mut objects: Vec<DynamicObject> = Objects { api, kind }.list_as(kind, "*", params).await?;

    // They are large, and of no use to support.
    for object in &mut objects {
        object.metadata.managed_fields = None;
    }
    Ok(objects)
}

fn text<'a>(object: &'a DynamicObject, path: &str) -> &'a str {
    object.data.pointer(path).and_then(Value::as_str).unwrap_or_default()
}

impl Resources {
    fn or_missing(&mut self, listed: Result<Vec<DynamicObject>, CommandError>) -> Vec<DynamicObject> {
        listed
            .inspect_err(|error| self.missing.push(error.to_string()))
            .unwrap_or_default()
    }

    fn add(&mut self, kind: &'static str, mut objects: Value) -> io::Result<()> {
        redact_credentials(&mut objects, kind.starts_with("KafkaConnect"));
        self.files
            .push((kind, yaml::to_string(&objects).map_err(io::Error::other)?));
        Ok(())
    }
}

/// Removes the values into which people write credentials. Any setting of a connector can be one.
fn redact_credentials(value: &mut Value, is_connect: bool) {
    let is_credential = |name: &str| {
        ["password", "secret", "jaas", "token", "credential"]
            .iter()
            .any(|word| name.to_lowercase().contains(word))
    };

    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| redact_credentials(item, is_connect)),
        Value::String(option) if option.starts_with('-') && is_credential(option) => *option = REDACTED.into(),
        Value::Object(fields) => {
            for (name, field) in fields {
                let hidden: Vec<&mut Value> = match (name.as_str(), &mut *field) {
                    ("env", Value::Array(all)) => all
                        .iter_mut()
                        .filter_map(|variable| variable.get_mut("value"))
                        .collect(),
                    ("config", Value::Object(all)) => all
                        .iter_mut()
                        .filter(|(key, _)| is_connect || is_credential(key))
                        .map(|(_, setting)| setting)
                        .collect(),
                    // Tools keep copies of the whole spec in annotations.
                    ("annotations", Value::Object(all)) => all
                        .iter_mut()
                        .filter(|(key, _)| !key.starts_with(GROUP))
                        .map(|(_, annotation)| annotation)
                        .collect(),
                    ("url", url) if url.as_str().is_some_and(|url| url.contains('?')) => vec![url],
                    _ => Vec::new(),
                };
                for value in hidden {
                    *value = REDACTED.into();
                }
                redact_credentials(field, is_connect);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_in_resources_are_removed() {
        let mut object = json!({
            "metadata": {"annotations": {
                "kubectl.kubernetes.io/last-applied-configuration": "hunter2",
                "productionkafka.dev/restart": "kept",
            }},
            "spec": {
                "config": {"connection.uri": "mongodb://a:hunter2@db"},
                "template": {"env": [{"name": "A", "value": "hunter2"}]},
                "jvm": {"options": ["-Dhttps.proxyPassword=hunter2"]},
                "archives": [{"url": "https://a/b?sig=hunter2"}],
            },
        });

        redact_credentials(&mut object, true);
        let text = object.to_string();
        assert!(
            !text.contains("hunter2") && text.contains("kept") && text.contains("connection.uri"),
            "{text}"
        );
    }
}
