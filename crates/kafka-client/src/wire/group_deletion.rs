//! `DeleteGroups`, for a group of any type. The broker must be the coordinator of the group.

use super::{text, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::errors::ProtocolFault;
use kafka_protocol::messages::{DeleteGroupsRequest, DeleteGroupsResponse, GroupId};

#[derive(Clone)]
pub(crate) struct DeleteGroup(pub String);

impl Api for DeleteGroup {
    const NAME: &'static str = "DeleteGroups";
    const REPEAT: Repeat = Repeat::IfNotDone;
    const NEWEST: i16 = 2;
    type Request = DeleteGroupsRequest;
    type Output = ();

    fn request(&self, _version: i16) -> Result<DeleteGroupsRequest, ProtocolFault> {
        Ok(DeleteGroupsRequest::default().with_groups_names(vec![GroupId(text(&self.0))]))
    }

    fn read(&self, response: DeleteGroupsResponse) -> Result<(), Refusal> {
        for result in &response.results {
            verdict(result.error_code, None)?;
        }
        Ok(())
    }
}
