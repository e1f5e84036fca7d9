//! A cluster that has passed validation. Kubernetes and Kafka accept everything that is rendered from it.

use super::listeners::client_listener::ClientAuth;
use super::pool::{BLOCK, Pool, Roles, is_collector};
use super::settings::dynamic_config;
use super::workload::{BrokerLimits, Workload};
use super::{ClientListener, ClusterNames, ClusterState, KafkaVersion, NodeNames, NodeVolume};
use crate::model::time::timing::Timing;
use productionkafka_api::{
    AnonymousAccess, Audit, ExceptionStatus, ExceptionType, ExtraMetadata, Finalize, KeyAlgorithm, LogFormat, LogLevel,
    MaintenanceWindow, NetworkPeer, Partitioner, Profile, Quotas, RebalancePolicy, SingleReplicaPartitions, Team,
    Thresholds, TieredStorage, TlsVersion,
};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

#[derive(Clone, Debug, PartialEq)]
pub struct Cluster {
    pub names: ClusterNames,
    pub uid: String,
    pub generation: i64,
    pub version: KafkaVersion,
    pub upgrade: UpgradePolicy,
    pub maintenance: MaintenancePolicy,
    pub image: String,
    pub pools: Vec<Pool>,
    pub replication_factor: i32,
    pub min_in_sync_replicas: i32,
    /// Kubernetes node label that identifies the failure domain.
    pub topology_key: Option<String>,
    pub security: SecuritySettings,
    pub listeners: Vec<ClientListener>,
    /// Names of more Services for the internal listeners.
    pub bootstrap_aliases: Vec<String>,
    /// Those of all listeners, which share one certificate in each broker.
    pub alternative_names: Vec<String>,
    /// More labels and annotations of all Services.
    pub service_metadata: ExtraMetadata,
    /// Quotas of users without quotas of their own. `None`: the operator leaves Kafka's default quotas alone.
    pub default_user_quotas: Option<Quotas>,
    pub teams: Vec<Team>,
    pub profile: Profile,
    /// `None`: the cluster and each Secret of a user keep theirs.
    pub partitioner: Option<Partitioner>,
    /// Broker settings of the profile merged with the user's own. All of them are allowed.
    pub config: BTreeMap<String, String>,
    pub jvm_options: Vec<String>,
    /// Levels of loggers, by name. Running nodes get them by request.
    pub log_levels: BTreeMap<String, LogLevel>,
    pub log_format: LogFormat,
    pub jmx_exporter: bool,
    pub probe: bool,
    /// Clients that may read the metrics; empty: the cluster's namespace, and those of the chart's `metricsFrom`.
    pub metrics_peers: Vec<NetworkPeer>,
    /// Kernel parameters of the pods' network namespaces. All of them are safe sysctls.
    pub sysctls: BTreeMap<String, String>,
    /// Minimum `vm.max_map_count` of a Kubernetes node.
    pub least_map_count: Option<i64>,
    /// Expected workload, which the cluster's capacity is compared with.
    pub workload: Option<Workload>,
    pub broker_limits: BrokerLimits,
    pub rebalance: RebalancePolicy,
    pub protects_disks: bool,
    pub tiered_storage: Option<TieredStorage>,
    pub thresholds: Thresholds,
    pub timing: Timing,
}

/// When pods may be restarted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MaintenancePolicy {
    pub paused: bool,
    /// No Kafka pod should run.
    pub hibernated: bool,
    /// What the spec asks for, by node.
    pub out_of_service: BTreeMap<i32, productionkafka_api::OutOfService>,
    /// The nodes that get no pod. Empty in a spec: a node is only added once its stop has passed the checks.
    pub stopped: BTreeSet<i32>,
    /// All of them parse.
    pub windows: Vec<MaintenanceWindow>,
    pub single_replica: SingleReplicaPartitions,
    /// How many brokers of one rack may be unavailable at once, at least 1.
    pub max_unavailable: usize,
    /// How long the former address of a listener works after clients got the new one.
    pub listener_overlap: Duration,
    pub canary_soak: Duration,
    /// `None` if the operator measures it.
    pub dns_cache_time: Option<Duration>,
}

/// When an upgrade is finalized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UpgradePolicy {
    pub finalize: Finalize,
    /// How long all nodes must run the new version before its feature levels are finalized.
    pub soak: Duration,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SecuritySettings {
    pub authorities: ExternalCas,
    pub key_algorithm: KeyAlgorithm,
    pub leaf_lifetime: Duration,
    /// Lifetime of the certificates that nodes use between each other.
    pub node_leaf_lifetime: Duration,
    /// How long clients have to adopt the new CA certificate during a CA rotation.
    pub trust_overlap: Duration,
    pub ca_lifetime: Duration,
    pub renew_before: Duration,
    pub minimum_tls: TlsVersion,
    pub super_users: Vec<String>,
    /// Remove ACLs of principals that have no `KafkaUser`.
    pub prune: bool,
    pub audit: Audit,
    pub network_policy: bool,
    /// User and group id of all pods; `None`: as set in the images.
    pub run_as_user: Option<i64>,
    /// `None`: delegation tokens are disabled.
    pub delegation_tokens: Option<TokenLifetimes>,
    /// The exceptions of the spec, without what is observed of them.
    pub exceptions: Vec<ExceptionStatus>,
    /// `None`: no listener is without a login.
    pub anonymous: Option<AnonymousAccess>,
}

impl SecuritySettings {
    pub fn creates_topics_automatically(&self) -> bool {
        let mut all = self.exceptions.iter();
        all.any(|exception| exception.allows == ExceptionType::AutoCreateTopics)
    }
}

/// Secrets with CAs that are managed outside the operator; `None`: the operator manages the CA.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExternalCas {
    /// Those of the two Secrets whose CA the operator renews.
    pub renewed: Vec<String>,
    /// `caSecretAlias`.
    pub secret_alias: Option<String>,
    pub cluster: Option<String>,
    pub clients: Option<String>,
}

/// Lifetimes of delegation tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TokenLifetimes {
    /// Time until a token expires if it isn't renewed.
    pub expiry: Duration,
    pub max_lifetime: Duration,
}

/// One Kafka node: its pool's settings, with an id, a rack and names.
#[derive(Clone, Debug)]
pub struct Node<'a> {
    pub id: i32,
    pub pool: &'a Pool,
    /// Roles of the pool. A controller keeps that role until it has no vote, even if the pool has lost it.
    pub roles: Roles,
    pub rack: Option<&'a str>,
    pub names: NodeNames,
    /// The node isn't in the spec any more. It's removed once it has no replicas and no vote.
    pub leaving: bool,
    pub disks: Vec<MountedVolume>,
}

/// A volume of a node, as its pod mounts it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MountedVolume {
    /// Name of the PVC.
    pub claim: String,
    pub storage_class: Option<String>,
    /// Size that it should have; `None` if the spec wants a different volume in this place, or none.
    pub size: Option<String>,
}

impl Cluster {
    /// Whether the resource has a listener with this authentication, and with the name if one is given.
    pub fn has_listener(&self, wanted: &ClientAuth, named: Option<&str>) -> bool {
        self.listeners
            .iter()
            .any(|listener| listener.authentication == *wanted && named.is_none_or(|name| name == listener.name))
    }

    /// How full the operator's own copies may make a volume: below the critical alert, and with a tenth free in any
    /// case.
    pub fn max_fill_percent(&self) -> u64 {
        self.thresholds
            .disk_critical_percent
            .saturating_sub(1)
            .clamp(0, 90)
            .unsigned_abs()
            .into()
    }

    /// Some brokers as `host:port`, for the operator's other pods.
    pub fn internal_bootstrap(&self, state: &ClusterState) -> Vec<String> {
        let nodes = self.nodes(state);
        let brokers = nodes.iter().filter(|node| node.roles.broker).take(5);
        brokers
            .map(|node| format!("{}:{}", node.names.host, super::listeners::ports::REPLICATION))
            .collect()
    }

    /// All nodes, in the order of the pools and by id: those in the spec and those being decommissioned. A pool that
    /// isn't in the identity yet has no nodes. An id whose previous node is still being removed is left out.
    pub fn nodes<'a>(&'a self, state: &'a ClusterState) -> Vec<Node<'a>> {
        let pools = self.pools.iter();
        pools.flat_map(|pool| self.nodes_of(state, pool)).collect()
    }

    /// Those of [`Self::nodes`] that have the role controller. Each node's configuration lists them, so pools of
    /// brokers are skipped, unless a node may be giving up that role.
    pub fn controller_nodes<'a>(&'a self, state: &'a ClusterState) -> Vec<Node<'a>> {
        self.pools
            .iter()
            .filter(|pool| pool.roles.controller || !state.retiring.is_empty())
            .flat_map(|pool| self.nodes_of(state, pool))
            .filter(|node| node.roles.controller)
            .collect()
    }

    fn nodes_of<'a>(&self, state: &'a ClusterState, pool: &'a Pool) -> Vec<Node<'a>> {
        let Some(&first) = state.pools.get(&pool.name) else {
            return Vec::new();
        };

        let staying: BTreeSet<i32> = pool
            .ids(first)
            .filter(|id| !state.drained.contains(id))
            // While the state can't be written, a new node would start without volumes.
            .filter(|id| state.disks.contains_key(id))
            .collect();
        let block = first..first.saturating_add(BLOCK);
        let decommissioning = state
            .leaving
            .union(&state.retiring)
            .copied()
            .filter(|id| block.contains(id));

        let ids: BTreeSet<i32> = staying.iter().copied().chain(decommissioning).collect();
        ids.into_iter()
            .map(|id| self.build_node(state, pool, id, !staying.contains(&id)))
            .collect()
    }

    fn build_node<'a>(&self, state: &'a ClusterState, pool: &'a Pool, id: i32, leaving: bool) -> Node<'a> {
        let names = self.names.node(&pool.name, id);
        let mounted_volume = |(index, disk): (usize, &NodeVolume)| {
            let in_spec = pool.volumes.get(index);
            let is_in_spec = in_spec.is_some_and(|in_spec| in_spec.storage_class == disk.class);
            let size = state.observed.volume_size(pool, index);
            MountedVolume {
                claim: names.claim(index, disk.generation),
                storage_class: disk.class.clone(),
                size: size.filter(|_| is_in_spec).map(str::to_owned),
            }
        };
        let known = state.disks.get(&id);

        Node {
            id,
            pool,
            rack: state.racks.get(&id).map(String::as_str),
            leaving,
            roles: Roles {
                controller: pool.roles.controller || state.retiring.contains(&id),
                ..pool.roles
            },
            disks: known
                .iter()
                .flat_map(|known| known.disks.iter().enumerate())
                .map(mounted_volume)
                .collect(),
            names,
        }
    }

    /// Cluster-wide dynamic configuration, which brokers apply without a restart. It always has `min.insync.replicas`,
    /// because Kafka doesn't allow that setting per broker when eligible leader replicas are enabled.
    pub fn dynamic_config(&self) -> BTreeMap<String, String> {
        let min_isr = ("min.insync.replicas".to_owned(), self.min_in_sync_replicas.to_string());
        let given = self.config.iter().filter(|(key, _)| self.is_dynamic(key));
        given
            .map(|(key, value)| (key.clone(), value.clone()))
            .chain([min_isr])
            .collect()
    }

    /// Whether brokers apply this key without a restart. Other keys belong in `server.properties`.
    pub fn is_dynamic(&self, key: &str) -> bool {
        dynamic_config::is_dynamic(key, self.version)
    }

    /// All JVM options of a pool. Of options that exclude each other, a JVM uses the last one, but it doesn't start
    /// with two garbage collectors.
    pub fn jvm_options_of<'a>(&'a self, pool: &'a Pool) -> impl Iterator<Item = &'a str> {
        let has_own_collector = pool.jvm_options.iter().any(|option| is_collector(option));
        let shared = self
            .jvm_options
            .iter()
            .filter(move |option| !has_own_collector || !is_collector(option));
        shared.chain(&pool.jvm_options).map(String::as_str)
    }

    /// Whether topics may be tiered: the spec asks for it, and every node has started with it.
    pub fn has_tiered_storage(&self, state: &ClusterState) -> bool {
        self.tiered_storage.is_some() && state.observed.tiered_storage.is_some()
    }

    /// Number of brokers in the spec.
    pub fn brokers(&self) -> i32 {
        self.pools
            .iter()
            .filter(|pool| pool.roles.broker)
            .map(|pool| pool.replicas)
            .sum()
    }

    /// Number of controllers in the spec.
    pub fn controllers(&self) -> i32 {
        self.pools
            .iter()
            .filter(|pool| pool.roles.controller)
            .map(|pool| pool.replicas)
            .sum()
    }
}
