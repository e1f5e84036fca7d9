//! Takes nodes out of service, and brings them back. No decision here needs an answer from the node itself.
//!
//! A demoted broker is last in each list of replicas, so Kafka's own elections respect the demotion, too, also while no
//! operator runs. A stopped broker is demoted as well. Otherwise Kafka would give it all its partitions at once when it starts.

pub mod replica_order;
pub mod stop;
#[cfg(test)]
mod tests;
