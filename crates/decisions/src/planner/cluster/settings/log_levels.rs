//! Sets the log levels of the resource on the running nodes. A process forgets them when it ends, so each new process
//! is checked when it's ready, and all of them every few minutes: Kafka creates some loggers later. Nothing here may
//! fail a reconciliation.

use crate::model::Node;
use crate::model::settings::log_levels::{AUTHORIZER, covers};
use crate::model::text::short_list;
use crate::model::time::age::is_recent;
use crate::planner::cluster::action::{Action, LogLevelChange, Plan};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::report::{LogLevelCheck, LogLevels};
use crate::planner::cluster::snapshot::live::Read;
use crate::planner::settings::log_levels::{self, DesiredLevels, Levels};
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{AUDIT_UNTIL, LogLevel};
use std::collections::{BTreeMap, BTreeSet};

/// Interval of the checks while all nodes have the wanted levels.
const CHECK_INTERVAL: SignedDuration = SignedDuration::from_mins(5);

/// Interval of the checks while a node doesn't answer.
const RETRY_INTERVAL: SignedDuration = SignedDuration::from_secs(30);

const MAX_LISTED_LOGGERS: usize = 5;

/// Reads nothing while the last result is valid, or if the resource never named a logger.
pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let cluster = &input.cluster;
    let last = input.report.log_levels.as_ref();
    let former = last
        .map(|last| &last.set)
        .or(input.status().map(|status| &status.loggers));

    let audit_until = input
        .annotation(AUDIT_UNTIL)
        .and_then(|text| text.parse::<Timestamp>().ok());
    let is_audited = audit_until.is_some_and(|until| input.now < until);
    let mut levels = cluster.log_levels.clone();
    if is_audited {
        levels.insert(AUTHORIZER.to_owned(), LogLevel::Debug);
    }

    let mut names: BTreeSet<String> = levels.keys().chain(former.into_iter().flatten()).cloned().collect();
    // Also after that time: an earlier process may have raised the level, and ended before it wrote the status.
    if audit_until.is_some() {
        names.insert(AUTHORIZER.to_owned());
    }
    if names.is_empty() || input.kafka().is_none() {
        return;
    }

    // Nodes that aren't ready may not answer for a long time.
    let process = |node: &Node<'_>| {
        let pod = input.pod(node).filter(|pod| pod.ready && !pod.terminating)?;
        Some((node.id, pod.process.clone()?))
    };
    let running: BTreeMap<i32, String> = input.nodes().iter().filter_map(process).collect();
    if running.is_empty() || last.is_some_and(|last| last.is_audited == is_audited && is_valid(last, input, &running)) {
        return;
    }

    let managed: Vec<String> = names.into_iter().collect();
    let wanted = DesiredLevels {
        levels: &levels,
        audit: cluster.security.audit,
        managed: &managed,
    };
    plan.reads.insert(Read::LogLevels(running.keys().copied().collect()));

    let mut nodes = BTreeMap::new();
    let mut changes_by_node = BTreeMap::new();
    for (id, process) in running {
        let loggers = input.live.log_levels.get(&id);
        let has_logger = |name: &&String| loggers.into_iter().flatten().any(|(logger, _)| covers(name, logger));
        let known = cluster.log_levels.keys().filter(has_logger).cloned().collect();
        let changes = loggers.map(|loggers| log_levels::changes(&wanted, loggers));
        if let Some((changes, loggers)) = changes.as_ref().zip(loggers)
            && !changes.is_empty()
        {
            let is_put_back = |logger: &str, level: &str| match last_check(input, id, &process) {
                Some((last, check)) => was_settled(last, check, input, is_audited),
                None => !log_levels::is_as_at_start(wanted.audit, logger, level),
            };
            let change = LogLevelChange {
                levels: changes.clone(),
                put_back: describe_put_back(id, changes, loggers, is_put_back),
            };
            changes_by_node.insert(id, change);
        }
        nodes.insert(
            id,
            LogLevelCheck {
                process,
                changes,
                known,
            },
        );
    }

    // If Kafka doesn't apply a change, the same one is found again. It's repeated after the usual interval only.
    let on_the_way = changes_by_node
        .keys()
        .any(|id| last.and_then(|last| last.nodes.get(id)) != nodes.get(id));
    let all_answered = nodes.values().all(|node| node.changes.is_some());
    let is_unknown = |name: &&String| all_answered && !nodes.values().any(|node| node.known.contains(*name));

    // A logger that has left the resource stays managed until all nodes have their former levels back.
    let mut set = managed;
    if all_answered && changes_by_node.is_empty() {
        set.retain(|name| levels.contains_key(name));
    }

    plan.report.log_levels = Some(LogLevels {
        at: input.now,
        generation: cluster.generation,
        set,
        unknown: cluster.log_levels.keys().filter(is_unknown).cloned().collect(),
        on_the_way,
        is_audited,
        nodes,
    });

    if !changes_by_node.is_empty() {
        plan.push(Action::SetLogLevels(changes_by_node));
    }
}

/// `None` for a new process, of the node or of the operator.
fn last_check<'a>(input: &'a ClusterInput, node: i32, process: &str) -> Option<(&'a LogLevels, &'a LogLevelCheck)> {
    let last = input.report.log_levels.as_ref()?;
    let check = last.nodes.get(&node).filter(|check| check.process == process)?;
    Some((last, check))
}

/// Whether the node had the levels that are still wanted.
fn was_settled(last: &LogLevels, check: &LogLevelCheck, input: &ClusterInput, is_audited: bool) -> bool {
    last.generation == input.cluster.generation
        && last.is_audited == is_audited
        && check.changes.as_ref().is_some_and(Levels::is_empty)
}

/// Levels are set after each start and edit, which needs no event. `is_put_back` gets a logger and its present level.
fn describe_put_back(
    node: i32,
    changes: &Levels,
    loggers: &Levels,
    is_put_back: impl Fn(&str, &str) -> bool,
) -> Option<String> {
    let described = changes.iter().filter_map(|(logger, new)| {
        let old = loggers.get(logger).filter(|old| is_put_back(logger, old))?;
        Some(format!("{logger} from {old} to {new}"))
    });
    let described: Vec<String> = described.collect();
    let described = short_list(described.into_iter(), MAX_LISTED_LOGGERS).join(", ");
    (!described.is_empty()).then(|| format!("log levels of node {node}: changed {described} to match the resource"))
}

fn is_valid(last: &LogLevels, input: &ClusterInput, running: &BTreeMap<i32, String>) -> bool {
    let is_same = |(id, process): (&i32, &String)| last.nodes.get(id).is_some_and(|known| known.process == *process);
    let all_answered = last.nodes.values().all(|known| known.changes.is_some());
    let interval = if all_answered { CHECK_INTERVAL } else { RETRY_INTERVAL };

    last.generation == input.cluster.generation
        && !last.on_the_way
        && running.iter().all(is_same)
        && is_recent(last.at, interval, input.now)
}
