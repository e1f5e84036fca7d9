//! A planned switch to west, and back to east. Nothing is lost, and only new records are copied back.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use super::evidence;
use super::sites::{self, EAST, Sites, WEST, records, write};
use crate::harness::Report;
use crate::harness::client_pod::Client;

pub fn run(sites: &Sites<'_>, report: &mut Report) {
    report.test(
        "a planned switch loses nothing, and a group reads each record once",
        || switch(sites, (EAST, &sites.east), (WEST, &sites.west)),
    );
    report.test("the way back copies only new records", || {
        switch(sites, (WEST, &sites.west), (EAST, &sites.east))
    });
}

fn switch(sites: &Sites<'_>, (from, old): (&str, &Client<'_>), (to, new): (&str, &Client<'_>)) -> Result<()> {
    write(old, "payments", &format!("last-on-{from}"), 100)?;
    let before = records(old, "payments")?.len();
    sites
        .context
        .wait_until("the group has read all records", Duration::from_mins(1), || {
            Ok((sites::read_on(old, "payments")? > 0).then_some(()))
        })?;
    let begun = Instant::now();
    sites.apply(from, "Standby", "{}")?;
    sites.apply(to, "Primary", "{}")?;
    // The mirror is ready only when Kafka accepts writes, so the first attempt must succeed.
    sites::wait(sites.context, to, "Ready", Duration::from_mins(2))?;
    write(new, "payments", &format!("first-on-{to}"), 101)?;
    let pause = begun.elapsed();
    evidence(format!("writes paused for {:.0} s", pause.as_secs_f64()));
    let mut read = 0;
    sites
        .context
        .wait_until("the group has read the new records", Duration::from_mins(1), || {
            read += sites::read_on(new, "payments")?;
            Ok((read >= 101).then_some(()))
        })?;
    ensure!(
        read == 101,
        "the group has read {read} records on {to}, but 101 are new"
    );
    sites::wait(sites.context, from, "Ready", Duration::from_mins(1))?;
    let count = sites.same_records("payments", Duration::from_mins(1))?;
    ensure!(count >= before + 101, "{count} records, there were {before}");
    Ok(())
}
