//! Throttles and denies writes while volumes are nearly full. The operator sends the ACLs itself, because a Job would take
//! too long to start.

use super::executor::{Executor, all_accepted};
use crate::controller::internal_acls;
use crate::error::{ReconcileError, in_kafka};
use productionkafka_decisions::model::disks::throttled_writes::{DeniedWrites, ThrottledWrites};
use productionkafka_decisions::planner::cluster::disks::disk_protection::denial;
use productionkafka_decisions::planner::cluster::state::state_change::StateChange;
use productionkafka_kafka_client::{AclBinding, KafkaAdmin, KafkaError, QuotaChange};
use std::collections::BTreeSet;

const QUOTAS_PER_REQUEST: usize = 500;

pub async fn throttle(
    executor: &mut Executor<'_>,
    throttled: ThrottledWrites,
    changes: &[QuotaChange],
) -> Result<(), ReconcileError> {
    let admin = executor.admin()?;
    executor.save(StateChange::WritesThrottled(Some(throttled))).await?;
    alter_quotas(&*admin, changes)
        .await
        .map_err(in_kafka("set the quotas of protectDisks"))
}

pub async fn unthrottle(executor: &mut Executor<'_>, changes: &[QuotaChange]) -> Result<(), ReconcileError> {
    let admin = executor.admin()?;
    alter_quotas(&*admin, changes)
        .await
        .map_err(in_kafka("restore the quotas that protectDisks has lowered"))?;
    executor.save(StateChange::WritesThrottled(None)).await
}

async fn alter_quotas(admin: &dyn KafkaAdmin, changes: &[QuotaChange]) -> Result<(), KafkaError> {
    let mut result = Ok(());
    for batch in changes.chunks(QUOTAS_PER_REQUEST) {
        let outcomes = admin.alter_client_quotas(batch.to_vec(), false).await?;
        result = result.and(all_accepted("AlterClientQuotas", outcomes));
    }
    result
}

pub async fn deny(
    executor: &mut Executor<'_>,
    denied: DeniedWrites,
    missing: &BTreeSet<String>,
) -> Result<(), ReconcileError> {
    let admin = executor.admin()?;
    executor.save(StateChange::WritesDenied(Some(denied))).await?;
    internal_acls::replace(&*admin, &BTreeSet::new(), &denials(missing)).await
}

pub async fn allow(executor: &mut Executor<'_>, topics: &BTreeSet<String>) -> Result<(), ReconcileError> {
    internal_acls::replace(&*executor.admin()?, &denials(topics), &BTreeSet::new()).await?;
    executor.save(StateChange::WritesDenied(None)).await
}

fn denials(topics: &BTreeSet<String>) -> BTreeSet<AclBinding> {
    topics.iter().map(|topic| denial(topic)).collect()
}
