//! What is remembered of a `KafkaConnect` between reconciliations. All of it can be lost.

use super::databases::Databases;
use super::decide::History;
use super::offline_pause::OfflinePause;
use super::requests::Requests;
use super::standstills::Standstills;
use crate::controller::resource::ClusterMissing;
use crate::controller::workload::WorkloadCache;
use productionkafka_api::InstalledPlugin;
use std::collections::BTreeMap;

#[derive(Default)]
pub struct ConnectCache {
    pub(super) workers: WorkersCache,
    /// By the name of the resource.
    pub(super) connectors: BTreeMap<String, History>,
    pub(super) requests: Requests,
    pub(super) standstills: Standstills,
    pub(super) databases: Databases,
    pub(super) offline_pause: OfflinePause,
    /// Why the connectors of deleted resources aren't deleted yet, by their names on the workers.
    pub(super) undeleted: BTreeMap<String, String>,
}

#[derive(Default)]
pub struct WorkersCache {
    /// Of the resource.
    pub uid: Option<String>,
    pub cluster_missing: ClusterMissing,
    pub workload: WorkloadCache,
    /// Uid of the `KafkaUser` that was found to be the workers' own.
    pub user: Option<String>,
    pub plugins: Vec<InstalledPlugin>,
    /// Uid of the pod that has listed them.
    pub plugins_of: String,
}
