//! The ACLs of clients without a login. Pure.

use super::bindings::{pattern_type, topic_denial};
use super::roles;
use crate::model::connect::ConnectNames;
use crate::model::principals::ANONYMOUS;
use productionkafka_api::{AnonymousAccess, Pattern};
use productionkafka_kafka_client::AclOperation::{All, Alter, AlterConfigs, ClusterAction, Create, Delete, Write};
use productionkafka_kafka_client::AclPatternType::{Literal, Prefixed};
use productionkafka_kafka_client::AclResourceType::{Cluster, Group, Topic, TransactionalId};
use productionkafka_kafka_client::topics::internal_topics;
use productionkafka_kafka_client::topics::internal_topics::OPERATOR_PREFIX;
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPatternType, AclPermission, AclResourceType};
use std::collections::BTreeSet;

/// Prefixes of what the operator's other pods and Connect workers use for themselves.
const RESERVED: [(AclResourceType, &str); 6] = [
    (Topic, OPERATOR_PREFIX),
    (Topic, "mm2-offset-syncs.__productionkafka-"),
    (Topic, "__connect-"),
    (Group, OPERATOR_PREFIX),
    (TransactionalId, OPERATOR_PREFIX),
    (TransactionalId, "connect-cluster-__productionkafka-"),
];

/// `closed`: the topics that are copied from another cluster. The limits are denials, so that they hold against a role
/// for `*`, and against an ACL that somebody has given to `User:*`.
pub fn bindings(access: &AnonymousAccess, closed: &[Pattern]) -> BTreeSet<AclBinding> {
    let mut all = BTreeSet::new();
    for rule in access.roles.iter().flat_map(roles::rules) {
        all.extend(rule.bindings(ANONYMOUS));
    }
    for topic in &access.create_topics {
        all.insert(AclBinding {
            permission: AclPermission::Allow,
            ..denial(Topic, &topic.name, pattern_type(topic.pattern_type), Create)
        });
    }

    let on_cluster = [Alter, AlterConfigs, ClusterAction, Create];
    all.extend(on_cluster.map(|operation| denial(Cluster, "kafka-cluster", Literal, operation)));
    all.extend(RESERVED.map(|(kind, prefix)| denial(kind, prefix, Prefixed, All)));
    all.extend(internal_topics::TOPICS.map(|name| denial(Topic, name, Literal, All)));

    for topic in closed {
        let changes = [Write, Create, Delete, Alter, AlterConfigs];
        all.extend(changes.map(|operation| denial(Topic, &topic.name, pattern_type(topic.pattern_type), operation)));
    }
    all
}

/// Denies the groups and transactional ids of a `KafkaConnect`. Other names with `connect-` stay free for Connect clusters
/// that applications run themselves.
pub fn worker_denials(connect: &str) -> [AclBinding; 3] {
    let prefix = ConnectNames(connect).prefix();
    [
        denial(Group, &prefix, Prefixed, All),
        denial(TransactionalId, &prefix, Prefixed, All),
        denial(TransactionalId, &format!("connect-cluster-{prefix}"), Prefixed, All),
    ]
}

/// Whether the operator has written these ACLs of `User:ANONYMOUS`. Those that others wrote stay while no listener is
/// without a login.
pub fn are_managed(acls: &BTreeSet<AclBinding>) -> bool {
    acls.contains(&denial(Topic, OPERATOR_PREFIX, Prefixed, All))
}

fn denial(kind: AclResourceType, name: &str, pattern_type: AclPatternType, operation: AclOperation) -> AclBinding {
    AclBinding {
        resource_type: kind,
        pattern_type,
        ..topic_denial(ANONYMOUS, name, operation)
    }
}
