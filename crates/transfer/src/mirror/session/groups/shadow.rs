//! Tells the offsets that the mirror has committed for a group from those that the group has committed itself. Pure.
//!
//! Kafka doesn't say who has committed an offset, and its note belongs to the application. So the mirror commits each
//! offset a second time, in a group of its own: the *shadow*. The mirror of the other cluster reads it, too.

use crate::mirror::settings::own_prefix;
use productionkafka_kafka_client::{CommittedOffset, LogPosition};
use serde::{Deserialize, Serialize};

/// What the mirror knows about a group in one partition. It's stored as the note of the shadow's offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Shadow {
    /// The mirror moves the group from `previous` to `offset`. After a crash or a rejection, either may be stored.
    Moved {
        era: i64,
        previous: Option<i64>,
        offset: i64,
    },
    /// The group commits here itself.
    Independent,
}

/// Who has committed the offsets that a group has here. Of several partitions, the last variant counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Author {
    /// Also if there is no offset.
    Mirror,
    /// The group, perhaps while this cluster stood in for the other one. It may have moved there since.
    FormerEra,
    Group,
}

pub fn name(mirror: &str, group: &str) -> String {
    format!("{}group:{group}", own_prefix(mirror))
}

impl Shadow {
    pub fn parse(position: &CommittedOffset) -> Option<Self> {
        serde_json::from_str(&position.note).ok()
    }

    pub fn to_position(self) -> CommittedOffset {
        CommittedOffset {
            next: LogPosition::at(0),
            note: serde_json::to_string(&self).unwrap_or_default(),
        }
    }
}

/// `stored`: the group's offset here. `present_era`: see `Report::era`.
pub fn author(stored: Option<i64>, shadow: Option<Shadow>, present_era: i64) -> Author {
    let Some(stored) = stored else {
        return Author::Mirror;
    };

    match shadow {
        Some(Shadow::Independent) => Author::Group,
        Some(Shadow::Moved { era, previous, offset }) if era == present_era => {
            if stored == offset || Some(stored) == previous {
                Author::Mirror
            } else {
                Author::Group
            }
        }
        _ if present_era > 0 => Author::FormerEra,
        _ => Author::Group,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MOVED: Shadow = Shadow::Moved {
        era: 2,
        previous: Some(10),
        offset: 20,
    };

    #[test]
    fn an_offset_that_the_mirror_has_not_committed_belongs_to_the_group() {
        for (stored, shadow, era, expected) in [
            (None, None, 0, Author::Mirror),
            (None, Some(Shadow::Independent), 0, Author::Mirror),
            (Some(20), Some(MOVED), 2, Author::Mirror),
            (Some(10), Some(MOVED), 2, Author::Mirror),
            (Some(15), Some(MOVED), 2, Author::Group),
            (Some(15), None, 0, Author::Group),
            (Some(15), None, 1, Author::FormerEra),
            (Some(15), Some(MOVED), 3, Author::FormerEra),
            (Some(15), Some(Shadow::Independent), 3, Author::Group),
        ] {
            assert_eq!(author(stored, shadow, era), expected, "{stored:?} {shadow:?} {era}");
        }
    }

    #[test]
    fn the_stored_form_stays() {
        for (shadow, note) in [
            (MOVED, r#"{"moved":{"era":2,"previous":10,"offset":20}}"#),
            (Shadow::Independent, r#""independent""#),
        ] {
            assert_eq!(shadow.to_position().note, note);
            assert_eq!(Shadow::parse(&shadow.to_position()), Some(shadow));
        }
    }
}
