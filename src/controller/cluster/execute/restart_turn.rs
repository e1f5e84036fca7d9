//! Restarts one node: applies the new pod template to its StatefulSet and removes its pod. The intent must be in the
//! status already.
//!
//! A node that has to wait must keep its current template, because its pod may crash in the meantime. So this first
//! checks with a dry run whether Kubernetes would evict the pod. If the operator stops between the two writes, the next
//! reconciliation finds the node in `status.rollout.current` and continues.

use crate::controller::cluster::pod_templates::Change;
use crate::controller::context::Context;
use crate::controller::error::ReconcileError;
use crate::k8s::apply::HashedObject;
use crate::k8s::eviction;
use crate::k8s::eviction::{How, Removal};

pub struct Turn<'a> {
    pub context: &'a Context,
    pub namespace: &'a str,
    /// The desired StatefulSet; `None` if the pod is recreated from the existing template.
    pub set: Option<&'a HashedObject>,
    pub pod: &'a str,
    pub uid: &'a str,
    pub evict: bool,
}

impl Turn<'_> {
    /// Returns the reason if Kubernetes refuses to remove the pod now.
    pub async fn take(&self) -> Result<Option<String>, ReconcileError> {
        let change = match self.set {
            Some(set) => Change::of(self.context, self.namespace, set).await?,
            None => None,
        };
        let how = if self.evict { How::Evict } else { How::Delete };
        let Some(change) = change else {
            return Ok(self.remove(how).await?.refusal());
        };
        if self.evict {
            // A webhook may not support dry runs. In that case only the eviction itself shows the answer.
            match self.remove(How::DryRun).await {
                Ok(Removal::Done) | Err(ReconcileError::Kubernetes { .. }) => {}
                Ok(other) => return Ok(other.refusal()),
                Err(error) => return Err(error),
            }
        }
        change.make().await?;
        let refusal = self.remove(how).await?.refusal();
        if refusal.is_some() {
            change.take_back().await?;
        }
        Ok(refusal)
    }

    async fn remove(&self, how: How) -> Result<Removal, ReconcileError> {
        eviction::evict_or_delete(self.context, self.namespace, self.pod, self.uid, how).await
    }
}
