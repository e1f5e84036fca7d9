//! Measures the operator with more or larger clusters than one computer can run. `cargo e2e bench scale` starts it.
//!
//! The operator's binary, the API server, TLS and Kafka's protocol are real. This program plays everything else: the
//! controllers of Kubernetes, the kubelets, and all Kafka nodes.

mod api;
mod kafka;
mod kubernetes;
mod measure;
mod operator;
mod page;
mod resources;

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Result;
use clap::Parser;

#[derive(Parser)]
struct Arguments {
    /// The operator's binary.
    #[arg(long)]
    operator: PathBuf,
    /// The API server's audit log. The operator's log is written beside it.
    #[arg(long)]
    audit_log: PathBuf,
    /// The memory limit that the operator plans with. It isn't enforced.
    #[arg(long, default_value = "256Mi")]
    memory_limit: String,
    /// The script that opens pages in Chromium. With it, the run ends with a visit of the status page, and saves its
    /// screenshots beside the audit log.
    #[arg(long)]
    browser: Option<PathBuf>,
    /// Ends after the figures of the idle operator.
    #[arg(long)]
    only_idle: bool,
    #[command(flatten)]
    size: resources::Size,
}

#[tokio::main]
async fn main() -> Result<()> {
    let arguments = Arguments::parse();
    let _ = tokio_rustls::rustls::crypto::aws_lc_rs::default_provider().install_default();

    let api = api::ApiServer(kube::Client::try_default().await?);
    let hosts = arguments.audit_log.with_file_name("hosts");
    let kafka = Arc::new(kafka::state::Clusters::new(&arguments.size, &hosts)?);
    let operator = operator::Operator::start(
        &arguments.operator,
        &arguments.audit_log,
        &arguments.memory_limit,
        &hosts,
    )?;
    let run = measure::Run::new(&api, &kafka, &operator, &arguments.size);

    let steps = async {
        run.until_idle().await?;
        if !arguments.only_idle {
            run.changes().await?;
        }
        run.finish().await?;

        match (&arguments.browser, arguments.audit_log.parent()) {
            (Some(script), Some(folder)) => page::visit(&arguments.operator, script, folder, &arguments.size).await,
            _ => Ok(()),
        }
    };

    tokio::select! {
        ended = tokio::spawn(kafka::server::serve(Arc::clone(&kafka))) => ended?,
        ended = Box::pin(kubernetes::play(&api, &kafka)) => ended,
        ended = Box::pin(steps) => ended,
    }
}
