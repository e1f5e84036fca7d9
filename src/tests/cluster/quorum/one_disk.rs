//! Three nodes with both roles, of which one keeps its disk, in the simulation.

use super::{edit, voters};
use crate::tests::histories::records::produce;
use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread};
use productionkafka_kafka_client::TopicPartition;
use serde_json::{Value, json};

const LOST: [&str; 2] = ["orders-brokers-101-0", "orders-brokers-102-0"];

fn status(simulation: &Simulation) -> Value {
    simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"].clone()
}

async fn with_records(volumes: usize) -> Simulation {
    let mut simulation = Simulation::new(None);
    simulation.create();
    edit(&simulation, |pools| {
        pools.as_array_mut().unwrap().remove(0);
        let storage = json!({"volumes": vec![json!({"size": "2Gi"}); volumes]});
        let both = json!({"roles": ["Controller", "Broker"], "firstNodeId": 100, "storage": storage});
        json_patch::merge(&mut pools[0], &both);
    });
    simulation.kafka.state().replication.has_both_roles = true;
    simulation.settle().await.unwrap();
    produce(&simulation, 900);
    simulation
}

async fn lose_first_volumes(simulation: &mut Simulation) {
    for pod in LOST {
        simulation.replace_disk(pod);
        simulation.delete("pods", pod);
    }
    let is_lost = |simulation: &Simulation| status(simulation)["cause"] == "QuorumLost";
    assert!(simulation.until(is_lost).await, "{}", status(simulation)["nextAction"]);
}

fn request_recovery(simulation: &Simulation) {
    let survivor = &status(simulation)["quorum"]["survivors"][0];
    let decision = format!(
        "controller=100 epoch={} offset={}",
        survivor["epoch"], survivor["logEndOffset"]
    );
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        cluster["metadata"]["annotations"]["productionkafka.dev/recover-quorum"] = json!(decision);
    });
}

#[test]
fn all_records_come_back_from_one_disk_whichever_broker_kafka_fences_last() {
    for last_leader in [100, 102] {
        on_one_thread(async {
            let mut simulation = with_records(1).await;
            lose_first_volumes(&mut simulation).await;
            assert_eq!(status(&simulation)["quorum"]["emptyNodes"], json!([101, 102]));

            for partition in simulation.kafka.state().replication.partitions.values_mut() {
                partition.leader = Some(last_leader);
                partition.isr = [101, last_leader].into();
                partition.elr.clear();
            }
            request_recovery(&simulation);

            let is_whole = |simulation: &Simulation| {
                let id = TopicPartition::new("payments", 0);
                let has_all = |broker| simulation.kafka.state().replication.records(broker, &id) == Some(900);
                simulation.kafka.state().votes.len() == 3 && [100, 101, 102].into_iter().all(has_all)
            };
            assert!(
                simulation.until(is_whole).await,
                "{}",
                status(&simulation)["nextAction"]
            );
            assert_eq!(voters(&simulation), [100, 101, 102].into());
            simulation.assert_no_violations();

            let is_forgotten = |simulation: &Simulation| {
                let identity = simulation.get("configmaps", "orders-identity").unwrap();
                !identity["data"].to_string().contains("abandonedBrokers")
            };
            assert!(simulation.until(is_forgotten).await);
        });
    }
}

#[test]
fn a_recovery_abandons_no_volume_that_may_still_have_records() {
    on_one_thread(async {
        let mut simulation = with_records(2).await;
        lose_first_volumes(&mut simulation).await;
        request_recovery(&simulation);

        let is_rejected = |simulation: &Simulation| status(simulation).to_string().contains("node 101 is a broker too");
        assert!(
            simulation.until(is_rejected).await,
            "{}",
            status(&simulation)["nextAction"]
        );
        assert_eq!(simulation.kafka.state().votes, [] as [String; 0]);
    });
}
