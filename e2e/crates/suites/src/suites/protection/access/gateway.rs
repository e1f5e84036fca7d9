//! Tests a listener behind a Gateway, with Traefik as its controller and proxy.

use super::external_clients::{APP, bootstrap, round_trip};
use super::fixture::{NAMESPACE, listen, wait_rolled_out};
use anyhow::{Result, bail, ensure};
use e2e_harness::client_pod::Client;
use e2e_harness::{Context, Report, say};
use local_cluster::build::test_programs::peers;
use serde_json::{Value, json};
use std::time::Duration;

/// Names in this domain are Services in the suite's namespace, so that clients can resolve them.
const DOMAIN: &str = "access.svc";
const PORT: u16 = 9443;

pub fn listener() -> Value {
    json!({"name": "gate", "port": 9102, "authentication": {"type": "ScramSha512"},
        "exposure": {"type": "Gateway", "gateway": {"name": "edge", "domain": DOMAIN, "port": PORT}}})
}

/// Installs the CRDs of the Gateway API. A listener of this type needs them.
pub fn define(context: &Context) -> Result<()> {
    for crd in peers::gateway_crds()? {
        context.apply(&crd)?;
    }

    // `kubectl wait` fails on a CRD that has no conditions yet, so this asks for the resources themselves.
    context.wait_until("the API server serves TLSRoutes", Duration::from_mins(1), || {
        context.kubectl(&["-n", NAMESPACE, "get", "tlsroutes"]).map(Some)
    })?;
    Ok(())
}

/// Starts Traefik with the Gateway that the listener names.
pub fn start(context: &Context) -> Result<()> {
    context.apply(include_str!("../../../../../../inputs/gateway/traefik.yaml"))?;

    for name in ["bootstrap", "broker-100", "broker-101", "broker-102"] {
        let service = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name, "namespace": NAMESPACE},
            "spec": {"selector": {"app": "gateway"}, "ports": [{"name": "tls", "port": PORT}]}});
        context.apply(&service.to_string())?;
    }
    context.wait_ready_pods(NAMESPACE, "app=gateway", 1, Duration::from_mins(1))?;
    Ok(())
}

pub fn run(context: &Context, report: &mut Report) {
    report.test("clients reach every broker through a Gateway, by server name", || {
        reach(context)
    });
    report.test("routes go with their listener", || leave(context));
}

fn reach(context: &Context) -> Result<()> {
    let servers = bootstrap(context, "gate")?;
    ensure!(servers == format!("bootstrap.{DOMAIN}:{PORT}"), "{servers}");
    let secret = format!("{APP}-kafka-credentials");
    let client = Client::start(context, NAMESPACE, "gateway-client", &[&secret])?;
    client.run(
        10,
        &format!("grep -v '^bootstrap.servers' /secrets/{secret}/client.properties > /tmp/gate.properties"),
    )?;
    round_trip(&client, &servers, "/tmp/gate.properties", ("gate", ""))?;
    client.delete()
}

/// Removes all additional listeners, and checks that their routes are deleted.
fn leave(context: &Context) -> Result<()> {
    listen(context, Vec::new())?;
    wait_rolled_out(context)?;
    let left = context.kubectl(&["-n", NAMESPACE, "get", "tlsroutes", "-o", "name"])?;
    if !left.trim().is_empty() {
        bail!("{left} is left");
    }
    say("no TLSRoute is left");
    Ok(())
}
