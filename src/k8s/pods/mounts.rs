//! Checks that the ConfigMaps and Secrets that a new pod mounts exist, with all keys that its volumes name. Otherwise
//! the pod couldn't start, and its Kafka node would be down until the object is created.

use crate::error::ReconcileError;
use crate::k8s::access::Kubernetes;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::request;
use k8s_openapi::api::core::v1::{KeyToPath, PodTemplateSpec, Volume};
use kube::core::DynamicObject;
use productionkafka_decisions::render::{DesiredObject, ObjectKind};

/// An object that must exist before a volume can be mounted.
#[derive(Debug, PartialEq, Eq)]
struct MountedObject<'a> {
    kind: ObjectKind,
    name: &'a str,
    /// Keys that the volume names. Empty: the volume mounts all keys.
    keys: Vec<&'a str>,
}

impl<'a> MountedObject<'a> {
    fn new(kind: ObjectKind, name: &'a str, items: Option<&'a Vec<KeyToPath>>) -> Self {
        let keys = items.into_iter().flatten().map(|item| item.key.as_str());
        Self {
            kind,
            name,
            keys: keys.collect(),
        }
    }

    /// Describes what is missing, for the status.
    fn missing(&self, object: Option<&DynamicObject>) -> Option<String> {
        let kind = self.kind.as_str();
        let name = self.name;
        let Some(object) = object else {
            return Some(format!("its new pod would mount {kind} {name}, which doesn't exist"));
        };

        let is_missing = |key: &&&str| {
            let mut parts = ["data", "binaryData"].iter().filter_map(|part| object.data.get(*part));
            !parts.any(|part| part.get(**key).is_some())
        };
        let key = self.keys.iter().find(is_missing)?;
        Some(format!(
            "its new pod would mount the key {key} of {kind} {name}, which doesn't exist"
        ))
    }
}

/// Reads the objects that a pod of this template mounts, and describes the first one that is missing, for the status.
/// `pending`: the objects that are written before the pod is created.
pub async fn missing(
    kubernetes: &Kubernetes,
    namespace: &str,
    template: &PodTemplateSpec,
    pending: &[&DesiredObject],
) -> Result<Option<String>, ReconcileError> {
    let volumes = template.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
    for needed in volumes.flat_map(required_objects) {
        let is_needed = |object: &&DesiredObject| object.kind == needed.kind && object.name == needed.name;
        if pending.iter().any(is_needed) {
            continue;
        }

        let live = request::get(kubernetes, &ObjectKey::new(needed.kind, namespace, needed.name)).await?;
        if let Some(missing) = needed.missing(live.as_ref()) {
            return Ok(Some(missing));
        }
    }

    Ok(None)
}

fn required_objects(volume: &Volume) -> Vec<MountedObject<'_>> {
    let required = |optional: Option<bool>| optional != Some(true);

    let map = volume.config_map.iter().filter(|map| required(map.optional));
    let map = map.map(|map| MountedObject::new(ObjectKind::ConfigMap, &map.name, map.items.as_ref()));

    let secret = volume.secret.iter().filter(|secret| required(secret.optional));
    let secret = secret.filter_map(|secret| {
        let name = secret.secret_name.as_deref()?;
        Some(MountedObject::new(ObjectKind::Secret, name, secret.items.as_ref()))
    });

    let sources = volume
        .projected
        .iter()
        .flat_map(|projected| projected.sources.iter().flatten());
    let projected = sources.flat_map(|source| {
        let map = source.config_map.iter().filter(|map| required(map.optional));
        let secret = source.secret.iter().filter(|secret| required(secret.optional));
        let map = map.map(|map| MountedObject::new(ObjectKind::ConfigMap, &map.name, map.items.as_ref()));
        map.chain(secret.map(|secret| MountedObject::new(ObjectKind::Secret, &secret.name, secret.items.as_ref())))
    });

    map.chain(secret).chain(projected).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_objects_that_are_not_optional_are_needed() {
        let optional = json!({"name": "c", "optional": true});
        let items = json!([{"key": "ca.crt", "path": "ca.crt"}]);

        for (volume, expected) in [
            (
                json!({"configMap": {"name": "a"}}),
                vec![(ObjectKind::ConfigMap, "a", vec![])],
            ),
            (
                json!({"secret": {"secretName": "b", "items": items}}),
                vec![(ObjectKind::Secret, "b", vec!["ca.crt"])],
            ),
            (json!({"configMap": optional}), vec![]),
            (
                json!({"projected": {"sources": [
                    {"secret": {"name": "d", "items": items}},
                    {"configMap": {"name": "e"}},
                    {"secret": optional},
                ]}}),
                vec![
                    (ObjectKind::Secret, "d", vec!["ca.crt"]),
                    (ObjectKind::ConfigMap, "e", vec![]),
                ],
            ),
            (json!({"emptyDir": {}}), vec![]),
        ] {
            let mut named = volume.clone();
            named["name"] = json!("volume");
            let parsed: Volume = serde_json::from_value(named).unwrap();

            let expected: Vec<MountedObject<'_>> = expected
                .into_iter()
                .map(|(kind, name, keys)| MountedObject { kind, name, keys })
                .collect();
            assert_eq!(required_objects(&parsed), expected, "{volume}");
        }
    }

    #[test]
    fn a_missing_object_or_key_is_named() {
        let needed = MountedObject {
            kind: ObjectKind::Secret,
            name: "sso",
            keys: vec!["ca.crt", "kafka.keytab"],
        };
        let object = |data: serde_json::Value| -> DynamicObject {
            serde_json::from_value(json!({"metadata": {"name": "sso"}, "data": data})).unwrap()
        };

        assert_eq!(
            needed.missing(Some(&object(json!({"ca.crt": "", "kafka.keytab": ""})))),
            None
        );

        for (live, expected) in [
            (None, "mount Secret sso, which doesn't exist"),
            (
                Some(object(json!({"ca.crt": ""}))),
                "mount the key kafka.keytab of Secret sso, which doesn't exist",
            ),
        ] {
            let message = needed.missing(live.as_ref()).unwrap();
            assert!(message.ends_with(expected), "{message}");
        }
    }
}
