//! What the operator must know to revoke a user's access without its resource. Anybody who may edit a `KafkaUser` can
//! remove its finalizer, so each applied user is in the record of managed users. One that is deleted while Kafka doesn't
//! answer is in the record of deleted users, which has the same format. Pure.

use super::acl::{bindings, line};
use super::credentials::open_connections::{self, Reservation, ReservedAcls, hash_of_all};
use super::foreign_access::Others;
use super::input::Users;
use super::known::KnownUser;
use super::ownership::lasting_acls;
use super::principals::{bindings_of, mtls_names, name_of, reported_generation};
use super::snapshot::UsersSnapshot;
use super::validation;
use crate::model::{Cluster, principals};
use crate::planner::{ready_state, teams};
use crate::render::hash_of;
use jiff::Timestamp;
use kube::ResourceExt;
use productionkafka_api::{KafkaUser, Team, TeamResource, UserAuthenticationType};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

/// A ConfigMap holds 1 MiB. An entry takes about 120 bytes.
const MAX_BYTES: usize = 900_000;
/// From this size on, entries don't list single ACLs.
const MAX_DETAILED_BYTES: usize = 100_000;

/// The key of the teams' prefixes. All other keys are uids.
const TEAMS: &str = "teams";

/// An entry of a record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RecordedUser {
    /// The name in Kafka.
    pub name: String,
    #[serde(rename = "type")]
    pub(super) kind: UserAuthenticationType,
    /// What the principal had before its resource. It stays.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) other_acls: BTreeSet<String>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) other_quotas: BTreeSet<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub team: Option<String>,
    /// Number of its last certificate, unless the record of certificates has that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) generation: Option<u32>,
    /// Hash of the ACLs of its last valid spec.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) acls: Option<String>,
    /// The same ACLs, one by one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    reserved: Option<ReservedAcls>,
}

impl RecordedUser {
    fn named(name: String, kind: UserAuthenticationType) -> Self {
        Self {
            name,
            kind,
            other_acls: BTreeSet::new(),
            other_quotas: BTreeSet::new(),
            team: None,
            generation: None,
            acls: None,
            reserved: None,
        }
    }

    fn of(user: &KafkaUser, others: &Others) -> Self {
        Self {
            other_acls: others.acls.iter().map(line::write).collect(),
            other_quotas: others.quotas.clone(),
            team: user.team().map(str::to_owned),
            ..Self::named(name_of(user), user.spec.authentication.kind)
        }
    }

    /// The entry of a user that stays. `None` if it was never applied.
    fn managed(user: &KafkaUser, known: &KnownUser, before: Option<&Self>) -> Option<Self> {
        let mut entry = Self::of(user, known.ownership.others.as_ref()?);
        entry.acls = if known.gets_access() && known.access.partial.is_none() {
            Some(hash_of_all(&bindings_of(user, &entry.name)))
        } else {
            before.and_then(|before| before.acls.clone())
        };

        if entry.kind == UserAuthenticationType::Mtls {
            let own = known.secret.credentials.as_ref().map(|own| own.rotation.generation);
            let recorded = before.and_then(|before| before.generation);
            entry.generation = own.max(recorded).or_else(|| Some(reported_generation(user)));
        }
        Some(entry)
    }

    /// The entry of a user that is being deleted.
    pub fn deleted(
        user: &KafkaUser,
        others: &Others,
        managed: &UserRecord,
        teams: &[Team],
        metadata_version: Option<i32>,
    ) -> Self {
        let mut entry = Self::of(user, others);
        entry.other_acls = lasting_acls(user, others, &entry.name)
            .iter()
            .map(line::write)
            .collect();

        // An edit that was rejected, or would have been, must not widen what the user's logins may do later.
        if is_valid(user, teams, metadata_version) {
            let listed = bindings_of(user, &entry.name);
            entry.acls = Some(hash_of_all(&listed));
            entry.reserved = Some(ReservedAcls::of_spec(&listed, &others.acls));
        } else {
            let before = user.uid().and_then(|uid| managed.get(&uid));
            entry.acls = before.and_then(|before| before.acls.clone());
        }
        entry
    }

    /// Somebody may have edited the entry, so it must have a name that a `KafkaUser` can have.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let user: Self = serde_json::from_str(text).map_err(|error| error.to_string())?;
        if !is_name_of_user(&user.name) {
            return Err(format!("no KafkaUser can have the name {:?}", user.name));
        }
        Ok(user)
    }

    /// Whether the resource still asks for this login. It can ask for another one after it has lost its status.
    pub(super) fn is_login_of(&self, user: &KafkaUser) -> bool {
        self.kind == user.spec.authentication.kind && self.name == name_of(user)
    }

    /// What its logins may do after it has lost its access now.
    pub fn reservation(
        &self,
        uid: &str,
        cluster: &Cluster,
        snapshot: Option<&UsersSnapshot>,
        now: Timestamp,
    ) -> Option<Reservation> {
        let acls = self.reserved.clone().unwrap_or_else(|| {
            let in_kafka = snapshot.and_then(|snapshot| snapshot.acls.get(&format!("User:{}", self.name)));
            ReservedAcls::observed(in_kafka, self.acls.as_ref())
        });
        Reservation::new(
            uid.to_owned(),
            self.kind,
            acls,
            open_connections::lifetime(cluster),
            now,
        )
    }

    fn others(&self) -> Others {
        let principal = format!("User:{}", self.name);
        let acls = self.other_acls.iter().filter_map(|text| line::read(text, &principal));
        Others {
            acls: acls.collect(),
            quotas: self.other_quotas.clone(),
        }
    }

    fn text(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }
}

fn is_valid(user: &KafkaUser, all: &[Team], metadata_version: Option<i32>) -> bool {
    let is_within_team = |team: &Team| teams::grant_rejection(user, team, None).is_none();
    ready_state::of_stub(user).is_none()
        && validation::own_rejection(user, &[]).is_none()
        && bindings::finding(&user.spec, metadata_version).is_none()
        && (user.team().is_none() || teams::team_of(user, all).is_some_and(is_within_team))
}

fn is_name_of_user(name: &str) -> bool {
    // The names of the operator's own principals begin with a space.
    format!("User:{name}") != principals::EVERYONE && !name.starts_with(' ') && !validation::is_built_in(name)
}

/// The content of one of the two ConfigMaps.
#[derive(Default)]
pub struct UserRecord {
    /// By the uid of the `KafkaUser`.
    users: BTreeMap<String, RecordedUser>,
    /// The teams' `userPrefixes`, by their namespaces.
    teams: BTreeMap<String, Vec<String>>,
    /// They stay as they are. Each has its text, and the reason.
    unreadable: BTreeMap<String, (String, String)>,
    /// Size of `users`.
    bytes: usize,
    /// All users were compared with it since it was read.
    is_compared: bool,
    /// It differs from the ConfigMap.
    pub is_changed: bool,
}

impl UserRecord {
    pub fn read(texts: BTreeMap<String, String>) -> Self {
        let mut record = Self::default();
        for (key, text) in texts {
            let parsed = if key == TEAMS {
                let teams = serde_json::from_str(&text).map_err(|error| error.to_string());
                teams.map(|teams| record.teams = teams)
            } else {
                RecordedUser::parse(&text).map(|user| record.put(&key, user))
            };
            if let Err(why) = parsed {
                record.unreadable.insert(key, (text, why));
            }
        }

        record.is_changed = false;
        record
    }

    pub fn texts(&self) -> BTreeMap<String, String> {
        let unreadable = self
            .unreadable
            .iter()
            .map(|(key, (text, _))| (key.clone(), text.clone()));
        let users = self.users.iter().map(|(uid, user)| (uid.clone(), user.text()));
        let mut texts: BTreeMap<String, String> = unreadable.chain(users).collect();
        if !self.teams.is_empty() {
            texts.insert(TEAMS.into(), serde_json::to_string(&self.teams).unwrap_or_default());
        }
        texts
    }

    /// The key of an entry that can't be read, and the reason.
    pub fn first_unreadable(&self) -> Option<(&String, &String)> {
        self.unreadable.first_key_value().map(|(key, (_, why))| (key, why))
    }

    pub fn get(&self, uid: &str) -> Option<&RecordedUser> {
        self.users.get(uid)
    }

    /// The entry of a resource that now asks for another login. The one in Kafka is still that of the entry.
    pub fn former_login(&self, user: &KafkaUser) -> Option<&RecordedUser> {
        self.get(&user.uid()?).filter(|entry| !entry.is_login_of(user))
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&String, &RecordedUser)> {
        self.users.iter()
    }

    /// Returns `false` if there is no room for the entry.
    pub fn insert(&mut self, uid: &str, mut user: RecordedUser) -> bool {
        if self.bytes > MAX_DETAILED_BYTES {
            user.reserved = None;
        }
        if self.get(uid) == Some(&user) {
            return true;
        }

        let freed = self.get(uid).map_or(0, |before| size(uid, before));
        let has_room = self.bytes + size(uid, &user) <= MAX_BYTES + freed;
        if has_room {
            self.put(uid, user);
        }
        has_room
    }

    fn put(&mut self, uid: &str, user: RecordedUser) {
        self.remove(uid);
        self.unreadable.remove(uid);
        self.bytes += size(uid, &user);
        self.users.insert(uid.to_owned(), user);
        self.is_changed = true;
    }

    pub fn remove(&mut self, uid: &str) {
        if let Some(user) = self.users.remove(uid) {
            self.bytes = self.bytes.saturating_sub(size(uid, &user));
            self.is_changed = true;
        }
    }

    /// Adds the users that the operator has begun to manage, and follows their edits. One without room has only its
    /// finalizer.
    pub fn follow(&mut self, users: Users<'_>) {
        for user in users.staying {
            let is_due = |known: &&KnownUser| !self.is_compared || !known.status.is_settled;
            let Some(known) = users.get(user).filter(is_due) else {
                continue;
            };

            // The entry of its former login stays until that is revoked.
            let before = self.get(&known.uid);
            if before.is_none_or(|before| before.is_login_of(user))
                && let Some(entry) = RecordedUser::managed(user, known, before)
            {
                self.insert(&known.uid, entry);
            }
        }
        self.is_compared = true;
    }

    /// For the resources that were never applied, by their full names: what belonged to others under their name in
    /// Kafka. `None` if the operator doesn't manage that name.
    pub fn earlier_others(&self, users: Users<'_>) -> Vec<(String, Option<Others>)> {
        let new: Vec<_> = users.staying.iter().filter(|user| !users.is_applied(user)).collect();
        if new.is_empty() {
            return Vec::new();
        }

        let by_name: HashMap<&String, &RecordedUser> = self.users.values().map(|user| (&user.name, user)).collect();
        let others_of = |name: String| by_name.get(&name).map(|entry| entry.others());
        new.into_iter()
            .map(|user| (user.full_name(), others_of(name_of(user))))
            .collect()
    }

    pub fn note_teams(&mut self, teams: &[Team]) {
        let prefixes = prefixes_of(teams);
        if self.teams != prefixes {
            self.teams = prefixes;
            self.unreadable.remove(TEAMS);
            self.is_changed = true;
        }
    }

    /// Entries for the principals that belonged to a team, and now belong to no team, resource or entry. Somebody has
    /// made them with Kafka's tools, or their resource has vanished before it was recorded.
    pub fn left_by_teams(
        &self,
        teams: &[Team],
        users: Users<'_>,
        snapshot: &UsersSnapshot,
    ) -> BTreeMap<String, RecordedUser> {
        let mut left = BTreeMap::new();
        if self.teams == prefixes_of(teams) {
            return left;
        }

        let of_resources = users.staying.iter().chain(users.leaving).map(|user| name_of(user));
        let of_entries = self.users.values().map(|user| user.name.clone());
        let taken: HashSet<String> = of_resources.chain(of_entries).collect();
        let was_of_team = |name: &str| {
            let mut former = self.teams.iter();
            former.any(|(namespace, prefixes)| teams::has_user(namespace, prefixes, name))
        };

        let with_acls = snapshot.principals.iter().filter_map(|name| name.strip_prefix("User:"));
        for name in with_acls.chain(snapshot.scram.keys().map(String::as_str)) {
            let user = unrecorded(name, snapshot);
            let is_taken = taken.contains(name) || taken.contains(&user.name);
            if was_of_team(name) && teams::owner_of_user(name, teams).is_none() && !is_taken && is_name_of_user(name) {
                left.insert(format!("team_{}", hash_of(user.name.as_bytes())), user);
            }
        }
        left
    }
}

/// The entry of a principal of which only Kafka knows.
fn unrecorded(name: &str, snapshot: &UsersSnapshot) -> RecordedUser {
    if snapshot.scram.contains_key(name) {
        return RecordedUser::named(name.to_owned(), UserAuthenticationType::ScramSha512);
    }

    match name.split_once('~').filter(|(base, _)| mtls_names(name, base)) {
        Some((base, number)) => RecordedUser {
            generation: number.parse().ok(),
            ..RecordedUser::named(base.to_owned(), UserAuthenticationType::Mtls)
        },
        None => RecordedUser::named(name.to_owned(), UserAuthenticationType::External),
    }
}

fn prefixes_of(teams: &[Team]) -> BTreeMap<String, Vec<String>> {
    let of_team = |team: &Team| (team.namespace.clone(), team.user_prefixes.clone());
    teams.iter().map(of_team).collect()
}

fn size(uid: &str, user: &RecordedUser) -> usize {
    uid.len() + user.text().len()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::credentials::scram::GUARD;
    use crate::planner::users::tests::{World, acl, at, reading, sha512, user};
    use serde_json::json;

    #[test]
    fn an_entry_cannot_name_a_principal_of_the_operator_or_of_kafka() {
        for (name, expected) in [
            ("app", true),
            ("*", false),
            ("ANONYMOUS", false),
            (GUARD, false),
            (" kafka-node@internal", false),
        ] {
            let entry = json!({"name": name, "type": "ScramSha512"}).to_string();
            assert_eq!(RecordedUser::parse(&entry).is_ok(), expected, "{name}");
        }
    }

    #[test]
    fn an_entry_of_version_0_5_0_loses_no_key() {
        for kind in ["ScramSha512", "Mtls", "External"] {
            let sample = json!({"name": "app", "type": kind, "otherAcls": ["Allow Read on Literal Topic by-hand from *"],
                "otherQuotas": ["producer_byte_rate"]});
            assert_eq!(json!(RecordedUser::parse(&sample.to_string()).unwrap()), sample);
        }
    }

    #[test]
    fn the_record_is_limited_in_size() {
        let app = user("application-1234", &reading("carts"));
        let mut record = UserRecord::default();
        let entry = RecordedUser::deleted(&app, &Others::default(), &record, &[], Some(i32::MAX));

        let numbers = (0..10_000).filter(|number| record.insert(&format!("{number:036}"), entry.clone()));
        let count = numbers.count();
        assert!((7_000..10_000).contains(&count), "{count}");

        let bytes: usize = record.texts().iter().map(|(key, text)| key.len() + text.len()).sum();
        assert!(bytes <= MAX_BYTES, "{bytes}");
    }

    #[test]
    fn an_invalid_edit_does_not_widen_a_reservation() {
        let mut world = World::empty();
        world.add_to_kafka(acl("app", "news"));

        for (overlap, covered, uncovered) in [("1h", "salaries", "news"), ("soon", "news", "salaries")] {
            let mut patch = reading("salaries");
            patch["spec"]["authentication"] = json!({"rotation": {"overlap": overlap}});
            let app = user("app", &patch);

            let entry = RecordedUser::deleted(&app, &Others::default(), &UserRecord::default(), &[], Some(i32::MAX));
            let reservation = entry
                .reservation("uid", &world.cluster, Some(&world.snapshot), at(0))
                .unwrap();
            assert!(reservation.covers(&[acl("app", covered)].into()), "{overlap}");
            assert!(!reservation.covers(&[acl("app", uncovered)].into()), "{overlap}");
        }
    }

    #[test]
    fn a_removed_team_leaves_the_principals_that_no_resource_has() {
        let mut world = World::empty();
        world.add_applied(user("shop-of-owner", &json!({})));
        world.snapshot.scram.insert("shop-password".into(), vec![sha512(5_000)]);
        let account = "system:serviceaccount:shop:cart";
        for name in ["shop-of-owner", "shop-tls~2", "bank-app", account] {
            world.add_to_kafka(acl(name, "carts"));
        }
        let mut record = UserRecord::default();
        record.note_teams(&world.cluster.teams);

        let left = |teams: &[Team]| -> BTreeSet<String> {
            let entries = record.left_by_teams(teams, world.users(), &world.snapshot);
            entries.into_values().map(|user| user.name).collect()
        };
        assert!(left(&world.cluster.teams).is_empty());
        assert_eq!(
            left(&[]),
            ["shop-password", "shop-tls", account].map(String::from).into()
        );

        let mut heir = world.cluster.teams.clone();
        heir[0].namespace = "store".into();
        assert_eq!(left(&heir), [account.to_owned()].into());
    }
}
