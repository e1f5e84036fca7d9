//! Damaged or malicious responses cause an error, never a crash. `memory.rs` measures the memory that they take.

use bytes::{Bytes, BytesMut};
use kafka_protocol::protocol::Encodable;

use crate::client::call::{Api, Response};
use crate::connection::answer;
use crate::test_support::mutate::{Dice, rounds};
use crate::wire;

/// Feeds an API with mutations of the empty response and with random bytes, in every version that the client supports.
/// Returns how many of them could be decoded.
fn feed<A: Api>(api: &A) -> usize
where
    Response<A>: Default,
{
    let versions = <A::Request as kafka_protocol::protocol::Message>::VERSIONS;
    let mut read = 0;
    for version in versions.min..=versions.max {
        let mut good = BytesMut::new();
        let _ = Response::<A>::default().encode(&mut good, version);

        for seed in 0..rounds(300) {
            let mut dice = Dice::new(seed * 31 + u64::from(version.unsigned_abs()));
            let bytes = if dice.roll(2) == 0 {
                dice.mutated(&good)
            } else {
                dice.bytes(200)
            };

            if let Some(answer) = answer::read::<A::Request>(Bytes::from(bytes), version) {
                read += 1;
                drop(api.read(answer));
            }
        }
    }

    read
}

#[test]
fn damaged_responses_do_not_crash_the_client() {
    let users = wire::scram::DescribeScram { users: Vec::new() };
    let moving = wire::reassignments::ListReassignments { timeout_ms: 1 };
    let read = [
        feed(&wire::cluster::DescribeCluster::Controllers),
        feed(&wire::partitions::Partitions::default()),
        feed(&wire::quorum::DescribeQuorum),
        feed(&users),
        feed(&moving),
    ];

    assert!(
        read.iter().all(|read| *read > 0),
        "{read:?} were readable: too rough to say anything"
    );
}
