//! Finds the suites that changed files touch. Pure.

use super::table::{Table, is_within};
use std::collections::BTreeMap;

/// Every file in these folders belongs to a suite, or to the checks.
const SOURCE_FOLDERS: [&str; 7] = ["src", "crates", "charts", "crds", "images", "examples", "e2e"];

/// The suite for source files that the table doesn't know: those of a new or a deleted folder.
pub const FALLBACK: &str = "tour";

#[derive(Debug, Default, PartialEq, Eq)]
pub struct Touched<'a> {
    /// Each touched suite, with the changed files that belong to it.
    pub suites: BTreeMap<&'a str, Vec<&'a str>>,
    /// Source files that the table doesn't know. They are also listed with [`FALLBACK`].
    pub unknown: Vec<&'a str>,
    /// Files that no suite runs or reads.
    pub without_suite: Vec<&'a str>,
}

/// `files` are paths from the root of the checkout.
pub fn touched<'a>(table: &'a Table, files: impl IntoIterator<Item = &'a str>) -> Touched<'a> {
    let mut touched = Touched::default();

    for file in files {
        let mut suites = suites_of(table, file);
        if suites.is_empty() && needs_suite(table, file) {
            touched.unknown.push(file);
            suites.push(FALLBACK);
        }

        if suites.is_empty() {
            touched.without_suite.push(file);
        }
        for suite in suites {
            touched.suites.entry(suite).or_default().push(file);
        }
    }
    touched
}

fn suites_of<'a>(table: &'a Table, file: &str) -> Vec<&'a str> {
    let rows = table.suites.iter();
    rows.filter(|(_, row)| row.paths().any(|path| is_within(file, &path)))
        .map(|(suite, _)| suite.as_str())
        .collect()
}

fn needs_suite(table: &Table, file: &str) -> bool {
    let is_source = SOURCE_FOLDERS.iter().any(|folder| is_within(file, folder));
    is_source && !table.checks.iter().any(|path| is_within(file, path))
}

#[cfg(test)]
mod tests {
    use super::*;
    use local_cluster::{digest, paths};

    const TABLE: &str = "
suites:
  tour: {minutes: 1, code: [tour], sources: [src/planner]}
  quorum: {minutes: 1, code: [quorum], sources: [src/planner/quorum, docs/quorum.md]}
checks: [src/tests]
unshared: [docs]
";

    fn files_in(folder: &str) -> Vec<String> {
        let root = paths::repository();
        let files = digest::files(&root.join(folder)).unwrap();
        let relative = files.iter().map(|file| file.strip_prefix(&root).unwrap());
        relative.map(|file| file.display().to_string()).collect()
    }

    #[test]
    fn a_file_touches_every_suite_that_names_it_or_a_folder_above_it() {
        let table = Table::parse(TABLE).unwrap();

        for (file, suites) in [
            ("src/planner/quorum/mod.rs", &["quorum", "tour"][..]),
            ("src/planner/quorum_size.rs", &["tour"]),
            ("docs/quorum.md", &["quorum"]),
            ("e2e/crates/suites/src/suites/quorum/mod.rs", &["quorum"]),
        ] {
            let expected = Touched {
                suites: suites.iter().map(|suite| (*suite, vec![file])).collect(),
                ..Touched::default()
            };
            assert_eq!(touched(&table, [file]), expected);
        }
    }

    #[test]
    fn no_changed_file_is_dropped() {
        let table = Table::parse(TABLE).unwrap();
        let expected = Touched {
            suites: BTreeMap::from([(FALLBACK, vec!["src/new/mod.rs"])]),
            unknown: vec!["src/new/mod.rs"],
            without_suite: vec!["src/tests/quorum.rs", "LICENSE"],
        };

        assert_eq!(
            touched(&table, ["src/new/mod.rs", "src/tests/quorum.rs", "LICENSE"]),
            expected
        );
    }

    #[test]
    fn every_source_file_belongs_to_a_suite_or_to_the_checks() {
        let table = Table::read().unwrap();
        let files: Vec<String> = SOURCE_FOLDERS.into_iter().flat_map(files_in).collect();
        let unknown = touched(&table, files.iter().map(String::as_str)).unknown;

        assert!(
            unknown.is_empty(),
            "add these to a suite in plan/table.yaml: {unknown:?}"
        );
        assert!(table.suites.contains_key(FALLBACK));
    }
}
