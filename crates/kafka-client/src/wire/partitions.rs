//! Reads all partitions from one broker. `Metadata` returns one consistent image. `DescribeTopicPartitions` (KIP-966)
//! also reports eligible leader replicas, but returns pages, all from the same broker.

use std::sync::Arc;

use kafka_protocol::messages::describe_topic_partitions_request::Cursor;
use kafka_protocol::messages::describe_topic_partitions_response::{
    Cursor as NextCursor, DescribeTopicPartitionsResponsePartition, DescribeTopicPartitionsResponseTopic,
};
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::metadata_response::{MetadataResponsePartition, MetadataResponseTopic};
use kafka_protocol::messages::{
    DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse, MetadataRequest, MetadataResponse,
};

use super::{ids, known, topic_name, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::connection::sizes::{EntryCount, check_names};
use crate::errors::ProtocolFault;
use crate::partition::TopicPartition;
use crate::topics::internal_topics::PROBE_TOPIC;
use crate::topics::topic_id::TopicId;
use crate::views::{PartitionState, PartitionsView};

/// Reads the partitions of these topics, or of all topics.
#[derive(Default)]
pub(crate) struct Partitions {
    pub of: Option<Vec<String>>,
}

/// Reads partitions in pages, in Kafka's order: by topic name and partition number.
#[derive(Default)]
pub(crate) struct PartitionPages {
    /// Where this page begins; `None` for the first page.
    pub from: Option<TopicPartition>,
    /// Counts the partitions of all pages.
    pub listed: Arc<EntryCount>,
}

/// The partitions that have been read, and where the next page begins.
pub(crate) struct PartitionPage {
    pub view: PartitionsView,
    next: Option<TopicPartition>,
}

impl Partitions {
    pub(super) fn hides(&self, topic: &str) -> bool {
        self.of.is_none() && topic == PROBE_TOPIC
    }
}

impl Api for Partitions {
    const NAME: &'static str = "Metadata";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 13;
    type Request = MetadataRequest;
    type Output = PartitionsView;

    fn request(&self, _version: i16) -> Result<MetadataRequest, ProtocolFault> {
        let topic = |name: &String| MetadataRequestTopic::default().with_name(Some(topic_name(name)));
        let topics = self.of.as_ref().map(|names| names.iter().map(topic).collect());
        Ok(MetadataRequest::default()
            .with_topics(topics)
            .with_allow_auto_topic_creation(false))
    }

    fn read(&self, response: MetadataResponse) -> Result<PartitionsView, Refusal> {
        verdict(response.error_code, None)?;

        let topics = response.topics.iter();
        let names = topics.filter_map(|topic| Some((&topic.name.as_ref()?.0, topic.partitions.len())));
        let mut view = PartitionsView::default();
        view.partitions.reserve_exact(check_names(names)?);

        for topic in &response.topics {
            let name = topic.name.as_ref().map_or_default(|name| name.to_string());
            if self.hides(&name) {
                continue;
            }
            if let Err(error) = verdict(topic.error_code, None) {
                view.errors.insert(name, error);
                continue;
            }
            let states = topic.partitions.iter().map(|entry| partition(&name, topic, entry));
            view.partitions.extend(states);
        }
        Ok(view)
    }
}

/// Ignores the partition's own error code. It only repeats that there is no leader (`LEADER_NOT_AVAILABLE`).
fn partition(name: &str, topic: &MetadataResponseTopic, partition: &MetadataResponsePartition) -> PartitionState {
    PartitionState {
        topic: name.to_owned(),
        topic_id: TopicId(topic.topic_id),
        partition: partition.partition_index,
        leader: known(partition.leader_id),
        replicas: ids(&partition.replica_nodes),
        isr: ids(&partition.isr_nodes),
        elr: None,
        last_leader: None,
        offline: ids(&partition.offline_replicas),
        internal: topic.is_internal,
    }
}

impl Api for PartitionPages {
    const NAME: &'static str = "DescribeTopicPartitions";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 0;
    type Request = DescribeTopicPartitionsRequest;
    type Output = PartitionPage;

    /// A request without topics means all topics. The broker limits the size of a page
    /// (`max.request.partition.size.limit`).
    fn request(&self, _version: i16) -> Result<DescribeTopicPartitionsRequest, ProtocolFault> {
        if self.from.is_none() {
            self.listed.clear();
        }

        let cursor = self.from.as_ref().map(|from| {
            Cursor::default()
                .with_topic_name(topic_name(&from.topic))
                .with_partition_index(from.partition)
        });
        Ok(DescribeTopicPartitionsRequest::default().with_cursor(cursor))
    }

    fn read(&self, response: DescribeTopicPartitionsResponse) -> Result<PartitionPage, Refusal> {
        let topics = response.topics.iter();
        let names = topics.filter_map(|topic| Some((&topic.name.as_ref()?.0, topic.partitions.len())));
        self.listed.add(check_names(names)?)?;

        let mut view = PartitionsView::default();
        for topic in &response.topics {
            let name = topic.name.as_ref().map_or_default(|name| name.to_string());
            if name == PROBE_TOPIC {
                continue;
            }
            if let Err(error) = verdict(topic.error_code, None) {
                view.errors.insert(name, error);
                continue;
            }
            let states = topic
                .partitions
                .iter()
                .map(|entry| partition_with_elr(&name, topic, entry));
            view.partitions.extend(states);
        }

        // A cursor that doesn't advance would make the client ask for pages until the deadline.
        let next = response.next_cursor.as_ref().map(cursor_partition);
        if let Some(next) = &next
            && let Some(from) = &self.from
            && next <= from
        {
            return Err(ProtocolFault::Page(next.to_string()).into());
        }
        Ok(PartitionPage { view, next })
    }

    fn following(&self, page: &PartitionPage) -> Option<Self> {
        page.next.clone().map(|from| Self {
            from: Some(from),
            listed: Arc::clone(&self.listed),
        })
    }

    fn append(pages: &mut PartitionPage, page: PartitionPage) {
        pages.view.partitions.extend(page.view.partitions);
        pages.view.errors.extend(page.view.errors);
        pages.next = page.next;
    }
}

fn cursor_partition(cursor: &NextCursor) -> TopicPartition {
    TopicPartition::new(cursor.topic_name.to_string(), cursor.partition_index)
}

fn partition_with_elr(
    name: &str,
    topic: &DescribeTopicPartitionsResponseTopic,
    partition: &DescribeTopicPartitionsResponsePartition,
) -> PartitionState {
    let elr = partition.eligible_leader_replicas.as_deref().map_or_default(ids);
    PartitionState {
        topic: name.to_owned(),
        topic_id: TopicId(topic.topic_id),
        partition: partition.partition_index,
        leader: known(partition.leader_id),
        replicas: ids(&partition.replica_nodes),
        isr: ids(&partition.isr_nodes),
        elr: Some(elr),
        last_leader: partition.last_known_elr.iter().flatten().find_map(|id| known(*id)),
        offline: ids(&partition.offline_replicas),
        internal: topic.is_internal,
    }
}
