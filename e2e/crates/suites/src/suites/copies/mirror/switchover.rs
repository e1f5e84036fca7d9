//! A planned switch to west, and back to east. Nothing is lost, and only new records are copied back.

use super::sites::{self, EAST, Sites, WEST, records, write};
use anyhow::{Result, ensure};
use e2e_harness::client_pod::Client;
use e2e_harness::tools::operator_kills;
use e2e_harness::{Report, say};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

pub fn run(sites: &Sites<'_>, report: &mut Report) {
    report.test(
        "a planned switch loses nothing, and a group reads each record once",
        || switch(sites, (EAST, &sites.east), (WEST, &sites.west)),
    );
    report.test("the way back copies only new records", || {
        switch(sites, (WEST, &sites.west), (EAST, &sites.east))
    });
    report.test(
        "the operator and both mirrors are killed after each step of a switch",
        || {
            switch_with_kills(sites, EAST)?;
            switch_with_kills(sites, WEST)
        },
    );
}

pub fn switch(sites: &Sites<'_>, (from, old): (&str, &Client<'_>), (to, new): (&str, &Client<'_>)) -> Result<()> {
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
    say(&format!("writes paused for {:.0} s", pause.as_secs_f64()));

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

/// A step is each new phase or state of writes that either side reports.
fn switch_with_kills(sites: &Sites<'_>, from: &str) -> Result<()> {
    let context = sites.context;
    let to = sites::other(from);
    let client = |side| if side == EAST { &sites.east } else { &sites.west };
    write(client(from), "payments", &format!("before-kills-on-{from}"), 100)?;
    let before = records(client(from), "payments")?.len();

    sites.apply(to, "Primary", "{}")?;
    sites.apply(from, "Standby", "{}")?;

    let state = |side| {
        context.kubectl(&[
            "-n",
            side,
            "get",
            "pkm",
            sites::other(side),
            "-o",
            "jsonpath={.status.phase}/{.status.writes}",
        ])
    };

    let mut steps = BTreeSet::new();
    loop {
        let step = context.wait_until("the next step", Duration::from_mins(2), || {
            let step = [state(from)?, state(to)?];
            ensure!(!steps.contains(&step), "still {step:?}");
            Ok(Some(step))
        })?;

        operator_kills::kill_at_once(context)?;
        for side in [from, to] {
            let pod = format!("mirror-{}-0", sites::other(side));
            context.kubectl(&[
                "-n",
                side,
                "delete",
                "pod",
                &pod,
                "--grace-period=0",
                "--force",
                "--ignore-not-found",
            ])?;
        }

        let [old, new] = &step;
        say(&format!("killed at {from} {old}, {to} {new}"));
        if !new.ends_with("/Denied") {
            sites::rejects_writes(client(from), "payments")?;
        }
        if new == "Primary/Allowed" {
            break;
        }
        steps.insert(step);
    }

    write(client(to), "payments", &format!("after-kills-on-{to}"), 100)?;
    sites::wait(context, from, "Ready", Duration::from_mins(2))?;
    let count = sites.same_records("payments", Duration::from_mins(1))?;
    ensure!(
        count == before + 100,
        "{count} records, there were {before} and 100 are new"
    );
    Ok(())
}
