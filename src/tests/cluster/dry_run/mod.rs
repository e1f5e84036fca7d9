//! Checks that a plan matches what happens: each test plans a change in the simulation, applies it, and compares.

mod blocks;

use crate::cli::plan::report::{code, text};
use crate::controller::dry_run::{ObjectAction, Preview, Verdict};
use crate::tests::simulation::dry_run::planned_objects;
use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const BROKERS: [&str; 3] = ["orders-brokers-100-0", "orders-brokers-101-0", "orders-brokers-102-0"];
const CONTROLLERS: [&str; 3] = [
    "orders-controllers-1-0",
    "orders-controllers-2-0",
    "orders-controllers-0-0",
];

fn restarts(plan: &Preview) -> Vec<String> {
    let pods = plan.restarts.iter().flat_map(|step| &step.pods);
    pods.map(|pod| pod.pod.clone()).collect()
}

/// Objects with this action, as `kind name`.
fn objects(plan: &Preview, action: ObjectAction) -> BTreeSet<String> {
    let matching = plan.objects.iter().filter(|object| object.action == action);
    matching
        .map(|object| format!("{} {}", object.kind, object.name))
        .collect()
}

/// Applies the file, waits until the operator has finished, and compares the result with the plan.
async fn as_planned(simulation: &mut Simulation, file: &Value, plan: &Preview) {
    let before = simulation.object_contents();
    let taken = simulation.taken().len();

    simulation.apply(file);
    for _ in 0..2 {
        simulation.tick().await;
    }

    for route in plan
        .objects
        .iter()
        .filter(|object| object.kind == "TLSRoute" && object.action == ObjectAction::Create)
    {
        let accepted = json!({"parents": [{"conditions": [{"type": "Accepted", "status": "True"}]}]});
        simulation.edit("tlsroutes", &route.name, |route| route["status"] = accepted);
    }
    simulation.settle().await.unwrap();

    // Replaced volumes are deleted by the next reconciliation.
    Simulation::pass_time(31);
    for _ in 0..3 {
        simulation.tick().await;
    }

    assert_eq!(simulation.taken().split_off(taken), restarts(plan));
    assert_eq!(planned_objects(plan), simulation.objects_changed_since(&before));
    let again = simulation.plan(simulation.file()).await;
    assert_eq!(again.verdict(), Verdict::Nothing, "{}", text(&again));
    simulation.assert_no_violations();
}

#[test]
fn the_plan_for_an_unchanged_cluster_is_empty() {
    on_one_thread(async {
        let simulation = Simulation::ready().await;

        let plan = simulation.plan(simulation.file()).await;
        assert_eq!(text(&plan), "kafka/orders: nothing would change\n");
        assert_eq!(code(plan.verdict()), 0);
        assert_eq!(plan.notes, Vec::<String>::new());
    });
}

#[test]
fn an_unanswered_change_of_voters_long_ago_is_no_change() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.edit("configmaps", "orders-identity", |map| {
            let mut state: Value = serde_json::from_str(map["data"]["identity.json"].as_str().unwrap()).unwrap();
            state["voting"] = json!("2026-01-01T00:00:00Z");
            map["data"]["identity.json"] = json!(state.to_string());
        });
        simulation.settle().await.unwrap();

        assert_eq!(
            text(&simulation.plan(simulation.file()).await),
            "kafka/orders: nothing would change\n"
        );
    });
}

#[test]
fn a_static_setting_restarts_the_planned_pods_in_the_planned_order() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let mut file = simulation.file();
        file["spec"]["tuning"]["config"]["group.initial.rebalance.delay.ms"] = json!("4000");

        let plan = simulation.plan(file.clone()).await;
        assert_eq!(restarts(&plan), BROKERS);
        assert_eq!((plan.settings.len(), plan.verdict()), (0, Verdict::Changes));
        let printed = text(&plan);
        let line = "  1. orders-brokers-100-0: configuration: group.initial.rebalance.delay.ms (not set) → 4000\n";
        assert!(printed.contains(line), "{printed}");
        assert!(printed.contains("~ StatefulSet orders-brokers-100: "), "{printed}");

        as_planned(&mut simulation, &file, &plan).await;
    });
}

/// Adds and removes a listener with files, a listener behind a Gateway, and delegation tokens.
#[test]
fn a_plan_contains_listener_files_and_routes() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let before = simulation.file();
        let realm = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "realm", "namespace": "kafka"},
            "data": {"kafka.keytab": "AAEC", "krb5.conf": "eA=="}});
        simulation.put("secrets", "realm", realm);

        let mut file = before.clone();
        let listeners = file["spec"]["listeners"].as_array_mut().unwrap();
        let kerberos = json!({"secretName": "realm", "realm": "EXAMPLE.ORG"});
        let gateway = json!({"name": "edge", "domain": "kafka.example.com"});
        listeners.extend([
            json!({"name": "krb", "port": 9097, "authentication": {"type": "Kerberos", "kerberos": kerberos}}),
            json!({"name": "gate", "port": 9098, "authentication": {"type": "ScramSha512"},
                "exposure": {"type": "Gateway", "gateway": gateway}}),
        ]);
        file["spec"]["security"]["delegationTokens"] = json!({});

        let plan = simulation.plan(file.clone()).await;
        let created = objects(&plan, ObjectAction::Create);
        for name in [
            "Secret orders-listener-files",
            "Secret orders-delegation-key",
            "TLSRoute orders-gate-100",
        ] {
            assert!(created.contains(name), "{name}: {created:?}");
        }
        assert_eq!(restarts(&plan).len(), 6, "{}", text(&plan));
        as_planned(&mut simulation, &file, &plan).await;

        let plan = simulation.plan(before.clone()).await;
        assert!(objects(&plan, ObjectAction::Delete).contains("TLSRoute orders-gate-bootstrap"));
        as_planned(&mut simulation, &before, &plan).await;

        // Without pods, nothing shows that the Secrets are empty already, and no Gateway accepts the routes.
        let mut hibernated = before;
        hibernated["spec"]["maintenance"]["hibernated"] = json!(true);
        hibernated["spec"]["listeners"]
            .as_array_mut()
            .unwrap()
            .push(file["spec"]["listeners"][3].clone());
        simulation.apply(&hibernated);
        for _ in 0..40 {
            simulation.tick().await;
        }

        let plan = simulation.plan(hibernated).await;
        assert!(
            plan.objects.iter().all(|object| object.kind != "Secret"),
            "{}",
            text(&plan)
        );
    });
}

#[test]
fn a_dynamic_setting_restarts_nothing() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation
            .kafka
            .state()
            .defaults
            .insert("log.retention.ms".into(), "1000".into());
        let mut file = simulation.file();
        file["spec"]["tuning"]["config"]["message.max.bytes"] = json!("2000000");

        let plan = simulation.plan(file.clone()).await;
        assert_eq!(restarts(&plan), Vec::<String>::new());
        let printed = text(&plan);
        assert!(
            printed.contains("  message.max.bytes (not set) → 2000000\n"),
            "{printed}"
        );
        assert!(printed.contains("  log.retention.ms 1000 → (not set)\n"), "{printed}");
        assert_eq!(code(plan.verdict()), 2);

        as_planned(&mut simulation, &file, &plan).await;
        assert_eq!(simulation.kafka.state().defaults["message.max.bytes"], "2000000");
    });
}

#[test]
fn a_new_version_restarts_controllers_before_brokers() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let mut file = simulation.file();
        file["spec"]["version"] = json!("4.4.0");

        let plan = simulation.plan(file.clone()).await;
        assert_eq!(restarts(&plan), [&CONTROLLERS[..], &BROKERS].concat());
        let first = &plan.restarts[0].pods[0];
        assert_eq!((first.reasons[0], first.parts[0].as_str()), ("ImageChanged", "image"));
        let level = plan
            .levels
            .iter()
            .find(|level| level.feature == "metadata.version")
            .unwrap();
        assert_eq!((level.from, level.to, level.automatic), (30, 33, true));

        let taken = simulation.taken().len();
        simulation.apply(&file);
        simulation.settle().await.unwrap();
        assert_eq!(simulation.taken().split_off(taken), restarts(&plan));
    });
}

#[test]
fn an_invalid_resource_is_blocked_with_every_finding() {
    on_one_thread(async {
        let simulation = Simulation::ready().await;
        let mut file = simulation.file();
        file["spec"]["version"] = json!("4.0.0");
        file["spec"]["tuning"]["config"]["log.dirs"] = json!("/tmp");

        let plan = simulation.plan(file).await;
        let paths: Vec<&str> = plan.findings.iter().map(|finding| finding.path.as_str()).collect();
        assert_eq!(paths, ["spec.version", "spec.tuning.config[log.dirs]"]);
        assert_eq!(
            (code(plan.verdict()), plan.objects.len(), plan.restarts.len()),
            (3, 0, 0)
        );
        assert!(text(&plan).contains("spec.version: this operator doesn't know Kafka 4.0.0"));
    });
}

#[test]
fn a_plan_is_blocked_for_the_same_reason_as_the_operator() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().lagging.insert(101);
        let mut file = simulation.file();
        file["spec"]["tuning"]["config"]["group.initial.rebalance.delay.ms"] = json!("4000");

        let plan = simulation.plan(file.clone()).await;
        assert_eq!(code(plan.verdict()), 3);
        let hold = &plan.holds[0];
        assert!(
            hold.why.contains("broker 101 isn't in sync yet: payments-0"),
            "{hold:?}"
        );
        assert_eq!(restarts(&plan).len(), 3, "the order is told all the same");

        simulation.apply(&file);
        for _ in 0..60 {
            simulation.tick().await;
        }

        let status = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"].clone();
        let blocked = status["rollout"]["blockedBy"][0].as_str().unwrap();
        assert!(hold.why.contains(blocked), "{hold:?} and {blocked}");
        // The lagging broker restarts first, and the next restart waits for it, both in the plan and in reality.
        assert_eq!(hold.before.as_deref(), Some(restarts(&plan)[1].as_str()));
        assert_eq!(simulation.taken(), restarts(&plan)[..1]);
    });
}

#[test]
fn a_pause_or_a_closed_maintenance_window_blocks_restarts() {
    on_one_thread(async {
        let simulation = Simulation::ready().await;
        let mut file = simulation.file();
        file["spec"]["tuning"]["config"]["group.initial.rebalance.delay.ms"] = json!("4000");
        file["spec"]["maintenance"] = json!({"paused": true});

        let plan = simulation.plan(file.clone()).await;
        assert!(
            plan.holds[0].why.contains("paused by spec.maintenance.paused"),
            "{:?}",
            plan.holds
        );

        let window = json!({"cron": "0 3 * * *", "duration": "1h", "timeZone": "UTC"});
        file["spec"]["maintenance"] = json!({"windows": [window]});
        let plan = simulation.plan(file).await;
        assert!(
            plan.holds[0].why.contains("the next opens at 2026-06-01T03:00:00Z"),
            "{:?}",
            plan.holds
        );
        assert_eq!((restarts(&plan).len(), plan.verdict()), (3, Verdict::Held));
    });
}

#[test]
fn a_plan_uses_the_status_if_kafka_is_unreachable() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().lagging.insert(101);
        let mut file = simulation.file();
        file["spec"]["image"] = json!("registry.example.com/kafka:4.3.1-a");
        simulation.apply(&file);
        for _ in 0..60 {
            simulation.tick().await;
        }

        simulation.kafka.state().cut_off = true;
        let plan = simulation.plan(file).await;

        assert!(
            plan.notes[0].starts_with("Kafka can't be reached from here: "),
            "{:?}",
            plan.notes
        );
        assert!(plan.notes[0].contains("as of 2026-06-01T"), "{:?}", plan.notes);
        assert!(
            plan.holds
                .iter()
                .any(|hold| hold.why.contains("broker 101 isn't in sync")),
            "{:?}",
            plan.holds
        );
        assert_eq!(plan.verdict(), Verdict::Held);
        assert_ne!(restarts(&plan), [] as [String; 0]);
    });
}

#[test]
fn a_plan_names_added_and_removed_nodes() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let mut file = simulation.file();
        file["spec"]["nodePools"][0]["replicas"] = json!(5);
        file["spec"]["nodePools"][1]["replicas"] = json!(4);

        let plan = simulation.plan(file.clone()).await;
        let printed = text(&plan);
        assert!(
            printed.contains(
                "node 3 is added as Controller of pool controllers, rack a, and becomes a voter once it has caught up"
            ),
            "{printed}"
        );
        assert!(
            printed.contains("node 103 is added as Broker of pool brokers, rack a\n"),
            "{printed}"
        );
        assert_eq!(restarts(&plan), Vec::<String>::new());

        simulation.apply(&file);
        let voters = |simulation: &Simulation| simulation.kafka.quorum().0.len();
        assert!(simulation.until(|simulation| voters(simulation) == 5).await);
        simulation.settle().await.unwrap();
        assert_eq!(simulation.taken(), Vec::<String>::new());

        file["spec"]["nodePools"][0]["replicas"] = json!(3);
        file["spec"]["nodePools"][1]["replicas"] = json!(3);
        let plan = simulation.plan(file).await;
        let printed = text(&plan);
        assert!(!printed.contains("- PersistentVolumeClaim"), "{printed}");
        assert!(
            printed.contains("node 4 is removed: it loses its vote first"),
            "{printed}"
        );
        assert!(printed.contains("node 103 is removed: it"), "{printed}");
        assert!(printed.contains("- StatefulSet orders-brokers-103"), "{printed}");
    });
}

#[test]
fn the_plan_for_a_new_cluster_contains_no_restarts() {
    on_one_thread(async {
        let mut simulation = Simulation::new(None);
        let document = include_str!("../../../../examples/production.yaml");
        let document = document
            .split("\n---\n")
            .find(|text| text.contains("kind: ProductionKafka"))
            .unwrap();
        let file: Value = crate::cli::manifests::yaml::from_str(document).unwrap();

        let plan = simulation.plan(file).await;
        let printed = text(&plan);
        assert!(printed.starts_with("kafka/orders: a new cluster, "), "{printed}");
        assert!(printed.contains("+ StatefulSet orders-brokers-100\n"), "{printed}");
        assert!(printed.contains("+ Secret orders-cluster-ca\n"), "{printed}");
        assert!(
            plan.objects.iter().all(|object| object.action == ObjectAction::Create),
            "{printed}"
        );
        assert_eq!((restarts(&plan).len(), plan.verdict()), (0, Verdict::Changes));

        simulation.create();
        let plan = simulation.plan(simulation.file()).await;
        simulation.settle().await.unwrap();
        let job = plan.objects.iter().find(|object| object.kind == "Job").unwrap();
        assert!(simulation.get("jobs", &job.name).is_some(), "{job:?}");
    });
}

#[test]
fn the_plan_for_a_dynamic_quorum_contains_its_restarts() {
    on_one_thread(async {
        let mut simulation = Simulation::with_listed_voters().await;
        simulation.settle().await.unwrap();

        let mut file = simulation.file();
        let plan = simulation.plan(file.clone()).await;
        assert!(!plan.dynamic_quorum, "{}", text(&plan));

        file["metadata"]["annotations"]["productionkafka.dev/dynamic-quorum"] = json!("true");
        let plan = simulation.plan(file.clone()).await;
        assert!(plan.dynamic_quorum);
        assert_eq!(restarts(&plan).len(), 6, "{}", text(&plan));

        let taken = simulation.taken().len();
        simulation.apply(&file);
        simulation.settle().await.unwrap();
        assert_eq!(simulation.taken().split_off(taken), restarts(&plan));
    });
}

/// The migration to names that no client can have takes two steps, and each of them restarts every node.
#[test]
fn the_plan_for_reserved_principals_contains_two_restarts_of_each_node() {
    on_one_thread(async {
        let mut simulation = Simulation::open(include_str!("../../released/clusters/0.1.0.json"));
        simulation.settle().await.unwrap();

        let mut file = simulation.file();
        assert_eq!(restarts(&simulation.plan(file.clone()).await), Vec::<String>::new());

        file["metadata"]["annotations"][productionkafka_api::RESERVE_PRINCIPALS] = json!("true");
        let plan = simulation.plan(file).await;

        let mut times = BTreeMap::new();
        for pod in restarts(&plan) {
            *times.entry(pod).or_insert(0) += 1;
        }
        let nodes = simulation.api.state().of_kind("pods").count();
        assert_eq!(times.len(), nodes, "{}", text(&plan));
        assert!(times.values().all(|times| *times == 2), "{times:?}");
        assert_eq!(code(plan.verdict()), 2);
    });
}

/// A plan compares Secrets like other objects, but must not contain their values.
#[test]
fn a_plan_contains_no_value_of_a_secret() {
    on_one_thread(async {
        let simulation = Simulation::ready().await;
        let key = |simulation: &Simulation| simulation.get("secrets", "orders-operator-tls").unwrap()["data"].clone();
        let texts: Vec<String> = key(&simulation)
            .as_object()
            .unwrap()
            .values()
            .map(|value| value.as_str().unwrap().to_owned())
            .collect();

        simulation.edit("secrets", "orders-operator-tls", |secret| {
            secret["metadata"]["labels"]["productionkafka.dev/component"] = json!("edited");
        });

        let plan = simulation.plan(simulation.file()).await;
        let printed = format!("{}{}", text(&plan), serde_json::to_string(&plan).unwrap());
        assert!(
            printed.contains("~ Secret orders-operator-tls: metadata.labels"),
            "{printed}"
        );
        assert!(texts.iter().all(|secret| !printed.contains(secret.as_str())));
        assert!(!printed.contains("PRIVATE KEY"));
    });
}

#[test]
fn the_plan_for_a_new_ca_names_the_restarts() {
    on_one_thread(async {
        let simulation = Simulation::ready().await;
        let mut file = simulation.get(CLUSTER.0, CLUSTER.1).unwrap();
        file.as_object_mut().unwrap().remove("status");
        let now = json!(crate::tests::simulation::clock::now().to_string());
        file["metadata"]["annotations"] = json!({"productionkafka.dev/replace-cluster-ca": now});

        let plan = simulation.plan(file).await;
        let note = plan
            .notes
            .iter()
            .find(|note| note.contains("the cluster CA would be replaced"));
        assert!(
            note.is_some_and(|note| note.contains("every node restarts three times")),
            "{:?}",
            plan.notes
        );
    });
}

#[test]
fn a_block_in_the_status_is_shown_although_another_cause_comes_first() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().lagging.insert(101);
        let mut file = simulation.file();
        file["spec"]["tuning"]["config"]["group.initial.rebalance.delay.ms"] = json!("4000");
        let mut invalid = file.clone();
        invalid["spec"]["tuning"]["config"]["log.dirs"] = json!("/tmp");

        for edit in [&file, &invalid] {
            simulation.apply(edit);
            for _ in 0..30 {
                simulation.tick().await;
            }
        }
        assert_eq!(
            simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["cause"],
            "InvalidSpec"
        );

        simulation.kafka.state().cut_off = true;
        let printed = text(&simulation.plan(file).await);
        assert!(printed.contains("broker 101 isn't in sync"), "{printed}");
    });
}

#[test]
fn a_removal_that_would_block_is_shown_beforehand() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let three = simulation.file();
        let mut four = simulation.file();
        four["spec"]["nodePools"][1]["replicas"] = json!(4);
        simulation.apply(&four);
        simulation.settle().await.unwrap();

        let spec = json!({"cluster": "orders", "partitions": 1, "replicationFactor": 4});
        simulation.put(
            "kafkatopics",
            "wide",
            json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {}, "spec": spec}),
        );
        simulation.settle().await.unwrap();

        let plan = simulation.plan(three.clone()).await;
        assert_eq!(plan.verdict(), Verdict::Held, "{}", text(&plan));
        assert!(objects(&plan, ObjectAction::Delete).contains("StatefulSet orders-brokers-103"));

        simulation.apply(&three);
        for _ in 0..20 {
            simulation.tick().await;
        }

        assert!(plan.holds[0].why.contains("replicas can't be moved"), "{}", text(&plan));
        assert_eq!(
            simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["nextAction"],
            plan.holds[0].why
        );
    });
}

#[test]
fn a_plan_names_every_volume_that_is_deleted() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        super::disks::storage_class(&simulation, "fast");
        let mut file = simulation.file();
        let deleted = |plan: &Preview| text(plan).matches("- PersistentVolumeClaim").count();
        file["spec"]["nodePools"][1]["replicas"] = json!(4);
        simulation.apply(&file);
        simulation.settle().await.unwrap();

        let storage = &mut file["spec"]["nodePools"][1]["storage"];
        storage["volumes"][0]["storageClassName"] = json!("fast");
        assert_eq!(deleted(&simulation.plan(file.clone()).await), 0);

        file["spec"]["nodePools"][1]["storage"]["reclaim"] = json!("Delete");
        assert_eq!(
            deleted(&simulation.plan(file.clone()).await),
            0,
            "the policy comes too late"
        );

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["nodePools"][1]["storage"]["reclaim"] = json!("Delete");
        });
        simulation.settle().await.unwrap();

        let mut paused = file.clone();
        paused["spec"]["maintenance"]["paused"] = json!(true);
        assert_eq!(deleted(&simulation.plan(paused).await), 4);

        let plan = simulation.plan(file.clone()).await;
        assert_eq!(deleted(&plan), 4, "{}", text(&plan));
        as_planned(&mut simulation, &file, &plan).await;

        file["spec"]["nodePools"][1]["replicas"] = json!(3);
        let plan = simulation.plan(file.clone()).await;
        assert_eq!(deleted(&plan), 1, "{}", text(&plan));
        as_planned(&mut simulation, &file, &plan).await;
    });
}

#[test]
fn a_plan_names_the_restarts_for_a_changed_plain_password() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let users =
            |password: &str| json!({"apiVersion": "v1", "kind": "Secret", "metadata": {}, "data": {"app": password}});
        simulation.put("secrets", "users", users("b25lLWxvbmctcGFzc3dvcmQtb2YtYXBw"));

        let mut file = simulation.file();
        let authentication = json!({"type": "Plain", "plain": {"secretName": "users"}});
        let listeners = file["spec"]["listeners"].as_array_mut().unwrap();
        listeners.push(json!({"name": "plain", "port": 9098, "authentication": authentication}));
        simulation.apply(&file);
        simulation.settle().await.unwrap();

        simulation.put("secrets", "users", users("dHdvLWxvbmctcGFzc3dvcmQtb2YtYXBw"));
        let plan = simulation.plan(file.clone()).await;
        assert_eq!(restarts(&plan), BROKERS);
        Simulation::pass_time(61);
        as_planned(&mut simulation, &file, &plan).await;
    });
}

#[test]
fn a_plan_names_the_restarts_for_a_new_role() {
    let both = json!(["Controller", "Broker"]);
    let controllers_gain_a_role = |pools: &mut Value| pools[0]["roles"] = both.clone();
    let brokers_replace_controllers = |pools: &mut Value| {
        pools[0]["replicas"] = json!(0);
        pools[1]["roles"] = both.clone();
    };
    let edits: [&dyn Fn(&mut Value); 2] = [&controllers_gain_a_role, &brokers_replace_controllers];

    for (edit, expected) in edits.into_iter().zip([CONTROLLERS, BROKERS]) {
        on_one_thread(async {
            let mut simulation = Simulation::ready().await;
            let mut file = simulation.file();
            edit(&mut file["spec"]["nodePools"]);

            let plan = simulation.plan(file.clone()).await;
            assert_eq!(plan.verdict(), Verdict::Changes, "{}", text(&plan));
            assert_eq!(restarts(&plan), expected, "{}", text(&plan));

            simulation.apply(&file);
            assert!(simulation.until(|simulation| simulation.taken().len() == 3).await);
            simulation.settle().await.unwrap();
            assert_eq!(simulation.taken(), expected);
            simulation.assert_no_violations();
        });
    }
}
