//! Clusters and scenes that several suites set up in the same way.

pub mod backup;
pub mod bounded_cluster;
pub mod certificates;
pub mod debezium;
pub mod identity_providers;
pub mod keycloak;
pub mod manual_manifests;
pub mod mirror_program;
pub mod own_cluster;
pub mod pipelines;
pub mod power_loss;
pub mod readme;
pub mod sick_broker;
pub mod six_nodes;
pub mod stand_ins;
pub mod strimzi;
pub mod three_nodes;
