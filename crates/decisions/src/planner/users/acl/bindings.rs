//! Converts the roles and ACLs of a `KafkaUser` to Kafka's ACLs, and finds errors in them. `partial` decides what a user
//! with such an error gets. A Deny with a misplaced star
//! covers all that the star may mean.

use super::{AclRule, roles, supported_operations};
use crate::model::{Finding, stars};
use productionkafka_api::{KafkaUserSpec, Pattern};
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPatternType, AclPermission, AclResourceType};
use std::collections::BTreeSet;
use std::net::IpAddr;

/// The first `metadata.version` that allows networks as hosts: 4.4-IV1 (KIP-1276).
pub const NETWORKS: i32 = 32;

/// Maximum number of ACLs of one user. Kafka compares each request with all ACLs for its topic.
pub(super) const MOST: usize = 5_000;

/// The ACLs of a user whose name in Kafka is `principal`.
pub fn bindings(spec: &KafkaUserSpec, principal: &str) -> BTreeSet<AclBinding> {
    let mut all = BTreeSet::new();
    for rule in rules(spec) {
        all.extend(rule.bindings(principal));
    }
    all
}

fn rules(spec: &KafkaUserSpec) -> impl Iterator<Item = AclRule> {
    let given = spec.acls.iter().map(rule_from_spec);
    given.chain(spec.roles.iter().flat_map(roles::rules))
}

/// If the rules result in more ACLs than a user may have: their number, and what to do.
pub fn excess(spec: &KafkaUserSpec) -> Option<(usize, Finding)> {
    let upper_bound: usize = rules(spec)
        .map(|rule| rule.operations.len() * rule.hosts.len().max(1))
        .sum();
    // Rules may overlap, and Kafka stores each ACL once.
    let count = if upper_bound > MOST {
        bindings(spec, "").len()
    } else {
        upper_bound
    };

    (count > MOST).then(|| {
        let message = format!("come to {count} ACLs in Kafka, more than {MOST}: use prefixes, or fewer hosts");
        (count, Finding::error("spec.acls", message))
    })
}

/// The first error in the rules. `metadata_version` is the finalized level. While it is
/// unknown (`None`), nothing that depends on it is reported.
pub fn finding(spec: &KafkaUserSpec, metadata_version: Option<i32>) -> Option<Finding> {
    spec.acls.iter().enumerate().find_map(|(index, acl)| {
        // Somebody relies on a Deny, so one without an effect is an error. Such an Allow is only a warning.
        if acl.permission == productionkafka_api::AclPermission::Deny
            && let Some(problem) = unsupported_operation(acl)
        {
            return Some(Finding::error(format!("spec.acls[{index}].operations"), problem));
        }

        if let Some(problem) = other_cluster(&acl.resource) {
            return Some(Finding::error(format!("spec.acls[{index}].resource.name"), problem));
        }

        let problem = acl.hosts.iter().find_map(|host| wrong_host(host, metadata_version))?;
        Some(Finding::error(format!("spec.acls[{index}].hosts"), problem))
    })
}

/// The first rule without an effect. An Allow for a wrong operation is left out and harms nothing, unlike a Deny that somebody
/// relies on.
pub fn warning(spec: &KafkaUserSpec) -> Option<Finding> {
    let of_operations = spec.acls.iter().enumerate().find_map(|(index, acl)| {
        let path = format!("spec.acls[{index}].operations");
        Some(Finding::warning("IneffectiveAcl", path, unsupported_operation(acl)?))
    });
    of_operations.or_else(|| stars::of_user(spec).warnings.0.into_iter().next())
}

/// A name can't narrow a rule for the cluster, so that rule would allow more than it seems to.
fn other_cluster(resource: &productionkafka_api::AclResource) -> Option<String> {
    let name = resource.name.as_deref()?;
    let is_of_cluster = resource.kind == productionkafka_api::AclResourceType::Cluster;
    (is_of_cluster && !["", "*", roles::CLUSTER].contains(&name)).then(|| {
        format!("{name:?} has no effect, because the type Cluster is the whole cluster: remove it, or correct the type")
    })
}

fn unsupported_operation(acl: &productionkafka_api::AclRule) -> Option<String> {
    let kind = resource_type(acl.resource.kind);
    let known = supported_operations::operations(kind);
    let odd = acl
        .operations
        .iter()
        .map(|wanted| operation(*wanted))
        .find(|wanted| !known.contains(wanted))?;

    let names: Vec<String> = known.iter().map(|supported| format!("{supported:?}")).collect();
    Some(format!(
        "Kafka never asks for {odd:?} on a {kind:?}: use {}",
        names.join(", ")
    ))
}

pub(super) fn wrong_host(host: &str, metadata_version: Option<i32>) -> Option<String> {
    if host == "*" {
        return None;
    }

    if !host.contains('/') {
        let is_address = host.parse::<IpAddr>().is_ok();
        return (!is_address).then(|| format!("{host:?} isn't an address: Kafka compares addresses, never names"));
    }

    if host.parse::<ipnet::IpNet>().is_err() {
        return Some(format!(
            "{host:?} isn't a network in CIDR notation, such as 10.1.0.0/16"
        ));
    }

    let is_too_old = metadata_version.is_some_and(|level| level < NETWORKS);
    is_too_old.then(|| {
        format!(
            "{host:?} is a network, which Kafka takes from 4.4 on (metadata.version {NETWORKS}): list \
             addresses, or upgrade"
        )
    })
}

/// The ACLs as lines for the user, at most `limit` of them.
pub fn lines(bindings: &BTreeSet<AclBinding>, limit: usize) -> Vec<String> {
    let line = |acl: &AclBinding| {
        format!(
            "{:?} {:?} {:?} {} from {}",
            acl.permission,
            acl.operation,
            acl.resource_type,
            names(acl),
            acl.host
        )
    };

    bindings.iter().take(limit).map(line).collect()
}

/// The name in an ACL, with an ellipsis if it's a prefix.
pub fn names(acl: &AclBinding) -> String {
    match acl.pattern_type {
        AclPatternType::Prefixed => format!("{}…", acl.resource_name),
        AclPatternType::Literal => acl.resource_name.clone(),
    }
}

/// Kafka compares the host of an ACL, as text, with the client's address as Java formats it: an IPv6 address has all
/// eight groups, in lower case and without leading zeros, and an IPv4-mapped address is written as IPv4. Networks are
/// compared as networks.
fn as_kafka_compares(host: &str) -> String {
    let Ok(IpAddr::V6(address)) = host.parse::<IpAddr>() else {
        return host.to_owned();
    };
    match address.to_ipv4_mapped() {
        Some(address) => address.to_string(),
        None => address.segments().map(|group| format!("{group:x}")).join(":"),
    }
}

pub fn rule_from_spec(rule: &productionkafka_api::AclRule) -> AclRule {
    let resource = &rule.resource;
    let known = supported_operations::operations(resource_type(resource.kind));

    let names = stars::denied_instead(rule).unwrap_or_else(|| Pattern {
        name: resource.name.clone().unwrap_or_default(),
        pattern_type: resource.pattern_type,
    });

    AclRule {
        resource_type: resource_type(resource.kind),
        resource_name: match resource.kind {
            productionkafka_api::AclResourceType::Cluster => roles::CLUSTER.to_owned(),
            _ => names.name,
        },
        pattern_type: pattern_type(names.pattern_type),
        operations: rule
            .operations
            .iter()
            .copied()
            .map(operation)
            .filter(|operation| known.contains(operation))
            .collect(),
        permission: match rule.permission {
            productionkafka_api::AclPermission::Allow => AclPermission::Allow,
            productionkafka_api::AclPermission::Deny => AclPermission::Deny,
        },
        hosts: rule.hosts.iter().map(|host| as_kafka_compares(host)).collect(),
    }
}

const fn resource_type(kind: productionkafka_api::AclResourceType) -> AclResourceType {
    match kind {
        productionkafka_api::AclResourceType::Topic => AclResourceType::Topic,
        productionkafka_api::AclResourceType::Group => AclResourceType::Group,
        productionkafka_api::AclResourceType::Cluster => AclResourceType::Cluster,
        productionkafka_api::AclResourceType::TransactionalId => AclResourceType::TransactionalId,
        productionkafka_api::AclResourceType::DelegationToken => AclResourceType::DelegationToken,
    }
}

/// Denies an operation on the topic with exactly this name.
pub fn topic_denial(principal: &str, topic: &str, operation: AclOperation) -> AclBinding {
    AclBinding {
        principal: principal.to_owned(),
        resource_type: AclResourceType::Topic,
        resource_name: topic.to_owned(),
        pattern_type: AclPatternType::Literal,
        operation,
        permission: AclPermission::Deny,
        host: "*".to_owned(),
    }
}

const fn operation(operation: productionkafka_api::AclOperation) -> AclOperation {
    match operation {
        productionkafka_api::AclOperation::All => AclOperation::All,
        productionkafka_api::AclOperation::Read => AclOperation::Read,
        productionkafka_api::AclOperation::Write => AclOperation::Write,
        productionkafka_api::AclOperation::Create => AclOperation::Create,
        productionkafka_api::AclOperation::Delete => AclOperation::Delete,
        productionkafka_api::AclOperation::Alter => AclOperation::Alter,
        productionkafka_api::AclOperation::Describe => AclOperation::Describe,
        productionkafka_api::AclOperation::DescribeConfigs => AclOperation::DescribeConfigs,
        productionkafka_api::AclOperation::AlterConfigs => AclOperation::AlterConfigs,
        productionkafka_api::AclOperation::IdempotentWrite => AclOperation::IdempotentWrite,
        productionkafka_api::AclOperation::ClusterAction => AclOperation::ClusterAction,
        productionkafka_api::AclOperation::TwoPhaseCommit => AclOperation::TwoPhaseCommit,
    }
}

/// Kafka's name for the way in which a pattern matches.
pub const fn pattern_type(pattern: productionkafka_api::PatternType) -> AclPatternType {
    match pattern {
        productionkafka_api::PatternType::Literal => AclPatternType::Literal,
        productionkafka_api::PatternType::Prefixed => AclPatternType::Prefixed,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::yaml;

    fn spec(acls: &str) -> KafkaUserSpec {
        let text = format!("{{cluster: orders, authentication: {{type: ScramSha512}}, acls: {acls}}}");
        yaml::typed(&text).unwrap()
    }

    #[test]
    fn a_user_gets_exactly_the_listed_acls() {
        let spec = spec(
            "[{resource: {type: Topic, name: payments}, operations: [Read, Write]}, \
              {resource: {type: Topic, name: secret-, patternType: Prefixed}, operations: [All], permission: Deny, \
              hosts: [10.0.0.1]}, \
              {resource: {type: Cluster}, operations: [IdempotentWrite]}]",
        );

        let all = bindings(&spec, "User:app");
        assert!(all.iter().all(|acl| acl.principal == "User:app"));
        let expected = [
            "Allow Read Topic payments from *",
            "Allow Write Topic payments from *",
            "Deny All Topic secret-… from 10.0.0.1",
            "Allow IdempotentWrite Cluster kafka-cluster from *",
        ];
        assert_eq!(lines(&all, 10), expected);
        assert_eq!(lines(&all, 2).len(), 2);
        assert_eq!(finding(&spec, Some(30)), None);
    }

    #[test]
    fn a_misplaced_star_never_widens_what_a_user_may_do() {
        for (resource, permission, expected) in [
            (
                "Topic, name: '*', patternType: Prefixed",
                "Deny",
                "Deny Read Topic * from *",
            ),
            ("Topic, name: 'secret-*'", "Deny", "Deny Read Topic secret-… from *"),
            ("Group, name: 'a*b'", "Deny", "Deny Read Group a*b from *"),
            ("Topic, name: 'shop-*'", "Allow", "Allow Read Topic shop-* from *"),
        ] {
            let spec = spec(&format!(
                "[{{resource: {{type: {resource}}}, operations: [Read], permission: {permission}}}]"
            ));
            assert_eq!(lines(&bindings(&spec, "User:app"), 9), [expected]);
            assert_eq!(finding(&spec, None), None, "the user would keep its previous ACLs");
        }
    }

    #[test]
    fn an_address_is_written_as_kafka_compares_it() {
        for (given, expected) in [
            ("2001:db8::7", "2001:db8:0:0:0:0:0:7"),
            ("2001:0DB8:0:0::0007", "2001:db8:0:0:0:0:0:7"),
            ("::1", "0:0:0:0:0:0:0:1"),
            ("::ffff:10.1.2.3", "10.1.2.3"),
            ("10.1.2.3", "10.1.2.3"),
            ("2001:db8::/32", "2001:db8::/32"),
            ("*", "*"),
        ] {
            let spec = spec(&format!(
                "[{{resource: {{type: Topic, name: t}}, operations: [Read], permission: Deny, hosts: ['{given}']}}]"
            ));
            let hosts: Vec<String> = bindings(&spec, "User:app").into_iter().map(|acl| acl.host).collect();
            assert_eq!(hosts, [expected], "{given}");
        }
    }

    #[test]
    fn acls_that_kafka_would_ignore_are_rejected() {
        let table = [
            (
                "[{resource: {type: Group, name: g}, operations: [Write], permission: Deny}]",
                "Kafka never asks for Write on a Group",
            ),
            (
                "[{resource: {type: TransactionalId, name: t}, operations: [Read], permission: Deny}]",
                "Write, Describe, TwoPhaseCommit",
            ),
            (
                "[{resource: {type: Topic, name: t}, operations: [Read], hosts: [broker.local]}]",
                "isn't an address",
            ),
            (
                "[{resource: {type: Topic, name: t}, operations: [Read], hosts: [10.0.0.0/33]}]",
                "CIDR notation",
            ),
            (
                "[{resource: {type: Topic, name: t}, operations: [Read], hosts: [all/8]}]",
                "isn't a network",
            ),
            (
                "[{resource: {type: Topic, name: t}, operations: [Read], hosts: [10.0.0.0/8]}]",
                "from 4.4 on",
            ),
            (
                "[{resource: {type: Cluster, name: payments}, operations: [Alter]}]",
                "resource.name: \"payments\" has no effect",
            ),
        ];

        for (acls, expected) in table {
            let found = finding(&spec(acls), Some(30)).unwrap().to_string();
            assert!(
                found.starts_with("spec.acls[0].") && found.contains(expected),
                "{found}"
            );
        }

        let as_in_kafka = spec("[{resource: {type: Cluster, name: kafka-cluster}, operations: [Describe]}]");
        assert_eq!(finding(&as_in_kafka, None), None);

        let network =
            spec("[{resource: {type: Topic, name: t}, operations: [Read], hosts: ['10.0.0.0/8', '::1', '*']}]");
        assert_eq!(finding(&network, Some(NETWORKS)), None);
        assert_eq!(finding(&network, None), None, "what isn't known yet isn't refused");
    }

    #[test]
    fn an_allow_without_an_effect_is_left_out_with_a_warning() {
        let spec = spec("[{resource: {type: Cluster}, operations: [Read, Describe]}]");
        assert_eq!(finding(&spec, None), None);
        assert!(
            warning(&spec)
                .unwrap()
                .to_string()
                .starts_with("spec.acls[0].operations: Kafka never asks for Read on a Cluster")
        );
        assert_eq!(
            lines(&bindings(&spec, "User:app"), 9),
            ["Allow Describe Cluster kafka-cluster from *"]
        );
    }
}
