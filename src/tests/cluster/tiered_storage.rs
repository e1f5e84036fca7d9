//! Tiered storage with a bucket that fails at chosen moments. The suite `tiered-storage` has it on real Kafka.

use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use productionkafka_decisions::model::tiered_storage::METADATA_TOPIC;
use serde_json::{Value, json};

pub const TOPIC: &str = "history";
const TOPICS: &str = "kafkatopics";

pub fn spec() -> Value {
    json!({
        "plugin": {"archives": [{"url": "https://example.com/plugin.jar", "sha512": "1".repeat(128)}]},
        "className": "com.example.Manager",
        "config": {"secret.key": "${secret:tier:key}"},
        "secrets": ["tier"],
    })
}

pub fn put_key(simulation: &Simulation, key: &str) {
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {}, "data": {"key": STANDARD.encode(key)}});
    simulation.put("secrets", "tier", secret);
}

pub fn put_topic(simulation: &Simulation, config: &Value) {
    simulation.kafka.state().may_go.insert(TOPIC.to_owned());
    let spec = json!({"cluster": "orders", "partitions": 3, "deletionPolicy": "Delete", "config": config});
    simulation.put_spec("KafkaTopic", TOPIC, &spec);
}

pub fn tiered() -> Value {
    json!({"remote.storage.enable": true, "local.retention.ms": 60_000})
}

pub fn health(simulation: &Simulation) -> Value {
    simulation.condition(CLUSTER.0, CLUSTER.1, "TieredStorageHealthy")
}

fn topic_reason(simulation: &Simulation) -> Value {
    simulation.condition(TOPICS, TOPIC, "Ready")["reason"].clone()
}

fn status(simulation: &Simulation) -> String {
    simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"].to_string()
}

fn edit(simulation: &Simulation, change: impl FnOnce(&mut Value)) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| change(&mut cluster["spec"]));
}

fn remove_field(simulation: &Simulation) {
    edit(simulation, |cluster| {
        cluster.as_object_mut().unwrap().remove("tieredStorage");
    });
}

async fn minutes(simulation: &mut Simulation, count: usize) {
    for _ in 0..count {
        Simulation::pass_time(44);
        for _ in 0..8 {
            simulation.tick().await;
        }
    }
}

/// One commit has both the field and the topic.
async fn tiered_cluster() -> Simulation {
    let mut simulation = Simulation::ready().await;
    put_key(&simulation, "first");
    edit(&simulation, |cluster| cluster["tieredStorage"] = spec());
    put_topic(&simulation, &tiered());

    simulation.settle().await.unwrap();
    minutes(&mut simulation, 3).await;
    assert_eq!(health(&simulation)["status"], "True", "{}", status(&simulation));
    simulation
}

/// The brokers that were restarted after the first `skipped` pods.
fn restarted(simulation: &Simulation, skipped: usize) -> Vec<i32> {
    let id = |pod: &String| pod.strip_prefix("orders-brokers-")?.strip_suffix("-0")?.parse().ok();
    simulation.taken().iter().skip(skipped).filter_map(id).collect()
}

/// Changes the key, and returns the first broker that restarts and how many pods had restarted before.
async fn begin_restart(simulation: &mut Simulation) -> (i32, usize) {
    let before = simulation.taken().len();
    put_key(simulation, "second");
    Simulation::pass_time(60);

    assert!(simulation.until(|now| now.taken().len() > before).await);
    (restarted(simulation, before)[0], before)
}

#[test]
fn switching_it_on_restarts_each_node_once_and_protects_the_metadata() {
    on_one_thread(async {
        let mut simulation = tiered_cluster().await;
        assert_eq!(simulation.disruptions().into_values().collect::<Vec<_>>(), [1; 6]);

        {
            let kafka = simulation.kafka.state();
            assert_eq!(kafka.topics[METADATA_TOPIC].config["retention.bytes"], "-1");
            assert_eq!(
                kafka
                    .acls
                    .iter()
                    .filter(|acl| acl.resource_name == METADATA_TOPIC)
                    .count(),
                4
            );
        }

        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn the_next_broker_restarts_only_after_the_last_has_loaded_its_metadata() {
    on_one_thread(async {
        let mut simulation = tiered_cluster().await;
        let (first, before) = begin_restart(&mut simulation).await;

        simulation.kafka.state().bucket.loading.insert(first);
        minutes(&mut simulation, 4).await;
        assert_eq!(restarted(&simulation, before), [first]);
        assert!(status(&simulation).contains("hasn't loaded"), "{}", status(&simulation));

        simulation.kafka.state().bucket.end_faults();
        simulation.settle().await.unwrap();
        assert_eq!(restarted(&simulation, before).len(), 3);
    });
}

#[test]
fn wrong_keys_halt_a_restart_unless_no_broker_can_read() {
    on_one_thread(async {
        let mut simulation = tiered_cluster().await;
        let (first, before) = begin_restart(&mut simulation).await;

        simulation.kafka.state().bucket.rejected.insert(first);
        minutes(&mut simulation, 5).await;
        assert_eq!(restarted(&simulation, before), [first]);
        assert!(status(&simulation).contains("access denied"), "{}", status(&simulation));

        // The old keys have been revoked too, so the third ones may be the repair.
        simulation.kafka.state().bucket.is_down = true;
        put_key(&simulation, "third");
        minutes(&mut simulation, 15).await;
        assert_eq!(restarted(&simulation, before).len(), 4, "{}", status(&simulation));
    });
}

fn put_ca(simulation: &Simulation, text: &str) {
    let data = json!({"ca.crt": STANDARD.encode(text)});
    simulation.put(
        "secrets",
        "bucket-ca",
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": {}, "data": data}),
    );
}

#[test]
fn no_broker_restarts_for_an_unreadable_ca_of_the_bucket() {
    on_one_thread(async {
        let mut simulation = tiered_cluster().await;
        let before = simulation.taken().len();
        let is_reported = |now: &Simulation| status(now).contains("ca.crt of Secret bucket-ca is unusable");

        put_ca(&simulation, "no certificate");
        edit(&simulation, |cluster| {
            cluster["tieredStorage"]["caSecretName"] = json!("bucket-ca");
        });
        minutes(&mut simulation, 2).await;
        assert!(is_reported(&simulation), "{}", status(&simulation));
        assert_eq!(simulation.taken().len(), before);

        let pem = rcgen::generate_simple_self_signed(Vec::new()).unwrap().cert.pem();
        put_ca(&simulation, &format!("\u{feff}{}", pem.replace('\n', "\r\n")));
        minutes(&mut simulation, 2).await;
        simulation.settle().await.unwrap();
        assert_eq!(simulation.taken().len(), before + 3);

        put_ca(&simulation, "");
        minutes(&mut simulation, 3).await;
        assert!(is_reported(&simulation), "{}", status(&simulation));
        assert_eq!(simulation.taken().len(), before + 3);
    });
}

fn change_storage_class(simulation: &Simulation) {
    let class = json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {}, "provisioner": "x"});
    simulation.put("storageclasses", "fast", class);
    edit(simulation, |cluster| {
        cluster["nodePools"][1]["storage"]["volumes"][0]["storageClassName"] = json!("fast");
    });
}

#[test]
fn one_upload_that_hangs_is_named_and_no_volume_is_replaced_although_reads_work() {
    on_one_thread(async {
        let mut simulation = tiered_cluster().await;
        let before = simulation.taken().len();

        simulation.kafka.state().bucket.hanging.insert(1);
        minutes(&mut simulation, 20).await;
        assert!(
            status(&simulation).contains("has uploaded nothing of history-1 for"),
            "{}",
            health(&simulation)
        );

        change_storage_class(&simulation);
        simulation.kill();
        minutes(&mut simulation, 4).await;
        assert_eq!(simulation.taken().len(), before);
        assert_eq!(health(&simulation)["status"], "False");
    });
}

#[test]
fn the_condition_says_that_checks_are_pending_once_kafka_answers_again() {
    on_one_thread(async {
        let mut simulation = tiered_cluster().await;

        edit(&simulation, |cluster| {
            cluster["maintenance"]["hibernated"] = json!(true);
        });
        minutes(&mut simulation, 3).await;
        edit(&simulation, |cluster| {
            cluster["maintenance"]["hibernated"] = json!(false);
        });

        assert!(
            simulation
                .until(|now| health(now).to_string().contains("is checking each"))
                .await
        );
    });
}

#[test]
fn one_unreadable_partition_is_named() {
    on_one_thread(async {
        let mut simulation = tiered_cluster().await;

        simulation.kafka.state().bucket.unreadable.insert(2);
        minutes(&mut simulation, 6).await;

        assert!(
            status(&simulation).contains("can't read history-2"),
            "{}",
            health(&simulation)
        );
    });
}

#[test]
fn another_prefix_needs_consent_once_segments_are_uploaded() {
    on_one_thread(async {
        let mut simulation = tiered_cluster().await;
        let before = simulation.taken().len();
        simulation.kafka.state().bucket.is_all_local = true;

        edit(&simulation, |cluster| {
            cluster["tieredStorage"]["config"]["key.prefix"] = json!("new/");
        });
        minutes(&mut simulation, 3).await;
        assert_eq!(simulation.taken().len(), before);
        assert!(status(&simulation).contains("makes any uploaded segments unreadable"));
        assert!(status(&simulation).contains("edits of tieredStorage are untested"));

        edit(&simulation, |cluster| {
            cluster["tieredStorage"]["allowedChanges"] = json!(["key.prefix"]);
        });
        assert!(simulation.until(|now| now.taken().len() > before).await);

        let plan = simulation.plan(simulation.file()).await;
        assert!(plan.notes.concat().contains("may still change key.prefix"));

        edit(&simulation, |cluster| cluster["tieredStorage"] = spec());
        simulation.settle().await.unwrap();
        assert!(!status(&simulation).contains("unreadable"));
    });
}

#[test]
fn a_bucket_that_is_down_is_reported_and_no_volume_is_replaced() {
    on_one_thread(async {
        let mut simulation = tiered_cluster().await;
        let before = simulation.taken().len();

        simulation.kafka.state().bucket.is_down = true;
        minutes(&mut simulation, 3).await;
        assert_eq!(health(&simulation)["reason"], "TieredStorageFailing");
        assert!(simulation.is_ready());

        change_storage_class(&simulation);
        simulation.kill();
        minutes(&mut simulation, 4).await;
        assert_eq!(simulation.taken().len(), before);
        assert_eq!(health(&simulation)["status"], "False");

        simulation.kafka.state().bucket.end_faults();
        minutes(&mut simulation, 3).await;
        assert_eq!(health(&simulation)["status"], "True");
        assert!(simulation.taken().len() > before, "{}", status(&simulation));
        simulation.assert_no_violations();
    });
}

#[test]
fn a_problem_ends_with_the_last_tiered_topic() {
    on_one_thread(async {
        let mut simulation = tiered_cluster().await;
        let before = simulation.taken().len();
        simulation.kafka.state().bucket.unreadable.insert(2);
        minutes(&mut simulation, 6).await;
        assert_eq!(health(&simulation)["status"], "False");

        let untiered = json!({"remote.storage.enable": false, "remote.log.delete.on.disable": true});
        put_topic(&simulation, &untiered);
        change_storage_class(&simulation);
        minutes(&mut simulation, 6).await;

        assert!(simulation.taken().len() > before, "{}", status(&simulation));
    });
}

#[test]
fn a_topic_is_deleted_only_after_its_remote_records() {
    on_one_thread(async {
        let mut simulation = tiered_cluster().await;

        simulation.kafka.state().bucket.is_down = true;
        simulation.delete(TOPICS, TOPIC);
        minutes(&mut simulation, 4).await;
        assert_eq!(topic_reason(&simulation), "DeletingRemoteRecords");

        simulation.kafka.state().bucket.end_faults();
        simulation.kill();
        minutes(&mut simulation, 4).await;
        assert_eq!(simulation.get(TOPICS, TOPIC), None);
        assert!(!simulation.kafka.state().topics.contains_key(TOPIC));
        simulation.assert_no_violations();
    });
}

#[test]
fn a_reverted_commit_deletes_nothing_and_stops_no_broker() {
    on_one_thread(async {
        let mut simulation = tiered_cluster().await;
        let before = simulation.taken().len();

        put_topic(&simulation, &json!({}));
        minutes(&mut simulation, 1).await;
        assert_eq!(topic_reason(&simulation), "WouldDeleteRemoteRecords");

        remove_field(&simulation);
        minutes(&mut simulation, 3).await;
        assert_eq!(simulation.taken().len(), before);
        assert!(
            status(&simulation).contains("topic history is tiered"),
            "{}",
            status(&simulation)
        );

        edit(&simulation, |cluster| cluster["tieredStorage"] = spec());
        put_topic(
            &simulation,
            &json!({"remote.storage.enable": false, "remote.log.delete.on.disable": true}),
        );
        minutes(&mut simulation, 3).await;
        remove_field(&simulation);
        simulation.settle().await.unwrap();

        assert_eq!(simulation.taken().len(), before + 6);
        assert_eq!(health(&simulation), Value::Null);
        simulation.assert_no_violations();
    });
}

/// The operator hasn't seen the topic, and so knows of no upload.
#[test]
fn another_prefix_needs_consent_before_the_first_upload_is_observed() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        put_key(&simulation, "first");
        edit(&simulation, |cluster| cluster["tieredStorage"] = spec());
        simulation.settle().await.unwrap();
        let before = simulation.taken().len();

        put_topic(&simulation, &tiered());
        edit(&simulation, |cluster| {
            cluster["tieredStorage"]["config"]["key.prefix"] = json!("new/");
        });
        minutes(&mut simulation, 3).await;

        assert_eq!(simulation.taken().len(), before);
        assert!(status(&simulation).contains("uploaded segments unreadable"));
    });
}
