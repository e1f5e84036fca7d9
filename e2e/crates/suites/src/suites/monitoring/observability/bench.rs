//! Measures how fast a lost broker is reported, how long a scrape takes, and how large the status is.

use super::failure_detection;
use super::fixture::{CLUSTER, NAMESPACE, start, test_cluster};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::objects::Replication;
use e2e_harness::tools::prometheus::{INTERVAL, Prometheus};
use e2e_harness::{Context, Figures, Measurement, Processes, resources, say};
use serde_json::json;
use std::time::{Duration, Instant};

const TIMES: usize = 3;
const PARTITIONS: i64 = 10_000;

pub fn run(context: &Context) -> Result<Vec<Measurement>> {
    resources::clean(context, NAMESPACE)?;
    start(context)?;
    let prometheus = Prometheus::start(context, NAMESPACE)?;
    let mut figures = Figures::default();

    let mut status = Vec::new();
    let mut metric = Vec::new();
    let mut alert = Vec::new();
    for number in 1..=TIMES {
        let seen = failure_detection::detect(context, &prometheus)?;
        say(&format!(
            "{number}: status {:.1} s, metric {:.1} s, alert {:.1} s",
            seen.status, seen.metric, seen.alert
        ));
        status.push(seen.status);
        metric.push(seen.metric);
        alert.push(seen.alert);
    }
    figures.add_spread("broker_killed_to_status", status, "s");
    figures.add_spread("broker_killed_to_metric", metric, "s");
    figures.add_spread("broker_killed_to_alert_pending", alert, "s");

    let mut delays = Vec::new();
    for number in 1..=TIMES {
        let (kafka, status) = failure_detection::fenced(context)?;
        say(&format!(
            "{number}: fenced after {kafka:.1} s, told {:.1} s later",
            status - kafka
        ));
        delays.push(status - kafka);
    }
    figures.add_spread("broker_fenced_to_status", delays, "s");

    figures.add("scrape_interval", f64::from(u32::try_from(INTERVAL)?), "s");
    for (name, job) in [("scrape_operator", "operator"), ("scrape_kafka_node", "kafka")] {
        let seconds = prometheus.value(&format!("max(scrape_duration_seconds{{job=\"{job}\"}})"))?;
        figures.add(&format!("{name}_max"), seconds * 1_000.0, "ms");
        let samples = prometheus.value(&format!("max(scrape_samples_scraped{{job=\"{job}\"}})"))?;
        figures.add(&format!("{name}_samples"), samples, "samples");
    }

    size(context, &mut figures, "status_size")?;
    if context.is_full_benchmark() {
        many(context, &mut figures)?;
    }

    resources::clean(context, NAMESPACE)?;
    Ok(figures.0)
}

fn size(context: &Context, figures: &mut Figures, name: &str) -> Result<()> {
    let resource = test_cluster(context).resource()?;
    let size = resource.json.get("status").context("a status")?.to_string().len();
    figures.add(name, f64::from(u32::try_from(size)?), "B");
    Ok(())
}

/// Measures the size of the status with 10 000 partitions, first with all online, then with those of one broker
/// offline.
fn many(context: &Context, figures: &mut Figures) -> Result<()> {
    let begun = Instant::now();
    // A controller accepts fewer than 10 000 records in one request.
    for name in ["many-1", "many-2"] {
        let topic = json!({
            "apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaTopic",
            "metadata": {"name": name, "namespace": NAMESPACE},
            "spec": {"cluster": CLUSTER, "partitions": PARTITIONS / 2, "replicationFactor": 1},
        });
        context.apply(&topic.to_string())?;
        resources::wait_ready(context, NAMESPACE, &format!("pkt/{name}"), Duration::from_mins(10))?;
    }
    figures.add("many_partitions_ready_in", begun.elapsed().as_secs_f64(), "s");

    counted(context, |replication| replication.partitions >= PARTITIONS)?;
    size(context, figures, "status_size_at_10000_partitions")?;

    let mut broker = Processes::of(context, NAMESPACE, &[&format!("{CLUSTER}-brokers-100-0")])?;
    broker.stop()?;
    counted(context, |replication| replication.offline >= PARTITIONS / 4)?;
    size(context, figures, "status_size_at_a_third_of_them_offline")?;
    broker.go_on()
}

/// Waits until the status has the expected numbers of partitions.
fn counted(context: &Context, is_expected: impl Fn(&Replication) -> bool) -> Result<()> {
    context.wait_until("the partitions are counted", Duration::from_mins(5), || {
        let replication = test_cluster(context)
            .resource()?
            .status
            .replication
            .context("status.replication")?;
        ensure!(is_expected(&replication), "{replication:?}");
        Ok(Some(()))
    })
}
