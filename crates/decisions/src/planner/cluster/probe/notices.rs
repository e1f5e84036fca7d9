//! The sentences for what clients see. They follow from the status alone, so `status` also shows those that another
//! cause hides in `nextAction`.

use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::rolling_update::node_list;
use productionkafka_api::{
    NodePhase, NodeStatus, ProbeFailure, ProbeFault, ProbeInterruptions, ProbeStatus, ProductionKafkaStatus,
};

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
    all.extend(probe.interruptions.map(|found| {
        let cure = found.broker.and_then(|id| cure(&[id]));
        let otherwise = "check for long garbage collections, throttled disks and lost packets";
        Cause::ClientsInterrupted.with(advise(&interruptions(found), cure, otherwise))
    }));
    all.extend(probe.out_of_reach.first().map(|failure| {
        let problem = out_of_reach(failure);
        Cause::ProbeCutOff.with(format!(
            "{problem}; try a new client, and check the operator's network policies"
        ))
    }));
    all
}

pub fn interruptions(found: ProbeInterruptions) -> String {
    let cause = found.broker.map_or_else(
        || "short outages keep coming back".to_owned(),
        |id| format!("broker {id} keeps pausing"),
    );
    let percent = found.bad_percent;
    format!("{cause}, and clients have failed in at least {percent} % of the last five minutes")
}

pub fn out_of_reach(failure: &ProbeFailure) -> String {
    let brokers = brokers(&failure.brokers);
    match &failure.listener {
        Some(listener) => format!("only the operator can't reach listener {listener} of {brokers}"),
        None => format!("only the operator can't reach {brokers}"),
    }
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
    let is_only_suspect = status.probe.as_ref().is_none_or(|probe| {
        let of_single_brokers = probe.failures.iter().filter(|failure| failure.brokers.len() == 1);
        let pausing = probe.interruptions.iter().flat_map(|found| &found.broker);
        let mut suspects = of_single_brokers
            .flat_map(|failure| &failure.brokers)
            .chain(&probe.slow_broker)
            .chain(pausing);
        suspects.all(|suspect| *suspect == id)
    });

    (do_others_run && is_only_suspect && can_be_spared(status, id)).then(|| format!("run {}", stop(id)))
}

/// Whether the cluster has enough replicas and voters that `stop` can accept this broker.
pub fn can_be_spared(status: &ProductionKafkaStatus, broker: i32) -> bool {
    let has_other_broker = status.brokers.is_none_or(|all| all.desired > 1);
    let mut replication = status.replication.iter();
    let has_spare_replicas = replication.all(|all| !all.brokers_without_spare.contains(&broker));
    let voters = status.quorum.as_ref().map_or_default(|quorum| quorum.voters.as_slice());
    let has_spare_voter = voters.len() > 2 || voters.iter().all(|voter| voter.id != broker);

    has_other_broker && has_spare_replicas && has_spare_voter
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
