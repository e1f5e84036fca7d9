//! The reports of earlier restores.

use crate::backup::report::RestoreReport;

/// Version 0.2.0 began all topics of a restore at once, and didn't list them. `topic_ids`: those of the restore's plan.
pub fn list_started_topics<'a>(report: &mut RestoreReport, topic_ids: impl Iterator<Item = &'a String>) {
    if report.begun.is_some() && report.started.is_none() {
        let unfinished = topic_ids.filter(|id| !report.finished.contains(*id));
        report.started = Some(unfinished.cloned().collect());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_restore_of_version_0_2_0_has_started_all_its_topics() {
        let begun = json!({"lastCheckpoint": "2026-12-01T09:30:00Z", "producerId": 7, "producerEpoch": 0});
        let ids = ["a".to_owned(), "b".to_owned()];

        for (stored, expected) in [
            (json!({"begun": begun}), [true, true]),
            (json!({"begun": begun, "started": ["b"]}), [false, true]),
            (json!({}), [false, false]),
        ] {
            let mut report: RestoreReport = serde_json::from_value(stored).unwrap();
            list_started_topics(&mut report, ids.iter());
            assert_eq!([report.has_started("a"), report.has_started("b")], expected);
        }
    }
}
