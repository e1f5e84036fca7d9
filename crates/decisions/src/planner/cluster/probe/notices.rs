//! The sentences for what clients see. They follow from the status alone, so `status` also shows those that another
//! cause hides in `nextAction`.

use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::rolling_update::node_list;
use productionkafka_api::{NodePhase, NodeStatus, ProbeFailure, ProbeFault, ProbeStatus, ProductionKafkaStatus};

/// `stop`: the command line that stops a node.
pub fn notices(status: &ProductionKafkaStatus, stop: impl Fn(i32) -> String) -> Vec<Notice> {
    let cure = |ids: &[i32]| cure(status, ids, &stop);
    let probe = status.probe.clone().unwrap_or_default();
    let replication = status.replication.as_ref();
    let mut all = Vec::new();

    let hanging = probe.failing_leaders(ProbeFault::NoAnswer);
    if !hanging.is_empty() {
        let problem = format!("writes to {} get no answer, as with a hanging disk", brokers(hanging));
        all.push(Cause::BrokerHangs.with(advise(&problem, cure(hanging), "check the volumes")));
    }

    let mut isolated = probe.failing_leaders(ProbeFault::NotReplicated).to_vec();
    if isolated.is_empty() {
        isolated.extend(replication.and_then(|all| all.isolated_leader));
    }
    if !isolated.is_empty() {
        let problem = format!(
            "writes with acks=all to {} fail, because its followers can't reach it",
            brokers(&isolated)
        );
        let otherwise = "check the network between the brokers";
        all.push(Cause::LeaderIsolated.with(advise(&problem, cure(&isolated), otherwise)));
    }

    all.extend(of_listeners(&probe, cure));
    all.extend(probe.slow_broker.map(|id| {
        let problem = format!("broker {id} is slow, and writes with acks=all wait for it");
        Cause::BrokerSlow.with(advise(&problem, cure(&[id]), "check its CPU, disk and network"))
    }));
    all
}

/// The cure comes first, because the first line of `status` has only the beginning of a long message.
pub fn advise(problem: &str, cure: Option<String>, otherwise: &str) -> String {
    match cure {
        Some(cure) => format!("{cure}: {problem}"),
        None => format!("{problem}; {otherwise}"),
    }
}

/// The one advice for a sick broker. A demotion is no cure: writes wait for a slow follower, followers that are out of sync
/// can't take over, and clients ask any broker for metadata. A restart waits for the broker, and keeps it on its machine.
///
/// `None` unless one broker is sick, and the other nodes can take over.
pub fn cure(status: &ProductionKafkaStatus, sick: &[i32], stop: impl Fn(i32) -> String) -> Option<String> {
    let &[id] = sick else { return None };

    let mut others = status.nodes.iter().filter(|node| node.id != id);
    let do_others_run = others.all(|node| node.phase == NodePhase::Running);
    let has_other_broker = status.brokers.is_none_or(|all| all.desired > 1);
    let is_only_suspect = status.probe.as_ref().is_none_or(|probe| {
        let of_single_brokers = probe.failures.iter().filter(|failure| failure.brokers.len() == 1);
        let mut suspects = of_single_brokers
            .flat_map(|failure| &failure.brokers)
            .chain(&probe.slow_broker);
        suspects.all(|suspect| *suspect == id)
    });

    (do_others_run && has_other_broker && is_only_suspect).then(|| format!("run {}", stop(id)))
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
        let otherwise = "check the way from clients to the listener";
        Cause::ListenerFailing.with(advise(&sentence(failure), cure(&failure.brokers), otherwise))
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
