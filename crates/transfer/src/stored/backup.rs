//! The buckets and reports of earlier backups.

use crate::backup::checkpoint::Loss;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Deserializer};

/// Up to version 0.5.0, only the text of a loss had the id of its deleted topic.
pub fn bucket_losses<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Loss>, D::Error> {
    let mut losses = Vec::<Loss>::deserialize(deserializer)?;
    for loss in losses.iter_mut().filter(|loss| loss.topic_id.is_none()) {
        loss.topic_id = topic_id_in(&loss.text).map(str::to_owned);
    }
    Ok(losses)
}

fn topic_id_in(text: &str) -> Option<&str> {
    let (_name, rest) = text.strip_prefix("the deleted topic ")?.split_once(" with id ")?;
    rest.split(' ').next()
}

/// Up to version 0.5.0, checkpoints had no retention. But their times show how much was kept: only the oldest one is
/// older than the retention. `times`: of all checkpoints, the oldest first.
pub fn retention_of_checkpoints(times: &[Timestamp]) -> Option<SignedDuration> {
    Some(times.last()?.duration_since(*times.get(1)?))
}

/// Version 0.2.0 named the objects in `progress` after the pod alone. Nothing reads those any more.
pub fn is_obsolete_progress(name: &str) -> bool {
    name.strip_suffix(".json.gz")
        .is_some_and(|pod| pod.parse::<u8>().is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_loss_of_version_0_5_0_gets_the_id_of_its_deleted_topic() {
        let at = Timestamp::UNIX_EPOCH;
        let stored = json!([
            {"at": at, "text": "the deleted topic orders with id TEgx-A can't be restored whole: object a is missing"},
            {"at": at, "text": "the bucket has lost all checkpoints"},
            {"at": at, "text": "any words", "topicId": "q1Sh"},
        ]);

        let losses = bucket_losses(stored).unwrap();
        let ids: Vec<_> = losses.iter().map(|loss| loss.topic_id.as_deref()).collect();
        assert_eq!(ids, [Some("TEgx-A"), None, Some("q1Sh")]);
    }
}
