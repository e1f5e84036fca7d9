//! Backups and restores that come, change, end and go.

use crate::tests::backup::{from_git, operations, put, succeed};
use crate::tests::simulation::Simulation;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::json;

#[derive(Clone, Debug)]
pub enum BackupEvent {
    Backup {
        replicas: i32,
    },
    Restore,
    /// It excludes topics and accepts a loss, perhaps while it runs.
    RestoreGetsPast,
    RestoreSucceeds,
    /// The kubelet evicts this pod.
    Evict(&'static str),
    /// By plural and name.
    Delete(&'static str, &'static str),
}

pub fn events() -> impl Strategy<Value = BackupEvent> {
    let objects = vec![
        ("kafkabackups", "all"),
        ("kafkarestores", "all"),
        ("statefulsets", "backup-all"),
        ("secrets", "backup-all-kafka-tls"),
        ("configmaps", "restore-all"),
    ];
    prop_oneof![
        (1..4).prop_map(|replicas| BackupEvent::Backup { replicas }),
        select(vec![
            BackupEvent::Restore,
            BackupEvent::RestoreGetsPast,
            BackupEvent::RestoreSucceeds
        ]),
        select(vec!["backup-all-0", "restore-all-0"]).prop_map(BackupEvent::Evict),
        select(objects).prop_map(|(plural, name)| BackupEvent::Delete(plural, name)),
    ]
}

pub fn happen(simulation: &Simulation, event: &BackupEvent) {
    match *event {
        BackupEvent::Backup { replicas } => put(simulation, "KafkaBackup", json!({"replicas": replicas})),
        BackupEvent::Restore => {
            put(simulation, "KafkaRestore", json!({}));
            from_git(simulation);
        }
        BackupEvent::RestoreGetsPast => {
            let spec = json!({"excludeTopics": ["*-repartition"], "acceptLoss": ["saved"]});
            put(simulation, "KafkaRestore", spec);
        }
        BackupEvent::RestoreSucceeds => succeed(simulation),
        BackupEvent::Evict(pod) => simulation.evict_by_kubelet(pod),
        BackupEvent::Delete(plural, name) => simulation.delete(plural, name),
    }
}

/// Exactly those that have work to do have their objects and ACLs.
pub fn check(simulation: &Simulation) -> Result<(), String> {
    for task in ["backup", "restore"] {
        let is_active = simulation
            .get(&format!("kafka{task}s"), "all")
            .is_some_and(|resource| resource["status"]["phase"] != "Succeeded");
        let objects = [("pods", "-0"), ("secrets", "-kafka-tls"), ("configmaps", "")]
            .map(|(plural, end)| simulation.get(plural, &format!("{task}-all{end}")).is_some());
        let acls = operations(simulation, task);

        if objects != [is_active; 3] || acls.is_empty() == is_active {
            return Err(format!(
                "other objects: the {task} is active: {is_active}; pod, Secret and ConfigMap: {objects:?}; ACLs: {acls}"
            ));
        }
    }
    Ok(())
}
