//! The cluster on which the incidents happen, with or without its guards.

use anyhow::{Result, ensure};
use e2e_harness::setups::bounded_cluster::{BROKERS, BoundedCluster, CLUSTER, NAMESPACE, TIMEOUT, pod};
use e2e_harness::witness::{Expectation, Expected, Witness};
use e2e_harness::{Context, install};
use serde_json::json;

/// The topic of the bursts. Half of its partitions are on each volume.
pub const BURSTS: &str = "bursts";
const START_CHECK: &str = "start-check.json";

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Guards {
    On,
    Off,
}

impl Guards {
    pub const fn name(self) -> &'static str {
        match self {
            Self::On => "with_guards",
            Self::Off => "plain",
        }
    }
}

pub struct Stage<'a> {
    pub cluster: BoundedCluster<'a>,
    operator_down: Option<Expectation<'a>>,
}

impl<'a> Stage<'a> {
    /// The witness's partition is led by broker 100, and is on the second volume of each broker.
    pub fn start(context: &'a Context) -> Result<Self> {
        let mut cluster = BoundedCluster::start(context, 3, &["1Gi", "256Mi"])?;
        cluster.use_default_canary_soak()?;
        cluster.create_topic(BURSTS, &["100:101:102"; 6].join(","), 2)?;
        // The guard that made a crash worse needed one partition that only two brokers share.
        cluster.create_topic("pair", "100:102", 1)?;
        cluster.watch(&Witness::new(context))?;

        let directories = ["/var/lib/kafka/data-1/kafka-log"; 3];
        let place = json!({"topic": "witness", "partition": 0, "replicas": BROKERS, "log_dirs": directories});
        let plan = json!({"version": 1, "partitions": [place]});
        cluster.admin.write("/tmp/plan.json", &plan.to_string())?;
        let arguments = "--execute --reassignment-json-file /tmp/plan.json";
        cluster.admin.tool("kafka-reassign-partitions.sh", arguments)?;

        context.wait_until("the witness's replicas have moved", TIMEOUT, || {
            for broker in BROKERS {
                cluster.in_volume(broker, 1, "test -d kafka-log/witness-0")?;
            }
            Ok(Some(()))
        })?;
        Ok(Self {
            cluster,
            operator_down: None,
        })
    }

    pub const fn guards(&self) -> Guards {
        if self.operator_down.is_some() {
            Guards::Off
        } else {
            Guards::On
        }
    }

    pub fn switch(&mut self, guards: Guards) -> Result<()> {
        let cluster = &self.cluster;
        if guards == Guards::On {
            install::scale(cluster.context, 1)?;
        } else {
            let reason = "plain Kafka has no operator";
            self.operator_down = Some(cluster.witness.expect(Expected::OperatorDown, reason));
            install::scale(cluster.context, 0)?;

            let patch = json!({"data": {START_CHECK: null}}).to_string();
            let name = format!("configmap/{CLUSTER}-starting-settings");
            cluster.kubectl(&["patch", &name, "--type=merge", "-p", &patch])?;
        }

        self.wait_for_start_check(guards)?;
        if guards == Guards::On {
            self.cluster.wait_nothing_to_do()?;
            self.operator_down = None;
        }
        Ok(())
    }

    /// Waits until each broker's pod has the file of the check, or has lost it.
    fn wait_for_start_check(&self, guards: Guards) -> Result<()> {
        let cluster = &self.cluster;
        let find = format!("find /etc/kafka -name {START_CHECK} -type f");

        cluster
            .context
            .wait_until("the pods have their ConfigMap", TIMEOUT, || {
                for name in BROKERS.map(pod) {
                    // A change of the pod makes the kubelet update its volumes at once.
                    let now = format!("example.com/refreshed={}", jiff::Timestamp::now());
                    cluster.kubectl(&["annotate", "--overwrite", "pod", &name, &now])?;

                    let found = cluster.kubectl(&["exec", &name, "-c", "kafka", "--", "sh", "-c", &find])?;
                    ensure!(
                        found.contains(START_CHECK) == (guards == Guards::On),
                        "{name} has {found:?}"
                    );
                }
                Ok(Some(()))
            })
    }

    /// The seconds of the witness's longest outage, from the beginning of the incident until all replicas are in sync again.
    pub fn longest_outage(&self, play: fn(&Self) -> Result<()>) -> Result<u32> {
        let witness = self.cluster.witness.client(NAMESPACE)?;
        let arguments = "--election-type preferred --all-topic-partitions";
        self.cluster.admin.tool("kafka-leader-election.sh", arguments)?;
        witness.wait_until_working()?;

        let begun = jiff::Timestamp::now();
        play(self)?;
        self.wait_in_sync()?;
        // The second probe shows when the first one has ended.
        witness.wait_until_working()?;
        std::thread::sleep(std::time::Duration::from_secs(2));
        witness.longest_outage_since(begun)
    }

    /// Asks Kubernetes and Kafka, because plain Kafka has no status.
    pub fn wait_in_sync(&self) -> Result<()> {
        let cluster = &self.cluster;
        cluster.context.wait_until("all replicas are in sync", 2 * TIMEOUT, || {
            for broker in BROKERS {
                self.ensure_ready(broker)?;
            }

            let behind = cluster
                .admin
                .tool("kafka-topics.sh", "--describe --under-replicated-partitions")?;
            ensure!(behind.trim().is_empty(), "{behind}");
            Ok(Some(()))
        })
    }

    pub fn wait_ready(&self, broker: i32) -> Result<()> {
        let what = format!("broker {broker} is ready");
        let is_ready = || self.ensure_ready(broker).map(Some);
        self.cluster.context.wait_until(&what, 2 * TIMEOUT, is_ready)
    }

    fn ensure_ready(&self, broker: i32) -> Result<()> {
        let name = format!("pod/{}", pod(broker));
        let ready = self.cluster.field(&name, ".status.containerStatuses[0].ready")?;
        ensure!(ready == "true", "{name} isn't ready");
        Ok(())
    }
}
