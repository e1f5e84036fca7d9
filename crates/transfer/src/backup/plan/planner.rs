//! Makes a plan from one checkpoint at a time, because a backup can have 100,000 and most plans need one or two.

use super::restore_plan::Plan;
use super::selection::Selection;
use super::timeline::Timeline;
use super::transactions::CutSearch;
use crate::backup::checkpoint::{Checkpoint, FormerTopic, Topic};
use crate::backup::deletion::Deletion;
use crate::backup::error::BackupError;
use jiff::Timestamp;
use productionkafka_api::{Pattern, TopicWildcard};
use productionkafka_kafka_client::TopicPartition;
use std::collections::{BTreeMap, BTreeSet};

pub(crate) struct Planner<'a> {
    timeline: &'a Timeline,
    patterns: &'a [Pattern],
    plan: Plan,
    /// Number of later checkpoints that were added.
    added: usize,
    /// No further checkpoint can change the plan.
    is_final: bool,
    /// When the round of the base checkpoint began.
    base_begun: Timestamp,
    /// Topics with a directory that the next checkpoint doesn't continue.
    ended: BTreeSet<String>,
    pub deletions: Vec<Deletion>,
    pub excluded: &'a [TopicWildcard],
    /// `None` if transactions end like other records.
    pub cut_search: Option<CutSearch>,
}

impl<'a> Planner<'a> {
    pub fn new(timeline: &'a Timeline, patterns: &'a [Pattern], mut base: Checkpoint) -> Self {
        base.topics.retain(|name, _| is_named(patterns, name));

        let mut partitions = BTreeMap::new();
        for (id, partition) in base.partitions() {
            let has_open_transaction = base.cut(&id).is_some_and(|cut| !cut.open.is_empty());
            let selection = Selection {
                offsets: partition.start..partition.end,
                certain_end: partition.end,
                saved_end: partition.next,
                stale_since: base.stale_since(partition),
                has_transactions: partition.has_transactions || has_open_transaction,
                ..Selection::empty(&id, partition, timeline.moment)
            };
            partitions.insert(id, selection);
        }

        let plan = Plan {
            checkpoint: base.time,
            last_checkpoint: timeline.newest,
            topics: base.topics,
            partitions,
            gaps: base.problems,
            share_groups: base.share_groups,
            ..Plan::default()
        };
        let is_final = timeline.is_at_checkpoint() && plan.partitions.values().all(Selection::is_complete);
        Self {
            timeline,
            patterns,
            plan,
            added: 0,
            is_final,
            base_begun: base.begun,
            ended: BTreeSet::new(),
            deletions: Vec::new(),
            excluded: &[],
            cut_search: None,
        }
    }

    /// The plan so far.
    pub const fn plan(&self) -> &Plan {
        &self.plan
    }

    /// The checkpoint that has to be added next. `None` if the plan can be finished.
    pub fn next_checkpoint(&self) -> Option<Timestamp> {
        if self.is_final {
            return None;
        }
        self.timeline.later.get(self.added).copied()
    }

    pub fn add_checkpoint(&mut self, mut later: Checkpoint) {
        later.topics.retain(|name, _| is_named(self.patterns, name));

        if self.added == 0 && !self.timeline.is_at_checkpoint() {
            self.note_ended_topics(&later);
            self.extend_to(&later);
        }
        self.added += 1;

        // Records from before the restore point may have been saved many rounds later, but only into the same
        // directory.
        self.is_final = true;
        for (id, selection) in &mut self.plan.partitions {
            let Some(partition) = later.find_partition(id, selection.generation) else {
                continue;
            };

            selection.saved_end = partition.next;
            selection.has_transactions |= partition.has_transactions;
            if selection.stale_since.is_some() {
                selection.extend_to(&later, partition);
            }

            // A replaced copy gets no more records, although checkpoints name it for weeks.
            let is_replaced = later
                .partition(id)
                .is_some_and(|current| current.generation != selection.generation);
            if !selection.is_complete() && !is_replaced {
                self.is_final = false;
            }
        }
    }

    fn note_ended_topics(&mut self, next: &Checkpoint) {
        for (id, selection) in &self.plan.partitions {
            if next.find_partition(id, selection.generation).is_none() {
                self.ended.insert(id.topic.clone());
            }
        }
    }

    /// Adds the records, partitions and topics that are new in the next checkpoint.
    fn extend_to(&mut self, next: &Checkpoint) {
        for (name, next_topic) in &next.topics {
            // Offsets that were committed after the restore point could make a group skip records.
            let topic = self.plan.topics.entry(name.clone()).or_insert_with(|| Topic {
                groups: BTreeMap::new(),
                ..next_topic.clone()
            });
            if topic.id != next_topic.id {
                continue;
            }
            topic.partition_count = topic.partition_count.max(next_topic.partition_count);

            for (number, partition) in &next_topic.partitions {
                let id = TopicPartition::new(name, *number);
                let empty = Selection::empty(&id, partition, self.timeline.moment);
                let selection = self.plan.partitions.entry(id.clone()).or_insert(empty);

                // In another directory, the same offset may mean another record.
                if let Some(partition) = next.find_partition(&id, selection.generation) {
                    selection.extend_to(next, partition);
                }
            }
        }
    }

    /// `former`: the former topics that the last checkpoint names.
    pub fn finish(mut self, mut former: Vec<FormerTopic>) -> Result<Plan, BackupError> {
        let newest = self.timeline.newest;
        if self.timeline.moment > newest {
            let gap = format!("the backup ends at {newest}, so what was written after that is missing");
            self.plan.gaps.push(gap);
        }

        former.retain(|topic| is_named(self.patterns, &topic.name) && topic.until >= self.timeline.oldest);
        self.check_patterns(&former)?;
        let is_single_topic = self.plan.topics.len() == 1;
        self.exclude();
        self.limit_to_saved_offsets();
        let reaches_deletion = self.add_deleted_topics();

        // The other topics of a deleted one still have their parts of its last transactions, and nobody repeats those.
        // So leaving them out would split them.
        if let Some(search) = self.cut_search.take()
            && !(is_single_topic && reaches_deletion)
        {
            search.apply(&mut self.plan);
        }

        for old in &former {
            let is_restored = self.plan.topics.get(&old.name).is_some_and(|topic| topic.id == old.id);
            if is_restored || self.plan.excluded.contains_key(&old.name) {
                continue;
            }

            // `former` is sorted newest first, so the hint for the most recently deleted topic is kept.
            let hint = self.timeline.restore_hint(old);
            if self.is_empty_successor(&old.name) {
                self.plan
                    .empty_successors
                    .entry(old.name.clone())
                    .or_insert(hint.clone());
            }
            self.plan.notes.push(hint);
        }
        Ok(self.plan)
    }

    fn exclude(&mut self) {
        let is_excluded = |name: &str| self.excluded.iter().any(|excluded| excluded.matches(name));

        let plan = &mut self.plan;
        let topics = plan.topics.extract_if(.., |name, _| is_excluded(name));
        plan.excluded = topics.map(|(name, topic)| (name, topic.id)).collect();
        plan.partitions.retain(|id, _| !is_excluded(&id.topic));
    }

    /// Whether the query names a recreated topic that is empty. A `KafkaTopic` recreates its topic within seconds, so
    /// the user probably means the deleted one.
    fn is_empty_successor(&self, name: &str) -> bool {
        let is_named = self
            .patterns
            .iter()
            .any(|pattern| pattern.name != "*" && pattern.matches(name));
        let mut partitions = self.plan.partitions.iter().filter(|(id, _)| id.topic == name);

        self.timeline.is_latest
            && is_named
            && self.plan.topics.contains_key(name)
            && partitions.all(|(_, selection)| selection.offsets.is_empty())
    }

    /// Adds the records that were saved between the checkpoint and a topic's deletion, and reports the rest as a gap.
    /// Returns whether a topic is restored up to its deletion.
    fn add_deleted_topics(&mut self) -> bool {
        let timeline = self.timeline;
        if timeline.is_at_checkpoint() && !timeline.takes_deleted_topics_whole {
            return false;
        }

        // A broker that has just started may report an existing topic as unknown. So a deletion counts only if no later
        // checkpoint continues the topic.
        let mut by_partition = BTreeMap::new();
        for deletion in self
            .deletions
            .iter()
            .filter(|deletion| deletion.noticed_at >= self.base_begun)
        {
            by_partition.insert((deletion.topic_id.as_str(), deletion.partition), deletion);
        }

        let mut reaches_deletion = false;
        for (name, topic) in &self.plan.topics {
            let has_ended = self.ended.contains(name);
            if !has_ended && !timeline.later.is_empty() {
                continue;
            }

            let mut saved_until = Vec::new();
            for number in 0..topic.partition_count {
                if let Some(selection) = self.plan.partitions.get_mut(&TopicPartition::new(name, number))
                    && let Some(deletion) = by_partition.get(&(topic.id.as_str(), number))
                    && deletion.generation == selection.generation
                {
                    selection.offsets.end = selection.offsets.end.max(deletion.next);
                    if timeline.takes_deleted_topics_whole {
                        // Records before `certain_end` are restored even with a timestamp after the restore point.
                        selection.certain_end = selection.offsets.end;
                    }
                    saved_until.push(deletion.complete_until);
                }
            }
            if !has_ended && saved_until.is_empty() {
                continue;
            }

            let has_all = i32::try_from(saved_until.len()) == Ok(topic.partition_count);
            let last_saved = saved_until.into_iter().min();
            let last_saved = match last_saved {
                Some(time) if has_all => time.max(timeline.base),
                _ => timeline.base,
            };
            if timeline.takes_deleted_topics_whole || timeline.moment > last_saved {
                let gap =
                    format!("topic {name} was last saved at {last_saved}, so what was written after that is missing");
                self.plan.gaps.push(gap);
                reaches_deletion = true;
            }
        }
        reaches_deletion
    }

    /// Fails if a pattern matches no topic.
    fn check_patterns(&self, former: &[FormerTopic]) -> Result<(), BackupError> {
        let has_topic = |pattern: &Pattern| self.plan.topics.keys().any(|name| pattern.matches(name));
        let Some(unmatched) = self.patterns.iter().find(|pattern| !has_topic(pattern)) else {
            return Ok(());
        };

        let advice = match former.iter().find(|topic| unmatched.matches(&topic.name)) {
            Some(topic) => self.timeline.restore_hint(topic),
            None => "check the name".to_owned(),
        };
        Err(BackupError::Invalid(format!(
            "{} matches no topic in the checkpoint of {}; {advice}",
            unmatched.name, self.plan.checkpoint
        )))
    }

    /// Ends each selection where the backup ends, and notes the rest as a gap.
    fn limit_to_saved_offsets(&mut self) {
        let gaps = &mut self.plan.gaps;
        for (name, topic) in &self.plan.topics {
            for number in 0..topic.partition_count {
                let id = TopicPartition::new(name, number);
                let Some(selection) = self.plan.partitions.get_mut(&id) else {
                    gaps.push(format!("{id} wasn't saved yet"));
                    continue;
                };

                if selection.saved_end < selection.offsets.end {
                    gaps.push(format!(
                        "{id}: the offsets {} to {} weren't saved yet",
                        selection.saved_end,
                        selection.offsets.end - 1
                    ));
                    selection.offsets.end = selection.saved_end;
                } else if let Some(time) = selection.stale_since {
                    gaps.push(format!("{id}: what was written after {time:.0} may be missing"));
                }
            }
        }
    }
}

fn is_named(patterns: &[Pattern], topic: &str) -> bool {
    patterns.iter().any(|pattern| pattern.matches(topic))
}
