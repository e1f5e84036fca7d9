//! Decides which files of the checkout can change the outcome of a suite. Pure.
//!
//! A file counts for every suite unless it is known not to. So a file that the table lacks costs time, but never keeps
//! an outdated result.

use super::table::{CODE, Table, is_within};
use crate::suites::LAST;
use anyhow::Result;

/// Name of the nightly slow checks among the results.
pub const CHECKS: &str = "checks";

/// The folders of the operator's code.
const PRODUCT_CODE: [&str; 2] = ["src", "crates"];

/// Names of the files and folders in [`PRODUCT_CODE`] that only unit tests use.
const UNIT_TESTS: [&str; 4] = ["tests", "tests.rs", "snapshots", "proptest-regressions"];

/// The files that a result depends on.
pub enum Inputs<'a> {
    WholeCheckout,
    /// All shared files, and the unshared ones below `own`.
    OfSuite {
        table: &'a Table,
        own: Vec<String>,
    },
}

impl<'a> Inputs<'a> {
    /// `name` is a suite, or [`CHECKS`].
    pub fn of(table: &'a Table, name: &str) -> Result<Self> {
        let paths: Vec<String> = match name {
            CHECKS => return Ok(Self::WholeCheckout),
            // It judges what all other suites have done.
            LAST => table.suites.values().flat_map(super::Row::paths).collect(),
            _ => table.row(name)?.paths().collect(),
        };

        // A suite that names `src/cli` doesn't run the unit tests in that folder.
        let own = paths.iter().filter(|path| is_unshared(table, path));
        let own = own.map(|path| with_rest_of_suite(path).to_owned()).collect();
        Ok(Self::OfSuite { table, own })
    }

    /// `file` is a path from the root of the checkout.
    pub fn contains(&self, file: &str) -> bool {
        match self {
            Self::WholeCheckout => true,
            Self::OfSuite { table, own } => !is_unshared(table, file) || own.iter().any(|path| is_within(file, path)),
        }
    }
}

/// Whether a file only counts for the suites that name it.
fn is_unshared(table: &Table, file: &str) -> bool {
    let mut listed = table.unshared.iter().chain(&table.checks);
    is_unit_test(file) || is_within(file, CODE) || listed.any(|path| is_within(file, path))
}

fn is_unit_test(file: &str) -> bool {
    let is_product_code = PRODUCT_CODE.iter().any(|folder| is_within(file, folder));
    is_product_code && file.split('/').any(|name| UNIT_TESTS.contains(&name))
}

/// The files in a suite's folder use each other, so a path into that folder stands for all of it.
fn with_rest_of_suite(path: &str) -> &str {
    if !is_within(path, CODE) {
        return path;
    }

    // The folder is `CODE/subject/suite`.
    let depth = CODE.split('/').count() + 2;
    let end = path.match_indices('/').nth(depth - 1);
    end.and_then(|(index, _)| path.get(..index)).unwrap_or(path)
}

#[cfg(test)]
mod tests {
    use super::*;
    use local_cluster::{digest, paths};
    use std::fs;

    fn counts_for(name: &str, file: &str) -> bool {
        Inputs::of(&Table::read().unwrap(), name).unwrap().contains(file)
    }

    #[test]
    fn the_product_the_harness_and_unknown_files_count_for_a_suite_that_does_not_name_them() {
        for file in [
            "src/overview/page/page.css",
            "crates/transfer/src/mirror/mod.rs",
            "crates/decisions/src/planner/cluster/snapshot/mod.rs",
            "Cargo.lock",
            ".cargo/config.toml",
            "charts/productionkafka/values.yaml",
            "examples/dev.yaml",
            "images/kafka/pom.xml",
            "e2e/crates/harness/src/setups/debezium.rs",
            "e2e/crates/local-cluster/src/versions.rs",
            "e2e/crates/tasks/src/runner/cluster.rs",
            "e2e/programs/ledger/Load.java",
            "docs-generator/new.rs",
        ] {
            assert!(counts_for("traffic", file), "{file}");
        }
    }

    #[test]
    fn pages_unit_tests_and_the_files_of_other_suites_only_count_for_those_that_read_them() {
        for (file, reader) in [
            ("docs/neighbours.md", "neighbours"),
            ("README.md", "readme"),
            ("Makefile", "readme"),
            ("deny.toml", "release"),
            ("src/tests/released/backups/1/segment", "backup"),
            ("e2e/inputs/teams/attempts.yaml", "teams"),
            ("e2e/programs/mirror/mirror/Faults.java", "backup"),
            ("e2e/crates/balance/src/tests.rs", "balance"),
            ("e2e/crates/suites/src/suites/basics/smoke/drift.rs", "smoke"),
            (
                "e2e/crates/suites/src/suites/protection/access/fixture.rs",
                "connector-oauth",
            ),
        ] {
            assert!(!counts_for("traffic", file), "{file}");
            assert!(counts_for(reader, file) && counts_for(LAST, file), "{file}");
        }
    }

    #[test]
    fn what_no_suite_reads_only_counts_for_the_checks() {
        for file in [
            "CHANGELOG.md",
            "docs/architecture.md",
            ".github/workflows/ci.yml",
            "src/tests/mirrors.rs",
            "src/cli/validate/tests.rs",
            "src/cli/snapshots/help.snap",
            "crates/decisions/src/render/tests/workers.rs",
            "e2e/crates/suites/src/plan/table.yaml",
        ] {
            assert!(!counts_for(LAST, file) && counts_for(CHECKS, file), "{file}");
        }
    }

    #[test]
    fn the_operator_is_compiled_without_its_modules_of_unit_tests() {
        let root = paths::repository();

        for file in PRODUCT_CODE
            .iter()
            .flat_map(|folder| digest::files(&root.join(folder)).unwrap())
        {
            let path = file.strip_prefix(&root).unwrap().to_str().unwrap();
            if is_unit_test(path) || file.extension() != Some("rs".as_ref()) {
                continue;
            }

            let code = fs::read_to_string(&file).unwrap();
            for (before, line) in [""].into_iter().chain(code.lines()).zip(code.lines()) {
                let is_declaration = line.ends_with("mod tests;") || line.ends_with("mod snapshots;");
                assert!(!is_declaration || before.trim() == "#[cfg(test)]", "{path}: {line}");
            }
        }
    }
}
