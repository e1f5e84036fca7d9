//! The reports of earlier mirrors.

use productionkafka_api::{Pattern, PatternType};

/// A report of format 1 names no topics. Its mirror may have any, so its role counts for every peer.
pub fn unnamed_topics() -> Vec<Pattern> {
    vec![Pattern {
        name: "*".to_owned(),
        pattern_type: PatternType::Literal,
    }]
}
