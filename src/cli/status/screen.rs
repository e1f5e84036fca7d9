//! An overview as text. The first line names the worst problem.

use super::headline::{self, Headline};
use crate::cli::output::terminal::{bold, coloured, plain, table};
use crate::overview::entry::{Entry, Node};
use crate::overview::runbook::Manual;
use crate::overview::snapshot::Overview;
use crate::overview::text::{count, shortened};

/// Limits that keep a large cluster on one screen.
const MAX_NODES: usize = 12;
const MAX_DETAILS: usize = 4;
const MAX_TOPICS_AND_USERS: usize = 10;

pub fn text(overview: &Overview, manual: &Manual) -> String {
    let Some(worst) = overview.items.first() else {
        return String::new();
    };

    let mut parts = vec![diagnosis_headline(worst, manual)];
    let mut listed: Vec<&Entry> = overview.items.iter().collect();
    if let [only] = *overview.roots() {
        parts.push(facts_table(only, overview, !std::ptr::eq(only, worst)));
        if !only.nodes.is_empty() {
            parts.push(nodes_table(only, overview));
        }
        listed.retain(|entry| !std::ptr::eq(*entry, only));
    }

    if !listed.is_empty() {
        let rows = listed.iter().map(|entry| {
            let health = entry.diagnosis.health;
            [
                plain(entry.title()),
                coloured(health, health),
                plain(&entry.diagnosis.reason),
                plain(&entry.summary),
            ]
        });
        parts.push(table(Some(["RESOURCE", "HEALTH", "REASON", "SUMMARY"]), rows));
    }

    parts.extend(topics_and_users(overview));
    parts.extend(overview.notes.iter().map(|note| format!("note: {}\n", plain(note))));
    parts.join("\n")
}

/// Only those with a problem.
fn topics_and_users(overview: &Overview) -> Option<String> {
    let all = overview.topics_and_users.iter();
    let problems: Vec<_> = all.filter(|row| row.health.needs_attention()).collect();
    if problems.is_empty() {
        return None;
    }

    let rows = problems.iter().take(MAX_TOPICS_AND_USERS).map(|row| {
        let resource = &row.resource;
        [
            plain(format_args!(
                "{} {}/{}",
                resource.kind, resource.namespace, resource.name
            )),
            coloured(row.health, row.health),
            plain(format_args!("{}: {}", resource.reason, resource.message)),
        ]
    });
    let text = table(Some(["TOPIC OR USER", "HEALTH", "REASON"]), rows);

    Some(match problems.len().saturating_sub(MAX_TOPICS_AND_USERS) {
        0 => text,
        more => format!("{text}and {more} more (-o json)\n"),
    })
}

fn diagnosis_headline(entry: &Entry, manual: &Manual) -> String {
    let diagnosis = &entry.diagnosis;
    let state = coloured(
        diagnosis.health,
        format_args!("{} ({})", diagnosis.health, diagnosis.reason),
    );
    let start = format!("{}: {state}: ", bold(entry.title()));
    let room = headline::MAX_CHARS.saturating_sub(console::measure_text_width(&start));
    let message = plain(&diagnosis.message).to_string();
    let Headline { text, details } = Headline::of(&message, room);

    let mut lines = vec![format!("{start}{text}\n")];
    lines.extend(details.map(|details| format!("  {details}\n")));

    if let Some(command) = &diagnosis.command {
        lines.push(format!("  command: {}\n", plain(command)));
    }
    if let Some(runbook) = diagnosis.runbook {
        lines.push(format!(
            "  runbook: {}\n",
            manual.url(runbook).unwrap_or_else(|| runbook.path())
        ));
    }
    lines.concat()
}

fn facts_table(entry: &Entry, overview: &Overview, needs_diagnosis: bool) -> String {
    let mut rows = vec![[bold(&entry.name), plain(&entry.summary)]];

    let main_diagnosis = needs_diagnosis.then_some(&entry.diagnosis);
    for diagnosis in main_diagnosis.into_iter().chain(&entry.also) {
        rows.push([
            coloured(diagnosis.health, diagnosis.health),
            plain(format_args!("{}: {}", diagnosis.reason, diagnosis.message)),
        ]);
    }

    for (index, listener) in overview.listeners_of(entry).into_iter().enumerate() {
        rows.push([
            bold(if index == 0 { "Bootstrap" } else { "" }),
            plain(format_args!(
                "{} (listener {})",
                listener.bootstrap_servers, listener.name
            )),
        ]);
    }

    for fact in &entry.facts {
        let mut details = fact.details.iter();
        let first = details.next().map_or_default(|detail| format!("; {detail}"));
        rows.push([bold(fact.topic), plain(format_args!("{}{first}", fact.value))]);
        rows.extend(
            details
                .by_ref()
                .take(MAX_DETAILS - 1)
                .map(|detail| [plain(""), plain(detail)]),
        );
        if details.next().is_some() {
            rows.push([plain(""), plain("and more (-o json)")]);
        }
    }

    table(None, rows)
}

fn nodes_table(entry: &Entry, overview: &Overview) -> String {
    let all = &entry.nodes;
    let mut shown: Vec<&Node> = all.iter().collect();
    shown.sort_by_key(|node| node.health);
    shown.truncate(MAX_NODES);
    shown.sort_by_key(|node| node.status.id);

    let rows = shown.iter().map(|node| {
        let disk = node
            .disk_percent()
            .map_or_else(|| "-".into(), |percent| format!("{percent} %"));
        let why = node
            .status
            .message
            .as_ref()
            .map_or_default(|why| format!(": {}", shortened(why, 400)));
        let pod = overview.pod_of(entry, node);
        let restarts = pod.map(|pod| format!("{}{}", pod.restarts, pod.last_restart(overview.time)));
        [
            plain(node.status.id),
            plain(node.role()),
            plain(&node.status.pod),
            plain(pod.and_then(|pod| pod.kubernetes_node.as_deref()).unwrap_or("-")),
            plain(node.status.rack.as_deref().unwrap_or("-")),
            plain(restarts.as_deref().unwrap_or("-")),
            plain(disk),
            coloured(node.health, node.state() + &why),
        ]
    });

    let more = (all.len() > MAX_NODES).then(|| {
        format!(
            "and {}, none of them worse (-o json)\n",
            count(all.len() - MAX_NODES, "more node")
        )
    });
    let header = [
        "NODE",
        "ROLE",
        "POD",
        "KUBERNETES NODE",
        "ZONE",
        "RESTARTS",
        "DISK",
        "STATE",
    ];
    table(Some(header), rows) + &more.unwrap_or_default()
}
