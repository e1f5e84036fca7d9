//! Configuration of brokers and topics during a rebalance: throttles, and cordons of brokers that are being
//! decommissioned. Turns the planner's changes into requests, in the same order.

use super::{ThrottleChange, ThrottleTarget};
use productionkafka_kafka_client::configs::{ConfigChange, ConfigOp, ConfigResource};
use productionkafka_kafka_client::topics::topic_config;
use std::collections::BTreeSet;

/// Log directories of a broker that get no new replicas (KIP-1066); `*` means all.
pub const CORDONED: &str = "cordoned.log.dirs";
/// The first `metadata.version` whose controllers support cordons, 4.3-IV0.
pub const CORDON_SINCE: i16 = 30;
/// The keys that are read from brokers and topics.
pub const KEYS: [&str; 6] = [
    CORDONED,
    "follower.replication.throttled.rate",
    "follower.replication.throttled.replicas",
    "leader.replication.throttled.rate",
    "leader.replication.throttled.replicas",
    "replica.alter.log.dirs.io.max.bytes.per.second",
];

/// Requests that make `changes` one after the other. The changes in one request have no order, so each request
/// contains only consecutive changes of one kind.
pub fn requests(changes: &[ThrottleChange]) -> Vec<Vec<ConfigChange>> {
    let is_rate = |change: &ThrottleChange| matches!(change.target, ThrottleTarget::Broker(_));
    let is_same_kind = |previous: &ThrottleChange, next: &ThrottleChange| {
        is_rate(previous) == is_rate(next) && previous.value.is_some() == next.value.is_some()
    };
    changes.chunk_by(is_same_kind).map(request).collect()
}

fn request(changes: &[ThrottleChange]) -> Vec<ConfigChange> {
    let mut by_resource: Vec<ConfigChange> = Vec::new();
    for change in changes {
        let resource = match &change.target {
            ThrottleTarget::Broker(id) => ConfigResource::Broker(*id),
            ThrottleTarget::Topic(topic) => ConfigResource::Topic(topic.clone()),
        };
        let op = op(change.key, change.value.as_deref());

        match by_resource.iter_mut().find(|known| known.resource == resource) {
            Some(known) => known.ops.push(op),
            None => by_resource.push(ConfigChange {
                resource,
                ops: vec![op],
            }),
        }
    }
    by_resource
}

fn op(name: &str, value: Option<&str>) -> ConfigOp {
    topic_config::change(name.to_owned(), value.map(str::to_owned))
}

/// Cordons the brokers in `leaving` that are `up`. Uncordons those in `left` whose decommissioning was cancelled.
/// Cordons that a user has set are kept.
pub fn cordons(
    cordoned: &BTreeSet<i32>,
    leaving: &BTreeSet<i32>,
    left: &BTreeSet<i32>,
    up: &BTreeSet<i32>,
) -> Vec<ConfigChange> {
    let change = |id: &i32, value: Option<&str>| ConfigChange {
        resource: ConfigResource::Broker(*id),
        ops: vec![op(CORDONED, value)],
    };

    let to_cordon = leaving.difference(cordoned).filter(|id| up.contains(id));
    let to_uncordon = left.difference(leaving).filter(|id| cordoned.contains(id));
    to_cordon
        .map(|id| change(id, Some("*")))
        .chain(to_uncordon.map(|id| change(id, None)))
        .collect()
}

/// Deletes a broker's throttle rates and its cordon. Below `CORDON_SINCE`, no cordon exists, and controllers reject a
/// change that names its key.
pub fn forgotten(id: i32, metadata_version: Option<i16>) -> ConfigChange {
    let has_cordons = metadata_version.is_some_and(|level| level >= CORDON_SINCE);
    let of_broker = |key: &&&str| !key.ends_with(".replicas") && (has_cordons || **key != CORDONED);
    let rates = KEYS.iter().filter(of_broker);
    ConfigChange {
        resource: ConfigResource::Broker(id),
        ops: rates.map(|key| op(key, None)).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(target: ThrottleTarget, key: &'static str, value: Option<&str>) -> ThrottleChange {
        ThrottleChange {
            target,
            key,
            value: value.map(str::to_owned),
        }
    }

    #[test]
    fn changes_that_depend_on_their_order_are_in_separate_requests() {
        let leader = KEYS[3];
        let follower = KEYS[1];
        let list = KEYS[2];
        let topic = |name: &str| ThrottleTarget::Topic(name.to_owned());
        let changes = [
            change(ThrottleTarget::Broker(1), leader, Some("5")),
            change(ThrottleTarget::Broker(1), follower, Some("5")),
            change(ThrottleTarget::Broker(2), leader, Some("5")),
            change(topic("t"), list, Some("0:1")),
            change(topic("u"), list, None),
            change(ThrottleTarget::Broker(3), leader, None),
        ];

        let requests = requests(&changes);
        let resources: Vec<Vec<&ConfigResource>> = requests
            .iter()
            .map(|request| request.iter().map(|change| &change.resource).collect())
            .collect();
        let expected = [
            vec![ConfigResource::Broker(1), ConfigResource::Broker(2)],
            vec![ConfigResource::Topic("t".into())],
            vec![ConfigResource::Topic("u".into())],
            vec![ConfigResource::Broker(3)],
        ];
        assert_eq!(
            resources,
            expected.iter().map(|all| all.iter().collect()).collect::<Vec<Vec<_>>>()
        );
        assert_eq!(requests[0][0].ops.len(), 2);
    }

    #[test]
    fn only_cordons_that_the_operator_has_set_are_removed() {
        let set = |ids: &[i32]| ids.iter().copied().collect::<BTreeSet<i32>>();
        let changes = cordons(&set(&[1, 2, 9]), &set(&[2, 3, 4]), &set(&[1, 2]), &set(&[1, 2, 3, 9]));

        let expected = [
            ConfigChange {
                resource: ConfigResource::Broker(3),
                ops: vec![op(CORDONED, Some("*"))],
            },
            ConfigChange {
                resource: ConfigResource::Broker(1),
                ops: vec![op(CORDONED, None)],
            },
        ];
        assert_eq!(changes, expected);
    }

    #[test]
    fn a_cordon_is_deleted_only_if_controllers_support_it() {
        let keys = |level: Option<i16>| -> Vec<ConfigOp> { forgotten(7, level).ops };
        assert_eq!(keys(Some(30)).len(), 4);
        for level in [None, Some(29)] {
            assert_eq!(keys(level), [op(KEYS[1], None), op(KEYS[3], None), op(KEYS[5], None)]);
        }
    }
}
