//! Applications that can't work: a wrong password, a quota that is too small, and the deadline of a rotation. `status`
//! must show each, and still exit with 0.

use super::fixture::{CLUSTER, Fixture, NAMESPACE, TIMEOUT};
use anyhow::{Result, ensure};
use e2e_harness::client_pod::{BIN, Client};
use e2e_harness::setups::three_nodes::{BROKERS, pod};
use e2e_harness::{Report, install, say};
use serde_json::{Value, json};

pub fn run(fixture: &Fixture<'_>, report: &mut Report) {
    report.test(
        "logins: a wrong password names its workload, and a health check raises nothing",
        || wrong_password(fixture),
    );
    report.test(
        "logins: a throttled user shows on its resource and in the status",
        || throttling(fixture),
    );
    report.test("logins: a rotation shows its deadline", || rotation(fixture));
}

fn wrong_password(fixture: &Fixture<'_>) -> Result<()> {
    const USER: &str = "logins-wrong";

    fixture.create("KafkaUser", USER, &scram())?;
    let address = fixture.status(r#"listeners[?(@.name=="scram")].bootstrapServers"#)?;
    let check = Client::start(fixture.context, NAMESPACE, "logins-check", &[])?;
    let request = format!(
        r#"printf "GET / HTTP/1.0\r\n\r\n" > /dev/tcp/{}"#,
        address.replace(':', "/")
    );
    repeat(&check, &request)?;

    let client = fixture.client(USER)?;
    let secret = format!("/secrets/{USER}-kafka-credentials");
    let login =
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"logins-wrong\" password=\"old\";";
    client.run(
        10,
        &format!("(cat {secret}/client.properties; echo; echo 'sasl.jaas.config={login}') > /tmp/wrong"),
    )?;
    repeat(
        &client,
        &format!("{BIN}/kafka-topics.sh --list --bootstrap-server {address} --command-config /tmp/wrong"),
    )?;

    let result = expect_failed_logins(fixture);
    client.delete()?;
    check.delete()?;
    result
}

fn expect_failed_logins(fixture: &Fixture<'_>) -> Result<()> {
    let workload = format!("Pod {NAMESPACE}/logins-wrong");

    // `access` shows the health check, too, which proves that Kafka has logged it.
    let texts = [
        workload.as_str(),
        "wrong credentials",
        "logins-check",
        "the TLS handshake fails",
    ];
    say(&fixture
        .plugin
        .eventually(&format!("access {CLUSTER} --duration 15s"), 0, &texts)?);

    let line = format!("{workload} (user logins-wrong): wrong credentials");
    let status = status_with(fixture, &line)?;
    ensure!(!status.contains("logins-check"), "a health check is reported: {status}");

    expect_event(fixture, "logins-wrong", "LoginsFail")?;
    expect_metric(fixture, &format!(r#"client="{workload}",reason="Credentials"}} 1"#))
}

fn throttling(fixture: &Fixture<'_>) -> Result<()> {
    const USER: &str = "logins-noisy";

    fixture.create("KafkaTopic", USER, &json!({"partitions": 1}))?;
    let spec = json!({
        "authentication": {"type": "ScramSha512"},
        "roles": [{"type": "Producer", "topic": {"name": USER}}],
        "quotas": {"producerByteRate": 20_000},
    });
    fixture.create("KafkaUser", USER, &spec)?;

    let client = fixture.client(USER)?;
    let secret = format!("/secrets/{USER}-kafka-credentials");
    let producer = format!(
        "{BIN}/kafka-producer-perf-test.sh --bootstrap-server $(cat {secret}/bootstrap.servers) \
         --command-config {secret}/client.properties --topic {USER} --num-records 100000 --record-size 1000 \
         --throughput 100 --command-property compression.type=none batch.size=16384 max.request.size=32768"
    );
    repeat(&client, &producer)?;

    let result = status_with(fixture, &format!("user {USER} exceeds its producerByteRate"))
        .and_then(|_| expect_metric(fixture, &format!(r#"user="{USER}",quota="producerByteRate"}} 1"#)))
        .and_then(|()| expect_delay_outside_of_latency(fixture, USER))
        .and_then(|()| fixture.kubectl(&["get", "pku", USER, "-o", "wide"]));
    client.delete()?;

    let table = result?;
    say(&table);
    ensure!(table.contains("producerByteRate"), "{table}");
    expect_event(fixture, USER, "Throttled")
}

fn rotation(fixture: &Fixture<'_>) -> Result<()> {
    const USER: &str = "logins-rotated";

    fixture.create("KafkaUser", USER, &scram())?;
    say(&fixture.kubectl(&["get", "pku", USER])?);
    let spec = json!({"authentication": {"type": "ScramSha512", "rotation": {"request": "next"}}});
    fixture.create("KafkaUser", USER, &spec)?;

    status_with(fixture, &format!("the old credentials of {USER} end at"))?;
    let until = fixture.field(&format!("pku/{USER}"), ".status.rotation.until")?;
    let table = fixture.kubectl(&["get", "pku", USER])?;
    say(&table);
    ensure!(!until.trim().is_empty() && table.contains(until.trim()), "{table}");

    expect_event(fixture, USER, "RotationDeadline")?;
    fixture.kubectl(&["delete", "pku", USER, "--wait=false"]).map(drop)
}

/// If a quota's delay counted as time of the request, one throttled user would make its broker look slow.
fn expect_delay_outside_of_latency(fixture: &Fixture<'_>, user: &str) -> Result<()> {
    let delay = format!(r#"kafka_server_quota_throttle_time_ms{{quota="Produce",user="{user}"}} "#);
    let latency = r#"kafka_network_requestmetrics_totaltimems{quantile="0.99",request="Produce"} "#;

    fixture
        .context
        .wait_until("the latency is below the delay", TIMEOUT, || {
            for broker in BROKERS {
                let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{}:9404/proxy/metrics", pod(broker));
                let metrics = fixture.context.kubectl(&["get", "--raw", &path])?;
                let value = |series: &str| {
                    metrics
                        .lines()
                        .find_map(|line| line.strip_prefix(series)?.parse::<f64>().ok())
                };

                if let Some((delay, latency)) = value(&delay).zip(value(latency)) {
                    let figures = format!("broker {broker}: a delay of {delay:.0} ms, and a p99 of {latency:.0} ms");
                    ensure!(latency < delay, "{figures}");
                    say(&figures);
                    return Ok(Some(()));
                }
            }
            Ok(None)
        })
}

fn scram() -> Value {
    json!({"authentication": {"type": "ScramSha512"}})
}

/// Runs a command every few seconds, until the pod is deleted.
fn repeat(client: &Client<'_>, command: &str) -> Result<()> {
    let line = format!("bash -c 'while true; do {command}; sleep 5; done' < /dev/null > /tmp/repeated.log 2>&1 &");
    client.run(10, &line).map(drop)
}

/// Waits until `status` has the text and finds the cluster healthy.
fn status_with(fixture: &Fixture<'_>, text: &str) -> Result<String> {
    let status = fixture.context.wait_until(text, TIMEOUT * 3 / 2, || {
        fixture
            .plugin
            .expect(&format!("status {CLUSTER}"), 0, &[text])
            .map(Some)
    })?;
    say(&status);
    Ok(status)
}

fn expect_event(fixture: &Fixture<'_>, user: &str, reason: &str) -> Result<()> {
    let selector = format!("involvedObject.name={user},reason={reason}");
    fixture.context.wait_until(reason, TIMEOUT, || {
        let notes = fixture.kubectl(&[
            "get",
            "events",
            "--field-selector",
            &selector,
            "-o",
            "jsonpath={..message}",
        ])?;
        Ok((!notes.trim().is_empty()).then(|| say(&notes)))
    })
}

fn expect_metric(fixture: &Fixture<'_>, end: &str) -> Result<()> {
    let metrics = install::metrics(fixture.context)?;
    ensure!(metrics.contains(end), "no metric ends with {end}");
    Ok(())
}
