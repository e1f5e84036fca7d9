//! Producers and other programs fill the disks. These tests replace the cluster by the same one on small, bounded volumes.

use super::fixture::{PODS, TIMEOUT, expect_records, wait_status, with_records};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::client_pod::{BIN, Client};
use e2e_harness::kafka_tools::Admin;
use e2e_harness::setups::manual_manifests::{self, NAMESPACE, TARGET as CLUSTER};
use e2e_harness::{Context, Processes, Report, TestCluster, resources, say};
use serde_json::json;
use std::time::Duration;

const SECRET: &str = "flood-kafka-credentials";
const QUIET_TOPIC: &str = "outages-quiet";
/// Kafka pauses a client for 30 s after a step, and a little longer for a large request.
const LONGEST_PAUSE_MS: f64 = 60_000.0;

struct Stage<'a> {
    cluster: TestCluster<'a>,
    admin: Admin<'a>,
    client: Client<'a>,
}

pub fn tests(context: &Context, report: &mut Report) -> Result<()> {
    let shared = "outages: full disks: at 90 %, other programs that write throttle nobody";
    let flood = "outages: full disks: a producer is slowed down without a long pause, and no broker stops";
    if !report.selects(shared) && !report.selects(flood) {
        return Ok(());
    }

    let stage = Stage::start(context)?;
    report.test(shared, || stage.others_write());
    report.test(flood, || stage.producer_floods());
    Ok(())
}

impl<'a> Stage<'a> {
    fn start(context: &'a Context) -> Result<Self> {
        let mut manifest = manual_manifests::readme_cluster()?;
        let volume = manifest.pointer_mut("/spec/nodePools/0/storage/volumes/0");
        *volume.context("a volume")? = json!({"size": "1Gi", "storageClassName": "bounded"});

        let cluster = TestCluster::new(context, NAMESPACE, CLUSTER);
        resources::clean(context, NAMESPACE)?;
        cluster.create(&manifest.to_string(), TIMEOUT)?;

        // Once any user has a quota, Kafka measures all of them, and judges those writes by the next quota.
        let user = json!({
            "cluster": CLUSTER,
            "authentication": {"type": "ScramSha512"},
            "acls": [{"resource": {"type": "Topic", "name": "flood"}, "operations": ["Write"]}],
            "quotas": {"producerByteRate": 10 << 20},
        });
        context.apply(&resources::resource("KafkaUser", NAMESPACE, "flood", &user).to_string())?;
        let topic = json!({"cluster": CLUSTER, "partitions": 1});
        context.apply(&resources::resource("KafkaTopic", NAMESPACE, "flood", &topic).to_string())?;

        let admin = with_records(cluster, QUIET_TOPIC)?;
        resources::wait_ready(context, NAMESPACE, "pku/flood", TIMEOUT)?;
        resources::wait_ready(context, NAMESPACE, "pkt/flood", TIMEOUT)?;
        let client = Client::start(context, NAMESPACE, "flood", &[SECRET])?;
        Ok(Self { cluster, admin, client })
    }

    /// The roots of the three volumes, separated by spaces.
    fn volumes(&self) -> Result<String> {
        let path = |pod| {
            let name = self.cluster.field(&format!("pvc/data-0-{pod}"), ".spec.volumeName")?;
            let path = self.cluster.field(&format!("pv/{name}"), ".spec.local.path")?;
            ensure!(path.contains("/volumes/"), "the volume of {pod} isn't bound");
            Ok(path)
        };
        Ok(PODS.into_iter().map(path).collect::<Result<Vec<_>>>()?.join(" "))
    }

    /// Sets the size of another program's file so that each volume has this many thousandths free.
    fn leave_free(&self, volumes: &str, permille: u32) -> Result<()> {
        let more =
            format!("$(df -B1 --output=avail,size . | awk 'NR == 2 {{ printf \"%d\", $1 - $2 * {permille} / 1000 }}')");
        let resize =
            format!("bytes=$(($(stat -c %s others) + {more})); truncate -s $bytes others; fallocate -l $bytes others");
        let line = format!("set -e; for volume in {volumes}; do cd $volume; touch others; {resize}; done");
        self.cluster.context.sh(&line).map(drop)
    }

    /// At this rate, the volumes would be full in three minutes.
    fn others_write(&self) -> Result<()> {
        let volumes = self.volumes()?;
        for permille in (61..=125).rev().step_by(2) {
            self.leave_free(&volumes, permille)?;
            std::thread::sleep(Duration::from_secs(4));

            let quota = self.cluster.status("capacity.producerByteRate")?;
            ensure!(quota.is_empty(), "{}", self.cluster.status("nextAction")?);
        }

        let fullest: u32 = self.cluster.status("capacity.fullestPercent")?.parse()?;
        ensure!(fullest >= 90, "the operator has seen only {fullest} %");
        wait_status(self.cluster, "capacity.writes", "Open")
    }

    fn producer_floods(&self) -> Result<()> {
        let before = Processes::of(self.cluster.context, NAMESPACE, &PODS)?;
        self.leave_free(&self.volumes()?, 230)?;

        // 260 MB at 2 MB/s, which is more than the volumes have room for.
        let settings = "compression.type=none buffer.memory=1000000 batch.size=200000 max.block.ms=120000";
        let flood = format!(
            "cd /secrets/{SECRET}; KAFKA_JVM_PERFORMANCE_OPTS=-XX:+UseSerialGC {BIN}/kafka-producer-perf-test.sh \
             --bootstrap-server $(cat bootstrap.servers) --command-config connection.properties --topic flood \
             --num-records 26000 --throughput 200 --record-size 10000 --command-property {settings} \
             >/tmp/printed 2>&1 & echo $! >/tmp/started"
        );
        self.client.run(10, &flood)?;

        wait_status(self.cluster, "cause", "WritesThrottled")?;
        let first: u32 = self.cluster.status("capacity.producerByteRate")?.parse()?;
        say(&format!("the first quota is {first} B/s"));
        ensure!(first > 200_000, "the first quota is {first} B/s");

        expect_records(&self.admin, QUIET_TOPIC)?;
        std::thread::sleep(Duration::from_secs(80));
        let printed = self.client.run(10, "kill -9 $(cat /tmp/started); cat /tmp/printed")?;
        say(&format!(
            "the last quota is {} B/s",
            self.cluster.status("capacity.producerByteRate")?
        ));

        ensure!(!printed.contains("Exception"), "{printed:.2000}");
        let latencies = printed
            .lines()
            .filter_map(|line| line.strip_suffix(" ms max latency.")?.rsplit(' ').next()?.parse().ok());
        let longest = latencies.fold(0.0, f64::max);
        say(&format!("the longest wait of a record was {longest} ms"));
        ensure!((1_000.0..LONGEST_PAUSE_MS).contains(&longest), "{printed:.3000}");

        let after = Processes::of(self.cluster.context, NAMESPACE, &PODS)?;
        ensure!(after.is_same(&before), "a broker has stopped");
        ensure!(
            self.cluster.status("capacity.writes")? != "Denied",
            "{}",
            self.cluster.status("nextAction")?
        );
        Ok(())
    }
}
