//! `access`: observes for a while which workload uses which principal, topics and groups, and which can't log in.

mod observer;
mod report;

use super::selected::{ClusterArgs, SelectedCluster};
use crate::cli::error::{CommandResult, exit_code};
use crate::cli::output;
use jiff::SignedDuration;
use observer::Observer;
use productionkafka_decisions::planner::users::access::suggestion;
use std::time::Duration;

const AFTER_HELP: &str = "\
Kafka logs every request meanwhile, which takes CPU time. Ctrl-C ends the observation early and prints its result. If \
the command is killed, the operator ends the logging within three minutes.

Exit codes: 0 every node was observed for the whole time; 3 the observation has gaps; 1 an error.";

#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// How long to observe, at most 24h.
    #[arg(long, default_value = "5m", value_name = "DURATION", value_parser = duration)]
    duration: Duration,
    /// Print a KafkaUser for each workload instead of the table, and the ACLs that nobody used.
    #[arg(long)]
    suggest: bool,
}

fn duration(text: &str) -> Result<Duration, &'static str> {
    let limits = SignedDuration::from_secs(1)..=SignedDuration::from_hours(24);
    let given = text
        .parse::<SignedDuration>()
        .ok()
        .filter(|given| limits.contains(given));
    given
        .map(SignedDuration::unsigned_abs)
        .ok_or("write a time from 1s to 24h, such as 10m")
}

pub async fn run(args: Args) -> CommandResult {
    let cluster = SelectedCluster::open(&args.cluster).await?;
    let observation = Observer::run(&cluster, args.duration).await?;

    let observed = &observation.observed;
    let unused = observed.unused(&observation.acls);
    let mut suggestions = Vec::new();
    if args.suggest {
        suggestions = suggestion::suggest(
            &cluster.resource,
            observed,
            observer::user_names(&cluster, &observation).await?,
        );
    }

    if args.cluster.output.is_json() {
        output::json(&report::document(&observation, &unused, &suggestions));
    } else if args.suggest {
        output::file(&report::manifests(&suggestions)?);
        output::note(report::without_suggestion(observed, &unused).trim_end());
    } else {
        output::styled(report::accesses(observed));
        if !observed.failed_logins.is_empty() {
            output::styled(format_args!("\n{}", report::failed_logins(observed)));
        }
    }

    output::note(report::limits(&observation));
    Ok(exit_code(!observation.gaps.is_empty()))
}
