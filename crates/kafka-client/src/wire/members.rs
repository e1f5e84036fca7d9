//! `DescribeGroups`, `ConsumerGroupDescribe` and `ShareGroupDescribe`: the members of groups, with their partitions. The
//! broker must be the coordinator of the groups.

use std::collections::BTreeMap;

use bytes::Buf as _;
use kafka_protocol::messages::{
    ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse, DescribeGroupsRequest, DescribeGroupsResponse,
    GroupId, ShareGroupDescribeRequest, ShareGroupDescribeResponse,
};

use super::{text, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::errors::{BrokerError, ProtocolFault};
use crate::partition::TopicPartition;

/// Kafka's limit.
const MAX_TOPIC_NAME_BYTES: usize = 249;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub id: String,
    pub client_id: String,
    pub host: String,
    pub partitions: Vec<TopicPartition>,
    /// The topics that it subscribes to by name, also those of which it has no partition.
    pub topics: Vec<String>,
}

pub(crate) type MembersByGroup = BTreeMap<String, Result<Vec<Member>, BrokerError>>;

pub(crate) struct DescribeClassicGroups(pub Vec<String>);
pub(crate) struct DescribeConsumerGroups(pub Vec<String>);
pub(crate) struct DescribeShareGroups(pub Vec<String>);

pub(super) fn ids(names: &[String]) -> Vec<GroupId> {
    names.iter().map(|name| GroupId(text(name))).collect()
}

/// Kafka writes an address as Java prints it, after a slash.
pub(super) fn host(text: &str) -> String {
    text.trim_start_matches('/').to_owned()
}

/// The two responses have different types with the same fields.
macro_rules! assigned_by_broker {
    ($response:expr) => {{
        let mut all = MembersByGroup::new();
        for group in $response.groups {
            let mut members = Vec::new();
            for member in &group.members {
                let mut partitions = Vec::new();
                for topic in &member.assignment.topic_partitions {
                    let numbers = topic.partitions.iter();
                    partitions.extend(numbers.map(|number| TopicPartition::new(topic.topic_name.as_str(), *number)));
                }

                members.push(Member {
                    id: member.member_id.to_string(),
                    client_id: member.client_id.to_string(),
                    host: host(&member.client_host),
                    partitions,
                    topics: member
                        .subscribed_topic_names
                        .iter()
                        .map(|name| name.as_str().to_owned())
                        .collect(),
                });
            }

            let outcome = verdict(group.error_code, group.error_message.as_ref());
            all.insert(group.group_id.to_string(), outcome.map(|()| members));
        }
        all
    }};
}

impl Api for DescribeConsumerGroups {
    const NAME: &'static str = "ConsumerGroupDescribe";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 1;
    type Request = ConsumerGroupDescribeRequest;
    type Output = MembersByGroup;

    fn request(&self, _version: i16) -> Result<ConsumerGroupDescribeRequest, ProtocolFault> {
        Ok(ConsumerGroupDescribeRequest::default().with_group_ids(ids(&self.0)))
    }

    fn read(&self, response: ConsumerGroupDescribeResponse) -> Result<MembersByGroup, Refusal> {
        Ok(assigned_by_broker!(response))
    }
}

impl Api for DescribeShareGroups {
    const NAME: &'static str = "ShareGroupDescribe";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 1;
    type Request = ShareGroupDescribeRequest;
    type Output = MembersByGroup;

    fn request(&self, _version: i16) -> Result<ShareGroupDescribeRequest, ProtocolFault> {
        Ok(ShareGroupDescribeRequest::default().with_group_ids(ids(&self.0)))
    }

    fn read(&self, response: ShareGroupDescribeResponse) -> Result<MembersByGroup, Refusal> {
        Ok(assigned_by_broker!(response))
    }
}

impl Api for DescribeClassicGroups {
    const NAME: &'static str = "DescribeGroups";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 6;
    type Request = DescribeGroupsRequest;
    type Output = MembersByGroup;

    fn request(&self, _version: i16) -> Result<DescribeGroupsRequest, ProtocolFault> {
        Ok(DescribeGroupsRequest::default().with_groups(ids(&self.0)))
    }

    fn read(&self, response: DescribeGroupsResponse) -> Result<MembersByGroup, Refusal> {
        let mut all = MembersByGroup::new();
        for group in response.groups {
            let reads_topics = group.protocol_type.as_str() == "consumer";
            let members = group.members.iter().map(|member| Member {
                id: member.member_id.to_string(),
                client_id: member.client_id.to_string(),
                host: host(&member.client_host),
                // Other protocols, such as that of Connect's workers, have assignments of another format.
                partitions: if reads_topics {
                    assignment(&member.member_assignment).unwrap_or_default()
                } else {
                    Vec::new()
                },
                topics: if reads_topics {
                    subscription(&member.member_metadata).unwrap_or_default()
                } else {
                    Vec::new()
                },
            });

            let outcome = verdict(group.error_code, group.error_message.as_ref());
            all.insert(group.group_id.to_string(), outcome.map(|()| members.collect()));
        }
        Ok(all)
    }
}

/// Reads a `ConsumerProtocolAssignment`. A client has written it, and the codec would trust its counts.
fn assignment(mut bytes: &[u8]) -> Option<Vec<TopicPartition>> {
    let _version = bytes.try_get_i16().ok()?;

    let mut partitions = Vec::new();
    for _ in 0..bytes.try_get_i32().ok()? {
        let topic = take_topic(&mut bytes)?;

        for _ in 0..bytes.try_get_i32().ok()? {
            partitions.push(TopicPartition::new(topic, bytes.try_get_i32().ok()?));
        }
    }
    Some(partitions)
}

/// Reads the topics at the start of a `ConsumerProtocolSubscription`.
fn subscription(mut bytes: &[u8]) -> Option<Vec<String>> {
    let _version = bytes.try_get_i16().ok()?;

    let mut topics = Vec::new();
    for _ in 0..bytes.try_get_i32().ok()? {
        topics.push(take_topic(&mut bytes)?.to_owned());
    }
    Some(topics)
}

fn take_topic<'a>(bytes: &mut &'a [u8]) -> Option<&'a str> {
    let length = usize::from(bytes.try_get_u16().ok()?);
    if !(1..=MAX_TOPIC_NAME_BYTES).contains(&length) {
        return None;
    }
    std::str::from_utf8(bytes.split_off(..length)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_assignment_is_read_whole_or_not_at_all() {
        let bytes = b"\0\x03\0\0\0\x01\0\x01a\0\0\0\x02\0\0\0\x05\0\0\0\x07";
        assert_eq!(
            assignment(bytes),
            Some(vec![TopicPartition::new("a", 5), TopicPartition::new("a", 7)])
        );

        for length in 0..bytes.len() {
            assert_eq!(assignment(&bytes[..length]), None);
        }
        assert_eq!(assignment(b"\0\0\x7f\xff\xff\xff"), None);
    }

    #[test]
    fn a_subscription_is_read_whole_or_not_at_all() {
        let bytes = b"\0\x03\0\0\0\x02\0\x01a\0\x02bc";
        assert_eq!(subscription(bytes), Some(vec!["a".to_owned(), "bc".to_owned()]));
        assert!((0..bytes.len()).all(|length| subscription(&bytes[..length]).is_none()));
    }
}
