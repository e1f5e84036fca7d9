//! The measurements of a run, in their order. Each is printed as `name value unit`.

use std::collections::HashSet;
use std::pin::pin;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

use crate::api::{ApiServer, CLUSTER, Kind, POD, SERVICE, TOPIC, USER, items, text};
use crate::kafka::state::{Activity, Clusters};
use crate::operator::{Metrics, Operator};
use crate::resources::{NAME, Size, namespace};

/// A run fails if nothing has happened for this time.
const PROGRESS_TIMEOUT: Duration = Duration::from_mins(10);
/// Time in which the operator finishes what follows a change.
const SETTLE_TIME: Duration = Duration::from_secs(10);
/// The operator repeats each of its checks within this time.
const IDLE_TIME: Duration = Duration::from_mins(1);
/// The status has the lag of groups by the reconciliation after its reading.
const LAG_DELAY: Duration = Duration::from_secs(30);
/// Time for the probe and the lag to reach the metrics.
const WATCHING_TIMEOUT: Duration = Duration::from_mins(2);
/// Groups of a cluster that the metrics have at most.
const MAX_REPORTED_GROUPS: u32 = 100;
const SAMPLES: u32 = 5;
const SAMPLE_INTERVAL: Duration = Duration::from_millis(500);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const MAX_CONCURRENT_CREATIONS: usize = 8;

/// By the name of their figure.
const ACTIVITIES: [(&str, Activity); 5] = [
    ("idle_probe_writes", Activity::ProbeWrite),
    ("idle_listener_checks", Activity::ListenerCheck),
    ("idle_group_readings", Activity::GroupReading),
    ("idle_record_readings", Activity::RecordReading),
    ("idle_login_readings", Activity::LoginReading),
];

pub struct Run<'a> {
    api: &'a ApiServer,
    kafka: &'a Clusters,
    operator: &'a Operator,
    size: &'a Size,
}

impl<'a> Run<'a> {
    pub fn new(api: &'a ApiServer, kafka: &'a Clusters, operator: &'a Operator, size: &'a Size) -> Self {
        Self {
            api,
            kafka,
            operator,
            size,
        }
    }

    pub async fn until_idle(&self) -> Result<()> {
        self.create().await?;
        self.until_watched().await?;
        self.settle().await?;
        self.idle().await
    }

    pub async fn changes(&self) -> Result<()> {
        sampled("edit_to_effect", async |sample| self.edit(sample).await).await?;
        sampled("deleted_service_back", async |sample| self.repair(sample).await).await?;

        if self.size.has_separate_controllers() {
            sampled("broker_restart", async |sample| self.restart(sample).await).await?;
            self.decommission().await?;

            let rsa = json!({"spec": {"security": {"tls": {"keyAlgorithm": "Rsa4096"}}}});
            self.api.of(CLUSTER, &namespace(0)).merge(NAME, rsa).await?;
            sampled("deleted_service_back_during_rsa_keys", async |sample| {
                self.repair(sample).await
            })
            .await?;
        }
        Ok(())
    }

    pub async fn finish(&self) -> Result<()> {
        print("memory_peak", self.operator.memory("VmHWM")?, "MiB");
        let abandoned = Metrics::read().await?.sum("_total", "\"abandoned\"");
        ensure!(abandoned == 0.0, "{abandoned} reconciliations took too long");
        Ok(())
    }

    async fn create(&self) -> Result<()> {
        let begun = Instant::now();
        let clusters = self.size.clusters;
        let create_cluster = async |number| self.size.create(self.api, &namespace(number)).await;
        stream::iter(0..clusters)
            .map(Ok)
            .try_for_each_concurrent(MAX_CONCURRENT_CREATIONS, create_cluster)
            .await?;

        self.until_ready(CLUSTER, clusters).await?;
        let topics = self.size.applications + self.size.more_topics;
        self.until_ready(TOPIC, clusters * topics).await?;
        self.until_ready(USER, clusters * self.size.applications).await?;

        print("all_ready", begun.elapsed().as_secs_f64(), "s");
        print("all_ready_operator_cpu", self.operator.cpu()?, "s");
        let requests = self.operator.requests_since(0)?;
        let total = requests.reads + requests.writes;
        print("all_ready_requests", total.into(), "requests");
        Ok(())
    }

    async fn until_ready(&self, kind: Kind, count: u32) -> Result<()> {
        let mut changes = pin!(self.api.of(kind, "").changes());
        let mut ready: HashSet<String> = HashSet::new();
        let mut unready_status: Option<String> = None;

        while ready.len() < usize::try_from(count)? {
            let Ok(Some(object)) = timeout(PROGRESS_TIMEOUT, changes.next()).await else {
                bail!(
                    "{} of {count} {}s are Ready: {unready_status:?}",
                    ready.len(),
                    kind.name
                );
            };

            if is_ready(&object) {
                ready.insert(text(&object, "/metadata/uid").to_owned());
            } else {
                unready_status = object.get("status").map(Value::to_string);
            }
        }
        Ok(())
    }

    /// Waits until the metrics show that the probe works at every broker, and how long groups are behind.
    async fn until_watched(&self) -> Result<()> {
        let Size {
            clusters,
            brokers,
            groups,
            ..
        } = *self.size;
        let expected = [
            ("brokers_written_to", "probe_write_duration_seconds_count", brokers),
            ("listeners_checked", "probe_listener_duration_seconds_count", brokers),
            (
                "groups_with_lag_as_time",
                "consumer_group_lag_seconds",
                groups.min(MAX_REPORTED_GROUPS),
            ),
        ];

        let begun = Instant::now();
        for (figure, metric, of_cluster) in expected {
            let wanted = clusters * of_cluster;
            let mut found = Metrics::read().await?.series_above_zero(metric);
            while found < wanted && begun.elapsed() < WATCHING_TIMEOUT {
                sleep(SAMPLE_INTERVAL * 4).await;
                found = Metrics::read().await?.series_above_zero(metric);
            }

            print(figure, found.into(), "series");
            ensure!(found == wanted, "{metric} has {found} of {wanted} series");
        }

        if groups > 0 {
            sleep(LAG_DELAY.saturating_sub(SETTLE_TIME)).await;
        }
        Ok(())
    }

    /// After `Ready`, each StatefulSet loses its initial voters. With many clusters, that waits in the queue for a
    /// while.
    async fn settle(&self) -> Result<()> {
        let begun = Instant::now();
        loop {
            let position = self.operator.audit_position()?;
            sleep(SETTLE_TIME).await;
            if self.operator.requests_since(position)?.writes == 0 {
                return Ok(());
            }
            ensure!(
                begun.elapsed() < PROGRESS_TIMEOUT,
                "the operator still writes after {PROGRESS_TIMEOUT:?}"
            );
        }
    }

    async fn idle(&self) -> Result<()> {
        let position = self.operator.audit_position()?;
        let cpu_before = self.operator.cpu()?;
        let counts_before = ACTIVITIES.map(|(_, activity)| self.kafka.count_of(activity));
        sleep(IDLE_TIME).await;

        let requests = self.operator.requests_since(position)?;
        let cpu_used = self.operator.cpu()? - cpu_before;
        print("idle_cpu", cpu_used / IDLE_TIME.as_secs_f64() * 1000.0, "milli-cores");
        print("idle_reads", requests.reads.into(), "requests/min");
        print("idle_writes", requests.writes.into(), "requests/min");
        print("idle_memory", self.operator.memory("VmRSS")?, "MiB");
        print("idle_memory_without_program", self.operator.memory("RssAnon")?, "MiB");

        for ((figure, activity), before) in ACTIVITIES.into_iter().zip(counts_before) {
            print(figure, (self.kafka.count_of(activity) - before).into(), "1/min");
        }
        let bad_seconds = Metrics::read().await?.sum("probe_seconds_total", "\"bad\"");
        print("probe_unavailable", bad_seconds, "s");

        ensure!(
            self.kafka.count_of(Activity::LoginReading) > 0,
            "no broker was asked for failed logins"
        );
        ensure!(requests.writes == 0, "idle clusters have caused writes");
        Ok(())
    }

    /// Samples are spread over the clusters.
    fn namespace(&self, sample: u32) -> String {
        namespace(sample * self.size.clusters / SAMPLES)
    }

    /// Changes a setting in the resource, and waits until Kafka has it.
    async fn edit(&self, sample: u32) -> Result<()> {
        const KEY: &str = "log.retention.ms";

        let namespace = self.namespace(sample);
        let value = (100_000_000 + sample).to_string();
        let edit = json!({"spec": {"tuning": {"config": {KEY: value}}}});
        self.api.of(CLUSTER, &namespace).merge(NAME, edit).await?;

        let cluster = self.kafka.of(&namespace);
        until(async || cluster.lock().default_setting(KEY) == Some(&value)).await
    }

    /// Deletes a Service, and waits until the operator has created it again.
    async fn repair(&self, sample: u32) -> Result<()> {
        let services = self.api.of(SERVICE, &self.namespace(sample));
        let name = format!("{NAME}-nodes");

        services.delete(&name).await?;
        until(async || services.get(&name).await.is_ok()).await
    }

    /// Removes a tenth of the brokers from the resource, waits until Kafka gets the first moves of the plan, and puts
    /// the brokers back.
    async fn decommission(&self) -> Result<()> {
        let resources = self.api.of(CLUSTER, &namespace(0));
        let cluster = self.kafka.of(&namespace(0));
        let smaller = Size {
            brokers: self.size.brokers * 9 / 10,
            ..self.size.clone()
        };
        sleep(SETTLE_TIME).await;

        let begun = Instant::now();
        let cpu_before = self.operator.cpu()?;
        resources.merge(NAME, smaller.cluster()).await?;
        until(async || cluster.lock().is_reassigned).await?;

        print("decommission_to_first_moves", begun.elapsed().as_secs_f64(), "s");
        let cpu_used = self.operator.cpu()? - cpu_before;
        print("decommission_to_first_moves_operator_cpu", cpu_used, "s");

        resources.merge(NAME, self.size.cluster()).await?;
        sleep(SETTLE_TIME).await;
        Ok(())
    }

    /// Asks for the restart of one broker, and waits for its new pod. A scripted broker starts at once, so this is the
    /// time of the operator's checks.
    async fn restart(&self, sample: u32) -> Result<()> {
        let pods = self.api.of(POD, &namespace(0));
        let name = format!("{NAME}-brokers0-{}-0", 100 + sample);
        let before = pods.get(&name).await?;

        let request = json!({"metadata": {"annotations": {"productionkafka.dev/restart": "now"}}});
        pods.merge(&name, request).await?;

        let is_new = |pod: Value| text(&pod, "/metadata/uid") != text(&before, "/metadata/uid") && is_ready(&pod);
        until(async || pods.get(&name).await.is_ok_and(is_new)).await
    }
}

fn is_ready(object: &Value) -> bool {
    items(object, "/status/conditions")
        .iter()
        .any(|condition| text(condition, "/type") == "Ready" && text(condition, "/status") == "True")
}

async fn until(condition: impl AsyncFn() -> bool) -> Result<()> {
    let begun = Instant::now();
    while !condition().await {
        ensure!(
            begun.elapsed() < PROGRESS_TIMEOUT,
            "no effect after {PROGRESS_TIMEOUT:?}"
        );
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Prints the median and the longest time of a step.
async fn sampled(name: &str, step: impl AsyncFn(u32) -> Result<()>) -> Result<()> {
    let mut times: Vec<Duration> = Vec::new();
    for sample in 0..SAMPLES {
        sleep(SAMPLE_INTERVAL).await;
        let begun = Instant::now();
        step(sample).await.with_context(|| format!("measure {name}"))?;
        times.push(begun.elapsed());
    }

    times.sort();
    let median = times.get(times.len() / 2).context("no samples")?;
    let longest = times.last().context("no samples")?;
    print(&format!("{name}_median"), median.as_secs_f64(), "s");
    print(&format!("{name}_max"), longest.as_secs_f64(), "s");
    Ok(())
}

fn print(name: &str, value: f64, unit: &str) {
    println!("{name} {} {unit}", (value * 100.0).round() / 100.0);
}
