//! What the mirror says about its role: the phase, and what it waits for.

use super::roles::Notice;
use crate::api::MirrorPhase;

/// The part of a report that follows from a notice.
pub struct NoticeReport {
    /// `None` if it depends on how much is copied.
    pub phase: Option<MirrorPhase>,
    /// What the mirror waits for, or what somebody has to do.
    pub next: &'static str,
}

pub fn say(notice: Notice) -> NoticeReport {
    let (phase, next) = match notice {
        Notice::Copying => (None, "copying new records as they are written"),
        Notice::Leading => (Some(MirrorPhase::Primary), "applications write here"),
        Notice::Drill => (
            Some(MirrorPhase::Primary),
            "drill: applications may write here, and the other cluster stays the primary one; to end it, set spec.role: Standby",
        ),
        Notice::NobodyLeads => (
            Some(MirrorPhase::Promoting),
            "wait: no cluster accepts writes; set spec.role: Primary for one of them",
        ),
        Notice::SourceGone => (
            Some(MirrorPhase::WaitingForSource),
            "wait: the other cluster doesn't answer; to take over without its last records, set spec.role: Primary, spec.promotion.loss: Accept and a new spec.promotion.request",
        ),
        Notice::OtherLeads => (
            Some(MirrorPhase::Promoting),
            "wait: the other cluster still accepts writes; set spec.role: Standby there, or accept a loss here with spec.promotion.loss: Accept and a new spec.promotion.request",
        ),
        Notice::Draining => (
            Some(MirrorPhase::Promoting),
            "wait: the last records of the other cluster are being copied, and its consumer groups read them",
        ),
        Notice::Claiming => (Some(MirrorPhase::Promoting), "taking over"),
        Notice::Replaced => (
            Some(MirrorPhase::Replaced),
            "the other cluster has taken over: set spec.role: Standby to copy from it; to lead again without its new records, set spec.promotion.loss: Accept and change spec.promotion.request",
        ),
        Notice::TwoPrimaries => (
            Some(MirrorPhase::Primary),
            "fix: both clusters accept writes; set spec.role: Standby for one of them",
        ),
    };
    NoticeReport { phase, next }
}
