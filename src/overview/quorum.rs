//! What the overview says about the controllers.

use super::entry::{Diagnosis, Fact, Health, Topic};
use super::text::{count, number};
use productionkafka_api::{Condition, ProductionKafkaStatus};
use productionkafka_decisions::planner::cluster::status::{NODE_HOLDS_MAJORITY, RACK_HOLDS_MAJORITY};

pub fn fact(status: &ProductionKafkaStatus) -> Option<Fact> {
    let quorum = status.quorum.as_ref()?;
    let Some(leader) = quorum.leader_id else {
        let logs = quorum.survivors.iter().map(|log| {
            format!(
                "controller {}: epoch {}, offset {}",
                log.id,
                log.epoch,
                number(log.log_end_offset)
            )
        });
        return Some(Fact::new(Topic::Quorum, "no active controller", logs));
    };

    let leads = format!("controller {leader} leads, epoch {}", quorum.leader_epoch);
    let behind = quorum
        .voters
        .iter()
        .filter(|voter| !voter.caught_up)
        .map(|voter| format!("controller {} is behind", voter.id));
    let value = format!("{}, may lose {}", count(quorum.voters.len(), "voter"), quorum.tolerates);
    let risk = place_with_majority(status).map(|(_, condition)| condition.message.clone());
    Some(Fact::new(
        Topic::Quorum,
        value,
        [risk.unwrap_or(leads)].into_iter().chain(behind),
    ))
}

/// The cluster stays healthy, because a small Kubernetes cluster may have no other place for its controllers.
pub fn name_risk_in_headline(all: &mut [Diagnosis], status: &ProductionKafkaStatus) {
    let Some((place, _)) = place_with_majority(status) else {
        return;
    };
    for diagnosis in all.iter_mut().filter(|diagnosis| diagnosis.health == Health::Healthy) {
        diagnosis.message = format!("{}, but one {place} holds the quorum", diagnosis.message);
    }
}

/// The kind of place whose loss would end the quorum, and the condition that names it.
fn place_with_majority(status: &ProductionKafkaStatus) -> Option<(&'static str, &Condition)> {
    status
        .conditions
        .iter()
        .find_map(|condition| match condition.reason.as_str() {
            NODE_HOLDS_MAJORITY => Some(("Kubernetes node", condition)),
            RACK_HOLDS_MAJORITY => Some(("rack", condition)),
            _ => None,
        })
}
