//! Tests the runbooks for consumer lag and for a missing operator, which no other suite covers. Their diagnostic
//! commands must show the problem, and their steps must end the alert.

use super::clients::{behind, group, reported_lag};
use super::fixture::{CLUSTER, NAMESPACE, TOPIC, USER, client};
use anyhow::{Result, ensure};
use e2e_harness::client_pod::{BIN, numbered};
use e2e_harness::tools::prometheus::Prometheus;
use e2e_harness::{Context, Report, install, say};
use std::time::Duration;

/// More than `monitoring.thresholds.consumerLagCritical` of the suite's cluster.
const UNREAD: usize = 1500;
/// The operator checks twice a minute.
const TOLD: Duration = Duration::from_mins(2);

pub fn run(context: &Context, prometheus: &Prometheus<'_>, report: &mut Report) {
    report.test(
        "consumers are far behind: the alert is pending until they have read",
        || lag(context, prometheus),
    );
    // Must be the last test: the operator's new pod has an address that Prometheus doesn't know.
    report.test(
        "no operator: the alert is pending, Kafka runs on, and a new one takes over",
        || operator(context, prometheus),
    );
}

fn lag(context: &Context, prometheus: &Prometheus<'_>) -> Result<()> {
    let client = client(context)?;
    let secret = format!("/secrets/{USER}-kafka-credentials");
    let connect =
        format!("--bootstrap-server \"$(cat {secret}/bootstrap.servers)\" --command-config {secret}/client.properties");

    let records = numbered("late", UNREAD);
    client.run(
        90,
        &format!("{records} | {BIN}/kafka-console-producer.sh {connect} --topic {TOPIC}"),
    )?;
    let alert = r#"ALERTS{alertname="KafkaConsumerLagCritical", group="readers"}"#;
    context.wait_until("the alert is pending", TOLD, || {
        ensure!(!prometheus.query(alert)?.is_empty(), "no alert");
        Ok(Some(()))
    })?;

    let told = group(context, "--state")?;
    ensure!(told.contains("Empty"), "the runbook's first look: {told}");
    let unread = behind(context)?;
    ensure!(unread >= UNREAD as u64, "{unread} records are unread");

    let consume = format!(
        "{BIN}/kafka-console-consumer.sh {connect} --topic {TOPIC} --group readers --max-messages {unread} >/dev/null"
    );
    client.run(120, &consume)?;

    context.wait_until("nothing is unread", TOLD, || {
        let seen = reported_lag(context)?;
        ensure!(seen == Some(0), "the operator says {seen:?}");
        ensure!(prometheus.query(alert)?.is_empty(), "the alert is still there");
        Ok(Some(()))
    })?;
    say(&format!("{unread} records behind, then none"));
    Ok(())
}

fn operator(context: &Context, prometheus: &Prometheus<'_>) -> Result<()> {
    install::scale(context, 0)?;
    let alert = r#"ALERTS{alertname="KafkaOperatorDown", alertstate="pending"}"#;
    let pending = context.wait_until("the alert is pending", TOLD, || {
        ensure!(!prometheus.query(alert)?.is_empty(), "no alert");
        Ok(Some(()))
    });
    let works = pending.and_then(|()| group(context, "--state"));
    install::scale(context, 1)?;
    ensure!(works?.contains("readers"), "Kafka answers without an operator");
    context.wait_until("a new one tells of the cluster", TOLD, || {
        let seen = install::metric(
            context,
            &format!("productionkafka_cluster_brokers_ready{{namespace=\"{NAMESPACE}\",name=\"{CLUSTER}\"}}"),
        )?;
        ensure!(seen == Some(3), "it says {seen:?}");
        Ok(Some(()))
    })
}
