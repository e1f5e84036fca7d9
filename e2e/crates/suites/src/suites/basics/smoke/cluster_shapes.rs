//! Clusters that differ from the example: combined roles, two volumes per node, another Kafka version, and the
//! smallest possible resource. They run one after the other in a namespace of their own.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::kafka_tools::Admin;
use e2e_harness::objects::{Cluster, Pod};
use e2e_harness::{Context, Report, diagnosis, install, resources, say};
use local_cluster::paths;
use std::time::{Duration, Instant};

pub const NAMESPACE: &str = crate::suites::basics::smoke::fixture::SHAPES_NAMESPACE;
/// Label of all pods that run Kafka.
const NODES: &str = "productionkafka.dev/node-id";
const READY: Duration = Duration::from_mins(5);

struct Shape {
    about: &'static str,
    cluster: &'static str,
    version: &'static str,
    nodes: usize,
    disks: usize,
    resource: fn() -> Result<String>,
}

const SHAPES: [Shape; 3] = [
    Shape {
        about: "Kafka 4.4.0: three combined nodes with two disks each",
        cluster: "disks",
        version: "4.4.0",
        nodes: 3,
        disks: 2,
        resource: || Ok(two_disks()),
    },
    Shape {
        about: "Kafka 4.2.2: one node that is everything",
        cluster: "single",
        version: "4.2.2",
        nodes: 1,
        disks: 1,
        resource: || Ok(single()),
    },
    Shape {
        about: "examples/minimal.yaml",
        cluster: "small",
        version: local_cluster::versions::DEFAULT_KAFKA,
        nodes: 3,
        disks: 1,
        resource: minimal,
    },
];

pub fn run(context: &Context, report: &mut Report) {
    if context.audit.is_none() {
        report.skip(
            "clusters of other shapes",
            "needs the Kafka images of the local cluster",
        );
        return;
    }

    for shape in &SHAPES {
        report.test(shape.about, || {
            let result = runs(context, shape);
            if result.is_err() {
                diagnosis::print(context, NAMESPACE, install::NAMESPACE);
            }
            resources::clean(context, NAMESPACE)?;
            result
        });
    }
}

fn runs(context: &Context, shape: &Shape) -> Result<()> {
    context.restricted_namespace(NAMESPACE)?;
    context.apply(&(shape.resource)()?)?;
    let applied = Instant::now();
    let resource = resources::wait_ready(context, NAMESPACE, &format!("pk/{}", shape.cluster), READY)?;
    let seconds = applied.elapsed().as_secs_f64();

    let cluster: Cluster = resource.into_kind()?;
    let version = cluster.status.kafka_version.as_deref();
    ensure!(version == Some(shape.version), "status.kafkaVersion: {version:?}");

    context.apply(&topic(shape))?;
    resources::wait_ready(context, NAMESPACE, "pkt/used", READY)?;
    let replicas = replicas_per_disk(context, shape)?;

    say(&format!(
        "{} settings of brokers, each as the operator knows it",
        settings(context, shape)?
    ));
    say(&format!(
        "Ready after {seconds:.1} s; replicas on each node's disks: {replicas:?}; brokers say {}",
        processes(context)?
    ));
    Ok(())
}

/// Checks that the operator knows every broker setting that users may set. It would reject an unknown one. Returns
/// the number of settings.
fn settings(context: &Context, shape: &Shape) -> Result<usize> {
    let known = include_str!("../../../../../../../crates/decisions/src/model/settings/broker_keys.tsv");
    let refused = include_str!("../../../../../../../crates/api/src/forbidden_settings.rs");
    let synonyms = include_str!("../../../../../../../crates/decisions/src/model/settings/config_values.rs");

    let nodes: Vec<Pod> = context.list(NAMESPACE, &["pods", "-l", NODES])?;
    let pod = nodes.first().context("a pod")?.metadata.name.as_str();
    let id = pod.rsplit('-').nth(1).context("an id")?;
    let admin = Admin::start(context, NAMESPACE, shape.cluster, pod)?;
    let all = format!("--describe --all --entity-type brokers --entity-name {id}");
    let output = admin.tool("kafka-configs.sh", &all)?;
    let names = output
        .lines()
        .filter_map(|line| line.strip_prefix("  ")?.split_once('='));
    let names: Vec<&str> = names.map(|(name, _)| name.trim()).collect();

    let is_known = |name: &str| known.lines().any(|line| line.split('\t').next() == Some(name));
    let is_refused = |name: &str| {
        let families = name.match_indices('.').filter_map(|(dot, _)| name.get(..=dot));
        let words = [
            ".class",
            "reporters",
            "interceptors",
            "password",
            "secret",
            "remote.log.",
            "unstable.",
        ];
        refused.contains(&format!("\"{name}\""))
            || families
                .into_iter()
                .any(|family| refused.contains(&format!("\"{family}\"")))
            || words.iter().any(|word| name.contains(word))
    };
    let is_converted = |name: &str| synonyms.contains(&format!("key: \"{name}\""));

    let unknown: Vec<&&str> = names
        .iter()
        .filter(|name| !is_known(name) && !is_converted(name) && !is_refused(name))
        .collect();
    ensure!(
        unknown.is_empty(),
        "settings that the operator doesn't know: {unknown:?}"
    );

    let settable = names.iter().filter(|name| is_known(name)).count();
    ensure!(settable > 150, "{settable} of {} settings are known", names.len());
    Ok(settable)
}

/// Checks that every volume of every node has replicas of the topic. Kafka puts new replicas on the volume with the
/// fewest.
fn replicas_per_disk(context: &Context, shape: &Shape) -> Result<Vec<Vec<usize>>> {
    let pods: Vec<Pod> = context.list(NAMESPACE, &["pods", "-l", NODES])?;
    let mut all = Vec::new();
    for pod in &pods {
        let name = pod.metadata.name.as_str();
        let mut of_node = Vec::new();
        for disk in 0..shape.disks {
            let line = format!("ls -d /var/lib/kafka/data-{disk}/kafka-log/used-* | wc -l");
            let count = context.kubectl(&["-n", NAMESPACE, "exec", name, "-c", "kafka", "--", "sh", "-c", &line])?;
            of_node.push(count.trim().parse().with_context(|| format!("read {count:?}"))?);
        }
        all.push(of_node);
    }

    let used = all.iter().flatten().all(|count| *count > 0);
    ensure!(
        all.len() == shape.nodes && used,
        "replicas on each node's disks: {all:?}"
    );
    Ok(all)
}

/// The images of all Kafka pods.
fn processes(context: &Context) -> Result<String> {
    let pods: Vec<Pod> = context.list(NAMESPACE, &["pods", "-l", NODES])?;
    let images: std::collections::BTreeSet<&str> = pods
        .iter()
        .filter_map(|pod| pod.spec.containers.first())
        .map(|container| container.image.as_str())
        .collect();
    Ok(images.into_iter().collect::<Vec<_>>().join(", "))
}

fn topic(shape: &Shape) -> String {
    let cluster = shape.cluster;
    let replication = shape.nodes;
    format!(
        "apiVersion: productionkafka.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {{name: used, namespace: {NAMESPACE}}}\n\
         spec: {{cluster: {cluster}, partitions: 4, replicationFactor: {replication}}}\n"
    )
}

fn two_disks() -> String {
    format!(
        r#"
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata: {{name: disks, namespace: {NAMESPACE}}}
spec:
  version: 4.4.0
  nodePools:
  - name: nodes
    roles: [Controller, Broker]
    replicas: 3
    storage: {{volumes: [{{size: 1Gi}}, {{size: 1Gi}}]}}
    resources: {{requests: {{cpu: 50m, memory: 512Mi}}, limits: {{memory: 1Gi}}}}
  highAvailability: {{rack: {{topologyKey: topology.kubernetes.io/zone}}}}
  listeners: [{{name: mtls, port: 9095, authentication: {{type: Mtls}}}}]
  tuning: {{jvm: {{options: ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]}}}}
"#
    )
}

fn single() -> String {
    format!(
        r#"
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata: {{name: single, namespace: {NAMESPACE}}}
spec:
  version: 4.2.2
  nodePools:
  - name: all
    roles: [Controller, Broker]
    replicas: 1
    storage: {{volumes: [{{size: 1Gi}}]}}
    resources: {{requests: {{cpu: 50m, memory: 512Mi}}, limits: {{memory: 1Gi}}}}
  highAvailability: {{replicationFactor: 1, minInSyncReplicas: 1}}
  listeners: [{{name: scram, port: 9094, authentication: {{type: ScramSha512}}}}]
  tuning: {{jvm: {{options: ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]}}}}
"#
    )
}

/// `examples/minimal.yaml` in this suite's namespace.
fn minimal() -> Result<String> {
    let path = paths::repository().join("examples/minimal.yaml");
    let text = std::fs::read_to_string(&path).with_context(|| format!("read {}", path.display()))?;
    Ok(text
        .replace("namespace: kafka", &format!("namespace: {NAMESPACE}"))
        .replace("name: kafka\n", &format!("name: {NAMESPACE}\n")))
}
