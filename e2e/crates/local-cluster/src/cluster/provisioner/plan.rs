//! Decides which volumes to create, expand and delete, by the annotations that Kubernetes sets for external
//! provisioners.

use std::path::{Path, PathBuf};

use serde_json::{Value, json};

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
    pub is_bounded: bool,
}

/// `objects` are all PVCs, PersistentVolumes and StorageClasses. `folder` contains the directories.
pub fn actions<'a>(objects: &'a [Value], folder: &Path) -> Vec<Action<'a>> {
    objects
        .iter()
        .filter(|object| object.pointer("/metadata/deletionTimestamp").is_none())
        .filter_map(|object| match text(object, "/kind")? {
            "PersistentVolume" => deletion(object, folder),
            "PersistentVolumeClaim" => match text(object, "/spec/volumeName") {
                Some(volume) => expansion(object, find(objects, "PersistentVolume", volume)?, folder),
                None => creation(object, objects, folder),
            },
            _ => None,
        })
        .collect()
}

fn creation<'a>(claim: &'a Value, objects: &[Value], folder: &Path) -> Option<Action<'a>> {
    let uid = text(claim, "/metadata/uid")?;
    let name = format!("pvc-{uid}");
    if annotation(claim, REQUESTED_PROVISIONER)? != PROVISIONER || find(objects, "PersistentVolume", &name).is_some() {
        return None;
    }

    let node = annotation(claim, SELECTED_NODE)?;
    let class_name = text(claim, "/spec/storageClassName")?;
    let class = find(objects, "StorageClass", class_name)?;
    let directory = Directory {
        path: folder.join(&name),
        size: text(claim, "/spec/resources/requests/storage")?,
        is_bounded: text(class, "/parameters/bounded") == Some("true"),
    };

    let on_node = json!({"key": "kubernetes.io/hostname", "operator": "In", "values": [node]});
    let volume = json!({
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {
            "name": name,
            "annotations": {PROVISIONED_BY: PROVISIONER, BOUNDED: directory.is_bounded.to_string()},
        },
        "spec": {
            "storageClassName": class_name,
            "persistentVolumeReclaimPolicy": class.get("reclaimPolicy"),
            "accessModes": claim.pointer("/spec/accessModes"),
            "volumeMode": claim.pointer("/spec/volumeMode"),
            "capacity": {"storage": directory.size},
            // The kubelet applies fsGroup to `local` volumes, but not to `hostPath`.
            "local": {"path": directory.path},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}},
            "claimRef": {
                "apiVersion": "v1",
                "kind": "PersistentVolumeClaim",
                "namespace": claim.pointer("/metadata/namespace"),
                "name": claim.pointer("/metadata/name"),
                "uid": uid,
            },
        },
    });
    Some(Action::Create { directory, volume })
}

fn expansion<'a>(claim: &'a Value, volume: &'a Value, folder: &Path) -> Option<Action<'a>> {
    let requested = text(claim, "/spec/resources/requests/storage")?;
    let capacity = text(claim, "/status/capacity/storage")?;
    if bytes(requested)? <= bytes(capacity)? || annotation(claim, REFUSE_EXPANSION).is_some() {
        return None;
    }

    Some(Action::Expand {
        directory: Directory {
            path: provisioned_path(volume, folder)?,
            size: requested,
            is_bounded: annotation(volume, BOUNDED) == Some("true"),
        },
        volume: text(volume, "/metadata/name")?,
        namespace: text(claim, "/metadata/namespace")?,
        claim: text(claim, "/metadata/name")?,
    })
}

fn deletion<'a>(volume: &'a Value, folder: &Path) -> Option<Action<'a>> {
    let is_released = text(volume, "/status/phase")? == "Released";
    if !is_released || text(volume, "/spec/persistentVolumeReclaimPolicy")? != "Delete" {
        return None;
    }

    Some(Action::Delete {
        path: provisioned_path(volume, folder)?,
        volume: text(volume, "/metadata/name")?,
    })
}

/// The directory of a volume that this provisioner created. It runs as root, so it touches nothing outside of `folder`.
fn provisioned_path(volume: &Value, folder: &Path) -> Option<PathBuf> {
    let path = Path::new(text(volume, "/spec/local/path")?);
    let is_ours = annotation(volume, PROVISIONED_BY)? == PROVISIONER && path == folder.join(path.file_name()?);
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

fn find<'a>(objects: &'a [Value], kind: &str, name: &str) -> Option<&'a Value> {
    objects
        .iter()
        .find(|object| text(object, "/kind") == Some(kind) && text(object, "/metadata/name") == Some(name))
}

fn text<'a>(object: &'a Value, pointer: &str) -> Option<&'a str> {
    object.pointer(pointer)?.as_str()
}

fn annotation<'a>(object: &'a Value, key: &str) -> Option<&'a str> {
    object.pointer("/metadata/annotations")?.get(key)?.as_str()
}

#[cfg(test)]
mod tests {
    use super::*;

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
            let objects = [volume(phase, policy, path)];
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
            let objects = [claim, volume("Bound", "Delete", "/volumes/pvc-1")];
            assert_eq!(
                actions(&objects, Path::new("/volumes")).len(),
                expansions,
                "{requested}"
            );
        }
    }
}
