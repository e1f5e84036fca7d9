//! Lists the certificates that a cluster depends on, with their ends. The condition `CertificatesValid`, the metrics and
//! the alerts all come from this list.
//!
//! | certificate | warning | urgent |
//! |---|---|---|
//! | renewed by the operator | none | a day before its end, or half of `renewBefore` |
//! | a CA that the operator doesn't renew | 30 days before its end | the same |
//! | any other one in a user's Secret | 14 days before its end | a day before its end |
//!
//! If a controller renews a user's Secret, the warning begins no earlier than the last quarter of the lifetime.
//! Otherwise a certificate for a week would always cause one.

use super::bundle::ClusterCertificates;
use super::ca::CaRole;
use super::ca_rotation::is_renewed;
use super::external_ca::URGENT_READ_INTERVAL;
use crate::model::{ClientAuth, Cluster};
use crate::pki::expiry::end_of_chain;
use crate::planner::cluster::input::BaseInput;
use crate::planner::cluster::snapshot::watched_certificate::{NoticePeriods, Urgency, WatchedCertificate};
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::time::Duration;

/// The reason of `CertificatesValid` while somebody has to renew a certificate that isn't a CA's.
pub const EXPIRES_SOON: &str = "ExpiresSoon";

pub(super) const WAIT_FOR_RELOAD: &str = "brokers load the new certificate within about two minutes";

pub(super) const DAY: Duration = Duration::from_hours(24);
/// Replacing a CA takes `trustOverlap`, by default a week, and a change of every application.
const CA_WARNING: Duration = Duration::from_hours(30 * 24);

/// A certificate that the operator renews should have been renewed long before it becomes urgent.
fn notice_of_operator(cluster: &Cluster) -> NoticePeriods {
    let urgent = (cluster.security.renew_before / 2).min(DAY);
    NoticePeriods {
        warning: urgent,
        urgent,
    }
}

/// Why clients can't connect, if an expired certificate is the cause.
pub(crate) fn outage(watched: &[WatchedCertificate], now: Timestamp) -> Option<String> {
    let is_cause = |certificate: &&WatchedCertificate| certificate.locks_out_clients && certificate.not_after <= now;
    watched
        .iter()
        .find(is_cause)
        .map(|certificate| certificate.message(now))
}

pub fn of_cas(certs: &ClusterCertificates, cluster: &Cluster) -> Vec<WatchedCertificate> {
    let has_mtls_users = cluster
        .listeners
        .iter()
        .any(|listener| listener.authentication == ClientAuth::Mtls);

    let watched = |role: CaRole| {
        let rotation = certs.ca(role).rotation()?;
        let ca = &rotation.signer;
        let not_after = end_of_chain(ca.cert_pem())?;
        let external = role.external(cluster);

        let mut notice = notice_of_operator(cluster);
        let remedy = if is_renewed(ca, role, cluster) {
            "the operator renews it, so check its log"
        } else {
            notice.warning = CA_WARNING;
            match external {
                _ if rotation.next().is_some() => "let applications read ca.crt again, which has the next CA",
                Some(_) => "put a renewed certificate or another CA into that Secret",
                None => "replace the CA (docs/certificates.md)",
            }
        };

        let issuer = if not_after < ca.facts().not_after {
            "an issuer of "
        } else {
            ""
        };
        Some(WatchedCertificate {
            subject: format!("{issuer}the {} CA", role.name()),
            // During a rotation, the external Secret has the next CA.
            secret: match external {
                Some(secret) if rotation.next().is_none() => secret.to_owned(),
                _ => role.secret_name(&cluster.names),
            },
            not_after,
            notice,
            locks_out_clients: role == CaRole::Cluster || has_mtls_users,
            remedy: remedy.to_owned(),
        })
    };

    let signers = CaRole::BOTH.into_iter().filter_map(watched);
    let next = CaRole::BOTH
        .into_iter()
        .filter_map(|role| of_next_ca(certs, cluster, role));
    signers.chain(next).collect()
}

/// An external CA that is trusted, but doesn't sign yet. Until then, it can still be exchanged without a second overlap.
fn of_next_ca(certs: &ClusterCertificates, cluster: &Cluster, role: CaRole) -> Option<WatchedCertificate> {
    let next = certs.ca(role).rotation()?.next()?;

    Some(WatchedCertificate {
        subject: format!("the next {} CA", role.name()),
        secret: role.external(cluster)?.to_owned(),
        not_after: end_of_chain(next.cert_pem())?,
        notice: NoticePeriods {
            warning: CA_WARNING,
            ..notice_of_operator(cluster)
        },
        locks_out_clients: false,
        remedy: "put a CA that is valid for longer into that Secret".to_owned(),
    })
}

/// When to read the Secrets of external CAs again, if that must happen sooner than usual.
pub fn urgent_read(certs: &ClusterCertificates, cluster: &Cluster, now: Timestamp) -> Option<Timestamp> {
    let has_external_ca = CaRole::BOTH.iter().any(|role| role.external(cluster).is_some());
    let is_urgent = |ca: &WatchedCertificate| ca.urgency(now) <= Urgency::Urgent;

    if has_external_ca && of_cas(certs, cluster).iter().any(is_urgent) {
        now.checked_add(URGENT_READ_INTERVAL).ok()
    } else {
        None
    }
}

/// A message for each CA that expires soon.
pub fn ca_warnings(certs: &ClusterCertificates, cluster: &Cluster, now: Timestamp) -> Vec<String> {
    let all = of_cas(certs, cluster).into_iter();
    all.filter(|ca| ca.urgency(now) != Urgency::Valid)
        .map(|ca| ca.message(now))
        .collect()
}

/// Of the certificates that the operator issues, the first to expire of the nodes', and the first of its own. A node may
/// still use a certificate that was replaced in its Secret.
pub fn of_issued(
    certs: &ClusterCertificates,
    input: &BaseInput<'_>,
    reloading: &BTreeSet<i32>,
) -> Vec<WatchedCertificate> {
    const CHECK_RENEWAL: &str = "the operator hasn't renewed it, so check status.nextAction and the operator's log";

    let cluster = input.cluster;
    let watched = |subject: String, secret: &str, not_after, remedy: &str| WatchedCertificate {
        subject,
        secret: secret.to_owned(),
        not_after,
        notice: notice_of_operator(cluster),
        locks_out_clients: true,
        remedy: remedy.to_owned(),
    };
    let stored = |subject: String, secret: &str| {
        let leaf = certs.leaves.get(secret)?;
        Some(watched(subject, secret, leaf.not_after, CHECK_RENEWAL))
    };

    let mut of_nodes = Vec::new();
    for node in input.nodes() {
        let names = &node.names;
        let subject = || format!("the certificate of node {}", node.id);
        of_nodes.extend(stored(subject(), &names.tls_secret));
        of_nodes.extend(stored(subject(), &names.server_tls_secret));

        let previous = || format!("the previous certificate of node {}", node.id);
        let runs = input.pod(&node).and_then(|pod| pod.certificate.as_deref());
        if let Some(end) = certs.running.end_of_former(node.id, runs) {
            let remedy = "the node uses it until it restarts, so make sure that restarts aren't paused or blocked";
            of_nodes.push(watched(previous(), &names.tls_secret, end, remedy));
        }

        if reloading.contains(&node.id)
            && let Some(end) = certs.replaced_ends.get(&names.server_tls_secret)
        {
            of_nodes.push(watched(previous(), &names.server_tls_secret, *end, WAIT_FOR_RELOAD));
        }
    }

    let own_secrets = [cluster.names.operator_tls(), cluster.names.acl_sync_tls()];
    let own = own_secrets.iter().filter_map(|secret| {
        Some(WatchedCertificate {
            locks_out_clients: false,
            ..stored("the operator's certificate".to_owned(), secret)?
        })
    });

    // A certificate that ends with its CA says nothing new, and only the CA can be renewed.
    let ca_end = certs.cluster_ca.signer().map(|ca| ca.facts().not_after);
    let first = |all: Vec<WatchedCertificate>| {
        let others = all
            .into_iter()
            .filter(|certificate| Some(certificate.not_after) != ca_end);
        others.min_by_key(|certificate| certificate.not_after)
    };
    [of_nodes, own.collect()].into_iter().filter_map(first).collect()
}
