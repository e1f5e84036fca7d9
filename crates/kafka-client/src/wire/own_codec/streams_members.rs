//! `StreamsGroupDescribe` (KIP-1071). A member has tasks. A task reads the partition with its number in each source topic of
//! its subtopology.

use super::{ByGroup, GroupApi, OwnRequest, OwnResponse, Reader};
use crate::client::call::{Api, Refusal, Repeat};
use crate::errors::{BrokerError, ProtocolFault};
use crate::wire::members::{Member, host, ids};
use bytes::Buf as _;
use kafka_protocol::messages::ConsumerGroupDescribeRequest;
use std::collections::BTreeMap;

const EPOCH_BYTES: usize = 4;

/// The topics that each subtopology reads.
type Sources<'a> = BTreeMap<&'a str, Vec<&'a str>>;

pub(crate) struct DescribeStreamsGroups(pub Vec<String>);

impl Api for DescribeStreamsGroups {
    const NAME: &'static str = "StreamsGroupDescribe";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = <Self as GroupApi>::VERSION;
    type Request = OwnRequest<Self>;
    type Output = ByGroup<Vec<Member>>;

    fn request(&self, _version: i16) -> Result<OwnRequest<Self>, ProtocolFault> {
        let request = ConsumerGroupDescribeRequest::default().with_group_ids(ids(&self.0));
        Ok(OwnRequest(request))
    }

    fn read(&self, response: OwnResponse<Self>) -> Result<Self::Output, Refusal> {
        Ok(response.groups)
    }
}

impl GroupApi for DescribeStreamsGroups {
    const KEY: i16 = 89;
    const VERSION: i16 = 0;
    type Like = ConsumerGroupDescribeRequest;
    type Group = Vec<Member>;

    fn group(reader: &mut Reader<'_>) -> Option<(String, Result<Vec<Member>, BrokerError>)> {
        let outcome = reader.outcome()?;
        let name = reader.text()?.to_owned();
        let _state = reader.text()?;
        reader.skip(2 * EPOCH_BYTES)?;

        let sources = topology(reader)?;
        let members = reader.structs(|reader| member(reader, &sources))?;

        let _authorized_operations = reader.number()?;
        reader.skip_tagged_fields()?;
        Some((name, outcome.map(|()| members)))
    }
}

/// A struct that may be null begins with -1 or 1.
fn is_present(reader: &mut Reader<'_>) -> Option<bool> {
    Some(reader.rest.try_get_i8().ok()? >= 0)
}

fn topology<'a>(reader: &mut Reader<'a>) -> Option<Sources<'a>> {
    if !is_present(reader)? {
        return Some(Sources::new());
    }
    reader.skip(EPOCH_BYTES)?;

    let subtopologies = reader.structs(|reader| {
        let id = reader.text()?;
        let mut topics = reader.list(Reader::text)?;
        let _repartition_sinks = reader.list(Reader::text)?;
        let _changelogs = reader.structs(internal_topic)?;
        topics.extend(reader.structs(internal_topic)?);
        Some((id, topics))
    })?;

    reader.skip_tagged_fields()?;
    Some(subtopologies.into_iter().collect())
}

fn internal_topic<'a>(reader: &mut Reader<'a>) -> Option<&'a str> {
    const PARTITIONS_AND_FACTOR_BYTES: usize = 6;

    let name = reader.text()?;
    reader.skip(PARTITIONS_AND_FACTOR_BYTES)?;
    let _settings = reader.structs(key_and_value)?;
    Some(name)
}

fn key_and_value(reader: &mut Reader<'_>) -> Option<()> {
    reader.text()?;
    reader.text().map(|_| ())
}

fn member(reader: &mut Reader<'_>, sources: &Sources<'_>) -> Option<Member> {
    const PORT_BYTES: usize = 2;
    const PARTITION_AND_OFFSET_BYTES: usize = 12;

    let id = reader.text()?.to_owned();
    reader.skip(EPOCH_BYTES)?;
    let _instance = reader.text()?;
    let _rack = reader.text()?;
    let client_id = reader.text()?.to_owned();
    let host = host(reader.text()?);
    reader.skip(EPOCH_BYTES)?;
    let _process = reader.text()?;

    if is_present(reader)? {
        let _endpoint = reader.text()?;
        reader.skip(PORT_BYTES)?;
        reader.skip_tagged_fields()?;
    }
    let _tags = reader.structs(key_and_value)?;
    for _offsets_and_ends in 0..2 {
        reader.structs(|reader| {
            reader.text()?;
            reader.skip(PARTITION_AND_OFFSET_BYTES)
        })?;
    }

    let mut partitions = Vec::new();
    for (subtopology, numbers) in active_tasks(reader)? {
        for number in numbers {
            for topic in sources.get(subtopology).into_iter().flatten() {
                partitions.push(reader.partition(topic, number)?);
            }
        }
    }
    let _target = active_tasks(reader)?;
    let _is_classic = reader.rest.try_get_u8().ok()?;

    Some(Member {
        id,
        client_id,
        host,
        partitions,
        topics: Vec::new(),
    })
}

/// Reads an assignment. Standby and warm-up tasks read only changelogs, and commit no offsets.
fn active_tasks<'a>(reader: &mut Reader<'a>) -> Option<Vec<(&'a str, Vec<i32>)>> {
    let mut tasks = || reader.structs(|reader| Some((reader.text()?, reader.list(Reader::number)?)));
    let active = tasks()?;
    let _standby = tasks()?;
    let _warm_up = tasks()?;

    reader.skip_tagged_fields()?;
    Some(active)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::partition::TopicPartition;

    #[test]
    fn a_member_reads_the_source_topics_of_its_active_tasks_and_a_cut_response_is_rejected() {
        let task = |number: u8| [b"\x02\x020\x02\0\0\0".as_slice(), &[number, 0]].concat();
        let parts: [&[u8]; 12] = [
            // The pause, and one group with its error, name, state and epochs.
            b"\0\0\0\0\x02\0\0\0\x02g\x07Stable\0\0\0\x01\0\0\0\x01",
            // Subtopology 0 reads topic in, and writes to no repartition topic.
            b"\x01\0\0\0\0\x02\x020\x02\x03in\x01",
            b"\x02\x04log\0\0\0\0\0\x03\x02\x02k\x02v\0\0",
            b"\x02\x06again\0\0\0\x02\0\x03\x01\0\0\0",
            // One member with an endpoint, and without tags and offsets.
            b"\x02\x02m\0\0\0\x01\0\0\x04app\x0a/10.0.0.1\0\0\0\0\x02p",
            b"\x01\x02h\0\x50\0\x01\x01\x01",
            &task(1),
            &task(0),
            b"\x01\0",
            // Its target, its protocol and its end.
            b"\x01\x01\x01\0\0\0",
            b"\x80\0\0\0\0",
            b"\0",
        ];
        let response = parts.concat();
        let read = |length: usize| Reader::response::<DescribeStreamsGroups>(&response[..length]);

        let member = Member {
            id: "m".into(),
            client_id: "app".into(),
            host: "10.0.0.1".into(),
            partitions: vec![TopicPartition::new("in", 1), TopicPartition::new("again", 1)],
            topics: Vec::new(),
        };
        assert_eq!(read(response.len()).unwrap().groups["g"], Ok(vec![member]));
        assert!((0..response.len()).all(|length| read(length).is_none()));
    }
}
