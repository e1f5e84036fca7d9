//! What applications create gets its ACLs and settings by name, and what the operator creates stays its own.

use super::fixture::{TIME_LIMIT, create, input, java_pod, kubectl, tool, topic, user, write};
use super::leaks::{cannot_read, read};
use anyhow::{Result, ensure};
use e2e_harness::client_pod::Client;
use e2e_harness::setups::manual_manifests::{NAMESPACE, TARGET as CLUSTER};
use e2e_harness::{Context, Report, resources, say};
use local_cluster::build::test_programs::streams;
use serde_json::{Value, json};

const VIEWER: &str = "trial-viewer";

pub fn tests(context: &Context, report: &mut Report) {
    report.test("by name: Streams and Connect reach no topic of others", || {
        prefix_roles(context)
    });
    report.test("by name: a Streams application works from its first start", || {
        first_start(context)
    });
    report.test("by name: a user of all topics can't read the probe's", || {
        probe(context)
    });
    report.test("by name: the operator's principals have no default quota", || {
        default_quotas(context)
    });
    report.test(
        "by name: a share group behind a prefix skips nothing in silence",
        || share_group(context),
    );
    report.test("by name: a changelog without a policy keeps its records", || {
        changelog(context)
    });
}

/// A pod that has the Secrets of [`VIEWER`] and of `others`.
fn pod_with_viewer<'a>(context: &'a Context, others: &[&str]) -> Result<Client<'a>> {
    create(context, &user(VIEWER, &json!([{"type": "Viewer"}])))?;
    java_pod(context, &[&[VIEWER], others].concat())
}

fn settings(java: &Client<'_>, of: &str) -> Result<String> {
    java.run(60, &format!("{} --describe {of}", tool("configs", VIEWER)))
}

fn prefix_roles(context: &Context) -> Result<()> {
    const SHOP: &str = "trial-shop";
    const SINKS: &str = "trial-sinks";
    const ADMIN: &str = "trial-admin";
    const OWN: &str = "trial-shop-totals-changelog";
    const OF_EUROPE: &str = "trial-shop-eu-totals-changelog";
    const CARDS: [&str; 2] = ["trial-shop-cards", "trial-sinks-cards"];
    for resource in input::<3>("prefix-roles.yaml")? {
        create(context, &resource)?;
    }
    create(context, &user(ADMIN, &json!([{"type": "Admin"}])))?;
    let java = java_pod(context, &[SHOP, SINKS, ADMIN])?;

    let creation =
        |user: &str, topic: &str| format!("{} --create --topic {topic} --partitions 1", tool("topics", user));
    java.run(60, &creation(SINKS, "trial-sinks-offsets"))?;
    java.run(60, &creation(SHOP, OWN))?;
    for name in CARDS.into_iter().chain([OF_EUROPE]) {
        java.run(60, &creation(ADMIN, name))?;
    }
    write(&java, OWN, "total", 1)?;
    context.wait_until("the application reads its own topic", TIME_LIMIT, || {
        Ok(java.run(60, &read(OWN, SHOP))?.contains("total 1").then_some(()))
    })?;
    for (name, user) in CARDS.into_iter().zip([SHOP, SINKS]) {
        cannot_read(&java, name, user)?;
    }

    kubectl(context, &["delete", "pku/trial-shop-eu", "--timeout=2m"])?;
    // The status counts a later topic only after the operator has decided again.
    java.run(60, &creation(SHOP, "trial-shop-later-changelog"))?;
    let expected = ["internal topics of the role Streams: 2;", OF_EUROPE];
    resources::wait_message(context, NAMESPACE, &format!("pku/{SHOP}"), &expected)?;
    cannot_read(&java, OF_EUROPE, SHOP)
}

/// The program replaces a thread that was faster than the operator, as the manual advises.
fn first_start(context: &Context) -> Result<()> {
    const USER: &str = "trial-totals";
    let topics = json!({"name": "s", "patternType": "Prefixed"});
    let roles = json!([
        {"type": "Streams", "applicationId": "totals"},
        {"type": "Producer", "topic": topics},
        {"type": "Consumer", "topic": topics, "group": {"name": "totals"}},
    ]);
    for resource in [topic("sales", 1), topic("sums", 1), user(USER, &roles)] {
        create(context, &resource)?;
    }
    let java = java_pod(context, &[USER])?;
    for (index, jar) in streams::jars()?.iter().enumerate() {
        java.put(&jar.to_string_lossy(), &format!("/tmp/{index}.jar"))?;
    }
    let producer = tool("console-producer", USER);
    java.run(60, &format!("echo item 42 | {producer} --topic sales"))?;

    let program = format!(
        "java -Xmx128m -cp '/opt/kafka/libs/*:/tmp/*' Totals /secrets/{USER}-kafka-credentials/client.properties"
    );
    java.run(
        10,
        &format!("setsid {program} >/tmp/streams.log 2>&1 </dev/null & echo $! >/tmp/pid"),
    )?;
    let result = context.wait_until("the application has written its sum", TIME_LIMIT, || {
        let printed = java.run(60, &read("sums", USER))?;
        Ok(printed.lines().any(|line| line == "42").then_some(()))
    });
    let replaced = java.run(
        10,
        "kill $(cat /tmp/pid); grep -c 'replacing a thread' /tmp/streams.log || true",
    )?;
    say(&format!(
        "threads that the application has replaced: {}",
        replaced.trim()
    ));
    result
}

fn probe(context: &Context) -> Result<()> {
    const USER: &str = "trial-all";
    const PROBE: &str = "__productionkafka-probe";
    let all = json!({"name": "*"});
    let roles = json!([{"type": "Consumer", "topic": all, "group": all}]);
    create(context, &user(USER, &roles))?;
    let java = java_pod(context, &[USER])?;

    cannot_read(&java, PROBE, USER)?;
    let listed = java.run(60, &format!("{} --list", tool("topics", USER)))?;
    ensure!(!listed.contains(PROBE), "{listed}");
    Ok(())
}

fn default_quotas(context: &Context) -> Result<()> {
    let java = pod_with_viewer(context, &[])?;
    let set_rate = |rate: Value| {
        let patch = json!({"spec": {"defaultUserQuotas": {"controllerMutationRate": rate}}}).to_string();
        kubectl(context, &["patch", "pk", CLUSTER, "--type=merge", "-p", &patch])
    };

    set_rate(json!(1))?;
    let exempt = context.wait_until("the principals of the operator are exempt", TIME_LIMIT, || {
        let quotas = settings(&java, "--entity-type users")?;
        let is_exempt = |name: &&str| {
            let mut lines = quotas.lines();
            lines.any(|line| line.contains(*name) && line.contains("controller_mutation_rate=1.0E15"))
        };
        let names = ["kafka-operator", "kafka-mirror", "kafka-acl-sync"];
        Ok(names.iter().all(is_exempt).then_some(()))
    });
    set_rate(Value::Null)?;
    exempt
}

fn share_group(context: &Context) -> Result<()> {
    const TOPIC: &str = "trial-payments";
    const USER: &str = "trial-app";
    const GROUP: &str = "trial-workers";
    const RECORDS: usize = 100;
    for resource in input::<2>("share-group-behind-a-prefix.yaml")? {
        create(context, &resource)?;
    }
    let java = pod_with_viewer(context, &[USER])?;
    write(&java, TOPIC, "job", RECORDS)?;

    let consumer = tool("console-share-consumer", USER).replace("client.properties", "connection.properties");
    let options = format!("--topic {TOPIC} --group {GROUP} --max-messages {RECORDS} --timeout-ms 25000");
    let printed = java.run(60, &format!("{consumer} {options}"))?;
    let count = printed.lines().filter(|line| line.starts_with("job ")).count();
    say(&format!("the share group has read {count} of {RECORDS} records"));

    let of_group = settings(&java, &format!("--group {GROUP}"))?;
    ensure!(of_group.contains("share.isolation.level=read_committed"), "{of_group}");
    let events = kubectl(
        context,
        &["get", "events", "--field-selector=reason=ShareGroupSkippedRecords"],
    )?;
    let is_reported = events.contains(&format!("up to {RECORDS} records of topic {TOPIC}"));
    ensure!(count == RECORDS || is_reported, "{events}");
    Ok(())
}

fn changelog(context: &Context) -> Result<()> {
    const TOPIC: &str = "trial-stock-counts-changelog";
    create(context, &topic(TOPIC, 1))?;
    resources::wait_message(context, NAMESPACE, &format!("pkt/{TOPIC}"), &["without compaction"])?;

    let of_topic = settings(&pod_with_viewer(context, &[])?, &format!("--topic {TOPIC}"))?;
    ensure!(of_topic.contains("retention.ms=-1"), "{of_topic}");
    Ok(())
}
