//! Seeded histories of overlapping edits and faults, on brokers with more than 1 GB of records, while Kafka's own clients
//! write and read.
//!
//! `CHAOS_SEED` is the seed of the first history, and new ones begin for `CHAOS_MINUTES`. A seed repeats the events and their
//! distances, but not Kafka's timing.

mod faults;
mod history;
mod on_call;

use super::incidents::fixture::{CLUSTER, NAMESPACE, TIMEOUT, TestCluster};
use crate::harness::suite::Suite;
use crate::harness::{Context, Report, resources};
use crate::ledger::{Ledger, Load};
use anyhow::{Context as _, Result, ensure};
use faults::Faults;
use history::Event;
use local_cluster::versions::DEFAULT_KAFKA;
use std::time::{Duration, Instant};

pub const SUITE: Suite = Suite {
    name: "chaos",
    about: "random edits and faults that overlap, on brokers with records",
    nodes: 1,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: None,
};

/// A topic of 350 MB with three replicas.
const ARCHIVE: &str = "archive";
const ARCHIVE_RECORDS: u32 = 35_000;
/// A topic with one replica, so that a lost volume does lose records.
const UNREPLICATED: &str = "unreplicated";

fn setting(variable: &str, default: u64) -> Result<u64> {
    match std::env::var(variable) {
        Ok(text) => text.parse().with_context(|| format!("{variable} must be a number")),
        Err(_) => Ok(default),
    }
}

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("chaos", "it needs the processes and volumes of the local cluster");
        return Ok(report);
    }

    let cluster = TestCluster::start(context, 3, &["1Gi", "1Gi"])?;
    cluster.create_topic(ARCHIVE, &["100:101:102,101:102:100,102:100:101"; 4].join(","), 2)?;
    cluster.create_topic(UNREPLICATED, "100,101,102,100,101,102", 1)?;
    cluster.write(ARCHIVE, ARCHIVE_RECORDS)?;
    faults::set_capacity(&cluster, true)?;

    let deadline = Instant::now() + Duration::from_mins(setting("CHAOS_MINUTES", 10)?);
    for seed in setting("CHAOS_SEED", 1)?.. {
        let has_passed = report.prerequisite(&format!("history {seed}"), || play(&cluster, seed));
        if !has_passed || Instant::now() > deadline {
            break;
        }
    }
    resources::end(context, NAMESPACE, report)
}

fn play(cluster: &TestCluster<'_>, seed: u64) -> Result<()> {
    cluster.write(UNREPLICATED, 600)?;
    let unreplicated = cluster.count(UNREPLICATED)?;
    let load = Load {
        rate: 200,
        ..Load::new("chaos")
    };
    let ledger = Ledger::start(cluster.context, NAMESPACE, CLUSTER, load.in_batches())?;
    cluster.throttle("2Mi")?;

    let steps = history::generate(seed);
    let mut faults = Faults::new(cluster);
    for step in &steps {
        match faults.inject(step.event) {
            Ok(()) => println!("          {:?}, then {:?}", step.event, step.pause),
            // An earlier fault may have removed the process or the volume.
            Err(error) => println!("          {:?} didn't apply: {:.100}", step.event, error.to_string()),
        }
        std::thread::sleep(step.pause);
    }
    faults.end()?;
    cluster.throttle("100Mi")?;
    on_call::repair(cluster)?;

    ledger.wait_written(200, TIMEOUT)?;
    let records = ledger.finish()?;
    println!(
        "          {} records acknowledged, {} lost",
        records.findings.acked, records.findings.lost
    );
    records.verdict()?;
    cluster.expect_records(ARCHIVE, ARCHIVE_RECORDS)?;

    let lost = unreplicated.saturating_sub(cluster.count(UNREPLICATED)?);
    let reported = cluster.status("dataLoss.message")?;
    println!("          {lost} unreplicated records lost; the status says {reported:?}");
    ensure!(
        lost > 0 || reported.is_empty(),
        "the status reports a loss that didn't happen"
    );
    let has_lost_volume = steps.iter().any(|step| matches!(step.event, Event::LoseVolume { .. }));
    ensure!(
        lost == 0 || has_lost_volume,
        "records are gone, although no volume was lost"
    );

    ensure!(
        lost == 0 || reported.contains(UNREPLICATED),
        "the status is green after a loss"
    );

    cluster.request("acknowledge-data-loss")?;
    cluster.delete_topic("'chaos-.*'")?;
    cluster.settle()
}
