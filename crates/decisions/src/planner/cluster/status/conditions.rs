//! The conditions `FullyReplicated` and `EncryptedAtRest`.

use super::shared_nodes;
use super::verdict::Verdict;
use crate::model::disks::encryption_at_rest::{NOT_SHOWN, VolumeEncryption};
use crate::planner::cluster::input::ClusterInput;
use productionkafka_api::conditions::bounded;
use productionkafka_api::{ConditionStatus, ReplicationStatus};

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
        let writes = match replication.stalled {
            Some(stalled) => format!("and {stalled} have a leader that hangs"),
            None => format!("{} of them reject writes", replication.under_min_isr),
        };
        let message = format!(
            "{} of {} partitions are under-replicated, {writes}",
            replication.under_replicated, replication.partitions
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

/// `EncryptedAtRest`, with the evidence for each StorageClass.
pub fn encrypted_at_rest(known: Option<&[VolumeEncryption]>) -> Verdict {
    let Some(all) = known else {
        return Verdict::not_observed("the operator may not read StorageClasses");
    };

    let (shown, others): (Vec<&VolumeEncryption>, Vec<&VolumeEncryption>) = all
        .iter()
        .partition(|volume| matches!(volume, VolumeEncryption::Shown(_)));
    let joined = |all: Vec<&VolumeEncryption>| {
        bounded(
            &all.into_iter()
                .map(VolumeEncryption::message)
                .collect::<Vec<_>>()
                .join("; "),
        )
    };

    if others.is_empty() {
        Verdict::yes("ShownByStorageClass", joined(shown))
    } else if others
        .iter()
        .any(|volume| matches!(volume, VolumeEncryption::Denied(_)))
    {
        Verdict::no(NOT_SHOWN, joined(others))
    } else {
        Verdict::new(ConditionStatus::Unknown, NOT_SHOWN, joined(others))
    }
}
