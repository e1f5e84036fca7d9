//! Writes desired objects to the API server with server-side apply, and deletes only the object with the observed uid.
//!
//! If neither the desired nor the live object has changed since the last apply, no request is sent. Otherwise the live
//! object is read and compared, and written only if it differs.

pub(crate) mod applied_cache;
pub(crate) mod compare;
pub(crate) mod exact_fields;
mod hashed_object;
pub(crate) mod ownership;
pub(crate) mod platform;
pub(crate) mod volume_sizes;
pub(crate) mod yaml_escapes;

use super::access::{ANNOTATIONS_MANAGER, Kubernetes};
use super::owned_objects::child_meta;
use super::request::{api, call, get, is_code, merge_parameters};
use crate::error::ReconcileError;
use applied_cache::{AppliedObject, ObjectKey, content_hash};
use futures::{StreamExt, stream};
pub use hashed_object::HashedObject;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::ResourceExt;
use kube::api::{DeleteParams, Patch, PatchParams, PostParams, Preconditions};
use kube::core::DynamicObject;
use ownership::refuse_foreign;
use productionkafka_decisions::render::labels::MANAGER;
use productionkafka_decisions::render::{DesiredObject, ObjectKind, hash_of};
use productionkafka_runtime::metrics::Verb;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use volume_sizes::{keep_attributes_class, keep_size};

/// Number of objects that are written at the same time.
const MAX_CONCURRENT_WRITES: usize = 8;

/// Annotation with the hash of the object as it was last applied.
pub const HASH_ANNOTATION: &str = "productionkafka.dev/wish";

/// Result of applying an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ApplyResult {
    Unchanged,
    Written,
}

/// The desired object with an annotation of its own hash. A live object with another hash may contain fields that were
/// removed from the desired object since.
fn stamped(child: &DesiredObject) -> DesiredObject {
    let mut stamped = child.clone();
    stamped.annotate(HASH_ANNOTATION, &hash_of(child.body.to_string().as_bytes()));
    stamped
}

pub fn key_of(namespace: &str, child: &DesiredObject) -> ObjectKey {
    ObjectKey::new(child.kind, namespace, &child.name)
}

/// Applies one object, unless it's unchanged.
pub async fn child(
    kubernetes: &Kubernetes,
    namespace: &str,
    child: &DesiredObject,
) -> Result<ApplyResult, ReconcileError> {
    let key = key_of(namespace, child);
    let wanted = content_hash(&child.body);
    if is_settled(kubernetes, &key, wanted) {
        return Ok(ApplyResult::Unchanged);
    }

    write_if_different(kubernetes, key, child, wanted).await
}

/// Applies several independent objects concurrently. Each is tried even if others fail; returns the first error.
pub async fn all(kubernetes: &Kubernetes, namespace: &str, objects: &[HashedObject]) -> Result<(), ReconcileError> {
    let unsettled = objects.iter().filter_map(|desired| {
        let key = desired.key(namespace);
        (!is_settled(kubernetes, &key, desired.hash)).then_some((key, desired))
    });
    let work: Vec<_> = unsettled
        .map(|(key, desired)| async move {
            Box::pin(write_if_different(kubernetes, key, &desired.object()?, desired.hash)).await
        })
        .collect();

    run_concurrently(work).await?;
    Ok(())
}

/// Runs all futures, `MAX_CONCURRENT_WRITES` at a time. Returns their results in order, or the first error.
pub async fn run_concurrently<T>(
    work: Vec<impl Future<Output = Result<T, ReconcileError>>>,
) -> Result<Vec<T>, ReconcileError> {
    let results: Vec<Result<T, ReconcileError>> = stream::iter(work).buffered(MAX_CONCURRENT_WRITES).collect().await;
    results.into_iter().collect()
}

/// Whether neither the desired nor the live object has changed since it was last applied.
pub fn is_settled(kubernetes: &Kubernetes, key: &ObjectKey, wanted: u64) -> bool {
    let known = kubernetes.applied.get(key);
    let seen = kubernetes.objects.child(key);
    known
        .zip(seen)
        .is_some_and(|(known, seen)| known.hash == wanted && known.uid == seen.uid && known.version == seen.version)
}

/// Whether the API server has accepted exactly this desired object.
pub fn is_written(kubernetes: &Kubernetes, namespace: &str, desired: &HashedObject) -> bool {
    let known = kubernetes.applied.get(&desired.key(namespace));
    known.is_some_and(|known| known.hash == desired.hash)
}

/// Reads the live object, fails if it belongs to something else, and writes it if it differs.
async fn write_if_different(
    kubernetes: &Kubernetes,
    key: ObjectKey,
    child: &DesiredObject,
    wanted: u64,
) -> Result<ApplyResult, ReconcileError> {
    let comparison = read_and_compare(kubernetes, &key, child).await?;
    settle(kubernetes, key, comparison, wanted).await
}

/// Writes the object if it differs. `wanted`: the hash to store in the applied-object cache.
pub async fn settle(
    kubernetes: &Kubernetes,
    key: ObjectKey,
    comparison: Comparison,
    wanted: u64,
) -> Result<ApplyResult, ReconcileError> {
    let is_forged = |live: &DynamicObject| exact_fields::is_forged(key.kind, &live.data, &comparison.wanted);
    if let Some(live) = &comparison.live
        && comparison.is_same()
        && !is_forged(live)
    {
        record(kubernetes, key, wanted, live);
        return Ok(ApplyResult::Unchanged);
    }

    if let Some(live) = &comparison.live
        && is_forged(live)
    {
        tracing::warn!(
            name = %key.name,
            "an immutable ConfigMap has other content than the operator wrote; creating it again"
        );
        delete(kubernetes, &key, &live.uid().unwrap_or_default()).await?;
    }
    if let (Some(live), Some(body)) = (&comparison.live, comparison.added) {
        correct(kubernetes, &key, live, body).await?;
    }

    let live = patch(kubernetes, &key, &comparison.wanted).await?;
    record(kubernetes, key, wanted, &live);
    Ok(ApplyResult::Written)
}

/// Applies a merge patch to exactly the version that was read.
pub async fn correct(
    kubernetes: &Kubernetes,
    key: &ObjectKey,
    live: &DynamicObject,
    mut body: Value,
) -> Result<(), ReconcileError> {
    if let Value::Object(body) = &mut body {
        let preconditions = json!({"uid": live.uid(), "resourceVersion": live.resource_version()});
        body.insert("metadata".to_owned(), preconditions);
    }

    let parameters = merge_parameters(MANAGER);
    send_patch(kubernetes, "correct", key, &parameters, Patch::Merge(&body)).await?;
    Ok(())
}

/// A live object and its desired state.
pub struct Comparison {
    pub live: Option<DynamicObject>,
    /// The desired object with its hash annotation, and with live values that must be kept (the size of a PVC).
    pub wanted: Value,
    /// Merge patch that removes what others have added to fields that only the operator may set.
    pub added: Option<Value>,
}

impl Comparison {
    /// Whether there is nothing to write.
    pub fn is_same(&self) -> bool {
        self.added.is_none() && self.live.as_ref().is_some_and(|live| live_says(live, &self.wanted))
    }
}

/// Reads the live object and compares it. Fails if the object belongs to something else. Changes nothing.
pub async fn read_and_compare(
    kubernetes: &Kubernetes,
    key: &ObjectKey,
    child: &DesiredObject,
) -> Result<Comparison, ReconcileError> {
    let live = get(kubernetes, key).await?;
    compared(key, live, &*Box::pin(platform::adapted(kubernetes, child)).await?)
}

/// Like [`read_and_compare`], for a live object that was just read.
pub fn compared(
    key: &ObjectKey,
    live: Option<DynamicObject>,
    child: &DesiredObject,
) -> Result<Comparison, ReconcileError> {
    let mut child = stamped(child);
    if let Some(live) = &live {
        refuse_foreign(key, live, &child.body)?;
        if key.kind == ObjectKind::PersistentVolumeClaim {
            keep_size(live, &mut child.body);
            keep_attributes_class(live, &mut child.body);
        }
    }

    let wanted = child.body;
    let added = live
        .as_ref()
        .and_then(|live| exact_fields::correction(key.kind, &live.data, &wanted));
    Ok(Comparison { live, wanted, added })
}

/// Applies an object that isn't watched, so the live object is always read first.
pub async fn unwatched(
    kubernetes: &Kubernetes,
    namespace: &str,
    desired: &HashedObject,
) -> Result<ApplyResult, ReconcileError> {
    let key = desired.key(namespace);
    write_if_different(kubernetes, key, &desired.object()?, desired.hash).await
}

/// Creates an object that a live read in the same reconciliation found missing.
pub async fn absent(kubernetes: &Kubernetes, namespace: &str, desired: &HashedObject) -> Result<(), ReconcileError> {
    let key = desired.key(namespace);
    let live = patch(kubernetes, &key, &stamped(&desired.object()?).body).await?;
    record(kubernetes, key, desired.hash, &live);
    Ok(())
}

/// Whether a live object that was just read contains everything that is desired.
pub fn is_as_wanted(live: &DynamicObject, child: &DesiredObject) -> bool {
    live_says(live, &stamped(child).body)
}

fn live_says(live: &DynamicObject, wanted: &Value) -> bool {
    let live = serde_json::to_value(live).unwrap_or(Value::Null);
    let hash = |value: &Value| {
        value
            .pointer("/metadata/annotations/productionkafka.dev~1wish")
            .cloned()
    };
    hash(&live) == hash(wanted) && compare::says(&live, wanted)
}

fn record(kubernetes: &Kubernetes, key: ObjectKey, hash: u64, live: &DynamicObject) {
    let meta = child_meta(key.kind, &live.metadata);
    kubernetes.applied.record(
        key,
        AppliedObject {
            hash,
            uid: meta.uid,
            version: meta.version,
        },
    );
}

/// Server-side apply of a whole object.
async fn patch(kubernetes: &Kubernetes, key: &ObjectKey, body: &Value) -> Result<DynamicObject, ReconcileError> {
    let parameters = PatchParams::apply(MANAGER).force();
    send_patch(kubernetes, "apply", key, &parameters, Patch::Apply(body)).await
}

/// Sends and counts a patch, if this process is the leader. An error names the `verb`.
async fn send_patch(
    kubernetes: &Kubernetes,
    verb: &'static str,
    key: &ObjectKey,
    parameters: &PatchParams,
    patch: Patch<&Value>,
) -> Result<DynamicObject, ReconcileError> {
    kubernetes.ensure_leader()?;

    let api = api(kubernetes, key.kind, &key.namespace);
    let written = call(verb, key, api.patch(&key.name, parameters, &patch)).await?;
    kubernetes.metrics.kube_write(key.kind.as_str(), Verb::Apply);
    Ok(written)
}

/// Checks with a dry run whether the API server would accept the object. Skips an object that others have changed: the
/// operator corrects it before the apply, so a dry run against its present state would be misleading.
pub async fn try_out(kubernetes: &Kubernetes, namespace: &str, child: &DesiredObject) -> Result<(), ReconcileError> {
    let key = key_of(namespace, child);
    let mut wanted = stamped(child).body;
    if kubernetes.objects.has_child(&key) {
        let comparison = read_and_compare(kubernetes, &key, child).await?;
        if comparison.is_same() || comparison.added.is_some() {
            return Ok(());
        }
        wanted = comparison.wanted;
    }

    let api = api(kubernetes, key.kind, &key.namespace);
    let patch = Patch::Apply(&wanted);
    let parameters = PatchParams::apply(MANAGER).force().dry_run();
    let tried = call("try out", &key, api.patch(&key.name, &parameters, &patch)).await;

    // An object of somebody else with this name explains the error better than the API server does.
    if tried.is_err()
        && let Some(live) = get(kubernetes, &key).await?
    {
        refuse_foreign(&key, &live, &wanted)?;
    }
    tried.map(drop)
}

/// Sets annotations of the object with this uid, and nothing else.
pub async fn annotate(
    kubernetes: &Kubernetes,
    key: &ObjectKey,
    uid: &str,
    annotations: &BTreeMap<String, String>,
) -> Result<(), ReconcileError> {
    let body = json!({
        "apiVersion": key.kind.api_version(),
        "kind": key.kind.as_str(),
        "metadata": {"name": key.name, "uid": uid, "annotations": annotations},
    });

    // A separate field manager, because server-side apply removes the fields that a manager doesn't send again.
    let parameters = PatchParams::apply(ANNOTATIONS_MANAGER).force();
    send_patch(kubernetes, "annotate", key, &parameters, Patch::Apply(&body)).await?;
    Ok(())
}

/// Replaces the owners of exactly the version that was read. Server-side apply would keep the former owners.
pub async fn give(
    kubernetes: &Kubernetes,
    key: &ObjectKey,
    live: &DynamicObject,
    owner: &OwnerReference,
) -> Result<(), ReconcileError> {
    let body = json!({"metadata": {
        "uid": live.uid(), "resourceVersion": live.resource_version(), "ownerReferences": [owner],
    }});

    let parameters = merge_parameters(MANAGER);
    send_patch(kubernetes, "change the owner of", key, &parameters, Patch::Merge(&body)).await?;
    Ok(())
}

/// Creates an object that must never be overwritten. Returns `None` if it already exists.
pub async fn create(
    kubernetes: &Kubernetes,
    namespace: &str,
    child: &DesiredObject,
) -> Result<Option<DynamicObject>, ReconcileError> {
    kubernetes.ensure_leader()?;

    let key = key_of(namespace, child);
    let object = object_of(&key, &stamped(child).body)?;

    let api = api(kubernetes, child.kind, namespace);
    let parameters = post_parameters();
    match call("create", &key, api.create(&parameters, &object)).await {
        Ok(created) => {
            kubernetes.metrics.kube_write(key.kind.as_str(), Verb::Create);
            Ok(Some(created))
        }
        Err(ReconcileError::Kubernetes { source, .. }) if is_code(&source, 409) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Replaces an object, unless it has changed since `resource_version`.
pub async fn replace(
    kubernetes: &Kubernetes,
    namespace: &str,
    child: &DesiredObject,
    resource_version: &str,
) -> Result<DynamicObject, ReconcileError> {
    kubernetes.ensure_leader()?;

    let key = key_of(namespace, child);
    let mut object = object_of(&key, &stamped(child).body)?;
    object.metadata.resource_version = Some(resource_version.to_owned());

    let api = api(kubernetes, child.kind, namespace);
    let parameters = post_parameters();
    let written = call("replace", &key, api.replace(&key.name, &parameters, &object)).await?;
    kubernetes.metrics.kube_write(key.kind.as_str(), Verb::Apply);
    Ok(written)
}

/// Replaces exactly the version that was read. Without one, the object must not exist.
pub(crate) async fn create_or_replace(
    kubernetes: &Kubernetes,
    namespace: &str,
    child: &DesiredObject,
    resource_version: Option<&str>,
) -> Result<DynamicObject, ReconcileError> {
    if let Some(version) = resource_version {
        return replace(kubernetes, namespace, child, version).await;
    }

    create(kubernetes, namespace, child)
        .await?
        .ok_or_else(|| ReconcileError::Foreign {
            kind: child.kind.as_str(),
            namespace: namespace.to_owned(),
            name: child.name.clone(),
            owner: "nobody".into(),
        })
}

/// Deletes the object with exactly this uid. Succeeds if it's already gone.
pub async fn delete(kubernetes: &Kubernetes, key: &ObjectKey, uid: &str) -> Result<(), ReconcileError> {
    kubernetes.ensure_leader()?;

    let api = api(kubernetes, key.kind, &key.namespace);
    let parameters = DeleteParams::background().preconditions(Preconditions {
        uid: Some(uid.to_owned()),
        resource_version: None,
    });

    let result = call("delete", key, api.delete(&key.name, &parameters)).await;
    kubernetes.applied.forget(key);
    match result {
        Ok(_) => {
            kubernetes.metrics.kube_write(key.kind.as_str(), Verb::Delete);
            Ok(())
        }
        Err(ReconcileError::Kubernetes { source, .. }) if is_code(&source, 404) || is_code(&source, 409) => Ok(()),
        Err(error) => Err(error),
    }
}

fn post_parameters() -> PostParams {
    PostParams {
        field_manager: Some(MANAGER.into()),
        ..PostParams::default()
    }
}

fn object_of(key: &ObjectKey, body: &Value) -> Result<DynamicObject, ReconcileError> {
    serde_json::from_value(body.clone()).map_err(|error| key.unusable(error.to_string()))
}
