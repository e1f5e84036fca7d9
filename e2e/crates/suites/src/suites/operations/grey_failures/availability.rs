//! Compares the seconds in which the probe says that clients have failed with those of the witness.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::setups::sick_broker::faults;
use e2e_harness::setups::sick_broker::fixture::Fixture;
use e2e_harness::{install, say};
use jiff::Timestamp;
use std::thread::sleep;
use std::time::Duration;

const COUNTER: &str = "productionkafka_probe_seconds_total{";

/// The probe counts a second this much later at most.
const COUNTING_DELAY: Duration = Duration::from_secs(25);

/// The seconds of outages that are compared at least. Over a short time, the edges of each outage would decide.
const OF_WHOLE_RUN: u32 = 300;
const OF_SELECTED_TESTS: u32 = 120;

/// Both counts since some time.
pub struct BadSeconds<'a, 'context> {
    fixture: &'a Fixture<'context>,
    since: Timestamp,
    /// The probe's counter at that time.
    counted_before: f64,
}

impl<'a, 'context> BadSeconds<'a, 'context> {
    pub fn from_now(fixture: &'a Fixture<'context>) -> Self {
        Self {
            fixture,
            since: Timestamp::now(),
            counted_before: counter(fixture, "bad").unwrap_or_default(),
        }
    }

    /// Shows which test has made the two differ.
    pub fn print(&self) {
        if let Ok(of_witness) = self.of_witness()
            && let Ok(of_probe) = self.of_probe()
        {
            say(&format!(
                "bad seconds so far: witness {of_witness}, probe {of_probe:.0}"
            ));
        }
    }

    pub fn agree(&self) -> Result<()> {
        // Without the counter, no outage is worth the time.
        self.of_probe()?;

        let is_whole_run = self.fixture.context.only.is_empty();
        let wanted = if is_whole_run { OF_WHOLE_RUN } else { OF_SELECTED_TESTS };
        let missing = wanted.saturating_sub(self.of_witness()?);
        if missing > 0 {
            self.add_outage(Duration::from_secs(missing.into()))?;
        }

        sleep(COUNTING_DELAY);
        let of_witness = f64::from(self.of_witness()?);
        let of_probe = self.of_probe()?;
        say(&format!("bad seconds: witness {of_witness}, probe {of_probe:.0}"));

        ensure!(
            of_witness >= f64::from(wanted),
            "the outages have lasted less than {wanted} s"
        );
        ensure!(
            (of_probe - of_witness).abs() <= of_witness / 10.0,
            "they differ by more than a tenth"
        );
        Ok(())
    }

    fn add_outage(&self, at_least: Duration) -> Result<()> {
        let broker = self.fixture.prepare()?;

        let begun = Timestamp::now();
        let fault = faults::silence_listener(self.fixture, broker)?;
        // The witness leaves out the first second, and rounds.
        sleep(at_least + Duration::from_secs(3));
        drop(fault);

        self.fixture.recover(begun)
    }

    fn of_witness(&self) -> Result<u32> {
        self.fixture.client()?.bad_seconds_since(self.since)
    }

    fn of_probe(&self) -> Result<f64> {
        Ok(counter(self.fixture, "bad")? - self.counted_before)
    }
}

/// `result`: `good` or `bad`.
pub fn counter(fixture: &Fixture<'_>, result: &str) -> Result<f64> {
    let metrics = install::metrics(fixture.context)?;
    let namespace = format!("namespace=\"{}\"", fixture.namespace);
    let result = format!("result=\"{result}\"");
    let is_wanted = |line: &&str| line.starts_with(COUNTER) && line.contains(&namespace) && line.contains(&result);

    let line = metrics
        .lines()
        .find(is_wanted)
        .context("the operator counts no seconds")?;
    let value = line.rsplit(' ').next().unwrap_or_default();
    value.parse().with_context(|| format!("read {line:?}"))
}
