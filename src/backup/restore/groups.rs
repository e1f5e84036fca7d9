//! The positions of consumer groups in the restored partitions.

use crate::backup::checkpoint::GroupPosition;
use crate::backup::clients::Clients;
use crate::backup::error::Obstacles;
use crate::backup::plan::Plan;
use crate::kafka::coordinators::Coordinator;
use crate::kafka::{CommittedOffset, ErrorCode, LogPosition, Positions, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};

/// By their names in this cluster.
#[derive(Default)]
pub struct Groups(BTreeMap<String, Positions>);

fn saved<'a>(plan: &'a Plan, id: &TopicPartition) -> impl Iterator<Item = (&'a String, &'a GroupPosition)> {
    let groups = plan.topics.get(&id.topic).into_iter().flat_map(|topic| &topic.groups);
    groups.filter_map(|(group, positions)| Some((group, positions.get(&id.partition)?)))
}

/// The offsets at which groups stood in a partition.
pub fn offsets(plan: &Plan, id: &TopicPartition) -> BTreeSet<i64> {
    saved(plan, id).map(|(_, position)| position.offset).collect()
}

impl Groups {
    /// `translated`: the new offset for each of [`offsets`]. Without one, a group is at the beginning.
    pub fn add(&mut self, plan: &Plan, prefix: &str, id: &TopicPartition, translated: &BTreeMap<i64, i64>) {
        for (group, position) in saved(plan, id) {
            let next = LogPosition::at(translated.get(&position.offset).copied().unwrap_or(0));
            let target = TopicPartition::new(format!("{prefix}{}", id.topic), id.partition);
            self.0.entry(format!("{prefix}{group}")).or_default().insert(
                target,
                CommittedOffset {
                    next,
                    note: position.metadata.clone(),
                },
            );
        }
    }
}

/// `has_records`: a group that has moved on from the beginning has read restored records, and stays where it is.
pub async fn set(clients: &Clients, groups: Groups, has_records: bool) -> Result<(), Obstacles> {
    let mut obstacles = Vec::new();
    for (group, mut positions) in groups.0 {
        let current = clients.admin.positions(&group, None).await?;
        positions.retain(|id, _| !has_records || current.get(id).is_none_or(|position| position.next.offset <= 0));
        match clients
            .admin
            .set_positions(&mut Coordinator::of_group(&group), positions)
            .await
        {
            Err(error) if error.code() == Some(ErrorCode::UNKNOWN_MEMBER_ID) => obstacles.push(format!(
                "group {group} has members: stop them until the restore has succeeded"
            )),
            Err(error) => obstacles.push(format!(
                "Kafka doesn't store the positions of group {group}: {}",
                error.explain()
            )),
            Ok(()) => {}
        }
    }
    Obstacles::unless_empty(obstacles)
}
