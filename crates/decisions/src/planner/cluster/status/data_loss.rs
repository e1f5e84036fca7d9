//! Keeps a loss of records in the status until a person has acknowledged it.

use super::loss_message;
use crate::planner::cluster::input::{BaseInput, ClusterInput};
use crate::stored;
use jiff::Timestamp;
use productionkafka_api::conditions::rfc3339;
use productionkafka_api::{ACKNOWLEDGE_DATA_LOSS, DataLossEntry, DataLossReason, DataLossStatus};
use std::collections::{BTreeMap, BTreeSet};

const MAX_ENTRIES_OF_A_REASON: usize = 50;
const MAX_PARTITIONS_OF_AN_ENTRY: usize = 100;
/// The names of all entries together. The message has them, too.
const MAX_NAME_BYTES: usize = 7500;
/// The part of the message that `nextAction` repeats.
const MAX_ADVICE_CHARS: usize = 850;

/// Adds losses to those that nobody has acknowledged. `unsaved`: those that the status doesn't have yet.
pub fn with_new_losses(
    input: &BaseInput<'_>,
    unsaved: Option<&DataLossStatus>,
    new: Vec<DataLossEntry>,
) -> DataLossStatus {
    merged(new, unacknowledged(input, unsaved).unwrap_or_default(), input.now)
}

pub fn status(input: &ClusterInput) -> Option<DataLossStatus> {
    let unsaved = input
        .snapshot
        .losses
        .as_ref()
        .and_then(|losses| losses.unsaved.as_ref());
    unacknowledged(&input.base(), unsaved)
}

fn unacknowledged(input: &BaseInput<'_>, unsaved: Option<&DataLossStatus>) -> Option<DataLossStatus> {
    let loss = unsaved.cloned().or_else(|| stored::data_loss::read(input.status()?))?;

    // A time in the future would also hide losses that haven't happened yet.
    let acknowledged = input
        .annotation(ACKNOWLEDGE_DATA_LOSS)
        .and_then(|text| text.parse::<Timestamp>().ok());
    let acknowledged = acknowledged.filter(|time| *time <= input.now);
    (acknowledged < loss.noticed_at.parse().ok()).then_some(loss)
}

/// The certain losses come first, so that no possible one displaces them. Then come the newer ones.
fn merged(new: Vec<DataLossEntry>, earlier: DataLossStatus, now: Timestamp) -> DataLossStatus {
    let all = new.into_iter().chain(earlier.entries);
    let (elections, mut candidates): (Vec<_>, Vec<_>) =
        all.partition(|entry| entry.reason == DataLossReason::UncleanElection);
    candidates.sort_by_key(|entry| !entry.certain);
    candidates.extend(elections_by_topic(elections));

    let mut entries: Vec<DataLossEntry> = Vec::new();
    let mut has_more = earlier.has_more;
    let mut bytes = 0;
    for entry in candidates {
        if entries.contains(&entry) {
            continue;
        }

        let similar = entries.iter().filter(|other| other.reason == entry.reason).count();
        let size = loss_message::name(&entry).len();
        if similar < MAX_ENTRIES_OF_A_REASON && bytes + size <= MAX_NAME_BYTES {
            bytes += size;
            entries.push(entry);
        } else {
            has_more = true;
        }
    }

    DataLossStatus {
        noticed_at: rfc3339(now),
        message: loss_message::of(&entries, has_more),
        entries,
        has_more,
    }
}

/// One entry for each topic, because a power cut causes an election in nearly every partition. The topics of applications
/// come first.
fn elections_by_topic(elections: Vec<DataLossEntry>) -> Vec<DataLossEntry> {
    // An empty set stands for partitions that aren't listed, and so it stays empty.
    let mut by_topic: BTreeMap<String, BTreeSet<i32>> = BTreeMap::new();
    for entry in elections {
        let is_unlisted = entry.partitions.is_empty() || by_topic.get(&entry.topic).is_some_and(BTreeSet::is_empty);

        let partitions = by_topic.entry(entry.topic).or_default();
        partitions.extend(entry.partitions);
        if is_unlisted || partitions.len() > MAX_PARTITIONS_OF_AN_ENTRY {
            partitions.clear();
        }
    }

    let mut entries: Vec<DataLossEntry> = by_topic
        .into_iter()
        .map(|(topic, partitions)| DataLossEntry::new(DataLossReason::UncleanElection, &topic, partitions))
        .collect();
    entries.sort_by_key(|entry| entry.topic.starts_with("__"));
    entries
}

pub fn advice(loss: &DataLossStatus) -> String {
    let message = &loss.message;
    let rest = if message.chars().count() > MAX_ADVICE_CHARS {
        "… (status.dataLoss has more)"
    } else {
        ""
    };

    format!(
        "{message:.MAX_ADVICE_CHARS$}{rest}; tell the topics' owners, and then acknowledge it with the annotation {ACKNOWLEDGE_DATA_LOSS}={}",
        loss.noticed_at
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use DataLossReason::{LogTruncated, NewVolume, UncleanElection};
    use productionkafka_api::LostOffsets;

    fn certain() -> DataLossEntry {
        DataLossEntry {
            offsets: Some(LostOffsets { first: 5, last: 9 }),
            ..DataLossEntry::new(LogTruncated, "payments", [0])
        }
    }

    fn one_after_another(entries: impl IntoIterator<Item = DataLossEntry>) -> DataLossStatus {
        let add = |earlier, entry| merged(vec![entry], earlier, Timestamp::UNIX_EPOCH);
        entries.into_iter().fold(DataLossStatus::default(), add)
    }

    #[test]
    fn many_elections_become_one_list_after_the_certain_loss() {
        let elections = [
            ("__consumer_offsets", 0..50),
            ("wide", 8..9),
            ("eu-1", 0..1),
            ("huge", 0..101),
            ("wide", 6..10),
            ("huge", 0..1),
            ("eu-1", 0..1),
        ];
        let elections = elections.map(|(topic, partitions)| DataLossEntry::new(UncleanElection, topic, partitions));

        let loss = one_after_another([certain()].into_iter().chain(elections));

        assert_eq!(
            loss.message,
            "Kafka has lost at least payments-0 (offsets 5 to 9); after an unclean leader election, Kafka may have lost \
             the newest records of eu-1-0, huge (several partitions), wide (4 partitions), __consumer_offsets (50 \
             partitions)"
        );
    }

    #[test]
    fn possible_losses_neither_repeat_nor_displace_a_certain_one() {
        for topic in ["clicks".to_owned(), "x".repeat(249)] {
            let possible = |partition| DataLossEntry::new(NewVolume, &topic, [partition]);
            let partitions = (0..100).chain([99, 98]);

            let loss = one_after_another([certain()].into_iter().chain(partitions.map(possible)));

            assert_eq!(loss.entries[..4], [certain(), possible(98), possible(99), possible(97)]);
            assert!(loss.has_more && loss.entries.len() <= 51 && loss.message.len() <= 8000);
        }
    }
}
