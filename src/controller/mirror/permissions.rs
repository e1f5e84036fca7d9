//! What the pods of mirrors may do in the cluster that gets the copies. Pure.

use super::ownership::Ownership;
use crate::controller::internal_acls::allow;
use kube::ResourceExt;
use productionkafka_api::{Pattern, PatternType};
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPermission, AclResourceType};
use productionkafka_transfer::mirror::settings;
use std::collections::BTreeSet;

/// The ACLs of all mirrors of a cluster. Their pods have the same name in Kafka. `managed`: the topics that have a
/// `KafkaTopic`. A pod can't change their settings, and reports a difference instead.
pub fn bindings(mirrors: &[Ownership], managed: &[String], principal: &str) -> BTreeSet<AclBinding> {
    let owners = mirrors.iter().filter(|owner| !owner.topics.is_empty());
    let allowed = owners.flat_map(|owner| allowing_acls(owner, principal));

    let copies = || mirrors.iter().flat_map(|owner| &owner.topics);
    let managed = managed.iter().filter(|name| copies().any(|copy| copy.matches(name)));
    let denied = managed.map(|name| AclBinding {
        permission: AclPermission::Deny,
        ..allow(
            principal,
            AclResourceType::Topic,
            &literal(name.clone()),
            AclOperation::AlterConfigs,
        )
    });

    allowed.chain(denied).collect()
}

fn allowing_acls(owner: &Ownership, principal: &str) -> Vec<AclBinding> {
    use AclOperation::{Alter, AlterConfigs, Create, Delete, Describe, DescribeConfigs, Read, Write};

    let name = owner.mirror.name_any();
    let own = literal(settings::own_name(&name));
    let own_prefixed = Pattern {
        name: settings::own_prefix(&name),
        pattern_type: PatternType::Prefixed,
    };

    let mut acls = Vec::new();
    let mut add = |kind: AclResourceType, pattern: &Pattern, operations: &[AclOperation]| {
        let binding = |operation: &AclOperation| allow(principal, kind, pattern, *operation);
        acls.extend(operations.iter().map(binding));
    };

    for topic in &owner.topics {
        let operations = [Read, Write, Create, Alter, Delete, DescribeConfigs, AlterConfigs];
        add(AclResourceType::Topic, topic, &operations);
    }
    add(AclResourceType::Topic, &own, &[Read, Write, Create, Alter]);

    // Also without `spec.mirrorMaker`: after that is removed, the pod reads how far the workers have copied.
    let workers = Pattern {
        name: settings::workers_prefix(&name),
        pattern_type: PatternType::Prefixed,
    };
    let leader = literal(format!("connect-cluster-{}", workers.name));
    for topic in [&workers, &literal(settings::offset_syncs_topic(&name))] {
        add(AclResourceType::Topic, topic, &[Read, Write, Create, DescribeConfigs]);
    }

    let groups = owner.mirror.spec.group_patterns();
    for group in groups.iter().chain([&own, &own_prefixed, &workers]) {
        add(AclResourceType::Group, group, &[Read]);
    }
    for id in [&own, &own_prefixed, &workers, &leader] {
        add(AclResourceType::TransactionalId, id, &[Write, Describe]);
    }

    acls
}

const fn literal(name: String) -> Pattern {
    Pattern {
        name,
        pattern_type: PatternType::Literal,
    }
}
