//! The pods beside Kafka in the simulation: none is stopped for a pod that can't be created, and all hibernate.

use super::backup;
use super::connect::says;
use super::simulation::{CLUSTER, Simulation, on_one_thread};
use serde_json::{Value, json};

const PODS: [&str; 5] = [
    "backup-all-0",
    "restore-all-0",
    "connect-pipes-0",
    "mirror-east-0",
    "mirrormaker-east-0",
];

fn too_much_memory() -> Value {
    json!({"limits": {"memory": "999Gi"}})
}

fn put_mirror(simulation: &Simulation, more: &Value) {
    let source = json!({"bootstrapServers": ["east:9092"], "tls": "Disabled", "authentication": {"type": "None"}});
    let mut spec = json!({"cluster": "orders", "source": source, "topics": [{"name": "copy"}]});
    json_patch::merge(&mut spec, more);
    simulation.put_spec("KafkaMirror", "east", &spec);
}

fn with_all_pods(test: impl AsyncFnOnce(&mut Simulation)) {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        backup::put(&simulation, "KafkaBackup", json!({}));
        backup::put(&simulation, "KafkaRestore", json!({"dryRun": true}));
        simulation.put_spec("KafkaConnect", "pipes", &json!({"cluster": "orders", "replicas": 1}));
        put_mirror(&simulation, &json!({"mirrorMaker": {"replicas": 1}}));

        assert!(
            simulation
                .until(|simulation| uids(simulation).len() == PODS.len())
                .await
        );
        simulation.settle().await.unwrap();
        test(&mut simulation).await;
        simulation.assert_no_violations();
    });
}

/// Of those pods that exist.
fn uids(simulation: &Simulation) -> Vec<Value> {
    let pods = PODS.iter().filter_map(|name| simulation.get("pods", name));
    pods.map(|pod| pod["metadata"]["uid"].clone()).collect()
}

fn pod_spec(simulation: &Simulation, pod: &str) -> Value {
    let set = simulation.get("statefulsets", pod.strip_suffix("-0").unwrap());
    set.unwrap()["spec"]["template"]["spec"].take()
}

fn edit(simulation: &Simulation, plural: &str, name: &str, spec: &Value) {
    simulation.edit(plural, name, |resource| json_patch::merge(&mut resource["spec"], spec));
}

fn set_brokers_template(simulation: &Simulation, template: &Value) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        cluster["spec"]["nodePools"][1]["template"] = template.clone();
    });
}

async fn wait_a_minute(simulation: &mut Simulation) {
    for _ in 0..30 {
        simulation.tick().await;
    }
}

#[test]
fn all_pods_stop_with_their_cluster_and_start_again() {
    with_all_pods(async |simulation| {
        for (hibernated, count) in [(true, 0), (false, PODS.len())] {
            edit(
                simulation,
                CLUSTER.0,
                CLUSTER.1,
                &json!({"maintenance": {"hibernated": hibernated}}),
            );
            assert!(simulation.until(|simulation| uids(simulation).len() == count).await);
            simulation.settle().await.unwrap();
        }
    });
}

#[test]
fn all_pods_stop_with_a_deleted_cluster_and_start_when_it_is_adopted() {
    with_all_pods(async |simulation| {
        let file = simulation.file();
        simulation.delete(CLUSTER.0, CLUSTER.1);
        assert!(simulation.until(|simulation| uids(simulation).is_empty()).await);

        simulation.put(CLUSTER.0, CLUSTER.1, file);
        assert!(
            simulation
                .until(|simulation| uids(simulation).len() == PODS.len())
                .await
        );
        simulation.settle().await.unwrap();
    });
}

#[test]
fn a_missing_pod_is_reported_before_a_rejected_edit() {
    with_all_pods(async |simulation| {
        edit(
            simulation,
            "kafkabackups",
            "all",
            &json!({"resources": too_much_memory()}),
        );
        says(simulation, "kafkabackups", "all", "Rejected").await;

        simulation.api.state().no_more_pods = Some("not today".into());
        simulation.delete("pods", "backup-all-0");
        simulation.work_without_kubernetes(20).await;

        let message = says(simulation, "kafkabackups", "all", "Rejected").await;
        let expected = "Kubernetes doesn't create pod backup-all-0: not today; StatefulSet backup-all keeps";
        assert!(message.starts_with(expected), "{message}");
    });
}

#[test]
fn idle_pods_cause_no_dry_run_also_in_a_new_process() {
    with_all_pods(async |simulation| {
        let before = simulation.writes();
        wait_a_minute(simulation).await;
        simulation.kill();
        wait_a_minute(simulation).await;

        let mut requests = simulation.trace().split_off(before);
        requests.retain(|request| request.contains("dryRun"));
        assert_eq!(requests, [""; 0]);
    });
}

#[test]
fn a_mistake_in_the_template_of_the_brokers_reaches_no_other_pod() {
    with_all_pods(async |simulation| {
        let before = uids(simulation);
        set_brokers_template(simulation, &json!({"priorityClassName": "no-such-class"}));
        wait_a_minute(simulation).await;
        simulation.kill();
        wait_a_minute(simulation).await;

        assert_eq!(uids(simulation), before);
        says(simulation, "kafkaconnects", "pipes", "Ready").await;

        let role = json!({"type": "Producer", "topic": {"name": "invoices"}});
        let user = json!({"cluster": "orders", "authentication": {"type": "ScramSha512"}, "roles": [role]});
        simulation.put_spec("KafkaUser", "newcomer", &user);
        says(simulation, "kafkausers", "newcomer", "Ready").await;

        let jobs = simulation.api.state().list("jobs");
        assert_ne!(jobs, []);
        for (key, job) in jobs {
            assert_eq!(
                job["spec"]["template"]["spec"]["priorityClassName"],
                Value::Null,
                "{key}"
            );
        }
    });
}

#[test]
fn a_template_is_inherited_once_a_broker_runs_with_it_as_the_plan_says() {
    with_all_pods(async |simulation| {
        let before = uids(simulation);
        let selector = json!({"dedicated": "kafka"});
        edit(
            simulation,
            CLUSTER.0,
            CLUSTER.1,
            &json!({"maintenance": {"paused": true}}),
        );
        set_brokers_template(simulation, &json!({"nodeSelector": selector}));
        wait_a_minute(simulation).await;
        assert_eq!(uids(simulation), before);

        let mut file = simulation.file();
        file["spec"]["maintenance"]["paused"] = json!(false);
        let plan = simulation.plan(file.clone()).await;
        let mut planned: Vec<&String> = plan.other_restarts.iter().flat_map(|restart| &restart.pods).collect();
        let mut expected = PODS;
        planned.sort();
        expected.sort_unstable();
        assert_eq!(planned, expected);

        simulation.api.state().forbidden = Some("kafkabackups");
        let notes = simulation.plan(file.clone()).await.notes.concat();
        assert!(notes.contains("you may not list KafkaBackups"), "{notes}");
        simulation.api.state().forbidden = None;

        simulation.apply(&file);
        let is_inherited = |simulation: &Simulation| {
            PODS.iter()
                .all(|pod| pod_spec(simulation, pod)["nodeSelector"] == selector)
        };
        assert!(simulation.until(is_inherited).await);
        simulation.settle().await.unwrap();
        assert_eq!(simulation.plan(simulation.file()).await.other_restarts, []);
    });
}

#[test]
fn a_pod_beyond_the_quota_replaces_none_that_runs() {
    with_all_pods(async |simulation| {
        let before = uids(simulation);
        let resources = [
            ("kafkabackups", "all"),
            ("kafkarestores", "all"),
            ("kafkaconnects", "pipes"),
            ("kafkamirrors", "east"),
        ];

        for (plural, name) in resources {
            edit(simulation, plural, name, &json!({"resources": too_much_memory()}));
            let message = says(simulation, plural, name, "Rejected").await;
            assert!(message.contains("exceeded quota: team"), "{message}");
            assert!(message.contains("; see spec.resources"), "{message}");
        }
        wait_a_minute(simulation).await;
        assert_eq!(uids(simulation), before);

        edit(simulation, "kafkaconnects", "pipes", &json!({"resources": null}));
        says(simulation, "kafkaconnects", "pipes", "Ready").await;
    });
}

#[test]
fn a_rejected_pod_holds_back_everything_but_a_longer_retention() {
    with_all_pods(async |simulation| {
        let backup = json!({"resources": too_much_memory(), "retention": "90d"});
        edit(simulation, "kafkabackups", "all", &backup);
        let connect = json!({"resources": too_much_memory(), "replicas": 2});
        edit(simulation, "kafkaconnects", "pipes", &connect);
        wait_a_minute(simulation).await;

        let settings = simulation.get("configmaps", "backup-all").unwrap();
        let settings = settings["data"]["settings.json"].as_str().unwrap();
        assert!(settings.contains(r#""leastRetention":"PT2160H""#), "{settings}");
        assert_eq!(uids(simulation).len(), PODS.len());
        assert!(simulation.get("pods", "connect-pipes-1").is_none());
    });
}

#[test]
fn the_status_quotes_why_a_first_pod_is_missing_and_an_edit_corrects_it() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        put_mirror(simulation, &json!({"resources": too_much_memory()}));
        let template = json!({"priorityClassName": "no-such-class"});
        simulation.put_spec(
            "KafkaConnect",
            "pipes",
            &json!({"cluster": "orders", "template": template}),
        );
        wait_a_minute(simulation).await;

        let message = says(simulation, "kafkamirrors", "east", "PodNotRunning").await;
        assert!(
            message.contains("doesn't create pod mirror-east-0: exceeded quota"),
            "{message}"
        );
        let message = says(simulation, "kafkaconnects", "pipes", "WorkerFailed").await;
        assert!(message.ends_with("see spec.template.priorityClassName"), "{message}");

        put_mirror(simulation, &json!({}));
        assert!(
            simulation
                .until(|simulation| simulation.get("pods", "mirror-east-0").is_some())
                .await
        );
    });
}

#[test]
fn the_pod_of_a_mirror_that_is_not_ready_is_replaced_after_an_edit() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        put_mirror(simulation, &json!({}));
        assert!(
            simulation
                .until(|simulation| simulation.get("pods", "mirror-east-0").is_some())
                .await
        );
        simulation.edit("pods", "mirror-east-0", |pod| {
            pod["status"] = json!({"phase": "Pending"});
        });

        // Kubernetes would wait for the pod for ever.
        put_mirror(simulation, &json!({"resources": {"limits": {"memory": "128Mi"}}}));
        simulation.work_without_kubernetes(10).await;

        let pod = simulation.get("pods", "mirror-east-0");
        assert!(pod.is_none_or(|pod| pod["metadata"]["deletionTimestamp"].is_string()));
    });
}

#[test]
fn the_status_says_when_nothing_was_created_yet() {
    on_one_thread(async {
        let simulation = &mut Simulation::ready().await;
        let nothing_created = |simulation: &Simulation, plural: &str, name: &str| {
            simulation.get(plural, name).unwrap()["status"]["nothingCreated"] == true
        };

        simulation.put_spec("KafkaConnect", "pipes", &json!({"cluster": "odrers"}));
        backup::put(simulation, "KafkaBackup", json!({"interval": "1s"}));
        says(simulation, "kafkaconnects", "pipes", "ClusterNotReady").await;
        says(simulation, "kafkabackups", "all", "InvalidSpec").await;
        assert!(nothing_created(simulation, "kafkaconnects", "pipes"));
        assert!(nothing_created(simulation, "kafkabackups", "all"));

        simulation.put_spec("KafkaConnect", "pipes", &json!({"cluster": "orders"}));
        backup::put(simulation, "KafkaBackup", json!({}));
        says(simulation, "kafkaconnects", "pipes", "Ready").await;
        says(simulation, "kafkabackups", "all", "Starting").await;
        assert!(!nothing_created(simulation, "kafkaconnects", "pipes"));
        assert!(!nothing_created(simulation, "kafkabackups", "all"));
    });
}
