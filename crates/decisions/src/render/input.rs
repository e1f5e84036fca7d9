//! Input of the renderer.

use crate::model::{Cluster, ClusterState, ObservedListeners};
use productionkafka_api::NetworkPeer;
use std::collections::{BTreeMap, BTreeSet};

/// Everything that the objects of a cluster are rendered from.
#[derive(Clone, Copy, Debug)]
pub struct Input<'a> {
    pub cluster: &'a Cluster,
    pub state: &'a ClusterState,
    /// Image of the init container `prepare` and of ACL Jobs.
    pub operator_image: &'a str,
    /// Namespace of the operator; `None` if it's unknown.
    pub operator_namespace: Option<&'a str>,
    /// Who may read the metrics of clusters that name no peers themselves. Empty: the namespace `monitoring`.
    pub metrics_from: &'a [NetworkPeer],
    /// Serial number of each node's certificate, by node id. A node without a certificate gets no annotation.
    pub certificates: &'a BTreeMap<i32, String>,
    /// Controllers whose first volume was lost. Their new volumes must not be formatted as initial voters.
    pub withhold_voters: &'a BTreeSet<i32>,
    /// Addresses that Kubernetes has assigned, and facts about Secrets that users provide.
    pub addresses: &'a ObservedListeners,
}
