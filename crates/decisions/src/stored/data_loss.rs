//! Reads `status.dataLoss`. Up to version 0.5.0, it had only its message, from which the entries are recovered.

use productionkafka_api::{DataLossEntry, DataLossReason, DataLossStatus, LostOffsets, ProductionKafkaStatus};

/// How each sentence began, and how it ended.
const SENTENCES: [(&str, &str, DataLossReason); 3] = [
    ("Kafka has lost at least ", "", DataLossReason::LogTruncated),
    (
        "Kafka may have lost records of ",
        ", because the last leader has a new PVC",
        DataLossReason::NewVolume,
    ),
    (
        "after an unclean leader election, Kafka may have lost the newest records of ",
        "",
        DataLossReason::UncleanElection,
    ),
];

/// The loss with its entries. The message stays as it is.
pub fn read(status: &ProductionKafkaStatus) -> Option<DataLossStatus> {
    let mut loss = status.data_loss.clone()?;
    if !loss.entries.is_empty() {
        return Some(loss);
    }

    // Version 0.4.0 began each earlier loss with "before that".
    let sentences = loss.message.split("; ");
    for sentence in sentences.map(|sentence| sentence.trim_start_matches("before that, ")) {
        let known = SENTENCES.iter().find_map(|(beginning, end, reason)| {
            let names = sentence.strip_prefix(beginning)?;
            Some((names.strip_suffix(end).unwrap_or(names), *reason))
        });
        let Some((names, reason)) = known else {
            loss.has_more = true;
            continue;
        };

        for name in names.split(", ") {
            // A list ended with "a-0 and 7 more", with "and 7 more", or with "and more topics".
            let listed = name.split_once(" and ").map_or(name, |(listed, _)| listed);
            let is_count = name.starts_with("and ") && name.contains("more");
            loss.has_more |= is_count || listed != name;
            if !is_count {
                loss.entries.push(entry(listed, reason));
            }
        }
    }
    Some(loss)
}

/// Whether the status has a loss that isn't only possible.
pub fn is_certain(status: &ProductionKafkaStatus) -> bool {
    read(status).is_some_and(|loss| loss.entries.iter().any(|entry| entry.certain))
}

/// `name` is like `topic orders`, `orders-7`, `orders-7 (offsets 5 to 9)` or `orders (3 partitions)`. It may be cut off.
fn entry(name: &str, reason: DataLossReason) -> DataLossEntry {
    let (subject, detail) = name.split_once(" (").unwrap_or((name, ""));
    if let Some(topic) = subject.strip_prefix("topic ") {
        return DataLossEntry::new(DataLossReason::TopicLost, topic, []);
    }
    if let Some(id) = subject.strip_prefix("the topic with id ") {
        return DataLossEntry::new(reason, id, []);
    }

    let numbered = subject.rsplit_once('-');
    let numbered = numbered.and_then(|(topic, number)| Some((topic, number.parse::<i32>().ok()?)));
    match numbered {
        Some((topic, partition)) if !detail.contains("partitions") => DataLossEntry {
            offsets: offsets(detail),
            ..DataLossEntry::new(reason, topic, [partition])
        },
        _ => DataLossEntry::new(reason, subject, []),
    }
}

fn offsets(detail: &str) -> Option<LostOffsets> {
    let (first, last) = detail.strip_prefix("offsets ")?.strip_suffix(')')?.split_once(" to ")?;
    Some(LostOffsets {
        first: first.parse().ok()?,
        last: last.parse().ok()?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use DataLossReason::{LogTruncated, NewVolume, TopicLost, UncleanElection};

    const ELECTIONS: &str = "after an unclean leader election, Kafka may have lost the newest records of";

    #[test]
    fn the_message_of_an_earlier_release_keeps_all_its_losses() {
        let truncated = DataLossEntry {
            offsets: Some(LostOffsets { first: 5, last: 9 }),
            ..DataLossEntry::new(LogTruncated, "pay-1", [0])
        };
        let elected = |topic: &str, partition: Option<i32>| DataLossEntry::new(UncleanElection, topic, partition);

        for (message, entries, has_more) in [
            (
                "Kafka has lost at least topic old, pay-1-0 (offsets 5 to 9) and 3 more".to_owned(),
                vec![DataLossEntry::new(TopicLost, "old", []), truncated.clone()],
                true,
            ),
            (
                "Kafka may have lost records of a-0, because the last leader has a new PVC".to_owned(),
                vec![DataLossEntry::new(NewVolume, "a", [0])],
                false,
            ),
            (
                format!("{ELECTIONS} a-1, eu-1 (3 partitions), the topic with id x-7; the operator's log has more"),
                vec![elected("a", Some(1)), elected("eu-1", None), elected("x-7", None)],
                true,
            ),
            (
                format!("{ELECTIONS} b-0, and 7 more; before that, Kafka has lost at least pay-1-0 (offsets 5 to 9)"),
                vec![elected("b", Some(0)), truncated.clone()],
                true,
            ),
        ] {
            let status = ProductionKafkaStatus {
                data_loss: Some(DataLossStatus {
                    message: message.clone(),
                    ..DataLossStatus::default()
                }),
                ..ProductionKafkaStatus::default()
            };

            let loss = read(&status).unwrap();

            assert_eq!(is_certain(&status), entries.contains(&truncated), "{message}");
            assert_eq!(
                (loss.entries, loss.has_more, loss.message),
                (entries, has_more, message)
            );
        }
    }
}
