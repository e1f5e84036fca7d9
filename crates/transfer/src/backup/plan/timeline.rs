//! The restore point, and the times of the checkpoints around it.

use crate::backup::checkpoint::FormerTopic;
use crate::backup::error::BackupError;
use jiff::{SignedDuration, Timestamp};

pub(crate) struct Timeline {
    pub(super) moment: Timestamp,
    /// Whether the query has no `until`.
    pub(super) is_latest: bool,
    /// Whether all saved records of a deleted topic are restored, whatever their timestamps.
    pub(super) takes_deleted_topics_whole: bool,
    times: Vec<Timestamp>,
    pub(super) oldest: Timestamp,
    /// The last checkpoint at or before the restore point.
    pub base: Timestamp,
    pub(super) later: Vec<Timestamp>,
    pub(super) newest: Timestamp,
}

impl Timeline {
    /// `times`: of all checkpoints at `url`, the oldest first. Without `until`, the newest is the restore point.
    pub fn new(
        mut times: Vec<Timestamp>,
        until: Option<Timestamp>,
        last: Option<Timestamp>,
        url: &str,
    ) -> Result<Self, BackupError> {
        // A restore continues by counting the records in Kafka, so each of its attempts must select the same ones.
        if let Some(last) = last {
            times.retain(|time| *time <= last);
        }
        let (Some(&oldest), Some(&newest)) = (times.first(), times.last()) else {
            return Err(BackupError::Invalid(format!(
                "there is no checkpoint in {url}: check the url"
            )));
        };

        let moment = until.unwrap_or(newest);
        let up_to_moment = times.partition_point(|time| *time <= moment);
        let (earlier, later) = times.split_at(up_to_moment);
        let later = later.to_vec();
        let Some(&base) = earlier.last() else {
            return Err(BackupError::Invalid(format!(
                "the backup begins at {oldest}: choose a later time"
            )));
        };

        Ok(Self {
            moment,
            is_latest: until.is_none(),
            takes_deleted_topics_whole: until.is_none(),
            times,
            oldest,
            base,
            later,
            newest,
        })
    }

    pub(super) fn is_at_checkpoint(&self) -> bool {
        self.moment == self.base
    }

    pub(super) fn backwards_from_base(&self) -> impl Iterator<Item = Timestamp> {
        self.times.iter().rev().copied().skip_while(|time| *time > self.base)
    }

    pub(super) fn restore_hint(&self, topic: &FormerTopic) -> String {
        let until = last_moment(topic, &self.times);
        format!(
            "until: {until} restores the former topic {} with id {}",
            topic.name, topic.id
        )
    }
}

/// The latest restore point that has a former topic: just before the first checkpoint without it.
pub fn last_moment(topic: &FormerTopic, times: &[Timestamp]) -> Timestamp {
    let next = times.get(times.partition_point(|time| *time <= topic.until));
    let just_before = next.and_then(|next| next.checked_sub(SignedDuration::from_millis(1)).ok());
    just_before.unwrap_or(topic.until)
}
