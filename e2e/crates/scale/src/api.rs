//! Requests to the API server, with objects as JSON.

use anyhow::{Context as _, Result};
use futures::{Stream, StreamExt as _};
use kube::api::{Api, ApiResource, DeleteParams, DynamicObject, GroupVersionKind, Patch, PatchParams, PostParams};
use kube::runtime::{WatchStreamExt as _, watcher};
use serde_json::{Value, json};

#[derive(Clone, Copy)]
pub struct Kind {
    group: &'static str,
    version: &'static str,
    pub name: &'static str,
}

impl Kind {
    const fn new(group: &'static str, version: &'static str, name: &'static str) -> Self {
        Self { group, version, name }
    }
}

pub const NAMESPACE: Kind = Kind::new("", "v1", "Namespace");
pub const ACCOUNT: Kind = Kind::new("", "v1", "ServiceAccount");
pub const NODE: Kind = Kind::new("", "v1", "Node");
pub const POD: Kind = Kind::new("", "v1", "Pod");
pub const SECRET: Kind = Kind::new("", "v1", "Secret");
pub const CONFIG_MAP: Kind = Kind::new("", "v1", "ConfigMap");
pub const SERVICE: Kind = Kind::new("", "v1", "Service");
pub const STATEFUL_SET: Kind = Kind::new("apps", "v1", "StatefulSet");
pub const JOB: Kind = Kind::new("batch", "v1", "Job");
pub const BUDGET: Kind = Kind::new("policy", "v1", "PodDisruptionBudget");
pub const CLUSTER: Kind = Kind::new("productionkafka.dev", "v1alpha1", "ProductionKafka");
pub const TOPIC: Kind = Kind::new("productionkafka.dev", "v1alpha1", "KafkaTopic");
pub const USER: Kind = Kind::new("productionkafka.dev", "v1alpha1", "KafkaUser");

pub struct ApiServer(pub kube::Client);

/// The objects of one kind in one namespace.
pub struct Objects {
    api: Api<DynamicObject>,
    resource: ApiResource,
}

impl ApiServer {
    /// An empty `namespace` means all of them.
    pub fn of(&self, kind: Kind, namespace: &str) -> Objects {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(kind.group, kind.version, kind.name));
        let api = if namespace.is_empty() {
            Api::all_with(self.0.clone(), &resource)
        } else {
            Api::namespaced_with(self.0.clone(), namespace, &resource)
        };
        Objects { api, resource }
    }
}

impl Objects {
    pub async fn get(&self, name: &str) -> Result<Value> {
        Ok(serde_json::to_value(self.api.get(name).await?)?)
    }

    pub async fn create(&self, name: &str, fields: Value) -> Result<()> {
        let mut object = DynamicObject::new(name, &self.resource).data(fields);
        if let Some(metadata) = object.data.as_object_mut().and_then(|fields| fields.remove("metadata")) {
            object.metadata = serde_json::from_value(metadata)?;
            object.metadata.name = Some(name.to_owned());
        }

        self.api
            .create(&PostParams::default(), &object)
            .await
            .with_context(|| format!("create {} {name}", self.resource.kind))?;
        Ok(())
    }

    pub async fn merge(&self, name: &str, fields: Value) -> Result<()> {
        self.api
            .patch(name, &PatchParams::default(), &Patch::Merge(fields))
            .await?;
        Ok(())
    }

    pub async fn set_status(&self, name: &str, status: Value) -> Result<()> {
        let patch = Patch::Merge(json!({"status": status}));
        self.api.patch_status(name, &PatchParams::default(), &patch).await?;
        Ok(())
    }

    pub async fn delete(&self, name: &str) -> Result<()> {
        self.api.delete(name, &DeleteParams::default().grace_period(0)).await?;
        Ok(())
    }

    /// Every object, and again after each change.
    pub fn changes(self) -> impl Stream<Item = Value> {
        watcher(self.api, watcher::Config::default())
            .default_backoff()
            .applied_objects()
            .filter_map(|change| {
                // The watcher retries after an error.
                let object = change.ok().and_then(|object| serde_json::to_value(object).ok());
                std::future::ready(object)
            })
    }
}

/// The text at a JSON pointer; empty if there is none.
pub fn text<'a>(object: &'a Value, path: &str) -> &'a str {
    object.pointer(path).and_then(Value::as_str).unwrap_or_default()
}

/// The items of the list at a JSON pointer.
pub fn items<'a>(object: &'a Value, path: &str) -> &'a [Value] {
    object
        .pointer(path)
        .and_then(Value::as_array)
        .map_or(&[], Vec::as_slice)
}
