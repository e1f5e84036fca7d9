//! Requests about groups of whose responses only a few fields are needed, and are read here. Each request has the fields
//! of one in kafka-protocol.

pub(crate) mod share_lags;
pub(crate) mod streams_members;

use crate::client::throttle::Throttled;
use crate::connection::sizes::PARTITIONS;
use crate::errors::BrokerError;
use crate::partition::TopicPartition;
use crate::records::varint::read_unsigned;
use anyhow::Context as _;
use bytes::Buf as _;
use kafka_protocol::protocol::buf::{ByteBuf, ByteBufMut};
use kafka_protocol::protocol::{Decodable, Encodable, HeaderVersion, Message, Request, VersionRange};
use std::collections::BTreeMap;

/// Kafka's limit. Each partition copies the name of its topic.
const MAX_TOPIC_BYTES: usize = 249;

pub(crate) type ByGroup<T> = BTreeMap<String, Result<T, BrokerError>>;

/// One version of a request whose response is a list of groups.
pub(crate) trait GroupApi {
    const KEY: i16;
    const VERSION: i16;
    /// A request whose version 0 has the same fields.
    type Like: Request;
    type Group;

    /// Reads the name and the outcome of one group.
    fn group(reader: &mut Reader<'_>) -> Option<(String, Result<Self::Group, BrokerError>)>;
}

pub(crate) struct OwnRequest<A: GroupApi>(A::Like);

pub(crate) struct OwnResponse<A: GroupApi> {
    throttle_time_ms: i32,
    groups: ByGroup<A::Group>,
}

/// Reads the types of a flexible version. Each method returns `None` at the end of the response.
pub(crate) struct Reader<'a> {
    rest: &'a [u8],
    /// A short response can name many partitions.
    partitions_left: usize,
}

impl<'a> Reader<'a> {
    fn response<A: GroupApi>(bytes: &'a [u8]) -> Option<OwnResponse<A>> {
        let mut reader = Self {
            rest: bytes,
            partitions_left: PARTITIONS,
        };
        let throttle_time_ms = reader.rest.try_get_i32().ok()?;
        let groups = reader.list(A::group)?.into_iter().collect();

        reader.skip_tagged_fields()?;
        Some(OwnResponse {
            throttle_time_ms,
            groups,
        })
    }

    /// Lengths are one too high, and 0 stands for null.
    fn length(&mut self) -> Option<usize> {
        usize::try_from(read_unsigned(&mut self.rest)?.saturating_sub(1)).ok()
    }

    fn skip(&mut self, bytes: usize) -> Option<()> {
        self.rest.split_off(..bytes).map(|_| ())
    }

    fn number(&mut self) -> Option<i32> {
        self.rest.try_get_i32().ok()
    }

    fn text(&mut self) -> Option<&'a str> {
        let length = self.length()?;
        str::from_utf8(self.rest.split_off(..length)?).ok()
    }

    fn list<T>(&mut self, mut item: impl FnMut(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        let length = self.length().filter(|length| *length <= PARTITIONS)?;
        (0..length).map(|_| item(self)).collect()
    }

    /// A list whose items end with tagged fields.
    fn structs<T>(&mut self, mut fields: impl FnMut(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        self.list(|reader| {
            let item = fields(reader)?;
            reader.skip_tagged_fields()?;
            Some(item)
        })
    }

    fn partition(&mut self, topic: &str, number: i32) -> Option<TopicPartition> {
        self.partitions_left = self.partitions_left.checked_sub(1)?;
        (topic.len() <= MAX_TOPIC_BYTES).then(|| TopicPartition::new(topic, number))
    }

    /// An error code with its message.
    fn outcome(&mut self) -> Option<Result<(), BrokerError>> {
        let code = self.rest.try_get_i16().ok()?;
        let message = self.text()?;
        Some(BrokerError::check(code, Some(message).filter(|text| !text.is_empty())))
    }

    fn skip_tagged_fields(&mut self) -> Option<()> {
        for _ in 0..read_unsigned(&mut self.rest)? {
            let _tag = read_unsigned(&mut self.rest)?;
            let size = usize::try_from(read_unsigned(&mut self.rest)?).ok()?;
            self.skip(size)?;
        }
        Some(())
    }
}

impl<A: GroupApi> Throttled for OwnResponse<A> {
    fn throttle_ms(&self) -> i32 {
        self.throttle_time_ms
    }
}

impl<A: GroupApi> Decodable for OwnResponse<A> {
    fn decode<B: ByteBuf>(buffer: &mut B, _version: i16) -> anyhow::Result<Self> {
        let bytes = buffer.copy_to_bytes(buffer.remaining());
        Reader::response(&bytes).context("the response is incomplete")
    }
}

impl<A: GroupApi> Encodable for OwnResponse<A> {
    fn encode<B: ByteBufMut>(&self, _buffer: &mut B, _version: i16) -> anyhow::Result<()> {
        anyhow::bail!("a client sends no response")
    }

    fn compute_size(&self, _version: i16) -> anyhow::Result<usize> {
        anyhow::bail!("a client sends no response")
    }
}

impl<A: GroupApi> Message for OwnResponse<A> {
    const VERSIONS: VersionRange = <OwnRequest<A> as Message>::VERSIONS;
    const DEPRECATED_VERSIONS: Option<VersionRange> = None;
}

impl<A: GroupApi> HeaderVersion for OwnResponse<A> {
    fn header_version(_version: i16) -> i16 {
        <<A::Like as Request>::Response as HeaderVersion>::header_version(0)
    }
}

impl<A: GroupApi> Encodable for OwnRequest<A> {
    fn encode<B: ByteBufMut>(&self, buffer: &mut B, _version: i16) -> anyhow::Result<()> {
        self.0.encode(buffer, 0)
    }

    fn compute_size(&self, _version: i16) -> anyhow::Result<usize> {
        self.0.compute_size(0)
    }
}

impl<A: GroupApi> Decodable for OwnRequest<A> {
    fn decode<B: ByteBuf>(buffer: &mut B, _version: i16) -> anyhow::Result<Self> {
        <A::Like as Decodable>::decode(buffer, 0).map(Self)
    }
}

impl<A: GroupApi> Message for OwnRequest<A> {
    const VERSIONS: VersionRange = VersionRange {
        min: A::VERSION,
        max: A::VERSION,
    };
    const DEPRECATED_VERSIONS: Option<VersionRange> = None;
}

impl<A: GroupApi> HeaderVersion for OwnRequest<A> {
    fn header_version(_version: i16) -> i16 {
        <A::Like as HeaderVersion>::header_version(0)
    }
}

impl<A: GroupApi> Request for OwnRequest<A> {
    const KEY: i16 = A::KEY;
    type Response = OwnResponse<A>;
}
