//! Adds the annotations that keep Argo CD from deleting them to PVCs that no node uses and that the operator therefore
//! doesn't apply. All other objects without an owner are rendered with these annotations.

use crate::controller::context::Context;
use crate::k8s::apply::{self, HashedObject};
use crate::model::names::ClusterKey;
use crate::render::ObjectKind;
use crate::render::labels::kept_by_argo_cd;
use std::collections::BTreeSet;

/// Sends no request if all PVCs have the annotations. What Kubernetes rejects is tried again in the next reconciliation.
pub async fn keep_claims(context: &Context, key: &ClusterKey, applied: &[&HashedObject]) {
    let claims = applied
        .iter()
        .filter(|child| child.kind == ObjectKind::PersistentVolumeClaim);
    let applied: BTreeSet<&str> = claims.map(|child| child.name.as_str()).collect();
    for (claim, meta) in context.objects.children_of(key) {
        let is_unused = claim.kind == ObjectKind::PersistentVolumeClaim && !applied.contains(claim.name.as_str());
        if !is_unused || meta.leaving || meta.owner_uid.is_some() || meta.is_kept_by_argo_cd() {
            continue;
        }
        if let Err(error) = apply::annotate(context, &claim, &meta.uid, &kept_by_argo_cd()).await {
            tracing::warn!(claim = %claim.name, error = %error.chain(), "can't annotate a PersistentVolumeClaim");
        }
    }
}
