//! Recognises brokers of which only the process has restarted. Their kernel has kept all writes.
//!
//! The facts are only in memory. A new operator process recognises nothing, and so reports a possible loss.

use jiff::Timestamp;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The last process of each node that was seen ready.
#[derive(Clone, Default)]
pub struct BrokerProcesses(BTreeMap<i32, Arc<Process>>);

pub struct Process {
    pub node: i32,
    id: Option<String>,
    sandbox: Sandbox,
}

/// A pod gets a new sandbox when its Kubernetes node restarts.
#[derive(Clone, PartialEq, Eq)]
struct Sandbox {
    pod_uid: String,
    address: String,
    since: Timestamp,
}

impl Sandbox {
    fn of(pod: &KafkaPod) -> Option<Self> {
        Some(Self {
            pod_uid: pod.uid.clone(),
            address: pod.ip.clone()?,
            since: pod.address_since?,
        })
    }
}

impl BrokerProcesses {
    pub fn remember_ready(&mut self, pods: &[KafkaPod]) {
        for pod in pods.iter().filter(|pod| pod.ready) {
            if let Some((node, sandbox)) = pod.node_id.zip(Sandbox::of(pod)) {
                let id = pod.process.clone();
                self.0.insert(node, Arc::new(Process { node, id, sandbox }));
            }
        }
    }

    pub fn of(&self, node: i32) -> Option<Arc<Process>> {
        self.0.get(&node).cloned()
    }
}

impl Process {
    /// The status of a pod may be late after a power cut. So the status must show the new process, too.
    pub fn has_restarted_in_place(&self, pods: &[KafkaPod]) -> bool {
        let mut own = pods.iter().filter(|pod| pod.node_id == Some(self.node));
        own.any(|pod| Sandbox::of(pod).as_ref() == Some(&self.sandbox) && pod.process != self.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(uid: &str, sandbox_second: i64, process: &str) -> [KafkaPod; 1] {
        [KafkaPod {
            node_id: Some(100),
            uid: uid.into(),
            ip: Some("10.0.0.1".into()),
            address_since: Timestamp::from_second(sandbox_second).ok(),
            process: Some(process.into()),
            ready: true,
            ..KafkaPod::default()
        }]
    }

    #[test]
    fn only_a_new_process_in_the_known_sandbox_has_restarted_in_place() {
        let mut processes = BrokerProcesses::default();
        assert!(processes.of(100).is_none());
        processes.remember_ready(&pod("a", 1, "first"));

        for (situation, pods, expected) in [
            ("a killed process", pod("a", 1, "second"), true),
            ("a restart of the Kubernetes node", pod("a", 2, "second"), false),
            ("a new pod", pod("b", 1, "second"), false),
            ("an outdated status", pod("a", 1, "first"), false),
        ] {
            assert_eq!(
                processes.of(100).unwrap().has_restarted_in_place(&pods),
                expected,
                "{situation}"
            );
        }
    }
}
