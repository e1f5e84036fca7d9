//! Names of a user in Kafka, and its ACLs under each of them.

use crate::planner::users::acl::bindings;
use crate::planner::users::credentials::credential_rotation::principal_name;
use crate::planner::users::snapshot::UsersSnapshot;
use kube::ResourceExt;
use productionkafka_api::{KafkaUser, RotationPhase, UserAuthenticationType};
use productionkafka_kafka_client::AclBinding;
use std::collections::BTreeSet;

pub const FINALIZER: &str = "productionkafka.dev/user";

pub fn has_finalizer(user: &KafkaUser) -> bool {
    user.finalizers().iter().any(|name| name == FINALIZER)
}

/// The user's name in Kafka, without `User:`. For a user with certificates, it's the name in the first one.
pub fn name_of(user: &KafkaUser) -> String {
    user.name_in_kafka()
}

/// That name as a principal, with `User:`.
pub fn principal_of(user: &KafkaUser) -> String {
    format!("User:{}", name_of(user))
}

/// The user's name in Kafka with this generation of its credentials.
pub fn name_in_generation(user: &KafkaUser, generation: u32) -> String {
    match user.spec.authentication.kind {
        UserAuthenticationType::Mtls => principal_name(&user.name_any(), generation),
        _ => name_of(user),
    }
}

/// Whether `name` is one that the second or a later certificate of `user` has had.
pub fn mtls_names(name: &str, user: &str) -> bool {
    let generation = name.strip_prefix(user).and_then(|rest| rest.strip_prefix('~'));
    generation.is_some_and(|generation| generation.parse::<u32>().is_ok())
}

/// Names under which a user may have credentials, quotas or ACLs in Kafka.
pub fn names_in_kafka(user: &KafkaUser, snapshot: &UsersSnapshot) -> Vec<String> {
    let own = name_of(user);
    if user.spec.authentication.kind != UserAuthenticationType::Mtls {
        return vec![own];
    }
    names_with_certificates(&own, snapshot)
}

/// The name of the first certificate, and those of later ones that have ACLs.
pub fn names_with_certificates(own: &str, snapshot: &UsersSnapshot) -> Vec<String> {
    let prefix = format!("User:{own}~");
    let later_names = snapshot
        .principals
        .range(prefix.clone()..)
        .take_while(|principal| principal.starts_with(&prefix))
        .filter_map(|principal| principal.strip_prefix("User:"))
        .filter(|name| mtls_names(name, own))
        .map(str::to_owned);
    std::iter::once(own.to_owned()).chain(later_names).collect()
}

pub fn bindings_of(user: &KafkaUser, name: &str) -> BTreeSet<AclBinding> {
    bindings::bindings(&user.spec, &format!("User:{name}"))
}

/// Number of the last certificate, according to the status. The status is written after the Secret, so while the next
/// certificate is being prepared, it counts as issued.
pub fn reported_generation(user: &KafkaUser) -> u32 {
    let status = user.status.as_ref();
    let name = status.and_then(|status| status.principal.as_ref());
    let number = name.and_then(|name| name.rsplit_once('~')?.1.parse::<u32>().ok());
    let rotation = status.and_then(|status| status.rotation.as_ref());
    let is_preparing = rotation.is_some_and(|rotation| rotation.phase == RotationPhase::Preparing);
    number.unwrap_or(1).saturating_add(u32::from(is_preparing))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{login, user};
    use serde_json::json;

    #[test]
    fn only_certificates_change_the_name() {
        for (authentication, expected) in [
            (json!({}), "app"),
            (json!({"principalName": "Orders"}), "Orders"),
            (json!({"type": "Mtls"}), "app~2"),
        ] {
            assert_eq!(name_in_generation(&user("app", &login(&authentication)), 2), expected);
        }
    }

    #[test]
    fn a_certificate_that_is_being_prepared_counts_as_issued() {
        for (status, expected) in [
            (json!({}), 1),
            (json!({"principal": "User:app~3"}), 3),
            (
                json!({"principal": "User:app~3", "rotation": {"phase": "Preparing"}}),
                4,
            ),
        ] {
            assert_eq!(reported_generation(&user("app", &json!({"status": status}))), expected);
        }
    }
}
