//! Publishes an event for what the operator puts back in Kafka, so that whoever has changed it can see why it's gone.

use super::reconciliation::CHUNK;
use crate::controller::context::Context;
use crate::controller::events::publish_warning;
use crate::k8s::bulk;
use kube::Resource as _;
use productionkafka_decisions::planner::users::reverts::Revert;

/// Logs all of them, and publishes a limited number.
pub(super) async fn report(context: &Context, mut reverts: Vec<Revert>) {
    for revert in &reverts {
        tracing::warn!(note = revert.note, "reverting a change of a user in Kafka");
    }

    reverts.truncate(CHUNK);
    let events = reverts.into_iter().map(|revert| async move {
        let user = revert.user.object_ref(&());
        publish_warning(context, &user, revert.reason, &revert.note).await;
    });
    bulk::send(events.collect()).await;
}
