//! Knows which checkpoints the bucket has, and notices if it loses some, or the only copy of a deleted topic.

use super::maintenance::{self, CHECK_CYCLE};
use crate::backup::bucket::Bucket;
use crate::backup::checkpoint::{Checkpoint, FormerTopic, Loss};
use crate::backup::error::BackupError;
use crate::backup::report::BackupReport;
use crate::backup::segment::Segment;
use jiff::Timestamp;
use std::collections::BTreeMap;

/// The times of all checkpoints, the oldest first. `known`: those of the last round, which saves listing up to 100 pages.
pub async fn checkpoint_times(bucket: &Bucket, mut known: Vec<Timestamp>) -> Result<Vec<Timestamp>, BackupError> {
    if let Some(newest) = known.pop() {
        let recent = bucket.checkpoints_from(newest).await?;
        if recent.first() == Some(&newest) {
            known.extend(recent);
            return Ok(known);
        }
    }

    bucket.checkpoints().await
}

/// Compares the checkpoints with the last report. Those before `cutoff` may have expired.
pub fn lost_checkpoints(report: &BackupReport, times: &[Timestamp], cutoff: Timestamp) -> Option<String> {
    const ADVICE: &str = "put them back from the bucket's versions, and check its lifecycle rules";
    let restorable_from = report.restorable_from?;

    match (times.first(), times.last()) {
        (Some(oldest), _) if *oldest > restorable_from && *oldest > cutoff => Some(format!(
            "the bucket has lost the checkpoints from {restorable_from:.0} to {oldest:.0}; {ADVICE}"
        )),
        (_, Some(newest)) if Some(*newest) < report.last_checkpoint => Some(format!(
            "the bucket has lost the checkpoints after {newest:.0}; {ADVICE}"
        )),
        (None, _) => Some(format!(
            "the bucket has lost all checkpoints since {restorable_from:.0}; {ADVICE}"
        )),
        _ => None,
    }
}

/// When the objects of each former topic were last checked, by its id.
#[derive(Default)]
pub struct FormerTopicChecks(BTreeMap<String, Timestamp>);

impl FormerTopicChecks {
    /// Checks the objects of one former topic that is due. Each topic is added to `losses` at most once.
    pub async fn check_next(
        &mut self,
        bucket: &Bucket,
        former: &[FormerTopic],
        oldest: &Checkpoint,
        losses: &mut Vec<Loss>,
    ) -> Result<(), BackupError> {
        let now = Timestamp::now();
        self.0.retain(|_, checked| now.duration_since(*checked) < CHECK_CYCLE);

        let is_due = |topic: &&FormerTopic| {
            let is_reported = losses.iter().any(|loss| loss.topic_id.as_ref() == Some(&topic.id));
            topic.until >= oldest.time && !self.0.contains_key(&topic.id) && !is_reported
        };
        let Some(topic) = former.iter().find(is_due) else {
            return Ok(());
        };

        match check(bucket, topic).await {
            Err(error) if error.is_lost_object() => losses.push(Loss {
                at: now,
                text: format!(
                    "the deleted topic {} with id {} can't be restored whole: {error}",
                    topic.name, topic.id
                ),
                topic_id: Some(topic.id.clone()),
            }),
            checked => checked?,
        }

        self.0.insert(topic.id.clone(), now);
        Ok(())
    }
}

async fn check(bucket: &Bucket, topic: &FormerTopic) -> Result<(), BackupError> {
    let checkpoint = bucket.checkpoint(topic.until).await?;

    for (id, partition) in checkpoint.partitions().filter(|(id, _)| id.topic == topic.name) {
        let directory = partition.directory(&id);
        let segments = Segment::list(bucket, &directory).await?;
        maintenance::verify_sample(bucket, &directory, &segments, partition.start..partition.next).await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_checkpoints_that_have_expired_may_be_gone() {
        let at = |second: i64| Timestamp::from_second(second).unwrap();
        let report = BackupReport {
            restorable_from: Some(at(10)),
            last_checkpoint: Some(at(30)),
            ..BackupReport::default()
        };

        let cases: [(&[i64], i64, bool); 6] = [
            (&[10, 20, 30], 0, false),
            (&[10, 20, 30, 40], 15, false),
            (&[20, 30], 25, false),
            (&[20, 30], 15, true),
            (&[10, 20], 0, true),
            (&[], 100, true),
        ];
        for (times, cutoff, is_loss) in cases {
            let times: Vec<Timestamp> = times.iter().copied().map(at).collect();
            assert_eq!(
                lost_checkpoints(&report, &times, at(cutoff)).is_some(),
                is_loss,
                "{times:?}"
            );
        }
        assert_eq!(lost_checkpoints(&BackupReport::default(), &[], at(0)), None);
    }
}
