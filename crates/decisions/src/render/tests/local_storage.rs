//! No pod is evicted for filling its volumes. The check follows the kubelet (`podEphemeralStorageLimitEviction`), not the
//! code under test.

use super::*;
use crate::model::quantities::parse_bytes;
use crate::model::validate::validate;
use productionkafka_api::{KafkaBackup, KafkaMirror, ProductionKafka};
use serde_json::json;

const MIB: u64 = 1 << 20;
/// `containerLogMaxFiles` times `containerLogMaxSize`, with the kubelet's defaults.
const LOGS: u64 = 50 * MIB;

fn bytes(quantity: &Value) -> Option<u64> {
    quantity.as_str().map(|text| parse_bytes(text).unwrap())
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// What the pod uses if all its volumes and logs are full.
fn fullest(pod: &Value) -> u64 {
    let on_disk = items(&pod["volumes"]).filter(|volume| volume["emptyDir"]["medium"].is_null());
    let volumes: u64 = on_disk
        .filter_map(|volume| bytes(&volume["emptyDir"]["sizeLimit"]))
        .sum();
    volumes + LOGS
}

/// The pod's `requests` or `limits`.
fn amount(pod: &Value, kind: &str) -> u64 {
    let of = |container: &Value| bytes(&container["resources"][kind]["ephemeral-storage"]);
    let containers: u64 = items(&pod["containers"]).filter_map(of).sum();
    items(&pod["initContainers"]).filter_map(of).fold(containers, u64::max)
}

fn template() -> Value {
    json!({
        "volumes": [{"name": "heap-dumps", "emptyDir": {"sizeLimit": "8Gi"}}, {"name": "cache", "emptyDir": {"sizeLimit": "20G"}}],
        "volumeMounts": [{"name": "heap-dumps", "mountPath": "/mnt/dumps"}, {"name": "cache", "mountPath": "/mnt/cache"}],
    })
}

fn parsed<T: serde::de::DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

fn tiered_storage() -> Value {
    json!({"plugin": {"image": "registry.example/plugin:1", "directory": "plugin"}, "className": "com.example.Manager"})
}

fn nodes(change: impl FnOnce(&mut Cluster)) -> Vec<DesiredObject> {
    let mut cluster = valid_cluster();
    change(&mut cluster);
    World::of(cluster).children()
}

fn add_volumes(cluster: &mut Cluster) {
    for pool in &mut cluster.pools {
        pool.template = parsed(template());
    }
}

fn backup_objects(mut spec: Value) -> Vec<DesiredObject> {
    spec["cluster"] = json!("orders");
    spec["storage"] = json!({"url": "s3://backups/orders"});
    let resource: KafkaBackup = parsed(json!({"metadata": {"name": "all"}, "spec": spec}));

    let objects = backup::objects(&backup::BackupInput {
        spec: None,
        group: &backup::group(&resource, "backup", "orders"),
        cluster: &valid_cluster(),
        state: &demo().state,
        storage: &resource.spec.storage,
        pods: &resource.spec.pods,
        replicas: 1,
        operator_image: "operator:1",
        settings: String::new(),
        certificate: "1",
    });
    vec![objects.stateful_set]
}

fn mirror_objects() -> Vec<DesiredObject> {
    let source = json!({"bootstrapServers": ["east:9092"], "authentication": {"type": "None"}});
    let spec = json!({"cluster": "orders", "source": source, "topics": [{"name": "pay"}]});
    let resource: KafkaMirror = parsed(json!({"metadata": {"name": "east"}, "spec": spec}));

    let objects = mirror::objects(&mirror::MirrorInput {
        workers: None,
        mirror: &resource,
        state: &demo().state,
        cluster: &valid_cluster(),
        operator_image: "operator:1",
        settings: String::new(),
        certificate: "1",
    });
    vec![objects.stateful_set]
}

fn worker_objects(template: Value) -> Vec<DesiredObject> {
    let workers = super::workers::rendered("", |connect| connect.spec.pods.template = parsed(template));
    vec![workers.stateful_set]
}

#[test]
fn the_limit_of_every_pod_covers_its_volumes_and_logs() {
    let tiered = |cluster: &mut Cluster| cluster.tiered_storage = Some(parsed(tiered_storage()));

    for (name, objects) in [
        ("nodes", nodes(|_| {})),
        ("nodes with only a request", combined().children()),
        ("nodes with volumes", nodes(add_volumes)),
        ("nodes with tiered storage", nodes(tiered)),
        ("ACL Job", demo_acl_job()),
        ("backup", backup_objects(json!({}))),
        ("backup with volumes", backup_objects(json!({"template": template()}))),
        ("mirror", mirror_objects()),
        ("workers", worker_objects(Value::Null)),
        ("workers with volumes", worker_objects(template())),
    ] {
        let pods = pod_specs(&objects);
        assert!(!pods.is_empty(), "{name}");

        for pod in pods {
            let limit = amount(pod, "limits");
            assert!(limit >= fullest(pod), "{name}: {limit} < {}", fullest(pod));
            assert!(amount(pod, "requests") <= limit, "{name}");
        }
    }
}

/// GKE Autopilot lowers a limit to its request, and a backup fills its volume in normal operation.
#[test]
fn the_request_of_a_backup_covers_its_volume() {
    let objects = backup_objects(json!({}));
    let pod = pod_specs(&objects)[0];

    assert!(amount(pod, "requests") >= fullest(pod));
}

#[test]
fn a_limit_of_the_user_stays() {
    let objects = backup_objects(json!({"resources": {"limits": {"ephemeral-storage": "500Mi"}}}));

    assert_eq!(amount(pod_specs(&objects)[0], "limits"), 500 * MIB);
}

#[test]
fn the_amounts_of_a_backup_are_merged_with_the_defaults() {
    for (given, expected) in [
        (json!({"requests": {"cpu": "20m"}}), ["20m", "2", "64Mi", "512Mi"]),
        (json!({"requests": {"memory": "1Gi"}}), ["50m", "2", "1Gi", "1Gi"]),
        (
            json!({"limits": {"cpu": "10m", "memory": "1Gi"}}),
            ["10m", "10m", "1Gi", "1Gi"],
        ),
    ] {
        let objects = backup_objects(json!({"resources": given}));
        let resources = &pod_specs(&objects)[0]["containers"][0]["resources"];

        let amounts = [
            ("requests", "cpu"),
            ("limits", "cpu"),
            ("requests", "memory"),
            ("limits", "memory"),
        ];
        let amounts = amounts.map(|(side, name)| resources[side][name].as_str().unwrap());
        assert_eq!(amounts, expected, "{given}");
    }
}

#[test]
fn a_pool_is_rejected_if_its_own_limit_is_below_the_default_one() {
    for has_tiered_storage in [false, true] {
        let storage = has_tiered_storage.then(tiered_storage);
        let objects = nodes(|cluster| {
            add_volumes(cluster);
            cluster.tiered_storage = parsed(json!(storage));
        });
        let needed = pod_specs(&objects)
            .into_iter()
            .map(|pod| amount(pod, "limits"))
            .max()
            .unwrap();

        let finding = |limit: u64| {
            let mut resource: ProductionKafka = crate::test_support::yaml::typed(COMBINED).unwrap();
            resource.spec.tiered_storage = parsed(json!(storage));
            resource.spec.node_pools[0].template = parsed(template());
            resource.spec.node_pools[0].resources = parsed(json!({"limits": {"ephemeral-storage": limit.to_string()}}));

            let all = validate(&resource, &facts()).err().unwrap_or_default().0.into_iter();
            all.map(|finding| finding.to_string())
                .find(|message| message.contains("limits.ephemeral-storage"))
        };

        assert_eq!(finding(needed), None);
        assert!(
            finding(needed - 1)
                .unwrap()
                .contains(&format!("at least {}Mi", needed / MIB))
        );
    }
}
