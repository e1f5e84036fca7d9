//! Ends the transactions of a plan, and its groups' offsets, at the cut of one checkpoint. Records outside of transactions
//! stay as they were planned. This module does no I/O.

use super::restore_plan::Plan;
use super::selection::Selection;
use crate::backup::checkpoint::{Checkpoint, Partition, PartitionCut, Topic, Transactions};
use jiff::Timestamp;
use productionkafka_kafka_client::TopicPartition;
use std::collections::BTreeMap;

/// The most checkpoints that are tried, from the restore point backwards. That is a day with the default interval.
pub const MAX_TRIED: usize = 288;

/// The search for the newest checkpoint at which all transactions of a plan are whole.
#[derive(Default)]
pub(crate) struct CutSearch {
    found: Option<Checkpoint>,
    /// Why the newer checkpoints don't do, beginning with the newest.
    obstacles: Vec<String>,
}

impl CutSearch {
    /// Tries the next older checkpoint. Returns whether the search has ended.
    pub fn try_checkpoint(&mut self, plan: &Plan, checkpoint: Checkpoint) -> bool {
        let obstacle = match &checkpoint.transactions {
            None => return true,
            Some(Transactions::Unknown(why)) => Some(why.clone()),
            Some(Transactions::Cut(_)) => {
                let mut partitions = plan.partitions.iter();
                partitions.find_map(|(id, selection)| obstacle(plan, &checkpoint, id, selection))
            }
        };

        match obstacle {
            Some(obstacle) => self.obstacles.push(obstacle),
            None => self.found = Some(checkpoint),
        }
        self.found.is_some()
    }

    pub fn apply(self, plan: &mut Plan) {
        let Some(checkpoint) = self.found else {
            let why = self
                .obstacles
                .first()
                .map_or("no checkpoint can be read", String::as_str);
            plan.gaps.push(format!(
                "transactions may be split, and groups may repeat them: {why}; choose an earlier time, or other topics"
            ));
            return;
        };
        let time = checkpoint.time;

        // It is normal that the last checkpoint waits for a transaction. More is a loss that nobody expects.
        if let [why, _, ..] = self.obstacles.as_slice() {
            plan.gaps
                .push(format!("the transactions after {time} are missing: {why}"));
        }
        plan.notes.insert(0, left_out_note(time));

        for (id, selection) in &mut plan.partitions {
            let is_same_topic = has_same_topic(&checkpoint, &plan.topics, &id.topic);
            let saved = checkpoint.partition(id).zip(checkpoint.cut(id));

            match saved {
                Some((partition, cut)) if is_same_topic => end_at_cut(selection, id, partition, cut),
                // The partition is younger than the cut, and so are its transactions.
                _ => selection.cut = selection.has_transactions.then(PartitionCut::default),
            }
        }

        // All groups go back, because any of them may have written the transactions that are left out.
        for (name, topic) in &mut plan.topics {
            let saved = checkpoint.topics.get(name).filter(|saved| saved.id == topic.id);
            topic.groups = saved.map_or_default(|saved| saved.groups.clone());
        }

        if time != plan.checkpoint {
            plan.gaps.extend(checkpoint.problems);
            plan.checkpoint = time;
        }
        plan.has_whole_transactions = true;
    }
}

fn left_out_note(time: Timestamp) -> String {
    format!(
        "transactions and groups end at the checkpoint of {time}, so that each transaction is whole; \
         endAtCheckpoint: false also restores later ones, which may be split"
    )
}

fn has_same_topic(checkpoint: &Checkpoint, planned: &BTreeMap<String, Topic>, name: &str) -> bool {
    checkpoint.topics.get(name).map(|topic| &topic.id) == planned.get(name).map(|topic| &topic.id)
}

/// Why the bucket doesn't have a partition's part of the cut.
fn obstacle(plan: &Plan, checkpoint: &Checkpoint, id: &TopicPartition, selection: &Selection) -> Option<String> {
    let topic = checkpoint.topics.get(&id.topic)?;
    if !has_same_topic(checkpoint, &plan.topics, &id.topic) || id.partition >= topic.partition_count {
        return None;
    }

    let Some(cut) = checkpoint.cut(id) else {
        let had_transactions = matches!(&checkpoint.transactions, Some(Transactions::Cut(cuts)) if !cuts.is_empty());
        return (selection.has_transactions && had_transactions).then(|| format!("{id} had no leader"));
    };
    if !selection.has_transactions && cut.open.is_empty() {
        return None;
    }

    let is_saved = checkpoint.partition(id).is_some_and(|partition| {
        let is_same_directory = partition.generation == selection.generation;
        let saved_end = if is_same_directory {
            selection.saved_end
        } else {
            partition.next
        };
        partition.first <= cut.start && cut.end <= saved_end
    });
    (!is_saved).then(|| format!("{id} had an open transaction, or its backup was behind"))
}

fn end_at_cut(selection: &mut Selection, id: &TopicPartition, partition: &Partition, cut: &PartitionCut) {
    let start = cut.start.max(partition.first);

    if partition.generation == selection.generation {
        // Kafka Streams deletes records once it has processed them, and the groups go back to before that.
        selection.offsets.start = selection.offsets.start.min(start);
    } else if selection.has_transactions {
        // In a later copy of a compacted partition, records that are left out may have replaced those of the cut.
        selection.directory = partition.directory(id);
        selection.generation = partition.generation;
        selection.offsets = start..cut.end;
    } else {
        return;
    }

    if selection.has_transactions {
        selection.offsets.end = selection.offsets.end.max(cut.end);
        selection.certain_end = selection.certain_end.max(cut.end);
    }
    selection.cut = Some(cut.clone());
}
