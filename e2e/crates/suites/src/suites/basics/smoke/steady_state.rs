//! An unchanged cluster causes no writes to Kubernetes or Kafka. The audit log counts the former, and Kafka's own
//! metrics the latter.

use super::clients::Clients;
use super::fixture::test_cluster;
use super::{metrics, setup};
use anyhow::{Result, ensure};
use e2e_harness::audit::request_line;
use e2e_harness::objects::Cluster;
use e2e_harness::{Context, Report, install, say};
use jiff::Timestamp;
use serde_json::Value;
use std::collections::BTreeSet;
use std::thread::sleep;
use std::time::Duration;

/// The request that changes configs.
const ALTER: &str = "IncrementalAlterConfigs";
/// All requests with which the operator changes Kafka.
const WRITES: [&str; 8] = [
    ALTER,
    "AlterUserScramCredentials",
    "AlterClientQuotas",
    "CreateAcls",
    "DeleteAcls",
    "CreateTopics",
    "CreatePartitions",
    "AlterPartitionReassignments",
];
/// Time to wait after the last change. The operator checks Kafka at least every 30 s if there are no problems, and
/// then updates the number of topics in the status once more.
pub const SETTLE: Duration = Duration::from_secs(40);

pub fn run(context: &Context, clients: &Clients<'_>, report: &mut Report) {
    // One minute includes one check of the volumes and two checks of consumer lag.
    let window = Duration::from_secs(context.size::<60, 600>().into());
    report.test("the count of configuration changes sees a change", || {
        control(context, clients)
    });
    report.test(
        &format!("{} s unchanged: no write to Kubernetes or Kafka", window.as_secs()),
        || unchanged(context, window),
    );
}

/// Checks that the metric counts changes at all: one manual change must increase it.
fn control(context: &Context, clients: &Clients<'_>) -> Result<()> {
    clients.admin.tool(
        "kafka-topics.sh",
        "--create --if-not-exists --topic by-hand --partitions 1 --replication-factor 3",
    )?;
    let altered = || -> Result<f64> {
        let counts = metrics::kafka_requests(context, &[ALTER])?;
        Ok(counts.iter().map(|(_, count)| count).sum())
    };
    let before = altered()?;

    let change = "--alter --entity-type topics --entity-name by-hand --add-config retention.ms=3600000";
    clients.admin.tool("kafka-configs.sh", change)?;

    let after = altered()?;
    ensure!(
        after > before,
        "{ALTER} counted {before} before and {after} after a change by hand"
    );
    say(&format!(
        "{ALTER} counted {before} before and {after} after a change by hand"
    ));
    Ok(())
}

fn unchanged(context: &Context, window: Duration) -> Result<()> {
    let cluster = test_cluster(context);

    setup::wait_ready(context)?;
    sleep(SETTLE);
    let status = cluster.resource()?;
    let since = Timestamp::now();
    let before = metrics::kafka_requests(context, &WRITES)?;

    sleep(window);

    let counts = metrics::kafka_requests(context, &WRITES)?;
    for (request, before, after) in std::iter::zip(before, counts).map(|(a, b)| (a.0, a.1, b.1)) {
        ensure!(
            (after - before).abs() < 0.5,
            "{} {request} reached Kafka",
            after - before
        );
    }

    let Some(audit) = &context.audit else {
        say("no audit log on this cluster: writes to Kubernetes are not counted");
        return Ok(());
    };
    let entries = audit.since(since, install::ACCOUNT)?;
    let leases = entries.iter().filter(|entry| entry.resource() == "leases").count();
    ensure!(
        leases > 0,
        "the audit log shows no renewal of the Lease: it does not see the operator"
    );

    let writes: Vec<String> = entries
        .iter()
        .filter(|entry| entry.is_write_except_lease())
        .map(request_line)
        .collect();
    ensure!(
        writes.is_empty(),
        "{} writes: {}; changed in the status: {}",
        writes.len(),
        writes.join(", "),
        changed(&status, &cluster.resource()?)
    );
    say(&format!(
        "{} requests by the operator, of which {leases} for its Lease; 0 other writes; none to Kafka",
        entries.len()
    ));
    Ok(())
}

/// Fields of the status that differ, with both values.
fn changed(before: &Cluster, after: &Cluster) -> String {
    let fields = |resource: &Cluster| resource.json.get("status").and_then(Value::as_object).cloned();
    let [before, after] = [before, after].map(|resource| fields(resource).unwrap_or_default());
    let names: BTreeSet<&String> = before.keys().chain(after.keys()).collect();
    let differ = names.into_iter().filter(|name| before.get(*name) != after.get(*name));
    let changes: Vec<String> = differ
        .map(|name| format!("{name}: {:?} -> {:?}", before.get(name), after.get(name)))
        .collect();
    changes.join("; ")
}
