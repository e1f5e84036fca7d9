//! The operations that Kafka checks on each type of resource (`AclEntry.supportedOperations`). Kafka stores an ACL
//! for any other operation but never uses it, so its author would rely on a permission or a ban that doesn't exist.

use productionkafka_kafka_client::AclOperation::{
    self, All, Alter, AlterConfigs, ClusterAction, Create, CreateTokens, Delete, Describe, DescribeConfigs,
    DescribeTokens, IdempotentWrite, Read, TwoPhaseCommit, Write,
};
use productionkafka_kafka_client::AclResourceType;

/// The operations that have an effect on a resource of this type, which always include `All`.
pub const fn operations(resource: AclResourceType) -> &'static [AclOperation] {
    match resource {
        AclResourceType::Topic => &[
            All,
            Read,
            Write,
            Create,
            Delete,
            Alter,
            Describe,
            DescribeConfigs,
            AlterConfigs,
        ],
        AclResourceType::Group => &[All, Read, Delete, Describe, DescribeConfigs, AlterConfigs],
        AclResourceType::Cluster => &[
            All,
            Create,
            Alter,
            Describe,
            ClusterAction,
            DescribeConfigs,
            AlterConfigs,
            IdempotentWrite,
        ],
        AclResourceType::TransactionalId => &[All, Write, Describe, TwoPhaseCommit],
        AclResourceType::DelegationToken => &[All, Describe],
        AclResourceType::User => &[All, CreateTokens, DescribeTokens],
    }
}

/// Whether an Allow of one operation covers another, as Kafka's `StandardAuthorizer` decides it.
pub fn implies(allowed: AclOperation, asked: AclOperation) -> bool {
    allowed == asked
        || matches!(
            (allowed, asked),
            (All, _) | (Read | Write | Delete | Alter, Describe) | (AlterConfigs, DescribeConfigs)
        )
}
