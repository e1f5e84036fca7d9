//! Adds up what a team has, and decides whether it may have more.

use crate::model::quantities;
use crate::planner::capacity::units::{Bytes, Rate};
use productionkafka_api::{Quantity, Team};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A field of a budget.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "camelCase")]
#[strum(serialize_all = "camelCase")]
pub enum Item {
    Partitions,
    RetainedBytes,
    ProducerByteRate,
    ConsumerByteRate,
}

impl Item {
    /// An amount with its unit.
    pub fn text(self, amount: u64) -> String {
        match self {
            Self::Partitions => amount.to_string(),
            Self::RetainedBytes => Bytes(amount).to_string(),
            Self::ProducerByteRate | Self::ConsumerByteRate => Rate(amount).to_string(),
        }
    }
}

/// An item that is missing has no limit.
pub type Amounts = BTreeMap<Item, u64>;

/// The amounts of each team, by its namespace.
pub type AmountsByTeam = BTreeMap<String, Amounts>;

/// Leaves out those that have no limit.
pub fn amounts<const N: usize>(all: [(Item, Option<u64>); N]) -> Amounts {
    let limited = all.into_iter().filter_map(|(item, amount)| Some((item, amount?)));
    limited.collect()
}

pub fn budget_of(team: &Team) -> Amounts {
    let Some(budget) = &team.budget else {
        return Amounts::new();
    };

    let bytes = |limit: &Option<Quantity>| limit.as_ref().and_then(quantities::bytes);
    let partitions = budget.partitions.and_then(|count| u64::try_from(count).ok());
    amounts([
        (Item::Partitions, partitions),
        (Item::RetainedBytes, bytes(&budget.retained_bytes)),
        (Item::ProducerByteRate, bytes(&budget.producer_byte_rate)),
        (Item::ConsumerByteRate, bytes(&budget.consumer_byte_rate)),
    ])
}

/// Why a resource doesn't fit into the budget.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Excess {
    Unlimited(Item),
    TooMuch {
        item: Item,
        more: u64,
        used: u64,
        limit: u64,
    },
}

/// The items of a budget that one kind of resource takes.
pub struct Ledger {
    limits: Amounts,
    used: Amounts,
}

impl Ledger {
    /// `None` if the team's budget limits none of the items.
    pub fn of(team: &Team, items: [Item; 2]) -> Option<Self> {
        let mut limits = budget_of(team);
        limits.retain(|item, _| items.contains(item));

        let used = limits.keys().map(|item| (*item, 0)).collect();
        (!limits.is_empty()).then_some(Self { limits, used })
    }

    /// Counts what Kafka has already, also beyond the budget. What has no limit is older than the budget, and can't be
    /// counted.
    pub fn hold(&mut self, held: &Amounts) {
        for (item, used) in &mut self.used {
            *used = used.saturating_add(held.get(item).copied().unwrap_or(0));
        }
    }

    /// Counts what a resource wants beyond what it holds, if all of that fits. What it gives up only counts once Kafka has
    /// that change.
    pub fn claim(&mut self, held: &Amounts, wanted: &Amounts) -> Result<(), Excess> {
        let mut growth = Amounts::new();
        for ((&item, &limit), &used) in self.limits.iter().zip(self.used.values()) {
            let wanted = wanted.get(&item).ok_or(Excess::Unlimited(item))?;
            let more = wanted.saturating_sub(held.get(&item).copied().unwrap_or(0));
            if more > limit.saturating_sub(used) {
                return Err(Excess::TooMuch {
                    item,
                    more,
                    used,
                    limit,
                });
            }
            growth.insert(item, more);
        }

        self.hold(&growth);
        Ok(())
    }

    pub fn into_used(self) -> Amounts {
        self.used
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_api::Budget;

    fn partitions(count: u64) -> Amounts {
        [(Item::Partitions, count)].into()
    }

    #[test]
    fn only_growth_needs_room() {
        let team = Team {
            budget: Some(Budget {
                partitions: Some(10),
                ..Budget::default()
            }),
            ..Team::default()
        };
        assert!(Ledger::of(&team, [Item::ProducerByteRate, Item::ConsumerByteRate]).is_none());

        // What the team holds, what the resource holds and wants, and what is used afterwards if it fits.
        for (of_team, held, wanted, expected) in [
            (0, 0, 10, Some(10)),
            (0, 0, 11, None),
            (9, 3, 4, Some(10)),
            (9, 3, 5, None),
            (50, 30, 30, Some(50)),
            (50, 30, 20, Some(50)),
            (50, 30, 31, None),
        ] {
            let mut ledger = Ledger::of(&team, [Item::Partitions, Item::RetainedBytes]).unwrap();
            ledger.hold(&partitions(of_team));

            let fits = ledger.claim(&partitions(held), &partitions(wanted)).is_ok();
            assert_eq!(fits, expected.is_some(), "{of_team} {held} {wanted}");
            assert_eq!(ledger.into_used(), partitions(expected.unwrap_or(of_team)));
        }
    }
}
