//! `status` and `ui`: the health of all resources, in the terminal and in a browser. `usage` adds the figures of teams.

mod headline;
pub(crate) mod screen;
pub mod ui;
pub mod usage;

use super::error::{CommandError, CommandResult, exit_code};
use super::flags::{KubeFlags, OutputFlag};
use super::output;
use crate::overview::runbook::Manual;
use crate::overview::snapshot::Overview;
use crate::overview::watch::Watches;
use std::process::ExitCode;
use std::time::Duration;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Exit codes: 0 nothing needs attention; 3 something is Critical, Warning or Unknown; 1 an error, or \
                  nothing has this name."
)]
pub struct Args {
    /// Show only the resources with this name, and what belongs to them.
    name: Option<String>,
    /// Keep the output up to date. With `-o json`, print a line for each change.
    #[arg(short, long)]
    watch: bool,
    /// Show all namespaces.
    #[arg(short = 'A', long)]
    all_namespaces: bool,
    #[command(flatten)]
    manual: Manual,
    #[command(flatten)]
    kube: KubeFlags,
    #[command(flatten)]
    output: OutputFlag,
}

pub async fn run(args: Args) -> CommandResult {
    let client = args.kube.clients().await?.watches;
    let namespace = if args.all_namespaces {
        None
    } else {
        Some(client.default_namespace())
    };
    let watches = Watches::start(&client, namespace).await.map_err(CommandError::Failed)?;
    let current = || {
        let mut overview = watches.overview();
        if let Some(name) = &args.name {
            overview.retain(|entry| entry.name == *name);
        }
        overview
    };

    if args.watch {
        print_on_change(&args, current).await;
        return Ok(ExitCode::SUCCESS);
    }

    let overview = current();
    if overview.items.is_empty() {
        let place = match namespace {
            None => "any namespace".to_owned(),
            Some(name) => format!("namespace {name}; -A shows all namespaces"),
        };
        if let Some(name) = &args.name {
            return Err(CommandError::Failed(format!("nothing is named {name} in {place}")));
        }
        output::note(format_args!("there is no ProductionKafka in {place}"));
    }

    if args.output.is_json() {
        output::json(&overview);
    } else {
        output::styled(screen::text(&overview, &args.manual));
    }

    let needs_attention = overview
        .items
        .iter()
        .any(|entry| entry.diagnosis.health.needs_attention());
    Ok(exit_code(needs_attention))
}

/// Returns once nobody reads the output.
async fn print_on_change(args: &Args, current: impl Fn() -> Overview) {
    output::activity::end();
    let terminal = console::Term::stdout();
    let mut shown = None;

    loop {
        let overview = current();
        let text = screen::text(&overview, &args.manual);
        if shown.as_ref() != Some(&text) {
            let is_read = if args.output.is_json() {
                output::stream(&serde_json::json!(overview).to_string())
            } else if terminal.is_term() {
                terminal
                    .clear_screen()
                    .and_then(|()| terminal.write_str(&first_screen(&text, &terminal)))
                    .is_ok()
            } else {
                terminal.write_line(&text).is_ok()
            };
            if !is_read {
                return;
            }
        }

        shown = Some(text);
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// The lines that fit, so that the worst problem doesn't scroll away.
fn first_screen(text: &str, terminal: &console::Term) -> String {
    let (height, width) = terminal.size();
    let mut used = 0;
    let lines = text.split_inclusive('\n').take_while(|line| {
        used += console::measure_text_width(line.trim_end())
            .div_ceil(width.max(1).into())
            .max(1);
        used < height.into()
    });
    lines.collect()
}
