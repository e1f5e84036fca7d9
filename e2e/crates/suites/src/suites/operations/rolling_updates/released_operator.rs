//! Upgrades the released operator to this version with `helm upgrade`, with a cluster in use. All data must be
//! kept, and no pod may restart without a reported reason.

use anyhow::{Result, ensure};
use e2e_harness::objects::Pod;
use e2e_harness::setups::six_nodes::operator_upgrade::{OURS, upgrade};
use e2e_harness::setups::six_nodes::{CLUSTER, NAMESPACE, test_cluster};
use e2e_harness::test_cluster::ROLLED;
use e2e_harness::{Context, Report};
use jiff::Timestamp;

const UPGRADE: &str = "helm upgrade from the released operator keeps identity, passwords, certificates and records";
const PRINCIPALS: &str = "its nodes get names that no client can log in under";

/// Whether one of these tests runs. Otherwise the suite starts with this version of the operator.
pub fn is_selected(report: &Report) -> bool {
    report.selects(UPGRADE) || report.selects(PRINCIPALS)
}

pub fn run(context: &Context, report: &mut Report) {
    // All later tests need the new operator.
    report.setup(UPGRADE, || upgrade(context));
    report.test(PRINCIPALS, || reserve_principals(context));
}

/// Gives the nodes new principals, which takes two restarts of each node. Nodes with old and new principals must
/// work together.
fn reserve_principals(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let since = Timestamp::now();

    cluster.under_load("principals", |_| {
        let request = "productionkafka.dev/reserve-principals=true";
        cluster.kubectl(&["annotate", "pk", CLUSTER, request])?;
        let generation = cluster.generation()?;
        cluster
            .wait_for("every node goes by its new name", 2 * ROLLED, |resource| {
                let pods: Vec<Pod> = context.list(NAMESPACE, &["pods", "-l", OURS]).unwrap_or_default();
                let is_reserved =
                    |pod: &&Pod| pod.metadata.annotation("productionkafka.dev/principals") == Some("Reserved");
                pods.iter().filter(is_reserved).count() == 6 && resource.is_settled_at(generation)
            })
            .map(drop)
    })?;

    let taken = cluster.evictions_by_pod(since)?;
    ensure!(
        taken.len() == 6 && taken.values().all(|times| *times == 2),
        "pods taken away: {taken:?}"
    );
    Ok(())
}
