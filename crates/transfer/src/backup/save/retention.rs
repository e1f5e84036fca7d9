//! Decides which retention is in force. Only a value that somebody has written shortens it, never a removed line.

use crate::backup::checkpoint::Checkpoint;
use crate::stored;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::KafkaBackupSpec;

/// `reported`: the retention in the pod's last report. `times`: of all checkpoints, the oldest first.
pub fn in_force(
    written: Option<SignedDuration>,
    last: &Checkpoint,
    reported: Option<SignedDuration>,
    times: &[Timestamp],
) -> SignedDuration {
    if let Some(written) = written {
        return written;
    }

    let former = last.retention.max(reported);
    let former = former.or_else(|| stored::backup::retention_of_checkpoints(times));
    former.unwrap_or_default().max(KafkaBackupSpec::DEFAULT_RETENTION)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_written_retention_is_shorter_than_the_former_one() {
        let days = |count: i64| SignedDuration::from_hours(24 * count);

        for (case, written, stored, reported, newest, expected) in [
            ("a new backup", None, None, None, 2, 30),
            ("the line is removed", None, Some(365), Some(365), 2, 365),
            ("the resource is created again", None, Some(365), None, 2, 365),
            ("the line is removed during the upgrade", None, None, Some(365), 2, 365),
            (
                "only the checkpoints of an earlier version are left",
                None,
                None,
                None,
                201,
                200,
            ),
            ("the bucket rejects deletions", None, Some(30), Some(30), 201, 30),
            ("a shorter line is removed", None, Some(7), Some(7), 2, 30),
            ("a shorter value is written", Some(7), Some(365), Some(365), 201, 7),
        ] {
            let last = Checkpoint {
                retention: stored.map(days),
                ..Checkpoint::default()
            };
            let times = [0, 1, newest].map(|day| Timestamp::UNIX_EPOCH + days(day));

            let retention = in_force(written.map(days), &last, reported.map(days), &times);
            assert_eq!(retention, days(expected), "{case}");
        }
    }
}
