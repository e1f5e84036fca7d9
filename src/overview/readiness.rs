//! What the overview says while brokers aren't ready: progress while a cluster or a new broker starts, and an outage if
//! no other broker serves.

use super::blocked_start;
use super::entry::{Diagnosis, Health};
use super::runbook::Runbook;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{NodePhase, NodeStatus, ProductionKafkaStatus};
use productionkafka_decisions::planner::cluster::cause::Cause;
use productionkafka_decisions::planner::cluster::status::first_start::{is_first_start, is_waking, unready_since};
use productionkafka_decisions::planner::cluster::status::{VOTERS_BEHIND, VOTERS_MISSING};
use productionkafka_decisions::planner::rolling_update::POD_START_TIMEOUT;

const NO_BROKER: &str = "no broker is ready";

/// The only broker of a cluster usually restarts within this time.
const RESTART_TIME: SignedDuration = SignedDuration::from_secs(30);

const NO_BROKER_REASON: &str = "NoBroker";
pub const UNDER_MIN_ISR: &str = "UnderMinIsr";

/// Whether every cluster has this problem until its nodes have started.
fn is_usual_at_start(reason: &str) -> bool {
    match reason.parse::<Cause>() {
        Ok(cause) => cause.properties().is_usual_at_start,
        Err(_) => [UNDER_MIN_ISR, VOTERS_BEHIND, VOTERS_MISSING].contains(&reason),
    }
}

fn is_starting(status: &ProductionKafkaStatus, now: Timestamp) -> bool {
    is_first_start(status, now) || is_waking(status, now)
}

/// Whether the cluster only waits for brokers that were added, and these aren't late.
fn is_adding_brokers(status: &ProductionKafkaStatus, now: Timestamp) -> bool {
    let is_in_sync = matches!(&status.replication, Some(all) if all.offline == 0 && all.under_replicated == 0);
    let is_in_time = unready_since(status).is_some_and(|since| now.duration_since(since) < POD_START_TIMEOUT);

    let mut down = status.nodes.iter().filter(|node| node.phase != NodePhase::Running);
    is_in_sync && is_in_time && down.all(is_new_broker)
}

/// A broker that has crashed stays in sync until Kafka fences it, but the status still has the usage of its volumes.
fn is_new_broker(node: &NodeStatus) -> bool {
    let starts = matches!(
        node.phase,
        NodePhase::Missing | NodePhase::Pending | NodePhase::Starting
    );
    starts && !node.is_controller() && node.volumes.iter().all(|volume| volume.used_percent.is_none())
}

/// While the cluster or a new broker starts, the usual problems of a start are only progress.
pub fn excuse_start(all: &mut [Diagnosis], status: &ProductionKafkaStatus, now: Timestamp) {
    let is_excused: fn(&str) -> bool = if is_starting(status, now) {
        is_usual_at_start
    } else if is_adding_brokers(status, now) {
        |reason| reason == Cause::NodesStarting.reason()
    } else {
        return;
    };

    for diagnosis in all {
        if is_excused(&diagnosis.reason) {
            diagnosis.health = Health::Progressing;
            diagnosis.runbook = None;
        }
    }
}

/// Without a broker, no listener works, and nobody counts offline partitions.
pub fn no_broker(status: &ProductionKafkaStatus, now: Timestamp) -> Option<Diagnosis> {
    if status.brokers?.ready > 0 || is_starting(status, now) {
        return None;
    }

    let brokers = || status.nodes.iter().filter(|node| node.is_broker());
    let has_lasted = unready_since(status).is_some_and(|since| now.duration_since(since) >= RESTART_TIME);
    let broker = match brokers().find(|node| node.phase == NodePhase::Failing) {
        // A broker with a failed disk still answers, and the partitions say more.
        Some(_) if status.replication.is_some() => return None,
        Some(failing) => failing,
        // No planned restart stops all of several brokers.
        None if has_lasted || brokers().count() > 1 => brokers().next()?,
        None => return None,
    };

    let why = broker.message.as_deref().unwrap_or_default();
    let message = format!("{NO_BROKER}; broker {}: {why}", broker.id);
    let runbook = blocked_start::runbook([broker]).unwrap_or(Runbook::BrokerFailure);
    Some(Diagnosis::new(Health::Critical, NO_BROKER_REASON, message).see(runbook))
}

/// A critical cause stays the headline, but it must also say that no broker is ready.
pub fn name_outage_in_headline(all: &mut [Diagnosis]) {
    let is_outage = |diagnosis: &Diagnosis| diagnosis.reason == NO_BROKER_REASON;
    if !all.iter().any(is_outage) {
        return;
    }

    let headline = all.iter_mut().find(|diagnosis| diagnosis.health == Health::Critical);
    if let Some(headline) = headline
        && !is_outage(headline)
    {
        headline.message = format!("{NO_BROKER}; {}", headline.message);
    }
}
