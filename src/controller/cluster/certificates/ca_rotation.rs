//! Carries out one step of a CA rotation, as the pure decision in `pki` requires. It must not write anything.

use super::bundle::{CertificateInputs, ClusterCertificates};
use super::ca::{self, StoredCa};
use super::external_ca;
use super::keys::{ORGANISATION, off_thread};
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::model::names::cluster_key;
use crate::model::{Cluster, ClusterState};
use crate::pki::{CaRotation, CertificateAuthority, OtherCa, RotationInput, Step, are_stacked};
use crate::planner::cluster::snapshot::ServedCertificates;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use jiff::Timestamp;
use std::time::Duration;

/// A CA as `productionkafka plan` sees it.
pub(crate) struct PlannedCa<'a> {
    pub stored: &'a StoredCa,
    /// The CA in the external Secret, if the resource names one.
    pub given: Option<&'a CertificateAuthority>,
    /// `cluster` or `clients`.
    pub what: &'a str,
    /// What replacing it means for nodes and applications.
    pub costs: &'a str,
    /// When a new key was requested.
    pub asked: Option<Timestamp>,
}

/// Whether all nodes serve the newest certificates. A CA rotation only continues if they do.
#[derive(Clone, Copy)]
pub(crate) struct ServedEverywhere {
    between_nodes: bool,
    to_clients: bool,
}

impl ServedEverywhere {
    pub fn of(
        context: &Context,
        cluster: &Cluster,
        state: &ClusterState,
        known: Option<&ClusterCertificates>,
        served: &ServedCertificates,
    ) -> Self {
        // No node can serve a certificate that isn't created yet.
        let known = known.filter(|known| known.missing == 0);
        let pods = context.stores.pods_of(&cluster_key(&cluster.names));
        let nodes = cluster.nodes(state);
        // A former certificate that the node may keep was issued while the same CAs were trusted.
        let newest = |pod: &KafkaPod, id: i32| {
            let runs = pod.certificate.as_deref();
            let wanted = known.and_then(|known| known.running.wanted(id, runs, context.now()));
            wanted.is_some() && runs == wanted
        };
        let runs = |pod: &&KafkaPod| pod.ready && !pod.terminating;
        let mut each = nodes
            .iter()
            .map(|node| (node.id, pods.iter().find(|pod| pod.name == node.names.pod)));
        let between_nodes = each.all(|(id, pod)| pod.filter(runs).is_some_and(|pod| newest(pod, id)));
        Self {
            between_nodes,
            to_clients: known.is_some_and(|known| super::served::are_current(served, cluster, state, known, &pods)),
        }
    }
}

/// Returns the CAs after their next step, without any other certificates.
pub(crate) async fn rotate(
    context: &Context,
    cluster_ca: StoredCa,
    clients_ca: StoredCa,
    made_for: CertificateInputs,
    shown: ServedEverywhere,
) -> Result<ClusterCertificates, ReconcileError> {
    let (cluster, requests) = (&made_for.cluster, made_for.requests);
    let overlap = cluster.security.trust_overlap;
    // Clients must have time to trust the next cluster CA before it signs, and to get certificates of the next clients CA
    // before the former one is no longer trusted.
    let of_cluster = CaRequest {
        secret: cluster.names.cluster_ca(),
        at: requests.cluster_ca,
        given: cluster.security.authorities.cluster.clone(),
        before: overlap,
        after: Duration::ZERO,
        shown: shown.between_nodes && shown.to_clients,
        other: clients_ca.rotation().cloned(),
    };
    let mut external_ca_problems = Vec::new();
    let (cluster_ca, one) = moved(context, cluster, cluster_ca, &of_cluster, &mut external_ca_problems).await?;
    let of_clients = CaRequest {
        secret: cluster.names.clients_ca(),
        at: requests.clients_ca,
        given: cluster.security.authorities.clients.clone(),
        before: Duration::ZERO,
        after: overlap,
        shown: shown.to_clients,
        other: cluster_ca.rotation().cloned(),
    };
    let (clients_ca, other) = moved(context, cluster, clients_ca, &of_clients, &mut external_ca_problems).await?;
    let replaced = [
        (&cluster_ca, "cluster", &of_cluster),
        (&clients_ca, "clients", &of_clients),
    ];
    let waiting = replaced.map(|(authority, what, asked)| waits_for(authority, what, asked, context.now()));
    let replacing = waiting.into_iter().flatten().collect();
    let both = cluster_ca.rotation().zip(clients_ca.rotation());
    let mut certs = ClusterCertificates {
        are_stacked: both.is_some_and(|(one, other)| are_stacked(one, other)),
        replacing,
        external_ca_problems,
        ..ClusterCertificates::without_leaves(cluster_ca, clients_ca, made_for)
    };
    certs.check_at(one);
    certs.check_at(other);
    if of_cluster.given.is_some() || of_clients.given.is_some() {
        certs.check_at(context.now().checked_add(external_ca::AGAIN).ok());
    }
    Ok(certs)
}

/// What is requested for one CA.
struct CaRequest {
    /// Name of its Secret, which is also its common name.
    pub secret: String,
    /// When a new key was requested.
    pub at: Option<Timestamp>,
    /// External Secret that the CA comes from.
    pub given: Option<String>,
    pub before: Duration,
    pub after: Duration,
    pub shown: bool,
    /// The cluster's other CA.
    pub other: Option<CaRotation>,
}

impl CaRequest {
    /// Whether `ca` must not become this CA, because it isn't independent of the other one.
    fn rejects(&self, ca: &CertificateAuthority) -> bool {
        self.other
            .as_ref()
            .is_some_and(|other| are_stacked(&CaRotation::alone(ca.clone()), other))
    }
}

/// Returns the CA as its external Secret has it, otherwise after its next step, and when to check it again. There is one
/// change at a time, because the certificates in use were issued under the present trust. Problems with the external Secret
/// are added to `ungiven`.
async fn moved(
    context: &Context,
    cluster: &Cluster,
    authority: StoredCa,
    asked: &CaRequest,
    external_ca_problems: &mut Vec<String>,
) -> Result<(StoredCa, Option<Timestamp>), ReconcileError> {
    let (Some(secret), Some(rotation)) = (&asked.given, authority.rotation()) else {
        return step(context, cluster, authority, asked).await;
    };
    let namespace = &cluster.names.namespace;
    // A CA that is in use already may be renewed. The condition `Secure` reports it.
    let is_rejected = |ca: &CertificateAuthority| !rotation.has_key_of(ca) && asked.rejects(ca);
    let given = external_ca::read(context, namespace, secret).await?;
    match given.and_then(|ca| {
        if is_rejected(&ca) {
            Err(external_ca::STACKED.to_owned())
        } else {
            Ok(ca)
        }
    }) {
        Ok(ca) => {
            if let Some(next) = rotation.followed(&ca, context.now()) {
                tracing::info!(secret = %secret, "an external CA has changed");
                return Ok((StoredCa::whole(next), Some(context.now())));
            }
        }
        Err(problem) => external_ca_problems.push(format!(
            "Secret {namespace}/{secret} {problem}; the operator keeps using the CA that it read before"
        )),
    }
    step(context, cluster, authority, asked).await
}

/// Returns the CA after its next step, and when to check it again.
async fn step(
    context: &Context,
    cluster: &Cluster,
    authority: StoredCa,
    asked: &CaRequest,
) -> Result<(StoredCa, Option<Timestamp>), ReconcileError> {
    let Some(rotation) = authority.rotation() else {
        return Ok((authority, None));
    };
    let now = context.now();
    let outlook = RotationInput {
        before: asked.before,
        after: asked.after,
        shown: asked.shown,
        ..outlook(rotation, asked.given.is_some(), asked.at, now)
    };
    let step = rotation.step(&outlook);
    if let Step::Stay { until } = step {
        return Ok((authority, until));
    }
    tracing::info!(secret = %asked.secret, ?step, "a CA changes");
    let next = carried_out(context, cluster, rotation.clone(), step, asked).await?;
    Ok((StoredCa::whole(next), Some(now)))
}

async fn carried_out(
    context: &Context,
    cluster: &Cluster,
    rotation: CaRotation,
    step: Step,
    asked: &CaRequest,
) -> Result<CaRotation, ReconcileError> {
    let now = context.now();
    Ok(match step {
        Step::Stay { .. } => rotation,
        Step::Renew => {
            let (signer, lifetime) = (rotation.signer.clone(), cluster.security.ca_lifetime);
            let signer = off_thread(&asked.secret, move || signer.renewed(lifetime, now)).await?;
            CaRotation { signer, ..rotation }
        }
        Step::Begin => {
            let given = ca::next_of_others(context, cluster, &asked.secret).await?;
            let next = if let Some(given) = given {
                if asked.rejects(&given) {
                    return Err(ca::content(
                        cluster,
                        &asked.secret,
                        format!("next.crt {}", external_ca::STACKED),
                    ));
                }
                given
            } else {
                // A name of its own, so that a search for an issuer by name finds only one CA.
                let name = format!("{}-{:x}", asked.secret, now.as_second());
                ca::generate(context, cluster, &asked.secret, name).await?
            };
            rotation.begun(next, now, asked.at)
        }
        Step::Switch => rotation.switched(now),
        Step::Finish => rotation.finished(),
    })
}

/// Returns what would happen to a CA, for `plan`. `None`: nothing.
pub(crate) fn planned_rotation(ca: &PlannedCa<'_>, cluster: &Cluster, now: Timestamp) -> Option<String> {
    let PlannedCa {
        stored,
        given,
        what,
        costs,
        asked,
    } = *ca;
    let rotation = stored.rotation()?;
    if let Some(next) = given.and_then(|given| rotation.followed(given, now)) {
        return Some(match next.beside {
            Some(_) => format!("the {what} CA would be replaced by the one in its Secret: {costs}"),
            None => format!("the {what} CA has another certificate with the same key; nothing restarts"),
        });
    }
    let step = rotation.step(&outlook(rotation, given.is_some(), asked, now));
    let overlap = cluster.security.trust_overlap.as_secs();
    match step {
        Step::Begin => Some(format!(
            "the {what} CA would be replaced over {overlap} s or longer: {costs}"
        )),
        Step::Renew => Some(format!(
            "the {what} CA would get a new certificate with the same key; nothing restarts"
        )),
        Step::Stay { .. } | Step::Switch | Step::Finish => rotation
            .beside
            .is_some()
            .then(|| format!("the {what} CA is being replaced: {costs}")),
    }
}

/// The operator doesn't renew a CA that somebody else has created, and doesn't replace one that comes from an external
/// Secret.
fn outlook(rotation: &CaRotation, given: bool, asked: Option<Timestamp>, now: Timestamp) -> RotationInput {
    RotationInput {
        now,
        asked: asked.filter(|_| !given),
        before: Duration::MAX,
        after: Duration::MAX,
        shown: false,
        own: !given && rotation.signer.facts().organisation.as_deref() == Some(ORGANISATION),
    }
}

/// Returns what a CA rotation waits for, as a sentence. `None` if there is no rotation. `what`: which CA it is.
fn waits_for(authority: &StoredCa, what: &str, asked: &CaRequest, now: Timestamp) -> Option<String> {
    let waits = |since: Timestamp, time: Duration, then: &str, lacks: &str| {
        let due = since.checked_add(time).unwrap_or(Timestamp::MAX);
        if now < due {
            format!("{then} at {} or later", due.strftime("%Y-%m-%dT%H:%M:%SZ"))
        } else {
            format!("{then} once {lacks}")
        }
    };
    Some(match &authority.rotation()?.beside {
        Some(OtherCa::Next { since, .. }) => format!(
            "the {what} CA is being replaced, both are trusted; the new one signs {}",
            waits(*since, asked.before, "from then on,", "every node trusts both")
        ),
        Some(OtherCa::Former { since, .. }) => format!(
            "the {what} CA is being replaced, the new one signs; {}",
            waits(
                *since,
                asked.after,
                "the previous one is no longer trusted",
                "no node uses a certificate of it"
            )
        ),
        None => return None,
    })
}

/// Whether the replacement of the CA would begin now.
pub(crate) fn would_begin(ca: &PlannedCa<'_>, now: Timestamp) -> bool {
    ca.stored.rotation().is_some_and(
        |rotation| match ca.given.and_then(|given| rotation.followed(given, now)) {
            Some(next) => next.beside.is_some(),
            None => matches!(
                rotation.step(&outlook(rotation, ca.given.is_some(), ca.asked, now)),
                Step::Begin
            ),
        },
    )
}
