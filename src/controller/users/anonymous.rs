//! Gives clients without a login their ACLs, and removes them with the last such listener.

use super::cache::UsersCache;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::internal_acls;
use crate::error::ReconcileError;
use kube::ResourceExt;
use productionkafka_decisions::model::principals::ANONYMOUS;
use productionkafka_decisions::planner::users::acl::anonymous;
use productionkafka_decisions::planner::users::acl::neighbours::Grantee;
use productionkafka_kafka_client::{AclBinding, KafkaAdmin};
use std::collections::BTreeSet;

/// Sends no request while nothing changes, unless everything is compared with Kafka. A failure is reported in the
/// cluster's status, and stops no user.
pub async fn reconcile(context: &Context, handle: &ClusterHandle, cache: &mut UsersCache, is_full: bool) {
    let access = handle.cluster.security.anonymous.as_ref();
    let wanted = access.map(|access| anonymous::bindings(access, &cache.acls.closed_topics));
    let mut wanted = wanted.unwrap_or_default();
    if let Some(access) = access {
        let grantee = Grantee {
            principal: ANONYMOUS,
            roles: &access.roles,
            rules: &[],
            listed: &wanted,
        };
        wanted.extend(grantee.acls(&cache.acls.neighbours));

        let connects = context
            .stores
            .connects
            .select(&handle.key.namespace, |connect| connect.spec.cluster == handle.key.name);
        for connect in &connects.objects {
            wanted.extend(anonymous::worker_denials(&connect.name_any()));
        }
    }

    let mut observed = cache.snapshot.iter();
    let has_acls = observed.any(|snapshot| snapshot.principals.contains(ANONYMOUS));
    let may_have_drifted = is_full && (has_acls || !wanted.is_empty());
    if cache.anonymous == wanted && !may_have_drifted && cache.report.anonymous_problem.is_none() {
        return;
    }

    cache.report.anonymous_problem = match write(handle.admin.as_ref(), &wanted).await {
        Ok(()) => None,
        Err(error) => Some(format!("of clients without a login: {}", error.chain())),
    };
    cache.anonymous = wanted;
}

async fn write(admin: &dyn KafkaAdmin, wanted: &BTreeSet<AclBinding>) -> Result<(), ReconcileError> {
    let existing = internal_acls::acls_of(admin, ANONYMOUS.to_owned()).await?;
    let existing: BTreeSet<AclBinding> = existing.into_iter().collect();
    if wanted.is_empty() && !anonymous::are_managed(&existing) {
        return Ok(());
    }

    internal_acls::replace(admin, &existing, wanted).await
}
