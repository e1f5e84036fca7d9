//! Version 1 of `DescribeShareGroupOffsets`. It adds the number of records that a share group hasn't finished in each
//! partition (KIP-1226, from 4.2 on). The group's start offset can be far behind those.

use super::{ByGroup, GroupApi, OwnRequest, OwnResponse, Reader};
use crate::client::call::{Api, Refusal, Repeat};
use crate::errors::{BrokerError, ProtocolFault};
use crate::partition::TopicPartition;
use crate::wire::counted;
use crate::wire::share_offsets::of_all_topics;
use bytes::Buf as _;
use kafka_protocol::messages::DescribeShareGroupOffsetsRequest;
use kafka_protocol::protocol::Request;
use std::collections::BTreeMap;

const TOPIC_ID_BYTES: usize = 16;
const START_OFFSET_AND_EPOCH_BYTES: usize = 12;

/// A partition whose lag Kafka doesn't know is missing.
pub(crate) type ShareLags = BTreeMap<TopicPartition, i64>;

pub(crate) struct ReadShareLags(pub Vec<String>);

impl Api for ReadShareLags {
    const NAME: &'static str = "DescribeShareGroupOffsets";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = <Self as GroupApi>::VERSION;
    type Request = OwnRequest<Self>;
    type Output = ByGroup<ShareLags>;

    fn request(&self, _version: i16) -> Result<OwnRequest<Self>, ProtocolFault> {
        Ok(OwnRequest(of_all_topics(&self.0)))
    }

    fn read(&self, response: OwnResponse<Self>) -> Result<Self::Output, Refusal> {
        Ok(response.groups)
    }
}

impl GroupApi for ReadShareLags {
    const KEY: i16 = <DescribeShareGroupOffsetsRequest as Request>::KEY;
    const VERSION: i16 = 1;
    type Like = DescribeShareGroupOffsetsRequest;
    type Group = ShareLags;

    fn group(reader: &mut Reader<'_>) -> Option<(String, Result<ShareLags, BrokerError>)> {
        let name = reader.text()?.to_owned();
        let mut lags = ShareLags::new();

        reader.structs(|reader| {
            let topic = reader.text()?;
            reader.skip(TOPIC_ID_BYTES)?;

            reader.structs(|reader| {
                let number = reader.number()?;
                reader.skip(START_OFFSET_AND_EPOCH_BYTES)?;
                let lag = counted(reader.rest.try_get_i64().ok()?);

                // Kafka looks up the end of each partition, so one without a leader has an error.
                if let (Ok(()), Some(lag)) = (reader.outcome()?, lag) {
                    lags.insert(reader.partition(topic, number)?, lag);
                }
                Some(())
            })
        })?;

        let outcome = reader.outcome()?;
        reader.skip_tagged_fields()?;
        Some((name, outcome.map(|()| lags)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_with_an_error_hides_no_other_and_a_cut_response_is_rejected() {
        let partition = |number: i32, lag: i64, error: i16| {
            let fields: [&[u8]; 5] = [
                &number.to_be_bytes(),
                &[0; 12],
                &lag.to_be_bytes(),
                &error.to_be_bytes(),
                &[0; 2],
            ];
            fields.concat()
        };
        let parts: [&[u8]; 8] = [
            b"\0\0\0\0\x02\x02g\x02\x05jobs",
            &[7; TOPIC_ID_BYTES],
            &[4],
            &partition(0, 20, 0),
            &partition(1, -1, 0),
            &partition(2, 0, 5),
            &[0],
            &[0; 5],
        ];
        let response = parts.concat();
        let read = |length: usize| Reader::response::<ReadShareLags>(&response[..length]);

        let groups = read(response.len()).unwrap().groups;
        assert_eq!(groups["g"], Ok([(TopicPartition::new("jobs", 0), 20)].into()));
        assert!((0..response.len()).all(|length| read(length).is_none()));
    }
}
