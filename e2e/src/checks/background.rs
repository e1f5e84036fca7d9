//! Runs work at the same time as the suites, which spend half of their time waiting: other suites on a second cluster,
//! and the slow checks. The checks get only idle CPU time (`SCHED_IDLE`), so that they don't slow down the suites.

use crate::cli::TestArgs;
use anyhow::{Context as _, Result};
use local_cluster::paths;
use std::fs::{self, File};
use std::path::PathBuf;
use std::process::{Child, Command};

/// Shell script that runs its arguments with the lowest CPU priority (sched(7): autogroups, `SCHED_IDLE`).
const IDLE: &str = r#"echo 19 2>/dev/null > /proc/self/autogroup; exec chrt --idle 0 nice -n 19 "$0" "$@""#;

/// Environment variables that make the simulation's unit tests run many more cases.
const THOROUGH: [(&str, &str); 2] = [("EVERY_WRITE", "1"), ("HISTORIES", "5000")];

/// Another process of this program. Its output is printed when it has ended.
pub struct Beside {
    what: &'static str,
    child: Child,
    log: PathBuf,
}

impl Beside {
    /// Starts the checks. With `--full`, the simulation is interrupted at every write and runs thousands of random
    /// histories, which takes more than an hour.
    pub fn slow_checks(arguments: &TestArgs) -> Result<Self> {
        // The checks get their own session, because the kernel may share CPU time between sessions whatever their
        // priorities are.
        let mut command = Command::new("setsid");
        command.args(["setpriv", "--pdeathsig", "TERM", "sh", "-c", IDLE]);
        command.arg(std::env::current_exe()?).args(["check", "--part", "slow"]);
        if arguments.full {
            command.envs(THOROUGH);
        }

        // A run of all suites compiles Prometheus anyway.
        if arguments.suites.is_empty() {
            command.arg("--compile-promtool");
        }

        Self::start("slow checks", command)
    }

    /// Runs suites on a running cluster that has the operator's image.
    pub fn suites(cluster: &str, names: &[&str], arguments: &TestArgs) -> Result<Self> {
        let mut command = Command::new("setpriv");
        command.args(["--pdeathsig", "TERM"]).arg(std::env::current_exe()?);
        command.args(["--name", cluster, "test", "--image-loaded"]).args(names);
        if arguments.full {
            command.arg("--full");
        }
        command.args(arguments.only.iter().map(|only| format!("--only={only}")));

        Self::start("other suites", command)
    }

    fn start(what: &'static str, mut command: Command) -> Result<Self> {
        let folder = paths::repository().join("target/e2e");
        fs::create_dir_all(&folder)?;
        let log = folder.join(format!("{}.log", what.replace(' ', "-")));
        let file = File::create(&log).with_context(|| format!("write {}", log.display()))?;
        println!("at the same time: the {what}, in {}", log.display());

        let child = command
            .stdout(file.try_clone()?)
            .stderr(file)
            .spawn()
            .with_context(|| format!("start the {what}"))?;
        Ok(Self { what, child, log })
    }

    /// Waits for the process, prints its output, and returns its failures.
    pub fn finish(mut self) -> Result<Vec<String>> {
        let status = self
            .child
            .wait()
            .with_context(|| format!("wait for the {}", self.what))?;

        println!("the {}, which ran at the same time", self.what);
        let output = String::from_utf8_lossy(&fs::read(&self.log)?).into_owned();
        print!("{output}");

        if status.success() {
            return Ok(Vec::new());
        }

        let failed = output
            .lines()
            .filter_map(|line| line.strip_prefix("  FAILED  ").map(str::to_owned));
        Ok(failed
            .chain([format!("the {} ended with {status}", self.what)])
            .collect())
    }
}

impl Drop for Beside {
    /// Kills the process if it wasn't waited for because of an error. Its own child processes end by themselves.
    fn drop(&mut self) {
        if matches!(self.child.try_wait(), Ok(None)) {
            let _ = self.child.kill();
            let _ = self.child.wait();
        }
    }
}
