//! Simulates the effect of a restart on partitions: would enough replicas stay in sync without the restarted brokers?

use super::blocked::{BlockedReason, ShortList};
use super::decision::node_list;
use super::index::Index;
use super::input::Partition;

/// What a restart may do to partitions that have no more replicas than must be in sync.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum UnavailabilityPolicy {
    /// Nothing: they block the restart.
    Block,
    /// They may be unavailable during the restart, because the policy allows it.
    Allow,
    /// They may be unavailable during the restart. Otherwise the broker's certificate expires, and all its partitions
    /// become unavailable.
    AllowForCertificate,
    /// Nothing, whatever the policy allows: the broker loses a disk, and restarts without its replicas.
    BlockDataLoss,
}

/// Returns the reasons against stopping all brokers of `batch` at once, and the cost where that is allowed.
pub(crate) fn restart_impact(
    index: &Index<'_>,
    batch: &[i32],
    spare: UnavailabilityPolicy,
    is_repair: bool,
) -> (Vec<BlockedReason>, Vec<BlockedReason>) {
    let mut down = batch.to_vec();
    if is_repair {
        // A repair doesn't wait for other pods, and Kafka keeps a stopped broker in the ISR for seconds.
        down.extend(
            index
                .input
                .nodes
                .iter()
                .filter(|node| !node.is_ready())
                .map(|node| node.id),
        );
    }

    let mut losses = Losses::default();
    for partition in index.hosted_by(batch) {
        if !is_repair || partition.isr.iter().any(|id| batch.contains(id)) {
            losses.judge(partition, &down, spare);
        }
    }
    losses.reasons(batch, spare)
}

#[derive(Default)]
struct Losses {
    below: ShortList,
    last: ShortList,
    single: ShortList,
    allowed: ShortList,
    moving: ShortList,
}

impl Losses {
    fn judge(&mut self, partition: &Partition, batch: &[i32], spare: UnavailabilityPolicy) {
        let without = |ids: &[i32]| ids.iter().filter(|id| !batch.contains(id)).count();
        let left = without(&partition.isr);
        let required = partition.required();
        if partition.reassigning {
            self.moving.push(|| partition.name());
        }
        if partition.replicas.len().saturating_sub(partition.adding.len()) <= required {
            let full = partition.lagging().next().is_none();
            let one = partition.isr.len() - left <= 1;
            if matches!(
                spare,
                UnavailabilityPolicy::Allow | UnavailabilityPolicy::AllowForCertificate
            ) && full
                && one
            {
                self.allowed.push(|| partition.name());
            } else {
                self.single.push(|| partition.name());
            }
        } else if left + without(&partition.elr) == 0 {
            self.last.push(|| partition.name());
        } else if left < required {
            self.below.push(|| {
                let replicas = if left == 1 { "replica" } else { "replicas" };
                format!(
                    "{} with {left} in-sync {replicas} (minimum {required})",
                    partition.name()
                )
            });
        }
    }

    fn reasons(self, batch: &[i32], spare: UnavailabilityPolicy) -> (Vec<BlockedReason>, Vec<BlockedReason>) {
        let what = if batch.len() == 1 { "broker" } else { "brokers" };
        let nodes = format!("{what} {}", node_list(batch));
        let mut against = Vec::new();
        let mut reason = |partitions: ShortList, make: fn(String, ShortList) -> BlockedReason| {
            if !partitions.is_empty() {
                against.push(make(nodes.clone(), partitions));
            }
        };
        reason(self.last, |nodes, partitions| BlockedReason::LastReplica {
            nodes,
            partitions,
        });
        reason(self.below, |nodes, partitions| BlockedReason::MinIsr {
            nodes,
            partitions,
        });
        let single: fn(String, ShortList) -> BlockedReason = match spare {
            UnavailabilityPolicy::BlockDataLoss => {
                |nodes, partitions| BlockedReason::DiskReplaced { nodes, partitions }
            }
            _ => |nodes, partitions| BlockedReason::SingleReplica { nodes, partitions },
        };
        reason(self.single, single);
        reason(self.moving, |nodes, partitions| BlockedReason::Reassigning {
            nodes,
            partitions,
        });
        let allowed = self.allowed;
        let costs = (!allowed.is_empty()).then(|| {
            if spare == UnavailabilityPolicy::AllowForCertificate {
                BlockedReason::CertificateFirst { partitions: allowed }
            } else {
                BlockedReason::Unavailable { partitions: allowed }
            }
        });
        (against, costs.into_iter().collect())
    }
}
