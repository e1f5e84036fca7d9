//! The cluster of `examples/dev.yaml` in a network with IPv4 and IPv6, on a node that has an external address.

use anyhow::{Result, ensure};
use e2e_harness::client_pod::{BIN, Client};
use e2e_harness::setups::readme::NAMESPACE;
use e2e_harness::{Context, Report, Server, diagnosis, install, resources};
use local_cluster::build::operator;
use local_cluster::build::toolchains::debian;
use local_cluster::cluster::Spec;
use local_cluster::paths;
use serde_json::{Value, json};
use std::fs;
use std::time::Duration;

const SECRET: &str = "app-kafka-credentials";
const WATCHED: &str = "watchNamespaces: [kafka, closed]\ndashboards: {enabled: true, namespace: closed}\n";

pub fn run(context: &Context, report: &mut Report) -> Result<()> {
    for namespace in [NAMESPACE, "closed"] {
        context.restricted_namespace(namespace)?;
    }

    let is_up = report.setup("dual stack: the tutorial leads to a record", || {
        install::operator(context, WATCHED)?;
        context.kubectl(&["apply", "-f", &example()])?;
        e2e_harness::setups::readme::tutorial(context)
    });
    if is_up {
        report.test("dual stack: only the own namespace and monitoring read metrics", || {
            let first = "jsonpath={.items[0].metadata.name}";
            let kafka = context.kubectl(&[
                "-n",
                NAMESPACE,
                "get",
                "pods",
                "-l",
                "productionkafka.dev/node-id",
                "-o",
                first,
            ])?;
            super::connections::check_default_metrics(context, (NAMESPACE, kafka.trim()), "closed")
        });
        report.test("dual stack: the command line follows HTTPS_PROXY and NO_PROXY", || {
            proxy(context)
        });
        report.test(
            "dual stack: a user chooses a node port at the node's ExternalIP",
            || external_address(context),
        );
        report.test("dual stack: both CAs are replaced", || replace_cas(context));
        report.test(
            "dual stack: the chart is upgraded after a watched namespace was deleted",
            || {
                context.delete_namespace("closed")?;
                install::operator(context, &format!("{WATCHED}log: {{format: text}}\n"))
            },
        );
    }

    if !report.failed.is_empty() {
        diagnosis::print(context, NAMESPACE, install::NAMESPACE);
    }
    Ok(())
}

fn example() -> String {
    paths::repository().join("examples/dev.yaml").display().to_string()
}

fn change(context: &Context, object: &str, patch: &Value) -> Result<()> {
    context
        .kubectl(&[
            "-n",
            NAMESPACE,
            "patch",
            object,
            "--type=merge",
            "-p",
            &patch.to_string(),
        ])
        .map(drop)
}

fn proxy(context: &Context) -> Result<()> {
    let server = Spec::read(&context.target().name)?.addresses().control;
    let plan = |exceptions: &str| {
        let binary = operator::binary();
        context.sh(&format!(
            "HTTPS_PROXY=http://127.0.0.1:3128 NO_PROXY={exceptions} '{}' plan '{}'",
            binary.display(),
            example()
        ))
    };

    plan(server)?;
    ensure!(plan("127.0.0.1").is_err(), "the proxy isn't used");

    let config = tempfile::NamedTempFile::new()?;
    fs::write(&config, "Listen 127.0.0.1\nPort 3128\n")?;
    let program = debian::program("tinyproxy-bin", "tinyproxy")?;
    let _proxy = Server::start(
        context
            .command(&[&program.to_string_lossy(), "-d", "-c"])?
            .arg(config.path()),
    )?;

    context.wait_until("plan works through the proxy", Duration::from_secs(30), || {
        plan("127.0.0.1").map(|_| Some(()))
    })
}

/// Starts a new client with the user's Secret as it is now, and returns the addresses that the broker advertises to it.
fn connect(context: &Context) -> Result<String> {
    let client = Client::start(context, NAMESPACE, "new", &[SECRET])?;
    let settings = format!(
        "--bootstrap-server $(cat /secrets/{SECRET}/bootstrap.servers) --command-config /secrets/{SECRET}/client.properties"
    );
    let offsets = client.run(60, &format!("{BIN}/kafka-get-offsets.sh {settings} --topic hello"))?;
    // The tutorial has written two records.
    ensure!(offsets.trim() == "hello:0:2", "the topic has {offsets}");
    client.run(60, &format!("{BIN}/kafka-cluster.sh list-endpoints {settings}"))
}

fn external_address(context: &Context) -> Result<()> {
    let scram = json!({"type": "ScramSha512"});
    let exposure = json!({"type": "NodePort", "nodePort": {"addressType": "ExternalIP"}});
    let listeners = json!([
        {"name": "outside", "port": 9095, "authentication": scram, "exposure": exposure},
        {"name": "scram", "port": 9094, "authentication": scram},
    ]);
    change(context, "pk/dev", &json!({"spec": {"listeners": listeners}}))?;
    change(context, "pku/app", &json!({"spec": {"listener": "outside"}}))?;
    context.wait_until("the Secret has the external address", Duration::from_mins(4), || {
        let address = resources::secret_text(context, NAMESPACE, SECRET, "bootstrap.servers")?;
        Ok(address.starts_with("203.0.113.1:").then_some(()))
    })?;
    let advertised = connect(context)?;
    ensure!(advertised.contains("203.0.113.1 "), "{advertised}");
    Ok(())
}

/// Each step waits until the operator has seen the certificate of every listener.
fn replace_cas(context: &Context) -> Result<()> {
    let secrets = ["dev-cluster-ca", "dev-clients-ca"];
    let read = |secret: &str, key: &str| resources::secret_text(context, NAMESPACE, secret, key);
    let before = secrets.map(|secret| read(secret, "ca.key").ok());

    let now = jiff::Timestamp::now().strftime("%Y-%m-%dT%H:%M:%SZ").to_string();
    let requests =
        json!({"productionkafka.dev/replace-cluster-ca": now, "productionkafka.dev/replace-clients-ca": now});
    change(
        context,
        "pk/dev",
        &json!({"metadata": {"annotations": requests}, "spec": {"security": {"tls": {"trustOverlap": "10s"}}}}),
    )?;

    context.wait_until("only the new CAs are trusted", Duration::from_mins(6), || {
        for (secret, before) in secrets.iter().zip(&before) {
            ensure!(
                Some(read(secret, "ca.key")?) != *before && read(secret, "former.crt").is_err(),
                "{secret} has the former CA"
            );
        }
        Ok(Some(()))
    })?;

    context.wait_until("a client connects", Duration::from_mins(3), || {
        connect(context).map(|_| Some(()))
    })
}
