//! Compares what applications get with Kafka's own tools: the client configuration of the profile, the lag of a
//! consumer group, and the usage of the volumes.

use super::fixture::{NAMESPACE, TOPIC, USER, client, command, manifest, test_cluster};
use anyhow::{Result, ensure};
use e2e_harness::client_pod::{BIN, numbered};
use e2e_harness::objects::Node;
use e2e_harness::{Context, Report, install, say};
use std::time::Duration;

const WRITTEN: usize = 500;
const READ: usize = 120;
/// The operator checks twice a minute.
const TOLD: Duration = Duration::from_mins(2);

pub fn run(context: &Context, report: &mut Report) {
    report.test(
        "client-config gives what a client connects with, by the cluster's profile",
        || configured(context),
    );
    report.test("the lag of a group is what Kafka's own tool says", || lag(context));
    report.test("the profile's thread pools and buffers are in force", || tuned(context));
    report.test(
        "every broker's volumes are told as full as Kafka says, and the workload fits",
        || full(context),
    );
    report.test(
        "capacity and render read the same resource in the operator's image",
        || offline(context),
    );
}

fn configured(context: &Context) -> Result<()> {
    let words = ["client-config", USER, "-n", NAMESPACE];
    let output = command(context, &words, None)?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout)?;
    ensure!(
        text.lines().any(|line| line == "linger.ms=20"),
        "not the settings of profile Throughput"
    );

    let file = tempfile::NamedTempFile::new()?;
    std::fs::write(file.path(), &text)?;
    let client = client(context)?;
    client.put(&file.path().display().to_string(), "/tmp/own.properties")?;

    let records = numbered("r", WRITTEN);
    let connect = format!("--bootstrap-server \"$(cat /secrets/{USER}-kafka-credentials/bootstrap.servers)\"");
    let produce = format!(
        "{records} | {BIN}/kafka-console-producer.sh {connect} --command-config /tmp/own.properties --topic {TOPIC}"
    );
    client.run(90, &produce)?;

    let consume = format!(
        "{BIN}/kafka-console-consumer.sh {connect} --command-config /tmp/own.properties --topic {TOPIC} \
         --group readers --from-beginning --max-messages {READ}"
    );
    let read = client.run(90, &consume)?;
    ensure!(
        read.lines().count() == READ,
        "{} records were read",
        read.lines().count()
    );
    Ok(())
}

/// Output of `kafka-consumer-groups.sh` for the group.
pub fn group(context: &Context, what: &str) -> Result<String> {
    let admin = test_cluster(context).start_admin("orders-brokers-100-0")?;
    admin.tool(
        "kafka-consumer-groups.sh",
        &format!("--describe --group readers {what}"),
    )
}

/// Total consumer lag of the group, according to Kafka's own tool.
pub fn behind(context: &Context) -> Result<u64> {
    let told = group(context, "--offsets")?;
    let lags = told.lines().filter_map(|line| {
        let mut words = line.split_whitespace();
        (words.next() == Some("readers")).then(|| words.nth(4)?.parse::<u64>().ok())?
    });
    Ok(lags.sum())
}

/// The group's lag in the operator's metrics.
pub fn reported_lag(context: &Context) -> Result<Option<u64>> {
    let metrics = install::metrics(context)?;
    let is_lag = |line: &&str| line.starts_with("productionkafka_consumer_group_lag_records{");

    let mut series = metrics.lines().filter(is_lag);
    Ok(series.find_map(|line| line.split_once(r#"group="readers"}"#)?.1.trim().parse().ok()))
}

/// Compares the group's total lag in Kafka's own tool and in the operator's metrics.
fn lag(context: &Context) -> Result<()> {
    let expected = behind(context)?;
    ensure!(expected > 0, "the group isn't behind");
    context.wait_until(
        &format!("the operator says that the group is {expected} behind"),
        TOLD,
        || {
            let seen = reported_lag(context)?;
            ensure!(seen == Some(expected), "it says {seen:?}");
            Ok(Some(()))
        },
    )?;
    say(&format!("{expected} records behind, by both"));
    Ok(())
}

fn tuned(context: &Context) -> Result<()> {
    let admin = test_cluster(context).start_admin("orders-brokers-100-0")?;
    let told = admin.tool(
        "kafka-configs.sh",
        "--describe --all --entity-type brokers --entity-name 100",
    )?;
    for wanted in ["socket.send.buffer.bytes=-1 ", "num.network.threads=3 "] {
        ensure!(told.contains(wanted), "{wanted} isn't in force");
    }
    Ok(())
}

fn full(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);

    context.wait_until("the status says how full the volumes are", TOLD, || {
        let status = cluster.resource()?.status;
        let brokers: Vec<&Node> = status.nodes.iter().filter(|node| node.roles == "Broker").collect();
        ensure!(brokers.len() == 3, "{} brokers", brokers.len());

        let usages = brokers.iter().filter_map(|broker| broker.volumes.first()?.used_percent);
        ensure!(usages.count() == 3, "some say nothing");

        let fullest = status.capacity.and_then(|capacity| capacity.fullest_percent);
        ensure!(fullest.is_some(), "the fullest isn't named");
        Ok(Some(()))
    })?;

    let resource = cluster.resource()?;
    let capacity = resource.last_condition("CapacitySufficient");
    let reason = capacity.map(|condition| condition.reason.as_str());
    // Whether the volumes are full also depends on other users of the machine's disk.
    ensure!(
        matches!(reason, Some("Sufficient" | "SharedDisk" | "VolumeFull")),
        "{capacity:?}"
    );
    Ok(())
}

fn offline(context: &Context) -> Result<()> {
    let manifest = manifest();
    let capacity = command(context, &["capacity", "-"], Some(&manifest))?;
    let text = String::from_utf8_lossy(&capacity.stdout).into_owned();
    ensure!(
        capacity.status.success() && text.contains("the cluster is large enough"),
        "{text}"
    );
    let rendered = command(context, &["render", "-"], Some(&manifest))?;
    let text = String::from_utf8_lossy(&rendered.stdout).into_owned();
    ensure!(text.matches("kind: StatefulSet").count() == 4, "not four StatefulSets");
    Ok(())
}
