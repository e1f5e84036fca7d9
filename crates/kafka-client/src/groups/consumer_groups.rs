//! The lag of all groups of a cluster, for the operator. A group that has read everything costs no more than the requests
//! for its offsets and members, and the memory doesn't grow with the number of offsets.

use super::group_descriptions::GroupDescription;
use super::lag::{Gap, GroupLag, PartitionLag, PartitionsByGroup, ranks};
use super::lag_query::{LagQuery, LagReading};
use crate::client::KafkaClient;
use crate::errors::KafkaError;
use crate::partition::LogEnds;
use crate::topics::internal_topics::OPERATOR_PREFIX;
use crate::wire::groups::ListedGroup;
use futures::future::join_all;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::time::Duration;

/// Groups of one coordinator whose offsets are in memory together.
const GROUPS_PER_BATCH: usize = 20;
/// Partitions of all groups whose age is measured. Each group gets an equal share, and the others only count as records.
const MAX_MEASURED_PARTITIONS: usize = 20_000;
/// For the list of a coordinator's groups, and again for all their offsets.
const TIMEOUT: Duration = Duration::from_secs(10);

/// A group before its measurement.
struct CountedGroup {
    name: String,
    /// Of the partitions that aren't measured.
    lag: GroupLag,
    behind: Vec<PartitionLag>,
}

impl KafkaClient {
    pub(crate) async fn read_lags(&self, query: LagQuery) -> Result<LagReading, KafkaError> {
        let mut failures = BTreeMap::new();

        let mut requests = Vec::new();
        for broker in &query.coordinators {
            requests.push(in_time(*broker, "ListGroups", self.list_groups(*broker)));
        }
        let mut lists = successful(join_all(requests).await, &mut failures);

        // Mirrors and restores keep their positions in groups, which stay for days after their resource is deleted.
        for listed in lists.values_mut() {
            listed.retain(|group| !group.name.starts_with(OPERATOR_PREFIX));
        }

        let share = MAX_MEASURED_PARTITIONS / lists.values().map(Vec::len).sum::<usize>().max(1);
        let mut requests = Vec::new();
        for (broker, listed) in lists {
            let counted = self.count_lags(broker, listed, &query.ends, share);
            requests.push(in_time(broker, "OffsetFetch", counted));
        }
        let counted = successful(join_all(requests).await, &mut failures);
        drop(query.ends);

        let mut groups: BTreeMap<String, GroupLag> = BTreeMap::new();
        let mut behind = PartitionsByGroup::new();
        for group in counted.into_values().flatten() {
            groups.insert(group.name.clone(), group.lag);
            behind.insert(group.name, group.behind);
        }

        let mut memory = self.measure_lags(&mut behind, &query.memory).await?;
        for (name, lag) in &mut groups {
            *lag = lag.with(behind.get(name).into_iter().flatten(), memory.read_at);
            if !lag.lacks_age {
                memory.groups.insert(name.clone());
            }
        }

        Ok(LagReading {
            at: memory.read_at,
            groups,
            failures,
            memory,
        })
    }

    async fn count_lags(
        &self,
        broker: i32,
        mut listed: Vec<ListedGroup>,
        ends: &LogEnds,
        share: usize,
    ) -> Result<Vec<CountedGroup>, KafkaError> {
        let mut counted = Vec::new();
        while !listed.is_empty() {
            let batch = listed.split_off(listed.len().saturating_sub(GROUPS_PER_BATCH));

            for (name, described) in self.describe_groups(broker, batch).await {
                match described {
                    Ok(group) => counted.extend(count(&group, ends, share)),
                    Err(_) => counted.push(CountedGroup {
                        name,
                        lag: GroupLag::unknown(Gap::Unreadable),
                        behind: Vec::new(),
                    }),
                }
            }
        }
        Ok(counted)
    }
}

/// Keeps at most `share` of the partitions that the group is behind in. `None` for a group that reads no topics.
fn count(group: &GroupDescription, ends: &LogEnds, share: usize) -> Option<CountedGroup> {
    let mut partitions = group.partitions();
    let lag = group.initial_lag();
    if partitions.is_empty() && lag.gap.is_none() {
        return None;
    }

    for partition in &mut partitions {
        partition.end = ends.get(&partition.id).map(|end| end.offset);
    }
    partitions.retain(|partition| partition.records() != Ok(0));

    let mut ranked: Vec<(usize, PartitionLag)> = ranks(&partitions).into_iter().zip(partitions).collect();
    ranked.sort_by_key(|(rank, _)| *rank);
    let mut behind: Vec<PartitionLag> = ranked.into_iter().map(|(_, partition)| partition).collect();
    let only_counted = behind.split_off(share.min(behind.len()));
    behind.shrink_to_fit();

    Some(CountedGroup {
        name: group.name.clone(),
        lag: lag.with(&only_counted, Timestamp::now()),
        behind,
    })
}

async fn in_time<T>(
    broker: i32,
    api: &'static str,
    request: impl Future<Output = Result<T, KafkaError>>,
) -> (i32, Result<T, KafkaError>) {
    let answer = tokio::time::timeout(TIMEOUT, request).await;
    let timeout = KafkaError::Timeout {
        api,
        after: TIMEOUT,
        last: None,
    };
    (broker, answer.unwrap_or(Err(timeout)))
}

fn successful<T>(
    answers: Vec<(i32, Result<T, KafkaError>)>,
    failures: &mut BTreeMap<i32, KafkaError>,
) -> BTreeMap<i32, T> {
    let mut values = BTreeMap::new();
    for (broker, answer) in answers {
        match answer {
            Ok(value) => drop(values.insert(broker, value)),
            Err(error) => drop(failures.insert(broker, error)),
        }
    }
    values
}
