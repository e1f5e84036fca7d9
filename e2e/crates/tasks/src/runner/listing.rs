//! Prints the shards, the kept results, and what a run would do.

use super::choice::Batch;
use crate::checks::background::Depth;
use anyhow::Result;
use e2e_harness::suite::Suite;
use e2e_suites::plan::inputs::{CHECKS, Inputs};
use e2e_suites::plan::{self, Table};
use e2e_suites::results::{History, Snapshot, store};
use e2e_suites::suites;
use local_cluster::paths;

pub fn shards() -> Result<()> {
    let table = Table::read()?;
    let shards = plan::shards::numbered(&table)?;

    println!("shard   minutes  suites with their minutes (~: estimated)");
    println!("{CHECKS:<17}the checks that need no cluster");
    for (number, shard) in (1..).zip(&shards) {
        let name = format!("{number}/{}", shards.len());
        let suites = shard.suites.iter().map(|suite| with_minutes(&table, suite.name));
        let suites = suites.collect::<Result<Vec<_>>>()?;
        println!("{name:<8}{:>7}  {}", shard.minutes, suites.join(", "));
    }
    println!(
        "{:<17}{}, after all numbered shards",
        "last",
        with_minutes(&table, suites::LAST)?
    );
    Ok(())
}

fn with_minutes(table: &Table, suite: &str) -> Result<String> {
    let row = table.row(suite)?;
    let about = if row.estimated { "~" } else { "" };
    Ok(format!("{suite} {about}{}", row.minutes))
}

pub fn results() -> Result<()> {
    let table = Table::read()?;
    let snapshot = Snapshot::take(&paths::repository())?;

    let mut digests = Vec::new();
    for name in suites::ALL.iter().map(|suite| suite.name).chain([CHECKS]) {
        digests.push((name, snapshot.digest(&Inputs::of(&table, name)?)));
    }

    for line in describe_results(&store::read(&store::folder()?)?, &digests) {
        println!("{line}");
    }
    Ok(())
}

/// A line for each suite, and one that names those without a current result. `digests` has the present inputs of each.
fn describe_results(history: &History, digests: &[(&str, String)]) -> Vec<String> {
    let width = digests.iter().map(|(name, _)| name.len()).max().unwrap_or_default();
    let mut lines = Vec::new();
    let mut missing = Vec::new();

    for (name, digest) in digests {
        lines.push(format!("{name:<width$}  {}", history.describe(name, digest)));
        if history.current_pass(name, digest, false).is_none() {
            missing.push(*name);
        }
    }

    if missing.is_empty() {
        missing.push("none");
    }
    lines.push(format!("without a current result: {}", missing.join(", ")));
    lines
}

pub(super) fn batches(in_lanes: &[&Suite], batches: &[Batch], slow_checks: Option<Depth>) {
    match slow_checks {
        Some(Depth::Usual) => println!("would run the slow checks"),
        Some(Depth::Nightly) => println!("would run the slow checks of `make test-all`"),
        None => {}
    }

    if batches.is_empty() && in_lanes.is_empty() {
        println!("would run no suite");
    }
    for suite in in_lanes {
        println!("would run side by side: {}", suite.name);
    }
    for batch in batches {
        let names: Vec<&str> = batch.iter().map(|suite| suite.name).collect();
        println!("would run on one cluster: {}", names.join(", "));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2e_suites::results::{Outcome, Record, Times};
    use std::collections::BTreeSet;

    #[test]
    fn the_last_line_names_the_suites_without_a_current_result() {
        let history = History::new(vec![Record {
            name: "smoke".to_owned(),
            inputs: "a".to_owned(),
            outcome: Outcome::Passed,
            finished: jiff::Timestamp::UNIX_EPOCH,
            times: Times::default(),
            full: false,
            permissions: BTreeSet::new(),
        }]);

        for (names, digest, missing) in [
            (&["smoke"][..], "a", "none"),
            (&["smoke", "tour"], "a", "tour"),
            (&["smoke", "tour"], "b", "smoke, tour"),
        ] {
            let digests: Vec<_> = names.iter().map(|name| (*name, digest.to_owned())).collect();
            let last = describe_results(&history, &digests).pop().unwrap();
            assert_eq!(last, format!("without a current result: {missing}"));
        }
    }
}
