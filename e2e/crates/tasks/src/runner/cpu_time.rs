//! Reads the CPU time of trees of processes from `/proc`, as described in proc_pid_stat(5).

use std::collections::BTreeMap;
use std::fs;
use std::time::Duration;

/// The unit of times in `/proc`, which is the same on x86-64 and arm64 (`USER_HZ`).
const TICK: Duration = Duration::from_millis(10);

/// How often a reading is tried while processes end.
const ATTEMPTS: usize = 5;

#[derive(Debug, PartialEq, Eq)]
struct Process {
    parent: u32,
    /// With the time of the children that it has waited for.
    cpu_time: Duration,
}

type Processes = BTreeMap<u32, Process>;

/// The CPU time that these processes and their descendants have used so far. `None` if it can't be read now.
pub fn of_trees(roots: &[u32]) -> Option<Duration> {
    let processes = (0..ATTEMPTS).find_map(|_| read_all())?;
    Some(sum_of_trees(&processes, roots))
}

/// `None` if a process has ended meanwhile. Its time has moved to its parent, which may have been read before.
fn read_all() -> Option<Processes> {
    let entries = fs::read_dir("/proc").ok()?.flatten();
    let pids: Vec<u32> = entries
        .filter_map(|entry| entry.file_name().to_str()?.parse().ok())
        .collect();

    let read = |pid| {
        let stat = fs::read(format!("/proc/{pid}/stat")).ok()?;
        Some((pid, parse(&String::from_utf8_lossy(&stat))?))
    };
    pids.into_iter().map(read).collect()
}

/// The name of the command is in parentheses and may itself contain some, so fields are counted from the last one.
fn parse(stat: &str) -> Option<Process> {
    let (_, after_name) = stat.rsplit_once(')')?;
    let fields: Vec<&str> = after_name.split_whitespace().collect();

    // These are `utime`, `stime`, `cutime` and `cstime`.
    let ticks = fields.get(11..15)?.iter().map(|field| field.parse::<u32>().ok());
    Some(Process {
        parent: fields.get(1)?.parse().ok()?,
        cpu_time: ticks.map(|ticks| Some(TICK * ticks?)).sum::<Option<Duration>>()?,
    })
}

fn sum_of_trees(processes: &Processes, roots: &[u32]) -> Duration {
    let parent_of = |pid: &u32| Some(processes.get(pid)?.parent);
    let is_in_tree = |pid: u32| {
        let mut ancestors = std::iter::successors(Some(pid), parent_of).take(processes.len());
        ancestors.any(|ancestor| roots.contains(&ancestor))
    };

    let in_trees = processes.iter().filter(|(pid, _)| is_in_tree(**pid));
    in_trees.map(|(_, process)| process.cpu_time).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_of_a_process_includes_that_of_its_ended_children() {
        let stat = "42 (a) (b c) S 7 42 42 0 -1 4194560 9 9 9 9 1 20 300 4000 20 0 1 0 98765";
        let expected = Process {
            parent: 7,
            cpu_time: Duration::from_millis(43_210),
        };

        assert_eq!(parse(stat), Some(expected));
    }

    #[test]
    fn each_descendant_counts_once_and_no_other_process_does() {
        let tree = [(1, 0, 1), (2, 1, 20), (3, 2, 300), (4, 3, 4_000), (5, 1, 50_000)];
        let processes = Processes::from(tree.map(|(pid, parent, seconds)| {
            let cpu_time = Duration::from_secs(seconds);
            (pid, Process { parent, cpu_time })
        }));

        for (roots, seconds) in [(&[2][..], 4_320), (&[2, 3], 4_320), (&[4, 5], 54_000), (&[6], 0)] {
            assert_eq!(sum_of_trees(&processes, roots).as_secs(), seconds, "{roots:?}");
        }
    }
}
