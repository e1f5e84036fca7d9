//! Collects what is wrong with a resource, by field.

use std::fmt::{self, Write as _};

/// One problem: the field, what is wrong, and what to do about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// Field path, for example `spec.nodePools[brokers].replicas`.
    pub path: String,
    pub message: String,
    pub severity: Severity,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Severity {
    /// The resource can't be applied until somebody corrects it.
    Error,
    /// An object is missing that somebody else creates, perhaps soon.
    Awaited,
    /// The field can't be applied, but the rest of the resource is.
    FieldError,
    /// It is probably a mistake, but everything is applied. `reason` is that of the event.
    Warning { reason: &'static str },
}

impl Finding {
    pub fn new(severity: Severity, path: impl Into<String>, message: impl Into<String>) -> Self {
        Self {
            path: path.into(),
            message: message.into(),
            severity,
        }
    }

    pub fn error(path: impl Into<String>, message: impl Into<String>) -> Self {
        Self::new(Severity::Error, path, message)
    }

    pub fn warning(reason: &'static str, path: impl Into<String>, message: impl Into<String>) -> Self {
        Self::new(Severity::Warning { reason }, path, message)
    }

    pub fn is_awaited(&self) -> bool {
        self.severity == Severity::Awaited
    }

    /// The reason of the event that reports it.
    pub const fn event_reason(&self) -> &'static str {
        match self.severity {
            Severity::Warning { reason } => reason,
            Severity::Error | Severity::Awaited | Severity::FieldError => "InvalidSpec",
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}: {}", self.path, self.message)
    }
}

/// All problems, in the order of the resource's fields.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Findings(pub Vec<Finding>);

impl Findings {
    pub fn add(&mut self, path: impl Into<String>, message: impl Into<String>) {
        self.insert(Finding::error(path, message));
    }

    /// Adds a finding about a missing object that somebody else creates, perhaps soon.
    pub(crate) fn wait(&mut self, path: impl Into<String>, message: impl Into<String>) {
        self.insert(Finding::new(Severity::Awaited, path, message));
    }

    /// Adds the finding unless it's there already.
    fn insert(&mut self, finding: Finding) {
        if !self.0.contains(&finding) {
            self.0.push(finding);
        }
    }

    /// True if there are findings and all of them are about missing objects that somebody else creates.
    pub fn are_awaited(&self) -> bool {
        !self.0.is_empty() && self.0.iter().all(Finding::is_awaited)
    }

    /// All findings in one text of at most `limit` bytes, for the message of a condition.
    pub fn summary(&self, limit: usize) -> String {
        let mut text = String::new();
        for (index, finding) in self.0.iter().enumerate() {
            let line = shortened(finding.to_string(), limit.saturating_sub(24));
            if text.len() + line.len() + 24 > limit && index > 0 {
                let _ = write!(text, "; and {} more", self.0.len() - index);
                break;
            }

            if index > 0 {
                text.push_str("; ");
            }
            text.push_str(&line);
        }
        text
    }
}

/// Limits a text to `limit` bytes, without splitting a character. Values that users wrote can have any length.
pub fn shortened(mut line: String, limit: usize) -> String {
    if line.len() > limit {
        line.truncate(line.floor_char_boundary(limit.saturating_sub('…'.len_utf8())));
        line.push('…');
    }
    line
}
