//! The fields of PVCs, PersistentVolumes and StorageClasses that the provisioner reads.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::Deserialize;

#[derive(Debug, Deserialize)]
#[serde(tag = "kind")]
pub enum Object {
    PersistentVolumeClaim(Claim),
    PersistentVolume(Volume),
    StorageClass(Class),
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Metadata {
    pub name: String,
    pub namespace: Option<String>,
    pub uid: Option<String>,
    deletion_timestamp: Option<String>,
    #[serde(default)]
    annotations: BTreeMap<String, String>,
}

impl Metadata {
    pub fn annotation(&self, key: &str) -> Option<&str> {
        self.annotations.get(key).map(String::as_str)
    }

    pub fn is_being_deleted(&self) -> bool {
        self.deletion_timestamp.is_some()
    }
}

#[derive(Debug, Deserialize)]
pub struct Claim {
    pub metadata: Metadata,
    pub spec: ClaimSpec,
    #[serde(default)]
    pub status: Status,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ClaimSpec {
    pub volume_name: Option<String>,
    pub storage_class_name: Option<String>,
    pub access_modes: Option<Vec<String>>,
    pub volume_mode: Option<String>,
    pub resources: Resources,
}

#[derive(Debug, Deserialize)]
pub struct Resources {
    pub requests: Quantities,
}

#[derive(Debug, Default, Deserialize)]
pub struct Quantities {
    pub storage: Option<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct Status {
    pub phase: String,
    /// Only a bound PVC has it.
    pub capacity: Quantities,
}

#[derive(Debug, Deserialize)]
pub struct Volume {
    pub metadata: Metadata,
    pub spec: VolumeSpec,
    #[serde(default)]
    pub status: Status,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct VolumeSpec {
    pub persistent_volume_reclaim_policy: Option<String>,
    pub local: Option<Local>,
}

#[derive(Debug, Deserialize)]
pub struct Local {
    pub path: PathBuf,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Class {
    pub metadata: Metadata,
    pub reclaim_policy: Option<String>,
    #[serde(default)]
    parameters: BTreeMap<String, String>,
}

impl Class {
    pub fn has_parameter(&self, key: &str, wanted: &str) -> bool {
        self.parameters.get(key).is_some_and(|value| value == wanted)
    }
}
