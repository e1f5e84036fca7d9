//! Renews the certificates of client listeners while brokers run.

use super::fixture::{all_shown, blameless, load};
use anyhow::{Result, ensure};
use e2e_harness::ledger::Authentication;
use e2e_harness::setups::certificates::cluster::{ask, node_processes, wait_certificates_current};
use e2e_harness::{Context, Report, say};
use std::collections::BTreeMap;
use std::time::Instant;

pub fn run(context: &Context, report: &mut Report) {
    report.test(
        "after each renewal in a row, every listener shows a new certificate under load; no process restarts, nobody is refused",
        || renewed(context, context.size::<2, 60>()),
    );
}

fn renewed(context: &Context, times: u16) -> Result<()> {
    let scram = load(context, "renew-scram", Authentication::ScramSha512)?;
    let mtls = load(context, "renew-mtls", Authentication::Mtls)?;
    let before = node_processes(context)?;
    let mut serials = all_shown(context, &BTreeMap::new())?;

    let mut took = Vec::new();
    for _ in 0..times {
        let start = Instant::now();
        ask(context, "renew-certificates")?;
        serials = all_shown(context, &serials)?;
        took.push(start.elapsed().as_secs_f64());
    }
    wait_certificates_current(context)?;

    took.sort_by(f64::total_cmp);
    let at = |part: usize| took.get((took.len() - 1) * part / 2).copied().unwrap_or_default();
    say(&format!(
        "{times} times shown by all six listeners after {:.1} / {:.1} / {:.1} s (min / median / max)",
        at(0),
        at(1),
        at(2)
    ));

    let after = node_processes(context)?;
    ensure!(before == after, "processes are others: {before:?}, then {after:?}");
    blameless(scram)?;
    blameless(mtls)
}
