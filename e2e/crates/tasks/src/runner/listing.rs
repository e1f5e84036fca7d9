//! Prints the shards, the kept results, and what a run would do.

use super::choice::{Batch, CHECKS};
use crate::checks::background::Depth;
use anyhow::Result;
use e2e_suites::plan::{self, Table};
use e2e_suites::results::store;
use e2e_suites::suites;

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
    let history = store::read(&store::folder()?)?;
    let names: Vec<&str> = suites::ALL.iter().map(|suite| suite.name).chain([CHECKS]).collect();
    let width = names.iter().map(|name| name.len()).max().unwrap_or_default();

    for name in names {
        println!("{name:<width$}  {}", history.describe(name));
    }
    Ok(())
}

pub(super) fn batches(batches: &[Batch], slow_checks: Option<Depth>) {
    match slow_checks {
        Some(Depth::Usual) => println!("would run the slow checks"),
        Some(Depth::Nightly) => println!("would run the slow checks of `make test-all`"),
        None => {}
    }

    if batches.is_empty() {
        println!("would run no suite");
    }
    for batch in batches {
        let names: Vec<&str> = batch.iter().map(|suite| suite.name).collect();
        println!("would run on one cluster: {}", names.join(", "));
    }
}
