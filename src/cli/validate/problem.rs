//! What the checks find.

use productionkafka_decisions::model::{Finding, Findings};
use productionkafka_decisions::planner::ready_state::ReadyState;
use serde::Serialize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::Display)]
pub enum Severity {
    /// The API server or the operator rejects it.
    #[strum(to_string = "error")]
    Error,
    /// It is probably a mistake.
    #[strum(to_string = "warning")]
    Warning,
    /// It depends on something that the input doesn't have.
    #[strum(to_string = "not checked")]
    NotChecked,
}

/// The number of a resource in the input.
pub type ResourceId = usize;

pub struct Problem {
    pub resource: ResourceId,
    pub severity: Severity,
    pub field: String,
    pub message: String,
}

#[derive(Default)]
pub struct Problems(pub Vec<Problem>);

impl Problems {
    pub fn add(
        &mut self,
        resource: ResourceId,
        severity: Severity,
        field: impl Into<String>,
        message: impl Into<String>,
    ) {
        self.0.push(Problem {
            resource,
            severity,
            field: field.into(),
            message: message.into(),
        });
    }

    /// A finding about a missing Secret is left out, because no Secret is known.
    pub fn add_findings(&mut self, resource: ResourceId, findings: Findings) {
        for finding in findings.0.into_iter().filter(|finding| !finding.is_awaited()) {
            self.add(resource, Severity::Error, finding.path, finding.message);
        }
    }

    pub fn add_finding(&mut self, resource: ResourceId, severity: Severity, finding: &Finding) {
        self.add(resource, severity, &finding.path, &finding.message);
    }

    /// `field` is for a rejection that names none.
    pub fn add_rejection(&mut self, resource: ResourceId, field: &str, rejection: Option<ReadyState>) {
        let Some(state) = rejection else { return };

        match state.finding() {
            Some(finding) => self.add_finding(resource, Severity::Error, finding),
            None => self.add(resource, Severity::Error, field, state.message()),
        }
    }
}
