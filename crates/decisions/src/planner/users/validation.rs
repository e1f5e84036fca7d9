//! Finds users whose spec can't be applied.
//!
//! A user that may not have its name is rejected, and keeps what it had. So is a new user with a mistake. Of a user that
//! exists in Kafka, all that is valid is applied.

use super::credentials::scram::GUARD;
use super::input::{ClusterFacts, Users};
use super::known::{KnownUser, Succession};
use super::principals::{mtls_names, name_of, principal_of, reported_generation};
use super::snapshot::UsersSnapshot;
use crate::model::names::is_reserved_secret;
use crate::model::stars;
use crate::model::validate::findings::{Severity, shortened};
use crate::model::validate::metadata;
use crate::model::{Finding, Findings, principals, quantities};
use crate::planner::ready_state::{self, ReadyState};
use crate::planner::reasons::UserReason;
use crate::planner::teams::budget::Verdict;
use crate::planner::users::acl::bindings;
use jiff::Timestamp;
use kube::ResourceExt;
use productionkafka_api::{KafkaUser, TeamResource, UserAuthenticationType};
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

/// Maximum length of a message about the metadata of a Secret, in bytes.
const MAX_MESSAGE_LENGTH: usize = 400;

/// Part of the subject of every certificate that the operator creates for itself and for nodes.
const ORGANISATION: &str = "O=productionkafka";

/// Names of the operator and of nodes that have a password in Kafka. Anybody who knows such a password has all
/// permissions of that name, and no ACL shows it.
pub fn impostors(snapshot: &UsersSnapshot) -> Vec<String> {
    let known = principals::all().filter(|name| snapshot.scram.contains_key(*name));
    known.map(str::to_owned).collect()
}

const PRINCIPAL_NAME: &str = "spec.authentication.principalName";

/// The severity of what an applied user may keep, although a new one wouldn't get it.
const TOLERATED: Severity = Severity::Warning { reason: "Tolerated" };

/// Problems with the users of a cluster, by the users' names.
#[derive(Default)]
pub struct UserFindings {
    /// Users whose spec can't be applied.
    pub refused: HashMap<String, ReadyState>,
    /// Users that keep what they have, except for what their rejected spec takes away.
    pub partial: HashMap<String, ReadyState>,
    /// Users that keep something which a new user wouldn't get.
    pub tolerated: HashMap<String, Finding>,
    /// Users whose quotas don't fit into their team's budget, and what the others use.
    pub budgets: Verdict,
}

/// Names in Kafka of all users that may have them.
pub fn allowed_names(staying: &[Arc<KafkaUser>], users: &HashMap<String, KnownUser>) -> HashSet<String> {
    let may_have_name = |user: &&Arc<KafkaUser>| {
        let succession = users.get(&user.full_name()).map(|known| &known.succession);
        succession.is_none_or(|succession| !succession.is_blocked() && succession.predecessor.is_none())
    };
    staying.iter().filter(may_have_name).map(|user| name_of(user)).collect()
}

/// Checks all users of a cluster. `predecessors`: the deleted user that each has to wait for, if any.
pub fn of(users: Users<'_>, facts: &ClusterFacts<'_>, predecessors: &HashMap<String, String>) -> UserFindings {
    let owners = owners_of_names(users);

    let mut findings = UserFindings::default();
    for user in users.staying {
        let name = user.full_name();
        let other = owners.get(&name_of(user)).filter(|owner| owner.full_name() != name);
        let rejection = users
            .get(user)
            .and_then(|known| of_deleted_user(user, &known.succession, facts))
            .or_else(|| other.map(|other| taken(user, other)))
            .or_else(|| ready_state::of_stub(user.as_ref()))
            .or_else(|| predecessors.get(&name).map(|deleted| after_revocation(user, deleted)));
        if let Some(state) = rejection {
            findings.refused.insert(name, state);
            continue;
        }

        let is_applied = users.is_applied(user);
        if let Err(state) = ReadyState::check_stars(&stars::of_user(&user.spec).errors) {
            if !is_applied {
                findings.refused.insert(name, state);
                continue;
            }
            findings.partial.insert(name.clone(), state);
        }
        let of_fields = || field_finding(user, users.staying, facts.metadata_version, is_applied);
        let Some(finding) = anonymous_name(user, facts).or_else(of_fields) else {
            continue;
        };
        match finding.severity {
            Severity::Error | Severity::Awaited => {
                findings.partial.remove(&name);
                findings.refused.insert(name, invalid(&finding));
            }
            Severity::FieldError => drop(findings.partial.insert(name, invalid(&finding))),
            Severity::Warning { .. } => drop(findings.tolerated.insert(name, finding)),
        }
    }

    findings
}

/// The resource that gets each name in Kafka: the oldest one that asks for it.
fn owners_of_names(users: Users<'_>) -> HashMap<String, &Arc<KafkaUser>> {
    // A team's resource may be old, and allowed only now.
    let is_newcomer = |user: &KafkaUser| user.team().is_some() && !users.is_applied(user);
    let age = |user: &KafkaUser| (is_newcomer(user), user.creation_timestamp(), user.full_name());

    let mut owners: HashMap<String, &Arc<KafkaUser>> = HashMap::new();
    let is_blocked = |user: &KafkaUser| users.get(user).is_some_and(|known| known.succession.is_blocked());
    for user in users.staying.iter().filter(|user| !is_blocked(user)) {
        let owner = owners.entry(name_of(user)).or_insert(user);
        if age(user) < age(owner) {
            *owner = user;
        }
    }
    owners
}

fn after_revocation(user: &KafkaUser, deleted: &str) -> ReadyState {
    let message = format!(
        "the access of the deleted KafkaUser {deleted} is being revoked; then this resource manages {}",
        name_of(user)
    );
    ReadyState::waiting(UserReason::NameTaken, &message)
}

fn anonymous_name(user: &KafkaUser, facts: &ClusterFacts<'_>) -> Option<Finding> {
    let is_taken = facts.cluster.security.anonymous.is_some() && principal_of(user) == principals::ANONYMOUS;
    let message = "the cluster has a listener without a login, so its security.authorization.anonymous has the roles of \
                   ANONYMOUS: delete this resource";
    is_taken.then(|| Finding::error(PRINCIPAL_NAME, message))
}

/// The most severe problem in the spec of one user.
fn field_finding(
    user: &KafkaUser,
    staying: &[Arc<KafkaUser>],
    metadata_version: Option<i32>,
    is_applied: bool,
) -> Option<Finding> {
    let of_limits = limit_finding(user, staying, is_applied);
    if of_limits
        .as_ref()
        .is_some_and(|found| found.severity == Severity::Error)
    {
        return of_limits;
    }

    let mistake = bindings::finding(&user.spec, metadata_version).or_else(|| invalid_overlap(user));
    mistake
        .map(|found| lowered_if(is_applied, Severity::FieldError, found))
        .or(of_limits)
}

/// Why a new user would be rejected by any version of Kafka. `all`: the users of its cluster.
pub fn own_rejection(user: &KafkaUser, all: &[Arc<KafkaUser>]) -> Option<ReadyState> {
    field_finding(user, all, Some(i32::MAX), false).as_ref().map(invalid)
}

fn invalid(finding: &Finding) -> ReadyState {
    ReadyState::invalid(UserReason::Invalid, finding)
}

fn lowered_if(is_lowered: bool, severity: Severity, error: Finding) -> Finding {
    if is_lowered {
        Finding { severity, ..error }
    } else {
        error
    }
}

/// Rejects a user because an older resource manages the same user in Kafka.
pub fn taken(user: &KafkaUser, other: &KafkaUser) -> ReadyState {
    let message = format!(
        "KafkaUser {0} manages {1}; this resource manages it once KafkaUser {0} is deleted",
        other.full_name(),
        name_of(user)
    );
    ReadyState::refused(UserReason::NameTaken, &message)
}

/// The state of a user whose name is blocked.
fn of_deleted_user(user: &KafkaUser, succession: &Succession, facts: &ClusterFacts<'_>) -> Option<ReadyState> {
    let Some(key) = &succession.unreadable_entry else {
        return Some(of_certificate(user, succession.name_blocked_until?, facts));
    };

    let message = format!(
        "the entry {key} of ConfigMap {} can't be read, so a deleted user may still have the name {}: correct the entry, \
         or remove it if nobody can have that user's credentials",
        facts.cluster.names.former_users(),
        name_of(user)
    );
    Some(ReadyState::refused(UserReason::NameTaken, &message))
}

/// Rejects a user because a deleted user's certificate has its name: Kafka would give the user's ACLs to that
/// certificate.
fn of_certificate(user: &KafkaUser, until: Timestamp, facts: &ClusterFacts<'_>) -> ReadyState {
    let name = name_of(user);
    let message = format!(
        "a certificate of a deleted KafkaUser has the name {name} and may be valid until {}: choose another name, or \
         wait until then; if nobody can have its key, remove {} from ConfigMap {}",
        until.strftime("%Y-%m-%d %H:%M UTC"),
        name.split('~').next().unwrap_or(&name),
        facts.cluster.names.former_users()
    );
    ReadyState::refused(UserReason::NameTaken, &message)
}

/// Checks the user's names, its number of ACLs and the metadata of its Secret. An applied user may keep what it has,
/// unless that is another's name.
fn limit_finding(user: &KafkaUser, staying: &[Arc<KafkaUser>], is_applied: bool) -> Option<Finding> {
    let name = name_of(user);
    if let Some(found) = reserved(&name, staying) {
        let is_harmless = !principals::all().any(|own| own == name) && !is_certificate(&name, staying);
        return Some(lowered_if(is_applied && is_harmless, TOLERATED, found));
    }

    if let Some((count, found)) = bindings::excess(&user.spec) {
        // The status counts the ACLs that the user has.
        let present = user.status.as_ref().and_then(|status| status.acl_count);
        let has_as_many = present.is_some_and(|present| usize::try_from(present).is_ok_and(|present| present >= count));
        let severity = if has_as_many { TOLERATED } else { Severity::FieldError };
        return Some(lowered_if(is_applied, severity, found));
    }

    let found = of_secret(user).or_else(|| reserved_alias(user))?;
    Some(lowered_if(is_applied, TOLERATED, found))
}

/// Checks the labels and annotations that the user wants its Secret to have. Those of the operator always win.
fn of_secret(user: &KafkaUser) -> Option<Finding> {
    let mut findings = Findings::default();
    metadata::of_object(&user.spec.secret, "spec.secret", &mut findings);

    let first = findings.0.into_iter().next()?;
    Some(Finding::error(
        shortened(first.path, MAX_MESSAGE_LENGTH),
        shortened(first.message, MAX_MESSAGE_LENGTH),
    ))
}

/// The other user that has, or will have, a certificate with this name.
fn holder<'a>(name: &str, staying: &'a [Arc<KafkaUser>]) -> Option<&'a Arc<KafkaUser>> {
    let (base, _) = name.split_once('~').filter(|(base, _)| mtls_names(name, base))?;
    let is_holder =
        |user: &&Arc<KafkaUser>| user.spec.authentication.kind == UserAuthenticationType::Mtls && name_of(user) == base;
    staying.iter().find(is_holder)
}

/// Whether another user's certificate with this name exists or is being created.
fn is_certificate(name: &str, staying: &[Arc<KafkaUser>]) -> bool {
    let number = name.split_once('~').and_then(|(_, number)| number.parse::<u32>().ok());
    let last = holder(name, staying).map(|user| reported_generation(user));
    number.zip(last).is_some_and(|(number, last)| number <= last)
}

/// Whether the name belongs to the operator or to Kafka.
pub(super) fn is_built_in(name: &str) -> bool {
    [GUARD, "ANONYMOUS"].contains(&name) || name.contains(ORGANISATION)
}

/// Why no user may have this name in Kafka: it belongs to the operator or to Kafka, or it's the name of another user's
/// present or future certificate.
fn reserved(name: &str, staying: &[Arc<KafkaUser>]) -> Option<Finding> {
    let owner = if is_built_in(name) {
        "the operator or of Kafka".to_owned()
    } else {
        format!("KafkaUser {}", holder(name, staying)?.full_name())
    };
    let message = format!("{name} is a name of {owner}: choose another one");
    Some(Finding::error(PRINCIPAL_NAME, message))
}

fn invalid_overlap(user: &KafkaUser) -> Option<Finding> {
    let overlap = &user.spec.authentication.rotation.as_ref()?.overlap;
    quantities::duration(overlap).is_none().then(|| {
        let message = format!("{:?} isn't a duration, such as 24h", overlap.0);
        Finding::error("spec.authentication.rotation.overlap", message)
    })
}

/// Why the user can't have its alias. A cluster stops if the name of a new node's Secret is taken.
fn reserved_alias(user: &KafkaUser) -> Option<Finding> {
    let alias = user.spec.secret_alias.as_ref()?;
    let is_reserved = user.team().is_none() && is_reserved_secret(alias, user.cluster_name());

    is_reserved.then(|| {
        let message = format!("the operator needs names like {alias} for its own Secrets: choose another");
        Finding::error("spec.secretAlias", message)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::foreign_access::Others;
    use crate::planner::users::tests::{World, login, user};
    use serde_json::json;

    #[test]
    fn names_of_the_operator_and_of_other_users_certificates_are_rejected() {
        let user =
            json!({"metadata": {"name": "app"}, "spec": {"cluster": "orders", "authentication": {"type": "Mtls"}}});
        let staying = [Arc::new(serde_json::from_value(user).unwrap())];
        let is_refused = |name: &str| reserved(name, &staying).is_some();

        for name in ["CN=kafka-acl-sync,O=productionkafka", GUARD, "ANONYMOUS", "app~2"] {
            assert!(is_refused(name), "{name}");
        }
        for name in ["app", "other~2", "app~blue", "CN=billing,O=example"] {
            assert!(!is_refused(name), "{name}");
        }
    }

    #[test]
    fn only_an_applied_user_may_keep_what_a_new_one_would_not_get() {
        let alias = json!({"spec": {"secretAlias": "orders-cluster-ca"}});
        let overlap = login(&json!({"rotation": {"overlap": "soon"}}));
        let node = login(&json!({"principalName": principals::NODE.subject}));

        for (patch, is_applied, expected) in [
            (&json!({}), false, "accepted"),
            (&alias, false, "refused"),
            (&alias, true, "tolerated"),
            (&overlap, false, "refused"),
            (&overlap, true, "partial"),
            (&node, true, "refused"),
        ] {
            let mut world = World::empty();
            world.add_new(user("app", patch)).ownership.others = is_applied.then(Others::default);

            let findings = of(world.users(), &world.facts(), &HashMap::new());
            let actual = match (findings.refused.len(), findings.tolerated.len()) {
                (0, 0) if !findings.partial.is_empty() => "partial",
                (0, 0) => "accepted",
                (0, _) => "tolerated",
                _ => "refused",
            };
            assert_eq!(actual, expected, "{patch}");
        }
    }

    #[test]
    fn the_oldest_resource_gets_a_name_unless_it_is_new_in_a_team() {
        let created = |year: u16| {
            json!({"metadata": {"creationTimestamp": format!("{year}-01-01T00:00:00Z")},
                "spec": {"authentication": {"principalName": "shop-app"}}})
        };

        for (older, refused) in [("old", "young"), ("shop/old", "shop/old")] {
            let mut world = World::empty();
            world.add_new(user("young", &created(2026)));
            world.add_new(user(older, &created(2025)));

            let findings = of(world.users(), &world.facts(), &HashMap::new());
            assert_eq!(findings.refused.into_keys().collect::<Vec<_>>(), [refused]);
        }
    }
}
