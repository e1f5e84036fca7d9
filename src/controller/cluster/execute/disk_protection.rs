//! Denies and allows writes while volumes are nearly full. The operator sends these ACLs itself, because a Job would take
//! too long to start.

use super::executor::Executor;
use crate::controller::internal_acls;
use crate::error::ReconcileError;
use crate::kafka::AclBinding;
use crate::model::observed_state::DeniedWrites;
use crate::planner::cluster::disk_protection::denial;
use crate::planner::cluster::state_change::StateChange;
use std::collections::BTreeSet;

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
