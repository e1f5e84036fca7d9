//! A load whose records are never acknowledged must fail to start, and must not slow down later tests.

use super::fixture::{CLUSTER, NAMESPACE};
use anyhow::{Result, bail, ensure};
use e2e_harness::ledger::{Ledger, Load};
use e2e_harness::{Context, Report};

const LOAD: &str = "too-large";

pub fn run(context: &Context, report: &mut Report) {
    report.test("a load that doesn't start leaves no pod", || leaves_no_pod(context));
}

fn leaves_no_pod(context: &Context) -> Result<()> {
    let mut load = Load::new(LOAD);
    load.rate = 10;
    // Smaller than one record.
    load.producer.push(("max.request.size".into(), "10".into()));
    let Err(error) = Ledger::start(context, NAMESPACE, CLUSTER, load) else {
        bail!("the load has started");
    };
    let error = format!("{error:#}");
    ensure!(error.contains("the load client said"), "its pod didn't run: {error}");
    let pod = context.kubectl(&["-n", NAMESPACE, "get", "pod", LOAD, "--ignore-not-found", "-o", "name"])?;
    ensure!(pod.trim().is_empty(), "pod {LOAD} still exists");
    Ok(())
}
