//! Rejects the topics and users that would exceed their team's budget. The operator, `validate` and `plan` differ only in
//! what they know of Kafka.
//!
//! What Kafka has counts first, so no edit takes anything from another resource. The rest goes to the oldest resources.

use super::ledger::{Amounts, AmountsByTeam, Excess, Item, Ledger, amounts};
use super::{capped_quotas, owner_of_topic, rejection_for};
use crate::model::Cluster;
use crate::planner::ready_state::ReadyState;
use crate::planner::reasons::CommonReason;
use crate::planner::topics::{self, ExistingTopic};
use crate::planner::users::foreign_access::was_applied;
use productionkafka_api::{KafkaTopic, KafkaUser, Quotas, TeamResource};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

#[derive(Default)]
pub struct Verdict {
    /// By the full name of the resource.
    pub rejections: HashMap<String, ReadyState>,
    /// Of the teams that have a budget for this kind.
    pub used: AmountsByTeam,
}

/// The part of a topic that counts for a budget.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TopicExtent {
    partitions: i32,
    factor: i32,
    /// `None` if it has no limit, or isn't known.
    bytes_of_replica: Option<u64>,
}

/// The topics that Kafka has, by name.
pub type TopicExtents = HashMap<String, TopicExtent>;

impl TopicExtent {
    pub fn of_existing(found: &ExistingTopic, cluster: &Cluster) -> Self {
        Self {
            partitions: found.partitions,
            factor: found.replicas.1,
            bytes_of_replica: found.config.as_ref().and_then(|config| largest_size(config, cluster)),
        }
    }

    /// What a topic has according to its resource. `None` if that was never applied.
    fn of_status(topic: &KafkaTopic, cluster: &Cluster) -> Option<Self> {
        let status = topic.status.as_ref().filter(|_| topics::was_applied(topic))?;
        Some(Self {
            partitions: status.partitions?,
            factor: status.replication_factor?,
            bytes_of_replica: largest_size(&topic.spec.config, cluster),
        })
    }

    /// An existing topic keeps what the spec leaves out, and never loses a partition.
    pub fn wanted(topic: &KafkaTopic, cluster: &Cluster, present: Option<&Self>) -> Self {
        let spec = &topic.spec;
        let partitions = spec.partitions.max(present.map(|present| present.partitions));
        let factor = spec.replication_factor.or(present.map(|present| present.factor));
        Self {
            partitions: partitions.unwrap_or_else(|| topics::default_partitions(cluster)),
            factor: factor.unwrap_or(cluster.replication_factor),
            bytes_of_replica: largest_size(&spec.config, cluster),
        }
    }

    #[must_use]
    pub fn at_least(self, other: Self) -> Self {
        Self {
            partitions: self.partitions.max(other.partitions),
            factor: self.factor.max(other.factor),
            bytes_of_replica: self.bytes_of_replica.max(other.bytes_of_replica),
        }
    }

    fn amounts(&self) -> Amounts {
        let replicas = u64::from(self.partitions.unsigned_abs()) * u64::from(self.factor.unsigned_abs());
        let bytes = self.bytes_of_replica.map(|bytes| bytes.saturating_mul(replicas));
        amounts([(Item::Partitions, Some(replicas)), (Item::RetainedBytes, bytes)])
    }
}

/// For a caller that doesn't ask Kafka.
pub fn extents_in_statuses<'a>(resources: impl Iterator<Item = &'a KafkaTopic>, cluster: &Cluster) -> TopicExtents {
    let extent = |topic| Some((topics::name_of(topic), TopicExtent::of_status(topic, cluster)?));
    resources.filter_map(extent).collect()
}

/// Kafka deletes a segment only if `retention.bytes` remain without it, so a replica grows by a segment beyond that.
fn largest_size(config: &BTreeMap<String, String>, cluster: &Cluster) -> Option<u64> {
    let retention = config
        .get("retention.bytes")
        .or(cluster.config.get("log.retention.bytes"));
    let retention: u64 = retention?.trim().parse().ok()?;
    Some(retention.saturating_add(topics::segment_bytes(config, cluster)?))
}

/// `claimants`: the resources that manage a topic. A topic counts for its team also without a resource, or the team could
/// free its budget by deleting those.
pub fn of_topics(cluster: &Cluster, claimants: &[Arc<KafkaTopic>], existing: &TopicExtents) -> Verdict {
    let mut ledgers = Ledgers::of(cluster, [Item::Partitions, Item::RetainedBytes]);
    if ledgers.0.is_empty() {
        return Verdict::default();
    }

    for (name, extent) in existing {
        let team = owner_of_topic(name, &cluster.teams);
        ledgers.hold(team.map(|team| team.namespace.as_str()), &extent.amounts());
    }

    ledgers.judge(claimants, |topic| {
        let present = existing.get(&topics::name_of(topic));
        let is_never_created = present.is_none() && topics::creation_rejection(topic, cluster).is_some();
        (!is_never_created).then(|| Claim {
            held: present.map_or_default(TopicExtent::amounts),
            wanted: TopicExtent::wanted(topic, cluster, present).amounts(),
        })
    })
}

/// The byte rates of a user with these quotas of its own.
pub fn rates(own: Option<&Quotas>, cluster: &Cluster) -> Amounts {
    let rate = |field: fn(&Quotas) -> Option<i64>| {
        let default = cluster.default_user_quotas.as_ref().and_then(field);
        own.and_then(field).or(default).map(i64::unsigned_abs)
    };
    amounts([
        (Item::ProducerByteRate, rate(|quotas| quotas.producer_byte_rate)),
        (Item::ConsumerByteRate, rate(|quotas| quotas.consumer_byte_rate)),
    ])
}

/// The byte rates that the spec of a user asks for.
pub fn wanted_rates(user: &KafkaUser, cluster: &Cluster) -> Amounts {
    let own = capped_quotas(user, cluster.default_user_quotas.as_ref());
    rates(own.as_ref(), cluster)
}

/// What a user has in Kafka, for a caller that doesn't ask Kafka.
pub fn applied_rates(user: &KafkaUser, cluster: &Cluster) -> Amounts {
    if was_applied(user) {
        wanted_rates(user, cluster)
    } else {
        Amounts::new()
    }
}

/// `held`: the rates that a user has in Kafka, which are empty for a new one.
pub fn of_users(cluster: &Cluster, users: &[Arc<KafkaUser>], held: impl Fn(&KafkaUser) -> Amounts) -> Verdict {
    let mut ledgers = Ledgers::of(cluster, [Item::ProducerByteRate, Item::ConsumerByteRate]);
    if ledgers.0.is_empty() {
        return Verdict::default();
    }

    for user in users {
        ledgers.hold(user.team(), &held(user));
    }
    ledgers.judge(users, |user| {
        Some(Claim {
            held: held(user),
            wanted: wanted_rates(user, cluster),
        })
    })
}

struct Claim {
    held: Amounts,
    wanted: Amounts,
}

/// By the namespace of the team.
struct Ledgers<'a>(BTreeMap<&'a str, Ledger>);

impl<'a> Ledgers<'a> {
    fn of(cluster: &'a Cluster, items: [Item; 2]) -> Self {
        let teams = cluster.teams.iter();
        let ledgers = teams.filter_map(|team| Some((team.namespace.as_str(), Ledger::of(team, items)?)));
        Self(ledgers.collect())
    }

    fn hold(&mut self, team: Option<&str>, held: &Amounts) {
        if let Some(ledger) = team.and_then(|team| self.0.get_mut(team)) {
            ledger.hold(held);
        }
    }

    fn judge<K: TeamResource>(mut self, resources: &[Arc<K>], claim_of: impl Fn(&K) -> Option<Claim>) -> Verdict {
        let mut oldest_first: Vec<&K> = resources.iter().map(Arc::as_ref).collect();
        oldest_first.sort_by_cached_key(|resource| (resource.creation_timestamp(), resource.name_any()));

        let mut rejections = HashMap::new();
        for resource in oldest_first {
            if let Some(team) = resource.team()
                && let Some(ledger) = self.0.get_mut(team)
                && let Some(claim) = claim_of(resource)
                && let Err(excess) = ledger.claim(&claim.held, &claim.wanted)
            {
                rejections.insert(resource.full_name(), rejection(resource, team, excess));
            }
        }

        let used = self.0.into_iter();
        Verdict {
            rejections,
            used: used
                .map(|(team, ledger)| (team.to_owned(), ledger.into_used()))
                .collect(),
        }
    }
}

fn rejection(resource: &impl TeamResource, team: &str, excess: Excess) -> ReadyState {
    let (Excess::Unlimited(item) | Excess::TooMuch { item, .. }) = excess;
    let (field, counted) = match item {
        Item::Partitions => ("spec.partitions", ", counting each replica"),
        Item::RetainedBytes => (
            "spec.config[retention.bytes]",
            ", counting segment.bytes and each replica",
        ),
        Item::ProducerByteRate => ("spec.quotas.producerByteRate", ""),
        Item::ConsumerByteRate => ("spec.quotas.consumerByteRate", ""),
    };

    let problem = match excess {
        Excess::Unlimited(_) => format!("needs a limit, because team {team} has a budget for {item}"),
        Excess::TooMuch { more, used, limit, .. } => format!(
            "needs {} more of the budget for {item}{counted}, but team {team} uses {} of {}, which leaves {}",
            item.text(more),
            item.text(used),
            item.text(limit),
            item.text(limit.saturating_sub(used))
        ),
    };
    rejection_for(CommonReason::OverBudget, resource, Some(field), &problem)
}
