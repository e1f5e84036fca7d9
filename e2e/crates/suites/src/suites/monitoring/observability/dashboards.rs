//! Every query of every dashboard must return data from a running cluster. An empty panel has a wrong name in its
//! query.

use super::fixture::{CLUSTER, NAMESPACE, USER};
use anyhow::{Result, ensure};
use e2e_harness::tools::dashboard_queries::{await_data, queries};
use e2e_harness::tools::prometheus::Prometheus;
use e2e_harness::{Context, Report};
use serde_json::json;

/// The mirror of this suite copies nothing, and no group needs to be behind, so these metrics may be absent.
const MAY_BE_ABSENT: [&str; 2] = [
    "productionkafka_mirror_complete_until_timestamp_seconds{",
    "productionkafka_consumer_group_retention_left_seconds{",
];

/// Titles of the dashboards whose resources only other suites have.
const OF_OTHER_SUITES: [&str; 4] = [
    "Kafka: backups",
    "Kafka: Connect",
    "Kafka: teams",
    "Kafka: tiered storage",
];

pub fn run(context: &Context, prometheus: &Prometheus<'_>, report: &mut Report) {
    report.test("every query of every dashboard returns data", || {
        filled(context, prometheus)
    });
    report.test("an expression of a metric that doesn't exist returns none", || {
        let none = prometheus.query("productionkafka_cluster_no_such_thing")?;
        ensure!(none.is_empty(), "{none:?}");
        Ok(())
    });
}

/// A mirror of the suite's own cluster. It copies nothing, but it has metrics.
fn mirror(context: &Context) -> Result<()> {
    let secret = format!("{USER}-kafka-credentials");
    let allowed = "productionkafka.dev/credentials-of=itself";
    context.kubectl(&["-n", NAMESPACE, "annotate", "--overwrite", "secret", &secret, allowed])?;
    let server = format!("{CLUSTER}-scram-bootstrap.{NAMESPACE}.svc:9094");
    let mirror = json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaMirror",
    "metadata": {"name": "itself", "namespace": NAMESPACE},
    "spec": {
        "cluster": CLUSTER,
        "source": {"bootstrapServers": [server], "authentication": {"type": "ScramSha512", "secretName": secret}},
        "topics": [{"name": "none"}],
        "groups": [],
    }});
    context.apply(&mirror.to_string()).map(drop)
}

fn filled(context: &Context, prometheus: &Prometheus<'_>) -> Result<()> {
    mirror(context)?;
    let queries = queries(NAMESPACE)?;
    ensure!(queries.len() > 50, "only {} queries were found", queries.len());
    let mut left: Vec<&(String, String)> = queries.iter().collect();
    left.retain(|(panel, expression)| {
        !MAY_BE_ABSENT.iter().any(|metric| expression.contains(metric))
            && !OF_OTHER_SUITES.iter().any(|title| panel.starts_with(title))
    });
    await_data(context, prometheus, left)?;
    context.kubectl(&["-n", NAMESPACE, "delete", "pkm", "itself"]).map(drop)
}
