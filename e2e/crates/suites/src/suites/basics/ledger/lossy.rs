//! Two configurations that lose acknowledged records, each with failures that must cause a loss. The ledger must
//! detect it. The tests only stop and continue broker processes, so they don't depend on how fast a pod restarts.

use super::fixture::{CLUSTER, NAMESPACE, TIME_LIMIT, brokers, evidence, roles, wait_state};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::ledger::{self, Acks, Authentication, Ledger, Load, Topic};
use e2e_harness::{Context, Report};

/// Number of records that only the old leader has when it freezes.
const DOOMED: u64 = 5000;

pub fn run(context: &Context, report: &mut Report) {
    report.test("unclean leader election: the ledger reports the loss", || {
        unclean(context)
    });
    report.test("acks=1: the ledger reports the loss", || acks_of_the_leader(context));
}

/// The follower freezes and leaves the in-sync replicas. The leader alone acknowledges records, then freezes too.
/// The follower continues without those records, and becomes leader by unclean election.
fn unclean(context: &Context) -> Result<()> {
    let topic = Topic::new("doomed", 1, 2, 1).with("unclean.leader.election.enable", "true");
    let load = Load {
        topics: vec![topic],
        rate: 1000,
        producers: 1,
        ..Load::new("unclean")
    };
    let ledger = Ledger::start(context, NAMESPACE, CLUSTER, load)?;
    let healthy = wait_state(context, &ledger, "both replicas are in sync", |state| {
        state.isr.len() == 2
    })?;
    let (leader, followers) = roles(&healthy)?;
    let mut old = brokers(context, &[leader])?;
    let mut new = brokers(context, &followers)?;

    new.stop()?;
    wait_state(context, &ledger, "the leader is alone in sync", |state| {
        state.isr == [leader]
    })?;
    ledger.wait_written(DOOMED, TIME_LIMIT)?;

    old.stop()?;
    wait_state(context, &ledger, "the partition has no leader", |state| {
        state.leader.is_none()
    })?;

    new.go_on()?;
    let taken = |state: &ledger::State| state.leader.is_some_and(|now| now != leader);
    wait_state(context, &ledger, "the follower leads", taken)?;
    ledger.wait_leader_serves(0, TIME_LIMIT)?;

    old.go_on()?;
    wait_state(context, &ledger, "both replicas are in sync again", |state| {
        state.isr.len() == 2
    })?;
    ledger.wait_written(500, TIME_LIMIT).context("writing goes on")?;

    reported(ledger, DOOMED)
}

/// The followers freeze for 3 s, which is too short to leave the in-sync replicas. The leader alone acknowledges
/// records, and freezes before the followers continue. One of them becomes leader by a clean election, without
/// those records.
fn acks_of_the_leader(context: &Context) -> Result<()> {
    let load = Load {
        topics: vec![Topic::new("doomed", 1, 3, 2)],
        rate: 1000,
        producers: 1,
        acks: Acks::Leader,
        authentication: Authentication::Mtls,
        ..Load::new("acks-one")
    };
    let ledger = Ledger::start(context, NAMESPACE, CLUSTER, load)?;
    let healthy = wait_state(context, &ledger, "all replicas are in sync", |state| {
        state.isr.len() == 3
    })?;
    let (leader, followers) = roles(&healthy)?;
    let mut old = brokers(context, &[leader])?;
    let mut new = brokers(context, &followers)?;

    let freeze = new.line("STOP");
    let thaw = new.line("CONT");
    context.sh(&format!("{freeze}; sleep 3; {}; {thaw}", old.line("STOP")))?;
    new.go_on()?;
    let taken = |state: &ledger::State| state.leader.is_some_and(|now| now != leader);
    wait_state(context, &ledger, "a follower leads", taken)?;
    ledger.wait_leader_serves(0, TIME_LIMIT)?;

    old.go_on()?;
    wait_state(context, &ledger, "all replicas are in sync again", |state| {
        state.isr.len() == 3
    })?;
    ledger.wait_written(500, TIME_LIMIT).context("writing goes on")?;

    reported(ledger, 1)
}

fn reported(ledger: Ledger<'_>, at_least: u64) -> Result<()> {
    let report = ledger.finish()?;
    evidence(&report);
    let lost = report.findings.lost;
    ensure!(
        lost >= at_least,
        "{lost} lost records were reported, at least {at_least} are lost"
    );
    let Err(error) = report.verdict() else {
        anyhow::bail!("{lost} records are lost and the verdict is good");
    };
    println!("          {error:#}");
    Ok(())
}
