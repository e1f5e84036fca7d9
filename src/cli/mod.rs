//! Subcommands, one file each. This file only parses the command line and starts an async runtime of the right size.

use crate::agent::probe::node::Args;
use crate::agent::{self, acl_sync, mirror_copy, node_init, node_tuning, plugin, probe, worker_probe};
use clap::{Parser, Subcommand};
use output::exit;
use std::process::ExitCode;
pub(crate) mod backup;
mod capacity;
mod client_config;
mod connector;
pub(crate) mod crd;
mod fields;
mod import;
mod mirror;
mod offline;
mod output;
pub(crate) mod plan;
mod quorum;
mod render;
mod resource_file;
mod run;
mod text;
mod verify;
pub mod yaml;

/// Runs hardened Apache Kafka clusters on Kubernetes.
#[derive(Debug, Parser)]
#[command(name = "productionkafka", version, about)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run the operator.
    Run(Box<run::Args>),
    /// Print the custom resource definitions, or write one file per kind.
    Crd(crd::Args),
    /// Show what applying a ProductionKafka would change, restart and wait for, without changing anything.
    Plan(plan::Args),
    /// Print the objects that the operator would create for a ProductionKafka, without a Kubernetes cluster.
    Render(render::Args),
    /// Check whether the cluster of a ProductionKafka is large enough for its workload, and show the calculation.
    Capacity(capacity::Args),
    /// Print the client configuration of a KafkaUser for one of the cluster's listeners.
    ClientConfig(client_config::Args),
    /// Read a backup in its bucket, without Kubernetes or Kafka.
    Backup(backup::Args),
    /// Show or change the offsets of a KafkaConnector.
    Connector(connector::Args),
    /// Write KafkaTopic and KafkaUser resources for the existing topics and users of a Kafka cluster.
    Import(import::Args),
    /// Show a KafkaMirror, or let its cluster take over from the other one.
    Mirror(mirror::Args),
    /// Explain the state of the controller quorum, and what to do if there is no active controller.
    Quorum(quorum::Args),
    /// Check 50 security controls on a running cluster, and show what was found.
    Verify(verify::Args),
    /// Change the ACLs in Kafka to those in the ACL documents (run by ACL Jobs).
    AclSync(acl_sync::Args),
    /// Copy topics from another cluster (run by the pod of a KafkaMirror).
    MirrorCopy(mirror_copy::Args),
    /// Prepare a Kafka pod (run by its containers before Kafka starts).
    NodeInit(node_init::Args),
    /// Set kernel parameters of a Kubernetes node (run by the chart productionkafka-node-tuning).
    NodeTuning(node_tuning::Args),
    /// Check the health of a Kafka node (run by the kubelet as probe of a Kafka pod).
    Probe(Args),
    /// Check the health of a Connect worker (run by the kubelet as probe of its pod).
    #[command(hide = true)]
    WorkerProbe(worker_probe::Args),
    /// Install a Connect plugin (run by an init container of a worker).
    #[command(hide = true)]
    InstallPlugin(plugin::Args),
    /// Save or restore records (run by the pods of a KafkaBackup or KafkaRestore).
    #[command(hide = true)]
    BackupPod(agent::backup::Args),
}

/// The definition of the command line, for tests.
#[cfg(test)]
pub(crate) fn command() -> clap::Command {
    <Cli as clap::CommandFactory>::command()
}

/// Parses the arguments of this process and runs the subcommand.
pub fn main() -> ExitCode {
    let cli = match Cli::try_parse() {
        Ok(cli) => cli,
        Err(problem) => return unparsed(&problem),
    };
    match cli.command {
        Command::Run(args) => block_on(true, run::run(*args)),
        Command::Crd(args) => exit(crd::run(&args)),
        Command::Plan(args) => block_on(false, plan::run(args)),
        Command::Render(args) => exit(render::run(&args)),
        Command::Capacity(args) => capacity::run(&args),
        Command::ClientConfig(args) => block_on(false, client_config::run(args)),
        Command::Connector(args) => block_on(false, async { exit(connector::run(args).await) }),
        Command::InstallPlugin(args) => exit(plugin::run(&args)),
        Command::Backup(args) => block_on(false, async { exit(backup::run(args).await) }),
        Command::BackupPod(args) => block_on(true, agent::backup::run(args)),
        Command::Import(args) => block_on(false, import::run(args)),
        Command::Mirror(args) => block_on(false, mirror::run(args)),
        Command::Quorum(args) => block_on(false, quorum::run(args)),
        Command::Verify(args) => block_on(false, verify::run(args)),
        Command::AclSync(args) => block_on(false, acl_sync::run(args)),
        Command::MirrorCopy(args) => block_on(true, mirror_copy::run(args)),
        Command::NodeInit(args) => block_on(false, async { exit(node_init::run(args).await) }),
        Command::NodeTuning(args) => block_on(false, node_tuning::run(args)),
        Command::Probe(args) => block_on(false, probe::run(args)),
        Command::WorkerProbe(args) => block_on(false, worker_probe::run(args)),
    }
}

/// Prints the requested help or the error in the arguments. Errors exit with 1 instead of clap's 2, because 2 means
/// "something would change" for `plan`.
fn unparsed(problem: &clap::Error) -> ExitCode {
    let _ = problem.print();
    if problem.use_stderr() {
        ExitCode::FAILURE
    } else {
        ExitCode::SUCCESS
    }
}

/// Runs on two worker threads, or only on this thread: health checks start every few seconds and must use few resources.
fn block_on(threads: bool, future: impl Future<Output = ExitCode>) -> ExitCode {
    let mut builder = if threads {
        let mut builder = tokio::runtime::Builder::new_multi_thread();
        builder.worker_threads(2);
        builder
    } else {
        tokio::runtime::Builder::new_current_thread()
    };
    match builder.enable_all().build() {
        Ok(runtime) => runtime.block_on(future),
        Err(error) => {
            eprintln!("productionkafka: start a runtime: {error}");
            ExitCode::FAILURE
        }
    }
}
