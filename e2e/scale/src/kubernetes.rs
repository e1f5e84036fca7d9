//! Plays the controllers of Kubernetes and the kubelets: each StatefulSet has a ready pod, Jobs succeed, and budgets have a
//! status.

use std::collections::HashSet;
use std::future::ready;

use anyhow::{Context as _, Result};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use futures::{Stream, StreamExt as _, TryStreamExt as _};
use serde_json::{Value, json};

use crate::api::{ApiServer, BUDGET, CONFIG_MAP, JOB, NODE, POD, SECRET, STATEFUL_SET, items, text};
use crate::kafka::server::acceptor;
use crate::kafka::state::{Clusters, Node};

const MAX_CONCURRENT_REQUESTS: usize = 16;
const HOST: &str = "node-1";

/// Ends only with an error.
pub async fn play(api: &ApiServer, kafka: &Clusters) -> Result<()> {
    let healthy = json!({"status": {"conditions": [{"type": "Ready", "status": "True"}]}});
    api.of(NODE, "").create(HOST, healthy).await?;
    let changes = |kind| api.of(kind, "").changes();
    let ending = changes(POD).filter(|pod| ready(!text(pod, "/metadata/deletionTimestamp").is_empty()));
    futures::try_join!(
        once_each(changes(STATEFUL_SET), async |set| start_pod(api, kafka, &set).await),
        once_each(ending, async |pod| replace_pod(api, kafka, &pod).await),
        once_each(changes(JOB), async |job| run_job(api, kafka, &job).await),
        changes(STATEFUL_SET)
            .map(Ok)
            .try_for_each_concurrent(MAX_CONCURRENT_REQUESTS, async |set| report_set(api, &set).await),
        changes(BUDGET)
            .map(Ok)
            .try_for_each_concurrent(MAX_CONCURRENT_REQUESTS, async |budget| report_budget(api, &budget)
                .await),
    )?;
    Ok(())
}

async fn once_each(objects: impl Stream<Item = Value>, work: impl AsyncFn(Value) -> Result<()>) -> Result<()> {
    let mut seen = HashSet::new();
    let new = objects.filter(|object| ready(seen.insert(text(object, "/metadata/uid").to_owned())));
    new.map(Ok)
        .try_for_each_concurrent(MAX_CONCURRENT_REQUESTS, |object| work(object))
        .await
}

async fn start_pod(api: &ApiServer, kafka: &Clusters, set: &Value) -> Result<()> {
    let (namespace, name) = (
        text(set, "/metadata/namespace"),
        format!("{}-0", text(set, "/metadata/name")),
    );
    let mut pod = set
        .pointer("/spec/template")
        .cloned()
        .context("a StatefulSet has a template")?;
    let files = mounted_files(api, namespace, &pod).await?;
    let file = |name: &str| {
        files
            .iter()
            .find(|file| file.name == name)
            .map(|file| file.text.as_str())
    };
    let label = |name: &str| text(&pod, &format!("/metadata/labels/productionkafka.dev~1{name}"));
    let node = Node {
        id: label("node-id").parse()?,
        cluster: kafka.of(namespace),
        internal: acceptor(file("node.pem").context("a node has a certificate")?)?,
        for_clients: file("server.pem").map(acceptor).transpose()?,
    };
    {
        let mut cluster = node.cluster.lock();
        cluster.format(variable(&pod, "PK_CLUSTER_ID"), variable(&pod, "PK_INITIAL_VOTERS"));
        if label("broker") == "true" {
            let properties = ["server.properties", "starting.properties"]
                .into_iter()
                .filter_map(file);
            cluster.add_broker(node.id, properties.flat_map(str::lines));
        }
    }
    let status = json!({
        "phase": "Running",
        "podIP": kafka.start(node),
        "conditions": [condition("PodScheduled"), condition("Ready")],
        "containerStatuses": [{
            "name": "kafka", "ready": true, "started": true, "restartCount": 0, "imageID": "",
            "image": text(&pod, "/spec/containers/0/image"), "state": {"running": {"startedAt": now()}},
        }],
    });
    let spec = pod
        .get_mut("spec")
        .and_then(Value::as_object_mut)
        .context("a pod has a spec")?;
    spec.insert("nodeName".to_owned(), HOST.into());
    let pods = api.of(POD, namespace);
    pods.create(&name, pod).await?;
    pods.set_status(&name, status).await
}

async fn replace_pod(api: &ApiServer, kafka: &Clusters, pod: &Value) -> Result<()> {
    let (namespace, name) = (text(pod, "/metadata/namespace"), text(pod, "/metadata/name"));
    api.of(POD, namespace).delete(name).await?;
    let set = name.strip_suffix("-0").context("a pod of a StatefulSet")?;
    start_pod(api, kafka, &api.of(STATEFUL_SET, namespace).get(set).await?).await
}

async fn run_job(api: &ApiServer, kafka: &Clusters, job: &Value) -> Result<()> {
    let (namespace, pod) = (text(job, "/metadata/namespace"), job.pointer("/spec/template"));
    for file in mounted_files(api, namespace, pod.context("a Job has a template")?).await? {
        if let Ok(document) = serde_json::from_str(&file.text) {
            kafka.of(namespace).lock().apply_acls(&document);
        }
    }
    let status = json!({
        "succeeded": 1, "startTime": now(), "completionTime": now(),
        "conditions": [condition("SuccessCriteriaMet"), condition("Complete")],
    });
    api.of(JOB, namespace)
        .set_status(text(job, "/metadata/name"), status)
        .await
}

async fn report_set(api: &ApiServer, set: &Value) -> Result<()> {
    let generation = set.pointer("/metadata/generation");
    if set.pointer("/status/observedGeneration") == generation {
        return Ok(());
    }
    let sets = api.of(STATEFUL_SET, text(set, "/metadata/namespace"));
    sets.set_status(
        text(set, "/metadata/name"),
        json!({"observedGeneration": generation, "replicas": 1}),
    )
    .await
}

async fn report_budget(api: &ApiServer, budget: &Value) -> Result<()> {
    let (generation, allowed) = (
        budget.pointer("/metadata/generation"),
        budget.pointer("/spec/maxUnavailable"),
    );
    let allowed = allowed.and_then(Value::as_i64).unwrap_or(1);
    let reported = budget.pointer("/status/disruptionsAllowed").and_then(Value::as_i64);
    if allowed == 0 || (budget.pointer("/status/observedGeneration") == generation && reported == Some(allowed)) {
        return Ok(());
    }
    let status = json!({"observedGeneration": generation, "disruptionsAllowed": allowed, "disruptedPods": null});
    let budgets = api.of(BUDGET, text(budget, "/metadata/namespace"));
    budgets.set_status(text(budget, "/metadata/name"), status).await
}

struct File {
    name: String,
    text: String,
}

/// The keys of all ConfigMaps and Secrets that a pod mounts.
async fn mounted_files(api: &ApiServer, namespace: &str, pod: &Value) -> Result<Vec<File>> {
    let mut files = Vec::new();
    let volumes = items(pod, "/spec/volumes").iter();
    for volume in volumes
        .clone()
        .chain(volumes.flat_map(|volume| items(volume, "/projected/sources")))
    {
        let (object, is_encoded) = match (text(volume, "/configMap/name"), text(volume, "/secret/secretName")) {
            ("", "") => continue,
            ("", secret) => (api.of(SECRET, namespace).get(secret).await?, true),
            (map, _) => (api.of(CONFIG_MAP, namespace).get(map).await?, false),
        };
        for (name, value) in object.get("data").and_then(Value::as_object).into_iter().flatten() {
            let mut text = text(value, "").to_owned();
            if is_encoded {
                text = String::from_utf8(BASE64_STANDARD.decode(text)?)?;
            }
            files.push(File {
                name: name.clone(),
                text,
            });
        }
    }
    Ok(files)
}

/// An environment variable of an init container; empty if there is none.
fn variable<'a>(pod: &'a Value, name: &str) -> &'a str {
    let mut all = items(pod, "/spec/initContainers")
        .iter()
        .flat_map(|container| items(container, "/env"));
    all.find(|one| text(one, "/name") == name)
        .map_or("", |one| text(one, "/value"))
}

fn condition(kind: &str) -> Value {
    json!({"type": kind, "status": "True", "lastTransitionTime": now()})
}

fn now() -> String {
    format!("{:.0}", jiff::Timestamp::now())
}
