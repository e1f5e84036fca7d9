//! Reports resources that are over the limit of their namespace. A stub is rejected by its own reconciliation. For a
//! resource of which nothing is kept, only the conditions are written.

use crate::controller::context::Context;
use crate::controller::queue::work_item::WorkItem;
use crate::error::ReconcileError;
use crate::k8s::bulk;
use crate::k8s::resource_cache::{Limited, ResourceCache};
use crate::k8s::resource_status::{StatusTarget, apply_status};
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::CommonReason;
use serde_json::json;

/// Field manager of these conditions. The status has another one, which removes everything that it doesn't repeat.
const MANAGER: &str = "productionkafka-memory";

/// Statuses that one reconciliation writes at most. The others follow in the next ones.
const MAX_STATUS_WRITES: usize = 50;

/// Reports the resources of which nothing is kept in the namespace of a work item, of the item's kind.
pub async fn report(context: &Context, item: &WorkItem) {
    let stores = &context.stores;
    let namespace = &item.cluster().namespace;

    match item {
        WorkItem::Cluster(_) => report_each(context, &stores.clusters, namespace).await,
        // These may be in the namespaces of teams.
        WorkItem::Users(_) => {
            for namespace in stores.users.namespaces_with_exceptions() {
                report_each(context, &stores.users, &namespace).await;
            }
        }
        WorkItem::Topics(_) => {
            for namespace in stores.topics.namespaces_with_exceptions() {
                report_each(context, &stores.topics, &namespace).await;
            }
        }
        WorkItem::Mirrors(_) => report_each(context, &stores.mirrors, namespace).await,
        WorkItem::Backups(_) => {
            report_each(context, &stores.backups, namespace).await;
            report_each(context, &stores.restores, namespace).await;
        }
        WorkItem::Connect(_) => {
            report_each(context, &stores.connects, namespace).await;
            report_each(context, &stores.connectors, namespace).await;
        }
    }
}

async fn report_each<K: Limited>(context: &Context, objects: &ResourceCache<K>, namespace: &str) {
    let names = objects.take_unreported(namespace, MAX_STATUS_WRITES).into_iter();
    let writes: Vec<_> = names
        .map(|name| write_over_limit_status::<K>(context, namespace, name, objects))
        .collect();

    for result in bulk::send(writes).await {
        if let Err(error) = result {
            tracing::warn!(error = %error.chain(), "can't report that a resource is over the limit");
        }
    }
}

async fn write_over_limit_status<K: Limited>(
    context: &Context,
    namespace: &str,
    name: String,
    objects: &ResourceCache<K>,
) -> Result<(), ReconcileError> {
    let state = ReadyState::refused(CommonReason::OperatorMemoryExhausted, &objects.limit_message());
    let conditions = state.conditions(&[], None, context.now());
    let target = StatusTarget {
        namespace: namespace.to_owned(),
        name,
        uid: None,
        resource_version: None,
        manager: MANAGER,
    };
    apply_status::<K>(context, target, json!({"conditions": conditions}))
        .await
        .map(drop)
}
