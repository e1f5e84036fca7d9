//! `report`: an archive for support. It must not read Secrets or ConfigMaps.

mod logs;
mod resources;

use super::selected::{ClusterArgs, SelectedCluster};
use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::kubernetes::objects::Objects;
use crate::cli::output::terminal::Progress;
use crate::cli::{output, quorum};
use flate2::write::GzEncoder;
use futures::{StreamExt as _, stream};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, ListParams};
use logs::Log;
use productionkafka_decisions::render::labels::operator_selector;
use serde_json::json;
use std::fs::File;
use std::io;
use std::path::PathBuf;

const MAX_CONCURRENT_LOGS: usize = 6;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Exit codes: 0 the archive is complete; 3 parts are missing, which missing.txt in it lists; 1 an \
                  error."
)]
pub struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// The archive. It must not exist yet. By default, NAME-TIME.tar.gz.
    #[arg(short, long)]
    file: Option<PathBuf>,
    /// Lines of each log.
    #[arg(long, default_value_t = 5000, value_name = "LINES")]
    tail: u32,
}

struct Report {
    cluster: SelectedCluster,
    archive: tar::Builder<GzEncoder<File>>,
    tail: u32,
    missing: Vec<String>,
    progress: Progress,
}

pub async fn run(args: Args) -> CommandResult {
    let cluster = SelectedCluster::open(&args.cluster).await?;
    let path = args.file.unwrap_or_else(|| {
        format!(
            "{}-{}.tar.gz",
            cluster.key.name,
            jiff::Timestamp::now().strftime("%Y%m%d-%H%M%S")
        )
        .into()
    });

    let failed = |error| CommandError::Io(format!("write {}", path.display()), error);
    let archive = tar::Builder::new(GzEncoder::new(
        File::create_new(&path).map_err(failed)?,
        flate2::Compression::fast(),
    ));

    let report = Report {
        cluster,
        archive,
        tail: args.tail,
        missing: Vec::new(),
        progress: Progress::start("reading resources"),
    };
    let missing = Box::pin(report.write_archive()).await.map_err(failed)?;

    for part in &missing {
        output::note(format_args!("missing: {part}"));
    }
    let file = path.display().to_string();
    args.cluster
        .output
        .print(&json!({"file": file, "missing": missing}), || {
            format!(
                "wrote {file}\nIt has no Secrets. Logs and messages are unchanged, so read them before you share it.\n"
            )
        });
    Ok(exit_code(!missing.is_empty()))
}

impl Report {
    /// Returns what is missing.
    async fn write_archive(mut self) -> io::Result<Vec<String>> {
        let status = self.cluster.resource.status.clone().unwrap_or_default();
        self.add("quorum.txt", quorum::report(&self.cluster.key, &status).as_bytes())?;

        // On another thread, because thousands of topics take as long as the logs.
        let client = self.cluster.clients.calls.clone();
        let resources = tokio::spawn(resources::read(client, self.cluster.resource.clone()));
        self.add_logs().await?;

        self.progress.show("reading resources");
        let resources = resources.await??;
        self.missing.extend(resources.missing);
        for (kind, objects) in resources.files {
            self.add(&format!("resources/{kind}.yaml"), objects.as_bytes())?;
        }

        self.add("missing.txt", self.missing.join("\n").as_bytes())?;
        self.archive.into_inner()?.finish()?;
        Ok(self.missing)
    }

    /// Notes why a part is missing, and leaves it empty.
    fn or_missing<T: Default>(&mut self, part: Result<T, CommandError>) -> T {
        part.inspect_err(|error| self.missing.push(error.to_string()))
            .unwrap_or_default()
    }

    /// Those of the cluster's pods and of the operator's.
    async fn add_logs(&mut self) -> io::Result<()> {
        let client = self.cluster.clients.calls.clone();
        let selector = ListParams::default().labels_from(&operator_selector().into_iter().collect());
        let pods = Objects::<Pod>::of(Api::all(client.clone()));
        let operators = self.or_missing(pods.list_as("the pods of", "productionkafka", &selector).await);
        let logs: Vec<Log> = self
            .cluster
            .pods
            .iter()
            .chain(&operators)
            .flat_map(Log::all_of)
            .collect();

        let tail = self.tail;
        let reads = stream::iter(logs).map(async |log| (log.read(&client, tail).await, log));
        let mut reads = reads.buffered(MAX_CONCURRENT_LOGS);
        while let Some(((text, result), log)) = reads.next().await {
            self.progress.show(&format!("reading the logs of {}", log.pod));
            self.or_missing(result);
            self.add(&log.path(), &text)?;
        }
        Ok(())
    }

    fn add(&mut self, path: &str, content: &[u8]) -> io::Result<()> {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        header.set_mtime(jiff::Timestamp::now().as_second().unsigned_abs());
        self.archive
            .append_data(&mut header, format!("{}/{path}", self.cluster.key.name), content)
    }
}
