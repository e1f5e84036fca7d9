//! Moves a running Kafka with the commands of docs/move-from-strimzi.md. Its applications keep their whole configuration.

pub(super) mod old_cluster;

use crate::harness::client_pod::{BIN, Client};
use crate::harness::plugin::Plugin;
use crate::harness::suite::Suite;
use crate::harness::{Context, Report, documented, install, resources};
use anyhow::{Context as _, Result, ensure};
use local_cluster::paths;
use local_cluster::versions::DEFAULT_KAFKA;
use old_cluster::{NAMESPACE, PASSWORD};
use serde_json::Value;
use std::time::Duration;

pub const SUITE: Suite = Suite {
    name: "strimzi",
    about: "a move from Strimzi's resources, with the commands of the guide",
    nodes: 3,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: None,
};

pub(super) const GUIDE: &str = include_str!("../../../../../docs/move-from-strimzi.md");
const SCRAM: &str = "--bootstrap-server orders-kafka-bootstrap.kafka.svc:9092 --command-config /tmp/scram";

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if context.audit.is_none() {
        report.skip("the move", "it would replace Strimzi's CRDs");
        return Ok(report);
    }
    resources::clean(context, NAMESPACE)?;
    install::operator(context, "")?;
    context.restricted_namespace(NAMESPACE)?;
    let plugin = &Plugin::install(context, NAMESPACE)?;
    report.test("the API server accepts what becomes of an older installation", || {
        let import = format!(
            "import strimzi -f '{}/e2e/strimzi/legacy.yaml' > legacy.yaml",
            paths::repository().display()
        );
        plugin.expect(&import, 3, &["not converted: KafkaBridge"])?;
        plugin.sh("kubectl apply --dry-run=server -f legacy.yaml").map(drop)
    });
    report.test("commands read a folder, impersonate, and name what is missing", || {
        plugin.sh(&format!(
            "mkdir folder; cp '{}/e2e/strimzi/running.yaml' folder",
            paths::repository().display()
        ))?;
        plugin.expect("import strimzi -f folder", 0, &["kind: ProductionKafka"])?;
        plugin.expect("mirror status none", 1, &["\"none\" not found"])?;
        plugin
            .expect("mirror status none --as nobody", 1, &["User \"nobody\" cannot get"])
            .map(drop)
    });
    report.test(
        "no record is lost or doubled, the group continues exactly, and clients keep their configuration",
        || migrate(plugin),
    );
    for kind in old_cluster::KINDS {
        context.kubectl(&["delete", "crd", &old_cluster::definition(kind), "--ignore-not-found"])?;
    }
    resources::end(context, NAMESPACE, report)
}

fn follow_guide(plugin: &Plugin<'_>, old: &Client<'_>, heading: &str) -> Result<()> {
    for line in documented::commands(GUIDE, heading) {
        println!("          $ {line}");
        plugin.sh(&line.replace("24h", "4m").replace("10m", "4m"))?;
        if line.contains("source-user") {
            old_cluster::create_user(plugin.context, old)?;
        }
    }
    Ok(())
}

fn migrate(plugin: &Plugin<'_>) -> Result<()> {
    let (old, application) = (old_cluster::start(plugin)?, application(plugin.context)?);
    let produce = format!("{BIN}/kafka-verifiable-producer.sh --topic payments --throughput 200 --repeating-keys 30");
    let consume = |login: &str, flags: &str| {
        application.run(90, &format!("{BIN}/kafka-console-consumer.sh {login} --from-beginning --isolation-level read_committed --timeout-ms 15000 {flags}"))
    };
    application.run(
        60,
        &format!("echo created | {BIN}/kafka-console-producer.sh {SCRAM} --topic payouts"),
    )?;
    application.run(
        10,
        &format!("{produce} {SCRAM} --value-prefix 1 > /tmp/old.json 2> /dev/null < /dev/null & echo $! > /tmp/pid"),
    )?;
    follow_guide(plugin, &old, "## Copy the cluster")?;
    // The group stops in the middle of the log.
    let mut read = consume(SCRAM, "--topic payments --group billing --max-messages 1234")?;
    application.run(
        30,
        "kill $(cat /tmp/pid); until grep -q tool_data /tmp/old.json; do sleep 1; done",
    )?;
    follow_guide(plugin, &old, "## Switch")?;
    let after = acknowledged(&application.run(60, &format!("{produce} {SCRAM} --value-prefix 2 --max-messages 500"))?);
    let before = acknowledged(&application.run(30, "cat /tmp/old.json")?);
    follow_guide(plugin, &old, "## Finish")?;
    old.delete()?;
    let pause = after.first().context("nothing was written afterwards")?.time
        - before.last().context("nothing was written before")?.time;
    println!(
        "          {} records before and {} after the switch; producers paused for {pause} ms",
        before.len(),
        after.len()
    );
    ensure!(after.len() == 500, "writes were rejected after the switch");
    read += &consume(SCRAM, "--topic payments --group billing")?;
    let certificate = SCRAM.replace("scram", "mtls").replace("9092", "9095");
    let written: String = before
        .iter()
        .chain(&after)
        .map(|record| format!("{}\n", record.value))
        .collect();
    let all = consume(&certificate, "--include 'payments|payouts' --group billing-audit")?;
    ensure!(
        sorted(&read) == sorted(&written),
        "the group has read {} records",
        read.lines().count()
    );
    ensure!(
        sorted(&all) == sorted(&(written + "created")),
        "the new cluster has {} records",
        all.lines().count()
    );
    has_former_secrets(plugin)
}

/// The Secrets that applications mount are there after Strimzi's resources are gone.
fn has_former_secrets(plugin: &Plugin<'_>) -> Result<()> {
    let context = plugin.context;
    let text = |secret: &str, key: &str| resources::secret_text(context, NAMESPACE, secret, key);

    context.wait_until("the operator has created the Secrets", Duration::from_mins(3), || {
        ensure!(text("billing", "sasl.jaas.config")?.contains(PASSWORD));
        text("audit", "user.password").map(Some)
    })?;
    ensure!(text("billing", "password")? == PASSWORD);
    ensure!(text("audit", "ca.crt")?.trim() == text("orders-cluster-ca-cert", "ca.crt")?.trim());
    Ok(())
}

fn sorted(text: &str) -> Vec<&str> {
    let mut lines: Vec<&str> = text.lines().collect();
    lines.sort_unstable();
    lines
}

/// A pod that has only the old credentials.
fn application(context: &Context) -> Result<Client<'_>> {
    let pod = Client::start(context, NAMESPACE, "application", &["old"])?;
    pod.run(10, &format!(
        r#"cp /secrets/old/cluster-ca.crt /tmp/ca.crt; chmod u+w /tmp/ca.crt
        settings() {{ printf '%s\n' ssl.truststore.type=PEM ssl.truststore.location=/tmp/ca.crt "$@"; }}
        settings security.protocol=SSL ssl.keystore.type=PEM ssl.keystore.location=/secrets/old/audit.pem > /tmp/mtls
        settings security.protocol=SASL_SSL sasl.mechanism=SCRAM-SHA-512 retries=100 \
          'sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="billing" password="{PASSWORD}";' > /tmp/scram"#
    ))?;
    Ok(pod)
}

struct Record {
    value: String,
    /// When Kafka acknowledged it, in milliseconds.
    time: i64,
}

fn acknowledged(output: &str) -> Vec<Record> {
    let events = output
        .lines()
        .filter(|line| line.contains("producer_send_success"))
        .flat_map(serde_json::from_str::<Value>);
    events
        .filter_map(|event| {
            Some(Record {
                value: event.get("value")?.as_str()?.to_owned(),
                time: event.get("timestamp")?.as_i64()?,
            })
        })
        .collect()
}
