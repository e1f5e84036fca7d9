//! The HTML of the status page. maud escapes every value.

mod parts;
mod tables;

use self::parts::{MAX_MESSAGE_CHARS, badge};
use super::entry::{Diagnosis, Entry, Fact, Health, Kind, Node, Topic};
use super::runbook::{Manual, Runbook};
use super::snapshot::Overview;
use super::text::{age, count, shortened};
use maud::{DOCTYPE, Markup, html};
use productionkafka_api::{LoadPercent, ProductionKafkaStatus, ReplicationStatus};
use productionkafka_runtime::printable;
use std::collections::BTreeMap;
use strum::IntoEnumIterator as _;

pub const STYLE: &str = include_str!("page.css");
pub const SCRIPT: &str = include_str!("page.js");
pub const ICON: &str = include_str!("icon.svg");

/// Limits that keep the page of a large cluster below 100 KiB. Its JSON has everything.
const MAX_RELATED: usize = 30;
const MAX_NODE_MESSAGES: usize = 10;

/// The value of the parameter `show`.
pub fn id(entry: &Entry) -> String {
    format!("{}/{}/{}", entry.kind, entry.namespace, entry.name)
}

pub struct Page<'a> {
    pub overview: &'a Overview,
    pub manual: &'a Manual,
    /// Chooses topics and users.
    pub filter: &'a str,
}

impl Page<'_> {
    pub fn render(&self, chosen: Option<&str>) -> String {
        let entry = self
            .overview
            .items
            .iter()
            .find(|entry| Some(id(entry).as_str()) == chosen);
        let title = entry.map_or_else(|| "all clusters".into(), Entry::title);

        let page = html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    title {
                        @if let Some(worst) = self.overview.items.first() { (worst.diagnosis.health) ": " }
                        (title)
                    }
                    link rel="icon" href="icon.svg";
                    link rel="stylesheet" href="page.css";
                    script type="module" src="page.js" {}
                }
                body {
                    header {
                        a.brand href="./" { img src="icon.svg" alt=""; "Production Kafka" }
                        @if chosen.is_some() { a href="./" { "All clusters" } }
                        a href={ "?format=json" @if let Some(entry) = entry { "&show=" (id(entry)) } } { "JSON" }
                    }
                    p #offline role="alert" hidden { "The server doesn't answer. This page shows an old state." }
                    main {
                        @if let Some(entry) = entry {
                            // Its own element, so that the open sections behind it keep their place in an update.
                            .parts { (self.resource_view(entry)) }
                            .parts { (tables::lagging_groups(&entry.lagging_groups, self.overview.time)) }
                            .parts { (tables::topics_and_users(&self.overview.topics_and_users, self.filter)) }
                            (self.conditions_and_events(entry))
                        } @else {
                            (self.cluster_list(chosen))
                        }
                        @for note in &self.overview.notes { p.note { "Note: " (note) } }
                    }
                }
            }
        };

        printable::text(&page.into_string())
    }

    fn cluster_list(&self, missing: Option<&str>) -> Markup {
        // A line shows the worst of a cluster and of what belongs to it.
        let mut rows = Vec::new();
        for root in self.overview.roots() {
            let is_worse = |entry: &&Entry| {
                entry.belongs_to(root)
                    && entry.diagnosis.health.needs_attention()
                    && entry.diagnosis.health < root.diagnosis.health
            };
            rows.push((root, self.overview.items.iter().find(is_worse).unwrap_or(root)));
        }
        rows.sort_by_key(|(_, worst)| worst.diagnosis.health);

        html! {
            .title {
                h1 { "Clusters" }
                @for health in Health::iter() {
                    @let number = rows.iter().filter(|(_, worst)| worst.diagnosis.health == health).count();
                    @if number > 0 { span.badge.(health) { (number) " " (health) } }
                }
            }
            @if rows.is_empty() {
                p.card {
                    @if let Some(id) = missing { "There is no " (shortened(id, MAX_MESSAGE_CHARS)) "." }
                    @else { "There is no ProductionKafka in the namespaces that this page watches." }
                }
            } @else {
                .rows { @for (entry, worst) in rows { (row(entry, worst)) } }
            }
        }
    }

    fn resource_view(&self, entry: &Entry) -> Markup {
        let related: Vec<&Entry> = self
            .overview
            .items
            .iter()
            .filter(|other| !std::ptr::eq(*other, entry))
            .collect();
        let is_worse =
            |other: &Entry| other.diagnosis.health.needs_attention() && other.diagnosis.health < entry.diagnosis.health;

        html! {
            .title {
                h1 { span { (entry.namespace) " / " } (entry.name) }
                (badge(entry.diagnosis.health))
                p { (entry.kind) " · " (entry.summary) }
            }
            (self.diagnosis(&entry.diagnosis, None))
            @for also in &entry.also { (self.diagnosis(also, None)) }
            @for other in related.iter().filter(|other| is_worse(other)).take(3) {
                (self.diagnosis(&other.diagnosis, Some(other)))
            }
            @if !entry.nodes.is_empty() { (nodes_by_zone(entry, self.overview)) }
            .facts { @for fact in &entry.facts { (self.fact(fact, entry)) } }
            (tables::listeners(&self.overview.listeners_of(entry)))
            @if !related.is_empty() {
                h2 { @if entry.kind == Kind::KafkaConnect { "Connectors" } @else { "Mirrors, Connect and backups" } }
                .rows { @for other in related.iter().take(MAX_RELATED) { (row(other, other)) } }
                @if related.len() > MAX_RELATED {
                    p.note { "These are the " (MAX_RELATED) " worst of " (related.len()) ". The JSON has all." }
                }
            }
        }
    }

    fn diagnosis(&self, diagnosis: &Diagnosis, owner: Option<&Entry>) -> Markup {
        html! {
            section.diagnosis.(diagnosis.health) {
                p {
                    b { @if let Some(owner) = owner { (owner.title()) ": " } (diagnosis.reason) }
                    " " (diagnosis.message)
                }
                (self.help(diagnosis.command.as_deref(), diagnosis.runbook))
            }
        }
    }

    fn help(&self, command: Option<&str>, runbook: Option<Runbook>) -> Markup {
        html! {
            footer {
                @if let Some(command) = command { code { @for word in command.split(' ') { span { (word) } " " } } }
                @if let Some(runbook) = runbook {
                    @if let Some(url) = self.manual.url(runbook) {
                        a href=(url) { "Runbook" }
                    } @else {
                        span { (runbook.path()) }
                    }
                }
            }
        }
    }

    fn fact(&self, fact: &Fact, entry: &Entry) -> Markup {
        html! {
            section.card {
                h2 { (fact.topic) }
                strong { (fact.value) }
                @if let (Topic::Partitions, Some(all)) = (fact.topic, &entry.replication) {
                    (partition_health_bar(all))
                }
                ul { @for detail in &fact.details { li { (detail) } } }
                (self.help(fact.command.as_deref(), fact.runbook))
            }
        }
    }

    fn conditions_and_events(&self, entry: &Entry) -> Markup {
        let now = self.overview.time;
        html! {
            details #conditions {
                summary { (count(entry.conditions.len(), "condition")) }
                @for condition in &entry.conditions {
                    p {
                        b { (condition.kind) ": " (format!("{:?}", condition.status)) }
                        span { (condition.message) }
                        i { (age(&condition.last_transition_time, now)) }
                    }
                }
            }
            @if !entry.events.is_empty() {
                details #events {
                    summary { (count(entry.events.len(), "recent event")) }
                    @for event in &entry.events {
                        p.Warning[event.warning] {
                            b { (event.reason) }
                            span { (shortened(&event.message, MAX_MESSAGE_CHARS)) }
                            i { (age(&event.time, now)) }
                        }
                    }
                }
            }
        }
    }
}

fn row(entry: &Entry, worst: &Entry) -> Markup {
    // Most rows are clusters, so these go without their kind.
    let title = if entry.kind == Kind::ProductionKafka && !entry.name.is_empty() {
        format!("{}/{}", entry.namespace, entry.name)
    } else {
        entry.title()
    };

    html! {
        a href={ "?show=" (id(entry)) } {
            (badge(worst.diagnosis.health))
            b { (title) }
            span {
                @if worst.kind != entry.kind { (worst.kind.noun()) " " (worst.name) ": " }
                (shortened(&worst.diagnosis.message, MAX_MESSAGE_CHARS))
            }
            i { (entry.summary) }
        }
    }
}

fn nodes_by_zone(entry: &Entry, overview: &Overview) -> Markup {
    let now = overview.time;
    let all = &entry.nodes;
    let mut zones: BTreeMap<Option<&str>, Vec<&Node>> = BTreeMap::new();
    for node in all {
        zones.entry(node.status.rack.as_deref()).or_default().push(node);
    }
    let messages = all
        .iter()
        .filter_map(|node| Some((node.status.id, node.status.message.as_ref()?)));

    html! {
        .zones {
            @for (zone, nodes) in zones {
                section.card {
                    h2 { @if let Some(zone) = zone { "Zone " (zone) } @else { "Nodes" } }
                    ul.nodes {
                        @for node in nodes {
                            li.(node.health) {
                                p { (node.role()) " " b { (node.status.id) } }
                                em { (node.state()) }
                                small { (node.status.pod) }
                                @if let Some(pod) = overview.pod_of(entry, node) {
                                    @if let Some(name) = &pod.kubernetes_node { small { "on " (name) } }
                                    @if pod.restarts > 0 {
                                        small { (count(pod.restarts, "restart")) (pod.last_restart(now)) }
                                    }
                                }
                                @if let Some(percent) = node.disk_percent() {
                                    label { progress max="100" value=(percent) {} "disk " (percent) " %" }
                                }
                                @if let Some(load) = node.status.load { (load_bars(load)) }
                            }
                        }
                    }
                }
            }
        }
        @if all.iter().any(|node| node.status.load.is_some()) {
            p.note { "Data, in and out are in percent of a broker's fair share, which fills half of a bar." }
        }
        @for (id, message) in messages.take(MAX_NODE_MESSAGES) {
            p.note { b { "Node " (id) ": " } (shortened(message, 2 * MAX_MESSAGE_CHARS)) }
        }
        @if all.len() >= ProductionKafkaStatus::LISTED_NODES {
            p.note { "At most " (all.len()) " nodes are listed. Healthy brokers are left out first." }
        }
    }
}

/// A fair share fills half of a bar.
fn load_bars(load: LoadPercent) -> Markup {
    let bars = [("data", load.disk), ("in", load.bytes_in), ("out", load.bytes_out)];
    html! {
        @for (name, percent) in bars {
            @if let Some(percent) = percent {
                label { progress max="200" value=(percent) {} (name) " " (percent) " %" }
            }
        }
    }
}

fn partition_health_bar(all: &ReplicationStatus) -> Markup {
    // A single partition must be visible.
    let width = |part: i32| {
        if part > 0 {
            (i64::from(part) * 100 / i64::from(all.partitions.max(1))).max(2)
        } else {
            0
        }
    };

    let bars = [
        (Health::Healthy, all.partitions),
        (Health::Warning, all.under_replicated),
        (Health::Critical, all.offline.max(all.stalled.unwrap_or(0))),
    ];

    html! {
        svg viewBox="0 0 100 1" preserveAspectRatio="none" aria-hidden="true" {
            @for (health, part) in bars {
                rect.(health) x=(100 - width(part)) width=(width(part)) height="1" {}
            }
        }
    }
}
