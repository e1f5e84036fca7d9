//! Opens connections between pods. Each port that is blocked for one pod is open for another, or in use by the cluster.

use anyhow::{Result, ensure};
use e2e_harness::client_pod::Client;
use e2e_harness::setups::identity_providers;
use e2e_harness::setups::six_nodes::NAMESPACE;
use e2e_harness::{Context, install};
use std::time::Duration;

/// Namespace and name.
type Pod<'a> = (&'a str, &'a str);

const BROKER: Pod<'_> = (NAMESPACE, "orders-brokers-100-0");
const CONTROLLER: Pod<'_> = (NAMESPACE, "orders-controllers-0-0");
const APPLICATION: Pod<'_> = (NAMESPACE, "shop");
const PROVIDER: Pod<'_> = (identity_providers::NAMESPACE, "peers");
const PROMETHEUS: Pod<'_> = (identity_providers::NAMESPACE, "prometheus");

pub fn check(context: &Context) -> Result<()> {
    let prometheus = Client::start(context, PROMETHEUS.0, PROMETHEUS.1, &[])?;
    let leader = install::leader(context)?.unwrap_or_default();
    let operator = (install::NAMESPACE, leader.as_str());

    for (pod, port, metric) in [
        (BROKER, 9404, "kafka_server"),
        (CONTROLLER, 9404, "kafka_controller"),
        (operator, 8080, "productionkafka_"),
    ] {
        let metrics = prometheus.run(
            60,
            &format!("wget -qO- http://[{}]:{port}/metrics", address(context, pod)?),
        )?;
        ensure!(metrics.contains(metric), "{pod:?} has no metric {metric}");
    }

    let open = [
        (APPLICATION, BROKER, 9094),
        (APPLICATION, PROVIDER, 88),
        (BROKER, PROVIDER, 8443),
        (BROKER, CONTROLLER, 9090),
    ];
    for (from, to, port) in open {
        ensure!(
            connect(context, from, to, port)? == "0",
            "{from:?} doesn't reach port {port} of {to:?}"
        );
    }

    for (from, to, port) in [
        (PROMETHEUS, BROKER, 9094),
        (APPLICATION, BROKER, 9091),
        (APPLICATION, BROKER, 9404),
        (APPLICATION, CONTROLLER, 9090),
        (APPLICATION, operator, 8080),
        (BROKER, PROVIDER, 88),
        (CONTROLLER, PROVIDER, 8443),
    ] {
        let status = connect(context, from, to, port)?;
        ensure!(
            status == TIMED_OUT,
            "port {port} of {to:?} isn't blocked for {from:?}: exit status {status}"
        );
    }
    Ok(())
}

/// Without any option, only the own namespace and `monitoring` read metrics. `tenant`: another namespace.
pub fn check_default_metrics(context: &Context, kafka: Pod<'_>, tenant: &str) -> Result<()> {
    let leader = install::leader(context)?.unwrap_or_default();
    let operator = (install::NAMESPACE, leader.as_str());
    context.restricted_namespace("monitoring")?;

    for (namespace, expected) in [
        ("monitoring", ["0", "0"]),
        (kafka.0, ["0", TIMED_OUT]),
        (tenant, [TIMED_OUT, TIMED_OUT]),
    ] {
        let scraper = Client::start(context, namespace, "scraper", &[])?;
        // The network plugin needs a moment for a new pod.
        context.wait_until("the policies are enforced", Duration::from_secs(40), || {
            let from = (namespace, "scraper");
            let statuses = [
                connect(context, from, kafka, 9404)?,
                connect(context, from, operator, 8080)?,
            ];
            ensure!(
                statuses == expected,
                "from {namespace} to Kafka and the operator: exit statuses {statuses:?}"
            );
            Ok(Some(()))
        })?;
        scraper.delete()?;
    }
    Ok(())
}

/// Exit status after the SIGTERM of `timeout`. A refused connection has another one.
const TIMED_OUT: &str = "143";

/// Returns the exit status of the attempt.
fn connect(context: &Context, (namespace, name): Pod<'_>, to: Pod<'_>, port: u16) -> Result<String> {
    let line = format!(
        "timeout 3 bash -c ': </dev/tcp/{}/{port}'; printf $?",
        address(context, to)?
    );
    context.kubectl(&["-n", namespace, "exec", name, "--", "sh", "-c", &line])
}

fn address(context: &Context, (namespace, name): Pod<'_>) -> Result<String> {
    context.kubectl(&["-n", namespace, "get", "pod", name, "-o", "jsonpath={.status.podIP}"])
}
