//! Checks with a dry run whether Kubernetes would admit a pod. Admission policies also judge names, labels and owners,
//! so the trial pod is built like the controller of its owner would build it.

use super::pod_rejection::{self, PodSource};
use super::quota;
use crate::error::ReconcileError;
use crate::k8s::access::Kubernetes;
use crate::k8s::request::bounded;
use k8s_openapi::api::core::v1::{Pod, PodTemplateSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::ResourceExt;
use kube::api::{Api, PostParams};

/// Maximum length of a rejection in a status, in characters, because webhooks may return messages of any length.
pub const MAX_REJECTION_CHARS: usize = 400;

/// The object whose controller would create the pod.
pub struct Creator<'a> {
    pub namespace: &'a str,
    pub owner: OwnerReference,
    /// Labels that the controller adds.
    pub labels: Vec<(&'a str, String)>,
    pub source: PodSource<'a>,
}

impl<'a> Creator<'a> {
    pub fn of_stateful_set(namespace: &'a str, name: &str, uid: String, source: PodSource<'a>) -> Self {
        Self {
            namespace,
            owner: OwnerReference {
                api_version: "apps/v1".to_owned(),
                kind: "StatefulSet".to_owned(),
                name: name.to_owned(),
                uid,
                controller: Some(true),
                // It would need permission to update the finalizers of the StatefulSet.
                block_owner_deletion: None,
            },
            labels: vec![
                ("statefulset.kubernetes.io/pod-name", format!("{name}-0")),
                ("apps.kubernetes.io/pod-index", "0".to_owned()),
            ],
            source,
        }
    }
}

/// Why the pod would be rejected, in the words of the API server or an admission policy. `old_pod`: a pod that ends
/// before this one starts, so its share of a quota becomes free.
pub async fn refusal(
    kubernetes: &Kubernetes,
    creator: Creator<'_>,
    template: PodTemplateSpec,
    old_pod: Option<&Pod>,
) -> Result<Option<String>, ReconcileError> {
    let namespace = creator.namespace;
    let name = creator.owner.name.clone();
    let source = creator.source;
    let pod = trial_pod(creator, template);

    let pods: Api<Pod> = Api::namespaced(kubernetes.client.clone(), namespace);
    let parameters = PostParams {
        dry_run: true,
        ..PostParams::default()
    };
    let created = pods.create(&parameters, &pod);
    let Err(error) = bounded("rehearse", "Pod", namespace, &name, created).await else {
        return Ok(None);
    };

    match answer(&error) {
        Some((403, message)) if old_pod.is_some_and(|old_pod| quota::suffices_without(old_pod, &message)) => Ok(None),
        Some((code, message)) if is_rejection(code, &message) => {
            let cause = reason(&message, &pod);
            Ok(Some(pod_rejection::explained(cause, source, MAX_REJECTION_CHARS)))
        }
        _ => Err(error),
    }
}

/// Whether the API server would also reject the real pod: an admission policy rejects it, or a webhook that must admit
/// it doesn't answer. Code 429 only means that the API server is overloaded.
fn is_rejection(code: u16, message: &str) -> bool {
    match code {
        429 => false,
        400..500 => true,
        _ => message.contains("failed calling webhook"),
    }
}

/// The message without the name of the trial pod, which never exists.
fn reason<'m>(message: &'m str, pod: &Pod) -> &'m str {
    let prefix = format!("pods \"{}\" is forbidden: ", pod.name_any());
    message.strip_prefix(prefix.as_str()).unwrap_or(message)
}

/// Code and message of the API server's response, if there was one.
pub fn answer(error: &ReconcileError) -> Option<(u16, String)> {
    match error {
        ReconcileError::Kubernetes { source, .. } => match source.as_ref() {
            kube::Error::Api(status) => Some((status.code, status.message.clone())),
            _ => None,
        },
        _ => None,
    }
}

/// The trial pod, with a name of its own.
fn trial_pod(creator: Creator<'_>, template: PodTemplateSpec) -> Pod {
    let mut metadata = template.metadata.unwrap_or_default();
    metadata.name = Some(format!("{}-rehearsal", creator.owner.name));
    metadata.namespace = Some(creator.namespace.to_owned());
    let labels = metadata.labels.get_or_insert_default();
    labels.extend(creator.labels.into_iter().map(|(key, value)| (key.to_owned(), value)));
    metadata.owner_references = Some(vec![creator.owner]);

    Pod {
        metadata,
        spec: template.spec,
        status: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_webhook_that_does_not_answer_rejects_the_pod() {
        let webhook =
            "Internal error occurred: failed calling webhook \"injector.example.com\": service \"injector\" not found";
        for (code, message, expected) in [
            (500, webhook, true),
            (403, "exceeded quota: team", true),
            (429, "too many requests", false),
            (500, "etcdserver: request timed out", false),
        ] {
            assert_eq!(is_rejection(code, message), expected, "{code} {message}");
        }
    }

    #[test]
    fn the_trial_has_the_owner_and_the_labels_of_the_real_pod() {
        let template = json!({"metadata": {"labels": {"team": "a"}}, "spec": {"containers": []}});
        let creator = Creator {
            namespace: "kafka",
            owner: OwnerReference {
                kind: "StatefulSet".into(),
                name: "orders-brokers-100".into(),
                ..OwnerReference::default()
            },
            labels: vec![("apps.kubernetes.io/pod-index", "0".into())],
            source: PodSource::Pool("brokers"),
        };

        let pod = trial_pod(creator, serde_json::from_value(template).unwrap());
        let message = "pods \"orders-brokers-100-rehearsal\" is forbidden: exceeded quota: team";
        assert_eq!(reason(message, &pod), "exceeded quota: team");

        let pod = serde_json::to_value(pod).unwrap();
        assert_eq!(pod["metadata"]["name"], "orders-brokers-100-rehearsal");
        assert_eq!(pod["metadata"]["ownerReferences"][0]["name"], "orders-brokers-100");
        assert_eq!(
            pod["metadata"]["labels"],
            json!({"team": "a", "apps.kubernetes.io/pod-index": "0"})
        );
    }
}
