//! Which series exist for a resource. The simulation tests the numbers of clusters.

use super::readings::{MirrorReading, TaskCounts};
use super::{scrape, workloads};
use crate::controller::by_cluster::ByCluster;
use crate::controller::cluster::cache::ClusterCache;
use crate::controller::watch::cache::WatchCache;
use crate::k8s::resource_cache::{Limited, ResourceCache};
use jiff::Timestamp;
use kube::core::DeserializeGuard;
use kube::runtime::watcher::Event;
use productionkafka_decisions::model::names::ClusterKey;
use serde_json::{Value, json};
use std::sync::Arc;

/// Caches a resource `one` whose condition `Ready` has this status and reason.
fn add<K: Limited>(cache: &ResourceCache<K>, spec: &Value, mut status: Value, ready: [&str; 2]) -> K {
    let [is_ready, reason] = ready;
    status["conditions"] =
        json!([{"type": "Ready", "status": is_ready, "reason": reason, "message": "", "lastTransitionTime": ""}]);
    let metadata = json!({"namespace": "kafka", "name": "one", "uid": K::KIND});

    let resource: K =
        productionkafka_api::json::typed(&json!({"metadata": metadata, "spec": spec, "status": status})).unwrap();
    cache.event(&None, Event::Apply(DeserializeGuard(Ok(resource.clone()))));
    resource
}

fn series(stores: &WatchCache) -> Vec<String> {
    let mut lines = Vec::new();
    for family in workloads::families(stores) {
        for (labels, value) in family.series {
            assert_eq!(labels.len(), family.label_names.len());
            lines.push(format!("{} {} {value}", family.name, labels.join(",")));
        }
    }
    lines
}

#[test]
fn a_connector_has_only_the_series_that_are_known_and_loses_them_with_its_resource() {
    let stores = WatchCache::default();
    let spec = json!({"connect": "pipes", "class": "Sink"});
    let connector = add(&stores.connectors, &spec, json!({}), ["False", "TaskFailed"]);
    assert_eq!(series(&stores), ["connector_ready kafka,pipes,one 0"]);

    let tasks = TaskCounts { running: 30, failed: 2 };
    stores.readings.connectors.note(&connector, Some(tasks));
    let expected = [
        "connector_ready kafka,pipes,one 0",
        "connector_running_tasks kafka,pipes,one 30",
        "connector_failed_tasks kafka,pipes,one 2",
    ];
    assert_eq!(series(&stores), expected);
    assert_eq!(series(&stores), expected, "a scrape keeps the reading");

    // A new list without the resource.
    stores.connectors.event(&None, Event::Init);
    stores.connectors.event(&None, Event::InitDone);
    assert_eq!(series(&stores), Vec::<String>::new());
}

#[test]
fn a_backup_keeps_its_last_known_time_and_has_no_series_during_hibernation() {
    let stores = WatchCache::default();
    let spec = json!({"cluster": "orders", "topics": [], "interval": "2m", "storage": {"url": "s3://backups"}});
    let backup = add(&stores.backups, &spec, json!({}), ["False", "Behind"]);
    stores.readings.backups.note(&backup, Timestamp::from_second(50).ok());
    assert_eq!(
        series(&stores),
        [
            "backup_ready kafka,orders,one 0",
            "backup_complete_until_timestamp_seconds kafka,orders,one 50",
            "backup_interval_seconds kafka,orders,one 120",
        ]
    );

    let status = json!({"completeUntil": "1970-01-01T00:01:00Z"});
    add(&stores.backups, &spec, status.clone(), ["True", "Ready"]);
    assert_eq!(
        series(&stores)[1],
        "backup_complete_until_timestamp_seconds kafka,orders,one 60"
    );

    add(&stores.backups, &spec, status, ["False", "ClusterHibernated"]);
    assert_eq!(series(&stores), Vec::<String>::new());
}

#[test]
fn a_mirror_has_the_numbers_of_its_last_report() {
    let stores = WatchCache::default();
    let source = json!({"bootstrapServers": [], "authentication": {"type": "Mtls", "secretName": "east"}});
    let spec = json!({"cluster": "orders", "topics": [], "source": source});
    let mirror = add(&stores.mirrors, &spec, json!({}), ["True", "Ready"]);
    assert_eq!(series(&stores), Vec::<String>::new());

    let reading = MirrorReading {
        missing_records: Some(7),
        is_primary: Some(false),
        ..MirrorReading::default()
    };
    stores.readings.mirrors.note(&mirror, reading);
    assert_eq!(
        series(&stores),
        [
            "mirror_missing_records kafka,orders,one 7",
            "mirror_primary kafka,orders,one 0"
        ]
    );
}

#[test]
fn a_cluster_has_series_from_its_first_reconciliation_until_its_deletion() {
    let stores = WatchCache::default();
    let caches = ByCluster::default();
    let cluster = add(
        &stores.clusters,
        &json!({"nodePools": [], "listeners": []}),
        json!({}),
        ["True", "Ready"],
    );
    let numbers = |name: &str| -> Vec<i64> {
        let mut families =
            scrape::of_leader(&stores, &caches, &ByCluster::default(), Timestamp::UNIX_EPOCH).into_iter();
        let family = families.find(|family| family.name == name).unwrap();
        family.series.into_iter().map(|(_, number)| number).collect()
    };
    let reconcile = |uid: &str| {
        let mut cache = ClusterCache {
            uid: uid.to_owned(),
            ..ClusterCache::default()
        };
        cache.status.computed.clone_from(&cluster.status);
        caches.set(&ClusterKey::of(&cluster), Arc::new(cache));
    };
    assert!(numbers("cluster_ready").is_empty(), "the stored status may be old");

    reconcile("of a deleted cluster with this name");
    assert_eq!(numbers("cluster_ready"), [] as [i64; 0]);

    reconcile("ProductionKafka");
    assert_eq!(numbers("cluster_ready"), [1]);
    assert!(numbers("cluster_offline_partitions").is_empty(), "that is unknown");

    let deleted = Event::Delete(DeserializeGuard(Ok(cluster.clone())));
    stores.clusters.event(&None, deleted);
    assert_eq!(numbers("cluster_ready"), [] as [i64; 0]);
}
