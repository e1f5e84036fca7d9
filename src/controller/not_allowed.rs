//! Topics and users of other namespaces that their cluster doesn't allow. They get a status and nothing else, and no
//! step that changes Kafka sees them.

use super::context::Context;
use super::queue::requeue::{RECHECK_INTERVAL, Requeue};
use super::status::finish_status;
use crate::k8s::bulk;
use productionkafka_api::KafkaResource;
use std::sync::Arc;

/// Statuses that one reconciliation writes at most. Anybody can create such resources, so they must not delay the
/// others.
const MAX_STATUS_WRITES: usize = 50;

/// Writes these statuses. A failure concerns only its resource.
pub async fn report<K: KafkaResource>(context: &Context, mut changed: Vec<(Arc<K>, K::Status)>, requeue: &mut Requeue) {
    if changed.len() > MAX_STATUS_WRITES {
        // Each time others come first, in case some always fail.
        let start = usize::try_from(context.now().as_millisecond()).unwrap_or_default() % changed.len();
        changed.rotate_left(start);
        requeue.sooner(RECHECK_INTERVAL);
    }

    let writes = changed
        .into_iter()
        .take(MAX_STATUS_WRITES)
        .map(|(resource, status)| async move { finish_status(context, &*resource, status).await });
    for error in bulk::send(writes.collect()).await.into_iter().filter_map(Result::err) {
        tracing::warn!(error = %error.chain(), "can't report that a cluster doesn't allow a resource");
    }
}
