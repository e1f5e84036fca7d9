//! The tests of `switch-from-strimzi`, in the order in which they run.

use super::applications::{Applications, Producer};
use anyhow::{Result, ensure};
use e2e_harness::plugin::Plugin;
use e2e_harness::resources;
use e2e_harness::setups::strimzi::guide::{self, READY};
use e2e_harness::setups::strimzi::old_cluster::{KAFKA, NAMESPACE};
use e2e_harness::tools::python::python;
use serde_json::json;

const SWITCH: &str = "switch-from-strimzi orders";
const STEPS: [&str; 7] = ["pause", "prepare", "close", "take-over", "redirect", "stop", "clean-up"];

fn kubectl(plugin: &Plugin<'_>, words: &str) -> Result<String> {
    plugin.sh(&format!("kubectl -n {NAMESPACE} {words}"))
}

pub fn failed_checks_change_nothing(plugin: &Plugin<'_>) -> Result<()> {
    let unknown_user = json!({
        "apiVersion": "kafka.strimzi.io/v1",
        "kind": "KafkaUser",
        "metadata": {"name": "late", "namespace": NAMESPACE, "labels": {"strimzi.io/cluster": "orders"}},
        "spec": {"authentication": {"type": "scram-sha-512"}},
    });
    plugin.context.apply(&unknown_user.to_string())?;
    kubectl(
        plugin,
        &format!("annotate {KAFKA} from=git --field-manager=kustomize-controller"),
    )?;

    let refusal = plugin.expect(
        &format!("{SWITCH} --yes"),
        3,
        &["Flux manages Kafka orders", "user late has no Ready KafkaUser"],
    );

    kubectl(plugin, &format!("annotate {KAFKA} from-"))?;
    kubectl(plugin, "delete kafkausers.kafka.strimzi.io/late")?;
    ensure!(
        !kubectl(plugin, &format!("get {KAFKA} -o json"))?.contains("pause-reconciliation"),
        "Strimzi was paused"
    );
    refusal.map(drop)
}

/// The check and the step `close` each wait three minutes for the transaction.
pub fn reopens_after_hanging_transaction(plugin: &Plugin<'_>) -> Result<()> {
    guide::wait_for_checks(plugin)?;
    let job = format!("timeout 120 {} .", python("open_transaction.py")?);
    plugin.sh(&format!("{job} leave-open"))?;

    let expected = [
        "warning  transactions",
        "find-hanging --topic payouts --partition 0",
        "the old cluster accepts writes again",
    ];
    let printed = plugin.expect(&format!("{SWITCH} --yes --ignore transactions"), 1, &expected);
    let writes = plugin.sh(&format!("{job} leave-open"));

    plugin.sh(&job)?;
    plugin.expect(&format!("{SWITCH} --roll-back --yes"), 0, &["rolled back"])?;
    let printed = printed?;
    println!("{printed}");
    ensure!(!printed.contains("abort"), "the advice would end a live transaction");
    writes.map(drop)
}

pub fn rolls_back(plugin: &Plugin<'_>, applications: &Applications<'_>, has_one_broker: bool) -> Result<()> {
    // The mirror can fall behind while the applications start.
    guide::wait_for_checks(plugin)?;
    plugin.expect(&format!("{SWITCH} --yes --stop-after close"), 0, &[])?;
    applications.expect_rejected_write()?;

    plugin.expect(&format!("{SWITCH} --roll-back --yes"), 0, &["rolled back"])?;

    // A transaction can stay blocked until another broker coordinates it.
    if has_one_broker {
        applications.wait_for_writes_of(&[Producer::Running, Producer::Reconnecting])?;
    } else {
        applications.wait_for_writes()?;
    }
    guide::wait_for_checks(plugin)
}

/// After a rollback, Strimzi reports the last pause until it has finished a reconciliation, which repairs the Services.
pub fn distrusts_an_earlier_pause(plugin: &Plugin<'_>) -> Result<()> {
    // The stand-in finishes its current round.
    plugin.sh("touch busy; mkfifo notes; sleep 6")?;
    let paused = json!({"status": {"conditions": [{"type": "ReconciliationPaused", "status": "True"}]}});
    kubectl(plugin, &format!("patch {KAFKA} --type=merge -p '{paused}'"))?;

    let printed = plugin.sh(&format!(
        "productionkafka {SWITCH} -n {NAMESPACE} --yes > notes 2>&1 & \
         sed -uE '/waiting:| s  done /q' notes; kill -9 $!; wait; rm busy"
    ))?;

    ensure!(
        printed.contains("still has the condition ReconciliationPaused"),
        "{printed}"
    );
    Ok(())
}

pub fn survives_kills(plugin: &Plugin<'_>) -> Result<()> {
    plugin.sh("mkfifo progress")?;
    for step in STEPS {
        let printed = plugin.sh(&format!("productionkafka {SWITCH} -n {NAMESPACE} --yes > progress 2>&1 & sed -u '/ s  done /q' progress; kill -9 $!; wait"))?;

        ensure!(printed.contains(&format!("done  {step}")), "step {step}: {printed}");
        println!("          killed after {}", printed.lines().last().unwrap_or_default());
    }

    plugin.expect(
        &format!("{SWITCH} --roll-back --yes"),
        1,
        &["a rollback would lose records"],
    )?;
    plugin
        .expect("topic describe orders-pk payouts -o json", 0, &["2000000"])
        .map(drop)
}

pub fn strimzi_cannot_return(plugin: &Plugin<'_>) -> Result<()> {
    kubectl(plugin, &format!("annotate {KAFKA} strimzi.io/pause-reconciliation-"))?;
    kubectl(plugin, &format!("wait {KAFKA} --for=condition=NotReady --timeout=3m"))?;

    let selector = kubectl(
        plugin,
        "get service/orders-kafka-bootstrap -o jsonpath={.spec.selector}",
    )?;
    ensure!(
        selector.contains("orders-pk") && !selector.contains("strimzi"),
        "{selector}"
    );
    ensure!(
        kubectl(plugin, "get pods -l strimzi.io/name=orders-kafka -o name")?.is_empty(),
        "the old brokers run"
    );
    Ok(())
}

pub fn removes_strimzi(plugin: &Plugin<'_>, applications: &Applications<'_>) -> Result<()> {
    for line in guide::switch(plugin)?
        .lines()
        .filter(|line| line.starts_with("  kubectl"))
    {
        plugin.sh(&format!("timeout 60 {line}"))?;
    }

    let left = kubectl(
        plugin,
        "get pvc,kafkatopics.kafka.strimzi.io -l strimzi.io/cluster -o name",
    )?;
    ensure!(left.is_empty(), "{left}");

    let text = |secret: &str, key: &str| resources::secret_text(plugin.context, NAMESPACE, secret, key);
    plugin
        .context
        .wait_until("the operator has written the Secrets", READY, || {
            ensure!(text("billing", "client.properties")?.contains(&applications.password));
            ensure!(text("audit", "ca.crt")?.trim() == text("orders-cluster-ca-cert", "ca.crt")?.trim());
            text("audit", "user.password").map(Some)
        })?;

    ensure!(text("billing", "password")? == applications.password);
    ensure!(text("billing", "sasl.jaas.config")?.contains(&applications.password));

    // The CA of the stand-in had five days left.
    let lasts_300_days = "base64 -d | openssl x509 -checkend 25920000";
    kubectl(
        plugin,
        &format!(r"get secret orders-cluster-ca-cert -o jsonpath='{{.data.ca\.crt}}' | {lasts_300_days}"),
    )?;
    kubectl(
        plugin,
        &format!(r"get secret audit -o jsonpath='{{.data.user\.crt}}' | {lasts_300_days}"),
    )
    .map(drop)
}
