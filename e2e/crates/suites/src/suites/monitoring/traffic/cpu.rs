//! CPU time of the local cluster's processes.

use super::cluster::{Cluster, NAMESPACE, Node};
use super::samples::Samples;
use anyhow::{Context as _, Result};
use e2e_harness::Context;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Linux counts 100 ticks a second.
const MILLISECONDS_PER_TICK: f64 = 10.0;

/// A line of `/proc/PID/stat`, with times in milliseconds.
#[derive(Debug, PartialEq)]
struct Task {
    name: String,
    own: f64,
}

/// Milliseconds that the JVMs of these nodes have used.
pub fn of_nodes<'a>(context: &Context, nodes: impl IntoIterator<Item = &'a Node>) -> Result<f64> {
    Ok(read(context, &files(nodes, "stat"))?.iter().map(|task| task.own).sum())
}

/// Measures these clusters during the same time: all that runs for each, and its parts.
pub fn measure_idle(clusters: &[(&str, &Cluster<'_>)], time: Duration, samples: &mut Samples) -> Result<()> {
    let read_all = || {
        clusters
            .iter()
            .map(|(_, cluster)| by_job(cluster))
            .collect::<Result<Vec<_>>>()
    };
    let before = read_all()?;
    let start = Instant::now();
    std::thread::sleep(time);
    let seconds = start.elapsed().as_secs_f64();
    let after = read_all()?;

    for (((subject, _), before), after) in clusters.iter().zip(before).zip(after) {
        for (job, last) in after {
            let first = before.get(job).copied().unwrap_or_default();
            let figure = if job == ALL {
                "idle_cpu".to_owned()
            } else {
                format!("idle_cpu_of_{job}")
            };
            samples.add(subject, &figure, (last - first) / seconds, "ms/s");
        }
    }
    Ok(())
}

/// The key of [`by_job`] for the sum. It also has the threads that have ended.
const ALL: &str = "all";

fn by_job(cluster: &Cluster<'_>) -> Result<BTreeMap<&'static str, f64>> {
    let context = cluster.context;
    let mut times = BTreeMap::from([(ALL, of_nodes(context, &cluster.nodes)?)]);
    for thread in read(context, &files(&cluster.nodes, "task/*/stat"))? {
        *times.entry(job_of(&thread.name)).or_default() += thread.own;
    }

    // The operator's program answers the kubelet, too. Nobody asks it in a bare cluster.
    if cluster.namespace == NAMESPACE {
        let processes = read(context, "/proc/[0-9]*/stat")?;
        let ours = processes.iter().filter(|task| task.name == "productionkafka");
        let time: f64 = ours.map(|task| task.own).sum();
        times.insert("operator_and_probes", time);
        *times.entry(ALL).or_default() += time;
    }
    Ok(times)
}

/// Linux keeps the first 15 bytes of a thread's name, which are the same for network and request threads.
fn job_of(thread: &str) -> &'static str {
    const JOBS: [(&str, &str); 7] = [
        ("data-plane", "requests"),
        ("ReplicaFetcher", "replica_fetchers"),
        ("C1 Compiler", "compilers"),
        ("C2 Compiler", "compilers"),
        ("GC Thread", "garbage_collection"),
        ("G1 ", "garbage_collection"),
        ("prometheus", "scrapes"),
    ];

    let known = JOBS.iter().find(|(prefix, _)| thread.starts_with(prefix));
    known.map_or("other_threads", |(_, job)| job)
}

fn files<'a>(nodes: impl IntoIterator<Item = &'a Node>, file: &str) -> String {
    let paths: Vec<String> = nodes
        .into_iter()
        .map(|node| format!("/proc/{}/{file}", node.process_id))
        .collect();
    paths.join(" ")
}

fn read(context: &Context, files: &str) -> Result<Vec<Task>> {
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
