//! A rendered Kubernetes object, in the form in which it's applied and compared.

use k8s_openapi::Resource;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt;

#[derive(Clone, PartialEq)]
pub struct DesiredObject {
    pub kind: ObjectKind,
    pub name: String,
    /// The whole object, with `apiVersion`, `kind` and `metadata`.
    pub body: Value,
}

impl DesiredObject {
    /// Converts a typed object. Types of `k8s_openapi` can always be serialized to JSON.
    pub(crate) fn new<T: Serialize>(kind: ObjectKind, object: &T) -> Self {
        let body = serde_json::to_value(object).unwrap_or_default();
        let name = body.pointer("/metadata/name").and_then(Value::as_str);
        let name = name.unwrap_or_default().to_owned();
        Self { kind, name, body }
    }

    pub(crate) fn config_map(metadata: ObjectMeta, data: BTreeMap<String, String>) -> Self {
        let object = ConfigMap {
            metadata,
            data: Some(data),
            ..ConfigMap::default()
        };
        Self::new(ObjectKind::ConfigMap, &object)
    }

    pub fn annotate(&mut self, key: &str, value: &str) {
        if let Some(metadata) = self.body.get_mut("metadata").and_then(Value::as_object_mut) {
            let annotations = metadata
                .entry("annotations")
                .or_insert_with(|| Value::Object(serde_json::Map::new()));
            if let Some(annotations) = annotations.as_object_mut() {
                annotations.insert(key.to_owned(), Value::String(value.to_owned()));
            }
        }
    }
}

/// Prints only kind and name, because the body may contain keys and passwords.
impl fmt::Debug for DesiredObject {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.kind.as_str(), self.name)
    }
}

/// Kinds of objects that the operator creates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ObjectKind {
    ConfigMap,
    Secret,
    Service,
    NetworkPolicy,
    PodDisruptionBudget,
    PersistentVolumeClaim,
    StatefulSet,
    Job,
    /// Part of the Gateway API, which not every Kubernetes cluster has.
    TLSRoute,
}

impl ObjectKind {
    pub const fn as_str(self) -> &'static str {
        self.names().2
    }

    /// API version, such as `v1` or `apps/v1`.
    pub const fn api_version(self) -> &'static str {
        self.names().0
    }

    /// Plural name in the path of the API.
    pub const fn plural(self) -> &'static str {
        self.names().1
    }

    const fn names(self) -> (&'static str, &'static str, &'static str) {
        use k8s_openapi::api::{apps, batch, core, networking, policy};
        const fn of<T: Resource>() -> (&'static str, &'static str, &'static str) {
            (T::API_VERSION, T::URL_PATH_SEGMENT, T::KIND)
        }

        match self {
            Self::ConfigMap => of::<ConfigMap>(),
            Self::Secret => of::<core::v1::Secret>(),
            Self::Service => of::<core::v1::Service>(),
            Self::NetworkPolicy => of::<networking::v1::NetworkPolicy>(),
            Self::PodDisruptionBudget => of::<policy::v1::PodDisruptionBudget>(),
            Self::PersistentVolumeClaim => of::<core::v1::PersistentVolumeClaim>(),
            Self::StatefulSet => of::<apps::v1::StatefulSet>(),
            Self::Job => of::<batch::v1::Job>(),
            // Since Gateway API 1.5, in its standard channel.
            Self::TLSRoute => ("gateway.networking.k8s.io/v1", "tlsroutes", "TLSRoute"),
        }
    }
}
