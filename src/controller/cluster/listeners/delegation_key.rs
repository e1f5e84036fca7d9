//! The key that signs and verifies delegation tokens (KIP-48). It's created once, and all nodes have the same one. It's
//! stored in a Secret as a line of Kafka's configuration, which a node adds to its other configuration when it starts.

use crate::controller::cluster::pod_templates;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::secrets::{self, SecretData};
use crate::model::Cluster;
use crate::model::names::cluster_key;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::render::{self, DELEGATION_FILE};
use std::collections::BTreeMap;

const KEY: &str = "delegation.token.secret.key";

/// What is remembered between reconciliations.
#[derive(Clone, Debug, Default)]
pub struct DelegationKeyCache {
    kept: Option<SecretData>,
    is_empty: bool,
}

/// Creates or updates the Secret with the key if tokens are enabled. Returns a hash of the key, from which the key can't be
/// derived.
pub async fn ensure(
    context: &Context,
    cluster: &Cluster,
    pods: &[KafkaPod],
    known: &mut DelegationKeyCache,
) -> Result<Option<String>, ReconcileError> {
    if cluster.security.delegation_tokens.is_none() {
        known.kept = None;
        let children = context.objects.children_of(&cluster_key(&cluster.names));
        if pods.iter().all(|pod| pod.delegation_key.is_none()) && pod_templates::all_have_pods(&children, pods) {
            let empty = render::delegation_secret(cluster, &BTreeMap::new()).into();
            secrets::retire(context, &cluster.names, &empty, &mut known.is_empty).await?;
        }
        return Ok(None);
    }
    known.is_empty = false;
    let data = match known.kept.take() {
        Some(data) => data,
        None => stored(context, cluster).await?,
    };
    let desired = render::delegation_secret(cluster, &data.0).into();
    let mark = data.0.values().map(|text| render::hash_of(text.as_bytes())).next();
    known.kept = Some(data);
    secrets::keep(context, &cluster.names, &desired).await?;
    Ok(mark)
}

/// Returns the stored key, or a new one, which makes all existing tokens invalid.
async fn stored(context: &Context, cluster: &Cluster) -> Result<SecretData, ReconcileError> {
    let name = cluster.names.delegation_key();
    let found = secrets::read(context, &cluster.names.namespace, &name).await?;
    let found = found.and_then(|SecretData(mut data)| data.remove(DELEGATION_FILE));
    let line = match found.filter(|line| line.starts_with(KEY)) {
        Some(line) => line,
        None => format!("{KEY}={}\n", context.random_text()?),
    };
    Ok(SecretData(BTreeMap::from([(DELEGATION_FILE.to_owned(), line)])))
}
