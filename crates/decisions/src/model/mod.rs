//! The validated model of a cluster: only what can exist, as opposed to what a user may write. The module is pure: it
//! must not use a client, a clock or randomness.

pub mod cluster;
pub mod connect;
pub mod crd_schema;
pub mod disks;
pub mod listeners;
pub(crate) mod local_storage;
pub mod names;
pub(crate) mod pool;
pub mod principals;
pub mod quantities;
pub mod settings;
pub mod stars;
pub mod start_check;
pub mod state;
pub mod text;
pub mod tiered_storage;
pub mod time;
pub mod validate;
pub mod version;
pub mod vulnerabilities;
pub mod workload;
pub mod zones;

pub use cluster::{
    Cluster, ExternalCas, MaintenancePolicy, MountedVolume, Node, SecuritySettings, TokenLifetimes, UpgradePolicy,
};
pub use disks::volumes::{NodeVolume, NodeVolumes};
pub use listeners::client_listener::{ClientAuth, ClientListener, FormerAddress, ListenerTransition};
pub use listeners::observed_listeners::{
    ChainIssuers, ListenerAddress, ObservedListeners, node_address_key, with_port,
};
pub use names::{ClusterNames, NodeNames};
pub use pool::{Pool, Roles, VolumeClaim};
pub use state::cluster_state::ClusterState;
pub use state::kafka_uuid::KafkaUuid;
pub use time::maintenance_windows::{Schedule, WindowError, WindowState};
pub use validate::facts::ValidationFacts;
pub use validate::findings::{Finding, Findings};
pub use validate::validate;
pub use version::KafkaVersion;
pub use zones::Zones;
