//! Keeps the results of a run with a digest of what each suite has tested, and finds those that still count.

use crate::cli::TestArgs;
use anyhow::Result;
use e2e_suites::plan::Table;
use e2e_suites::plan::inputs::Inputs;
use e2e_suites::results::{History, Outcome, Record, Snapshot, Times, store};
use local_cluster::args::Target;
use local_cluster::paths;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

pub struct Journal {
    checkout: PathBuf,
    folder: PathBuf,
    table: Table,
    /// The checkout at the start of the run. `None` if the results of this run aren't kept.
    tested: Option<Snapshot>,
    full: bool,
    /// The results of earlier runs.
    history: History,
}

impl Journal {
    pub fn open(target: &Target, arguments: &TestArgs) -> Result<Self> {
        let mut journal = Self {
            checkout: paths::repository(),
            folder: store::folder()?,
            table: Table::read()?,
            tested: None,
            full: arguments.full,
            history: History::default(),
        };

        match partial_flag(target, arguments) {
            Some(flag) => println!("results aren't kept with {flag}"),
            None => journal.read_checkout_and_history()?,
        }
        Ok(journal)
    }

    fn read_checkout_and_history(&mut self) -> Result<()> {
        match Snapshot::take(&self.checkout) {
            Ok(snapshot) => {
                self.tested = Some(snapshot);
                self.history = store::read(&self.folder)?;
            }
            // The suites also run in a copy of the source without Git.
            Err(error) => println!("results aren't kept: {error:#}"),
        }
        Ok(())
    }

    /// Whether an earlier run of this suite has passed with the same inputs.
    pub fn has_passed(&self, name: &str) -> bool {
        self.current_pass(name, self.full).is_some()
    }

    /// The permissions that the operator has used in each suite that has a current result.
    pub fn permissions_by_suite(&self) -> BTreeMap<String, BTreeSet<String>> {
        let passes = self
            .table
            .suites
            .keys()
            .filter_map(|name| self.current_pass(name, false));
        passes
            .map(|pass| (pass.name.clone(), pass.permissions.clone()))
            .collect()
    }

    fn current_pass(&self, name: &str, full: bool) -> Option<&Record> {
        let inputs = Inputs::of(&self.table, name).ok()?;
        let digest = self.tested.as_ref()?.digest(&inputs);
        self.history.current_pass(name, &digest, full)
    }

    pub fn keep(&self, name: &str, outcome: Outcome, times: Times, permissions: BTreeSet<String>) -> Result<()> {
        let Some(tested) = &self.tested else {
            return Ok(());
        };

        // Some files are compiled at the start and others are read later, so after an edit nobody knows what was tested.
        let inputs = Inputs::of(&self.table, name)?;
        if tested.is_edited_in(&Snapshot::take(&self.checkout)?, &inputs) {
            println!("the result of {name} isn't kept: one of its files was edited during the run");
            return Ok(());
        }

        let record = Record {
            name: name.to_owned(),
            inputs: tested.digest(&inputs),
            outcome,
            finished: jiff::Timestamp::now(),
            times,
            full: self.full,
            permissions,
        };
        store::write(&self.folder, &record)
    }
}

/// A flag that leaves out tests, or with which the operator may be another one than that of the checkout.
fn partial_flag(target: &Target, arguments: &TestArgs) -> Option<&'static str> {
    let flags = [
        ("--only", !arguments.only.is_empty()),
        ("--quick", arguments.quick),
        ("--image-loaded", arguments.image_loaded),
        ("--use-current-context", target.use_current_context),
    ];
    flags.into_iter().find_map(|(flag, is_set)| is_set.then_some(flag))
}

#[cfg(test)]
mod tests {
    use super::*;
    use local_cluster::args::Images;
    use local_cluster::exec;
    use std::fs;
    use std::process::Command;
    use std::time::SystemTime;
    use tempfile::TempDir;

    /// Of the suites in these tests, only `neighbours` reads it.
    const PAGE: &str = "docs/neighbours.md";
    const CODE: &str = "src/lib.rs";

    /// A folder with a checkout in which nothing is committed.
    fn folder_with_checkout() -> TempDir {
        let folder = tempfile::tempdir().unwrap();
        exec::quietly(Command::new("git").args(["init", "checkout"]).current_dir(&folder)).unwrap();
        write(&folder, PAGE, "first");
        write(&folder, CODE, "first");
        folder
    }

    fn write(folder: &TempDir, file: &str, text: &str) {
        let path = folder.path().join("checkout").join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    fn journal_in(folder: &TempDir) -> Journal {
        let mut journal = Journal {
            checkout: folder.path().join("checkout"),
            folder: folder.path().join("results"),
            table: Table::read().unwrap(),
            tested: None,
            full: false,
            history: History::default(),
        };
        journal.read_checkout_and_history().unwrap();
        journal
    }

    fn pass_both(journal: &Journal) {
        for name in ["neighbours", "traffic"] {
            journal
                .keep(name, Outcome::Passed, Times::default(), BTreeSet::new())
                .unwrap();
        }
    }

    /// The suites that the next run leaves out. `operator-rbac` must get the permissions of exactly those.
    fn current(folder: &TempDir) -> Vec<String> {
        let journal = journal_in(folder);
        let names = journal.table.suites.keys().filter(|name| journal.has_passed(name));
        let names: Vec<String> = names.cloned().collect();

        assert_eq!(Vec::from_iter(journal.permissions_by_suite().into_keys()), names);
        names
    }

    #[test]
    fn a_run_of_some_tests_or_of_another_operator_is_not_kept() {
        for (words, use_current_context, is_kept) in [
            ("--check --resume", false, true),
            ("smoke --full", false, true),
            ("smoke --only drift", false, false),
            ("tour --quick", false, false),
            ("smoke --image-loaded", false, false),
            ("smoke", true, false),
        ] {
            let target = Target {
                name: "none".to_owned(),
                use_current_context,
                images: Images::default(),
            };
            assert_eq!(
                partial_flag(&target, &TestArgs::parse(words)).is_none(),
                is_kept,
                "{words}"
            );
        }
    }

    #[test]
    fn a_pass_counts_whenever_the_files_of_its_suite_are_the_same() {
        let folder = folder_with_checkout();
        pass_both(&journal_in(&folder));

        for (file, text, expected) in [
            ("src/tests/mod.rs", "new", &["neighbours", "traffic"][..]),
            (PAGE, "second", &["traffic"]),
            (CODE, "second", &[]),
            (CODE, "first", &["traffic"]),
        ] {
            write(&folder, file, text);
            assert_eq!(current(&folder), expected, "{file}: {text}");
        }
    }

    #[test]
    fn an_edit_during_a_run_drops_the_results_of_its_readers_even_if_it_is_undone() {
        let folder = folder_with_checkout();
        // Two writes in a row may get the same time.
        let page = fs::File::open(folder.path().join("checkout").join(PAGE)).unwrap();
        page.set_modified(SystemTime::UNIX_EPOCH).unwrap();

        let journal = journal_in(&folder);
        write(&folder, PAGE, "second");
        write(&folder, PAGE, "first");
        pass_both(&journal);

        assert_eq!(current(&folder), ["traffic"]);
    }
}
