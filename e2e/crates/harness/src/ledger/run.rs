//! Runs the workload ledger on a cluster: starts the load, observes and stops it, reads all records back, and
//! fetches the files. Works on any cluster that has the Kafka image. If a run fails, its files are kept.

use super::files;
use super::load::Load;
use super::manifest::{self, DATA, JAVA, SECRET};
use super::report::Report;
use super::rows::ROW_BYTES;
use super::samples::{self, State, TopicPartition};
use crate::{Context, resources};
use anyhow::{Context as _, Result, bail, ensure};
use local_cluster::build::test_programs::ledger as client;
use local_cluster::{digest, exec, paths};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Finalizers stay while Kafka is down, and kubectl would wait for a week.
const DELETION_TIMEOUT: &str = "--timeout=2m";
/// Producers may retry for two minutes, and the consumer has another minute to catch up.
const STOP_TIMEOUT: Duration = Duration::from_mins(4);
/// For the topics, the user and the pod, each.
const READY_TIMEOUT: Duration = Duration::from_mins(2);

/// Short timeouts, so that a tool that connects to a frozen broker soon tries another one.
const SHORT_TIMEOUTS: &str =
    "request.timeout.ms=1500\\ndefault.api.timeout.ms=10000\\nsocket.connection.setup.timeout.ms=1000";

/// A running load.
pub struct Ledger<'a> {
    context: &'a Context,
    namespace: String,
    load: Load,
}

impl<'a> Ledger<'a> {
    /// Creates topics, user and pod, and waits until every partition has acknowledged a record of every producer.
    pub fn start(context: &'a Context, namespace: &str, cluster: &str, load: Load) -> Result<Self> {
        let mark = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .context("the clock is right")?
            .as_secs();
        let ledger = Self {
            context,
            namespace: namespace.to_owned(),
            load: load.marked(&mark.to_string()),
        };

        ledger.remove_pod()?;
        ledger.release_name(cluster)?;
        ledger.create_topics_and_user(cluster)?;
        ledger.create_config_map()?;
        context.apply(&manifest::pod(namespace, &ledger.load))?;

        if let Err(error) = ledger.wait_until_flowing() {
            // The load client would keep trying, and slow down later tests.
            if let Err(deletion_error) = ledger.remove_pod() {
                println!(
                    "          pod {} could not be deleted: {deletion_error:#}",
                    ledger.load.name
                );
            }
            return Err(error);
        }
        Ok(ledger)
    }

    /// Kafka's name of the load's topic with this position.
    pub fn topic(&self, position: usize) -> Result<&str> {
        let topic = self.load.topics.get(position).context("the load has so many topics")?;
        Ok(&topic.name)
    }

    /// Number of records with a known outcome that the load client has written to its files.
    pub fn written(&self) -> Result<u64> {
        let sizes = self.exec(&format!(
            "wc -c {DATA}/sent-*.bin | awk '$2 != \"total\" {{ sum += $1 }} END {{ print sum }}'"
        ))?;
        let bytes: u64 = sizes.trim().parse().with_context(|| format!("read {sizes:?}"))?;
        Ok(bytes / u64::try_from(ROW_BYTES)?)
    }

    /// Waits until `count` more records have an outcome.
    pub fn wait_written(&self, count: u64, timeout: Duration) -> Result<()> {
        let before = self.written()?;

        let what = format!("{count} more records are written");
        self.context.wait_until(&what, timeout, || {
            let written = self.written()?;
            ensure!(written >= before + count, "{} of them are", written - before);
            Ok(Some(()))
        })
    }

    /// Leader and in-sync replicas of a partition in the latest sample.
    pub fn state(&self, topic: &str, partition: u16) -> Result<State> {
        let text = self.exec(&format!("cat {DATA}/samples.txt"))?;
        let mut states = samples::latest(&text)?;
        let state = states.remove(&TopicPartition::new(topic, partition));
        state.with_context(|| format!("partition {partition} of {topic} was not sampled yet"))
    }

    /// Waits until the leader of a topic's partition 0 answers as leader. Metadata name the new leader earlier, while
    /// it still follows the old one and would fetch from it.
    pub fn wait_leader_serves(&self, position: usize, timeout: Duration) -> Result<()> {
        let topic = self.topic(position)?;
        let line = format!(
            "(cat {SECRET}/client.properties; printf '\\n{SHORT_TIMEOUTS}\\n') >/tmp/hurry.properties; \
             BOOTSTRAP=$(sed -n 's/^bootstrap.servers=//p' {SECRET}/client.properties | sed 's/\\\\//g'); \
             {JAVA} org.apache.kafka.tools.GetOffsetShell --bootstrap-server $BOOTSTRAP \
             --command-config /tmp/hurry.properties --topic-partitions {topic}:0"
        );

        let what = format!("the leader of {topic} serves");
        self.context.wait_until(&what, timeout, || {
            let output = self.exec(&line)?;
            if output.contains(&format!("{topic}:0:")) {
                return Ok(Some(()));
            }
            bail!("it doesn't tell where the partition ends: {output}")
        })
    }

    /// Stops the load, reads all records back, and checks them. If the verdict fails, the files stay in the cluster's
    /// log folder.
    pub fn finish(self) -> Result<Report> {
        let report = self.finish_keeping()?;
        self.remove()?;
        Ok(report)
    }

    /// Lines of the load client's log that match an extended regular expression.
    pub fn grep(&self, pattern: &str) -> Result<String> {
        self.exec(&format!("grep -E '{pattern}' {DATA}/client.log {DATA}/out.txt || true"))
    }

    /// Like [`Ledger::finish`], but keeps the user and the topics if the run could be checked.
    pub fn finish_keeping(&self) -> Result<Report> {
        let folder = self.folder()?;
        let report = self.stop_and_verify(&folder);

        if let Ok(report) = &report {
            fs::write(folder.join("report.txt"), report.text()).context("write the report")?;
            if report.verdict().is_ok() {
                self.delete_row_files(&folder)?;
            }
            self.remove_pod()?;
        } else {
            // The files are in an `emptyDir`, which is deleted with the pod.
            self.fetch_evidence(&folder);
            self.remove()?;
        }

        report.with_context(|| format!("the ledger's files are in {}", folder.display()))
    }

    fn create_topics_and_user(&self, cluster: &str) -> Result<()> {
        let manifests = manifest::resources(&self.namespace, cluster, &self.load);
        self.context.apply(&manifests)?;

        let user = format!("pku/{}", self.load.name);
        let topics = self.load.topics.iter().map(|topic| format!("pkt/{}", topic.name));
        for object in topics.chain([user]) {
            resources::wait_ready(self.context, &self.namespace, &object, READY_TIMEOUT)?;
        }
        Ok(())
    }

    fn create_config_map(&self) -> Result<()> {
        let name = self.config_map_name();
        let literal = |file: &str, text: &str| format!("--from-literal={file}={text}");
        let words = [
            "create",
            "configmap",
            &name,
            &format!("--from-file=ledger.jar={}", client::jar()?.display()),
            &literal("load.properties", &self.load.settings(SECRET)),
            &literal("log4j2.properties", &client::log_configuration()?),
        ];

        self.kubectl(&words).context("bring the load client into the cluster")?;
        Ok(())
    }

    fn wait_until_flowing(&self) -> Result<()> {
        let selector = format!("app=kafka-ledger,ledger={}", self.load.name);
        let ready = self
            .context
            .wait_ready_pods(&self.namespace, &selector, 1, READY_TIMEOUT);

        ready.with_context(|| {
            let output = self
                .exec(&format!("tail -n 15 {DATA}/out.txt {DATA}/client.log"))
                .unwrap_or_default();
            format!("wait until every partition acknowledges; the load client said: {output}")
        })
    }

    fn stop_and_verify(&self, folder: &Path) -> Result<Report> {
        self.stop()?;

        let verify = format!("{JAVA} -Dledger.log={DATA}/verify.log ledger.Main verify /ledger/load.properties {DATA}");
        self.exec(&verify).context("read every partition back")?;

        for name in files::names(&self.load) {
            self.fetch(&name, folder).with_context(|| format!("fetch {name}"))?;
        }
        files::report(folder, &self.load)
    }

    /// Asks the load client to stop, and waits until it has ended.
    fn stop(&self) -> Result<()> {
        self.exec(&format!("touch {DATA}/stop"))?;

        let read_status = || self.exec(&format!("cat {DATA}/exit")).map(Some);
        let status = self
            .context
            .wait_until("the load client has ended", STOP_TIMEOUT, read_status)?;
        if status.trim() != "0" {
            let output = self.exec(&format!("tail -n 15 {DATA}/out.txt"))?;
            bail!("the load client ended with status {}: {output}", status.trim());
        }
        Ok(())
    }

    /// Copies a file from the pod. It is compressed on the way, and the checksum at the end shows whether it is
    /// complete.
    fn fetch(&self, name: &str, folder: &Path) -> Result<()> {
        let path = folder.join(name);
        let file = fs::File::create(&path).with_context(|| format!("create {}", path.display()))?;

        let namespace = &self.namespace;
        let pod = &self.load.name;
        let copy = format!("kubectl -n {namespace} exec {pod} -- gzip -1 -c {DATA}/{name} | gzip -d");
        let mut command = self.context.command(&["sh", "-c", &copy])?;
        exec::run(command.stdout(file))?;

        let size_in_pod = self.exec(&format!("wc -c <{DATA}/{name}"))?;
        let fetched_size = fs::metadata(&path)?.len().to_string();
        ensure!(
            size_in_pod.trim() == fetched_size,
            "{size_in_pod} bytes in the pod, others came"
        );
        Ok(())
    }

    /// Fetches all files that are still available after a failure.
    fn fetch_evidence(&self, folder: &Path) {
        let mut names = files::names(&self.load);
        names.extend(["out.txt", "verify.log"].map(str::to_owned));

        for name in names {
            if let Err(error) = self.fetch(&name, folder) {
                println!("          {name} could not be fetched: {error:#}");
            }
        }
    }

    /// Deletes the large row files of a run without defects. Its results stay.
    fn delete_row_files(&self, folder: &Path) -> Result<()> {
        for name in files::names(&self.load) {
            let path = folder.join(name);
            if path.extension().is_some_and(|extension| extension == "bin") {
                fs::remove_file(&path).with_context(|| format!("remove {}", path.display()))?;
            }
        }
        Ok(())
    }

    /// Folder for the files: next to the logs of a local cluster, otherwise in the cache.
    fn folder(&self) -> Result<PathBuf> {
        let parent = match &self.context.audit {
            Some(audit) => audit.path().with_file_name("log"),
            None => paths::cache()?,
        };

        let topic = self.topic(0)?;
        let folder = parent.join("ledger").join(topic);
        fs::create_dir_all(&folder).with_context(|| format!("create {}", folder.display()))?;
        Ok(folder)
    }

    fn exec(&self, line: &str) -> Result<String> {
        self.kubectl(&["exec", &self.load.name, "--", "sh", "-c", line])
    }

    /// Runs kubectl in the load's namespace.
    fn kubectl(&self, arguments: &[&str]) -> Result<String> {
        let mut words = vec!["-n", self.namespace.as_str()];
        words.extend_from_slice(arguments);
        self.context.kubectl(&words)
    }

    /// Deletes pod, user and topic resources. The topics stay in Kafka, because that is their default deletion policy.
    fn remove(&self) -> Result<()> {
        self.remove_pod()?;

        let mut delete_topics = vec!["delete", "pkt", "--ignore-not-found", DELETION_TIMEOUT];
        delete_topics.extend(self.load.topics.iter().map(|topic| topic.name.as_str()));
        self.kubectl(&delete_topics)?;

        self.kubectl(&["delete", "pku", &self.load.name, "--ignore-not-found", DELETION_TIMEOUT])?;
        Ok(())
    }

    /// An earlier load of this name had other topics, which the user would get only after an hour. Its pod is gone.
    fn release_name(&self, cluster: &str) -> Result<()> {
        let record = format!("configmap/{cluster}-former-users");
        if self
            .kubectl(&["get", &record, "--ignore-not-found", "-o", "name"])?
            .trim()
            .is_empty()
        {
            return Ok(());
        }

        let key = format!("connections_{:.10}", digest::hex(self.load.name.as_bytes()));
        let patch = serde_json::json!({"data": {key: null}}).to_string();
        self.kubectl(&["patch", &record, "--type=merge", "-p", &patch])
            .map(drop)
    }

    fn remove_pod(&self) -> Result<()> {
        let pod = format!("pod/{}", self.load.name);
        let config_map = format!("configmap/{}", self.config_map_name());
        self.kubectl(&["delete", &pod, &config_map, "--ignore-not-found", "--grace-period=1"])?;
        Ok(())
    }

    fn config_map_name(&self) -> String {
        format!("{}-ledger", self.load.name)
    }
}
