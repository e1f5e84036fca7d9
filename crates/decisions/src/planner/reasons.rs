//! The reasons in the conditions of all kinds but clusters, which have a `Cause`.
//!
//! The name of a variant is the reason that users and their tools see, so it must not change. Its description is one
//! sentence that says what the reason means and what to do. `make crds` generates docs/reasons.md from both.

use strum::{EnumIter, EnumMessage, IntoStaticStr};

/// Declares [`Reason`], with a conversion from the reasons of each kind.
macro_rules! any_reason {
    ($($variant:ident($reasons:ident)),*) => {
        /// A reason of any kind.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Reason {
            $($variant($reasons)),*
        }

        impl Reason {
            /// The name that a condition has.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant(reason) => reason.into_str()),*
                }
            }
        }

        $(impl From<$reasons> for Reason {
            fn from(reason: $reasons) -> Self {
                Self::$variant(reason)
            }
        })*
    };
}

any_reason!(
    Common(CommonReason),
    Topic(TopicReason),
    User(UserReason),
    Mirror(MirrorReason),
    Connect(ConnectReason),
    Connector(ConnectorReason),
    Backup(BackupReason),
    Restore(RestoreReason)
);

/// Reasons that several kinds have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumIter, EnumMessage, IntoStaticStr)]
#[strum(const_into_str)]
pub enum CommonReason {
    /// The resource is applied, and the message says if anything is left to do.
    Ready,
    /// The cluster doesn't exist or no broker answers: check `spec.cluster`, or wait for [the
    /// brokers](runbooks/broker-failure.md) (a topic or user that was `Ready` stays so while they are unreachable).
    ClusterNotReady,
    /// The cluster is hibernated, and changes wait until you [wake it](restarts.md#hibernation).
    ClusterHibernated,
    /// The spec isn't applied, and existing pods and connectors keep their former settings: correct what the message
    /// names.
    InvalidSpec,
    /// A name has a `*` that is no wildcard, so the spec is rejected: write the form that the message shows.
    MisplacedStar,
    /// A Secret that the spec names is missing, and existing pods and connectors keep their former settings: create it
    /// (for a mirror's source cluster, with [all its keys](mirrors.md#other-sources)).
    SecretMissing,
    /// The cluster doesn't [allow this to your namespace](team-namespaces.md#what-a-team-cant-do): correct the topic or
    /// user, or ask the cluster's owner.
    NotAllowed,
    /// The topic or user would exceed [your team's budget](team-namespaces.md#budgets): ask for less, free what the
    /// message names, or ask the cluster's owner.
    OverBudget,
    /// The finalizer can't be set, so the topic or the credentials aren't created: fix what the message quotes from the
    /// API server.
    NotHeld,
    /// The resource exceeds the [limits of its namespace](limits.md#limits-of-a-namespace), and isn't applied: delete
    /// other resources, or raise the operator's memory limit.
    OperatorMemoryExhausted,
    /// The topic or user exists in Kafka, and may belong to a resource that the operator [can't
    /// read](limits.md#limits-of-a-namespace): correct or delete the one that its log names, or upgrade the operator.
    OwnerUnknown,
    /// The API server rejects a request of the operator, or an object that it needs belongs to somebody else: correct
    /// what the message names (existing pods keep running).
    Rejected,
    /// A request of the operator has failed: if this lasts, fix the error in the message.
    Failed,
    /// A Kafka Connect worker doesn't run: fix the plugin or the error in the message, and after `OOMKilled`, raise the
    /// memory limit.
    WorkerFailed,
    /// The pod of a Kafka Connect worker is missing or isn't ready: if this lasts, read its log or the events of its
    /// StatefulSet, and if it can't reach Kafka, check `allowedPeers` of the listener.
    WorkersNotReady,
    /// A Kafka Connect worker is being restarted or removed: wait.
    Updating,
    /// A pod of a backup or restore hasn't reported yet, which can take one `interval` of a backup: if this lasts, read
    /// its log (`kubectl -n kafka logs backup-all-0`).
    Starting,
    /// A pod of a backup or restore doesn't run: read the message and its log, and after `OOMKilled`, raise
    /// `spec.resources`.
    PodFailed,
    /// Kubernetes has evicted a pod within the last hour, and has replaced it: [remove the
    /// cause](troubleshooting.md#a-pod-was-evicted) that the message of the condition `PodEvicted` quotes.
    PodEvicted,
    /// The last eviction of a pod was more than an hour ago, and the message still describes it.
    NoRecentEviction,
}

/// Reasons of a `KafkaTopic`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumIter, EnumMessage, IntoStaticStr)]
#[strum(const_into_str)]
pub enum TopicReason {
    /// Kafka has accepted the new topic: wait until the brokers report it.
    Creating,
    /// Kafka has accepted the new partitions: wait until the brokers report them.
    AddingPartitions,
    /// Kafka has accepted the new settings: wait until the brokers report them.
    Configuring,
    /// Kafka doesn't describe the topic's settings yet: wait.
    NotObserved,
    /// The replication factor is changing: wait, and follow the progress in the cluster's `status.rebalance`.
    Reassigning,
    /// The topic of an earlier resource is being deleted: wait until it is created again.
    Deleting,
    /// The resource is deleted, but a group still reads its topic: stop the consumers that the message names, or
    /// [delete it anyway](topics.md#deleting-a-topic).
    InUse,
    /// A `KafkaRestore` writes to the topic, which has temporary settings: wait until it has succeeded.
    Restoring,
    /// Kafka deletes the topic's records from the bucket, and then the topic: wait, and if it lasts, check
    /// [the bucket](runbooks/tiered-storage.md).
    DeletingRemoteRecords,
    /// The topic asks for `remote.storage.enable`: give the cluster [tiered storage](tiered-storage.md), and wait for its
    /// restart.
    TieredStorageMissing,
    /// A removed setting stays in force, because the cluster's default keeps less:
    /// [write the value that you want](topics.md#removing-a-setting).
    WouldDeleteRecords,
    /// The edit would delete records in the bucket, and isn't applied: undo it, or
    /// [say so](tiered-storage.md#switch-it-off).
    WouldDeleteRemoteRecords,
    /// Kafka can't remove partitions: set `partitions` to at least the current number.
    FewerPartitions,
    /// The topic needs more brokers than the cluster has: lower `replicationFactor`, or [add brokers](scaling.md).
    TooFewBrokers,
    /// A team's topic would block restarts: give it more replicas than `min.insync.replicas`.
    NoSpareReplica,
    /// Another `KafkaTopic` already manages this topic: delete one of the two.
    NameTaken,
    /// The name is that of one of Kafka's internal topics: choose another.
    InternalTopic,
    /// The name or the value of a setting is too long: correct the field that the message names.
    Invalid,
    /// Kafka rejects a change or the deletion of this topic: correct what its error in the message names (the operator
    /// retries, and other topics aren't affected).
    KafkaRefused,
}

/// Reasons of a `KafkaUser`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumIter, EnumMessage, IntoStaticStr)]
#[strum(const_into_str)]
pub enum UserReason {
    /// The cluster has no listener with this authentication, or none with the name in `spec.listener`: add one, or
    /// correct the user.
    NoListener,
    /// Not every broker has the user's listener yet: wait until all have restarted with it.
    ListenerNotReady,
    /// The spec is invalid: correct the field that the message names.
    Invalid,
    /// Another `KafkaUser`, or the access, certificate or logins of a deleted one, have this name in Kafka: choose
    /// another name, or wait or [release the name](users.md#deleting-a-user) as the message says.
    NameTaken,
    /// The password that the resource names is missing or isn't acceptable: correct what the message names.
    PasswordUnusable,
    /// Kafka already has a password for this user: [name it, or request a new
    /// one](users.md#users-that-kafka-already-has).
    PasswordUnknown,
    /// A Job is writing the ACLs, which takes seconds: wait, unless the message says why its pod doesn't start.
    AccessRightsPending,
    /// The ACLs couldn't be written, and the operator tries again: if this lasts, fix what the message quotes from
    /// Kafka or the Job.
    AccessRightsFailed,
    /// Kafka rejects the credential or the quotas: correct what the message quotes.
    KafkaRefused,
    /// The operator couldn't prepare the credentials: fix the error in the message.
    CredentialsFailed,
    /// A CA that the credentials need is missing: [restore its
    /// Secret](status.md#authoritylost-a-certificate-authority-is-gone).
    AuthorityLost,
}

/// Reasons of a `KafkaMirror`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumIter, EnumMessage, IntoStaticStr)]
#[strum(const_into_str)]
pub enum MirrorReason {
    /// The Secret for the source cluster is missing a key: give it [all its keys](mirrors.md#other-sources).
    SecretIncomplete,
    /// The Secret for the source cluster doesn't allow this mirror to use it: add the mirror's name to its annotation
    /// `productionkafka.dev/credentials-of`.
    SecretNotAllowed,
    /// Another mirror copies the same topic, so this one only copies `status.ownedTopics`: remove it from `spec.topics` of one of them.
    TopicTaken,
    /// The mirror's pod has no recent report: wait while it starts, or fix the cause that the message quotes from
    /// Kubernetes.
    PodNotRunning,
    /// The pod restarts with new settings, and the conditions that need its report are `Unknown`: wait.
    Restarting,
    /// The ACLs that deny writes are being added: wait.
    Closing,
    /// The ACLs that deny writes are being removed: wait.
    Opening,
    /// The mirror's pod waits for its certificate, starts or connects: wait.
    Preparing,
    /// Older records are being copied: wait.
    CatchingUp,
    /// The mirror is still in this [phase](mirrors.md#status) although `spec.role` is `Primary`: wait, or do what the
    /// message says.
    Mirroring,
    /// The source cluster doesn't answer, or is the wrong one: check it, and `spec.source`.
    WaitingForSource,
    /// The cluster is about to take over: wait, or do what the message says.
    Promoting,
    /// The mirror is still in this [phase](mirrors.md#status) although `spec.role` is `Standby`: wait, or do what the
    /// message says.
    Primary,
    /// The source cluster took over while this one was down: read in `status.problems` which records only this one has,
    /// and follow the [runbook](runbooks/mirror.md).
    Replaced,
    /// `CaughtUp` is true, because everything older than `spec.toleratedDelay` is copied: do nothing.
    CaughtUp,
    /// `CaughtUp` is false, because records older than `spec.toleratedDelay` may be missing: read `status.behind` and
    /// `status.problems`.
    Behind,
    /// `CaughtUp` is false, because nothing is copied during a drill: to end it, set `spec.role` to `Standby`.
    Drill,
    /// `Complete` is true, because the mirror has checked everything and found no problem: do nothing.
    Complete,
    /// `Complete` is false, and the message has the first problem: fix what `status.problems` lists.
    Incomplete,
    /// `SwitchReady` is true, because nothing blocks a planned switch to this cluster: do nothing.
    SwitchReady,
    /// `SwitchReady` is false: fix the problem in the message, which blocks a switch.
    Blocked,
    /// `Secure` is true, because the mirror logs in to the source cluster over TLS: do nothing.
    Secure,
    /// `Secure` is false, because records cross the network unencrypted: use a listener with TLS.
    TlsDisabled,
    /// `Secure` is false, because whoever reaches the source cluster can read its records: use a listener with a login.
    NoAuthentication,
    /// A condition is `Unknown`, because there is no report of the mirror's pod: see the condition `Ready`.
    NoReport,
    /// A condition is `Unknown`, because the mirror's pod has stopped reporting: see the condition `Ready`.
    PodSilent,
    /// A condition is `Unknown`, because the mirror hasn't checked all topics, settings and consumer groups: see the
    /// condition `Ready`.
    NotChecked,
}

/// Reasons of a `KafkaConnect`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumIter, EnumMessage, IntoStaticStr)]
#[strum(const_into_str)]
pub enum ConnectReason {
    /// The cluster has no listener with `ScramSha512` or `Mtls`: add one for the workers.
    NoListener,
    /// Another `KafkaUser` has the name that the workers need: give this `KafkaConnect` another name.
    UserTaken,
    /// The workers' `KafkaUser` `connect-NAME` or its Secret isn't ready: wait, or correct `roles` or `acls` as the
    /// status of that user says.
    UserNotReady,
    /// No worker answers the operator: if this lasts, fix the error in the message, or read the workers' logs.
    ConnectNotReady,
    /// A connector whose `KafkaConnector` is gone couldn't be deleted yet, or paused while no worker runs: if this lasts, fix the error in the message.
    ConnectorNotDeleted,
}

/// Reasons of a `KafkaConnector`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumIter, EnumMessage, IntoStaticStr)]
#[strum(const_into_str)]
pub enum ConnectorReason {
    /// The workers validate and apply the spec: if this takes minutes, a validation hangs or the workers rebalance, so
    /// check the connector's address, and `egress`.
    Applying,
    /// A request to the workers has failed, for example because a validation hangs or they rebalance: if this lasts,
    /// check the connector's address, and `egress`.
    RequestFailed,
    /// The workers reject the settings, and the former ones still run: correct what the message names.
    InvalidConfig,
    /// The workers have no plugin with this class, and the former settings still run: correct `spec.class`, or add the
    /// plugin to the `KafkaConnect`.
    UnknownClass,
    /// The connector or a task has failed: remove the cause in the message, and for a record that can't be processed,
    /// set `errors.tolerance` or [move the offsets](connectors.md#offsets).
    TaskFailed,
    /// A topic that the connector names or writes to doesn't exist: correct the name, create a `KafkaTopic`, or [let the
    /// source create its topics](connectors.md#topics).
    TopicMissing,
    /// The workers lack the ACL in the message: add it to `roles` or `acls` of the `KafkaConnect`.
    AclMissing,
    /// A task can't reach its database or server, and tries again by itself: remove the cause in the message.
    Retrying,
    /// The operator has stopped the connector, because the cluster's volumes are nearly full: [make
    /// room](runbooks/disk-full.md#writes-are-denied), and it continues by itself.
    WritesDenied,
    /// Failed tasks were restarted, and must keep running for a while: wait.
    Restarted,
    /// The `KafkaConnect` doesn't exist, or none of its workers answers: check `spec.connect`, and read the status of
    /// the `KafkaConnect`.
    ConnectNotReady,
}

/// Reasons of a `KafkaBackup`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumIter, EnumMessage, IntoStaticStr)]
#[strum(const_into_str)]
pub enum BackupReason {
    /// The bucket or Kafka has returned an error, which the message quotes with a remedy: after a timeout, check
    /// whether `spec.storage.proxy` is needed, or the port behind a Service in `spec.egress`.
    BackupFailed,
    /// Nothing is saved until the storage is corrected: add the missing key to the Secret, or choose a new path if this
    /// one belongs to another cluster or backup, or [take it over](backup.md#one-path-one-writer).
    InvalidStorage,
    /// The backup isn't complete up to a recent time: if `status.bytes` grows, wait or raise `replicas`, and otherwise
    /// look for an open transaction with `kafka-transactions.sh find-hanging`.
    Behind,
    /// `Complete` is true, because everything before `completeUntil` is in the bucket: do nothing.
    Complete,
    /// `Complete` is false, because records are missing: if they expired, they are gone, so raise the topic's retention
    /// or exclude it; if an object is missing or damaged, run [`backup
    /// verify`](backup.md#read-a-backup-without-a-cluster), put the objects back from the bucket's versions, and check
    /// its lifecycle rules.
    RecordsLost,
}

/// Reasons of a `KafkaRestore`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumIter, EnumMessage, IntoStaticStr)]
#[strum(const_into_str)]
pub enum RestoreReason {
    /// The dry run reads every object: wait, or set `dryRun` to false to skip that.
    Verifying,
    /// Records are being restored: wait, and keep their producers and consumers stopped.
    Restoring,
    /// Something is in the way: correct what `status.problems` names, and the restore continues by itself; other
    /// topics don't wait for it, and `excludeTopics` or `acceptLoss` [get past it](restore.md#if-a-topic-is-blocked).
    RestoreBlocked,
    /// `Complete` is true, because all records and offsets were restored: start the applications, and delete the
    /// resource.
    Complete,
    /// `Complete` is false, because the restore has succeeded with gaps: read in `status.problems` what is missing.
    RecordsMissing,
    /// `Complete` is false, because the restore hasn't succeeded yet or is a dry run: see the condition `Ready`.
    NotRestored,
}
