//! Publishes Kubernetes events.

use super::context::Context;
use k8s_openapi::api::core::v1::ObjectReference;
use kube::Resource;
use kube::runtime::events::{Event, EventType};
use productionkafka_api::ProductionKafka;
use productionkafka_runtime::telemetry::message;

/// The reason of the warning that the operator has undone what somebody had changed in Kafka.
pub const SETTING_REVERTED: &str = "SettingReverted";

/// Publishes an event of the resource. An error is only logged.
pub async fn publish_event(context: &Context, resource: &ProductionKafka, type_: EventType, reason: &str, note: &str) {
    publish(context, &resource.object_ref(&()), type_, reason, note).await;
}

/// Publishes a warning about an object of any kind.
pub async fn publish_warning(context: &Context, object: &ObjectReference, reason: &str, note: &str) {
    publish(context, object, EventType::Warning, reason, note).await;
}

async fn publish(context: &Context, object: &ObjectReference, type_: EventType, reason: &str, note: &str) {
    let event = Event {
        type_,
        reason: reason.to_owned(),
        note: Some(truncated(note, 1_024).to_owned()),
        // Kubernetes merges events with the same reason and action, and keeps the note of the first one.
        action: truncated(note, 128).to_owned(),
        secondary: None,
    };

    if let Err(error) = context.recorder.publish(&event, object).await {
        tracing::debug!(error = message(&error), "can't publish an event");
    }
}

/// The beginning of a text, at most this many bytes long. Kubernetes limits the length of events in bytes.
fn truncated(text: &str, bytes: usize) -> &str {
    text.get(..text.floor_char_boundary(bytes)).unwrap_or_default()
}
