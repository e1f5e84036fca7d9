//! The objects of a group of Kafka Connect workers. Their REST API accepts only certificates of the group's own CA.

mod group;
mod objects;
mod pod;
mod properties;

pub use group::{STORE_PASSWORD, WorkerCertificate, Workers};
pub use objects::objects;
