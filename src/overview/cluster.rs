//! The entry of a `ProductionKafka`.

use super::cluster_problems::{diagnose, first_step};
use super::entry::{Entry, Fact, Health, Kind, Node, Topic, command};
use super::runbook::Runbook;
use super::text::{age, brokers, count};
use super::{clients, consumers, dependents, partitions, quorum};
use jiff::Timestamp;
use productionkafka_api::{
    ConditionType, NodePhase, NodeStatus, ProductionKafka, ProductionKafkaStatus, RebalancePhase, RolloutPhase,
};
use productionkafka_decisions::planner::cluster::cause::Cause;
use productionkafka_decisions::planner::cluster::status::{has_shared_disk, summary};
use productionkafka_decisions::planner::rolling_update::node_list;

pub fn entry(resource: &ProductionKafka, now: Timestamp) -> Entry {
    let status = &resource.status.clone().unwrap_or_default();
    let explained = |fact: Fact, runbook| Fact {
        runbook: Some(runbook),
        command: first_step(runbook, status).map(|words| command(&words, &resource.metadata)),
        ..fact
    };
    let is_outdated = summary::is_outdated(status);
    let known = |fact: Option<Fact>, topic, runbook| {
        let fact = if is_outdated { None } else { fact };
        Some(explained(
            fact.unwrap_or_else(|| Fact::new(topic, Fact::UNKNOWN, [])),
            runbook,
        ))
    };

    let facts = [
        restarts_fact(status, now).map(|fact| explained(fact, Runbook::Upgrade)),
        upgrade_fact(status),
        rebalance(status, now),
        status
            .probe
            .as_ref()
            .map(|probe| explained(clients::fact(probe), Runbook::Probe)),
        known(
            status.replication.as_ref().map(partitions::fact),
            Topic::Partitions,
            Runbook::UnderReplicatedPartitions,
        ),
        known(quorum::fact(status), Topic::Quorum, Runbook::QuorumLoss),
        known(disks_fact(status), Topic::Disks, Runbook::DiskFull),
        known(certificates(status), Topic::Certificates, Runbook::CertificateExpiry),
        consumers::fact(&status.lagging_groups, status.lag_unknown.as_deref(), now)
            .map(|fact| explained(fact, Runbook::ConsumerLag)),
        status.not_ready.as_ref().map(dependents::fact),
        unknown_load(status).map(|fact| explained(fact, Runbook::SlowRequests)),
    ];

    let applications = status.applications.iter().filter(|_| !is_outdated);
    let of_applications = applications.flat_map(|found| super::applications::problems(found, now));

    let version = match &status.kafka_version {
        Some(runs) if *runs != resource.spec.version => format!("{runs} → {}", resource.spec.version),
        _ => resource.spec.version.clone(),
    };
    let ready = status.brokers.map_or_else(|| "?".to_owned(), |count| count.to_string());
    Entry {
        summary: format!("Kafka {version}, {ready} brokers"),
        facts: facts.into_iter().flatten().chain(of_applications).collect(),
        nodes: status
            .nodes
            .iter()
            .map(|node_status| node_overview(node_status, status))
            .collect(),
        replication: status.replication.clone(),
        lagging_groups: status.lagging_groups.clone(),
        conditions: status.conditions.clone(),
        ..Entry::new(
            Kind::ProductionKafka,
            &resource.metadata,
            diagnose(resource, status, now),
        )
    }
}

fn node_overview(node: &NodeStatus, status: &ProductionKafkaStatus) -> Node {
    let mut restarting = status.rollout.iter().flat_map(|rollout| &rollout.current);
    Node {
        health: match node.phase {
            NodePhase::Failing => Health::Critical,
            _ if restarting.any(|pod| pod.node == node.id) => Health::Progressing,
            NodePhase::Running if status.out_of_service.iter().any(|entry| entry.node == node.id) => Health::Paused,
            NodePhase::Running if node.message.is_none() => Health::Healthy,
            NodePhase::Hibernated | NodePhase::Stopped => Health::Paused,
            NodePhase::Unknown => Health::Unknown,
            NodePhase::Running | NodePhase::Missing | NodePhase::Pending | NodePhase::Starting | NodePhase::Fenced => {
                Health::Warning
            }
        },
        active_controller: node.phase != NodePhase::Unknown
            && status
                .quorum
                .as_ref()
                .is_some_and(|quorum| quorum.leader_id == Some(node.id)),
        restart_pending: !node.pending_reasons.is_empty()
            || status.rollout.iter().any(|rollout| rollout.queue.contains(&node.id)),
        status: node.clone(),
    }
}

fn restarts_fact(status: &ProductionKafkaStatus, now: Timestamp) -> Option<Fact> {
    let rollout = status.rollout.as_ref()?;
    let phase = match rollout.phase {
        RolloutPhase::Settled => return None,
        RolloutPhase::Rolling => "under way",
        RolloutPhase::Waiting => "blocked",
        RolloutPhase::Paused => "paused",
        RolloutPhase::Halted => "halted",
        RolloutPhase::RestoringLeaders => "restoring leaders",
    };

    let since = rollout
        .since
        .as_ref()
        .map_or_default(|since| format!(" for {}", age(since, now)));
    let is_in_headline = matches!(
        Cause::of(status),
        Some(
            Cause::RolloutHalted
                | Cause::EvictionBlocked
                | Cause::Rolling
                | Cause::RolloutWaiting
                | Cause::RestoringLeaders
                | Cause::Paused
                | Cause::MaintenanceWindowClosed
        )
    );
    let blocks = if is_in_headline {
        Vec::new()
    } else {
        rollout.blocked_by.clone()
    };
    let queue = (rollout.waiting > 0).then(|| {
        format!(
            "{} to go, next: {}",
            count(rollout.waiting, "node"),
            node_list(&rollout.queue)
        )
    });

    Some(Fact::new(
        Topic::Restarts,
        format!("{phase}{since}"),
        queue.into_iter().chain(blocks),
    ))
}

fn rebalance(status: &ProductionKafkaStatus, now: Timestamp) -> Option<Fact> {
    let moves = status
        .rebalance
        .as_ref()
        .filter(|moves| moves.phase != RebalancePhase::Finished)?;

    let left = format!(
        "{} to go, after {}",
        count(moves.replicas_left, "replica"),
        age(&moves.since, now)
    );
    Some(Fact::new(
        Topic::Rebalance,
        format!("{} % done", moves.percent),
        [left].into_iter().chain(moves.blocked_by.clone()),
    ))
}

/// Once the feature levels have risen, there is no way back to the previous version.
fn upgrade_fact(status: &ProductionKafkaStatus) -> Option<Fact> {
    let upgrade = status.upgrade.as_ref()?;
    Some(Fact::new(
        Topic::Upgrade,
        upgrade.next.as_ref()?,
        upgrade.message.clone(),
    ))
}

fn disks_fact(status: &ProductionKafkaStatus) -> Option<Fact> {
    let capacity = status.capacity.as_ref()?;
    let full = capacity
        .days_until_full
        .map(|days| format!("full in {}", count(days, "day")));
    let largest = capacity
        .largest_topics
        .first()
        .map(|share| format!("largest topic: {} ({} %)", share.topic, share.percent));

    // The status keeps the last value of a broker that is down, although its volume may have filled up since.
    let is_down = |node: &&NodeStatus| node.is_broker() && node.phase != NodePhase::Running;
    let down: Vec<i32> = status.nodes.iter().filter(is_down).map(|node| node.id).collect();
    let outdated = brokers(&down).map(|brokers| format!("the usage of {brokers} may be outdated"));

    let shared = has_shared_disk(status).then(|| "Kafka shares that disk, and other programs fill it".to_owned());

    Some(Fact::new(
        Topic::Disks,
        format!("the fullest at {} %", capacity.fullest_percent?),
        outdated.into_iter().chain(shared).chain(full).chain(largest),
    ))
}

fn certificates(status: &ProductionKafkaStatus) -> Option<Fact> {
    let valid = status
        .conditions
        .iter()
        .find(|condition| condition.is(ConditionType::CertificatesValid))?;
    Some(Fact::new(Topic::Certificates, &valid.reason, [valid.message.clone()]))
}

fn unknown_load(status: &ProductionKafkaStatus) -> Option<Fact> {
    let brokers = brokers(&status.broker_load.as_ref()?.unknown)?;
    Some(Fact::new(
        Topic::Load,
        Fact::UNKNOWN,
        [format!("the operator can't read the metrics of {brokers}")],
    ))
}
