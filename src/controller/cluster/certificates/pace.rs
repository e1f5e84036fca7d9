//! Limits how many keys one reconciliation generates. A 4096-bit RSA key takes about 1.3 s of CPU time (mean of 8 with
//! openssl), and repairs have to wait meanwhile. So a large cluster gets its keys in many short reconciliations.

use super::bundle::ClusterCertificates;
use super::keys::StoredLeaf;
use crate::controller::context::Context;
use crate::pki::IssueReason;
use std::time::{Duration, Instant};

/// Measures the time since the first certificate, and counts those that are left for later.
pub(crate) struct KeyBudget {
    began: Instant,
    time: Duration,
    created: usize,
    pub missing: usize,
    /// Whether any certificate is left for later, also one that can still be used.
    pub is_unfinished: bool,
}

impl KeyBudget {
    pub fn of(context: &Context) -> Self {
        Self {
            began: Instant::now(),
            time: context.environment.keys_for,
            created: 0,
            missing: 0,
            is_unfinished: false,
        }
    }

    /// Whether another key may be generated now. The first one always may, so that every reconciliation makes progress.
    pub fn allows(&mut self) -> bool {
        let allowed = self.created == 0 || self.began.elapsed() < self.time;
        self.created += usize::from(allowed);
        self.is_unfinished |= !allowed;
        allowed
    }

    /// Returns what is used until the certificate is issued: the present one, if it only has to be renewed. During a CA
    /// rotation there is none, because a node with the present certificate may not trust the next CA yet.
    pub fn postponed(
        &mut self,
        certs: &ClusterCertificates,
        stored: Option<StoredLeaf>,
        reason: IssueReason,
    ) -> Option<StoredLeaf> {
        let merely_renewed = matches!(
            reason,
            IssueReason::Expiring | IssueReason::Requested | IssueReason::AlgorithmChanged
        );
        let kept = stored.filter(|_| merely_renewed && !certs.is_changing());
        self.missing += usize::from(kept.is_none());
        kept
    }
}
