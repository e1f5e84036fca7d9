//! Faults of the probe itself. Clients work meanwhile, so nobody may be paged, and the probe must go on.

use super::availability;
use super::failures::conclude;
use anyhow::{Result, ensure};
use e2e_harness::say;
use e2e_harness::setups::sick_broker::faults::{self, Cause};
use e2e_harness::setups::sick_broker::fixture::{Fixture, TIMEOUT};
use e2e_harness::witness::{Expected, Health, View};
use jiff::Timestamp;
use std::thread::sleep;
use std::time::Duration;

/// Longer than a failing listener takes to page.
const OBSERVATION: Duration = Duration::from_secs(75);
/// By then the Lease is lost, and the seconds from before that are counted.
const LEASE_LOST: Duration = Duration::from_secs(35);
const WITHOUT_LEASE: Duration = Duration::from_secs(10);

pub fn listener_out_of_reach(fixture: &Fixture<'_>) -> Result<()> {
    pages_nobody(fixture, faults::hide_listener_from_operator)
}

pub fn broker_out_of_reach(fixture: &Fixture<'_>) -> Result<()> {
    pages_nobody(fixture, faults::hide_broker_from_operator)
}

fn pages_nobody(fixture: &Fixture<'_>, cause: Cause) -> Result<()> {
    let broker = fixture.prepare()?;
    let _expected = fixture
        .witness
        .expect(Expected::OperatorCutOff, "only the operator's packets are dropped");

    let fault = cause(fixture, broker)?;
    let begun = Timestamp::now();
    sleep(OBSERVATION);
    let mut views = fixture.views_since(begun)?;
    drop(fault);

    views.dedup_by_key(|view| (view.headline.reason.clone(), view.alerts.clone()));
    for view in &views {
        say(&format!("{:3} s {view}", view.time - begun.as_second()));
    }

    let is_alarming = |view: &&View| {
        view.headline.health == Health::Critical
            || view.headline.message.contains(" stop ")
            || view.alerts.iter().any(|alert| alert.pages)
    };
    let false_alarm = views.iter().find(is_alarming);
    let mut complaints = Vec::from_iter(false_alarm.map(|view| format!("a false alarm: {view}")));
    if views.iter().all(|view| view.headline.reason != "ProbeCutOff") {
        complaints.push("the first line has never said that the probe is cut off".to_owned());
    }
    conclude(fixture, begun, complaints)
}

pub fn changed_topic(fixture: &Fixture<'_>) -> Result<()> {
    let configs = |words: &str| {
        let words = format!("--topic __productionkafka-probe {words}");
        fixture.admin.tool("kafka-configs.sh", &words)
    };
    let begun = Timestamp::now();
    configs("--alter --add-config cleanup.policy=compact,max.message.bytes=1")?;

    fixture
        .context
        .wait_until("the probe has its settings back", TIMEOUT, || {
            let own = configs("--describe")?;
            ensure!(!own.contains("compact") && !own.contains("max.message.bytes"), "{own}");
            Ok(Some(()))
        })?;
    conclude(fixture, begun, Vec::new())
}

pub fn without_api_server(fixture: &Fixture<'_>) -> Result<()> {
    let _expected = fixture
        .witness
        .expect(Expected::OperatorDown, "it can't renew its Lease");

    let fault = faults::hide_api_server_from_operator(fixture)?;
    let begun = Timestamp::now();
    sleep(LEASE_LOST);
    let before = availability::counter(fixture, "good")?;
    sleep(WITHOUT_LEASE);
    let measured = availability::counter(fixture, "good")? - before;
    let metrics = e2e_harness::install::metrics(fixture.context)?;
    drop(fault);

    ensure!(metrics.contains("productionkafka_leader 0"), "the operator still leads");
    ensure!(measured > 0.0, "the probe has ended with the Lease");
    fixture.context.wait_until("the operator leads again", TIMEOUT, || {
        let metrics = e2e_harness::install::metrics(fixture.context)?;
        Ok(metrics.contains("productionkafka_leader 1").then_some(()))
    })?;
    conclude(fixture, begun, Vec::new())
}
