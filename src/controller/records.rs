//! ConfigMaps in which the operator remembers resources that were deleted. They outlive the cluster's resource.

use super::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::{apply, request};
use kube::ResourceExt as _;
use productionkafka_decisions::model::ClusterNames;
use productionkafka_decisions::render::labels::{Component, MANAGED_BY, OPERATOR};
use productionkafka_decisions::render::{self, ObjectKind};
use serde_json::Value;
use std::collections::BTreeMap;

/// One such ConfigMap. It is empty if it doesn't exist, or if somebody else has created it.
pub(super) struct Records {
    name: String,
    pub entries: BTreeMap<String, String>,
    pub version: Option<String>,
    pub uid: Option<String>,
}

impl Records {
    pub async fn read(context: &Context, names: &ClusterNames, name: String) -> Result<Self, ReconcileError> {
        let key = ObjectKey::new(ObjectKind::ConfigMap, &names.namespace, &name);
        let live = request::get(context, &key).await?;
        let own = live.filter(|live| live.labels().get(MANAGED_BY).is_some_and(|manager| manager == OPERATOR));

        let data = own
            .iter()
            .filter_map(|own| own.data.get("data").and_then(Value::as_object));
        let entries = data
            .flatten()
            .filter_map(|(key, text)| Some((key.clone(), text.as_str()?.to_owned())))
            .collect();
        let metadata = own.map_or_default(|own| own.metadata);
        Ok(Self {
            name,
            entries,
            version: metadata.resource_version,
            uid: metadata.uid,
        })
    }

    /// Creates the ConfigMap, or replaces exactly the version that was read.
    pub async fn write(
        self,
        context: &Context,
        names: &ClusterNames,
        component: Component,
    ) -> Result<(), ReconcileError> {
        let child = render::records_config_map(names, &self.name, component, self.entries);
        apply::create_or_replace(context, &names.namespace, &child, self.version.as_deref())
            .await
            .map(drop)
    }
}
