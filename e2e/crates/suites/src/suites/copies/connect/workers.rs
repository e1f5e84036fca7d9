//! Workers are killed, updated and scaled.

use std::time::Instant;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use e2e_harness::setups::debezium::{PSQL, Pipeline, READY, WORKERS, plugins};
use e2e_harness::{Processes, install};

pub fn kills(it: &Pipeline<'_>) -> Result<()> {
    let insert = "insert into orders (item) select 'more' from generate_series(1, 5);";
    it.exec(
        "postgres",
        &format!("(while [ ! -e /tmp/stop ]; do echo \"{insert}\"; sleep 0.1; done | {PSQL} shop) >/dev/null 2>&1 &"),
    )?;
    let pauses: Result<Vec<f64>> = (0..10).map(|_| kill(it)).collect();
    it.exec("postgres", "touch /tmp/stop; sleep 1")?;
    println!("          seconds until all tasks ran again: {:.1?}", pauses?);
    it.topic_has_each_row_once()?;
    it.table_has_all_rows()
}

/// Kills the worker with Debezium's task. Returns the seconds until the status has all tasks running.
fn kill(it: &Pipeline<'_>) -> Result<f64> {
    it.ready("pkc/pipes")?;
    it.ready("pkcr/shop")?;
    it.wait_for_readers("1")?;
    let victim = it.field("pkcr/shop", ".status.tasks[0].worker")?;
    Processes::of_worker(it.context, it.namespace, &victim)?.kill()?;
    let begun = Instant::now();
    // Kubernetes would wait longer before each further start of the same pod.
    it.kubectl(&["delete", "pod", &victim, "--grace-period=0", "--force"])?;
    it.context.wait_until("the status shows the loss", READY, || {
        let task = it.field("pkcr/shop", ".status.tasks[0]")?;
        Ok((!task.contains(&victim) || !task.contains("Running")).then_some(()))
    })?;
    it.ready("pkcr/shop")?;
    it.ready("pkcr/lake")?;
    Ok(begun.elapsed().as_secs_f64())
}

pub fn updates(it: &Pipeline<'_>) -> Result<()> {
    let uid = |pod: &str| it.field(&format!("pod/{pod}"), ".metadata.uid");
    let [first, _] = WORKERS;
    let before = uid(first)?;
    it.patch("pkc/pipes", &json!({"plugins": plugins(Some(&"0".repeat(128)))?}))?;
    it.says(
        "pkc/pipes",
        &["WorkerFailed", "plugin-postgres", "the checksum differs"],
    )?;
    it.ready("pkcr/shop")?;
    it.patch("pkc/pipes", &json!({"plugins": plugins(None)?}))?;
    it.ready("pkc/pipes")?;
    ensure!(uid(first)? == before, "the other worker has restarted");

    it.kubectl(&["patch", "secret", "shop-db", "-p", r#"{"stringData": {"more": "new"}}"#])?;
    let mut was_down = false;
    it.context.wait_until("both workers have restarted", READY, || {
        was_down |= it.field("statefulset/connect-pipes", ".status.availableReplicas")? == "0";
        Ok((uid(first)? != before).then_some(()))
    })?;
    ensure!(!was_down, "both workers were down at the same time");
    it.ready("pkc/pipes").map(drop)
}

pub fn scale_and_account(it: &Pipeline<'_>) -> Result<()> {
    it.kubectl(&["scale", "pkc/pipes", "--replicas=1"])?;
    it.ready("pkc/pipes")?;
    it.context
        .wait_ready_pods(it.namespace, &it.field("pkc/pipes", ".status.selector")?, 1, READY)?;
    it.kubectl(&["create", "serviceaccount", "cloud"])?;
    it.patch("pkc/pipes", &json!({"serviceAccountName": "cloud"}))?;
    it.says("pkc/pipes", &["Rejected", "admissionPolicies.serviceAccounts"])?;
    install::operator(
        it.context,
        &format!("admissionPolicies: {{serviceAccounts: [{}/cloud]}}\n", it.namespace),
    )?;
    it.ready("pkc/pipes")?;
    ensure!(
        it.field("pod/connect-pipes-0", ".spec.serviceAccountName")? == "cloud",
        "the worker has another account"
    );
    Ok(())
}

pub fn rejected_pod(it: &Pipeline<'_>) -> Result<()> {
    let uid = || it.field("pod/connect-pipes-0", ".metadata.uid");
    let revision = || it.field("statefulset/connect-pipes", ".status.updateRevision");
    it.ready("pkc/pipes")?;
    let before = (uid()?, revision()?);

    it.patch(
        "pkc/pipes",
        &json!({"template": {"priorityClassName": "no-such-class"}}),
    )?;
    let words = ["Rejected", "no PriorityClass", "see spec.template.priorityClassName"];
    it.says("pkc/pipes", &words)?;
    it.patch("pkc/pipes", &json!({"template": null}))?;
    it.ready("pkc/pipes")?;

    it.kubectl(&["create", "quota", "memory", "--hard=limits.memory=32Gi"])?;
    let counted = || Ok(Some(it.field("quota/memory", ".status.used")?).filter(|used| !used.is_empty()));
    it.context.wait_until("the quota is in force", READY, counted)?;
    let resources = it.field("pkc/pipes", ".spec.resources")?.parse().unwrap_or(Value::Null);

    it.patch("pkc/pipes", &json!({"resources": {"limits": {"memory": "64Gi"}}}))?;
    let said = it.says("pkc/pipes", &["Rejected", "exceeded quota", "see spec.resources"]);
    it.patch("pkc/pipes", &json!({"resources": resources}))?;
    it.kubectl(&["delete", "quota", "memory"])?;
    said?;

    it.ready("pkc/pipes")?;
    ensure!((uid()?, revision()?) == before, "the workers have restarted");
    Ok(())
}

pub fn trusted_bundle(it: &Pipeline<'_>) -> Result<()> {
    let new_ca = |name: &str| {
        let key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout /dev/null";
        it.context
            .sh(&format!("openssl req -x509 {key} -subj /CN={name} 2>/dev/null"))
    };
    let bundle = format!(
        "--from-literal=ca.crt={}\n{}\n",
        new_ca("first")?.trim(),
        new_ca("second")?.trim()
    );
    it.kubectl(&["create", "secret", "generic", "company", &bundle])?;

    it.patch(
        "pkc/pipes",
        &json!({"replicas": 1, "trustedCertificates": [{"secretName": "company"}]}),
    )?;
    it.ready("pkc/pipes")?;

    let count = |store: &str| -> Result<usize> {
        let line = format!("keytool -J-Xmx64m -list {store} -storepass changeit | grep -c trustedCertEntry");
        Ok(it.exec("connect-pipes-0", &line)?.parse()?)
    };
    let public = count("-cacerts")?;
    let trusted = count("-keystore /tmp/trust-store.p12")?;
    ensure!(
        public > 0 && trusted == public + 2,
        "{trusted} CAs, and the image has {public}"
    );

    // A worker logs the arguments of its JVM.
    let log = it.kubectl(&["logs", "connect-pipes-0", "-c", "worker"])?;
    ensure!(
        log.contains("-Djavax.net.ssl.trustStore=/tmp/trust-store.p12"),
        "the worker uses another store"
    );
    Ok(())
}
