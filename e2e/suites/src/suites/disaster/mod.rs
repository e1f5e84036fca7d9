//! A namespace is deleted with its volumes, and comes back by the commands of `docs/runbooks/disaster.md`.

use super::observability::dashboards;
use super::rolling_updates;
use crate::harness::client_pod::{BIN, Client, numbered};
use crate::harness::resources::{self, example, secret_text, wait_message, wait_ready};
use crate::harness::server_pod::{self, S3};
use crate::harness::suite::Suite;
use crate::harness::{Context, Report, diagnosis, documented, install};
use anyhow::{Result, ensure};
use jiff::Timestamp;
use local_cluster::paths;
use local_cluster::versions::DEFAULT_KAFKA;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use std::time::Duration;

const NAMESPACE: &str = "kafka";
/// Has the S3 server.
const SURVIVOR: &str = "survivor";
const READY: Duration = Duration::from_mins(3);
/// With a password, and with a certificate.
const USERS: [(&str, &str, u16); 2] = [("app", "ScramSha512", 9094), ("signed", "Mtls", 9095)];

pub const SUITE: Suite = Suite {
    name: "disaster",
    about: "a lost namespace comes back from Git, a backup of its Secrets, and the bucket",
    nodes: 1,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[NAMESPACE, SURVIVOR],
    run,
    bench: None,
};

fn run(context: &Context) -> Result<Report> {
    let (mut report, folder) = (Report::of(context), tempfile::tempdir()?);
    if !context.is_local() {
        report.skip("the disaster", "it needs the images of the local cluster");
        return Ok(report);
    }
    if report.setup("a cluster is saved to S3", || start(context, folder.path())) {
        report.test("wrong keys and invalid fields show in the status", || mistakes(context));
        report.test("every query of the dashboard returns data", || {
            dashboards::check_one(context, "Kafka: backups")
        });
        report.test(
            "after the runbook, applications continue with their old passwords and certificates",
            || disaster(context, folder.path()),
        );
    }
    resources::discard(context, SURVIVOR)?;
    resources::end(context, NAMESPACE, report)
}

/// An example for the S3 server of a namespace, with a patch of its spec.
fn manifest(file: &str, namespace: &str, server: &str, mut spec: Value) -> Result<String> {
    resources::merge(
        &mut spec,
        &json!({"storage": {"endpoint": format!("http://s3.{server}.svc:{}", S3.port)}}),
    );
    Ok(example(
        file,
        "all",
        &json!({"metadata": {"namespace": namespace}, "spec": spec}),
    )?
    .to_string())
}

fn wait_saved(context: &Context, namespace: &str) -> Result<()> {
    let now = Timestamp::now();
    context.wait_until("the backup is complete", READY, || {
        let backup = context.kubectl_json(&["-n", namespace, "get", "pkb/all"])?;
        let until = backup
            .pointer("/status/completeUntil")
            .and_then(|time| time.as_str()?.parse().ok());
        ensure!(
            until > Some(now) && diagnosis::holds(&backup, "Complete"),
            "{}",
            diagnosis::summary(&backup)
        );
        Ok(Some(()))
    })
}

/// The part that the suite `tour` runs. Returns the number of restored records.
pub(super) fn restore_with_prefix(
    context: &Context,
    namespace: &str,
    cluster: &str,
    topic: &str,
) -> Result<Option<i64>> {
    server_pod::start(context, namespace, &[S3])?;
    server_pod::s3_keys(context, namespace, "bucket")?;
    context.apply(&manifest(
        "backup.yaml",
        namespace,
        namespace,
        json!({"cluster": cluster, "interval": "5s", "retention": "1h"}),
    )?)?;
    wait_saved(context, namespace)?;
    let spec = json!({"cluster": cluster, "topics": [{"name": topic}], "prefix": "restored.", "dryRun": false});
    context.apply(&manifest("restore.yaml", namespace, namespace, spec)?)?;
    let restore = wait_ready(context, namespace, "pkr/all", READY)?;
    ensure!(
        diagnosis::holds(&restore, "Complete"),
        "{}",
        diagnosis::summary(&restore)
    );
    Ok(restore.pointer("/status/restoredRecords").and_then(Value::as_i64))
}

fn start(context: &Context, folder: &Path) -> Result<()> {
    install::operator(context, "")?;
    for namespace in [NAMESPACE, SURVIVOR] {
        resources::clean(context, namespace)?;
        context.restricted_namespace(namespace)?;
    }
    let listeners =
        USERS.map(|(name, method, port)| json!({"name": name, "port": port, "authentication": {"type": method}}));
    let mut all = vec![
        example(
            "dev.yaml",
            "dev",
            &json!({"spec": {"listeners": listeners, "tuning": {"jvm": {"options": rolling_updates::fixture::JVM}}}}),
        )?
        .to_string(),
        example("dev.yaml", "hello", &json!({}))?.to_string(),
        manifest(
            "backup.yaml",
            NAMESPACE,
            SURVIVOR,
            json!({"interval": "5s", "retention": "1h", "replicas": 2}),
        )?,
    ];
    for (name, method, _) in USERS {
        all.push(
            example(
                "dev.yaml",
                "app",
                &json!({"metadata": {"name": name}, "spec": {"authentication": {"type": method}}}),
            )?
            .to_string(),
        );
    }
    fs::create_dir(folder.join("kafka"))?;
    fs::write(folder.join("kafka/all.json"), all.concat())?;
    fs::write(
        folder.join("restore.yaml"),
        manifest("restore.yaml", NAMESPACE, SURVIVOR, json!({}))?,
    )?;
    context.apply(&all.concat())?;
    server_pod::start(context, SURVIVOR, &[S3])?;
    wait_message(context, NAMESPACE, "pkb/all", &["SecretMissing", "bucket"])?;
    server_pod::s3_keys(context, NAMESPACE, "bucket")?;
    wait_saved(context, NAMESPACE)
}

fn mistakes(context: &Context) -> Result<()> {
    context.sh("kubectl -n kafka create secret generic wrong --from-literal=AWS_ACCESS_KEY_ID=suite --from-literal=AWS_SECRET_ACCESS_KEY=wrong")?;
    for (secret, retention, words) in [
        ("wrong", "1h", "check the keys"),
        ("dev-cluster-ca", "1h", "keys of the operator"),
        ("bucket", "6m", "at least 1h"),
        ("bucket", "1h", "nothing to do"),
    ] {
        let patch = json!({"spec": {"storage": {"secretName": secret}, "retention": retention}}).to_string();
        context.kubectl(&["-n", NAMESPACE, "patch", "pkb/all", "--type=merge", "-p", &patch])?;
        wait_message(context, NAMESPACE, "pkb/all", &[words])?;
    }
    Ok(())
}

fn follow(context: &Context, folder: &Path, heading: &str) -> Result<()> {
    let page = fs::read_to_string(paths::repository().join("docs/runbooks/disaster.md"))?;
    fs::write(folder.join("steps.sh"), documented::commands(&page, heading).join("\n"))?;
    context
        .sh(&format!("cd {} && timeout 240 sh -ex steps.sh", folder.display()))
        .map(drop)
}

fn disaster(context: &Context, folder: &Path) -> Result<()> {
    for (user, ..) in USERS {
        wait_ready(context, NAMESPACE, &format!("pku/{user}"), READY)?;
        fs::write(
            folder.join(user),
            secret_text(
                context,
                NAMESPACE,
                &format!("{user}-kafka-credentials"),
                "client.properties",
            )?,
        )?;
    }
    let client = application(context, folder)?;
    client.run(
        60,
        &format!("{} | {}", numbered("record", 100), tool("producer", "app")),
    )?;
    expect_next(&client, "app", 1)?;
    wait_saved(context, NAMESPACE)?;
    follow(context, folder, "## What you need")?;
    resources::clean(context, NAMESPACE)?;
    follow(context, folder, "## Steps")?;
    let client = application(context, folder)?;
    expect_next(&client, "app", 31)?;
    expect_next(&client, "signed", 61)?;
    wait_saved(context, NAMESPACE)
}

/// It has the credentials from before the disaster.
fn application<'a>(context: &'a Context, folder: &Path) -> Result<Client<'a>> {
    let client = Client::start(context, NAMESPACE, "application", &[])?;
    for (user, ..) in USERS {
        client.put(&folder.join(user).to_string_lossy(), &format!("/tmp/{user}"))?;
    }
    Ok(client)
}

fn tool(kind: &str, user: &str) -> String {
    format!(
        "{BIN}/kafka-console-{kind}.sh --topic hello --command-config /tmp/{user} --bootstrap-server $(sed -n 's/^bootstrap.servers=//p' /tmp/{user})"
    )
}

/// Lets the group read 30 records.
fn expect_next(client: &Client<'_>, user: &str, first: usize) -> Result<()> {
    let read = client.run(
        60,
        &format!(
            "{} --group hello --from-beginning --max-messages 30",
            tool("consumer", user)
        ),
    )?;
    let records = read
        .lines()
        .filter_map(|line| line.strip_prefix("record ")?.parse::<usize>().ok());
    ensure!(records.eq(first..first + 30), "{user} has read {read}");
    Ok(())
}
