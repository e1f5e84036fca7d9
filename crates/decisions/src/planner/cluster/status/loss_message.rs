//! Prints `status.dataLoss.message` from the entries.

use productionkafka_api::{DataLossEntry, DataLossReason};

/// The certain losses come first, because an event has only the beginning of the message.
pub fn of(entries: &[DataLossEntry], has_more: bool) -> String {
    let list = |reasons: &[DataLossReason]| {
        let chosen = entries.iter().filter(|entry| reasons.contains(&entry.reason));
        let names: Vec<String> = chosen.map(name).collect();
        (!names.is_empty()).then(|| names.join(", "))
    };

    let sentences = [
        list(&[DataLossReason::TopicLost, DataLossReason::LogTruncated])
            .map(|names| format!("Kafka has lost at least {names}")),
        list(&[DataLossReason::NewVolume])
            .map(|names| format!("Kafka may have lost records of {names}, because the last leader has a new PVC")),
        list(&[DataLossReason::UncleanElection]).map(|names| {
            format!("after an unclean leader election, Kafka may have lost the newest records of {names}")
        }),
        has_more.then(|| "the operator's log has more".to_owned()),
    ];
    sentences.into_iter().flatten().collect::<Vec<_>>().join("; ")
}

/// Such as `orders-7 (offsets 5 to 9)` or `orders (3 partitions)`.
pub fn name(entry: &DataLossEntry) -> String {
    let topic = &entry.topic;
    match (entry.partitions.as_slice(), entry.offsets) {
        ([], _) if entry.reason == DataLossReason::TopicLost => format!("topic {topic}"),
        ([], _) => format!("{topic} (several partitions)"),
        ([only], None) => format!("{topic}-{only}"),
        ([only], Some(offsets)) => format!("{topic}-{only} (offsets {} to {})", offsets.first, offsets.last),
        (several, _) => format!("{topic} ({} partitions)", several.len()),
    }
}
