//! The permissions of ACL Jobs in Kafka: they may alter ACLs, and nothing else.

use crate::controller::internal_acls;
use crate::error::ReconcileError;
use productionkafka_decisions::model::principals::{ACL_JOB, Principals};
use productionkafka_kafka_client::admin::KafkaAdmin;
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPatternType, AclPermission, AclResourceType};

/// Gives exactly this one ACL to each name that ACL Jobs use in this cluster. All other ACLs of their names are
/// deleted, whoever created them.
pub async fn ensure(admin: &dyn KafkaAdmin, principals: Principals) -> Result<(), ReconcileError> {
    let names_in_use = principals.of(ACL_JOB);
    for name in [ACL_JOB.subject, ACL_JOB.reserved] {
        let principal = format!("User:{name}");
        let wanted = names_in_use.contains(&principal).then(|| allowed(&principal));
        internal_acls::only(admin, principal, wanted.into_iter().collect()).await?;
    }

    Ok(())
}

fn allowed(principal: &str) -> AclBinding {
    AclBinding {
        principal: principal.to_owned(),
        resource_type: AclResourceType::Cluster,
        resource_name: "kafka-cluster".into(),
        pattern_type: AclPatternType::Literal,
        operation: AclOperation::Alter,
        permission: AclPermission::Allow,
        host: "*".into(),
    }
}
