//! Renews the certificates of client listeners without a restart. A broker reads its certificate files again when its
//! dynamic configuration changes. Deleting a key that isn't set is such a change and has no other effect. The kubelet
//! updates a changed Secret in the pod within about a minute, but doesn't report when. So the operator repeats the deletion
//! every few seconds until each listener serves the right certificate.
//!
//! For a listener that doesn't answer, it stops after a while. A pod that keeps serving an old certificate is restarted by
//! the rolling update. Nothing here waits.

use super::bundle::ClusterCertificates;
use crate::controller::context::Context;
use crate::kafka::{ConfigChange, ConfigOp, ConfigResource, KafkaAdmin};
use crate::model::age::is_recent;
use crate::model::{Cluster, ClusterState, Node, ObservedListeners};
use crate::planner::cluster::snapshot::pod::KafkaPod;
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A key that the operator never sets in the dynamic configuration of a broker.
const KEY: &str = "listener.name.replication.ssl.keystore.location";
/// When to reconcile again while a listener serves an old certificate.
pub const AGAIN: Duration = Duration::from_secs(5);
/// Minimum time between two requests to a broker: each one adds a record to the metadata log.
const TOLD_EVERY: SignedDuration = SignedDuration::from_secs(10);
/// A pod that still serves an old certificate after this time is restarted. The kubelet's sync period and the time to live
/// of its cache are a minute each.
const IN_VAIN: SignedDuration = SignedDuration::from_mins(10);
/// Timeout of one TLS handshake.
const LIMIT: Duration = Duration::from_secs(3);

/// What each listener serves, by uid of the pod and port.
#[derive(Clone, Debug, Default)]
pub struct ServedCertificates(BTreeMap<(String, i32), ServedCertificate>);

/// Whether a listener serves the certificate with this serial number.
#[derive(Clone, Debug)]
struct ServedCertificate {
    serial: String,
    is_shown: bool,
    /// Since when the listener should serve it.
    since: Timestamp,
    reported: Option<Timestamp>,
    /// The listener answered the last time.
    answers: bool,
}

/// A client listener of a running broker.
struct Listener<'a> {
    node: i32,
    pod: &'a KafkaPod,
    port: i32,
    serial: &'a str,
    /// When the certificate was issued, if known.
    made: Option<Timestamp>,
}

impl Listener<'_> {
    fn key(&self) -> (String, i32) {
        (self.pod.uid.clone(), self.port)
    }
}

/// The cluster whose brokers reload their certificates.
pub struct CertificateReload<'a> {
    pub context: &'a Context,
    pub cluster: &'a Cluster,
    pub state: &'a ClusterState,
    pub certs: &'a ClusterCertificates,
    pub pods: &'a [KafkaPod],
}

impl ServedCertificates {
    /// Whether every client listener of every broker served the right certificate at the last check.
    pub fn all_shown(
        &self,
        cluster: &Cluster,
        state: &ClusterState,
        certs: &ClusterCertificates,
        pods: &[KafkaPod],
    ) -> bool {
        let nodes = cluster.nodes(state);
        nodes.iter().filter(|node| node.roles.broker).all(|node| {
            let pod = pods.iter().find(|pod| pod.name == node.names.pod);
            let serial = certs.servers.get(&node.id);
            let shows = |pod: &KafkaPod, port: i32| {
                let seen = self.0.get(&(pod.uid.clone(), port));
                seen.is_some_and(|seen| seen.is_shown && Some(&seen.serial) == serial)
            };
            // A user's own certificate doesn't show which of the cluster's CAs the broker uses. What such a listener trusts
            // is reloaded with the others.
            let mut ours = cluster
                .listeners
                .iter()
                .filter(|listener| listener.certificate.is_none());
            pod.is_some_and(|pod| ours.all(|listener| pod.port_of(&listener.name).is_none_or(|port| shows(pod, port))))
        })
    }
}

impl CertificateReload<'_> {
    /// Checks the listeners, and asks brokers to reload. Returns a sentence about the brokers that serve an old
    /// certificate, and the uids of the pods that don't reload it.
    pub async fn run(
        &self,
        admin: Option<&dyn KafkaAdmin>,
        addresses: &ObservedListeners,
        reloads: &mut ServedCertificates,
    ) -> (Option<String>, BTreeSet<String>) {
        let nodes = self.cluster.nodes(self.state);
        let listeners = self.listeners(&nodes, addresses);
        let known: BTreeSet<(String, i32)> = listeners.iter().map(Listener::key).collect();
        reloads.0.retain(|key, _| known.contains(key));
        self.observe(&listeners, reloads).await;
        let now = self.context.now();
        let is_late = |since: Timestamp| now.duration_since(since) > IN_VAIN;
        let (mut hidden, mut stuck, mut to_notify) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        for listener in &listeners {
            let Some(seen) = reloads.0.get(&listener.key()).filter(|seen| !seen.is_shown) else {
                continue;
            };
            let is_due = seen
                .reported
                .is_none_or(|reported| !is_recent(reported, TOLD_EVERY, now));
            // A broker whose listener doesn't answer is only asked while the certificate is new. So a restarted operator
            // doesn't ask again.
            let is_old = is_late(listener.made.unwrap_or(seen.since)) || listener.pod.created > listener.made;
            if !seen.answers && is_old {
                continue;
            }
            // If the pod was created after the certificate, a restart wouldn't help.
            if seen.answers && is_late(seen.since) && listener.pod.created < Some(seen.since) {
                stuck.insert(listener.pod.uid.clone());
            }
            hidden.insert(listener.node);
            if is_due {
                to_notify.insert(listener.node);
            }
        }
        if let Some(admin) = admin {
            let notified = tell(admin, &to_notify).await;
            for listener in listeners.iter().filter(|listener| notified.contains(&listener.node)) {
                if let Some(seen) = reloads.0.get_mut(&listener.key()) {
                    seen.reported = Some(now);
                }
            }
        }
        (sentence(&hidden), stuck)
    }

    fn listeners<'a>(&'a self, nodes: &[Node<'a>], addresses: &'a ObservedListeners) -> Vec<Listener<'a>> {
        let mut all = Vec::new();
        for node in nodes.iter().filter(|node| node.roles.broker) {
            let pod = self.pods.iter().find(|pod| pod.name == node.names.pod);
            let Some(pod) = pod.filter(|pod| pod.ready && !pod.terminating && pod.ip.is_some()) else {
                continue;
            };
            for listener in &self.cluster.listeners {
                let own = addresses.own_serials.get(&listener.name);
                let shown = if listener.certificate.is_some() {
                    own.map(|serial| (serial.as_str(), None))
                } else {
                    self.certs.shown_by(node)
                };
                all.extend(
                    shown
                        .zip(pod.port_of(&listener.name))
                        .map(|((serial, made), port)| Listener {
                            node: node.id,
                            pod,
                            port,
                            serial,
                            made,
                        }),
                );
            }
        }
        all
    }

    /// Connects to each listener that isn't known to serve the right certificate.
    async fn observe(&self, listeners: &[Listener<'_>], reloads: &mut ServedCertificates) {
        let is_known = |listener: &&Listener<'_>| {
            let seen = reloads.0.get(&listener.key());
            seen.is_some_and(|seen| seen.is_shown && seen.serial == listener.serial)
        };
        let open: Vec<&Listener<'_>> = listeners.iter().filter(|listener| !is_known(listener)).collect();
        let looks: Vec<_> = open.iter().map(|listener| self.shown_by(listener)).collect();
        let now = self.context.now();
        for (listener, shown) in open.iter().zip(futures::future::join_all(looks).await) {
            let seen = reloads.0.entry(listener.key()).or_insert_with(|| ServedCertificate {
                serial: listener.serial.to_owned(),
                is_shown: false,
                since: now,
                reported: None,
                answers: false,
            });
            if seen.serial != listener.serial {
                listener.serial.clone_into(&mut seen.serial);
                (seen.since, seen.reported) = (now, None);
            }
            seen.answers = shown.is_some();
            seen.is_shown = shown.as_deref() == Some(listener.serial);
        }
    }

    async fn shown_by(&self, listener: &Listener<'_>) -> Option<String> {
        let address = format!("{}:{}", listener.pod.host()?, listener.port);
        self.context.connections.certificate(address, LIMIT).await
    }
}

/// Asks these brokers to reload. Returns those that accepted the request.
async fn tell(admin: &dyn KafkaAdmin, brokers: &BTreeSet<i32>) -> BTreeSet<i32> {
    let one = |id: i32| async move {
        let change = ConfigChange {
            resource: ConfigResource::Broker(id),
            ops: vec![ConfigOp::Delete { name: KEY.to_owned() }],
        };
        match admin.incremental_alter_configs(vec![change], false).await {
            Ok(outcomes) if outcomes.values().all(Result::is_ok) => Some(id),
            Ok(outcomes) => {
                tracing::warn!(broker = id, ?outcomes, "the broker doesn't reload its certificates");
                None
            }
            Err(error) => {
                tracing::debug!(broker = id, %error, "can't ask the broker to reload its certificates");
                None
            }
        }
    };
    let requests: Vec<_> = brokers.iter().copied().map(one).collect();
    futures::future::join_all(requests)
        .await
        .into_iter()
        .flatten()
        .collect()
}

fn sentence(hidden: &BTreeSet<i32>) -> Option<String> {
    let ids: Vec<String> = hidden.iter().map(ToString::to_string).collect();
    (!ids.is_empty()).then(|| {
        let ids = ids.join(", ");
        format!(
            "brokers {ids} still use their previous certificate for clients: they reload it within about two minutes"
        )
    })
}
