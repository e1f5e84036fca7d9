//! Follows the running ACL Jobs in Kubernetes: how each ended, what its pod reported, and why a pod doesn't start. What
//! a Job has done is read from the Job, and everything else from Kafka, so a new operator process doesn't repeat
//! anything.

use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::cluster::snapshot::objects::list_of;
use crate::controller::context::Context;
use crate::controller::users::cache::UsersCache;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::pods::pod_dry_run::{self, Creator};
use crate::k8s::pods::pod_rejection::PodSource;
use crate::k8s::{apply, request};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{ContainerStateTerminated, Pod, PodTemplateSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::ResourceExt;
use kube::api::ListParams;
use kube::core::DynamicObject;
use productionkafka_api::json;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::users::acl::SyncReport;
use productionkafka_decisions::planner::users::known::{RunningJob, StartProblem};
use productionkafka_decisions::render::labels::{CLUSTER, COMPONENT, Component};
use productionkafka_decisions::render::{ACL_CONTAINER, ObjectKind};
use serde_json::Value;
use std::collections::HashMap;

/// A younger Job isn't examined: its pod usually needs this time to start.
const USUAL_START_TIME: SignedDuration = SignedDuration::from_secs(20);

/// How long the result of an examination is reused.
const EXAMINATION_INTERVAL: SignedDuration = SignedDuration::from_secs(20);

/// Extra time for clocks that differ. The process in the pod ends by itself at the Job's deadline.
const CLOCK_SKEW_MARGIN: SignedDuration = SignedDuration::from_mins(1);

/// Checks the running Jobs, and forgets those that have ended.
pub async fn follow(context: &Context, handle: &ClusterHandle, cache: &mut UsersCache) -> Result<(), ReconcileError> {
    if !cache.acls.has_listed_jobs {
        let jobs = list(context, &handle.key, ObjectKind::Job).await?;
        let unfinished = jobs.iter().filter(|job| ended(&job.data, context.now()).is_none());
        cache.acls.jobs = unfinished
            .map(|job| RunningJob {
                name: job.name_any(),
                grants: None,
                start_problem: None,
                since: context.now(),
            })
            .collect();
        cache.acls.has_listed_jobs = true;
    }

    let mut still_running = Vec::new();
    let mut problem = None;
    for mut running in std::mem::take(&mut cache.acls.jobs) {
        match has_ended(context, handle, cache, &mut running).await {
            Ok(true) => {}
            Ok(false) => still_running.push(running),
            Err(error) => {
                still_running.push(running);
                problem = Some(error);
            }
        }
    }

    cache.acls.jobs = still_running;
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

    let mut end = ended(&job.data, context.now());
    let mut is_kept_by_sidecar = false;
    if end.is_none() && !running.is_done() {
        let pods = own_pods(context, &job).await?;
        end = pods.iter().find_map(end_beside_sidecar);
        is_kept_by_sidecar = end.is_some();

        // Kubernetes marks the Job as complete only a second or more after its pod.
        if end.is_none() && pods.iter().any(has_succeeded) {
            note_applied(cache, running);
        }
    }

    let Some(end) = end else {
        if !running.is_done() {
            running.start_problem = start_problem(context, &job, running.start_problem.take()).await;
        }
        return Ok(false);
    };

    note_end(context, handle, cache, running, end).await?;
    // Otherwise it would run until its deadline, and keep the next Jobs waiting.
    if is_kept_by_sidecar {
        apply::delete(context, &key, &job.uid().unwrap_or_default()).await?;
    }
    Ok(true)
}

async fn note_end(
    context: &Context,
    handle: &ClusterHandle,
    cache: &mut UsersCache,
    running: &mut RunningJob,
    end: End,
) -> Result<(), ReconcileError> {
    match end {
        End::Complete => note_applied(cache, running),
        End::Failed(why) => {
            let report = report(context, &handle.key.namespace, &running.name).await?;
            let cause = running.start_problem.take().and_then(|start_problem| start_problem.why);
            let why = cause.map_or_else(
                || format!("{why}; see the Job's log"),
                |cause| format!("its pod didn't start: {cause}"),
            );
            note_failure(context, cache, running, &why, report.as_ref());
            cache.snapshot = None;
        }
    }
    Ok(())
}

/// Notes that Kafka has the ACLs of a Job. If they aren't known, Kafka is observed again.
fn note_applied(cache: &mut UsersCache, running: &mut RunningJob) {
    running.start_problem = None;
    let Some(grants) = running.grants.replace(HashMap::new()) else {
        cache.snapshot = None;
        return;
    };

    for grant in grants.values() {
        cache.acls.in_kafka.note_applied(grant);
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
    let error_of = |principal: &str| report.and_then(|report| report.per_principal.get(principal)?.error.as_deref());
    let names_principals =
        report.is_some_and(|report| report.per_principal.values().any(|outcome| outcome.error.is_some()));
    let job_error = report.and_then(|report| report.error.as_deref());

    for grant in running.grants.iter().flat_map(HashMap::values) {
        let text = match error_of(&grant.principal) {
            Some(text) => text.to_owned(),
            None if names_principals => continue,
            None => format!("Job {} failed: {}", running.name, job_error.unwrap_or(why)),
        };
        cache.acls.in_kafka.failed(grant, &text, context.now());
    }

    tracing::warn!(job = running.name, why, error = job_error, "ACLs aren't in place");
}

/// All Jobs or ConfigMaps for the ACLs of this cluster.
pub async fn list(context: &Context, key: &ClusterKey, kind: ObjectKind) -> Result<Vec<DynamicObject>, ReconcileError> {
    let selector = format!("{CLUSTER}={},{COMPONENT}={}", key.name, Component::AclSync.as_str());
    let api = request::api(context, kind, &key.namespace);
    let parameters = ListParams::default().labels(&selector);
    let list = request::bounded("list", kind.as_str(), &key.namespace, "", api.list(&parameters)).await?;
    Ok(list.items)
}

pub enum End {
    Complete,
    Failed(String),
}

/// How a Job ended; `None` if it hasn't. While the pod is on a Kubernetes node that doesn't answer, Kubernetes doesn't
/// mark the Job as failed. It counts as failed once the process in the pod must have ended by itself.
pub fn ended(job: &Value, now: Timestamp) -> Option<End> {
    let conditions = job.pointer("/status/conditions")?.as_array()?;
    let text = |condition: &Value, field: &str| {
        condition
            .get(field)
            .and_then(Value::as_str)
            .unwrap_or_default()
            .to_owned()
    };

    let deadline = job.pointer("/spec/activeDeadlineSeconds").and_then(Value::as_i64);
    let is_over = |condition: &Value| {
        let since = text(condition, "lastTransitionTime").parse::<Timestamp>().ok();
        let max_run_time = SignedDuration::from_secs(deadline.unwrap_or_default()) + CLOCK_SKEW_MARGIN;
        deadline.is_some() && since.is_some_and(|since| now.duration_since(since) > max_run_time)
    };

    conditions
        .iter()
        .filter(|condition| text(condition, "status") == "True")
        .find_map(|condition| match text(condition, "type").as_str() {
            "Complete" => Some(End::Complete),
            "Failed" => Some(End::Failed(text(condition, "message"))),
            "FailureTarget" if is_over(condition) => Some(End::Failed(format!(
                "{}; its pod is on a Kubernetes node that doesn't answer",
                text(condition, "message")
            ))),
            _ => None,
        })
}

async fn pods(context: &Context, namespace: &str, job: &str) -> Result<Vec<Pod>, ReconcileError> {
    let parameters = ListParams::default().labels(&format!("batch.kubernetes.io/job-name={job}"));
    let mut pods: Vec<Pod> = list_of(context, namespace, &parameters).await?;
    pods.sort_by_key(ResourceExt::creation_timestamp);
    Ok(pods)
}

/// What the Job's last pod reported when it ended.
async fn report(context: &Context, namespace: &str, job: &str) -> Result<Option<SyncReport>, ReconcileError> {
    let pods = pods(context, namespace, job).await?;
    let message = |pod: &Pod| serde_json::from_str(own_container_end(pod)?.message.as_deref()?).ok();

    Ok(pods.iter().rev().find_map(message))
}

/// The pods of this Job, without those of a deleted one that had the same name.
async fn own_pods(context: &Context, job: &DynamicObject) -> Result<Vec<Pod>, ReconcileError> {
    let namespace = job.namespace().unwrap_or_default();
    let uid = job.uid();

    let mut pods = pods(context, &namespace, &job.name_any()).await?;
    pods.retain(|pod| {
        let mut owners = pod.owner_references().iter();
        owners.any(|owner| Some(&owner.uid) == uid.as_ref())
    });
    Ok(pods)
}

fn has_succeeded(pod: &Pod) -> bool {
    pod.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("Succeeded")
}

fn own_container_end(pod: &Pod) -> Option<&ContainerStateTerminated> {
    let mut containers = pod.status.as_ref()?.container_statuses.as_ref()?.iter();
    let own = containers.find(|container| container.name == ACL_CONTAINER)?;
    own.state.as_ref()?.terminated.as_ref()
}

/// How the Job's own container has ended, if a webhook has added another one that keeps the pod running.
fn end_beside_sidecar(pod: &Pod) -> Option<End> {
    let has_sidecar = pod.spec.as_ref()?.containers.len() > 1;
    let is_running = pod.status.as_ref()?.phase.as_deref() == Some("Running");
    if !has_sidecar || !is_running {
        return None;
    }

    Some(match own_container_end(pod)?.exit_code {
        0 => End::Complete,
        code => End::Failed(format!("its container has ended with exit code {code}")),
    })
}

/// Examines a Job that should have ended by now. `known`: result of the last examination.
async fn start_problem(context: &Context, job: &DynamicObject, known: Option<StartProblem>) -> Option<StartProblem> {
    let now = context.now();
    let age = now.duration_since(job.creation_timestamp()?.0);
    if age < USUAL_START_TIME {
        return None;
    }
    if let Some(known) = known.filter(|known| is_recent(known.at, EXAMINATION_INTERVAL, now)) {
        return Some(known);
    }

    let why = match diagnose_start(context, job).await {
        Ok(why) => why,
        Err(error) => {
            tracing::debug!(job = job.name_any(), error = %error.chain(), "can't find out why a Job takes long");
            None
        }
    };
    Some(StartProblem { at: now, why })
}

/// Why the pod of the Job doesn't start. If the Job has no pod, a dry run shows whether Kubernetes rejects it.
async fn diagnose_start(context: &Context, job: &DynamicObject) -> Result<Option<String>, ReconcileError> {
    let namespace = job.namespace().unwrap_or_default();
    let name = job.name_any();
    if let Some(pod) = pods(context, &namespace, &name).await?.last() {
        let observed = KafkaPod::of(pod);
        return Ok(observed.trouble.or(observed.waiting));
    }

    let Ok(template) = json::typed::<PodTemplateSpec>(&job.data.pointer("/spec/template")) else {
        return Ok(None);
    };

    let creator = Creator {
        namespace: &namespace,
        owner: OwnerReference {
            api_version: "batch/v1".to_owned(),
            kind: "Job".to_owned(),
            uid: job.uid().unwrap_or_default(),
            name,
            controller: Some(true),
            block_owner_deletion: None,
        },
        labels: Vec::new(),
        source: PodSource::AclJob,
    };
    pod_dry_run::refusal(context, creator, template, None).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_job_on_a_lost_kubernetes_node_ends_when_its_process_has_ended() {
        let job = |kind: &str| {
            json!({
                "spec": {"activeDeadlineSeconds": 120},
                "status": {"conditions": [{
                    "type": kind, "status": "True", "message": "too long", "lastTransitionTime": "2026-01-01T00:00:00Z",
                }]},
            })
        };
        let at = |text: &str| text.parse::<Timestamp>().unwrap();
        let soon = at("2026-01-01T00:02:59Z");
        let late = at("2026-01-01T00:03:01Z");

        assert!(matches!(ended(&job("Complete"), soon), Some(End::Complete)));
        assert!(matches!(ended(&job("Failed"), soon), Some(End::Failed(why)) if why == "too long"));
        assert!(ended(&job("FailureTarget"), soon).is_none());
        assert!(matches!(ended(&job("FailureTarget"), late), Some(End::Failed(why)) if why.contains("doesn't answer")));
        assert!(ended(&json!({}), late).is_none());
    }
}
