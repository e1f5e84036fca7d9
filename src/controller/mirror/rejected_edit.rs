//! What a mirror's pod runs with while an edit is rejected: the last valid spec, without the topics that it no longer owns.
//! A change of the role passes, because a failover can't wait for a correction.

use super::ownership::Ownership;
use crate::controller::context::Context;
use crate::controller::workload;
use crate::error::ReconcileError;
use productionkafka_api::{KafkaMirror, KafkaMirrorSpec, Pattern};
use productionkafka_decisions::render::mirror as render;
use productionkafka_transfer::mirror::settings::Settings;

/// `None` if the mirror has never had a pod.
pub async fn instead_of(context: &Context, owner: &Ownership) -> Result<Option<KafkaMirror>, ReconcileError> {
    let edited = owner.mirror.as_ref();
    let stored: Option<(KafkaMirrorSpec, Settings)> = workload::last_valid(context, &render::group(edited)).await?;
    let Some((valid, settings)) = stored else {
        return Ok(None);
    };

    let mut spec = valid.clone();
    spec.role = edited.spec.role;
    spec.promotion = edited.spec.promotion.clone();
    spec.acknowledge.clone_from(&edited.spec.acknowledge);
    let is_owned = |topic: &Pattern| {
        let copy = topic.after(valid.topic_prefix.as_deref());
        owner.topics.iter().any(|owned| owned.covers(&copy))
    };
    spec.topics.retain(is_owned);

    // The pod restarts for another generation.
    let mut mirror = KafkaMirror { spec, ..edited.clone() };
    if mirror.spec == valid {
        mirror.metadata.generation = Some(settings.revision.generation);
    }
    Ok(Some(mirror))
}
