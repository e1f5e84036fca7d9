//! Certificates that somebody else renews, in the simulation: the operator warns before they expire, names the Secret once
//! they have, and has a way out of an expired or mistaken CA.

use crate::overview::entry::Health;
use crate::overview::runbook::Runbook;
use crate::tests::incidents::ticks;
use crate::tests::simulation::user_secrets::{DAY, days, hosts_of, new_ca, server_certificate};
use crate::tests::simulation::{CLUSTER, Fault, Simulation, clock, on_one_thread, secrets};
use productionkafka_decisions::pki::{self, CertificateAuthority};
use serde_json::{Value, json};

fn condition(simulation: &Simulation) -> Value {
    simulation.condition(CLUSTER.0, CLUSTER.1, "CertificatesValid")
}

fn assert_says(simulation: &Simulation, reason: &str, words: &[&str]) {
    let condition = condition(simulation);
    assert_eq!(condition["reason"], reason, "{condition}");
    for word in words {
        assert!(
            condition["message"].as_str().unwrap().contains(word),
            "{word} in {condition}"
        );
    }
}

fn assert_asks_to_fix(simulation: &Simulation, words: &str) {
    let next = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["nextAction"].clone();
    let next = next.as_str().unwrap();
    assert!(next.starts_with("fix: ") && next.contains(words), "{next}");
}

fn edit(simulation: &Simulation, patch: &Value) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        json_patch::merge(&mut cluster["spec"], patch);
    });
}

fn set_cluster_ca(simulation: &Simulation, secret: Option<&str>) {
    let ca = secret.map(|name| json!({"secretName": name}));
    edit(simulation, &json!({"security": {"tls": {"clusterAuthority": ca}}}));
}

fn give_ca(simulation: &Simulation, name: &str, days: u64) -> CertificateAuthority {
    let ca = new_ca(name, days);
    simulation.put_ca("company-ca", &ca, &ca);
    ca
}

fn use_own_certificate(resource: &mut Value) {
    resource["spec"]["listeners"][0]["certificate"] = json!({"secretName": "edge"});
}

/// The operator reads the Secrets of users again, and brokers get what has changed.
async fn after(simulation: &mut Simulation, seconds: i64) {
    Simulation::pass_time(seconds);
    ticks(simulation, 45).await;
}

/// The names of the CAs that applications trust.
fn trusted(simulation: &Simulation) -> Vec<String> {
    let pem = &secrets::texts(&simulation.get("secrets", "orders-cluster-ca-cert").unwrap())["ca.crt"];
    let blocks = pem.split_inclusive("-----END CERTIFICATE-----\n");
    blocks.map(|block| pki::inspect(block).unwrap().subject_cn).collect()
}

async fn with_ca(days: u64) -> Simulation {
    let mut simulation = Simulation::new(None);
    give_ca(&simulation, "first", days);
    simulation.create();
    set_cluster_ca(&simulation, Some("company-ca"));
    simulation.settle().await.unwrap();
    simulation
}

/// The parts of the Secret `edge`, which a renewal may change one by one.
struct OwnSecret {
    ca: CertificateAuthority,
    leaf: pki::Leaf,
}

impl OwnSecret {
    fn new() -> Self {
        let ca = new_ca("issuer", 5_000);
        let leaf = server_certificate(&ca, hosts_of("scram"), 90);
        Self { ca, leaf }
    }

    /// Another certificate for the same name and key of the issuer.
    fn issuer_for(&self, lifetime_days: u64) -> String {
        self.ca.renewed(days(lifetime_days), clock::now()).unwrap().own_pem()
    }

    fn put(&self, simulation: &Simulation, issuers: &str, cas: &str) {
        let leaf = self.leaf.cert_pem.replace(self.ca.cert_pem(), "");
        let chain = format!("{leaf}{issuers}");
        let key = self.leaf.key_pem.expose();
        simulation.put_secret("edge", &[("tls.crt", &chain), ("tls.key", key), ("ca.crt", cas)]);
    }
}

fn served_by_broker(simulation: &Simulation) -> String {
    simulation.kafka.state().read[&100]["scram.pem"].clone()
}

async fn with_own_certificate(days: u64) -> Simulation {
    let mut simulation = Simulation::new(None);
    simulation.put_certificate("edge", hosts_of("scram"), days);
    simulation.create();
    simulation.edit(CLUSTER.0, CLUSTER.1, use_own_certificate);
    simulation.settle().await.unwrap();
    simulation
}

/// Nodes whose certificates have expired restart together.
fn assert_no_other_violations(simulation: &Simulation) {
    let mut violations = simulation.violations();
    violations.retain(|violation| !violation.contains("others were down"));
    assert_eq!(violations, [""; 0]);
}

#[test]
fn the_certificate_of_a_listener_gets_a_warning_and_is_critical_once_it_has_expired() {
    on_one_thread(async {
        let end = clock::now().as_second() + 20 * DAY;
        let mut simulation = with_own_certificate(20).await;
        assert_says(&simulation, "Current", &["2026-06-21"]);
        let series = r#"certificate_expiry_timestamp_seconds{namespace="kafka",name="orders",secret="edge"}"#;
        assert!(simulation.metrics().contains(&format!("{series} {end}\n")));

        after(&mut simulation, 7 * DAY).await;
        assert_says(
            &simulation,
            "ExpiresSoon",
            &["listener scram in Secret edge expires at 2026-06-21"],
        );
        assert_eq!(simulation.overview().diagnosis.health, Health::Warning);
        assert_eq!(simulation.gauge("certificates_valid"), "1", "nobody is paged yet");

        after(&mut simulation, 12 * DAY + 3_600).await;
        assert_says(&simulation, "Expiring", &["Secret edge"]);
        assert_asks_to_fix(&simulation, "Secret edge expires at");

        after(&mut simulation, DAY).await;
        let headline = simulation.overview().diagnosis;
        assert_eq!(headline.health, Health::Critical);
        assert!(headline.message.contains("Secret edge expired at"), "{headline:?}");
        assert_eq!(
            simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"]["cause"],
            headline.reason
        );

        // The outage lasts until the brokers have loaded the new certificate.
        simulation.kafka.state().deaf.insert(100);
        simulation.put_certificate("edge", hosts_of("scram"), 90);
        after(&mut simulation, 61).await;
        assert_says(&simulation, "Expired", &["brokers load the new certificate"]);

        simulation.kafka.state().deaf.clear();
        after(&mut simulation, 61).await;
        assert_eq!(simulation.overview().diagnosis.health, Health::Healthy);
        assert_eq!(simulation.taken(), [""; 0]);
    });
}

#[test]
fn a_short_certificate_of_cert_manager_gets_a_warning_only_when_its_renewal_is_late() {
    on_one_thread(async {
        let mut simulation = with_own_certificate(6).await;
        assert_says(&simulation, "ExpiresSoon", &[]);

        simulation.edit("secrets", "edge", |secret| {
            secret["metadata"]["annotations"] = json!({"cert-manager.io/certificate-name": "edge"});
        });
        after(&mut simulation, 4 * DAY).await;
        assert_says(&simulation, "Current", &[]);

        after(&mut simulation, DAY).await;
        assert_says(&simulation, "ExpiresSoon", &["Secret edge"]);
    });
}

#[test]
fn the_chain_of_a_listener_and_the_certificates_of_mirrors_and_buckets_are_watched() {
    on_one_thread(async {
        let mut simulation = with_own_certificate(90).await;
        let ending = new_ca("ending", 5);
        let ending = ending.cert_pem();

        let own = OwnSecret::new();
        own.put(&simulation, &own.issuer_for(5), "");
        simulation.put_secret("east", &[("ca.crt", ending), ("user.crt", ending)]);
        simulation.put_secret("s3", &[("ca.crt", ending)]);
        let source =
            json!({"bootstrapServers": ["east:9092"], "authentication": {"type": "Mtls", "secretName": "east"}});
        let topics = json!([{"name": "copied"}]);
        simulation.put_spec(
            "KafkaMirror",
            "east",
            &json!({"cluster": "orders", "source": source, "topics": topics}),
        );
        let storage = json!({"url": "s3://backups/orders", "secretName": "s3"});
        simulation.put_spec(
            "KafkaBackup",
            "daily",
            &json!({"cluster": "orders", "storage": storage}),
        );
        after(&mut simulation, 61).await;

        let subjects = [
            "an issuer of the certificate of listener scram in Secret edge",
            "the CA of the bucket of backup daily in Secret s3",
            "the CA of the source of mirror east in Secret east",
            "the certificate of mirror east in Secret east",
        ];
        assert_says(&simulation, "ExpiresSoon", &subjects);

        simulation.put_certificate("edge", hosts_of("scram"), 90);
        after(&mut simulation, 6 * DAY).await;
        assert_says(&simulation, "Expired", &subjects[1..]);
        assert!(simulation.is_ready(), "clients can still connect");
    });
}

#[test]
fn a_certificate_that_is_missing_a_host_does_not_reach_a_listener_that_works() {
    on_one_thread(async {
        let only_bootstrap = || vec!["orders-scram-bootstrap.kafka.svc".to_owned()];
        let host = "orders-brokers-100-0.orders-nodes.kafka.svc";
        let is_rejected = |simulation: &Simulation| {
            let stalled = simulation.condition(CLUSTER.0, CLUSTER.1, "Stalled");
            stalled["status"] == "True" && stalled.to_string().contains(host)
        };

        let mut simulation = Simulation::ready().await;
        simulation.put_certificate("edge", only_bootstrap(), 90);
        let mut file = simulation.file();
        use_own_certificate(&mut file);
        let findings = json!(simulation.plan(file).await.findings).to_string();
        assert!(findings.contains(host), "{findings}");

        simulation.edit(CLUSTER.0, CLUSTER.1, use_own_certificate);
        after(&mut simulation, 0).await;
        assert!(is_rejected(&simulation));
        assert_eq!(simulation.taken(), [""; 0]);

        simulation.put_certificate("edge", hosts_of("scram"), 90);
        simulation.settle().await.unwrap();
        let served = served_by_broker(&simulation);

        // The same mistake in a renewal.
        simulation.put_certificate("edge", only_bootstrap(), 90);
        after(&mut simulation, 61).await;
        assert!(is_rejected(&simulation));
        assert_eq!(served_by_broker(&simulation), served);
    });
}

#[test]
fn the_hosts_that_a_new_listener_is_missing_are_reported() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.put_certificate("edge", vec!["bootstrap.example.com".to_owned()], 90);
        let add = |resource: &mut Value, exposure: Value| {
            resource["spec"]["listeners"].as_array_mut().unwrap().push(json!({
                "name": "edge", "port": 9097, "authentication": {"type": "ScramSha512"}, "exposure": exposure,
                "certificate": {"secretName": "edge"},
            }));
        };

        let mut file = simulation.file();
        add(
            &mut file,
            json!({"type": "LoadBalancer", "loadBalancer": {"domain": "example.com"}}),
        );
        let findings = simulation.plan(file).await.warnings;
        let warnings: String = findings.iter().map(ToString::to_string).collect();
        let hosts = "valid for broker-100.example.com, broker-101.example.com, broker-102.example.com:";
        assert!(warnings.contains(hosts), "{warnings}");

        simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
            add(resource, json!({"type": "Internal"}));
        });
        simulation.settle().await.unwrap();
        assert_says(
            &simulation,
            "NamesMissing",
            &["listener edge", "orders-edge-bootstrap.kafka.svc"],
        );
        assert_eq!(
            simulation.overview().diagnosis.health,
            Health::Warning,
            "two other listeners work"
        );
        assert_asks_to_fix(&simulation, "listener edge");
    });
}

#[test]
fn an_expired_ca_is_critical_and_is_replaced_at_once_by_one_with_another_key() {
    on_one_thread(async {
        let mut simulation = with_ca(40).await;
        after(&mut simulation, 41 * DAY).await;

        let entry = simulation.overview();
        let headline = &entry.diagnosis;
        assert_eq!(headline.health, Health::Critical, "{headline:?}");
        assert!(
            headline
                .message
                .contains("the cluster CA in Secret company-ca expired at"),
            "{headline:?}"
        );
        assert_eq!(headline.runbook, Some(Runbook::CertificateExpiry));
        assert!(
            entry.replication.is_none(),
            "the last observation isn't shown as current"
        );

        give_ca(&simulation, "second", 1_000);
        simulation.settle().await.unwrap();

        assert_eq!(trusted(&simulation), ["second"]);
        assert_says(&simulation, "Current", &[]);
        assert!(
            simulation.disruptions().values().eq(&[1; 6]),
            "{:?}",
            simulation.disruptions()
        );
        assert_no_other_violations(&simulation);
    });
}

#[test]
fn the_replacement_of_an_expired_ca_continues_after_the_operator_is_killed() {
    for write in [1, 2, 5] {
        on_one_thread(async {
            let mut simulation = with_ca(40).await;
            after(&mut simulation, 41 * DAY).await;

            give_ca(&simulation, "second", 1_000);
            simulation.arm_fault((simulation.writes() + write, Fault::KillAfter));
            simulation.settle().await.unwrap();

            assert_eq!(simulation.deaths, 1);
            assert_eq!(trusted(&simulation), ["second"]);
            assert_no_other_violations(&simulation);
        });
    }
}

#[test]
fn no_overlap_outlasts_the_old_ca() {
    on_one_thread(async {
        let mut simulation = with_ca(4).await;
        give_ca(&simulation, "second", 1_000);
        after(&mut simulation, 301).await;
        simulation.settle().await.unwrap();
        assert_says(
            &simulation,
            "CaExpiring",
            &["from 2026-06-04T", "sooner than trustOverlap"],
        );

        Simulation::pass_time(3 * DAY);
        for _ in 0..3 {
            simulation.settle().await.unwrap();
            after(&mut simulation, 0).await;
        }

        assert_eq!(trusted(&simulation), ["second"]);
        simulation.assert_no_violations();
    });
}

#[test]
fn the_operators_own_ca_is_renewed_if_it_has_expired_during_a_replacement() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["metadata"]["annotations"]["productionkafka.dev/replace-cluster-ca"] = json!(clock::now());
        });
        simulation.settle().await.unwrap();
        assert_eq!(trusted(&simulation).len(), 2);

        simulation.kill();
        after(&mut simulation, 6 * 365 * DAY).await;
        simulation.settle().await.unwrap();

        assert_eq!(condition(&simulation)["status"], "True", "{}", condition(&simulation));
        assert_no_other_violations(&simulation);
    });
}

#[test]
fn a_ca_that_has_signed_nothing_can_be_taken_back_or_exchanged() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        give_ca(&simulation, "mistaken", 1_000);
        set_cluster_ca(&simulation, Some("company-ca"));
        simulation.settle().await.unwrap();
        assert_says(
            &simulation,
            "Renewing",
            &["\"orders-cluster-ca\" and the new CA \"mistaken\""],
        );

        simulation.kill();
        set_cluster_ca(&simulation, None);
        simulation.settle().await.unwrap();
        assert_eq!(trusted(&simulation), ["orders-cluster-ca"]);

        set_cluster_ca(&simulation, Some("company-ca"));
        simulation.settle().await.unwrap();
        give_ca(&simulation, "intended", 1_000);
        after(&mut simulation, 301).await;
        simulation.settle().await.unwrap();
        assert_eq!(trusted(&simulation), ["orders-cluster-ca", "intended"]);

        // Once the new CA signs, another one has to wait.
        Simulation::pass_time(8 * DAY);
        assert!(
            simulation
                .until(|simulation| trusted(simulation)[0] == "intended")
                .await
        );
        give_ca(&simulation, "third", 1_000);
        ticks(&mut simulation, 10).await;
        assert_says(
            &simulation,
            "AuthorityNotGiven",
            &["\"third\", which waits until the replacement by \"intended\""],
        );
        simulation.assert_no_violations();
    });
}

#[test]
fn a_coming_expiry_does_not_hide_a_listener_that_nobody_can_use() {
    on_one_thread(async {
        let mut simulation = Simulation::new(None);
        simulation.put_certificate("edge", vec!["other.example.com".to_owned()], 3);
        simulation.create();
        simulation.edit(CLUSTER.0, CLUSTER.1, |resource| {
            use_own_certificate(resource);
            resource["spec"]["listeners"].as_array_mut().unwrap().truncate(1);
        });
        ticks(&mut simulation, 45).await;
        after(&mut simulation, 2 * DAY + 3_600).await;

        assert_says(&simulation, "Expiring", &[]);
        let entry = simulation.overview();
        assert_eq!(entry.diagnosis.reason, "NamesMissing", "{entry:?}");
        assert_eq!(entry.diagnosis.health, Health::Critical);
        assert!(entry.also.iter().any(|other| other.reason == "Expiring"), "{entry:?}");
    });
}

#[test]
fn the_secret_of_an_expired_ca_is_read_again_within_seconds() {
    on_one_thread(async {
        let mut simulation = with_ca(40).await;
        Simulation::pass_time(41 * DAY);
        ticks(&mut simulation, 5).await;

        let given = clock::now();
        give_ca(&simulation, "second", 1_000);
        assert!(simulation.until(|simulation| trusted(simulation) == ["second"]).await);

        let waited = clock::now().duration_since(given);
        assert!(waited.as_secs() <= 60, "{waited}");
    });
}

#[test]
fn a_new_cluster_gets_a_warning_event_for_a_certificate_that_expires_soon() {
    on_one_thread(async {
        let simulation = with_own_certificate(6).await;

        let events = simulation.api.state().events.clone();
        let is_warning = |event: &Value| event["type"] == "Warning" && event["reason"] == "ExpiresSoon";
        assert!(events.iter().any(is_warning), "{events:?}");
    });
}

#[test]
fn a_renewed_issuer_is_loaded_although_the_leaf_is_the_same() {
    on_one_thread(async {
        let mut simulation = with_own_certificate(90).await;
        let own = OwnSecret::new();
        own.put(&simulation, &own.issuer_for(5), "");
        after(&mut simulation, 61).await;
        let before = served_by_broker(&simulation);

        simulation.kafka.state().deaf.insert(100);
        own.put(&simulation, &own.issuer_for(400), "");
        after(&mut simulation, 61).await;
        assert_says(&simulation, "ExpiresSoon", &["brokers load the new certificate"]);

        simulation.kafka.state().deaf.clear();
        after(&mut simulation, 61).await;
        assert_ne!(served_by_broker(&simulation), before);
        assert_says(&simulation, "Current", &[]);
    });
}

#[test]
fn a_chain_that_clients_would_reject_does_not_reach_a_listener_that_works() {
    on_one_thread(async {
        let mut simulation = with_own_certificate(90).await;
        let own = OwnSecret::new();
        let issuer = own.ca.cert_pem();
        own.put(&simulation, issuer, issuer);
        after(&mut simulation, 61).await;
        let served = served_by_broker(&simulation);

        let valid_for = |start_days: i64, lifetime_days| {
            let start = clock::now() + jiff::SignedDuration::from_secs(start_days * DAY);
            own.ca.renewed(days(lifetime_days), start).unwrap().own_pem()
        };
        let unrelated = new_ca("unrelated", 100).own_pem();
        let same_name = new_ca("issuer", 100).own_pem();

        for (issuers, cas, cause) in [
            (issuer, unrelated.as_str(), "doesn't lead to a CA in ca.crt"),
            (valid_for(1, 100).as_str(), issuer, "isn't valid before"),
            ("", same_name.as_str(), "doesn't lead to a CA in ca.crt"),
            (valid_for(-10, 5).as_str(), issuer, "an issuer of tls.crt expired"),
            (unrelated.as_str(), issuer, "isn't a chain that Kafka can load"),
        ] {
            own.put(&simulation, issuers, cas);
            after(&mut simulation, 61).await;

            let stalled = simulation.condition(CLUSTER.0, CLUSTER.1, "Stalled").to_string();
            assert!(stalled.contains(cause), "{cause}: {stalled}");
            assert_eq!(served_by_broker(&simulation), served, "{cause}");
        }
    });
}

#[test]
fn the_end_of_a_ca_is_announced_before_it_signs() {
    on_one_thread(async {
        let mut simulation = with_ca(1_000).await;
        give_ca(&simulation, "second", 20);
        after(&mut simulation, 301).await;

        assert_says(
            &simulation,
            "CaExpiring",
            &["the next cluster CA in Secret company-ca expires at"],
        );
    });
}
