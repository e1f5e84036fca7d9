//! Simulates the effect of a restart on partitions: would enough replicas stay in sync without the restarted brokers?

use super::blocked::{BlockedReason, ShortList};
use super::decision::node_list;
use super::index::Index;
use super::input::Partition;
use crate::planner::teams::TopicOwners;

/// What a restart may do to partitions that have no more replicas than must be in sync.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum UnavailabilityPolicy {
    /// Nothing: they block the restart, unless a team has made them without the operator.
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
    policy: UnavailabilityPolicy,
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
    // The messages name only the first partitions, so Kafka's own topics come last.
    let hosted = |internal: bool| {
        let all = index.hosted_by(batch);
        all.filter(move |partition| partition.topic.starts_with("__") == internal)
    };
    for partition in hosted(false).chain(hosted(true)) {
        // Stopping a replica that is out of sync doesn't shrink the ISR, so its partition must not block the repair.
        if !is_repair || partition.isr.iter().any(|id| batch.contains(id)) {
            losses.record_partition_risk(partition, &down, policy, &index.input.policy.topic_owners);
        }
    }

    losses.into_blockers_and_warnings(batch, policy)
}

#[derive(Default)]
struct Losses {
    below_min_isr: ShortList,
    last_replica: ShortList,
    no_spare_replica: ShortList,
    allowed: ShortList,
    reassigning: ShortList,
}

impl Losses {
    fn record_partition_risk(
        &mut self,
        partition: &Partition,
        batch: &[i32],
        policy: UnavailabilityPolicy,
        owners: &TopicOwners,
    ) {
        let count_outside_batch = |ids: &[i32]| ids.iter().filter(|id| !batch.contains(id)).count();
        let left = count_outside_batch(&partition.isr);
        let required = partition.required();

        if partition.reassigning {
            self.reassigning.push(|| partition.name());
        }

        let has_no_spare_replica = partition.replicas.len().saturating_sub(partition.adding.len()) <= required;
        if has_no_spare_replica {
            // Waiting can't keep such a partition writable. The policy may allow that outage, but a partition with
            // several replicas must still keep a running one that has all its records.
            let is_fully_in_sync = partition.lagging().next().is_none();
            let stops_at_most_one = partition.isr.len() - left <= 1;
            let may_be_unavailable = match policy {
                UnavailabilityPolicy::Allow | UnavailabilityPolicy::AllowForCertificate => true,
                UnavailabilityPolicy::Block => !owners.holds_up_restarts(&partition.topic),
                UnavailabilityPolicy::BlockDataLoss => false,
            };

            let name_with_owner = || {
                let owner = owners.of(&partition.topic);
                partition.name() + &owner.map_or_default(|owner| format!(" ({owner})"))
            };
            if may_be_unavailable && is_fully_in_sync && stops_at_most_one {
                self.allowed.push(name_with_owner);
            } else {
                self.no_spare_replica.push(name_with_owner);
            }
        } else if left + count_outside_batch(&partition.elr) == 0 {
            self.last_replica.push(|| partition.name());
        } else if left < required {
            self.below_min_isr.push(|| {
                let replicas = if left == 1 { "replica" } else { "replicas" };
                format!(
                    "{} with {left} in-sync {replicas} (minimum {required})",
                    partition.name()
                )
            });
        }
    }

    fn into_blockers_and_warnings(
        self,
        batch: &[i32],
        policy: UnavailabilityPolicy,
    ) -> (Vec<BlockedReason>, Vec<BlockedReason>) {
        let noun = if batch.len() == 1 { "broker" } else { "brokers" };
        let nodes = format!("{noun} {}", node_list(batch));

        let mut against = Vec::new();
        let mut add_reason = |partitions: ShortList, make: fn(String, ShortList) -> BlockedReason| {
            if !partitions.is_empty() {
                against.push(make(nodes.clone(), partitions));
            }
        };
        add_reason(self.last_replica, |nodes, partitions| BlockedReason::LastReplica {
            nodes,
            partitions,
        });
        add_reason(self.below_min_isr, |nodes, partitions| BlockedReason::MinIsr {
            nodes,
            partitions,
        });
        let no_spare_reason: fn(String, ShortList) -> BlockedReason = match policy {
            UnavailabilityPolicy::BlockDataLoss => {
                |nodes, partitions| BlockedReason::DiskReplaced { nodes, partitions }
            }
            _ => |nodes, partitions| BlockedReason::SingleReplica { nodes, partitions },
        };
        add_reason(self.no_spare_replica, no_spare_reason);
        add_reason(self.reassigning, |nodes, partitions| BlockedReason::Reassigning {
            nodes,
            partitions,
        });

        let allowed = self.allowed;
        let costs = if allowed.is_empty() {
            Vec::new()
        } else if policy == UnavailabilityPolicy::AllowForCertificate {
            vec![BlockedReason::CertificateFirst { partitions: allowed }]
        } else {
            vec![BlockedReason::Unavailable { partitions: allowed }]
        };

        (against, costs)
    }
}
