//! Reads a resource in a list or a watch, so that an unreadable one doesn't fail the others. It is kube's
//! `DeserializeGuard` with the parser of [`json::typed`].

use kube::Resource;
use kube::core::error_boundary::InvalidObject;
use kube::core::{DeserializeGuard, ObjectMeta};
use kube::runtime::watcher::Event;
use productionkafka_api::json;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use std::borrow::Cow;

#[derive(Clone, Debug)]
pub struct Guarded<K>(pub DeserializeGuard<K>);

impl<K: DeserializeOwned> Guarded<K> {
    /// Fails only if the metadata can't be read either.
    fn read(object: &Value) -> serde_json::Result<Self> {
        let resource = match json::typed(object) {
            Ok(resource) => Ok(resource),
            Err(error) => Err(InvalidObject {
                error: error.to_string(),
                metadata: json::typed(&object.get("metadata"))?,
            }),
        };
        Ok(Self(DeserializeGuard(resource)))
    }
}

impl<'de, K: DeserializeOwned> Deserialize<'de> for Guarded<K> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut object = Value::deserialize(deserializer)?;
        // No reader needs them, and they are half of a resource.
        if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
            metadata.remove("managedFields");
        }
        Self::read(&object).map_err(D::Error::custom)
    }
}

/// The same event with kube's type.
pub fn event<K>(event: Event<Guarded<K>>) -> Event<DeserializeGuard<K>> {
    match event {
        Event::Apply(object) => Event::Apply(object.0),
        Event::Delete(object) => Event::Delete(object.0),
        Event::Init => Event::Init,
        Event::InitApply(object) => Event::InitApply(object.0),
        Event::InitDone => Event::InitDone,
    }
}

impl<K: Resource> Resource for Guarded<K> {
    type DynamicType = K::DynamicType;
    type Scope = K::Scope;

    fn kind(dynamic: &Self::DynamicType) -> Cow<'_, str> {
        K::kind(dynamic)
    }

    fn group(dynamic: &Self::DynamicType) -> Cow<'_, str> {
        K::group(dynamic)
    }

    fn version(dynamic: &Self::DynamicType) -> Cow<'_, str> {
        K::version(dynamic)
    }

    fn plural(dynamic: &Self::DynamicType) -> Cow<'_, str> {
        K::plural(dynamic)
    }

    fn meta(&self) -> &ObjectMeta {
        self.0.meta()
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        self.0.meta_mut()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kube::ResourceExt;
    use productionkafka_api::KafkaTopic;

    #[test]
    fn an_unreadable_resource_keeps_its_name_and_does_not_fail_the_list() {
        let list = r#"[
            {"metadata": {"name": "bad"}, "spec": {"cluster": "orders", "partitions": "many"}},
            {"metadata": {"name": "good"}, "spec": {"cluster": "orders"}}
        ]"#;

        let [bad, good]: [Guarded<KafkaTopic>; 2] = serde_json::from_str(list).unwrap();

        assert_eq!(bad.name_any(), "bad");
        assert!(bad.0.0.unwrap_err().error.contains("\"many\""));
        assert_eq!(good.0.0.unwrap().spec.cluster, "orders");
    }
}
