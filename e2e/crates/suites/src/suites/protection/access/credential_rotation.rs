//! Rotates credentials while a producer and a consumer use the old ones. Clients re-authenticate every 10 s.

use super::fixture::{CLUSTER, NAMESPACE, change, listen, wait_rolled_out};
use anyhow::{Context as _, Result, bail, ensure};
use e2e_harness::client_pod::{BIN, Client, HURRY};
use e2e_harness::ledger::{Authentication, Ledger, Load};
use e2e_harness::objects::User;
use e2e_harness::{Context, Report, say};
use serde_json::json;
use std::time::Duration;

/// Long enough for the load to end before the overlap does, and for two client pods to start on a busy machine.
const OVERLAP: u64 = 60;
const TURNED: Duration = Duration::from_mins(4);

pub fn run(context: &Context, report: &mut Report) {
    report.test(
        "a password is replaced under load; the old one works until its end and not after",
        || turned(context, "turn-scram", Authentication::ScramSha512),
    );
    report.test(
        "a certificate is replaced under load; the old one loses its rights at its end",
        || turned(context, "turn-mtls", Authentication::Mtls),
    );
    report.test("a listener comes and goes under load", || listener(context));
}

fn load(name: &str, authentication: Authentication) -> Load {
    Load {
        rate: 300,
        authentication,
        ..Load::new(name).in_batches()
    }
}

/// Errors of clients that can't authenticate or lack an ACL.
const TROUBLE: &str =
    "SaslAuthenticationException|SslAuthenticationException|AuthorizationException|Authentication failed";

fn turned(context: &Context, name: &str, authentication: Authentication) -> Result<()> {
    let ledger = Ledger::start(context, NAMESPACE, CLUSTER, load(name, authentication))?;
    let secret = format!("{name}-kafka-credentials");
    // The pod copies its first credentials, because the mounted Secret changes.
    let old = Client::start(context, NAMESPACE, "old", &[&secret])?;
    old.run(
        10,
        &format!("cp /secrets/{secret}/client.properties /tmp/old.properties"),
    )?;
    let topic = ledger.topic(0)?.to_owned();

    let rotation = json!({"authentication": {"rotation": {"request": "1", "overlap": format!("{OVERLAP}s")}}});
    change(context, &format!("pku/{name}"), &rotation)?;
    let user = phase(context, name, Some("Overlapping"))?;
    say(&format!(
        "principal {} while both work",
        user.status.principal.unwrap_or_default()
    ));

    ledger.wait_written(4_000, Duration::from_mins(1))?;
    let new = Client::start(context, NAMESPACE, "new", &[&secret])?;
    new.run(
        10,
        &format!("cp /secrets/{secret}/client.properties /tmp/new.properties"),
    )?;
    works(&new, "/tmp/new.properties", &topic).context("the new credentials")?;
    works(&old, "/tmp/old.properties", &topic).context("the old credentials, while they overlap")?;

    let trouble = ledger.grep(TROUBLE)?;
    ensure!(trouble.is_empty(), "the running application was told: {trouble}");
    let report = ledger.finish_keeping()?;
    report.verdict()?;

    phase(context, name, None)?;
    works(&new, "/tmp/new.properties", &topic).context("the new credentials, after the overlap")?;
    let refused = old.attempt(30, &produce("/tmp/old.properties", &topic))?;
    let reasons = [
        "SaslAuthenticationException",
        "TopicAuthorizationException",
        "Not authorized",
    ];
    let said = refused
        .text
        .lines()
        .find(|line| reasons.iter().any(|reason| line.contains(reason)));
    let said = said.with_context(|| format!("the old credentials still work: {}", refused.tail()))?;
    say(&format!(
        "the old ones, after the overlap: {}",
        said.trim().chars().take(140).collect::<String>()
    ));

    for client in [old, new] {
        client.delete()?;
    }
    context.kubectl(&["-n", NAMESPACE, "delete", "pku", name]).map(drop)
}

/// Waits until the rotation has reached this phase. `None` means its end.
fn phase(context: &Context, name: &str, wanted: Option<&str>) -> Result<User> {
    context.wait_until(&format!("phase {wanted:?} of {name}"), TURNED, || {
        let user: User = context.get(NAMESPACE, &["pku", name])?;
        let is = user.status.rotation.as_ref().map(|rotation| rotation.phase.as_str());
        if is == wanted && (wanted.is_some() || user.holds("Ready")) {
            return Ok(Some(user));
        }
        bail!("{is:?}; {}", user.summary())
    })
}

fn produce(properties: &str, topic: &str) -> String {
    format!(
        "(cat {properties}; printf '\\n{HURRY}') > /tmp/hurry.properties; \
         echo extra | {BIN}/kafka-console-producer.sh --bootstrap-server $(sed -n 's/^bootstrap.servers=//p' {properties} | sed 's/\\\\//g') \
         --command-config /tmp/hurry.properties --topic {topic}"
    )
}

/// Checks that a client can authenticate and read the topic's offsets. It writes no record, because the ledger
/// would find it.
fn works(client: &Client<'_>, properties: &str, topic: &str) -> Result<()> {
    let line = format!(
        "{BIN}/kafka-get-offsets.sh --bootstrap-server $(sed -n 's/^bootstrap.servers=//p' {properties} | sed 's/\\\\//g') \
         --command-config {properties} --topic {topic}"
    );
    let attempt = client.attempt(30, &line)?;
    ensure!(attempt.succeeded && attempt.text.contains(topic), "{}", attempt.tail());
    Ok(())
}

/// Adds a listener and removes it again. Each change restarts every broker, and no client may get an authentication
/// error.
fn listener(context: &Context) -> Result<()> {
    let ledger = Ledger::start(
        context,
        NAMESPACE,
        CLUSTER,
        load("listeners", Authentication::ScramSha512),
    )?;
    let third = json!({"name": "third", "port": 9096, "authentication": {"type": "Mtls"}});
    for more in [vec![third], Vec::new()] {
        listen(context, more)?;
        wait_rolled_out(context)?;
    }
    let trouble = ledger.grep(TROUBLE)?;
    ensure!(trouble.is_empty(), "the running application was told: {trouble}");
    ledger.finish()?.verdict().map(drop)
}
