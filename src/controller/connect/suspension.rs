//! Stops the connectors that write while `protectDisks` could cost them records, and resumes them afterwards. Pure.

use productionkafka_api::{ConnectorState, KafkaConnector};
use productionkafka_decisions::planner::connect::writers::may_write;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::ConnectorReason;
use productionkafka_transfer::connect::{Connector, State};

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Suspension {
    Lasts,
    /// The connector is resumed with the settings that it has, even if those of its spec are rejected.
    Ends,
}

impl Suspension {
    pub fn of(resource: &KafkaConnector, live: Option<&Connector>, must_stop: bool) -> Option<Self> {
        if resource.spec.state != ConnectorState::Running || !may_write(resource) {
            return None;
        }
        if must_stop {
            return Some(Self::Lasts);
        }

        // Workers that have just started haven't assigned the connector yet.
        let was_suspended = resource.status.as_ref().is_some_and(|status| status.suspended);
        let may_be_stopped = matches!(live?.instance.state, State::Stopped | State::Unassigned);
        (was_suspended && may_be_stopped).then_some(Self::Ends)
    }

    pub fn state(self, cluster: &str) -> ReadyState {
        let message = match self {
            Self::Lasts => format!(
                "wait: protectDisks stops this connector, because the volumes of ProductionKafka {cluster} are nearly \
                 full; it continues by itself once they have room"
            ),
            Self::Ends => format!("wait: ProductionKafka {cluster} accepts writes again, and the connector is resumed"),
        };
        ReadyState::waiting(ConnectorReason::WritesDenied, &message)
    }
}
