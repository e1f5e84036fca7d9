//! Reads from Kafka's ACLs which users can write to the mirrored topics.

use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::error::{ReconcileError, in_kafka};
use productionkafka_api::{KafkaMirror, KafkaUser};
use productionkafka_decisions::model::principals::ANONYMOUS;
use productionkafka_decisions::planner::users::acl::bindings::bindings;
use productionkafka_decisions::planner::users::acl::fence;
use productionkafka_decisions::planner::users::principals::name_of;
use productionkafka_kafka_client::{AclBinding, AclFilter, AclResourceType};
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

/// `KafkaUser`s, and clients without a login, that can still write to the mirrored topics.
pub async fn writers(
    context: &Context,
    handle: &ClusterHandle,
    mirror: &KafkaMirror,
) -> Result<BTreeSet<String>, ReconcileError> {
    let users = UsersByName::of(context, handle);
    let mut writers = fence::writers(topic_acls(handle).await?, &mirror.spec.copies());
    let has_anonymous_clients = handle.cluster.security.anonymous.is_some();
    writers.retain(|principal| users.get(principal).is_some() || (has_anonymous_clients && principal == ANONYMOUS));
    Ok(writers)
}

/// `KafkaUser`s to which Kafka denies writes to the mirrored topics, although their resources don't ask for that.
pub async fn still_denied(
    context: &Context,
    handle: &ClusterHandle,
    mirror: &KafkaMirror,
) -> Result<BTreeSet<String>, ReconcileError> {
    let users = UsersByName::of(context, handle);
    let mut acls = topic_acls(handle).await?;
    let copies = mirror.spec.copies();

    acls.retain(|acl| {
        let is_unwanted = |user: &KafkaUser| !bindings(&user.spec, &acl.principal).contains(acl);
        let is_anonymous = acl.principal == ANONYMOUS && handle.cluster.security.anonymous.is_some();
        fence::is_denial(acl, &copies) && (is_anonymous || users.get(&acl.principal).is_some_and(is_unwanted))
    });
    Ok(acls.into_iter().map(|acl| acl.principal).collect())
}

async fn topic_acls(handle: &ClusterHandle) -> Result<Vec<AclBinding>, ReconcileError> {
    let filter = AclFilter {
        resource_type: Some(AclResourceType::Topic),
        ..AclFilter::default()
    };
    handle
        .admin
        .describe_acls(filter)
        .await
        .map_err(in_kafka("read the ACLs of topics"))
}

/// The users of a cluster by their name in Kafka.
struct UsersByName(HashMap<String, Arc<KafkaUser>>);

impl UsersByName {
    fn of(context: &Context, handle: &ClusterHandle) -> Self {
        let users = context.stores.users_of(&handle.cluster).into_iter();
        Self(users.map(|user| (name_of(&user), user)).collect())
    }

    fn get(&self, principal: &str) -> Option<&KafkaUser> {
        let name = principal.strip_prefix("User:")?;
        let found = self.0.get(name).or_else(|| self.0.get(name.split('~').next()?));
        found.map(Arc::as_ref)
    }
}
