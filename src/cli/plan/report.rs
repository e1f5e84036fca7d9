//! Prints a plan as text or as a JSON document. Decides nothing, and shows only values that the plan contains.

use crate::controller::dry_run::{
    LoadChange, ObjectAction, ObjectChange, PodRestart, Preview, ReplicaMove, SettingChange, Verdict, VolumeMove,
    VoterAction,
};
use productionkafka_decisions::model::validate::findings;
use productionkafka_decisions::planner::capacity::units::Bytes;
use productionkafka_runtime::printable;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// Exit code, for scripts.
pub(crate) const fn code(verdict: Verdict) -> u8 {
    match verdict {
        Verdict::Nothing => 0,
        Verdict::Changes => 2,
        Verdict::Held => 3,
    }
}

/// Maximum number of settings or fields in one line.
const MAX_LISTED: usize = 6;

/// The output of `-o json`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Document<'a> {
    verdict: Verdict,
    exit_code: u8,
    #[serde(flatten)]
    plan: &'a Preview,
}

impl<'a> Document<'a> {
    pub fn of(plan: &'a Preview) -> Self {
        let verdict = plan.verdict();
        Self {
            verdict,
            exit_code: code(verdict),
            plan,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Detail {
    Brief,
    /// With all objects.
    Full,
}

/// The whole plan as text, for an edit that comes from no file.
pub(crate) fn text(plan: &Preview) -> String {
    let mut text = format!("{}/{}: {}\n", plan.namespace, plan.name, summary_line(plan));

    let findings = plan
        .findings
        .iter()
        .map(|finding| format!("{}: {}", finding.path, finding.message));
    section(&mut text, "invalid", findings);
    section(&mut text, "warnings", plan.warnings.iter().map(ToString::to_string));

    section(&mut text, "objects", plan.objects.iter().map(object));
    text + &effect_sections(plan)
}

/// The plan without its findings and warnings, which the caller prints with their files and lines.
pub(super) fn of_manifest(plan: &Preview, changed_fields: &[String], detail: Detail) -> String {
    let mut text = format!("{}/{}: {}\n", plan.namespace, plan.name, summary_line(plan));
    section(&mut text, "fields that change", changed_fields.iter().cloned());

    // Without an edit, only the objects tell what has drifted.
    if detail == Detail::Full || plan.exists && changed_fields.is_empty() {
        section(&mut text, "objects", plan.objects.iter().map(object));
    }
    text + &effect_sections(plan)
}

/// What happens in Kafka, in the order in which it happens.
fn effect_sections(plan: &Preview) -> String {
    let mut text = String::new();
    section(
        &mut text,
        "settings that Kafka applies without a restart",
        plan.settings.iter().map(setting),
    );

    let nodes = plan
        .nodes
        .iter()
        .map(|node| format!("node {} {}", node.node, node.change));
    section(&mut text, "nodes", nodes);

    let voters = plan.voters.iter().map(|voter| match voter.action {
        VoterAction::Add => format!("add controller {}", voter.node),
        VoterAction::Remove => format!("remove controller {}", voter.node),
        VoterAction::RestartLeader => format!("restart controller {}, so that the other one leads", voter.node),
    });
    section(&mut text, "voters, in this order", voters);
    section(&mut text, "replicas that move", moves(&plan.moves));
    section(
        &mut text,
        "replicas that move between the volumes of a broker",
        volume_moves(&plan.volume_moves),
    );
    section(
        &mut text,
        "load of each broker, in percent of a fair share",
        loads(plan),
    );

    if plan.dynamic_quorum {
        let dynamic = "kraft.version from 0 to 1: the quorum becomes dynamic, which can't be undone; then nodes \
                       restart without the list of voters";
        section(&mut text, "quorum", [dynamic.to_owned()]);
    }

    section(&mut text, "restarts, in this order", restarts(plan));
    let blocked = plan
        .left
        .iter()
        .map(|restart| format!("{}: {}", restart.pod, why(restart)));
    section(&mut text, "restarts that are blocked", blocked);

    let others = plan.other_restarts.iter().map(|restart| {
        let pods = restart.pods.join(", ");
        format!("{} {}: {pods} ({})", restart.kind, restart.name, restart.reason)
    });
    section(&mut text, "other pods that restart or stop", others);

    let disks = plan.disks.iter().map(|id| format!("node {id}"));
    section(&mut text, "new volumes, one node at a time, each with a restart", disks);

    let levels = plan.levels.iter().map(|level| {
        let who = if level.automatic {
            "after the soak"
        } else {
            "manually: spec.upgrade.finalize is Manual"
        };
        format!("{} from {} to {}, {who}", level.feature, level.from, level.to)
    });
    section(&mut text, "feature levels", levels);

    let capacity = plan.capacity.iter();
    let changes = capacity.clone().flat_map(|capacity| &capacity.changes).map(setting);
    let shortages = capacity.flat_map(|capacity| &capacity.shortages);
    let shortages = shortages.map(|lack| format!("the workload is missing {lack}"));
    section(&mut text, "capacity", changes.chain(shortages));

    let holds = plan.holds.iter().map(|hold| match &hold.before {
        Some(pod) => format!("before {pod}: {}", hold.why),
        None => hold.why.clone(),
    });
    section(&mut text, "what blocks now", holds);
    let warnings: Vec<String> = plan.warnings.iter().map(ToString::to_string).collect();
    let unknown = plan
        .notes
        .iter()
        .filter(|note| !plan.lost_access.contains(note) && !warnings.contains(note));
    section(&mut text, "not known", unknown.cloned());
    text
}

fn moves(all: &[ReplicaMove]) -> Vec<String> {
    let line = |replica_move: &ReplicaMove| {
        format!(
            "{}: {:?} → {:?}",
            replica_move.partition, replica_move.from, replica_move.to
        )
    };
    let bytes = Bytes(all.iter().map(|replica_move| replica_move.bytes).sum());
    let total =
        (all.len() > MAX_LISTED).then(|| format!("and {} more; {bytes} are copied in all", all.len() - MAX_LISTED));
    all.iter().take(MAX_LISTED).map(line).chain(total).collect()
}

fn volume_moves(all: &[VolumeMove]) -> impl Iterator<Item = String> {
    let mut by_broker: BTreeMap<i32, Vec<&VolumeMove>> = BTreeMap::new();
    for next in all {
        by_broker.entry(next.broker).or_default().push(next);
    }

    by_broker.into_iter().map(|(broker, moves)| {
        let partitions: Vec<String> = moves.iter().map(|next| next.partition.clone()).collect();
        let bytes = Bytes(moves.iter().map(|next| next.bytes).sum());
        format!("broker {broker} copies {bytes}: {}", abbreviated(&partitions))
    })
}

fn loads(plan: &Preview) -> Vec<String> {
    let line = |loads: &[LoadChange]| {
        let change = |load: &LoadChange| format!("   {} {:>3} → {:>3}", load.load, load.before, load.after);
        Some(format!(
            "broker {}{}",
            loads.first()?.broker,
            loads.iter().map(change).collect::<String>()
        ))
    };
    let brokers = plan.loads.chunk_by(|left, right| left.broker == right.broker);

    let bytes = Bytes(plan.moves.iter().map(|next| next.bytes).sum());
    let total = (!plan.loads.is_empty()).then(|| format!("{bytes} are copied between brokers"));
    brokers
        .filter_map(line)
        .chain(total)
        .chain(plan.rebalance_notes.clone())
        .collect()
}

pub(super) fn section(text: &mut String, title: &str, lines: impl IntoIterator<Item = String>) {
    let mut lines = lines.into_iter().peekable();
    if lines.peek().is_none() {
        return;
    }

    let _ = writeln!(text, "{title}:");
    for line in lines {
        // A line break in a name could forge a line of the plan, or a command of GitHub Actions.
        let _ = writeln!(text, "  {}", printable::line(&line));
    }
}

fn summary_line(plan: &Preview) -> String {
    let counted = |count: usize, one: &str, many: &str| match count {
        0 => None,
        1 => Some(format!("1 {one}")),
        count => Some(format!("{count} {many}")),
    };

    if !plan.findings.is_empty() {
        return counted(plan.findings.len(), "finding", "findings").unwrap_or_default();
    }
    if plan.verdict() == Verdict::Nothing {
        return "nothing would change".to_owned();
    }

    let pods = plan.restarts.iter().map(|step| step.pods.len()).sum::<usize>() + plan.left.len();
    let other_pods = plan.other_restarts.iter().map(|restart| restart.pods.len()).sum();
    let is_idle_rebalance = !plan.loads.is_empty() && plan.moves.is_empty() && plan.volume_moves.is_empty();
    let parts = [
        (!plan.exists).then(|| "a new cluster".to_owned()),
        counted(plan.objects.len(), "object", "objects"),
        counted(plan.settings.len(), "dynamic setting", "dynamic settings"),
        counted(
            plan.nodes.len(),
            "node is added, removed or changes its vote",
            "nodes are added, removed or change their vote",
        ),
        counted(plan.moves.len(), "partition moves", "partitions move"),
        is_idle_rebalance.then(|| "no partition moves".to_owned()),
        counted(
            plan.volume_moves.len(),
            "replica changes its volume",
            "replicas change their volume",
        ),
        Some(counted(pods, "restart", "restarts").unwrap_or_else(|| "no restart".to_owned())),
        counted(other_pods, "other pod restarts or stops", "other pods restart or stop"),
        (plan.verdict() == Verdict::Held).then(|| "held".to_owned()),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

fn object(change: &ObjectChange) -> String {
    let sign = match change.action {
        ObjectAction::Create => '+',
        ObjectAction::Change => '~',
        ObjectAction::Delete => '-',
    };
    let name = format!("{sign} {} {}", change.kind, change.name);
    if change.fields.is_empty() {
        name
    } else {
        format!("{name}: {}", abbreviated(&change.fields))
    }
}

fn setting(change: &SettingChange) -> String {
    let old = change.old.as_deref().unwrap_or("(not set)");
    let new = change.new.as_deref().unwrap_or("(not set)");
    let why = change.why.map_or_default(|why| format!(" ({why})"));
    format!(
        "{} {} → {}{why}",
        change.key,
        shortened_beside(old, new),
        shortened_beside(new, old)
    )
}

/// Long values, such as the list of listeners, often differ only after the part that fits.
fn shortened_beside(value: &str, other: &str) -> String {
    const CHARACTERS_BEFORE: usize = 20;

    if shortened(value) != shortened(other) || value == other {
        return shortened(value);
    }
    let shared = value
        .chars()
        .zip(other.chars())
        .take_while(|(left, right)| left == right)
        .count();
    let rest: String = value.chars().skip(shared.saturating_sub(CHARACTERS_BEFORE)).collect();
    format!("…{}", shortened(&rest))
}

fn restarts(plan: &Preview) -> Vec<String> {
    let mut lines = Vec::new();
    for (index, step) in plan.restarts.iter().enumerate() {
        for (position, pod) in step.pods.iter().enumerate() {
            let number = if position == 0 {
                format!("{}.", index + 1)
            } else {
                "   together with".to_owned()
            };
            lines.push(format!("{number} {}: {}", pod.pod, why(pod)));
        }
        lines.extend(step.warnings.iter().map(|warning| format!("   {warning}")));
    }
    lines
}

fn why(pod: &PodRestart) -> String {
    let parts = abbreviated(&pod.parts);
    if pod.settings.is_empty() {
        return parts;
    }
    let settings: Vec<String> = pod.settings.iter().map(setting).collect();
    format!("{parts}: {}", abbreviated(&settings))
}

/// The JSON has whole values.
pub(super) fn shortened(value: &str) -> String {
    const MAX_BYTES: usize = 60;
    findings::shortened(value.to_owned(), MAX_BYTES)
}

fn abbreviated(all: &[String]) -> String {
    let shown = all.iter().take(MAX_LISTED).cloned().collect::<Vec<_>>().join(", ");
    match all.len().saturating_sub(MAX_LISTED) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}

#[cfg(test)]
mod tests;
