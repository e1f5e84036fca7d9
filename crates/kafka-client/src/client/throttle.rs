//! The pause that a node requests with a response (KIP-219).

use kafka_protocol::messages;

/// Each response has the pause in a field of its own, and the codec has no trait for it.
pub(crate) trait Throttled {
    /// How long the node asks the client to pause after this response, in milliseconds.
    fn throttle_ms(&self) -> i32;
}

/// This response has no such field.
impl Throttled for messages::DescribeQuorumResponse {
    fn throttle_ms(&self) -> i32 {
        0
    }
}

macro_rules! with_throttle_time {
    ($($response:ident,)*) => {
        $(impl Throttled for messages::$response {
            fn throttle_ms(&self) -> i32 {
                self.throttle_time_ms
            }
        })*
    };
}

with_throttle_time! {
    AddRaftVoterResponse,
    AlterClientQuotasResponse,
    AlterPartitionReassignmentsResponse,
    AlterReplicaLogDirsResponse,
    AlterShareGroupOffsetsResponse,
    AlterUserScramCredentialsResponse,
    ApiVersionsResponse,
    ConsumerGroupDescribeResponse,
    ControllerRegistrationResponse,
    CreateAclsResponse,
    CreatePartitionsResponse,
    CreateTopicsResponse,
    DeleteAclsResponse,
    DeleteGroupsResponse,
    DeleteRecordsResponse,
    DeleteTopicsResponse,
    DescribeAclsResponse,
    DescribeClientQuotasResponse,
    DescribeClusterResponse,
    DescribeConfigsResponse,
    DescribeGroupsResponse,
    DescribeLogDirsResponse,
    DescribeProducersResponse,
    DescribeShareGroupOffsetsResponse,
    DescribeTopicPartitionsResponse,
    DescribeTransactionsResponse,
    DescribeUserScramCredentialsResponse,
    ElectLeadersResponse,
    EndTxnResponse,
    FetchResponse,
    FindCoordinatorResponse,
    IncrementalAlterConfigsResponse,
    InitProducerIdResponse,
    ListGroupsResponse,
    ListOffsetsResponse,
    ListPartitionReassignmentsResponse,
    ListTransactionsResponse,
    MetadataResponse,
    OffsetCommitResponse,
    OffsetFetchResponse,
    OffsetForLeaderEpochResponse,
    ProduceResponse,
    RemoveRaftVoterResponse,
    ShareGroupDescribeResponse,
    TxnOffsetCommitResponse,
    UnregisterBrokerResponse,
    UnregisterControllerResponse,
    UpdateFeaturesResponse,
}
