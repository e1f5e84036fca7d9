//! Carries out all changes to a running Kafka cluster: voters, replicas, broker settings, feature levels, pods and
//! volumes. Each kind of change has its own file. The decisions are made in `planner`.

pub(crate) mod action;
pub mod broker_config;
pub(crate) mod carry_out;
pub(crate) mod controller_registrations;
pub(crate) mod decommission;
pub(crate) mod feature_levels;
pub(crate) mod kraft_version;
pub mod log_levels;
pub(crate) mod principals;
pub(crate) mod quorum;
pub(crate) mod quorum_bootstrap;
pub(crate) mod reassignment;
pub mod rolling_update;
pub(crate) mod rolling_update_events;
pub(crate) mod rolling_update_input;
pub(crate) mod scaling;
pub(crate) mod state_change;
pub mod unsafe_recovery;
pub(crate) mod volume_reclaim;
pub(crate) mod volumes;
pub(crate) mod voters;
