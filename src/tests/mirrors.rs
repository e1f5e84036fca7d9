//! Mirrors in the simulation. It has no pods that copy: tests store their reports, and Kubernetes' controllers are
//! paused.

use super::simulation::{Fault, Simulation, clock, on_one_thread};
use productionkafka_kafka_client::{AclOperation, AclPermission};
use productionkafka_transfer::mirror::report::Report;
use productionkafka_transfer::mirror::settings::{Revision, own_name};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const MIRRORS: &str = "kafkamirrors";
const POD: &str = "mirror-east-0";
/// Ticks in which each mirror is reconciled at least once.
const ROUND: usize = 7;

/// Creates a mirror that needs no Secret.
fn add(simulation: &Simulation, name: &str, prefix: &str) {
    let source = json!({"bootstrapServers": ["east:9092"], "tls": "Disabled", "authentication": {"type": "None"}});
    let topics = json!([{"name": prefix, "patternType": "Prefixed"}]);
    let mirror = json!({
        "apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaMirror", "metadata": {},
        "spec": {"cluster": "orders", "source": source, "topics": topics},
    });
    simulation.put(MIRRORS, name, mirror);
}

/// Stores the report of a pod that copies everything.
fn report(simulation: &Simulation, name: &str) {
    let metadata = simulation.get(MIRRORS, name).unwrap()["metadata"].take();
    let report = Report {
        revision: Revision {
            uid: metadata["uid"].as_str().unwrap().to_owned(),
            generation: metadata["generation"].as_i64().unwrap(),
        },
        source_id: "east".into(),
        phase: productionkafka_api::MirrorPhase::Mirroring,
        at: Some(clock::now()),
        complete_until: Some(clock::now()),
        counted_at: Some(clock::now()),
        checked: true,
        ..Report::default()
    };

    let topic = own_name(name);
    let mut kafka = simulation.kafka.state();
    if !kafka.topics.contains_key(&topic) {
        kafka.put_topic(&topic, vec![vec![100, 101, 102]], BTreeMap::new());
    }
    let value = serde_json::to_vec(&report).unwrap();
    kafka.last_values.insert(topic, value.into());
}

fn source_in_report(simulation: &Simulation, name: &str) -> String {
    let value = simulation.kafka.state().last_values[&own_name(name)].clone();
    Report::parse(&value).unwrap().source_id
}

/// The topics on which the pods of mirrors have an ACL for `AlterConfigs`.
fn altered(simulation: &Simulation, permission: AclPermission) -> Vec<String> {
    let mut acls = simulation.kafka.state().acls.iter().cloned().collect::<Vec<_>>();
    acls.retain(|acl| acl.principal.contains("kafka-mirror") && acl.permission == permission);
    acls.retain(|acl| acl.operation == AclOperation::AlterConfigs);

    let mut names: Vec<String> = acls.into_iter().map(|acl| acl.resource_name).collect();
    names.sort();
    names.dedup();
    names
}

async fn with_mirror() -> Simulation {
    let mut simulation = Simulation::ready().await;
    add(&simulation, "east", "copy");
    report(&simulation, "east");
    simulation.work_without_kubernetes(ROUND).await;
    simulation
}

#[test]
fn acls_that_somebody_has_deleted_come_back() {
    on_one_thread(async {
        let mut simulation = with_mirror().await;
        let before = altered(&simulation, AclPermission::Allow);
        assert_ne!(before, [] as [String; 0]);

        let is_of_mirror = |acl: &productionkafka_kafka_client::AclBinding| acl.principal.contains("kafka-mirror");
        simulation.kafka.state().acls.retain(|acl| !is_of_mirror(acl));
        Simulation::pass_time(301);
        simulation.work_without_kubernetes(ROUND).await;

        assert_eq!(altered(&simulation, AclPermission::Allow), before);
    });
}

#[test]
fn a_mirror_without_a_secret_becomes_ready_and_then_causes_no_writes() {
    on_one_thread(async {
        let mut simulation = with_mirror().await;
        for (kind, status) in [("Ready", "True"), ("Complete", "True"), ("Secure", "False")] {
            let condition = simulation.condition(MIRRORS, "east", kind);
            assert_eq!(condition["status"], status, "{condition}");
        }

        let before = simulation.writes();
        for _ in 0..6 {
            report(&simulation, "east");
            simulation.work_without_kubernetes(ROUND).await;
        }

        let mut written = simulation.trace().split_off(before);
        written.retain(|write| write.contains("mirror") || write.contains("Acls"));
        assert_eq!(written, Vec::<String>::new());
        simulation.assert_no_violations();
    });
}

#[test]
fn a_kafka_topic_keeps_the_pod_from_its_settings_and_a_rejected_mirror_gets_nothing() {
    on_one_thread(async {
        let mut simulation = with_mirror().await;
        assert_eq!(altered(&simulation, AclPermission::Deny), Vec::<String>::new());

        simulation.put_like("kafkatopics", "payments", "copy-1");
        add(&simulation, "a-newer", "co");
        simulation.work_without_kubernetes(ROUND).await;

        assert_eq!(altered(&simulation, AclPermission::Deny), ["copy-1"]);
        assert_eq!(altered(&simulation, AclPermission::Allow), ["copy"]);
        assert_eq!(
            simulation.condition(MIRRORS, "a-newer", "Ready")["reason"],
            "TopicTaken"
        );
        assert!(simulation.get("statefulsets", "mirror-a-newer").is_none());
    });
}

#[test]
fn the_denies_of_a_new_mirror_are_created_before_its_other_acls() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.put_like("kafkatopics", "payments", "copy-1");
        simulation.settle().await.unwrap();

        add(&simulation, "east", "copy");
        simulation.arm_fault((simulation.writes() + 1, Fault::KillUnanswered));
        simulation.work_without_kubernetes(1).await;

        assert_eq!(altered(&simulation, AclPermission::Deny), ["copy-1"]);
        assert_eq!(altered(&simulation, AclPermission::Allow), Vec::<String>::new());
    });
}

#[test]
fn the_report_of_a_deleted_mirror_is_retired_even_if_no_operator_saw_the_deletion() {
    for is_down in [false, true] {
        on_one_thread(async {
            let mut simulation = with_mirror().await;
            assert_eq!(source_in_report(&simulation, "east"), "east");

            if is_down {
                simulation.kill();
            }
            let before = simulation.writes();
            simulation.delete(MIRRORS, "east");
            simulation.work_without_kubernetes(4 * ROUND).await;

            assert_eq!(source_in_report(&simulation, "east"), "");
            assert_eq!(altered(&simulation, AclPermission::Allow), Vec::<String>::new());
            let mut written = simulation.trace().split_off(before);
            written.retain(|write| write.contains("DeleteAcls") || write.contains("Produce"));
            let produced = written.iter().position(|write| write.contains("Produce"));
            assert_eq!(produced, Some(written.len() - 1), "once, and last: {written:?}");
        });
    }
}

/// The mirror's pod as its StatefulSet creates it.
fn pod(simulation: &Simulation) -> Value {
    let template = simulation.get("statefulsets", "mirror-east").unwrap()["spec"]["template"].take();
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": template["metadata"], "spec": template["spec"]})
}

#[test]
fn a_mirror_that_is_only_missing_from_the_watch_keeps_its_report_and_its_acls() {
    on_one_thread(async {
        let mut simulation = with_mirror().await;
        simulation.put("pods", POD, pod(&simulation));

        simulation.kill();
        simulation.delete(MIRRORS, "east");
        simulation.work_without_kubernetes(2 * ROUND).await;

        assert_eq!(source_in_report(&simulation, "east"), "east");
        assert_eq!(altered(&simulation, AclPermission::Allow), ["copy"]);
    });
}

#[test]
fn a_pod_that_no_kubelet_ends_is_deleted_by_force() {
    on_one_thread(async {
        let mut simulation = with_mirror().await;
        let mut pod = pod(&simulation);
        let ends = clock::now() + jiff::SignedDuration::from_secs(30);
        pod["metadata"]["deletionTimestamp"] = json!(ends.to_string());
        simulation.put("pods", POD, pod);

        simulation.work_without_kubernetes(22).await;
        assert!(simulation.get("pods", POD).is_some(), "14 s after its grace period");

        simulation.work_without_kubernetes(ROUND).await;
        assert!(simulation.get("pods", POD).is_none());
        simulation.assert_no_violations();
    });
}

#[test]
fn the_pod_copies_by_itself_until_its_workers_are_accepted() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        add(&simulation, "east", "pay");

        for (version, has_workers) in [("3.0.0", false), ("4.3.2", true), ("3.0.0", true)] {
            simulation.edit(MIRRORS, "east", |mirror| {
                mirror["spec"]["mirrorMaker"] = json!({"version": version});
            });
            simulation.work_without_kubernetes(ROUND).await;

            let settings = simulation.get("configmaps", "mirror-east").unwrap().to_string();
            assert_eq!(settings.contains(":9443"), has_workers, "{version}");
        }
    });
}

/// The spec that the pod of a mirror gets.
fn spec_of_pod(simulation: &Simulation, name: &str) -> Value {
    let config_map = simulation.get("configmaps", &format!("mirror-{name}")).unwrap();
    let settings = config_map["data"]["settings.json"].as_str().unwrap();
    serde_json::from_str::<Value>(settings).unwrap()["spec"].take()
}

#[test]
fn mirrors_that_an_earlier_release_let_overlap_stop_copying_twice() {
    on_one_thread(async {
        let mut simulation = with_mirror().await;
        add(&simulation, "north", "other");
        simulation.work_without_kubernetes(ROUND).await;

        simulation.kill();
        let topics =
            json!([{"name": "copy-1", "patternType": "Literal"}, {"name": "other", "patternType": "Prefixed"}]);
        simulation.edit(MIRRORS, "north", |mirror| {
            mirror["spec"]["topics"] = topics.clone();
            mirror["status"]["ownedTopics"] = topics.clone();
        });
        simulation.work_without_kubernetes(4 * ROUND).await;

        assert_eq!(
            simulation.condition(MIRRORS, "north", "Stalled")["reason"],
            "TopicTaken"
        );
        assert_eq!(simulation.condition(MIRRORS, "north", "SwitchReady")["status"], "False");
        assert_eq!(spec_of_pod(&simulation, "north")["topics"], json!([topics[1]]));
    });
}

#[test]
fn a_mistake_in_another_field_does_not_hold_back_a_failover() {
    let secret = json!({"source": {"authentication": {"type": "Plain", "secretName": "lost"}}});
    let taken = json!({"topics": [{"name": "copy", "patternType": "Prefixed"}, {"name": "other"}]});
    let star = json!({"groups": [{"name": "shop-*"}]});

    for (mistake, reason) in [
        (secret, "SecretMissing"),
        (taken, "TopicTaken"),
        (star, "MisplacedStar"),
    ] {
        on_one_thread(async {
            let mut simulation = with_mirror().await;
            add(&simulation, "north", "other");
            simulation.work_without_kubernetes(ROUND).await;

            simulation.edit(MIRRORS, "east", |mirror| {
                json_patch::merge(&mut mirror["spec"], &mistake);
                json_patch::merge(
                    &mut mirror["spec"],
                    &json!({"role": "Primary", "promotion": {"loss": "Accept"}}),
                );
            });
            simulation.work_without_kubernetes(ROUND).await;

            assert_eq!(simulation.condition(MIRRORS, "east", "Ready")["reason"], reason);
            let spec = spec_of_pod(&simulation, "east");
            assert_eq!(spec["role"], "Primary", "{reason}");
            assert_eq!(spec["topics"], json!([{"name": "copy", "patternType": "Prefixed"}]));
            assert!(
                !simulation
                    .get("statefulsets", "mirror-east")
                    .unwrap()
                    .to_string()
                    .contains("lost")
            );
        });
    }
}

#[test]
fn an_unreadable_report_is_not_taken_for_a_missing_one() {
    on_one_thread(async {
        let mut simulation = with_mirror().await;
        let topic = own_name("east");
        simulation
            .kafka
            .state()
            .last_values
            .insert(topic, "{\"mark\": 1}".into());
        simulation.work_without_kubernetes(ROUND).await;

        let ready = simulation.condition(MIRRORS, "east", "Ready");
        assert!(ready["message"].as_str().unwrap().contains("isn't a report"), "{ready}");
    });
}
