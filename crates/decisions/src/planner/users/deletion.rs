//! Decides what is deleted from Kafka for a deleted user, and when nothing is left. What doesn't belong to the resource
//! stays: if the resource was never applied, that is everything.

use super::acl::user_acls::wanted_acls;
use super::change::{AccessChange, QUOTA_BATCH};
use super::credentials::scram::scram_removal;
use super::foreign_access::Others;
use super::input::{ClusterFacts, Users};
use super::known::{KnownAcls, KnownUser, RunningJob};
use super::ownership::lasting_acls;
use super::principals::{has_finalizer, mtls_names, name_of, names_in_kafka, reported_generation};
use super::record::{RecordedUser, UserRecord};
use super::snapshot::UsersSnapshot;
use super::validation;
use crate::planner::users::acl::batches::PrincipalAcls;
use crate::planner::users::credentials::revoked_certificates::Certificates;
use crate::planner::users::quotas;
use productionkafka_api::{KafkaUser, UserAuthenticationType};
use productionkafka_kafka_client::AclBinding;
use std::collections::BTreeSet;
use std::time::Duration;

/// Added to the lifetime of certificates: one may have been issued while its user was being deleted, and clocks differ.
pub const EXPIRY_MARGIN: Duration = Duration::from_hours(1);

/// ACLs to delete from one principal.
pub struct Revocation {
    pub acls: BTreeSet<AclBinding>,
    /// What stays, because it doesn't belong to the resource.
    pub left: PrincipalAcls,
}

/// The deletions for a limited number of users.
#[derive(Default)]
pub struct RevocationBatch {
    pub change: AccessChange,
    pub revocations: Vec<Revocation>,
    /// The limit has kept other users out.
    pub has_more: bool,
}

/// The deletions for users that are being deleted, for a limited number of them. If another user has the same name in
/// Kafka, everything under that name stays, because it belongs to the other user.
pub fn next_revocations(users: Users<'_>, snapshot: &UsersSnapshot) -> RevocationBatch {
    let names_in_use = validation::allowed_names(users.staying, users.known);
    let mut batch = RevocationBatch::default();

    let leaving = users.leaving.iter().filter(|user| has_finalizer(user));
    for user in leaving.filter(|user| !names_in_use.contains(&name_of(user))) {
        if batch.change.scram.deletions.len().max(batch.revocations.len()) >= QUOTA_BATCH {
            batch.has_more = true;
            break;
        }

        let Some((known, others)) = users.get(user).zip(users.others_of(user)) else {
            continue;
        };

        let of_user = deletions_of(user, others, snapshot);
        batch.change.scram.deletions.extend(of_user.scram.deletions);
        batch.change.quotas.extend(of_user.quotas);
        batch
            .revocations
            .extend(revocations_of(user, known, others, users.acls, snapshot));
    }

    batch
}

/// The ACLs of a user that is being deleted, under each of its names.
fn revocations_of(
    user: &KafkaUser,
    known_user: &KnownUser,
    others: &Others,
    known: &KnownAcls,
    snapshot: &UsersSnapshot,
) -> Vec<Revocation> {
    let is_certain = known.has_listed_jobs && known.jobs.iter().all(|job| job.grants.is_some());
    if !is_certain {
        return Vec::new();
    }

    let revocation = |name: String| {
        let principal = format!("User:{name}");
        let all = wanted_acls(user, known_user, known, &principal);
        let left = lasting_acls(user, others, &name);
        let acls: BTreeSet<AclBinding> = all.difference(&left).cloned().collect();

        let is_known = !acls.is_empty() && known.in_kafka.has(&PrincipalAcls::of(&principal, &all));
        // Kubernetes may run a Job's pod again, which would bring the ACLs back.
        let is_free = !known.jobs.iter().any(|job| job.changes(&principal));
        (is_known && is_free).then(|| Revocation {
            acls,
            left: PrincipalAcls::of(&principal, &left),
        })
    };

    names_in_kafka(user, snapshot)
        .into_iter()
        .filter_map(revocation)
        .collect()
}

/// What still has to be deleted from Kafka: the user's credentials and quotas. `revocations_of` has the ACLs.
pub fn deletions_of(user: &KafkaUser, others: &Others, snapshot: &UsersSnapshot) -> AccessChange {
    let mut change = AccessChange::default();
    for name in names_in_kafka(user, snapshot) {
        let entity = quotas::entity(&name);
        let actual = snapshot.quotas.get(&entity);
        change
            .quotas
            .extend(quotas::change(entity, None, actual, &others.quotas));

        // The operator creates passwords for SCRAM users only. Any other password belongs to somebody else.
        if user.spec.authentication.kind == UserAuthenticationType::ScramSha512 {
            change.scram.deletions.extend(scram_removal(&name, snapshot));
        }
    }

    change
}

/// Whether nothing that belongs to the resource is left in Kafka.
pub fn is_gone(users: Users<'_>, user: &KafkaUser, snapshot: Option<&UsersSnapshot>) -> bool {
    let Some(others) = users.others_of(user) else {
        return true;
    };
    let Some(snapshot) = snapshot else { return false };

    // An ACL Job that is running, or that an earlier process may have started, could still write ACLs of the user.
    if !users.acls.has_listed_jobs || users.acls.jobs.iter().any(|job| may_change(job, &name_of(user))) {
        return false;
    }

    let has_own_acls = |name: &String| {
        let left = PrincipalAcls::of(&format!("User:{name}"), &lasting_acls(user, others, name));
        !users.acls.in_kafka.has(&left)
    };
    let change = deletions_of(user, others, snapshot);
    change.scram.is_empty() && change.quotas.is_empty() && !names_in_kafka(user, snapshot).iter().any(has_own_acls)
}

/// Whether the Job may still write ACLs for a name of the user, also one that Kafka doesn't know yet.
pub(super) fn may_change(job: &RunningJob, own: &str) -> bool {
    let is_own = |principal: &String| {
        principal
            .strip_prefix("User:")
            .is_some_and(|name| name == own || mtls_names(name, own))
    };
    job.grants.as_ref().is_none_or(|grants| grants.keys().any(is_own))
}

/// The certificates of a user that is being deleted, if it has had any.
pub fn certificates_to_revoke(
    user: &KafkaUser,
    known: &KnownUser,
    leaf_lifetime: Duration,
    now: jiff::Timestamp,
) -> Option<Certificates> {
    let is_holder = user.spec.authentication.kind == UserAuthenticationType::Mtls && known.ownership.others.is_some();
    if !is_holder {
        return None;
    }

    let own = known.secret.credentials.as_ref().map(|own| own.rotation.generation);
    let generation = own.unwrap_or_else(|| reported_generation(user));
    let deleted = user.metadata.deletion_timestamp.as_ref().map(|time| time.0);
    Some(certificates(generation, deleted, leaf_lifetime, now))
}

/// The user of a removed team has no time of deletion, nor has one whose resource is gone. The nearest hour keeps the
/// record the same meanwhile.
pub(super) fn certificates(
    generation: u32,
    deleted: Option<jiff::Timestamp>,
    leaf_lifetime: Duration,
    now: jiff::Timestamp,
) -> Certificates {
    let deleted = deleted.or(now.round(jiff::Unit::Hour).ok()).unwrap_or(now);
    let lifetime = leaf_lifetime.saturating_add(EXPIRY_MARGIN);
    Certificates {
        generation,
        until: deleted.checked_add(lifetime).unwrap_or(deleted),
    }
}

/// What the logins of a user that is being deleted may do. `None` if it has no access to lose.
pub fn logins_to_reserve(
    user: &KafkaUser,
    known: &KnownUser,
    managed: &UserRecord,
    facts: &ClusterFacts<'_>,
) -> Option<RecordedUser> {
    let others = known.ownership.others.as_ref().filter(|_| has_finalizer(user))?;
    let entry = RecordedUser::deleted(user, others, managed, &facts.cluster.teams, facts.metadata_version);
    Some(entry)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{Edit, World, acl, login, reading, sha512, unknown_job, user};
    use serde_json::json;

    #[test]
    fn only_what_certainly_belongs_to_a_deleted_user_is_revoked_at_once() {
        // The numbers of passwords and of principals.
        let cases: [(&str, Edit, [usize; 2]); 5] = [
            ("as it was applied", |_| {}, [1, 1]),
            (
                "never applied",
                |world| world.known_mut("app").ownership.others = None,
                [0, 0],
            ),
            (
                "a Job may change it",
                |world| world.acls.jobs.push(unknown_job()),
                [1, 0],
            ),
            (
                "Kafka has other ACLs",
                |world| world.add_to_kafka(acl("app", "by-hand")),
                [1, 0],
            ),
            (
                "a successor takes over",
                |world| {
                    world.add_new(user("next", &login(&json!({"principalName": "app"}))));
                },
                [0, 0],
            ),
        ];

        for (what, edit, expected) in cases {
            let mut world = World::empty();
            world.add_deleted(user("app", &reading("carts")));
            world.add_to_kafka(acl("app", "carts"));
            world.snapshot.scram.insert("app".into(), vec![sha512(5_000)]);
            edit(&mut world);

            let batch = next_revocations(world.users(), &world.snapshot);
            assert_eq!(
                [batch.change.scram.deletions.len(), batch.revocations.len()],
                expected,
                "{what}"
            );
        }
    }

    #[test]
    fn a_user_is_gone_once_nothing_is_left_or_can_come_back() {
        let cases: [(&str, Edit, bool); 5] = [
            ("nothing is left", |_| {}, true),
            ("an ACL", |world| world.add_to_kafka(acl("app", "carts")), false),
            (
                "a password",
                |world| world.snapshot.scram = [("app".into(), vec![sha512(5_000)])].into(),
                false,
            ),
            ("a Job", |world| world.acls.jobs.push(unknown_job()), false),
            ("Jobs weren't listed", |world| world.acls.has_listed_jobs = false, false),
        ];

        for (what, edit, expected) in cases {
            let mut world = World::empty();
            world.add_deleted(user("app", &reading("carts")));
            edit(&mut world);
            assert_eq!(
                is_gone(world.users(), &world.leaving[0], Some(&world.snapshot)),
                expected,
                "{what}"
            );
        }
    }
}
