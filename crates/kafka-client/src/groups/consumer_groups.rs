//! The lag of the groups that a broker coordinates. A lag that can't be calculated whole is unknown.

use crate::client::KafkaClient;
use crate::connection::endpoint::Target;
use crate::errors::KafkaError;
use crate::partition::{LogEnds, TopicPartition};
use crate::wire::groups::{FetchOffsets, GroupType, ListGroups, ListedGroup};
use crate::wire::share_lags::{ReadShareLags, ShareLags};
use crate::wire::share_offsets::ReadShareOffsets;
use std::collections::BTreeMap;

/// Groups in one `OffsetFetch` request.
const GROUPS_PER_REQUEST: usize = 100;

impl KafkaClient {
    /// Each answer is summed at once, so the memory doesn't grow with the number of offsets.
    pub(crate) async fn lags_at(
        &self,
        coordinator: Target,
        ends: &LogEnds,
    ) -> Result<BTreeMap<String, Option<u64>>, KafkaError> {
        let listed = self.caller.call(coordinator, ListGroups).await?;
        let (sharing, committing): (Vec<_>, Vec<_>) = listed.into_iter().partition(|group| group.is_share);
        let names = |batch: &[ListedGroup]| batch.iter().map(|group| group.name.clone()).collect();

        let mut lags = BTreeMap::new();
        for batch in committing.chunks(GROUPS_PER_REQUEST) {
            let committed = self
                .caller
                .call(coordinator, FetchOffsets { groups: names(batch) })
                .await?;

            for group in batch {
                add_lag(&mut lags, group, committed.get(&group.name), ends);
            }
        }

        for batch in sharing.chunks(GROUPS_PER_REQUEST) {
            let started = self.caller.call(coordinator, ReadShareOffsets(names(batch))).await?;
            let reported = self.caller.call(coordinator, ReadShareLags(names(batch))).await?;

            for group in batch {
                let mut offsets = started.get(&group.name).and_then(|offsets| offsets.clone().ok());
                if let (Some(offsets), Some(Ok(reported))) = (&mut offsets, reported.get(&group.name)) {
                    skip_finished_records(offsets, reported, ends);
                }
                add_lag(&mut lags, group, offsets.as_ref(), ends);
            }
        }
        Ok(lags)
    }
}

/// Moves each start offset of a share group to where a consumer group with the reported lag would be.
fn skip_finished_records(offsets: &mut BTreeMap<TopicPartition, i64>, reported: &ShareLags, ends: &LogEnds) {
    for (partition, offset) in offsets {
        if let (Some(lag), Some(end)) = (reported.get(partition), ends.get(partition)) {
            *offset = end.offset.saturating_sub(*lag);
        }
    }
}

/// `offsets`: `None` if they can't be read.
fn add_lag(
    lags: &mut BTreeMap<String, Option<u64>>,
    group: &ListedGroup,
    offsets: Option<&BTreeMap<TopicPartition, i64>>,
    ends: &LogEnds,
) {
    // A consumer that fails on its first record never commits, and may be any distance behind.
    let should_have_offsets = group.has_members && group.kind != GroupType::Other;

    let known = match offsets {
        Some(offsets) if !offsets.is_empty() => lag(offsets, ends),
        Some(_) if !should_have_offsets => return,
        _ => None,
    };
    lags.insert(group.name.clone(), known);
}

/// Without the end of one partition, the sum would be too small, and the group would seem to catch up.
fn lag(offsets: &BTreeMap<TopicPartition, i64>, ends: &LogEnds) -> Option<u64> {
    offsets.iter().try_fold(0_u64, |sum, (partition, offset)| {
        let behind = ends.get(partition)?.offset.saturating_sub(*offset);
        Some(sum.saturating_add(behind.max(0).unsigned_abs()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_without_offsets_has_an_unknown_lag_only_while_it_consumes() {
        for (kind, has_members, expected) in [
            (GroupType::Classic, true, Some(None)),
            (GroupType::Classic, false, None),
            (GroupType::Other, true, None),
        ] {
            let group = ListedGroup {
                name: "g".into(),
                is_share: false,
                has_members,
                kind,
                state: String::new(),
            };
            let mut lags = BTreeMap::new();
            add_lag(&mut lags, &group, Some(&BTreeMap::new()), &LogEnds::new());
            assert_eq!(lags.remove("g"), expected);
        }
    }

    #[test]
    fn a_lag_is_the_sum_over_all_partitions_or_unknown() {
        let at = |partition, offset| (TopicPartition::new("a", partition), offset);
        let ends = [at(0, 100), at(1, 20)]
            .map(|(id, offset)| (id, crate::LogEnd { epoch: 0, offset }))
            .into();

        assert_eq!(lag(&[at(0, 10), at(1, 5)].into(), &ends), Some(105));
        assert_eq!(lag(&[at(1, 25)].into(), &ends), Some(0));
        assert_eq!(lag(&[at(0, 10), at(2, 1)].into(), &ends), None);
    }
}
