//! Renews the certificates of client listeners without a restart. A broker reads its certificate files again when its
//! dynamic configuration changes. Deleting a key that isn't set is such a change and has no other effect. The kubelet
//! updates a changed Secret in the pod within about a minute, but doesn't report when. So the operator repeats the
//! deletion every few seconds until each listener serves the right certificate.
//!
//! For a listener that doesn't answer, it stops after a while. A pod that keeps serving an old certificate is restarted
//! by the rolling update. Nothing here waits.

use crate::model::time::age::is_recent;
use crate::planner::cluster::action::{Action, Plan};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::cluster::snapshot::{ServedCertificate, ServedCertificates};
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;
use std::time::Duration;

/// When to reconcile again while a listener serves an old certificate.
const RECHECK_INTERVAL: Duration = Duration::from_secs(5);

/// Minimum time between two requests to a broker: each one adds a record to the metadata log.
const RELOAD_INTERVAL: SignedDuration = SignedDuration::from_secs(10);

/// A pod that still serves an old certificate after this time is restarted. The kubelet's sync period and the time to
/// live of its cache are a minute each.
const RELOAD_TIMEOUT: SignedDuration = SignedDuration::from_mins(10);

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let served = &input.snapshot.certificates.served;
    plan.report.reloading = outdated(served, input.now).map(|listener| listener.node).collect();
    if !plan.report.reloading.is_empty() {
        plan.again_in(RECHECK_INTERVAL);
    }

    let due = outdated(served, input.now).filter(|listener| {
        listener
            .reloaded
            .is_none_or(|at| !is_recent(at, RELOAD_INTERVAL, input.now))
    });
    let due: BTreeSet<i32> = due.map(|listener| listener.node).collect();
    if !due.is_empty() {
        plan.actions.push(Action::ReloadCertificates(due));
    }
}

/// The brokers that have yet to load a certificate.
pub fn reloading_brokers(served: &ServedCertificates, now: Timestamp) -> BTreeSet<i32> {
    outdated(served, now).map(|listener| listener.node).collect()
}

/// Listeners that don't serve their certificate. One that doesn't answer only counts while the certificate is new, so a
/// restarted operator doesn't ask its broker again.
fn outdated(served: &ServedCertificates, now: Timestamp) -> impl Iterator<Item = &ServedCertificate> {
    served.values().filter(move |listener| {
        let age = now.duration_since(listener.issued.unwrap_or(listener.since));
        !listener.is_served && (listener.answers || (age <= RELOAD_TIMEOUT && listener.pod_created <= listener.issued))
    })
}

/// Whether the pod doesn't reload its certificate. If it was created after the certificate, a restart wouldn't help.
pub fn needs_restart(input: &ClusterInput, pod: &KafkaPod) -> bool {
    let served = &input.snapshot.certificates.served;
    let mut listeners = served.range((pod.uid.clone(), 0)..(pod.uid.clone(), i32::MAX));
    listeners.any(|(_, listener)| {
        let is_late = input.now.duration_since(listener.since) > RELOAD_TIMEOUT;
        !listener.is_served && listener.answers && is_late && pod.created < Some(listener.since)
    })
}
