//! The sentences for what clients see. They follow from the status alone, so `status` also shows those that another
//! cause hides in `nextAction`.

use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::rolling_update::node_list;
use productionkafka_api::{NodeStatus, ProbeFailure, ProbeFault, ProbeStatus, ProductionKafkaStatus};

/// `command`: the command line of a subcommand for one node.
pub fn notices(status: &ProductionKafkaStatus, command: impl Fn(&str, i32) -> String) -> Vec<Notice> {
    // Only other brokers can take over, and only from a few. A demotion cures none of these faults: writes wait for a
    // slow follower, followers that are out of sync can't take over, and clients ask any broker for metadata.
    let cure = |ids: &[i32]| match ids {
        [id] if status.brokers.is_none_or(|all| all.desired > 1) => Some(format!("run {}", command("stop", *id))),
        _ => None,
    };
    let probe = status.probe.clone().unwrap_or_default();
    let replication = status.replication.as_ref();
    let mut all = Vec::new();

    let hanging = probe.failing_leaders(ProbeFault::NoAnswer);
    if let Some(first) = hanging.first() {
        all.push(Cause::BrokerHangs.with(format!(
            "writes to {} get no answer, as with a hanging disk; {}",
            brokers(hanging),
            cure(hanging).unwrap_or_else(|| format!("run {}", command("restart", *first)))
        )));
    }

    let mut isolated = probe.failing_leaders(ProbeFault::NotReplicated).to_vec();
    if isolated.is_empty() {
        isolated.extend(replication.and_then(|all| all.isolated_leader));
    }
    if !isolated.is_empty() {
        all.push(Cause::LeaderIsolated.with(format!(
            "writes with acks=all to {} fail, because its followers can't reach it; {}",
            brokers(&isolated),
            cure(&isolated).unwrap_or_else(|| "check the network between the brokers".to_owned())
        )));
    }

    all.extend(of_listeners(&probe, cure));
    all.extend(probe.slow_broker.map(|id| {
        let advice = cure(&[id]).unwrap_or_else(|| "check its CPU, disk and network".to_owned());
        Cause::BrokerSlow.with(format!(
            "broker {id} is slow, and writes with acks=all wait for it; {advice}"
        ))
    }));
    all
}

fn of_listeners(probe: &ProbeStatus, cure: impl Fn(&[i32]) -> Option<String>) -> Vec<Notice> {
    if probe.cut_off {
        return vec![Cause::ProbeCutOff.with(
            "the probe reaches no listener of any broker, although writes work; if clients work, something blocks \
             the operator's own way, such as a network policy",
        )];
    }

    let is_of_broker = |failure: &&ProbeFailure| failure.listener.is_some() && failure.fault != ProbeFault::Dns;
    let failing = probe.failures.iter().find(is_of_broker);
    let dns = probe
        .dns_failure()
        .map(|failure| Cause::DnsFailing.with(format!("{}; check DNS, and leave Kafka running", sentence(failure))));
    let failing = failing.map(|failure| {
        let advice = cure(&failure.brokers).map(|cure| format!("; {cure}"));
        Cause::ListenerFailing.with(sentence(failure) + &advice.unwrap_or_default())
    });
    dns.into_iter().chain(failing).collect()
}

/// What fails, where, and how.
pub fn sentence(failure: &ProbeFailure) -> String {
    let brokers = brokers(&failure.brokers);
    let detail = &failure.detail;
    let Some(listener) = &failure.listener else {
        return match failure.fault {
            ProbeFault::NotReplicated => format!("writes to {brokers} aren't replicated"),
            _ => format!("writes to {brokers} get no answer"),
        };
    };

    let how = match failure.fault {
        ProbeFault::Dns => return format!("DNS doesn't resolve the names of listener {listener}: {detail}"),
        ProbeFault::Connection => "doesn't accept connections",
        ProbeFault::NoAnswer => "accepts connections, but doesn't answer",
        ProbeFault::Certificate => "fails the TLS handshake",
        ProbeFault::Login => "rejects the probe's login",
        ProbeFault::NotReplicated | ProbeFault::Error => "answers with an error",
    };
    format!("listener {listener} of {brokers} {how}: {detail}")
}

fn brokers(ids: &[i32]) -> String {
    match ids {
        [id] => format!("broker {id}"),
        [first, others @ ..] if others.len() >= 5 => format!("broker {first} and {} others", others.len()),
        _ => format!("brokers {}", node_list(ids)),
    }
}

/// Kubernetes only knows that the pod of a broker that hangs has turned unready, and may not even know that.
pub fn explain_hanging_nodes(probe: &ProbeStatus, nodes: &mut [NodeStatus]) {
    let hanging = probe.failing_leaders(ProbeFault::NoAnswer);
    for node in nodes.iter_mut().filter(|node| hanging.contains(&node.id)) {
        node.message = Some("the broker hangs, and its partitions take no writes".to_owned());
    }
}
