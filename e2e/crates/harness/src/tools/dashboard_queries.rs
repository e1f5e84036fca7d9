//! Checks that the queries of the chart's dashboards return data.

use super::prometheus::{CLUSTER, Prometheus};
use crate::{Context, say};
use anyhow::{Context as _, Result, ensure};
use local_cluster::paths;
use serde_json::Value;
use std::fs;
use std::time::Duration;

/// A namespace that doesn't exist, so that Prometheus scrapes only the operator and the workers.
const NO_NODES: &str = "no-kafka-nodes";

/// Rates over five minutes need two scrapes, and the operator checks consumer lag twice a minute.
const FILLED: Duration = Duration::from_mins(2);

/// Checks the dashboard with this title, for resources in any namespace.
pub fn check_one(context: &Context, title: &str) -> Result<()> {
    check_with(context, &Prometheus::start_packaged(context, NO_NODES)?, title)
}

pub fn check_with(context: &Context, prometheus: &Prometheus<'_>, title: &str) -> Result<()> {
    let mut queries = queries_for(".*", ".*")?;
    queries.retain(|(panel, _)| panel.starts_with(title));
    ensure!(!queries.is_empty(), "{title} has no queries");
    await_data(context, prometheus, queries.iter().collect())
}

pub fn await_data(context: &Context, prometheus: &Prometheus<'_>, mut left: Vec<&(String, String)>) -> Result<()> {
    let count = left.len();
    context.wait_until("every query returns data", FILLED, || {
        let mut empty = Vec::new();
        for query in &left {
            if prometheus.query(&query.1)?.is_empty() {
                empty.push(*query);
            }
        }
        left = empty;

        let named: Vec<String> = left
            .iter()
            .map(|(panel, expression)| format!("{panel}: {expression}"))
            .collect();
        ensure!(left.is_empty(), "no data: {}", named.join("; "));
        Ok(Some(()))
    })?;

    say(&format!("{count} queries"));
    Ok(())
}

/// All queries with the names of dashboard and panel. Variables are replaced by values.
pub fn queries(namespace: &str) -> Result<Vec<(String, String)>> {
    queries_for(namespace, CLUSTER)
}

fn queries_for(namespace: &str, cluster: &str) -> Result<Vec<(String, String)>> {
    let folder = paths::repository().join("charts/productionkafka/dashboards");
    let mut all = Vec::new();
    for file in fs::read_dir(&folder).context("list the dashboards")? {
        let path = file?.path();
        let text = fs::read_to_string(&path).with_context(|| format!("read {}", path.display()))?;
        let board: Value = serde_json::from_str(&text).with_context(|| format!("parse {}", path.display()))?;
        let text = |value: &Value, field: &str| value.get(field).and_then(Value::as_str).unwrap_or_default().to_owned();
        for panel in board.get("panels").and_then(Value::as_array).into_iter().flatten() {
            for target in panel.get("targets").and_then(Value::as_array).into_iter().flatten() {
                let name = format!("{}, {}", text(&board, "title"), text(panel, "title"));
                let expression = filled_in(&text(target, "expr"), namespace, cluster);
                if text(panel, "type") == "stat" {
                    all.push((name, only_known(&expression)));
                } else {
                    all.push((name, expression));
                }
            }
        }
    }
    Ok(all)
}

/// A tile without a value has NaN, or a negative number that stands for a word. Neither counts as data.
fn only_known(expression: &str) -> String {
    format!("({expression}) >= 0")
}

fn filled_in(expression: &str, namespace: &str, cluster: &str) -> String {
    let variables = [
        ("$namespace", namespace),
        ("$name", cluster),
        ("$node", ".*"),
        ("$group", ".*"),
        ("$__range", "3h"),
    ];
    let fill = |text: String, (variable, value): (&str, &str)| text.replace(variable, value);
    variables.into_iter().fold(expression.to_owned(), fill)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_panel_has_a_query_without_unknown_variables() {
        let all = queries("insight").unwrap();
        assert!(all.len() > 50);
        for (panel, expression) in all {
            assert!(
                !expression.is_empty() && !expression.contains('$'),
                "{panel}: {expression}"
            );
        }
    }
}
