//! The gauges of all resources. Each scrape computes them from the watched resources, their last statuses and the caches,
//! so a series ends with its resource, and no reconciler deletes one.

mod applications;
mod cluster;
mod cluster_facts;
mod probe_verdicts;
pub mod readings;
pub mod scrape;
mod table;
mod teams;
#[cfg(test)]
mod tests;
mod workloads;
