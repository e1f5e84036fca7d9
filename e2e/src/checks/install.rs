//! Installs the command line with `cargo install --git`, as people without a checkout do.

use anyhow::{Context as _, Result, ensure};
use local_cluster::build::operator::Purpose;
use local_cluster::build::{cargo, lock, remove};
use local_cluster::{exec, paths};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

/// Name of the Git repository. Cargo keeps its copies under this name.
const NAME: &str = "productionkafka-install-check";

/// Installs the program from a Git repository that has one commit with this checkout's files, and runs it in an empty
/// folder.
pub fn from_git() -> Result<()> {
    let _lock = lock(NAME)?;

    // Always the same address, so that Cargo replaces what it compiled for the last commit.
    let repository = paths::cache()?.join(NAME);
    remove(&repository)?;
    commit(&repository)?;

    let work = tempfile::tempdir().context("an empty folder")?;
    let root = work.path().join("root");
    let empty = work.path().join("empty");
    fs::create_dir_all(&empty)?;

    // Only the program itself is compiled. Its dependencies are those of the operator in the suites.
    let mut install = cargo::command();
    install.args(["install", "--quiet", "--locked", "--git"]);
    install.arg(format!("file://{}", repository.display()));
    install.args(["--debug", &cargo::config_flag()]);
    install.arg("--root").arg(&root);
    install.arg("--target-dir").arg(paths::cargo_target());

    // With the profile of the checkout, Cargo would take its library instead of compiling the one from Git.
    install.env("CARGO_BUILD_INCREMENTAL", "false");
    let installed = Purpose::Suites
        .lock()
        .and_then(|_lock| exec::quietly(install.current_dir(&empty)));

    forget()?;
    remove(&repository)?;
    installed?;

    let output = exec::output(
        Command::new(root.join("bin/productionkafka"))
            .arg("--version")
            .current_dir(&empty),
    )?;
    let expected = concat!("productionkafka ", env!("CARGO_PKG_VERSION"));
    ensure!(
        output.trim().split('+').next() == Some(expected),
        "the program says {output:?}, not {expected:?}"
    );
    Ok(())
}

/// Creates a repository with the current files of this checkout. The same files always give the same commit.
fn commit(repository: &Path) -> Result<()> {
    exec::quietly(Command::new("git").args(["init", "--quiet"]).arg(repository))?;
    let git = |words: &[&str]| {
        let mut git = Command::new("git");
        git.arg("--git-dir").arg(repository.join(".git"));
        git.arg("--work-tree").arg(paths::repository());
        git.args([
            "-c",
            "user.name=e2e",
            "-c",
            "user.email=e2e@localhost",
            "-c",
            "commit.gpgsign=false",
        ]);
        git.env("GIT_AUTHOR_DATE", "2026-01-01T00:00:00Z");
        git.env("GIT_COMMITTER_DATE", "2026-01-01T00:00:00Z");
        exec::quietly(git.args(words).current_dir(paths::repository()))
    };

    git(&["add", "--all"])?;
    git(&["commit", "--quiet", "--no-verify", "--message", "this checkout"])
}

/// Deletes Cargo's copies of the repository.
fn forget() -> Result<()> {
    let home = env::var_os("CARGO_HOME").map(PathBuf::from);
    let home = home.or_else(|| Some(PathBuf::from(env::var_os("HOME")?).join(".cargo")));
    let git = home.context("neither CARGO_HOME nor HOME is set")?.join("git");

    for folder in ["db", "checkouts"] {
        let copies = fs::read_dir(git.join(folder)).into_iter().flatten().flatten();
        for copy in copies {
            if copy.file_name().to_string_lossy().starts_with(NAME) {
                remove(&copy.path())?;
            }
        }
    }
    Ok(())
}
