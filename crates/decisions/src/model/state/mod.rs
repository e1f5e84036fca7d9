//! The cluster state: the identity of a cluster, and the observed facts that safety depends on.

pub mod cluster_state;
pub mod former_places;
pub mod kafka_uuid;
pub mod next_state;
pub mod observed_state;
pub mod remaining_objects;
