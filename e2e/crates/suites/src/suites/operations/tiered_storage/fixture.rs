//! The cluster, its bucket and plugin, and the client that writes and judges records.

use super::storage_plugin::StoragePlugin;
use anyhow::{Context as _, Result, anyhow, ensure};
use e2e_harness::kafka_tools::Admin;
use e2e_harness::objects::Cluster;
use e2e_harness::server_pod::S3_WITH_TLS;
use e2e_harness::setups::bounded_cluster::{BoundedCluster, CLUSTER, NAMESPACE, TIMEOUT, pod};
use e2e_harness::{Context, resources};
use local_cluster::build::test_programs::tiered_storage;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// The cluster is upgraded from it.
pub const FIRST_KAFKA: &str = "4.3.2";
pub const HISTORY: &str = "history";
/// With the aborted ones, they have 240 MB.
pub const RECORDS: u64 = 20_000;
pub const SEGMENT_BYTES: u64 = 2 << 20;
pub const HEALTH: &str = "conditions[?(@.type==\"TieredStorageHealthy\")].status";
pub const RESTART_TIMEOUT: Duration = Duration::from_mins(12);

const CLIENT: &str = "/tmp/history.jar";

pub struct TieredCluster<'a> {
    pub context: &'a Context,
    pub kafka: BoundedCluster<'a>,
    pub storage: StoragePlugin,
}

/// Kafka looks at its segments every few seconds instead of minutes.
pub fn tuning() -> Value {
    json!({
        "jvm": {"options": ["-XX:+UseSerialGC"]},
        "config": {
            "log.retention.check.interval.ms": 2_000,
            "log.segment.delete.delay.ms": 1_000,
            "remote.log.manager.task.interval.ms": 2_000,
        },
    })
}

/// Each replica keeps two or three segments.
pub fn tiered_config() -> Value {
    json!({
        "remote.storage.enable": true,
        "segment.bytes": SEGMENT_BYTES,
        "local.retention.bytes": 2 * SEGMENT_BYTES,
        "retention.ms": -1,
    })
}

pub fn install_client(admin: &Admin<'_>) -> Result<()> {
    admin.put(&tiered_storage::client()?.to_string_lossy(), CLIENT)
}

/// Runs a command of `History.java`, and returns the number that it prints.
pub fn client(admin: &Admin<'_>, command: &str, topic: &str, argument: &str) -> Result<u64> {
    let printed = admin.java(CLIENT, &format!("History {command}"), &format!("{topic} {argument}"))?;
    let last = printed.lines().last().unwrap_or_default();
    last.parse()
        .with_context(|| format!("{command} has printed {printed:.2000}"))
}

impl<'a> TieredCluster<'a> {
    /// The cluster doesn't have tiered storage yet.
    pub fn start(context: &'a Context, aiven_archives: Option<PathBuf>) -> Result<Self> {
        let spec = json!({"version": FIRST_KAFKA, "tuning": tuning()});
        let kafka = BoundedCluster::start_with(context, 3, &["1Gi"], &spec)?;
        install_client(&kafka.admin)?;

        let storage = StoragePlugin::start(context, aiven_archives)?;
        storage.create_secrets(context, NAMESPACE)?;
        Ok(Self {
            context,
            kafka,
            storage,
        })
    }

    pub fn in_broker(&self, broker: i32, line: &str) -> Result<String> {
        self.kafka.kubectl(&["exec", &pod(broker), "--", "sh", "-c", line])
    }

    /// `query` is empty for all metrics.
    pub fn metrics(&self, broker: i32, query: &str) -> Result<String> {
        let path = format!(
            "/api/v1/namespaces/{NAMESPACE}/pods/{}:9404/proxy/metrics{query}",
            pod(broker)
        );
        self.context.kubectl(&["get", "--raw", &path])
    }

    /// Waits until the status has a problem with this text, for as long as the manual says that it can take.
    pub fn wait_problem(&self, text: &str, since: Instant) -> Result<()> {
        let timeout = Duration::from_mins(20).saturating_sub(since.elapsed());
        self.context.wait_until(text, timeout, || {
            let problems = self.kafka.status("tieredStorage.problems")?;
            ensure!(problems.contains(text), "the problems are {problems}");
            Ok(Some(()))
        })?;

        println!("          after at most {} s: {text}", since.elapsed().as_secs());
        Ok(())
    }

    pub fn apply_topic(&self, name: &str, partitions: u32, config: &Value) -> Result<()> {
        let topic = json!({
            "apiVersion": "productionkafka.dev/v1alpha1",
            "kind": "KafkaTopic",
            "metadata": {"name": name, "namespace": NAMESPACE},
            "spec": {"cluster": CLUSTER, "partitions": partitions, "deletionPolicy": "Delete", "config": config},
        });
        self.context.apply(&topic.to_string()).map(drop)
    }

    pub fn create_topic(&self, name: &str, partitions: u32, config: &Value) -> Result<()> {
        self.apply_topic(name, partitions, config)?;
        resources::wait_ready(self.context, NAMESPACE, &format!("kafkatopic/{name}"), TIMEOUT).map(drop)
    }

    pub fn delete_topic(&self, name: &str) -> Result<()> {
        self.kafka
            .kubectl(&["delete", "kafkatopic", name, "--timeout=5m"])
            .map(drop)
    }

    pub fn client(&self, command: &str, topic: &str, count: u64) -> Result<u64> {
        client(&self.kafka.admin, command, topic, &count.to_string())
    }

    /// Fails unless each committed record is read once from offset 0.
    pub fn read_history(&self) -> Result<()> {
        self.client("read", HISTORY, RECORDS).map(drop)
    }

    /// Runs a command of the client for as long as `work` takes, and returns its number.
    pub fn during(&self, command: &str, topic: &str, work: impl FnOnce() -> Result<()>) -> Result<u64> {
        let stop = format!("/tmp/stop-{}", jiff::Timestamp::now().as_millisecond());
        let admin = &self.kafka.admin;

        std::thread::scope(|scope| {
            let running = scope.spawn(|| client(admin, command, topic, &stop));
            // The JVM starts.
            std::thread::sleep(Duration::from_secs(10));
            let worked = work();

            admin.write(&stop, "")?;
            let number = running
                .join()
                .map_err(|_| anyhow!("the client's thread has panicked"))?;
            worked.and(number)
        })
    }

    fn on_server(&self, line: &str) -> Result<String> {
        self.kafka.kubectl(&["exec", S3_WITH_TLS.name, "--", "sh", "-c", line])
    }

    /// The number of a topic's objects. Each segment has at least two.
    pub fn objects(&self, topic: &str) -> Result<u64> {
        let printed = self.on_server(&format!(
            "find /data/lake/{CLUSTER}/{topic}* -type f 2>/dev/null | wc -l"
        ))?;
        Ok(printed.trim().parse()?)
    }

    /// Every request to the bucket fails for as long as `work` takes.
    pub fn without_bucket(&self, work: impl FnOnce() -> Result<()>) -> Result<()> {
        self.on_server("mv /data/lake /data/away")?;
        let worked = work();
        self.on_server("mv /data/away /data/lake")?;
        worked
    }

    /// The bytes of a topic's segments on a broker's volume.
    pub fn local_bytes(&self, broker: i32, topic: &str) -> Result<u64> {
        let line = format!("find . -path '*/{topic}-*' -name '*.log' -printf '%s\\n'");
        let sizes = self.kafka.in_volume(broker, 0, &line)?;
        Ok(sizes.lines().filter_map(|size| size.parse::<u64>().ok()).sum())
    }

    /// The bytes that a broker's process has copied from leaders.
    pub fn copied_bytes(&self, broker: i32) -> Result<f64> {
        let name = "kafka_server_brokertopicmetrics_replicationbytesin";
        let text = self.metrics(broker, &format!("?name[]={name}"))?;

        let prefix = format!("{name}_total ");
        let value = text.lines().find_map(|line| line.strip_prefix(&prefix));
        Ok(value.with_context(|| format!("no {name} in {text:.500}"))?.parse()?)
    }

    /// The uid and the number of restarts of each Kafka pod, by name.
    pub fn processes(&self) -> Result<BTreeMap<String, String>> {
        let columns = "{range .items[*]}{.metadata.name} {.metadata.uid}/{.status.containerStatuses[0].restartCount}{\"\\n\"}{end}";
        let printed = self
            .kafka
            .kubectl(&["get", "pods", "-o", &format!("jsonpath={columns}")])?;

        let lines = printed.lines().filter_map(|line| line.split_once(' '));
        let nodes = lines.filter(|(name, _)| name.starts_with(CLUSTER) && name.ends_with("-0"));
        Ok(nodes
            .map(|(name, process)| (name.to_owned(), process.to_owned()))
            .collect())
    }

    /// The pods that have another process than `before`, or none.
    pub fn restarted(&self, before: &BTreeMap<String, String>) -> Result<Vec<String>> {
        let now = self.processes()?;
        let changed = before.iter().filter(|(name, process)| now.get(*name) != Some(process));
        Ok(changed.map(|(name, _)| name.clone()).collect())
    }

    /// Waits until the present spec is in force.
    pub fn wait_ready(&self) -> Result<()> {
        self.context.wait_until("the restarts are over", RESTART_TIMEOUT, || {
            let resource = resources::wait_ready(self.context, NAMESPACE, "pk/orders", Duration::ZERO)?;
            let cluster: Cluster = resource.into_kind()?;
            let is_done = cluster.status.rollout.is_none();
            ensure!(cluster.is_current() && is_done, "{}", self.kafka.status("nextAction")?);
            Ok(Some(()))
        })
    }

    /// Waits until this many pods have another process than `before`, and the cluster is ready again.
    pub fn wait_restarted(&self, before: &BTreeMap<String, String>, pods: usize) -> Result<()> {
        self.context
            .wait_until(&format!("{pods} pods have restarted"), RESTART_TIMEOUT, || {
                ensure!(
                    self.restarted(before)?.len() >= pods,
                    "{}",
                    self.kafka.status("nextAction")?
                );
                Ok(Some(()))
            })?;
        self.wait_ready()
    }
}
