//! Compares the metrics agent with the plain JMX exporter. Both run in the same JVMs, with the same rules.

use super::cluster::{Cluster, METRICS_PORT, Node};
use super::cpu;
use super::samples::Samples;
use anyhow::{Context as _, Result, ensure};
use e2e_harness::Context;
use e2e_harness::kafka_tools::Admin;
use local_cluster::build::test_programs::ledger;
use serde_json::json;
use std::collections::BTreeSet;
use std::ops::Range;
use std::time::{Duration, Instant};

const EXPORTER_PORT: u16 = 9405;
const JAR: &str = "/tmp/ledger.jar";
/// What the operator asks for by default.
const OPERATOR_QUERY: &str = "?name[]=kafka_server_brokertopicmetrics_bytesout\
    &name[]=kafka_network_requestmetrics_totaltimems&name[]=kafka_network_requestmetrics_requests";

pub fn test(context: &Context) -> Result<()> {
    let cluster = start(context)?;
    let admin = cluster.admin()?;
    wait_until_equal(&cluster, 0)?;

    use_topics(&admin, 0..10)?;
    wait_until_equal(&cluster, 10)?;

    admin.tool("kafka-topics.sh", "--delete --topic 'used.topic-[0-3]'")?;
    wait_until_equal(&cluster, 6)
}

pub fn bench(context: &Context, samples: &mut Samples) -> Result<()> {
    let cluster = start(context)?;
    let admin = cluster.admin()?;
    let broker = cluster.brokers().next().context("the cluster has no broker")?;

    for topics in [0..10, 10..1_000] {
        let count = topics.end;
        use_topics(&admin, topics)?;
        // The JVM is still compiling the code that has just run.
        std::thread::sleep(Duration::from_secs(20));

        for (request, query) in [("scrape", ""), ("reading", OPERATOR_QUERY)] {
            let figure = format!("cpu_per_{request}_{count}_topics");
            for _ in 0..3 {
                samples.add("agent", &figure, cost(&cluster, broker, METRICS_PORT, query)?, "ms");
                samples.add("exporter", &figure, cost(&cluster, broker, EXPORTER_PORT, query)?, "ms");
                samples.add_ratio_of_turn("agent", "exporter", &figure)?;
            }
        }
    }
    Ok(())
}

fn start(context: &Context) -> Result<Cluster<'_>> {
    let mut cluster = Cluster::start(context, 1, &json!({}))?;
    cluster.restart_without_operator(&format!(
        r#"export KAFKA_HEAP_OPTS="$PK_KAFKA_HEAP_OPTS" KAFKA_JVM_PERFORMANCE_OPTS="$PK_KAFKA_JVM_PERFORMANCE_OPTS"
        exporter=/opt/productionkafka/jmx_prometheus_javaagent.jar={EXPORTER_PORT}:/etc/kafka/operator/jmx-exporter.yaml
        export KAFKA_OPTS="$PK_KAFKA_OPTS -javaagent:$exporter""#
    ))?;
    Ok(cluster)
}

fn use_topics(admin: &Admin<'_>, numbers: Range<u32>) -> Result<()> {
    admin.put(&ledger::jar()?.to_string_lossy(), JAR)?;
    admin
        .java(JAR, "ledger.UsedTopics", &format!("{} {}", numbers.start, numbers.end))
        .map(drop)
}

/// Milliseconds of the whole JVM for each request, so that garbage collection counts. So does what an idle broker does
/// meanwhile. The first request fills the caches.
fn cost(cluster: &Cluster<'_>, node: &Node, port: u16, query: &str) -> Result<f64> {
    cluster.scrape(node, port, query)?;

    let before = cpu::of_nodes(cluster.context, [node])?;
    let start = Instant::now();
    let mut requests = 0.0;
    while start.elapsed() < Duration::from_secs(3) {
        cluster.scrape(node, port, query)?;
        requests += 1.0;
    }
    Ok((cpu::of_nodes(cluster.context, [node])? - before) / requests)
}

/// Kafka may register an MBean between two requests, so a difference gets some time to disappear.
fn wait_until_equal(cluster: &Cluster<'_>, used_topics: usize) -> Result<()> {
    const ONE_RECORD: &str = r#"kafka_server_brokertopicmetrics_messagesin_total{topic="used."#;

    cluster
        .context
        .wait_until("both export the same", Duration::from_mins(2), || {
            let mut found = 0;
            for node in &cluster.nodes {
                compare(cluster, node, OPERATOR_QUERY)?;
                let all = compare(cluster, node, "")?;
                found += all
                    .lines()
                    .filter(|line| line.starts_with(ONE_RECORD) && line.ends_with(" 1.0"))
                    .count();
            }

            ensure!(found == used_topics, "{found} topics have a record, not {used_topics}");
            Ok(Some(()))
        })
}

/// Compares names, labels and types, and the values that don't change in an idle cluster. Returns the agent's answer.
fn compare(cluster: &Cluster<'_>, node: &Node, query: &str) -> Result<String> {
    let answer = cluster.scrape(node, METRICS_PORT, query)?;
    let plain = cluster.scrape(node, EXPORTER_PORT, query)?;
    let actual = stable_lines(&answer);
    let mut expected = stable_lines(&plain);
    let unused = unused_requests(&cluster.scrape(node, EXPORTER_PORT, "")?);
    ensure!(unused.len() > 10, "{}: only {unused:?} haven't occurred", node.pod);
    expected.retain(|line| !unused.iter().any(|label| line.contains(label)));

    let differences: Vec<_> = actual.symmetric_difference(&expected).take(10).collect();
    ensure!(differences.is_empty(), "{}: only one has {differences:#?}", node.pod);
    let least = if query.is_empty() { 100 } else { 20 };
    ensure!(actual.len() > least, "{} has only {} series", node.pod, actual.len());
    Ok(answer)
}

/// The labels of the requests that the agent leaves out.
fn unused_requests(text: &str) -> Vec<String> {
    let label = |line: &str| {
        let series = line.strip_prefix("kafka_network_requestmetrics_totaltimems_count")?;
        Some(series.split_once('{')?.1.strip_suffix("} 0.0")?.to_owned())
    };
    let always = ["Produce", "Fetch", "FetchConsumer", "FetchFollower"].map(|name| format!(r#"request="{name}""#));
    text.lines()
        .filter_map(label)
        .filter(|label| !always.contains(label))
        .collect()
}

fn stable_lines(text: &str) -> BTreeSet<&str> {
    const STABLE: [&str; 4] = ["# TYPE", r#"request="Produce""#, "bytesin_total", "partitioncount"];

    let mut lines = BTreeSet::new();
    for line in text.lines() {
        // The agent leaves out the users that are idle, or aren't throttled.
        if line.starts_with("# HELP") || line.starts_with("# UNIT") || line.contains("kafka_server_quota_") {
            continue;
        }

        let is_stable = STABLE.iter().any(|part| line.contains(part));
        let without_value = line.rsplit_once(' ').map_or(line, |(series, _)| series);
        lines.insert(if is_stable { line } else { without_value });
    }
    lines
}
