//! Rolling restarts that succeed: version upgrades, a changed static setting, and a setting that needs no restart.
//! Each pod may restart only once.

use anyhow::{Result, ensure};
use e2e_harness::setups::six_nodes::rolling_changes::upgrade_kafka;
use e2e_harness::setups::six_nodes::{CLUSTER, NAMESPACE, test_cluster};
use e2e_harness::{Context, Report, dry_run, resources};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::time::Duration;

pub fn run(context: &Context, report: &mut Report) {
    report.test("a static setting of brokers restarts brokers alone", || {
        setting(context)
    });
    report.test("a setting that Kafka takes over while it runs restarts nothing", || {
        dynamic(context)
    });
}

/// Must run after the tests that need 4.2.1, because raised feature levels can't be lowered.
pub fn upgrade_first(context: &Context, report: &mut Report) {
    report.test(
        "4.2.1 to 4.3.2 with another profile: every pod once, every broker with the new settings, then the feature levels",
        || {
            upgrade_kafka(context, &json!({"version": "4.3.2", "tuning": {"profile": "Reference"}}), 30)?;
            runs_with_reference_settings(context)
        },
    );
}

pub fn upgrade_last(context: &Context, report: &mut Report) {
    report.test("4.3.2 to 4.4.0: every pod once, then the feature levels", || {
        upgrade_kafka(context, &json!({"version": "4.4.0"}), 33)
    });
}

fn setting(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);

    removed_user(context)?;
    let before = cluster.pod_uids()?;
    let since = Timestamp::now();

    let unchanged = dry_run::merged(context, (NAMESPACE, CLUSTER), &json!({}))?;
    ensure!(unchanged.exit_code == 0, "planned of no change: {}", unchanged.text());

    let config = json!({"group.initial.rebalance.delay.ms": "1500"});
    let planned = dry_run::merged(context, (NAMESPACE, CLUSTER), &json!({"tuning": {"config": config}}))?;
    ensure!(planned.exit_code == 2, "planned: {}", planned.text());

    let windows = json!({"windows": [tomorrow()]});
    let later = json!({"tuning": {"config": config}, "maintenance": windows});
    let held = dry_run::merged(context, (NAMESPACE, CLUSTER), &later)?;
    ensure!(
        held.exit_code == 3 && held.text().contains("maintenance window"),
        "planned for later: {}",
        held.text()
    );

    cluster.under_load("setting", |_| {
        cluster.change(&later)?;
        cluster.wait_for("it waits for its window", Duration::from_mins(1), |resource| {
            let blocked = resource.status.rollout_blocked_by().first();
            blocked.is_some_and(|why| why.contains("maintenance window"))
        })?;
        let early = cluster.replaced_pods(&before)?;
        ensure!(early.is_empty(), "replaced before the window opened: {early:?}");

        let generation = cluster.change(&json!({"maintenance": {"windows": null}}))?;
        cluster.wait_settled(generation).map(drop)
    })?;

    let replaced = cluster.replaced_pods(&before)?;
    let brokers = replaced.iter().filter(|pod| pod.contains("-brokers-")).count();
    ensure!((brokers, replaced.len()) == (3, 3), "replaced pods: {replaced:?}");
    let taken: Vec<String> = cluster.evictions(since)?.into_iter().map(|(pod, _)| pod).collect();
    ensure!(
        taken == planned.pods,
        "taken away: {taken:?}, planned: {:?}",
        planned.pods
    );
    Ok(())
}

/// A daily maintenance window of one hour that opens in twelve hours.
fn tomorrow() -> Value {
    let hour = (jiff::Timestamp::now().to_zoned(jiff::tz::TimeZone::UTC).hour() + 12) % 24;
    json!({"cron": format!("0 {hour} * * *"), "duration": "1h", "timeZone": "UTC"})
}

/// Creates and deletes a user. Brokers read it at their start together with all other users. Its name (hash 3104,
/// bucket 0) comes first in a Java `HashMap`. In this case Kafka could lose the other users (`ScramDelta.apply`).
fn removed_user(context: &Context) -> Result<()> {
    context.apply(&format!(
        r"
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {{name: aa, namespace: {NAMESPACE}}}
spec: {{cluster: {CLUSTER}, authentication: {{type: ScramSha512}}}}
"
    ))?;
    resources::wait_ready(context, NAMESPACE, "kafkauser/aa", Duration::from_mins(1))?;
    context
        .kubectl(&["-n", NAMESPACE, "delete", "kafkauser", "aa", "--timeout=60s"])
        .map(drop)
}

fn dynamic(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let before = cluster.pod_uids()?;
    let config = json!({"message.max.bytes": "2000000"});
    let planned = dry_run::merged(context, (NAMESPACE, CLUSTER), &json!({"tuning": {"config": config}}))?;
    ensure!(
        planned.exit_code == 2 && planned.pods.is_empty() && planned.text().contains("message.max.bytes"),
        "planned: {}",
        planned.text()
    );
    let generation = cluster.change(&json!({"tuning": {"config": config}}))?;
    cluster.wait_settled(generation)?;
    let replaced = cluster.replaced_pods(&before)?;
    ensure!(replaced.is_empty(), "replaced pods: {replaced:?}");
    Ok(())
}

/// Checks the settings of each running broker with Kafka's own tool. The new thread counts are more than twice
/// Kafka's defaults. A broker that starts with the defaults would reject such a change, together with all other
/// settings.
fn runs_with_reference_settings(context: &Context) -> Result<()> {
    let admin = test_cluster(context).start_admin(&format!("{CLUSTER}-brokers-100-0"))?;
    for broker in 100..103 {
        let entity = format!("--describe --all --entity-type brokers --entity-name {broker}");
        let said = admin.tool("kafka-configs.sh", &entity)?;
        for wanted in ["min.insync.replicas=2", "num.network.threads=8", "num.io.threads=16"] {
            let mut settings = said.split_whitespace();
            ensure!(
                settings.any(|setting| setting == wanted),
                "broker {broker} doesn't run with {wanted}: {said}"
            );
        }
    }
    Ok(())
}
