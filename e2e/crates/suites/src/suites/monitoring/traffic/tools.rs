//! Kafka's own performance tools, with the files of the user's Secret.

use super::cluster::{Cluster, NAME, SECRET, TIMEOUT, TOPIC};
use super::cpu;
use super::samples::{Sample, Samples};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::client_pod::{BIN, Client};
use e2e_harness::resources;
use local_cluster::digest;
use serde_json::json;

/// Records a second while the latency is measured.
const RATE: u32 = 500;
const RECORD_BYTES: usize = 1_000;
/// Records that make a run with Kafka's default client last about 20 seconds on two cores.
pub const RECORDS: u32 = 300_000;

pub struct Tools<'a> {
    cluster: &'a Cluster<'a>,
    pod: Client<'a>,
}

/// The last line of `kafka-producer-perf-test.sh`.
#[derive(Debug, PartialEq)]
struct Summary {
    records: f64,
    per_second: f64,
    p50: f64,
    p99: f64,
}

impl<'a> Tools<'a> {
    /// Starts the pod with the defaults of Kafka's client and these properties, and warms up the brokers.
    pub fn start(cluster: &'a Cluster<'a>, properties: &str) -> Result<Self> {
        let pod = Client::start(cluster.context, cluster.namespace, "tools", &[])?;
        let tools = Self { cluster, pod };

        let connection = tools.secret("connection.properties")?;
        tools.write("client.properties", &format!("{connection}\n{properties}\n"))?;
        tools.write("records", &(0..5_000).map(record).collect::<Vec<_>>().join("\n"))?;

        tools.warm_up(RECORDS)?;
        Ok(tools)
    }

    pub fn warm_up(&self, records: u32) -> Result<()> {
        self.produce(records, records / 3, None).map(drop)
    }

    /// Continues with the client settings of this profile. The brokers aren't restarted for it.
    pub fn use_profile(&self, profile: &str) -> Result<()> {
        let context = self.cluster.context;
        let previous = self.pod.run(10, "cat /tmp/client.properties")?;

        let patch = json!({"spec": {"tuning": {"profile": profile}, "maintenance": {"paused": true}}}).to_string();
        context.kubectl(&[
            "-n",
            self.cluster.namespace,
            "patch",
            "pk",
            NAME,
            "--type=merge",
            "-p",
            &patch,
        ])?;

        let settings = context.wait_until("the Secret has the profile's settings", TIMEOUT, || {
            let settings = self.secret("client.properties")?;
            Ok((settings != previous).then_some(settings))
        })?;
        self.write("client.properties", &settings)
    }

    pub fn measure_producer(&self, records: u32, subject: &str, samples: &mut Samples) -> Result<()> {
        let warm_up = records / 2;

        let before = self.cpu_of_brokers()?;
        let summary = self.produce(records, warm_up, None)?;
        let microseconds = (self.cpu_of_brokers()? - before) * 1000.0;

        samples.add(subject, "produced", summary.per_second, "records/s");
        samples.add(
            subject,
            "cpu_per_produced",
            microseconds / f64::from(records + warm_up),
            "µs",
        );
        Ok(())
    }

    /// Writes records, and returns the brokers' microseconds for each: in all, and for each job of their threads.
    pub fn cpu_per_record(&self, records: u32) -> Result<Vec<Sample>> {
        let read = || cpu::Times::of(self.cluster.context, self.cluster.brokers());
        let before = read()?;
        self.produce(records / 2, records / 2, None)?;

        let per_record = |(figure, milliseconds)| (figure, milliseconds * 1000.0 / f64::from(records), "µs");
        let times = read()?.since(&before, "cpu_per_record");
        Ok(times.into_iter().map(per_record).collect())
    }

    /// Reads from the beginning of the topic. The time for joining the group doesn't count.
    pub fn measure_consumer(&self, records: u32, subject: &str, samples: &mut Samples) -> Result<()> {
        let before = self.cpu_of_brokers()?;
        let printed = self.run("consumer", "", &format!("--num-records {records} --timeout 60000"))?;
        let microseconds = (self.cpu_of_brokers()? - before) * 1000.0;

        let value = |name: &str| column(&printed, name).with_context(|| format!("no {name} in: {printed}"));
        let consumed = value("data.consumed.in.nMsg")?;
        ensure!(consumed >= f64::from(records), "records are missing: {printed}");

        samples.add(subject, "consumed", value("fetch.nMsg.sec")?, "records/s");
        samples.add(subject, "cpu_per_consumed", microseconds / consumed, "µs");
        Ok(())
    }

    pub fn latency(&self, seconds: u32) -> Result<Vec<Sample>> {
        let summary = self.produce(seconds * RATE, 15 * RATE, Some(RATE))?;
        Ok(vec![
            ("p50".to_owned(), summary.p50, "ms"),
            ("p99".to_owned(), summary.p99, "ms"),
        ])
    }

    fn produce(&self, records: u32, warm_up: u32, rate: Option<u32>) -> Result<Summary> {
        let total = records + warm_up;
        let most = rate.map_or(-1, i64::from);
        let arguments =
            format!("--payload-file /tmp/records --num-records {total} --warmup-records {warm_up} --throughput {most}");
        // The optimising compiler of a new client takes a core for longer than its warm-up, and delays the records.
        let jvm_options = if rate.is_some() { "-XX:TieredStopAtLevel=1" } else { "" };
        let printed = self.run("producer", jvm_options, &arguments)?;

        // The tool succeeds even if writes fail.
        let complete = summary(&printed).filter(|summary| summary.records >= f64::from(records));
        complete.with_context(|| format!("not all of {records} records were written: {printed}"))
    }

    fn run(&self, role: &str, jvm_options: &str, arguments: &str) -> Result<String> {
        // Otherwise the kernel would write the records of the previous run during this one.
        self.cluster.context.sh("sync")?;

        let namespace = self.cluster.namespace;
        // The pod's own JVM options are for a quick start, not for speed.
        let line = format!(
            "KAFKA_JVM_PERFORMANCE_OPTS={jvm_options} KAFKA_HEAP_OPTS=-Xmx384m {BIN}/kafka-{role}-perf-test.sh \
             --bootstrap-server {NAME}-scram-bootstrap.{namespace}.svc:9094 --command-config /tmp/client.properties \
             --topic {TOPIC} {arguments}"
        );
        self.pod.run(600, &line)
    }

    fn cpu_of_brokers(&self) -> Result<f64> {
        cpu::of_nodes(self.cluster.context, self.cluster.brokers())
    }

    fn secret(&self, key: &str) -> Result<String> {
        resources::secret_text(self.cluster.context, self.cluster.namespace, SECRET, key)
    }

    fn write(&self, name: &str, text: &str) -> Result<()> {
        let file = tempfile::NamedTempFile::new()?;
        std::fs::write(&file, text)?;
        self.pod.put(&file.path().to_string_lossy(), &format!("/tmp/{name}"))
    }
}

/// An order as JSON. A quarter of its bytes are random ids, which don't compress.
fn record(number: u32) -> String {
    let id = |part: u32| digest::hex(format!("{number} {part}").as_bytes());
    let item = |part: u32| json!({"product": format!("{:.16}", id(part)), "quantity": number % part, "currency": "EUR", "state": "reserved"});

    let items: Vec<_> = (1..=11).map(item).collect();
    format!("{:RECORD_BYTES$}", json!({"order": id(0), "items": items}).to_string())
}

fn summary(printed: &str) -> Option<Summary> {
    let line = printed
        .lines()
        .rfind(|line| line.contains("steady state records sent"))?;
    let value = |unit: &str| {
        line.split(", ")
            .find(|part| part.contains(unit))?
            .split(' ')
            .next()?
            .parse()
            .ok()
    };

    Some(Summary {
        records: value("records sent")?,
        per_second: value("records/sec")?,
        p50: value("ms 50th")?,
        p99: value("ms 99th")?,
    })
}

/// A value of the table of `kafka-consumer-perf-test.sh`.
fn column(printed: &str, name: &str) -> Option<f64> {
    let header = printed.lines().find(|line| line.starts_with("start.time"))?;
    let position = header.split(", ").position(|column| column == name)?;
    printed.lines().last()?.split(", ").nth(position)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_records_have_the_same_size() {
        assert!((0..100).all(|number| record(number).len() == RECORD_BYTES));
    }
}
