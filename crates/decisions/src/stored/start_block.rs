//! Reads why a broker's container has ended before Kafka started. A pod of version 0.5.0 or earlier has only the message,
//! and an upgrade of the operator doesn't replace it.

use crate::model::start_check::{BLOCK_PREFIX, StartBlock};

/// Such a pod writes these words after a full log directory.
pub const FORMER_VOLUME_FULL: &str = " is full; enlarge the volume";
/// Such a pod logs this line, and no `null`, when its wait has ended.
pub const FORMER_WAIT_ENDED: &str = "the broker no longer waits, and starts";

/// Splits a termination message into the message for people, and the reason.
pub fn read(report: &str) -> (&str, StartBlock) {
    match report.rsplit_once(BLOCK_PREFIX) {
        // A later version may have further reasons.
        Some((message, block)) => (
            message.trim_end(),
            serde_json::from_str(block).unwrap_or(StartBlock::RecordsAtRisk),
        ),
        None => (report, of_former_message(report)),
    }
}

fn of_former_message(message: &str) -> StartBlock {
    if let Some((before, _)) = message.split_once(FORMER_VOLUME_FULL) {
        StartBlock::VolumeFull(before.rsplit(' ').next().unwrap_or(before).into())
    } else if message.contains("docs/runbooks/power-cut.md") {
        StartBlock::BrokerAbsent
    } else if message.contains("docs/runbooks/quorum-loss.md") {
        StartBlock::QuorumRecovering
    } else {
        StartBlock::RecordsAtRisk
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_former_pod_is_understood_by_its_words_and_a_present_one_without_them() {
        for (former, block) in [
            (
                "the broker doesn't start, because /data-1/kafka-log is full; enlarge the volume, or see",
                StartBlock::VolumeFull("/data-1/kafka-log".into()),
            ),
            ("hasn't answered (docs/runbooks/power-cut.md)", StartBlock::BrokerAbsent),
            (
                "has new volumes (docs/runbooks/quorum-loss.md)",
                StartBlock::QuorumRecovering,
            ),
            ("it would lead a-0 and erase records", StartBlock::RecordsAtRisk),
        ] {
            assert_eq!(read(former), (former, block.clone()));
            assert_eq!(read(&block.report("other words")), ("other words", block));
        }
    }
}
