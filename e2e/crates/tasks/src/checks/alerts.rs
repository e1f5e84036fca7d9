//! Checks the alert rules without a cluster. promtool parses them and runs their tests, and every alert must have a
//! test and an existing runbook.

use anyhow::{Context as _, Result, ensure};
use local_cluster::exec;
use local_cluster::paths::{self, alert_rules};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

fn tests() -> PathBuf {
    paths::repository().join("e2e/inputs/rules/alerts_test.yaml")
}

/// Runs `promtool check rules` and `promtool test rules`.
pub fn judged(promtool: &Path) -> Result<()> {
    let run = |words: [&str; 2], file: &Path| exec::output(Command::new(promtool).args(words).arg(file));
    run(["check", "rules"], &alert_rules())?;
    run(["test", "rules"], &tests()).map(drop)
}

/// Checks that each alert has a runbook, and a test in which it fires.
pub fn complete() -> Result<()> {
    let read = |path: &Path| fs::read_to_string(path).with_context(|| format!("read {}", path.display()));
    let rules = read(&alert_rules())?;
    let tests = read(&tests())?;

    let alerts: BTreeSet<&str> = after(&rules, "- alert: ").collect();
    ensure!(alerts.len() > 15, "only {} alerts were found", alerts.len());

    let fired: BTreeSet<&str> = tests
        .split("alertname: ")
        .skip(1)
        .filter(|part| fires(part))
        .filter_map(|part| part.lines().next())
        .collect();
    let untested: Vec<&&str> = alerts.difference(&fired).collect();
    ensure!(
        untested.is_empty(),
        "alerts without a test in which they fire: {untested:?}"
    );

    let runbooks = paths::repository().join("docs/runbooks");
    for link in after(&rules, "runbook_url: RUNBOOKS/") {
        ensure!(runbooks.join(link).is_file(), "docs/runbooks/{link} doesn't exist");
    }

    let links = after(&rules, "runbook_url: ").count();
    let all = after(&rules, "- alert: ").count();
    ensure!(links == all, "{all} alerts and {links} links to runbooks");
    Ok(())
}

/// Whether this part of the tests expects its alert to fire.
fn fires(part: &str) -> bool {
    part.lines().nth(1).is_some_and(|line| line.trim() == "exp_alerts:")
}

fn after<'a>(text: &'a str, mark: &'a str) -> impl Iterator<Item = &'a str> {
    text.lines().filter_map(move |line| line.trim().strip_prefix(mark))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_alert_has_a_test_and_a_runbook() {
        complete().unwrap();
    }

    #[test]
    fn an_alert_is_tested_only_if_it_fires_in_a_test() {
        assert!(fires("KafkaX\n    exp_alerts:\n    - x"));
        assert!(!fires("KafkaX}\n  - eval_time: 1m"));
    }
}
