//! `spec.tieredStorage`.

use crate::{Archive, EgressRule, Plugin, Quantity, settings};
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Lets topics with `remote.storage.enable` keep older records in a bucket. It needs `monitoring.jmxExporter`. A change of the
/// plugin, its settings or its Secrets restarts the brokers one at a time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TieredStorage {
    pub plugin: StoragePlugin,
    /// The plugin's class that implements Kafka's `RemoteStorageManager`.
    #[schemars(length(min = 1, max = 256), regex(pattern = r"^[A-Za-z_][A-Za-z0-9_.$]*$"))]
    pub class_name: String,
    /// Settings of the plugin, without the prefix `rsm.config.`.
    #[serde(
        default,
        deserialize_with = "settings::deserialize",
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    #[schemars(extend("maxProperties" = 128, "additionalProperties" = settings::value_schema()))]
    pub config: BTreeMap<String, String>,
    /// Secrets in the same namespace that `config` may use: a value as `${secret:NAME:KEY}`, a file as
    /// `/etc/kafka/tiered-storage/secrets/NAME/KEY`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        inner(length(min = 1, max = 253), regex(pattern = r"^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$"))
    )]
    pub secrets: Vec<String>,
    /// Where the brokers may connect to: the bucket, and the server of the plugin's archives.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub egress: Vec<EgressRule>,
    /// ServiceAccount of the brokers, for a cloud's workload identity. The operator's chart must list it in
    /// `admissionPolicies.serviceAccounts`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub service_account_name: Option<String>,
    /// Gives each broker an `emptyDir` volume of this size at `/var/lib/kafka/plugin-cache`, for the plugin's cache.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cache_size: Option<Quantity>,
    /// Secret whose `ca.crt` has the private CA of the bucket. The brokers' JVM trusts it in addition to the CAs of its image.
    /// Kafka's listeners don't.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = r"^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$"))]
    pub ca_secret_name: Option<String>,
    /// JMX domain of the plugin's metrics, such as `aiven.kafka.server.tieredstorage`. The brokers export the MBeans of all
    /// domains that begin with it, except those of single partitions.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 128), regex(pattern = r"^[A-Za-z][-.A-Za-z0-9_]*$"))]
    pub metrics_domain: Option<String>,
    /// Keys of `config` that an edit may change although uploaded segments depend on them, such as the bucket's name. List
    /// one only after you have copied the objects, and remove it afterwards.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), inner(length(min = 1, max = 200)))]
    pub allowed_changes: Vec<String>,
}

impl TieredStorage {
    /// All Secrets that the brokers mount for the plugin.
    pub fn secret_names(&self) -> impl Iterator<Item = &String> {
        self.secrets.iter().chain(&self.ca_secret_name)
    }
}

/// The jars of the storage manager. They run in the brokers, with all their permissions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = ("has(self.image) != has(self.archives)", "a plugin needs either archives or image"),
    validation = ("has(self.image) == has(self.directory)", "directory is required with image, and not allowed without it")
)]
#[serde(rename_all = "camelCase")]
pub struct StoragePlugin {
    /// Files to download: `.tar.gz`, `.tar` and `.zip` are unpacked, `.jar` is kept as it is. Each broker keeps them on its
    /// first volume.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(min = 1, max = 100))]
    pub archives: Vec<Archive>,
    /// Image from which the plugin is copied, best by digest. It needs no shell.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub image: Option<String>,
    /// Directory of the image with the jars. From `/`, only the jars directly in it are copied.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 256))]
    pub directory: Option<String>,
}

impl From<&StoragePlugin> for Plugin {
    fn from(plugin: &StoragePlugin) -> Self {
        Self {
            name: "tiered-storage".to_owned(),
            archives: plugin.archives.clone(),
            image: plugin.image.clone(),
            directory: plugin.directory.clone(),
        }
    }
}
