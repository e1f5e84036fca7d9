//! Of a rejected edit, nothing takes effect that deletes, grants or copies more.

use super::fixture::{OWNER, TIME_LIMIT, apply, create, input, java_pod, kubectl, tool, topic, user, write};
use super::leaks::{cannot_read, read};
use anyhow::{Result, ensure};
use e2e_harness::client_pod::Client;
use e2e_harness::server_pod::{self, S3};
use e2e_harness::setups::manual_manifests::{self, NAMESPACE, TARGET as CLUSTER};
use e2e_harness::{Context, Report, resources};
use serde_json::{Value, json};
use std::thread::sleep;
use std::time::Duration;

/// Time in which the operator would have applied the valid half of an edit.
const GRACE: Duration = Duration::from_secs(15);

pub fn tests(context: &Context, report: &mut Report) {
    report.test(
        "rejected edit: a cluster with a misspelt retention deletes nothing",
        || with_compaction(context, of_cluster),
    );
    report.test(
        "rejected edit: a compacted topic deletes only by a written retention",
        || of_topic(context),
    );
    report.test("rejected edit: a user loses no Deny", || of_user(context));
    report.test(
        "rejected edit: a backup saves no new topic in its former bucket",
        || with_compaction(context, of_backup),
    );
}

/// Waits until Kafka's own tool shows this value in force for a topic.
fn expect_setting(context: &Context, java: &Client<'_>, topic: &str, setting: &str) -> Result<()> {
    let describe = format!("{} --describe --all --topic {topic}", tool("configs", "trial-viewer"));
    context.wait_until(&format!("{topic} has {setting}"), TIME_LIMIT, || {
        let described = java.run(60, &describe)?;
        let mut in_force = described.lines().filter_map(|line| line.split_whitespace().next());
        Ok(in_force.any(|found| found == setting).then_some(()))
    })
}

fn viewer_pod(context: &Context) -> Result<Client<'_>> {
    create(context, &user("trial-viewer", &json!([{"type": "Viewer"}])))?;
    java_pod(context, &["trial-viewer"])
}

fn edit_cluster(context: &Context, patch: &Value) -> Result<()> {
    let mut cluster = manual_manifests::readme_cluster()?;
    resources::merge(&mut cluster, patch);
    context.apply(&cluster.to_string()).map(drop)
}

/// Runs a test while topics are compacted by default, and restores the cluster even if the test fails.
fn with_compaction(context: &Context, test: fn(&Context) -> Result<()>) -> Result<()> {
    let cluster = format!("pk/{CLUSTER}");
    let [compacting, _] = input("half-an-edit-deletes-records.yaml")?;
    edit_cluster(context, &compacting)?;
    resources::wait_ready(context, NAMESPACE, &cluster, TIME_LIMIT)?;

    let result = test(context);

    // The cluster's topics may delete again only with a written retention.
    let deleting = json!({"log.cleanup.policy": "delete", "log.retention.hours": 168});
    for edit in [json!({"spec": {"tuning": {"config": deleting}}}), json!({})] {
        edit_cluster(context, &edit)?;
        resources::wait_ready(context, NAMESPACE, &cluster, TIME_LIMIT)?;
    }
    result
}

fn of_cluster(context: &Context) -> Result<()> {
    const TOPIC: &str = "trial-table";
    let cluster = format!("pk/{CLUSTER}");
    let [_, misspelt] = input("half-an-edit-deletes-records.yaml")?;
    let java = viewer_pod(context)?;
    create(context, &topic(TOPIC, 1))?;
    expect_setting(context, &java, TOPIC, "cleanup.policy=compact")?;

    let config = |config: Value| json!({"spec": {"tuning": {"config": config}}});
    for (edit, words) in [
        (misspelt, ["365d", "wait: spec.tuning.config.log.cleanup.policy"]),
        (
            config(json!({"log.cleanup.policy": "compact,delete"})),
            ["spec.tuning.config[log.retention.ms]: is missing", "would delete"],
        ),
    ] {
        edit_cluster(context, &edit)?;
        resources::wait_message(context, NAMESPACE, &cluster, &words)?;
        sleep(GRACE);
        expect_setting(context, &java, TOPIC, "cleanup.policy=compact")?;
    }

    edit_cluster(
        context,
        &config(json!({"log.cleanup.policy": "delete", "log.retention.hours": 168})),
    )?;
    expect_setting(context, &java, TOPIC, "cleanup.policy=delete")
}

fn of_topic(context: &Context) -> Result<()> {
    const TOPIC: &str = "trial-customers";
    let [mut customers] = input("delete-is-added.yaml")?;
    let java = viewer_pod(context)?;
    create(context, &customers)?;

    resources::merge(
        &mut customers,
        &json!({"spec": {"config": {"cleanup.policy": "compact,delete"}}}),
    );
    apply(context, &customers)?;
    let words = [
        "WouldDeleteRecords",
        "spec.config[retention.ms]",
        "wait: spec.config.cleanup.policy",
    ];
    resources::wait_message(context, NAMESPACE, &format!("pkt/{TOPIC}"), &words)?;
    expect_setting(context, &java, TOPIC, "cleanup.policy=compact")?;

    resources::merge(&mut customers, &json!({"spec": {"config": {"retention.ms": -1}}}));
    apply(context, &customers)?;
    expect_setting(context, &java, TOPIC, "cleanup.policy=compact,delete")
}

fn of_user(context: &Context) -> Result<()> {
    const TOPIC: &str = "trial-salaries";
    const USER: &str = "trial-denied";
    let documents: [Value; 3] = input("half-an-edit-lifts-a-deny.yaml")?;
    // Other tests use the name in the file, too.
    let [first, only_one_host, wider_deny] =
        documents.map(|document| document.to_string().replace("trial-reports", USER));
    let with_address = |address: &str| serde_json::from_str::<Value>(&first.replace("ADDRESS", address));

    create(context, &topic(TOPIC, 1))?;
    create(context, &with_address("192.0.2.1")?)?;
    let java = java_pod(context, &[USER])?;
    write(&java, TOPIC, "salary", 1)?;
    ensure!(java.run(60, &read(TOPIC, USER))? == java.run(60, &read(TOPIC, OWNER))?);

    let address = kubectl(context, &["get", "pod", "trial-java", "-o", "jsonpath={.status.podIP}"])?;
    apply(context, &with_address(address.trim())?)?;
    context.wait_until("the client is denied", TIME_LIMIT, || {
        cannot_read(&java, TOPIC, USER).map(Some)
    })?;

    for (edit, host) in [
        (only_one_host, "reports.example.com"),
        (wider_deny, "office.example.com"),
    ] {
        apply(context, &serde_json::from_str(&edit)?)?;
        resources::wait_message(context, NAMESPACE, &format!("pku/{USER}"), &[host, "remove Deny Read"])?;
        sleep(GRACE);
        cannot_read(&java, TOPIC, USER)?;
    }
    Ok(())
}

fn of_backup(context: &Context) -> Result<()> {
    let [mut first, mut moved] = input("half-an-edit-of-a-backup.yaml")?;
    let endpoint = format!("http://s3.{NAMESPACE}.svc:{}", S3.port);
    for backup in [&mut first, &mut moved] {
        resources::merge(backup, &json!({"spec": {"storage": {"endpoint": endpoint}}}));
    }
    server_pod::start(context, NAMESPACE, &[S3])?;
    server_pod::s3_keys(context, NAMESPACE, "trial-bucket")?;
    create(context, &topic("trial-clicks", 1))?;
    create(context, &topic("trial-cards", 1))?;
    create(context, &first)?;

    // The pod reads its topics only when it starts.
    let pod = || {
        kubectl(
            context,
            &["get", "pod", "backup-trial-0", "-o", "jsonpath={.metadata.uid}"],
        )
    };
    let before = pod()?;
    apply(context, &moved)?;
    let words = ["SecretMissing", "spec.storage.url", "spec.topics[trial-cards]"];
    resources::wait_message(context, NAMESPACE, "pkb/trial", &words)?;
    sleep(GRACE);
    ensure!(pod()? == before, "the backup's pod has restarted");

    let saved = kubectl(
        context,
        &["get", "pkb/trial", "-o", "jsonpath={.status.topics[*].name}"],
    )?;
    ensure!(!saved.contains("trial-cards"), "the former bucket has {saved}");
    kubectl(context, &["delete", "pkb/trial", "--timeout=2m"]).map(drop)
}
