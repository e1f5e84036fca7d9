//! Reads a cluster's certificates, generates the keys that the planner asks for, and writes the Secrets.

mod ca;
mod ca_alias;
pub(crate) mod keys;
pub mod served;

use super::snapshot::objects::ask_planner;
use crate::controller::context::Context;
use crate::controller::events::publish_warning;
use crate::error::ReconcileError;
use crate::k8s::apply::HashedObject;
use crate::k8s::{apply, secrets};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::ObjectReference;
use keys::{KeyBudget, off_thread};
use kube::Resource;
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::model::{Cluster, ObservedListeners};
use productionkafka_decisions::pki::issue;
use productionkafka_decisions::planner::cluster::certificates::annotations::RotationRequests;
use productionkafka_decisions::planner::cluster::certificates::bundle::{
    CertificateInputs, ClusterCertificates, secrets_of,
};
use productionkafka_decisions::planner::cluster::certificates::ca::CaRole;
use productionkafka_decisions::planner::cluster::certificates::ca_rotation::{ServedEverywhere, report_rotations};
use productionkafka_decisions::planner::cluster::certificates::desired::{DesiredCertificate, desired_certificates};
use productionkafka_decisions::planner::cluster::certificates::expiry;
use productionkafka_decisions::planner::cluster::certificates::forecast::{CertificateForecast, forecast_certificates};
use productionkafka_decisions::planner::cluster::certificates::keys::StoredLeaf;
use productionkafka_decisions::planner::cluster::certificates::leaf::{LeafAction, issued_leaf, parse_leaf, plan_leaf};
use productionkafka_decisions::planner::cluster::certificates::node_certificates::{self, FORMER};
use productionkafka_decisions::planner::cluster::snapshot::ServedCertificates;
use productionkafka_decisions::planner::cluster::snapshot::objects::KubernetesView;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The operator can't watch Secrets, so it notices a change only by reading them.
const COMPARISON_INTERVAL: SignedDuration = SignedDuration::from_mins(5);
/// A changed Secret may be why a pod doesn't start.
const COMPARISON_INTERVAL_WITH_UNREADY_POD: SignedDuration = SignedDuration::from_secs(30);

/// What is remembered of a cluster's certificates.
#[derive(Clone, Default)]
pub struct CertificateCache {
    pub known: Option<Arc<ClusterCertificates>>,
    /// The Secrets of the known certificates.
    pub secrets: Vec<HashedObject>,
    /// The last certificates whose Secrets were written successfully.
    pub written: Option<Arc<ClusterCertificates>>,
    /// Which certificates the brokers serve to clients.
    pub served: ServedCertificates,
    /// When the Secrets were last compared with the known certificates.
    pub compared_at: Option<Timestamp>,
}

pub struct WrittenCertificates {
    pub certs: Arc<ClusterCertificates>,
    /// The time for generating keys has ended, so the next reconciliation must follow at once.
    pub has_keys_left: bool,
}

pub async fn ensure(
    context: &Context,
    view: KubernetesView<'_>,
    addresses: &ObservedListeners,
    requests: RotationRequests,
    cache: &mut CertificateCache,
) -> Result<WrittenCertificates, ReconcileError> {
    let cluster = view.cluster;
    let state = view.state;
    expire_written_secrets(context, view, cache);

    let known = cache.known.clone();
    if let Some(known) = known
        .as_ref()
        .filter(|known| known.is_current(view, addresses, &requests))
    {
        write_secrets_cas_first(context, view, known, &cache.secrets).await?;
        return Ok(WrittenCertificates {
            certs: Arc::clone(known),
            has_keys_left: false,
        });
    }

    let wanted = desired_certificates(cluster, state, addresses);
    let known = known.as_deref();
    let mut stored = stored_leaves(context, cluster, &wanted, known).await?;
    if known.is_none() {
        report_unreadable_formers(context, cluster, &stored).await;
    }
    let load = |role| Box::pin(ca::load(context, view, role, known, &stored));
    let (cluster_ca, clients_ca) = futures::future::try_join(load(CaRole::Cluster), load(CaRole::Clients)).await?;

    let made_for = CertificateInputs::of(cluster, state, addresses.clone(), requests);
    let mut certs = ClusterCertificates::without_leaves(cluster_ca, clients_ca, made_for);
    if known.is_none() && cache.written.is_none() {
        // If a step below keeps failing, a new process continues with what the Secrets have.
        cache.written = certs.with_stored(&wanted, &stored).map(Arc::new);
    }

    let served = ServedEverywhere::of(view, known, &cache.served);
    for role in CaRole::BOTH {
        ca::rotate(context, view, role, &mut certs, served).await?;
    }
    report_rotations(view, &mut certs);
    certs.check_at(expiry::urgent_read(&certs, cluster, view.now));
    Box::pin(ca_alias::keep(context, cluster, &mut certs)).await;

    let mut budget = KeyBudget::of(context);
    for wanted in wanted {
        let stored = stored.remove(&wanted.secret);
        let stored_end = stored
            .as_ref()
            .filter(|leaf| !leaf.serial.is_empty())
            .map(|leaf| leaf.not_after);
        if let Some((leaf, until)) = keep_or_issue_leaf(context, &certs, &mut budget, &wanted, stored).await? {
            let replaced_end = stored_end.filter(|end| *end != leaf.not_after);
            let replaced_end = replaced_end.or_else(|| known?.replaced_ends.get(&wanted.secret).copied());
            certs
                .replaced_ends
                .extend(replaced_end.map(|end| (wanted.secret.clone(), end)));

            certs.check_at(Some(until));
            certs.insert(&wanted, leaf);
        }
    }
    certs.missing = budget.missing;

    // Cached before it's written: if writing a Secret fails, it's written later with the same content.
    cache.secrets = HashedObject::compressed(&secrets_of(cluster, state, &certs));
    let certs = Arc::clone(cache.known.insert(Arc::new(certs)));
    write_secrets_cas_first(context, view, &certs, &cache.secrets).await?;
    Ok(WrittenCertificates {
        certs,
        has_keys_left: budget.has_keys_left,
    })
}

/// Makes the next write read the Secrets of nodes and clients again, and put back what somebody else has changed.
fn expire_written_secrets(context: &Context, view: KubernetesView<'_>, cache: &mut CertificateCache) {
    let interval = if view.watched.pods.iter().all(|pod| pod.ready) {
        COMPARISON_INTERVAL
    } else {
        COMPARISON_INTERVAL_WITH_UNREADY_POD
    };
    if cache.compared_at.is_some_and(|at| is_recent(at, interval, view.now)) {
        return;
    }

    cache.compared_at = Some(view.now);
    for name in cache.known.iter().flat_map(|certs| certs.leaves.keys()) {
        let key = secrets::secret_key(&view.cluster.names.namespace, name);
        context.applied.forget(&key);
    }
}

/// The same without new keys and writes, for `plan`.
pub async fn observe(
    context: &Context,
    view: KubernetesView<'_>,
    addresses: &ObservedListeners,
    requests: RotationRequests,
) -> Result<CertificateForecast, ReconcileError> {
    let wanted = desired_certificates(view.cluster, view.state, addresses);
    let stored = stored_leaves(context, view.cluster, &wanted, None).await?;
    let made_for = CertificateInputs::of(view.cluster, view.state, addresses.clone(), requests);
    let mut forecast = ask_planner(context, view.cluster, |live| {
        forecast_certificates(view, &made_for, &wanted, &stored, live)
    })
    .await?;

    if let Some(name) = &view.cluster.security.authorities.secret_alias
        && secrets::read(context, &view.cluster.names.namespace, name)
            .await?
            .is_none()
    {
        forecast
            .notes
            .push(format!("Secret {name} is created with the cluster CA"));
    }
    Ok(forecast)
}

/// The certificate of the pods of a mirror, backup or restore: `known`, the stored one, or a new one. `None` if it
/// can't be issued now.
pub async fn helper_leaf(
    context: &Context,
    cluster: &Cluster,
    certs: &ClusterCertificates,
    wanted: &DesiredCertificate,
    known: Option<StoredLeaf>,
) -> Result<Option<StoredLeaf>, ReconcileError> {
    let stored = match known {
        Some(known) => Some(known),
        None => read_leaf(context, cluster, wanted).await?,
    };

    let leaf = keep_or_issue_leaf(context, certs, &mut KeyBudget::of(context), wanted, stored).await?;
    Ok(leaf.map(|(leaf, _)| leaf))
}

/// Returns the certificate and when to check it again. `None` if it can't be issued now.
async fn keep_or_issue_leaf(
    context: &Context,
    certs: &ClusterCertificates,
    budget: &mut KeyBudget,
    wanted: &DesiredCertificate,
    stored: Option<StoredLeaf>,
) -> Result<Option<(StoredLeaf, Timestamp)>, ReconcileError> {
    let now = context.now();
    let issuance = match plan_leaf(certs, wanted, stored.as_ref(), now) {
        LeafAction::Keep { until } => return Ok(stored.map(|stored| (stored, until))),
        LeafAction::Skip => return Ok(None),
        LeafAction::Issue(issuance) => issuance,
    };

    if !budget.allows() {
        let kept = if issuance.can_wait { stored } else { None };
        if kept.is_none() {
            budget.missing += 1;
        }
        return Ok(kept.map(|stored| (stored, now)));
    }

    let what = wanted.secret.clone();
    let reason = issuance.reason;
    tracing::info!(secret = %what, %reason, "issuing a certificate");
    let issued = off_thread(&what, move || issue(&issuance.ca, &issuance.request, now)).await?;
    let leaf = issued_leaf(certs, wanted, issued, stored.as_ref(), reason);
    let leaf = leaf.map_err(|source| ReconcileError::Certificate { what, source })?;
    Ok(Some((leaf, now)))
}

/// Returns the existing certificates, from `known` or read live, by name of their Secret.
async fn stored_leaves(
    context: &Context,
    cluster: &Cluster,
    wanted: &[DesiredCertificate],
    known: Option<&ClusterCertificates>,
) -> Result<BTreeMap<String, StoredLeaf>, ReconcileError> {
    let find = async |wanted: &DesiredCertificate| {
        let leaf = known.and_then(|certs| certs.leaves.get(&wanted.secret)).cloned();
        let leaf = match leaf {
            Some(leaf) => Some(leaf),
            None => read_leaf(context, cluster, wanted).await?,
        };
        Ok(leaf.map(|leaf| (wanted.secret.clone(), leaf)))
    };

    let leaves = apply::run_concurrently(wanted.iter().map(find).collect()).await?;
    Ok(leaves.into_iter().flatten().collect())
}

async fn report_unreadable_formers(context: &Context, cluster: &Cluster, stored: &BTreeMap<String, StoredLeaf>) {
    let resource = ObjectReference {
        api_version: Some(ProductionKafka::api_version(&()).into_owned()),
        kind: Some(ProductionKafka::kind(&()).into_owned()),
        namespace: Some(cluster.names.namespace.clone()),
        name: Some(cluster.names.cluster.clone()),
        uid: Some(cluster.uid.clone()),
        ..ObjectReference::default()
    };

    for (secret, leaf) in stored {
        if let Err(error) = node_certificates::read(leaf.data.0.get(FORMER)) {
            let note = format!(
                "can't read {FORMER} in Secret {secret} ({error}): its node is restarted if it runs with a former \
                 certificate, and the next renewal writes the key again"
            );
            publish_warning(context, &resource, "FormerCertificatesUnreadable", &note).await;
        }
    }
}

async fn read_leaf(
    context: &Context,
    cluster: &Cluster,
    wanted: &DesiredCertificate,
) -> Result<Option<StoredLeaf>, ReconcileError> {
    let data = secrets::read(context, &cluster.names.namespace, &wanted.secret).await?;
    Ok(data.map(|data| parse_leaf(wanted.layout, data)))
}

/// Writes the CAs before anything that they have signed. Otherwise a crash in between could leave certificates of a CA
/// that isn't stored.
async fn write_secrets_cas_first(
    context: &Context,
    view: KubernetesView<'_>,
    certs: &ClusterCertificates,
    all: &[HashedObject],
) -> Result<(), ReconcileError> {
    let names = &view.cluster.names;
    let own = [names.cluster_ca(), names.clients_ca()];
    // The first certificates of a new cluster are written in one round trip. They are issued again after a crash.
    let must_be_first = view.state.bootstrapped || certs.is_changing();
    let is_ca = |desired: &&HashedObject| must_be_first && own.contains(&desired.name);
    let (first, rest): (Vec<&HashedObject>, Vec<&HashedObject>) = all.iter().partition(is_ca);

    for stage in [first, rest] {
        let work: Vec<_> = stage
            .into_iter()
            .map(|secret| secrets::keep(context, names, secret))
            .collect();
        apply::run_concurrently(work).await?;
    }
    Ok(())
}
