//! Finds users whose spec can't be applied.
//!
//! A user that may not have its name is rejected, and keeps what it had. So is a new user with a mistake. Of a user that
//! exists in Kafka, all that is valid is applied.

use super::credentials::scram::GUARD;
use super::input::ClusterFacts;
use super::known::{KnownUser, Succession};
use super::principals::{mtls_names, name_of, reported_generation};
use super::snapshot::UsersSnapshot;
use crate::model::names::is_reserved_secret;
use crate::model::validate::metadata;
use crate::model::{Findings, principals, quantities};
use crate::planner::ready_state::{self, ReadyState};
use crate::planner::reasons::UserReason;
use crate::planner::users::acl::bindings;
use jiff::Timestamp;
use kube::ResourceExt;
use productionkafka_api::{DurationText, KafkaUser, TeamResource, UserAuthenticationType};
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

/// A problem with a user.
enum Finding {
    Refused(ReadyState),
    /// The rest of the spec is applied.
    Partial(ReadyState),
    /// It breaks a rule that version 0.1.0 didn't have: the user keeps what it had before.
    Tolerated(String),
}

/// Problems with the users of a cluster, by the users' names.
#[derive(Default)]
pub struct UserFindings {
    /// Users whose spec can't be applied.
    pub refused: HashMap<String, ReadyState>,
    /// Users whose spec is applied in part.
    pub partial: HashMap<String, ReadyState>,
    /// Users that keep something which a new user wouldn't get.
    pub tolerated: HashMap<String, String>,
}

/// Whether a deleted user's certificate has, or may have, the name that this user asks for in Kafka.
fn is_blocked(user: &KafkaUser, users: &HashMap<String, KnownUser>) -> bool {
    users
        .get(&user.full_name())
        .is_some_and(|known| known.succession.is_blocked())
}

fn is_applied(user: &KafkaUser, users: &HashMap<String, KnownUser>) -> bool {
    users
        .get(&user.full_name())
        .is_some_and(|known| known.ownership.others.is_some())
}

/// The deleted user whose access has to be revoked before this one gets its name.
fn predecessor<'a>(user: &KafkaUser, users: &'a HashMap<String, KnownUser>) -> Option<&'a str> {
    users.get(&user.full_name())?.succession.predecessor.as_deref()
}

/// Names in Kafka of all users that may have them.
pub fn allowed_names(staying: &[Arc<KafkaUser>], users: &HashMap<String, KnownUser>) -> HashSet<String> {
    let unblocked = staying
        .iter()
        .filter(|user| !is_blocked(user, users) && predecessor(user, users).is_none());
    unblocked.map(|user| name_of(user)).collect()
}

/// Checks all users of a cluster.
pub fn of(staying: &[Arc<KafkaUser>], facts: &ClusterFacts<'_>, users: &HashMap<String, KnownUser>) -> UserFindings {
    let mut oldest: HashMap<String, &Arc<KafkaUser>> = HashMap::new();
    // A team's resource may be old, and allowed only now.
    let is_newcomer = |user: &KafkaUser| {
        user.team().is_some()
            && users
                .get(&user.full_name())
                .is_none_or(|known| known.ownership.others.is_none())
    };
    let age = |user: &KafkaUser| (is_newcomer(user), user.creation_timestamp(), user.full_name());

    for user in staying.iter().filter(|user| !is_blocked(user, users)) {
        let first = oldest.entry(name_of(user)).or_insert(user);
        if age(user) < age(first) {
            *first = user;
        }
    }

    let mut findings = UserFindings::default();
    for user in staying {
        let name = user.full_name();
        let other = oldest.get(&name_of(user)).filter(|first| first.full_name() != name);
        let blocked = users
            .get(&name)
            .and_then(|known| of_deleted_user(user, &known.succession, facts));
        let finding = match (blocked, other) {
            (Some(state), _) => Some(Finding::Refused(state)),
            (None, Some(other)) => Some(Finding::Refused(taken(user, other))),
            (None, None) => user_finding(user, staying, facts, users),
        };

        match finding {
            Some(Finding::Refused(ready_state)) => {
                findings.refused.insert(name, ready_state);
            }
            Some(Finding::Partial(ready_state)) => {
                findings.partial.insert(name, ready_state);
            }
            Some(Finding::Tolerated(problem)) => {
                findings.tolerated.insert(name, problem);
            }
            None => {}
        }
    }

    findings
}

/// Checks one user on its own.
fn user_finding(
    user: &KafkaUser,
    staying: &[Arc<KafkaUser>],
    facts: &ClusterFacts<'_>,
    users: &HashMap<String, KnownUser>,
) -> Option<Finding> {
    if let Some(ready_state) = ready_state::of_stub(user) {
        return Some(Finding::Refused(ready_state));
    }

    if let Some(deleted) = predecessor(user, users) {
        let message = format!(
            "the access of the deleted KafkaUser {deleted} is being revoked; then this resource manages {}",
            name_of(user)
        );
        return Some(Finding::Refused(ReadyState::waiting(UserReason::NameTaken, &message)));
    }

    let newer = check_newer_rules(user, staying, users);
    let is_anonymous = format!("User:{}", name_of(user)) == principals::ANONYMOUS;
    if is_anonymous && facts.cluster.security.anonymous.is_some() {
        return Some(invalid(
            "spec.authentication.principalName: the cluster has a listener without a login, so its \
             security.authorization.anonymous has the roles of ANONYMOUS: delete this resource",
        ));
    }
    if matches!(newer, Some(Finding::Refused(_))) {
        return newer;
    }

    let finding = bindings::finding(&user.spec, facts.metadata_version);
    let finding = finding.or_else(|| invalid_overlap(user));
    finding
        .map(|problem| invalid_field(&problem, is_applied(user, users)))
        .or(newer)
}

/// Why a new user would be rejected by any version of Kafka. `all`: the users of its cluster.
pub fn own_rejection(user: &KafkaUser, all: &[Arc<KafkaUser>]) -> Option<ReadyState> {
    if let Some(Finding::Refused(state)) = check_newer_rules(user, all, &HashMap::new()) {
        return Some(state);
    }

    let problem = bindings::finding(&user.spec, Some(i32::MAX));
    let problem = problem.or_else(|| invalid_overlap(user))?;
    Some(ReadyState::refused(UserReason::Invalid, &problem))
}

fn invalid(problem: &str) -> Finding {
    Finding::Refused(ReadyState::refused(UserReason::Invalid, problem))
}

/// A mistake that concerns only one field.
fn invalid_field(problem: &str, is_applied: bool) -> Finding {
    if is_applied {
        Finding::Partial(ReadyState::refused(UserReason::Invalid, problem))
    } else {
        invalid(problem)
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

/// Checks the rules that version 0.1.0 didn't have. An edit can't change a user's name, so a user that was applied had
/// its name before.
fn check_newer_rules(
    user: &KafkaUser,
    staying: &[Arc<KafkaUser>],
    users: &HashMap<String, KnownUser>,
) -> Option<Finding> {
    let is_applied = is_applied(user, users);
    let name = name_of(user);

    if let Some(problem) = reserved(&name, staying) {
        let is_tolerated = is_applied && !principals::all().any(|own| own == name) && !is_certificate(&name, staying);
        return Some(if is_tolerated {
            Finding::Tolerated(problem)
        } else {
            invalid(&problem)
        });
    }

    let Some((count, problem)) = bindings::excess(&user.spec) else {
        let of_alias = reserved_alias(user).map(|problem| {
            if is_applied {
                Finding::Tolerated(problem)
            } else {
                invalid(&problem)
            }
        });
        return of_secret(user, is_applied).or(of_alias);
    };

    // The status counts the ACLs of the spec that was applied last.
    let known = user.status.as_ref().and_then(|status| status.acl_count);
    let has_as_many = known
        .and_then(|known| usize::try_from(known).ok())
        .is_some_and(|known| known >= count);
    Some(if is_applied && has_as_many {
        Finding::Tolerated(problem)
    } else {
        invalid_field(&problem, is_applied)
    })
}

/// Checks the labels and annotations that the user wants its Secret to have. Those of the operator always win.
fn of_secret(user: &KafkaUser, is_applied: bool) -> Option<Finding> {
    let mut findings = Findings::default();
    metadata::of_object(&user.spec.secret, "spec.secret", &mut findings);

    let problem = findings.summary(MAX_MESSAGE_LENGTH);
    match (problem.is_empty(), is_applied) {
        (true, _) => None,
        (false, true) => Some(Finding::Tolerated(problem)),
        (false, false) => Some(invalid(&problem)),
    }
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
fn reserved(name: &str, staying: &[Arc<KafkaUser>]) -> Option<String> {
    if is_built_in(name) {
        return Some(format!(
            "spec.authentication.principalName: {name} is a name of the operator or of Kafka: choose another one"
        ));
    }
    let holder = holder(name, staying)?.full_name();
    Some(format!(
        "spec.authentication.principalName: {name} is a name of KafkaUser {holder}: choose another one"
    ))
}

/// Reports an invalid `spec.authentication.rotation.overlap`.
fn invalid_overlap(user: &KafkaUser) -> Option<String> {
    let DurationText(text) = &user.spec.authentication.rotation.as_ref()?.overlap;
    let is_valid = quantities::duration(&DurationText(text.clone())).is_some();
    (!is_valid).then(|| format!("spec.authentication.rotation.overlap: {text:?} isn't a duration, such as 24h"))
}

/// Why the user can't have its alias. A cluster stops if the name of a new node's Secret is taken.
fn reserved_alias(user: &KafkaUser) -> Option<String> {
    let alias = user.spec.secret_alias.as_ref()?;
    let is_reserved = user.team().is_none() && is_reserved_secret(alias, user.cluster_name());

    is_reserved
        .then(|| format!("spec.secretAlias: the operator needs names like {alias} for its own Secrets: choose another"))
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
    fn only_an_applied_user_may_keep_what_newer_rules_forbid() {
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

            let findings = of(&world.staying, &world.facts(), &world.known);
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

            let findings = of(&world.staying, &world.facts(), &world.known);
            assert_eq!(findings.refused.into_keys().collect::<Vec<_>>(), [refused]);
        }
    }
}
