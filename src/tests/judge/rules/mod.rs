//! The five rules. They hold for all kinds, whatever was edited, deleted, restored or interrupted.

pub mod grants;
pub mod keeps;
pub mod sends;
pub mod survives;
pub mod tells;

use super::specs::Life;
use std::fmt;

#[derive(Debug)]
pub struct Violation {
    /// The rule, and the way in which it is broken. It has no names or values, so that similar failures are counted together.
    pub kind: String,
    detail: String,
}

impl Violation {
    pub fn new(kind: impl Into<String>, detail: impl Into<String>) -> Self {
        Self {
            kind: kind.into(),
            detail: detail.into(),
        }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}: {}", self.kind, self.detail)
    }
}

/// For the kind of a violation: which of these resources has a rejected spec.
fn rejection<'a>(mut lives: impl Iterator<Item = &'a Life>) -> String {
    let rejected = lives.find(|life| life.has_rejected_spec());
    rejected.map_or_default(|life| format!(", with a rejected {}", life.resource.kind))
}
