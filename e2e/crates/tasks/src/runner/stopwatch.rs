//! Measures the time of a suite, and the CPU time of the runner, its children and its local clusters.
//!
//! The time of a process is lost if it ends with its process namespace, as those of a suite's own cluster do. So a thread
//! reads the total again and again, and adds up how it grows.

use super::cpu_time;
use anyhow::{Result, anyhow};
use e2e_suites::results::Times;
use local_cluster::args::Target;
use local_cluster::cluster::state::State;
use local_cluster::paths;
use std::num::NonZeroU32;
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

const INTERVAL: Duration = Duration::from_secs(1);

pub struct Stopwatch {
    started: Instant,
    /// The thread ends when this is dropped.
    running: Sender<()>,
    thread: JoinHandle<Duration>,
}

impl Stopwatch {
    /// `cluster` is the local cluster on which the suite runs.
    pub fn start(cluster: Option<Target>) -> Self {
        let read_total = move || {
            let mut roots = cluster.as_ref().map_or_default(outermost_processes);
            roots.push(std::process::id());
            cpu_time::of_trees(&roots)
        };

        let mut growth = Growth::default();
        growth.note(read_total());

        let (running, stopped) = mpsc::channel();
        let thread = thread::spawn(move || {
            while stopped.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                growth.note(read_total());
            }
            growth.note(read_total());
            growth.sum
        });

        Self {
            started: Instant::now(),
            running,
            thread,
        }
    }

    pub fn stop(self) -> Result<Times> {
        let took = self.started.elapsed();
        drop(self.running);

        let cpu_time = self.thread.join();
        let cpu_time = cpu_time.map_err(|_| anyhow!("the thread that reads the CPU time has crashed"))?;
        let cores = NonZeroU32::try_from(thread::available_parallelism()?)?;
        Ok(Times::new(took, cpu_time, cores))
    }
}

/// Of this cluster, and of the one that a suite has started beside it.
fn outermost_processes(cluster: &Target) -> Vec<u32> {
    let process_of = |name: &String| {
        let state = State::read(&paths::cluster(name).ok()?).filter(State::is_alive)?;
        u32::try_from(state.pid).ok()
    };
    [&cluster.name, &cluster.for_own_cluster().name]
        .into_iter()
        .filter_map(process_of)
        .collect()
}

/// Adds up how a total grows, and ignores when it shrinks.
#[derive(Default)]
struct Growth {
    last_total: Option<Duration>,
    sum: Duration,
}

impl Growth {
    /// After a failed reading, the next one has the growth of both.
    fn note(&mut self, total: Option<Duration>) {
        let Some(total) = total else { return };
        if let Some(last_total) = self.last_total.replace(total) {
            self.sum += total.saturating_sub(last_total);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    #[test]
    fn the_time_before_the_start_does_not_count_and_that_of_an_ended_cluster_stays() {
        let mut growth = Growth::default();
        for total in [Some(100), Some(130), None, Some(150), Some(105), Some(107)] {
            growth.note(total.map(Duration::from_secs));
        }

        assert_eq!(growth.sum, Duration::from_secs(52));
    }

    #[test]
    fn the_cpu_time_of_a_child_counts() {
        let stopwatch = Stopwatch::start(None);
        let mut busy = Command::new("sh");
        busy.args(["-c", "ulimit -t 2; while :; do :; done"]).status().unwrap();

        assert!(stopwatch.stop().unwrap().cpu_seconds >= 1);
    }
}
