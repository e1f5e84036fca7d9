//! How fast a mirror copies older records, and what it uses for that.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use super::sites::{self, EAST, Sites, WEST, connect};
use crate::harness::Processes;
use crate::harness::client_pod::{BIN, Client};
use crate::harness::{Context, Figures, Measurement, diagnosis, install, resources};

/// Records that are already there when the mirror starts, and their size in bytes.
const RECORDS: u32 = 300_000;
const SIZE: u32 = 1000;
const LIMIT: Duration = Duration::from_mins(10);

pub fn run(context: &Context) -> Result<Vec<Measurement>> {
    let mut figures = Figures::default();
    for namespace in [EAST, WEST] {
        resources::clean(context, namespace)?;
    }
    let measured = sites::start(context, &[]).and_then(|()| measure(context, &mut figures));
    if let Err(error) = measured {
        diagnosis::print(context, WEST, install::NAMESPACE);
        return Err(error);
    }
    for namespace in [EAST, WEST] {
        resources::clean(context, namespace)?;
    }
    Ok(figures.0)
}

fn measure(context: &Context, figures: &mut Figures) -> Result<()> {
    let sites = Sites::clients(context)?;
    context.kubectl(&["-n", WEST, "delete", "pkm", "east"])?;
    let fill = format!(
        "{BIN}/kafka-topics.sh {connect} --create --topic payments --partitions 6 && \
         {BIN}/kafka-producer-perf-test.sh {connect} --topic payments --num-records {RECORDS} --record-size {SIZE} --throughput -1",
        connect = connect()
    );
    eprintln!(
        "written: {}",
        sites.east.run(600, &fill)?.lines().last().unwrap_or_default()
    );
    sites.apply(WEST, "Standby", "{}")?;
    // The time includes the start of the mirror's pod, so the rate is a lower limit.
    let begun = Instant::now();
    context.wait_until("all records are copied", LIMIT, || {
        let end = end(&sites.west)?;
        ensure!(end >= i64::from(RECORDS), "{end} are");
        Ok(Some(()))
    })?;
    let rate = f64::from(RECORDS) / begun.elapsed().as_secs_f64();
    figures.add("mirror_copied", rate, "records/s");
    figures.add("mirror_copied_bytes", rate * f64::from(SIZE) / 1024.0 / 1024.0, "MiB/s");
    let usage = Processes::of_mirror(context, WEST, "mirror-east-0")?.usage()?;
    figures.add(
        "mirror_cpu_per_million_records",
        usage.busy * 1e6 / f64::from(RECORDS),
        "s",
    );
    figures.add("mirror_memory_peak", usage.peak_mib, "MiB");
    Ok(())
}

/// Sum of the last offsets of all partitions. Markers of transactions also count, a few for each thousand records.
fn end(client: &Client<'_>) -> Result<i64> {
    let line = format!("{BIN}/kafka-get-offsets.sh {} --topic payments", connect());
    let text = client.run(60, &line)?;
    Ok(text
        .lines()
        .filter_map(|line| line.rsplit(':').next()?.trim().parse::<i64>().ok())
        .sum())
}
