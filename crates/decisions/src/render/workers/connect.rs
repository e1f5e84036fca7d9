//! The workers of a `KafkaConnect`, and the `KafkaUser` with which they log in.

use super::group::Workers;
use crate::model::connect::{ConnectNames, with_secret_paths};
use crate::model::{Cluster, ClusterState, names};
use crate::render::labels;
use crate::render::network_policies::Manager;
use crate::render::pods::workload::Group;
use crate::render::pods::{cloud_identity, helper_pod};
use kube::ResourceExt;
use productionkafka_api::AclOperation::{self, Create, Delete, DescribeConfigs, Read, Write};
use productionkafka_api::{
    AclPermission, AclResource, AclResourceType, AclRule, KafkaConnect, NetworkPeer, PatternType,
};

pub fn group(connect: &KafkaConnect) -> Group {
    let name = connect.name_any();
    Group::owned_by(connect, ConnectNames(&name).objects(), labels::connect_labels(&name))
}

pub fn workers<'a>(
    connect: &'a KafkaConnect,
    cluster: &'a Cluster,
    state: &ClusterState,
    operator_namespace: Option<&'a str>,
    metrics_from: &'a [NetworkPeer],
) -> Workers<'a> {
    let spec = &connect.spec;
    let name = connect.name_any();
    let connect_names = ConnectNames(&name);

    Workers {
        group: group(connect),
        cluster,
        replicas: spec.pods.replicas,
        inherited: helper_pod::inherited(cluster, state),
        group_id: connect_names.group(),
        topics: connect_names.topics(),
        version: &spec.version,
        pods: &spec.pods,
        plugins: &spec.plugins,
        service_account: spec.service_account_name.clone(),
        manager: Manager::Operator {
            namespace: operator_namespace,
            metrics_from,
        },
        egress: cloud_identity::egress(&spec.egress, spec.service_account_name.as_ref()),
        credentials: names::credentials(&connect_names.objects()),
        secrets: spec.secrets.clone(),
        trusted_certificates: &spec.trusted_certificates,
        token_endpoint: None,
        loggers: spec.loggers.clone(),
        config: spec
            .config
            .iter()
            .map(|(key, value)| (key.clone(), with_secret_paths(value)))
            .collect(),
    }
}

/// The ACLs that the workers need themselves, and those of the spec.
pub fn acls(connect: &KafkaConnect) -> Vec<AclRule> {
    let name = connect.name_any();
    let connect_names = ConnectNames(&name);
    let prefixed = |kind, name, operations: &[AclOperation]| AclRule {
        resource: AclResource {
            kind,
            name: Some(name),
            pattern_type: PatternType::Prefixed,
        },
        operations: operations.to_vec(),
        permission: AclPermission::Allow,
        hosts: Vec::new(),
    };

    let needed = [
        prefixed(
            AclResourceType::Topic,
            connect_names.topics(),
            &[Create, DescribeConfigs, Read, Write],
        ),
        // Resetting the offsets of a sink deletes its group.
        prefixed(AclResourceType::Group, connect_names.prefix(), &[Read, Delete]),
        prefixed(AclResourceType::TransactionalId, connect_names.prefix(), &[Write]),
        prefixed(
            AclResourceType::TransactionalId,
            format!("connect-cluster-{}", connect_names.group()),
            &[Write],
        ),
    ];

    needed.into_iter().chain(connect.spec.acls.clone()).collect()
}
