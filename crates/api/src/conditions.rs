//! Conditions of a status: made, merged with the last ones, and read.

use super::{Condition, ConditionStatus};

/// The conditions that the operator reports. A status stores the name as text, so that a condition of another version
/// stays readable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(const_into_str)]
pub enum ConditionType {
    Ready,
    Reconciling,
    Stalled,
    QuorumHealthy,
    FullyReplicated,
    CertificatesValid,
    CapacitySufficient,
    EncryptedAtRest,
    Upgradeable,
    Secure,
    DeletionHeld,
    CaughtUp,
    Complete,
    SwitchReady,
    TieredStorageHealthy,
    PodEvicted,
}

impl ConditionType {
    pub const fn as_str(self) -> &'static str {
        self.into_str()
    }
}

impl Condition {
    pub fn is(&self, kind: ConditionType) -> bool {
        self.kind == kind.as_str()
    }

    pub fn is_any(&self, kinds: &[ConditionType]) -> bool {
        kinds.iter().any(|kind| self.is(*kind))
    }
}

/// A condition without its time of transition, which `merge` sets.
pub fn condition(
    kind: ConditionType,
    status: ConditionStatus,
    reason: &str,
    message: &str,
    generation: Option<i64>,
) -> Condition {
    Condition {
        kind: kind.as_str().to_owned(),
        status,
        reason: reason.to_owned(),
        message: message.to_owned(),
        last_transition_time: String::new(),
        observed_generation: generation,
    }
}

/// New conditions with the transition times of the old ones where the status is the same.
pub fn merge(old: Option<&[Condition]>, new: Vec<Condition>, now: jiff::Timestamp) -> Vec<Condition> {
    let now = rfc3339(now);

    new.into_iter()
        .map(|mut condition| {
            let before = old.into_iter().flatten().find(|before| before.kind == condition.kind);
            condition.last_transition_time = match before {
                Some(before) if before.status == condition.status => before.last_transition_time.clone(),
                _ => now.clone(),
            };
            condition
        })
        .collect()
}

pub fn bounded(text: &str) -> String {
    text.chars().take(500).collect()
}

/// True when a condition of this type is true.
pub fn is_true(conditions: &[Condition], kind: ConditionType) -> bool {
    conditions
        .iter()
        .any(|condition| condition.is(kind) && condition.status == ConditionStatus::True)
}

/// A time as a status has it, to the second.
pub fn rfc3339(time: jiff::Timestamp) -> String {
    time.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_transition_time_changes_only_with_the_status() {
        let at = |second: i64| jiff::Timestamp::from_second(second).unwrap();
        let ready = |status| vec![condition(ConditionType::Ready, status, "R", "m", Some(1))];

        let first = merge(None, ready(ConditionStatus::False), at(1_000));
        assert_eq!(first[0].last_transition_time, "1970-01-01T00:16:40Z");

        let same = merge(Some(&first), ready(ConditionStatus::False), at(2_000));
        assert_eq!(same, first);

        let changed = merge(Some(&first), ready(ConditionStatus::True), at(2_000));
        assert_eq!(changed[0].last_transition_time, "1970-01-01T00:33:20Z");
    }
}
