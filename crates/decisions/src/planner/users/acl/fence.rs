//! Keeps applications from writing to topics that are copied from another cluster. A Deny overrides every Allow, so
//! users keep their ACLs. Pure.

use super::bindings::{pattern_type, topic_denial};
use productionkafka_api::{Pattern, PatternType};
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPatternType, AclPermission, AclResourceType};
use std::collections::{BTreeMap, BTreeSet};

/// The ACLs that deny a principal to write to these topics. None if its other ACLs don't let it write to any of them.
pub fn denials(principal: &str, acls: &BTreeSet<AclBinding>, closed: &[Pattern]) -> BTreeSet<AclBinding> {
    let may_write = |pattern: &Pattern| acls.iter().any(|acl| allows_writes(acl) && overlap(acl, pattern));
    let denied = closed.iter().filter(|pattern| may_write(pattern));
    denied.map(|pattern| denial(principal, pattern)).collect()
}

fn denial(principal: &str, pattern: &Pattern) -> AclBinding {
    AclBinding {
        pattern_type: pattern_type(pattern.pattern_type),
        ..topic_denial(principal, &pattern.name, AclOperation::Write)
    }
}

fn allows_writes(acl: &AclBinding) -> bool {
    acl.resource_type == AclResourceType::Topic
        && acl.permission == AclPermission::Allow
        && matches!(acl.operation, AclOperation::Write | AclOperation::All)
}

/// Whether there can be a topic that both match.
fn overlap(acl: &AclBinding, pattern: &Pattern) -> bool {
    let acl_pattern = Pattern {
        name: acl.resource_name.clone(),
        pattern_type: if acl.pattern_type == AclPatternType::Prefixed {
            PatternType::Prefixed
        } else {
            PatternType::Literal
        },
    };
    acl_pattern.overlaps(pattern)
}

/// Principals that can still write to the topics, according to all ACLs of Kafka.
pub fn writers(acls: Vec<AclBinding>, closed: &[Pattern]) -> BTreeSet<String> {
    let mut by_principal: BTreeMap<String, BTreeSet<AclBinding>> = BTreeMap::new();
    for acl in acls {
        by_principal.entry(acl.principal.clone()).or_default().insert(acl);
    }

    let can_write =
        |(principal, acls): &(String, BTreeSet<AclBinding>)| !denials(principal, acls, closed).is_subset(acls);
    by_principal
        .into_iter()
        .filter(can_write)
        .map(|(principal, _)| principal)
        .collect()
}

/// Whether this is one of the ACLs that close these topics.
pub fn is_denial(acl: &AclBinding, closed: &[Pattern]) -> bool {
    closed.iter().any(|pattern| *acl == denial(&acl.principal, pattern))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pattern(name: &str, is_prefix: bool) -> Pattern {
        Pattern {
            name: name.to_owned(),
            pattern_type: if is_prefix {
                PatternType::Prefixed
            } else {
                PatternType::Literal
            },
        }
    }

    fn allow(operation: AclOperation, pattern: &Pattern) -> AclBinding {
        AclBinding {
            operation,
            permission: AclPermission::Allow,
            ..denial("User:app", pattern)
        }
    }

    #[test]
    fn writes_are_denied_wherever_an_acl_allows_one() {
        let closed = [pattern("pay", true), pattern("orders", false)];
        let names = |acl: &AclBinding| {
            let all = denials("User:app", &BTreeSet::from([acl.clone()]), &closed);
            all.into_iter().map(|acl| acl.resource_name).collect::<Vec<_>>()
        };

        for (name, is_prefix, denied) in [
            ("payments", false, vec!["pay"]),
            ("p", true, vec!["pay"]),
            ("payments-", true, vec!["pay"]),
            ("orders", false, vec!["orders"]),
            ("o", true, vec!["orders"]),
            ("*", false, vec!["orders", "pay"]),
            ("other", false, vec![]),
            ("orders-", true, vec![]),
        ] {
            let wanted = pattern(name, is_prefix);
            assert_eq!(names(&allow(AclOperation::Write, &wanted)), denied, "{name}");
            assert_eq!(names(&allow(AclOperation::All, &wanted)), denied, "{name}");
            assert!(names(&allow(AclOperation::Read, &wanted)).is_empty(), "{name}");
        }
    }

    #[test]
    fn a_principal_is_reported_until_all_its_writes_are_denied() {
        let closed = [pattern("*", false)];
        let write = allow(AclOperation::Write, &pattern("payments", false));
        assert_eq!(
            writers(vec![write.clone()], &closed),
            BTreeSet::from(["User:app".to_owned()])
        );
        assert!(writers(vec![write, denial("User:app", &closed[0])], &closed).is_empty());
    }
}
