//! What suites and the demo work with: access to a cluster, clients, test results and measurements.

pub mod audit;
pub mod client_pod;
mod context;
pub mod diagnosis;
pub mod documented;
pub mod dry_run;
pub mod existing_cluster;
pub mod images;
pub mod install;
pub mod kafka_tools;
pub mod ledger;
mod measurements;
pub mod objects;
pub mod permissions;
pub mod plugin;
mod processes;
mod report;
pub mod resources;
pub mod server;
pub mod server_pod;
pub mod setups;
pub mod suite;
pub mod test_cluster;
pub mod tools;
pub mod witness;

pub use audit::Audit;
pub use context::{Context, Extent, RELEASE, inside};
pub use measurements::Figures;
pub use processes::Processes;
pub use report::{Measurement, Report, say};
pub use server::Server;
pub use test_cluster::TestCluster;
