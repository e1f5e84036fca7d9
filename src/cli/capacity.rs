//! `capacity`: compares what the workload in a file needs with what its cluster provides, and shows the arithmetic.
//! Sends no requests. The condition `CapacitySufficient` contains the same numbers.

use super::offline::{self, OfflineError, Source};
use super::output;
use crate::planner::capacity::{Estimate, Figure, Supply, Unit, estimate};
use crate::runtime::telemetry::print_error;
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::process::ExitCode;

const AFTER_HELP: &str = "Exit codes: 0 the cluster is large enough; 3 it is too small; 1 an error.

The workload is spec.capacity.workload; what one broker can do, if it's known, spec.capacity.broker.";

/// Arguments of `capacity`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub struct Args {
    #[command(flatten)]
    source: Source,
    /// For people, or for programs.
    #[arg(short, long, default_value = "table")]
    output: Output,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Output {
    Table,
    Json,
}

#[derive(Debug, thiserror::Error)]
enum CapacityError {
    #[error(transparent)]
    Offline(#[from] OfflineError),
    #[error("spec.capacity.workload is missing: set messagesPerSecond, messageBytes and retention")]
    NoWorkload,
}

pub fn run(args: &Args) -> ExitCode {
    match calculated(args) {
        Ok(estimate) => {
            match args.output {
                Output::Table => output::print(table(&estimate)),
                Output::Json => output::print(format_args!("{:#}\n", document(&estimate))),
            }

            if estimate.suffices() {
                ExitCode::SUCCESS
            } else {
                ExitCode::from(3)
            }
        }
        Err(error) => {
            print_error(&error);
            ExitCode::FAILURE
        }
    }
}

fn calculated(args: &Args) -> Result<Estimate, CapacityError> {
    let cluster = offline::cluster(&args.source)?;
    let workload = cluster.workload.ok_or(CapacityError::NoWorkload)?;
    Ok(estimate(&workload, &Supply::of(&cluster)))
}

/// One line for each number, and a last line with everything that isn't sufficient.
fn table(estimate: &Estimate) -> String {
    let row = |figure: &Figure| {
        let offered = figure.offered.map(|offered| figure.text(offered)).unwrap_or_default();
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
    text.extend(estimate.0.iter().map(row));

    let shortages = estimate.shortages();
    let verdict = if shortages.is_empty() {
        "the cluster is large enough".to_owned()
    } else {
        format!("the cluster is too small: {}", shortages.join("; "))
    };
    let _ = writeln!(text, "\n{verdict}");
    text
}

fn document(estimate: &Estimate) -> Value {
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
        "sufficient": estimate.suffices(),
        "figures": estimate.0.iter().map(figure_json).collect::<Vec<_>>(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    fn example() -> Estimate {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/capacity.yaml");
        let cluster = offline::of_path(&path).unwrap();
        estimate(&cluster.workload.unwrap(), &Supply::of(&cluster))
    }

    #[test]
    fn the_example_reads_well() {
        insta::assert_snapshot!("capacity_of_the_example", table(&example()));
    }

    #[test]
    fn programs_get_the_same_numbers() {
        let document = document(&example());
        assert_eq!(document["sufficient"], true);
        let disk = &document["figures"][2];
        assert_eq!(disk["name"], "disk");
        assert_eq!(disk["unit"], "bytes");
        // 2 229 534 720 000 (see docs/capacity.md), plus 12 partitions × 3 replicas × 1 GiB.
        assert_eq!(disk["needed"], 2_229_534_720_000_u64 + 36 * (1 << 30));
    }
}
