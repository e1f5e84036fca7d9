//! `KafkaConnect` and `KafkaConnector` in the simulation.

use super::simulation::{CLUSTER, Simulation, clock, on_one_thread};
use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

const CONNECTORS: &str = "kafkaconnectors";

fn password(simulation: &Simulation, text: &str) {
    simulation.put(
        "secrets",
        "db",
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": {}, "data": {"password": STANDARD.encode(text)}}),
    );
}

fn put(simulation: &Simulation, name: &str, state: &str, config: &Value) {
    simulation.put_spec(
        "KafkaConnector",
        name,
        &json!({"connect": "pipes", "class": "Sink", "state": state, "config": config}),
    );
}

/// Waits for this reason of the current generation, and returns its message.
pub async fn says(simulation: &mut Simulation, plural: &str, name: &str, reason: &str) -> String {
    let ready = |simulation: &Simulation| simulation.condition(plural, name, "Ready");
    let generation = simulation.get(plural, name).unwrap()["metadata"]["generation"].take();

    let is_reported = simulation
        .until(|simulation| {
            ready(simulation)["reason"] == reason && ready(simulation)["observedGeneration"] == generation
        })
        .await;
    assert!(is_reported, "{}", ready(simulation));

    ready(simulation)["message"].as_str().unwrap().to_owned()
}

fn changes(simulation: &Simulation) -> Vec<String> {
    std::mem::take(&mut simulation.kafka.state().connect.changes)
}

fn with_connector(test: impl AsyncFnOnce(&mut Simulation)) {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        password(&simulation, "hunter2");
        simulation.put_spec(
            "KafkaConnect",
            "pipes",
            &json!({"cluster": "orders", "secrets": ["db"]}),
        );
        put(&simulation, "one", "Running", &json!({}));
        says(&mut simulation, CONNECTORS, "one", "Ready").await;
        assert_eq!(changes(&simulation), ["POST /connectors"]);

        test(&mut simulation).await;
        simulation.assert_no_violations();
    });
}

#[test]
fn two_hundred_connectors_start_beside_hanging_validations_and_then_cause_no_writes() {
    with_connector(async |simulation| {
        for number in 0..10 {
            put(simulation, &format!("a-{number}"), "Running", &json!({"hangs": true}));
        }
        for number in 100..300 {
            put(simulation, &format!("b-{number}"), "Running", &json!({}));
        }

        says(simulation, CONNECTORS, "b-299", "Ready").await;
        simulation.stay_quiet().await.unwrap();
        assert_eq!(changes(simulation).len(), 200);
    });
}

#[test]
fn the_config_of_workers_is_only_in_a_secret_which_comes_back() {
    with_connector(async |simulation| {
        const SECRET: &str = "connect-pipes-worker-config";
        let has_config = |simulation: &Simulation| {
            let expected = STANDARD.encode("catalog.id=hunter2\n");
            let secret = simulation.get("secrets", SECRET);
            secret.is_some_and(|secret| secret["data"]["config.properties"] == expected)
        };

        simulation.edit("kafkaconnects", "pipes", |connect| {
            connect["spec"]["config"] = json!({"catalog.id": "hunter2"});
        });
        says(simulation, "kafkaconnects", "pipes", "Ready").await;
        assert!(has_config(simulation));
        let config_map = simulation.get("configmaps", "connect-pipes").unwrap();
        assert!(!config_map.to_string().contains("hunter2"));

        simulation.delete("secrets", SECRET);
        assert!(simulation.until(has_config).await);
    });
}

#[test]
fn a_connector_with_rejected_settings_stops_but_does_not_resume() {
    with_connector(async |simulation| {
        let by_plugin = json!({"invalid": "hunter2 is wrong", "password": "${secret:db:password}"});
        let by_operator = json!({"name": "another"});

        for (config, tasks, reason, words) in [
            (
                by_plugin,
                2,
                "InvalidConfig",
                "spec.config[invalid]: ${secret:db:password} is wrong",
            ),
            (by_operator, 3, "InvalidSpec", "comes from metadata.name"),
        ] {
            for state in ["Stopped", "Running"] {
                let spec =
                    json!({"connect": "pipes", "class": "Sink", "state": state, "tasks": tasks, "config": config});
                simulation.put_spec("KafkaConnector", "one", &spec);
                let message = says(simulation, CONNECTORS, "one", reason).await;
                assert!(message.contains(words), "{message}");

                for _ in 0..20 {
                    simulation.tick().await;
                }
                let live = simulation.kafka.state().connect.all["pipes.one"].clone();
                let kept = json!({"name": "pipes.one", "connector.class": "Sink", "tasks.max": "1"});
                assert_eq!(
                    (live.state.as_str(), live.config),
                    ("STOPPED", kept),
                    "{reason} {state}"
                );

                let message = says(simulation, CONNECTORS, "one", reason).await;
                assert!(message.contains("spec.tasks"), "{message}");
                assert_eq!(message.ends_with("spec.state"), state == "Running", "{message}");
            }
        }
    });
}

#[test]
fn restarts_of_a_failing_task_are_further_and_further_apart() {
    with_connector(async |simulation| {
        let trace = "Outer\n\tat x\nCaused by: no login with hunter2";
        put(
            simulation,
            "one",
            "Running",
            &json!({"fails": trace, "password": "${secret:db:password}"}),
        );

        let message = says(simulation, CONNECTORS, "one", "TaskFailed").await;
        assert!(
            message.contains("Outer; caused by no login with ${secret:db:password}; next restart at"),
            "{message}"
        );

        changes(simulation);
        for expected in [10, 20, 40, 80] {
            let begun = clock::seconds();
            while changes(simulation).is_empty() && clock::seconds() < begun + 100 {
                simulation.tick().await;
                assert_eq!(simulation.condition(CONNECTORS, "one", "Ready")["status"], "False");
            }

            let waited = clock::seconds() - begun;
            assert!(
                (expected - 4..expected + 10).contains(&waited),
                "{waited} s instead of {expected}"
            );
        }
    });
}

#[test]
fn only_connectors_whose_resource_is_gone_are_deleted() {
    with_connector(async |simulation| {
        // The watch doesn't deliver this resource.
        simulation.is_deaf = true;
        put(simulation, "unseen", "Running", &json!({}));
        for name in ["by-hand", "pipes.unseen", "pipes.gone"] {
            let all = &mut simulation.kafka.state().connect.all;
            all.insert(name.into(), all["pipes.one"].clone());
        }

        for _ in 0..10 {
            simulation.tick().await;
        }

        assert_eq!(changes(simulation), ["DELETE /connectors/pipes.gone"]);
        assert_eq!(
            simulation.get("kafkaconnects", "pipes").unwrap()["status"]["otherConnectors"],
            json!(["by-hand"])
        );
    });
}

#[test]
fn workers_restart_for_a_secret_and_stop_with_their_cluster() {
    with_connector(async |simulation| {
        let uid = |simulation: &Simulation| {
            simulation
                .get("pods", "connect-pipes-0")
                .map(|pod| pod["metadata"]["uid"].clone())
        };
        let before = uid(simulation);

        password(simulation, "another");
        assert!(
            simulation
                .until(|simulation| uid(simulation).is_some() && uid(simulation) != before)
                .await
        );

        simulation.settle().await.unwrap();
        says(simulation, CONNECTORS, "one", "Ready").await;

        for (hibernated, reason) in [(true, "ClusterHibernated"), (false, "Ready")] {
            simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
                cluster["spec"]["maintenance"]["hibernated"] = json!(hibernated);
            });
            says(simulation, CONNECTORS, "one", reason).await;
            assert_eq!(simulation.condition(CONNECTORS, "one", "Ready")["status"], "True");
            assert!(
                simulation
                    .until(|simulation| uid(simulation).is_none() == hibernated)
                    .await
            );
        }
    });
}

#[test]
fn a_rejected_spec_leaves_the_workers_and_their_connectors_alone() {
    with_connector(async |simulation| {
        let before = simulation.get("statefulsets", "connect-pipes");

        for (field, value, words) in [
            ("secrets", json!(["orders-cluster-ca"]), "has keys of the operator"),
            ("secrets", json!(["connect-pipes-rest-tls"]), "has keys of the operator"),
            (
                "config",
                json!({"admin.listeners": "http://:80"}),
                "is set by the operator",
            ),
            (
                "config",
                json!({"consumer.sasl.mechanism": "PLAIN"}),
                "is set by the operator",
            ),
            (
                "config",
                json!({"key": "${secret:db:password}"}),
                "isn't in spec.secrets",
            ),
            (
                "template",
                json!({"env": [{"name": "A", "valueFrom": {"secretKeyRef": {"name": "orders-cluster-ca", "key": "tls.key"}}}]}),
                "isn't in spec.secrets",
            ),
            ("loggers", json!({"a\"b": "INFO"}), "isn't the name of a logger"),
            ("version", json!("4.0.0"), "doesn't know Kafka 4.0.0"),
            ("resources", json!({"limits": {"memory": "100Mi"}}), "at least 512Mi"),
            ("jvm", json!({"options": ["-javaagent:x"]}), "spec.jvm.options"),
        ] {
            simulation.put_spec("KafkaConnect", "pipes", &json!({"cluster": "orders", field: value}));
            let message = says(simulation, "kafkaconnects", "pipes", "InvalidSpec").await;
            assert!(message.contains(words), "{message}");
        }

        put(simulation, "one", "Paused", &json!({}));
        says(simulation, CONNECTORS, "one", "Ready").await;
        assert_eq!(simulation.get("statefulsets", "connect-pipes"), before);
    });
}

#[test]
fn workers_with_a_mistake_get_no_further_access_but_can_be_stopped() {
    with_connector(async |simulation| {
        let pods = |simulation: &Simulation| simulation.get("statefulsets", "connect-pipes").unwrap()["spec"].take();
        let roles =
            |simulation: &Simulation| simulation.get("kafkausers", "connect-pipes").unwrap()["spec"]["roles"].take();
        let valid = simulation.get("kafkaconnects", "pipes").unwrap()["spec"].take();
        let before = pods(simulation);

        let mut spec = valid.clone();
        let role = json!({"type": "Producer", "topic": {"name": "invoices"}});
        let kept = json!({"type": "Producer", "topic": {"name": "carts"}});
        let changes = json!({"version": "4.0.0", "replicas": 3, "egress": [{"ports": [5432]}], "roles": [role, kept]});
        json_patch::merge(&mut spec, &changes);
        simulation.put_spec("KafkaConnect", "pipes", &spec);
        says(simulation, "kafkaconnects", "pipes", "InvalidSpec").await;

        assert_eq!(pods(simulation), before);
        let policy = simulation.get("networkpolicies", "connect-pipes").unwrap();
        assert!(!policy["spec"]["egress"].to_string().contains("5432"));
        assert!(!roles(simulation).to_string().contains("invoices"));

        spec["version"] = valid["version"].clone();
        spec.as_object_mut().unwrap().retain(|_, value| !value.is_null());
        simulation.put_spec("KafkaConnect", "pipes", &spec);
        assert!(
            simulation
                .until(|simulation| roles(simulation).to_string().contains("invoices"))
                .await
        );

        json_patch::merge(&mut spec, &json!({"version": "4.0.0", "replicas": 0, "roles": [kept]}));
        simulation.put_spec("KafkaConnect", "pipes", &spec);
        says(simulation, "kafkaconnects", "pipes", "InvalidSpec").await;
        assert_eq!(pods(simulation)["replicas"], 0);
        assert!(!roles(simulation).to_string().contains("invoices"));
    });
}

#[test]
fn the_key_of_a_ca_leaves_the_workers_that_mount_it_already() {
    with_connector(async |simulation| {
        let mounts_it = |simulation: &Simulation| {
            let set = simulation.get("statefulsets", "connect-pipes").unwrap();
            let volumes = set["spec"]["template"]["spec"]["volumes"].as_array().unwrap();
            volumes.iter().any(|volume| volume["secret"]["secretName"] == "db")
        };
        assert!(mounts_it(simulation));

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["security"]["tls"]["clientsAuthority"] = json!({"secretName": "db"});
        });
        let message = says(simulation, "kafkaconnects", "pipes", "InvalidSpec").await;
        assert!(message.contains("Secret db has keys of the operator"), "{message}");
        assert!(!mounts_it(simulation));
    });
}

#[test]
fn trusted_certificates_that_are_no_pem_restart_no_worker() {
    with_connector(async |simulation| {
        let before = simulation.get("statefulsets", "connect-pipes");

        for (key, words) in [("ca.crt", "has no key ca.crt"), ("password", "no intact certificates")] {
            let trusted = json!([{"secretName": "db", "key": key}]);
            let spec = json!({"cluster": "orders", "secrets": ["db"], "trustedCertificates": trusted});
            simulation.put_spec("KafkaConnect", "pipes", &spec);
            let message = says(simulation, "kafkaconnects", "pipes", "InvalidSpec").await;
            assert!(message.contains(words), "{message}");
        }
        assert_eq!(simulation.get("statefulsets", "connect-pipes"), before);
    });
}

#[test]
fn a_connector_that_was_never_created_has_no_restarts() {
    with_connector(async |simulation| {
        simulation.put_spec(
            "KafkaConnector",
            "typo",
            &json!({"connect": "pipes", "class": "Missing"}),
        );
        says(simulation, CONNECTORS, "typo", "UnknownClass").await;

        let restarts = |name| simulation.get(CONNECTORS, name).unwrap()["status"]["restarts"].take();
        assert_eq!((restarts("typo"), restarts("one")), (Value::Null, json!(0)));
    });
}

#[test]
fn a_stored_password_does_not_stop_the_management_of_its_connector() {
    with_connector(async |simulation| {
        for state in ["Running", "Paused", "Running"] {
            put(simulation, "one", state, &json!({"database.password": "made-up"}));
            says(simulation, CONNECTORS, "one", "Ready").await;
        }
    });
}

#[test]
fn somebody_elses_user_is_not_taken_over() {
    with_connector(async |simulation| {
        let spec = json!({"cluster": "orders", "authentication": {"type": "Mtls"}});
        simulation.put_spec("KafkaUser", "connect-other", &spec);
        simulation.put_spec("KafkaConnect", "other", &json!({"cluster": "orders"}));

        says(simulation, "kafkaconnects", "other", "UserTaken").await;
        assert_eq!(simulation.get("kafkausers", "connect-other").unwrap()["spec"], spec);
    });
}

fn grant(simulation: &Simulation, role: &str) {
    let group = (role == "Consumer").then(|| json!({"name": "events"}));
    let mut role = json!({"type": role, "topic": {"name": "events.", "patternType": "Prefixed"}});
    json_patch::merge(&mut role, &json!({"group": group}));
    simulation.put_spec(
        "KafkaConnect",
        "pipes",
        &json!({"cluster": "orders", "secrets": ["db"], "roles": [role]}),
    );
}

#[test]
fn a_sink_that_can_read_nothing_names_the_topic_or_the_acl() {
    with_connector(async |simulation| {
        grant(simulation, "Consumer");
        for topic in ["events.a", "hidden.a"] {
            simulation.put_spec("KafkaTopic", topic, &json!({"cluster": "orders", "partitions": 1}));
        }

        for (config, reason, words) in [
            (json!({"topics": "events.a"}), "Ready", "nothing to do"),
            (
                json!({"topics": "events.a, events.b"}),
                "TopicMissing",
                "topic events.b doesn't exist",
            ),
            (json!({"topics": "hidden.a"}), "AclMissing", "Read on Topic hidden.a"),
            (
                json!({"topics.regex": "hidden[.].*"}),
                "AclMissing",
                "Read on Topic hidden.a",
            ),
            (json!({"topics.regex": "vents.*"}), "TopicMissing", "no topic matches"),
            (json!({"topics.regex": ".*[.]a"}), "Ready", "nothing to do"),
            (
                json!({"consumer.override.group.id": "old"}),
                "AclMissing",
                "Read on Group old",
            ),
            (
                json!({"file": "${configmaps:settings:file}"}),
                "InvalidConfig",
                "no config provider configmaps",
            ),
            (
                json!({"file": "${date:now:yyyyMMdd}"}),
                "Ready",
                "gets that reference as text",
            ),
            (
                json!({"fails": "GroupAuthorizationException: Not authorized to access group: g"}),
                "TaskFailed",
                "Read on Group g",
            ),
        ] {
            put(simulation, "one", "Running", &config);
            let message = says(simulation, CONNECTORS, "one", reason).await;
            assert!(message.contains(words), "{config}: {message}");
        }
    });
}

#[test]
fn dead_letters_that_would_be_lost_reject_a_change_and_are_reported_for_a_running_connector() {
    with_connector(async |simulation| {
        // The workers replace a reference, so the operator doesn't look for this topic.
        let config = json!({"topics": "${topic}", "errors.deadletterqueue.topic.name": "events.dead"});
        put(simulation, "one", "Running", &config);
        let message = says(simulation, CONNECTORS, "one", "AclMissing").await;
        assert!(message.contains("Write on Topic events.dead"), "{message}");
        assert_eq!(changes(simulation), [""; 0]);

        grant(simulation, "Producer");
        says(simulation, CONNECTORS, "one", "Ready").await;
        grant(simulation, "Consumer");
        says(simulation, CONNECTORS, "one", "AclMissing").await;

        put(simulation, "one", "Paused", &config);
        says(simulation, CONNECTORS, "one", "Ready").await;
        put(simulation, "one", "Running", &config);
        says(simulation, CONNECTORS, "one", "AclMissing").await;
        assert_eq!(changes(simulation).last().unwrap(), "PUT /connectors/pipes.one/resume");
    });
}

#[test]
fn the_error_of_a_task_shows_no_variable_from_a_secret() {
    with_connector(async |simulation| {
        let variable = json!({"name": "KEY", "valueFrom": {"secretKeyRef": {"name": "db", "key": "password"}}});
        simulation.put_spec(
            "KafkaConnect",
            "pipes",
            &json!({"cluster": "orders", "secrets": ["db"], "template": {"env": [variable]}}),
        );
        says(simulation, "kafkaconnects", "pipes", "Ready").await;

        put(
            simulation,
            "one",
            "Running",
            &json!({"fails": "the key hunter2 is unknown"}),
        );
        let message = says(simulation, CONNECTORS, "one", "TaskFailed").await;
        assert!(
            message.contains("the key ${secret:db:password} is unknown"),
            "{message}"
        );
    });
}

#[test]
fn a_task_that_keeps_retrying_is_reported_without_secrets_until_it_is_quiet() {
    with_connector(async |simulation| {
        put(
            simulation,
            "one",
            "Running",
            &json!({"password": "${secret:db:password}"}),
        );
        simulation.api.state().pod_log = "2026-12-01T09:00:00.000Z ERROR [pipes.one|task-0] RetriableException from \
                                          SinkTask:\nConnection refused for hunter2"
            .into();
        let message = says(simulation, CONNECTORS, "one", "Retrying").await;
        assert!(
            message.contains("refused for ${secret:db:password}; check that the server runs"),
            "{message}"
        );
        simulation.stay_quiet().await.unwrap();

        simulation.api.state().pod_log.clear();
        says(simulation, CONNECTORS, "one", "Ready").await;
    });
}

#[test]
fn a_retrying_task_is_found_in_a_log_of_json_too() {
    with_connector(async |simulation| {
        let event = json!({
            "timestamp": "2026-12-01T09:00:00.000Z",
            "level": "ERROR",
            "message": "[pipes.one|task-0] RetriableException from SinkTask:",
            "logger": "WorkerSinkTask",
            "exception": "RetriableException\n\tat x\nCaused by: Connection refused",
        });
        simulation.api.state().pod_log = event.to_string();

        let message = says(simulation, CONNECTORS, "one", "Retrying").await;
        assert!(message.contains("caused by Connection refused"), "{message}");
    });
}

#[test]
fn debezium_is_not_ready_without_its_database() {
    with_connector(async |simulation| {
        let connected = |value: u8| {
            Some(format!(
                "debezium_streaming_connected{{topic_prefix=\"shop\"}} {value}\n"
            ))
        };
        let spec = json!({"connect": "pipes", "class": "io.debezium.Source", "config": {"topic.prefix": "shop"}});
        simulation.put_spec("KafkaConnector", "cdc", &spec);
        let message = says(simulation, CONNECTORS, "cdc", "Ready").await;
        assert!(message.contains("unknown whether they are connected"), "{message}");

        simulation.kafka.state().connect.metrics = connected(0);
        let message = says(simulation, CONNECTORS, "cdc", "Retrying").await;
        assert!(message.contains("no connection to its database"), "{message}");
        simulation.stay_quiet().await.unwrap();

        simulation.kafka.state().connect.metrics = connected(1);
        assert_eq!(says(simulation, CONNECTORS, "cdc", "Ready").await, "nothing to do");
    });
}

#[test]
fn connectors_that_are_deleted_or_stopped_without_workers_do_not_run_when_those_return() {
    with_connector(async |simulation| {
        for name in ["deleted", "stopped"] {
            put(simulation, name, "Running", &json!({}));
            says(simulation, CONNECTORS, name, "Ready").await;
        }
        let scale = |simulation: &Simulation, replicas: i32| {
            simulation.edit("kafkaconnects", "pipes", |connect| {
                connect["spec"]["replicas"] = json!(replicas);
            });
        };
        let states = |simulation: &Simulation| {
            let all = simulation.kafka.state().connect.all.clone();
            all.iter()
                .map(|(name, connector)| format!("{name} {}", connector.state))
                .collect::<Vec<_>>()
        };
        scale(simulation, 0);
        says(simulation, CONNECTORS, "one", "ConnectNotReady").await;

        simulation.delete(CONNECTORS, "deleted");
        put(simulation, "stopped", "Stopped", &json!({}));
        says(simulation, CONNECTORS, "stopped", "ConnectNotReady").await;
        simulation.stay_quiet().await.unwrap();
        let expected = ["pipes.deleted PAUSED", "pipes.one RUNNING", "pipes.stopped PAUSED"];
        assert_eq!(states(simulation), expected);

        scale(simulation, 1);
        says(simulation, CONNECTORS, "stopped", "Ready").await;
        assert_eq!(states(simulation), ["pipes.one RUNNING", "pipes.stopped STOPPED"]);
    });
}
