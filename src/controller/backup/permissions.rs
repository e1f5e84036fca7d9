//! What the pods may do in Kafka. A backup only reads, and a restore can't delete anything. Pure.

use crate::controller::internal_acls::allow;
use productionkafka_api::{Pattern, PatternType};
use productionkafka_kafka_client::AclBinding;
use productionkafka_kafka_client::AclOperation::{self, AlterConfigs, Create, Describe, DescribeConfigs, Read, Write};
use productionkafka_kafka_client::AclResourceType::{Cluster, Group, Topic, TransactionalId};
use productionkafka_transfer::backup::settings::{Settings, Task};

fn literal(name: &str) -> Pattern {
    Pattern {
        name: name.to_owned(),
        pattern_type: PatternType::Literal,
    }
}

pub fn bindings(settings: &Settings, principal: &str) -> Vec<AclBinding> {
    let mut acls = Vec::new();
    let mut add = |kind, patterns: &[Pattern], prefix: &str, operations: &[AclOperation]| {
        let prefix = if prefix.is_empty() { None } else { Some(prefix) };
        for pattern in patterns {
            let prefixed = pattern.after(prefix);
            for operation in operations {
                acls.push(allow(principal, kind, &prefixed, *operation));
            }
        }
    };

    let own = [Pattern {
        name: settings.report_prefix(),
        pattern_type: PatternType::Prefixed,
    }];
    add(Topic, &own, "", &[Read, Write, Create, DescribeConfigs]);

    // For the sizes of logs, the free space of brokers, and the states of groups.
    add(Cluster, &[literal("kafka-cluster")], "", &[Describe]);

    match &settings.task {
        Task::Backup(_) => {
            add(Topic, &settings.topics, "", &[Read, DescribeConfigs]);
            add(Group, &settings.groups, "", &[Describe]);

            // Only the coordinators know which records and committed offsets belong to one transaction.
            let logs = ["__consumer_offsets", "__transaction_state"].map(literal);
            add(Topic, &logs, "", &[Read]);
            add(TransactionalId, &[literal("*")], "", &[Describe]);
        }
        Task::Restore(request) if request.dry_run => {
            add(
                Topic,
                &settings.topics,
                &request.prefix,
                &[Describe, Create, DescribeConfigs],
            );
        }
        Task::Restore(request) => {
            add(
                Topic,
                &settings.topics,
                &request.prefix,
                &[Read, Write, Create, AlterConfigs],
            );
            add(Group, &settings.groups, &request.prefix, &[Read]);
            add(TransactionalId, &own, "", &[Write]);
        }
    }

    acls
}
