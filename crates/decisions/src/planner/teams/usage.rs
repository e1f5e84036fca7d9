//! Divides what the operator has measured among the teams. Figures have two significant digits, so that noise causes no
//! writes to Kubernetes.

use super::ledger::{AmountsByTeam, budget_of};
use super::report::{Denial, Details, GroupUsage, TeamUsage, TopicFigures, TopicUsage, UserUsage};
use super::{is_within, owner_of_topic};
use crate::model::text::first_chars;
use crate::planner::capacity::rates::{PartitionRate, PartitionRates};
use crate::planner::cluster::snapshot::GroupLags;
use crate::planner::cluster::status::lag;
use crate::planner::users::access::decision::Access;
use crate::planner::users::applications::activity::{Activity, RatesByUser};
use crate::planner::users::foreign_access::was_applied;
use crate::planner::users::principals::{mtls_names, name_of};
use jiff::Timestamp;
use kube::ResourceExt as _;
use productionkafka_api::conditions::rfc3339;
use productionkafka_api::{KafkaUser, LaggingGroup, ProductionKafkaStatus, Team, TeamResource, Thresholds};
use productionkafka_kafka_client::PartitionState;
use productionkafka_kafka_client::groups::lag::GroupLag;
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

/// Entries of each list. With the longest names, a report then takes a quarter of what a ConfigMap may have.
const MAX_LISTED: usize = 200;
const MAX_GROUP_CHARS: usize = 249;
/// An idle consumer gets empty responses, which Kafka counts as traffic.
const LEAST_USER_RATE: u64 = 1024;

pub struct UsageInput<'a> {
    pub teams: &'a [Team],
    /// `None` while Kafka can't be observed.
    pub partitions: Option<&'a [PartitionState]>,
    pub rates: &'a PartitionRates,
    /// The cluster's default.
    pub min_in_sync_replicas: usize,
    /// The names of the topics that have a `KafkaTopic`, whose status says what they are missing.
    pub managed_topics: &'a HashSet<String>,
    pub lags: Option<&'a BTreeMap<String, GroupLag>>,
    pub thresholds: &'a Thresholds,
    /// What the cluster's owner is told.
    pub status: Option<&'a ProductionKafkaStatus>,
    pub now: Timestamp,
    /// Those that the cluster allows.
    pub users: &'a [Arc<KafkaUser>],
    pub activity: &'a Activity,
    /// Of topics, and of users.
    pub declared: [&'a AmountsByTeam; 2],
}

/// In the order of `input.teams`.
pub fn of_teams(input: &UsageInput<'_>) -> Vec<(TeamUsage, Details)> {
    let mut topics: HashMap<&str, Vec<TopicUsage>> = HashMap::new();
    let mut without_spare: HashMap<&str, Vec<String>> = HashMap::new();
    for partitions in PartitionState::by_topic(input.partitions.unwrap_or_default()) {
        if let Some(first) = partitions.first()
            && let Some(team) = owner_of_topic(&first.topic, input.teams)
        {
            topics.entry(&team.namespace).or_default().push(TopicUsage {
                name: first.topic.clone(),
                figures: total(partitions.iter().map(|partition| of_partition(partition, input.rates))),
            });

            let has_no_spare = |partition: &PartitionState| partition.replicas.len() <= input.min_in_sync_replicas;
            if partitions.iter().any(has_no_spare) && !input.managed_topics.contains(&first.topic) {
                without_spare
                    .entry(&team.namespace)
                    .or_default()
                    .push(first.topic.clone());
            }
        }
    }

    let mut users: HashMap<&str, Vec<UserUsage>> = HashMap::new();
    for user in input.users.iter().filter(|user| was_applied(user)) {
        if let Some(team) = user.team() {
            users.entry(team).or_default().push(of_user(user, input.activity));
        }
    }

    let of_team = |team: &Team| {
        let topics = topics.remove(team.namespace.as_str()).unwrap_or_default();
        let users = users.remove(team.namespace.as_str()).unwrap_or_default();
        let without_spare = without_spare.remove(team.namespace.as_str()).unwrap_or_default();
        (
            sums(input, team, &topics, &users),
            details(input, team, topics, users, without_spare),
        )
    };
    input.teams.iter().map(of_team).collect()
}

fn of_partition(partition: &PartitionState, rates: &PartitionRates) -> TopicFigures {
    let replicas = partition.replicas.len() as u64;
    let rate = rates.get(&partition.topic, partition.partition);
    TopicFigures {
        partitions: Some(replicas),
        stored_bytes: rate.and_then(|rate| Some(rate.size()?.saturating_mul(replicas))),
        written_bytes_per_second: rate.and_then(PartitionRate::recent_writes),
    }
}

/// A sum is unknown if one of its parts is.
fn total(parts: impl Iterator<Item = TopicFigures> + Clone) -> TopicFigures {
    TopicFigures {
        partitions: sum(parts.clone().map(|part| part.partitions)),
        stored_bytes: sum(parts.clone().map(|part| part.stored_bytes)),
        written_bytes_per_second: sum(parts.map(|part| part.written_bytes_per_second)),
    }
}

fn sum(mut parts: impl Iterator<Item = Option<u64>>) -> Option<u64> {
    parts.try_fold(0, |sum: u64, part| Some(sum.saturating_add(part?)))
}

fn of_user(user: &KafkaUser, activity: &Activity) -> UserUsage {
    let name = name_of(user);
    let rate = |by_user: &RatesByUser| {
        // Later certificates of the user have names that begin with its own.
        let candidates = by_user
            .range(name.clone()..)
            .take_while(|(other, _)| other.starts_with(&name));
        let own = candidates.filter(|(other, _)| **other == name || mtls_names(other, &name));
        let rate = own.fold(0, |sum: u64, (_, rate)| sum.saturating_add(*rate));
        if rate < LEAST_USER_RATE { 0 } else { rounded(rate) }
    };

    let throttled = user.status.iter().flat_map(|status| &status.throttled);
    UserUsage {
        name: user.name_any(),
        written_bytes_per_second: activity.produced.as_ref().map(rate),
        read_bytes_per_second: activity.consumed.as_ref().map(rate),
        throttled: throttled.map(|entry| entry.quota).collect(),
    }
}

fn sums(input: &UsageInput<'_>, team: &Team, topics: &[TopicUsage], users: &[UserUsage]) -> TeamUsage {
    let of_topics = input
        .partitions
        .map(|_| total(topics.iter().map(|topic| topic.figures)));
    let declared = input.declared.iter().filter_map(|by_team| by_team.get(&team.namespace));

    TeamUsage {
        team: team.namespace.clone(),
        budget: budget_of(team),
        declared: declared.flatten().map(|(item, amount)| (*item, *amount)).collect(),
        topics: with_rounded_bytes(of_topics.unwrap_or_default()),
        read_bytes_per_second: sum(users.iter().map(|user| user.read_bytes_per_second)).map(rounded),
        throttled_users: users.iter().filter(|user| !user.throttled.is_empty()).count(),
    }
}

fn details(
    input: &UsageInput<'_>,
    team: &Team,
    mut topics: Vec<TopicUsage>,
    mut users: Vec<UserUsage>,
    mut without_spare_replica: Vec<String>,
) -> Details {
    for topic in &mut topics {
        topic.figures = with_rounded_bytes(topic.figures);
    }
    topics.sort_by_cached_key(|topic| (Reverse(topic.figures.stored_bytes), topic.name.clone()));

    let traffic = |user: &UserUsage| user.written_bytes_per_second.max(user.read_bytes_per_second);
    users.sort_by_cached_key(|user| (Reverse(traffic(user)), user.name.clone()));

    without_spare_replica.sort_unstable();
    without_spare_replica.truncate(MAX_LISTED);

    let mut groups = input.lags.map(|lags| groups_of(team, lags));
    let unlisted = shorten(&mut topics) + shorten(&mut users) + groups.as_mut().map_or(0, shorten);

    let loss = input.status.and_then(|status| status.data_loss.as_ref());
    let losses = loss.into_iter().flat_map(|loss| &loss.entries);
    let own_losses = losses.filter(|entry| is_within(&entry.topic, &team.topic_prefixes));

    let denials = input.activity.denials.get(&team.namespace).into_iter().flatten();
    let failed_logins = input.activity.failed_logins.get(&team.namespace).into_iter().flatten();
    Details {
        failed_logins: failed_logins.take(MAX_LISTED).cloned().collect(),
        topics,
        users,
        groups,
        lagging_groups: Some(lagging_groups(input, team)),
        lag_unknown: lag_unknown(input, team),
        data_losses: own_losses.cloned().collect(),
        has_more_losses: loss.is_some_and(|loss| loss.has_more),
        denials: denials.map(denial).collect(),
        without_spare_replica,
        unlisted,
    }
}

fn own_lags<'a>(team: &Team, lags: &'a BTreeMap<String, GroupLag>) -> impl Iterator<Item = (&'a String, &'a GroupLag)> {
    lags.iter().filter(|(name, _)| is_within(name, &team.group_prefixes))
}

/// A group that the cluster's status lists has the same times here, and stays while the lag can't be read.
fn lagging_groups(input: &UsageInput<'_>, team: &Team) -> Vec<LaggingGroup> {
    let in_status = input.status.into_iter().flat_map(|status| &status.lagging_groups);
    let own_in_status = in_status.filter(|listed| is_within(&listed.group, &team.group_prefixes));
    let previous: Vec<LaggingGroup> = own_in_status.cloned().collect();

    let own = input.lags.map(|lags| GroupLags {
        groups: own_lags(team, lags).map(|(name, lag)| (name.clone(), *lag)).collect(),
        problem: None,
    });
    lag::lagging(own.as_ref(), input.thresholds, &previous, input.now)
}

/// The reason in the cluster's status may name the group of another team.
fn lag_unknown(input: &UsageInput<'_>, team: &Team) -> Option<String> {
    let Some(lags) = input.lags else {
        return Some("the operator can't read the lag at the moment".to_owned());
    };
    own_lags(team, lags).find_map(|(name, of_group)| Some(lag::gap_message(name, of_group.gap?)))
}

fn groups_of(team: &Team, lags: &BTreeMap<String, GroupLag>) -> Vec<GroupUsage> {
    let mut groups: Vec<GroupUsage> = own_lags(team, lags)
        .map(|(name, lag)| GroupUsage {
            name: first_chars(name, MAX_GROUP_CHARS),
            lag: lag.total().map(|records| rounded(records.unsigned_abs())),
            oldest_unread_at: lag.oldest.map(rfc3339),
            deleted_unread: lag.deleted.unsigned_abs(),
        })
        .collect();

    groups.sort_by_key(|group| group.lag.map(Reverse));
    groups
}

fn denial(access: &Access) -> Denial {
    Denial {
        user: access.principal.trim_start_matches("User:").to_owned(),
        operation: format!("{:?}", access.operation),
        resource_type: format!("{:?}", access.resource_type),
        name: access.name.clone(),
    }
}

/// Returns how many entries it has dropped.
fn shorten<T>(entries: &mut Vec<T>) -> usize {
    let dropped = entries.len().saturating_sub(MAX_LISTED);
    entries.truncate(MAX_LISTED);
    dropped
}

fn with_rounded_bytes(figures: TopicFigures) -> TopicFigures {
    TopicFigures {
        stored_bytes: figures.stored_bytes.map(rounded),
        written_bytes_per_second: figures.written_bytes_per_second.map(rounded),
        ..figures
    }
}

/// To two significant digits.
fn rounded(number: u64) -> u64 {
    let step = 10_u64.pow(number.checked_ilog10().unwrap_or(0).saturating_sub(1));
    number.saturating_add(step / 2) / step * step
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_figure_keeps_two_digits() {
        for (number, expected) in [
            (0, 0),
            (7, 7),
            (99, 99),
            (104, 100),
            (1_250, 1_300),
            (999_999, 1_000_000),
        ] {
            assert_eq!(rounded(number), expected);
        }
    }
}
