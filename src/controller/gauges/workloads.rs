//! The gauges of mirrors, backups, Connect workers and connectors. While their cluster is hibernated, they have none that
//! an alert compares, because their pods are stopped on purpose.

use super::readings::{MirrorReading, TaskCounts};
use super::table::{self, Row, unix_time, unsigned};
use crate::controller::watch::cache::WatchCache;
use crate::controller::watch::kinds::cluster_of;
use crate::k8s::resource_cache::{Limited, ResourceCache};
use jiff::Timestamp;
use kube::ResourceExt;
use productionkafka_api::{
    ConditionStatus, ConditionType, KafkaBackup, KafkaConnect, KafkaConnector, KafkaMirror, KafkaResource,
};
use productionkafka_decisions::model::quantities;
use productionkafka_decisions::planner::reasons::CommonReason;
use productionkafka_runtime::metrics::GaugeFamily;
use std::sync::Arc;

const OF_MIRRORS: &[Row<(Arc<KafkaMirror>, MirrorReading)>] = &[
    (
        "mirror_complete_until_timestamp_seconds",
        "Everything that was written to the source cluster before this time is copied",
        |(_, reading)| reading.complete_until,
    ),
    (
        "mirror_tolerated_delay_seconds",
        "How old the copy may be (spec.toleratedDelay)",
        |(_, reading)| reading.tolerated_delay,
    ),
    (
        "mirror_missing_records",
        "Records of the source cluster that aren't copied yet",
        |(_, reading)| reading.missing_records,
    ),
    (
        "mirror_source_reachable",
        "1 if the source cluster answers",
        |(_, reading)| reading.is_source_reachable.map(i64::from),
    ),
    (
        "mirror_primary",
        "1 if applications write to the cluster of this mirror",
        |(_, reading)| reading.is_primary.map(i64::from),
    ),
    (
        "mirror_problems",
        "Topics, partitions and groups that aren't copied, and records that are missing",
        |(_, reading)| reading.problems,
    ),
];

const OF_BACKUPS: &[Row<(Arc<KafkaBackup>, Option<Timestamp>)>] = &[
    ("backup_ready", "1 if the KafkaBackup is ready", |(backup, _)| {
        readiness(backup.as_ref())
    }),
    (
        "backup_complete_until_timestamp_seconds",
        "Everything before this time is in the bucket (status.completeUntil)",
        |(backup, last_known)| {
            unix_time(backup.status.as_ref()?.complete_until.as_deref()).or(last_known.map(Timestamp::as_second))
        },
    ),
    (
        "backup_restorable_from_timestamp_seconds",
        "The earliest point in time that can be restored (status.restorableFrom)",
        |(backup, _)| unix_time(backup.status.as_ref()?.restorable_from.as_deref()),
    ),
    (
        "backup_verified_timestamp_seconds",
        "When samples of the objects were last read back and found intact",
        |(backup, _)| unix_time(backup.status.as_ref()?.verified_at.as_deref()),
    ),
    (
        "backup_last_loss_timestamp_seconds",
        "When the backup last found that records are missing",
        |(backup, _)| unix_time(backup.status.as_ref()?.last_loss_at.as_deref()),
    ),
    ("backup_bytes", "Size of the saved records", |(backup, _)| {
        backup.status.as_ref()?.bytes
    }),
    (
        "backup_interval_seconds",
        "Time between two checkpoints (spec.interval)",
        |(backup, _)| unsigned(quantities::duration(&backup.spec.interval)?.as_secs()),
    ),
];

const OF_CONNECTS: &[Row<Arc<KafkaConnect>>] = &[
    ("connect_ready", "1 if the KafkaConnect is ready", |connect| {
        readiness(connect.as_ref())
    }),
    (
        "connect_desired_workers",
        "Workers that the KafkaConnect should have",
        |connect| readiness(connect.as_ref()).and(unsigned(connect.spec.pods.replicas)),
    ),
    ("connect_ready_workers", "Workers that handle requests", |connect| {
        unsigned(connect.status.as_ref()?.ready_replicas?)
    }),
];

const OF_CONNECTORS: &[Row<(Arc<KafkaConnector>, Option<TaskCounts>)>] = &[
    (
        "connector_ready",
        "1 if the connector and all its tasks are as the KafkaConnector says",
        |(connector, _)| readiness(connector.as_ref()),
    ),
    ("connector_running_tasks", "Tasks that run", |(_, tasks)| {
        unsigned(tasks.as_ref()?.running)
    }),
    (
        "connector_failed_tasks",
        "Tasks that have failed, and the connector itself if it has",
        |(_, tasks)| unsigned(tasks.as_ref()?.failed),
    ),
    (
        "connector_restarts",
        "How often the operator has restarted failed tasks (status.restarts)",
        |(connector, _)| connector.status.as_ref()?.restarts,
    ),
];

pub(super) fn families(stores: &WatchCache) -> Vec<GaugeFamily> {
    let readings = &stores.readings;

    let mut mirrors = readings.mirrors.of_all(|| staying(&stores.mirrors));
    mirrors.retain(|(mirror, _)| !stores.is_hibernated(&cluster_of(mirror.as_ref())));
    let mut all = table::families(OF_MIRRORS, &["namespace", "name", "mirror"], &mirrors, |(mirror, _)| {
        labels(mirror.as_ref(), &mirror.spec.cluster)
    });

    let mut backups = readings.backups.of_all(|| staying(&stores.backups));
    backups.retain(|(backup, _)| readiness(backup.as_ref()).is_some());
    all.extend(table::families(
        OF_BACKUPS,
        &["namespace", "name", "backup"],
        &backups,
        |(backup, _)| labels(backup.as_ref(), &backup.spec.cluster),
    ));

    let connects = staying(&stores.connects);
    all.extend(table::families(
        OF_CONNECTS,
        &["namespace", "connect"],
        &connects,
        |connect| vec![connect.namespace().unwrap_or_default(), connect.name_any()],
    ));

    let connectors = readings.connectors.of_all(|| staying(&stores.connectors));
    all.extend(table::families(
        OF_CONNECTORS,
        &["namespace", "connect", "connector"],
        &connectors,
        |(connector, _)| labels(connector.as_ref(), &connector.spec.connect),
    ));
    all
}

/// The resources that aren't being deleted.
fn staying<K: Limited>(resources: &ResourceCache<K>) -> Vec<Arc<K>> {
    let is_staying = |resource: &Arc<K>| resource.meta().deletion_timestamp.is_none();
    resources.all().filter(is_staying).collect()
}

/// `parent`: the name of its cluster or workers.
fn labels(resource: &impl ResourceExt, parent: &str) -> Vec<String> {
    vec![
        resource.namespace().unwrap_or_default(),
        parent.to_owned(),
        resource.name_any(),
    ]
}

/// The condition `Ready` as a number. `None` before the first status, and while the cluster is hibernated.
fn readiness(resource: &impl KafkaResource) -> Option<i64> {
    let ready = resource.condition(ConditionType::Ready)?;
    let is_hibernated = ready.reason == CommonReason::ClusterHibernated.into_str();
    (!is_hibernated).then_some(i64::from(ready.status == ConditionStatus::True))
}
