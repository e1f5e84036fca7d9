//! How secure: certificates, authorisation, network policies, encryption at rest. There's no switch that turns
//! authorisation off, or TLS between nodes.

use crate::{AnonymousAccess, DurationText, Exception};
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Certificates, authorisation, network policies and encryption.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Security {
    #[serde(default)]
    pub tls: Tls,
    #[serde(default)]
    pub authorization: Authorization,
    /// NetworkPolicies of the cluster.
    #[serde(default)]
    pub network_policy: NetworkPolicySettings,
    /// Encryption of volumes.
    #[serde(default)]
    pub encryption_at_rest: EncryptionAtRest,
    /// User and group id of the processes and files. Default: 1000, as in Kafka's image. OpenShift needs one of the
    /// namespace's range.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1_000, max = 4_294_967_294_i64))]
    pub run_as_user: Option<i64>,
    /// Delegation tokens (KIP-48) for SCRAM listeners. Default: Kafka issues none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delegation_tokens: Option<DelegationTokens>,
    /// An exception: a client with the ACL Create creates a topic by using it (`auto.create.topics.enable`). A change restarts
    /// the brokers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub auto_create_topics: Option<Exception>,
}

/// How long delegation tokens are valid.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DelegationTokens {
    /// `delegation.token.expiry.time.ms`: how long a token is valid without being renewed.
    #[serde(default = "expiry")]
    pub expiry: DurationText,
    /// `delegation.token.max.lifetime.ms`: how long a token is valid at most.
    #[serde(default = "max_lifetime")]
    pub max_lifetime: DurationText,
}

fn expiry() -> DurationText {
    DurationText("24h".into())
}

fn max_lifetime() -> DurationText {
    DurationText("7d".into())
}

/// Certificates of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Tls {
    /// Algorithm of private keys.
    #[serde(default)]
    pub key_algorithm: KeyAlgorithm,
    /// CA for certificates of nodes and listeners. Default: the operator creates and renews one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster_authority: Option<GivenAuthority>,
    /// CA for certificates of users with type `Mtls`. Default: the operator creates and renews one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub clients_authority: Option<GivenAuthority>,
    /// Name of another Secret with the cluster CA as `ca.crt`, `ca.p12` and `ca.password`, for applications that mount the Secret of
    /// a former cluster. The operator writes it once no Secret of somebody else has the name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 200), regex(pattern = r"^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$"))]
    pub ca_secret_alias: Option<String>,
    /// How long certificates of users, and those that brokers show to clients, are valid.
    #[serde(default = "leaf_lifetime")]
    pub leaf_lifetime: DurationText,
    /// How long certificates between nodes are valid. Kafka reads them only when it starts. The operator renews them after half
    /// of this time, and a node uses the new one after its next restart.
    #[serde(default = "node_leaf_lifetime")]
    pub node_leaf_lifetime: DurationText,
    /// How long the CAs of the operator are valid.
    #[serde(default = "ca_lifetime")]
    pub ca_lifetime: DurationText,
    /// How long both CAs are trusted while the operator replaces one. Clients must read the new CA in this time.
    #[serde(default = "trust_overlap")]
    pub trust_overlap: DurationText,
    /// The operator renews a certificate when it expires in less than this time.
    #[serde(default = "renew_before")]
    pub renew_before: DurationText,
    /// Oldest version of TLS that brokers accept.
    #[serde(default)]
    pub minimum_version: TlsVersion,
}

impl Tls {
    /// Whether this Secret has the key of an external CA.
    pub fn has_ca_in(&self, secret: &str) -> bool {
        self.cluster_authority
            .iter()
            .chain(&self.clients_authority)
            .any(|ca| ca.secret_name == secret)
    }
}

impl Default for Tls {
    fn default() -> Self {
        Self {
            key_algorithm: KeyAlgorithm::default(),
            cluster_authority: None,
            clients_authority: None,
            ca_secret_alias: None,
            leaf_lifetime: leaf_lifetime(),
            node_leaf_lifetime: node_leaf_lifetime(),
            ca_lifetime: ca_lifetime(),
            trust_overlap: trust_overlap(),
            renew_before: renew_before(),
            minimum_version: TlsVersion::default(),
        }
    }
}

fn leaf_lifetime() -> DurationText {
    DurationText("90d".into())
}

fn node_leaf_lifetime() -> DurationText {
    DurationText("1y".into())
}

fn trust_overlap() -> DurationText {
    DurationText("7d".into())
}

fn ca_lifetime() -> DurationText {
    DurationText("5y".into())
}

fn renew_before() -> DurationText {
    DurationText("30d".into())
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum KeyAlgorithm {
    #[default]
    EcdsaP256,
    EcdsaP384,
    Rsa3072,
    Rsa4096,
}

/// A CA that you or another tool, such as cert-manager or Vault, creates and renews. The operator uses a renewed certificate of
/// the same key at once. Another key replaces the previous CA with `trustOverlap`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct GivenAuthority {
    /// Secret in the same namespace, as cert-manager writes it for a `Certificate` with `isCA`: `tls.crt`, `tls.key`, and
    /// `ca.crt` if another CA has signed it. The operator reads it every five minutes.
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: String,
    /// The operator renews its copy of the CA with the same name and key, because nothing else does. The CA must be self-signed,
    /// with only an organisation and a common name, as those of Strimzi are.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub renew: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub enum TlsVersion {
    #[serde(rename = "TLSv1.2")]
    V12,
    #[default]
    #[serde(rename = "TLSv1.3")]
    V13,
}

/// Authorisation is always on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
pub struct Authorization {
    /// More super users, as Kafka principals such as `User:alice`. Nodes and the operator always are.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), inner(length(min = 6, max = 256)))]
    #[x_kube(validation = crate::forbidden_settings::super_users())]
    pub super_users: Vec<String>,
    /// Removes the ACLs of principals without a `KafkaUser`, and the ACLs and quotas of a `KafkaUser` that it doesn't list. Check
    /// `status.otherAcls` of adopted users first. Off: they stay.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub prune: bool,
    /// What the authorizer logs. `All` includes allowed requests.
    #[serde(default)]
    pub audit: Audit,
    /// What clients of listeners with the authentication type `None` may do. Default: nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub anonymous: Option<AnonymousAccess>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Audit {
    #[default]
    Denied,
    All,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct NetworkPolicySettings {
    /// Creates NetworkPolicies that close every port that isn't needed.
    #[serde(default = "yes")]
    pub enabled: bool,
}

impl Default for NetworkPolicySettings {
    fn default() -> Self {
        Self { enabled: true }
    }
}

const fn yes() -> bool {
    true
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EncryptionAtRest {
    /// `Report` says in the condition `EncryptedAtRest` whether StorageClasses encrypt volumes. `Require` rejects a
    /// StorageClass that doesn't show it.
    #[serde(default)]
    pub requirement: EncryptionRequirement,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum EncryptionRequirement {
    #[default]
    Report,
    Require,
}
