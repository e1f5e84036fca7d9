//! Lets consumer groups follow: translates their positions, and stores them in the cluster of the copies.

use super::offset_map::Translated;
use super::report::LISTED;
use super::session::Session;
use crate::kafka::{KafkaAdmin, KafkaError, Position, TopicPartition};
use jiff::Timestamp;
use std::collections::BTreeMap;

/// Key of the problem about groups that have members here.
const ABOUT: &str = "groups";

impl Session {
    /// Stores the positions that have changed.
    pub async fn follow_groups(&mut self) -> Result<(), KafkaError> {
        let settings = &self.clients.settings;
        self.followed.at = Some(Timestamp::now());
        if settings.spec.groups.is_empty() {
            return Ok(());
        }
        let all = self
            .clients
            .source
            .committed_offsets(self.source_brokers.clone())
            .await?;
        let (mut reread, mut unread) = (0, 0);
        let mut changes: BTreeMap<String, BTreeMap<TopicPartition, i64>> = BTreeMap::new();
        for (group, offsets) in all.into_iter().filter(|(group, _)| settings.has_group(group)) {
            let known = self.followed.stored.get(&group);
            for (id, offset) in offsets {
                let Some(partition) = self.partitions.get(&id) else {
                    continue;
                };
                unread += (partition.progress.end() - offset).max(0);
                // Without a position here, the group might skip the first records that are written here.
                let here = partition.map.translate(offset, partition.next).unwrap_or(Translated {
                    offset: partition.begin,
                    reread: 0,
                });
                reread += here.reread;
                if known.and_then(|known| known.get(&id)) != Some(&here.offset) {
                    changes.entry(group.clone()).or_default().insert(id, here.offset);
                }
            }
        }
        (self.followed.reread, self.followed.unread) = (reread, unread);
        self.store(changes).await
    }

    async fn store(&mut self, changes: BTreeMap<String, BTreeMap<TopicPartition, i64>>) -> Result<(), KafkaError> {
        if changes.is_empty() {
            return Ok(());
        }
        let target = &self.clients.target;
        let coordinators = target.group_coordinators(changes.keys().cloned().collect()).await?;
        let mut rejected = Vec::new();
        for (group, offsets) in changes {
            let Some(coordinator) = coordinators.get(&group) else {
                continue;
            };
            let position = |(id, offset): (&TopicPartition, &i64)| {
                let (offset, note) = (*offset, String::new());
                (id.clone(), Position { offset, note })
            };
            let positions = offsets.iter().map(position).collect();
            match target.set_positions(&group, *coordinator, positions).await? {
                Ok(()) => self.followed.stored.entry(group).or_default().extend(offsets),
                Err(error) => rejected.push(format!("{group} ({error})")),
            }
        }
        if rejected.is_empty() {
            self.clients.problems.solve(ABOUT);
        } else {
            rejected.truncate(LISTED);
            let text = format!(
                "Kafka doesn't move these groups here, because they have members here or for the reason that it gives: {}",
                rejected.join(", ")
            );
            self.clients.problems.report(ABOUT, &text);
        }
        Ok(())
    }
}
