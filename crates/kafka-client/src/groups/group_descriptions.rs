//! The members and offsets of groups. Each type of group has requests of its own.

use super::coordinators::{Coordinator, ListedGroup, outcomes_by_name};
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
use crate::wire::share_lags::{ReadShareLags, ShareLags};
use crate::wire::share_offsets::{ReadShareOffsets, SetShareOffsets};
use std::collections::BTreeMap;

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
    /// `None` for a group of Kafka Streams' own protocol, which the codec doesn't know.
    pub members: Option<Vec<Member>>,
    pub offsets: GroupOffsets,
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
        let mut members = self.for_groups(broker, &classic, DescribeClassicGroups).await;
        members.extend(self.for_groups(broker, &consumer, DescribeConsumerGroups).await);
        members.extend(self.for_groups(broker, &share, DescribeShareGroups).await);

        let mut offsets = self
            .for_groups(broker, &names(|group| group.is_share), ReadShareOffsets)
            .await;
        for (name, positions) in self.positions_at(broker, names(|group| !group.is_share), false).await {
            let committed = positions.map(|all| {
                all.into_iter()
                    .map(|(id, position)| (id, position.next.offset))
                    .collect()
            });
            offsets.insert(name, committed);
        }

        let mut describe = |group: ListedGroup| {
            let members = members.remove(&group.name).transpose()?;
            Ok(GroupDescription {
                members: members.or_else(|| (!group.has_members).then(Vec::new)),
                offsets: offsets.remove(&group.name).transpose()?.unwrap_or_default(),
                name: group.name,
                kind: group.kind,
                state: group.state,
                has_members: group.has_members,
            })
        };
        listed
            .into_iter()
            .map(|group| (group.name.clone(), describe(group)))
            .collect()
    }

    /// `None` if there is no such group.
    pub async fn describe_group(&self, name: &str) -> Result<Option<GroupDescription>, KafkaError> {
        let broker = self.coordinator_of(name).await?;
        let mut listed = self.list_groups(broker).await?;
        listed.retain(|group| group.name == name);

        self.describe_groups(broker, listed).await.remove(name).transpose()
    }

    /// The records that a share group hasn't finished, in the partitions for which Kafka knows that.
    pub async fn share_lags(&self, group: &str) -> Result<ShareLags, KafkaError> {
        let broker = self.coordinator_of(group).await?;
        let mut lags = self.for_groups(broker, &[group.to_owned()], ReadShareLags).await;
        Ok(lags.remove(group).transpose()?.unwrap_or_default())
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
