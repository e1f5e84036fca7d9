//! Metadata of the objects that the operator created, from the watches. Their content isn't kept.
//!
//! The cache may be out of date: it decides when to check something, and must not decide whether to do something
//! destructive.

use super::apply::applied_cache::{self, ObjectKey};
use super::object_cache::{Table, WatchNamespace, object_of};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::core::PartialObjectMeta;
use kube::runtime::watcher::Event;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::render::ObjectKind;
use productionkafka_decisions::render::labels::{ARGO_CD, CLUSTER, RECLAIM, UNUSED};
use productionkafka_runtime::mutex::lock;
use serde_json::json;
use std::collections::{BTreeSet, HashMap};
use std::sync::Mutex;

/// Longest annotation that is kept, in bytes. The longest that the operator writes has 24.
const LONGEST_ANNOTATION: usize = 64;

/// Metadata of an object that the operator created.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CachedMeta {
    pub uid: String,
    /// Changes when somebody changes the object. For kinds whose status changes by itself, it consists of the
    /// generation and a hash of labels and owners. For the others it's the resourceVersion.
    pub version: String,
    pub resource_version: String,
    pub owner_uid: Option<String>,
    pub cluster: Option<String>,
    pub annotations: Vec<(String, String)>,
    /// The object is being deleted, and something still blocks that.
    pub leaving: bool,
}

impl CachedMeta {
    /// Whether Argo CD neither deletes nor reports it.
    pub fn is_kept_by_argo_cd(&self) -> bool {
        let has = |(name, value): &(&str, &str)| {
            self.annotations
                .iter()
                .any(|(key, actual)| key == name && actual == value)
        };
        ARGO_CD.iter().all(has)
    }
}

/// The objects, by kind and watched namespace.
#[derive(Default)]
pub struct OwnedObjects {
    tables: Mutex<HashMap<(ObjectKind, WatchNamespace), Table<ObjectKey, CachedMeta>>>,
}

impl OwnedObjects {
    /// Applies an event about an object that the operator created. Returns the clusters to reconcile.
    pub fn event<K>(
        &self,
        kind: ObjectKind,
        share: &WatchNamespace,
        event: Event<PartialObjectMeta<K>>,
    ) -> Vec<ClusterKey> {
        let changed = object_of(&event).and_then(|object| cluster_of(&object.metadata));
        let vanished = lock(&self.tables)
            .entry((kind, share.clone()))
            .or_insert_with(Table::new)
            .feed(event, |object| row(kind, object));

        let of_vanished = vanished.into_iter().filter_map(|(key, meta)| {
            Some(ClusterKey {
                namespace: key.namespace,
                name: meta.cluster?,
            })
        });
        changed.into_iter().chain(of_vanished).collect()
    }

    pub fn child(&self, key: &ObjectKey) -> Option<CachedMeta> {
        let tables = lock(&self.tables);
        let mut of_kind = tables.iter().filter(|((kind, _), _)| *kind == key.kind);
        of_kind.find_map(|(_, table)| table.rows.get(key).cloned())
    }

    pub fn has_child(&self, key: &ObjectKey) -> bool {
        lock(&self.tables).values().any(|table| table.rows.contains_key(key))
    }

    /// The objects of this kind and name in all namespaces, with their uids.
    pub fn named(&self, kind: ObjectKind, name: &str) -> Vec<(ObjectKey, String)> {
        let tables = lock(&self.tables);
        let of_kind = tables.iter().filter(|((other, _), _)| *other == kind);
        let rows = of_kind
            .flat_map(|(_, table)| &table.rows)
            .filter(|(key, _)| key.name == name);
        rows.map(|(key, meta)| (key.clone(), meta.uid.clone())).collect()
    }

    /// The objects with the cluster's label, sorted by name.
    pub fn children_of(&self, cluster: &ClusterKey) -> Vec<(ObjectKey, CachedMeta)> {
        let tables = lock(&self.tables);
        let mut found: Vec<_> = tables
            .iter()
            .flat_map(|((kind, _), table)| rows_of_cluster(table, *kind, cluster))
            .map(|(key, meta)| (key.clone(), meta.clone()))
            .collect();
        found.sort_by(|left, right| left.0.name.cmp(&right.0.name));
        found
    }

    /// Names of the cluster's PVCs that are being deleted and still exist.
    pub fn leaving_claims(&self, cluster: &ClusterKey) -> BTreeSet<String> {
        let tables = lock(&self.tables);
        let claims = tables
            .iter()
            .filter(|((kind, _), _)| *kind == ObjectKind::PersistentVolumeClaim);
        let of_cluster = claims.flat_map(|((kind, _), table)| rows_of_cluster(table, *kind, cluster));
        of_cluster
            .filter(|(_, meta)| meta.leaving)
            .map(|(key, _)| key.name.clone())
            .collect()
    }
}

/// The cluster that the object's label names.
pub(crate) fn cluster_of(meta: &ObjectMeta) -> Option<ClusterKey> {
    let name = meta.labels.as_ref()?.get(CLUSTER)?.clone();
    Some(ClusterKey {
        namespace: meta.namespace.clone().unwrap_or_default(),
        name,
    })
}

fn rows_of_cluster<'a>(
    table: &'a Table<ObjectKey, CachedMeta>,
    kind: ObjectKind,
    cluster: &ClusterKey,
) -> impl Iterator<Item = (&'a ObjectKey, &'a CachedMeta)> {
    let from = table.rows.range(ObjectKey::new(kind, &cluster.namespace, "")..);
    let of_namespace = from.take_while(move |(key, _)| key.namespace == cluster.namespace);
    of_namespace.filter(move |(_, meta)| meta.cluster.as_ref() == Some(&cluster.name))
}

fn row<K>(kind: ObjectKind, object: &PartialObjectMeta<K>) -> (ObjectKey, CachedMeta) {
    let meta = &object.metadata;
    let key = ObjectKey {
        kind,
        namespace: meta.namespace.clone().unwrap_or_default(),
        name: meta.name.clone().unwrap_or_default(),
    };
    (key, child_meta(kind, meta))
}

/// What is remembered of an object with this metadata.
pub fn child_meta(kind: ObjectKind, meta: &ObjectMeta) -> CachedMeta {
    let resource_version = meta.resource_version.clone().unwrap_or_default();
    let version = match meta.generation {
        Some(generation) if has_generation(kind) => {
            // The generation changes only with the spec.
            let metadata_hash = applied_cache::content_hash(&json!([meta.labels, meta.owner_references]));
            format!("g{generation}-{metadata_hash:x}")
        }
        _ => resource_version.clone(),
    };

    CachedMeta {
        uid: meta.uid.clone().unwrap_or_default(),
        version,
        resource_version,
        leaving: meta.deletion_timestamp.is_some(),
        owner_uid: meta
            .owner_references
            .iter()
            .flatten()
            .find(|owner| owner.controller == Some(true))
            .map(|owner| owner.uid.clone()),
        cluster: meta.labels.as_ref().and_then(|labels| labels.get(CLUSTER)).cloned(),
        annotations: meta
            .annotations
            .iter()
            .flatten()
            .filter(|(key, _)| [RECLAIM, UNUSED].contains(&key.as_str()) || ARGO_CD.iter().any(|(name, _)| key == name))
            .filter(|(_, value)| value.len() <= LONGEST_ANNOTATION)
            .map(|(key, value)| (key.clone(), value.clone()))
            .collect(),
    }
}

/// Whether the generation of this kind changes only with the spec. For the other kinds, the resourceVersion is
/// compared.
const fn has_generation(kind: ObjectKind) -> bool {
    matches!(
        kind,
        ObjectKind::StatefulSet | ObjectKind::Job | ObjectKind::PodDisruptionBudget | ObjectKind::NetworkPolicy
    )
}
