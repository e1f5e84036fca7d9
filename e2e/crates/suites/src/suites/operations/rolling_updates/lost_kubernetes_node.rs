//! A Kubernetes node fails with a controller and a broker on it. The operator must not delete pods by force or
//! restart others. It must report what the user can do, and everything must recover afterwards.

use anyhow::{Result, ensure};
use e2e_harness::setups::six_nodes::{NAMESPACE, test_cluster};
use e2e_harness::test_cluster::ROLLED;
use e2e_harness::tools::machine::{Machine, OUT_OF_SERVICE};
use e2e_harness::{Context, Report, say};
use jiff::Timestamp;
use std::time::Duration;

/// The local cluster reports a kubelet as lost after 20 s of silence, and a pod as overdue one minute after its grace period.
const NOTICED: Duration = Duration::from_mins(4);

pub fn run(context: &Context, report: &mut Report) {
    report.test("a lost machine: nothing is freed by force, and all comes back", || {
        lost(context)
    });
}

fn lost(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let before = cluster.pod_uids()?;
    // Only the load and the operator may keep a Kubernetes node from being chosen.
    let admin = ["pod", "admin", "--ignore-not-found", "--force", "--grace-period=0"];
    context.kubectl(&[&["-n", NAMESPACE, "delete"][..], &admin].concat())?;
    let since = Timestamp::now();

    cluster.under_load("lost", |_| {
        let mut machine = Machine::pick(context, NAMESPACE)?;
        let pods = machine.kafka_pods()?;
        say(&format!("{} is lost with {}", machine.name, pods.join(", ")));
        machine.stop()?;
        let missed = format!("Kubernetes node {} doesn't answer", machine.name);
        cluster.wait_for("the machine is missed", NOTICED, |resource| {
            resource.status.has_node_message(&missed)
        })?;

        let generation = cluster.request_restart()?;
        for pod in &pods {
            cluster.kubectl(&["delete", "pod", pod, "--wait=false"])?;
        }
        let says = cluster.wait_for("it says what a person can do", NOTICED, |resource| {
            resource.status.has_node_message(OUT_OF_SERVICE)
        })?;
        say(&says.summary());

        let replaced = cluster.replaced_pods(&before)?;
        ensure!(replaced.is_empty(), "replaced pods: {replaced:?}");
        let taken = cluster.evictions_by_pod(since)?;
        ensure!(taken.is_empty(), "pods taken away: {taken:?}");

        machine.declare_off()?;
        context.wait_until("Kubernetes frees the pods", NOTICED, || {
            let replaced = cluster.replaced_pods(&before)?;
            Ok((replaced.len() == pods.len()).then_some(()))
        })?;

        machine.start()?;
        context.wait_until("all is back", ROLLED, || {
            Ok(cluster.has_replaced_all(&before, generation)?.then_some(()))
        })
    })?;

    let taken = cluster.evictions_by_pod(since)?;
    ensure!(
        taken.len() == before.len() - 2 && taken.values().all(|times| *times == 1),
        "pods taken away: {taken:?}"
    );
    Ok(())
}
