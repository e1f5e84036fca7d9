//! CAs from outside, such as from cert-manager, in the simulation. The operator waits for them and never creates them,
//! applies changes, and continues with the last known CA if the Secret is missing. Certificates from the CA's own
//! issuer are not accepted.

use crate::tests::simulation::user_secrets::{DAY, new_ca};
use crate::tests::simulation::{CLUSTER, Simulation, clock, on_one_thread, secrets};
use productionkafka_decisions::pki::{self, CertificateAuthority};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

fn authority(name: &str) -> CertificateAuthority {
    new_ca(name, 1_000)
}

fn texts(simulation: &Simulation, secret: &str) -> BTreeMap<String, String> {
    secrets::texts(&simulation.get("secrets", secret).unwrap())
}

fn name(pem: &str) -> String {
    pki::inspect(pem).unwrap().subject_cn
}

fn reason(simulation: &Simulation) -> String {
    let condition = simulation.condition(CLUSTER.0, CLUSTER.1, "CertificatesValid");
    condition["reason"].as_str().unwrap_or_default().to_owned()
}

/// A ready cluster with external CAs. Checks that the operator waits for their Secrets.
async fn given() -> (Simulation, CertificateAuthority) {
    let mut simulation = Simulation::new(None);
    simulation.create();
    simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
        resource["spec"]["security"]["tls"] = json!({
            "clusterAuthority": {"secretName": "for-nodes"}, "clientsAuthority": {"secretName": "for-clients"},
        });
    });

    let is_reported = simulation
        .until(|simulation| {
            let resource = simulation.get(CLUSTER.0, CLUSTER.1).unwrap_or_default();
            resource["status"].to_string().contains("Secret kafka/for-")
        })
        .await;
    assert!(is_reported, "nobody says what is missing");
    assert!(simulation.get("secrets", "orders-cluster-ca").is_none(), "it was made");
    assert!(simulation.get("statefulsets", "orders-brokers-100").is_none());

    let root = authority("root");
    simulation.put_ca("for-nodes", &authority("nodes"), &root);
    simulation.put_ca("for-clients", &authority("clients"), &root);
    simulation.settle().await.unwrap();
    (simulation, root)
}

#[test]
fn an_external_ca_is_trusted_without_its_issuer() {
    on_one_thread(async {
        let (simulation, _) = given().await;

        assert_eq!(name(&texts(&simulation, "orders-cluster-ca")["ca.crt"]), "nodes");
        let server = texts(&simulation, "orders-brokers-100-server-tls");
        let trusted = |pem: &str| pki::trusts(pem).len();
        assert_eq!(name(&server["clients-ca.crt"]), "clients");
        assert_eq!(
            trusted(&server["clients-ca.crt"]),
            1,
            "whoever the root signs isn't a user"
        );

        let node = texts(&simulation, "orders-brokers-100-tls");
        assert_eq!(
            trusted(&node["cluster-ca.crt"]),
            1,
            "whoever the root signs isn't a node"
        );

        let public = texts(&simulation, "orders-cluster-ca-cert");
        assert_eq!(trusted(&public["ca.crt"]), 2, "applications are told of the root");
        simulation.assert_no_violations();
    });
}

#[test]
fn changes_of_an_external_ca_are_applied() {
    on_one_thread(async {
        let (mut simulation, root) = given().await;

        // The same key with a new certificate: nothing restarts, and no certificate is issued.
        let key = texts(&simulation, "orders-clients-ca")["ca.key"].clone();
        let known = CertificateAuthority::from_pem(&texts(&simulation, "orders-clients-ca")["ca.crt"], &key).unwrap();
        let renewed = known.renewed(Duration::from_hours(24 * 2_000), clock::now()).unwrap();
        simulation.put_ca("for-clients", &renewed, &root);
        Simulation::pass_time(DAY);
        simulation.settle().await.unwrap();
        let stored = texts(&simulation, "orders-clients-ca");
        assert!(stored["ca.crt"].starts_with(renewed.cert_pem().trim_end()) && stored["ca.key"] == key);
        assert!(!stored.contains_key("former.crt"));

        // Another key: both CAs are trusted for the overlap.
        simulation.put_ca("for-clients", &authority("newer"), &root);
        Simulation::pass_time(DAY);
        simulation.settle().await.unwrap();
        let stored = texts(&simulation, "orders-clients-ca");
        assert_eq!(
            (name(&stored["ca.crt"]), name(&stored["former.crt"])),
            ("newer".into(), "clients".into())
        );
        let server = texts(&simulation, "orders-brokers-100-server-tls");
        assert_eq!(pki::trusts(&server["clients-ca.crt"]).len(), 2);

        Simulation::pass_time(8 * DAY);
        simulation.settle().await.unwrap();
        let server = texts(&simulation, "orders-brokers-100-server-tls");
        assert_eq!(pki::trusts(&server["clients-ca.crt"]).len(), 1);
        assert_eq!(simulation.taken().len(), 0, "nothing restarts for it");
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn a_missing_external_ca_is_reported_and_changes_nothing() {
    on_one_thread(async {
        let (mut simulation, root) = given().await;
        let before = texts(&simulation, "orders-cluster-ca");

        simulation.delete("secrets", "for-nodes");
        Simulation::pass_time(DAY);
        simulation.settle().await.unwrap();
        assert_eq!(reason(&simulation), "AuthorityNotGiven");

        // The operator must not replace an external CA, even if asked to.
        let now = json!(clock::now().to_string());
        simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
            resource["metadata"]["annotations"]["productionkafka.dev/replace-cluster-ca"] = now;
        });
        simulation.settle().await.unwrap();
        assert_eq!(texts(&simulation, "orders-cluster-ca"), before);
        assert_eq!(simulation.taken().len(), 0);

        let key = &before["ca.key"];
        simulation.put_ca(
            "for-nodes",
            &CertificateAuthority::from_pem(&before["ca.crt"], key).unwrap(),
            &root,
        );
        Simulation::pass_time(DAY);
        simulation.settle().await.unwrap();
        assert_eq!(reason(&simulation), "Current");
        assert_eq!(
            simulation
                .get("secrets", "for-nodes")
                .map(|secret| secret["metadata"]["ownerReferences"].clone()),
            Some(Value::Null)
        );
        simulation.assert_no_violations();
    });
}

/// The Secret that the operator would create exists already and has the operator's label, so no field of the resource
/// is needed. A Secret without the label belongs to somebody else, and the operator never writes it.
#[test]
fn a_ca_in_an_existing_secret_of_the_operator_is_used() {
    on_one_thread(async {
        let mut simulation = Simulation::new(None);
        let given = authority("brought");
        let data = json!({
            "ca.crt": secrets::encoded(given.cert_pem()), "ca.key": secrets::encoded(given.key_pem().expose()),
        });
        let labels = json!({"app.kubernetes.io/managed-by": "productionkafka"});
        let metadata = json!({"name": "orders-cluster-ca", "namespace": "kafka", "labels": labels});
        let object = json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data});
        simulation.put("secrets", "orders-cluster-ca", object);

        simulation.create();
        simulation.settle().await.unwrap();

        assert_eq!(name(&texts(&simulation, "orders-cluster-ca")["ca.crt"]), "brought");
        simulation.assert_no_violations();
    });
}

/// A CA that `issuer` has signed.
fn below(issuer: &CertificateAuthority) -> CertificateAuthority {
    let issuer = rcgen::Issuer::from_ca_cert_pem(
        issuer.cert_pem(),
        rcgen::KeyPair::from_pem(issuer.key_pem().expose()).unwrap(),
    )
    .unwrap();

    let key = rcgen::KeyPair::generate().unwrap();
    let mut parameters = rcgen::CertificateParams::default();
    parameters.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    parameters.key_usages = vec![rcgen::KeyUsagePurpose::KeyCertSign];

    CertificateAuthority::from_pem(
        &parameters.signed_by(&key, &issuer).unwrap().pem(),
        &key.serialize_pem(),
    )
    .unwrap()
}

#[test]
fn a_new_cluster_gets_no_cas_of_which_one_has_signed_the_other() {
    for case in [
        "signed",
        "signed the other way",
        "through another CA",
        "the same key",
        "siblings",
    ] {
        on_one_thread(async {
            let mut simulation = Simulation::new(None);
            let upper = authority("upper");
            let middle = below(&upper);
            let (nodes, clients, issuer) = match case {
                "signed" => (upper.clone(), middle, upper),
                "signed the other way" => (middle, upper.clone(), upper),
                "through another CA" => (upper, below(&middle), middle),
                "the same key" => (upper.clone(), upper.clone(), upper),
                _ => (middle, below(&upper), upper),
            };

            simulation.put_ca("for-nodes", &nodes, &nodes);
            simulation.put_ca("for-clients", &clients, &issuer);
            simulation.create();
            simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
                resource["spec"]["security"]["tls"] = json!({
                    "clusterAuthority": {"secretName": "for-nodes"},
                    "clientsAuthority": {"secretName": "for-clients"},
                });
            });

            let plan = json!(simulation.plan(simulation.file()).await).to_string();
            assert_eq!(plan.contains("isn't independent"), case != "siblings", "{case}: {plan}");

            simulation.work_without_kubernetes(5).await;
            let says = simulation.condition(CLUSTER.0, CLUSTER.1, "Reconciling")["message"].to_string();
            let is_rejected =
                simulation.get("secrets", "orders-clients-ca").is_none() && says.contains("isn't independent");
            assert_eq!(is_rejected, case != "siblings", "{case}: {says}");
        });
    }
}

#[test]
fn a_stacked_ca_replaces_no_other_and_one_that_is_in_use_is_reported() {
    on_one_thread(async {
        let (mut simulation, root) = given().await;
        let secure = |simulation: &Simulation| simulation.condition(CLUSTER.0, CLUSTER.1, "Secure")["reason"].clone();
        let of_nodes = texts(&simulation, "for-nodes");
        let of_nodes = CertificateAuthority::from_pem(&of_nodes["tls.crt"], &of_nodes["tls.key"]).unwrap();
        let before = texts(&simulation, "orders-clients-ca");
        let stacked = below(&of_nodes);

        simulation.put_ca("for-clients", &stacked, &of_nodes);
        let notes = simulation.plan(simulation.file()).await.notes.join("\n");
        assert!(
            notes.contains("isn't independent") && !notes.contains("would be replaced"),
            "{notes}"
        );

        Simulation::pass_time(600);
        assert!(
            simulation
                .until(|simulation| reason(simulation) == "AuthorityNotGiven")
                .await
        );
        assert_eq!(texts(&simulation, "orders-clients-ca"), before);

        // As an earlier operator has copied it.
        simulation.kill();
        simulation.edit("secrets", "orders-clients-ca", |secret| {
            secret["data"]["next.crt"] = secrets::encoded(stacked.cert_pem());
            secret["data"]["next.key"] = secrets::encoded(stacked.key_pem().expose());
        });
        assert!(
            simulation
                .until(|simulation| secure(simulation) == "StackedCertificateAuthorities")
                .await
        );

        simulation.put_ca("for-clients", &authority("independent"), &root);
        for _ in 0..6 {
            Simulation::pass_time(8 * DAY);
            crate::tests::incidents::ticks(&mut simulation, 70).await;
        }
        assert_ne!(secure(&simulation), "StackedCertificateAuthorities");
    });
}

#[test]
fn no_plugin_gets_the_key_of_an_external_ca_and_no_config_map_that_of_a_bucket() {
    on_one_thread(async {
        let (mut simulation, _) = given().await;
        let says = |simulation: &Simulation, kind: &str, name: &str, text: &str| {
            simulation.get(kind, name).unwrap()["status"].to_string().contains(text)
        };

        simulation.put_spec(
            "KafkaConnect",
            "pipes",
            &json!({"cluster": "orders", "secrets": ["for-nodes"]}),
        );
        assert!(
            simulation
                .until(|simulation| says(simulation, "kafkaconnects", "pipes", "has keys of the operator"))
                .await
        );

        for key in [
            "azure.sas.token",
            "azure.connection.string",
            "gcs.credentials.json",
            "aws.session.token",
        ] {
            let plugin = json!({"image": "example.com/plugin:1", "directory": "/plugin"});
            let storage =
                json!({"plugin": plugin, "className": "a.B", "secrets": ["for-clients"], "config": {key: "text"}});
            simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
                cluster["spec"]["tieredStorage"] = storage;
            });

            let finding = format!("{key}]: is a secret");
            assert!(
                simulation
                    .until(|simulation| says(simulation, CLUSTER.0, CLUSTER.1, &finding))
                    .await,
                "{key}"
            );
            assert!(says(&simulation, CLUSTER.0, CLUSTER.1, "has the key of a CA"));
        }
    });
}

#[test]
fn an_external_ca_gets_a_warning_a_month_before_its_end_and_is_renewed_on_request() {
    on_one_thread(async {
        let (mut simulation, _) = given().await;
        let present = texts(&simulation, "for-nodes");
        let ca = CertificateAuthority::from_pem(&present["tls.crt"], &present["tls.key"]).unwrap();
        let ending = ca
            .renewed(
                Duration::from_hours(24 * 365),
                clock::now() - Duration::from_hours(24 * 340),
            )
            .unwrap();

        let mut file = simulation.file();
        file["spec"]["security"]["tls"]["caSecretAlias"] = json!("old-cluster-ca-cert");
        assert!(
            simulation
                .plan(file)
                .await
                .notes
                .concat()
                .contains("Secret old-cluster-ca-cert is created")
        );

        simulation.put_ca("for-nodes", &ending, &ending);
        Simulation::pass_time(600);
        assert!(simulation.until(|simulation| reason(simulation) == "CaExpiring").await);

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            let tls = json!({"clusterAuthority": {"renew": true}, "caSecretAlias": "old-cluster-ca-cert"});
            json_patch::merge(&mut cluster["spec"]["security"]["tls"], &tls);
        });
        simulation.settle().await.unwrap();
        Simulation::pass_time(30 * DAY);
        simulation.settle().await.unwrap();

        let renewed = &texts(&simulation, "orders-cluster-ca")["ca.crt"];
        assert!(pki::inspect(renewed).unwrap().not_after > clock::now());
        assert_eq!(pki::trusts(renewed), pki::trusts(ending.cert_pem()));
        assert_eq!(
            simulation.get("secrets", "old-cluster-ca-cert").unwrap()["data"]["ca.crt"],
            secrets::encoded(renewed)
        );
        assert_eq!(reason(&simulation), "Current");
        simulation.stay_quiet().await.unwrap();
    });
}

#[test]
fn workers_that_mount_the_secret_of_an_external_ca_already_lose_it() {
    on_one_thread(async {
        let (mut simulation, _) = given().await;
        let replicas =
            |simulation: &Simulation| simulation.get("statefulsets", "connect-pipes")?["spec"]["replicas"].as_i64();
        simulation.put_spec("KafkaConnect", "pipes", &json!({"cluster": "orders", "replicas": 1}));
        assert!(simulation.until(|now| replicas(now) == Some(1)).await);

        // As version 0.3.0 has left them.
        simulation.edit("statefulsets", "connect-pipes", |set| {
            let volumes = set["spec"]["template"]["spec"]["volumes"].as_array_mut().unwrap();
            volumes.push(json!({"name": "ca", "secret": {"secretName": "for-nodes"}}));
        });
        simulation.kill();

        let spec = json!({"cluster": "orders", "replicas": 2, "secrets": ["for-nodes"]});
        simulation.put_spec("KafkaConnect", "pipes", &spec);
        crate::tests::connect::says(&mut simulation, "kafkaconnects", "pipes", "InvalidSpec").await;
        assert_eq!(replicas(&simulation), Some(1));

        let set = simulation.get("statefulsets", "connect-pipes").unwrap();
        assert!(!set["spec"]["template"].to_string().contains("for-nodes"));
    });
}
