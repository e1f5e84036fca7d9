//! Lets the API server check the objects of a new generation in a dry run, before any of them is applied. The rules
//! differ between versions of Kubernetes, so the operator can't check them all itself.

use super::snapshot::objects::watched;
use super::state;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply;
use kube::core::response::StatusCause;
use productionkafka_decisions::model::names::cluster_key;
use productionkafka_decisions::model::{Cluster, ClusterState, Findings, ObservedListeners, Zones};
use productionkafka_decisions::render::input::Input;
use productionkafka_decisions::render::{self, DesiredObject, ObjectKind};
use std::collections::{BTreeMap, BTreeSet};

/// Kinds with fields that come from the resource. The API server doesn't check the content of ConfigMaps, and PVCs are
/// changed step by step.
const CHECKED_KINDS: [ObjectKind; 3] = [ObjectKind::Service, ObjectKind::NetworkPolicy, ObjectKind::StatefulSet];

/// Returns what the API server rejects, by field of the resource. `state` is the cluster's, if it has one already.
pub async fn findings(
    context: &Context,
    cluster: &Cluster,
    zones: &Zones,
    state: Option<ClusterState>,
    addresses: &ObservedListeners,
) -> Result<Findings, ReconcileError> {
    let watched = watched(context, &cluster_key(&cluster.names));
    let state = state::wanted(context, cluster, zones, state, &watched)?;
    let children = render::desired_objects(&Input {
        cluster,
        state: &state,
        operator_image: &context.settings.operator_image,
        operator_namespace: context.settings.operator_namespace.as_deref(),
        metrics_from: &context.settings.metrics_from,
        certificates: &BTreeMap::new(),
        withhold_voters: &BTreeSet::new(),
        addresses,
    });

    let mut seen = BTreeSet::new();
    let one_of_each = children.iter().filter(|child| {
        CHECKED_KINDS.contains(&child.kind) && seen.insert((child.kind, render::template_of(cluster, child)))
    });
    let work = one_of_each
        .map(|child| dry_run_rejections(context, cluster, child))
        .collect();

    let mut findings = Findings::default();
    for cause in apply::run_concurrently(work).await?.into_iter().flatten() {
        findings.add(cause.path, cause.message);
    }
    Ok(findings)
}

struct Cause {
    path: String,
    message: String,
}

/// Why the API server finds the object invalid. Other errors don't concern the resource: they're reported when the
/// object is applied.
async fn dry_run_rejections(
    context: &Context,
    cluster: &Cluster,
    child: &DesiredObject,
) -> Result<Vec<Cause>, ReconcileError> {
    let error = match apply::try_out(context, &cluster.names.namespace, child).await {
        Ok(()) => return Ok(Vec::new()),
        Err(error) if error.ends_reconciliation() => return Err(error),
        Err(error) => error,
    };
    let ReconcileError::Kubernetes { source, .. } = &error else {
        return Ok(Vec::new());
    };
    let kube::Error::Api(status) = source.as_ref() else {
        return Ok(Vec::new());
    };
    if status.code != 422 {
        return Ok(Vec::new());
    }

    let causes = status.details.iter().flat_map(|details| &details.causes);
    let to_cause = |cause: &StatusCause| Cause {
        path: render::origin(cluster, child, &cause.field),
        message: format!("Kubernetes rejects it: {}", cause.message),
    };
    let mut found: Vec<Cause> = causes.map(to_cause).collect();
    if found.is_empty() {
        found.push(Cause {
            path: render::origin(cluster, child, ""),
            message: format!(
                "Kubernetes rejects {} {}: {}",
                child.kind.as_str(),
                child.name,
                status.message
            ),
        });
    }
    Ok(found)
}
