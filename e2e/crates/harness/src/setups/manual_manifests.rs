//! Applies the manifests of the manual. These are the only differences from the printed text:
//!
//! - the addresses of the bucket, of the plugin's download and of the mirror's source are those of this cluster;
//! - the nodes of the mirror's target request less CPU, and have the volume for heap dumps of `troubleshooting.md`.

use crate::objects::Secret;
use crate::plugin::Plugin;
use crate::server_pod::{self, PLUGINS, S3};
use crate::{Context, documented, install, resources};
use anyhow::{Context as _, Result, ensure};
use local_cluster::build::test_programs::applications;
use local_cluster::{digest, paths};
use serde_json::{Value, json};
use std::fs;
use std::time::Duration;

pub const NAMESPACE: &str = "kafka";
/// The cluster of `examples/dev.yaml`, which gets the load.
pub const SOURCE: &str = "dev";
/// The cluster of README.md, which gets the mirror's copy.
pub const TARGET: &str = "orders";
pub const WORKER: &str = "connect-first-0";
/// The Kafka version that `connect.md` gives its worker.
pub const WORKER_VERSION: &str = "4.3.2";

const READY: Duration = Duration::from_mins(10);

/// What the load needs beside the manual's topic and user: a topic with many partitions, and a user on each cluster.
const APPLICATION: &str = r#"
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata: {name: payments, namespace: kafka}
spec: {cluster: dev, partitions: 12}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: on-dev, namespace: kafka}
spec:
  cluster: dev
  authentication: {type: ScramSha512}
  acls:
  - {resource: {type: Topic, name: "*"}, operations: [Read, Write]}
  - {resource: {type: Group, name: "*"}, operations: [Read]}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: on-orders, namespace: kafka}
spec:
  cluster: orders
  authentication: {type: ScramSha512}
  acls:
  - {resource: {type: Topic, name: payments}, operations: [Read]}
  - {resource: {type: Group, name: "*"}, operations: [Read]}
"#;

pub fn apply(plugin: &Plugin<'_>) -> Result<()> {
    let context = plugin.context;
    let wait_ready = |object| resources::wait_ready(context, NAMESPACE, object, READY).map(drop);

    install::operator(context, "")?;
    context.apply(&page("examples/dev.yaml")?)?;
    context.apply(&target_cluster()?.to_string())?;
    context.apply(APPLICATION)?;
    server_pod::start(context, NAMESPACE, &[S3, PLUGINS])?;
    ["pku/app", "pku/on-dev", "pku/on-orders", "pkt/hello", "pkt/payments"]
        .into_iter()
        .try_for_each(wait_ready)?;

    backup(context)?;
    context.apply(&connect_manifests(context, NAMESPACE)?)?;
    mirror(plugin, NAMESPACE)?;
    ["pk/dev", "pk/orders", "pkb/all", "pkcr/copy", "pkm/east"]
        .into_iter()
        .try_for_each(wait_ready)
}

fn page(path: &str) -> Result<String> {
    fs::read_to_string(paths::repository().join(path)).with_context(|| format!("read {path}"))
}

/// The first manifest of a page that contains `text`.
fn printed(path: &str, text: &str) -> Result<String> {
    let page = page(path)?;

    // The lines of a manifest in a list are indented, and so is the fence after it.
    let blocks = documented::blocks(&page, "yaml");
    let block = blocks.iter().find(|block| block.contains(text));
    Ok(block
        .with_context(|| format!("{path} has no manifest with {text}"))?
        .trim_end()
        .to_owned())
}

fn replaced(manifest: &str, printed: &str, here: &str) -> Result<String> {
    ensure!(manifest.contains(printed), "{printed} isn't in {manifest}");
    Ok(manifest.replace(printed, here))
}

/// The cluster of README.md. Its nodes request less CPU, so that they fit on one computer.
pub fn readme_cluster() -> Result<Value> {
    let mut cluster: Value = serde_saphyr::from_str(&printed("README.md", "kind: ProductionKafka")?)?;

    let pool = cluster.pointer_mut("/spec/nodePools/0").context("a node pool")?;
    resources::merge(pool, &json!({"resources": {"requests": {"cpu": "100m"}}}));
    Ok(cluster)
}

fn target_cluster() -> Result<Value> {
    let mut cluster = readme_cluster()?;
    let recipe: Value = serde_saphyr::from_str(&printed("docs/troubleshooting.md", "heap-dumps")?)?;

    let pool = cluster.pointer_mut("/spec/nodePools/0").context("a node pool")?;
    let additions = json!({
        "jvm": recipe.pointer("/spec/nodePools/0/jvm"),
        "template": recipe.pointer("/spec/nodePools/0/template"),
    });
    resources::merge(pool, &additions);
    Ok(cluster)
}

fn backup(context: &Context) -> Result<()> {
    let mut backup: Value = serde_saphyr::from_str(&printed("docs/backup.md", "kind: KafkaBackup")?)?;
    let endpoint = format!("http://{}:{}", S3.name, S3.port);
    resources::merge(&mut backup, &json!({"spec": {"storage": {"endpoint": endpoint}}}));

    server_pod::s3_keys(context, NAMESPACE, "bucket")?;
    context.apply(&backup.to_string()).map(drop)
}

/// Puts the plugin on the server of this namespace, and returns the manifests of `connect.md` with that address.
pub fn connect_manifests(context: &Context, namespace: &str) -> Result<String> {
    let jars = digest::files(&applications::jars("file")?)?;
    let jar = jars.first().context("the jar of the file connectors")?;
    context.sh(&format!(
        "kubectl -n {namespace} cp '{}' {}:/data/",
        jar.display(),
        PLUGINS.name
    ))?;

    let manifest = printed("docs/connect.md", "kind: KafkaConnector")?;
    let (_, url) = manifest.split_once("url: ").context("the address of the plugin")?;
    let (folder, _) = url.split_once("/connect-file-").context("the name of the jar")?;

    let here = replaced(&manifest, folder, &format!("http://{}:{}", PLUGINS.name, PLUGINS.port))?;
    replaced(&here, "[443]", &format!("[{}]", PLUGINS.port))
}

/// Follows the three steps of `mirrors.md`.
pub fn mirror(plugin: &Plugin<'_>, namespace: &str) -> Result<()> {
    let context = plugin.context;

    let manifest = printed("docs/mirrors.md", "kind: KafkaMirror")?;
    let manifest = replaced(&manifest, "namespace: kafka", &format!("namespace: {namespace}"))?;
    let source = format!("{SOURCE}-scram-bootstrap.{namespace}.svc");
    context.apply(&replaced(&manifest, "orders.east.example.com", &source)?)?;

    let mut user = plugin.json("mirror permissions east")?;
    let place = json!({"metadata": {"namespace": namespace}, "spec": {"cluster": SOURCE}});
    resources::merge(&mut user, &place);
    context.apply(&user.to_string())?;
    resources::wait_ready(context, namespace, &format!("pku/mirror-{TARGET}"), READY)?;

    let name = format!("mirror-{TARGET}-kafka-credentials");
    let credentials: Secret = context.get(namespace, &["secret", &name])?;
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "east", "namespace": namespace},
        "data": credentials.data,
    });
    context.apply(&secret.to_string())?;
    context
        .kubectl(&[
            "-n",
            namespace,
            "annotate",
            "secret",
            "east",
            "productionkafka.dev/credentials-of=east",
        ])
        .map(drop)
}
