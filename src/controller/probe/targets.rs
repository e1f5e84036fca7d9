//! The brokers that the probe checks, from the cluster's last reconciliation and the watch of its pods.

use crate::controller::cluster::handle::ClusterHandle;
use productionkafka_decisions::model::listeners::ports;
use productionkafka_decisions::planner::cluster::probe::leaders::{is_broker, probed_process};
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::topics::probe_topic::{Member, ProbeTopic};
use productionkafka_kafka_client::Endpoint;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Default, PartialEq, Eq)]
pub struct Targets {
    /// Every broker, with its Kafka process if that is checked.
    pub brokers: BTreeMap<i32, Option<String>>,
    /// Also those of brokers that start or stop, which may lead a partition.
    pub endpoints: Vec<Endpoint>,
    /// `host:port` of each broker's metrics, if it exports any.
    pub exporters: BTreeMap<i32, String>,
    pub topic: ProbeTopic,
    /// This process has lost the Lease, so it only measures, and leaves the topic as it is.
    pub only_measures: bool,
    /// `protectDisks` denies the writes of applications, though not those of the probe.
    pub denies_writes: bool,
    /// Brokers that are out of service, and lead nothing. A write that fails there costs the cluster no second.
    pub idle_brokers: BTreeSet<i32>,
}

impl Targets {
    pub fn of(handle: &ClusterHandle, pods: &[KafkaPod]) -> Self {
        let mut targets = Self {
            denies_writes: handle.state.observed.writes.denied().is_some(),
            idle_brokers: handle.idle_brokers.clone(),
            ..Self::default()
        };
        targets.topic.replication_factor = usize::try_from(handle.cluster.replication_factor).unwrap_or(1);
        targets.topic.displaced_brokers.clone_from(&handle.displaced_brokers);
        targets
            .topic
            .stopped_brokers
            .clone_from(&handle.cluster.maintenance.stopped);

        for node in handle.cluster.nodes(&handle.state) {
            if !node.roles.broker {
                continue;
            }

            let pod = pods.iter().find(|pod| pod.name == node.names.pod && is_broker(pod));
            targets
                .endpoints
                .extend(pod.and_then(KafkaPod::host).map(|host| Endpoint {
                    node_id: Some(node.id),
                    address: format!("{host}:{}", ports::REPLICATION),
                    server_name: node.names.host.clone(),
                }));

            if let Some(host) = pod.and_then(KafkaPod::host).filter(|_| handle.cluster.jmx_exporter) {
                targets.exporters.insert(node.id, format!("{host}:{}", ports::METRICS));
            }
            targets.brokers.insert(node.id, pod.and_then(probed_process).cloned());

            if !node.leaving {
                targets.topic.members.push(Member {
                    id: node.id,
                    rack: node.rack.map(str::to_owned),
                    is_ready: pod.is_some_and(|pod| pod.ready && !pod.terminating),
                });
            }
        }
        targets
    }

    /// `None` while the broker starts, stops or is down.
    pub fn process(&self, broker: i32) -> Option<&String> {
        self.brokers.get(&broker)?.as_ref()
    }
}
