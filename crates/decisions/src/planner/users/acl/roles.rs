//! The ACLs that a role stands for: what such an application needs, and no more.
//!
//! - Producer: Write and Describe on the topic, and on the transactional id if there is one.
//! - Consumer: Read and Describe on the topic and on the group.
//! - Streams: Create and Describe on topics `<id>-…`; Read, Describe and Delete on group `<id>`; Write and Describe on
//!   transactional ids `<id>-…`. `neighbours` adds its internal topics by name.
//! - Connect: Create, Describe, `DescribeConfigs`, Read and Write on the topics `<group>-configs`, `<group>-offsets` and
//!   `<group>-status`; Read and Describe on the group and on groups `connect-…`; Write and Describe on transactional ids
//!   `connect-cluster-<group>` and `<group>-…`.
//! - Admin: Create, Delete, Alter, Describe, `DescribeConfigs` and `AlterConfigs` on all topics; Describe and Delete
//!   on all groups; Describe on all transactional ids; Describe and `DescribeConfigs` on the cluster.
//! - Viewer: Describe and `DescribeConfigs` on all topics and groups and on the cluster; Describe on all transactional
//!   ids; Read on the topic if there is one. Without Read on a group, it can't commit offsets.
//!
//! An idempotent producer needs no permission besides Write (KIP-679). A Streams application describes a topic
//! before it creates it, and deletes its group when it is reset. In Connect, `connect-<connector>` is the
//! group of a sink, `connect-cluster-<group>` the transactional id of workers with exactly-once sources, and
//! `<group>-<connector>-<task>` that of a source's task (KIP-618).

use super::AclRule;
use productionkafka_api::{Pattern, PatternType, RoleType, UserRole};
use productionkafka_kafka_client::AclOperation::{
    self, Alter, AlterConfigs, Create, Delete, Describe, DescribeConfigs, Read, Write,
};
use productionkafka_kafka_client::{AclPatternType, AclPermission, AclResourceType};

pub(super) const CLUSTER: &str = "kafka-cluster";
/// The prefix of the groups of sink connectors.
pub const SINK_GROUPS: &str = "connect-";

/// The rules of a role. A missing field results in no rule; the API server rejects a role without a field that it
/// needs.
pub fn rules(role: &UserRole) -> Vec<AclRule> {
    let topic = role.topic.as_ref().map(resource_pattern);
    let group = role.group.as_ref().map(resource_pattern);
    let transactional = role.transactional_id.as_ref().map(resource_pattern);

    let all = match role.kind {
        RoleType::Producer => vec![
            rule(AclResourceType::Topic, topic, &[Write, Describe]),
            rule(AclResourceType::TransactionalId, transactional, &[Write, Describe]),
        ],
        RoleType::Consumer => vec![
            rule(AclResourceType::Topic, topic, &[Read, Describe]),
            rule(AclResourceType::Group, group, &[Read, Describe]),
        ],
        RoleType::Streams => streams(role.application_id.as_deref()),
        RoleType::Connect => connect_worker_rules(role.group.as_ref()),
        RoleType::Admin => admin(),
        RoleType::Viewer => viewer(topic),
    };
    all.into_iter().flatten().collect()
}

type ResourcePattern = (String, AclPatternType);

fn resource_pattern(pattern: &Pattern) -> ResourcePattern {
    let kind = match pattern.pattern_type {
        PatternType::Literal => AclPatternType::Literal,
        PatternType::Prefixed => AclPatternType::Prefixed,
    };
    (pattern.name.clone(), kind)
}

fn rule(
    resource_type: AclResourceType,
    named: Option<ResourcePattern>,
    operations: &[AclOperation],
) -> Option<AclRule> {
    let (resource_name, pattern_type) = named?;
    Some(AclRule {
        resource_type,
        resource_name,
        pattern_type,
        operations: operations.to_vec(),
        permission: AclPermission::Allow,
        hosts: Vec::new(),
    })
}

fn streams(id: Option<&str>) -> Vec<Option<AclRule>> {
    let prefix = id.map(|id| (format!("{id}-"), AclPatternType::Prefixed));
    let group = id.map(|id| (id.to_owned(), AclPatternType::Literal));

    vec![
        rule(AclResourceType::Topic, prefix.clone(), &[Create, Describe]),
        rule(AclResourceType::Group, group, &[Read, Describe, Delete]),
        rule(AclResourceType::TransactionalId, prefix, &[Write, Describe]),
    ]
}

fn connect_worker_rules(group: Option<&Pattern>) -> Vec<Option<AclRule>> {
    let Some(group) = group else { return Vec::new() };

    let prefix = |text: String| Some((text, AclPatternType::Prefixed));
    let topic_operations = [Create, Describe, DescribeConfigs, Read, Write];
    let topic = |end: &str| {
        let name = format!("{}-{end}", group.name);
        rule(AclResourceType::Topic, Some(literal(&name)), &topic_operations)
    };
    let named = resource_pattern(group);
    let workers = (format!("connect-cluster-{}", group.name), named.1);

    vec![
        topic("configs"),
        topic("offsets"),
        topic("status"),
        rule(AclResourceType::Group, Some(named), &[Read, Describe]),
        rule(AclResourceType::Group, prefix(SINK_GROUPS.into()), &[Read, Describe]),
        rule(AclResourceType::TransactionalId, Some(workers), &[Write, Describe]),
        rule(
            AclResourceType::TransactionalId,
            prefix(format!("{}-", group.name)),
            &[Write, Describe],
        ),
    ]
}

fn literal(name: &str) -> ResourcePattern {
    (name.to_owned(), AclPatternType::Literal)
}

fn viewer(readable: Option<ResourcePattern>) -> Vec<Option<AclRule>> {
    let every = || Some(literal("*"));
    let look = [Describe, DescribeConfigs];

    vec![
        rule(AclResourceType::Topic, every(), &look),
        rule(AclResourceType::Topic, readable, &[Read]),
        rule(AclResourceType::Group, every(), &look),
        rule(AclResourceType::TransactionalId, every(), &[Describe]),
        rule(AclResourceType::Cluster, Some(literal(CLUSTER)), &look),
    ]
}

fn admin() -> Vec<Option<AclRule>> {
    let every = || Some(literal("*"));
    let cluster = Some(literal(CLUSTER));
    let topic_operations = [Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs];

    vec![
        rule(AclResourceType::Topic, every(), &topic_operations),
        rule(AclResourceType::Group, every(), &[Describe, Delete]),
        rule(AclResourceType::TransactionalId, every(), &[Describe]),
        rule(AclResourceType::Cluster, cluster, &[Describe, DescribeConfigs]),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::yaml;

    fn lines(role: &str) -> Vec<String> {
        let role: UserRole = yaml::typed(role).unwrap();
        let line = |rule: AclRule| {
            format!(
                "{:?} {:?} {} {:?}",
                rule.resource_type, rule.pattern_type, rule.resource_name, rule.operations
            )
        };
        rules(&role).into_iter().map(line).collect()
    }

    #[test]
    fn a_viewer_changes_nothing_and_reads_only_its_topics() {
        let looking = [
            "Topic Literal * [Describe, DescribeConfigs]",
            "Group Literal * [Describe, DescribeConfigs]",
            "TransactionalId Literal * [Describe]",
            "Cluster Literal kafka-cluster [Describe, DescribeConfigs]",
        ];
        assert_eq!(lines("{type: Viewer}"), looking);

        let mut more = lines("{type: Viewer, topic: {name: shop., patternType: Prefixed}}");
        more.retain(|line| !looking.contains(&line.as_str()));
        assert_eq!(more, ["Topic Prefixed shop. [Read]"]);
    }

    #[test]
    fn each_role_grants_what_its_application_needs() {
        assert_eq!(
            lines("{type: Producer, topic: {name: orders}, transactionalId: {name: o-, patternType: Prefixed}}"),
            [
                "Topic Literal orders [Write, Describe]",
                "TransactionalId Prefixed o- [Write, Describe]"
            ]
        );
        assert_eq!(
            lines("{type: Consumer, topic: {name: o, patternType: Prefixed}, group: {name: g}}"),
            ["Topic Prefixed o [Read, Describe]", "Group Literal g [Read, Describe]"]
        );
        assert_eq!(
            lines("{type: Streams, applicationId: app}"),
            [
                "Topic Prefixed app- [Create, Describe]",
                "Group Literal app [Read, Describe, Delete]",
                "TransactionalId Prefixed app- [Write, Describe]"
            ]
        );
        assert_eq!(
            lines("{type: Connect, group: {name: sinks}}"),
            [
                "Topic Literal sinks-configs [Create, Describe, DescribeConfigs, Read, Write]",
                "Topic Literal sinks-offsets [Create, Describe, DescribeConfigs, Read, Write]",
                "Topic Literal sinks-status [Create, Describe, DescribeConfigs, Read, Write]",
                "Group Literal sinks [Read, Describe]",
                "Group Prefixed connect- [Read, Describe]",
                "TransactionalId Literal connect-cluster-sinks [Write, Describe]",
                "TransactionalId Prefixed sinks- [Write, Describe]"
            ]
        );
        assert_eq!(lines("{type: Producer, topic: {name: orders}}").len(), 1);
    }

    /// A principal that may alter the cluster can change brokers, and an administrator of topics needs no access to
    /// records or ACLs.
    #[test]
    fn an_administrator_can_neither_read_records_nor_change_acls() {
        let admin: UserRole = yaml::typed("{type: Admin}").unwrap();
        for rule in rules(&admin) {
            assert!(
                !rule.operations.contains(&Read) && !rule.operations.contains(&Write),
                "{rule:?}"
            );
            let cluster = rule.resource_type == AclResourceType::Cluster;
            assert!(!cluster || rule.operations == [Describe, DescribeConfigs], "{rule:?}");
        }
    }
}
