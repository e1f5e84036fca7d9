//! How much memory the operator uses for clusters, users and topics, and that one namespace can't use up all of it.

use crate::k8s::resource_cache::OVER_LIMIT_REASON;
use crate::tests::simulation::{Actor, Key, Simulation, on_one_thread};
use serde_json::{Value, json};

/// Users and topics whose memory is measured.
const MEASURED_RESOURCES: usize = 300;

fn user(cluster: &str, acls: usize) -> Value {
    let acl = |number: usize| {
        json!({
            "resource": {"type": "Topic", "name": format!("payments-{number}")},
            "operations": ["Read", "Describe"],
        })
    };
    let acls: Vec<Value> = (0..acls).map(acl).collect();
    let authentication = json!({"type": "ScramSha512"});
    json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaUser", "metadata": {},
        "spec": {"cluster": cluster, "authentication": authentication, "acls": acls}})
}

fn topic(cluster: &str, text: usize) -> Value {
    let config = json!({"follower.replication.throttled.replicas": "x".repeat(text)});
    json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {},
        "spec": {"cluster": cluster, "partitions": 3, "config": config}})
}

/// Run it with `--nocapture` to see the sizes.
#[test]
fn resources_take_no_more_memory_than_is_counted_for_them() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let cluster = simulation.weigh();

        for number in 0..MEASURED_RESOURCES {
            simulation.put("kafkausers", &format!("app-{number}"), user("orders", 2));
        }
        simulation.settle().await.unwrap();
        let users = simulation.weigh();

        for number in 0..MEASURED_RESOURCES {
            simulation.put_like("kafkatopics", "payments", &format!("topic-{number}"));
        }
        simulation.settle().await.unwrap();
        let topics = simulation.weigh();

        let each = |after: (usize, usize), before: (usize, usize)| {
            (
                (after.0 - before.0) / MEASURED_RESOURCES,
                (after.1 - before.1) / MEASURED_RESOURCES,
            )
        };
        let all = [
            ("cluster of 6 nodes", cluster),
            ("user", each(users, cluster)),
            ("topic", each(topics, users)),
        ];

        for (what, (used, counted)) in all {
            println!("{what}: {used} bytes used, {counted} counted");
        }
        for (what, (used, counted)) in all {
            assert!(used <= counted, "{what}: {used} bytes used, {counted} counted");
        }
    });
}

/// The operator's memory limit in the next test, and the part of it that resources may take.
const MEMORY: usize = 8 << 20;
const LIMIT: usize = MEMORY / 4 * 3;

#[test]
#[ignore = "takes minutes; `make test-all` runs it"]
fn a_namespace_with_very_many_and_very_large_resources_takes_no_memory_from_others() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kill();
        simulation.memory = Some(MEMORY);

        let put = |plural: &str, name: String, object: Value| {
            let key = Key {
                namespace: "many".into(),
                ..Key::new(plural, &name)
            };
            simulation.api.state().put(Actor::Other, &key, object);
        };
        for number in 0..1_500 {
            put("kafkatopics", format!("topic-{number}"), topic("none", 8_000));
            put("kafkausers", format!("user-{number}"), user("none", 60));
        }

        let mut large = simulation.get("productionkafkas", "orders").unwrap();
        large["spec"]["nodePools"][1]["replicas"] = json!(100);
        for number in 0..20 {
            let object = json!({
                "apiVersion": large["apiVersion"], "kind": large["kind"], "metadata": {}, "spec": large["spec"],
            });
            put("productionkafkas", format!("large-{number}"), object);
        }

        simulation.delete("services", "orders-nodes");
        simulation.put("kafkatopics", "new", topic("orders", 1));
        let is_served = |simulation: &Simulation| {
            let ready = simulation.condition("kafkatopics", "new", "Ready");
            simulation.get("services", "orders-nodes").is_some() && ready["status"] == "True"
        };
        assert!(simulation.until(is_served).await, "the other namespace is served");

        let is_over_limit = |simulation: &Simulation, plural: &str, name: &str| {
            let key = Key {
                namespace: "many".into(),
                ..Key::new(plural, name)
            };
            let object = simulation.api.state().get(&key).cloned().unwrap();
            object["status"]["conditions"][0]["reason"] == OVER_LIMIT_REASON
        };
        let are_reported = |simulation: &Simulation| {
            is_over_limit(simulation, "kafkatopics", "topic-1499")
                && is_over_limit(simulation, "productionkafkas", "large-0")
        };
        assert!(simulation.until(are_reported).await, "resources over the limit say so");

        let (used, counted) = simulation.weigh();
        println!("{used} bytes used, {counted} counted");
        assert!(
            used <= LIMIT && counted <= LIMIT,
            "{used} bytes used, {counted} counted"
        );
        simulation.assert_no_violations();

        simulation.memory = None;
        simulation.tick().await;
        let (used, _) = simulation.weigh();
        assert!(used > LIMIT, "they take too little to prove anything: {used} bytes");
    });
}
