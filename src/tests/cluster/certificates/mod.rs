//! Certificates over time, in the simulation: those of client listeners are renewed while brokers run, those between
//! nodes are loaded with the next restart, and CAs are replaced without breaking the trust of any node or client.

mod expiry;
mod external_ca;
mod keys;

use crate::tests::simulation::{CLUSTER, Fault, Simulation, clock, on_one_thread, sample, secrets, stride};
use productionkafka_decisions::pki::{self, AuthorityRequest, CertificateAuthority, KeyAlgorithm};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

const DAY: i64 = 86_400;
const BROKERS: [(i32, &str); 3] = [
    (100, "orders-brokers-100"),
    (101, "orders-brokers-101"),
    (102, "orders-brokers-102"),
];

fn texts(simulation: &Simulation, secret: &str) -> BTreeMap<String, String> {
    secrets::texts(&simulation.get("secrets", secret).unwrap())
}

fn ask(simulation: &Simulation, what: &str) {
    let now = json!(clock::now().to_string());
    simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
        resource["metadata"]["annotations"][format!("productionkafka.dev/{what}")] = now;
    });
}

/// Serial number in a broker's Secret for client listeners.
fn wanted(simulation: &Simulation, set: &str) -> String {
    let texts = texts(simulation, &format!("{set}-server-tls"));
    pki::inspect(&texts["server.pem"]).unwrap().serial_hex
}

/// Serial numbers of the certificates that client listeners present.
fn shown(simulation: &Simulation) -> Vec<String> {
    let state = simulation.kafka.state();
    let serial = |(id, _): (i32, &str)| state.read[&id]["server.pem"].clone();
    BROKERS.map(serial).to_vec()
}

fn all_wanted(simulation: &Simulation) -> Vec<String> {
    BROKERS.map(|(_, set)| wanted(simulation, set)).to_vec()
}

fn node_serials(simulation: &Simulation) -> Vec<String> {
    let state = simulation.api.state();
    let pods = state.of_kind("pods");
    let serial = |pod: &Value| pod["metadata"]["annotations"]["productionkafka.dev/certificate"].clone();
    pods.map(|(_, pod)| serial(pod).as_str().unwrap().to_owned()).collect()
}

fn authorities(simulation: &Simulation, secret: &str) -> usize {
    pki::trusts(&texts(simulation, secret)["ca.crt"]).len()
}

#[test]
fn renewed_listener_certificates_are_loaded_without_a_restart() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let before = shown(&simulation);
        let nodes = node_serials(&simulation);

        ask(&simulation, "renew-certificates");
        simulation.tick().await;
        simulation.tick().await;
        let condition = simulation.condition(CLUSTER.0, CLUSTER.1, "CertificatesValid");
        assert_eq!(condition["reason"], "Renewing", "{condition}");
        assert_eq!(shown(&simulation), before, "the kubelet hasn't brought them yet");

        simulation.settle().await.unwrap();
        assert_eq!(shown(&simulation), all_wanted(&simulation));
        assert!(shown(&simulation).iter().all(|serial| !before.contains(serial)));
        assert_eq!(node_serials(&simulation), nodes);
        assert_eq!(simulation.taken(), Vec::<String>::new());

        let condition = simulation.condition(CLUSTER.0, CLUSTER.1, "CertificatesValid");
        assert_eq!(condition["reason"], "Current", "{condition}");
        let reloads = simulation.kafka.state().told;
        assert!((3..=21).contains(&reloads), "{reloads}");
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn a_broker_that_does_not_reload_its_certificates_is_restarted_after_a_while() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().deaf.insert(101);

        ask(&simulation, "renew-certificates");
        for _ in 0..200 {
            simulation.tick().await;
        }
        assert_eq!(simulation.taken(), Vec::<String>::new(), "it has its time");

        assert!(simulation.until(|simulation| !simulation.taken().is_empty()).await);
        simulation.settle().await.unwrap();
        assert_eq!(simulation.taken(), ["orders-brokers-101-0"]);
        assert_eq!(shown(&simulation), all_wanted(&simulation));
        simulation.assert_no_violations();
    });
}

/// A network policy keeps the operator from checking what listeners present. It tells brokers to reload their
/// certificates while these are new, and then stops.
#[test]
fn brokers_reload_certificates_that_the_operator_cannot_check() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kafka.state().hidden = true;
        simulation.kill();

        Simulation::pass_time(DAY);
        simulation.stay_quiet().await.unwrap();
        assert_eq!(simulation.kafka.state().told, 0, "they were made with it");

        ask(&simulation, "renew-certificates");
        for _ in 0..400 {
            simulation.tick().await;
        }

        assert_eq!(shown(&simulation), all_wanted(&simulation));
        assert!(simulation.kafka.state().told > 3);
        simulation.stay_quiet().await.unwrap();
        assert_eq!(simulation.taken(), Vec::<String>::new());
        simulation.assert_no_violations();
    });
}

#[test]
fn node_certificates_wait_for_other_restarts_until_they_nearly_expire() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let first = node_serials(&simulation);

        Simulation::pass_time(200 * DAY);
        simulation.settle().await.unwrap();
        assert_eq!(
            (node_serials(&simulation), simulation.taken().len()),
            (first.clone(), 0)
        );

        let made = texts(&simulation, "orders-brokers-100-tls");
        let newest = pki::inspect(&made["node.pem"]).unwrap().serial_hex;
        assert!(!first.contains(&newest), "made anew in the middle of its life");
        assert_eq!(shown(&simulation), all_wanted(&simulation), "what clients see is newer");

        // A restart for another reason loads the new certificate.
        simulation.edit("pods", "orders-brokers-100-0", |pod| {
            pod["metadata"]["annotations"]["productionkafka.dev/restart"] = json!("now");
        });
        simulation.settle().await.unwrap();
        assert_eq!(simulation.taken(), ["orders-brokers-100-0"]);
        assert!(node_serials(&simulation).contains(&newest));

        // A new process of the operator knows which certificates the nodes have loaded.
        simulation.kill();
        Simulation::pass_time(134 * DAY);
        simulation.settle().await.unwrap();
        assert_eq!(simulation.taken().len(), 1);

        Simulation::pass_time(2 * DAY);
        simulation.settle().await.unwrap();
        assert_eq!(simulation.taken().len(), 6, "five still ran with the one that ends");
        assert!(node_serials(&simulation).iter().all(|serial| !first.contains(serial)));
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn a_request_for_new_node_certificates_restarts_every_node() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let first = node_serials(&simulation);

        ask(&simulation, "renew-node-certificates");
        simulation.settle().await.unwrap();

        assert_eq!(simulation.taken().len(), 6);
        assert!(node_serials(&simulation).iter().all(|serial| !first.contains(serial)));
        simulation.assert_no_violations();
    });
}

#[test]
fn a_request_without_a_valid_time_is_reported_and_changes_nothing() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let before = all_wanted(&simulation);

        simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
            resource["metadata"]["annotations"]["productionkafka.dev/replace-cluster-ca"] = json!("now");
        });
        simulation.tick().await;
        simulation.tick().await;

        let stalled = simulation.condition(CLUSTER.0, CLUSTER.1, "Stalled");
        assert_eq!(stalled["reason"], "RequestUnreadable");
        let message = stalled["message"].as_str().unwrap();
        assert!(
            message.contains("replace-cluster-ca") && message.contains("isn't a time"),
            "{message}"
        );
        assert_eq!(all_wanted(&simulation), before);
    });
}

#[test]
fn encryption_at_rest_is_reported_and_can_be_required() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let condition = |simulation: &Simulation| simulation.condition(CLUSTER.0, CLUSTER.1, "EncryptedAtRest");

        let encrypted = condition(&simulation);
        assert_eq!(
            (&encrypted["status"], &encrypted["reason"]),
            (&json!("Unknown"), &json!("NotShown")),
            "{encrypted}"
        );
        assert!(
            encrypted["message"]
                .as_str()
                .unwrap()
                .contains("provisioner simulated of StorageClass standard")
        );

        simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
            resource["spec"]["security"]["encryptionAtRest"] = json!({"requirement": "Require"});
        });
        simulation.tick().await;
        simulation.tick().await;
        let stalled = simulation.condition(CLUSTER.0, CLUSTER.1, "Stalled");
        assert!(
            stalled["message"]
                .as_str()
                .unwrap()
                .contains("isn't shown to be encrypted at rest"),
            "{stalled}"
        );
        assert_eq!(
            condition(&simulation)["status"],
            "Unknown",
            "what runs is told as before"
        );

        simulation.edit("storageclasses", "standard", |class| {
            class["metadata"]["annotations"]["productionkafka.dev/encrypted-at-rest"] = json!("LUKS on every machine");
        });
        Simulation::pass_time(60);
        simulation.settle().await.unwrap();
        let encrypted = condition(&simulation);
        assert_eq!(
            (&encrypted["status"], &encrypted["reason"]),
            (&json!("True"), &json!("ShownByStorageClass")),
            "{encrypted}"
        );
        assert!(encrypted["message"].as_str().unwrap().contains("LUKS on every machine"));

        // If the annotation is removed again, the cluster keeps running.
        simulation.edit("storageclasses", "standard", |class| {
            class["metadata"]["annotations"]
                .as_object_mut()
                .unwrap()
                .remove("productionkafka.dev/encrypted-at-rest");
        });
        simulation.kill();
        simulation.settle().await.unwrap_err();
        assert_eq!(condition(&simulation)["status"], "Unknown");
        let ready = simulation.condition(CLUSTER.0, CLUSTER.1, "Stalled");
        assert_eq!(ready["status"], "True", "{ready}");
        assert_eq!(simulation.taken(), Vec::<String>::new());
        simulation.assert_no_violations();
    });
}

/// Lets time pass until a CA is replaced. Fails if its Secret doesn't contain exactly the new CA then.
async fn replaced(simulation: &mut Simulation, secret: &str) -> Result<(), String> {
    for _ in 0..4 {
        simulation.settle().await?;
        Simulation::pass_time(7 * DAY);
    }
    simulation.settle().await?;

    let kept: Vec<String> = texts(simulation, secret).into_keys().collect();
    if kept != ["answered", "ca.crt", "ca.key"] {
        return Err(format!("{secret} holds {kept:?}"));
    }
    Ok(())
}

#[test]
fn the_cluster_ca_is_replaced_in_three_rolling_restarts() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let first = texts(&simulation, "orders-cluster-ca");
        let servers = all_wanted(&simulation);

        ask(&simulation, "replace-cluster-ca");
        simulation.settle().await.unwrap();
        assert_eq!(simulation.taken().len(), 6, "all nodes trust both");
        let both = texts(&simulation, "orders-cluster-ca");
        assert_eq!(both["ca.crt"], first["ca.crt"]);
        assert!(both.contains_key("next.crt") && both.contains_key("next.key"));
        assert_eq!(
            authorities(&simulation, "orders-cluster-ca-cert"),
            2,
            "clients are told of both"
        );
        assert_eq!(authorities(&simulation, "payments-app-kafka-credentials"), 2);

        let issuer = |pem: &str| pki::inspect(pem).unwrap().issuer;
        let before = issuer(&texts(&simulation, "orders-brokers-100-server-tls")["server.pem"]);
        let condition = simulation.condition(CLUSTER.0, CLUSTER.1, "CertificatesValid");
        let message = condition["message"].as_str().unwrap();
        assert!(message.contains("the cluster CA is being replaced"), "{message}");
        simulation.stay_quiet().await.unwrap();

        Simulation::pass_time(6 * DAY);
        simulation.settle().await.unwrap();
        assert_eq!(simulation.taken().len(), 6, "clients have a week");

        Simulation::pass_time(2 * DAY);
        simulation.settle().await.unwrap();
        assert_eq!(simulation.taken().len(), 18, "by the new one, then without the former");
        let last = texts(&simulation, "orders-cluster-ca");
        assert_eq!(last["ca.crt"], both["next.crt"]);
        assert_eq!(last.len(), 3, "{:?}", last.keys());
        assert_eq!(authorities(&simulation, "orders-cluster-ca-cert"), 1);

        let after = issuer(&texts(&simulation, "orders-brokers-100-server-tls")["server.pem"]);
        assert_ne!(before, after, "a name of its own");
        assert!(all_wanted(&simulation).iter().all(|serial| !servers.contains(serial)));
        assert_eq!(shown(&simulation), all_wanted(&simulation));
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn the_clients_ca_is_replaced_without_a_restart() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let user = texts(&simulation, "payments-mtls-kafka-credentials")["user.crt"].clone();
        let nodes = node_serials(&simulation);

        ask(&simulation, "replace-clients-ca");
        simulation.settle().await.unwrap();

        let during = texts(&simulation, "orders-clients-ca");
        assert!(during.contains_key("former.crt"), "{:?}", during.keys());
        let trusted = &texts(&simulation, "orders-brokers-100-server-tls")["clients-ca.crt"];
        assert_eq!(
            pki::trusts(trusted).len(),
            2,
            "applications have a week to take up theirs"
        );
        assert_ne!(texts(&simulation, "payments-mtls-kafka-credentials")["user.crt"], user);
        simulation.stay_quiet().await.unwrap();

        // After a restore from a backup, the operator isn't the only owner of the Secret's fields.
        let backup = simulation.get("secrets", "orders-clients-ca").unwrap();
        simulation.delete("secrets", "orders-clients-ca");
        simulation.put("secrets", "orders-clients-ca", backup);

        Simulation::pass_time(8 * DAY);
        replaced(&mut simulation, "orders-clients-ca").await.unwrap();

        assert!(!texts(&simulation, "orders-clients-ca").contains_key("former.crt"));
        let trusted = &texts(&simulation, "orders-brokers-100-server-tls")["clients-ca.crt"];
        assert_eq!(pki::trusts(trusted).len(), 1);
        assert_eq!(shown(&simulation), all_wanted(&simulation));
        assert_eq!((node_serials(&simulation), simulation.taken().len()), (nodes, 0));
        simulation.assert_no_violations();
    });
}

/// A CA that was created two days before it's needed.
fn authority() -> CertificateAuthority {
    let request = AuthorityRequest {
        common_name: "corporate".into(),
        organisation: Some("Example".into()),
        algorithm: KeyAlgorithm::EcdsaP256,
        lifetime: Duration::from_hours(24 * 1_000),
    };
    let made = clock::now() - jiff::SignedDuration::from_hours(48);
    CertificateAuthority::generate(&request, made).unwrap()
}

#[test]
fn a_ca_that_a_user_stores_as_the_next_one_is_used() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let given = authority();
        simulation.edit("secrets", "orders-cluster-ca", |secret| {
            secret["data"]["next.crt"] = secrets::encoded(given.cert_pem());
            secret["data"]["next.key"] = secrets::encoded(given.key_pem().expose());
        });

        ask(&simulation, "replace-cluster-ca");
        replaced(&mut simulation, "orders-cluster-ca").await.unwrap();

        assert_eq!(texts(&simulation, "orders-cluster-ca")["ca.crt"], given.cert_pem());
        simulation.assert_no_violations();
    });
}

#[test]
fn certificates_that_expired_without_an_operator_are_renewed() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let before = texts(&simulation, "orders-cluster-ca");

        simulation.kill();
        Simulation::pass_time(6 * 365 * DAY);
        simulation.settle().await.unwrap();

        let after = texts(&simulation, "orders-cluster-ca");
        assert_eq!(after["ca.key"], before["ca.key"]);
        assert_ne!(after["ca.crt"], before["ca.crt"], "the same key, certified anew");
        assert_eq!(shown(&simulation), all_wanted(&simulation));
        assert_eq!(simulation.taken().len(), 6, "all at once: none could talk to another");
        assert!(simulation.disruptions().values().all(|times| *times == 1));
        let condition = simulation.condition(CLUSTER.0, CLUSTER.1, "CertificatesValid");
        assert_eq!(condition["status"], "True", "{condition}");
        simulation.stay_quiet().await.unwrap();

        let violations = simulation.violations();
        assert!(
            violations
                .iter()
                .all(|violation| violation.contains("others were down")),
            "{violations:?}"
        );
    });
}

/// The operator is killed at a write of the replacement, another one in each run. The replacement must continue, and
/// trust must never break.
#[test]
fn a_ca_replacement_continues_after_the_operator_is_killed() {
    on_one_thread(async {
        let mut failures = Vec::new();
        let mut writes = usize::MAX;
        let mut number = sample(1..=stride(29), 29)[0];
        while number < writes {
            let mut simulation = Simulation::ready().await;
            let before = simulation.writes();
            ask(&simulation, "replace-cluster-ca");
            let fault = if number.is_multiple_of(2) {
                Fault::KillBefore
            } else {
                Fault::KillUnanswered
            };
            simulation.arm_fault((before + number, fault));

            if let Err(problem) = replaced(&mut simulation, "orders-cluster-ca").await {
                failures.push(format!("write {number}: {problem}"));
            }

            writes = simulation.writes() - before;
            let violations = simulation.violations();
            failures.extend(violations.into_iter().map(|what| format!("write {number}: {what}")));
            let rolled = simulation.taken().len();
            if !(18..=24).contains(&rolled) {
                failures.push(format!("write {number}: {rolled} pods were taken"));
            }

            number += stride(29);
        }

        assert_eq!(failures, Vec::<String>::new());
    });
}

/// Node certificates that are renewed during an overlap don't delay the replacement: nodes that still run with the
/// former ones trust the same CAs.
#[test]
fn a_ca_replacement_ends_although_certificates_are_renewed_during_it() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
            let tls =
                json!({"nodeLeafLifetime": "20d", "leafLifetime": "10d", "renewBefore": "2d", "trustOverlap": "14d"});
            resource["spec"]["security"]["tls"] = tls;
        });

        ask(&simulation, "renew-node-certificates");
        simulation.settle().await.unwrap();
        ask(&simulation, "replace-cluster-ca");
        simulation.settle().await.unwrap();
        let before = simulation.taken().len();

        // More than half of the node certificates' lifetime, but before the end of the overlap.
        Simulation::pass_time(11 * DAY);
        simulation.settle().await.unwrap();
        assert_eq!(simulation.taken().len(), before, "renewed by time");

        Simulation::pass_time(4 * DAY);
        simulation.settle().await.unwrap();
        assert_eq!(simulation.taken().len(), before + 12);
        assert!(!texts(&simulation, "orders-cluster-ca").contains_key("former.crt"));
        simulation.assert_no_violations();
    });
}

/// An application has created a topic with one replica per partition, on every broker. If that blocked restarts for
/// good, all certificates would expire.
#[test]
fn topics_without_a_spare_replica_do_not_let_certificates_expire() {
    for combined in [false, true] {
        on_one_thread(async {
            let mut simulation = Simulation::new(None);
            simulation.create();
            if combined {
                simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
                    let pools = resource["spec"]["nodePools"].as_array_mut().unwrap();
                    pools.remove(0);
                    pools[0]["roles"] = json!(["Controller", "Broker"]);
                });
            }
            simulation.settle().await.unwrap();

            let brokers = simulation.kafka.brokers_up();
            let mut single = simulation.kafka.state().topics["payments"].clone();
            single.replicas = brokers.iter().map(|id| vec![*id]).collect();
            single.config.insert("min.insync.replicas".into(), "1".into());
            simulation.kafka.state().topics.insert("single".into(), single);

            Simulation::pass_time(190 * DAY);
            simulation.settle().await.unwrap();
            // The former certificates are valid for 25 more days, and below for 14.
            Simulation::pass_time(150 * DAY);
            for _ in 0..60 {
                simulation.tick().await;
            }
            let taken = simulation.taken();
            assert!(!taken.iter().any(|pod| pod.contains("brokers")), "{taken:?}");

            Simulation::pass_time(11 * DAY);
            simulation.settle().await.unwrap();
            let all = if combined { 3 } else { 6 };
            assert_eq!(simulation.taken().len(), all, "{:?}", simulation.taken());
            simulation.assert_no_violations();
        });
    }
}

#[test]
fn a_secret_that_somebody_has_changed_is_repaired() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let (name, other) = ("orders-brokers-100-tls", "orders-brokers-101-tls");
        let before = texts(&simulation, name);
        let pods = simulation.pod_uids();

        let certificate = simulation.get("secrets", other).unwrap()["data"]["node.pem"].clone();
        simulation.edit("secrets", name, |secret| secret["data"]["node.pem"] = certificate);
        assert_ne!(texts(&simulation, name), before);

        Simulation::pass_time(300);
        assert!(simulation.until(|simulation| texts(simulation, name) == before).await);
        simulation.settle().await.unwrap();
        assert_eq!(simulation.pod_uids(), pods);
    });
}

#[test]
fn an_unreadable_list_of_former_certificates_gets_an_event() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.kill();
        simulation.edit("secrets", "orders-brokers-100-tls", |secret| {
            secret["data"]["former.json"] = secrets::encoded("{");
        });

        simulation.settle().await.unwrap();

        let events = simulation.api.state().events.clone();
        let event = events
            .iter()
            .find(|event| event["reason"] == "FormerCertificatesUnreadable");
        let note = event.unwrap()["note"].as_str().unwrap();
        assert!(note.contains("former.json in Secret orders-brokers-100-tls"), "{note}");
    });
}
