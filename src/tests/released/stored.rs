//! Opens clusters as earlier releases left them in Kubernetes and Kafka, one for each file in `clusters/`. Nothing of them
//! may be lost.
//!
//! To record a cluster for a release, run `RECORD_INTERFACE=1 cargo test --lib released`. Its file is named after the
//! version.

use super::root;
use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread, secrets};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// Keys of a user's Secret with client settings that a release may improve. The credentials also have their own keys, which
/// must not change.
const CLIENT_SETTINGS: [&str; 3] = ["client.properties", "librdkafka.conf", "kcat.conf"];

fn folder() -> PathBuf {
    root().join("src/tests/released/clusters")
}

/// What must not change, by object: credentials, CAs, volumes and the identity.
pub fn kept(simulation: &Simulation) -> BTreeMap<String, Value> {
    let state = simulation.api.state();
    let mut all = BTreeMap::new();

    // Each key counts by itself, because a Secret may get new ones.
    for (name, secret) in state.of_kind("secrets") {
        all.insert(name.to_string(), Value::Null);

        for (key, value) in secret["data"].as_object().into_iter().flatten() {
            // The certificate of client listeners is issued again with more names. Brokers reload it.
            if !CLIENT_SETTINGS.contains(&key.as_str()) && key != "server.pem" {
                all.insert(format!("{name} {key}"), value.clone());
            }
        }
    }
    for (name, claim) in state.of_kind("persistentvolumeclaims") {
        all.insert(name.to_string(), claim["metadata"]["uid"].clone());
    }
    drop(state);
    let identity = &simulation.get("configmaps", "orders-identity").unwrap()["data"]["identity.json"];
    let identity: Value = serde_json::from_str(identity.as_str().unwrap()).unwrap();
    for field in ["clusterId", "directoryIds"] {
        assert!(!identity[field].is_null(), "{identity}");
        all.insert(format!("identity {field}"), identity[field].clone());
    }
    all
}

#[test]
fn clusters_of_earlier_releases_keep_all_their_data() {
    on_one_thread(async {
        if std::env::var_os("RECORD_INTERFACE").is_some() {
            super::record(&folder(), &Simulation::ready().await.store())
                .expect("each release needs a version of its own");
        }
        let files: Vec<PathBuf> = std::fs::read_dir(folder())
            .unwrap()
            .map(|file| file.unwrap().path())
            .collect();
        assert!(!files.is_empty(), "no cluster is recorded");
        for file in files {
            opens_whole(&std::fs::read_to_string(&file).unwrap()).await;
        }
    });
}

/// Nodes of version 0.1.0 restart once, as with every later release, because they get other `super.users`.
#[test]
fn the_upgrade_from_a_later_release_than_the_first_restarts_no_pod() {
    let mut restarting = Vec::new();
    for file in [
        "0.2.0+d667b2b9.json",
        "0.3.0.json",
        "0.4.0.json",
        "0.5.0.json",
        "0.6.0.json",
    ] {
        on_one_thread(async {
            let stored = std::fs::read_to_string(folder().join(file)).unwrap();
            let mut simulation = Simulation::open(&stored);

            simulation.settle().await.unwrap();
            simulation.stay_quiet().await.unwrap();
            restarting.extend(simulation.disruptions().into_keys().map(|pod| format!("{file}: {pod}")));
        });
    }
    assert_eq!(restarting, Vec::<String>::new());
}

#[test]
fn the_upgrade_from_the_second_release_restarts_no_pod_and_keeps_the_names_of_certificates() {
    on_one_thread(async {
        let mut simulation = Simulation::open(&std::fs::read_to_string(folder().join("0.2.0.json")).unwrap());
        let names = |simulation: &Simulation| {
            let secret = simulation.get("secrets", "orders-brokers-100-server-tls").unwrap();
            productionkafka_decisions::pki::inspect(&secrets::texts(&secret)["server.pem"])
                .unwrap()
                .dns_names
        };
        let before = names(&simulation);
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        let after = names(&simulation);
        assert!(
            before.iter().all(|name| after.contains(name)) && after.len() > before.len(),
            "{after:?}"
        );
        assert_eq!(simulation.disruptions(), BTreeMap::new());
    });
}

async fn opens_whole(text: &str) {
    let mut simulation = Simulation::open(text);
    let before = kept(&simulation);
    let (topics, credentials, rights, disks) = of_kafka(&simulation);
    simulation.settle().await.unwrap();
    simulation.stay_quiet().await.unwrap();
    let after = kept(&simulation);
    for (name, value) in &before {
        assert!(after.get(name) == Some(value), "{name} has changed");
    }
    assert!(
        (topics, credentials, rights, disks) == of_kafka(&simulation),
        "Kafka's topics, credentials, ACLs or disks have changed"
    );
    for (pod, times) in simulation.disruptions() {
        assert_eq!(times, 1, "{pod} was restarted more than once");
        assert!(
            is_announced(&simulation, &pod),
            "{pod} was restarted without a word in the status"
        );
    }
    let status = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"].clone();
    assert_eq!(status["clusterId"], before["identity clusterId"]);
    simulation.assert_no_violations();
}

/// True if the status named the pod's node before the restart.
fn is_announced(simulation: &Simulation, pod: &str) -> bool {
    let node: i64 = pod
        .strip_suffix("-0")
        .unwrap()
        .rsplit('-')
        .next()
        .unwrap()
        .parse()
        .unwrap();
    let state = simulation.api.state();
    let statuses = state.log.iter().filter(|change| change.key.plural == CLUSTER.0);
    let mut current = statuses.flat_map(|change| {
        let current = change.object["status"]["rollout"]["current"].as_array();
        current.into_iter().flatten()
    });
    current.any(|pod| pod["node"] == node)
}

type OfKafka = (String, String, String, String);

fn of_kafka(simulation: &Simulation) -> OfKafka {
    let state = simulation.kafka.state();
    (
        format!("{:?}", state.topics),
        format!("{:?}", state.scram),
        format!("{:?}", state.acls),
        format!("{:?}", state.disks),
    )
}
