//! Asks Git about a checkout: its files, and those that have changed.

use anyhow::{Context as _, Result};
use local_cluster::exec;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

/// The tracked files of the checkout, even deleted ones, and the untracked ones that Git doesn't ignore.
pub fn files(root: &Path) -> Result<BTreeSet<String>> {
    let listed = git(root, &["ls-files", "--cached", "--others", "--exclude-standard", "-z"])?;
    Ok(listed.split_terminator('\0').map(str::to_owned).collect())
}

/// The files that have changed since the checkout has left the history of `reference`: committed, uncommitted and
/// untracked ones. A moved file is listed with both of its paths.
pub fn changed_since(root: &Path, reference: &str) -> Result<BTreeSet<String>> {
    let base = git(root, &["merge-base", "--end-of-options", reference, "HEAD"])
        .with_context(|| format!("find {reference} in the history"))?;

    let tracked = git(root, &["diff", "--name-only", "--no-renames", "-z", base.trim(), "--"])?;
    let untracked = git(root, &["ls-files", "--others", "--exclude-standard", "-z"])?;

    let files = tracked.split_terminator('\0').chain(untracked.split_terminator('\0'));
    Ok(files.map(str::to_owned).collect())
}

fn git(root: &Path, words: &[&str]) -> Result<String> {
    let mut git = Command::new("git");
    // The suites run as root, and `git diff` would otherwise replace the user's index.
    git.arg("--no-optional-locks").arg("-C").arg(root);
    exec::output(git.args(words))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use tempfile::TempDir;

    fn commit(root: &Path) {
        git(root, &["add", "--all"]).unwrap();
        let command = "-c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit --message=test";
        git(root, &command.split(' ').collect::<Vec<_>>()).unwrap();
    }

    fn repository() -> TempDir {
        let folder = tempfile::tempdir().unwrap();
        git(folder.path(), &["init", "--initial-branch=main"]).unwrap();
        for name in ["edited", "moved", "same"] {
            fs::write(folder.path().join(name), name).unwrap();
        }
        fs::write(folder.path().join(".gitignore"), "ignored\n").unwrap();

        commit(folder.path());
        folder
    }

    #[test]
    fn changes_are_those_of_this_branch_and_of_the_working_tree() {
        let folder = repository();
        let root = folder.path();
        git(root, &["branch", "feature"]).unwrap();
        fs::write(root.join("only on main"), "new").unwrap();
        commit(root);

        git(root, &["switch", "feature"]).unwrap();
        fs::rename(root.join("moved"), root.join("moved here")).unwrap();
        commit(root);
        for file in ["edited", "ignored", "untracked ü"] {
            fs::write(root.join(file), "new").unwrap();
        }

        let changed = Vec::from_iter(changed_since(root, "main").unwrap());
        assert_eq!(changed, ["edited", "moved", "moved here", "untracked ü"]);
        assert!(changed_since(root, "mian").is_err());
    }
}
