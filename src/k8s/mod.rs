//! Access to the Kubernetes API, without Kafka logic: server-side apply of changed objects, Secrets, finalizers, and
//! the eviction or deletion of pods.

pub mod access;
pub(crate) mod apply;
pub mod bulk;
pub mod client;
pub(crate) mod definitions;
pub(crate) mod finalizers;
pub(crate) mod guarded;
pub mod limits;
pub mod object_cache;
pub mod owned_objects;
pub(crate) mod pods;
mod proxy;
pub(crate) mod request;
pub mod resource_cache;
pub(crate) mod resource_status;
pub mod secrets;
pub(crate) mod watch_backoff;
