//! Decides which volumes to create, expand and delete, by the annotations that Kubernetes sets for external
//! provisioners.

use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use super::objects::{Claim, Class, Object, Volume};

const PROVISIONER: &str = "productionkafka.dev/directory";
const PROVISIONED_BY: &str = "pv.kubernetes.io/provisioned-by";
const REQUESTED_PROVISIONER: &str = "volume.kubernetes.io/storage-provisioner";
const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";
const BOUNDED: &str = "productionkafka.dev/bounded";
/// A test sets this annotation on a PVC whose volume must not grow.
const REFUSE_EXPANSION: &str = "productionkafka.dev/refuse-expansion";

#[derive(Debug, PartialEq)]
pub enum Action<'a> {
    Create {
        directory: Directory<'a>,
        volume: Value,
    },
    Expand {
        directory: Directory<'a>,
        volume: &'a str,
        namespace: &'a str,
        claim: &'a str,
    },
    Delete {
        path: PathBuf,
        volume: &'a str,
    },
}

#[derive(Debug, PartialEq)]
pub struct Directory<'a> {
    pub path: PathBuf,
    /// A Kubernetes quantity.
    pub size: &'a str,
    pub backing: Backing,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Backing {
    /// The file system that all such volumes share.
    Shared,
    Tmpfs,
    Ext4,
}

impl Backing {
    fn of(class: &Class) -> Self {
        if class.has_parameter("bounded", "true") {
            Self::Tmpfs
        } else if class.has_parameter("fileSystem", "ext4") {
            Self::Ext4
        } else {
            Self::Shared
        }
    }
}

/// `objects` are all PVCs, PersistentVolumes and StorageClasses. `folder` contains the directories.
pub fn actions<'a>(objects: &'a [Object], folder: &Path) -> Vec<Action<'a>> {
    objects
        .iter()
        .filter_map(|object| match object {
            Object::PersistentVolume(volume) if !volume.metadata.is_being_deleted() => deletion(volume, folder),
            Object::PersistentVolumeClaim(claim) if !claim.metadata.is_being_deleted() => match &claim.spec.volume_name
            {
                Some(name) => expansion(claim, find_volume(objects, name)?, folder),
                None => creation(claim, objects, folder),
            },
            _ => None,
        })
        .collect()
}

fn creation<'a>(claim: &'a Claim, objects: &[Object], folder: &Path) -> Option<Action<'a>> {
    let uid = claim.metadata.uid.as_deref()?;
    let name = format!("pvc-{uid}");
    if claim.metadata.annotation(REQUESTED_PROVISIONER)? != PROVISIONER || find_volume(objects, &name).is_some() {
        return None;
    }

    let node = claim.metadata.annotation(SELECTED_NODE)?;
    let class_name = claim.spec.storage_class_name.as_deref()?;
    let class = find_class(objects, class_name)?;
    let directory = Directory {
        path: folder.join(&name),
        size: claim.spec.resources.requests.storage.as_deref()?,
        backing: Backing::of(class),
    };

    let is_bounded = directory.backing == Backing::Tmpfs;
    let on_node = if class.has_parameter("movable", "true") {
        json!({"key": "kubernetes.io/hostname", "operator": "Exists"})
    } else {
        json!({"key": "kubernetes.io/hostname", "operator": "In", "values": [node]})
    };
    let volume = json!({
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {
            "name": name,
            "annotations": {PROVISIONED_BY: PROVISIONER, BOUNDED: is_bounded.to_string()},
        },
        "spec": {
            "storageClassName": class_name,
            "persistentVolumeReclaimPolicy": class.reclaim_policy,
            "accessModes": claim.spec.access_modes,
            "volumeMode": claim.spec.volume_mode,
            "capacity": {"storage": directory.size},
            // The kubelet applies fsGroup to `local` volumes, but not to `hostPath`.
            "local": {"path": directory.path},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}},
            "claimRef": {
                "apiVersion": "v1",
                "kind": "PersistentVolumeClaim",
                "namespace": claim.metadata.namespace,
                "name": claim.metadata.name,
                "uid": uid,
            },
        },
    });
    Some(Action::Create { directory, volume })
}

fn expansion<'a>(claim: &'a Claim, volume: &'a Volume, folder: &Path) -> Option<Action<'a>> {
    let requested = claim.spec.resources.requests.storage.as_deref()?;
    let capacity = claim.status.capacity.storage.as_deref()?;
    if bytes(requested)? <= bytes(capacity)? || claim.metadata.annotation(REFUSE_EXPANSION).is_some() {
        return None;
    }

    // The StorageClass with ext4 allows no expansion.
    let is_bounded = volume.metadata.annotation(BOUNDED) == Some("true");
    Some(Action::Expand {
        directory: Directory {
            path: provisioned_path(volume, folder)?,
            size: requested,
            backing: if is_bounded { Backing::Tmpfs } else { Backing::Shared },
        },
        volume: &volume.metadata.name,
        namespace: claim.metadata.namespace.as_deref()?,
        claim: &claim.metadata.name,
    })
}

fn deletion<'a>(volume: &'a Volume, folder: &Path) -> Option<Action<'a>> {
    let is_released = volume.status.phase == "Released";
    if !is_released || volume.spec.persistent_volume_reclaim_policy.as_deref()? != "Delete" {
        return None;
    }

    Some(Action::Delete {
        path: provisioned_path(volume, folder)?,
        volume: &volume.metadata.name,
    })
}

/// The directory of a volume that this provisioner created. It runs as root, so it touches nothing outside of `folder`.
fn provisioned_path(volume: &Volume, folder: &Path) -> Option<PathBuf> {
    let path = volume.spec.local.as_ref()?.path.as_path();
    let is_ours = volume.metadata.annotation(PROVISIONED_BY)? == PROVISIONER && path == folder.join(path.file_name()?);
    is_ours.then(|| path.to_owned())
}

/// The bytes of a quantity as the API server returns it: a whole number and a suffix.
pub fn bytes(quantity: &str) -> Option<u64> {
    let digits = quantity.trim_end_matches(char::is_alphabetic);
    let number: u64 = digits.parse().ok()?;
    let unit = match quantity.strip_prefix(digits)? {
        // 1.1Gi is stored in thousandths of a byte.
        "m" => return Some(number.div_ceil(1000)),
        "" => 1,
        "k" => 1_000,
        "M" => 1_000_000,
        "G" => 1_000_000_000,
        "T" => 1_000_000_000_000,
        "Ki" => 1 << 10,
        "Mi" => 1 << 20,
        "Gi" => 1 << 30,
        "Ti" => 1 << 40,
        _ => return None,
    };
    number.checked_mul(unit)
}

fn find_volume<'a>(objects: &'a [Object], name: &str) -> Option<&'a Volume> {
    objects.iter().find_map(|object| match object {
        Object::PersistentVolume(volume) if volume.metadata.name == name => Some(volume),
        _ => None,
    })
}

fn find_class<'a>(objects: &'a [Object], name: &str) -> Option<&'a Class> {
    objects.iter().find_map(|object| match object {
        Object::StorageClass(class) if class.metadata.name == name => Some(class),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(object: Value) -> Object {
        serde_json::from_value(object).unwrap()
    }

    fn volume(phase: &str, policy: &str, path: &str) -> Value {
        json!({
            "kind": "PersistentVolume",
            "metadata": {"name": "pvc-1", "annotations": {PROVISIONED_BY: PROVISIONER}},
            "spec": {"persistentVolumeReclaimPolicy": policy, "local": {"path": path}},
            "status": {"phase": phase},
        })
    }

    #[test]
    fn only_released_volumes_with_the_policy_delete_in_the_folder_are_deleted() {
        for (phase, policy, path, deletions) in [
            ("Released", "Delete", "/volumes/pvc-1", 1),
            ("Bound", "Delete", "/volumes/pvc-1", 0),
            ("Released", "Retain", "/volumes/pvc-1", 0),
            ("Released", "Delete", "/home/pvc-1", 0),
            ("Released", "Delete", "/volumes/..", 0),
        ] {
            let objects = [volume(phase, policy, path)].map(parse);
            assert_eq!(actions(&objects, Path::new("/volumes")).len(), deletions, "{objects:?}");
        }
    }

    #[test]
    fn a_volume_grows_only_if_the_request_is_larger() {
        for (requested, expansions) in [("1Gi", 0), ("1G", 0), ("1025Mi", 1), ("1181116006400m", 1)] {
            let claim = json!({
                "kind": "PersistentVolumeClaim",
                "metadata": {"name": "data", "namespace": "kafka"},
                "spec": {"volumeName": "pvc-1", "resources": {"requests": {"storage": requested}}},
                "status": {"capacity": {"storage": "1Gi"}},
            });
            let objects = [claim, volume("Bound", "Delete", "/volumes/pvc-1")].map(parse);
            assert_eq!(
                actions(&objects, Path::new("/volumes")).len(),
                expansions,
                "{requested}"
            );
        }
    }
}
