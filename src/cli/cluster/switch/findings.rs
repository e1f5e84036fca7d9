//! The results of the checks before a switch.

use serde::Serialize;
use std::fmt;

/// Those that protect records can't be ignored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, clap::ValueEnum, strum::Display)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum Check {
    #[value(skip)]
    Clusters,
    #[value(skip)]
    Mirror,
    Gitops,
    Addresses,
    Logins,
    Peers,
    Transactions,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, strum::Display)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
enum Outcome {
    Ok,
    Warning,
    Failed,
}

#[derive(Serialize)]
pub struct Finding {
    check: Check,
    outcome: Outcome,
    message: String,
}

pub struct Findings {
    pub all: Vec<Finding>,
    ignored: Vec<Check>,
}

impl Findings {
    pub fn ignoring(checks: &[Check]) -> Self {
        Self {
            all: Vec::new(),
            ignored: checks.to_vec(),
        }
    }

    /// Adds the problems of a check, or `success` if there are none.
    pub fn report(&mut self, check: Check, problems: Vec<String>, success: String) {
        if problems.is_empty() {
            self.add(check, Outcome::Ok, success);
        }
        for problem in problems {
            self.fail(check, problem);
        }
    }

    pub fn fail(&mut self, check: Check, message: String) {
        let outcome = if self.ignored.contains(&check) {
            Outcome::Warning
        } else {
            Outcome::Failed
        };
        self.add(check, outcome, message);
    }

    pub fn warn(&mut self, check: Check, message: String) {
        self.add(check, Outcome::Warning, message);
    }

    fn add(&mut self, check: Check, outcome: Outcome, message: String) {
        self.all.push(Finding {
            check,
            outcome,
            message,
        });
    }

    pub fn has_failed(&self) -> bool {
        self.all.iter().any(|finding| finding.outcome == Outcome::Failed)
    }
}

impl fmt::Display for Findings {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        for finding in &self.all {
            writeln!(out, "{:<8} {:<12} {}", finding.outcome, finding.check, finding.message)?;
        }
        Ok(())
    }
}
