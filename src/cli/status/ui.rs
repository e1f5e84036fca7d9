//! `ui`: serves the status page on this computer, with the caller's own permissions.

use crate::cli::error::{CommandError, CommandResult};
use crate::cli::flags::{KubeFlags, OutputFlag};
use crate::cli::output;
use crate::overview::runbook::Manual;
use crate::overview::server::{Access, PageServer};
use crate::overview::watch::Watches;
use productionkafka_runtime::server::AdminServer;
use productionkafka_runtime::shutdown;
use std::io::IsTerminal as _;
use std::net::Ipv4Addr;
use std::process::ExitCode;

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Port on 127.0.0.1. By default, a free one.
    #[arg(long)]
    port: Option<u16>,
    /// Only print the address. Use it on a shared computer, where others can read the browser's command line.
    #[arg(long)]
    no_browser: bool,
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

    let server = AdminServer::bind((Ipv4Addr::LOCALHOST, args.port.unwrap_or(0)).into()).await?;
    let failed = |error| CommandError::Io("start the server".into(), error);
    let port = server.local_addr().map_err(failed)?.port();
    let shutdown = shutdown::on_signals().map_err(failed)?;

    let mut random = [0; 16];
    aws_lc_rs::rand::fill(&mut random).map_err(|error| failed(std::io::Error::other(error)))?;
    let token = format!("{:032x}", u128::from_be_bytes(random));
    let url = format!("http://127.0.0.1:{port}/{token}/");

    args.output
        .print(&serde_json::json!({"url": url}), || format!("{url}\n"));
    output::note("the status page runs until you press Ctrl+C");
    if !args.no_browser
        && std::io::stdout().is_terminal()
        && let Err(error) = open::that_detached(&url)
    {
        output::note(format_args!(
            "open the address yourself, because no browser has started: {error}"
        ));
    }

    let page = PageServer {
        overview: Box::new(move || watches.overview()),
        access: Access::Local { port, token },
        manual: args.manual,
    };
    server.serve_routes(page.routes(), shutdown).await;
    Ok(ExitCode::SUCCESS)
}
