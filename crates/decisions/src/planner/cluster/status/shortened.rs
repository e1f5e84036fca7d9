//! The status to write if the API server rejects the full one.
//!
//! A disruption is only executed once the status names it. So this status keeps what the operator reads back, and leaves
//! out the text that comes from Kafka, clients and pods.

use super::summary::summarize;
use crate::planner::cluster::cause::Cause;
use jiff::Timestamp;
use productionkafka_api::conditions::bounded;
use productionkafka_api::{ProductionKafka, ProductionKafkaStatus};

const LEFT_OUT: &str = "left out, because Kubernetes rejects the full status: see nextAction";

/// `rejection`: the error of the API server.
pub fn shortened(
    mut status: ProductionKafkaStatus,
    resource: &ProductionKafka,
    rejection: &str,
    now: Timestamp,
) -> ProductionKafkaStatus {
    status.lagging_groups.clear();
    status.certificate_problems = None;
    status.lag_unknown = Some(LEFT_OUT.to_owned());

    for condition in &mut status.conditions {
        LEFT_OUT.clone_into(&mut condition.message);
    }
    for node in &mut status.nodes {
        node.message = None;
    }
    for failure in status.probe.iter_mut().flat_map(|probe| &mut probe.failures) {
        LEFT_OUT.clone_into(&mut failure.detail);
    }
    if let Some(not_ready) = &mut status.not_ready {
        not_ready.examples.clear();
    }
    if let Some(tiered_storage) = &mut status.tiered_storage {
        tiered_storage.problems.clear();
    }

    let message = format!(
        "Kubernetes rejects the full status, so messages and consumer groups are left out: {}",
        bounded(rejection)
    );
    summarize(status, resource, vec![Cause::Failing.with(message)], now)
}
