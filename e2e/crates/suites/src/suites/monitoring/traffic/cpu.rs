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
