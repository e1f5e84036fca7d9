//! An undisturbed cluster has no defects, and the ledger measures every value.

use super::fixture::{CLUSTER, NAMESPACE, evidence};
use anyhow::{Result, ensure};
use e2e_harness::ledger::{Ledger, Load};
use e2e_harness::{Context, Report};
use std::thread::sleep;
use std::time::Duration;

pub fn run(context: &Context, report: &mut Report) {
    report.test("a healthy cluster: nothing lost, doubled or out of order", || {
        untouched(context)
    });
}

fn untouched(context: &Context) -> Result<()> {
    let ledger = Ledger::start(context, NAMESPACE, CLUSTER, Load::new("healthy"))?;
    sleep(Duration::from_mins(2));
    let report = ledger.finish()?;
    evidence(&report);
    report.verdict()?;
    let availability = report.availability;
    ensure!(
        availability.samples > 0,
        "leaders and in-sync replicas were never sampled"
    );
    ensure!(
        availability.under_min_isr_ms == 0 && availability.offline_ms == 0,
        "partitions without enough replicas: {availability:?}"
    );
    Ok(())
}
