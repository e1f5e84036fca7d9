//! What validation needs to know about Kubernetes and Kafka.

use crate::model::time::timing::Timing;
use crate::model::{ClusterState, Zones};
use productionkafka_api::ProductionKafkaSpec;
use std::collections::{BTreeMap, BTreeSet};

/// A StorageClass of the Kubernetes cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StorageClassFact {
    pub name: String,
    pub default: bool,
    /// `allowVolumeExpansion`.
    pub expands: bool,
    pub provisioner: String,
    pub parameters: BTreeMap<String, String>,
    /// Annotation by which a user vouches that the volumes are encrypted at rest, with the reason.
    pub vouched: Option<String>,
}

/// An existing StatefulSet of a Kafka node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExistingNode {
    pub id: i32,
    pub pool: String,
    pub broker: bool,
    /// The StatefulSet belongs to this resource, not to a deleted one of the same name.
    pub owned: bool,
}

/// An existing PVC of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    pub name: String,
    /// Size that the spec requested last. The PVC itself may be larger.
    pub size: String,
    /// StorageClass of the PVC.
    pub class: Option<String>,
    /// Name of the PersistentVolume that the PVC is bound to.
    pub volume: Option<String>,
    /// Actual size of the volume. It's smaller than the requested size while the volume grows, or if it can't.
    pub capacity: Option<String>,
    /// Size that the PVC itself requests.
    pub request: Option<String>,
}

/// Facts that were observed before validation, which does no I/O itself.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidationFacts {
    /// `None`: the operator may not list StorageClasses, so they aren't checked.
    pub storage_classes: Option<Vec<StorageClassFact>>,
    /// Failure domains of the Kubernetes nodes, from the label in `topologyKey`; `None`: unknown.
    pub zones: Option<Vec<String>>,
    /// Types of the addresses that Kubernetes nodes have. Empty if the operator may not list them; `None`: not needed.
    pub node_address_types: Option<BTreeSet<String>>,
    /// Zones where new nodes can run, and where existing ones are.
    pub places: Zones,
    pub existing: Vec<ExistingNode>,
    pub claims: Vec<Claim>,
    /// Keys of the Secrets that listeners and pod templates refer to. A Secret that isn't in the map doesn't exist.
    /// `None`: unknown.
    pub secrets: Option<BTreeMap<String, BTreeSet<String>>>,
    /// Secrets of pod templates that belong to the operator.
    pub own_secrets: BTreeSet<String>,
    /// Why brokers can't use the certificate in a Secret, by name of the Secret.
    pub unusable: BTreeMap<String, String>,
    pub state: Option<ClusterState>,
    /// Finalized `metadata.version`, as observed last.
    pub metadata_version: Option<i32>,
    /// DNS domain of the Kubernetes cluster.
    pub cluster_domain: String,
    /// The operator has the permission to delete PVCs.
    pub may_delete_volumes: bool,
    /// An admission policy protects clusters from deletion.
    pub protects: bool,
    /// Resources may have security exceptions.
    pub allows_exceptions: bool,
    pub timing: Timing,
    /// Minor version of Kubernetes 1; `None`: unknown.
    pub kubernetes: Option<u32>,
    /// The last spec that was accepted for this cluster.
    pub accepted: Option<AcceptedSpec>,
    pub subject: Subject,
}

/// What is validated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Subject {
    #[default]
    Resource,
    /// The spec that the cluster keeps while its resource is invalid.
    StoredSpec,
}

/// A spec that has passed validation.
#[derive(Clone, Debug, PartialEq)]
pub struct AcceptedSpec {
    pub generation: i64,
    pub spec: ProductionKafkaSpec,
}
