//! Decides the next step of each CA. There is one change at a time, because the certificates in use were issued under
//! the present trust.

use super::bundle::ClusterCertificates;
use super::ca::{CaRole, NewCa, StoredCa, given_next};
use super::external_ca;
use super::keys::ORGANISATION;
use crate::model::{Cluster, Node};
use crate::pki::{CaRotation, CertificateAuthority, OtherCa, RotationInput, Step, are_stacked, expiry, inspect};
use crate::planner::cluster::snapshot::ServedCertificates;
use crate::planner::cluster::snapshot::objects::{KubernetesView, ObjectReads, Undecided, invalid_secret};
use crate::planner::cluster::snapshot::pod::KafkaPod;
use jiff::Timestamp;
use productionkafka_api::conditions::rfc3339;
use std::time::Duration;

/// The time that nodes get to restart with certificates of the next cluster CA, before the present one expires.
const SWITCH_MARGIN: Duration = Duration::from_hours(24);

const NOT_RENEWABLE: &str =
    "has a CA that the operator can't renew with the same name and issuer: remove renew, and renew it yourself";

pub enum RotationAction {
    Keep {
        until: Option<Timestamp>,
    },
    /// The external Secret has changed.
    Follow(CaRotation),
    /// The rotation reaches its next stage.
    Advance(CaRotation),
    /// The signing CA gets a new certificate for its key.
    Renew(CaRotation),
    Begin {
        present: CaRotation,
        next: NewCa,
        requested: Option<Timestamp>,
    },
}

pub struct RotationPlan {
    pub action: RotationAction,
    /// What is wrong with the external Secret.
    pub problem: Option<String>,
}

/// Whether all nodes serve the newest certificates. A CA rotation only continues if they do.
#[derive(Clone, Copy, Default)]
pub struct ServedEverywhere {
    between_nodes: bool,
    to_clients: bool,
}

impl ServedEverywhere {
    pub fn of(view: KubernetesView<'_>, known: Option<&ClusterCertificates>, served: &ServedCertificates) -> Self {
        // No node can serve a certificate that isn't created yet.
        let Some(known) = known.filter(|known| known.missing == 0) else {
            return Self::default();
        };

        // A former certificate that the node may keep was issued while the same CAs were trusted.
        let has_newest = |node: &Node<'_>| {
            let pod = view.watched.pod(node).filter(|pod| pod.ready && !pod.terminating);
            let serial = pod.and_then(|pod| pod.certificate.as_deref());
            serial.is_some() && serial == known.running.wanted(node.id, serial, view.now)
        };

        Self {
            between_nodes: view.cluster.nodes(view.state).iter().all(has_newest),
            to_clients: serve_clients(view, known, served),
        }
    }
}

/// Whether every client listener of every broker served the right certificate at the last check.
fn serve_clients(view: KubernetesView<'_>, certs: &ClusterCertificates, served: &ServedCertificates) -> bool {
    let cluster = view.cluster;
    let nodes = cluster.nodes(view.state);

    nodes.iter().filter(|node| node.roles.broker).all(|node| {
        let pod = view.watched.pod(node);
        let serial = certs.servers.get(&node.id);
        let serves_newest = |pod: &KafkaPod, port: i32| {
            let seen = served.get(&(pod.uid.clone(), port));
            seen.is_some_and(|seen| seen.is_served && Some(&seen.serial) == serial)
        };

        // A user's own certificate doesn't show which of the cluster's CAs the broker uses. What such a listener trusts
        // is reloaded with the others.
        let mut with_own_ca = cluster
            .listeners
            .iter()
            .filter(|listener| listener.certificate.is_none());

        pod.is_some_and(|pod| {
            with_own_ca.all(|listener| pod.port_of(&listener.name).is_none_or(|port| serves_newest(pod, port)))
        })
    })
}

/// How long both CAs are trusted before and after the next one starts to sign.
struct Overlap {
    before: Duration,
    after: Duration,
}

impl Overlap {
    /// Clients must have time to trust the next cluster CA before it signs, and to get certificates of the next clients
    /// CA before the former one is no longer trusted.
    fn of(role: CaRole, cluster: &Cluster, rotation: &CaRotation) -> Self {
        let wanted = cluster.security.trust_overlap;
        let overlap = longest_overlap(rotation).map_or(wanted, |longest| longest.min(wanted));
        Self {
            before: role.choose(overlap, Duration::ZERO),
            after: role.choose(Duration::ZERO, overlap),
        }
    }
}

/// No overlap outlasts the old CA. `None` without a rotation.
fn longest_overlap(rotation: &CaRotation) -> Option<Duration> {
    let time_left = |pem: &str, since: Timestamp| {
        let left = expiry::end_of_chain(pem)?.duration_since(since);
        Some(Duration::try_from(left).unwrap_or_default())
    };

    match rotation.beside.as_ref()? {
        OtherCa::Next { since, .. } => {
            let left = time_left(rotation.signer.cert_pem(), *since)?;
            Some(left.saturating_sub(SWITCH_MARGIN).max(left / 2))
        }
        OtherCa::Former { cert_pem, since } => time_left(cert_pem, *since),
    }
}

pub fn plan_rotation(
    view: KubernetesView<'_>,
    role: CaRole,
    certs: &ClusterCertificates,
    served: ServedEverywhere,
    live: &ObjectReads,
) -> Result<RotationPlan, Undecided> {
    let now = view.now;
    let external = role.external(view.cluster);
    let mut plan = RotationPlan {
        action: RotationAction::Keep { until: None },
        problem: None,
    };

    let Some(present) = certs.ca(role).rotation().cloned() else {
        return Ok(plan);
    };

    if let Some(secret) = external {
        let given = external_ca::read_at_any_age(secret, live)?;
        let followed = given.and_then(|given| rotation_to_external_ca(view, role, certs, &present, given));
        if let Ok(Some(next)) = followed {
            plan.action = RotationAction::Follow(next.without_expired(now).unwrap_or(next));
            return Ok(plan);
        }

        let namespace = &view.cluster.names.namespace;
        plan.problem = followed.err().map(|problem| {
            format!("Secret {namespace}/{secret} {problem}; the operator keeps using the CA that it read before")
        });
    } else if certs.ca(role).is_next_external && present.next().is_some() {
        plan.action = RotationAction::Follow(present.finished());
        return Ok(plan);
    }

    let requests = certs.made_for.requests;
    let Overlap { before, after } = Overlap::of(role, view.cluster, &present);
    let requested = role.choose(requests.cluster_ca, requests.clients_ca);
    // The operator doesn't replace an external CA.
    let input = RotationInput {
        now,
        asked: if external.is_none() { requested } else { None },
        before,
        after,
        // A node that is a step behind would reject the next CA's certificates, or be rejected with the former one's.
        // Between nodes, only the cluster CA is used.
        shown: served.to_clients && (role == CaRole::Clients || served.between_nodes),
        own: is_renewed(&present.signer, role, view.cluster),
    };

    // A renewal comes first, because clients that know only the present CA keep working with it.
    let step = present.step(&input);
    if step != Step::Renew
        && let Some(alone) = present.without_expired(now)
    {
        plan.action = RotationAction::Advance(alone);
        return Ok(plan);
    }

    plan.action = match step {
        Step::Stay { until } => RotationAction::Keep { until },
        Step::Renew => RotationAction::Renew(present),
        Step::Begin => RotationAction::Begin {
            present,
            next: next_ca(view, role, certs, live)?,
            requested,
        },
        Step::Switch => RotationAction::Advance(present.switched(now)),
        Step::Finish => RotationAction::Advance(present.finished()),
    };

    Ok(plan)
}

/// The state with the CA that the external Secret has. `None` if nothing changes; `Err` says why that CA isn't used.
fn rotation_to_external_ca(
    view: KubernetesView<'_>,
    role: CaRole,
    certs: &ClusterCertificates,
    present: &CaRotation,
    given: CertificateAuthority,
) -> Result<Option<CaRotation>, String> {
    let is_signer = CaRotation::alone(given.clone()).has_key_of(&present.signer);

    // The Secret keeps the certificate that the operator has replaced.
    let is_superseded = is_signer && given.facts().not_after <= present.signer.facts().not_after;
    if is_superseded && asks_for_renewal(role, view.cluster) {
        if !given.is_renewable() {
            return Err(NOT_RENEWABLE.to_owned());
        }
        return Ok(present.followed(&present.signer, view.now));
    }

    // A CA that is in use already may be renewed. The condition `Secure` reports it.
    let given = external_ca::unexpired(given, view.now)?;
    let is_in_use = present.has_key_of(&given);
    if !is_in_use && !is_independent(&given, role, certs) {
        return Err(external_ca::STACKED.to_owned());
    }

    let followed = present.followed(&given, view.now);
    if followed.is_none() && !is_in_use {
        return Err(format!(
            "has the CA {}, which waits until the replacement by {} has ended",
            name_of(&given),
            name_of(&present.signer)
        ));
    }
    Ok(followed)
}

fn name_of(ca: &CertificateAuthority) -> String {
    format!("\"{:.64}\"", ca.facts().subject_cn)
}

fn asks_for_renewal(role: CaRole, cluster: &Cluster) -> bool {
    cluster
        .security
        .authorities
        .renewed
        .iter()
        .any(|secret| role.external(cluster) == Some(secret))
}

/// The operator renews a CA that somebody else has created only on request.
pub(super) fn is_renewed(ca: &CertificateAuthority, role: CaRole, cluster: &Cluster) -> bool {
    match role.external(cluster) {
        Some(_) => asks_for_renewal(role, cluster) && ca.is_renewable(),
        None => ca.facts().organisation.as_deref() == Some(ORGANISATION),
    }
}

/// Whether `ca` is independent of the cluster's other CA.
fn is_independent(ca: &CertificateAuthority, role: CaRole, certs: &ClusterCertificates) -> bool {
    let other = role.choose(&certs.clients_ca, &certs.cluster_ca).rotation();
    other.is_none_or(|other| !are_stacked(&CaRotation::alone(ca.clone()), other))
}

/// The CA that somebody else has put into the Secret, or a new one.
fn next_ca(
    view: KubernetesView<'_>,
    role: CaRole,
    certs: &ClusterCertificates,
    live: &ObjectReads,
) -> Result<NewCa, Undecided> {
    let name = role.secret_name(&view.cluster.names);
    let given = match live.secret(&name)? {
        Some(data) => given_next(&data),
        None => Ok(None),
    };

    match given {
        Ok(Some(ca)) if is_independent(&ca, role, certs) => Ok(NewCa::Copy(Box::new(ca))),
        Ok(Some(_)) => Err(invalid_secret(&name, format!("next.crt {}", external_ca::STACKED))),
        // A name of its own, so that a search for an issuer by name finds only one CA.
        Ok(None) => Ok(NewCa::generate(
            view.cluster,
            format!("{name}-{:x}", view.now.as_second()),
        )),
        Err(problem) => Err(invalid_secret(&name, problem)),
    }
}

/// Adds what the status says of the CAs after their steps, and when external ones are read again.
pub fn report_rotations(view: KubernetesView<'_>, certs: &mut ClusterCertificates) {
    for role in CaRole::BOTH {
        if let Some(sentence) = waits_for(certs.ca(role), role, view.cluster, view.now) {
            certs.replacing.push(sentence);
        }
        if role.external(view.cluster).is_some() || view.cluster.security.authorities.secret_alias.is_some() {
            certs.check_at(view.now.checked_add(external_ca::READ_INTERVAL).ok());
        }
    }

    let both = certs.cluster_ca.rotation().zip(certs.clients_ca.rotation());
    certs.are_stacked = both.is_some_and(|(cluster_ca, clients_ca)| are_stacked(cluster_ca, clients_ca));
}

/// Returns what a CA rotation waits for, as a sentence. `None` if there is no rotation.
fn waits_for(ca: &StoredCa, role: CaRole, cluster: &Cluster, now: Timestamp) -> Option<String> {
    let rotation = ca.rotation()?;
    let overlap = Overlap::of(role, cluster, rotation);
    let when = |since: Timestamp, time: Duration, condition: &str| {
        let due = since.checked_add(time).unwrap_or(Timestamp::MAX);
        if now >= due {
            return format!("once {condition}");
        }

        let due = rfc3339(due);
        if time < cluster.security.trust_overlap {
            return format!("from {due} on, which is sooner than trustOverlap because the old CA expires");
        }
        format!("from {due} on")
    };

    let what = role.name();
    let signer = name_of(&rotation.signer);
    Some(match rotation.beside.as_ref()? {
        OtherCa::Next { ca, since } => format!(
            "the {what} CA is being replaced: {signer} and the new CA {} are trusted, and the new CA signs {}",
            name_of(ca),
            when(*since, overlap.before, "every node trusts both")
        ),
        OtherCa::Former { cert_pem, since } => format!(
            "the {what} CA is being replaced: the new CA {signer} signs, and \"{:.64}\" is no longer trusted {}",
            inspect(cert_pem).map_or_default(|former| former.subject_cn),
            when(*since, overlap.after, "no node uses its certificates")
        ),
    })
}
