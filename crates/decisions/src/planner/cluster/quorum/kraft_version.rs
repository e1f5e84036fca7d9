//! Turns a static quorum into a dynamic one when a user requests it. The voters of a static quorum are listed in the
//! configuration (`controller.quorum.voters`, `kraft.version` 0). Kafka 4.1 and later support this change, and it can't
//! be undone (KIP-853).
//!
//! | Step                                                             | If it's repeated             |
//! |------------------------------------------------------------------|------------------------------|
//! | raise `kraft.version` to 1, after Kafka has validated it         | rejected or observed as done |
//! | remove the list once Kafka knows the directory ids of all voters | not done again               |
//! | restart the nodes without the list, in a normal rolling update   |                              |
//!
//! While the quorum is static, its voters aren't changed. It must not raise the level while a controller is down, is
//! behind, or runs another configuration than it should.

use crate::planner::cluster::action::{Action, Plan};
use crate::planner::cluster::cause::Cause;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::kafka::FETCH_TIMEOUT_MS;
use crate::planner::cluster::state::state_change::StateChange;
use productionkafka_api::DYNAMIC_QUORUM;

/// Feature that lets a quorum change its voters.
pub const KRAFT: &str = "kraft.version";

/// Directory id that Kafka reports for a voter whose volume it doesn't know: 16 zero bytes as base64url.
const UNKNOWN_DIRECTORY_ID: &str = "AAAAAAAAAAAAAAAAAAAAAA";

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let is_requested = input.annotation(DYNAMIC_QUORUM) == Some("true");
    let quorum = if input.features().is_some() {
        input.quorum()
    } else {
        None
    };

    let message = match quorum {
        Some(quorum) if input.level(KRAFT) >= Some(1) => {
            if let Some(voter) = quorum
                .voters
                .iter()
                .find(|voter| voter.directory_id == UNKNOWN_DIRECTORY_ID)
            {
                format!("Kafka doesn't know the disk of controller {} yet", voter.id)
            } else {
                plan.save(StateChange::VoterListRemoved);
                "nodes restart without the list of voters".to_owned()
            }
        }
        _ if !is_requested => return,
        None => "no controller answers".to_owned(),
        Some(quorum) => {
            let caught_up = quorum.caught_up(FETCH_TIMEOUT_MS);

            // The change can't be undone, so every node must be up to date and every voter caught up.
            if let Some(node) = input.nodes().iter().find(|node| !input.is_current(node)) {
                format!(
                    "the quorum becomes dynamic once node {} runs as the resource asks",
                    node.id
                )
            } else if let Some(voter) = quorum.voters.iter().find(|voter| !caught_up.contains(&voter.id)) {
                format!("the quorum becomes dynamic once controller {} is caught up", voter.id)
            } else {
                plan.push(Action::MakeQuorumDynamic);
                "the quorum becomes dynamic".to_owned()
            }
        }
    };

    plan.report_quorum(Cause::QuorumChanging, message);
}
