//! Finds the mirrors, backups, restores and workers whose pods an edit of the cluster restarts. Each is rendered for the
//! cluster before and after the edit. New certificates and passwords aren't foreseen.

use super::live;
use crate::controller::backup::workload::Workload;
use crate::controller::context::Context;
use crate::controller::mirror::pod_settings;
use crate::controller::workload::live_set;
use crate::error::ReconcileError;
use productionkafka_api::{KafkaBackup, KafkaConnect, KafkaMirror, KafkaResource, KafkaRestore};
use productionkafka_decisions::model::{Cluster, ClusterState};
use productionkafka_decisions::render::mirror::{self, MirrorInput};
use productionkafka_decisions::render::pods::workload::WorkloadObjects;
use productionkafka_decisions::render::workers::{self, connect, mirror_maker};
use serde::Serialize;

/// The same before and after the edit, so its value doesn't matter.
const UNCHANGED: &str = "";

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct WorkloadRestart {
    /// Of the resource.
    pub kind: String,
    pub name: String,
    pub pods: Vec<String>,
    pub reason: &'static str,
}

type Version<'a> = (&'a Cluster, &'a ClusterState);

/// Without permission to list a kind, its pods are left out, and `notes` says so.
pub async fn restarts(
    context: &Context,
    before: Version<'_>,
    after: Version<'_>,
    notes: &mut Vec<String>,
) -> Result<Vec<WorkloadRestart>, ReconcileError> {
    let (cluster, state) = before;
    let (new_cluster, new_state) = after;
    let resources = Resources {
        mirrors: resources_of(context, cluster, notes).await?,
        backups: resources_of(context, cluster, notes).await?,
        restores: resources_of(context, cluster, notes).await?,
        connects: resources_of(context, cluster, notes).await?,
    };

    let mut restarts = Vec::new();
    let rendered = resources.render(cluster, state).into_iter();
    for (old, new) in rendered.zip(resources.render(new_cluster, new_state)) {
        let Some(reason) = reason(new_cluster, &old, &new) else {
            continue;
        };

        let group = new.group;
        let set = live_set(context, &group).await?;
        let replicas: Option<i32> = set.and_then(|set| set.data.pointer("/spec/replicas")?.as_i64()?.try_into().ok());
        if let Some(replicas @ 1..) = replicas {
            restarts.push(WorkloadRestart {
                pods: (0..replicas).map(|number| group.pod(number)).collect(),
                kind: group.owner.kind,
                name: group.owner.name,
                reason,
            });
        }
    }
    Ok(restarts)
}

struct Resources {
    mirrors: Vec<KafkaMirror>,
    backups: Vec<KafkaBackup>,
    restores: Vec<KafkaRestore>,
    connects: Vec<KafkaConnect>,
}

impl Resources {
    fn render(&self, cluster: &Cluster, state: &ClusterState) -> Vec<WorkloadObjects> {
        let mut all = Vec::new();
        for resource in &self.mirrors {
            all.push(mirror::objects(&MirrorInput {
                mirror: resource,
                cluster,
                state,
                operator_image: UNCHANGED,
                settings: serde_json::to_string(&pod_settings::of(resource, cluster, state)).unwrap_or_default(),
                certificate: UNCHANGED,
                workers: None,
            }));
            if let Some(spec) = &resource.spec.mirror_maker {
                let group = mirror_maker::workers(resource, spec, cluster, state, UNCHANGED.to_owned());
                all.push(workers::objects(&group, UNCHANGED, UNCHANGED));
            }
        }

        let backups = self.backups.iter().map(Workload::of_backup);
        for workload in backups.chain(self.restores.iter().map(Workload::of_restore)) {
            all.push(workload.objects(cluster, state, UNCHANGED, UNCHANGED));
        }

        for resource in &self.connects {
            let group = connect::workers(resource, cluster, state, None, &[]);
            all.push(workers::objects(&group, UNCHANGED, UNCHANGED));
        }
        all
    }
}

fn reason(cluster: &Cluster, before: &WorkloadObjects, after: &WorkloadObjects) -> Option<&'static str> {
    if cluster.maintenance.hibernated {
        Some("hibernation")
    } else if before.settings.body != after.settings.body {
        Some("settings")
    } else {
        (before.revision != after.revision).then_some("pod template")
    }
}

/// The operator leaves the pods of a resource alone that it can't read.
async fn resources_of<K: KafkaResource>(
    context: &Context,
    cluster: &Cluster,
    notes: &mut Vec<String>,
) -> Result<Vec<K>, ReconcileError> {
    let listed = live::resources::<K>(context, &cluster.names.namespace, notes).await?;
    let mut readable: Vec<K> = listed.into_iter().filter_map(|guard| guard.0.ok()).collect();
    readable.retain(|resource| resource.cluster() == Some(cluster.names.cluster.as_str()));
    Ok(readable)
}
