//! Reconciles all `KafkaUser`s of a cluster together: credentials and their Secrets, quotas, ACLs and statuses. One
//! request to Kafka reads or changes many users. A failure of one user doesn't affect the others.
//!
//! While nothing changes, a reconciliation reads and writes nothing. Once a minute everything is compared with Kafka.

use super::cache::{UserCache, UsersCache};
use super::change::Change;
use super::foreign_access::Others;
pub(crate) use super::principals::{FINALIZER, has_finalizer, name_of};
use super::revocation::Revocation;
use super::{
    CHUNK, PENDING, Reconciliation, SOON, acls, deletion, grants, quotas, refresh, revocation, scram, snapshot,
    validation,
};
use crate::api::KafkaUser;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::error::ReconcileError;
use crate::controller::mirror::read_only_topics;
use crate::controller::requeue::Requeue;
use crate::controller::resource;
pub(crate) use crate::controller::resource::ReadyState;
use crate::k8s::finalizers::{self, Finalizer};
use crate::kafka::{AclBinding, QuotaChange};
use crate::model::names::ClusterKey;
use crate::planner::acl::batches::PrincipalAcls;
use crate::planner::quotas as quota;
use crate::runtime::metrics::Outcome;
use kube::ResourceExt;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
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
    let users = context.stores.users_of(key);
    let is_there = context.stores.clusters.get(&key.namespace, &key.name).is_some();
    if users.is_empty() && !is_there {
        cache.report.trouble = None;
        return None;
    }
    let (leaving, staying): (Vec<_>, Vec<_>) = users
        .into_iter()
        .partition(|user| user.metadata.deletion_timestamp.is_some());
    let mut reconciliation = Reconciliation {
        context,
        cluster,
        cache,
        staying,
        leaving,
        again: CALM,
        is_waiting: false,
    };
    let result = reconciliation.run(key).await;
    let ended = result.map(|()| Requeue {
        outcome: if reconciliation.is_waiting {
            Outcome::Waiting
        } else {
            Outcome::Completed
        },
        again: reconciliation.again,
    });
    Some(ended)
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
        acls::follow(self.context, handle, self.cache).await?;
        let (newest, endangered) = (self.newest(), self.endangered());
        let admin = handle.admin.as_ref();
        let is_full = refresh::refresh(admin, self.cache, newest, &endangered, self.context.now()).await?;
        if let Some(snapshot) = &self.cache.snapshot {
            self.cache.report.impostors = Some(validation::impostors(snapshot));
        }
        self.note_foreign_access(is_full, self.prunes(handle));
        self.follow_certificates(handle).await?;
        let validation::Judged { refused, mut tolerated } = validation::of(&self.staying, handle, &self.cache.users);
        for (name, cached) in &mut self.cache.users {
            cached.tolerated = tolerated.remove(name);
        }
        self.revoke(handle).await?;
        let mut ready_states = self.prepare(handle, &refused, is_full).await?;
        self.compute_grants(&refused);
        self.change_kafka(handle, &refused, is_full, &mut ready_states).await?;
        self.jobs(handle, &refused, is_full).await?;
        if !deletion::remove_finalizers(self.context, self.cache, &self.leaving, &self.names()).await? {
            self.sooner(SOON);
        }
        Ok((ready_states, is_full))
    }

    pub(super) fn sooner(&mut self, after: Duration) {
        self.again = self.again.min(after);
    }

    /// Notes that something isn't in place yet, and reconciles again after this time at the latest.
    pub(super) fn wait(&mut self, after: Duration) {
        self.is_waiting = true;
        self.sooner(after);
    }

    /// Forgets users that don't exist any more, or that were deleted and created again.
    fn forget(&mut self) {
        let all: HashMap<String, String> = self
            .staying
            .iter()
            .chain(&self.leaving)
            .map(|user| (user.name_any(), user.uid().unwrap_or_default()))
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
        let failed = |user: &KafkaUser| self.cache.users.get(&user.name_any())?.finalizer_failed_at;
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
            let name = user.name_any();
            self.cache.users.entry(name.clone()).or_default().finalizer_failed_at = result.is_err().then_some(now);
            if let Err(problem) = result {
                ready_states.insert(name, resource::without_finalizer(problem));
            }
        }
        if !ready_states.is_empty() {
            self.wait(SOON);
        } else if !ended.is_empty() {
            self.sooner(Duration::ZERO);
        }
        ready_states
    }

    /// The states of users whose cluster doesn't exist or can't be reached. Users that are ready aren't reported while
    /// the cluster exists, because they keep everything they have.
    fn report_missing_cluster(&mut self, key: &ClusterKey) -> BTreeMap<String, ReadyState> {
        if self.staying.is_empty() && self.leaving.is_empty() {
            return BTreeMap::new();
        }
        let is_there = self.context.stores.clusters.get(&key.namespace, &key.name).is_some();
        if !self.cache.cluster_missing.lasts(is_there, self.context.now()) {
            self.wait(PENDING);
            return BTreeMap::new();
        }
        let all = if self.context.stores.is_hibernated(key) {
            let states = self.staying.iter();
            states
                .map(|user| (user.name_any(), resource::hibernated(key, is_ready(user))))
                .collect()
        } else {
            self.wait(SOON);
            let ready_state = resource::without_cluster(key, is_there);
            let affected = self.staying.iter().filter(|user| !(is_there && is_ready(user)));
            affected.map(|user| (user.name_any(), ready_state.clone())).collect()
        };
        for cached in self.cache.users.values_mut() {
            cached.settled = false;
            cached.mark = None;
        }
        all
    }

    /// Notes to which topics users can't write, because they are copied from another cluster.
    fn close_topics(&mut self, key: &ClusterKey) {
        let closed = read_only_topics::topics(&self.context.stores.mirrors_of(key));
        if closed != self.cache.closed {
            self.cache.closed = closed;
            for cached in self.cache.users.values_mut() {
                cached.settled = false;
            }
        }
    }

    /// Determines the ACLs of each user, under each of its names in Kafka.
    fn compute_grants(&mut self, refused: &HashMap<String, ReadyState>) {
        for user in &self.staying {
            let name = user.name_any();
            let Some(cached) = self.cache.users.get_mut(&name) else {
                continue;
            };
            if cached.settled || refused.contains_key(&name) {
                continue;
            }
            cached.grants = grants::grants(user, cached, &self.cache.closed);
        }
    }

    /// Deletes what users that are being deleted have in Kafka, many in one request. This comes before everything that
    /// may take long for other users, such as their keys and ACL Jobs.
    async fn revoke(&mut self, handle: &ClusterHandle) -> Result<(), ReconcileError> {
        let Some(mut snapshot) = self.cache.snapshot.take() else {
            return Ok(());
        };
        let (change, revocations) = self.changes_of_deleted_users(&snapshot);
        let admin = handle.admin.as_ref();
        revocation::carry_out(admin, revocations, &mut self.cache.known, &mut snapshot).await;
        let scram = scram::carry_out(admin, &self.context.environment, change.scram, &mut snapshot).await;
        let limits = quotas::carry_out(admin, change.quotas, &mut snapshot).await;
        // After a failure it's unknown what was written, so Kafka is observed again.
        self.cache.snapshot = (scram.is_ok() && limits.is_ok()).then_some(snapshot);
        scram.and(limits).map(drop)
    }

    /// Changes credentials and quotas in Kafka, many in one request.
    async fn change_kafka(
        &mut self,
        handle: &ClusterHandle,
        refused: &HashMap<String, ReadyState>,
        is_full: bool,
        ready_states: &mut BTreeMap<String, ReadyState>,
    ) -> Result<(), ReconcileError> {
        let Some(mut snapshot) = self.cache.snapshot.take() else {
            return Ok(());
        };
        let mut change = self.changes_of_users(&snapshot, refused, is_full);
        if let Some(wanted) = &handle.cluster.default_user_quotas {
            let entity = quota::default_entity();
            let actual = snapshot.quotas.get(&entity);
            change
                .quotas
                .extend(quota::change(entity.clone(), Some(wanted), actual, &BTreeSet::new()));
        }
        let admin = handle.admin.as_ref();
        let scram = scram::carry_out(admin, &self.context.environment, change.scram, &mut snapshot).await;
        let limits = quotas::carry_out(admin, change.quotas, &mut snapshot).await;
        // After a failure it's unknown what was written, so Kafka is observed again.
        self.cache.snapshot = (scram.is_ok() && limits.is_ok()).then_some(snapshot);
        let resources = self.staying.iter().map(|user| (name_of(user), user.name_any()));
        let resources: HashMap<String, String> = resources.collect();
        for (name, problem) in scram?.into_iter().chain(limits?) {
            let base = name.split('~').next().unwrap_or(&name);
            if let Some(resource) = resources.get(&name).or_else(|| resources.get(base)) {
                ready_states.insert(resource.clone(), ReadyState::waiting("KafkaRefused", &problem));
            }
        }
        Ok(())
    }

    /// The changes that users need in Kafka, for a limited number of users. Users that are being deleted aren't
    /// included.
    fn changes_of_users(
        &mut self,
        snapshot: &snapshot::UsersSnapshot,
        refused: &HashMap<String, ReadyState>,
        is_full: bool,
    ) -> Change {
        let mut change = Change::default();
        for user in &self.staying {
            let name = user.name_any();
            let cached = self.cache.users.get(&name).filter(|cached| cached.mark.is_some());
            let Some(cached) = cached.filter(|cached| (is_full || !cached.settled) && !refused.contains_key(&name))
            else {
                continue;
            };
            let more = scram::change(user, cached, snapshot);
            change.scram.writes.extend(more.writes);
            change.scram.deletions.extend(more.deletions);
            change.quotas.extend(quota_changes(user, cached, snapshot));
            if change.scram.writes.len() >= scram::BATCH {
                self.again = Duration::ZERO;
                break;
            }
        }
        change
    }

    /// Names in Kafka of the users that aren't being deleted and may have these names.
    fn names(&self) -> HashSet<String> {
        validation::names(&self.staying, &self.cache.users)
    }

    /// The deletions for users that are being deleted, for a limited number of them. If another user has the same name in
    /// Kafka, everything under that name stays, because it belongs to the other user.
    fn changes_of_deleted_users(&mut self, snapshot: &snapshot::UsersSnapshot) -> (Change, Vec<Revocation>) {
        let mine = self.names();
        let (mut change, mut revocations) = (Change::default(), Vec::new());
        let leaving = self.leaving.iter().filter(|user| has_finalizer(user));
        for user in leaving.filter(|user| !mine.contains(&name_of(user))) {
            if change.scram.deletions.len().max(revocations.len()) >= quotas::BATCH {
                self.again = Duration::ZERO;
                break;
            }
            let cached = self.cache.users.get(&user.name_any());
            let Some(others) = cached.and_then(|cached| cached.others.as_ref()) else {
                continue;
            };
            let more = deletion::change(user, others, snapshot);
            change.scram.deletions.extend(more.scram.deletions);
            change.quotas.extend(more.quotas);
            revocations.extend(revocation::of(user, others, &*self.cache, snapshot));
        }
        (change, revocations)
    }

    /// Has ACL Jobs write the ACLs that aren't in Kafka yet, and delete those that nobody should have.
    async fn jobs(
        &mut self,
        handle: &ClusterHandle,
        refused: &HashMap<String, ReadyState>,
        is_full: bool,
    ) -> Result<(), ReconcileError> {
        let Some(snapshot) = &self.cache.snapshot else {
            return Ok(());
        };
        let mut owners: HashMap<String, (Arc<KafkaUser>, Option<Others>)> = HashMap::new();
        let mut wanted: Vec<PrincipalAcls> = Vec::new();
        for user in &self.staying {
            let name = user.name_any();
            let Some(cached) = self.cache.users.get(&name).filter(|cached| cached.mark.is_some()) else {
                continue;
            };
            if refused.contains_key(&name) || (cached.settled && !is_full) {
                continue;
            }
            for grant in cached.grants.iter().filter(|grant| !self.cache.known.has(grant)) {
                owners.insert(grant.principal.clone(), (Arc::clone(user), cached.others.clone()));
                wanted.push(grant.clone());
            }
        }
        let users = validation::Users {
            staying: &self.staying,
            leaving: &self.leaving,
            cached: &self.cache.users,
        };
        let orphaned = validation::orphaned_acls(users, snapshot, self.prunes(handle), handle.identity.principals);
        let (kept, closed) = (self.kept(), self.cache.closed.clone());
        let nothing = BTreeSet::new();
        let orphaned = orphaned
            .iter()
            .map(|principal| PrincipalAcls::of(principal, kept.get(principal).unwrap_or(&nothing)));
        wanted.extend(orphaned.filter(|grant| !self.cache.known.has(grant)));
        let all: Vec<&PrincipalAcls> = wanted.iter().collect();
        let bindings = |grant: &PrincipalAcls| match owners.get(&grant.principal) {
            Some((user, others)) if grant.size > 0 => {
                let name = grant.principal.strip_prefix("User:").unwrap_or_default();
                grants::wanted(user, others.as_ref(), &closed, name)
            }
            _ => kept.get(&grant.principal).cloned().unwrap_or_default(),
        };
        let again = acls::run_acl_jobs(self.context, handle, self.cache, &all, bindings).await?;
        if let Some(again) = again {
            self.wait(again);
        }
        let now = self.context.now();
        if let Some(snapshot) = self.cache.snapshot.as_ref().filter(|_| self.cache.expects_acls(now)) {
            self.sooner(snapshot.pause());
        }
        let trouble = wanted.iter().find_map(|grant| self.cache.known.failure(grant));
        let trouble = trouble.map(|failure| format!("{} (next try in {} s)", failure.why, failure.wait(now).as_secs()));
        self.cache.report.trouble = trouble;
        Ok(())
    }

    /// ACLs that stay in Kafka when their resource is deleted, by principal.
    fn kept(&self) -> HashMap<String, BTreeSet<AclBinding>> {
        let others = |user: &Arc<KafkaUser>| {
            let others = self.cache.users.get(&user.name_any())?.others.as_ref()?;
            let name = name_of(user);
            let kept = deletion::kept(user, others, &name);
            (!kept.is_empty()).then(|| (format!("User:{name}"), kept))
        };
        self.leaving.iter().filter_map(others).collect()
    }

    /// Whether ACLs of principals without a `KafkaUser` are deleted. That's only so if the cluster asks for it, and
    /// never while a `KafkaUser` can't be read: the ACLs may belong to that user.
    pub(super) fn prunes(&self, handle: &ClusterHandle) -> bool {
        handle.cluster.security.prune && self.context.stores.users.is_complete(&handle.cluster.names.namespace)
    }
}

fn is_ready(user: &KafkaUser) -> bool {
    let generation = user.metadata.generation;
    let status = user.status.as_ref();
    status.is_some_and(|status| resource::is_ready(status.observed_generation, generation, &status.conditions))
}

fn quota_changes(user: &KafkaUser, cached: &UserCache, snapshot: &snapshot::UsersSnapshot) -> Vec<QuotaChange> {
    let change = |grant: &PrincipalAcls| {
        let name = grant.principal.strip_prefix("User:")?;
        let entity = quota::entity(name);
        let actual = snapshot.quotas.get(&entity);
        let none = BTreeSet::new();
        let others = cached.others.as_ref().map_or(&none, |others| &others.quotas);
        quota::change(entity.clone(), user.spec.quotas.as_ref(), actual, others)
    };
    cached.grants.iter().filter_map(change).collect()
}
