//! Measures the memory that reading a response takes: at most a small multiple of its bytes, whatever a broker sends.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use bytes::{Buf, BufMut, Bytes, BytesMut, TryGetError};
use kafka_protocol::messages::{ApiVersionsRequest, ApiVersionsResponse};
use kafka_protocol::protocol::buf::ByteBuf;
use kafka_protocol::protocol::{Decodable, Message, Request};

use crate::client::call::Api;
use crate::connection::answer;
use crate::connection::sizes::{self, PARTITIONS};
use crate::test_support::mutate::{Dice, rounds};
use crate::{AclFilter, ConfigQuery, QuotaFilter, wire};

/// Memory allowed for each byte of a response, including the values that are read from it.
const MEMORY_PER_BYTE: usize = 32;
/// Memory allowed for each item. A count reserves memory for its items before the first one is read; if they don't
/// come, that memory is never touched.
const MEMORY_PER_ITEM: usize = 256;
/// Memory allowed for any response, however small it is.
const BASE_MEMORY: usize = 256 * 1024;

/// Memory allowed for the largest response to a request.
const MAX_MEMORY: usize = 112 * 1024 * 1024;

/// Items in the one long list of a response: the normal number, and the most that a list may have.
const NORMAL_ITEMS: usize = 1_000;
const MAX_ITEMS: usize = PARTITIONS - 1;

/// A buffer that makes up the values that a decoder reads, and records them. So each decoder writes its own responses,
/// in a shape that it accepts.
struct Author {
    written: BytesMut,
    /// The remaining bytes of a variable-length number.
    number: VecDeque<u8>,
    numbers: usize,
    /// Which number is the length of the long list, and that length.
    long: usize,
    items: usize,
    /// All other numbers, repeated in turn: 0 for nothing, 1 for an empty string or an unknown field, 2 for one
    /// character or item.
    others: Vec<usize>,
}

impl Author {
    fn new(dice: &mut Dice, items: usize) -> Self {
        let period = 1 + dice.roll(8);
        Self {
            written: BytesMut::new(),
            number: VecDeque::new(),
            numbers: 0,
            long: dice.roll(7),
            items,
            others: (0..period).map(|_| dice.roll(3)).collect(),
        }
    }

    fn next_number(&mut self) {
        let mut number = match self.numbers.checked_sub(self.long) {
            None => 2,
            Some(0) => self.items,
            Some(after) => self.others[after % self.others.len()],
        };
        self.numbers += 1;

        while number >= 0x80 {
            self.number.push_back(0x80 | u8::try_from(number & 0x7f).unwrap());
            number >>= 7;
        }
        self.number.push_back(u8::try_from(number).unwrap());
    }
}

impl Buf for Author {
    fn remaining(&self) -> usize {
        usize::MAX / 2
    }

    fn chunk(&self) -> &[u8] {
        unreachable!("each read is answered below")
    }

    fn advance(&mut self, _count: usize) {
        unreachable!("each read is answered below")
    }

    fn try_get_u8(&mut self) -> Result<u8, TryGetError> {
        if self.number.is_empty() {
            self.next_number();
        }
        let byte = self.number.pop_front().unwrap();
        self.written.put_u8(byte);
        Ok(byte)
    }

    fn try_get_i8(&mut self) -> Result<i8, TryGetError> {
        self.written.put_i8(2);
        Ok(2)
    }

    fn try_get_u16(&mut self) -> Result<u16, TryGetError> {
        self.written.put_u16(0);
        Ok(0)
    }

    fn try_get_i16(&mut self) -> Result<i16, TryGetError> {
        self.written.put_i16(0);
        Ok(0)
    }

    fn try_get_i32(&mut self) -> Result<i32, TryGetError> {
        // A different number each time, so that maps grow.
        let number = i32::try_from(self.written.len()).unwrap();
        self.written.put_i32(number);
        Ok(number)
    }

    fn try_get_i64(&mut self) -> Result<i64, TryGetError> {
        self.written.put_i64(1);
        Ok(1)
    }

    fn try_get_f64(&mut self) -> Result<f64, TryGetError> {
        self.written.put_f64(1.0);
        Ok(1.0)
    }

    fn try_copy_to_slice(&mut self, into: &mut [u8]) -> Result<(), TryGetError> {
        into.fill(1);
        self.written.put_slice(into);
        Ok(())
    }
}

impl ByteBuf for Author {
    fn peek_bytes(&mut self, _range: Range<usize>) -> Bytes {
        unreachable!("answers are read from front to back")
    }

    fn get_bytes(&mut self, size: usize) -> Bytes {
        let letter = b'a' + u8::try_from(self.written.len() % 26).unwrap();
        let text = Bytes::from(vec![letter; size]);
        self.written.put_slice(&text);
        text
    }
}

/// The most memory that `work` uses at any moment.
fn peak(work: impl FnOnce()) -> usize {
    usize::try_from(allocation_counter::measure(work).bytes_max).unwrap()
}

/// A response that the decoder of `R` has written. Some are incomplete, because decoding stops at a missing list that
/// is required.
fn written<R: Request>(seed: u64, items: usize) -> Bytes {
    let mut dice = Dice::new(seed);
    let mut author = Author::new(&mut dice, items);
    drop(R::Response::decode(&mut author, <R as Message>::VERSIONS.max));

    if dice.roll(4) == 0 {
        return Bytes::from(dice.mutated(&author.written));
    }
    author.written.freeze()
}

/// The memory that it takes to read a response, and whether it could be decoded.
fn cost<A: Api>(api: &A, body: Bytes) -> (usize, bool) {
    let mut whole = false;
    let taken = peak(|| {
        if let Some(answer) = answer::read::<A::Request>(body, <A::Request as Message>::VERSIONS.max) {
            whole = true;
            drop(api.read(answer));
        }
    });
    (taken, whole)
}

/// Reads many responses and returns how many could be decoded. None may take more memory than allowed, not even the
/// worst one in its largest size.
fn read<A: Api>(api: impl Fn() -> A) -> usize {
    let mut read = 0;
    let mut worst = (0, 0);
    for seed in 0..rounds(120) {
        let body = written::<A::Request>(seed, NORMAL_ITEMS);
        let length = body.len();
        let (taken, whole) = cost(&api(), body);
        let allowed = BASE_MEMORY + length * MEMORY_PER_BYTE + length.min(PARTITIONS) * MEMORY_PER_ITEM;
        assert!(taken <= allowed, "{}: {taken} bytes for {length}, seed {seed}", A::NAME);

        if whole {
            read += 1;
            worst = worst.max((taken, seed));
        }
    }

    // The same shape in its largest size.
    let (_, seed) = worst;
    let largest = sizes::largest::<A::Request>();
    let items = MAX_ITEMS.min(NORMAL_ITEMS * largest / written::<A::Request>(seed, NORMAL_ITEMS).len());
    let body = written::<A::Request>(seed, items);
    let length = body.len();
    let (taken, _) = cost(&api(), body);

    println!("{}: {taken} bytes for {length}, seed {seed}", A::NAME);
    assert!(taken <= MAX_MEMORY, "{}: {taken} bytes for {length}", A::NAME);
    read
}

#[test]
fn no_response_takes_much_more_memory_than_its_bytes() {
    let timeout_ms = 1;
    let whole = [
        read(|| wire::features::DescribeFeatures),
        read(|| wire::cluster::DescribeCluster::Controllers),
        read(|| wire::quorum::DescribeQuorum),
        read(wire::partitions::Partitions::default),
        read(wire::partitions::PartitionPages::default),
        read(|| wire::configs::DescribeConfigs {
            resources: Vec::new(),
            query: ConfigQuery::default(),
            listed: Arc::default(),
        }),
        read(|| wire::log_dirs::DescribeLogDirs { listed: Arc::default() }),
        read(|| wire::scram::DescribeScram { users: Vec::new() }),
        read(|| wire::acls::DescribeAcls {
            filter: AclFilter::any(),
        }),
        read(|| wire::acls::DeleteAcls { bindings: Vec::new() }),
        read(|| wire::quotas::DescribeQuotas {
            filter: QuotaFilter::default(),
        }),
        read(|| wire::reassignments::ListReassignments { timeout_ms }),
        read(|| wire::reassignments::ElectLeaders {
            election: wire::reassignments::ElectionType::Preferred,
            partitions: None,
            timeout_ms,
        }),
        read(|| wire::topics::CreateTopics {
            topics: Vec::new(),
            validate_only: true,
            timeout_ms,
        }),
        read(|| wire::groups::ListGroups),
        read(|| wire::positions::ReadPositions {
            groups: Vec::new(),
            partitions: None,
            is_stable: false,
        }),
        read(|| wire::registrations::UnregisterBroker { broker_id: 1 }),
    ];

    assert!(whole.iter().all(|whole| *whole > 0), "{whole:?} whole answers");
}

/// The most memory per byte that `decode` takes for a complete response, without the 64 KiB that any response may take.
fn max_memory_per_byte(decode: impl Fn(Bytes) -> Option<ApiVersionsResponse>) -> usize {
    let ratios = (0..400).filter_map(|seed| {
        let body = written::<ApiVersionsRequest>(seed, NORMAL_ITEMS);
        let length = body.len();
        let mut whole = false;
        let taken = peak(|| whole = decode(body).is_some());
        whole.then(|| taken.saturating_sub(64 * 1024) / length)
    });
    ratios.max().unwrap()
}

/// The measured responses contain APIs with an unknown field.
#[test]
fn too_many_unknown_fields_are_rejected_although_the_codec_accepts_them() {
    let version = <ApiVersionsRequest as Message>::VERSIONS.max;
    let alone = max_memory_per_byte(|mut body| ApiVersionsResponse::decode(&mut body, version).ok());
    let guarded = max_memory_per_byte(|body| answer::read::<ApiVersionsRequest>(body, version));

    assert!(alone > 30, "{alone} times the bytes");
    assert!(guarded <= 16, "{guarded} times the bytes");
}

/// Without the limit, a name of one megabyte in a thousand partitions would take a gigabyte.
#[test]
fn a_long_name_is_not_copied_into_each_entry() {
    use kafka_protocol::messages::metadata_response::{MetadataResponsePartition, MetadataResponseTopic};
    use kafka_protocol::messages::{MetadataResponse, TopicName};
    use kafka_protocol::protocol::StrBytes;

    let topic = |name: usize, partitions: usize| {
        let topic = MetadataResponseTopic::default()
            .with_name(Some(TopicName(StrBytes::from_string("x".repeat(name)))))
            .with_partitions(vec![MetadataResponsePartition::default(); partitions]);
        let answer = MetadataResponse::default().with_topics(vec![topic]);
        wire::partitions::Partitions::default()
            .read(answer)
            .map(|view| view.partitions.len())
    };

    assert_eq!(topic(249, 100_000).unwrap(), 100_000, "the largest cluster");
    assert!(topic(100_000, 1_000).is_err());
    assert!(topic(1, 1_000_000).is_err());
}
