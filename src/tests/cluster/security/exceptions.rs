//! Listeners without TLS or login, and topics that are created by writing. The suite `hardening` has them on real Kafka.

use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread};
use productionkafka_decisions::model::principals::ANONYMOUS;
use productionkafka_decisions::model::validate::facts::AcceptedSpec;
use productionkafka_decisions::model::{ValidationFacts, validate};
use productionkafka_decisions::test_support::resource::{facts, valid_resource};
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPermission};
use serde_json::{Value, json};

fn exception() -> Value {
    json!({"reason": "the shop has no user yet", "until": "2099-01-31"})
}

pub fn open_listener() -> Value {
    json!({
        "name": "open", "port": 9098, "tls": "Disabled", "authentication": {"type": "None"},
        "allowedPeers": [{"podSelector": {"matchLabels": {"app": "shop"}}}], "exception": exception(),
    })
}

pub fn open_security() -> Value {
    let roles = json!([{"type": "Producer", "topic": {"name": "*"}}]);
    json!({"authorization": {"anonymous": {"roles": roles}}, "autoCreateTopics": exception()})
}

/// The findings for the valid resource with the open listener, after these merge patches.
fn findings(listener_patch: &Value, spec_patch: &Value, mut facts: ValidationFacts, was_accepted: bool) -> String {
    let mut listener = open_listener();
    json_patch::merge(&mut listener, listener_patch);

    let mut resource = valid_resource();
    let mut spec = json!(resource.spec);
    spec["listeners"].as_array_mut().unwrap().push(listener);
    json_patch::merge(&mut spec, spec_patch);
    resource.spec = serde_json::from_value(spec).unwrap();

    facts.accepted = was_accepted.then(|| AcceptedSpec {
        generation: 1,
        spec: resource.spec.clone(),
    });
    validate(&resource, &facts).err().unwrap_or_default().summary(2_000)
}

#[test]
fn a_new_exception_needs_the_chart_value() {
    let security = json!({"security": open_security()});
    let new = findings(&json!({}), &security, facts(), false);
    assert_eq!(new.matches("allowSecurityExceptions").count(), 2, "{new}");

    assert_eq!(findings(&json!({}), &security, facts(), true), "");
}

#[test]
fn an_exception_must_be_narrow() {
    let team = json!({"namespace": "shop", "listeners": ["open"]});
    let plain = json!({"type": "Plain", "plain": {"secretName": "users"}});
    let secure = json!({"tls": null, "authentication": {"type": "Mtls"}});
    for (listener, spec, expected) in [
        (json!({}), json!({}), ""),
        (json!({"authentication": {"type": "ScramSha512"}}), json!({}), ""),
        (json!({"exception": null}), json!({}), "exception: is required"),
        (json!({"exception": {"until": "2027-02-30"}}), json!({}), "isn't a date"),
        (json!({"exception": {"reason": " "}}), json!({}), "reason: is empty"),
        (json!({"exposure": {"type": "NodePort"}}), json!({}), "must be Internal"),
        (json!({"allowedPeers": null}), json!({}), "allowedPeers: is required"),
        (json!({"authentication": plain}), json!({}), "tls: can only be Disabled"),
        (
            json!({"certificate": {"secretName": "own"}}),
            json!({}),
            "does nothing without TLS",
        ),
        (
            json!({}),
            json!({"security": {"networkPolicy": {"enabled": false}}}),
            "would protect nothing",
        ),
        (json!({}), json!({"teams": [team]}), "only open to its allowedPeers"),
        (secure.clone(), json!({}), "exception: does nothing"),
        (secure, json!({"security": open_security()}), "anonymous: does nothing"),
    ] {
        let allowing = ValidationFacts {
            allows_exceptions: true,
            ..facts()
        };
        let found = findings(&listener, &spec, allowing, false);
        assert!(
            found.contains(expected) && found.is_empty() == expected.is_empty(),
            "{listener} {spec}: {found}"
        );
    }
}

fn anonymous_acls(simulation: &Simulation) -> Vec<AclBinding> {
    let state = simulation.kafka.state();
    let own = state.acls.iter().filter(|acl| acl.principal == ANONYMOUS);
    own.cloned().collect()
}

fn exceptions(simulation: &Simulation) -> Value {
    simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["exceptions"].take()
}

pub async fn open_cluster() -> Simulation {
    let mut simulation = Simulation::new(None);
    simulation.create();
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        cluster["spec"]["listeners"]
            .as_array_mut()
            .unwrap()
            .push(open_listener());
        json_patch::merge(&mut cluster["spec"]["security"], &open_security());
        cluster["spec"]["security"]["authorization"]["prune"] = json!(true);
    });
    simulation.settle().await.unwrap();
    simulation
}

pub fn remove(spec: &mut Value) {
    let listeners = spec["listeners"].as_array_mut().unwrap();
    listeners.retain(|listener| listener["name"] != "open");
    let security = json!({"authorization": {"anonymous": null}, "autoCreateTopics": null});
    json_patch::merge(&mut spec["security"], &security);
}

#[test]
fn an_exception_is_reported_until_the_last_broker_has_restarted_without_it() {
    on_one_thread(async {
        let mut simulation = open_cluster().await;
        let secure = |simulation: &Simulation| simulation.condition(CLUSTER.0, CLUSTER.1, "Secure")["reason"].take();
        assert_eq!(secure(&simulation), "SecurityExceptions");

        Simulation::pass_time(180);
        let is_counted = |simulation: &Simulation| exceptions(simulation)[0]["connections"] == 6;
        assert!(simulation.until(is_counted).await, "{}", exceptions(&simulation));
        assert_eq!(simulation.gauge("exception_connections"), "6");
        assert_eq!(simulation.gauge("exception_expiry_seconds"), "4073587200");
        simulation.stay_quiet().await.unwrap();

        let mut file = simulation.file();
        remove(&mut file["spec"]);
        let notes = simulation.plan(file).await.notes.concat();
        assert!(notes.contains("6 connections still use listener open"), "{notes}");

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            remove(&mut cluster["spec"]);
            cluster["spec"]["security"]["authorization"]["prune"] = json!(false);
            cluster["spec"]["maintenance"]["paused"] = json!(true);
        });
        assert!(simulation.until(has_only_denials).await);
        assert_eq!(exceptions(&simulation)[1]["removed"], true);
        assert_eq!(secure(&simulation), "SecurityExceptions");

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["maintenance"]["paused"] = json!(false);
        });
        simulation.settle().await.unwrap();
        assert_eq!(exceptions(&simulation), Value::Null);
        assert_eq!(anonymous_acls(&simulation), []);
        simulation.assert_no_violations();
    });
}

#[test]
fn an_exception_stays_in_force_after_its_last_day() {
    on_one_thread(async {
        let mut simulation = open_cluster().await;
        let pods = simulation.pod_uids();
        let acls = anonymous_acls(&simulation);

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["spec"]["security"]["autoCreateTopics"]["until"] = json!("2001-01-01");
        });
        simulation.settle().await.unwrap();

        assert_eq!(exceptions(&simulation)[1]["expired"], true);
        assert_eq!((simulation.pod_uids(), anonymous_acls(&simulation)), (pods, acls));
    });
}

#[test]
fn the_acls_of_clients_without_a_login_are_repaired_and_close_a_standby() {
    on_one_thread(async {
        let mut simulation = open_cluster().await;
        let wanted = anonymous_acls(&simulation);
        let is_allow = |acl: &&AclBinding| acl.permission == AclPermission::Allow;
        assert_eq!(wanted.iter().filter(is_allow).count(), 2);

        {
            let mut kafka = simulation.kafka.state();
            kafka.acls.retain(|acl| acl.principal != ANONYMOUS || is_allow(&acl));
            kafka.acls.insert(AclBinding {
                operation: AclOperation::Read,
                ..wanted.iter().find(is_allow).unwrap().clone()
            });
        }
        assert!(
            simulation
                .until(|simulation| anonymous_acls(simulation) == wanted)
                .await
        );

        let source = json!({"bootstrapServers": ["east:9092"], "tls": "Disabled", "authentication": {"type": "None"}});
        let spec = json!({"cluster": "orders", "source": source, "topics": [{"name": "copy"}]});
        simulation.put_spec("KafkaMirror", "east", &spec);
        simulation.work_without_kubernetes(14).await;

        let closes = |acl: &AclBinding| acl.resource_name == "copy" && acl.operation == AclOperation::Write;
        assert!(anonymous_acls(&simulation).iter().any(closes));
    });
}

fn has_only_denials(simulation: &Simulation) -> bool {
    let acls = anonymous_acls(simulation);
    !acls.is_empty() && acls.iter().all(|acl| acl.permission == AclPermission::Deny)
}

/// The peers of the open listener's port in the NetworkPolicy. Null stands for every address.
fn peers_of_open_port(simulation: &Simulation) -> Value {
    let policy = simulation.get("networkpolicies", "orders-brokers").unwrap();
    let rules = policy["spec"]["ingress"].as_array().unwrap();
    rules.iter().find(|rule| rule["ports"][0]["port"] == 9098).unwrap()["from"].clone()
}

#[test]
fn a_port_opens_to_more_clients_only_once_every_broker_asks_for_a_login() {
    for name in ["open", "renamed"] {
        on_one_thread(async {
            let mut simulation = open_cluster().await;
            simulation.api.state().assigns_addresses = true;
            let service = |simulation: &Simulation| {
                simulation
                    .get("services", &format!("orders-{name}-100"))
                    .unwrap()
                    .to_string()
            };
            let login = json!({"type": "ScramSha512"});
            let hardened =
                json!({"name": name, "port": 9098, "authentication": login, "exposure": {"type": "NodePort"}});

            simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
                remove(&mut cluster["spec"]);
                cluster["spec"]["listeners"].as_array_mut().unwrap().push(hardened);
                cluster["spec"]["maintenance"]["paused"] = json!(true);
            });
            assert!(
                simulation
                    .until(|simulation| exceptions(simulation)[0]["removed"] == true)
                    .await
            );

            assert_eq!(peers_of_open_port(&simulation)[0], open_listener()["allowedPeers"][0]);
            assert!(service(&simulation).contains("waits-for-restart"));
            assert!(simulation.until(has_only_denials).await);

            simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
                cluster["spec"]["maintenance"]["paused"] = json!(false);
            });
            assert!(
                simulation
                    .until(|simulation| peers_of_open_port(simulation).is_null())
                    .await
            );
            assert!(!service(&simulation).contains("waits-for-restart"));
        });
    }
}

#[test]
fn clients_without_a_login_cannot_use_the_groups_and_transactions_of_workers() {
    on_one_thread(async {
        let mut simulation = open_cluster().await;

        simulation.put_spec("KafkaConnect", "pipes", &json!({"cluster": "orders"}));

        let is_denial =
            |acl: &AclBinding| acl.permission == AclPermission::Deny && acl.resource_name.ends_with("connect-pipes.");
        assert!(
            simulation
                .until(|simulation| anonymous_acls(simulation).into_iter().filter(is_denial).count() == 3)
                .await
        );
    });
}

#[test]
fn without_the_chart_value_an_exception_can_only_shrink() {
    let peer = |peer: Value| json!({"allowedPeers": [peer]});
    let producer = |name: &str| json!({"type": "Producer", "topic": {"name": name, "patternType": "Prefixed"}});
    let resource_with = |listener_patch: &Value, role: Value| {
        let mut listener = open_listener();
        json_patch::merge(&mut listener, listener_patch);

        let mut resource = valid_resource();
        resource.spec.listeners.push(serde_json::from_value(listener).unwrap());
        resource.spec.security.authorization.anonymous = serde_json::from_value(json!({"roles": [role]})).unwrap();
        resource
    };
    let mut facts = facts();
    facts.accepted = Some(AcceptedSpec {
        generation: 1,
        spec: resource_with(&json!({}), producer("shop")).spec,
    });

    for (listener, role, is_valid) in [
        (json!({"exception": {"until": "2098-01-01"}}), producer("shop"), true),
        (json!({"exception": {"until": "2099-02-01"}}), producer("shop"), false),
        (
            peer(json!({"podSelector": {"matchLabels": {"app": "shop", "tier": "web"}}})),
            producer("shop"),
            true,
        ),
        (peer(json!({"podSelector": {}})), producer("shop"), false),
        (peer(json!({"namespaceSelector": {}})), producer("shop"), false),
        (peer(json!({"ipBlock": {"cidr": "0.0.0.0/0"}})), producer("shop"), false),
        (json!({}), producer("shop.carts"), true),
        (json!({}), producer("sh"), false),
        (json!({}), json!({"type": "Admin"}), false),
    ] {
        let resource = resource_with(&listener, role.clone());
        assert_eq!(validate(&resource, &facts).is_ok(), is_valid, "{listener} {role}");
    }
}

#[test]
fn plan_warns_if_clients_without_a_login_lose_their_roles() {
    on_one_thread(async {
        let simulation = open_cluster().await;
        let mut file = simulation.file();
        json_patch::merge(
            &mut file["spec"]["security"]["authorization"],
            &json!({"anonymous": null}),
        );

        let notes = simulation.plan(file).await.notes.concat();

        assert!(notes.contains("clients without a login lose ACLs"), "{notes}");
    });
}

#[test]
fn an_open_listener_that_is_kept_for_its_clients_is_reported() {
    on_one_thread(async {
        let mut simulation = open_cluster().await;

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            json_patch::merge(
                &mut cluster["spec"]["listeners"][2],
                &json!({"name": "legacy", "port": 9099}),
            );
        });
        let is_overlapping = |simulation: &Simulation| {
            simulation
                .get(CLUSTER.0, CLUSTER.1)
                .unwrap()
                .to_string()
                .contains("of listener open stays until 2")
        };
        assert!(simulation.until(is_overlapping).await);

        assert_eq!(exceptions(&simulation)[2]["listener"], "open");
    });
}
