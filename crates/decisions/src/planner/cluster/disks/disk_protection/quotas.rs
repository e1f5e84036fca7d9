//! Lowers the quotas of users, and restores them.
//!
//! All clients of a user share the user's quota. A quota for the default client id would win over that one, and each client id
//! would get it in full, so it could raise a limit (`ClientQuotaManager`). Users without a quota get that of the default user.

use super::limits::MAX_NAME_BYTES;
use crate::model::disks::throttled_writes::{FormerQuota, QuotaUser, ThrottledWrites};
use crate::planner::users::quotas::{self, PRODUCER_BYTE_RATE};
use productionkafka_kafka_client::{QuotaChange, QuotaEntity, QuotaName, QuotaValues};
use std::collections::BTreeMap;

type Quotas = BTreeMap<QuotaEntity, QuotaValues>;

/// The changes after which no user may write faster than the throttle, or than before. Notes in `throttled` what to restore.
pub fn lower(throttled: &mut ThrottledWrites, existing: &Quotas) -> Vec<QuotaChange> {
    let present = rates_of_users(existing);
    throttled.lowered = former_quotas(throttled, &present);
    add_faster_users(throttled, &present);

    throttled
        .users
        .retain(|user| existing.get(&default_client_of(user)).and_then(producer_rate).is_some());
    let mut changes = removals_of_default_clients(throttled);

    // Any quota of the default user hides those that only name a client id.
    let of_client_ids = existing.iter().filter(|(entity, _)| entity.user.is_none());
    let lowest_of_client_ids = of_client_ids.filter_map(|(_, values)| producer_rate(values)).min();

    for former in &throttled.lowered {
        let limit = former.rate.or(lowest_of_client_ids).unwrap_or(u64::MAX);
        let wanted = limit.min(throttled.bytes_per_second.into());
        if present.get(&former.user) != Some(&wanted) {
            throttled.own_values.insert(wanted);
            changes.push(change(entity(&former.user), Some(wanted)));
        }
    }
    changes
}

/// The changes that give each user its former quota back.
pub fn restore(throttled: &ThrottledWrites, existing: &Quotas) -> Vec<QuotaChange> {
    let present = rates_of_users(existing);
    let mut changes = removals_of_default_clients(throttled);

    for former in former_quotas(throttled, &present) {
        if present.get(&former.user).copied() != former.rate {
            changes.push(change(entity(&former.user), former.rate));
        }
    }
    changes
}

/// The saved quotas of the users that still have a value of the operator. What somebody else has set or removed meanwhile
/// is that user's own quota from now on.
fn former_quotas(throttled: &ThrottledWrites, present: &BTreeMap<QuotaUser, u64>) -> Vec<FormerQuota> {
    let is_unchanged = |former: &&FormerQuota| {
        let rate = present.get(&former.user);
        rate.copied() == former.rate || rate.is_some_and(|rate| throttled.own_values.contains(rate))
    };
    throttled.lowered.iter().filter(is_unchanged).cloned().collect()
}

/// The default user comes first, so it's included however many users there are.
fn add_faster_users(throttled: &mut ThrottledWrites, present: &BTreeMap<QuotaUser, u64>) {
    let mut rates = BTreeMap::from([(&QuotaUser::Default, None)]);
    rates.extend(present.iter().map(|(user, rate)| (user, Some(*rate))));

    let mut bytes = 0;
    for former in &throttled.lowered {
        rates.remove(&former.user);
        bytes += former.user.stored_bytes();
    }

    for (user, rate) in rates {
        let is_faster = rate.is_none_or(|rate| rate > u64::from(throttled.bytes_per_second));
        if is_faster && (bytes < MAX_NAME_BYTES || *user == QuotaUser::Default) {
            bytes += user.stored_bytes();
            let user = user.clone();
            throttled.lowered.push(FormerQuota { user, rate });
        }
    }
}

fn rates_of_users(existing: &Quotas) -> BTreeMap<QuotaUser, u64> {
    let of_users = existing.iter().filter(|(entity, _)| entity.client_id.is_none());
    let rates = of_users.filter_map(|(entity, values)| {
        let user = match entity.user.as_ref()? {
            QuotaName::Default => QuotaUser::Default,
            QuotaName::Named(name) => QuotaUser::Named(name.clone()),
        };
        Some((user, producer_rate(values)?))
    });
    rates.collect()
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "Kafka accepts only positive whole numbers"
)]
fn producer_rate(values: &QuotaValues) -> Option<u64> {
    values.get(PRODUCER_BYTE_RATE).map(|rate| *rate as u64)
}

fn removals_of_default_clients(throttled: &ThrottledWrites) -> Vec<QuotaChange> {
    let users = throttled.users.iter();
    users.map(|user| change(default_client_of(user), None)).collect()
}

fn entity(user: &QuotaUser) -> QuotaEntity {
    match user {
        QuotaUser::Default => quotas::default_entity(),
        QuotaUser::Named(name) => quotas::entity(name),
    }
}

fn default_client_of(user: &QuotaUser) -> QuotaEntity {
    QuotaEntity {
        client_id: Some(QuotaName::Default),
        ..entity(user)
    }
}

#[expect(clippy::cast_precision_loss, reason = "each rate is small, or was such a number")]
fn change(entity: QuotaEntity, rate: Option<u64>) -> QuotaChange {
    QuotaChange {
        entity,
        ops: [(PRODUCER_BYTE_RATE.to_owned(), rate.map(|rate| rate as f64))].into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::quotas::{default_entity, entity as named};

    fn quotas(rates: &[(QuotaEntity, u64)]) -> Quotas {
        let mut quotas = Quotas::new();
        let changes = rates.iter().map(|(entity, rate)| change(entity.clone(), Some(*rate)));
        apply(changes.collect(), &mut quotas);
        quotas
    }

    fn apply(changes: Vec<QuotaChange>, quotas: &mut Quotas) {
        for change in changes {
            match change.ops[PRODUCER_BYTE_RATE] {
                Some(rate) => quotas.insert(change.entity, [(PRODUCER_BYTE_RATE.to_owned(), rate)].into()),
                None => quotas.remove(&change.entity),
            };
        }
    }

    fn throttle_to(rate: u32, throttled: &mut ThrottledWrites, quotas: &mut Quotas) {
        throttled.bytes_per_second = rate;
        apply(lower(throttled, quotas), quotas);
        assert_eq!(lower(throttled, quotas), []);
    }

    #[test]
    fn nobody_gets_more_than_before_and_each_quota_is_restored() {
        let client = QuotaEntity {
            user: None,
            client_id: Some(QuotaName::Default),
        };

        for (before, expected) in [
            (vec![], vec![(default_entity(), 1000)]),
            (
                vec![(named("fast"), 5000), (named("slow"), 500)],
                vec![(default_entity(), 1000), (named("fast"), 1000), (named("slow"), 500)],
            ),
            (vec![(default_entity(), 5000)], vec![(default_entity(), 1000)]),
            (vec![(default_entity(), 500)], vec![(default_entity(), 500)]),
            (
                vec![(client.clone(), 500)],
                vec![(client, 500), (default_entity(), 500)],
            ),
        ] {
            let mut present = quotas(&before);
            let mut throttled = ThrottledWrites::default();

            for rate in [1000, 250, 1000] {
                throttle_to(rate, &mut throttled, &mut present);
            }
            assert_eq!(present, quotas(&expected));

            apply(restore(&throttled, &present), &mut present);
            assert_eq!(present, quotas(&before));
        }
    }

    #[test]
    fn a_quota_that_somebody_changes_meanwhile_is_restored_to_its_new_value() {
        let mut present = quotas(&["raised", "lowered", "deleted"].map(|name| (named(name), 5000)));
        let mut throttled = ThrottledWrites::default();
        throttle_to(1000, &mut throttled, &mut present);

        let expected = quotas(&[(named("raised"), 9000), (named("lowered"), 300)]);
        present.remove(&named("deleted"));
        present.extend(expected.clone());
        throttle_to(1000, &mut throttled, &mut present);
        assert_eq!(producer_rate(&present[&named("raised")]), Some(1000));

        apply(restore(&throttled, &present), &mut present);
        assert_eq!(present, expected);
    }

    #[test]
    fn the_quotas_that_version_0_4_0_has_set_are_replaced() {
        let stored = r#"{"bytesPerSecond": 1000, "steppedAt": "2027-01-01T00:00:00Z", "users": [null], "volumes": [],
            "untilPercent": 90, "largestTopics": []}"#;
        let mut throttled: ThrottledWrites = serde_json::from_str(stored).unwrap();
        let mut present = quotas(&[(default_client_of(&QuotaUser::Default), 1000)]);
        assert_eq!(restore(&throttled, &present).len(), 1);

        throttle_to(1000, &mut throttled, &mut present);
        assert_eq!(present, quotas(&[(default_entity(), 1000)]));
        assert!(throttled.users.is_empty());
    }
}
