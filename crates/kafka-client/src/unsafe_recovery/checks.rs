//! Checks whether a quorum that has lost its majority for good may continue with one of its controllers. Pure. The
//! command line tool shows the objections to the user, and the operator repeats the checks before it acts.
//!
//! Records that only the lost controllers had are lost. So the chosen controller must have the longest remaining log, a
//! user must decide, and the decision is valid only for exactly the log end that the user saw. The volumes of the other
//! controllers must never be used again: with the old voters they would form a second quorum.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

/// Where a controller's log ends, as the controller itself reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogEnd {
    pub id: i32,
    pub epoch: i64,
    /// Offset after the last record.
    pub offset: i64,
}

/// The user's decision in text form: `controller=2 epoch=7 offset=4711`.
impl fmt::Display for LogEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "controller={} epoch={} offset={}", self.id, self.epoch, self.offset)
    }
}

/// The text isn't such a decision.
#[derive(Debug, PartialEq, Eq)]
pub struct Unreadable;

impl FromStr for LogEnd {
    type Err = Unreadable;

    fn from_str(text: &str) -> Result<Self, Unreadable> {
        let mut words = text.split_whitespace();
        let mut value_of = |name: &str| {
            let value = words.next().and_then(|word| word.strip_prefix(name)?.strip_prefix('='));
            value.map(str::to_owned).ok_or(Unreadable)
        };

        let log_end = Self {
            id: value_of("controller")?.parse().map_err(|_| Unreadable)?,
            epoch: value_of("epoch")?.parse().map_err(|_| Unreadable)?,
            offset: value_of("offset")?.parse().map_err(|_| Unreadable)?,
        };
        if words.next().is_some() {
            return Err(Unreadable);
        }
        Ok(log_end)
    }
}

/// A quorum without a leader.
pub struct LostQuorum<'a> {
    /// Controllers respond, but none of them is active.
    pub leaderless: bool,
    pub controllers: &'a BTreeSet<i32>,
    /// Controllers that are also brokers.
    pub brokers: &'a BTreeSet<i32>,
    /// Those of `brokers` that have lost all their volumes.
    pub empty: &'a BTreeSet<i32>,
    /// Controllers whose process may be running, because Kubernetes hasn't confirmed its end.
    pub running: &'a BTreeSet<i32>,
    pub standing: &'a [LogEnd],
}

/// A reason against the recovery.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Objection {
    NotLeaderless,
    /// `running` controllers may be running, and `majority` of them are enough to elect a leader.
    MajorityRuns {
        running: usize,
        majority: usize,
    },
    /// Another node is also a broker, and the volumes that it would lose may still have partitions.
    MayHaveRecords(i32),
    /// The controller doesn't report where its log ends.
    Silent(i32),
    /// The controller's log has changed since the decision.
    Moved {
        now: LogEnd,
    },
    Further {
        id: i32,
        than: i32,
    },
}

impl fmt::Display for Objection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotLeaderless => write!(f, "rejected: the quorum may still have a leader"),
            Self::MajorityRuns { running, majority } => write!(
                f,
                "{running} controllers may run and {majority} are enough: wait until they elect a leader, or delete \
                 their pods if they are gone for good"
            ),
            Self::MayHaveRecords(id) => write!(
                f,
                "node {id} is a broker too, and its volumes may still have records: start it with them, or delete its \
                 PVCs and its pod if they are lost for good"
            ),
            Self::Silent(id) => write!(f, "controller {id} doesn't report where its log ends"),
            Self::Moved { now } => write!(
                f,
                "controller {} has epoch {} up to offset {} now: decide again",
                now.id, now.epoch, now.offset
            ),
            Self::Further { id, than } => write!(
                f,
                "the log of controller {id} is longer than that of controller {than}: choose controller {id}"
            ),
        }
    }
}

/// All reasons against continuing with the chosen controller.
pub fn objections(quorum: &LostQuorum<'_>, chosen: &LogEnd) -> Vec<Objection> {
    let mut found = Vec::new();
    if !quorum.leaderless {
        found.push(Objection::NotLeaderless);
    }

    let majority = quorum.controllers.len() / 2 + 1;
    // A controller that restarted with an empty volume has no metadata to contribute.
    let is_blank = |id: &&i32| {
        let mut log_ends = quorum.standing.iter();
        quorum.empty.contains(id) || log_ends.any(|log_end| log_end.id == **id && log_end.offset == 0)
    };
    let running = quorum
        .controllers
        .intersection(quorum.running)
        .filter(|id| !is_blank(id))
        .count();
    if running >= majority {
        found.push(Objection::MajorityRuns { running, majority });
    }

    let abandoned = quorum.brokers.difference(quorum.empty).filter(|id| **id != chosen.id);
    found.extend(abandoned.copied().map(Objection::MayHaveRecords));

    let Some(own) = quorum.standing.iter().find(|log_end| log_end.id == chosen.id) else {
        found.push(Objection::Silent(chosen.id));
        return found;
    };
    if own != chosen {
        found.push(Objection::Moved { now: *own });
    }

    // Records that only another controller has would be lost. A later epoch counts before a longer log.
    for other in quorum.standing {
        if (other.epoch, other.offset) > (own.epoch, own.offset) {
            found.push(Objection::Further {
                id: other.id,
                than: own.id,
            });
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: LogEnd = LogEnd {
        id: 2,
        epoch: 7,
        offset: 500,
    };

    fn at(id: i32, epoch: i64, offset: i64) -> LogEnd {
        LogEnd { id, epoch, offset }
    }

    fn found(leaderless: bool, brokers: &[i32], running: &[i32], standing: &[LogEnd]) -> Vec<Objection> {
        let set = |ids: &[i32]| ids.iter().copied().collect::<BTreeSet<i32>>();
        let quorum = LostQuorum {
            leaderless,
            controllers: &set(&[0, 1, 2, 3, 4]),
            brokers: &set(brokers),
            empty: &BTreeSet::new(),
            running: &set(running),
            standing,
        };
        objections(&quorum, &OWN)
    }

    #[test]
    fn only_the_longest_log_of_a_minority_may_be_chosen_and_only_while_unchanged() {
        use Objection::{Further, MajorityRuns, MayHaveRecords, Moved, NotLeaderless, Silent};
        let rest = [OWN, at(3, 7, 500)];
        assert_eq!(found(true, &[], &[2, 3], &rest), []);
        assert_eq!(
            found(true, &[], &[2, 3], &[OWN, at(3, 6, 900)]),
            [],
            "an older epoch has less, however long it is"
        );

        assert_eq!(found(false, &[], &[2], &rest), [NotLeaderless]);
        let many = MajorityRuns {
            running: 3,
            majority: 3,
        };
        assert_eq!(found(true, &[], &[1, 2, 3], &rest), [many]);

        let blank = [OWN, at(0, 0, 0), at(1, 0, 0)];
        assert_eq!(
            found(true, &[], &[0, 1, 2, 3], &blank),
            [],
            "those with empty disks have nothing to bring in"
        );

        assert_eq!(found(true, &[4], &[2], &rest), [MayHaveRecords(4)]);
        assert_eq!(found(true, &[], &[2], &[at(3, 7, 500)]), [Silent(2)]);
        assert_eq!(found(true, &[], &[2], &[at(2, 8, 500)]), [Moved { now: at(2, 8, 500) }]);
        for other in [at(3, 7, 501), at(3, 8, 0)] {
            assert_eq!(found(true, &[], &[2, 3], &[OWN, other]), [Further { id: 3, than: 2 }]);
        }
    }

    #[test]
    fn of_nodes_with_both_roles_only_another_one_with_its_volumes_is_in_the_way() {
        let all = BTreeSet::from([0, 1, 2]);
        for (empty, running, expected) in [
            (vec![0, 1], vec![0, 1, 2], vec![]),
            (vec![0], vec![0, 2], vec![Objection::MayHaveRecords(1)]),
        ] {
            let quorum = LostQuorum {
                leaderless: true,
                controllers: &all,
                brokers: &all,
                empty: &empty.into_iter().collect(),
                running: &running.into_iter().collect(),
                standing: &[OWN],
            };
            assert_eq!(objections(&quorum, &OWN), expected);
        }
    }

    #[test]
    fn a_decision_can_be_parsed_from_its_text_form_only() {
        assert_eq!(OWN.to_string(), "controller=2 epoch=7 offset=500");
        assert_eq!(OWN.to_string().parse(), Ok(OWN));
        for wrong in [
            "",
            "2",
            "controller=2",
            "controller=2 epoch=7 offset=x",
            "controller=2 epoch=7 offset=1 yes",
        ] {
            assert_eq!(wrong.parse::<LogEnd>(), Err(Unreadable), "{wrong}");
        }
    }

    #[test]
    fn every_objection_is_explained() {
        for objection in found(false, &[4], &[0, 1, 2], &[at(2, 8, 1), at(3, 9, 1)]) {
            assert!(objection.to_string().len() > 40, "{objection}");
        }
    }
}
