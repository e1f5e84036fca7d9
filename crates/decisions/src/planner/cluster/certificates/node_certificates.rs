//! Decides which certificate each node should run with, and whether it may keep a former one. Kafka reads the
//! certificates between nodes only when it starts. A certificate that was merely renewed by time is applied by the next
//! restart that happens anyway. Pure.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// Key in a node's Secret. Only the operator reads it.
pub const FORMER: &str = "former.json";
/// Maximum number of former certificates that are listed one by one.
const MAX_LISTED: usize = 4;
/// In place of a serial number: all certificates that are older than the listed ones, with the latest of their ends. A
/// node still runs with one if its restart was blocked during several renewals.
const OLDER_SERIAL: &str = "older";

/// A certificate that was replaced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PreviousCertificate {
    pub serial: String,
    pub not_after: Timestamp,
    /// A node may keep running with this certificate until `renewBefore` before its end: the next one differs only in
    /// its validity.
    pub tolerated: bool,
}

/// Adds `last` to the former certificates, the newest last.
pub fn succeeded(before: &[PreviousCertificate], last: PreviousCertificate) -> Vec<PreviousCertificate> {
    let tolerated = last.tolerated;
    let (dropped, kept) = before.split_at(before.len().saturating_sub(MAX_LISTED - 1));

    let end = dropped.iter().map(|former| former.not_after).max();
    let older = end.map(|not_after| PreviousCertificate {
        serial: OLDER_SERIAL.to_owned(),
        not_after,
        tolerated: false,
    });

    // If the last certificate must not stay in use, no earlier one may either.
    let kept = kept.iter().map(|former| PreviousCertificate {
        tolerated: former.tolerated && tolerated,
        ..former.clone()
    });

    let mut all: Vec<PreviousCertificate> = older.into_iter().chain(kept).collect();
    all.push(last);
    all
}

/// The text that is stored in the Secret.
pub fn write(formers: &[PreviousCertificate]) -> String {
    serde_json::to_string(formers).unwrap_or_default()
}

/// Without the text, there are none.
pub fn read(text: Option<&String>) -> serde_json::Result<Vec<PreviousCertificate>> {
    text.map_or_else(|| Ok(Vec::new()), |text| serde_json::from_str(text))
}

/// The certificates of all nodes.
#[derive(Clone, Debug, Default)]
pub struct NodeCertificates {
    /// Serial number of each node's newest certificate.
    pub serials: BTreeMap<i32, String>,
    pub formers: BTreeMap<i32, Vec<PreviousCertificate>>,
    pub renew_before: Duration,
}

impl NodeCertificates {
    /// Replaces the newest certificate, which expires at `end`. `by_time`: it's only replaced because of that.
    pub fn replaced(&mut self, id: i32, serial: &str, by_time: bool, end: Option<Timestamp>) {
        let last = self.serials.insert(id, serial.to_owned());
        if let (Some(serial), Some(not_after)) = (last, end) {
            let formers = self.formers.entry(id).or_default();
            let last = PreviousCertificate {
                serial,
                not_after,
                tolerated: by_time,
            };
            *formers = succeeded(formers, last);
        }
    }

    /// Serial number of the certificate that the node should run with. `runs` is the one that it runs with.
    pub fn wanted<'a>(&'a self, id: i32, runs: Option<&'a str>, now: Timestamp) -> Option<&'a str> {
        let newest = self.serials.get(&id)?.as_str();
        let may_keep = |serial: &str| {
            let former = self.former(id, serial);
            former.is_some_and(|former| former.tolerated && now < time_before(former.not_after, self.renew_before))
        };
        Some(runs.filter(|serial| may_keep(serial)).unwrap_or(newest))
    }

    /// Whether the node runs with a former certificate that has less than half of `renewBefore` left, so that the
    /// restart can't wait for a maintenance window.
    pub fn is_pressing(&self, id: i32, runs: Option<&str>, now: Timestamp) -> bool {
        let former = runs.and_then(|serial| self.former(id, serial));
        former.is_some_and(|former| now >= time_before(former.not_after, self.renew_before / 2))
    }

    /// When the former certificate expires that the node runs with.
    pub fn end_of_former(&self, id: i32, runs: Option<&str>) -> Option<Timestamp> {
        self.former(id, runs?).map(|former| former.not_after)
    }

    /// Whether the node runs with an expired certificate, which no other node accepts.
    pub fn has_ended(&self, id: i32, runs: Option<&str>, now: Timestamp) -> bool {
        self.end_of_former(id, runs).is_some_and(|end| end <= now)
    }

    fn former(&self, id: i32, serial: &str) -> Option<&PreviousCertificate> {
        let formers = self.formers.get(&id)?;
        let find = |serial: &str| formers.iter().find(|former| former.serial == serial);
        let is_former = self.serials.get(&id).is_some_and(|newest| newest != serial);

        if is_former {
            find(serial).or_else(|| find(OLDER_SERIAL))
        } else {
            find(serial)
        }
    }
}

fn time_before(end: Timestamp, by: Duration) -> Timestamp {
    end.checked_sub(by).unwrap_or(Timestamp::MIN)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(hour: i64) -> Timestamp {
        Timestamp::from_second(1_800_000_000 + hour * 3_600).unwrap()
    }

    fn former(serial: &str, end: i64, tolerated: bool) -> PreviousCertificate {
        PreviousCertificate {
            serial: serial.into(),
            not_after: at(end),
            tolerated,
        }
    }

    fn running(formers: Vec<PreviousCertificate>) -> NodeCertificates {
        NodeCertificates {
            serials: BTreeMap::from([(0, "new".to_owned())]),
            formers: BTreeMap::from([(0, formers)]),
            renew_before: Duration::from_hours(10),
        }
    }

    #[test]
    fn a_node_keeps_a_former_certificate_until_it_is_about_to_expire() {
        let by_time = running(vec![former("old", 100, true)]);
        let wanted = |hour| by_time.wanted(0, Some("old"), at(hour));
        assert_eq!((wanted(0), wanted(89)), (Some("old"), Some("old")));
        assert_eq!((wanted(90), wanted(200)), (Some("new"), Some("new")));
        assert_eq!(by_time.wanted(0, Some("unknown"), at(0)), Some("new"));
        assert_eq!(by_time.wanted(0, None, at(0)), Some("new"));
        assert_eq!(by_time.wanted(1, Some("old"), at(0)), None);

        let asked = running(vec![former("old", 100, false)]);
        assert_eq!(asked.wanted(0, Some("old"), at(0)), Some("new"));

        let pressing = |hour| by_time.is_pressing(0, Some("old"), at(hour));
        assert_eq!((pressing(94), pressing(95)), (false, true));
        assert!(!by_time.is_pressing(0, Some("new"), at(95)));
    }

    #[test]
    fn a_certificate_that_is_no_longer_listed_expires_too() {
        let renewed = (1..9).fold(Vec::new(), |all, end| {
            succeeded(&all, former(&end.to_string(), end, true))
        });
        let certificates = running(renewed);
        let has_ended = |serial, hour| certificates.has_ended(0, Some(serial), at(hour));
        assert_eq!((has_ended("1", 3), has_ended("1", 4)), (false, true));
        assert!(!has_ended("new", 100));
    }

    #[test]
    fn a_certificate_that_must_not_be_kept_ends_the_use_of_all_earlier_ones() {
        let first = succeeded(&[], former("a", 1, true));
        let second = succeeded(&first, former("b", 2, true));
        assert!(second.iter().all(|former| former.tolerated));
        let third = succeeded(&second, former("c", 3, false));
        assert!(third.iter().all(|former| !former.tolerated));
        let many = (0..9).fold(third, |all, end| succeeded(&all, former("x", end, true)));
        assert_eq!((many.len(), many[MAX_LISTED].not_after), (MAX_LISTED + 1, at(8)));
        assert_eq!(read(Some(&write(&many))).unwrap(), many);
        assert!(read(Some(&"[{".to_owned())).is_err());
    }
}
