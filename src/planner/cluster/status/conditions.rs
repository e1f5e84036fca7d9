//! The conditions `FullyReplicated`, `CertificatesValid` and `EncryptedAtRest`.

use super::verdict::Verdict;
use crate::api::ReplicationStatus;
use crate::api::conditions::bounded;
use crate::model::encryption_at_rest::VolumeEncryption;
use crate::planner::cluster::cause::Cause;
use crate::planner::cluster::certificates::external_ca::CA_EXPIRING;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::shared_nodes;
use crate::planner::rolling_update::node_list;

pub fn fully_replicated(replication: Option<&ReplicationStatus>) -> Verdict {
    let Some(replication) = replication else {
        return Verdict::not_observed("the operator hasn't observed the partitions yet");
    };

    if replication.offline > 0 {
        let message = format!(
            "{} of {} partitions are offline",
            replication.offline, replication.partitions
        );
        return Verdict::no("PartitionsOffline", message);
    }

    if replication.under_replicated > 0 {
        let message = format!(
            "{} of {} partitions are under-replicated, {} of them reject writes",
            replication.under_replicated, replication.partitions, replication.under_min_isr
        );
        return Verdict::no("UnderReplicated", message);
    }

    Verdict::yes("InSync", "every partition has all its replicas in sync")
}

/// The same, with a warning if the replicas that are in sync depend on one Kubernetes node.
pub fn fully_replicated_and_spread(replication: Option<&ReplicationStatus>, input: &ClusterInput) -> Verdict {
    let is_in_sync = replication.is_some_and(|all| all.offline == 0 && all.under_replicated == 0);
    if is_in_sync && let Some(warning) = shared_nodes::warning(input) {
        return Verdict::yes(shared_nodes::REASON, bounded(&warning));
    }
    fully_replicated(replication)
}

pub fn certificates_valid(input: &ClusterInput) -> Verdict {
    let certificates = &input.snapshot.certificates;
    if !certificates.ca_problems.is_empty() {
        return Verdict::no(Cause::AuthorityLost.reason(), certificates.ca_problems.join("; "));
    }
    let Some(until) = certificates.first_expiry else {
        return Verdict::not_observed("there are no certificates yet");
    };

    // A certificate that expires this soon should have been renewed long ago: half of `renewBefore`, at most a day.
    let half = input.cluster.security.renew_before / 2;
    let soon = half.min(std::time::Duration::from_hours(24));
    if until.checked_sub(soon).unwrap_or(until) < input.now {
        return Verdict::no(
            "Expiring",
            format!("a certificate expires at {}", until.strftime("%Y-%m-%d %H:%M UTC")),
        );
    }

    if !certificates.expiring_cas.is_empty() {
        let message = [
            &certificates.expiring_cas[..],
            &certificates.external_ca_problems,
            &certificates.rotations,
        ]
        .concat()
        .join("; ");
        return Verdict::yes(CA_EXPIRING, bounded(&message));
    }

    if !certificates.external_ca_problems.is_empty() {
        let message = certificates.external_ca_problems.join("; ");
        return Verdict::yes("AuthorityNotGiven", bounded(&message));
    }

    let brokers = node_list(&input.report.reloading);
    let reloading = format!(
        "brokers {brokers} still use their previous certificate for clients: they reload it within about two minutes"
    );
    let mut changes = Vec::new();
    if !brokers.is_empty() {
        changes.push(reloading);
    }
    changes.extend_from_slice(&certificates.rotations);
    if !changes.is_empty() {
        let message = changes.join("; ");
        return Verdict::yes("Renewing", bounded(&message));
    }

    Verdict::yes(
        "Current",
        format!(
            "all certificates are valid until {} or longer",
            until.strftime(if soon < std::time::Duration::from_hours(24) {
                "%Y-%m-%d %H:%M UTC"
            } else {
                "%Y-%m-%d"
            })
        ),
    )
}

/// `EncryptedAtRest`, with the evidence for each StorageClass.
pub fn encrypted_at_rest(known: Option<&[VolumeEncryption]>) -> Verdict {
    let Some(all) = known else {
        let why = "the operator may not read StorageClasses".to_owned();
        return Verdict::not_observed(why);
    };

    let text = |verdict: &VolumeEncryption| match verdict {
        VolumeEncryption::Shown(text) | VolumeEncryption::NotShown(text) => text.clone(),
    };
    let (shown, others): (Vec<&VolumeEncryption>, Vec<&VolumeEncryption>) = all
        .iter()
        .partition(|volume| matches!(volume, VolumeEncryption::Shown(_)));
    let joined = |all: Vec<&VolumeEncryption>| bounded(&all.into_iter().map(text).collect::<Vec<_>>().join("; "));

    if others.is_empty() {
        Verdict::yes("ShownByStorageClass", joined(shown))
    } else {
        Verdict::no("NotShown", joined(others))
    }
}
