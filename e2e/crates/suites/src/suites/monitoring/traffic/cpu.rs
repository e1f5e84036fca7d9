//! CPU time of Kafka's nodes, and what their threads spend it on.

use super::cluster::{Cluster, NAMESPACE, Node};
use super::samples::Samples;
use anyhow::Result;
use e2e_harness::Context;
use e2e_harness::tools::cpu_times::read;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Milliseconds that the JVMs of these nodes have used.
pub fn of_nodes<'a>(context: &Context, nodes: impl IntoIterator<Item = &'a Node>) -> Result<f64> {
    Ok(read(context, &files(nodes, "stat"))?.iter().map(|task| task.own).sum())
}

/// Measures these clusters during the same time: all that runs for each, and its parts.
pub fn measure_idle(clusters: &[(&str, &Cluster<'_>)], time: Duration, samples: &mut Samples) -> Result<()> {
    let read_all = || {
        clusters
            .iter()
            .map(|(_, cluster)| of_cluster(cluster))
            .collect::<Result<Vec<_>>>()
    };
    let before = read_all()?;
    let start = Instant::now();
    std::thread::sleep(time);
    let seconds = start.elapsed().as_secs_f64();
    let after = read_all()?;

    for (((subject, _), before), after) in clusters.iter().zip(before).zip(after) {
        for (figure, milliseconds) in after.since(&before, "idle_cpu") {
            samples.add(subject, &figure, milliseconds / seconds, "ms/s");
        }
    }
    Ok(())
}

/// Milliseconds of CPU time.
pub struct Times {
    /// It also has the threads that have ended.
    all: f64,
    by_job: BTreeMap<&'static str, f64>,
}

impl Times {
    pub fn of<'a>(context: &Context, nodes: impl IntoIterator<Item = &'a Node> + Clone) -> Result<Self> {
        let all = of_nodes(context, nodes.clone())?;
        let mut by_job = BTreeMap::new();
        for thread in read(context, &files(nodes, "task/*/stat"))? {
            *by_job.entry(job_of(&thread.name)).or_default() += thread.own;
        }
        Ok(Self { all, by_job })
    }

    /// The differences, as the figures `NAME` and `NAME_of_JOB`.
    pub fn since(&self, before: &Self, name: &str) -> Vec<(String, f64)> {
        let of_job = |(job, last): (&&str, &f64)| {
            let first = before.by_job.get(job).copied().unwrap_or_default();
            (format!("{name}_of_{job}"), last - first)
        };
        let all = (name.to_owned(), self.all - before.all);
        std::iter::once(all).chain(self.by_job.iter().map(of_job)).collect()
    }
}

fn of_cluster(cluster: &Cluster<'_>) -> Result<Times> {
    let mut times = Times::of(cluster.context, &cluster.nodes)?;

    // The operator's program answers the kubelet, too. Nobody asks it in a bare cluster.
    if cluster.namespace == NAMESPACE {
        let processes = read(cluster.context, "/proc/[0-9]*/stat")?;
        let ours = processes.iter().filter(|task| task.name == "productionkafka");
        let time: f64 = ours.map(|task| task.own).sum();
        times.by_job.insert("operator_and_probes", time);
        times.all += time;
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
