//! Names with a star that is no wildcard, in the simulation.

use crate::cli::manifests::yaml;
use crate::tests::backup;
use crate::tests::connect::says;
use crate::tests::simulation::{Simulation, on_one_thread};
use productionkafka_kafka_client::{AclPatternType, AclPermission};
use serde_json::{Value, json};

const INPUT: &str = include_str!("inputs/star-matches-nothing.yaml");

/// The specs of the backup and of the user.
fn specs() -> [Value; 2] {
    let documents: [&str; 2] = INPUT.split_once("---\n").unwrap().into();
    documents.map(|text| yaml::from_str::<Value>(text).unwrap()["spec"].take())
}

#[test]
fn a_user_that_adds_a_deny_with_a_misplaced_star_is_denied_and_told() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        let [_, spec] = specs();
        let mut before = spec.clone();
        before["acls"] = json!([]);
        simulation.put_spec("KafkaUser", "shop", &before);
        says(simulation, "kafkausers", "shop", "Ready").await;

        simulation.edit("kafkausers", "shop", |user| user["spec"]["acls"] = spec["acls"].clone());
        let message = says(simulation, "kafkausers", "shop", "MisplacedStar").await;
        assert!(message.starts_with("spec.acls[0].resource: the * in"), "{message}");

        for _ in 0..20 {
            simulation.tick().await;
        }
        let acls = simulation.kafka.state().acls.clone().into_iter();
        let denials = acls.filter(|acl| acl.principal == "User:shop" && acl.permission == AclPermission::Deny);
        let denied: Vec<_> = denials.map(|acl| (acl.pattern_type, acl.resource_name)).collect();
        assert_eq!(denied, [(AclPatternType::Literal, "*".to_owned())]);

        let status = simulation.get("kafkausers", "shop").unwrap()["status"].take();
        assert!(status["acls"].to_string().contains("Deny All Topic *"), "{status}");

        simulation.work_without_kubernetes(10).await;
        let before = simulation.writes();
        simulation.work_without_kubernetes(20).await;
        let mut written = simulation.trace().split_off(before);
        written.retain(|write| ["kafkausers", "jobs", "Acls"].iter().any(|word| write.contains(word)));
        assert_eq!(written, [""; 0]);
    });
}

#[test]
fn a_backup_with_a_misplaced_star_keeps_its_last_spec_and_a_restore_does_not_begin() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        let [spec, _] = specs();
        backup::put(simulation, "KafkaBackup", json!({}));
        says(simulation, "kafkabackups", "all", "Starting").await;
        backup::put(simulation, "KafkaBackup", json!({"groups": spec["groups"]}));
        backup::put(simulation, "KafkaRestore", json!({"groups": spec["groups"]}));

        says(simulation, "kafkabackups", "all", "MisplacedStar").await;
        assert_ne!(
            simulation.condition("kafkabackups", "all", "Complete")["status"],
            "True"
        );
        assert!(simulation.get("pods", "backup-all-0").is_some());

        let message = says(simulation, "kafkarestores", "all", "InvalidSpec").await;
        assert!(message.starts_with("spec.groups[0]: the * in"), "{message}");
        assert!(simulation.get("statefulsets", "restore-all").is_none());
    });
}
