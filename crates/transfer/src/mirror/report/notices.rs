//! What the mirror says about its role: the phase, and what it waits for.

use crate::mirror::roles::Notice;
use productionkafka_api::MirrorPhase;

/// What a takeover waits for if the source has no mirror.
pub const AWAITS_WRITE_BLOCK: &str =
    "wait: the other cluster has to reject writes, and then its last records are copied";

/// `None` if the phase depends on how much is copied.
pub const fn phase(notice: Notice) -> Option<MirrorPhase> {
    match notice {
        Notice::Copying => None,
        Notice::Leading | Notice::Drill | Notice::TwoPrimaries => Some(MirrorPhase::Primary),
        Notice::NobodyLeads | Notice::OtherLeads | Notice::Draining | Notice::Claiming => Some(MirrorPhase::Promoting),
        Notice::SourceGone => Some(MirrorPhase::WaitingForSource),
        Notice::Replaced => Some(MirrorPhase::Replaced),
    }
}

/// What the mirror waits for, or what somebody has to do.
pub const fn next_action(notice: Notice) -> &'static str {
    match notice {
        Notice::Copying => "copying new records as they are written",
        Notice::Leading => "applications write here",
        Notice::Drill => {
            "drill: applications may write here, and the source cluster stays the primary one; to end it, set \
             spec.role: Standby"
        }
        Notice::NobodyLeads => "wait: no cluster accepts writes; set spec.role: Primary for one of them",
        Notice::SourceGone => {
            "wait: the source cluster doesn't answer; to take over without its last records, set spec.role: Primary, \
             spec.promotion.loss: Accept and a new spec.promotion.request"
        }
        Notice::OtherLeads => {
            "wait: the source cluster still accepts writes; set spec.role: Standby there, or accept a loss here with \
             spec.promotion.loss: Accept and a new spec.promotion.request"
        }
        Notice::Draining => {
            "wait: the last records of the source cluster are being copied, and its consumer groups read them"
        }
        Notice::Claiming => "taking over",
        Notice::Replaced => {
            "the source cluster has taken over: set spec.role: Standby to copy from it; to lead again without its new \
             records, set spec.promotion.loss: Accept and change spec.promotion.request"
        }
        Notice::TwoPrimaries => "fix: both clusters accept writes; set spec.role: Standby for one of them",
    }
}
