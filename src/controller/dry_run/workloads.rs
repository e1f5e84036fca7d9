//! Finds the mirrors, backups, restores and workers whose pods an edit of the cluster restarts. Each is rendered for the
//! cluster before and after the edit. New certificates and passwords aren't foreseen.

use crate::controller::backup::workload::Workload;
use crate::controller::context::Context;
use crate::controller::mirror::pod_settings;
use crate::error::ReconcileError;
use crate::k8s::guarded::Guarded;
use crate::k8s::request::{allowed, bounded};
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::api::{Api, ListParams};
use kube::core::NamespaceResourceScope;
use kube::{Resource, ResourceExt};
use productionkafka_api::{KafkaBackup, KafkaConnect, KafkaMirror, KafkaResource, KafkaRestore};
use productionkafka_decisions::model::{Cluster, ClusterState};
use productionkafka_decisions::render::mirror::{self, MirrorInput};
use productionkafka_decisions::render::pods::workload::{Group, WorkloadObjects};
use productionkafka_decisions::render::workers::{self, connect, mirror_maker};
use serde::Serialize;

/// The same before and after the edit, so its value doesn't matter.
const UNCHANGED: &str = "";

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct WorkloadRestart {
    /// Of the resource.
    pub kind: &'static str,
    pub name: String,
    pub pods: Vec<String>,
    pub reason: &'static str,
}

type Version<'a> = (&'a Cluster, &'a ClusterState);

/// Without permission to list a kind, its pods are left out.
pub async fn restarts(
    context: &Context,
    before: Version<'_>,
    after: Version<'_>,
) -> Result<Vec<WorkloadRestart>, ReconcileError> {
    let mut changed = Vec::new();
    let mut compare = |kind, group: Group, render: &dyn Fn(Version<'_>) -> WorkloadObjects| {
        let reason = reason(after.0, &render(before), &render(after));
        changed.extend(reason.map(|reason| (kind, group, reason)));
    };

    let (cluster, _) = before;
    let mirrors: Vec<KafkaMirror> = resources_of(context, cluster).await?;
    let backups: Vec<KafkaBackup> = resources_of(context, cluster).await?;
    let restores: Vec<KafkaRestore> = resources_of(context, cluster).await?;
    let connects: Vec<KafkaConnect> = resources_of(context, cluster).await?;

    for resource in &mirrors {
        compare(KafkaMirror::KIND, mirror::group(resource), &|version| {
            of_mirror(resource, version)
        });
        if let Some(spec) = &resource.spec.mirror_maker {
            compare(KafkaMirror::KIND, mirror_maker::group(resource), &|(cluster, state)| {
                let workers = mirror_maker::workers(resource, spec, cluster, state, UNCHANGED.to_owned());
                workers::objects(&workers, UNCHANGED, UNCHANGED)
            });
        }
    }

    let backups = backups
        .iter()
        .map(|backup| (KafkaBackup::KIND, Workload::of_backup(backup)));
    let restores = restores
        .iter()
        .map(|restore| (KafkaRestore::KIND, Workload::of_restore(restore)));
    for (kind, workload) in backups.chain(restores) {
        compare(kind, workload.group.clone(), &|(cluster, state)| {
            workload.objects(cluster, state, UNCHANGED, UNCHANGED)
        });
    }

    for resource in &connects {
        compare(KafkaConnect::KIND, connect::group(resource), &|(cluster, state)| {
            workers::objects(
                &connect::workers(resource, cluster, state, None, &[]),
                UNCHANGED,
                UNCHANGED,
            )
        });
    }

    let mut restarts = Vec::new();
    for (kind, group, reason) in changed {
        let pods = pods_of(context, &group).await?;
        if !pods.is_empty() {
            let name = group.owner.name;
            restarts.push(WorkloadRestart {
                kind,
                name,
                pods,
                reason,
            });
        }
    }
    Ok(restarts)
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

fn of_mirror(resource: &KafkaMirror, (cluster, state): Version<'_>) -> WorkloadObjects {
    mirror::objects(&MirrorInput {
        mirror: resource,
        cluster,
        state,
        operator_image: UNCHANGED,
        settings: serde_json::to_string(&pod_settings::of(resource, cluster, state)).unwrap_or_default(),
        certificate: UNCHANGED,
        workers: None,
    })
}

/// The operator leaves the pods of a resource alone that it can't read.
async fn resources_of<K>(context: &Context, cluster: &Cluster) -> Result<Vec<K>, ReconcileError>
where
    K: KafkaResource + Resource<DynamicType = (), Scope = NamespaceResourceScope>,
{
    let namespace = &cluster.names.namespace;
    let api = Api::<Guarded<K>>::namespaced(context.client.clone(), namespace);
    let all = ListParams::default();
    let listed = allowed(bounded("list", K::KIND, namespace, "", api.list(&all)).await)?;

    let items = listed.into_iter().flat_map(|list| list.items);
    let readable = items.filter_map(|guarded| guarded.0.0.ok());
    Ok(readable
        .filter(|resource| resource.cluster() == Some(cluster.names.cluster.as_str()))
        .collect())
}

async fn pods_of(context: &Context, group: &Group) -> Result<Vec<String>, ReconcileError> {
    let Group { namespace, name, .. } = group;
    let sets: Api<StatefulSet> = Api::namespaced(context.client.clone(), namespace);
    let set = bounded("get", "StatefulSet", namespace, name, sets.get_opt(name)).await?;

    let own = set.filter(|set| set.owner_references().iter().any(|owner| owner.uid == group.owner.uid));
    let replicas = own.and_then(|set| set.spec?.replicas).unwrap_or_default();
    Ok((0..replicas).map(|number| group.pod(number)).collect())
}
