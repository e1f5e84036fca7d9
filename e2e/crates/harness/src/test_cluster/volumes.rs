//! The PVCs of Kafka nodes, and their folders on this computer.

use super::TestCluster;
use crate::objects::{PersistentVolume, Pvc};
use anyhow::{Context as _, Result};

impl TestCluster<'_> {
    /// Name of the PVC with a pod's metadata log.
    pub fn metadata_claim(&self, pod: &str) -> Result<String> {
        let path = ".spec.volumes[?(@.name==\"data-0\")].persistentVolumeClaim.claimName";
        self.field(&format!("pod/{pod}"), path)
    }

    /// Deletes that PVC. It exists until the pod is deleted.
    pub fn lose_metadata_claim(&self, pod: &str) -> Result<()> {
        let claim = self.metadata_claim(pod)?;
        self.context.delete_claim(self.namespace, self.name, &claim)
    }

    /// Folder of a PVC's volume on this computer.
    pub fn claim_folder(&self, claim: &str) -> Result<String> {
        let claim: Pvc = self.context.get(self.namespace, &["pvc", claim])?;
        let volume: PersistentVolume = self.context.get_global(&["pv", claim.volume_name()?])?;

        let directory = volume.spec.local.or(volume.spec.host_path);
        Ok(directory.context("the volume is a folder")?.path)
    }
}
