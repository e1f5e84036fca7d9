//! `KafkaBackup` and `KafkaRestore` in the simulation. The tests write the reports of their pods.

use super::connect::says;
use super::simulation::{CLUSTER, Simulation, clock, on_one_thread};
use productionkafka_decisions::model::principals;
use productionkafka_decisions::planner::users::quotas;
use productionkafka_transfer::backup::settings::UNFINISHED_MARKER;
use serde_json::{Value, json};
use std::collections::BTreeSet;

const BACKUPS: &str = "kafkabackups";
const RESTORES: &str = "kafkarestores";
const URL: &str = "s3://bucket/orders";

/// Applies the resource `all` of this kind, with more fields.
pub fn put(simulation: &Simulation, kind: &str, mut spec: Value) {
    spec["cluster"] = json!("orders");
    spec["storage"] = json!({"url": URL, "serviceAccountName": "cloud"});
    spec["topics"] = json!([{"name": "saved"}]);
    simulation.put_spec(kind, "all", &spec);
}

/// Reports on the current generation, if the resource exists.
pub fn report(simulation: &Simulation, task: &str, pod: i32, mut report: Value) {
    let Some(resource) = simulation.get(&format!("kafka{task}s"), "all") else {
        return;
    };

    report["generation"] = resource["metadata"]["generation"].clone();
    report["url"] = json!(URL);

    let topic = format!(
        "__productionkafka-{task}-{}_{pod}",
        resource["metadata"]["uid"].as_str().unwrap()
    );
    simulation
        .kafka
        .state()
        .last_values
        .insert(topic, report.to_string().into());
}

/// Gives the restore the label of Flux.
pub fn from_git(simulation: &Simulation) {
    simulation.edit(RESTORES, "all", |restore| {
        restore["metadata"]["labels"]["kustomize.toolkit.fluxcd.io/name"] = json!("kafka");
    });
}

/// Reports that the topic `payments` is restored.
pub fn succeed(simulation: &Simulation) {
    let topic = productionkafka_api::RestoredTopic {
        name: "payments".into(),
        ..Default::default()
    };
    report(
        simulation,
        "restore",
        0,
        json!({"phase": "Succeeded", "topics": [topic]}),
    );
}

/// What the pods may do with the topic.
pub fn operations(simulation: &Simulation, task: &str) -> String {
    let acls = simulation.kafka.state().acls.clone().into_iter();
    let own = acls.filter(|acl| acl.principal.contains(&format!("kafka-{task}")) && acl.resource_name == "saved");
    Vec::from_iter(own.map(|acl| format!("{:?}", acl.operation)).collect::<BTreeSet<_>>()).join(" ")
}

#[test]
fn a_backup_is_complete_only_while_all_pods_have_proven_it() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        put(simulation, "KafkaBackup", json!({"replicas": 2, "interval": "1h"}));
        let now = clock::now();

        for (pod, content, reason, complete) in [
            (0, json!({"completeUntil": now}), "Starting", "Unknown"),
            (1, json!({"problems": ["the bucket is full"]}), "BackupFailed", "False"),
            (1, json!({"losses": [{"at": now, "text": "expired"}]}), "Ready", "False"),
            (
                1,
                json!({"problems": ["not ours"], "isStalled": true}),
                "InvalidStorage",
                "Unknown",
            ),
            (1, json!({}), "Ready", "True"),
        ] {
            report(simulation, "backup", pod, content);
            says(simulation, BACKUPS, "all", reason).await;
            assert_eq!(
                simulation.condition(BACKUPS, "all", "Complete")["status"],
                complete,
                "{reason}"
            );
        }
        assert_eq!(operations(simulation, "backup"), "DescribeConfigs Read");
        simulation.stay_quiet().await.unwrap();

        Simulation::pass_time(3 * 3_600);
        says(simulation, BACKUPS, "all", "Behind").await;

        for is_hibernated in [true, false] {
            simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
                cluster["spec"]["maintenance"]["hibernated"] = json!(is_hibernated);
            });
            assert!(
                simulation
                    .until(|simulation| simulation.get("pods", "backup-all-0").is_none() == is_hibernated)
                    .await
            );
        }

        simulation.delete(BACKUPS, "all");
        assert!(
            simulation
                .until(|simulation| operations(simulation, "backup").is_empty())
                .await
        );
        simulation.assert_no_violations();
    });
}

#[test]
fn a_restore_may_write_only_between_its_dry_run_and_its_end() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;

        put(simulation, "KafkaRestore", json!({"dryRun": true}));
        report(simulation, "restore", 0, json!({"phase": "Planned"}));
        says(simulation, RESTORES, "all", "Ready").await;
        assert_eq!(operations(simulation, "restore"), "Create Describe DescribeConfigs");

        put(simulation, "KafkaRestore", json!({}));
        says(simulation, RESTORES, "all", "Starting").await;
        assert_eq!(operations(simulation, "restore"), "AlterConfigs Create Read Write");

        report(
            simulation,
            "restore",
            0,
            json!({"phase": "Succeeded", "gaps": ["expired"]}),
        );
        assert!(
            simulation
                .until(|simulation| simulation.get("configmaps", "restore-all").is_none()
                    && operations(simulation, "restore").is_empty())
                .await
        );

        simulation.kafka.state().last_values.clear();
        simulation.stay_quiet().await.unwrap();
        assert_eq!(
            simulation.condition(RESTORES, "all", "Complete")["reason"],
            "RecordsMissing"
        );
        simulation.assert_no_violations();
    });
}

#[test]
fn all_principals_of_the_operator_are_exempt_from_the_default_quotas_unless_they_have_their_own() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        let backup = quotas::entity(principals::BACKUP.reserved);
        let restore = quotas::entity(principals::RESTORE.reserved);
        let by_hand = [("producer_byte_rate".to_owned(), 5e6)];
        simulation.kafka.state().quotas.insert(restore.clone(), by_hand.into());
        simulation.kill();

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["defaultUserQuotas"] = json!({"producerByteRate": 1000, "consumerByteRate": 1000});
        });
        let is_exempt = |simulation: &Simulation| simulation.kafka.state().quotas.contains_key(&backup);
        assert!(simulation.until(is_exempt).await);
        simulation.settle().await.unwrap();

        let quotas = simulation.kafka.state().quotas.clone();
        for names in principals::ALL {
            let rate = quotas[&quotas::entity(names.reserved)]["consumer_byte_rate"];
            assert!(rate > 1e12, "{names:?}");
        }
        assert!(quotas[&restore]["producer_byte_rate"] < 1e7);
        simulation.stay_quiet().await.unwrap();
    });
}

#[test]
fn a_restore_that_waits_for_room_says_so() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        put(simulation, "KafkaRestore", json!({}));
        report(
            simulation,
            "restore",
            0,
            json!({"phase": "Restoring", "waitsFor": "a volume is full"}),
        );

        let message = says(simulation, RESTORES, "all", "Restoring").await;
        assert_eq!(message, "wait: the restore pauses, because a volume is full");
    });
}

#[test]
fn a_topic_gets_its_settings_only_after_its_restore() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        let apply = |simulation: &Simulation, config: Value| {
            simulation.put_spec("KafkaTopic", "saved", &json!({"cluster": "orders", "config": config}));
        };

        // The restore would set this.
        apply(simulation, json!({"max.message.bytes": UNFINISHED_MARKER}));
        says(simulation, "kafkatopics", "saved", "Ready").await;
        put(simulation, "KafkaRestore", json!({}));
        says(simulation, RESTORES, "all", "Starting").await;

        apply(simulation, json!({"message.timestamp.type": "LogAppendTime"}));
        says(simulation, "kafkatopics", "saved", "Restoring").await;

        report(simulation, "restore", 0, json!({"phase": "Succeeded"}));
        says(simulation, "kafkatopics", "saved", "Ready").await;
        simulation.assert_no_violations();
    });
}

#[test]
fn the_values_of_alerts_stay_while_a_report_has_less_or_cannot_be_read() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        put(simulation, "KafkaBackup", json!({"interval": "1h"}));
        let now = clock::now();
        let has_gauge = |simulation: &Simulation, name: &str| {
            let series = format!("\nproductionkafka_backup_{name}_timestamp_seconds{{");
            simulation.metrics().contains(&series)
        };

        // A new partition isn't saved yet.
        let losses = json!([{"at": now, "text": "expired"}]);
        report(
            simulation,
            "backup",
            0,
            json!({"lastCompleteUntil": now, "losses": losses}),
        );
        says(simulation, BACKUPS, "all", "Behind").await;
        assert!(has_gauge(simulation, "complete_until"));

        simulation.kafka.state().cut_off = true;
        let is_unread = |simulation: &Simulation| simulation.condition(BACKUPS, "all", "Ready")["reason"] != "Behind";
        assert!(simulation.until(is_unread).await);
        assert!(has_gauge(simulation, "last_loss"));
        assert_eq!(
            simulation.condition(BACKUPS, "all", "Complete")["reason"],
            "RecordsLost"
        );
    });
}

#[test]
fn a_backup_without_its_pod_is_not_ready_although_its_last_report_is_recent() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        put(simulation, "KafkaBackup", json!({"interval": "1h"}));
        report(simulation, "backup", 0, json!({"completeUntil": clock::now()}));
        says(simulation, BACKUPS, "all", "Ready").await;

        simulation.delete("pods", "backup-all-0");
        for (rejection, reason) in [(None, "Starting"), (Some("exceeded quota: pods"), "PodFailed")] {
            simulation.api.state().no_more_pods = rejection.map(str::to_owned);
            simulation.work_without_kubernetes(20).await;

            let ready = simulation.condition(BACKUPS, "all", "Ready");
            assert_eq!(ready["reason"], reason, "{ready}");
        }
        says(simulation, BACKUPS, "all", "Ready").await;
    });
}

/// The schedule that the backup's pods read.
fn schedule(simulation: &Simulation) -> Value {
    let map = simulation.get("configmaps", "backup-all").unwrap();
    let settings: Value = map["data"]["settings.json"].as_str().unwrap().parse().unwrap();
    settings["task"]["backup"].clone()
}

#[test]
fn a_removed_retention_leaves_it_to_the_bucket_and_the_status_shows_it() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        put(simulation, "KafkaBackup", json!({"retention": "90d"}));
        says(simulation, BACKUPS, "all", "Starting").await;
        assert_eq!(schedule(simulation)["retention"], "PT2160H");

        put(simulation, "KafkaBackup", json!({}));
        let content = json!({"completeUntil": clock::now(), "retention": "PT2160H"});
        report(simulation, "backup", 0, content);
        says(simulation, BACKUPS, "all", "Ready").await;

        assert_eq!(schedule(simulation)["retention"], Value::Null);
        assert_eq!(simulation.get(BACKUPS, "all").unwrap()["status"]["retention"], "90d");
    });
}

#[test]
fn a_longer_retention_reaches_the_pods_although_another_field_is_rejected() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        put(simulation, "KafkaBackup", json!({"retention": "1d"}));
        says(simulation, BACKUPS, "all", "Starting").await;

        let template = json!({"env": [{"name": "PK_LOCAL_STORAGE_BYTES", "value": "1"}]});
        for (spec, retention, field) in [
            (json!({"retention": "2d", "interval": "1s"}), "PT48H", "spec.interval"),
            (
                json!({"retention": "3d", "template": template}),
                "PT72H",
                "spec.template",
            ),
        ] {
            put(simulation, "KafkaBackup", spec);
            assert!(
                simulation
                    .until(|simulation| schedule(simulation)["leastRetention"] == retention)
                    .await
            );
            assert_eq!(schedule(simulation)["interval"], "PT5M");

            let message = says(simulation, BACKUPS, "all", "InvalidSpec").await;
            assert!(message.contains(&format!("these changes wait: {field}")), "{message}");
        }
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
    });
}

#[test]
fn a_restore_whose_record_or_report_cannot_be_read_says_so_and_does_not_run_again() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        let has_message = |simulation: &Simulation, text: &str| {
            let message = simulation.condition(RESTORES, "all", "Ready")["message"].to_string();
            message.contains(text)
        };

        put(simulation, "KafkaRestore", json!({}));
        from_git(simulation);
        report(simulation, "restore", 0, json!({"phase": "OfALaterVersion"}));
        assert!(
            simulation
                .until(|simulation| has_message(simulation, "can't read the report"))
                .await
        );

        succeed(simulation);
        says(simulation, RESTORES, "all", "Ready").await;
        simulation.delete(RESTORES, "all");
        simulation.settle().await.unwrap();

        simulation.edit("configmaps", "orders-finished-restores", |map| {
            map["data"]["all"] = json!("{}");
        });
        put(simulation, "KafkaRestore", json!({}));
        from_git(simulation);

        assert!(
            simulation
                .until(|simulation| has_message(simulation, "has run before"))
                .await
        );
        assert!(simulation.get("statefulsets", "restore-all").is_none());
    });
}

#[test]
fn a_restore_from_git_runs_once_while_its_topics_exist() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        put(simulation, "KafkaRestore", json!({}));
        from_git(simulation);
        succeed(simulation);
        says(simulation, RESTORES, "all", "Ready").await;

        for (case, spec, reason) in [
            ("the same", json!({}), "Ready"),
            ("another request", json!({"prefix": "again."}), "Starting"),
            ("by hand", json!({}), "Starting"),
            ("another topic", json!({}), "Starting"),
        ] {
            simulation.delete(RESTORES, "all");
            simulation.settle().await.unwrap();
            simulation.kill();
            if case == "another topic" {
                simulation.edit("configmaps", "orders-finished-restores", |map| {
                    let mut entry: Value = map["data"]["all"].as_str().unwrap().parse().unwrap();
                    entry["topicIds"] = json!(["deleted"]);
                    map["data"]["all"] = json!(entry.to_string());
                });
            }

            put(simulation, "KafkaRestore", spec);
            if case != "by hand" {
                from_git(simulation);
            }

            says(simulation, RESTORES, "all", reason).await;
            assert_eq!(
                simulation.get("statefulsets", "restore-all").is_none(),
                reason == "Ready",
                "{case}"
            );
        }
        simulation.assert_no_violations();
    });
}
