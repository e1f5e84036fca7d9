//! The input of a dry run.

use crate::api::ProductionKafka;
use crate::controller::cluster::certificates::StoredCertificates;
use crate::controller::context::Context;
use crate::model::{Cluster, ClusterState, ObservedListeners, ValidationFacts};
use crate::planner::cluster::node_certificates::NodeCertificates;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use std::collections::BTreeSet;

/// A cluster as it would be once the resource is applied, together with its observed state.
pub(crate) struct Draft<'a> {
    pub(crate) context: &'a Context,
    /// The resource as the API server would store it.
    pub(crate) resource: &'a ProductionKafka,
    pub(crate) cluster: &'a Cluster,
    pub(crate) facts: &'a ValidationFacts,
    /// The cluster's state as the operator would save it.
    pub(crate) state: ClusterState,
    pub(crate) pods: Vec<KafkaPod>,
    /// `None`: there's no permission to read the Secrets.
    pub(crate) certificates: Option<StoredCertificates>,
    pub(crate) addresses: ObservedListeners,
    pub(crate) running: NodeCertificates,
    pub(crate) withheld: BTreeSet<i32>,
    pub(crate) operator_image: String,
    pub(crate) operator_namespace: Option<String>,
}
