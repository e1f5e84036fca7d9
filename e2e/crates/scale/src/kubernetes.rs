//! Plays the controllers of Kubernetes and the kubelets: each StatefulSet has a ready pod, Jobs succeed, and budgets
//! have a status.

use std::collections::HashSet;
use std::future::ready;
use std::net::IpAddr;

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
    let terminating = changes(POD).filter(|pod| ready(!text(pod, "/metadata/deletionTimestamp").is_empty()));
    futures::try_join!(
        once_each(changes(STATEFUL_SET), async |set| start_pod(api, kafka, &set).await),
        once_each(terminating, async |pod| replace_pod(api, kafka, &pod).await),
        once_each(changes(JOB), async |job| run_job(api, kafka, &job).await),
        for_each(changes(STATEFUL_SET), async |set| report_set(api, &set).await),
        for_each(changes(BUDGET), async |budget| report_budget(api, &budget).await),
    )?;
    Ok(())
}

async fn for_each(objects: impl Stream<Item = Value>, work: impl AsyncFn(Value) -> Result<()>) -> Result<()> {
    objects
        .map(Ok)
        .try_for_each_concurrent(MAX_CONCURRENT_REQUESTS, |object| work(object))
        .await
}

/// Ignores later changes of the same object.
async fn once_each(objects: impl Stream<Item = Value>, work: impl AsyncFn(Value) -> Result<()>) -> Result<()> {
    let mut seen = HashSet::new();
    let new = objects.filter(|object| ready(seen.insert(text(object, "/metadata/uid").to_owned())));
    for_each(new, work).await
}

async fn start_pod(api: &ApiServer, kafka: &Clusters, set: &Value) -> Result<()> {
    let namespace = text(set, "/metadata/namespace");
    let name = format!("{}-0", text(set, "/metadata/name"));
    let mut pod = set
        .pointer("/spec/template")
        .cloned()
        .context("a StatefulSet has a template")?;

    let files = mounted_files(api, namespace, &pod).await?;
    let address = start_node(kafka, namespace, &pod, &files)?;
    let status = running_status(&pod, address);

    let spec = pod
        .get_mut("spec")
        .and_then(Value::as_object_mut)
        .context("a pod has a spec")?;
    spec.insert("nodeName".to_owned(), HOST.into());

    let pods = api.of(POD, namespace);
    pods.create(&name, pod).await?;
    pods.set_status(&name, status).await
}

/// Adds the pod's Kafka node to its scripted cluster, and returns its address.
fn start_node(kafka: &Clusters, namespace: &str, pod: &Value, files: &[File]) -> Result<IpAddr> {
    let file = |name: &str| {
        files
            .iter()
            .find(|file| file.name == name)
            .map(|file| file.text.as_str())
    };
    let label = |name: &str| text(pod, &format!("/metadata/labels/productionkafka.dev~1{name}"));
    let node = Node {
        id: label("node-id").parse()?,
        cluster: kafka.of(namespace),
        internal: acceptor(file("node.pem").context("a node has a certificate")?)?,
        for_clients: file("server.pem").map(acceptor).transpose()?,
    };

    {
        let mut cluster = node.cluster.lock();
        cluster.format(variable(pod, "PK_CLUSTER_ID"), variable(pod, "PK_INITIAL_VOTERS"));
        if label("broker") == "true" {
            let properties = ["server.properties", "starting.properties"]
                .into_iter()
                .filter_map(file);
            cluster.add_broker(node.id, properties.flat_map(str::lines));
        }
    }

    Ok(kafka.start(node)?)
}

fn running_status(pod: &Value, address: IpAddr) -> Value {
    json!({
        "phase": "Running",
        "podIP": address,
        "conditions": [condition("PodScheduled"), condition("Ready")],
        "containerStatuses": [{
            "name": "kafka", "ready": true, "started": true, "restartCount": 0, "imageID": "",
            "image": text(pod, "/spec/containers/0/image"), "state": {"running": {"startedAt": now()}},
        }],
    })
}

async fn replace_pod(api: &ApiServer, kafka: &Clusters, pod: &Value) -> Result<()> {
    let namespace = text(pod, "/metadata/namespace");
    let name = text(pod, "/metadata/name");
    api.of(POD, namespace).delete(name).await?;

    let set_name = name.strip_suffix("-0").context("a pod of a StatefulSet")?;
    let set = api.of(STATEFUL_SET, namespace).get(set_name).await?;
    start_pod(api, kafka, &set).await
}

async fn run_job(api: &ApiServer, kafka: &Clusters, job: &Value) -> Result<()> {
    let namespace = text(job, "/metadata/namespace");
    let pod = job.pointer("/spec/template").context("a Job has a template")?;

    for file in mounted_files(api, namespace, pod).await? {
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

    let status = json!({"observedGeneration": generation, "replicas": 1});
    let sets = api.of(STATEFUL_SET, text(set, "/metadata/namespace"));
    sets.set_status(text(set, "/metadata/name"), status).await
}

async fn report_budget(api: &ApiServer, budget: &Value) -> Result<()> {
    let generation = budget.pointer("/metadata/generation");
    let max_unavailable = budget.pointer("/spec/maxUnavailable").and_then(Value::as_i64);
    let allowed = max_unavailable.unwrap_or(1);

    let reported = budget.pointer("/status/disruptionsAllowed").and_then(Value::as_i64);
    let is_up_to_date = budget.pointer("/status/observedGeneration") == generation && reported == Some(allowed);
    if allowed == 0 || is_up_to_date {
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
    let volumes = items(pod, "/spec/volumes");
    let projected = volumes.iter().flat_map(|volume| items(volume, "/projected/sources"));

    let mut files = Vec::new();
    for volume in volumes.iter().chain(projected) {
        let config_map_name = text(volume, "/configMap/name");
        let secret_name = text(volume, "/secret/secretName");

        if !config_map_name.is_empty() {
            let config_map = api.of(CONFIG_MAP, namespace).get(config_map_name).await?;
            files.extend(files_of(&config_map));
        } else if !secret_name.is_empty() {
            let secret = api.of(SECRET, namespace).get(secret_name).await?;
            for mut file in files_of(&secret) {
                file.text = String::from_utf8(BASE64_STANDARD.decode(&file.text)?)?;
                files.push(file);
            }
        }
    }
    Ok(files)
}

/// The `data` of a ConfigMap or a Secret. That of a Secret is still in Base64.
fn files_of(object: &Value) -> Vec<File> {
    let entries = object.get("data").and_then(Value::as_object).into_iter().flatten();
    entries
        .map(|(name, value)| File {
            name: name.clone(),
            text: value.as_str().unwrap_or_default().to_owned(),
        })
        .collect()
}

/// An environment variable of an init container; empty if there is none.
fn variable<'a>(pod: &'a Value, name: &str) -> &'a str {
    items(pod, "/spec/initContainers")
        .iter()
        .flat_map(|container| items(container, "/env"))
        .find(|variable| text(variable, "/name") == name)
        .map_or("", |variable| text(variable, "/value"))
}

fn condition(kind: &str) -> Value {
    json!({"type": kind, "status": "True", "lastTransitionTime": now()})
}

fn now() -> String {
    format!("{:.0}", jiff::Timestamp::now())
}
