//! Runs ACL Jobs. ACLs that aren't known to be in Kafka are written to documents, which are named after the hash of
//! their content, and a Job applies them. What a Job has done is read from the Job, and everything else from Kafka, so a
//! new operator process doesn't repeat anything.
//!
//! A few Jobs may run at the same time, so that no user waits for another one's Job. This module must not start a Job for
//! a principal while another Job may still change that principal, whichever process started it: the older document could
//! be applied last.

use super::acl_job_permissions;
use super::acl_job_state::{self, End};
use super::cache::{RunningJob, UsersCache};
use super::principals::{bindings_of, name_of};
use crate::api::KafkaUser;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::error::ReconcileError;
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::{apply, request};
use crate::kafka::acls::AclBinding;
use crate::model::names::ClusterKey;
use crate::model::{ClusterNames, ports};
use crate::planner::acl::batches::{DOCUMENT, PrincipalAcls, size};
use crate::planner::acl::{AclDocument, SyncReport};
use crate::render::labels::CLUSTER as CLUSTER_LABEL;
use crate::render::labels::{COMPONENT, Component};
use crate::render::{self, ObjectKind};
use kube::ResourceExt;
use kube::api::ListParams;
use kube::core::DynamicObject;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

/// Wait before the next check of a running Job. Normally an event reports its end; this is for a missed event.
const RUNNING: Duration = Duration::from_secs(2);

/// Jobs that run at the same time. Each changes the ACLs of other principals.
const AT_ONCE: usize = 4;

/// Checks the running Jobs, and forgets those that have ended.
pub async fn follow(context: &Context, handle: &ClusterHandle, cache: &mut UsersCache) -> Result<(), ReconcileError> {
    if !cache.is_alone {
        let jobs = documents(context, &handle.key, ObjectKind::Job).await?;
        let runs = jobs
            .iter()
            .filter(|job| acl_job_state::ended(&job.data, context.now()).is_none());
        cache.jobs = runs
            .map(|job| RunningJob {
                name: job.name_any(),
                grants: None,
                start_problem: None,
                since: context.now(),
            })
            .collect();
        cache.is_alone = true;
    }
    let (mut open, mut problem) = (Vec::new(), None);
    for mut running in std::mem::take(&mut cache.jobs) {
        match has_ended(context, handle, cache, &mut running).await {
            Ok(true) => {}
            Ok(false) => open.push(running),
            Err(error) => {
                open.push(running);
                problem = Some(error);
            }
        }
    }
    cache.jobs = open;
    problem.map_or(Ok(()), Err)
}

/// Checks one Job, and notes what it has done. Returns whether it has ended.
async fn has_ended(
    context: &Context,
    handle: &ClusterHandle,
    cache: &mut UsersCache,
    running: &mut RunningJob,
) -> Result<bool, ReconcileError> {
    let key = ObjectKey::new(ObjectKind::Job, &handle.key.namespace, &running.name);
    let Some(job) = request::get(context, &key).await? else {
        if !running.is_done() {
            // Somebody has deleted the Job. Only Kafka shows which ACLs it has written.
            cache.snapshot = None;
        }
        return Ok(true);
    };
    match acl_job_state::ended(&job.data, context.now()) {
        None if running.is_done() => Ok(false),
        None if acl_job_state::has_succeeded(context, &job).await? => {
            note_applied(cache, running);
            Ok(false)
        }
        None => {
            running.start_problem = acl_job_state::start_problem(context, &job, running.start_problem.take()).await;
            Ok(false)
        }
        Some(End::Complete) => {
            note_applied(cache, running);
            Ok(true)
        }
        Some(End::Failed(why)) => {
            let report = acl_job_state::report(context, &handle.key.namespace, &running.name).await?;
            let cause = running.start_problem.take().and_then(|start_problem| start_problem.why);
            let why = cause.map_or_else(
                || format!("{why}; see the Job's log"),
                |cause| format!("its pod didn't start: {cause}"),
            );
            note_failure(context, cache, running, &why, report.as_ref());
            cache.snapshot = None;
            Ok(true)
        }
    }
}

/// Notes that Kafka has the ACLs of a Job. If they aren't known, Kafka is observed again.
fn note_applied(cache: &mut UsersCache, running: &mut RunningJob) {
    running.start_problem = None;
    let Some(grants) = running.grants.replace(HashMap::new()) else {
        cache.snapshot = None;
        return;
    };
    for grant in grants.values() {
        cache.known.note_applied(grant);
        if let Some(snapshot) = &mut cache.snapshot {
            snapshot.note_acls(grant);
        }
    }
}

/// Notes which principals didn't get their ACLs, and why. If the Job's report names the principals that failed, the
/// others aren't included.
fn note_failure(
    context: &Context,
    cache: &mut UsersCache,
    running: &RunningJob,
    why: &str,
    report: Option<&SyncReport>,
) {
    let own = |principal: &str| report.and_then(|report| report.per_principal.get(principal)?.error.as_deref());
    let anyone = report.is_some_and(|report| report.per_principal.values().any(|one| one.error.is_some()));
    let general = report.and_then(|report| report.error.as_deref());
    for grant in running.grants.iter().flat_map(HashMap::values) {
        let text = match own(&grant.principal) {
            Some(text) => text.to_owned(),
            None if anyone => continue,
            None => format!("Job {} failed: {}", running.name, general.unwrap_or(why)),
        };
        cache.known.failed(grant, &text, context.now());
    }
    tracing::warn!(job = running.name, why, error = general, "ACLs aren't in place");
}

/// Starts the next Job if ACLs are missing that no running Job writes. Returns when to check again.
pub async fn run_acl_jobs(
    context: &Context,
    handle: &ClusterHandle,
    cache: &mut UsersCache,
    wanted: &[&PrincipalAcls],
    bindings: impl Fn(&PrincipalAcls) -> BTreeSet<AclBinding>,
) -> Result<Option<Duration>, ReconcileError> {
    if cache.jobs.len() >= AT_ONCE {
        return Ok(Some(RUNNING));
    }
    let is_free = |grant: &&PrincipalAcls| !cache.jobs.iter().any(|job| job.changes(&grant.principal));
    let free = wanted.iter().copied().filter(is_free);
    let (next, wait) = cache.known.next(free, context.now());
    if next.is_empty() && !cache.jobs.is_empty() {
        return Ok(Some(wait.map_or(RUNNING, |wait| wait.min(RUNNING))));
    }
    if next.is_empty() {
        if wanted.is_empty() && !cache.is_clean {
            // The next reconciliation checks that the deletions took effect.
            cache.is_clean = remove_documents(context, &handle.key, &[]).await? == 0;
        }
        return Ok(wait);
    }
    cache.is_clean = false;
    let grants: Vec<PrincipalAcls> = next.into_iter().cloned().collect();
    let documents = in_documents(&grants, bindings);
    let texts: Vec<String> = documents.iter().map(AclDocument::to_json).collect();
    let hash = documents
        .into_iter()
        .fold(AclDocument::default(), AclDocument::and)
        .content_hash();
    let name = handle.cluster.names.acl_job(&hash);
    let running: Vec<&str> = cache.jobs.iter().map(|job| job.name.as_str()).collect();
    if !clear(context, &handle.key, &name, &running).await? {
        cache.is_alone = false;
        return Ok(Some(RUNNING));
    }
    acl_job_permissions::ensure(handle.admin.as_ref(), handle.identity.principals).await?;
    for child in children(context, handle, &hash, &texts) {
        if let Err(error) = apply::child(context, &handle.key.namespace, &child).await {
            // The API server may have created the object all the same, and the Job may end before the next
            // reconciliation.
            cache.is_alone = false;
            cache.snapshot = None;
            return Err(error);
        }
    }
    for grant in &grants {
        cache.known.changing(grant);
    }
    let grants = grants.into_iter().map(|grant| (grant.principal.clone(), grant));
    cache.jobs.push(RunningJob {
        name,
        grants: Some(grants.collect()),
        start_problem: None,
        since: context.now(),
    });
    Ok(Some(RUNNING))
}

/// Splits the ACLs into documents of limited size. The Job applies them together, so a principal's ACLs may continue in
/// the next document.
fn in_documents(
    grants: &[PrincipalAcls],
    bindings: impl Fn(&PrincipalAcls) -> BTreeSet<AclBinding>,
) -> Vec<AclDocument> {
    let (mut all, mut last, mut room) = (Vec::new(), AclDocument::default(), DOCUMENT);
    for grant in grants {
        last.managed_principals.insert(grant.principal.clone());
        room = room.saturating_sub(grant.principal.len());
        for binding in bindings(grant) {
            let size = size(&binding);
            if size > room {
                all.push(std::mem::take(&mut last));
                last.managed_principals.insert(grant.principal.clone());
                room = DOCUMENT;
            }
            room = room.saturating_sub(size);
            last.bindings.insert(binding);
        }
    }
    all.push(last);
    all
}

fn children(context: &Context, handle: &ClusterHandle, hash: &str, texts: &[String]) -> Vec<render::DesiredObject> {
    let nodes = handle.cluster.nodes(&handle.identity);
    let brokers = nodes.iter().filter(|node| node.roles.broker).take(5);
    let bootstrap: Vec<String> = brokers
        .map(|node| format!("{}:{}", node.names.host, ports::REPLICATION))
        .collect();
    let image = &context.settings.operator_image;
    render::acl_job(&handle.cluster, image, &bootstrap.join(","), hash, texts)
}

/// Names of the documents and of the Job with the first ACLs of a new cluster.
pub fn first(names: &ClusterNames, users: &[Arc<KafkaUser>]) -> Vec<(ObjectKind, String)> {
    let bindings = |user: &KafkaUser| bindings_of(user, &name_of(user));
    let all = users
        .iter()
        .map(|user| (format!("User:{}", name_of(user)), bindings(user)));
    let all: BTreeMap<String, BTreeSet<AclBinding>> = all.filter(|(_, bindings)| !bindings.is_empty()).collect();
    if all.is_empty() {
        return Vec::new();
    }
    let grants: Vec<PrincipalAcls> = all
        .iter()
        .map(|(principal, bindings)| PrincipalAcls::of(principal, bindings))
        .collect();
    let documents = in_documents(&grants, |grant| all.get(&grant.principal).cloned().unwrap_or_default());
    let count = documents.len();
    let hash = documents
        .into_iter()
        .fold(AclDocument::default(), AclDocument::and)
        .content_hash();
    let maps = (0..count).map(|index| (ObjectKind::ConfigMap, names.acl_document(&hash, index)));
    maps.chain([(ObjectKind::Job, names.acl_job(&hash))]).collect()
}

/// Deletes finished Jobs and their documents, but none of the Jobs that are known to run. Returns `false` if another Job
/// is running, or if a deleted Job still has the name of the next one. Reads from the API server, not from the cache.
async fn clear(context: &Context, key: &ClusterKey, next: &str, running: &[&str]) -> Result<bool, ReconcileError> {
    let mut jobs = documents(context, key, ObjectKind::Job).await?;
    jobs.retain(|job| !running.contains(&job.name_any().as_str()));
    if jobs
        .iter()
        .any(|job| acl_job_state::ended(&job.data, context.now()).is_none())
    {
        return Ok(false);
    }
    let is_free = jobs.iter().all(|job| job.name_any() != next);
    for job in jobs {
        let gone = ObjectKey::new(ObjectKind::Job, &key.namespace, &job.name_any());
        apply::delete(context, &gone, &job.uid().unwrap_or_default()).await?;
    }
    remove_documents(context, key, &[running, &[next]].concat()).await?;
    Ok(is_free)
}

/// Deletes the documents of finished Jobs, but not those of the Jobs to `keep`. Returns how many it found.
async fn remove_documents(context: &Context, key: &ClusterKey, keep: &[&str]) -> Result<usize, ReconcileError> {
    let is_kept = |name: &str| name.rsplit_once('-').is_some_and(|(job, _)| keep.contains(&job));
    let mut count = 0;
    for map in documents(context, key, ObjectKind::ConfigMap).await? {
        if is_kept(&map.name_any()) {
            continue;
        }
        let gone = ObjectKey::new(ObjectKind::ConfigMap, &key.namespace, &map.name_any());
        apply::delete(context, &gone, &map.uid().unwrap_or_default()).await?;
        count += 1;
    }
    Ok(count)
}

/// All Jobs or ConfigMaps for the ACLs of this cluster.
async fn documents(
    context: &Context,
    key: &ClusterKey,
    kind: ObjectKind,
) -> Result<Vec<DynamicObject>, ReconcileError> {
    let selector = format!(
        "{CLUSTER_LABEL}={},{COMPONENT}={}",
        key.name,
        Component::AclSync.as_str()
    );
    let api = request::api(context, kind, &key.namespace);
    let parameters = ListParams::default().labels(&selector);
    let list = request::bounded("list", kind.as_str(), &key.namespace, "", api.list(&parameters)).await?;
    Ok(list.items)
}
