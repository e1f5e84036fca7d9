//! Certificates that are still valid after their user was deleted. Kafka can't revoke a certificate: if a new user
//! got the name of a deleted one, the old certificate would have access again. So the names of such certificates are
//! recorded, and no new user gets them. The same record has the [`Reservation`]s for other logins.
//!
//! Pure: the time is a parameter, and the caller reads and writes the record.

use super::credential_rotation::principal_name;
use super::open_connections::{KEY_PREFIX, Reservation, key_of};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// Maximum number of deleted users in one record. Each takes at most 250 bytes, including metadata of the API server,
/// and an object can have 1.5 MB.
const MAX_USERS: usize = 5_000;

/// Maximum number of reservations, of those among them that have no end, and of the single ACLs that all of them list.
/// Together they take at most 480 KB.
const MAX_RESERVATIONS: usize = 2_000;
const MAX_WITHOUT_END: usize = 1_000;
const MAX_LISTED_ACLS: usize = 8_000;

/// Added to a reservation, so that it isn't written again in each reconciliation until the password is deleted.
const RESERVATION_MARGIN: Duration = Duration::from_mins(1);

/// The certificates of one deleted user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Certificates {
    /// Number of the last certificate. The first one is 1, and each has its own name in Kafka.
    pub generation: u32,
    /// When the last of them expires.
    pub until: Timestamp,
}

/// What deleted users may still have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Former {
    /// By the name of the deleted `KafkaUser`.
    certificates: BTreeMap<String, Certificates>,
    /// By their key.
    reservations: BTreeMap<String, Reservation>,
    /// They stay as they are, and block their names.
    unreadable: BTreeMap<String, String>,
}

impl Former {
    pub fn read<'a>(texts: impl Iterator<Item = (&'a str, &'a str)>) -> Self {
        let mut former = Self::default();
        for (key, text) in texts {
            let parsed = if key.starts_with(KEY_PREFIX) {
                serde_json::from_str(text).map(|entry| drop(former.reservations.insert(key.to_owned(), entry)))
            } else {
                serde_json::from_str(text).map(|entry| {
                    former.certificates.insert(key.to_owned(), entry);
                })
            };
            if parsed.is_err() {
                former.unreadable.insert(key.to_owned(), text.to_owned());
            }
        }
        former
    }

    pub fn texts(&self) -> BTreeMap<String, String> {
        fn entry<T: Serialize>((key, value): (&String, &T)) -> (String, String) {
            (key.clone(), serde_json::to_string(value).unwrap_or_default())
        }

        let readable = self
            .certificates
            .iter()
            .map(entry)
            .chain(self.reservations.iter().map(entry));
        readable.chain(self.unreadable.clone()).collect()
    }

    /// Adds the certificates of a user that is being deleted. If there are too many users, removes the one whose
    /// certificates expire first.
    pub fn add(&mut self, user: &str, new: Certificates) {
        if self.unreadable.contains_key(user) {
            return;
        }

        let known = self.certificates.entry(user.to_owned()).or_insert(new);
        known.generation = known.generation.max(new.generation);
        known.until = known.until.max(new.until);
        limit(&mut self.certificates, MAX_USERS, |certificates| {
            Some(certificates.until)
        });
    }

    /// Reserves the name in Kafka of a user that is being deleted. Reservations that have ended are only removed here,
    /// so that an idle cluster causes no write.
    pub fn reserve(&mut self, name: &str, mut new: Reservation, now: Timestamp) {
        let key = key_of(name);
        let known = self.reservations.get(&key);
        if self.unreadable.contains_key(&key)
            || known.is_some_and(|known| known.uid == new.uid && known.until >= new.until)
        {
            return;
        }

        self.reservations.retain(|_, reservation| reservation.until > now);
        new.until = new.until.checked_add(RESERVATION_MARGIN).unwrap_or(new.until);
        let listed: usize = self.reservations.values().map(|known| known.acls.listed()).sum();
        if listed + new.acls.listed() > MAX_LISTED_ACLS {
            new.acls.drop_lists();
        }

        match self.reservations.get_mut(&key) {
            // Some of the user's ACLs may be deleted by now.
            Some(known) if known.uid == new.uid => known.until = new.until,
            Some(known) => known.merge(new),
            None => drop(self.reservations.insert(key, new)),
        }

        // Those without an end have a limit of their own, or they would displace all others one day.
        limit(&mut self.reservations, MAX_WITHOUT_END, |reservation| {
            (!reservation.has_end()).then_some(reservation.since)
        });
        limit(&mut self.reservations, MAX_RESERVATIONS, |reservation| {
            Some(reservation.until)
        });
    }

    /// Ends what a resource has reserved for itself: it had lost its access with its team, and the logins are its own.
    pub fn note_return(&mut self, name: &str, uid: &str) {
        if self.reservation(name).is_none_or(|known| known.uid != uid) {
            return;
        }

        let key = key_of(name);
        match self.reservations.get_mut(&key) {
            // Its deletion then counts as that of a later user, with the ACLs that it has by then.
            Some(known) if known.is_shared => known.uid.clear(),
            _ => drop(self.reservations.remove(&key)),
        }
    }

    /// Removes certificates that have expired.
    pub fn expire(&mut self, now: Timestamp) {
        self.certificates.retain(|_, certificates| certificates.until > now);
    }

    pub fn of(&self, user: &str) -> Option<&Certificates> {
        self.certificates.get(user)
    }

    /// The reservation of this name in Kafka, which may have ended.
    pub fn reservation(&self, name: &str) -> Option<&Reservation> {
        if self.reservations.is_empty() {
            return None;
        }
        self.reservations.get(&key_of(name))
    }

    /// The deleted user whose certificate has this name in Kafka.
    pub fn holder(&self, name: &str) -> Option<(&str, &Certificates)> {
        let (base, generation) = match name.split_once('~') {
            Some((base, number)) => (base, number.parse().ok()?),
            None => (name, 1),
        };

        let (user, certificates) = self.certificates.get_key_value(base)?;
        let was_issued = generation <= certificates.generation && principal_name(user, generation) == name;
        was_issued.then_some((user.as_str(), certificates))
    }

    /// The keys of the entries that can't be read.
    pub fn unreadable(&self) -> impl Iterator<Item = &String> {
        self.unreadable.keys()
    }

    /// The key of such an entry that may be about this name in Kafka.
    pub fn unreadable_of(&self, name: &str) -> Option<&String> {
        let base = name.split_once('~').map_or(name, |(base, _)| base);
        self.unreadable().find(|key| *key == base || **key == key_of(name))
    }
}

/// Removes the entry with the lowest rank if more than `most` have one.
fn limit<T, R: Ord>(entries: &mut BTreeMap<String, T>, most: usize, rank: impl Fn(&T) -> Option<R>) {
    if entries.len() <= most {
        return;
    }

    let ranked = entries.iter().filter_map(|(key, entry)| Some((rank(entry)?, key)));
    let ranked: Vec<(R, &String)> = ranked.collect();
    if ranked.len() > most
        && let Some(key) = ranked.into_iter().min().map(|(_, key)| key.clone())
    {
        entries.remove(&key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::credentials::open_connections::ReservedAcls;
    use crate::planner::users::tests::acl;
    use productionkafka_api::UserAuthenticationType::{self, ScramSha512, ServiceAccount};
    use productionkafka_kafka_client::{AclBinding, AclPermission};
    use std::collections::BTreeSet;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn certificates(generation: u32, until: i64) -> Certificates {
        let until = at(until);
        Certificates { generation, until }
    }

    fn reservation(uid: &str, kind: UserAuthenticationType, acls: &BTreeSet<AclBinding>, second: i64) -> Reservation {
        let acls = ReservedAcls::of_spec(acls, &BTreeSet::new());
        Reservation::new(uid.into(), kind, acls, Duration::from_hours(1), at(second)).unwrap()
    }

    #[test]
    fn a_resource_that_returns_ends_only_its_own_reservation() {
        for (deleted, is_reserved) in [(&["own"][..], false), (&["other"], true), (&["other", "own"], true)] {
            let mut former = Former::default();
            for uid in deleted {
                former.reserve("app", reservation(uid, ServiceAccount, &BTreeSet::new(), 0), at(0));
            }

            former.note_return("app", "own");
            assert_eq!(former.reservation("app").is_some(), is_reserved, "{deleted:?}");
        }
    }

    #[test]
    fn every_name_of_a_valid_certificate_has_a_holder() {
        let mut former = Former::default();
        former.add("app", certificates(2, 100));
        former.add("app", certificates(1, 50));
        former.add("old", certificates(1, 10));
        former.expire(at(10));

        assert_eq!(
            former.of("app"),
            Some(&certificates(2, 100)),
            "the later end, the higher number"
        );
        assert_eq!(former.of("old"), None);
        for (name, is_held) in [
            ("app", true),
            ("app~2", true),
            ("app~3", false),
            ("app~1", false),
            ("other", false),
        ] {
            assert_eq!(former.holder(name).is_some(), is_held, "{name}");
        }

        let texts = former.texts();
        let again = Former::read(texts.iter().map(|(user, text)| (user.as_str(), text.as_str())));
        assert_eq!(again, former);
    }

    #[test]
    fn the_record_is_limited_in_size() {
        let mut former = Former::default();
        for number in 0..=MAX_USERS {
            let until = i64::try_from(number).unwrap();
            former.add(&format!("{number:060}"), certificates(1, until));
        }

        let acls = (0..100).map(|number| AclBinding {
            permission: [AclPermission::Allow, AclPermission::Deny][number % 2],
            ..acl("app", &number.to_string())
        });
        let acls = acls.collect();
        for kind in [ServiceAccount, ScramSha512] {
            for second in 0..=1_000 {
                let full = reservation(&"0".repeat(36), kind, &acls, second);
                former.reserve(&format!("{kind:?}{second}"), full, at(0));
            }
        }

        for (name, is_kept) in [
            ("ServiceAccount0", false),
            ("ServiceAccount1", true),
            ("ScramSha5121000", true),
        ] {
            assert_eq!(former.reservation(name).is_some(), is_kept, "{name}");
        }
        assert_eq!(former.reservations.len(), MAX_RESERVATIONS);
        assert_eq!(former.certificates.len(), MAX_USERS);
        assert_eq!(former.of(&format!("{:060}", 0)), None, "it ends first");
        let bytes: usize = former.texts().iter().map(|(user, text)| user.len() + text.len()).sum();
        assert!(bytes < 1024 * 1024, "{bytes}");
    }

    #[test]
    fn reading_and_writing_the_record_loses_nothing() {
        let of_0_5_0 = r#"{"generation":3,"until":"2027-02-01T10:20:30Z"}"#;
        let of_0_6_0 = r#"{"until":"2027-02-01T10:20:30Z","uid":"a","all":"0123456789","allowed":["1111111111"],"denied":["2222222222"]}"#;
        let key = key_of("reports");
        let sample = [("billing", of_0_5_0), (key.as_str(), of_0_6_0), ("edited", "{")];

        let mut former = Former::read(sample.into_iter());
        assert_eq!(former.of("billing").map(|billing| billing.generation), Some(3));
        assert!(former.reservation("reports").is_some());
        assert_eq!(former.unreadable().collect::<Vec<_>>(), ["edited"]);
        assert_eq!(former.unreadable_of("edited~2").map(String::as_str), Some("edited"));

        former.add("edited", certificates(1, 100));
        assert_eq!(
            former.texts(),
            sample.map(|(key, text)| (key.to_owned(), text.to_owned())).into()
        );
    }
}
