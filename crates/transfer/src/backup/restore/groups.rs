//! Restores the committed offsets of consumer groups.

use crate::backup::checkpoint::GroupPosition;
use crate::backup::clients::Clients;
use crate::backup::error::BackupError;
use crate::backup::plan::Plan;
use productionkafka_kafka_client::groups::coordinators::Coordinator;
use productionkafka_kafka_client::{CommittedOffset, ErrorCode, LogPosition, Positions, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};

/// The offsets to commit, by the names of the groups in this cluster.
#[derive(Default)]
pub struct Groups(BTreeMap<String, Positions>);

/// When offsets are committed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    BeforeRecords,
    AfterRecords,
}

/// The groups that had committed an offset in a saved partition.
pub fn saved_positions<'a>(
    plan: &'a Plan,
    id: &TopicPartition,
) -> impl Iterator<Item = (&'a String, &'a GroupPosition)> {
    let groups = plan.topics.get(&id.topic).into_iter().flat_map(|topic| &topic.groups);
    groups.filter_map(|(group, positions)| Some((group, positions.get(&id.partition)?)))
}

/// The offsets that groups had committed in a saved partition.
pub fn source_offsets(plan: &Plan, id: &TopicPartition) -> BTreeSet<i64> {
    saved_positions(plan, id).map(|(_, position)| position.offset).collect()
}

impl Groups {
    /// `translated`: the target offset for each of [`source_offsets`]. Without one, a group is at the beginning.
    pub fn add(&mut self, plan: &Plan, prefix: &str, id: &TopicPartition, translated: &BTreeMap<i64, i64>) {
        let target = TopicPartition::new(format!("{prefix}{}", id.topic), id.partition);

        for (group, position) in saved_positions(plan, id) {
            let target_offset = translated.get(&position.offset).copied().unwrap_or(0);
            let committed = CommittedOffset {
                next: LogPosition::at(target_offset),
                note: position.metadata.clone(),
            };

            let positions = self.0.entry(format!("{prefix}{group}")).or_default();
            positions.insert(target.clone(), committed);
        }
    }
}

pub fn has_members(group: &str) -> String {
    format!("group {group} has members: stop them until the restore has succeeded")
}

/// Commits the offsets. Returns a message for each one that isn't restored.
pub async fn commit(clients: &Clients, groups: Groups, stage: Stage) -> Result<Vec<String>, BackupError> {
    let mut not_restored = Vec::new();
    for (group, mut positions) in groups.0 {
        let current = clients.admin.positions(&group, None).await?;

        // A group with a committed offset above 0 has read restored records, and keeps that offset.
        if stage == Stage::AfterRecords {
            for (id, committed) in current.iter().filter(|(_, committed)| committed.next.offset > 0) {
                if let Some(saved) = positions.remove(id)
                    && saved.next.offset != committed.next.offset
                {
                    not_restored.push(format!(
                        "group {group} has read {id} during the restore, so it is at offset {} instead of {}",
                        committed.next.offset, saved.next.offset
                    ));
                }
            }
        }

        let mut coordinator = Coordinator::of_group(&group);
        if let Err(error) = clients.admin.set_positions(&mut coordinator, positions).await {
            return Err(BackupError::Invalid(
                if error.code() == Some(ErrorCode::UNKNOWN_MEMBER_ID) {
                    has_members(&group)
                } else {
                    format!("Kafka doesn't commit the offsets of group {group}: {}", error.explain())
                },
            ));
        }
    }
    Ok(not_restored)
}
