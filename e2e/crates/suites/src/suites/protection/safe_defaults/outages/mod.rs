//! The cluster stays up, and comes back. The most destructive test is the last one.

mod fixture;
mod full_disks;
mod lost_node;
mod lost_processes;

use anyhow::Result;
use e2e_harness::setups::manual_manifests::{NAMESPACE, TARGET as CLUSTER};
use e2e_harness::{Context, Report, TestCluster};

pub fn tests(context: &Context, report: &mut Report) -> Result<()> {
    let cluster = TestCluster::new(context, NAMESPACE, CLUSTER);

    report.test(
        "outages: the operator may delete a mirror's pod, and evict only Kafka's",
        || lost_node::policy(cluster),
    );
    if !context.is_local() {
        report.skip(
            "outages",
            "they need the processes and the bounded volumes of the local cluster",
        );
        return Ok(());
    }

    report.test(
        "outages: no loss is reported after all processes are killed together",
        || lost_processes::killed_together(cluster),
    );
    report.test("outages: all records come back from one intact disk", || {
        lost_processes::one_disk_left(cluster)
    });
    full_disks::tests(context, report)
}
