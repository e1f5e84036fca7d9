//! `logs`: the logs of all Kafka nodes, merged by time.

use super::selected::{ClusterArgs, SelectedCluster};
use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::kubernetes::objects::Objects;
use crate::cli::output;
use futures::future::{join_all, select_all};
use futures::{AsyncBufRead, AsyncBufReadExt as _};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use kube::api::LogParams;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use serde::Serialize;
use std::pin::Pin;
use std::time::Duration;

#[derive(Debug, clap::Args)]
#[command(after_help = "Exit codes: 0 all logs were read; 3 some couldn't be read; 1 an error.")]
pub struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Show only this node.
    #[arg(long, value_name = "ID")]
    node: Option<i32>,
    /// Print new lines as they arrive, also after a restart.
    #[arg(short, long)]
    follow: bool,
    /// Show the run before a container's last crash.
    #[arg(short, long, conflicts_with = "follow")]
    previous: bool,
    /// Show only newer lines, for example 15m or 2h.
    #[arg(long, value_name = "DURATION")]
    since: Option<SignedDuration>,
    /// Lines of each node. By default 100, or all with --since.
    #[arg(long, value_name = "LINES")]
    tail: Option<u32>,
}

#[derive(Serialize)]
struct Line {
    time: Timestamp,
    node: i32,
    message: String,
}

/// The log of one node.
struct Log<'a> {
    args: &'a Args,
    pods: Objects<Pod>,
    pod: KafkaPod,
    stream: Option<Pin<Box<dyn AsyncBufRead>>>,
    next: Option<Line>,
    /// Time of the last line that was read.
    last: Option<Timestamp>,
    problem: Option<String>,
}

pub async fn run(args: Args) -> CommandResult {
    let cluster = SelectedCluster::open(&args.cluster).await?;
    let pods = match args.node {
        Some(node) => vec![cluster.pod(node)?],
        None if cluster.pods.is_empty() => {
            return Err(CommandError::Failed(format!(
                "ProductionKafka {} has no pods: see its status",
                cluster.key.name
            )));
        }
        None => cluster.pods.iter().map(KafkaPod::of).collect(),
    };

    let log = |pod| Log {
        args: &args,
        pods: Objects::new(&cluster.clients.watches),
        pod,
        stream: None,
        next: None,
        last: None,
        problem: None,
    };
    let mut logs: Vec<Log<'_>> = pods.into_iter().map(log).collect();
    join_all(logs.iter_mut().map(|log| log.open_stream(false))).await;

    while let Some(oldest) = logs
        .iter_mut()
        .filter(|log| log.next.is_some())
        .min_by_key(|log| log.last)
    {
        if !oldest.print() {
            return Ok(exit_code(false));
        }
        oldest.read_next_line().await;
    }

    if args.follow {
        select_all(logs.iter_mut().map(|log| Box::pin(log.follow()))).await;
    }
    Ok(exit_code(logs.iter().any(|log| log.problem.is_some())))
}

impl Log<'_> {
    async fn open_stream(&mut self, follow: bool) {
        // Kubernetes returns an empty log for such a pod. With --follow, it may be scheduled later.
        if self.pod.worker_node.is_none() && !self.args.follow {
            let KafkaPod { namespace, name, .. } = &self.pod;
            return self.report(format!(
                "pod {name} has no log, because it isn't scheduled yet: run `kubectl -n {namespace} describe pod {name}`"
            ));
        }

        let mut params = LogParams {
            container: Some(self.pod.failed_init_container.as_deref().unwrap_or("kafka").into()),
            timestamps: true,
            follow,
            previous: self.args.previous,
            ..LogParams::default()
        };

        // The API takes whole seconds. `follow` skips the lines that come twice.
        params.since_time = self.last.and_then(|last| Timestamp::from_second(last.as_second()).ok());
        if self.last.is_none() {
            params.since_seconds = self.args.since.map(|since| since.as_secs().max(1));
            params.tail_lines = self
                .args
                .tail
                .or(self.args.since.is_none().then_some(100))
                .map(i64::from);
        }

        let request = self.pods.api.log_stream(&self.pod.name, &params);
        match self.pods.call("read the log of", &self.pod.name, request).await {
            Ok(stream) => self.stream = Some(Box::pin(stream)),
            Err(error) => return self.report(error.to_string()),
        }
        self.read_next_line().await;
    }

    fn report(&mut self, problem: String) {
        if self.problem.as_ref() != Some(&problem) {
            output::note(self.problem.insert(problem));
        }
    }

    async fn read_next_line(&mut self) {
        let Some(stream) = &mut self.stream else {
            return;
        };

        let mut bytes = Vec::new();
        self.next = None;
        match stream.read_until(b'\n', &mut bytes).await {
            Err(error) if !self.args.follow => {
                self.report(format!("the log of pod {} is incomplete: {error}", self.pod.name));
            }
            // The stream of a quiet log times out. It's opened again.
            Err(_) | Ok(0) => {}
            Ok(_) => {
                let line = String::from_utf8_lossy(&bytes);
                let Some((Ok(time), message)) = line.split_once(' ').map(|(time, message)| (time.parse(), message))
                else {
                    return self.report(format!("pod {}: {}", self.pod.name, line.trim_end()));
                };
                self.last = Some(time);
                self.next = Some(Line {
                    time,
                    node: self.pod.node_id.unwrap_or_default(),
                    message: message.trim_end().into(),
                });
            }
        }
    }

    /// Returns false once nobody reads the output.
    fn print(&self) -> bool {
        let Some(line) = &self.next else {
            return true;
        };

        let text = if self.args.cluster.output.is_json() {
            serde_json::json!(line).to_string()
        } else {
            format!("{:>4} {}", line.node, line.message)
        };
        output::stream(&text)
    }

    async fn follow(&mut self) {
        loop {
            let printed = self.last;
            self.open_stream(true).await;
            while self.next.is_some() {
                if self.last > printed && !self.print() {
                    return;
                }
                self.read_next_line().await;
            }

            self.last = self.last.max(printed);
            tokio::time::sleep(Duration::from_secs(2)).await;
        }
    }
}
