//! After any deletions without the annotation `allow-deletion`, the manifests start the cluster again with all records.

use super::Violation;
use crate::tests::judge::specs::condition;
use crate::tests::simulation::{CLUSTER, Simulation};
use serde_json::Value;
use std::collections::BTreeSet;

/// What a cluster's records are in.
pub struct Holdings {
    cluster_id: Value,
    /// Uids of the PVCs that pods use.
    volumes: BTreeSet<String>,
}

impl Holdings {
    pub fn of(simulation: &Simulation) -> Self {
        let mut cluster = simulation.get(CLUSTER.0, CLUSTER.1).unwrap_or_default();
        let pods = simulation.api.state().list("pods");

        let mounted = pods
            .iter()
            .flat_map(|(_, pod)| pod["spec"]["volumes"].as_array().unwrap());
        let claims = mounted.filter_map(|volume| {
            simulation.get(
                "persistentvolumeclaims",
                volume["persistentVolumeClaim"]["claimName"].as_str()?,
            )
        });
        Self {
            cluster_id: cluster["status"]["clusterId"].take(),
            volumes: claims.map(|claim| claim["metadata"]["uid"].to_string()).collect(),
        }
    }

    /// `self` is from before the deletions.
    pub fn check(&self, simulation: &Simulation) -> Result<(), Violation> {
        let cluster = simulation.get(CLUSTER.0, CLUSTER.1).unwrap();
        let ready = condition(&cluster, "Ready");
        if ready["status"] != "True" {
            return Err(Violation::new(
                format!("Survives: the cluster doesn't start ({})", ready["reason"]),
                ready["message"].to_string(),
            ));
        }

        let now = Self::of(simulation);
        if now.cluster_id != self.cluster_id || now.volumes != self.volumes {
            return Err(Violation::new(
                "Survives: the cluster has started without its records",
                format!("its volumes were {:?}, and are {:?}", self.volumes, now.volumes),
            ));
        }
        Ok(())
    }
}
