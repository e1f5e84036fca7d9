//! What the status promises holds: everything that was written before the reported time is here. And mirrors that have
//! nothing to do don't write to Kubernetes.

use super::sites::{EAST, Sites, WEST, connect};
use anyhow::{Context as _, Result, bail, ensure};
use e2e_harness::audit::Entry;
use e2e_harness::client_pod::BIN;
use e2e_harness::{Processes, Report, install, say};
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::thread::{scope, sleep};
use std::time::Duration;

const TOPIC: &str = "payments";
/// Records per second, and for how many seconds. The mirror's process stops halfway.
const RATE: usize = 500;
const SECONDS: usize = 16;
/// The reported time may be this much before the first record that is missing.
const LATE: Duration = Duration::from_secs(10);
/// The operator reads the mirror's report every ten seconds.
const TOLD: Duration = Duration::from_secs(12);
const POINT: &str = r#"mirror_complete_until_timestamp_seconds{namespace="west",name="orders",mirror="east"}"#;
/// Longer than the time after which the status would get new numbers.
const IDLE: Duration = Duration::from_secs(90);

pub fn run(sites: &Sites<'_>, report: &mut Report) {
    report.test(
        "every record from before the reported recovery point is there, and it's at most 10 s too early",
        || reported(sites),
    );
    report.test("idle mirrors cause no writes to Kubernetes", || idle(sites));
}

/// Stops the mirror's process while records are written. Compares what it has reported with what is there.
fn reported(sites: &Sites<'_>) -> Result<()> {
    let count = RATE * SECONDS;
    let produce = format!(
        "{BIN}/kafka-producer-perf-test.sh {} --topic {TOPIC} --num-records {count} --record-size 100 --throughput {RATE}",
        connect()
    );

    let (until, missing) = scope(|scope| {
        let writing = scope.spawn(|| sites.east.run(120, &produce));
        sleep(Duration::from_secs(SECONDS as u64 / 2));
        let mut mirror = Processes::of_mirror(sites.context, WEST, "mirror-east-0")?;
        mirror.stop()?;
        let Ok(written) = writing.join() else {
            bail!("the producer's thread ended early")
        };
        written?;

        sleep(TOLD);
        let until = install::metric(sites.context, POINT)?;
        let (all, there) = sites.records(TOPIC)?;
        let there: BTreeSet<String> = there.into_iter().collect();
        let missing: Vec<i64> = all
            .iter()
            .filter(|record| !there.contains(*record))
            .filter_map(|record| time(record))
            .collect();
        Ok((until, missing))
    })?;

    let until = i64::try_from(until.context("the operator has no recovery point")?)? * 1000;
    let first = missing
        .iter()
        .min()
        .copied()
        .context("no record is missing, so nothing is proven")?;
    let early = Duration::from_millis(u64::try_from(first - until).context("the recovery point is too late")?);
    say(&format!(
        "{} records are missing; the recovery point is {:.1} s before the first one",
        missing.len(),
        early.as_secs_f64()
    ));
    ensure!(early <= LATE, "the recovery point is too early");
    Ok(())
}

/// Time of a record in milliseconds, from a line such as `CreateTime:1766600000000<tab>…`.
fn time(record: &str) -> Option<i64> {
    let (_, rest) = record.split_once("CreateTime:")?;
    rest.split('\t').next()?.parse().ok()
}

fn idle(sites: &Sites<'_>) -> Result<()> {
    let Some(audit) = &sites.context.audit else {
        bail!("no audit log on this cluster")
    };
    sleep(Duration::from_secs(40));
    let since = Timestamp::now();
    sleep(IDLE);
    let mut entries = audit.since(since, install::ACCOUNT)?;
    let is_ours = |entry: &Entry| [EAST, WEST].contains(&entry.namespace());
    entries.retain(|entry| entry.is_write() && !entry.is_dry_run() && is_ours(entry));
    let written: Vec<String> = entries
        .iter()
        .map(|entry| format!("{} {}", entry.verb, entry.name()))
        .collect();
    ensure!(written.is_empty(), "the operator wrote {written:?}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_of_a_record_is_read() {
        assert_eq!(
            time("CreateTime:1766600000123\tPartition:0\tnull"),
            Some(1_766_600_000_123)
        );
        assert_eq!(time("Partition:0"), None);
    }
}
