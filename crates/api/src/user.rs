//! `KafkaUser`: credentials and ACLs of one application.

use super::immutable::OnceApplied;
use super::{Condition, DurationText, ExtraMetadata, FailedLogin, ThrottledUser};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An application's user: the operator makes its credentials and grants it what is listed, nothing else.
#[derive(Clone, Debug, PartialEq, Eq, CustomResource, Serialize, Deserialize, KubeSchema)]
#[kube(
    group = "productionkafka.dev",
    version = "v1alpha1",
    kind = "KafkaUser",
    plural = "kafkausers",
    shortname = "pku",
    category = "pkafka",
    namespaced,
    selectable = ".spec.cluster",
    status = "KafkaUserStatus",
    derive = "PartialEq",
    doc = "A user of a ProductionKafka cluster, with credentials, ACLs and quotas.",
    printcolumn(name = "Cluster", type_ = "string", json_path = ".spec.cluster"),
    printcolumn(name = "Authentication", type_ = "string", json_path = ".spec.authentication.type"),
    printcolumn(name = "Secret", type_ = "string", json_path = ".status.secret"),
    printcolumn(name = "Ready", type_ = "string", json_path = ".status.conditions[?(@.type=='Ready')].status"),
    printcolumn(name = "Status", type_ = "string", json_path = ".status.conditions[?(@.type=='Ready')].reason"),
    printcolumn(name = "Deadline", type_ = "string", json_path = ".status.rotation.until"),
    printcolumn(name = "Throttled", type_ = "string", json_path = ".status.throttled[0].quota", priority = 1),
    printcolumn(name = "Failing client", type_ = "string", json_path = ".status.failedLogins[0].client", priority = 1),
    printcolumn(name = "Age", type_ = "date", json_path = ".metadata.creationTimestamp"),
    validation = ("size(self.metadata.name) <= 60", "metadata.name can have at most 60 characters: it's the user's name in Kafka and part of its certificate"),
    validation = OnceApplied::User.keeps("cluster", "create a KafkaUser for the other cluster"),
    validation = OnceApplied::User.keeps("clusterNamespace", "delete the resource and create it again"),
    validation = OnceApplied::User.keeps("authentication.type", "create a KafkaUser with another name, move the application to its Secret, then delete this one"),
    validation = OnceApplied::User.keeps("authentication.principalName", "delete the KafkaUser and create it again"),
    validation = OnceApplied::User.keeps("authentication.serviceAccountName", "create another KafkaUser")
)]
/// A user of applications. The operator creates its credentials and grants what is listed here, nothing else.
#[x_kube(
    validation = ("!has(self.listener) || self.authentication.type != 'External'", "listener isn't possible with type: External: such a user has no Secret"),
    validation = ("!has(self.pkcs12) || !self.pkcs12 || self.authentication.type != 'External'", "pkcs12 isn't possible with type: External: such a user has no Secret"),
    validation = ("!has(self.secretAlias) || self.authentication.type != 'External'", "secretAlias isn't possible with type: External: such a user has no Secret"),
    validation = ("!has(self.secretAlias) || !self.secretAlias.endsWith('-kafka-credentials')", "secretAlias can't end with -kafka-credentials: such names belong to the Secrets of users"),
)]
#[serde(rename_all = "camelCase")]
pub struct KafkaUserSpec {
    /// Name of the ProductionKafka.
    #[schemars(length(min = 1, max = 30), regex(pattern = r"^[a-z]([-a-z0-9]*[a-z0-9])?$"))]
    pub cluster: String,
    /// Namespace of the ProductionKafka, whose `spec.teams` must list the namespace of this resource. Default: the same one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63), regex(pattern = r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"))]
    pub cluster_namespace: Option<String>,
    pub authentication: UserAuthentication,
    /// Name of the listener whose address the Secret has. Default: the first one with this authentication inside the Kubernetes
    /// cluster, unless the Secrets have an exposed one already. It doesn't restrict where the user may log in.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 15), regex(pattern = r"^[a-z][a-z0-9]*$"))]
    pub listener: Option<String>,
    /// ACLs of the user. Kafka denies everything else.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    pub acls: Vec<AclRule>,
    /// ACLs for typical applications. `status.acls` lists them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    pub roles: Vec<UserRole>,
    /// Quotas of the user. Default: `defaultUserQuotas` of the cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quotas: Option<Quotas>,
    /// More labels and annotations of the Secret with the credentials, for example for tools that copy it to other namespaces.
    #[serde(default, skip_serializing_if = "ExtraMetadata::is_empty")]
    pub secret: ExtraMetadata,
    /// Adds PKCS#12 stores to the Secret, for applications that can't read PEM: `ca.p12` with `ca.password`, and with `Mtls`
    /// also `user.p12` with `user.password`.
    #[serde(default, skip_serializing_if = "is_false")]
    pub pkcs12: bool,
    /// Name of a second Secret with the same content, for applications that mount the Secret of a former operator. It's created
    /// once no other Secret has this name. If you remove the field, the Secret stays as it is.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(
        length(min = 1, max = 200),
        regex(pattern = r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
    )]
    pub secret_alias: Option<String>,
}

/// Kubernetes begins the name of each ServiceAccount with this, followed by `<namespace>:<name>`.
pub const SERVICE_ACCOUNT_PREFIX: &str = "system:serviceaccount:";

impl KafkaUser {
    /// The user's name in Kafka, without `User:`. For a user with certificates, it's the name in the first one.
    pub fn name_in_kafka(&self) -> String {
        let authentication = &self.spec.authentication;
        let own = self.metadata.name.as_deref().unwrap_or_default();
        if authentication.kind != UserAuthenticationType::ServiceAccount {
            return authentication.principal_name.as_deref().unwrap_or(own).to_owned();
        }

        let namespace = self.metadata.namespace.as_deref().unwrap_or_default();
        let account = authentication.service_account_name.as_deref().unwrap_or(own);
        format!("{SERVICE_ACCOUNT_PREFIX}{namespace}:{account}")
    }
}

/// How the user authenticates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = ("!has(self.bothMechanisms) || !self.bothMechanisms || self.type == 'ScramSha512'", "bothMechanisms needs type: ScramSha512"),
    validation = ("!has(self.passwordFrom) || self.type == 'ScramSha512'", "passwordFrom needs type: ScramSha512"),
    validation = ("!has(self.principalName) || self.type != 'Mtls'", "principalName isn't possible with type: Mtls: the certificate has the name of the KafkaUser"),
    validation = ("!has(self.rotation) || self.type != 'External'", "rotation isn't possible with type: External: the credentials aren't the operator's"),
    validation = ("!has(self.serviceAccountName) || self.type == 'ServiceAccount'", "serviceAccountName needs type: ServiceAccount"),
    validation = ("self.type != 'ServiceAccount' || !has(self.principalName) && !has(self.rotation)", "principalName and rotation aren't possible with type: ServiceAccount: Kubernetes names the user and renews its token")
)]
#[serde(rename_all = "camelCase")]
pub struct UserAuthentication {
    /// Type of the credentials.
    #[serde(rename = "type")]
    pub kind: UserAuthenticationType,
    /// A password of your own. Its Secret needs the annotation `productionkafka.dev/password-of: <metadata.name>`. Default:
    /// the operator generates one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password_from: Option<PasswordFrom>,
    /// Name of the user in Kafka. Default: `metadata.name`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 256), regex(pattern = r#"^[^\s:;"\\*][^;"\\\n\r*]*$"#))]
    pub principal_name: Option<String>,
    /// The ServiceAccount in the namespace of this resource. Default: `metadata.name`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 150), regex(pattern = r"^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$"))]
    pub service_account_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rotation: Option<Rotation>,
    /// The password also works with SCRAM-SHA-256, for applications that have that mechanism in their own settings. During a
    /// rotation, each mechanism has only one of the two passwords.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub both_mechanisms: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum UserAuthenticationType {
    /// A password.
    ScramSha512,
    /// A certificate of the clients CA.
    Mtls,
    /// The token of a ServiceAccount. The Secret has only settings.
    ServiceAccount,
    /// Credentials that the operator doesn't manage, for listeners with OAuth, Kerberos, Plain or a CA of your own. The user
    /// gets ACLs and quotas.
    External,
}

/// A key of a Secret in the same namespace. The Secret must have type `Opaque` or `kubernetes.io/basic-auth`, and list the
/// KafkaUser in its annotation `productionkafka.dev/password-of`, with commas between names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PasswordFrom {
    /// Name of the Secret.
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: String,
    /// Key whose value is the password: 16 to 256 printable ASCII characters. If the user already has this password in Kafka,
    /// it can be any.
    #[serde(default = "password")]
    #[schemars(length(min = 1, max = 253))]
    pub key: String,
}

fn password() -> String {
    "password".into()
}

/// Rotation of credentials. The old ones work for a while beside the new ones.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Rotation {
    /// Any text. If you change it, the operator creates new credentials.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 63))]
    pub request: Option<String>,
    /// How long the old credentials still work. Applications must read the Secret again in this time.
    #[serde(default = "day")]
    pub overlap: DurationText,
    /// For applications that read only `username` and `password` from the Secret: that password works with SCRAM-SHA-512.
    /// A rotation then takes two overlaps. The Secret gets the new password after the first, some seconds after Kafka. A password
    /// from `passwordFrom` always works with SCRAM-SHA-512.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keep_mechanism: bool,
}

fn day() -> DurationText {
    DurationText("24h".into())
}

/// Operations that are allowed or denied on a resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AclRule {
    /// What the ACL is about.
    pub resource: AclResource,
    /// Operations that the ACL allows or denies.
    #[schemars(length(min = 1, max = 12))]
    pub operations: Vec<AclOperation>,
    /// A Deny overrides every Allow.
    #[serde(default, skip_serializing_if = "is_allow")]
    pub permission: AclPermission,
    /// Addresses of clients; from Kafka 4.4 on also networks in CIDR notation. Empty: all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), inner(length(min = 1, max = 64)))]
    pub hosts: Vec<String>,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_allow(permission: &AclPermission) -> bool {
    *permission == AclPermission::Allow
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub enum AclPermission {
    #[default]
    Allow,
    Deny,
}

/// ACLs for a kind of application.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = ("!(self.type in ['Producer', 'Consumer']) || has(self.topic)", "Producer and Consumer need topic"),
    validation = ("!(self.type in ['Consumer', 'Connect']) || has(self.group)", "Consumer and Connect need group"),
    validation = ("has(self.applicationId) == (self.type == 'Streams')", "applicationId is required for type: Streams and not \
     allowed for other types"),
    validation = ("!has(self.transactionalId) || self.type == 'Producer'", "transactionalId needs type: Producer"),
    validation = ("!has(self.topic) || self.type in ['Producer', 'Consumer', 'Viewer']", "topic needs type: Producer or Consumer, or Viewer; give a Streams application or a connector these roles too"),
    validation = ("!has(self.group) || self.type in ['Consumer', 'Connect']", "group needs type: Consumer or Connect")
)]
#[serde(rename_all = "camelCase")]
pub struct UserRole {
    /// Kind of application.
    #[serde(rename = "type")]
    pub kind: RoleType,
    /// Topics of a producer or consumer; of a viewer, those whose records it may read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub topic: Option<Pattern>,
    /// Group of a consumer; of Connect, `group.id` of the workers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<Pattern>,
    /// Transactional ids of a producer with transactions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transactional_id: Option<Pattern>,
    /// `application.id` of a Streams application. Its internal topics, group and transactional ids start with it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 200), regex(pattern = r"^[a-zA-Z0-9._-]+$"))]
    pub application_id: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RoleType {
    /// Writes to topics.
    Producer,
    /// Reads topics as a member of a group.
    Consumer,
    /// Manages topics, groups and transactions. It can't read or write records, or change ACLs or brokers.
    Admin,
    /// Internal topics and group of a Streams application. Add roles for the topics that it reads and writes, even if their
    /// names begin with the `applicationId`.
    Streams,
    /// A Connect worker: its topics `<group>-configs`, `<group>-offsets` and `<group>-status`, its group, and the
    /// groups of its sinks (`connect-…`).
    Connect,
    /// Sees topics, groups, settings and ACLs, and changes nothing. It reads records only of `topic`.
    Viewer,
}

/// One name, or all names with a prefix.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Pattern {
    /// The name or prefix.
    #[schemars(length(min = 1, max = 249))]
    pub name: String,
    /// `Literal` for one name, `Prefixed` for all names that start with it.
    #[serde(default)]
    pub pattern_type: PatternType,
}

/// Client quotas (KIP-13, KIP-124, KIP-599). Each applies to every broker separately. An omitted one is
/// the cluster's default, if there is one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Quotas {
    /// Bytes per second to one broker.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub producer_byte_rate: Option<i64>,
    /// Bytes per second from one broker.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub consumer_byte_rate: Option<i64>,
    /// Percent of one network and I/O thread's time on one broker: 200 is two threads.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 100_000))]
    pub request_percentage: Option<i32>,
    /// Partitions created or deleted per second, in the whole cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1_000_000))]
    pub controller_mutation_rate: Option<i32>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = ("self.type == 'Cluster' || (has(self.name) && size(self.name) > 0)", "name is needed for every resource type but Cluster")
)]
#[serde(rename_all = "camelCase")]
pub struct AclResource {
    /// Type of the resource.
    #[serde(rename = "type")]
    pub kind: AclResourceType,
    /// Topic, group, transactional id or token, or `*` for all. Left out for `Cluster`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 249))]
    pub name: Option<String>,
    /// `Literal` for one name, `Prefixed` for all names that start with it.
    #[serde(default)]
    pub pattern_type: PatternType,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub enum AclResourceType {
    Topic,
    Group,
    Cluster,
    TransactionalId,
    DelegationToken,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub enum PatternType {
    #[default]
    Literal,
    Prefixed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub enum AclOperation {
    All,
    Read,
    Write,
    Create,
    Delete,
    Alter,
    Describe,
    DescribeConfigs,
    AlterConfigs,
    IdempotentWrite,
    /// As a broker does: replication. No client needs it.
    ClusterAction,
    /// Transactions that another system coordinates (KIP-939).
    TwoPhaseCommit,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
// A resource that the operator hasn't seen is in progress, for tools that wait (kstatus: Flux, Helm).
#[schemars(extend("default" = {"observedGeneration": -1}))]
pub struct KafkaUserStatus {
    /// Generation of the spec that this status describes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Kafka principal, `User:name`. Absent until the operator manages the user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub principal: Option<String>,
    /// Secret with the credentials.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
    /// ACLs of `acls` and `roles` that Kafka has, such as `Allow Read Topic payments from *`. At most 50 are listed. While a
    /// rule is invalid, these are the ones that the user gets instead.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub acls: Vec<String>,
    /// `spec.secretAlias`, while a Secret of somebody else still has this name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pending_alias: Option<String>,
    /// Number of ACLs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub acl_count: Option<i32>,
    /// Progress of a rotation of credentials. Absent while there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rotation: Option<RotationStatus>,
    /// Workloads that have the user's Secret, and keep failing to log in.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failed_logins: Vec<FailedLogin>,
    /// The quotas for which Kafka keeps delaying the user.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub throttled: Vec<ThrottledUser>,
    /// The operator manages this user in Kafka. Until then, deleting the resource changes nothing in Kafka.
    #[serde(default, skip_serializing_if = "is_false")]
    pub applied: bool,
    /// The user has worked, and has lost its access because `spec.teams` of the cluster doesn't allow it any more.
    #[serde(default, skip_serializing_if = "is_false")]
    pub locked_out: bool,
    /// ACLs that the principal had before this resource and that the resource doesn't list. They stay, even when the resource
    /// is deleted, unless the cluster has `security.authorization.prune`. To manage one, list it in `spec.acls`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_acls: Vec<String>,
    /// Quotas that the principal had before this resource, by their names in Kafka. They stay, too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_quotas: Vec<String>,
    /// `spec.authentication.rotation.request` when the operator found a password in Kafka that this resource doesn't know.
    /// Another text requests a new password.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub known_request: Option<String>,
    /// Unused. After a rollback, version 0.5.0 only starts if the CRD has this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password_from: Option<PasswordFrom>,
    /// Conditions: `Ready` and others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
const fn is_false(flag: &bool) -> bool {
    !*flag
}

/// A rotation of credentials that is under way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RotationStatus {
    /// Step of the rotation.
    pub phase: RotationPhase,
    /// The old credentials work until then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until: Option<Time>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RotationPhase {
    /// Kafka gets the new credentials. The Secret has the old ones.
    Preparing,
    /// The Secret has the new credentials. The old ones still work.
    Overlapping,
    /// Kafka removes the old credentials.
    Ending,
}

/// Annotation of a Secret: the `KafkaUser`s that may have its password, separated by commas.
pub const PASSWORD_OF: &str = "productionkafka.dev/password-of";

/// Whether the annotation [`PASSWORD_OF`] of a Secret names this user.
pub fn has_password_of(secret: &impl kube::ResourceExt, user: &str) -> bool {
    let names = secret.annotations().get(PASSWORD_OF);
    names.is_some_and(|names| names.split(',').any(|name| name.trim() == user))
}

/// Annotation of such a Secret: with `"true"`, its password is in use on another cluster, and may be shorter than a new one.
pub const IMPORTED_PASSWORD: &str = "productionkafka.dev/imported-password";
