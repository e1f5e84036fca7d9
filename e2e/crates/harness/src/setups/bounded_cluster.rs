//! A Kafka cluster whose brokers have bounded volumes, and the faults that can happen to it.

use crate::kafka_tools::Admin;
use crate::plugin::Plugin;
use crate::resources::{self, SHORT_CANARY_SOAK, SMALL_JVM};
use crate::witness::Witness;
use crate::{Context, Processes, TestCluster};
use anyhow::{Result, ensure};
use serde_json::{Value, json};
use std::ops::Deref;
use std::time::Duration;

pub const NAMESPACE: &str = "incidents";
pub const CLUSTER: &str = "orders";
pub const BROKERS: [i32; 3] = [100, 101, 102];
pub const TIMEOUT: Duration = Duration::from_mins(3);
const CONSUMER_TIMEOUT: Duration = Duration::from_secs(12);
const JOIN_TIMEOUT: Duration = Duration::from_secs(45);

/// It also has all methods of [`TestCluster`].
pub struct BoundedCluster<'a> {
    cluster: TestCluster<'a>,
    pub admin: Admin<'a>,
    pub plugin: Plugin<'a>,
    /// It watches nothing until [`BoundedCluster::watch`] is called.
    pub witness: Witness<'a>,
}

impl<'a> Deref for BoundedCluster<'a> {
    type Target = TestCluster<'a>;

    fn deref(&self) -> &Self::Target {
        &self.cluster
    }
}

pub fn pod(broker: i32) -> String {
    format!("{CLUSTER}-brokers-{broker}-0")
}

pub fn address(broker: i32) -> String {
    format!("{}.{CLUSTER}-nodes.{NAMESPACE}.svc:9091", pod(broker))
}

/// A number below `choices` that depends only on the text.
pub fn draw(seed: &str, choices: u8) -> u8 {
    let digest = local_cluster::digest::hex(seed.as_bytes());
    u8::from_str_radix(digest.get(..2).unwrap_or_default(), 16).unwrap_or_default() % choices
}

pub fn resource(kind: &str, name: &str, spec: &Value) -> String {
    let metadata = json!({"name": name, "namespace": NAMESPACE});
    json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec}).to_string()
}

pub fn broker_pool(name: &str, replicas: i32, sizes: &[&str]) -> Value {
    let volumes: Vec<Value> = sizes
        .iter()
        .map(|size| json!({"size": size, "storageClassName": "bounded"}))
        .collect();
    let mut pool = resources::pool(name, "Broker", replicas);
    // Bounded volumes are in memory, and count towards the limit of the container that writes them.
    resources::merge(
        &mut pool,
        &json!({"storage": {"volumes": volumes}, "resources": {"limits": {"memory": "3Gi"}}}),
    );
    pool
}

impl<'a> BoundedCluster<'a> {
    /// Replaces the cluster of the last test.
    pub fn start(context: &'a Context, brokers: i32, sizes: &[&str]) -> Result<Self> {
        Self::start_with_jvm(context, brokers, sizes, &SMALL_JVM)
    }

    /// Three brokers that are also the controllers.
    pub fn start_with_both_roles(context: &'a Context, sizes: &[&str]) -> Result<Self> {
        let mut pool = broker_pool("brokers", 3, sizes);
        resources::merge(
            &mut pool,
            &json!({"roles": ["Controller", "Broker"], "firstNodeId": 100}),
        );
        Self::start_with(
            context,
            3,
            &[],
            &json!({"nodePools": [pool], "tuning": {"jvm": {"options": SMALL_JVM}}}),
        )
    }

    pub fn start_with_jvm(context: &'a Context, brokers: i32, sizes: &[&str], options: &[&str]) -> Result<Self> {
        Self::start_with(
            context,
            brokers,
            sizes,
            &json!({"tuning": {"jvm": {"options": options}}}),
        )
    }

    /// `patch` is merged into the spec.
    pub fn start_with(context: &'a Context, brokers: i32, sizes: &[&str], patch: &Value) -> Result<Self> {
        let mut manifest = json!({
            "apiVersion": "productionkafka.dev/v1alpha1",
            "kind": "ProductionKafka",
            "metadata": {"name": CLUSTER, "namespace": NAMESPACE},
            "spec": {
                "nodePools": [resources::pool("controllers", "Controller", 1), broker_pool("brokers", brokers, sizes)],
                "highAvailability": {"replicationFactor": brokers, "minInSyncReplicas": brokers.min(2)},
                "maintenance": {"singleReplicaPartitions": "Restart", "canarySoak": SHORT_CANARY_SOAK},
                "listeners": [{"name": "scram", "port": 9094, "authentication": {"type": "ScramSha512"}}],
            },
        });
        resources::merge(&mut manifest, &json!({"spec": patch}));

        let cluster = TestCluster::new(context, NAMESPACE, CLUSTER);
        resources::clean(context, NAMESPACE)?;
        cluster.start(&manifest.to_string(), 2 * TIMEOUT)?;

        let mut admin = cluster.start_admin(&pod(100))?;
        admin.set_bootstrap(BROKERS.map(address).join(","));
        let plugin = Plugin::install(context, NAMESPACE)?;
        Ok(Self {
            cluster,
            admin,
            plugin,
            witness: Witness::new(context),
        })
    }

    /// For tests and benchmarks of the canary soak itself.
    pub fn use_default_canary_soak(&self) -> Result<()> {
        self.change(&json!({"maintenance": {"canarySoak": null}})).map(drop)
    }

    /// Lets the suite's witness watch this cluster, unless it does already.
    pub fn watch(&mut self, witness: &Witness<'a>) -> Result<()> {
        self.witness = witness.clone();
        witness.watch(NAMESPACE, CLUSTER)
    }

    /// Replaces this cluster by the one that `start` creates. The witness moves to it.
    pub fn replace(&mut self, start: impl FnOnce(&'a Context) -> Result<Self>) -> Result<()> {
        let witness = self.witness.clone();
        witness.leave()?;

        *self = start(self.context)?;
        self.watch(&witness)
    }

    pub fn throttle(&self, rate: &str) -> Result<()> {
        self.annotate("pk/orders", "rebalance-throttle", rate)
    }

    /// Waits until a field of the status contains `text`.
    pub fn wait_status(&self, path: &str, text: &str) -> Result<()> {
        self.context
            .wait_until(&format!("status.{path} has {text:?}"), TIMEOUT, || {
                let value = self.status(path)?;
                ensure!(value.contains(text), "it is {value:?}; {}", self.status("nextAction")?);
                println!("          {path}: {value}");
                Ok(Some(()))
            })
    }

    pub fn ensure_nothing_to_do(&self) -> Result<()> {
        let resource = self.resource()?;
        ensure!(resource.has_nothing_to_do(), "{}", resource.summary());
        Ok(())
    }

    pub fn wait_nothing_to_do(&self) -> Result<()> {
        self.wait_nothing_to_do_within(TIMEOUT)
    }

    /// Most incidents end with an unclean election, which this acknowledges. A certain loss stays in the way.
    pub fn wait_nothing_to_do_within(&self, timeout: Duration) -> Result<()> {
        self.context.wait_until("the operator has nothing to do", timeout, || {
            let loss = self.status("dataLoss.message")?;
            if loss.contains("unclean leader election") && !loss.contains("has lost") {
                self.request("acknowledge-data-loss")?;
            }
            self.ensure_nothing_to_do().map(Some)
        })
    }

    /// `assignment` is as for `kafka-topics.sh`: `100:101,101:102` are two partitions with two replicas each.
    pub fn create_topic(&self, topic: &str, assignment: &str, min_in_sync: u8) -> Result<()> {
        let config = format!("--config min.insync.replicas={min_in_sync} --config segment.bytes=16777216");
        self.admin
            .tool(
                "kafka-topics.sh",
                &format!("--create --topic {topic} --replica-assignment {assignment} {config}"),
            )
            .map(drop)
    }

    pub fn delete_topic(&self, topic: &str) -> Result<()> {
        self.admin
            .tool("kafka-topics.sh", &format!("--delete --topic {topic}"))
            .map(drop)
    }

    /// Writes uncompressed records of 10 kB with `acks=all`.
    pub fn write(&self, topic: &str, records: u32) -> Result<()> {
        let printed = self.produce(topic, records, "--throughput -1")?;
        ensure!(printed.contains(&format!("{records} records sent")), "{printed}");
        Ok(())
    }

    pub fn produce(&self, topic: &str, records: u32, options: &str) -> Result<String> {
        let settings = "--record-size 10000 --command-property acks=all batch.size=500000";
        self.admin.tool_within(
            300,
            "kafka-producer-perf-test.sh",
            &format!("--topic {topic} --num-records {records} {settings} {options}"),
        )
    }

    /// The number of records that Kafka's consumer reads.
    pub fn count(&self, topic: &str) -> Result<u32> {
        self.count_up_to(topic, None, CONSUMER_TIMEOUT)
    }

    /// The consumer ends when no record has arrived for `timeout`, or when it has read `most` records.
    fn count_up_to(&self, topic: &str, most: Option<u32>, timeout: Duration) -> Result<u32> {
        let format = "--formatter-property print.value=false --formatter-property print.offset=true";
        let most = most.map_or_default(|most| format!("--max-messages {most}"));
        let options = format!("--from-beginning --timeout-ms {} {most} {format}", timeout.as_millis());

        // It may wait that long before the first record, and does so after the last.
        let limit = Duration::from_mins(5) + 2 * timeout;
        let printed = self.admin.tool_within(
            limit.as_secs().try_into()?,
            "kafka-console-consumer.sh",
            &format!("--topic {topic} {options} 2>/dev/null | wc -l"),
        )?;
        Ok(printed.trim().parse()?)
    }

    pub fn expect_records(&self, topic: &str, expected: u32) -> Result<()> {
        self.expect_records_with_timeout(topic, expected, CONSUMER_TIMEOUT)
    }

    pub fn expect_records_with_timeout(&self, topic: &str, expected: u32, timeout: Duration) -> Result<()> {
        // Only if the end offsets rule out a surplus record, the consumer needn't wait for one.
        let end = self.admin.sum_of_end_offsets(topic).ok();
        let most = (expected > 0 && end == Some(expected.into())).then_some(expected);

        let mut found = self.count_up_to(topic, most, timeout)?;
        // On a busy computer, the consumer may time out before it has joined its group.
        if found == 0 && expected > 0 {
            found = self.count_up_to(topic, most, timeout.max(JOIN_TIMEOUT))?;
        }
        ensure!(
            found == expected,
            "{found} of {expected} records of {topic} are readable"
        );
        Ok(())
    }

    pub fn process(&self, broker: i32) -> Result<Processes<'a>> {
        Processes::of(self.context, NAMESPACE, &[&pod(broker)])
    }

    /// Kills the process, and waits until the next one in the same pod is ready.
    pub fn kill_and_wait(&self, broker: i32) -> Result<()> {
        let container = |field: &str| {
            self.field(
                &format!("pod/{}", pod(broker)),
                &format!(".status.containerStatuses[0].{field}"),
            )
        };
        let restarts = container("restartCount")?;
        self.process(broker)?.kill()?;

        self.context
            .wait_until(&format!("broker {broker} runs again"), TIMEOUT, || {
                let runs_again = container("restartCount")? != restarts && container("ready")? == "true";
                ensure!(runs_again, "{}", self.status("nextAction")?);
                Ok(Some(()))
            })
    }

    /// Stops the process, and waits until its session of 9 s has ended.
    pub fn freeze(&self, broker: i32) -> Result<Processes<'a>> {
        let mut process = self.process(broker)?;
        process.stop()?;
        std::thread::sleep(Duration::from_secs(13));
        Ok(process)
    }

    pub fn claim(&self, broker: i32, volume: u8) -> Result<String> {
        let path = format!(".spec.volumes[?(@.name==\"data-{volume}\")].persistentVolumeClaim.claimName");
        Ok(format!("pvc/{}", self.field(&format!("pod/{}", pod(broker)), &path)?))
    }

    pub fn volume_path(&self, broker: i32, volume: u8) -> Result<String> {
        let name = self.field(&self.claim(broker, volume)?, ".spec.volumeName")?;
        let path = self.field(&format!("pv/{name}"), ".spec.local.path")?;
        ensure!(
            path.contains("/volumes/"),
            "volume {volume} of broker {broker} isn't bound"
        );
        Ok(path)
    }

    /// Runs a shell command in the root of a broker's volume.
    pub fn in_volume(&self, broker: i32, volume: u8, line: &str) -> Result<String> {
        self.context
            .sh(&format!("cd '{}' && ({line})", self.volume_path(broker, volume)?))
    }

    /// Sets the size of a file beside Kafka's logs so that the volume has this many thousandths free. Returns its path.
    pub fn leave_free(&self, broker: i32, volume: u8, permille: u32) -> Result<String> {
        let more =
            format!("$(df -B1 --output=avail,size . | awk 'NR == 2 {{ printf \"%d\", $1 - $2 * {permille} / 1000 }}')");
        let resize = format!(
            "touch most; bytes=$(($(stat -c %s most) + {more})); truncate -s $bytes most && fallocate -l $bytes most"
        );
        self.in_volume(broker, volume, &resize)?;
        Ok(format!("{}/most", self.volume_path(broker, volume)?))
    }

    /// The PVC stays until its pod ends.
    pub fn delete_claim_of(&self, broker: i32, volume: u8) -> Result<()> {
        let claim = self.claim(broker, volume)?;
        self.context
            .delete_claim(NAMESPACE, CLUSTER, claim.trim_start_matches("pvc/"))
    }

    /// Deletes PVCs, and then their pod without a clean shutdown.
    pub fn lose_volumes(&self, broker: i32, volumes: &[u8]) -> Result<()> {
        for volume in volumes {
            self.delete_claim_of(broker, *volume)?;
        }
        self.kill_pod(broker)
    }

    pub fn kill_pod(&self, broker: i32) -> Result<()> {
        self.kubectl(&["delete", "pod", &pod(broker), "--grace-period=1"])
            .map(drop)
    }

    pub fn pod_uid(&self, broker: i32) -> Result<String> {
        self.field(&format!("pod/{}", pod(broker)), ".metadata.uid")
    }

    pub fn wait_replaced(&self, broker: i32, uid: &str) -> Result<()> {
        self.context
            .wait_until(&format!("broker {broker} has a new pod"), TIMEOUT, || {
                ensure!(self.pod_uid(broker)? != uid, "{}", self.status("nextAction")?);
                Ok(Some(()))
            })
    }

    /// Does what `restart --node` does, and waits for the new pod.
    pub fn restart(&self, broker: i32) -> Result<()> {
        let uid = self.pod_uid(broker)?;
        self.annotate(&format!("pod/{}", pod(broker)), "restart", "true")?;
        self.wait_replaced(broker, &uid)
    }
}
