//! Decides which ACLs each principal should have, and finds the principals for which Kafka has others.

use crate::model::principals::{self, ACL_JOB, ANONYMOUS, EVERYONE, Principals};
use crate::planner::teams;
use crate::planner::topics::probe_topic;
use crate::planner::users::acl::batches::PrincipalAcls;
use crate::planner::users::acl::neighbours::{Grantee, application_prefix};
use crate::planner::users::acl::{bindings, fence};
use crate::planner::users::input::{ClusterFacts, Users};
use crate::planner::users::known::{KnownAcls, KnownUser};
use crate::planner::users::ownership::lasting_acls;
use crate::planner::users::principals::{has_finalizer, mtls_names, name_in_generation, name_of, names_in_kafka};
use crate::planner::users::snapshot::UsersSnapshot;
use crate::planner::users::validation::allowed_names;
use productionkafka_api::{KafkaUser, TeamResource, UserAuthenticationType};
use productionkafka_kafka_client::AclBinding;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

pub type AclsByPrincipal = HashMap<String, BTreeSet<AclBinding>>;

/// Principals whose ACLs have to change. The ACLs themselves are only computed for those that fit into the next Job.
pub struct OutdatedPrincipals {
    pub principals: Vec<PrincipalAcls>,
    /// The user that each of them belongs to.
    owners: HashMap<String, Arc<KafkaUser>>,
    /// ACLs that stay when their resource is deleted.
    pub kept: AclsByPrincipal,
}

impl OutdatedPrincipals {
    pub fn bindings(
        &self,
        grant: &PrincipalAcls,
        users: &HashMap<String, KnownUser>,
        acls: &KnownAcls,
    ) -> BTreeSet<AclBinding> {
        if grant.size > 0
            && let Some(user) = self.owners.get(&grant.principal)
            && let Some(known) = users.get(&user.full_name())
        {
            return wanted_acls(user, known, acls, &grant.principal);
        }
        self.kept.get(&grant.principal).cloned().unwrap_or_default()
    }
}

/// The ACLs that the resource lists, and those that were there before it.
pub(crate) fn listed_acls(user: &KafkaUser, known: &KnownUser, principal: &str) -> BTreeSet<AclBinding> {
    let for_principal = |acl: &AclBinding| AclBinding {
        principal: principal.to_owned(),
        ..acl.clone()
    };

    let mut all = match known.access.partial_acls() {
        Some(partial) => partial.iter().map(for_principal).collect(),
        None => bindings::bindings(&user.spec, principal),
    };
    let of_others = known.ownership.others.iter().flat_map(|others| &others.acls);
    all.extend(of_others.map(for_principal));
    all
}

/// All ACLs that Kafka should have for a principal of the user: the listed ones, those that depend on its neighbours, and
/// the denials for topics that are closed.
pub fn wanted_acls(user: &KafkaUser, known: &KnownUser, acls: &KnownAcls, principal: &str) -> BTreeSet<AclBinding> {
    let mut all = listed_acls(user, known, principal);
    if has_application(user) {
        all.extend(Grantee::of(user, principal, &all).acls(&acls.neighbours));
    }
    all.extend(fence::denials(principal, &all, &acls.closed_topics));
    all
}

/// Whether the ACLs of the user depend on its neighbours.
pub fn has_application(user: &KafkaUser) -> bool {
    user.spec.roles.iter().any(|role| application_prefix(role).is_some())
}

/// The ACLs of those principals of the user that have the right ones, and that no Job may change.
pub fn settled_acls(user: &KafkaUser, known: &KnownUser, acls: &KnownAcls) -> AclsByPrincipal {
    let of_grant = |grant: &PrincipalAcls| {
        let principal = &grant.principal;
        let wanted = wanted_acls(user, known, acls, principal);

        let is_free = acls.has_listed_jobs && !acls.jobs.iter().any(|job| job.changes(principal));
        let is_in_place = *grant == PrincipalAcls::of(principal, &wanted) && acls.in_kafka.has(grant);
        (is_free && is_in_place).then(|| (principal.clone(), wanted))
    };
    known.access.grants.iter().filter_map(of_grant).collect()
}

/// The user's ACLs under each of its names. A user with certificates has two names during a rotation.
pub fn grants_of(
    user: &KafkaUser,
    known: &KnownUser,
    acls: &KnownAcls,
    snapshot: Option<&UsersSnapshot>,
) -> Vec<PrincipalAcls> {
    let grant = |name: String| {
        let principal = format!("User:{name}");
        PrincipalAcls::of(&principal, &wanted_acls(user, known, acls, &principal))
    };

    // While the Secret can't be written, a rotation must not go on: no name gains or loses all its ACLs.
    if user.spec.authentication.kind == UserAuthenticationType::Mtls && known.secret.inputs_hash.is_none() {
        let Some(snapshot) = snapshot else { return Vec::new() };
        let has_acls = |name: &String| snapshot.principals.contains(&format!("User:{name}"));
        return names_in_kafka(user, snapshot)
            .into_iter()
            .filter(has_acls)
            .map(grant)
            .collect();
    }

    let (with_acls, without_acls) = match &known.secret.credentials {
        Some(own) if user.spec.authentication.kind == UserAuthenticationType::Mtls => own.rotation.generations(),
        _ => (vec![1], Vec::new()),
    };

    let full = with_acls
        .into_iter()
        .map(|generation| grant(name_in_generation(user, generation)));
    let empty = without_acls
        .into_iter()
        .map(|generation| PrincipalAcls::none(&format!("User:{}", name_in_generation(user, generation))));

    full.chain(empty).collect()
}

/// The ACLs of users that Kafka isn't known to have.
pub fn missing_acls(users: Users<'_>, is_full: bool) -> OutdatedPrincipals {
    let mut missing = OutdatedPrincipals {
        principals: Vec::new(),
        owners: HashMap::new(),
        kept: kept_acls(users),
    };

    for user in users.staying {
        let is_due = |known: &&KnownUser| known.needs_comparison(is_full) && !known.access.needs_observation();
        let Some(known) = users.get(user).filter(is_due) else {
            continue;
        };

        let grants = known.access.grants.iter();
        for grant in grants.filter(|grant| !users.acls.in_kafka.has(grant)) {
            missing.owners.insert(grant.principal.clone(), Arc::clone(user));
            missing.principals.push(grant.clone());
        }
    }

    missing
}

/// ACLs that stay in Kafka without a resource, by principal.
fn kept_acls(users: Users<'_>) -> AclsByPrincipal {
    let kept_of_user = |user: &Arc<KafkaUser>| {
        let others = users.others_of(user)?;
        let name = name_of(user);
        let kept = lasting_acls(user, others, &name);
        (!kept.is_empty()).then(|| (format!("User:{name}"), kept))
    };

    let mut kept: AclsByPrincipal = users.leaving.iter().filter_map(kept_of_user).collect();
    let of_everyone = kept.entry(EVERYONE.to_owned()).or_default();
    of_everyone.insert(probe_topic::denial());
    kept
}

/// Whether a cluster that prunes may delete the ACLs of this principal. `knows_all_users`: of a team's namespace.
pub fn is_prunable(principal: &str, facts: &ClusterFacts<'_>, knows_all_users: impl Fn(&str) -> bool) -> bool {
    let name = principal.trim_start_matches("User:");
    let owner = teams::owner_of_user(name, &facts.cluster.teams);
    let is_managed_otherwise = principal == ANONYMOUS && facts.cluster.security.anonymous.is_some();
    let has_own_denials = facts.denies_writes || facts.cluster.tiered_storage.is_some();
    let is_of_operator = is_managed_otherwise || (principal == EVERYONE && has_own_denials);

    !is_of_operator && owner.is_none_or(|team| knows_all_users(&team.namespace))
}

/// Principals without a user that have more ACLs than `kept`, each with what it should have.
pub fn orphaned_acls(
    users: Users<'_>,
    facts: &ClusterFacts<'_>,
    snapshot: &UsersSnapshot,
    kept: &AclsByPrincipal,
    prunes: impl Fn(&str) -> bool,
) -> Vec<PrincipalAcls> {
    let orphaned = orphaned_principals(users, snapshot, prunes, facts.principals);

    let nothing = BTreeSet::new();
    let remaining = |principal: &String| PrincipalAcls::of(principal, kept.get(principal).unwrap_or(&nothing));
    orphaned
        .iter()
        .map(remaining)
        .filter(|grant| !users.acls.in_kafka.has(grant))
        .collect()
}

/// Principals with ACLs that nobody should have: users that are being deleted, replaced certificates, and the name that
/// ACL Jobs don't use in this cluster. With `prunes`, also all principals without a `KafkaUser`.
fn orphaned_principals(
    Users {
        staying,
        leaving,
        known: users,
        ..
    }: Users<'_>,
    snapshot: &UsersSnapshot,
    prunes: impl Fn(&str) -> bool,
    own: Principals,
) -> Vec<String> {
    let job_principals = own.of(ACL_JOB);

    let wanted: HashSet<&str> = users
        .values()
        .flat_map(|known| &known.access.grants)
        .map(|grant| grant.principal.as_str())
        .collect();
    let staying_names = allowed_names(staying, users);

    // Only its Secret says which of its names a user has now.
    let is_read = |user: &KafkaUser| {
        users
            .get(&user.full_name())
            .is_some_and(|known| known.secret.inputs_hash.is_some() && known.secret.credentials.is_some())
    };
    let unread = staying
        .iter()
        .filter(|user| user.spec.authentication.kind == UserAuthenticationType::Mtls && !is_read(user));
    let unread: HashSet<String> = unread.map(|user| name_of(user)).collect();

    let leaving_names: HashSet<String> = leaving
        .iter()
        .filter(|user| {
            has_finalizer(user)
                && users
                    .get(&user.full_name())
                    .is_some_and(|known| known.ownership.others.is_some())
        })
        .map(|user| name_of(user))
        .collect();

    let is_orphaned = |principal: &&String| {
        let Some(name) = principal.strip_prefix("User:") else {
            return prunes(principal);
        };
        let base = name
            .split_once('~')
            .filter(|(base, _)| mtls_names(name, base))
            .map(|(base, _)| base);
        let is_known = |names: &HashSet<String>| names.contains(name) || base.is_some_and(|base| names.contains(base));

        if [ACL_JOB.subject, ACL_JOB.reserved].contains(&name) {
            return !job_principals.contains(*principal);
        }
        if principals::all().any(|own| own == name) {
            return false;
        }

        if staying_names.contains(name) {
            // The ACLs are its own, or its spec was rejected and it keeps what it has.
            return false;
        }
        if let Some(base) = base.filter(|base| staying_names.contains(*base)) {
            return !unread.contains(base) && !wanted.contains(principal.as_str());
        }

        is_known(&leaving_names) || prunes(principal)
    };

    snapshot.principals.iter().filter(is_orphaned).cloned().collect()
}

/// Whether users that get their finalizer now can share the next Job. A Job that may take away an ACL never waits.
pub fn can_wait_for_more_users(users: Users<'_>, missing: &OutdatedPrincipals, snapshot: &UsersSnapshot) -> bool {
    let is_new = |grant: &PrincipalAcls| !snapshot.principals.contains(&grant.principal);
    let gets_finalizer = |user: &Arc<KafkaUser>| {
        let known = users.get(user);
        !has_finalizer(user) && known.is_some_and(|known| known.retries.finalizer_failed_at.is_none())
    };

    !missing.principals.is_empty() && missing.principals.iter().all(is_new) && users.staying.iter().any(gets_finalizer)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::principals::{MIRROR, OPERATOR};
    use crate::planner::users::tests::{World, acl, login, user};
    use serde_json::json;

    #[test]
    fn acls_are_orphaned_if_their_user_or_certificate_is_gone() {
        let mtls = login(&json!({"type": "Mtls"}));
        // The name in Kafka, and whether it's orphaned without and with pruning.
        for (name, expected) in [
            ("app", [false, false]),
            ("deleted", [true, true]),
            ("stranger", [false, true]),
            ("tls~2", [true, true]),
            ("unread~2", [false, false]),
            (MIRROR.reserved, [false, false]),
            (OPERATOR.reserved, [false, false]),
        ] {
            let mut world = World::empty();
            world.add_applied(user("app", &json!({})));
            world.add_applied(user("tls", &mtls));
            world.add_new(user("unread", &mtls));
            world.add_deleted(user("deleted", &json!({})));
            world.add_to_kafka(acl(name, "carts"));

            let is_orphaned = |prunes: bool| {
                !orphaned_principals(world.users(), &world.snapshot, |_| prunes, Principals::default()).is_empty()
            };
            assert_eq!([false, true].map(is_orphaned), expected, "{name}");
        }
    }

    #[test]
    fn pruning_leaves_everyone_only_the_denial_of_the_probe() {
        let remaining = PrincipalAcls::of(EVERYONE, &[probe_topic::denial()].into());
        for (acl, expected) in [(probe_topic::denial(), vec![]), (acl("*", "open"), vec![remaining])] {
            let mut world = World::empty();
            world.add_to_kafka(acl);

            let kept = kept_acls(world.users());
            let orphaned = orphaned_acls(world.users(), &world.facts(), &world.snapshot, &kept, |_| true);
            assert_eq!(orphaned, expected);
        }
    }

    #[test]
    fn pruning_spares_unknown_users_of_teams_and_the_denials_of_the_operator() {
        let world = World::empty();
        let facts = ClusterFacts {
            denies_writes: true,
            ..world.facts()
        };

        for (principal, knows_all_users, expected) in [
            ("User:stranger", false, true),
            ("User:shop-app", false, false),
            ("User:shop-app", true, true),
            (EVERYONE, true, false),
        ] {
            assert_eq!(
                is_prunable(principal, &facts, |_| knows_all_users),
                expected,
                "{principal}"
            );
        }
    }
}
