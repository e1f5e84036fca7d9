//! Helpers for the operator's resources: build manifests, wait until one is ready, delete a namespace quickly.

use super::diagnosis::{self, kinds};
use super::objects::{Condition, Resource, name_of};
use super::{Context, Report, install};
use anyhow::{Result, bail, ensure};
pub use json_patch::merge;

/// `maintenance.canarySoak` of shared clusters. The default adds 40 seconds to each rolling update.
pub const SHORT_CANARY_SOAK: &str = "5s";
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;

/// Ends a suite. If a test failed, it prints the state of the namespace and keeps it. Otherwise it deletes the
/// namespace.
pub fn end(context: &Context, namespace: &str, report: Report) -> Result<Report> {
    if report.failed.is_empty() {
        discard(context, namespace)?;
    } else {
        diagnosis::print(context, namespace, install::NAMESPACE);
    }
    Ok(report)
}

/// A resource of one of the operator's kinds.
pub fn resource(kind: &str, namespace: &str, name: &str, spec: &Value) -> Value {
    let metadata = json!({"name": name, "namespace": namespace});
    json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec})
}

/// A small node pool with one role.
pub fn pool(name: &str, role: &str, replicas: i32) -> Value {
    json!({
        "name": name,
        "roles": [role],
        "replicas": replicas,
        "storage": {"volumes": [{"size": "1Gi"}]},
        "resources": {"requests": {"cpu": "50m", "memory": "512Mi"}, "limits": {"memory": "1Gi"}},
    })
}

/// Waits until `object`, for example `pk/orders`, is ready. On timeout, the error includes its conditions.
pub fn wait_ready(context: &Context, namespace: &str, object: &str, timeout: Duration) -> Result<Resource> {
    context.wait_until(&format!("{object} is Ready"), timeout, || {
        let resource: Resource = context.get(namespace, &[object])?;
        if resource.holds("Ready") {
            return Ok(Some(resource));
        }
        bail!("{}", resource.summary())
    })
}

/// Fails unless a request was rejected with these words. Any other error would prove nothing.
pub fn ensure_rejected<T>(answer: Result<T>, words: &str) -> Result<()> {
    let Some(error) = answer.err() else {
        bail!("the request was accepted, instead of rejected with {words:?}");
    };
    let said = format!("{error:#}");
    ensure!(said.contains(words), "{said}");
    Ok(())
}

/// A value of a Secret.
pub fn secret_text(context: &Context, namespace: &str, secret: &str, key: &str) -> Result<String> {
    let template = format!("go-template={{{{index .data {key:?} | base64decode}}}}");
    context.kubectl(&["-n", namespace, "get", "secret", secret, "-o", &template])
}

/// Deletes a namespace and everything in it.
pub fn clean(context: &Context, namespace: &str) -> Result<()> {
    empty(context, namespace)?;
    context.delete_namespace(namespace)
}

/// Like [`clean`], but waits only for the pods. Kubernetes deletes the rest while the next suite starts.
pub fn discard(context: &Context, namespace: &str) -> Result<()> {
    empty(context, namespace)?;
    context.allow_namespace_deletion(namespace)?;
    let words = ["delete", "namespace", namespace, "--ignore-not-found", "--wait=false"];
    context.kubectl(&words).map(drop)
}

/// Deletes the resources and pods of a namespace.
fn empty(context: &Context, namespace: &str) -> Result<()> {
    let kinds = kinds(context)?;
    if !kinds.is_empty() {
        orphan(context, namespace, &kinds)?;
    }
    stop_pods(context, namespace)
}

/// Deletes objects but not their dependents, because garbage collection would give each pod its whole grace period.
fn orphan(context: &Context, namespace: &str, kinds: &str) -> Result<()> {
    let words = [
        "-n",
        namespace,
        "delete",
        kinds,
        "--all",
        "--cascade=orphan",
        "--wait=false",
    ];
    context.kubectl(&words).map(drop)
}

/// Deletes all pods with a grace period of 1 s. Otherwise the last node with both roles would wait five minutes for
/// a lost quorum, and Kubernetes would check the namespace again only after half of the longest grace period.
fn stop_pods(context: &Context, namespace: &str) -> Result<()> {
    let delete = [
        "-n",
        namespace,
        "delete",
        "pods",
        "--all",
        "--grace-period=1",
        "--wait=false",
    ];

    context.wait_until("the pods are gone", Duration::from_mins(2), || {
        orphan(context, namespace, "statefulsets,jobs")?;
        context.kubectl(&delete)?;
        let remaining = context.kubectl(&["-n", namespace, "get", "pods", "-o", "name"])?;
        Ok(remaining.is_empty().then_some(()))
    })
}

/// Waits until the condition `Ready` of `object` has all these words, and prints its message.
pub fn wait_message(context: &Context, namespace: &str, object: &str, words: &[&str]) -> Result<Resource> {
    context.wait_until(&format!("{object} says {words:?}"), Duration::from_mins(3), || {
        let resource: Resource = context.get(namespace, &[object])?;
        let has_words = |ready: &&Condition| words.iter().all(|word| ready.to_string().contains(word));
        let Some(ready) = resource.condition("Ready").filter(has_words) else {
            bail!("{}", resource.summary());
        };

        println!("          {}", ready.message);
        Ok(Some(resource))
    })
}

/// A resource of a file in `examples`, with a merge patch.
pub fn example(file: &str, name: &str, patch: &Value) -> Result<Value> {
    let text = std::fs::read_to_string(local_cluster::paths::repository().join("examples").join(file))?;
    for document in text.split("\n---\n") {
        let mut resource: Value = serde_saphyr::from_str(document)?;
        if name_of(&resource) == name {
            merge(&mut resource, patch);
            return Ok(resource);
        }
    }
    bail!("examples/{file} has no resource {name}")
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct BackupStatus {
    complete_until: Option<jiff::Timestamp>,
}

/// Waits until the backup `all` has everything that was written before `time`.
pub fn wait_saved(context: &Context, namespace: &str, time: jiff::Timestamp, timeout: Duration) -> Result<()> {
    context.wait_until("the backup is complete", timeout, || {
        let backup: Resource<BackupStatus> = context.get(namespace, &["pkb/all"])?;
        let until = backup.status.complete_until;

        ensure!(until > Some(time) && backup.holds("Complete"), "{}", backup.summary());
        Ok(Some(()))
    })
}

/// Without the C2 compiler, a JVM starts in half the time on few CPUs.
pub const SMALL_JVM: [&str; 2] = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];
