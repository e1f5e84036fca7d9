//! A mistake in one resource stops no care for the cluster, and changes nothing that belongs to another.

use super::*;

/// An annotation with a typing error is rejected like an invalid spec. The cluster must still be looked after.
#[test]
fn an_invalid_annotation_does_not_stop_reconciliation() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;

        annotate(&simulation, "productionkafka.dev/rebalance", "now");
        ticks(&mut simulation, 5).await;
        assert_eq!(says(&simulation, "Stalled")["status"], "True");

        simulation.delete("services", "orders-nodes");
        simulation.kafka.state().lagging.insert(101);
        ticks(&mut simulation, 100).await;

        let budget = simulation.get("poddisruptionbudgets", "orders-brokers").unwrap();
        let is_repaired = simulation.get("services", "orders-nodes").is_some();
        assert_eq!(
            (is_repaired, budget["spec"]["maxUnavailable"].as_i64()),
            (true, Some(0)),
            "{}",
            told(&simulation)
        );
    });
}

/// A version that can't read the metadata must be rejected, also while Kafka doesn't answer, and for a resource that
/// adopts the cluster.
#[test]
fn a_downgrade_is_rejected_although_kafka_does_not_answer() {
    let mut found = Vec::new();
    for case in ["answers", "doesn't answer", "created again"] {
        on_one_thread(async {
            let mut simulation = Simulation::ready().await;
            if case == "created again" {
                created_again(&mut simulation, |_, spec| spec["version"] = json!("4.2.2")).await;
            } else {
                simulation.kafka.state().cut_off = case != "answers";
                ticks(&mut simulation, 40).await;
                spec(&simulation, |spec| spec["version"] = json!("4.2.2"));
                ticks(&mut simulation, 5).await;
                simulation.kafka.state().cut_off = false;
                ticks(&mut simulation, 60).await;
            }

            let all = CONTROLLERS.iter().chain(&BROKERS);
            let old = all.filter(|pod| image(&simulation, pod).contains("4.2.2")).count();
            if old > 0 {
                found.push(format!("{case}: {old} pods have Kafka 4.2.2; {}", told(&simulation)));
            }
        });
    }

    assert!(found.is_empty(), "{found:#?}");
}

/// A second resource for the topic `payments` is rejected. It must stay so while the operator has no memory for the
/// first one: its retention would delete the records.
#[test]
fn a_rejected_topic_does_not_take_over_from_an_ignored_one() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let copy = json!({
            "apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {},
            "spec": {"cluster": "orders", "topicName": "payments", "partitions": 6, "config": {"retention.ms": "1000"}},
        });
        simulation.put("kafkatopics", "copy", copy);

        let reason = |simulation: &Simulation| simulation.condition("kafkatopics", "copy", "Ready")["reason"].clone();
        assert!(simulation.until(|simulation| reason(simulation) == "NameTaken").await);

        restart_short_of_memory(&mut simulation, "kafkatopics");
        ticks(&mut simulation, 20).await;

        let config = simulation.kafka.state().topics["payments"].config.clone();
        assert_eq!(
            config.get("retention.ms"),
            None,
            "the copy says {}",
            reason(&simulation)
        );
    });
}

/// A running cluster whose edit asks for more nodes than the operator has memory for.
async fn outgrown() -> Simulation {
    let mut simulation = Simulation::ready().await;
    simulation.kill();
    simulation.memory = Some(2 << 20);
    ticks(&mut simulation, 5).await;

    spec(&simulation, |spec| spec["nodePools"][1]["replicas"] = json!(20));
    let is_reported = |simulation: &Simulation| {
        says(simulation, "Stalled")["message"]
            .to_string()
            .contains("over the operator's limit")
    };
    assert!(simulation.until(is_reported).await, "{}", told(&simulation));
    simulation
}

/// The older version is in force, so its pods must still be restarted when they need it.
#[test]
fn pods_of_an_outgrown_cluster_are_restarted() {
    on_one_thread(async {
        let mut simulation = outgrown().await;

        simulation.edit("pods", BROKERS[0], |pod| {
            pod["metadata"]["annotations"]["productionkafka.dev/restart"] = json!("please");
        });
        ticks(&mut simulation, 100).await;

        assert_eq!(simulation.taken(), [BROKERS[0]], "{}", told(&simulation));
    });
}

#[test]
fn an_outgrown_cluster_is_repaired_by_a_new_process() {
    on_one_thread(async {
        let mut simulation = outgrown().await;

        simulation.kill();
        simulation.delete("services", "orders-nodes");
        ticks(&mut simulation, 20).await;

        assert!(simulation.get("services", "orders-nodes").is_some());
        assert_eq!(simulation.pod_uids().len(), 6);

        spec(&simulation, |spec| spec["nodePools"][1]["replicas"] = json!(3));
        simulation.settle().await.unwrap();
    });
}

#[test]
fn a_new_resource_leaves_a_topic_alone_while_another_one_cannot_be_read() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kill();

        let mut copy = simulation.get("kafkatopics", "payments").unwrap();
        copy = json!({"apiVersion": copy["apiVersion"], "kind": copy["kind"], "metadata": {}, "spec": copy["spec"]});
        copy["spec"]["topicName"] = json!("payments");
        copy["spec"]["config"]["retention.ms"] = json!("1000");
        simulation.put("kafkatopics", "copy", copy);
        simulation.edit("kafkatopics", "payments", |topic| {
            topic["spec"]["deletionPolicy"] = json!("OfTheFuture");
        });

        ticks(&mut simulation, 20).await;

        assert_eq!(
            simulation.condition("kafkatopics", "copy", "Ready")["reason"],
            "OwnerUnknown"
        );
        assert_eq!(
            simulation.kafka.state().topics["payments"].config.get("retention.ms"),
            None
        );
    });
}

#[test]
fn conditions_about_kafka_are_unknown_without_a_spec_to_work_with() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kill();
        let (_, accepted) = simulation
            .children()
            .into_iter()
            .find(|(_, name)| name.contains("accepted"))
            .unwrap();
        simulation.delete("configmaps", &accepted);

        spec(&simulation, |spec| {
            spec["highAvailability"]["replicationFactor"] = json!(9);
        });
        ticks(&mut simulation, 5).await;

        for kind in ["FullyReplicated", "QuorumHealthy"] {
            assert_eq!(says(&simulation, kind)["status"], "Unknown", "{kind}");
        }
    });
}
