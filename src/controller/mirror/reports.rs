//! Reads the reports of mirrors, and retires those of deleted ones. Otherwise the mirror of the other cluster would
//! follow the last report for ever.

use super::cache::{LastReport, MirrorsCache};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::resource_cache::Completeness;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::render::mirror::name_of;
use productionkafka_transfer::mirror::ReportError;
use productionkafka_transfer::mirror::report::Report;
use productionkafka_transfer::mirror::settings::{PREFIX, own_name};

/// The last report of the mirror with this name.
pub async fn read(handle: &ClusterHandle, mirror: &str) -> Result<Option<Report>, ReconcileError> {
    let value = handle.admin.last_value(own_name(mirror)).await;
    let value = value.map_err(in_kafka("read the mirror's report"))?;
    let Some(value) = value else { return Ok(None) };

    // Without its report, a primary cluster would count as one that has never led.
    let report = Report::parse(&value).ok_or_else(|| {
        let problem = ReportError::Invalid(own_name(mirror)).to_string();
        ReconcileError::content("the report of KafkaMirror", &handle.key.namespace, mirror, problem)
    })?;
    Ok(Some(report))
}

/// Notes the mirrors that were deleted while no operator ran: the cluster's last observation has a topic for their
/// reports. Returns whether a topic has to be checked again, because its mirror may only be missing from the watch.
pub fn find_deleted(context: &Context, handle: &ClusterHandle, cache: &mut MirrorsCache) -> bool {
    let namespace = &handle.key.namespace;
    let partitions = handle.kafka.partitions.iter().flat_map(|view| &view.partitions);

    let mut is_unsure = false;
    for name in partitions.filter_map(|partition| partition.topic.strip_prefix(PREFIX)) {
        if cache.mirrors.contains_key(name) || cache.deleted.contains_key(name) {
            continue;
        }

        let is_unreadable = context.stores.mirrors.select(namespace, |_| false).completeness == Completeness::Unknown;
        if is_unreadable || pod_of_deleted(context, handle, name).is_some_and(|pod| !pod.terminating) {
            is_unsure = true;
        } else {
            cache.deleted.insert(name.to_owned(), LastReport::Unchecked);
        }
    }

    is_unsure
}

/// The pod, unless it belongs to a mirror of the same name for another cluster.
fn pod_of_deleted(context: &Context, handle: &ClusterHandle, name: &str) -> Option<KafkaPod> {
    let namespace = &handle.key.namespace;
    let resource = context.stores.mirrors.get(namespace, name);
    let is_of_another = resource.is_some_and(|mirror| mirror.spec.cluster != handle.key.name);
    if is_of_another {
        return None;
    }

    context.stores.pod(namespace, &format!("{}-0", name_of(name)))
}

/// Retires the reports of deleted mirrors. Their pods must have lost their ACLs. Failures are tried again next time.
pub async fn retire_deleted(context: &Context, handle: &ClusterHandle, cache: &mut MirrorsCache) {
    let unchecked = cache.deleted.iter_mut();
    for (name, state) in unchecked.filter(|(_, state)| **state == LastReport::Unchecked) {
        // A pod can still write a report while it ends: brokers learn of deleted ACLs a moment later.
        let is_gone = pod_of_deleted(context, handle, name).is_none();
        match retire(handle, name).await {
            Ok(()) if is_gone => *state = LastReport::Retired,
            Ok(()) => {}
            Err(error) => tracing::warn!(
                namespace = handle.key.namespace,
                mirror = name,
                error = error.chain(),
                "can't retire the report of a deleted KafkaMirror; trying again"
            ),
        }
    }
}

async fn retire(handle: &ClusterHandle, mirror: &str) -> Result<(), ReconcileError> {
    let report = read(handle, mirror).await?;
    let Some(report) = report.filter(|report| !report.source_id.is_empty()) else {
        return Ok(());
    };

    let value = serde_json::to_vec(&report.retired())
        .map_err(|error| ReconcileError::content("KafkaMirror", &handle.key.namespace, mirror, error.to_string()))?;
    let appended = handle.admin.append_value(own_name(mirror), value.into()).await;
    appended.map_err(in_kafka("write the mirror's last report"))
}
