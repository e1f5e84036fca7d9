//! Rotates the credentials of users while clients run. The credentials in the Secret always work, and the previous
//! ones work until the overlap is over.
//!
//! | phase       | Secret  | passwords in Kafka | names with ACLs  | ends when                           |
//! |-------------|---------|--------------------|------------------|-------------------------------------|
//! | Steady      | current | current            | current          | a rotation is requested             |
//! | Preparing   | current | current and next   | current and next | Kafka has had both for 5 s          |
//! | Overlapping | next    | current and next   | current and next | the overlap is over                 |
//! | Ending      | next    | next               | next             | Kafka has only these                |
//!
//! Each certificate has its own name in Kafka, and the ACLs follow the rotation.
//!
//! Kafka stores one password per user and SCRAM mechanism (KIP-554), so two passwords need two mechanisms:
//! SCRAM-SHA-512 for the first password, SCRAM-SHA-256 for the second, and so on in turn. After a rotation, both have
//! the new password.
//!
//! Applications with SCRAM-SHA-512 in their own settings need every password there. For them a rotation goes through
//! `Preparing` and `Overlapping` twice: first the Secret names SCRAM-SHA-256 with the present password, then
//! SCRAM-SHA-512 with the new one. A password that the user provides skips the first overlap, because applications may
//! have it already.
//!
//! Each phase is written to the Secret before Kafka is changed for it, so that the rotation continues after a crash.

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// How long it takes at most until all brokers have what one of them reports. They read the same log, and a broker
/// that is further behind is fenced (`broker.session.timeout.ms`, 9 s) or about to be.
pub const PROPAGATION_DELAY: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
pub enum Phase {
    #[default]
    Steady,
    Preparing,
    Overlapping,
    Ending,
}

/// The state of a user's rotation, which is stored with the credentials.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Rotation {
    /// The request that was carried out last, or that is in progress.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request: Option<String>,
    pub phase: Phase,
    pub since: jiff::Timestamp,
    /// Number of the credentials in the Secret, starting with 1.
    pub generation: u32,
    /// SCRAM iterations of the password in Kafka. `None`: they are derived from the password.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub iterations: Option<u32>,
    /// SCRAM iterations of the next password.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_iterations: Option<u32>,
}

/// What the next phase depends on.
#[derive(Clone, Copy, Debug)]
pub struct Facts<'a> {
    /// `spec.authentication.rotation.request`.
    pub request: Option<&'a str>,
    /// The Secret with the password that the user provides contains a new one.
    pub other_password: bool,
    /// Since when Kafka has been observed to have everything that the phase requires; `None` while something is
    /// missing.
    pub in_place_since: Option<jiff::Timestamp>,
    pub overlap: Duration,
    pub now: jiff::Timestamp,
}

impl Rotation {
    /// Credentials that were never rotated.
    pub fn first(request: Option<&str>, now: jiff::Timestamp) -> Self {
        Self {
            request: request.map(str::to_owned),
            phase: Phase::Steady,
            since: now,
            generation: 1,
            iterations: None,
            next_iterations: None,
        }
    }

    /// Adopts a user that already has a password in Kafka, for the first mechanism, the second or both. If the
    /// password is the same (`is_known`), it keeps working with all mechanisms, because applications may use any. A
    /// different one is set for one mechanism, and the old one works with the other until the overlap is over.
    #[must_use]
    pub fn over(self, is_known: bool, by_first: bool, by_second: bool) -> Self {
        match (is_known, by_first, by_second) {
            (true, _, false) => self,
            // From the third password on, Kafka has it for both mechanisms.
            (true, _, true) => Self { generation: 3, ..self },
            (false, by_first, _) => Self {
                phase: Phase::Overlapping,
                generation: if by_first { 2 } else { 3 },
                ..self
            },
        }
    }

    /// Continues after a deleted user of the same name, whose certificate number `last` may still be valid: the new
    /// certificate gets the next number, and the name of the last one gets no ACLs. `None`: the number is already
    /// higher.
    pub fn after(&self, last: u32, now: jiff::Timestamp) -> Option<Self> {
        (self.generation <= last).then(|| Self {
            phase: Phase::Ending,
            since: now,
            generation: last.saturating_add(1),
            ..self.clone()
        })
    }

    /// Whether no rotation has begun for this request yet.
    pub fn is_open(&self, request: Option<&str>) -> bool {
        request.is_some() && request != self.request.as_deref()
    }

    /// The next phase, if the current one is over.
    pub fn next(&self, facts: &Facts<'_>) -> Option<Self> {
        let is_requested = self.is_open(facts.request);
        let has_reached_all_brokers = facts
            .in_place_since
            .is_some_and(|since| time_left(since, PROPAGATION_DELAY, facts.now).is_zero());
        let enter = |phase| {
            Some(Self {
                phase,
                since: facts.now,
                ..self.clone()
            })
        };

        match self.phase {
            Phase::Steady if is_requested || facts.other_password => Some(Self {
                request: facts.request.map(str::to_owned).or_else(|| self.request.clone()),
                ..enter(Phase::Preparing)?
            }),
            // A client that reads the next credentials from the Secret may connect to any broker.
            Phase::Preparing if has_reached_all_brokers => Some(Self {
                generation: self.generation.saturating_add(1),
                ..enter(Phase::Overlapping)?
            }),
            Phase::Overlapping if time_left(self.since, facts.overlap, facts.now).is_zero() => enter(Phase::Ending),
            Phase::Ending if facts.in_place_since.is_some() => enter(Phase::Steady),
            _ => None,
        }
    }

    /// The next phase for a password. `takes_two_turns`: a request stays open while the first turn changes the
    /// mechanism.
    pub fn next_for_password(&self, facts: &Facts<'_>, takes_two_turns: bool) -> Option<Self> {
        let prepare = |from: &Self| {
            Self {
                phase: Phase::Steady,
                ..from.clone()
            }
            .next(facts)
        };

        let mut next = match self.next(facts) {
            _ if facts.other_password && self.phase != Phase::Preparing => prepare(self)?,
            Some(next) if next.phase == Phase::Overlapping && next.uses_second_mechanism() && facts.other_password => {
                prepare(&next)?
            }
            Some(next) if next.phase == Phase::Ending && next.uses_second_mechanism() => prepare(&next).unwrap_or(next),
            next => next?,
        };

        if next.phase == Phase::Preparing && !next.uses_second_mechanism() && takes_two_turns {
            next.request.clone_from(&self.request);
        }

        Some(next)
    }

    /// Time until the phase can end; zero if that doesn't depend on time, or if Kafka lacks something. The other
    /// arguments are those of [`Facts`].
    pub fn wait(&self, overlap: Duration, in_place_since: Option<jiff::Timestamp>, now: jiff::Timestamp) -> Duration {
        match self.phase {
            Phase::Steady | Phase::Ending => Duration::ZERO,
            Phase::Preparing => in_place_since.map_or(Duration::ZERO, |since| time_left(since, PROPAGATION_DELAY, now)),
            Phase::Overlapping => time_left(self.since, overlap, now),
        }
    }

    /// Whether the Secret uses the second mechanism, SCRAM-SHA-256.
    pub const fn uses_second_mechanism(&self) -> bool {
        self.generation.is_multiple_of(2)
    }

    /// Generations whose names should have the user's ACLs, and those whose names should have none.
    pub fn generations(&self) -> (Vec<u32>, Vec<u32>) {
        let current = self.generation;
        let previous = current.saturating_sub(1);

        match self.phase {
            Phase::Preparing => (vec![current, current.saturating_add(1)], Vec::new()),
            Phase::Overlapping => (vec![previous, current], Vec::new()),
            Phase::Ending => (vec![current], vec![previous]),
            Phase::Steady => (vec![current], Vec::new()),
        }
    }
}

/// What is left at `now` of a time of this `length` that began at `since`.
fn time_left(since: jiff::Timestamp, length: Duration, now: jiff::Timestamp) -> Duration {
    let passed = Duration::try_from(now.duration_since(since)).unwrap_or_default();
    length.saturating_sub(passed)
}

/// The name in Kafka of a certificate's holder. Kafka can't revoke a certificate, but a name can lose its ACLs. So
/// the holder of the second certificate has another name, and the first name loses its ACLs. The name of a
/// `KafkaUser` can't contain `~`.
pub fn principal_name(user: &str, generation: u32) -> String {
    match generation {
        0 | 1 => user.to_owned(),
        number => format!("{user}~{number}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn at(second: i64) -> jiff::Timestamp {
        jiff::Timestamp::from_second(second).unwrap()
    }

    fn facts(request: Option<&str>, now: i64) -> Facts<'_> {
        Facts {
            request,
            other_password: false,
            in_place_since: Some(at(0)),
            overlap: Duration::from_mins(1),
            now: at(now),
        }
    }

    #[test]
    fn a_rotation_goes_through_all_phases() {
        let mut rotation = Rotation::first(None, at(0));
        let mut seen = Vec::new();

        for now in 0..300 {
            if let Some(next) = rotation.next(&facts(Some("1"), now)) {
                rotation = next;
                seen.push((now, rotation.phase, rotation.uses_second_mechanism()));
            }
        }

        assert_eq!((rotation.generation, rotation.request.as_deref()), (2, Some("1")));
        let expected = [
            (0, Phase::Preparing, false),
            (5, Phase::Overlapping, true),
            (65, Phase::Ending, true),
            (66, Phase::Steady, true),
        ];
        assert_eq!(seen, expected);
    }

    #[test]
    fn the_secret_waits_until_all_brokers_have_a_password_that_kafka_got_late() {
        let rotation = Rotation::first(None, at(0)).next(&facts(Some("1"), 0)).unwrap();
        let phase = |since: Option<i64>, now| {
            let facts = Facts {
                in_place_since: since.map(at),
                ..facts(Some("1"), now)
            };
            rotation.next(&facts).map(|next| next.phase)
        };

        assert_eq!(phase(None, 100), None, "Kafka was unreachable");
        assert_eq!(phase(Some(100), 104), None, "another broker may not have it yet");
        assert_eq!(phase(Some(100), 105), Some(Phase::Overlapping));
    }

    #[test]
    fn without_a_new_request_no_rotation_begins() {
        let rotation = Rotation::first(Some("1"), at(0));
        for request in [None, Some("1")] {
            assert_eq!(rotation.next(&facts(request, 1_000)), None);
        }

        let other = Facts {
            other_password: true,
            ..facts(None, 1)
        };
        let next = rotation.next(&other).unwrap();
        assert_eq!((next.phase, next.request.as_deref()), (Phase::Preparing, Some("1")));
    }

    #[test]
    fn a_password_that_kafka_already_has_keeps_working() {
        let over = |is_known, (by_first, by_second)| {
            let rotation = Rotation::first(None, at(0)).over(is_known, by_first, by_second);
            (rotation.phase, rotation.generation, rotation.uses_second_mechanism())
        };

        assert_eq!(over(true, (true, false)), (Phase::Steady, 1, false));
        assert_eq!(over(true, (true, true)), (Phase::Steady, 3, false), "by both");
        assert_eq!(over(true, (false, true)), (Phase::Steady, 3, false), "by both");
        for by_second in [false, true] {
            let replaced = over(false, (true, by_second));
            assert_eq!(
                replaced,
                (Phase::Overlapping, 2, true),
                "the old one stays by the first"
            );
        }
        assert_eq!(over(false, (false, true)), (Phase::Overlapping, 3, false));
    }

    #[test]
    fn certificate_numbers_continue_after_those_of_a_deleted_user() {
        let first = Rotation::first(None, at(0));
        let next = first.after(2, at(1)).unwrap();
        assert_eq!(next.generations(), (vec![3], vec![2]));
        assert_eq!(next.after(2, at(2)), None);
    }

    proptest! {
        /// Whatever happens when, the Secret never contains credentials that Kafka wasn't observed to have, and old
        /// credentials work until their overlap is over.
        #[test]
        fn no_phase_begins_early(steps in prop::collection::vec((any::<bool>(), 0_i64..100, any::<bool>()), 1..60)) {
            let mut rotation = Rotation::first(None, at(0));
            let mut now = 0;
            let mut in_place_since = None;

            for (count, (in_place, passes, asks)) in steps.into_iter().enumerate() {
                now += passes;
                in_place_since = in_place.then(|| in_place_since.unwrap_or(now));
                let request = format!("{count}");
                let in_place_since = in_place_since.map(at);
                let facts = Facts { in_place_since, ..facts(asks.then_some(request.as_str()), now) };
                let Some(next) = rotation.next(&facts) else { continue };
                let lasted = now - rotation.since.as_second();
                match (rotation.phase, next.phase) {
                    (Phase::Steady, Phase::Preparing) => prop_assert!(asks),
                    (Phase::Preparing, Phase::Overlapping) => {
                        prop_assert!(in_place_since.is_some_and(|since| now - since.as_second() >= 5));
                        prop_assert_eq!(next.generation, rotation.generation + 1);
                    }
                    (Phase::Overlapping, Phase::Ending) => prop_assert!(lasted >= 60),
                    (Phase::Ending, Phase::Steady) => prop_assert!(in_place),
                    other => prop_assert!(false, "{:?}", other),
                }
                rotation = next;
            }
        }
    }

    #[test]
    fn the_first_certificate_has_the_plain_name() {
        let names = [0, 1, 2, 10].map(|generation| principal_name("app", generation));
        assert_eq!(names, ["app", "app", "app~2", "app~10"]);
    }
}
