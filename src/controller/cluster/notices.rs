//! Adds to a status what wasn't observed in Kafka or Kubernetes: errors, a blocked deletion, a rejected spec.

use super::cache::ClusterCache;
use super::status::input::Rejected;
use super::{deletion_protection, metrics, status, status_writer};
use crate::api::{ProductionKafka, ProductionKafkaStatus};
use crate::controller::context::Context;
use crate::error::ReconcileError;

pub(crate) fn last_status<'a>(
    cache: &'a ClusterCache,
    resource: &'a ProductionKafka,
) -> Option<&'a ProductionKafkaStatus> {
    cache.status.written.as_ref().or(resource.status.as_ref())
}

/// Returns the status with the reconciliation's error, a blocked deletion and a rejected spec added.
pub(crate) fn with_notices(
    status: ProductionKafkaStatus,
    resource: &ProductionKafka,
    cache: &ClusterCache,
    now: jiff::Timestamp,
) -> ProductionKafkaStatus {
    let status = match &cache.status.problem {
        Some(problem) => status::failing(
            problem,
            resource.metadata.generation,
            status,
            last_status(cache, resource),
            now,
        ),
        None => status,
    };
    let deleted = resource.metadata.deletion_timestamp.as_ref();
    let held = deleted
        .filter(|_| deletion_protection::is_deletion_blocked(resource))
        .map(|since| since.0);
    status::held(
        refused(status, resource, cache, now),
        held,
        last_status(cache, resource),
        now,
    )
}

fn refused(
    status: ProductionKafkaStatus,
    resource: &ProductionKafka,
    cache: &ClusterCache,
    now: jiff::Timestamp,
) -> ProductionKafkaStatus {
    let generation = resource.metadata.generation;
    let refused = cache.spec.refused.as_ref();
    let Some(refused) = refused.filter(|refused| Some(refused.generation) == generation) else {
        return status;
    };
    let stalled = Rejected {
        findings: &refused.findings,
        awaits: refused.awaits(now),
        generation,
        running: refused.instead.as_ref().map(|instead| instead.cluster.generation),
    };
    status::stalled(&stalled, status, last_status(cache, resource), now)
}

/// Writes the status, and publishes the same values as metrics.
pub(crate) async fn write(
    context: &Context,
    resource: &ProductionKafka,
    cache: &mut ClusterCache,
    status: ProductionKafkaStatus,
) -> Result<(), ReconcileError> {
    metrics::publish(context, resource, &status, cache);
    status_writer::write(context, resource, &mut cache.status.written, status).await
}
