//! The ACLs of a user whose spec can't be applied as a whole. Every other rule takes effect, above all a removed Allow and
//! a new Deny. A mistake never gives the user more than it has. Pure.

use super::batches::PrincipalAcls;
use super::bindings;
use crate::planner::teams;
use crate::planner::users::credentials::open_connections::Reservation;
use crate::planner::users::input::ClusterFacts;
use crate::planner::users::known::KnownAcls;
use crate::planner::users::principals::{names_in_kafka, principal_of};
use crate::planner::users::snapshot::UsersSnapshot;
use productionkafka_api::{AclRule, ExtraMetadata, KafkaUser, KafkaUserSpec};
use productionkafka_kafka_client::{AclBinding, AclPermission};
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
    reservation: Option<&Reservation>,
    present: &BTreeSet<AclBinding>,
) -> BTreeSet<AclBinding> {
    let principal = principal_of(user);
    let mut acls = BTreeSet::new();
    let mut unprotected_types = BTreeSet::new();

    for part in parts(&user.spec, facts.metadata_version) {
        let of_part = bindings::bindings(&part, &principal);
        if bindings::finding(&part, facts.metadata_version).is_none() {
            acls.extend(of_part);
            continue;
        }

        // A rule with a wrong host keeps the hosts that it has.
        let is_of_rule = |acl: &&AclBinding| of_part.iter().any(|listed| differs_only_in_host(acl, listed));
        acls.extend(present.iter().filter(is_of_rule).cloned());
        unprotected_types.extend(of_part.iter().filter(|acl| is_deny(acl)).map(|acl| acl.resource_type));
    }

    // A new Allow may rely on a Deny that can't be applied.
    acls.retain(|acl| is_deny(acl) || present.contains(acl) || !unprotected_types.contains(&acl.resource_type));

    if bindings::excess(&user.spec).is_some() {
        let has_room = acls.iter().filter(|acl| is_deny(acl)).count() <= bindings::MOST;
        acls.retain(|acl| present.contains(acl) || (is_deny(acl) && has_room));
    }
    if let Some(reservation) = reservation {
        acls = reservation.limit(acls, present);
    }
    if let Some(team) = teams::team_of(user, &facts.cluster.teams) {
        acls.retain(|acl| teams::allows(team, acl));
    }
    acls
}

/// The spec as specs with one role or rule each. An invalid rule is split further, so that its valid hosts and
/// operations count.
fn parts(spec: &KafkaUserSpec, metadata_version: Option<i32>) -> Vec<KafkaUserSpec> {
    let empty = KafkaUserSpec {
        acls: Vec::new(),
        roles: Vec::new(),
        secret: ExtraMetadata::default(),
        ..spec.clone()
    };
    let with_rule = |rule: AclRule| KafkaUserSpec {
        acls: vec![rule],
        ..empty.clone()
    };

    let mut parts = Vec::new();
    for role in &spec.roles {
        parts.push(KafkaUserSpec {
            roles: vec![role.clone()],
            ..empty.clone()
        });
    }
    for rule in &spec.acls {
        let whole = with_rule(rule.clone());
        if bindings::finding(&whole, metadata_version).is_none() {
            parts.push(whole);
            continue;
        }

        let any_host = ["*".to_owned()];
        let hosts: &[String] = if rule.hosts.is_empty() { &any_host } else { &rule.hosts };
        for operation in &rule.operations {
            parts.extend(hosts.iter().map(|host| {
                with_rule(AclRule {
                    resource: rule.resource.clone(),
                    operations: vec![*operation],
                    permission: rule.permission,
                    hosts: vec![host.clone()],
                })
            }));
        }
    }
    parts
}

fn is_deny(acl: &AclBinding) -> bool {
    acl.permission == AclPermission::Deny
}

fn differs_only_in_host(left: &AclBinding, right: &AclBinding) -> bool {
    left.resource_name == right.resource_name
        && (left.resource_type, left.pattern_type) == (right.resource_type, right.pattern_type)
        && (left.operation, left.permission) == (right.operation, right.permission)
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
    fn a_mistake_holds_back_only_its_own_rule_and_grants_nothing() {
        let cases: [(&str, Value, &[&str]); 4] = [
            (
                "a wrong host keeps what its rule has, and the others change",
                json!([
                    rule("Allow", "carts", &["db.local"]),
                    rule("Allow", "new", &[]),
                    rule("Deny", "cards", &[])
                ]),
                &["Deny cards *", "Allow carts *", "Allow new *"],
            ),
            (
                "a new rule gets only its valid hosts",
                json!([rule("Allow", "new", &["db.local", "10.0.0.1"])]),
                &["Allow new 10.0.0.1"],
            ),
            (
                "no Allow comes without its Deny",
                json!([
                    rule("Allow", "carts", &[]),
                    rule("Allow", "new", &[]),
                    rule("Deny", "new", &["db.local"])
                ]),
                &["Allow carts *"],
            ),
            (
                "a Deny with a wrong host isn't lifted",
                json!([rule("Deny", "ledger", &["db.local"])]),
                &["Deny ledger *"],
            ),
        ];

        let denial = AclBinding {
            permission: AclPermission::Deny,
            ..acl("app", "ledger")
        };
        let present = [acl("app", "carts"), acl("app", "removed"), denial].into();
        for (what, rules, expected) in cases {
            let app = user("app", &json!({"spec": {"acls": rules}}));
            let acls = applicable_acls(&app, &World::empty().facts(), None, &present);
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
