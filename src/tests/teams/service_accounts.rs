//! Applications log in with the tokens of their ServiceAccounts.

use crate::tests::simulation::{Simulation, on_one_thread};
use crate::tests::users::teams::{edit, minutes, put, shared};
use crate::tests::users::{is_ready, topic};
use serde_json::json;

async fn with_listener(keys: &[&'static str]) -> Simulation {
    let mut simulation = shared().await;
    simulation.api.state().signing_keys = keys.to_vec();
    edit(&simulation, |spec| {
        let listener = json!({"name": "tokens", "port": 9099, "authentication": {"type": "ServiceAccount"}});
        spec["listeners"].as_array_mut().unwrap().push(listener);
    });
    let user = json!({"authentication": {"type": "ServiceAccount"}, "acls": [topic("shop.carts", &["Write"])]});
    put(&simulation, "KafkaUser", "shop/cart", &user);
    minutes(&mut simulation).await;
    simulation
}

fn keys_of_brokers(simulation: &Simulation) -> String {
    let config_map = simulation.get("configmaps", "orders-signing-keys").unwrap_or_default();
    config_map["data"]["jwks.json"].as_str().unwrap_or_default().to_owned()
}

#[test]
fn brokers_get_new_keys_without_a_restart_and_keep_theirs_while_kubernetes_gives_none() {
    on_one_thread(async {
        let mut simulation = with_listener(&["first"]).await;
        simulation.settle().await.unwrap();
        assert!(is_ready(&simulation, "shop/cart"));
        simulation.stay_quiet().await.unwrap();
        let pods = simulation.pod_uids();

        simulation.api.state().signing_keys = vec!["second"];
        minutes(&mut simulation).await;
        assert_eq!(keys_of_brokers(&simulation), r#"{"keys":[{"kid":"second"}]}"#);

        simulation.api.state().signing_keys.clear();
        simulation.kill();
        minutes(&mut simulation).await;
        assert!(keys_of_brokers(&simulation).contains("second"));
        assert_eq!(simulation.pod_uids(), pods);
    });
}

#[test]
fn a_new_issuer_restarts_the_brokers_outside_of_the_maintenance_window() {
    on_one_thread(async {
        let mut simulation = with_listener(&["first"]).await;
        simulation.settle().await.unwrap();
        edit(&simulation, |spec| {
            spec["maintenance"]["windows"] = json!([{"cron": "0 2 29 2 *", "duration": "1h", "timeZone": "UTC"}]);
        });
        simulation.settle().await.unwrap();

        simulation.api.state().issuer = Some("https://issuer.example");
        minutes(&mut simulation).await;
        simulation.settle().await.unwrap();

        for id in 100..103 {
            let pod = simulation.get("pods", &format!("orders-brokers-{id}-0")).unwrap();
            let annotations = &pod["metadata"]["annotations"];
            assert_eq!(
                annotations["productionkafka.dev/token-issuer"],
                "https://issuer.example"
            );
        }
    });
}

#[test]
fn without_keys_the_listener_waits_and_the_status_says_why() {
    on_one_thread(async {
        let mut simulation = with_listener(&[]).await;
        let status = simulation.get("productionkafkas", "orders").unwrap()["status"].to_string();
        assert!(status.contains("can read Kubernetes' signing keys"), "{status}");
        assert!(!is_ready(&simulation, "shop/cart") && is_ready(&simulation, "shop/app"));

        simulation.api.state().signing_keys = vec!["first"];
        minutes(&mut simulation).await;
        simulation.settle().await.unwrap();
        assert!(is_ready(&simulation, "shop/cart"));
    });
}

#[test]
fn a_team_owns_the_accounts_of_its_namespace_and_no_others() {
    on_one_thread(async {
        let mut simulation = with_listener(&["first"]).await;
        edit(&simulation, |spec| {
            spec["teams"][0]["userPrefixes"] = json!(["shop-", "system"]);
        });
        for (name, kind, account) in [
            ("a", "External", "bank:app"),
            ("b", "ScramSha512", "shop:web"),
            ("c", "External", "kafka:admin"),
        ] {
            let authentication = json!({"type": kind, "principalName": format!("system:serviceaccount:{account}")});
            put(
                &simulation,
                "KafkaUser",
                &format!("shop/{name}"),
                &json!({"authentication": authentication}),
            );
        }
        simulation.settle().await.unwrap();

        for name in ["shop/a", "shop/b", "shop/c"] {
            assert_eq!(
                simulation.condition("kafkausers", name, "Ready")["reason"],
                "NotAllowed",
                "{name}"
            );
        }
        let accounts = |simulation: &Simulation| {
            let state = simulation.kafka.state();
            let principals = state.acls.iter().map(|acl| acl.principal.clone());
            principals
                .filter(|name| name.contains("serviceaccount"))
                .collect::<Vec<_>>()
        };
        assert_eq!(accounts(&simulation), ["User:system:serviceaccount:shop:cart"]);

        let secret = simulation.get("secrets", "shop/cart-kafka-credentials").unwrap();
        assert!(secret["data"]["audience"].is_string() && secret["data"]["password"].is_null());

        simulation.delete("kafkausers", "shop/cart");
        minutes(&mut simulation).await;
        assert_eq!(accounts(&simulation), Vec::<String>::new());
    });
}
