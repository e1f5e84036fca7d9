//! Decides what happens to a Kafka cluster. [`plan::plan`] turns one [`input::ClusterInput`] into actions and a report. The
//! operator executes them, and [`forecast`] applies them to a model of the cluster.

pub mod action;
pub mod adoption;
pub mod broker_config;
pub mod cause;
pub mod certificate_reload;
pub mod decommission;
pub mod feature_levels;
pub mod forecast;
pub mod halt;
pub mod hibernation;
pub mod input;
pub mod kraft_version;
pub mod log_levels;
pub mod node_certificates;
pub mod observed_state;
pub mod plan;
pub mod pod_templates;
pub mod quorum_bootstrap;
pub mod reassignment;
pub mod refusal;
pub mod report;
pub mod restart_input;
pub mod restarts;
pub mod rolling_update_events;
pub mod snapshot;
pub mod state_change;
pub mod status;
pub mod unsafe_recovery;
pub mod volume_reclaim;
pub mod volumes;
pub mod voters;
