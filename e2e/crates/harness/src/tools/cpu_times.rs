//! CPU time of the local cluster's processes and threads.

use crate::{Context, Figures};
use anyhow::{Context as _, Result};
use std::collections::BTreeMap;
use std::time::Instant;

/// Linux counts 100 ticks a second.
const MILLISECONDS_PER_TICK: f64 = 10.0;

/// A line of `/proc/PID/stat`, with times in milliseconds.
#[derive(Debug, PartialEq)]
pub struct Task {
    pub name: String,
    pub own: f64,
}

/// Where the time of all cores went during some work.
pub struct Profile {
    /// The time on the clock.
    pub seconds: f64,
    /// Seconds of each of [`PARTS`], of `commands_and_kernel`, and of `idle`.
    by_part: BTreeMap<&'static str, f64>,
}

/// The programs that keep running, by the first 15 bytes of their names.
const PARTS: [(&str, &[&str]); 4] = [
    ("kafka", &["java"]),
    ("operator", &["productionkafka"]),
    ("api_server", &["kube-apiserver", "etcd"]),
    (
        "rest_of_kubernetes",
        &[
            "kubelet",
            "containerd",
            "kube-controller",
            "kube-scheduler",
            "kube-proxy",
        ],
    ),
];

impl Profile {
    pub fn of<T>(context: &Context, work: impl FnOnce() -> Result<T>) -> Result<Self> {
        let before = seconds_by_part(context)?;
        let begun = Instant::now();
        work()?;
        let seconds = begun.elapsed().as_secs_f64();

        let mut by_part = seconds_by_part(context)?;
        for (part, time) in &mut by_part {
            *time -= before.get(part).copied().unwrap_or_default();
        }
        Ok(Self { seconds, by_part })
    }

    /// Adds the median of each part as `NAME_cpu_of_PART`.
    pub fn add_medians<'a>(name: &str, profiles: impl IntoIterator<Item = &'a Self>, figures: &mut Figures) {
        let mut times: BTreeMap<&str, Vec<f64>> = BTreeMap::new();
        for (part, seconds) in profiles.into_iter().flat_map(|profile| &profile.by_part) {
            times.entry(part).or_default().push(*seconds);
        }

        for (part, mut seconds) in times {
            seconds.sort_by(f64::total_cmp);
            if let Some(median) = seconds.get(seconds.len() / 2) {
                figures.add(&format!("{name}_cpu_of_{part}"), *median, "s");
            }
        }
    }
}

fn seconds_by_part(context: &Context) -> Result<BTreeMap<&'static str, f64>> {
    let processes = read(context, "/proc/[0-9]*/stat")?;
    let [busy, idle] = seconds_of_all_cores()?;

    let mut by_part = BTreeMap::from(PARTS.map(|(part, names)| {
        let own = processes.iter().filter(|task| names.contains(&task.name.as_str()));
        (part, own.map(|task| task.own).sum::<f64>() / 1000.0)
    }));
    by_part.insert("commands_and_kernel", busy - by_part.values().sum::<f64>());
    by_part.insert("idle", idle);
    Ok(by_part)
}

/// Busy and idle, from the first line of `/proc/stat`.
fn seconds_of_all_cores() -> Result<[f64; 2]> {
    let stat = std::fs::read_to_string("/proc/stat")?;
    let ticks = stat
        .split_whitespace()
        .skip(1)
        .map_while(|field| field.parse::<f64>().ok());
    let seconds: Vec<f64> = ticks.map(|ticks| ticks * MILLISECONDS_PER_TICK / 1000.0).collect();

    let [user, nice, system, idle, disk_wait, interrupts, soft_interrupts] =
        *seconds.first_chunk().context("read /proc/stat")?;
    Ok([user + nice + system + interrupts + soft_interrupts, idle + disk_wait])
}

/// `files`: paths or patterns for the shell.
pub fn read(context: &Context, files: &str) -> Result<Vec<Task>> {
    // A task may end before its file is read. `grep` fails if there is none.
    let text = context.sh(&format!("cat {files} 2>/dev/null | grep ."))?;
    text.lines()
        .map(|line| parse(line).with_context(|| format!("read {line:?}")))
        .collect()
}

fn parse(line: &str) -> Option<Task> {
    let (name, fields) = line.split_once(" (")?.1.rsplit_once(") ")?;
    let mut ticks = fields.split(' ').skip(11).map_while(|field| field.parse::<f64>().ok());
    let user_and_system = ticks.next()? + ticks.next()?;

    Some(Task {
        name: name.to_owned(),
        own: user_and_system * MILLISECONDS_PER_TICK,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_with_a_space_does_not_shift_the_times() {
        let task = parse("71 (C2 CompilerThre) S 1 7 7 0 -1 4194368 90 0 0 0 300 20 4 1 20 0");

        let expected = Task {
            name: "C2 CompilerThre".to_owned(),
            own: 3200.0,
        };
        assert_eq!(task, Some(expected));
    }
}
