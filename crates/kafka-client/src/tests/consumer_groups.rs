//! The lag of consumer groups: what it is for each kind of log, and which requests it costs.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use jiff::Timestamp;
use kafka_protocol::messages::describe_configs_response::{DescribeConfigsResourceResult, DescribeConfigsResult};
use kafka_protocol::messages::describe_groups_response::{DescribedGroup, DescribedGroupMember};
use kafka_protocol::messages::fetch_response::{AbortedTransaction, FetchableTopicResponse, PartitionData};
use kafka_protocol::messages::find_coordinator_response::Coordinator;
use kafka_protocol::messages::list_groups_response::ListedGroup;
use kafka_protocol::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use kafka_protocol::messages::metadata_response::{MetadataResponsePartition, MetadataResponseTopic};
use kafka_protocol::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};
use kafka_protocol::messages::{
    DescribeConfigsRequest, DescribeConfigsResponse, DescribeGroupsRequest, DescribeGroupsResponse,
    DescribeLogDirsRequest, DescribeLogDirsResponse, FetchRequest, FetchResponse, FindCoordinatorRequest,
    FindCoordinatorResponse, GroupId, ListGroupsRequest, ListGroupsResponse, ListOffsetsRequest, ListOffsetsResponse,
    MetadataRequest, MetadataResponse, OffsetFetchRequest, OffsetFetchResponse, ProducerId, TopicName,
};

use super::*;
use crate::groups::lag::{Gap, GroupLag, PartitionLag};
use crate::groups::lag_query::{LagQuery, LagReading};
use crate::groups::search::LagMemory;
use crate::log::Producer;
use crate::records::{Batch, Origin};

const TOPIC: &str = "payments";
const MINUTE_MS: i64 = 60_000;
const ABORTING_PRODUCER: i64 = 7;
const NO_COMMIT: i64 = -1;

/// One broker with one topic, whose retention is an hour. Partition 1 is assigned to each member, and is like partition 0.
#[derive(Default)]
struct Kafka {
    /// The offset in partition 0 of each group. Those whose name begins with `live` have a member.
    offsets: BTreeMap<String, i64>,
    /// Replaces them after one request.
    next_offsets: Option<BTreeMap<String, i64>>,
    /// The timestamp of each record by its offset. Compaction has removed the others.
    records: BTreeMap<i64, i64>,
    /// Those of `records` that are the markers of transactions.
    markers: Vec<i64>,
    /// Those of `records` that were aborted.
    aborted: Range<i64>,
    /// From this offset on, a record has 2,000 bytes.
    large_from: Option<i64>,
    retention_bytes: Option<i64>,
    /// Kafka gives none while the newest record isn't replicated.
    highest_time: Option<i64>,
    start: i64,
    local_start: i64,
    end: i64,
    /// The first offset of an open transaction.
    stable: Option<i64>,
    /// The next request for offsets finds that their coordinator has moved. Until then, `is_unlisted` hides all groups.
    moves_once: bool,
    is_unlisted: bool,
}

struct Fixture {
    kafka: Arc<Mutex<Kafka>>,
    broker: ScriptedBroker,
    memory: Arc<LagMemory>,
}

fn text(value: &str) -> StrBytes {
    StrBytes::from_string(value.to_owned())
}

fn minutes_ago(minutes: i64) -> i64 {
    Timestamp::now().as_millisecond() - minutes * MINUTE_MS
}

fn age_minutes(lag: &GroupLag) -> Option<i64> {
    lag.age_seconds(Timestamp::now()).map(|seconds| seconds / 60)
}

impl Kafka {
    fn with_group(offset: i64, records: &[(i64, i64)]) -> Self {
        Self {
            offsets: [("app".to_owned(), offset)].into(),
            records: records.iter().copied().collect(),
            end: 500,
            ..Self::default()
        }
    }

    /// `log`: a letter for each offset from 0 on, all 55 minutes old: `r` a record, `m` a marker, `a` an aborted record,
    /// and `-` one that compaction has removed.
    fn with_log(group: &str, offset: i64, log: &str) -> Self {
        let offsets_of = |letters: &'static str| {
            let chosen = (0_i64..)
                .zip(log.chars())
                .filter(move |(_, letter)| letters.contains(*letter));
            chosen.map(|(offset, _)| offset).collect::<Vec<_>>()
        };
        let aborted = offsets_of("a");

        Self {
            offsets: [(group.to_owned(), offset)].into(),
            records: offsets_of("rma")
                .into_iter()
                .map(|offset| (offset, minutes_ago(55)))
                .collect(),
            markers: offsets_of("m"),
            aborted: aborted
                .first()
                .map_or(0..0, |first| *first..aborted[aborted.len() - 1] + 1),
            end: i64::try_from(log.len()).unwrap(),
            ..Self::default()
        }
    }

    fn groups(&self) -> ListGroupsResponse {
        if self.is_unlisted && self.moves_once {
            return ListGroupsResponse::default();
        }

        let groups = self.offsets.keys().map(|name| {
            let state = if name.starts_with("live") { "Stable" } else { "Empty" };
            ListedGroup::default()
                .with_group_id(GroupId(text(name)))
                .with_group_state(text(state))
        });
        ListGroupsResponse::default().with_groups(groups.collect())
    }

    fn committed(&mut self, request: &OffsetFetchRequest) -> OffsetFetchResponse {
        let is_moving = std::mem::take(&mut self.moves_once);
        let groups = request.groups.iter().map(|group| {
            let offset = self.offsets.get(group.group_id.as_str()).copied().unwrap_or(-1);
            let topic = OffsetFetchResponseTopics::default()
                .with_name(TopicName(text(TOPIC)))
                .with_partitions(vec![
                    OffsetFetchResponsePartitions::default().with_committed_offset(offset),
                ]);
            let has_moved = is_moving || group.group_id.as_str() == "moved";

            OffsetFetchResponseGroup::default()
                .with_group_id(group.group_id.clone())
                .with_error_code(if has_moved { ErrorCode::NOT_COORDINATOR.0 } else { 0 })
                .with_topics(vec![topic])
        });
        let response = OffsetFetchResponse::default().with_groups(groups.collect());

        if let Some(next) = self.next_offsets.take() {
            self.offsets = next;
        }
        response
    }

    fn edges(&self, request: &ListOffsetsRequest) -> ListOffsetsResponse {
        let partitions = request.topics[0].partitions.iter().map(|asked| {
            let offset = match asked.timestamp {
                -2 => self.start,
                -4 => self.local_start.max(self.start),
                _ => self.end,
            };
            ListOffsetsPartitionResponse::default()
                .with_partition_index(asked.partition_index)
                .with_offset(offset)
                .with_timestamp(self.highest_time.unwrap_or(-1))
        });
        let topic = ListOffsetsTopicResponse::default()
            .with_name(TopicName(text(TOPIC)))
            .with_partitions(partitions.collect());
        ListOffsetsResponse::default().with_topics(vec![topic])
    }

    fn batch(&self, offset: i64, time: i64) -> Vec<u8> {
        let origin = self.aborted.contains(&offset).then_some(Origin {
            producer: Producer {
                id: ABORTING_PRODUCER,
                epoch: 0,
            },
            sequence: 0,
            is_transactional: true,
        });
        let is_large = self.large_from.is_some_and(|first| offset >= first);
        let value = vec![0; if is_large { 2000 } else { 5 }];
        let mut batch = Batch::of_value(&value, time).encode(origin).to_vec();

        // The attributes follow the checksum, which covers the rest.
        if self.markers.contains(&offset) {
            batch[22] |= 1 << 5;
            let checksum = crc32c::crc32c(&batch[21..]);
            batch[17..21].copy_from_slice(&checksum.to_be_bytes());
        }
        batch
    }

    fn fetch(&self, request: &FetchRequest) -> FetchResponse {
        let stable = self.stable.unwrap_or(self.end);
        let limit = if request.isolation_level == 0 { self.end } else { stable };

        let from = request.topics[0].partitions[0].fetch_offset;
        let mut records = Vec::new();
        for (offset, time) in self
            .records
            .range(from..)
            .take(3)
            .filter(|(offset, _)| **offset < limit)
        {
            let batch = self.batch(*offset, *time);
            records.extend_from_slice(&offset.to_be_bytes());
            records.extend_from_slice(&batch[size_of::<i64>()..]);
        }

        let aborted = AbortedTransaction::default()
            .with_producer_id(ProducerId(ABORTING_PRODUCER))
            .with_first_offset(self.aborted.start);
        let partition = PartitionData::default()
            .with_partition_index(request.topics[0].partitions[0].partition)
            .with_aborted_transactions(Some(vec![aborted]))
            .with_high_watermark(self.end)
            .with_last_stable_offset(stable)
            .with_records(Some(Bytes::from(records)));
        FetchResponse::default()
            .with_responses(vec![FetchableTopicResponse::default().with_partitions(vec![partition])])
    }
}

fn metadata() -> MetadataResponse {
    let partition = |index| {
        MetadataResponsePartition::default()
            .with_partition_index(index)
            .with_leader_id(BrokerId(100))
    };
    let topic = MetadataResponseTopic::default()
        .with_name(Some(TopicName(text(TOPIC))))
        .with_partitions(vec![partition(0), partition(1)]);
    MetadataResponse::default().with_topics(vec![topic])
}

fn settings(kafka: &Kafka) -> DescribeConfigsResponse {
    let bytes = kafka.retention_bytes.unwrap_or(-1).to_string();
    let settings = [
        ("cleanup.policy", "delete"),
        ("retention.ms", "3600000"),
        ("retention.bytes", bytes.as_str()),
    ];
    let entries = settings.map(|(name, value)| {
        DescribeConfigsResourceResult::default()
            .with_name(text(name))
            .with_value(Some(text(value)))
    });
    let topic = DescribeConfigsResult::default()
        .with_resource_type(2)
        .with_resource_name(text(TOPIC))
        .with_configs(entries.into());
    DescribeConfigsResponse::default().with_results(vec![topic])
}

fn members(request: &DescribeGroupsRequest) -> DescribeGroupsResponse {
    let assignment = Bytes::from_static(b"\0\0\0\0\0\x01\0\x08payments\0\0\0\x01\0\0\0\x01");
    let groups = request.groups.iter().map(|name| {
        DescribedGroup::default()
            .with_group_id(name.clone())
            .with_protocol_type(text("consumer"))
            .with_members(vec![
                DescribedGroupMember::default().with_member_assignment(assignment.clone()),
            ])
    });
    DescribeGroupsResponse::default().with_groups(groups.collect())
}

fn coordinators(request: FindCoordinatorRequest) -> FindCoordinatorResponse {
    let keys = request.coordinator_keys.into_iter();
    let found = keys.map(|key| Coordinator::default().with_key(key).with_node_id(BrokerId(100)));
    FindCoordinatorResponse::default().with_coordinators(found.collect())
}

impl Fixture {
    async fn start(kafka: Kafka) -> Self {
        let kafka = Arc::new(Mutex::new(kafka));
        let [for_groups, for_offsets, for_edges, for_records, for_settings] = [(); 5].map(|()| Arc::clone(&kafka));

        let script = Script::new()
            .on::<ListGroupsRequest>(move |_, _| Step::Reply(for_groups.lock().unwrap().groups()))
            .on::<OffsetFetchRequest>(move |request, _| Step::Reply(for_offsets.lock().unwrap().committed(&request)))
            .on::<ListOffsetsRequest>(move |request, _| Step::Reply(for_edges.lock().unwrap().edges(&request)))
            .on::<FetchRequest>(move |request, _| Step::Reply(for_records.lock().unwrap().fetch(&request)))
            .on::<DescribeGroupsRequest>(|request, _| Step::Reply(members(&request)))
            .on::<FindCoordinatorRequest>(|request, _| Step::Reply(coordinators(request)))
            .on::<MetadataRequest>(|_, _| Step::Reply(metadata()))
            .on::<DescribeLogDirsRequest>(|_, _| Step::Reply(DescribeLogDirsResponse::default()))
            .on::<DescribeConfigsRequest>(move |_, _| Step::Reply(settings(&for_settings.lock().unwrap())));

        Self {
            kafka,
            broker: ScriptedBroker::plain(script).await,
            memory: Arc::default(),
        }
    }

    /// Broker 101 can't be reached.
    async fn read(&mut self) -> LagReading {
        let offset = self.kafka.lock().unwrap().end;
        let ends = [0, 1].map(|number| (TopicPartition::new(TOPIC, number), LogEnd { epoch: 0, offset }));
        let query = LagQuery {
            coordinators: vec![100, 101],
            ends: Arc::new(ends.into()),
            memory: Arc::clone(&self.memory),
        };

        let reading = client_of(&self.broker).group_lags(query).await.unwrap();
        self.memory = Arc::new(reading.memory.clone());
        reading
    }

    async fn lag(&mut self) -> GroupLag {
        self.read().await.groups["app"]
    }

    /// As the command line measures it: without a memory.
    async fn partitions_of(&self, name: &str) -> Vec<PartitionLag> {
        let client = client_of(&self.broker);
        let group = client.describe_group(name).await.unwrap().unwrap();
        let mut groups = [(name.to_owned(), group.partitions())].into();
        client.measure_lags(&mut groups, &LagMemory::default()).await.unwrap();
        groups.remove(name).unwrap()
    }

    fn fetches(&self) -> usize {
        self.broker.asked::<FetchRequest>().len()
    }
}

#[tokio::test]
async fn a_lag_is_unknown_if_its_group_has_moved_or_its_coordinator_fails() {
    let mut kafka = Kafka::with_group(497, &[]);
    kafka.offsets.insert("moved".into(), 0);
    kafka.offsets.insert("__productionkafka-mirror-orders".into(), 0);

    let reading = Fixture::start(kafka).await.read().await;

    let totals: Vec<_> = reading
        .groups
        .iter()
        .map(|(name, lag)| (name.as_str(), lag.total()))
        .collect();
    assert_eq!(totals, [("app", Some(3)), ("moved", None)]);
    assert_eq!(reading.failures.into_keys().collect::<Vec<_>>(), [101]);
}

#[tokio::test]
async fn a_description_follows_a_coordinator_that_moves() {
    for is_unlisted in [false, true] {
        let mut kafka = Kafka::with_group(497, &[]);
        kafka.moves_once = true;
        kafka.is_unlisted = is_unlisted;
        let fixture = Fixture::start(kafka).await;
        let client = client_of(&fixture.broker);

        let group = client.describe_group("app").await.unwrap();

        assert_eq!(group.unwrap().offsets, [(TopicPartition::new(TOPIC, 0), 497)].into());
        assert!(client.describe_group("other").await.unwrap().is_none());
    }
}

#[tokio::test]
async fn the_age_is_that_of_the_first_unread_record_with_a_credible_timestamp() {
    let year_2100 = 4_102_444_800_000;

    for (records, age, is_expiring) in [
        (
            vec![(19, minutes_ago(59)), (20, minutes_ago(55)), (21, minutes_ago(1))],
            Some(55),
            true,
        ),
        (vec![(19, minutes_ago(59)), (300, minutes_ago(5))], Some(5), false),
        (vec![(20, 0), (21, minutes_ago(5))], Some(5), false),
        (vec![(20, 1_700_000_000)], None, false),
        (vec![(20, year_2100)], None, false),
    ] {
        let lag = Fixture::start(Kafka::with_group(20, &records)).await.lag().await;

        let first = records.iter().find(|(offset, _)| *offset >= 20).unwrap().0;
        assert_eq!(
            (lag.total(), age_minutes(&lag)),
            (Some(500 - first), age),
            "{records:?}"
        );
        assert_eq!(
            lag.expiry.is_some_and(|expiry| expiry.used_percent > 90),
            is_expiring,
            "{records:?}"
        );
    }
}

#[tokio::test]
async fn a_group_that_is_caught_up_costs_no_request_and_one_that_stands_still_one_fetch() {
    let records = [(20, minutes_ago(55)), (21, minutes_ago(55))];
    let mut fixture = Fixture::start(Kafka::with_group(500, &records)).await;
    assert_eq!(fixture.lag().await, GroupLag::default());
    assert_eq!(fixture.broker.asked::<MetadataRequest>(), [] as [i16; 0]);
    assert_eq!(fixture.broker.asked::<ListOffsetsRequest>(), [] as [i16; 0]);

    fixture.kafka.lock().unwrap().offsets = [("app".into(), 20), ("twin".into(), 20)].into();
    fixture.read().await;
    for _ in 0..3 {
        assert_eq!(age_minutes(&fixture.lag().await), Some(55));
    }
    assert_eq!(fixture.fetches(), 1);
}

#[tokio::test]
async fn a_group_that_keeps_up_with_old_timestamps_is_not_behind() {
    let records = [498, 499, 598, 599].map(|offset| (offset, minutes_ago(600)));

    for first_offset in [498, 500] {
        let mut fixture = Fixture::start(Kafka::with_group(first_offset, &records)).await;
        fixture.read().await;

        fixture.kafka.lock().unwrap().end = 600;
        fixture.kafka.lock().unwrap().offsets.insert("app".into(), 598);

        assert_eq!(age_minutes(&fixture.lag().await), Some(0));
        assert_eq!(age_minutes(&fixture.lag().await), Some(600));
    }
}

#[tokio::test]
async fn a_reading_takes_few_records_from_a_bucket_and_the_next_ones_continue() {
    let records: Vec<(i64, i64)> = (0..5).map(|offset| (offset, minutes_ago(30))).collect();
    let kafka = Kafka {
        offsets: (0..5).map(|offset| (format!("g{offset}"), offset)).collect(),
        local_start: 400,
        ..Kafka::with_group(0, &records)
    };
    let mut fixture = Fixture::start(kafka).await;

    for expected in [2, 4, 5, 5] {
        let groups = fixture.read().await.groups;
        let dated = groups.values().filter(|lag| lag.oldest.is_some()).count();
        assert_eq!((dated, fixture.fetches()), (expected, expected));
    }
}

#[tokio::test]
async fn deleted_records_are_no_lag_and_count_only_if_the_group_has_not_read_them_meanwhile() {
    for (offset_after_the_deletion, deleted) in [(20, 380), (400, 0)] {
        let kafka = Kafka {
            start: 400,
            next_offsets: Some([("app".into(), offset_after_the_deletion)].into()),
            ..Kafka::with_group(20, &[(400, minutes_ago(7))])
        };

        let lag = Fixture::start(kafka).await.lag().await;

        assert_eq!((lag.records, lag.deleted, age_minutes(&lag)), (100, deleted, Some(7)));
    }
}

#[tokio::test]
async fn a_group_that_has_handled_everything_is_not_behind_for_the_operator_or_a_command() {
    for (log, offset, records) in [
        ("rrm", 2, 0),
        ("rrmaaaaaaaamm", 2, 0),
        ("rr----m", 2, 0),
        ("rrr", 2, 0),
        ("rrrm", 2, 0),
        ("rrrmaaaaaaaam", 2, 0),
        // Records that nobody has handled.
        ("rrrr", 2, 2),
        ("rrmr", 2, 1),
        ("rrmaaaaaaaamr", 2, 1),
        ("rrrmaaaaaaaamr", 2, 12),
    ] {
        let mut fixture = Fixture::start(Kafka::with_log("app", offset, log)).await;

        let of_operator = fixture.lag().await;
        let of_command = GroupLag::default().with(&fixture.partitions_of("app").await, Timestamp::now());

        for lag in [of_operator, of_command] {
            let age = if records == 0 { 0 } else { 55 };
            assert_eq!((lag.total(), age_minutes(&lag)), (Some(records), Some(age)), "{log}");
            assert_eq!(lag.expiry.is_some(), records > 0, "{log}");
        }
    }
}

#[tokio::test]
async fn a_group_at_the_last_record_costs_one_search_and_is_behind_once_another_follows() {
    let mut fixture = Fixture::start(Kafka::with_log("app", 2, "rrr")).await;
    for _ in 0..3 {
        assert_eq!(fixture.lag().await, GroupLag::default());
    }
    assert_eq!(fixture.fetches(), 1);

    *fixture.kafka.lock().unwrap() = Kafka::with_log("app", 2, "rrrr");
    for age in [0, 55] {
        let lag = fixture.lag().await;
        assert_eq!((lag.records, age_minutes(&lag)), (2, Some(age)));
    }
}

#[tokio::test]
async fn a_lag_is_unknown_until_the_end_of_a_long_aborted_transaction_is_reached() {
    let log = format!("rm{}m", "a".repeat(100));
    let mut fixture = Fixture::start(Kafka::with_log("app", 1, &log)).await;

    assert_eq!(fixture.lag().await.total(), None);
    assert_eq!(fixture.lag().await.total(), Some(0));
}

#[tokio::test]
async fn a_partition_with_only_markers_and_aborted_records_needs_no_commit() {
    for (log, gap) in [("aaam", None), ("m", None), ("aamr", Some(Gap::NoCommit))] {
        let reading = Fixture::start(Kafka::with_log("live", NO_COMMIT, log))
            .await
            .read()
            .await;
        assert_eq!(reading.groups["live"].gap, gap, "{log}");
    }
}

#[tokio::test]
async fn deleted_offsets_are_no_loss_if_the_group_may_have_handled_them() {
    // The operator has read the log before it was emptied. A command hasn't, and so may not know.
    for (log, of_operator, of_command) in [
        ("rrm", 0, None),
        ("rrr", 0, None),
        ("rrrm", 0, None),
        ("rrrr", 2, None),
        ("rrrrrrr", 5, Some(5)),
    ] {
        let mut fixture = Fixture::start(Kafka::with_log("app", 2, log)).await;
        fixture.read().await;
        fixture.kafka.lock().unwrap().start = i64::try_from(log.len()).unwrap();

        let lag = fixture.lag().await;
        assert_eq!((lag.total(), lag.deleted), (Some(0), of_operator), "{log}");
        assert_eq!(fixture.partitions_of("app").await[0].deleted, of_command, "{log}");
    }
}

#[tokio::test]
async fn the_time_left_by_size_needs_no_size_of_the_log_and_each_sample_is_read_once() {
    let kafka = Kafka {
        records: (0..1000).map(|offset| (offset, minutes_ago(1))).collect(),
        end: 1000,
        large_from: Some(800),
        retention_bytes: Some(1_000_000),
        ..Kafka::with_group(500, &[])
    };
    let mut fixture = Fixture::start(kafka).await;

    // 300 batches of 73 bytes, and 200 of 2,070.
    let expiry = fixture.lag().await.expiry.unwrap();
    assert!(
        expiry.is_by_size && (41..=45).contains(&expiry.used_percent),
        "{expiry:?}"
    );

    let fetches = fixture.fetches();
    assert_eq!(fixture.lag().await.expiry.unwrap().used_percent, expiry.used_percent);
    assert_eq!(fixture.fetches(), fetches);
}

#[tokio::test]
async fn a_group_waits_for_a_transaction_only_at_its_first_record() {
    let records = [(10, minutes_ago(9)), (20, minutes_ago(8)), (30, minutes_ago(7))];

    for (offset, age, waits) in [(10, 9, false), (20, 8, true), (30, 7, false)] {
        let kafka = Kafka {
            stable: Some(20),
            ..Kafka::with_group(offset, &records)
        };
        let mut fixture = Fixture::start(kafka).await;

        let lag = fixture.lag().await;
        assert_eq!((age_minutes(&lag), lag.waits_since.is_some()), (Some(age), waits));

        fixture.kafka.lock().unwrap().stable = None;
        assert_eq!(fixture.lag().await.waits_since, None);
    }
}

#[tokio::test]
async fn an_assigned_partition_without_a_commit_is_unknown_only_if_it_has_records() {
    for (offset, start, end, gap) in [
        (NO_COMMIT, 0, 0, None),
        (NO_COMMIT, 500, 500, None),
        (NO_COMMIT, 0, 500, Some(Gap::NoCommit)),
        (500, 0, 500, Some(Gap::NoCommit)),
    ] {
        let kafka = Kafka {
            offsets: [("live".into(), offset)].into(),
            start,
            end,
            ..Kafka::default()
        };

        let reading = Fixture::start(kafka).await.read().await;

        assert_eq!(reading.groups["live"].gap, gap, "{offset} in {start}..{end}");
    }
}

#[tokio::test]
async fn only_the_offsets_tell_that_a_topic_has_no_last_write() {
    for (start, highest_time, last_record, expected) in [
        (0, Some(9000), Some(7000), Some(Some(9000))),
        (0, None, Some(7000), Some(Some(7000))),
        (500, Some(9000), None, Some(None)),
        (0, None, Some(-1), None),
        (0, None, None, None),
    ] {
        let kafka = Kafka {
            highest_time,
            start,
            ..Kafka::with_group(0, last_record.map(|time| (499, time)).as_slice())
        };
        let fixture = Fixture::start(kafka).await;
        let client = client_of(&fixture.broker);
        let log = client.first_log(TOPIC).await.unwrap().unwrap();

        let found = client.last_write(&[log]).await.ok();

        let millis = found.map(|time| time.map(Timestamp::as_millisecond));
        assert_eq!(millis, expected, "{start} {highest_time:?} {last_record:?}");
    }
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
            .with_name(TopicName(text(TOPIC)))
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
