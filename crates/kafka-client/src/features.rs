//! A change of one finalized feature level (KIP-584, KIP-778).

/// The new finalized level of one feature.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FeatureChange {
    /// E.g. `metadata.version`.
    pub feature: String,
    /// Kafka rejects a level below the present one.
    pub level: i16,
}
