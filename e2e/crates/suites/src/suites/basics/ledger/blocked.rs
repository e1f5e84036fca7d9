//! Freezes two of three brokers. With two required in-sync replicas, writes stop and no record is lost. The test
//! also checks that the ledger measures the gap and the time below the minimum.
//!
//! Produce requests don't fail here. Those sent before the followers froze wait at the leader, and the limit of
//! in-flight requests prevents new ones.

use super::fixture::{CLUSTER, NAMESPACE, TIME_LIMIT, brokers, evidence, roles, wait_state};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::ledger::{Ledger, Load, Topic};
use e2e_harness::{Context, Report};
use std::time::Duration;

pub fn run(context: &Context, report: &mut Report) {
    report.test(
        "two of three brokers freeze: writing stops, nothing is lost, and the figures say so",
        || frozen(context),
    );
}

fn frozen(context: &Context) -> Result<()> {
    let load = Load {
        topics: vec![Topic::new("a", 1, 3, 2)],
        rate: 500,
        ..Load::new("blocked")
    };
    let ledger = Ledger::start(context, NAMESPACE, CLUSTER, load)?;
    let healthy = wait_state(context, &ledger, "all replicas are in sync", |state| {
        state.isr.len() == 3
    })?;
    let (leader, followers) = roles(&healthy)?;
    let mut stopped = brokers(context, &followers)?;

    stopped.stop()?;
    wait_state(context, &ledger, "the leader is alone in sync", |state| {
        state.isr == [leader]
    })?;
    std::thread::sleep(Duration::from_secs(3));

    stopped.go_on()?;
    wait_state(context, &ledger, "all replicas are in sync again", |state| {
        state.isr.len() == 3
    })?;
    ledger.wait_written(500, TIME_LIMIT).context("writing goes on")?;

    let report = ledger.finish()?;
    evidence(&report);
    report.verdict()?;
    let under = report.availability.under_min_isr_ms;
    ensure!(under >= 2000, "{under} ms under the minimum were seen");
    let gap = report.longest_ack_gap();
    ensure!(
        gap >= Duration::from_secs(3),
        "the longest ack gap that was seen is {gap:?}"
    );
    Ok(())
}
