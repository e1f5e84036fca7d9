//! Restarts of pods: checks whether Kubernetes would admit the replacement and allow the eviction, then evicts or
//! deletes the pod. Every request names the uid of the pod that was chosen.

use super::pod_dry_run::{Creator, MAX_REJECTION_CHARS};
use super::pod_rejection::PodSource;
use super::{mounts, pod_dry_run};
use crate::error::ReconcileError;
use crate::k8s::access::Kubernetes;
use crate::k8s::request::bounded;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Pod, PodTemplateSpec};
use k8s_openapi::api::policy::v1::Eviction;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{DeleteOptions, ObjectMeta, Preconditions};
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, PostParams};
use productionkafka_api::json;
use productionkafka_decisions::model::text::first_chars;
use productionkafka_decisions::render::{DesiredObject, labels};
use productionkafka_runtime::metrics::Verb;

/// Checks whether Kubernetes would admit the replacement of `pod`, and whether all objects that it mounts exist.
/// Returns the reason if not, or not yet. `wanted`: the StatefulSet that the replacement will be created from; `None`
/// means the live one.
pub async fn dry_run_replacement(
    kubernetes: &Kubernetes,
    namespace: &str,
    set: &str,
    wanted: Option<&DesiredObject>,
    pod: Option<&Pod>,
) -> Result<Option<String>, ReconcileError> {
    let sets: Api<StatefulSet> = Api::namespaced(kubernetes.client.clone(), namespace);
    let live = bounded("get", "StatefulSet", namespace, set, sets.get(set)).await?;
    let observed_generation = live.status.as_ref().and_then(|status| status.observed_generation);
    if observed_generation < live.metadata.generation {
        return Ok(Some(format!(
            "Kubernetes hasn't observed the last change of StatefulSet {set} yet"
        )));
    }

    let uid = live.uid().unwrap_or_default();
    let pool = live.labels().get(labels::POOL).cloned().unwrap_or_default();
    let creator = Creator::of_stateful_set(namespace, set, uid, PodSource::Pool(&pool));
    let wanted = wanted.and_then(template);
    let Some(template) = wanted.or_else(|| live.spec.map(|spec| spec.template)) else {
        return Ok(None);
    };

    if let Some(missing) = mounts::missing(kubernetes, namespace, &template, &[]).await? {
        return Ok(Some(missing));
    }
    pod_dry_run::refusal(kubernetes, creator, template, pod).await
}

fn template(set: &DesiredObject) -> Option<PodTemplateSpec> {
    let template = set.body.pointer("/spec/template")?;
    json::typed(template).ok()
}

/// How a pod is removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RemovalMethod {
    /// Respects PodDisruptionBudgets.
    Evict,
    /// Only checks whether Kubernetes would evict the pod.
    DryRun,
    Delete,
    /// Deletes the pod without waiting for its kubelet. Its processes may still run, so never do this to a Kafka node.
    Force,
}

/// Result of an eviction or deletion.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Removal {
    Done,
    /// The pod is already gone, or another one has replaced it. The next observation shows which.
    Gone,
    Refused(String),
}

impl Removal {
    /// Why Kubernetes refuses to remove the pod now.
    pub fn refusal(self) -> Option<String> {
        match self {
            Self::Refused(why) => Some(why),
            Self::Done | Self::Gone => None,
        }
    }
}

#[derive(Clone, Copy)]
pub struct PodReference<'a> {
    pub namespace: &'a str,
    pub name: &'a str,
    pub uid: &'a str,
}

/// Evicts or deletes the pod if it still has this uid.
pub async fn evict_or_delete(
    kubernetes: &Kubernetes,
    pod: PodReference<'_>,
    how: RemovalMethod,
    grace_seconds: Option<u32>,
) -> Result<Removal, ReconcileError> {
    let PodReference { namespace, name, uid } = pod;
    kubernetes.ensure_leader()?;

    let pods: Api<Pod> = Api::namespaced(kubernetes.client.clone(), namespace);
    let result = if matches!(how, RemovalMethod::Delete | RemovalMethod::Force) {
        let parameters = DeleteParams {
            grace_period_seconds: if how == RemovalMethod::Force {
                Some(0)
            } else {
                grace_seconds
            },
            preconditions: Some(kube::api::Preconditions {
                uid: Some(uid.to_owned()),
                resource_version: None,
            }),
            ..DeleteParams::default()
        };
        let deleted = pods.delete(name, &parameters);
        bounded("delete", "Pod", namespace, name, deleted).await.map(drop)
    } else {
        let evicted = post_eviction(&pods, name, uid, how == RemovalMethod::DryRun, grace_seconds);
        bounded("evict", "Pod", namespace, name, evicted).await
    };

    match result {
        Ok(()) => {
            match how {
                RemovalMethod::Evict => kubernetes.metrics.kube_write("Pod", Verb::Evict),
                RemovalMethod::Delete | RemovalMethod::Force => kubernetes.metrics.kube_write("Pod", Verb::Delete),
                RemovalMethod::DryRun => {}
            }
            Ok(Removal::Done)
        }
        Err(error) => {
            let answer = pod_dry_run::answer(&error);
            let code = answer.as_ref().map(|(code, _)| *code);
            match (answer.and_then(rejection), code) {
                (Some(why), _) => Ok(Removal::Refused(why)),
                (None, Some(404 | 409)) => Ok(Removal::Gone),
                _ => Err(error),
            }
        }
    }
}

/// Why the API server doesn't allow the eviction or deletion now; `None` if the request failed for another reason.
fn rejection((code, message): (u16, String)) -> Option<String> {
    let why = match code {
        // An overloaded API server responds with the same code.
        429 if message.contains("disruption budget") => message,
        // The eviction API doesn't support pods that two budgets select. The operator's own budgets never overlap.
        500 if message.contains("more than one PodDisruptionBudget") => {
            format!("{message} Delete the disruption budget that isn't the operator's")
        }
        // A policy that freezes changes, or the operator's own policy, which rejects writes of a replica that isn't the
        // leader.
        _ if is_admission(&message) => message,
        _ => return None,
    };

    Some(first_chars(&why, MAX_REJECTION_CHARS))
}

/// Recognises a rejection by an admission policy or webhook by its text, because either may choose any code.
fn is_admission(message: &str) -> bool {
    message.contains(" denied request: ") || message.contains(" denied the request")
}

/// Used instead of `Api::evict`: kube 5 names its options `delete_options`, which the API server doesn't know, so the
/// precondition would be lost.
async fn post_eviction(
    pods: &Api<Pod>,
    name: &str,
    uid: &str,
    dry_run: bool,
    grace_seconds: Option<u32>,
) -> Result<(), kube::Error> {
    let eviction = Eviction {
        metadata: ObjectMeta {
            name: Some(name.to_owned()),
            ..ObjectMeta::default()
        },
        delete_options: Some(DeleteOptions {
            preconditions: Some(Preconditions {
                uid: Some(uid.to_owned()),
                resource_version: None,
            }),
            grace_period_seconds: grace_seconds.map(i64::from),
            ..DeleteOptions::default()
        }),
    };

    let parameters = PostParams {
        dry_run,
        ..PostParams::default()
    };
    let answer = pods.create_subresource::<_, serde_json::Value>("eviction", name, &parameters, &eviction);
    answer.await.map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejections_by_budgets_and_policies_are_distinguished_from_failures() {
        let rejected = |code, message: &str| rejection((code, message.to_owned()));
        let budget = "Cannot evict pod as it would violate the pod's disruption budget.";
        assert_eq!(rejected(429, budget).as_deref(), Some(budget));

        let two = "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.";
        assert!(rejected(500, two).unwrap().ends_with("that isn't the operator's"));

        let policy =
            "pods \"a\" is forbidden: ValidatingAdmissionPolicy 'freeze' with binding 'freeze' denied request: no";
        let webhook = "admission webhook \"freeze.example.com\" denied the request: ";
        for code in [400, 403, 409, 422] {
            assert_eq!(rejected(code, policy).as_deref(), Some(policy), "{code}");
            let long = format!("{webhook}{}", "ä".repeat(5_000));
            assert_eq!(
                rejected(code, &long).unwrap().chars().count(),
                MAX_REJECTION_CHARS,
                "{code}"
            );
        }

        let rights = "pods \"a\" is forbidden: User \"b\" cannot create resource \"pods/eviction\"";
        for (code, message) in [
            (403, rights),
            (409, "the UID in the precondition"),
            (500, "etcdserver: request timed out"),
            (429, "Too many requests, please try again later."),
        ] {
            assert_eq!(rejected(code, message), None, "{message}");
        }
    }
}
