//! The tables of a cluster: its listeners, lagging groups, topics and users.

use super::parts::{MAX_MESSAGE_CHARS, badge};
use crate::overview::consumers::behind;
use crate::overview::dependents::{DependentKind, Row};
use crate::overview::entry::Health;
use crate::overview::snapshot::ListenerAddress;
use crate::overview::text::{count, shortened};
use jiff::Timestamp;
use maud::{Markup, html};
use productionkafka_api::LaggingGroup;

/// Rows of one table. The filter finds the others.
const MAX_ROWS: usize = 25;

pub fn listeners(all: &[&ListenerAddress]) -> Markup {
    html! {
        @if !all.is_empty() {
            section.table {
                h2 { "Listeners" }
                table {
                    thead { tr { th { "Name" } th { "Bootstrap servers" } } }
                    tbody { @for listener in all { tr { td { b { (listener.name) } } td { code { (listener.bootstrap_servers) } } } } }
                }
            }
        }
    }
}

pub fn lagging_groups(all: &[LaggingGroup], now: Timestamp) -> Markup {
    html! {
        @if !all.is_empty() {
            section.table {
                h2 { "Lagging consumer groups" }
                table {
                    thead { tr { th { "Group" } th { "Behind" } } }
                    tbody { @for group in all { tr { td { b { (group.group) } } td { (behind(group, now)) } } } }
                }
            }
        }
    }
}

/// `rows`: the worst first. `filter`: a part of a name, a health or a reason.
pub fn topics_and_users(rows: &[Row], filter: &str) -> Markup {
    let filter = filter.trim().to_lowercase();
    let is_chosen = |row: &&Row| {
        let texts = [
            row.resource.full_name(),
            row.health.to_string(),
            row.resource.reason.clone(),
        ];
        texts.iter().any(|text| text.to_lowercase().contains(&filter))
    };
    let table_of = |kind, noun| {
        let all: Vec<&Row> = rows.iter().filter(|row| row.resource.kind == kind).collect();
        let chosen: Vec<&Row> = all.iter().copied().filter(is_chosen).collect();
        table(noun, all.len(), &chosen)
    };

    html! {
        @if !rows.is_empty() {
            // It has no attribute `value`, so that an update of the page doesn't replace it while somebody types.
            input #filter type="search" aria-label="Filter topics and users" placeholder="Filter by name, team or reason";
            (table_of(DependentKind::KafkaTopic, "topic"))
            (table_of(DependentKind::KafkaUser, "user"))
        }
    }
}

fn table(noun: &str, total: usize, chosen: &[&Row]) -> Markup {
    html! {
        section.table {
            h2 {
                (count(total, noun))
                @if chosen.len() < total { ", " (chosen.len()) " matching" }
                @if chosen.len() > MAX_ROWS { ". These are the first " (MAX_ROWS) ", problems first" }
            }
            @if !chosen.is_empty() {
                table {
                    thead { tr { th { "Health" } th { "Name" } th { "State" } } }
                    tbody { @for row in chosen.iter().take(MAX_ROWS) { (line(row)) } }
                }
            }
        }
    }
}

fn line(row: &Row) -> Markup {
    let resource = &row.resource;
    html! {
        tr {
            td { (badge(row.health)) }
            td { b { (resource.full_name()) } }
            td {
                @if row.health == Health::Healthy {
                    i { (resource.summary) }
                } @else {
                    (resource.reason) ": " (shortened(&resource.message, MAX_MESSAGE_CHARS))
                }
            }
        }
    }
}
