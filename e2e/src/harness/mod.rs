//! What suites and the demo work with: access to a cluster, clients, test results and measurements.

pub mod audit;
pub(crate) mod client_pod;
mod context;
pub(crate) mod diagnosis;
pub(crate) mod documented;
pub(crate) mod dry_run;
pub mod existing_cluster;
pub(crate) mod install;
pub(crate) mod kafka_tools;
mod measurements;
mod processes;
mod report;
pub(crate) mod resources;
mod server;
pub mod server_pod;

pub use audit::Audit;
pub use context::{Context, RELEASE, inside};
pub use measurements::Figures;
pub use processes::Processes;
pub use report::{Measurement, Report};
pub use server::Server;
