//! Runs the slow checks in another process, so that they can run at the same time as the suites, which spend half of
//! their time waiting. The checks get only idle CPU time (`SCHED_IDLE`), so that they don't slow down the suites.

use anyhow::{Context as _, Result};
use std::io::{self, BufRead as _, BufReader};
use std::process::{Child, Command};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

/// Shell script that runs its arguments with the lowest CPU priority (sched(7): autogroups, `SCHED_IDLE`).
const IDLE: &str = r#"echo 19 2>/dev/null > /proc/self/autogroup; exec chrt --idle 0 nice -n 19 "$0" "$@""#;

/// Environment variables that make the simulation's unit tests run seven times the cases, or many more.
const NIGHTLY: [(&str, &str); 3] = [("MORE_WRITES", "1"), ("HISTORIES", "150"), ("PREVIEWS", "40")];
const THOROUGH: [(&str, &str); 2] = [("EVERY_WRITE", "1"), ("HISTORIES", "5000")];

/// Time for the output of a process that has ended. A child of it may keep the pipe open for ever.
const LAST_OUTPUT_TIMEOUT: Duration = Duration::from_secs(5);

/// How much the slow checks cover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Depth {
    /// As in `make test`.
    Usual,
    /// As in `make test-all`.
    Nightly,
}

/// Another process of this program. Each line of its output is printed at once, with a prefix.
pub struct Beside {
    what: &'static str,
    child: Child,
    failures: Receiver<String>,
}

impl Beside {
    /// Starts the checks. With `--full`, the simulation is interrupted at every write and runs thousands of random
    /// histories, which takes more than an hour.
    pub fn slow_checks(depth: Depth, full: bool) -> Result<Self> {
        Self::start("slow checks", Self::command_for_slow_checks(depth, full)?)
    }

    fn command_for_slow_checks(depth: Depth, full: bool) -> Result<Command> {
        // The checks get their own session, because the kernel may share CPU time between sessions whatever their
        // priorities are.
        let mut command = Command::new("setsid");
        command.args(["setpriv", "--pdeathsig", "TERM", "sh", "-c", IDLE]);
        command.arg(std::env::current_exe()?).args(["check", "--part", "slow"]);

        // A run of all suites has the time, and compiles Prometheus anyway.
        if depth == Depth::Nightly {
            command.args(["--compile-promtool", "--long-tests"]).envs(NIGHTLY);
        }
        if full {
            command.envs(THOROUGH);
        }
        Ok(command)
    }

    fn start(what: &'static str, mut command: Command) -> Result<Self> {
        let (reader, writer) = io::pipe()?;
        let child = command
            .stdout(writer.try_clone()?)
            .stderr(writer)
            .spawn()
            .with_context(|| format!("start the {what}"))?;

        let (failed, failures) = mpsc::channel();
        thread::spawn(move || {
            for line in BufReader::new(reader).split(b'\n').map_while(Result::ok) {
                let line = String::from_utf8_lossy(&line);
                println!("[{what}] {line}");
                if let Some(failure) = line.strip_prefix("  FAILED  ") {
                    // Nobody receives it if the run has already ended with an error.
                    let _ = failed.send(failure.to_owned());
                }
            }
        });
        Ok(Self { what, child, failures })
    }

    /// Waits for the process, and returns its failures.
    pub fn finish(mut self) -> Result<Vec<String>> {
        let status = self
            .child
            .wait()
            .with_context(|| format!("wait for the {}", self.what))?;

        let mut failures = Vec::new();
        while let Ok(failure) = self.failures.recv_timeout(LAST_OUTPUT_TIMEOUT) {
            failures.push(failure);
        }

        if status.success() {
            return Ok(Vec::new());
        }
        failures.push(format!("the {} ended with {status}", self.what));
        Ok(failures)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ignored_unit_tests_run_in_make_test_all_and_full_does_not_decide_it() {
        for depth in [Depth::Usual, Depth::Nightly] {
            for full in [false, true] {
                let command = Beside::command_for_slow_checks(depth, full).unwrap();
                let has_ignored_tests = command.get_args().any(|argument| argument == "--long-tests");
                assert_eq!(has_ignored_tests, depth == Depth::Nightly);
            }
        }
    }

    #[test]
    fn the_failures_of_the_other_process_are_returned() {
        let mut command = Command::new("sh");
        command.args(["-c", "echo '  ok      format'; echo '  FAILED  clippy' >&2; exit 1"]);

        let failures = Beside::start("checks", command).unwrap().finish().unwrap();
        assert_eq!(failures, ["clippy", "the checks ended with exit status: 1"]);
    }
}
