//! Labels, annotations and owner references. They must not be built anywhere else. Selectors are immutable in existing
//! clusters, so a label that a selector uses can never change.

use crate::model::{Cluster, ClusterNames, Node};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta, OwnerReference};
use productionkafka_api::{GROUP, VERSION};
use std::collections::BTreeMap;

/// Label: the cluster that an object belongs to. The operator's watches select objects by it.
pub const CLUSTER: &str = "productionkafka.dev/cluster";
pub const POOL: &str = "productionkafka.dev/pool";
pub const NODE_ID: &str = "productionkafka.dev/node-id";
pub const BROKER: &str = "productionkafka.dev/broker";
pub const CONTROLLER: &str = "productionkafka.dev/controller";
pub const COMPONENT: &str = "productionkafka.dev/component";
/// Label of the objects of a `KafkaMirror`: the cluster that gets the copies. They don't have [`CLUSTER`], because they
/// aren't part of the cluster.
pub const MIRRORS_TO: &str = "productionkafka.dev/mirrors-to";
/// The same for the objects of a `KafkaBackup` or a `KafkaRestore`.
pub const BACKUP_CLUSTER: &str = "productionkafka.dev/backup-cluster";
/// Label: the `KafkaConnect` that an object belongs to.
pub const CONNECT: &str = "productionkafka.dev/connect";
/// Value of `app.kubernetes.io/name` for Connect workers.
pub const WORKER: &str = "kafka-connect";
/// Label: the `KafkaUser` that a credentials Secret belongs to.
pub const USER: &str = "productionkafka.dev/user";
/// Annotation of a pod: changes with everything in its template that only a restart can change.
pub const REVISION: &str = "productionkafka.dev/revision";
/// Annotation of a node's pod: the hash of those parts. It differs from a revision that was carried over an upgrade.
pub const TEMPLATE_HASH: &str = "productionkafka.dev/template-hash";
/// Annotation of a node's pod: the version of the operator that has rendered its template.
pub const RENDERED_BY: &str = "productionkafka.dev/rendered-by";
pub const OPERATOR_VERSION: &str = env!("CARGO_PKG_VERSION");
/// Label and annotation that decide whether a service mesh adds its sidecar to a pod.
pub const ISTIO_SIDECAR: &str = "sidecar.istio.io/inject";
pub const LINKERD_SIDECAR: &str = "linkerd.io/inject";
/// Annotation of a pod: the Kafka image that the operator requested. An admission webhook may replace it in the pod
/// itself.
pub const IMAGE: &str = "productionkafka.dev/image";
/// Annotation of a PVC: the size that the spec requested last. The PVC itself may be larger.
pub const SIZE: &str = "productionkafka.dev/size";
/// Annotation of a PVC: the StorageClass that the spec named, if any.
pub const STORAGE_CLASS: &str = "productionkafka.dev/storage-class";
/// Annotation of a PVC: position of the volume in its node, from 0.
pub const DISK: &str = "productionkafka.dev/disk";
/// Annotation of a PVC, with the value `Delete`: the PVC is deleted once its node doesn't use it any more.
pub const RECLAIM: &str = "productionkafka.dev/reclaim";
/// Annotation of a PVC, with the value `true`: no node uses it any more, so the admission policy lets people delete it.
pub const UNUSED: &str = "productionkafka.dev/unused";
/// Annotation that people set: the clusters whose data the admission policy lets them delete with this object.
pub const ALLOW_DELETION: &str = "productionkafka.dev/allow-deletion";
/// Annotation of a pod: changes with the files of client listeners, which brokers read only when they start.
pub const LISTENER_FILES: &str = "productionkafka.dev/listener-files";
/// Annotation of a pod: changes with the master key for delegation tokens.
pub const DELEGATION_KEY: &str = "productionkafka.dev/delegation-key";
/// Annotation of a pod: the only issuer whose tokens its broker accepts from ServiceAccounts.
pub const TOKEN_ISSUER: &str = "productionkafka.dev/token-issuer";
/// Annotation of a pod: its node has started with tiered storage.
pub const TIERED_STORAGE: &str = "productionkafka.dev/tiered-storage";
/// Annotation of a pod: serial number of the node certificate that it was started with.
pub const CERTIFICATE: &str = "productionkafka.dev/certificate";
/// Annotation of a pod: the principal names by which it knows other nodes. Without it, these are the subjects of their
/// certificates.
pub const PRINCIPALS: &str = "productionkafka.dev/principals";
/// Annotation of a node's StatefulSet, if the cluster gives librdkafka the partitioner of Java. A lost cluster state is
/// restored from it.
pub const PARTITIONER: &str = "productionkafka.dev/partitioner";
pub const MANAGED_BY: &str = "app.kubernetes.io/managed-by";
/// Value of `app.kubernetes.io/managed-by` for all objects, and of `app.kubernetes.io/name` for the operator's own
/// pods.
pub const OPERATOR: &str = "productionkafka";

const NAME: &str = "app.kubernetes.io/name";
pub const INSTANCE: &str = "app.kubernetes.io/instance";
const APP_COMPONENT: &str = "app.kubernetes.io/component";

/// Purpose of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Component {
    /// Kafka nodes, and objects that they need.
    Node,
    /// The identity of the cluster.
    Identity,
    /// The last accepted spec.
    Accepted,
    Certificates,
    Credentials,
    AclSync,
    /// The pod that copies topics from another cluster.
    Mirror,
    /// What teams use, and whether their cluster works.
    Report,
}

impl Component {
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

type Labels = BTreeMap<String, String>;

fn map<const N: usize>(pairs: [(&str, &str); N]) -> Labels {
    pairs
        .into_iter()
        .map(|(key, value)| (key.into(), value.into()))
        .collect()
}

/// A report has no label of its cluster, because its namespace may have another cluster of that name.
pub fn report_labels() -> Labels {
    map([(MANAGED_BY, OPERATOR), (COMPONENT, Component::Report.as_str())])
}

/// Labels of every object of a cluster.
pub fn labels(names: &ClusterNames, component: Component) -> Labels {
    map([
        (NAME, "kafka"),
        (INSTANCE, &names.cluster),
        (MANAGED_BY, OPERATOR),
        (APP_COMPONENT, component.as_str()),
        (COMPONENT, component.as_str()),
        (CLUSTER, &names.cluster),
    ])
}

/// Labels of the objects of a `KafkaMirror`.
pub fn mirror_labels(cluster: &str, mirror: &str) -> Labels {
    let mut labels = map([
        (NAME, "kafka-mirror"),
        (INSTANCE, mirror),
        (MANAGED_BY, OPERATOR),
        (APP_COMPONENT, Component::Mirror.as_str()),
    ]);
    labels.extend(mirrors_selector(cluster));
    labels
}

/// Labels of the objects of a `KafkaConnect`. They also select its pods.
pub fn connect_labels(connect: &str) -> Labels {
    map([
        (NAME, WORKER),
        (INSTANCE, connect),
        (MANAGED_BY, OPERATOR),
        (CONNECT, connect),
    ])
}

/// The same for the MirrorMaker workers of a `KafkaMirror`.
pub fn mirror_maker_labels(cluster: &str, mirror: &str) -> Labels {
    let mut labels = mirror_labels(cluster, mirror);
    labels.insert(NAME.into(), WORKER.into());
    labels
}

/// The same for a backup or a restore, as `task` says.
pub fn backup_labels(task: &str, name: &str, cluster: &str) -> Labels {
    map([
        (NAME, &format!("kafka-{task}")),
        (INSTANCE, name),
        (MANAGED_BY, OPERATOR),
        (BACKUP_CLUSTER, cluster),
    ])
}

/// The kind of the resource that a pod with these labels belongs to. Its name is in the label [`INSTANCE`]. `None` for the
/// pod of an ACL Job, whose failure the users report.
pub fn owner_kind(labels: &Labels) -> Option<&'static str> {
    if labels.contains_key(MIRRORS_TO) {
        return Some("KafkaMirror");
    }

    match labels.get(NAME)?.as_str() {
        "kafka" if labels.contains_key(NODE_ID) => Some("ProductionKafka"),
        "kafka-backup" => Some("KafkaBackup"),
        "kafka-restore" => Some("KafkaRestore"),
        WORKER => Some("KafkaConnect"),
        _ => None,
    }
}

/// Selects the pods of all backups and restores of the cluster.
pub fn backups_selector(names: &ClusterNames) -> Labels {
    map([(BACKUP_CLUSTER, &names.cluster)])
}

/// Selects the pods of all mirrors that copy to the cluster.
pub fn mirrors_selector(cluster: &str) -> Labels {
    map([(MIRRORS_TO, cluster), (COMPONENT, Component::Mirror.as_str())])
}

/// Labels of a node's pod and of objects that belong to this node only.
pub fn node_labels(names: &ClusterNames, node: &Node<'_>) -> Labels {
    let mut labels = labels(names, Component::Node);
    labels.insert(POOL.into(), node.pool.name.clone());
    labels.insert(NODE_ID.into(), node.id.to_string());

    if node.roles.broker {
        labels.insert(BROKER.into(), "true".into());
    }
    if node.roles.controller {
        labels.insert(CONTROLLER.into(), "true".into());
    }

    labels
}

/// Labels of a PVC. They have only properties that never change, because a PVC survives the deletion of the resource.
pub fn claim_labels(names: &ClusterNames, node: &Node<'_>) -> Labels {
    map([
        (INSTANCE, &names.cluster),
        (MANAGED_BY, OPERATOR),
        (CLUSTER, &names.cluster),
        (POOL, &node.pool.name),
        (NODE_ID, &node.id.to_string()),
    ])
}

/// Selects the pod of one node.
pub fn node_selector(names: &ClusterNames, node: &Node<'_>) -> Labels {
    map([(CLUSTER, &names.cluster), (NODE_ID, &node.id.to_string())])
}

/// Selects the pods of all Kafka nodes of the cluster, but no pods of Jobs.
pub fn nodes_selector(names: &ClusterNames) -> Labels {
    component_selector(names, Component::Node)
}

/// Selects the pods of one component of the cluster.
pub fn component_selector(names: &ClusterNames, component: Component) -> Labels {
    map([(CLUSTER, &names.cluster), (COMPONENT, component.as_str())])
}

/// Selects the cluster's brokers ([`BROKER`]) or controllers ([`CONTROLLER`]).
pub fn role_selector(names: &ClusterNames, role: &str) -> Labels {
    map([(CLUSTER, &names.cluster), (role, "true")])
}

/// Selects the pods of a pool.
pub fn pool_selector(names: &ClusterNames, pool: &str) -> Labels {
    map([(CLUSTER, &names.cluster), (POOL, pool)])
}

/// Selects the operator's own pods.
pub fn operator_selector() -> Labels {
    map([(NAME, OPERATOR)])
}

/// Selects a namespace by its name.
pub fn namespace(name: &str) -> Labels {
    map([("kubernetes.io/metadata.name", name)])
}

/// A `LabelSelector` of plain labels.
pub fn matching(labels: Labels) -> LabelSelector {
    LabelSelector {
        match_labels: Some(labels),
        match_expressions: None,
    }
}

/// Metadata of an object that is deleted together with the `ProductionKafka`.
pub fn owned(cluster: &Cluster, name: &str, labels: Labels) -> ObjectMeta {
    ObjectMeta {
        owner_references: Some(vec![owner("ProductionKafka", &cluster.names.cluster, &cluster.uid)]),
        ..plain(&cluster.names.namespace, name, labels)
    }
}

/// Argo CD identifies its objects by the label `app.kubernetes.io/instance`. It could take an object without an owner
/// for part of an Application, and delete it because it isn't in Git. These annotations prevent the deletion and hide
/// the difference.
pub const ARGO_CD: [(&str, &str); 2] = [
    ("argocd.argoproj.io/compare-options", "IgnoreExtraneous"),
    ("argocd.argoproj.io/sync-options", "Prune=false,Delete=false"),
];

/// Annotations of objects that survive the deletion of their resource.
pub fn kept_by_argo_cd() -> BTreeMap<String, String> {
    map(ARGO_CD)
}

/// Metadata of an object that survives the deletion of its resource. Without an owner reference, garbage collection
/// never deletes it, and the chart's admission policy requires [`ALLOW_DELETION`] from everybody else.
pub fn surviving(namespace: &str, name: &str, labels: Labels) -> ObjectMeta {
    ObjectMeta {
        annotations: Some(kept_by_argo_cd()),
        ..plain(namespace, name, labels)
    }
}

/// Metadata with name, namespace and labels only.
pub fn plain(namespace: &str, name: &str, labels: Labels) -> ObjectMeta {
    ObjectMeta {
        name: Some(name.to_owned()),
        namespace: Some(namespace.to_owned()),
        labels: Some(labels),
        ..ObjectMeta::default()
    }
}

/// Reference to one of the operator's resources as the controlling owner of an object.
pub fn owner(kind: &str, name: &str, uid: &str) -> OwnerReference {
    OwnerReference {
        api_version: format!("{GROUP}/{VERSION}"),
        kind: kind.to_owned(),
        name: name.to_owned(),
        uid: uid.to_owned(),
        controller: Some(true),
        block_owner_deletion: Some(true),
    }
}

/// Name of the operator: its field manager, event reporter and label value.
pub const MANAGER: &str = "productionkafka";
