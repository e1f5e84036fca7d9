//! Users whose resource is gone although their access wasn't revoked: Kafka didn't answer, or somebody has removed the
//! finalizer. Decides what a new resource of the same name takes over, and what is deleted from Kafka. Pure.

use super::change::AccessChange;
use super::credentials::open_connections::hash_of_all;
use super::credentials::revoked_certificates::Former;
use super::credentials::scram::scram_removal;
use super::deletion::{certificates, may_change};
use super::input::Users;
use super::known::KnownAcls;
use super::principals::{bindings_of, has_finalizer, name_of, names_with_certificates};
use super::record::{RecordedUser, UserRecord};
use super::snapshot::UsersSnapshot;
use super::succession::can_take_over;
use crate::model::Cluster;
use crate::planner::teams;
use crate::planner::users::acl::line;
use crate::planner::users::quotas as quota;
use jiff::Timestamp;
use productionkafka_api::{KafkaUser, Team, UserAuthenticationType};
use productionkafka_kafka_client::{AclBinding, AclPermission};
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// What a new resource of the same name takes over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Handover {
    Nothing,
    /// It replaces the password in one step, and may bring one that only an existing user can have.
    Password,
    /// It also has the same ACLs, so its applications work without an interruption.
    Everything,
    /// It manages the name by now.
    Done,
}

pub struct PendingDeletion {
    pub uid: String,
    pub user: RecordedUser,
    pub handover: Handover,
}

/// The users in the record `deleted`, and those in `managed` that have no resource. `has_vanished`: whether it's
/// certain that no resource has this uid.
pub fn pending_deletions(
    users: Users<'_>,
    deleted: &UserRecord,
    managed: &UserRecord,
    teams: &[Team],
    has_vanished: impl Fn(&str, &RecordedUser) -> bool,
) -> Vec<PendingDeletion> {
    let leaving = users.leaving.iter().filter(|user| has_finalizer(user));
    let present = users.staying.iter().chain(leaving);
    let by_uid: HashMap<&str, &KafkaUser> = present
        .filter_map(|user| Some((user.metadata.uid.as_deref()?, user.as_ref())))
        .collect();

    let is_gone = |uid: &str, entry: &RecordedUser| match by_uid.get(uid) {
        Some(user) => !entry.is_login_of(user),
        None => has_lost_team(entry, teams) || has_vanished(uid, entry),
    };
    let vanished = managed.iter().filter(|(uid, entry)| is_gone(uid, entry));
    let gone: BTreeMap<&String, &RecordedUser> = vanished.chain(deleted.iter()).collect();
    if gone.is_empty() {
        return Vec::new();
    }

    let mut successors: HashMap<String, Vec<&KafkaUser>> = HashMap::new();
    for user in users.staying {
        successors.entry(name_of(user)).or_default().push(user);
    }

    let mut pending = Vec::new();
    for (uid, entry) in gone {
        let mut user = entry.clone();
        // The ACLs of others were under the name of the first certificate.
        if has_lost_team(entry, teams) || entry.generation > Some(1) {
            user.other_acls.clear();
        }

        let asking = successors.get(&entry.name).map_or_default(Vec::as_slice);
        pending.push(PendingDeletion {
            uid: uid.clone(),
            handover: handover(users, uid, entry, asking, deleted.get(uid).is_some()),
            user,
        });
    }
    pending
}

fn has_lost_team(entry: &RecordedUser, all: &[Team]) -> bool {
    entry.team.as_ref().is_some_and(|namespace| {
        let owner = teams::owner_of_user(&entry.name, all);
        owner.is_none_or(|owner| owner.namespace != *namespace)
    })
}

/// `asking`: the resources that ask for the name. `was_deleted`: the operator has seen the deletion.
fn handover(users: Users<'_>, uid: &str, entry: &RecordedUser, asking: &[&KafkaUser], was_deleted: bool) -> Handover {
    let manages_name = |user: &&KafkaUser| users.is_applied(user) && user.metadata.uid.as_deref() != Some(uid);
    if asking.iter().any(manages_name) {
        return Handover::Done;
    }

    let [successor] = asking else {
        return Handover::Nothing;
    };
    let Some(known) = users.get(successor) else {
        return Handover::Nothing;
    };
    if known.succession.is_blocked() || !can_take_over(successor, known, entry.kind) {
        return Handover::Nothing;
    }

    // A restore from a backup gives the resource another uid, and brings its Secret. After a deletion, the Secret proves
    // nothing: the user may have been deleted because it has leaked.
    let is_restored = !was_deleted && known.secret.credentials.is_some();
    let brings_password = successor.spec.authentication.password_from.is_some();
    let has_login = match entry.kind {
        UserAuthenticationType::ScramSha512 | UserAuthenticationType::Mtls => is_restored || brings_password,
        UserAuthenticationType::ServiceAccount | UserAuthenticationType::External => true,
    };

    if has_login && entry.acls == Some(hash_of_all(&bindings_of(successor, &entry.name))) {
        Handover::Everything
    } else if brings_password {
        Handover::Password
    } else {
        Handover::Nothing
    }
}

impl PendingDeletion {
    pub const fn loses_acls(&self) -> bool {
        matches!(self.handover, Handover::Nothing | Handover::Password)
    }

    /// Whether an ACL Job of the former resource could still bring ACLs back.
    pub fn may_regain_acls(&self, acls: &KnownAcls) -> bool {
        let may_write = !acls.has_listed_jobs || acls.jobs.iter().any(|job| may_change(job, &self.user.name));
        self.loses_acls() && may_write
    }

    /// Adds the certificates and the logins that outlive the user to their record.
    pub fn reserve_name(&self, former: &mut Former, cluster: &Cluster, snapshot: &UsersSnapshot, now: Timestamp) {
        let name = &self.user.name;
        if let Some(reservation) = self.user.reservation(&self.uid, cluster, Some(snapshot), now) {
            former.reserve(name, reservation, now);
        }

        if let Some(recorded) = self.user.generation.filter(|_| self.loses_acls()) {
            let names = self.names(snapshot);
            let in_kafka = names.iter().filter_map(|name| name.rsplit_once('~')?.1.parse().ok());
            let generation = in_kafka.fold(recorded, u32::max);
            former.add(
                name,
                certificates(generation, None, cluster.security.leaf_lifetime, now),
            );
        }
    }

    fn names(&self, snapshot: &UsersSnapshot) -> Vec<String> {
        if self.user.kind == UserAuthenticationType::Mtls {
            return names_with_certificates(&self.user.name, snapshot);
        }
        vec![self.user.name.clone()]
    }
}

/// What deleted users still have in Kafka.
pub struct Leftovers {
    pub change: AccessChange,
    /// The Allows come first, so that none outlasts its Deny.
    pub acls: Vec<AclBinding>,
    /// The users that have any of it.
    pub names: BTreeSet<String>,
}

/// What has to be deleted from Kafka.
pub fn leftovers(pending: &[PendingDeletion], snapshot: &UsersSnapshot) -> Leftovers {
    let mut change = AccessChange::default();
    let mut acls: Vec<AclBinding> = Vec::new();
    let mut names = BTreeSet::new();
    let count =
        |change: &AccessChange, acls: &[AclBinding]| change.scram.deletions.len() + change.quotas.len() + acls.len();

    for deletion in pending.iter().filter(|deletion| deletion.loses_acls()) {
        let user = &deletion.user;
        // Kafka rejects a request that names a user twice. Another entry of that name follows in the next one.
        if names.contains(&user.name) {
            continue;
        }

        let before = count(&change, &acls);
        if user.kind == UserAuthenticationType::ScramSha512 && deletion.handover == Handover::Nothing {
            change.scram.deletions.extend(scram_removal(&user.name, snapshot));
        }

        for name in deletion.names(snapshot) {
            let entity = quota::entity(&name);
            let actual = snapshot.quotas.get(&entity);
            change
                .quotas
                .extend(quota::change(entity, None, actual, &user.other_quotas));

            let granted = snapshot.acls.get(&format!("User:{name}")).into_iter().flatten();
            acls.extend(
                granted
                    .filter(|acl| !user.other_acls.contains(&line::write(acl)))
                    .cloned(),
            );
        }
        if count(&change, &acls) > before {
            names.insert(user.name.clone());
        }
    }

    acls.sort_by_key(|acl| acl.permission == AclPermission::Deny);
    Leftovers { change, acls, names }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::credentials::credential_rotation::Phase;
    use crate::planner::users::tests::{World, acl, reading, sha512, stored_password, topics, user};
    use serde_json::{Value, json};

    fn record(entry: &Value) -> UserRecord {
        UserRecord::read([("former".to_owned(), entry.to_string())].into())
    }

    #[test]
    fn the_acls_of_others_and_a_password_that_is_being_replaced_stay() {
        let mut world = World::empty();
        world.add_to_kafka(acl("app", "carts"));
        world.add_to_kafka(acl("app", "by-hand"));
        world.snapshot.scram.insert("app".into(), vec![sha512(5_000)]);

        for (kind, handover, passwords) in [
            ("ScramSha512", Handover::Nothing, 1),
            ("ScramSha512", Handover::Password, 0),
            ("External", Handover::Nothing, 0),
        ] {
            let entry = json!({"name": "app", "type": kind, "otherAcls": [line::write(&acl("app", "by-hand"))]});
            let twice = ["first", "second"].map(|uid| PendingDeletion {
                uid: uid.into(),
                user: RecordedUser::parse(&entry.to_string()).unwrap(),
                handover,
            });

            let left = leftovers(&twice, &world.snapshot);
            assert_eq!(topics(&left.acls), ["carts"]);
            assert_eq!(left.change.scram.deletions.len(), passwords, "{kind} {handover:?}");
        }
    }

    #[test]
    fn a_resource_that_may_still_exist_keeps_its_access_while_its_team_does() {
        let world = World::empty();
        for (team, is_certain, expected) in [("shop", false, 0), ("shop", true, 1), ("removed", false, 1)] {
            let managed = record(&json!({"name": "shop-app", "type": "Mtls", "team": team}));
            let none = UserRecord::default();
            let pending = pending_deletions(world.users(), &none, &managed, &world.cluster.teams, |_, _| is_certain);
            assert_eq!(pending.len(), expected, "{team} {is_certain}");
        }
    }

    #[test]
    fn only_the_same_acls_with_a_login_are_taken_over() {
        // The type, the successor's topic, whether it has a Secret, and whether the operator has seen the deletion.
        for (kind, topic, has_secret, was_deleted, expected) in [
            ("ServiceAccount", "news", false, true, Handover::Everything),
            ("ServiceAccount", "salaries", false, true, Handover::Nothing),
            ("ScramSha512", "news", true, false, Handover::Everything),
            ("ScramSha512", "news", true, true, Handover::Nothing),
            ("Mtls", "news", true, false, Handover::Everything),
            ("Mtls", "news", false, false, Handover::Nothing),
        ] {
            let mut patch = reading(topic);
            patch["spec"]["authentication"] = json!({"type": kind});
            let successor = user("app", &patch);
            let acls = hash_of_all(&[acl("app", "news")].into());
            let entry = json!({"name": name_of(&successor), "type": kind, "acls": acls});

            let mut world = World::empty();
            world.add_new(successor).secret.credentials = has_secret.then(|| stored_password(Phase::Steady, 1));
            let deleted = if was_deleted {
                record(&entry)
            } else {
                UserRecord::default()
            };

            let pending = pending_deletions(world.users(), &deleted, &record(&entry), &[], |_, _| true);
            assert_eq!(
                pending[0].handover, expected,
                "{kind} {topic} {has_secret} {was_deleted}"
            );
        }
    }
}
