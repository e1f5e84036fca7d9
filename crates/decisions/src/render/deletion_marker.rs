//! A deletion marker is an empty ConfigMap that is owned by a Secret. When the Secret is deleted, garbage collection
//! deletes the marker, too. The operator watches the markers, because it may not be allowed to watch Secrets.

use super::labels::{self, Component};
use super::{DesiredObject, ObjectKind};
use crate::model::ClusterNames;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use std::collections::BTreeMap;

/// Name of the deletion marker of a Secret.
pub fn deletion_marker_name(secret: &str) -> String {
    format!("{secret}-sentinel")
}

/// The deletion marker of the Secret with this UID.
pub fn deletion_marker(names: &ClusterNames, secret: &str, uid: &str) -> DesiredObject {
    let name = deletion_marker_name(secret);
    let owner = OwnerReference {
        api_version: "v1".into(),
        kind: "Secret".into(),
        name: secret.to_owned(),
        uid: uid.to_owned(),
        controller: Some(true),
        block_owner_deletion: None,
    };
    let metadata = ObjectMeta {
        owner_references: Some(vec![owner]),
        annotations: Some(BTreeMap::from([(
            "productionkafka.dev/purpose".to_owned(),
            "goes with its Secret, so that the operator notices without watching Secrets".to_owned(),
        )])),
        ..labels::plain(&names.namespace, &name, labels::labels(names, Component::Certificates))
    };

    let object = ConfigMap {
        metadata,
        immutable: Some(true),
        ..ConfigMap::default()
    };
    DesiredObject::new(ObjectKind::ConfigMap, &object)
}
