//! The quotas that throttle producers.
//!
//! They are set for the default client id of a user. That level wins over the user's own quota, which belongs to its
//! `KafkaUser` and stays untouched (`ClientQuotaManager`). Users without a quota share the level of the default user.

use super::limits::MAX_NAME_BYTES;
use crate::kafka::{QuotaChange, QuotaEntity, QuotaName, QuotaValues};
use crate::model::throttled_writes::{QuotaUser, ThrottledWrites};
use std::collections::BTreeMap;

const KEY: &str = "producer_byte_rate";

type Quotas = BTreeMap<QuotaEntity, QuotaValues>;

/// Also adds the users that get a quota to `throttled`.
pub fn changes(throttled: &mut ThrottledWrites, existing: &Quotas) -> Vec<QuotaChange> {
    let wanted = wanted(f64::from(throttled.bytes_per_second), existing);
    let present = |user: &QuotaUser| existing.get(&entity(user))?.get(KEY).copied();

    // A quota that somebody else has set at this level is neither changed nor removed.
    let mut bytes: usize = throttled.users.iter().map(QuotaUser::stored_bytes).sum();
    for user in wanted.keys().filter(|user| present(user).is_none()) {
        if bytes < MAX_NAME_BYTES && throttled.users.insert(user.clone()) {
            bytes += user.stored_bytes();
        }
    }

    let differing = throttled
        .users
        .iter()
        .filter(|user| wanted.get(user).copied() != present(user));
    differing.map(|user| change(user, wanted.get(user).copied())).collect()
}

pub fn removals(throttled: &ThrottledWrites) -> Vec<QuotaChange> {
    throttled.users.iter().map(|user| change(user, None)).collect()
}

/// No client gets more than it has now.
fn wanted(rate: f64, existing: &Quotas) -> BTreeMap<QuotaUser, f64> {
    let mut of_users = BTreeMap::new();
    let mut default_rate = rate;

    for (entity, values) in existing {
        let Some(own) = values.get(KEY).copied() else { continue };
        match (&entity.user, &entity.client_id) {
            (Some(QuotaName::Named(name)), None) => {
                of_users.insert(QuotaUser::Named(name.clone()), own);
            }
            (Some(QuotaName::Default), None) => {
                of_users.insert(QuotaUser::Default, own);
            }
            // Any quota of the default user hides those that only name a client id.
            (None, _) => default_rate = default_rate.min(own),
            (Some(_), Some(_)) => {}
        }
    }

    let faster = of_users.iter().filter(|(_, own)| **own > rate);
    let mut wanted: BTreeMap<QuotaUser, f64> = faster.map(|(user, _)| (user.clone(), rate)).collect();
    if !of_users.contains_key(&QuotaUser::Default) {
        wanted.insert(QuotaUser::Default, default_rate);
    }
    wanted
}

fn entity(user: &QuotaUser) -> QuotaEntity {
    let user = match user {
        QuotaUser::Default => QuotaName::Default,
        QuotaUser::Named(name) => QuotaName::Named(name.clone()),
    };
    QuotaEntity {
        user: Some(user),
        client_id: Some(QuotaName::Default),
    }
}

fn change(user: &QuotaUser, rate: Option<f64>) -> QuotaChange {
    QuotaChange {
        entity: entity(user),
        ops: [(KEY.to_owned(), rate)].into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::quotas;

    #[test]
    fn nobody_gets_more_than_before_and_quotas_of_others_stay() {
        let billing = QuotaUser::Named("billing".into());
        let default = |rate| change(&QuotaUser::Default, Some(rate));
        let client = QuotaEntity {
            user: None,
            client_id: Some(QuotaName::Default),
        };

        for (existing, expected) in [
            (vec![], vec![default(1000.0)]),
            (
                vec![(quotas::entity("billing"), 5000.0)],
                vec![default(1000.0), change(&billing, Some(1000.0))],
            ),
            (vec![(quotas::entity("billing"), 500.0)], vec![default(1000.0)]),
            (
                vec![(quotas::entity("billing"), 5000.0), (entity(&billing), 3000.0)],
                vec![default(1000.0)],
            ),
            (vec![(quotas::default_entity(), 5000.0)], vec![default(1000.0)]),
            (vec![(quotas::default_entity(), 500.0)], vec![]),
            (vec![(client, 500.0)], vec![default(500.0)]),
        ] {
            let existing = existing
                .into_iter()
                .map(|(entity, rate)| (entity, [(KEY.to_owned(), rate)].into()));
            let mut throttled = ThrottledWrites {
                bytes_per_second: 1000,
                ..ThrottledWrites::default()
            };

            assert_eq!(changes(&mut throttled, &existing.collect()), expected);
            assert_eq!(removals(&throttled).len(), expected.len());
        }
    }
}
