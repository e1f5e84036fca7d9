//! Runs the command that the status advises while the fault lasts, and brings the broker back afterwards.

use super::fixture::{Fixture, TIMEOUT};
use crate::say;
use crate::setups::three_nodes::CLUSTER;
use anyhow::{Context as _, Result, ensure};
use jiff::Timestamp;
use std::thread::sleep;
use std::time::Duration;

/// From typing the command to the end of the witness's outage.
const CURE_SECONDS: i64 = 20;
/// The witness must work for the rest of this time.
pub const OBSERVATION: Duration = Duration::from_secs(45);

/// The command line that the first line of the status has advised last. Kafka can fence a sick broker and unfence it again.
pub fn advice(fixture: &Fixture<'_>) -> Result<String> {
    let views = fixture.views_since(Timestamp::now() - Duration::from_secs(10))?;
    let last = views.last().context("the witness has no view")?;

    let command = views
        .iter()
        .rev()
        .find_map(|view| view.headline.message.split('`').nth(1));
    command
        .map(str::to_owned)
        .with_context(|| format!("no command is advised: {}", last.headline))
}

pub fn follow_advice(fixture: &Fixture<'_>) -> Result<()> {
    let command = advice(fixture)?;
    let typed = Timestamp::now();
    say(&format!("$ {command}\n{}", fixture.plugin.sh(&command)?));
    let took = Timestamp::now().duration_since(typed).as_secs_f64();
    sleep(OBSERVATION);

    let mut views = fixture.views_since(typed)?;
    views.dedup_by_key(|view| view.headline.reason.clone());
    for view in views {
        say(&format!("{:3} s {}", view.time - typed.as_second(), view.headline));
    }

    let seconds = fixture.client()?.seconds_until_working(typed)?;
    let seconds = seconds.context("the witness still fails after the advised command")?;
    say(&format!(
        "the command took {took:.1} s, and the witness works after {seconds} s"
    ));
    ensure!(
        seconds <= CURE_SECONDS,
        "the advised command has ended the outage after {seconds} s"
    );
    Ok(())
}

/// Returns when that was.
pub fn request_return(fixture: &Fixture<'_>, broker: i32) -> Result<Timestamp> {
    let begun = Timestamp::now();
    let words = format!("bring-back {CLUSTER} --node {broker}");
    fixture.plugin.expect(&words, 0, &["requested"])?;
    Ok(begun)
}

pub fn wait_until_return_is_blocked(fixture: &Fixture<'_>) -> Result<()> {
    let why = fixture.context.wait_until("the return is blocked", TIMEOUT, || {
        let why = fixture.status("outOfService[0].blockedBy")?;
        ensure!(!why.is_empty(), "{}", fixture.status("nextAction")?);
        Ok(Some(why))
    })?;
    say(&format!("it doesn't return while the fault lasts: {why}"));
    Ok(())
}

/// Checks that the broker doesn't lead the witness's partition, and returns the witness's bad seconds since `requested`.
pub fn cost_of_return(fixture: &Fixture<'_>, broker: i32, requested: Timestamp) -> Result<u32> {
    let described = fixture.admin.tool("kafka-topics.sh", "--describe --topic witness")?;
    ensure!(!described.contains(&format!("Leader: {broker}\t")), "{described}");

    let seconds = fixture.client()?.bad_seconds_since(requested)?;
    say(&format!("bring-back during the fault has cost the witness {seconds} s"));
    Ok(seconds)
}

pub fn bring_back(fixture: &Fixture<'_>, broker: i32) -> Result<()> {
    let begun = request_return(fixture, broker)?;

    // The probe needs a moment to notice that a fault has ended, and `--wait` could give up meanwhile.
    fixture.context.wait_until("the broker is back", 2 * TIMEOUT, || {
        let is_observed = fixture.status("observedGeneration")? == fixture.generation()?.to_string();
        ensure!(
            is_observed && fixture.status("outOfService")?.is_empty(),
            "{}",
            fixture.status("nextAction")?
        );
        Ok(Some(()))
    })?;
    say(&format!(
        "back in service after {} s",
        Timestamp::now().duration_since(begun).as_secs()
    ));
    Ok(())
}
