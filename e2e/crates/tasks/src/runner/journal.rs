//! Keeps the results of a run with their commit, if the run tests exactly that commit.

use crate::cli::TestArgs;
use anyhow::Result;
use e2e_suites::checkout;
use e2e_suites::results::{History, Outcome, Record, store};
use local_cluster::args::Target;
use local_cluster::paths;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

pub struct Journal {
    checkout: PathBuf,
    folder: PathBuf,
    /// `None` if the results of this run aren't kept.
    commit: Option<String>,
    full: bool,
    /// The results of earlier runs.
    history: History,
}

impl Journal {
    pub fn open(target: &Target, arguments: &TestArgs) -> Result<Self> {
        let mut journal = Self {
            checkout: paths::repository(),
            folder: store::folder()?,
            commit: None,
            full: arguments.full,
            history: History::default(),
        };

        match partial_flag(target, arguments) {
            Some(flag) => println!("results aren't kept with {flag}"),
            None => journal.find_commit()?,
        }
        Ok(journal)
    }

    fn find_commit(&mut self) -> Result<()> {
        match checkout::clean_commit(&self.checkout) {
            Ok(Some(commit)) => {
                self.commit = Some(commit);
                self.history = store::read(&self.folder)?;
            }
            Ok(None) => println!("results aren't kept: the checkout has uncommitted changes"),
            // The suites also run in a copy of the source without Git.
            Err(error) => println!("results aren't kept: {error:#}"),
        }
        Ok(())
    }

    /// Whether an earlier run of this suite has passed on this commit.
    pub fn has_passed(&self, name: &str) -> bool {
        let commit = self.commit.as_deref();
        commit.is_some_and(|commit| self.history.has_passed(name, commit, self.full))
    }

    /// The permissions that the operator has used in the suites that earlier runs have passed on this commit.
    pub fn permissions_by_suite(&self) -> BTreeMap<String, BTreeSet<String>> {
        let commit = self.commit.as_deref();
        commit.map_or_else(BTreeMap::new, |commit| self.history.permissions_by_suite(commit))
    }

    pub fn keep(&mut self, name: &str, outcome: Outcome, took: Duration, permissions: BTreeSet<String>) -> Result<()> {
        let Some(commit) = self.commit.clone() else {
            return Ok(());
        };

        // Suites read charts, examples and pages while they run, so an edit during the run changes what they test.
        if checkout::clean_commit(&self.checkout)? != self.commit {
            println!("results aren't kept any more: the checkout has changed during the run");
            self.commit = None;
            return Ok(());
        }

        let record = Record {
            name: name.to_owned(),
            commit,
            outcome,
            finished: jiff::Timestamp::now(),
            seconds: took.as_secs(),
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
    use std::path::Path;
    use std::process::Command;

    fn journal_in(folder: &Path) -> Journal {
        let mut journal = Journal {
            checkout: folder.join("checkout"),
            folder: folder.join("results"),
            commit: None,
            full: false,
            history: History::default(),
        };
        journal.find_commit().unwrap();
        journal
    }

    fn pass(journal: &mut Journal, name: &str) {
        journal
            .keep(name, Outcome::Passed, Duration::ZERO, BTreeSet::new())
            .unwrap();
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
    fn a_pass_counts_only_while_the_checkout_is_unchanged() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        for words in [
            "init checkout",
            "-C checkout -c user.name=test -c user.email=test@example.com commit --no-gpg-sign --allow-empty -m test",
        ] {
            exec::quietly(Command::new("git").args(words.split(' ')).current_dir(folder)).unwrap();
        }

        let mut started_clean = journal_in(folder);
        pass(&mut started_clean, "before the edit");

        let edit = folder.join("checkout/edit");
        fs::write(&edit, "").unwrap();
        pass(&mut started_clean, "during the edit");
        let mut started_dirty = journal_in(folder);
        assert!(!started_dirty.has_passed("before the edit"));

        fs::remove_file(edit).unwrap();
        pass(&mut started_clean, "after the edit");
        pass(&mut started_dirty, "compiled with the edit");

        let next = journal_in(folder);
        assert!(next.has_passed("before the edit"));
        assert_eq!(
            next.permissions_by_suite().into_keys().collect::<Vec<_>>(),
            ["before the edit"]
        );
    }
}
