//! Version 1 of `DescribeShareGroupOffsets`, which kafka-protocol doesn't support yet. It adds the number of records that a
//! share group hasn't finished in each partition (KIP-1226, from 4.2 on). The group's start offset can be far behind those.

use super::counted;
use crate::client::call::{Api, Refusal, Repeat};
use crate::client::throttle::Throttled;
use crate::errors::{BrokerError, ProtocolFault};
use crate::partition::TopicPartition;
use crate::records::varint::read_unsigned;
use anyhow::Context as _;
use bytes::Buf as _;
use kafka_protocol::messages::DescribeShareGroupOffsetsRequest;
use kafka_protocol::protocol::buf::{ByteBuf, ByteBufMut};
use kafka_protocol::protocol::{Decodable, Encodable, HeaderVersion, Message, Request, VersionRange};
use std::collections::BTreeMap;

const VERSIONS: VersionRange = VersionRange { min: 1, max: 1 };
/// Kafka's limit. Each partition copies the name of its topic.
const MAX_TOPIC_BYTES: usize = 249;
const TOPIC_ID_BYTES: usize = 16;

/// A partition whose lag Kafka doesn't know is missing.
pub(crate) type ShareLags = BTreeMap<TopicPartition, i64>;

pub(crate) struct ReadShareLags(pub Vec<String>);

impl Throttled for LagResponse {
    fn throttle_ms(&self) -> i32 {
        self.throttle_time_ms
    }
}

impl Api for ReadShareLags {
    const NAME: &'static str = "DescribeShareGroupOffsets";
    const REPEAT: Repeat = Repeat::Safe;
    type Request = LagRequest;
    type Output = BTreeMap<String, Result<ShareLags, BrokerError>>;

    fn request(&self, _version: i16) -> Result<LagRequest, ProtocolFault> {
        Ok(LagRequest(super::share_offsets::of_all_topics(&self.0)))
    }

    fn read(&self, response: LagResponse) -> Result<Self::Output, Refusal> {
        Ok(response.groups)
    }
}

/// It has the same fields as version 0.
#[derive(Debug)]
pub(crate) struct LagRequest(DescribeShareGroupOffsetsRequest);

#[derive(Debug)]
pub(crate) struct LagResponse {
    throttle_time_ms: i32,
    groups: BTreeMap<String, Result<ShareLags, BrokerError>>,
}

/// Reads the types of a flexible version. Each method returns `None` at the end of the response.
struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    /// Lengths are one too high, and 0 stands for null.
    fn length(&mut self) -> Option<usize> {
        usize::try_from(read_unsigned(&mut self.0)?.saturating_sub(1)).ok()
    }

    fn text(&mut self) -> Option<&'a str> {
        let length = self.length()?;
        str::from_utf8(self.0.split_off(..length)?).ok()
    }

    fn skip_tagged_fields(&mut self) -> Option<()> {
        for _ in 0..read_unsigned(&mut self.0)? {
            let _tag = read_unsigned(&mut self.0)?;
            let size = usize::try_from(read_unsigned(&mut self.0)?).ok()?;
            self.0.split_off(..size)?;
        }
        Some(())
    }

    /// The error with which a partition or a group ends.
    fn outcome(&mut self) -> Option<Result<(), BrokerError>> {
        let code = self.0.try_get_i16().ok()?;
        let message = self.text()?;
        self.skip_tagged_fields()?;
        Some(BrokerError::check(code, Some(message).filter(|text| !text.is_empty())))
    }

    fn lags_of_group(&mut self) -> Option<Result<ShareLags, BrokerError>> {
        let mut lags = ShareLags::new();
        let mut outcome = Ok(());

        for _ in 0..self.length()? {
            let topic = self.text().filter(|name| name.len() <= MAX_TOPIC_BYTES)?;
            self.0.split_off(..TOPIC_ID_BYTES)?;

            for _ in 0..self.length()? {
                let partition = self.0.try_get_i32().ok()?;
                let _start_offset = self.0.try_get_i64().ok()?;
                let _leader_epoch = self.0.try_get_i32().ok()?;
                let lag = counted(self.0.try_get_i64().ok()?);
                outcome = outcome.and(self.outcome()?);
                lags.extend(lag.map(|lag| (TopicPartition::new(topic, partition), lag)));
            }
            self.skip_tagged_fields()?;
        }
        Some(self.outcome()?.and(outcome).map(|()| lags))
    }

    fn response(&mut self) -> Option<LagResponse> {
        let throttle_time_ms = self.0.try_get_i32().ok()?;
        let mut groups = BTreeMap::new();
        for _ in 0..self.length()? {
            groups.insert(self.text()?.to_owned(), self.lags_of_group()?);
        }

        self.skip_tagged_fields()?;
        Some(LagResponse {
            throttle_time_ms,
            groups,
        })
    }
}

impl Decodable for LagResponse {
    fn decode<B: ByteBuf>(buffer: &mut B, _version: i16) -> anyhow::Result<Self> {
        let bytes = buffer.copy_to_bytes(buffer.remaining());
        Reader(&bytes).response().context("the response is incomplete")
    }
}

impl Encodable for LagResponse {
    fn encode<B: ByteBufMut>(&self, _buffer: &mut B, _version: i16) -> anyhow::Result<()> {
        anyhow::bail!("a client sends no response")
    }

    fn compute_size(&self, _version: i16) -> anyhow::Result<usize> {
        anyhow::bail!("a client sends no response")
    }
}

impl Message for LagResponse {
    const VERSIONS: VersionRange = VERSIONS;
    const DEPRECATED_VERSIONS: Option<VersionRange> = None;
}

impl HeaderVersion for LagResponse {
    fn header_version(_version: i16) -> i16 {
        <DescribeShareGroupOffsetsRequest as Request>::Response::header_version(0)
    }
}

impl Encodable for LagRequest {
    fn encode<B: ByteBufMut>(&self, buffer: &mut B, _version: i16) -> anyhow::Result<()> {
        self.0.encode(buffer, 0)
    }

    fn compute_size(&self, _version: i16) -> anyhow::Result<usize> {
        self.0.compute_size(0)
    }
}

impl Decodable for LagRequest {
    fn decode<B: ByteBuf>(buffer: &mut B, _version: i16) -> anyhow::Result<Self> {
        DescribeShareGroupOffsetsRequest::decode(buffer, 0).map(Self)
    }
}

impl Message for LagRequest {
    const VERSIONS: VersionRange = VERSIONS;
    const DEPRECATED_VERSIONS: Option<VersionRange> = None;
}

impl HeaderVersion for LagRequest {
    fn header_version(_version: i16) -> i16 {
        DescribeShareGroupOffsetsRequest::header_version(0)
    }
}

impl Request for LagRequest {
    const KEY: i16 = DescribeShareGroupOffsetsRequest::KEY;
    type Response = LagResponse;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lag_is_read_instead_of_the_start_offset_and_a_cut_response_is_rejected() {
        let partition = |number: i32, lag: i64| {
            let fields: [&[u8]; 5] = [&number.to_be_bytes(), &[0; 8], &[0; 4], &lag.to_be_bytes(), &[0; 4]];
            fields.concat()
        };
        let parts: [&[u8]; 7] = [
            b"\0\0\0\0\x02\x02g\x02\x05jobs",
            &[7; TOPIC_ID_BYTES],
            &[3],
            &partition(0, 20),
            &partition(1, -1),
            &[0],
            &[0; 5],
        ];
        let response = parts.concat();

        let groups = Reader(&response).response().unwrap().groups;
        assert_eq!(groups["g"], Ok([(TopicPartition::new("jobs", 0), 20)].into()));
        assert!((0..response.len()).all(|length| Reader(&response[..length]).response().is_none()));
    }
}
