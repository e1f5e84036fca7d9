//! Tests listeners that are reached from outside, and users of SASL/PLAIN. Brokers wait for their external
//! addresses, advertise them, have them in their certificates, and restart alone when their own address changes.
//! The suite assigns the addresses of load balancers itself, and kube-proxy forwards the traffic.

use super::external_clients::{APP, PASSWORD, PLAIN, TOPIC, bootstrap, refused, rights, round_trip};
use super::fixture::{CLUSTER, NAMESPACE, listen, test_cluster, user, wait_rolled_out};
use super::{authentication, gateway, mirror_logins};
use anyhow::{Result, bail, ensure};
use e2e_harness::client_pod::{BIN, Client, HURRY};
use e2e_harness::setups::identity_providers;
use e2e_harness::{Context, Report, say};
use serde_json::json;
use std::collections::BTreeMap;
use std::time::Duration;

/// An address reserved for documentation (RFC 5737), which no other host has.
const BOOTSTRAP: &str = "203.0.113.10";

pub fn run(context: &Context, report: &mut Report) {
    let ready = report.test(
        "eight listeners come: PLAIN, OAuth, Kerberos, load balancers, node ports, Services, a Gateway, a certificate from elsewhere",
        || come(context),
    );
    if !ready {
        return;
    }

    report.test("a user of SASL/PLAIN writes and reads; a wrong password fails", || {
        plain(context)
    });
    for listener in ["balanced", "ports", "services"] {
        report.test(
            &format!("clients reach every broker through listener {listener}, by its certificate"),
            || reach(context, listener),
        );
    }

    authentication::run(context, report);
    mirror_logins::run(context, report);
    report.test("another address restarts its broker alone", || moved(context));
    gateway::run(context, report);
}

fn address(broker: i32) -> String {
    format!("203.0.113.{}", broker - 80)
}

fn come(context: &Context) -> Result<()> {
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "plain-users-of-mine", "namespace": NAMESPACE},
        "stringData": {PLAIN: PASSWORD.replace('\\', "")},
    });
    context.apply(&secret.to_string())?;
    identity_providers::start(context)?;

    user(context, APP, &json!({"roles": rights()}))?;
    user(
        context,
        PLAIN,
        &json!({"authentication": {"type": "External"}, "roles": rights()}),
    )?;
    authentication::users(context)?;
    context.apply(&format!(
        "apiVersion: productionkafka.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {{name: {TOPIC}, namespace: {NAMESPACE}}}\n\
         spec: {{cluster: {CLUSTER}, partitions: 6, replicationFactor: 3}}\n"
    ))?;

    let scram = json!({"type": "ScramSha512"});
    let mut listeners = vec![
        json!({"name": "plain", "port": 9096, "authentication": {"type": "Plain", "plain": {"secretName": "plain-users-of-mine"}}}),
        json!({"name": "balanced", "port": 9097, "authentication": scram, "exposure": {"type": "LoadBalancer"}}),
        json!({"name": "ports", "port": 9098, "authentication": scram, "exposure": {"type": "NodePort"}}),
        json!({"name": "services", "port": 9103, "authentication": scram, "exposure": {"type": "ClusterIP"}}),
    ];
    listeners.extend(identity_providers::listeners());
    gateway::define(context)?;
    listeners.push(gateway::listener());
    listen(context, listeners)?;

    context.wait_until("the status says what is waited for", Duration::from_mins(2), || {
        let resource = test_cluster(context).resource()?;
        let next = resource.next_action().unwrap_or_default();
        if next.contains("waits until Kubernetes gives Service") {
            say(next);
            return Ok(Some(()));
        }
        bail!("{next}")
    })?;

    gateway::start(context)?;
    assign(context, &format!("{CLUSTER}-balanced-bootstrap"), BOOTSTRAP)?;
    for broker in 100..103 {
        assign(context, &format!("{CLUSTER}-balanced-{broker}"), &address(broker))?;
    }
    wait_rolled_out(context)
}

/// Assigns an address to a Service, as a load balancer controller does.
fn assign(context: &Context, service: &str, address: &str) -> Result<()> {
    let status = json!({"status": {"loadBalancer": {"ingress": [{"ip": address}]}}}).to_string();
    let words = [
        "-n",
        NAMESPACE,
        "patch",
        "service",
        service,
        "--subresource=status",
        "--type=merge",
        "-p",
        &status,
    ];
    context.kubectl(&words).map(drop)
}

fn plain(context: &Context) -> Result<()> {
    let secret = format!("{APP}-kafka-credentials");
    let client = Client::start(context, NAMESPACE, "plain", &[&secret])?;
    let module = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    let quoted = PASSWORD.replace('"', "\\\"").replace("\\\\", "\\");
    let jaas = |password: &str| format!("sasl.jaas.config={module} username=\"{PLAIN}\" password=\"{password}\";");
    let settings = |file: &str, password: &str| {
        format!(
            "(printf 'security.protocol=SASL_SSL\\nsasl.mechanism=PLAIN\\nssl.truststore.type=PEM\\n\
             ssl.truststore.location=/secrets/{secret}/ca.crt\\n{HURRY}'; \
             cat <<'END'\n{}\nEND\n) > /tmp/{file}",
            jaas(password).replace('\\', "\\\\")
        )
    };
    client.run(10, &settings("good.properties", &quoted))?;
    client.run(10, &settings("bad.properties", "wrong"))?;

    let servers = bootstrap(context, "plain")?;
    round_trip(&client, &servers, "/tmp/good.properties", ("plain", ""))?;

    refused(
        &client,
        &servers,
        ("/tmp/bad.properties", ""),
        "SaslAuthenticationException",
    )?;
    client.delete()
}

fn reach(context: &Context, listener: &str) -> Result<()> {
    let secret = format!("{APP}-kafka-credentials");
    let client = Client::start(context, NAMESPACE, "outside-client", &[&secret])?;
    let servers = bootstrap(context, listener)?;
    ensure!(!servers.contains(".svc"), "{servers} is an address inside");

    client.run(
        10,
        &format!("grep -v '^bootstrap.servers' /secrets/{secret}/client.properties > /tmp/outside.properties"),
    )?;
    round_trip(&client, &servers, "/tmp/outside.properties", (listener, ""))?;

    if listener == "services" {
        // This tool tries once, and gives a login only five seconds.
        let list = format!(
            "{BIN}/kafka-broker-api-versions.sh --bootstrap-server {servers} --command-config /tmp/outside.properties"
        );
        let known = context.wait_until("the brokers are listed", Duration::from_mins(1), || {
            client.run(60, &list).map(Some)
        })?;
        for broker in 100..103 {
            let name = format!("{CLUSTER}-{listener}-{broker}");
            let path = "jsonpath={.spec.clusterIP}:{.spec.ports[0].port}";
            let address = context.kubectl(&["-n", NAMESPACE, "get", "service", &name, "-o", path])?;
            ensure!(
                known.contains(&format!("{address} (id: {broker}")),
                "broker {broker} isn't at {address}, the address of its Service: {known}"
            );
        }
    }
    client.delete()
}

fn moved(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let before = cluster.pod_uids()?;
    assign(context, &format!("{CLUSTER}-balanced-101"), "203.0.113.99")?;
    let replaced = |after: &BTreeMap<String, String>| -> Vec<String> {
        let other = |(name, uid): (&String, &String)| (after.get(name) != Some(uid)).then(|| name.clone());
        before.iter().filter_map(other).collect()
    };
    context.wait_until("a pod is replaced", Duration::from_mins(3), || {
        Ok((!replaced(&cluster.pod_uids()?).is_empty()).then_some(()))
    })?;
    wait_rolled_out(context)?;
    std::thread::sleep(Duration::from_secs(35));
    let replaced = replaced(&cluster.pod_uids()?);
    ensure!(
        replaced == [format!("{CLUSTER}-brokers-101-0")],
        "{replaced:?} were restarted"
    );
    reach(context, "balanced")
}
