//! The members and offsets of groups. Each type of group has requests of its own.

use super::coordinators::{Coordinator, ListedGroup, Retries, outcomes_by_name};
use super::lag::{Finding, Gap, GroupLag, PartitionLag};
use crate::client::KafkaClient;
use crate::client::call::Api;
use crate::connection::endpoint::Target;
use crate::errors::{BrokerError, KafkaError};
use crate::log::{CommittedOffset, LogPosition};
use crate::partition::TopicPartition;
use crate::wire::group_deletion::DeleteGroup;
pub use crate::wire::groups::GroupType;
pub use crate::wire::members::Member;
use crate::wire::members::{DescribeClassicGroups, DescribeConsumerGroups, DescribeShareGroups};
use crate::wire::own_codec::share_lags::ReadShareLags;
use crate::wire::own_codec::streams_members::DescribeStreamsGroups;
use crate::wire::share_offsets::{ReadShareOffsets, SetShareOffsets};
use std::collections::{BTreeMap, BTreeSet};

const GROUPS_PER_REQUEST: usize = 20;

/// For a share group, the first offset that it hasn't finished.
pub type GroupOffsets = BTreeMap<TopicPartition, i64>;
type ByGroup<T> = BTreeMap<String, Result<T, KafkaError>>;

#[derive(Clone, Debug)]
pub struct GroupDescription {
    pub name: String,
    pub kind: GroupType,
    pub state: String,
    pub has_members: bool,
    pub members: Result<Vec<Member>, KafkaError>,
    pub offsets: GroupOffsets,
    /// The partitions of a share group for which Kafka reports an error instead of an offset.
    pub unreadable: BTreeSet<TopicPartition>,
    /// The records that a share group hasn't finished, in the partitions for which Kafka knows that.
    unfinished: BTreeMap<TopicPartition, i64>,
}

impl GroupDescription {
    /// During a rebalance, Kafka lists the members without their partitions.
    pub(super) fn is_settled(&self) -> bool {
        self.state == "Stable" && self.members.is_ok()
    }

    /// The offsets in topics that the members no longer subscribe to. If nothing tells what they read, there are none.
    pub fn left_behind(&self) -> GroupOffsets {
        let in_use = self.topics_in_use();
        let is_left = |id: &TopicPartition| !in_use.is_empty() && !in_use.contains(id.topic.as_str());

        let left = self.offsets.iter().filter(|(id, _)| is_left(id));
        left.map(|(id, offset)| (id.clone(), *offset)).collect()
    }

    /// The partitions that a member reads, and those with an offset that isn't left behind. Their logs aren't measured yet.
    pub fn partitions(&self) -> Vec<PartitionLag> {
        let assigned = self.members.iter().flatten().flat_map(|member| &member.partitions);
        let assigned: BTreeSet<&TopicPartition> = assigned.collect();
        let mut ids: BTreeSet<&TopicPartition> = self.offsets.keys().chain(&self.unreadable).collect();
        ids.extend(&assigned);
        let left_behind = self.left_behind();
        ids.retain(|id| !left_behind.contains_key(*id));

        let partition = |id: &TopicPartition| {
            let offset = match self.offsets.get(id) {
                Some(offset) => Finding::Found(*offset),
                None if self.unreadable.contains(id) => Finding::Unknown,
                None => Finding::Absent,
            };
            PartitionLag {
                unfinished: self.unfinished.get(id).copied(),
                is_assigned: assigned.contains(id),
                is_exact: matches!(self.kind, GroupType::Share | GroupType::Streams),
                ..PartitionLag::new(id.clone(), offset)
            }
        };
        ids.into_iter().map(partition).collect()
    }

    /// The lag before its partitions are added. It is unknown if the group consumes, and nothing tells what.
    pub fn initial_lag(&self) -> GroupLag {
        let reads_topics = self.has_members && self.kind != GroupType::Other;

        if reads_topics && !self.is_settled() && self.offsets.is_empty() && self.partitions().is_empty() {
            return GroupLag::unknown(Gap::NoCommit);
        }
        GroupLag::default()
    }
}

impl KafkaClient {
    /// `listed`: groups that this broker coordinates.
    pub async fn describe_groups(&self, broker: i32, listed: Vec<ListedGroup>) -> ByGroup<GroupDescription> {
        let names = |is_chosen: fn(&ListedGroup) -> bool| -> Vec<String> {
            let chosen = listed.iter().filter(|group| is_chosen(group));
            chosen.map(|group| group.name.clone()).collect()
        };

        let classic = names(|group| group.has_members && matches!(group.kind, GroupType::Classic | GroupType::Other));
        let consumer = names(|group| group.has_members && group.kind == GroupType::Consumer);
        let share = names(|group| group.has_members && group.is_share);
        let streams = names(|group| group.has_members && group.kind == GroupType::Streams);
        let sharing = names(|group| group.is_share);
        let committing = names(|group| !group.is_share);

        let mut members = self.for_groups(broker, &classic, DescribeClassicGroups).await;
        members.extend(self.for_groups(broker, &consumer, DescribeConsumerGroups).await);
        members.extend(self.for_groups(broker, &share, DescribeShareGroups).await);
        members.extend(self.for_groups(broker, &streams, DescribeStreamsGroups).await);

        let mut positions = self.positions_at(broker, committing, false).await;
        let mut starts = self.for_groups(broker, &sharing, ReadShareOffsets).await;
        let mut share_lags = self.for_groups(broker, &sharing, ReadShareLags).await;

        let mut describe = |group: ListedGroup| {
            let committed = positions.remove(&group.name).transpose()?.into_iter().flatten();
            let mut offsets: GroupOffsets = committed.map(|(id, position)| (id, position.next.offset)).collect();

            let mut unreadable = BTreeSet::new();
            for (id, start) in starts.remove(&group.name).transpose()?.into_iter().flatten() {
                if let Some(start) = start {
                    offsets.insert(id, start);
                } else {
                    unreadable.insert(id);
                }
            }

            let unfinished = match share_lags.remove(&group.name) {
                None | Some(Err(KafkaError::UnsupportedApi { .. })) => BTreeMap::new(),
                Some(lags) => lags?,
            };
            Ok(GroupDescription {
                members: members.remove(&group.name).unwrap_or(Ok(Vec::new())),
                name: group.name,
                kind: group.kind,
                state: group.state,
                has_members: group.has_members,
                offsets,
                unreadable,
                unfinished,
            })
        };
        listed
            .into_iter()
            .map(|group| (group.name.clone(), describe(group)))
            .collect()
    }

    /// `None` if there is no such group. Waits while its coordinator moves.
    pub async fn describe_group(&self, name: &str) -> Result<Option<GroupDescription>, KafkaError> {
        let mut retries = Retries::new();
        loop {
            match self.describe_at_coordinator(name).await {
                Ok(group) => return Ok(group),
                Err(error) => retries.pause(error).await?,
            }
        }
    }

    async fn describe_at_coordinator(&self, name: &str) -> Result<Option<GroupDescription>, KafkaError> {
        let broker = self.coordinator_of(name).await?;
        let mut listed = self.listed_as(broker, name).await?;
        if listed.is_empty() {
            // A broker lists no group that has left it or hasn't arrived yet, and reports no error. A request for the
            // group's offsets does.
            let mut positions = self.positions_at(broker, vec![name.to_owned()], false).await;
            positions.remove(name).transpose()?;
            listed = self.listed_as(broker, name).await?;
        }

        self.describe_groups(broker, listed).await.remove(name).transpose()
    }

    async fn listed_as(&self, broker: i32, name: &str) -> Result<Vec<ListedGroup>, KafkaError> {
        let mut listed = self.list_groups(broker).await?;
        listed.retain(|group| group.name == name);
        Ok(listed)
    }

    /// Kafka rejects this while the group has members.
    pub async fn set_group_offsets(
        &self,
        group: &str,
        kind: GroupType,
        offsets: GroupOffsets,
    ) -> Result<(), KafkaError> {
        let mut coordinator = Coordinator::of_group(group);
        if kind == GroupType::Share {
            let group = group.to_owned();
            return self
                .coordinated(&mut coordinator, SetShareOffsets { group, offsets })
                .await;
        }

        let committed = |offset| CommittedOffset {
            next: LogPosition::at(offset),
            note: String::new(),
        };
        let positions = offsets.into_iter().map(|(id, offset)| (id, committed(offset)));
        self.set_positions(&mut coordinator, positions.collect()).await
    }

    /// Deletes the group with its offsets. Kafka rejects this while the group has members.
    pub async fn delete_group(&self, group: &str) -> Result<(), KafkaError> {
        self.coordinated(&mut Coordinator::of_group(group), DeleteGroup(group.to_owned()))
            .await
    }

    async fn for_groups<T, A>(&self, broker: i32, groups: &[String], request: fn(Vec<String>) -> A) -> ByGroup<T>
    where
        A: Api<Output = BTreeMap<String, Result<T, BrokerError>>>,
    {
        let mut all = ByGroup::new();
        for names in groups.chunks(GROUPS_PER_REQUEST) {
            let answer = self.caller.call(Target::Node(broker), request(names.to_vec())).await;
            all.extend(outcomes_by_name(names, answer, A::NAME, &format!("broker {broker}")));
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_stable_group_leaves_the_offsets_of_other_topics_behind() {
        let id = |topic: &str| TopicPartition::new(topic, 0);

        for (state, assigned, subscribed, counted) in [
            ("Stable", vec!["v2"], vec![], vec!["v2"]),
            ("Stable", vec![], vec!["v2"], vec!["v2"]),
            ("Stable", vec!["v2"], vec!["v1", "v2"], vec!["v1", "v2"]),
            ("Stable", vec![], vec![], vec!["v1", "v2"]),
            ("Reconciling", vec!["v2"], vec![], vec!["v1", "v2"]),
            ("Empty", vec![], vec![], vec!["v1", "v2"]),
        ] {
            let member = Member {
                id: "m".into(),
                client_id: "app".into(),
                host: "10.0.0.1".into(),
                partitions: assigned.into_iter().map(id).collect(),
                topics: subscribed.into_iter().map(str::to_owned).collect(),
            };
            let group = GroupDescription {
                name: "shop".into(),
                kind: GroupType::Consumer,
                state: state.into(),
                has_members: state != "Empty",
                members: Ok(vec![member]),
                offsets: [(id("v1"), 100), (id("v2"), 5)].into(),
                unreadable: BTreeSet::new(),
                unfinished: BTreeMap::new(),
            };

            let topics: Vec<String> = group.partitions().into_iter().map(|lag| lag.id.topic).collect();
            assert_eq!(topics, counted, "{group:?}");
            assert_eq!(group.left_behind().len(), 2 - counted.len(), "{group:?}");
        }
    }

    #[test]
    fn a_group_without_partitions_has_no_known_lag_only_while_it_rebalances() {
        for (kind, state, total) in [
            (GroupType::Classic, "PreparingRebalance", None),
            (GroupType::Streams, "NotReady", None),
            (GroupType::Consumer, "Stable", Some(0)),
            (GroupType::Other, "PreparingRebalance", Some(0)),
        ] {
            let group = GroupDescription {
                name: "shop".into(),
                kind,
                state: state.into(),
                has_members: true,
                members: Ok(Vec::new()),
                offsets: BTreeMap::new(),
                unreadable: BTreeSet::new(),
                unfinished: BTreeMap::new(),
            };
            assert_eq!(group.initial_lag().total(), total, "{kind} {state}");
        }
    }
}
