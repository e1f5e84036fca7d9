//! `switch-from-strimzi`: closes a Strimzi cluster, and gives its addresses to the cluster that mirrors it. Each step can be
//! repeated, and a ConfigMap names the next one, so that a second run continues after a crash.

mod addresses;
mod checks;
mod clusters;
mod findings;
mod logins;
mod old_cluster;
mod peers;
mod producer_ids;
mod record;
mod removal;
mod steps;
mod unfinished_writes;
mod wait;
mod write_block;

use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::flags::{self, KubeFlags, OutputFlag};
use clap::ValueEnum as _;
use clusters::Clusters;
use findings::{Check, Findings};
use old_cluster::OldCluster;
use productionkafka_runtime::telemetry::with_causes;
use record::{Record, Stage, Step};
use serde_json::json;
use std::process::ExitCode;
use std::time::Instant;

const AFTER_HELP: &str = "\
Without --yes, it only checks and prints its steps. After an interruption, run it again.

Exit codes: 0 the checks have passed, or the work is done; 3 a check has failed, and nothing was changed; 1 an error.";

#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub struct Args {
    /// Strimzi's Kafka resource.
    #[arg(value_parser = flags::name)]
    name: String,
    /// Carry out the steps.
    #[arg(long)]
    yes: bool,
    /// Let the old cluster accept writes again. That is possible until the new one does.
    #[arg(long, conflicts_with_all = ["stop_after", "ignore"])]
    roll_back: bool,
    /// End after this step, for example to rehearse.
    #[arg(long, value_name = "STEP", requires = "yes")]
    stop_after: Option<Step>,
    /// Continue although these checks fail.
    #[arg(long, value_name = "CHECK", value_delimiter = ',')]
    ignore: Vec<Check>,
    #[command(flatten)]
    kube: KubeFlags,
    #[command(flatten)]
    output: OutputFlag,
}

pub async fn run(args: Args) -> CommandResult {
    let old = OldCluster::read(args.kube.clients().await?, &args.name).await?;
    let mut record = Record::read_or_new(&old).await?;
    if args.roll_back {
        return roll_back(&args, &old, &mut record).await;
    }

    let first = match record.stage {
        Stage::Next(step) => step,
        Stage::Finished => return finish(&args, &old, &record).await,
        Stage::RollingBack => {
            return Err(CommandError::Failed(format!(
                "the rollback of Kafka {} was interrupted: run the command with --roll-back --yes",
                args.name
            )));
        }
    };
    let clusters = Clusters::read(old, &record.cluster).await?;
    let remaining: Vec<Step> = Step::value_variants()
        .iter()
        .copied()
        .filter(|step| *step >= first)
        .collect();

    // Once producers may be waiting, no check must delay the rest.
    let mut findings = Findings::ignoring(&args.ignore);
    if record.limits.is_empty() {
        Box::pin(checks::run(&clusters, &record, &mut findings)).await?;
    }

    if !args.yes || findings.has_failed() {
        args.output
            .print(&json!({"checks": findings.all, "steps": remaining}), || {
                preview(&findings, &remaining)
            });
        return Ok(exit_code(findings.has_failed()));
    }
    args.output.progress(&findings);

    Box::pin(carry_out(&args, &clusters, &mut record, &remaining)).await?;
    if record.stage == Stage::Finished {
        return finish(&args, &clusters.old, &record).await;
    }

    let state = match record.stage {
        Stage::Next(Step::TakeOver) => "no cluster accepts writes: run the command again now, or add --roll-back",
        Stage::Next(Step::Redirect) => "the old address accepts no writes: run the command again now",
        _ => "run the command again to continue",
    };
    args.output.print(&record, || format!("stopped: {state}\n"));
    Ok(ExitCode::SUCCESS)
}

fn preview(findings: &Findings, steps: &[Step]) -> String {
    let steps: String = steps.iter().map(|step| format!("  {}\n", step.describe())).collect();
    let next = if findings.has_failed() {
        "correct what has failed or wait for it, and run the command again"
    } else {
        "add --yes to carry out these steps"
    };

    format!("{findings}steps:\n{steps}nothing was changed: {next}\n")
}

async fn carry_out(
    args: &Args,
    clusters: &Clusters,
    record: &mut Record,
    remaining: &[Step],
) -> Result<(), CommandError> {
    let begun = Instant::now();
    record.save(&clusters.old).await?;

    // Somebody may have ended the pause since the last run.
    if record.stage != Stage::Next(Step::Pause) {
        clusters.old.pause().await?;
    }

    for step in remaining
        .iter()
        .filter(|step| args.stop_after.is_none_or(|last| **step <= last))
    {
        if let Err(error) = Box::pin(steps::run(*step, clusters, record)).await {
            crate::cli::output::note(recover(*step, &clusters.old, record).await);
            return Err(error);
        }

        record.stage = remaining
            .iter()
            .find(|next| *next > step)
            .map_or(Stage::Finished, |next| Stage::Next(*next));
        record.save(&clusters.old).await?;
        args.output.progress(format_args!(
            "{:>5.1} s  done  {}\n",
            begun.elapsed().as_secs_f64(),
            step.describe()
        ));
    }
    Ok(())
}

/// Ends the outage that a failed step would leave, if that is safe. Returns what the person has to know.
async fn recover(failed: Step, old: &OldCluster, record: &mut Record) -> String {
    if failed != Step::Close {
        return failed.after_failure().to_owned();
    }

    match write_block::give_up(old, record).await {
        Ok(()) => "the old cluster accepts writes again: restart producers that have stopped; then run the command again, or add --roll-back".to_owned(),
        Err(error) => format!(
            "can't open the old cluster again: {}; {}",
            with_causes(&error),
            failed.after_failure()
        ),
    }
}

async fn finish(args: &Args, old: &OldCluster, record: &Record) -> CommandResult {
    let commands = removal::commands(old).await?;

    args.output
        .print(&json!({"stage": record.stage, "removal": commands}), || {
            format!(
                "ProductionKafka {} has taken over: restart the applications that were running.\n\
             Once they work, take the old resources out of Git, and remove them. That deletes the old volumes:\n  {}\n\
             Uninstall Strimzi when `kubectl get strimzi -A` lists nothing any more.\n",
                record.cluster,
                commands.join("\n  ")
            )
        });
    Ok(ExitCode::SUCCESS)
}

async fn roll_back(args: &Args, old: &OldCluster, record: &mut Record) -> CommandResult {
    if !record.is_saved() {
        return Err(CommandError::Failed(format!(
            "no switch of Kafka {} has begun, so there is nothing to roll back",
            args.name
        )));
    }

    let mirror = steps::mirror_before_takeover(old, record).await?;
    let text = if args.yes {
        steps::roll_back(old, record, mirror).await?;
        "rolled back: the old cluster accepts writes\n"
    } else {
        "nothing was changed: add --yes to let the old cluster accept writes, and to end the pause of Strimzi\n"
    };

    args.output.print(&json!({"rolledBack": args.yes}), || text.to_owned());
    Ok(ExitCode::SUCCESS)
}
