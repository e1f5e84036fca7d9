//! Decides which suites and checks the command line asks for, and which of the suites share a cluster.

use crate::checks::background::Depth;
use crate::cli::{ShardName, TestArgs};
use anyhow::{Context as _, Result, bail, ensure};
use e2e_harness::suite::Suite;
use e2e_suites::plan::inputs::CHECKS;
use e2e_suites::plan::{Table, changes, shards};
use e2e_suites::{checkout, suites};
use local_cluster::paths;
use std::cmp::Reverse;

/// Number of changed files that are printed as the reason for a suite.
const SHOWN_FILES: usize = 3;

/// Suites that run one after the other on one cluster.
pub type Batch = Vec<&'static Suite>;

pub struct Choice {
    pub suites: Vec<&'static Suite>,
    pub slow_checks: Option<Depth>,
    /// Whether the last suite runs after all tests of all other suites, in this run or in earlier shards.
    pub follows_all_suites: bool,
    is_everything: bool,
}

impl Choice {
    pub fn of(arguments: &TestArgs) -> Result<Self> {
        let chosen = match (arguments.shard, &arguments.changed) {
            (Some(shard), _) => of_shard(shard)?,
            (None, Some(reference)) => touched_since(reference)?,
            (None, None) => named(&arguments.suites)?,
        };

        let is_everything = arguments.suites.is_empty() && arguments.shard.is_none() && arguments.changed.is_none();
        let slow_checks = if arguments.shard == Some(ShardName::Checks) || (arguments.check && is_everything) {
            Some(Depth::Nightly)
        } else {
            arguments.check.then_some(Depth::Usual)
        };

        let ends_all_suites = is_everything || arguments.shard == Some(ShardName::Last);
        Ok(Self {
            suites: chosen,
            slow_checks,
            follows_all_suites: ends_all_suites && arguments.has_all_tests(),
            is_everything,
        })
    }

    pub fn leave_out_passed(&mut self, has_passed: impl Fn(&str) -> bool) {
        let passed = self.suites.extract_if(.., |suite| has_passed(suite.name));
        let mut names: Vec<&str> = passed.map(|suite| suite.name).collect();

        if has_passed(CHECKS) && self.slow_checks.take().is_some() {
            names.push(CHECKS);
        }
        if !names.is_empty() {
            println!("left out, because they have a current result: {}", names.join(", "));
        }
    }

    /// Takes out the suites that can run beside others. The longest are first, so that the short ones fill the end.
    pub fn take_those_for_lanes(&mut self, table: &Table) -> Vec<&'static Suite> {
        let row = |suite: &Suite| table.suites.get(suite.name);
        let can_share = |suite: &mut &Suite| row(suite).is_some_and(|row| !row.alone);

        let mut taken: Vec<_> = self.suites.extract_if(.., can_share).collect();
        taken.sort_by_key(|suite| Reverse(row(suite).map(|row| row.minutes)));
        taken
    }

    /// A run of all suites has a batch for each shard, if it `may_start_several` clusters. Other runs have one batch.
    pub fn batches(&self, may_start_several: bool) -> Result<Vec<Batch>> {
        let mut batches = vec![self.suites.clone()];

        if self.is_everything && may_start_several {
            let numbered = shards::numbered(&Table::read()?)?;
            batches = numbered.into_iter().map(|shard| shard.suites).collect();
            batches.push(suites::find(suites::LAST));

            for batch in &mut batches {
                batch.retain(|suite| self.suites.iter().any(|chosen| chosen.name == suite.name));
            }
        }

        batches.retain(|batch| !batch.is_empty());
        Ok(batches)
    }
}

/// The suites with these names, or all if there are no names.
pub fn named(names: &[String]) -> Result<Vec<&'static Suite>> {
    if names.is_empty() {
        return Ok(suites::ALL.iter().collect());
    }

    let mut chosen = Vec::new();
    for name in names {
        let found = suites::find(name);
        if found.is_empty() {
            let known: Vec<&str> = suites::ALL.iter().map(|suite| suite.name).collect();
            bail!("no suite {name}; there are: {}", known.join(", "));
        }
        chosen.extend(found);
    }
    Ok(chosen)
}

fn of_shard(shard: ShardName) -> Result<Vec<&'static Suite>> {
    match shard {
        ShardName::Checks => Ok(Vec::new()),
        ShardName::Last => Ok(suites::find(suites::LAST)),
        ShardName::Numbered { number, count } => {
            // A caller that counts fewer shards would never run the suites of the others.
            let all = shards::numbered(&Table::read()?)?;
            ensure!(
                count == all.len(),
                "there are {} shards, not {count}: `cargo e2e shards` lists them",
                all.len()
            );

            let shard = all.into_iter().nth(number - 1);
            Ok(shard.with_context(|| format!("no shard {number}"))?.suites)
        }
    }
}

/// Also prints why each suite is chosen, and which files choose none.
fn touched_since(reference: &str) -> Result<Vec<&'static Suite>> {
    let table = Table::read()?;
    let files = checkout::changed_since(&paths::repository(), reference)?;
    let touched = changes::touched(&table, files.iter().map(String::as_str));

    println!("files changed since {reference}: {}", files.len());
    for (suite, files) in &touched.suites {
        println!("  {suite}: {}", abridged(files));
    }
    for file in &touched.unknown {
        println!("  {file} isn't in plan/table.yaml, so it selects {}", changes::FALLBACK);
    }
    if !touched.without_suite.is_empty() {
        println!("  no suite runs or reads {}", touched.without_suite.join(", "));
    }

    let all = suites::ALL.iter();
    Ok(all.filter(|suite| touched.suites.contains_key(suite.name)).collect())
}

fn abridged(files: &[&str]) -> String {
    match files.split_at_checked(SHOWN_FILES) {
        Some((shown, more)) if !more.is_empty() => format!("{} and {} more", shown.join(", "), more.len()),
        _ => files.join(", "),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn choice(words: &str) -> Choice {
        Choice::of(&TestArgs::parse(words)).unwrap()
    }

    fn batches(choice: &Choice, may_start_several: bool) -> Vec<Vec<&'static str>> {
        let names = |batch: Batch| batch.iter().map(|suite| suite.name).collect();
        choice
            .batches(may_start_several)
            .unwrap()
            .into_iter()
            .map(names)
            .collect()
    }

    #[test]
    fn a_run_of_all_suites_is_the_shards_one_after_the_other() {
        let count = shards::numbered(&Table::read().unwrap()).unwrap().len();
        let numbered = (1..=count).map(|number| format!("--shard {number}/{count}"));
        let one_by_one = numbered.chain(["--shard last".to_owned()]);
        let expected: Vec<_> = one_by_one.flat_map(|words| batches(&choice(&words), true)).collect();

        let all = batches(&choice(""), true);
        assert_eq!(all, expected);
        assert_eq!(all.concat().len(), suites::ALL.len());
        assert!(all.concat().contains(&"release") && all.concat().contains(&"scale"));
    }

    #[test]
    fn on_one_cluster_the_suites_keep_the_order_of_their_list() {
        let all: Vec<&str> = suites::ALL.iter().map(|suite| suite.name).collect();

        assert_eq!(batches(&choice(""), false), [all]);
        assert_eq!(batches(&choice("scale tour"), true), [["scale", "tour"]]);
    }

    #[test]
    fn suites_that_replace_the_operators_image_or_need_all_results_stay_out_of_the_lanes() {
        let mut all = choice("");
        let in_lanes = all.take_those_for_lanes(&Table::read().unwrap());
        let alone = batches(&all, true).concat();

        assert_eq!(in_lanes.len() + alone.len(), suites::ALL.len());
        assert_eq!(alone.last(), Some(&suites::LAST));
        for name in ["readme", "install", "release"].iter().chain(suites::MEASURING) {
            assert!(alone.contains(name), "{name}");
        }
    }

    #[test]
    fn a_wrong_number_of_shards_is_rejected() {
        assert!(Choice::of(&TestArgs::parse("--shard 1/2")).is_err());
    }

    #[test]
    fn the_nightly_checks_and_the_demand_for_all_logs_belong_to_a_run_of_everything() {
        for (words, slow_checks, follows_all_suites) in [
            ("--check --resume", Some(Depth::Nightly), true),
            ("--shard checks", Some(Depth::Nightly), false),
            ("--shard last", None, true),
            ("tour --quick --check", Some(Depth::Usual), false),
            ("operator-rbac", None, false),
            ("--only drain", None, false),
        ] {
            let choice = choice(words);
            assert_eq!(choice.slow_checks, slow_checks, "{words}");
            assert_eq!(choice.follows_all_suites, follows_all_suites, "{words}");
        }
    }

    #[test]
    fn a_resumed_run_has_only_what_has_not_passed() {
        let mut resumed = choice("--check --resume");
        resumed.leave_out_passed(|name| ![CHECKS, "backup", suites::LAST].contains(&name));
        assert_eq!(batches(&resumed, true), [["backup"], [suites::LAST]]);
        assert_eq!(resumed.slow_checks, Some(Depth::Nightly));

        resumed.leave_out_passed(|_| true);
        assert!(batches(&resumed, true).is_empty() && resumed.slow_checks.is_none());
    }
}
