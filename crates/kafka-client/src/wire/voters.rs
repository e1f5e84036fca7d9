//! Changes the voters of the metadata quorum with `AddRaftVoter` and `RemoveRaftVoter` (KIP-853).
//!
//! A voter change whose result is unknown is never repeated. The caller reads the quorum again first (KAFKA-20740).

use super::{text, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::errors::ProtocolFault;
use crate::topics::topic_id::uuid;
use crate::views::{VoterEndpoint, VoterKey};
use kafka_protocol::messages::add_raft_voter_request::Listener;
use kafka_protocol::messages::{
    AddRaftVoterRequest, AddRaftVoterResponse, RemoveRaftVoterRequest, RemoveRaftVoterResponse,
};

pub(crate) struct AddVoter {
    pub cluster_id: String,
    pub voter: VoterKey,
    pub listeners: Vec<VoterEndpoint>,
    pub timeout_ms: i32,
}

pub(crate) struct RemoveVoter {
    pub cluster_id: String,
    pub voter: VoterKey,
}

impl Api for AddVoter {
    const NAME: &'static str = "AddRaftVoter";
    const REPEAT: Repeat = Repeat::IfNotSent;
    const NEWEST: i16 = 0;
    type Request = AddRaftVoterRequest;
    type Output = ();

    fn request(&self, _version: i16) -> Result<AddRaftVoterRequest, ProtocolFault> {
        let listeners = self.listeners.iter().map(|listener| {
            Listener::default()
                .with_name(text(&listener.name))
                .with_host(text(&listener.host))
                .with_port(listener.port)
        });

        Ok(AddRaftVoterRequest::default()
            .with_cluster_id(Some(text(&self.cluster_id)))
            .with_timeout_ms(self.timeout_ms)
            .with_voter_id(self.voter.id)
            .with_voter_directory_id(uuid(&self.voter.directory_id)?)
            .with_listeners(listeners.collect()))
    }

    fn read(&self, response: AddRaftVoterResponse) -> Result<(), Refusal> {
        Ok(verdict(response.error_code, response.error_message.as_ref())?)
    }
}

impl Api for RemoveVoter {
    const NAME: &'static str = "RemoveRaftVoter";
    const REPEAT: Repeat = Repeat::IfNotSent;
    const NEWEST: i16 = 0;
    type Request = RemoveRaftVoterRequest;
    type Output = ();

    fn request(&self, _version: i16) -> Result<RemoveRaftVoterRequest, ProtocolFault> {
        Ok(RemoveRaftVoterRequest::default()
            .with_cluster_id(Some(text(&self.cluster_id)))
            .with_voter_id(self.voter.id)
            .with_voter_directory_id(uuid(&self.voter.directory_id)?))
    }

    fn read(&self, response: RemoveRaftVoterResponse) -> Result<(), Refusal> {
        Ok(verdict(response.error_code, response.error_message.as_ref())?)
    }
}
