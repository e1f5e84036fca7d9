//! Reads how far volumes have grown, and whether they have their VolumeAttributesClass.
//!
//! Some file systems can only grow while no pod uses them. Kubernetes then sets a condition on the PVC and waits for the
//! next pod of the node. With other storage drivers the condition is only there for a moment.

use super::volume_claims::{capacity, request};
use crate::controller::cluster::snapshot::objects::{list_of, of_cluster};
use crate::controller::context::Context;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt;
use productionkafka_decisions::model::names::cluster_key;
use productionkafka_decisions::model::text::first_chars;
use productionkafka_decisions::model::{ClusterNames, quantities};
use productionkafka_decisions::planner::cluster::snapshot::ClaimSize;
use productionkafka_decisions::render::ObjectKind;
use std::collections::BTreeMap;

/// Condition of a PVC whose volume has grown and whose file system hasn't yet.
const RESIZE_PENDING: &str = "FileSystemResizePending";
/// Condition of a PVC whose request the storage driver has got.
const RESIZING: &str = "Resizing";
/// Conditions with the error of a storage driver.
const RESIZE_ERRORS: [&str; 2] = ["ControllerResizeError", "NodeResizeError"];
const MODIFY_ERROR: &str = "ModifyVolumeError";
const MAX_ERROR_CHARS: usize = 400;

/// The sizes of a cluster's PVCs.
#[derive(Clone, Debug, Default)]
pub struct Resizes {
    /// resourceVersion of each of the cluster's PVCs when they were last read, by name.
    read: BTreeMap<String, String>,
    /// Since when the file system waits to grow, by name of the PVC.
    pub waiting: BTreeMap<String, Timestamp>,
    pub sizes: BTreeMap<String, ClaimSize>,
    /// Why a PVC doesn't get its VolumeAttributesClass.
    pub refused_class: Option<String>,
}

impl Resizes {
    /// Reads the PVCs again if one of them has changed. If that fails, the last result stays and the next call tries
    /// again.
    pub async fn observe(&mut self, context: &Context, names: &ClusterNames) {
        let children = context.objects.children_of(&cluster_key(names)).into_iter();
        let claims = children.filter(|(key, _)| key.kind == ObjectKind::PersistentVolumeClaim);
        let versions: BTreeMap<String, String> = claims.map(|(key, meta)| (key.name, meta.resource_version)).collect();
        if versions == self.read {
            return;
        }

        if let Ok(claims) = list_of(context, &names.namespace, &of_cluster(&names.cluster)).await {
            let waits = |claim: &PersistentVolumeClaim| Some((claim.name_any(), true_since(claim, RESIZE_PENDING)?));
            self.waiting = claims.iter().filter_map(waits).collect();
            let sized = |claim: &PersistentVolumeClaim| {
                let name = claim.name_any();
                let size = size(claim, self.sizes.get(&name), context.now())?;
                Some((name, size))
            };
            self.sizes = claims.iter().filter_map(sized).collect();
            self.refused_class = claims.iter().find_map(refused_class);
            self.read = versions;
        }
    }
}

fn refused_class(claim: &PersistentVolumeClaim) -> Option<String> {
    let status = claim.status.as_ref()?;
    let change = status.modify_volume_status.as_ref()?;
    let class = claim.spec.as_ref()?.volume_attributes_class_name.as_ref();
    // The status of a request that was taken back may stay.
    let class = class.filter(|class| Some(*class) == change.target_volume_attributes_class_name.as_ref())?;

    let mut conditions = status.conditions.iter().flatten();
    let failed = conditions.find(|condition| condition.type_ == MODIFY_ERROR && condition.status == "True");
    let cause = match (
        failed.and_then(|failed| failed.message.as_deref()),
        change.status.as_str(),
    ) {
        (Some(message), _) => message,
        (None, "Infeasible") => "the storage driver rejects its parameters",
        (None, "Pending") => "the class doesn't exist",
        (None, _) => return None,
    };
    Some(format!(
        "PVC {} doesn't get VolumeAttributesClass {class}; correct the class or volumeAttributesClassName: {}",
        claim.name_any(),
        first_chars(cause, MAX_ERROR_CHARS)
    ))
}

fn true_since(claim: &PersistentVolumeClaim, kind: &str) -> Option<Timestamp> {
    let conditions = claim.status.as_ref()?.conditions.as_ref()?;
    let pending = conditions.iter().find(|condition| condition.type_ == kind)?;
    (pending.status == "True").then_some(pending.last_transition_time.as_ref()?.0)
}

fn size(claim: &PersistentVolumeClaim, before: Option<&ClaimSize>, now: Timestamp) -> Option<ClaimSize> {
    let mut conditions = claim.status.as_ref()?.conditions.iter().flatten();
    let failed = conditions.find(|condition| condition.status == "True" && RESIZE_ERRORS.contains(&&*condition.type_));

    let requested = quantities::parse_bytes(&request(claim)?)?;
    let capacity = capacity(claim)?;

    // A file system that waits for the next pod gets a restart instead.
    let is_unfulfilled = quantities::parse_bytes(&capacity)? < requested && true_since(claim, RESIZE_PENDING).is_none();
    let first_seen = before.filter(|before| before.requested == requested);
    let first_seen = first_seen.and_then(|before| before.unfulfilled_since).unwrap_or(now);

    Some(ClaimSize {
        requested,
        capacity,
        unfulfilled_since: is_unfulfilled.then(|| true_since(claim, RESIZING).unwrap_or(now).min(first_seen)),
        error: failed.map(|failed| first_chars(failed.message.as_ref().unwrap_or(&failed.type_), MAX_ERROR_CHARS)),
    })
}
