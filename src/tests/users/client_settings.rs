//! The client settings in the Secrets of users: right results in a new cluster, and no moved keys in an existing one.

use super::{put, until_ready};
use crate::tests::incidents::created_again;
use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread, secrets};
use serde_json::{Value, json};

/// Whether each file for librdkafka has Java's partitioner.
fn has_murmur2(simulation: &Simulation, user: &str) -> [bool; 3] {
    let texts = secrets::texts(&simulation.get("secrets", &format!("{user}-kafka-credentials")).unwrap());
    ["librdkafka.conf", "connection.conf", "kcat.conf"].map(|file| texts[file].contains("partitioner=murmur2_random\n"))
}

async fn new_user_has_murmur2(simulation: &mut Simulation, user: &str) -> [bool; 3] {
    put(simulation, user, &json!({}));
    until_ready(simulation, user).await;
    has_murmur2(simulation, user)
}

#[test]
fn only_a_new_cluster_gives_librdkafka_the_partitioner_of_java() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        assert_eq!(has_murmur2(&simulation, "payments-app"), [true; 3]);
        created_again(&mut simulation, |_, _| {}).await;
        assert_eq!(new_user_has_murmur2(&mut simulation, "after-adoption").await, [true; 3]);

        // The identity as version 0.5.0 has written it.
        simulation.kill();
        simulation.edit("configmaps", "orders-identity", |map| {
            let mut identity: Value = serde_json::from_str(map["data"]["identity.json"].as_str().unwrap()).unwrap();
            identity.as_object_mut().unwrap().remove("partitioner").unwrap();
            map["data"]["identity.json"] = json!(identity.to_string());
        });
        let pods = simulation.pod_uids();
        assert_eq!(
            new_user_has_murmur2(&mut simulation, "of-old-cluster").await,
            [false; 3]
        );
        simulation.settle().await.unwrap();
        assert_eq!(
            has_murmur2(&simulation, "payments-app"),
            [true; 3],
            "a Secret keeps its own"
        );
        assert_eq!(simulation.pod_uids(), pods);

        created_again(&mut simulation, |_, _| {}).await;
        assert_eq!(
            new_user_has_murmur2(&mut simulation, "of-adopted-cluster").await,
            [false; 3]
        );
    });
}

#[test]
fn the_partitioner_of_the_spec_reaches_all_secrets_and_stays_without_its_line() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let pods = simulation.pod_uids();

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["tuning"]["partitioner"] = json!("Crc32");
        });
        let has_changed = |simulation: &Simulation| has_murmur2(simulation, "payments-app") == [false; 3];
        assert!(simulation.until(has_changed).await);

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["tuning"].as_object_mut().unwrap().remove("partitioner");
        });
        simulation.settle().await.unwrap();
        assert!(has_changed(&simulation));
        assert_eq!(new_user_has_murmur2(&mut simulation, "later").await, [false; 3]);
        assert_eq!(simulation.pod_uids(), pods);
    });
}
