//! The kinds of resources that the operator watches: where each is cached, and what its changes reconcile.

use super::cache::WatchCache;
use crate::controller::queue::work_item::WorkItem;
use crate::k8s::object_cache::{WatchNamespace, object_of};
use crate::k8s::resource_cache::{Limited, ResourceCache, RowState};
use kube::ResourceExt;
use kube::core::DeserializeGuard;
use kube::runtime::watcher::Event;
use productionkafka_api::KafkaResource;
use productionkafka_decisions::model::names::ClusterKey;

pub struct WatchedKind<K> {
    pub cache: fn(&WatchCache) -> &ResourceCache<K>,
    /// What to reconcile after a change of a resource.
    work_items: fn(&K) -> Vec<WorkItem>,
}

/// Does the same for each kind. A closure can't, because it has only one type of argument.
pub trait KindVisitor {
    fn visit<K: Limited>(&mut self, kind: WatchedKind<K>);
}

pub fn visit_kinds(visitor: &mut impl KindVisitor) {
    visitor.visit(WatchedKind {
        cache: |stores| &stores.clusters,
        work_items: |cluster| {
            let items = [
                WorkItem::Cluster,
                WorkItem::Users,
                WorkItem::Topics,
                WorkItem::Mirrors,
                WorkItem::Backups,
            ];
            items.map(|item| item(cluster_of(cluster))).into()
        },
    });
    visitor.visit(WatchedKind {
        cache: |stores| &stores.mirrors,
        // A mirror also decides whether users may write to its topics.
        work_items: |mirror| {
            vec![
                WorkItem::Mirrors(cluster_of(mirror)),
                WorkItem::Users(cluster_of(mirror)),
            ]
        },
    });
    visitor.visit(WatchedKind {
        cache: |stores| &stores.backups,
        work_items: |backup| vec![WorkItem::Backups(cluster_of(backup))],
    });
    visitor.visit(WatchedKind {
        cache: |stores| &stores.restores,
        work_items: |restore| vec![WorkItem::Backups(cluster_of(restore))],
    });
    visitor.visit(WatchedKind {
        cache: |stores| &stores.connects,
        work_items: |connect| vec![WorkItem::Connect(ClusterKey::of(connect))],
    });
    visitor.visit(WatchedKind {
        cache: |stores| &stores.connectors,
        work_items: |connector| {
            let name = connector.spec.connect.clone();
            vec![WorkItem::Connect(ClusterKey {
                name,
                ..ClusterKey::of(connector)
            })]
        },
    });
    visitor.visit(WatchedKind {
        cache: |stores| &stores.users,
        work_items: |user| vec![WorkItem::Users(ClusterKey::named_by(user))],
    });
    visitor.visit(WatchedKind {
        cache: |stores| &stores.topics,
        // A topic is also denied to users whose internal topics have the same prefix.
        work_items: |topic| {
            let cluster = ClusterKey::named_by(topic);
            vec![WorkItem::Topics(cluster.clone()), WorkItem::Users(cluster)]
        },
    });
}

/// The cluster of a resource that must be in the same namespace.
pub fn cluster_of(resource: &impl KafkaResource) -> ClusterKey {
    ClusterKey {
        namespace: resource.namespace().unwrap_or_default(),
        name: resource.cluster().unwrap_or_default().to_owned(),
    }
}

impl<K: Limited> WatchedKind<K> {
    /// Caches an event, and returns what to reconcile. A resource that can't be kept is logged, and affects no other.
    pub fn event(
        &self,
        stores: &WatchCache,
        scope: &WatchNamespace,
        event: Event<DeserializeGuard<K>>,
    ) -> Vec<WorkItem> {
        let resources = (self.cache)(stores);
        let Some(guard) = object_of(&event) else {
            resources.event(scope, event);
            return Vec::new();
        };

        let kind = K::KIND;
        let ClusterKey { namespace, name } = ClusterKey::of(guard);
        let work_items = match &guard.0 {
            Ok(resource) => (self.work_items)(resource),
            Err(problem) => {
                tracing::error!(kind, namespace, name, %problem, "can't read the resource with this version of the \
                 operator; using its last readable version");
                Vec::new()
            }
        };

        if matches!(event, Event::Delete(_)) {
            stores.readings.forget(&guard.uid().unwrap_or_default());
        }
        if let Some(RowState::OverLimit(bytes)) = resources.event(scope, event) {
            tracing::warn!(kind, namespace, name, bytes, "{}", resources.limit_message());
        }
        work_items
    }
}
