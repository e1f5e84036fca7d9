//! Copies topics, records and positions of consumer groups from another Kafka cluster. Runs in a pod of its own, and
//! knows nothing of Kubernetes.
//!
//! Records are copied in transactions. Each also stores how far the source was read, so every record is copied exactly
//! once, whatever fails. After any error the mirror starts again from what Kafka has stored.

mod clients;
mod divergence;
mod mirror_maker;
mod offset_map;
mod overrides;
mod peer;
mod position;
mod progress;
pub mod report;
mod resume;
mod retention;
pub mod roles;
mod run;
mod saved_settings;
mod scan;
mod session;
pub mod settings;
#[cfg(test)]
mod tests;
pub(crate) mod tombstones;
mod topic_config;
mod work;

pub use report::report_topic::{ReportError, create as create_report_topic};
pub use run::{RunError, run};
pub use session::name_to_check;
