//! Reads the state of an ACL Job from Kubernetes: how it ended, what its pod reported, and why the pod doesn't start.

use crate::controller::context::Context;
use crate::controller::error::ReconcileError;
use crate::controller::kafka_pods::KafkaPod;
use crate::k8s::age::is_recent;
use crate::k8s::pod_dry_run;
use crate::k8s::pod_dry_run::Creator;
use crate::k8s::request;
use crate::planner::acl::SyncReport;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{Pod, PodTemplateSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use kube::core::DynamicObject;
use serde_json::Value;

/// A younger Job isn't examined: its pod usually needs this time to start.
const USUAL: SignedDuration = SignedDuration::from_secs(20);
/// How long the result of an examination is reused.
const HOLDS: SignedDuration = SignedDuration::from_secs(20);
/// Extra time for clocks that differ. The process in the pod ends by itself at the Job's deadline.
const MARGIN: SignedDuration = SignedDuration::from_mins(1);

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
        let ends = SignedDuration::from_secs(deadline.unwrap_or_default()) + MARGIN;
        deadline.is_some() && since.is_some_and(|since| now.duration_since(since) > ends)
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
    let api: Api<Pod> = Api::namespaced(context.client.clone(), namespace);
    let parameters = ListParams::default().labels(&format!("batch.kubernetes.io/job-name={job}"));
    let list = request::bounded("list", "Pod", namespace, "", api.list(&parameters)).await?;
    let mut pods = list.items;
    pods.sort_by_key(ResourceExt::creation_timestamp);
    Ok(pods)
}

/// What the Job's last pod reported when it ended.
pub async fn report(context: &Context, namespace: &str, job: &str) -> Result<Option<SyncReport>, ReconcileError> {
    let pods = pods(context, namespace, job).await?;
    let message = |pod: &Pod| {
        let containers = pod.status.as_ref()?.container_statuses.as_ref()?;
        let ended = containers.first()?.state.as_ref()?.terminated.as_ref()?;
        serde_json::from_str(ended.message.as_deref()?).ok()
    };
    Ok(pods.iter().rev().find_map(message))
}

/// Whether a pod of the Job has ended with success. Kubernetes marks the Job as complete only a second or more later.
pub async fn has_succeeded(context: &Context, job: &DynamicObject) -> Result<bool, ReconcileError> {
    let (namespace, uid) = (job.namespace().unwrap_or_default(), job.uid());
    let pods = pods(context, &namespace, &job.name_any()).await?;
    Ok(pods.iter().any(|pod| {
        let phase = pod.status.as_ref().and_then(|status| status.phase.as_deref());
        let is_own = pod
            .owner_references()
            .iter()
            .any(|owner| Some(&owner.uid) == uid.as_ref());
        is_own && phase == Some("Succeeded")
    }))
}

/// Why the pod of a Job doesn't start, and when that was examined.
#[derive(Clone, Debug)]
pub struct StartProblem {
    at: Timestamp,
    pub why: Option<String>,
}

/// Examines a Job that should have ended by now. `known`: result of the last examination.
pub async fn start_problem(
    context: &Context,
    job: &DynamicObject,
    known: Option<StartProblem>,
) -> Option<StartProblem> {
    let now = context.now();
    let age = now.duration_since(job.creation_timestamp()?.0);
    if age < USUAL {
        return None;
    }
    if let Some(known) = known.filter(|known| is_recent(known.at, HOLDS, now)) {
        return Some(known);
    }
    let why = match why(context, job).await {
        Ok(why) => why,
        Err(error) => {
            tracing::debug!(job = job.name_any(), error = %error.chain(), "can't find out why a Job takes long");
            None
        }
    };
    Some(StartProblem { at: now, why })
}

async fn why(context: &Context, job: &DynamicObject) -> Result<Option<String>, ReconcileError> {
    let (namespace, name) = (job.namespace().unwrap_or_default(), job.name_any());
    if let Some(pod) = pods(context, &namespace, &name).await?.last() {
        let fact = KafkaPod::of(pod);
        return Ok(fact.trouble.or(fact.waiting));
    }
    let template = job.data.pointer("/spec/template").cloned().unwrap_or_default();
    let Ok(template) = serde_json::from_value::<PodTemplateSpec>(template) else {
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
        let (soon, late) = (at("2026-01-01T00:02:59Z"), at("2026-01-01T00:03:01Z"));
        assert!(matches!(ended(&job("Complete"), soon), Some(End::Complete)));
        assert!(matches!(ended(&job("Failed"), soon), Some(End::Failed(why)) if why == "too long"));
        assert!(ended(&job("FailureTarget"), soon).is_none());
        assert!(matches!(ended(&job("FailureTarget"), late), Some(End::Failed(why)) if why.contains("doesn't answer")));
        assert!(ended(&json!({}), late).is_none());
    }
}
