//! Records go only when somebody has asked for that: not with a removed line, and not with a routine deletion.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::client_pod::{BIN, Client};
use e2e_harness::objects::Resource;
use e2e_harness::plugin::Plugin;
use e2e_harness::setups::manual_manifests::{self, NAMESPACE, TARGET as CLUSTER};
use e2e_harness::{Context, Report, resources};
use serde_json::{Value, json};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_mins(2);
const RESTART_TIMEOUT: Duration = Duration::from_mins(8);
const USER: &str = "keeper";
const SECRET: &str = "keeper-kafka-credentials";
const KEPT: &str = "kept-records";
const RECORDS: usize = 1_000;

pub fn tests(context: &Context, report: &mut Report) -> Result<()> {
    let plugin = Plugin::install(context, NAMESPACE)?;
    let mut client = None;
    report.setup("a topic has 1000 records", || {
        client = Some(start_client(context)?);
        Ok(())
    });
    let Some(client) = &client else { return Ok(()) };

    report.test("records: a topic keeps a retention whose line is removed", || {
        removed_from_topic(context, client)
    });
    report.test(
        "records: an invalid field of a topic delays no longer retention",
        || invalid_fields_of_topic(context, client),
    );
    report.test("records: a cluster keeps a retention whose line is removed", || {
        removed_from_cluster(context, client)
    });
    report.test(
        "records: no PVC in use can be deleted, except with the command replace",
        || deleted_claims(&plugin, client),
    );
    report.test(
        "records: deleting a file with the cluster and its namespace keeps the volumes",
        || deleted_file(context, client),
    );
    Ok(())
}

fn tool(name: &str) -> String {
    format!(
        "{BIN}/{name} --bootstrap-server $(cat /secrets/{SECRET}/bootstrap.servers) \
         --command-config /secrets/{SECRET}/client.properties"
    )
}

fn start_client(context: &Context) -> Result<Client<'_>> {
    let acls = json!([
        {"resource": {"type": "Topic", "name": "kept-", "patternType": "Prefixed"}, "operations": ["All"]},
        {"resource": {"type": "Group", "name": "*"}, "operations": ["Read"]},
    ]);
    let user = json!({"cluster": CLUSTER, "authentication": {"type": "ScramSha512"}, "acls": acls});
    context.apply(&resources::resource("KafkaUser", NAMESPACE, USER, &user).to_string())?;
    put_topic(context, KEPT, &json!({}), "Ready")?;
    resources::wait_ready(context, NAMESPACE, &format!("pku/{USER}"), TIMEOUT)?;

    let client = Client::start(context, NAMESPACE, USER, &[SECRET])?;
    client.run(
        60,
        &format!("seq {RECORDS} | {} --topic {KEPT}", tool("kafka-console-producer.sh")),
    )?;
    Ok(client)
}

fn expect_all_records(client: &Client<'_>) -> Result<()> {
    let consumer = tool("kafka-console-consumer.sh");
    let read = format!("{consumer} --topic {KEPT} --from-beginning --max-messages {RECORDS} --timeout-ms 60000");
    let count = client.run(90, &read)?.lines().count();
    ensure!(count == RECORDS, "{count} of {RECORDS} records are left");
    Ok(())
}

/// Applies a topic, and waits for this reason of its new generation.
fn put_topic(context: &Context, name: &str, fields: &Value, reason: &str) -> Result<()> {
    let mut spec = json!({"cluster": CLUSTER});
    resources::merge(&mut spec, fields);
    context.apply(&resources::resource("KafkaTopic", NAMESPACE, name, &spec).to_string())?;
    wait_reason(context, &format!("pkt/{name}"), "Ready", reason)
}

fn wait_reason(context: &Context, object: &str, condition: &str, reason: &str) -> Result<()> {
    context.wait_until(&format!("{object} reports {reason}"), TIMEOUT, || {
        let found = context.kubectl_json(&["-n", NAMESPACE, "get", object])?;
        let is_current = found.pointer("/metadata/generation") == found.pointer("/status/observedGeneration");
        let resource: Resource = serde_json::from_value(found)?;
        ensure!(
            is_current && resource.reason(condition) == Some(reason),
            "{}",
            resource.summary()
        );
        Ok(Some(()))
    })
}

/// Waits until Kafka's own tool shows these values in force for a topic.
fn expect_settings(context: &Context, client: &Client<'_>, topic: &str, expected: &[&str]) -> Result<()> {
    context.wait_until(&format!("{topic} has {expected:?}"), TIMEOUT, || {
        let described = client.run(
            60,
            &format!("{} --describe --all --topic {topic}", tool("kafka-configs.sh")),
        )?;
        let in_force: Vec<&str> = described
            .lines()
            .filter_map(|line| line.split_whitespace().next())
            .collect();
        ensure!(
            expected.iter().all(|setting| in_force.contains(setting)),
            "{in_force:?}"
        );
        Ok(Some(()))
    })
}

fn removed_from_topic(context: &Context, client: &Client<'_>) -> Result<()> {
    for (name, key, value) in [
        ("kept-ledger", "retention.ms", "-1"),
        ("kept-customers", "cleanup.policy", "compact"),
    ] {
        put_topic(context, name, &json!({"config": {key: value}}), "Ready")?;
        put_topic(context, name, &json!({}), "WouldDeleteRecords")?;
        expect_settings(context, client, name, &[&format!("{key}={value}")])?;
    }

    // A written value applies, and its line can go if the default keeps more.
    put_topic(
        context,
        "kept-ledger",
        &json!({"config": {"retention.ms": 60_000}}),
        "Ready",
    )?;
    put_topic(context, "kept-ledger", &json!({}), "Ready")?;
    expect_settings(context, client, "kept-ledger", &["retention.ms=604800000"])?;
    context
        .kubectl(&["-n", NAMESPACE, "delete", "pkt", "kept-customers"])
        .map(drop)
}

fn invalid_fields_of_topic(context: &Context, client: &Client<'_>) -> Result<()> {
    let name = "kept-typo";
    put_topic(context, name, &json!({}), "Ready")?;

    let config = json!({"retention.ms": -1, "segment.mss": 1, "retention.bytes": 5_000_000});
    let fields = json!({"replicationFactor": 7, "partitions": 2, "config": config});
    put_topic(context, name, &fields, "TooFewBrokers")?;

    expect_settings(context, client, name, &["retention.ms=-1", "retention.bytes=-1"])?;
    let topic = client.run(60, &format!("{} --describe --topic {name}", tool("kafka-topics.sh")))?;
    ensure!(topic.contains("PartitionCount: 1"), "{topic}");
    context.kubectl(&["-n", NAMESPACE, "delete", "pkt", name]).map(drop)
}

fn apply_cluster(context: &Context, config: &Value) -> Result<()> {
    let mut cluster = manual_manifests::readme_cluster()?;
    resources::merge(&mut cluster, &json!({"spec": {"tuning": {"config": config}}}));
    context.apply(&cluster.to_string()).map(drop)
}

fn removed_from_cluster(context: &Context, client: &Client<'_>) -> Result<()> {
    let cluster = format!("pk/{CLUSTER}");
    apply_cluster(context, &json!({"log.retention.ms": -1}))?;
    expect_settings(context, client, KEPT, &["retention.ms=-1"])?;

    // The topic may lose its own line, because it inherits as much.
    put_topic(context, "kept-heir", &json!({"config": {"retention.ms": -1}}), "Ready")?;
    put_topic(context, "kept-heir", &json!({}), "Ready")?;

    apply_cluster(context, &json!({"message.max.bytes": 2_000_000}))?;
    wait_reason(context, &cluster, "Stalled", "InvalidSpec")?;
    expect_settings(
        context,
        client,
        "kept-heir",
        &["retention.ms=-1", "max.message.bytes=1048588"],
    )?;

    apply_cluster(context, &json!({"log.retention.hours": 168}))?;
    expect_settings(context, client, KEPT, &["retention.ms=604800000"])?;
    context.apply(&manual_manifests::readme_cluster()?.to_string())?;
    resources::wait_ready(context, NAMESPACE, &cluster, TIMEOUT).map(drop)
}

fn claim_uids(context: &Context) -> Result<String> {
    let format = "jsonpath={range .items[*]}{.metadata.uid}{.metadata.deletionTimestamp} {end}";
    context.kubectl(&["-n", NAMESPACE, "get", "pvc", "-o", format])
}

fn deleted_claims(plugin: &Plugin<'_>, client: &Client<'_>) -> Result<()> {
    let context = plugin.context;
    let before = claim_uids(context)?;
    let deletion = context.kubectl(&["-n", NAMESPACE, "delete", "pvc", "--all", "--wait=false"]);
    resources::ensure_rejected(deletion, "has data of ProductionKafka orders")?;
    ensure!(claim_uids(context)? == before, "a PVC is being deleted");

    let last = before.split_whitespace().last().context("a PVC")?;
    plugin.expect(&format!("replace {CLUSTER} --node 2 --yes"), 0, &["deleted PVC"])?;
    context.wait_until("the node has a new volume", RESTART_TIMEOUT, || {
        Ok((!claim_uids(context)?.contains(last)).then_some(()))
    })?;
    wait_replicated(context)?;
    expect_all_records(client)
}

fn wait_replicated(context: &Context) -> Result<()> {
    context.wait_ready_pods(NAMESPACE, "productionkafka.dev/broker=true", 3, RESTART_TIMEOUT)?;
    context.wait_until("all replicas and voters are back", RESTART_TIMEOUT, || {
        let cluster: Resource = context.get(NAMESPACE, &["pk", CLUSTER])?;
        let is_whole = ["Ready", "FullyReplicated", "QuorumHealthy"]
            .iter()
            .all(|name| cluster.holds(name));
        ensure!(is_whole, "{}", cluster.summary());
        Ok(Some(()))
    })
}

fn deleted_file(context: &Context, client: &Client<'_>) -> Result<()> {
    let before = claim_uids(context)?;
    let cluster = manual_manifests::readme_cluster()?;
    let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}});

    // The second request for the namespace finds no ProductionKafka any more.
    let file = tempfile::NamedTempFile::new()?;
    std::fs::write(&file, format!("{namespace}\n{cluster}\n{namespace}\n"))?;
    let path = file.path().to_str().context("a path")?;
    resources::ensure_rejected(
        context.kubectl(&["delete", "-f", path]),
        "has the volumes of Kafka cluster orders",
    )?;

    context.apply(&cluster.to_string())?;
    let deletion = context.kubectl(&["-n", NAMESPACE, "delete", "pk,pvc", "--all", "--wait=false"]);
    resources::ensure_rejected(deletion, "has data of ProductionKafka orders")?;

    // Without this, the last node would wait five minutes for the quorum that has gone.
    let pods = format!("productionkafka.dev/cluster={CLUSTER}");
    context.wait_until("the pods are gone", TIMEOUT, || {
        let delete = [
            "-n",
            NAMESPACE,
            "delete",
            "pods",
            "-l",
            &pods,
            "--grace-period=20",
            "--wait=false",
        ];
        Ok(context.kubectl(&delete)?.contains("No resources found").then_some(()))
    })?;
    let deletion = context.kubectl(&["delete", "namespace", NAMESPACE, "--wait=false"]);
    resources::ensure_rejected(deletion, "allow-deletion=orders")?;
    ensure!(claim_uids(context)? == before, "a PVC is being deleted");

    context.apply(&cluster.to_string())?;
    wait_replicated(context)?;
    expect_all_records(client)
}
