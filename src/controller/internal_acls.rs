//! ACLs of the operator's own helpers in Kafka: ACL Jobs, mirrors, backups and restores. Each has exactly those that it
//! needs. The ACLs of clients without a login are written in the same way.

use super::resource::is_older;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::apply::applied_cache::local_hash;
use jiff::Timestamp;
use productionkafka_api::Pattern;
use productionkafka_decisions::planner::users::acl::bindings::pattern_type;
use productionkafka_kafka_client::admin::KafkaAdmin;
use productionkafka_kafka_client::{
    AclBinding, AclFilter, AclOperation, AclPermission, AclResourceType, KafkaError, Outcomes,
};
use std::collections::BTreeSet;
use std::time::Duration;

/// ACLs in one request. Kafka rejects a request that changes more than 10,000.
const MAX_ACLS_PER_REQUEST: usize = 1_000;

/// ACLs that somebody has deleted or added are repaired after this time.
const CHECK_INTERVAL: Duration = Duration::from_mins(5);

/// The ACLs that one principal should have.
#[derive(Hash)]
pub struct Grant {
    pub principal: String,
    pub acls: BTreeSet<AclBinding>,
}

/// What Kafka had when it was last compared with the wanted ACLs. It can be lost.
#[derive(Default)]
pub struct GrantCache {
    hash: Option<u64>,
    compared_at: Option<Timestamp>,
}

impl GrantCache {
    /// Gives each principal exactly its ACLs. It compares them with Kafka when they change, and every few minutes.
    pub async fn keep(
        &mut self,
        admin: &dyn KafkaAdmin,
        grants: Vec<Grant>,
        now: Timestamp,
    ) -> Result<(), ReconcileError> {
        let hash = Some(local_hash(&grants));
        if self.hash == hash && !is_older(self.compared_at, CHECK_INTERVAL, now) {
            return Ok(());
        }

        self.hash = None;
        for Grant { principal, acls } in grants {
            only(admin, principal, acls).await?;
        }
        self.hash = hash;
        self.compared_at = Some(now);
        Ok(())
    }
}

pub fn allow(principal: &str, kind: AclResourceType, pattern: &Pattern, operation: AclOperation) -> AclBinding {
    AclBinding {
        principal: principal.to_owned(),
        resource_type: kind,
        resource_name: pattern.name.clone(),
        pattern_type: pattern_type(pattern.pattern_type),
        operation,
        permission: AclPermission::Allow,
        host: "*".to_owned(),
    }
}

fn failed(source: KafkaError) -> ReconcileError {
    in_kafka("change the ACLs of a principal without a KafkaUser")(source)
}

pub async fn acls_of(admin: &dyn KafkaAdmin, principal: String) -> Result<Vec<AclBinding>, ReconcileError> {
    let filter = AclFilter {
        principal: Some(principal),
        ..AclFilter::default()
    };
    admin.describe_acls(filter).await.map_err(failed)
}

/// The names of the resources for which a principal has a Deny.
pub async fn denied_names(admin: &dyn KafkaAdmin, principal: String) -> Result<Vec<String>, ReconcileError> {
    let acls = acls_of(admin, principal).await?.into_iter();
    let denied = acls.filter(|acl| acl.permission == AclPermission::Deny);
    Ok(denied.map(|acl| acl.resource_name).collect())
}

/// Deletes all ACLs of a principal except `wanted`, whoever created them, and creates those that are missing.
pub async fn only(
    admin: &dyn KafkaAdmin,
    principal: String,
    wanted: BTreeSet<AclBinding>,
) -> Result<(), ReconcileError> {
    let existing: BTreeSet<AclBinding> = acls_of(admin, principal.clone()).await?.into_iter().collect();

    let unwanted: Vec<AclBinding> = existing.difference(&wanted).cloned().collect();
    if !unwanted.is_empty() {
        tracing::warn!(
            principal,
            count = unwanted.len(),
            "removing ACLs that a helper of the operator doesn't need"
        );
        delete(admin, &unwanted).await?;
    }

    create_missing(admin, &existing, &wanted).await
}

/// The same for a principal whose clients are running: what they may do before and afterwards is never denied in
/// between.
pub async fn replace(
    admin: &dyn KafkaAdmin,
    existing: &BTreeSet<AclBinding>,
    wanted: &BTreeSet<AclBinding>,
) -> Result<(), ReconcileError> {
    create_missing(admin, existing, wanted).await?;

    let unwanted = existing.difference(wanted).cloned();
    let (denied, allowed): (Vec<_>, Vec<_>) = unwanted.partition(|acl| acl.permission == AclPermission::Deny);
    delete(admin, &allowed).await?;
    delete(admin, &denied).await
}

/// Creates the ACL unless Kafka has it. The other ACLs of its principal stay.
pub async fn ensure(admin: &dyn KafkaAdmin, acl: AclBinding) -> Result<(), ReconcileError> {
    let existing = acls_of(admin, acl.principal.clone()).await?.into_iter().collect();
    create_missing(admin, &existing, &[acl].into()).await
}

async fn delete(admin: &dyn KafkaAdmin, acls: &[AclBinding]) -> Result<(), ReconcileError> {
    for batch in acls.chunks(MAX_ACLS_PER_REQUEST) {
        first_error(admin.delete_acls(batch.to_vec()).await.map_err(failed)?)?;
    }
    Ok(())
}

async fn create_missing(
    admin: &dyn KafkaAdmin,
    existing: &BTreeSet<AclBinding>,
    wanted: &BTreeSet<AclBinding>,
) -> Result<(), ReconcileError> {
    // An Allow must never be in force without the Denies that limit it.
    let missing = wanted.difference(existing).cloned();
    let (denied, allowed): (Vec<_>, Vec<_>) = missing.partition(|acl| acl.permission == AclPermission::Deny);
    for batch in denied
        .chunks(MAX_ACLS_PER_REQUEST)
        .chain(allowed.chunks(MAX_ACLS_PER_REQUEST))
    {
        first_error(admin.create_acls(batch.to_vec()).await.map_err(failed)?)?;
    }

    Ok(())
}

/// Fails if Kafka has rejected any of the ACLs.
pub fn first_error(outcomes: Outcomes<AclBinding>) -> Result<(), ReconcileError> {
    for (acl, outcome) in outcomes {
        outcome.map_err(|error| ReconcileError::content("ACL", "", &acl.principal, error.to_string()))?;
    }
    Ok(())
}
