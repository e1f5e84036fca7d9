//! `capacity`: compares what a workload needs with what its cluster provides, and shows the arithmetic. The workload of a
//! running cluster is measured. That of a file is stated there, as for the condition `CapacitySufficient`.

mod measurement;

use super::cluster::selected::SelectedCluster;
use super::error::{CommandError, exit_code};
use super::flags::KubeFlags;
use super::manifests::offline::{self, OfflineError, Source};
use super::output;
use crate::k8s::client::KubeContext;
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::validate::is_dns_label;
use productionkafka_decisions::model::workload::Workload;
use productionkafka_decisions::planner::capacity::growth::{self, FirstLimit};
use productionkafka_decisions::planner::capacity::{Estimate, Figure, Supply, Unit, estimate, expected_disk_percent};
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::process::ExitCode;

const MAX_FACTOR: f64 = 1_000_000.0;

const AFTER_HELP: &str = "Exit codes: 0 the cluster is large enough; 3 it is too small; 1 an error.

With the name of a cluster instead of a file, the workload is that of the last hour. In a file, it is \
spec.capacity.workload. What one broker can do, if it's known, is spec.capacity.broker.";

/// Arguments of `capacity`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub struct Args {
    #[command(flatten)]
    source: Source,
    /// Calculate with this many times the records.
    #[arg(long, default_value = "1", value_parser = factor)]
    factor: f64,
    #[command(flatten)]
    context: KubeContext,
    /// For people, or for programs.
    #[arg(short, long, default_value = "table")]
    output: Output,
}

fn factor(text: &str) -> Result<f64, String> {
    let factor = text
        .parse()
        .ok()
        .filter(|factor| *factor > 0.0 && *factor <= MAX_FACTOR);
    factor.ok_or_else(|| format!("isn't a number above 0 and up to {MAX_FACTOR}: write for example 1.5"))
}

impl Args {
    /// The only argument, if it can be the name of a cluster and there is no such file.
    fn cluster_name(&self) -> Option<&str> {
        match (self.source.files.file.as_slice(), self.source.files.filename.as_slice()) {
            ([only], []) if !only.exists() => only.to_str().filter(|name| is_dns_label(name)),
            _ => None,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Output {
    Table,
    Json,
}

#[derive(Debug, thiserror::Error)]
pub enum CapacityError {
    #[error(transparent)]
    Offline(#[from] OfflineError),
    #[error("spec.capacity.workload is missing: set messagesPerSecond, messageBytes and retention")]
    NoWorkload,
    #[error(
        "nothing was written to ProductionKafka {0} in the last hour: try again under load, or pass a file with \
         spec.capacity.workload"
    )]
    NoTraffic(String),
    #[error(transparent)]
    Command(#[from] CommandError),
}

struct Report {
    estimate: Estimate,
    first_limit: Option<FirstLimit>,
    expected_disk_percent: Option<u64>,
    disk_warning_percent: u64,
}

impl Report {
    fn of(cluster: &Cluster, present: &Workload, factor: f64) -> Self {
        let workload = growth::multiplied(present, factor);
        let supply = Supply::of(cluster);

        Self {
            first_limit: growth::first_limit(present, &supply),
            estimate: estimate(&workload, &supply),
            expected_disk_percent: expected_disk_percent(&workload, &supply),
            disk_warning_percent: u64::from(cluster.thresholds.disk_warning_percent.unsigned_abs()),
        }
    }

    /// Volumes that are large enough can still be so full that their alert never ends.
    fn warning(&self) -> Option<String> {
        let threshold = self.disk_warning_percent;
        (self.expected_disk_percent? > threshold).then(|| {
            format!(
                "the expected disk usage is above monitoring.thresholds.diskWarningPercent ({threshold} %), so the \
                 alert KafkaDiskFilling would fire: enlarge the volumes, add brokers, or shorten the retention"
            )
        })
    }
}

pub async fn run(args: Args) -> Result<ExitCode, CapacityError> {
    let (cluster, workload) = match args.cluster_name() {
        Some(name) => Box::pin(measure(&args, name)).await?,
        None => stated(offline::cluster(&args.source)?)?,
    };

    let report = Report::of(&cluster, &workload, args.factor);
    match args.output {
        Output::Table => output::print(report_table(&report)),
        Output::Json => output::json(&report_json(&report)),
    }
    Ok(exit_code(!report.estimate.suffices()))
}

fn stated(cluster: Cluster) -> Result<(Cluster, Workload), CapacityError> {
    let workload = cluster.workload.ok_or(CapacityError::NoWorkload)?;
    Ok((cluster, workload))
}

async fn measure(args: &Args, name: &str) -> Result<(Cluster, Workload), CapacityError> {
    let kube = KubeFlags {
        namespace: args.source.namespace.clone(),
        cluster: args.context.clone(),
    };
    let selected = SelectedCluster::read(kube.clients().await.map_err(CommandError::from)?, name).await?;

    let facts = offline::facts(&args.source.cluster_domain, args.source.zones.clone());
    let cluster = offline::validated(&selected.resource, &facts).map_err(OfflineError::Refused)?;
    let kafka = selected.kafka().await?;
    kafka.connect_to_brokers_ahead();
    let partitions = measurement::of_partitions(&kafka).await?;

    let workload = growth::measured_workload(&partitions, &Supply::of(&cluster));
    Ok((
        cluster,
        workload.ok_or_else(|| CapacityError::NoTraffic(name.to_owned()))?,
    ))
}

/// One line for each number, the expected disk usage, and a last line with everything that isn't sufficient.
fn report_table(report: &Report) -> String {
    let row = |figure: &Figure| {
        let offered = figure.offered.map_or_default(|offered| figure.text(offered));
        let verdict = match figure.offered {
            None => "",
            Some(_) if figure.suffices() => "ok",
            Some(_) => "TOO FEW",
        };
        let needed = figure.text(figure.needed);
        let title = figure.title;
        let arithmetic = &figure.arithmetic;
        format!("{title:<33} {needed:>14} {offered:>14}  {verdict:<8} {arithmetic}\n")
    };

    let mut text = format!("{:<33} {:>14} {:>14}  {:<8} HOW\n", "WHAT", "NEEDED", "THERE", "");
    text.extend(report.estimate.0.iter().map(row));
    text.push('\n');

    if let Some(percent) = report.expected_disk_percent {
        let _ = writeln!(text, "expected disk usage: {percent} %");
    }
    if let Some(FirstLimit { figure, factor }) = &report.first_limit {
        let _ = writeln!(
            text,
            "first limit: {}, at {factor:.2} times the present traffic",
            figure.title
        );
    }
    if let Some(warning) = report.warning() {
        let _ = writeln!(text, "warning: {warning}");
    }

    let shortages = report.estimate.shortages();
    let verdict = if shortages.is_empty() {
        "the cluster is large enough".to_owned()
    } else {
        format!("the cluster is too small: {}", shortages.join("; "))
    };
    let _ = writeln!(text, "{verdict}");
    text
}

fn report_json(report: &Report) -> Value {
    let figure_json = |figure: &Figure| {
        let unit = match figure.unit {
            Unit::Bytes => "bytes",
            Unit::BytesPerSecond => "bytes/s",
            Unit::Count => "count",
        };
        json!({
            "name": figure.name,
            "needed": figure.needed,
            "offered": figure.offered,
            "unit": unit,
            "sufficient": figure.suffices(),
            "arithmetic": figure.arithmetic,
        })
    };

    json!({
        "sufficient": report.estimate.suffices(),
        "expectedDiskPercent": report.expected_disk_percent,
        "firstLimit": report.first_limit.as_ref().map(|limit| json!({"name": limit.figure.name, "factor": limit.factor})),
        "warnings": Vec::from_iter(report.warning()),
        "figures": report.estimate.0.iter().map(figure_json).collect::<Vec<_>>(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    fn example_cluster() -> Cluster {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/capacity.yaml");
        offline::of_path(&path).unwrap()
    }

    fn report_of(cluster: &Cluster) -> Report {
        Report::of(cluster, &cluster.workload.unwrap(), 1.0)
    }

    fn example() -> Report {
        report_of(&example_cluster())
    }

    #[test]
    fn disk_usage_above_the_alert_threshold_is_a_warning_and_no_shortage() {
        for (threshold, warnings) in [(70, 0), (58, 0), (57, 1)] {
            let mut cluster = example_cluster();
            cluster.thresholds.disk_warning_percent = threshold;

            let report = report_of(&cluster);
            let text = report_table(&report);
            let document = report_json(&report);

            // 1 857 945 600 000 B of records and 36 GiB of open segments are 57.5 % of 3 TiB.
            assert!(text.contains("expected disk usage: 58 %"), "{text}");
            assert_eq!(document["expectedDiskPercent"], 58);
            assert_eq!(text.matches("warning: ").count(), warnings, "{text}");
            assert_eq!(document["warnings"].as_array().unwrap().len(), warnings);
            assert!(report.estimate.suffices());
        }
    }

    #[test]
    fn the_example_reads_well() {
        insta::assert_snapshot!("capacity_of_the_example", report_table(&example()));
    }

    #[test]
    fn programs_get_the_same_numbers() {
        let document = report_json(&example());
        assert_eq!(document["sufficient"], true);
        let disk = &document["figures"][2];
        assert_eq!(disk["name"], "disk");
        assert_eq!(disk["unit"], "bytes");
        // 2 229 534 720 000 (see docs/capacity.md), plus 12 partitions × 3 replicas × 1 GiB.
        assert_eq!(disk["needed"], 2_229_534_720_000_u64 + 36 * (1 << 30));
    }
}
