//! What the witness has experienced, and what people were shown meanwhile. Pure.

use anyhow::{Context as _, Result, bail};
use serde::Deserialize;
use std::fmt;

/// A time, in seconds since 1970.
pub type Second = i64;

pub fn now() -> Second {
    jiff::Timestamp::now().as_second()
}

/// The notes about one Kafka cluster. Probes of a listener, and views, are in the order of their time.
#[derive(Debug, Default)]
pub struct Timeline {
    /// `namespace/name`
    pub cluster: String,
    pub begun: Second,
    pub ended: Second,
    pub probes: Vec<Probe>,
    pub views: Vec<View>,
}

/// One write and read through a listener.
#[derive(Debug, PartialEq, Eq)]
pub struct Probe {
    pub begun: Second,
    pub listener: String,
    pub outcome: Outcome,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    Worked,
    /// It has worked, but a record that was acknowledged earlier is gone.
    Lost,
    /// With the client's error.
    Failed(String),
}

impl Probe {
    /// Parses a line of the client's output.
    pub fn parse(line: &str) -> Result<Self> {
        let words: Vec<&str> = line.splitn(4, ' ').collect();
        let [second, listener, rest @ ..] = words.as_slice() else {
            bail!("the witness has printed {line:?}");
        };

        let outcome = match rest {
            ["worked"] => Outcome::Worked,
            ["lost"] => Outcome::Lost,
            ["failed", error] => Outcome::Failed((*error).to_owned()),
            _ => bail!("the witness has printed {line:?}"),
        };

        Ok(Self {
            begun: second.parse().with_context(|| format!("parse the time of {line:?}"))?,
            listener: (*listener).to_owned(),
            outcome,
        })
    }
}

/// The seconds without a write and a read through the listener, for each outage that has ended after `since`.
///
/// A probe that waits for Kafka ends when the next one begins. So an outage lasts from the end of one success to the end of
/// the next, less the second between two probes.
pub fn outages(probes: &[Probe], listener: &str, since: Second) -> Vec<Second> {
    let own = || probes.iter().filter(|probe| probe.listener == listener);
    let successes = own()
        .zip(own().skip(1))
        .filter(|(probe, _)| probe.outcome == Outcome::Worked);
    let ends: Vec<Second> = successes.map(|(_, next)| next.begun).collect();

    let pairs = ends.iter().zip(ends.iter().skip(1)).filter(|(_, end)| **end > since);
    let lengths = pairs.map(|(earlier, end)| end - earlier - 1);
    lengths.filter(|seconds| *seconds > 0).collect()
}

/// What people see of the cluster at one time.
#[derive(Clone, Debug)]
pub struct View {
    pub time: Second,
    pub headline: Headline,
    /// The cluster's row in `kubectl get`.
    pub columns: String,
    pub alerts: Vec<Alert>,
}

impl fmt::Display for View {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let alerts: Vec<String> = self.alerts.iter().map(ToString::to_string).collect();
        write!(
            formatter,
            "status: {}; kubectl get: {}; alerts: [{}]",
            self.headline,
            self.columns,
            alerts.join(", ")
        )
    }
}

/// The first line of `productionkafka status`.
#[derive(Clone, Debug, Deserialize)]
pub struct Headline {
    pub health: Health,
    pub reason: String,
    pub message: String,
    pub runbook: Option<String>,
}

impl fmt::Display for Headline {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:?} ({}): {:.240}", self.health, self.reason, self.message)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Health {
    Critical,
    Unknown,
    Warning,
    Progressing,
    Paused,
    Healthy,
}

/// An alert that is pending or firing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Alert {
    pub name: String,
    pub is_firing: bool,
    /// Whether it is firing, and its severity is critical.
    pub pages: bool,
}

impl fmt::Display for Alert {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = if self.pages {
            " (pages)"
        } else if self.is_firing {
            " (fires)"
        } else {
            ""
        };
        write!(formatter, "{}{state}", self.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_line_of_the_client_is_a_probe() {
        for (line, outcome) in [
            ("17 scram worked", Outcome::Worked),
            ("17 scram lost", Outcome::Lost),
            ("17 scram failed A: b c", Outcome::Failed("A: b c".to_owned())),
        ] {
            let expected = Probe {
                begun: 17,
                listener: "scram".to_owned(),
                outcome,
            };
            assert_eq!(Probe::parse(line).unwrap(), expected);
        }
    }

    #[test]
    fn an_outage_includes_failed_probes_and_the_time_that_a_successful_one_has_waited() {
        let lines = [
            "1 a worked",
            "2 a failed x",
            "12 a worked",
            "15 a worked",
            "16 a worked",
            "21 a worked",
        ];
        let probes = lines.map(|line| Probe::parse(line).unwrap());

        assert_eq!(outages(&probes, "a", 0), [12, 4]);
        assert_eq!(outages(&probes, "a", 15), [4]);
        assert_eq!(outages(&probes, "b", 0), [] as [i64; 0]);
    }

    #[test]
    fn any_other_line_is_an_error() {
        for line in ["", "17 scram", "now scram worked", "Exception in thread main"] {
            assert!(Probe::parse(line).is_err(), "{line}");
        }
    }
}
