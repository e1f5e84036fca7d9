//! What a user has in Kafka before its resource is created: a password that applications use, and ACLs and quotas that
//! others have set.

use super::accepted::accepted;
use super::application::Application;
use super::{password_of, put, rights_of, topic, until_deleted, until_ready, until_rejected};
use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread, secrets};
use productionkafka_decisions::planner::users::credentials::scram::GUARD;
use productionkafka_kafka_client::users::scram;
use productionkafka_kafka_client::{
    AclBinding, AclOperation, AclPatternType, AclPermission, AclResourceType, QuotaEntity, QuotaName, ScramMechanism,
    Secret,
};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const OLD_PASSWORD: &str = "Winter2023!";

fn quota_of(name: &str) -> QuotaEntity {
    QuotaEntity {
        user: Some(QuotaName::Named(name.to_owned())),
        client_id: None,
    }
}

/// Creates a user as Kafka's own tools do. Returns its state in Kafka as text.
fn with_existing(simulation: &Simulation, name: &str, mechanisms: &[ScramMechanism]) -> String {
    let mut kafka = simulation.kafka.state();
    for mechanism in mechanisms {
        let salt = scram::random_salt().unwrap();
        let stored = scram::credential(*mechanism, name, &Secret::new(OLD_PASSWORD), salt, 4096).unwrap();
        kafka.scram.insert((name.to_owned(), *mechanism), stored);
    }

    kafka.acls.insert(AclBinding {
        principal: format!("User:{name}"),
        resource_type: AclResourceType::Topic,
        resource_name: "by-hand".into(),
        pattern_type: AclPatternType::Literal,
        operation: AclOperation::Read,
        permission: AclPermission::Allow,
        host: "*".into(),
    });

    let quotas = BTreeMap::from([
        ("producer_byte_rate".to_owned(), 7.0),
        ("request_percentage".to_owned(), 5.0),
    ]);
    kafka.quotas.insert(quota_of(name), quotas);
    drop(kafka);

    all_of(simulation, name)
}

/// The credentials, ACLs and quotas of a user in Kafka, as text.
fn all_of(simulation: &Simulation, name: &str) -> String {
    let rights = rights_of(simulation, &format!("User:{name}"));
    let kafka = simulation.kafka.state();
    let stored: Vec<_> = kafka.scram.iter().filter(|((user, _), _)| user == name).collect();
    format!("{stored:?} {rights:?} {:?}", kafka.quotas.get(&quota_of(name)))
}

fn lets_in(simulation: &Simulation, name: &str, mechanism: ScramMechanism) -> bool {
    secrets::opens_by(&simulation.kafka.state(), mechanism, name, OLD_PASSWORD)
}

async fn until_gone(simulation: &mut Simulation, name: &str) {
    simulation.edit("kafkausers", name, |user| {
        user["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
    });
    let is_gone = |simulation: &Simulation| {
        let user = simulation.get("kafkausers", name);
        user.is_none_or(|user| user["metadata"]["finalizers"].as_array().is_none_or(Vec::is_empty))
    };
    assert!(simulation.until(is_gone).await);
}

fn with_password() -> Value {
    json!({"type": "ScramSha512", "passwordFrom": {"secretName": "brought-along"}})
}

#[test]
fn deleting_a_rejected_user_changes_nothing_in_kafka() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let before = with_existing(&simulation, "billing", &[ScramMechanism::Sha512]);
        let network =
            json!([{"resource": {"type": "Topic", "name": "t"}, "operations": ["Read"], "hosts": ["10.0.0.0/8"]}]);
        let rejected = [
            (json!({"authentication": with_password()}), "PasswordUnusable"),
            (json!({"acls": [topic("payments", &["Write"])]}), "PasswordUnknown"),
            (json!({"acls": network}), "Invalid"),
        ];

        for (spec, reason) in rejected {
            put(&simulation, "billing", &spec);
            until_rejected(&mut simulation, "billing", reason).await;
            assert_eq!(all_of(&simulation, "billing"), before, "{reason}");

            simulation.kill();
            until_gone(&mut simulation, "billing").await;
            for _ in 0..40 {
                simulation.tick().await;
            }
            assert_eq!(all_of(&simulation, "billing"), before, "{reason}");
        }

        simulation.assert_no_violations();
    });
}

#[test]
fn a_user_keeps_its_name_and_password_and_the_acls_and_quotas_of_others() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let both = [ScramMechanism::Sha256, ScramMechanism::Sha512];
        with_existing(&simulation, "Orders_App", &both);
        simulation.put("secrets", "brought-along", password_of("orders-app", OLD_PASSWORD));

        let mut authentication = with_password();
        authentication["principalName"] = json!("Orders_App");
        let spec = json!({"authentication": authentication, "acls": [topic("payments", &["Read"])],
            "quotas": {"requestPercentage": 50}});
        put(&simulation, "orders-app", &spec);
        until_ready(&mut simulation, "orders-app").await;

        for mechanism in both {
            assert!(lets_in(&simulation, "Orders_App", mechanism), "{mechanism:?}");
        }
        let secret = simulation.get("secrets", "orders-app-kafka-credentials").unwrap();
        assert_eq!(secrets::texts(&secret)["username"], "Orders_App");
        let rights = ["Allow Read by-hand *", "Allow Read payments *"];
        assert_eq!(rights_of(&simulation, "User:Orders_App"), rights);
        let status = simulation.get("kafkausers", "orders-app").unwrap()["status"].clone();
        assert_eq!(
            status["otherAcls"],
            json!(["Allow Read on Literal Topic by-hand from *"])
        );
        assert_eq!(status["otherQuotas"], json!(["producer_byte_rate"]));

        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        assert_eq!(rights_of(&simulation, "User:Orders_App"), rights, "a minute later, too");

        until_gone(&mut simulation, "orders-app").await;
        assert_eq!(rights_of(&simulation, "User:Orders_App"), ["Allow Read by-hand *"]);
        let quotas = simulation.kafka.state().quotas[&quota_of("Orders_App")].clone();
        assert_eq!(quotas, BTreeMap::from([("producer_byte_rate".to_owned(), 7.0)]));
        assert!(!lets_in(&simulation, "Orders_App", ScramMechanism::Sha512));
        simulation.assert_no_violations();
    });
}

/// An external user's credentials belong to somebody else. The guard's credential keeps those of all other users from
/// being lost.
#[test]
fn deleting_an_external_user_deletes_no_credentials() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        with_existing(&simulation, "billing", &[ScramMechanism::Sha512]);
        let names = |simulation: &Simulation| simulation.kafka.state().scram.keys().cloned().collect::<Vec<_>>();
        let before = names(&simulation);
        assert!(before.contains(&(GUARD.to_owned(), ScramMechanism::Sha512)));

        for principal in ["billing", GUARD] {
            let authentication = json!({"type": "External", "principalName": principal});
            let spec =
                json!({"cluster": "orders", "authentication": authentication, "acls": [topic("payments", &["Read"])]});
            simulation.put("kafkausers", "external", accepted(&spec));
            simulation.settle().await.unwrap();
            until_deleted(&mut simulation, "external").await;
            assert_eq!(names(&simulation), before, "after the end of {principal}");
        }

        simulation.assert_no_violations();
    });
}

#[test]
fn acls_that_others_have_set_are_pruned_if_the_cluster_says_so() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        with_existing(&simulation, "billing", &[]);
        put(&simulation, "billing", &json!({"acls": [topic("payments", &["Read"])]}));
        until_ready(&mut simulation, "billing").await;
        assert_eq!(rights_of(&simulation, "User:billing").len(), 2);

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["security"] = json!({"authorization": {"prune": true}});
        });
        let pruned = simulation.until(|simulation| rights_of(simulation, "User:billing") == ["Allow Read payments *"]);
        assert!(pruned.await);
        simulation.assert_no_violations();
    });
}

/// The old password is valid until the overlap ends, for applications that haven't read the new Secret yet.
#[test]
fn an_unknown_password_is_replaced_only_on_request() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        with_existing(&simulation, "billing", &[ScramMechanism::Sha512]);

        let rotation = |request: &str| json!({"request": request, "overlap": "60s"});
        let authentication = json!({"type": "ScramSha512", "rotation": rotation("from Git")});
        put(&simulation, "billing", &json!({"authentication": authentication}));
        until_rejected(&mut simulation, "billing", "PasswordUnknown").await;

        let advice = simulation.condition("kafkausers", "billing", "Stalled")["message"].to_string();
        assert!(
            advice.contains("passwordFrom") && advice.contains("rotation.request"),
            "{advice}"
        );

        simulation.kill();
        for _ in 0..40 {
            simulation.tick().await;
            assert!(lets_in(&simulation, "billing", ScramMechanism::Sha512));
        }

        simulation.edit("kafkausers", "billing", |user| {
            user["spec"]["authentication"]["rotation"] = rotation("a new one");
        });
        let works = |simulation: &Simulation| {
            let application = Application::start(simulation, "billing");
            application.is_some_and(|application| application.principal(simulation).is_some())
        };
        assert!(simulation.until(works).await);
        assert!(lets_in(&simulation, "billing", ScramMechanism::Sha512), "it overlaps");

        for _ in 0..60 {
            simulation.tick().await;
            assert!(works(&simulation));
        }
        assert!(
            !lets_in(&simulation, "billing", ScramMechanism::Sha512),
            "the overlap is over"
        );

        until_ready(&mut simulation, "billing").await;
        simulation.assert_no_violations();
    });
}

/// The Secret was saved with `kubectl get -o yaml`, and is applied again while the cluster is being restored.
#[test]
fn a_secret_from_a_backup_keeps_its_password() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        put(&simulation, "billing", &json!({"acls": [topic("payments", &["Read"])]}));
        until_ready(&mut simulation, "billing").await;
        let application = Application::start(&simulation, "billing").unwrap();
        let user = "kafkausers";
        let secret = "billing-kafka-credentials";
        let saved = simulation.get("secrets", secret).unwrap();

        for is_cut_off in [false, true] {
            simulation.kill();
            simulation.edit(user, "billing", |user| user["metadata"]["finalizers"] = json!([]));
            simulation.delete(user, "billing");
            simulation.tick_without_operator();
            assert!(simulation.get("secrets", secret).is_none(), "it goes with its owner");

            simulation.kafka.state().cut_off = is_cut_off;
            put(&simulation, "billing", &json!({"acls": [topic("payments", &["Read"])]}));
            simulation.put("secrets", secret, saved.clone());
            simulation.tick().await;
            for _ in 0..10 {
                simulation.tick().await;
            }

            simulation.kafka.state().cut_off = false;
            until_ready(&mut simulation, "billing").await;
            assert_eq!(Application::start(&simulation, "billing").as_ref(), Some(&application));
            assert!(application.principal(&simulation).is_some());
        }

        simulation.assert_no_violations();
    });
}

/// The statuses are as version 0.1.0 left them.
#[test]
fn an_upgrade_of_the_operator_changes_no_user_in_kafka() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        put(&simulation, "billing", &json!({"acls": [topic("payments", &["Read"])]}));
        until_ready(&mut simulation, "billing").await;
        simulation.settle().await.unwrap();

        simulation.kill();
        for name in ["billing", "payments-app", "payments-mtls"] {
            simulation.edit("kafkausers", name, |user| {
                user["status"].as_object_mut().unwrap().remove("applied").unwrap();
            });
        }

        let before = simulation.writes();
        simulation.settle().await.unwrap();
        let written = simulation.trace().split_off(before);
        let is_of_kafka = |call: &String| call.starts_with("kafka ") || call.contains("jobs/");
        assert!(!written.iter().any(is_of_kafka), "{written:?}");
        simulation.stay_quiet().await.unwrap();

        until_gone(&mut simulation, "billing").await;
        assert_eq!(rights_of(&simulation, "User:billing"), [] as [String; 0]);
        assert!(!simulation.kafka.state().scram.keys().any(|(user, _)| user == "billing"));
        simulation.assert_no_violations();
    });
}

/// A restore from Git has neither the status nor the Secret.
#[test]
fn a_restored_user_gives_no_acl_back_to_a_replaced_certificate() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let authentication = json!({"type": "Mtls", "rotation": {"overlap": "10s"}});
        let spec = json!({"authentication": authentication, "acls": [topic("carts", &["Read"])]});
        put(&simulation, "tls", &spec);
        until_ready(&mut simulation, "tls").await;

        simulation.edit("kafkausers", "tls", |user| {
            user["spec"]["authentication"]["rotation"]["request"] = json!("leaked");
        });
        let is_revoked = |simulation: &Simulation| rights_of(simulation, "User:tls").is_empty();
        assert!(simulation.until(is_revoked).await);
        simulation.settle().await.unwrap();

        simulation.kill();
        simulation.delete("secrets", "tls-kafka-credentials");
        simulation.edit("kafkausers", "tls", |user| user["status"] = json!({}));
        until_ready(&mut simulation, "tls").await;

        assert!(is_revoked(&simulation));
        assert_eq!(rights_of(&simulation, "User:tls~2"), ["Allow Read carts *"]);
    });
}
