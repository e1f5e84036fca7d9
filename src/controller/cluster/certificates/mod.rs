//! The certificates of a cluster: the cluster CA, the clients CA, two certificates per broker (one for other nodes, one for
//! clients), one per other node, and those of the operator and of the ACL Job.
//!
//! A certificate is reissued when `pki::renewal` says so, and when the trusted CAs change. So a node that serves the new
//! certificate has also read the new CAs. If the signing CA is lost, certificates stay as they are. Keys are generated
//! outside of the async threads.

pub(crate) mod annotations;
pub(crate) mod bundle;
pub(crate) mod ca;
mod ca_rotation;
mod desired;
pub(crate) mod external_ca;
mod issued;
pub(crate) mod keys;
mod pace;
pub mod served;
mod stored;
mod user_certificates;

use crate::api::ProductionKafka;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::{self, HashedObject};
use crate::k8s::secrets;
use crate::model::Cluster;
use crate::planner::cluster::snapshot::ServedCertificates;
pub use annotations::RotationRequests;
pub use bundle::Subjects;
use bundle::{CertificateInputs, ClusterCertificates, secrets_of};
use desired::desired_certificates;
pub use desired::of_helper;
use issued::leaf;
use keys::StoredLeaf;
use pace::KeyBudget;
use std::sync::Arc;
use stored::stored_leaves;
pub use stored::{StoredCertificates, read};
pub use user_certificates::user_leaf;

/// What is remembered of a cluster's certificates.
#[derive(Clone, Default)]
pub struct CertificateCache {
    pub known: Option<Arc<ClusterCertificates>>,
    /// The last certificates whose Secrets were written successfully.
    pub written: Option<Arc<ClusterCertificates>>,
    /// Which certificates the brokers serve to clients.
    pub served: ServedCertificates,
    /// The last reconciliation has left some certificates to the next one.
    pub is_unfinished: bool,
}

/// Creates or updates the CAs, the certificates and their Secrets as the cluster needs them.
pub async fn ensure(
    context: &Context,
    resource: &ProductionKafka,
    subjects: Subjects<'_>,
    cache: &mut CertificateCache,
) -> Result<Arc<ClusterCertificates>, ReconcileError> {
    let Subjects {
        cluster,
        state,
        addresses,
    } = subjects;
    let known = cache.known.clone();
    let requests = RotationRequests::of(resource);
    let current = |known: &&Arc<ClusterCertificates>| known.is_current(context.now(), subjects, &requests);
    if let Some(known) = known.as_ref().filter(current) {
        write(context, cluster, known).await?;
        return Ok(Arc::clone(known));
    }
    let wanted = desired_certificates(cluster, state, addresses);
    let mut stored = stored_leaves(context, cluster, &wanted, known.as_deref()).await?;
    let authorities = known.as_deref().map(|known| (&known.cluster_ca, &known.clients_ca));
    let (cluster_ca, clients_ca) = ca::both(context, cluster, state, authorities, &stored).await?;
    let shown = ca_rotation::ServedEverywhere::of(context, cluster, state, known.as_deref(), &cache.served);
    let made_for = CertificateInputs::of(cluster, state, addresses.clone(), requests);
    let mut certs = ca_rotation::rotate(context, cluster_ca, clients_ca, made_for, shown).await?;
    let mut pace = KeyBudget::of(context);
    for wanted in wanted {
        let stored = stored.remove(&wanted.secret);
        let Some((leaf, until)) = leaf(context, &certs, &mut pace, &wanted, stored).await? else {
            continue;
        };
        certs.check_at(Some(until));
        certs.take(&wanted, leaf);
    }
    certs.missing = pace.missing;
    cache.is_unfinished = pace.is_unfinished;
    certs.secrets = secrets_of(cluster, state, &certs);
    let certs = Arc::new(certs);
    // Cached before it's written: if writing a Secret fails, it's written later with the same content.
    cache.known = Some(Arc::clone(&certs));
    write(context, cluster, &certs).await?;
    Ok(certs)
}

/// The certificate of the pods of a mirror, backup or restore: `known`, the stored one, or a new one. `None` if it can't be issued now.
pub async fn helper_leaf(
    context: &Context,
    cluster: &Cluster,
    certs: &ClusterCertificates,
    wanted: &desired::DesiredCertificate,
    known: Option<StoredLeaf>,
) -> Result<Option<StoredLeaf>, ReconcileError> {
    let stored = match known {
        Some(known) => Some(known),
        None => stored::read_leaf(context, cluster, wanted).await?,
    };
    let leaf = leaf(context, certs, &mut KeyBudget::of(context), wanted, stored).await?;
    Ok(leaf.map(|(leaf, _)| leaf))
}

/// Writes the CAs before anything that they have signed. Otherwise a crash in between could leave certificates of a CA that
/// isn't stored.
async fn write(context: &Context, cluster: &Cluster, certs: &ClusterCertificates) -> Result<(), ReconcileError> {
    let names = &cluster.names;
    let own = [names.cluster_ca(), names.clients_ca()];
    let is_authority = |desired: &&HashedObject| certs.is_changing() && own.contains(&desired.name);
    let (first, rest): (Vec<&HashedObject>, Vec<&HashedObject>) = certs.secrets.iter().partition(is_authority);
    for stage in [first, rest] {
        let work: Vec<_> = stage
            .into_iter()
            .map(|secret| secrets::keep(context, names, secret))
            .collect();
        apply::run_concurrently(work).await?;
    }
    Ok(())
}
