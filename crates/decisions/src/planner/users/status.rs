//! The status of a `KafkaUser`: its state, the ACLs that follow from its spec, and the progress of a rotation.

use super::credentials::credentials_input::{rotation_overlap, rotation_request};
use super::known::{KnownAcls, KnownSecret, KnownUser};
use super::principals::{bindings_of, mtls_names, name_in_generation, name_of, principal_of};
use crate::model::names;
use crate::model::text::short_list;
use crate::planner::ready_state::ReadyState;
use crate::planner::reasons::{CommonReason, UserReason};
use crate::planner::users::acl::batches::PrincipalAcls;
use crate::planner::users::acl::neighbours::{Grantee, MAX_INTERNAL_TOPICS, streams_prefix};
use crate::planner::users::acl::user_acls::listed_acls;
use crate::planner::users::acl::{bindings, line};
use crate::planner::users::credentials::credential_rotation::Phase;
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::ResourceExt;
use productionkafka_api::{KafkaUser, KafkaUserStatus, RotationPhase, RotationStatus, UserAuthenticationType};
use std::collections::BTreeSet;

/// Most ACLs that the status lists.
const MAX_LISTED_ACLS: usize = 50;

/// State of a user whose credentials and quotas are in place. It's ready once its ACLs are, too.
pub fn state_of_grants(acls: &KnownAcls, user: &KafkaUser, known: &KnownUser) -> ReadyState {
    let missing = known.access.grants.iter().find(|grant| !acls.in_kafka.has(grant));
    let Some(missing) = missing else {
        let warnings = known
            .status
            .warning
            .clone()
            .into_iter()
            .chain(bindings::warning(&user.spec));
        let warnings: String = warnings.map(|text| format!("; warning: {text}")).collect();
        let topics = internal_topics(acls, user, known).unwrap_or_default();
        return ReadyState::ready(&format!("credentials and ACLs are in place{topics}{warnings}"));
    };

    match acls.in_kafka.failure(missing) {
        Some(failure) => ReadyState::waiting(
            UserReason::AccessRightsFailed,
            &format!("{}; it's tried again", failure.why),
        ),
        None => awaited(acls, missing),
    }
}

/// Counts the topics that the role `Streams` allows, and names a few that it seems to, but doesn't.
fn internal_topics(acls: &KnownAcls, user: &KafkaUser, known: &KnownUser) -> Option<String> {
    const MAX_NAMES: usize = 5;

    let prefixes = user.spec.roles.iter().filter_map(streams_prefix);
    let with_prefix: BTreeSet<&str> = prefixes
        .flat_map(|prefix| acls.neighbours.topics_with(&prefix))
        .collect();
    if with_prefix.is_empty() {
        return None;
    }

    let principal = principal_of(user);
    let listed = listed_acls(user, known, &principal);
    let allowed = Grantee::of(user, &principal, &listed).internal_topics(&acls.neighbours);
    let count = format!("; internal topics of the role Streams: {}", allowed.len());

    let left_out: Vec<String> = with_prefix
        .difference(&allowed)
        .map(|name| (*name).to_owned())
        .collect();
    if left_out.is_empty() {
        return Some(count);
    }
    let why = if allowed.len() < MAX_INTERNAL_TOPICS {
        "a longer prefix belongs to another application or team"
    } else {
        "it allows no more topics"
    };
    let names = short_list(left_out.into_iter(), MAX_NAMES).join(", ");
    Some(format!("{count}; it leaves out {names}, because {why}"))
}

/// State of a user while its ACLs are being written to Kafka.
pub fn acls_pending() -> ReadyState {
    ReadyState::waiting(
        UserReason::AccessRightsPending,
        "an ACL Job is writing the ACLs to Kafka",
    )
}

/// The same, with the reason if the pod of the ACL Job doesn't start.
fn awaited(acls: &KnownAcls, missing: &PrincipalAcls) -> ReadyState {
    let mut jobs = acls.jobs.iter().filter(|job| job.changes(&missing.principal));
    let cause = jobs.find_map(|job| Some((job, job.start_problem.as_ref()?.why.as_ref()?)));
    let Some((job, why)) = cause else {
        return acls_pending();
    };

    ReadyState::waiting(
        UserReason::AccessRightsPending,
        &format!(
            "the pod of ACL Job {}, which writes the ACLs to Kafka, doesn't start: {why}",
            job.name
        ),
    )
}

/// The status that reports this state.
pub fn user_status(
    user: &KafkaUser,
    known: &KnownUser,
    old: &KafkaUserStatus,
    ready_state: &ReadyState,
    now: Timestamp,
) -> KafkaUserStatus {
    let conditions = ready_state.conditions(&old.conditions, user.metadata.generation, now);
    if ready_state.has_reason(CommonReason::ClusterHibernated) {
        // Everything else is as it was when Kafka stopped.
        return KafkaUserStatus {
            conditions,
            failed_logins: Vec::new(),
            throttled: Vec::new(),
            ..old.clone()
        };
    }

    // Without the Secret, the status is all that knows the name of the user's last certificate.
    let reported = || {
        let name = old.principal.as_deref()?.strip_prefix("User:")?;
        mtls_names(name, &name_of(user)).then(|| name.to_owned())
    };
    let name = known
        .secret
        .credentials
        .as_ref()
        .map(|own| name_in_generation(user, own.rotation.generation));
    let name = name.or_else(reported).unwrap_or_else(|| name_of(user));

    let others = known.ownership.others.as_ref();
    let is_unchanged = !known.gets_access() || known.access.needs_observation();
    let (acls, acl_count) = if others.is_none() {
        (Vec::new(), None)
    } else if is_unchanged || !known.access.is_in_kafka {
        // Kafka doesn't have the ACLs of the spec, so the user still has its previous ones.
        (old.acls.clone(), old.acl_count)
    } else {
        let bindings = known
            .access
            .partial_acls()
            .cloned()
            .unwrap_or_else(|| bindings_of(user, &name));
        (
            bindings::lines(&bindings, MAX_LISTED_ACLS),
            i32::try_from(bindings.len()).ok(),
        )
    };

    let has_secret = user.spec.authentication.kind != UserAuthenticationType::External;
    let is_partial = known.access.partial.is_some() && known.secret.inputs_hash.is_some() && ready_state.is_refused();
    let applications = known.status.applications.as_deref().cloned().unwrap_or_default();
    KafkaUserStatus {
        observed_generation: user.metadata.generation,
        principal: others.is_some().then(|| format!("User:{name}")),
        secret: if (ready_state.is_ready() || is_partial) && has_secret {
            Some(names::credentials(&user.name_any()))
        } else {
            old.secret.clone()
        },
        pending_alias: if known.secret.inputs_hash.is_some() {
            known.secret.pending_alias.clone()
        } else {
            old.pending_alias.clone()
        },
        acls,
        acl_count,
        rotation: if known.secret.credentials.is_some() {
            rotation_status(user, &known.secret)
        } else {
            old.rotation.clone()
        },
        failed_logins: applications.failed_logins,
        throttled: applications.throttled,
        applied: others.is_some(),
        locked_out: false,
        other_acls: others
            .into_iter()
            .flat_map(|others| &others.acls)
            .map(line::write)
            .collect(),
        other_quotas: others.into_iter().flat_map(|others| others.quotas.clone()).collect(),
        known_request: known_request(
            user,
            others.is_some() && known.secret.credentials.is_some(),
            ready_state,
        ),
        conditions,
        password_from: None,
    }
}

/// The rotation request that the user had when its password turned out to be unknown. A different request asks for a
/// new password.
fn known_request(user: &KafkaUser, has_password: bool, ready_state: &ReadyState) -> Option<String> {
    if has_password {
        return None;
    }

    let known = user.status.as_ref().and_then(|status| status.known_request.clone());
    if known.is_none() && ready_state.has_reason(UserReason::PasswordUnknown) {
        return Some(rotation_request(user).unwrap_or_default().to_owned());
    }
    known
}

fn rotation_status(user: &KafkaUser, secret: &KnownSecret) -> Option<RotationStatus> {
    let rotation = &secret.credentials.as_ref()?.rotation;
    let phase = match rotation.phase {
        Phase::Steady => return None,
        Phase::Preparing => RotationPhase::Preparing,
        Phase::Overlapping => RotationPhase::Overlapping,
        Phase::Ending => RotationPhase::Ending,
    };

    let until = if rotation.phase == Phase::Overlapping {
        rotation.since.checked_add(rotation_overlap(user)).ok()
    } else {
        None
    };
    Some(RotationStatus {
        phase,
        until: until.map(Time),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{Edit, World, acl, at, reading, user};
    use serde_json::json;

    fn grant() -> PrincipalAcls {
        PrincipalAcls::of("User:app", &[acl("app", "carts")].into())
    }

    #[test]
    fn a_user_is_ready_once_kafka_has_its_acls() {
        let cases: [(Edit, &str); 3] = [
            (|_| {}, "AccessRightsPending"),
            (
                |world| world.acls.in_kafka.failed(&grant(), "rejected", at(0)),
                "AccessRightsFailed",
            ),
            (|world| world.add_to_kafka(acl("app", "carts")), "Ready"),
        ];

        for (edit, expected) in cases {
            let mut world = World::empty();
            world.add_applied(user("app", &reading("carts"))).access.grants = vec![grant()];
            edit(&mut world);
            assert_eq!(
                state_of_grants(&world.acls, &world.staying[0], &world.known["app"]).reason(),
                expected
            );
        }
    }

    #[test]
    fn the_status_lists_the_acls_that_kafka_has() {
        let mut patch = reading("carts");
        patch["status"] = json!({"applied": true, "aclCount": 7});
        let mut world = World::empty();
        world.add_applied(user("app", &patch));
        let app = &world.staying[0];
        let mut known = world.known["app"].clone();

        for (state, acl_count, has_secret) in [
            (ReadyState::ready(""), 1, true),
            (acls_pending(), 7, false),
            (ReadyState::refused(UserReason::Invalid, ""), 7, false),
        ] {
            known.access.is_withheld = state.is_refused();
            known.access.is_in_kafka = state.is_ready();
            let status = user_status(app, &known, app.status.as_ref().unwrap(), &state, at(0));
            assert_eq!(status.acl_count, Some(acl_count), "{state:?}");
            assert_eq!(status.secret.is_some(), has_secret, "{state:?}");
        }
    }

    #[test]
    fn a_user_that_was_never_created_has_no_principal_and_no_acls() {
        let app = user("app", &reading("carts"));
        let state = ReadyState::refused(UserReason::NoListener, "");

        let status = user_status(&app, &KnownUser::default(), &KafkaUserStatus::default(), &state, at(0));

        assert_eq!((status.principal, status.acl_count, status.acls.len()), (None, None, 0));
    }
}
