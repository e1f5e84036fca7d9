//! Reads `table.yaml`: how long each suite takes, and which files it depends on.

use anyhow::{Context as _, Result};
use serde::Deserialize;
use std::collections::BTreeMap;

/// Folder of the suites' own code.
pub(super) const CODE: &str = "e2e/crates/suites/src/suites";

/// Folder of the code that suites share.
pub(super) const HARNESS: &str = "e2e/crates/harness/src";

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Table {
    pub suites: BTreeMap<String, Row>,
    /// Files and folders that no suite runs. `cargo e2e check` covers them.
    pub checks: Vec<String>,
    /// Files and folders that only count for the results of the suites that name them.
    pub unshared: Vec<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Row {
    pub minutes: u32,
    /// Whether `minutes` is an estimate instead of a measurement.
    #[serde(default)]
    pub estimated: bool,
    /// Whether the suite needs the computer for itself.
    #[serde(default)]
    pub alone: bool,
    code: Vec<String>,
    #[serde(default)]
    harness: Vec<String>,
    sources: Vec<String>,
}

impl Table {
    pub fn read() -> Result<Self> {
        Self::parse(include_str!("table.yaml"))
    }

    pub(super) fn parse(text: &str) -> Result<Self> {
        serde_saphyr::from_str(text).context("parse plan/table.yaml")
    }

    pub fn row(&self, suite: &str) -> Result<&Row> {
        let row = self.suites.get(suite);
        row.with_context(|| format!("suite {suite} has no entry in plan/table.yaml"))
    }
}

impl Row {
    /// The suite's files and folders, from the root of the checkout.
    pub fn paths(&self) -> impl Iterator<Item = String> {
        let code = self.code.iter().map(|module| format!("{CODE}/{module}"));
        let harness = self.harness.iter().map(|module| format!("{HARNESS}/{module}"));
        code.chain(harness).chain(self.sources.iter().cloned())
    }
}

/// Compares whole names, so `src/mirror` doesn't contain `src/mirrors.rs`.
pub(super) fn is_within(file: &str, path: &str) -> bool {
    let rest = file.strip_prefix(path);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::suites::ALL;
    use local_cluster::paths;
    use std::collections::BTreeSet;

    #[test]
    fn the_table_has_exactly_the_suites() {
        let table = Table::read().unwrap();
        let listed: BTreeSet<&str> = table.suites.keys().map(String::as_str).collect();

        assert_eq!(listed, ALL.iter().map(|suite| suite.name).collect());
    }

    #[test]
    fn every_path_in_the_table_exists() {
        let table = Table::read().unwrap();
        let named = table
            .suites
            .values()
            .flat_map(Row::paths)
            .chain(table.checks.clone())
            .chain(table.unshared.clone());
        let missing: Vec<String> = named.filter(|path| !paths::repository().join(path).exists()).collect();

        assert!(missing.is_empty(), "plan/table.yaml names {missing:?}");
    }
}
