//! Asks the solver HiGHS how few bytes must be copied to bring all loads to 1.10 of a fair share.

use crate::clusters::{Cluster, Partition, float};
use anyhow::{Context as _, Result};
use std::path::Path;
use std::process::Command;

/// With a gap, the solver ends sooner, and its lower bound is at most that much below the optimum.
const OPTIONS: &str = "threads = 1\ntime_limit = 20\nmip_rel_gap = 0.05\nwrite_solution_to_file = false\n";
const MAX_LOAD: f64 = 1.10;
const MAX_REPLICAS: f64 = 1.5;

/// A lower bound, in percent of all stored bytes. `None` if the solver finds no placement.
pub fn lower_bound(cluster: &Cluster, highs: &Path, folder: &Path) -> Result<Option<f64>> {
    std::fs::write(folder.join("model.lp"), model(cluster))?;
    std::fs::write(folder.join("options"), OPTIONS)?;

    let mut command = Command::new(highs);
    command
        .current_dir(folder)
        .args(["--options_file", "options", "model.lp"]);
    let output = command.output().context("run HiGHS")?;
    let report = String::from_utf8_lossy(&output.stdout);

    let figure = |name: &str| -> Result<f64> {
        let value = report.lines().find_map(|line| line.trim().strip_prefix(name));
        Ok(value
            .with_context(|| format!("no {name} in: {report}"))?
            .trim()
            .parse()?)
    };
    let lower = figure("Dual bound")?;
    Ok(figure("Primal bound")?.is_finite().then_some(lower))
}

/// The model in CPLEX's LP format. `xP_B` says that broker B has a replica of partition P, and `lP_B` that it leads.
fn model(cluster: &Cluster) -> String {
    let shape = cluster.shape;
    let partitions = || cluster.partitions.iter().enumerate();
    let stored = cluster.stored();
    let mut costs = Vec::new();
    let mut rules = Vec::new();
    let mut variables = Vec::new();

    for (number, partition) in partitions() {
        for rack in 0..shape.racks {
            let brokers = (rack..shape.brokers).step_by(shape.racks);
            let replicas: String = brokers.map(|broker| format!(" + x{number}_{broker}")).collect();
            rules.push(format!("{replicas} = {}", partition.replicas.len() / shape.racks));
        }

        let leaders: String = (0..shape.brokers)
            .map(|broker| format!(" + l{number}_{broker}"))
            .collect();
        rules.push(format!("{leaders} = 1"));

        for broker in 0..shape.brokers {
            rules.push(format!("x{number}_{broker} - l{number}_{broker} >= 0"));
            variables.push(format!("x{number}_{broker} l{number}_{broker}"));
            if !partition.replicas.contains(&broker) {
                costs.push(format!("+ {} x{number}_{broker}", 100.0 * partition.bytes / stored));
            }
        }
    }

    let replicas: usize = cluster
        .partitions
        .iter()
        .map(|partition| partition.replicas.len())
        .sum();
    for broker in 0..shape.brokers {
        let fair = cluster.fair_share(broker);
        let mut limit = |variable: char, share: &dyn Fn(&Partition) -> f64, most: f64| {
            let terms = partitions().map(|(number, of)| format!("+ {} {variable}{number}_{broker}\n", share(of)));
            rules.push(format!("{} <= {most}", terms.collect::<String>()));
        };

        limit('x', &|partition| partition.bytes / fair.disk, MAX_LOAD);
        limit('x', &|partition| partition.produced / fair.bytes_in, MAX_LOAD);
        limit('l', &|partition| partition.bytes_out() / fair.bytes_out, MAX_LOAD);
        limit('x', &|_| float(shape.brokers) / float(replicas), MAX_REPLICAS);
    }

    let [costs, rules, variables] = [costs, rules, variables].map(|lines| lines.join("\n"));
    format!("Minimize\n{costs}\nSubject To\n{rules}\nBinary\n{variables}\nEnd\n")
}
