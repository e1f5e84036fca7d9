//! Consumer groups: each broker reports the groups that it coordinates. If a broker fails, the results of the others
//! are kept.

use std::collections::BTreeMap;

use kafka_protocol::messages::list_groups_response::ListedGroup;
use kafka_protocol::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use kafka_protocol::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};
use kafka_protocol::messages::{
    GroupId, ListGroupsRequest, ListGroupsResponse, ListOffsetsRequest, ListOffsetsResponse, OffsetFetchRequest,
    OffsetFetchResponse, TopicName,
};

use super::super::test_support::scripted::{Script, ScriptedBroker, Step};
use super::*;

fn listed(name: &'static str, kind: &'static str) -> ListedGroup {
    ListedGroup::default()
        .with_group_id(GroupId(StrBytes::from_static_str(name)))
        .with_group_type(StrBytes::from_static_str(kind))
}

fn offset(partition: i32, offset: i64) -> OffsetFetchResponsePartitions {
    OffsetFetchResponsePartitions::default()
        .with_partition_index(partition)
        .with_committed_offset(offset)
}

fn topic() -> TopicName {
    TopicName(StrBytes::from_static_str("payments"))
}

#[tokio::test]
async fn a_lag_is_unknown_if_its_group_has_moved_or_its_coordinator_fails() {
    let coordinator = Script::new()
        .on::<ListGroupsRequest>(|_, _| {
            let groups = vec![listed("app", "classic"), listed("new", "consumer")];
            Step::Reply(ListGroupsResponse::default().with_groups(groups))
        })
        .on::<OffsetFetchRequest>(|request, _| {
            let asked: Vec<&str> = request.groups.iter().map(|group| group.group_id.as_str()).collect();
            assert_eq!(asked, ["app", "new"]);
            assert!(request.groups.iter().all(|group| group.topics.is_none()));

            let partitions = vec![offset(0, 7), offset(1, -1)];
            let topics = OffsetFetchResponseTopics::default()
                .with_name(topic())
                .with_partitions(partitions);
            let app = OffsetFetchResponseGroup::default()
                .with_group_id(GroupId(StrBytes::from_static_str("app")))
                .with_topics(vec![topics]);
            let moved = OffsetFetchResponseGroup::default()
                .with_group_id(GroupId(StrBytes::from_static_str("new")))
                .with_error_code(ErrorCode::NOT_COORDINATOR.0);
            Step::Reply(OffsetFetchResponse::default().with_groups(vec![app, moved]))
        });
    let refusing = Script::new().on::<ListGroupsRequest>(|_, _| {
        Step::Reply(ListGroupsResponse::default().with_error_code(ErrorCode::CLUSTER_AUTHORIZATION_FAILED.0))
    });
    let coordinator = ScriptedBroker::plain(coordinator).await;
    let refusing = ScriptedBroker::plain(refusing).await;
    let client = plain(brokers(vec![
        coordinator.endpoint(Some(100), HOST),
        refusing.endpoint(Some(101), HOST),
    ]));

    let ends = LogEnds::from([(TopicPartition::new("payments", 0), LogEnd { epoch: 0, offset: 10 })]);

    let lags = client.group_lags(100, &ends).await.unwrap();

    assert_eq!(lags, BTreeMap::from([("app".into(), Some(3)), ("new".into(), None)]));
    assert!(client.group_lags(101, &ends).await.is_err());
}

#[tokio::test]
async fn end_offsets_are_read_from_the_leaders_and_fail_for_moved_partitions() {
    let leader = Script::new().on::<ListOffsetsRequest>(|request, _| {
        let asked = &request.topics[0].partitions;
        assert!(asked.iter().all(|partition| partition.timestamp == -1));

        let end_offset = |index: i32, code: i16, end: i64| {
            ListOffsetsPartitionResponse::default()
                .with_partition_index(index)
                .with_error_code(code)
                .with_offset(end)
        };
        let partitions = vec![
            end_offset(0, 0, 12),
            end_offset(1, ErrorCode::NOT_LEADER_OR_FOLLOWER.0, -1),
        ];
        let topics = ListOffsetsTopicResponse::default()
            .with_name(topic())
            .with_partitions(partitions);
        Step::Reply(ListOffsetsResponse::default().with_topics(vec![topics]))
    });
    let leader = ScriptedBroker::plain(leader).await;
    let client = plain(brokers(vec![leader.endpoint(Some(100), HOST)]));
    let both = vec![TopicPartition::new("payments", 0), TopicPartition::new("payments", 1)];
    let elsewhere = vec![TopicPartition::new("other", 0)];

    let leaders = [(100, both), (7, elsewhere)].into();

    let offsets = client.log_offsets(wire::groups::Edge::End, &leaders).await;

    let ends: Vec<Option<i64>> = offsets.into_values().map(Result::ok).collect();
    assert_eq!(ends, [None, Some(12), None]);
}
