//! Opens the clusters in `busy/`. Each has all kinds of resources, and its release was stopped in the middle of its work: a
//! password is being rotated, and nearly full volumes are protected.
//!
//! To record one for a release, run `RECORD_INTERFACE=1 cargo test --lib released`.

use super::root;
use super::stored::kept;
use crate::tests::backup;
use crate::tests::cluster::{capacity, tiered_storage};
use crate::tests::simulation::{CLUSTER, Simulation, clock, on_one_thread};
use crate::tests::users::teams;
use serde_json::{Value, json};
use std::collections::BTreeMap;

const KINDS: [&str; 8] = [
    "kafkabackups",
    "kafkaconnectors",
    "kafkaconnects",
    "kafkamirrors",
    "kafkarestores",
    "kafkatopics",
    "kafkausers",
    "productionkafkas",
];
/// The ConfigMaps whose entries no work of the operator may remove within minutes.
const RECORDS: [&str; 2] = ["orders-former-users", "orders-finished-restores"];

fn edit(simulation: &Simulation, patch: &Value) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| json_patch::merge(cluster, patch));
}

async fn minutes(simulation: &mut Simulation, count: usize) {
    for _ in 0..count {
        Simulation::pass_time(44);
        for _ in 0..8 {
            simulation.tick().await;
        }
    }
}

fn add_all_kinds(simulation: &Simulation) {
    let source = json!({"bootstrapServers": ["east:9092"], "tls": "Disabled", "authentication": {"type": "None"}});
    let mirror = json!({"cluster": "orders", "source": source, "topics": [{"name": "copy"}]});
    let connector = json!({"connect": "pipes", "class": "Sink", "state": "Running", "config": {"topics": "payments"}});

    simulation.put_spec("KafkaMirror", "east", &mirror);
    simulation.put_spec("KafkaConnect", "pipes", &json!({"cluster": "orders"}));
    simulation.put_spec("KafkaConnector", "archive", &connector);
    simulation.put_like("kafkausers", "payments-mtls", "former");
    teams::put(simulation, "KafkaUser", "shop/shop-app", &json!({}));
    teams::put(simulation, "KafkaTopic", "shop/shop.carts", &json!({}));
    tiered_storage::put_topic(simulation, &tiered_storage::tiered());
    backup::put(simulation, "KafkaBackup", json!({}));
    backup::put(simulation, "KafkaRestore", json!({}));
    backup::from_git(simulation);
}

async fn busy_cluster() -> Simulation {
    let mut simulation = Simulation::ready().await;
    let team = json!({"namespace": "shop", "topicPrefixes": ["shop."], "userPrefixes": ["shop-"]});
    let spec = json!({
        "tieredStorage": tiered_storage::spec(), "teams": [team], "defaultUserQuotas": {"producerByteRate": 50_000_000},
        "capacity": {"protectDisks": true, "rebalance": "NewBrokers"},
        "tuning": {"config": {"log.retention.hours": "8760"}},
    });

    tiered_storage::put_key(&simulation, "first");
    edit(&simulation, &json!({"spec": spec}));
    simulation.settle().await.unwrap();

    add_all_kinds(&simulation);
    minutes(&mut simulation, 3).await;

    let renewal = json!({"productionkafka.dev/renew-node-certificates": clock::now().to_string()});
    edit(&simulation, &json!({"metadata": {"annotations": renewal}}));
    backup::report(&simulation, "backup", 0, json!({"completeUntil": clock::now()}));
    backup::succeed(&simulation);
    simulation.delete("kafkausers", "former");
    minutes(&mut simulation, 20).await;

    simulation.edit("kafkausers", "payments-app", |user| {
        user["spec"]["authentication"]["rotation"] = json!({"request": "1", "overlap": "24h"});
    });
    capacity::fill(&simulation, &capacity::BROKERS, 99);
    minutes(&mut simulation, 6).await;
    simulation
}

fn records(simulation: &Simulation) -> [Value; 2] {
    RECORDS.map(|name| simulation.get("configmaps", name).unwrap()["data"].take())
}

fn kafka_pods(simulation: &Simulation) -> BTreeMap<String, Value> {
    let state = simulation.api.state();
    let pods = state.of_kind("pods").filter(|(key, _)| key.name.starts_with("orders-"));
    let of_nodes = pods.filter(|(_, pod)| pod["metadata"]["labels"]["productionkafka.dev/node-id"].is_string());
    of_nodes
        .map(|(key, pod)| (key.name.clone(), pod["metadata"]["uid"].clone()))
        .collect()
}

async fn continues_its_work(text: &str) {
    let mut simulation = Simulation::open(text);
    for kind in KINDS {
        assert!(
            !simulation.api.state().list(kind).is_empty(),
            "the sample has no {kind}"
        );
    }
    for key in ["rotation.json", "former.json", "throttledWrites", "deniedWrites"] {
        assert!(text.contains(key), "the sample has no {key}");
    }
    let kept_before = kept(&simulation);
    let records_before = records(&simulation);
    let pods_before = kafka_pods(&simulation);
    assert_eq!(pods_before.len(), 6);

    // The volumes aren't full any more, because the files that filled them aren't stored.
    minutes(&mut simulation, 5).await;

    let kept_after = kept(&simulation);
    for (name, value) in &kept_before {
        assert!(kept_after.get(name) == Some(value), "{name} has changed");
    }
    assert_eq!(records(&simulation), records_before);
    assert_eq!(kafka_pods(&simulation), pods_before);
    assert_eq!(capacity::denied_topics(&simulation), Vec::<String>::new());
    assert_eq!(capacity::throttles(&simulation), [50_000_000.0]);
    assert_eq!(simulation.get("statefulsets", "restore-all"), None);
    assert!(simulation.is_ready());
}

#[test]
fn busy_clusters_of_earlier_releases_keep_their_data_and_their_pods() {
    let folder = root().join("src/tests/released/busy");
    if std::env::var_os("RECORD_INTERFACE").is_some() {
        let text = on_one_thread(async { busy_cluster().await.store() });
        super::record(&folder, &text).expect("each release needs a version of its own");
    }

    let files: Vec<_> = std::fs::read_dir(folder).unwrap().map(Result::unwrap).collect();
    assert!(!files.is_empty(), "no cluster is recorded");
    for file in files {
        on_one_thread(continues_its_work(&std::fs::read_to_string(file.path()).unwrap()));
    }
}
