//! Reconciles all `KafkaUser`s of a cluster together: credentials and their Secrets, quotas, ACLs and statuses. One
//! request to Kafka reads or changes many users. A failure of one user doesn't affect the others.
//!
//! While nothing changes, a reconciliation reads and writes nothing. Once a minute everything is compared with Kafka.

use super::cache::UsersCache;
use super::principals::{FINALIZER, has_finalizer};
use super::teams;
use super::{CHUNK, Reconciliation, acl_job_state, deletion, refresh, validation};
use crate::api::KafkaUser;
use crate::api::TeamResource;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::not_allowed;
use crate::controller::queue::requeue::{Requeue, SOON};
use crate::controller::resource;
use crate::error::ReconcileError;
use crate::k8s::finalizers::{self, Finalizer};
use crate::k8s::resource_cache::{Completeness, Selection};
use crate::model::names::ClusterKey;
use crate::planner::ready_state::ReadyState;
use kube::ResourceExt;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

/// Time between reconciliations while nothing changes. They cost nothing, except the one that compares everything with
/// Kafka once a minute.
const CALM: Duration = Duration::from_secs(20);

/// Runs one reconciliation. Returns `None` if there's neither a cluster nor a user. `cluster` is `None` while no broker
/// answers.
pub async fn reconcile(
    context: &Context,
    key: &ClusterKey,
    cluster: Option<&ClusterHandle>,
    cache: &mut UsersCache,
) -> Option<Result<Requeue, ReconcileError>> {
    let teams = cluster.map_or_else(
        || context.stores.requested_teams(key),
        |handle| handle.cluster.teams.clone(),
    );
    let Selection {
        objects: users,
        completeness,
    } = context.stores.users.naming(key);
    let is_there = context.stores.clusters.get(&key.namespace, &key.name).is_some();
    if users.is_empty() && !is_there {
        cache.report.trouble = None;
        return None;
    }
    let teams::SortedUsers {
        staying,
        leaving,
        unreported,
    } = teams::sort(users, &teams, cluster.is_some(), cache, context.now());
    let mut reconciliation = Reconciliation {
        context,
        cluster,
        cache,
        staying,
        leaving,
        completeness,
        requeue: Requeue::after(CALM),
    };
    let result = reconciliation.run(key).await;
    not_allowed::report(context, unreported, &mut reconciliation.requeue).await;
    Some(result.map(|()| reconciliation.requeue))
}

impl Reconciliation<'_> {
    async fn run(&mut self, key: &ClusterKey) -> Result<(), ReconcileError> {
        self.forget();
        // Users whose finalizer is added here are processed by the next reconciliation.
        let (context, work) = (self.context, self.missing_finalizers());
        let (ended, result) = futures::join!(finalizers::of_each(context, FINALIZER, work), self.run_steps(key));
        let failed = self.note_finalizers(&ended?);
        let (mut ready_states, is_full) = result?;
        ready_states.extend(failed);
        self.report(ready_states, is_full).await
    }

    /// Carries out all steps except adding finalizers and writing statuses. Returns the states to report, and whether
    /// everything was compared with Kafka.
    async fn run_steps(&mut self, key: &ClusterKey) -> Result<(BTreeMap<String, ReadyState>, bool), ReconcileError> {
        self.note_applied();
        self.rescue().await;
        let Some(handle) = self.cluster else {
            deletion::release_without_cluster(self.context, key, &self.leaving).await?;
            return Ok((self.report_missing_cluster(key), false));
        };
        self.cache.cluster_missing.ended();
        self.close_topics(key);
        acl_job_state::follow(self.context, handle, self.cache).await?;
        let (newest, endangered) = (self.newest(), self.endangered());
        let admin = handle.admin.as_ref();
        let is_full = refresh::refresh(admin, self.cache, newest, &endangered, self.context.now()).await?;
        if let Some(snapshot) = &self.cache.snapshot {
            self.cache.report.impostors = Some(validation::impostors(snapshot));
        }
        self.note_foreign_access(is_full, self.prunes(handle));
        self.follow_certificates(handle).await?;
        self.note_predecessors();
        let validation::UserFindings {
            mut refused,
            mut tolerated,
        } = validation::of(&self.staying, handle, &self.cache.users);
        teams::reject(&self.staying, handle, self.cache, &mut refused);
        self.postpone_adoptions(&mut refused);
        for (name, cached) in &mut self.cache.users {
            cached.tolerated = tolerated.remove(name);
        }
        self.revoke(handle).await?;
        let mut ready_states = self.prepare(handle, &refused, is_full).await?;
        self.note_rejections(&ready_states);
        self.cache.report.secrets = self.secrets_report(handle);
        self.compute_grants(&refused);
        self.change_kafka(handle, &refused, is_full, &mut ready_states).await?;
        self.write_acls(handle, &refused, is_full).await?;
        let mirrored: Vec<_> = self
            .context
            .stores
            .mirrors_of(key)
            .iter()
            .flat_map(|mirror| mirror.spec.copies())
            .collect();
        teams::Corrections::of(
            &self.staying,
            &handle.cluster.teams,
            self.cache,
            &mirrored,
            self.prunes(handle),
        )
        .carry_out(handle, self.cache)
        .await?;
        let in_use = self.names_in_use();
        if !deletion::remove_finalizers(self.context, self.cache, &self.leaving, &in_use).await? {
            self.requeue.sooner(SOON);
        }
        Ok((ready_states, is_full))
    }

    /// Forgets users that don't exist any more, or that were deleted and created again.
    fn forget(&mut self) {
        let all: HashMap<String, String> = self
            .staying
            .iter()
            .chain(&self.leaving)
            .map(|user| (user.full_name(), user.uid().unwrap_or_default()))
            .collect();
        self.cache
            .users
            .retain(|name, cached| all.get(name) == Some(&cached.uid));
        for (name, uid) in all {
            let cached = self.cache.users.entry(name).or_default();
            cached.uid = uid;
        }
    }

    /// Users without a finalizer, a limited number of them. Nothing is created for such a user: it could be deleted at
    /// any time, and what was created for it would stay in Kafka.
    fn missing_finalizers(&self) -> Vec<(Arc<KafkaUser>, Finalizer)> {
        let loose = self.staying.iter().filter(|user| !has_finalizer(user));
        let failed = |user: &KafkaUser| self.cache.users.get(&user.full_name())?.finalizer_failed_at;
        let some = finalizers::next(loose.map(|user| (failed(user), user)), CHUNK);
        some.into_iter()
            .map(|user| (Arc::clone(user), Finalizer::Add))
            .collect()
    }

    /// Notes which users got their finalizer. Returns the states of those for which that failed. These users wait, and
    /// the others go on.
    fn note_finalizers(
        &mut self,
        ended: &[(Arc<KafkaUser>, Result<(), ReconcileError>)],
    ) -> BTreeMap<String, ReadyState> {
        let now = self.context.now();
        let mut ready_states = BTreeMap::new();
        for (user, result) in ended {
            let name = user.full_name();
            self.cache.users.entry(name.clone()).or_default().finalizer_failed_at = result.is_err().then_some(now);
            ready_states.extend(resource::after_finalizer(result, &mut self.requeue).map(|state| (name, state)));
        }
        ready_states
    }

    /// The states of users whose cluster doesn't exist or can't be reached. Users that are ready aren't reported while
    /// the cluster exists, because they keep everything they have.
    fn report_missing_cluster(&mut self, key: &ClusterKey) -> BTreeMap<String, ReadyState> {
        if self.staying.is_empty() && self.leaving.is_empty() {
            return BTreeMap::new();
        }
        let Some(absence) = self.cache.cluster_missing.note(self.context, key, &mut self.requeue) else {
            return BTreeMap::new();
        };
        let users = self.staying.iter();
        let all = users
            .filter_map(|user| Some((user.full_name(), absence.stored(key, is_ready(user))?)))
            .collect();
        for cached in self.cache.users.values_mut() {
            cached.settled = false;
            cached.mark = None;
        }
        all
    }

    /// Names in Kafka of the users that aren't being deleted and may have these names.
    pub(super) fn names(&self) -> HashSet<String> {
        validation::names(&self.staying, &self.cache.users)
    }

    /// Whether ACLs of principals without a `KafkaUser` are deleted. That's only so if the cluster asks for it, and
    /// never while a `KafkaUser` can't be read: the ACLs may belong to that user.
    pub(super) fn prunes(&self, handle: &ClusterHandle) -> bool {
        handle.cluster.security.prune && self.completeness == Completeness::Complete
    }
}

fn is_ready(user: &KafkaUser) -> bool {
    let generation = user.metadata.generation;
    let status = user.status.as_ref();
    status.is_some_and(|status| resource::is_ready(status.observed_generation, generation, &status.conditions))
}
