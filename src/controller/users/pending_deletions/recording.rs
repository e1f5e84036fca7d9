//! Writes down whose access may have to be revoked without a resource: that of each applied user, of users that are
//! deleted while Kafka doesn't answer, and of principals that a removed team leaves behind.
//!
//! An applied user must not be released before a record lists it.

use super::load_records;
use crate::controller::cluster::deletion_protection;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::resource::{Absence, is_older};
use crate::controller::users::deletion::first_problem;
use crate::controller::users::reconciliation::Reconciliation;
use crate::controller::users::revoked_certificates;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::finalizers::{self, Finalizer};
use crate::k8s::request;
use crate::k8s::resource_cache::Completeness;
use productionkafka_api::{KafkaUser, TeamResource};
use productionkafka_decisions::model::ClusterNames;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::users::input::Users;
use productionkafka_decisions::planner::users::principals::{FINALIZER, has_finalizer};
use productionkafka_decisions::planner::users::record::RecordedUser;
use productionkafka_decisions::render::ObjectKind;
use std::sync::Arc;
use std::time::Duration;

/// How long a deletion waits for brokers that should run. If they answer in time, the access ends before the resource.
const WAIT_FOR_BROKERS: Duration = Duration::from_secs(30);

/// Records the users that the operator manages, before Kafka is changed for them. A failure holds up nobody, because
/// they have their finalizers, too.
pub(crate) async fn record_managed(reconciliation: &mut Reconciliation<'_>, handle: &ClusterHandle) {
    let context = reconciliation.context;
    let cluster = &handle.cluster;
    let cache = &mut *reconciliation.cache;
    let users = Users {
        staying: &reconciliation.staying,
        leaving: &reconciliation.leaving,
        known: &cache.users,
        acls: &cache.acls,
    };
    cache.managed.record.follow(users);

    // A principal with a team's prefix may belong to a resource of the owner that was never read.
    if let Some(snapshot) = &cache.snapshot
        && reconciliation.completeness != Completeness::Unknown
    {
        let mut has_room = true;
        for (key, user) in cache.managed.record.left_by_teams(&cluster.teams, users, snapshot) {
            has_room &= cache.deleted.record.insert(&key, user);
        }
        if cache.deleted.record.is_changed {
            reconciliation.requeue.sooner(Duration::from_secs(1));
        }
        if cache.deleted.try_to_save(context, &cluster.names).await && has_room {
            cache.managed.record.note_teams(&cluster.teams);
        }
    }

    cache.managed.try_to_save(context, &cluster.names).await;
}

/// Records the users that are being deleted while no broker answers, and removes their finalizers, so that their
/// namespace can go.
pub(crate) async fn release_without_kafka(
    reconciliation: &mut Reconciliation<'_>,
    key: &ClusterKey,
    absence: Absence,
) -> Result<(), ReconcileError> {
    let context = reconciliation.context;
    let is_due = |user: &&Arc<KafkaUser>| {
        let deleted = user.metadata.deletion_timestamp.as_ref().map(|time| time.0);
        has_finalizer(user) && (absence != Absence::Unreachable || is_older(deleted, WAIT_FOR_BROKERS, context.now()))
    };
    let mut users: Vec<Arc<KafkaUser>> = reconciliation.leaving.iter().filter(is_due).cloned().collect();
    if users.is_empty() {
        return Ok(());
    }

    let names = ClusterNames {
        cluster: key.name.clone(),
        namespace: key.namespace.clone(),
        domain: context.settings.cluster_domain.clone(),
    };
    if may_run_again(context, key, &names).await? {
        let cache = &mut *reconciliation.cache;
        revoked_certificates::record_without_kafka(context, &names, &users, &mut cache.deleted_certificates).await?;
        load_records(context, &names, cache).await?;

        let teams = context.stores.requested_teams(key);
        users.retain(|user| {
            let known = cache.users.get(&user.full_name());
            let Some((known, others)) = known.and_then(|known| Some((known, known.ownership.others.as_ref()?))) else {
                return true;
            };

            let managed = &cache.managed.record;
            let of_spec = || RecordedUser::deleted(user, others, managed, &teams, None);
            let entry = managed.former_login(user).cloned().unwrap_or_else(of_spec);
            cache.deleted.record.insert(&known.uid, entry) || managed.get(&known.uid).is_some()
        });
        cache.deleted.save(context, &names).await?;
    }

    let removals = users.into_iter().map(|user| (user, Finalizer::Remove)).collect();
    first_problem(finalizers::of_each(context, FINALIZER, removals).await?)
}

/// Without a resource and without the cluster state, nothing can be adopted.
async fn may_run_again(context: &Context, key: &ClusterKey, names: &ClusterNames) -> Result<bool, ReconcileError> {
    let state = ObjectKey::new(ObjectKind::ConfigMap, &names.namespace, &names.identity());
    Ok(request::get(context, &state).await?.is_some() || deletion_protection::cluster_exists(context, key).await?)
}
