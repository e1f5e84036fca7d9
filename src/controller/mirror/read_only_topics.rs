//! The topics to which applications can't write, because they are copied from another cluster. Pure.

use crate::api::{KafkaMirror, MirrorRole, MirrorWrites, Pattern};
use std::sync::Arc;

/// Whether applications may write to the mirrored topics. `is_open`: what the mirror reports; `None` if it hasn't reported
/// yet. A new mirror never stops applications of a primary cluster.
pub fn writes(mirror: &KafkaMirror, is_open: Option<bool>) -> MirrorWrites {
    let before = mirror.status.as_ref().and_then(|status| status.writes);
    match (mirror.spec.role, is_open) {
        (MirrorRole::Standby, _) | (MirrorRole::Primary, Some(false)) => MirrorWrites::Denied,
        (MirrorRole::Primary, Some(true)) => MirrorWrites::Allowed,
        (MirrorRole::Primary, None) => before.unwrap_or(MirrorWrites::Allowed),
    }
}

/// The closed topics of all mirrors of a cluster.
pub fn topics(mirrors: &[Arc<KafkaMirror>]) -> Vec<Pattern> {
    let present = mirrors
        .iter()
        .filter(|mirror| mirror.metadata.deletion_timestamp.is_none());
    let closed = present.filter(|mirror| writes(mirror, None) == MirrorWrites::Denied);
    closed.flat_map(|mirror| mirror.spec.topics.clone()).collect()
}
