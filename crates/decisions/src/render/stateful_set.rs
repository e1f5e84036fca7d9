//! One StatefulSet with one replica per Kafka node, so that each node has its own volumes, keys, configuration and
//! revision. With the strategy `OnDelete`, only the operator replaces pods. PVCs are separate objects (see `volumes`),
//! so they stay if the StatefulSet is deleted. A node that is stopped or hibernated has no replica.

use super::input::Input;
use super::pods::node_pod;
use super::{DesiredObject, ObjectKind, labels};
use crate::model::Node;
use k8s_openapi::api::apps::v1::{StatefulSet, StatefulSetSpec, StatefulSetUpdateStrategy};

pub(super) fn stateful_set(input: &Input<'_>, node: &Node<'_>, config_map: &str) -> DesiredObject {
    let names = &input.cluster.names;
    let name = &node.names.stateful_set;
    let mut metadata = labels::owned(input.cluster, name, labels::node_labels(names, node));
    if let Some((_, partitioner)) = input.state.partitioner.setting() {
        metadata.annotations = Some([(labels::PARTITIONER.to_owned(), partitioner.to_owned())].into());
    }

    let maintenance = &input.cluster.maintenance;
    let has_pod = !maintenance.hibernated && !maintenance.stopped.contains(&node.id);

    let object = StatefulSet {
        metadata,
        spec: Some(StatefulSetSpec {
            replicas: Some(i32::from(has_pod)),
            service_name: Some(names.nodes_service()),
            selector: labels::matching(labels::node_selector(names, node)),
            template: node_pod::template(input, node, config_map),
            update_strategy: Some(StatefulSetUpdateStrategy {
                type_: Some("OnDelete".into()),
                rolling_update: None,
            }),
            pod_management_policy: Some("Parallel".into()),
            revision_history_limit: Some(1),
            ..StatefulSetSpec::default()
        }),
        status: None,
    };
    DesiredObject::new(ObjectKind::StatefulSet, &object)
}
