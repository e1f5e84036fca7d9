//! `Metadata`, as producers and consumers use it: the brokers, and the leaders of partitions with their epochs.

use kafka_protocol::messages::metadata_response::{MetadataResponseBroker, MetadataResponsePartition};
use kafka_protocol::messages::{MetadataRequest, MetadataResponse};

use super::partitions::Partitions;
use super::{epoch, known, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::connection::endpoint::Endpoint;
use crate::connection::sizes::check_names;
use crate::errors::ProtocolFault;
use crate::log::{ClusterMetadata, Leader, PartitionLayout, TopicLayout};
use crate::topics::topic_id::TopicId;

pub(crate) struct ReadLayout(pub Partitions);

impl Api for ReadLayout {
    const NAME: &'static str = Partitions::NAME;
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 13;
    type Request = MetadataRequest;
    type Output = ClusterMetadata;

    fn request(&self, version: i16) -> Result<MetadataRequest, ProtocolFault> {
        self.0.request(version)
    }

    fn read(&self, response: MetadataResponse) -> Result<ClusterMetadata, Refusal> {
        verdict(response.error_code, None)?;

        let named = response.topics.iter();
        let named = named.filter_map(|topic| Some((&topic.name.as_ref()?.0, topic)));
        check_names(named.clone().map(|(name, topic)| (name, topic.partitions.len())))?;

        let mut layout = ClusterMetadata {
            cluster_id: response.cluster_id.as_deref().unwrap_or_default().to_owned(),
            brokers: response.brokers.iter().map(endpoint).collect(),
            ..ClusterMetadata::default()
        };
        for (name, topic) in named.filter(|(name, _)| !self.0.hides(name.as_str())) {
            if let Err(error) = verdict(topic.error_code, None) {
                layout.errors.insert(name.to_string(), error);
                continue;
            }

            let topic = TopicLayout {
                id: TopicId(topic.topic_id),
                partitions: topic.partitions.iter().map(partition).collect(),
            };
            layout.topics.insert(name.to_string(), topic);
        }

        Ok(layout)
    }
}

fn endpoint(broker: &MetadataResponseBroker) -> Endpoint {
    let host = broker.host.as_str();
    let port = broker.port;

    Endpoint {
        node_id: Some(broker.node_id.0),
        address: if host.contains(':') {
            format!("[{host}]:{port}")
        } else {
            format!("{host}:{port}")
        },
        server_name: host.to_owned(),
    }
}

fn partition(partition: &MetadataResponsePartition) -> (i32, PartitionLayout) {
    let epoch = epoch(partition.leader_epoch);
    let layout = PartitionLayout {
        leader: known(partition.leader_id).map(|id| Leader { id, epoch }),
        replicas: partition.replica_nodes.len(),
        in_sync: partition.isr_nodes.len(),
    };
    (partition.partition_index, layout)
}
