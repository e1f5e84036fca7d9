//! Reads and writes Secrets. The operator may get Secrets, but never list or watch them.
//!
//! To notice a deletion all the same, each Secret owns a deletion marker: an empty ConfigMap, which the operator
//! watches. When the Secret is deleted, Kubernetes' garbage collector deletes the marker too.

use super::access::Kubernetes;
use super::apply::applied_cache::ObjectKey;
use super::apply::{self, HashedObject};
use super::request;
use crate::error::ReconcileError;
use kube::ResourceExt;
use productionkafka_api::KafkaUser;
use productionkafka_decisions::model::{ClusterNames, names};
use productionkafka_decisions::render::labels::{MANAGED_BY, OPERATOR};
use productionkafka_decisions::render::{self, ObjectKind};
use productionkafka_kafka_client::secret::SecretData;

/// Reads the live Secret and returns its data as text; `None` if the Secret doesn't exist. Values that aren't text are
/// returned as empty.
pub async fn read(kubernetes: &Kubernetes, namespace: &str, name: &str) -> Result<Option<SecretData>, ReconcileError> {
    let object = request::get(kubernetes, &secret_key(namespace, name)).await?;
    Ok(object.map(|object| SecretData::decoded(&object.data)))
}

/// Reads the live Secret and returns its data in base64, so that binary values are kept.
pub async fn encoded(
    kubernetes: &Kubernetes,
    namespace: &str,
    name: &str,
) -> Result<Option<SecretData>, ReconcileError> {
    let object = request::get(kubernetes, &secret_key(namespace, name)).await?;
    Ok(object.map(|object| SecretData::encoded(&object.data)))
}

/// Returns the data of a `KafkaUser`'s Secret like [`read`]. A Secret that was restored from a backup names the former
/// `KafkaUser` as its owner, and Kubernetes would delete it, so the present `KafkaUser` becomes its owner.
pub async fn of_user(kubernetes: &Kubernetes, user: &KafkaUser) -> Result<Option<SecretData>, ReconcileError> {
    let namespace = user.namespace().unwrap_or_default();
    let name = user.name_any();
    let uid = user.uid();
    let key = secret_key(&namespace, &names::credentials(&name));
    let Some(object) = request::get(kubernetes, &key).await? else {
        return Ok(None);
    };

    let is_ours = object
        .labels()
        .get(MANAGED_BY)
        .is_some_and(|manager| manager == OPERATOR);
    let mut owners = object.owner_references().iter();
    let is_former =
        owners.any(|owner| owner.kind == "KafkaUser" && owner.name == name && Some(&owner.uid) != uid.as_ref());
    if is_ours && is_former {
        let owner = render::labels::owner("KafkaUser", &name, &uid.unwrap_or_default());
        // Failure is harmless: the data is already read, and if Kubernetes deletes the Secret first, it's created
        // again.
        if let Err(error) = apply::give(kubernetes, &key, &object, &owner).await {
            tracing::warn!(secret = %key.name, error = %error.chain(), "a restored Secret still has its former owner");
        }
    }

    Ok(Some(SecretData::decoded(&object.data)))
}

/// Applies a Secret. Sends no request if the desired Secret hasn't changed and its deletion marker still exists.
pub async fn keep(kubernetes: &Kubernetes, names: &ClusterNames, desired: &HashedObject) -> Result<(), ReconcileError> {
    let namespace = &names.namespace;
    let key = desired.key(namespace);
    let seen = kubernetes.objects.child(&marker_key(&key));
    if let (Some(known), Some(seen)) = (kubernetes.applied.get(&key), seen)
        && known.hash == desired.hash
        && seen.owner_uid.as_ref() == Some(&known.uid)
    {
        return Ok(());
    }

    apply::unwatched(kubernetes, namespace, desired).await?;
    ensure_deletion_marker(kubernetes, names, &key).await
}

/// Creates a Secret that a live read has just found missing.
pub async fn make(kubernetes: &Kubernetes, names: &ClusterNames, desired: &HashedObject) -> Result<(), ReconcileError> {
    apply::absent(kubernetes, &names.namespace, desired).await?;
    ensure_deletion_marker(kubernetes, names, &desired.key(&names.namespace)).await
}

/// Creates or updates the deletion marker of a Secret that was just written.
async fn ensure_deletion_marker(
    kubernetes: &Kubernetes,
    names: &ClusterNames,
    key: &ObjectKey,
) -> Result<(), ReconcileError> {
    let namespace = &names.namespace;
    let uid = kubernetes.applied.get(key).map_or_default(|known| known.uid);
    let seen = kubernetes.objects.child(&marker_key(key));
    if seen.as_ref().is_some_and(|seen| seen.owner_uid.as_ref() == Some(&uid)) {
        return Ok(());
    }

    let child = render::deletion_marker(names, &key.name, &uid);
    // A plain create is enough: the marker never changes, so it doesn't matter which manager owns its fields.
    if seen.is_none() && apply::create(kubernetes, namespace, &child).await?.is_some() {
        return Ok(());
    }

    apply::child(kubernetes, namespace, &child).await.map(drop)
}

fn marker_key(secret: &ObjectKey) -> ObjectKey {
    let name = render::deletion_marker_name(&secret.name);
    ObjectKey::new(ObjectKind::ConfigMap, &secret.namespace, &name)
}

pub fn secret_key(namespace: &str, name: &str) -> ObjectKey {
    ObjectKey::new(ObjectKind::Secret, namespace, name)
}
