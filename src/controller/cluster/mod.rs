//! Reconciles a `ProductionKafka`. `reconcile` lists the steps in order.

pub(crate) mod accepted_spec;
pub mod cache;
pub(crate) mod certificates;
pub(crate) mod deletion_protection;
pub(crate) mod dry_run_apply;
pub(crate) mod effective_spec;
pub(crate) mod execute;
pub mod format_permissions;
pub(crate) mod handle;
pub mod listeners;
pub(crate) mod observe;
pub(crate) mod pod_templates;
pub(crate) mod problems;
pub(crate) mod prune;
pub(crate) mod reconcile;
pub(crate) mod reconcile_kafka;
pub(crate) mod remaining_objects;
pub(crate) mod render_cache;
pub(crate) mod snapshot;
pub(crate) mod state;
pub mod status_writer;
pub(crate) mod team_reports;
pub(crate) mod traffic_server;
