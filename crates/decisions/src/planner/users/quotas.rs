//! Converts a user's quotas to Kafka's format, and finds what has to change. Quotas of the same user by client id,
//! and keys without a field in the resource, aren't changed.

use crate::planner::capacity::rates::whole;
use productionkafka_api::Quotas;
use productionkafka_kafka_client::{QuotaChange, QuotaEntity, QuotaName, QuotaValues};
use std::collections::{BTreeMap, BTreeSet};

pub(crate) const PRODUCER_BYTE_RATE: &str = "producer_byte_rate";
pub(crate) const CONSUMER_BYTE_RATE: &str = "consumer_byte_rate";

/// The quotas of one user, for all its client ids.
pub fn entity(user: &str) -> QuotaEntity {
    QuotaEntity {
        user: Some(QuotaName::Named(user.to_owned())),
        client_id: None,
    }
}

/// The quotas of all users that have none of their own.
pub const fn default_entity() -> QuotaEntity {
    QuotaEntity {
        user: Some(QuotaName::Default),
        client_id: None,
    }
}

/// Each of Kafka's keys with its value, if requested.
fn table(quotas: &Quotas) -> [(&'static str, Option<f64>); 4] {
    // Kafka stores these as floating-point numbers. All integers up to 2^53 are exact, and no network is that fast.
    #[expect(clippy::cast_precision_loss, reason = "a rate of 2^53 bytes per second")]
    let rate = |value: Option<i64>| value.map(|value| value as f64);
    [
        (PRODUCER_BYTE_RATE, rate(quotas.producer_byte_rate)),
        (CONSUMER_BYTE_RATE, rate(quotas.consumer_byte_rate)),
        ("request_percentage", quotas.request_percentage.map(f64::from)),
        (
            "controller_mutation_rate",
            quotas.controller_mutation_rate.map(f64::from),
        ),
    ]
}

/// The byte rates among the quotas that Kafka has.
pub(super) fn byte_rates(actual: &QuotaValues) -> Quotas {
    let rate = |key: &str| i64::try_from(whole(*actual.get(key)?)).ok();
    Quotas {
        producer_byte_rate: rate(PRODUCER_BYTE_RATE),
        consumer_byte_rate: rate(CONSUMER_BYTE_RATE),
        ..Quotas::default()
    }
}

/// Leaves out what would give the entity more than it has. `None` if nothing remains.
pub(super) fn without_increases(mut change: QuotaChange, actual: Option<&QuotaValues>) -> Option<QuotaChange> {
    change.ops.retain(|key, wanted| {
        let current = actual.and_then(|actual| actual.get(key));
        wanted.is_some_and(|wanted| current.is_none_or(|current| wanted < *current))
    });
    (!change.ops.is_empty()).then_some(change)
}

/// Kafka's keys of the requested quotas.
pub fn named(quotas: Option<&Quotas>) -> Vec<&'static str> {
    table(&quotas.cloned().unwrap_or_default())
        .into_iter()
        .filter(|(_, value)| value.is_some())
        .map(|(key, _)| key)
        .collect()
}

/// The change that gives `entity` these quotas; `None` if there is nothing to change. Keys in `others` weren't set by
/// the operator, so they aren't removed.
pub fn change(
    entity: QuotaEntity,
    wanted: Option<&Quotas>,
    actual: Option<&QuotaValues>,
    others: &BTreeSet<String>,
) -> Option<QuotaChange> {
    let table = table(&wanted.cloned().unwrap_or_default()).into_iter();
    let differs = |(key, wanted): &(&str, Option<f64>)| {
        let current = actual.and_then(|actual| actual.get(*key)).copied();
        match (wanted, current) {
            (Some(wanted), Some(current)) => (wanted - current).abs() > f64::EPSILON * wanted.abs(),
            (None, None) => false,
            (None, Some(_)) if others.contains(*key) => false,
            _ => true,
        }
    };

    let ops: BTreeMap<String, Option<f64>> = table
        .filter(differs)
        .map(|(key, value)| (key.to_owned(), value))
        .collect();
    (!ops.is_empty()).then_some(QuotaChange { entity, ops })
}

/// Exempts a user from the default quotas. Kafka has no other way than a quota of its own. One that somebody has
/// already given it stays.
pub fn exemption(user: &str, defaults: &Quotas, actual: Option<&QuotaValues>) -> Option<QuotaChange> {
    const UNLIMITED: f64 = 1e15;

    let mut ops = BTreeMap::new();
    for key in named(Some(defaults)) {
        if actual.is_none_or(|actual| !actual.contains_key(key)) {
            ops.insert(key.to_owned(), Some(UNLIMITED));
        }
    }

    let entity = entity(user);
    (!ops.is_empty()).then_some(QuotaChange { entity, ops })
}

/// Leaves out what would lift the limit of `protectDisks`, which is `throttle` bytes per second.
pub(crate) fn keep_throttle(changes: &mut Vec<QuotaChange>, throttle: u32) {
    let is_within = |rate: Option<f64>| rate.is_some_and(|rate| rate <= f64::from(throttle));

    for change in changes.iter_mut() {
        change
            .ops
            .retain(|key, rate| key != PRODUCER_BYTE_RATE || is_within(*rate));
    }
    changes.retain(|change| !change.ops.is_empty());
}

#[cfg(test)]
mod tests {
    use super::*;

    fn values(all: &[(&str, f64)]) -> QuotaValues {
        all.iter().map(|(key, value)| ((*key).to_owned(), *value)).collect()
    }

    #[test]
    fn only_differences_are_changed_and_quotas_that_are_not_requested_are_removed() {
        let wanted = Quotas {
            producer_byte_rate: Some(1_048_576),
            request_percentage: Some(50),
            ..Quotas::default()
        };
        let ops = |wanted: Option<&Quotas>, actual: Option<&QuotaValues>| {
            let change = change(
                entity("app"),
                wanted,
                actual,
                &BTreeSet::from(["controller_mutation_rate".to_owned()]),
            )?;
            assert_eq!(change.entity, entity("app"));
            Some(change.ops.into_iter().collect::<Vec<_>>())
        };
        let set = |key: &str, value| (key.to_owned(), value);

        assert_eq!(
            ops(Some(&wanted), None).unwrap(),
            [
                set("producer_byte_rate", Some(1_048_576.0)),
                set("request_percentage", Some(50.0))
            ]
        );

        let actual = values(&[
            ("producer_byte_rate", 1_048_576.0),
            ("consumer_byte_rate", 1.0),
            ("controller_mutation_rate", 3.0),
            ("other", 7.0),
        ]);
        assert_eq!(
            ops(Some(&wanted), Some(&actual)).unwrap(),
            [set("consumer_byte_rate", None), set("request_percentage", Some(50.0))]
        );

        let actual = values(&[("producer_byte_rate", 1_048_576.0), ("request_percentage", 50.0)]);
        assert_eq!(ops(Some(&wanted), Some(&actual)), None);
        assert_eq!(ops(None, None), None);
        assert_eq!(ops(None, Some(&values(&[("other", 7.0)]))), None);
    }
}
