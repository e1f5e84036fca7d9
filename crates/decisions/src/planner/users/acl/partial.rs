//! The ACLs of a user whose spec is rejected. It keeps those that it has. Only what grants less passes: an Allow of which the
//! edit has left nothing, and a new Deny. No Deny is lifted, because an invalid rule may have been meant to replace it. Pure.

use super::batches::PrincipalAcls;
use super::{bindings, supported_operations};
use crate::planner::teams;
use crate::planner::users::input::ClusterFacts;
use crate::planner::users::known::KnownAcls;
use crate::planner::users::principals::{names_in_kafka, principal_of};
use crate::planner::users::snapshot::UsersSnapshot;
use productionkafka_api::KafkaUser;
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPatternType, AclPermission};
use std::collections::BTreeSet;

/// The ACLs that Kafka has under any name of the user, as if they were under the first. `None` if the observation
/// doesn't list them, or if they have changed since.
pub fn present_acls(user: &KafkaUser, snapshot: &UsersSnapshot, known: &KnownAcls) -> Option<BTreeSet<AclBinding>> {
    let none = BTreeSet::new();
    let mut present = BTreeSet::new();
    for name in names_in_kafka(user, snapshot) {
        let principal = format!("User:{name}");
        let observed = snapshot.acls.get(&principal).unwrap_or(&none);
        if !known.in_kafka.has(&PrincipalAcls::of(&principal, observed)) {
            return None;
        }

        present.extend(observed.iter().map(|acl| AclBinding {
            principal: principal_of(user),
            ..acl.clone()
        }));
    }
    Some(present)
}

/// The ACLs that the user gets instead of those of its spec. `present`: see [`present_acls`].
pub fn applicable_acls(
    user: &KafkaUser,
    facts: &ClusterFacts<'_>,
    present: &BTreeSet<AclBinding>,
) -> BTreeSet<AclBinding> {
    let written = bindings::bindings(&user.spec, &principal_of(user));

    let mut acls = present.clone();
    acls.retain(|acl| is_kept(acl, &written));

    let denials: Vec<AclBinding> = written.into_iter().filter(is_deny).collect();
    if denials.len() <= bindings::MOST {
        let is_valid = |acl: &AclBinding| {
            bindings::wrong_host(&acl.host, facts.metadata_version).is_none()
                && supported_operations::operations(acl.resource_type).contains(&acl.operation)
        };
        acls.extend(denials.into_iter().filter(is_valid));
    }
    if let Some(team) = teams::team_of(user, &facts.cluster.teams) {
        acls.retain(|acl| teams::allows(team, acl));
    }
    acls
}

/// The changes of ACLs that don't take effect, as lines for a message.
pub fn waiting_changes(user: &KafkaUser, applicable: &BTreeSet<AclBinding>) -> Vec<String> {
    let written = bindings::bindings(&user.spec, &principal_of(user));
    let lines = |verb: &str, acls: BTreeSet<AclBinding>| {
        let lines = bindings::lines(&acls, usize::MAX);
        lines.iter().map(|line| format!("{verb} {line}")).collect::<Vec<_>>()
    };

    [
        lines("add", &written - applicable),
        lines("remove", applicable - &written),
    ]
    .concat()
}

/// Whether a present ACL stays while the spec with the `written` ones is rejected.
pub fn is_kept(present: &AclBinding, written: &BTreeSet<AclBinding>) -> bool {
    is_deny(present) || written.iter().any(|acl| !is_deny(acl) && overlap(present, acl))
}

fn is_deny(acl: &AclBinding) -> bool {
    acl.permission == AclPermission::Deny
}

/// Whether there is a request that both match, from whichever host.
fn overlap(left: &AclBinding, right: &AclBinding) -> bool {
    let reaches = |wider: &AclBinding, other: &AclBinding| match wider.pattern_type {
        AclPatternType::Prefixed => other.resource_name.starts_with(&wider.resource_name),
        AclPatternType::Literal => wider.resource_name == "*" || wider.resource_name == other.resource_name,
    };
    let has_all = left.operation == AclOperation::All || right.operation == AclOperation::All;

    left.resource_type == right.resource_type
        && (left.operation == right.operation || has_all)
        && (reaches(left, right) || reaches(right, left))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{World, acl, user};
    use serde_json::{Value, json};

    fn rule(permission: &str, topic: &str, hosts: &[&str]) -> Value {
        json!({"resource": {"type": "Topic", "name": topic}, "operations": ["Read"], "permission": permission, "hosts": hosts})
    }

    #[test]
    fn a_rejected_edit_only_takes_access_away() {
        let mut prefix = rule("Allow", "car", &[]);
        prefix["resource"]["patternType"] = json!("Prefixed");
        let cases: [(&str, Value, &[&str]); 4] = [
            (
                "a wrong host keeps what its rule has, a new Allow waits, and a new Deny doesn't",
                json!([
                    rule("Allow", "carts", &["db.local"]),
                    rule("Allow", "new", &[]),
                    rule("Deny", "cards", &[])
                ]),
                &["Deny cards *", "Allow carts *", "Deny ledger *"],
            ),
            (
                "a wider Allow leaves the present one",
                json!([prefix]),
                &["Allow carts *", "Deny ledger *"],
            ),
            (
                "a new Deny gets only its valid hosts",
                json!([rule("Deny", "new", &["db.local", "10.0.0.1"])]),
                &["Deny ledger *", "Deny new 10.0.0.1"],
            ),
            ("no Deny is lifted", json!([]), &["Deny ledger *"]),
        ];

        let denial = AclBinding {
            permission: AclPermission::Deny,
            ..acl("app", "ledger")
        };
        let present = [acl("app", "carts"), acl("app", "removed"), denial].into();
        for (what, rules, expected) in cases {
            let app = user("app", &json!({"spec": {"acls": rules}}));
            let acls = applicable_acls(&app, &World::empty().facts(), &present);
            let lines = acls
                .iter()
                .map(|acl| format!("{:?} {} {}", acl.permission, acl.resource_name, acl.host));
            assert_eq!(lines.collect::<Vec<_>>(), expected, "{what}");
        }
    }

    #[test]
    fn acls_that_have_changed_since_the_observation_are_unknown() {
        let mut world = World::empty();
        world.add_to_kafka(acl("app", "carts"));
        let app = user("app", &json!({}));
        assert_eq!(
            present_acls(&app, &world.snapshot, &world.acls),
            Some([acl("app", "carts")].into())
        );

        world.acls.in_kafka.note_applied(&PrincipalAcls::none("User:app"));
        assert_eq!(present_acls(&app, &world.snapshot, &world.acls), None);
    }
}
