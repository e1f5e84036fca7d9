//! Checks GitHub's workflows with actionlint. Needs no network.

use anyhow::{Context as _, Result, bail, ensure};
use local_cluster::{digest, exec, paths};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Broken workflows, each with a text that the error must contain.
const BROKEN: [(&str, &str); 3] = [
    (
        "on: push\njobs: {a: {runs_on: ubuntu-24.04, steps: [{run: make}]}}\n",
        "unexpected key \"runs_on\"",
    ),
    (
        "on: push\njobs: {a: {runs-on: ubuntu-24.04, needs: b, steps: [{run: make}]}}\n",
        "needs job \"b\"",
    ),
    (
        "on: push\njobs: {a: {runs-on: ubuntu-24.04, steps: [{run: \"echo ${{ github.repositry }}\"}]}}\n",
        "property \"repositry\"",
    ),
];

/// Checks all workflows: their syntax, the versions of their actions, and that they limit their permissions. Also
/// checks that actionlint finds mistakes at all.
pub fn check(actionlint: &Path) -> Result<()> {
    let files = files()?;
    ensure!(!files.is_empty(), "there are no workflows");

    for file in &files {
        let text = fs::read_to_string(file).with_context(|| format!("read {}", file.display()))?;
        let unpinned = unpinned(&text);
        ensure!(
            unpinned.is_empty(),
            "{}: name a commit, because a tag can change: {unpinned:?}",
            file.display()
        );

        let limited = text.contains("\npermissions:");
        ensure!(limited, "{} has all permissions: limit them", file.display());
    }

    let example = paths::repository()
        .join(super::gitops::REPOSITORY)
        .join(".github/workflows/kafka.yml");
    exec::quietly(lint(actionlint).args(files).arg(example))?;

    for (workflow, fault) in BROKEN {
        let Err(error) = exec::output_with_input(lint(actionlint).arg("-"), workflow) else {
            bail!("`{fault}` is accepted in {workflow}");
        };
        ensure!(
            format!("{error:#}").contains(fault),
            "refused for another reason: {error:#}"
        );
    }
    Ok(())
}

/// actionlint without the other checkers that it uses if they are installed, so that the result is the same everywhere.
fn lint(actionlint: &Path) -> Command {
    let mut command = Command::new(actionlint);
    command.args(["-no-color", "-shellcheck=", "-pyflakes="]);
    command
}

fn files() -> Result<Vec<PathBuf>> {
    digest::files(&paths::repository().join(".github/workflows")).context("list the workflows")
}

/// Lines of a workflow that select an action by anything other than a commit.
fn unpinned(workflow: &str) -> Vec<&str> {
    let is_commit = |action: &str| {
        let version = action.split_once('@').map_or("", |(_, version)| version);
        let commit = version.split(' ').next().unwrap_or_default();
        commit.len() == 40 && commit.chars().all(|digit| digit.is_ascii_hexdigit())
    };
    let is_unpinned = |line: &&str| {
        line.trim_start_matches([' ', '-'])
            .strip_prefix("uses: ")
            .is_some_and(|action| !is_commit(action))
    };

    workflow.lines().filter(is_unpinned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2e_suites::plan::{Table, shards};
    use serde_json::{Value, json};

    #[test]
    fn the_nightly_matrix_has_every_shard() {
        let text = fs::read_to_string(paths::repository().join(".github/workflows/ci.yml")).unwrap();
        let workflow: Value = serde_saphyr::from_str(&text).unwrap();
        let count = shards::numbered(&Table::read().unwrap()).unwrap().len();

        assert_eq!(
            workflow["jobs"]["shards"]["strategy"]["matrix"],
            json!({"shard": (1..=count).collect::<Vec<_>>()}),
            "the matrix in ci.yml must list the shards 1 to {count}"
        );
    }

    #[test]
    fn only_a_commit_counts_as_pinned() {
        let commit = "0123456789abcdef0123456789abcdef01234567";
        let text = format!("  - uses: a/b@v4\n  - uses: a/b@{commit} # v4\n    uses: a/b\n");
        assert_eq!(unpinned(&text), ["  - uses: a/b@v4", "    uses: a/b"]);
    }
}
