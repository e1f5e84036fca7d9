//! Runs suites side by side, because most of them wait more than they compute. Each gets a process and a cluster of its own.

use anyhow::{Result, ensure};
use e2e_harness::suite::Suite;
use std::io::{self, BufRead as _, BufReader};
use std::num::NonZeroUsize;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

/// How the process of a suite has ended.
pub struct End {
    pub suite: &'static str,
    pub result: Result<()>,
    pub took: Duration,
}

/// `built`: the folder with the compiled operator.
pub fn run(suites: &[&'static Suite], count: NonZeroUsize, built: &Path, full: bool) -> Vec<End> {
    in_lanes(suites, count, |lane, suite| {
        let begun = Instant::now();
        End {
            suite: suite.name,
            result: run_in_process(suite.name, lane, built, full),
            took: begun.elapsed(),
        }
    })
}

/// Each lane takes the next item when it has finished one. The results are in the order of their ends.
fn in_lanes<T: Sync, R: Send>(items: &[T], count: NonZeroUsize, work: impl Fn(usize, &T) -> R + Sync) -> Vec<R> {
    let next = AtomicUsize::new(0);
    let (sender, results) = mpsc::channel();
    let run_lane = |lane| {
        while let Some(item) = items.get(next.fetch_add(1, Ordering::Relaxed)) {
            // The receiver outlives the lanes.
            let _ = sender.send(work(lane, item));
        }
    };

    thread::scope(|scope| {
        for lane in 1..=count.get() {
            scope.spawn(move || run_lane(lane));
        }
    });
    results.try_iter().collect()
}

/// Prints the output of the process, with the suite's name before each line.
fn run_in_process(suite: &str, lane: usize, built: &Path, full: bool) -> Result<()> {
    let (output, writer) = io::pipe()?;
    let mut process = Command::new(std::env::current_exe()?)
        .args(["--name", &format!("lane-{lane}"), "test", suite, "--built"])
        .arg(built)
        .args(full.then_some("--full"))
        .stdout(writer.try_clone()?)
        .stderr(writer)
        .spawn()?;

    for line in BufReader::new(output).split(b'\n') {
        println!("[{suite}] {}", String::from_utf8_lossy(&line?));
    }
    ensure!(
        process.wait()?.success(),
        "the lines that begin with [{suite}] have the cause"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Barrier;

    #[test]
    fn each_item_is_taken_once_and_the_lanes_run_at_the_same_time() {
        let both_are_busy = Barrier::new(2);

        let mut taken = in_lanes(&[10, 20, 30, 40], NonZeroUsize::new(2).unwrap(), |lane, item| {
            both_are_busy.wait();
            (*item, lane)
        });

        taken.sort_unstable();
        let (items, lanes): (Vec<_>, Vec<_>) = taken.into_iter().unzip();
        assert_eq!(items, [10, 20, 30, 40]);
        assert!(lanes[0] != lanes[1] && lanes[2] != lanes[3], "{lanes:?}");
    }
}
