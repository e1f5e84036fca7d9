//! Reads from a mirror's status which topics it owns.

use productionkafka_api::{KafkaMirror, Pattern};

/// Empty until the operator has reconciled the mirror.
pub fn owned(mirror: &KafkaMirror) -> Vec<Pattern> {
    let Some(status) = mirror.status.as_ref().filter(|status| status.phase.is_some()) else {
        return Vec::new();
    };

    // Version 0.2.0 didn't list them at first, and copied all topics of the spec.
    status.owned_topics.clone().unwrap_or_else(|| mirror.spec.copies())
}
