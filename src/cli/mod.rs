//! Subcommands, one file each. This file only parses the command line and starts an async runtime of the right size.

mod kubernetes;

use crate::agent::{self, acl_sync, mirror_copy, node_init, node_tuning, plugin, probe, worker_probe};
use clap::{Parser, Subcommand};
use cluster::edit::{self, EditArgs, out_of_service, request::Request};
use output::exit;
use std::error::Error;
use std::process::ExitCode;
pub(crate) mod backup;
mod capacity;
mod client_config;
mod cluster;
mod connector;
pub(crate) mod crd;
mod error;
pub(crate) mod flags;
pub(crate) mod help;
mod import;
pub(crate) mod manifests;
mod mirror;
mod output;
pub(crate) mod plan;
mod quorum;
mod render;
mod run;
pub(crate) mod status;
mod validate;
mod verify;

/// Runs hardened Apache Kafka clusters on Kubernetes.
#[derive(Debug, Parser)]
#[command(name = "productionkafka", version = productionkafka_runtime::version::VERSION.as_str(), about)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Show the health of clusters, topics, users, mirrors, Connect and backups, the worst first.
    Status(status::Args),
    /// Show the same as a live, read-only web page on this computer.
    Ui(status::ui::Args),
    /// Show the partitions, bytes and traffic of teams, beside their budgets.
    Usage(status::usage::Args),
    /// List the topics of a cluster.
    Topics(cluster::topic::list::Args),
    /// Describe or empty a topic, or read or write a few records.
    #[command(subcommand)]
    Topic(cluster::topic::Command),
    /// List the consumer groups and share groups of a cluster, the one with the largest lag first.
    Groups(cluster::group::list::Args),
    /// Describe a group, or reset its offsets.
    #[command(subcommand)]
    Group(cluster::group::Command),
    /// Observe which workload uses which topics and groups, and suggest a KafkaUser for each.
    Access(cluster::access::Args),
    /// Print the logs of all Kafka nodes, merged by time.
    Logs(cluster::logs::Args),
    /// Restart the nodes, each when Kafka can spare it.
    Restart(edit::RestartArgs),
    /// Let other brokers lead the partitions of one broker, without copying data.
    Demote(out_of_service::Args),
    /// Stop one node and keep its volumes, if Kafka can spare it.
    Stop(out_of_service::StopArgs),
    /// Bring a demoted or stopped node back into service.
    BringBack(out_of_service::Args),
    /// Pause restarts.
    Pause(EditArgs),
    /// Resume restarts.
    Resume(EditArgs),
    /// Stop all Kafka pods, and keep the data.
    Hibernate(EditArgs),
    /// Start a hibernated cluster.
    Wake(EditArgs),
    /// Give each broker a fair share of the data and of the traffic.
    Rebalance(edit::RebalanceArgs),
    /// Renew the certificates of client listeners, without a restart.
    Renew(EditArgs),
    /// Give a node empty volumes, also after the loss of its Kubernetes node, if the other nodes have all its data.
    Replace(cluster::replace::Args),
    /// Compare the replicas of offline partitions, and elect those with the most records.
    Elect(cluster::elect::Args),
    /// List the topics of a backup, or restore some after a dry run.
    Restore(cluster::restore::Args),
    /// Write all Secrets that a cluster, its users and its teams need after a disaster into one file.
    ExportSecrets(cluster::export_secrets::Args),
    /// Run Kafka's own tools in a temporary pod, as a temporary user or beside the volumes of a stopped node.
    Shell(cluster::shell::Args),
    /// Write an archive for support, with resources, events and logs, and without Secrets.
    Report(cluster::report::Args),
    /// Print the custom resource definitions, or write one file per kind.
    Crd(crd::Args),
    /// Check files and folders with the operator's resources, without a Kubernetes cluster.
    Validate(validate::Args),
    /// Show what applying clusters, topics and users would change, restart and wait for, without changing anything.
    Plan(plan::Args),
    /// Print the objects that the operator would create for a ProductionKafka, without a Kubernetes cluster.
    Render(render::Args),
    /// Check whether a cluster is large enough for its measured or stated workload, and name the first limit.
    Capacity(capacity::Args),
    /// Print the client configuration of a KafkaUser for one of the cluster's listeners.
    ClientConfig(client_config::Args),
    /// Read a backup in its bucket, without Kubernetes or Kafka.
    Backup(backup::Args),
    /// Show or change the offsets of a KafkaConnector.
    Connector(connector::Args),
    /// Write resources for the existing topics and users of a Kafka cluster, or convert those of Strimzi.
    Import(import::Sources),
    /// Let a cluster take over the writes and the addresses of the Strimzi cluster that it mirrors.
    SwitchFromStrimzi(cluster::switch::Args),
    /// Show a KafkaMirror, or let its cluster take over from the other one.
    Mirror(mirror::Args),
    /// Explain the state of the controller quorum, and what to do if there is no active controller.
    Quorum(quorum::Args),
    /// Check 52 security controls on a running cluster, and show what was found.
    Verify(verify::Args),
    /// Print a script for shell completion.
    Completion(help::completion::Args),
    /// Run the operator.
    Run(Box<run::Args>),
    /// Print docs/commands.md.
    #[command(hide = true)]
    Reference,
    /// Change the ACLs in Kafka to those in the ACL documents (run by ACL Jobs).
    #[command(hide = true)]
    AclSync(acl_sync::Args),
    /// Copy topics from another cluster (run by the pod of a KafkaMirror).
    #[command(hide = true)]
    MirrorCopy(mirror_copy::Args),
    /// Prepare a Kafka pod (run by its containers before Kafka starts).
    #[command(hide = true)]
    NodeInit(node_init::Args),
    /// Set kernel parameters of a Kubernetes node (run by the chart productionkafka-node-tuning).
    #[command(hide = true)]
    NodeTuning(node_tuning::Args),
    /// Answer the kubelet's probes of a Kafka node (run beside Kafka, in its container).
    #[command(hide = true)]
    Probe(probe::server::ServerArgs),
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

impl Command {
    /// Such a command writes a log.
    const fn is_for_a_pod(&self) -> bool {
        matches!(
            self,
            Self::Run(_)
                | Self::AclSync(_)
                | Self::MirrorCopy(_)
                | Self::NodeInit(_)
                | Self::NodeTuning(_)
                | Self::Probe(_)
                | Self::WorkerProbe(_)
                | Self::InstallPlugin(_)
                | Self::BackupPod(_)
        )
    }
}

/// The definition of the command line.
pub(crate) fn command() -> clap::Command {
    <Cli as clap::CommandFactory>::command()
}

/// Parses the arguments of this process and runs the subcommand.
pub fn main() -> ExitCode {
    let words: Vec<_> = std::env::args_os().collect();
    let program = words
        .first()
        .and_then(|path| std::path::Path::new(path).file_stem()?.to_str());
    let definition = match program {
        Some("kubectl_complete-productionkafka") => {
            let words: Vec<String> = words.iter().skip(1).map(|word| word.display().to_string()).collect();
            output::print(help::completion::for_kubectl(&command(), &words));
            return ExitCode::SUCCESS;
        }
        Some("kubectl-productionkafka") => command().bin_name("kubectl productionkafka"),
        _ => command(),
    };

    let definition = help::added_to(definition);
    let matches = definition.try_get_matches_from(flags::after_subcommand(words));
    match matches.and_then(|matches| <Cli as clap::FromArgMatches>::from_arg_matches(&matches)) {
        Ok(cli) => {
            if !cli.command.is_for_a_pod() {
                output::activity::begin();
            }
            let code = dispatch_command(cli.command);
            output::activity::end();
            code
        }
        Err(error) => unparsed(&error),
    }
}

fn dispatch_command(chosen: Command) -> ExitCode {
    let request = |request, args| finish(edit::run(request, args));
    let print = |text: String| {
        output::print(text);
        ExitCode::SUCCESS
    };

    match chosen {
        Command::Status(args) => finish(status::run(args)),
        Command::Ui(args) => finish(status::ui::run(args)),
        Command::Usage(args) => finish(status::usage::run(args)),
        Command::Restart(args) => request(args.request(), args.edit),
        Command::Demote(args) => finish(out_of_service::run(Request::Demote(args.node), args)),
        Command::Stop(args) => finish(out_of_service::run(args.request(), args.common)),
        Command::BringBack(args) => finish(out_of_service::run(Request::BringBack(args.node), args)),
        Command::Pause(args) => request(Request::Pause, args),
        Command::Resume(args) => request(Request::Resume, args),
        Command::Hibernate(args) => request(Request::Hibernate, args),
        Command::Wake(args) => request(Request::Wake, args),
        Command::Rebalance(args) if args.cancel => request(Request::CancelRebalance, args.edit),
        Command::Rebalance(args) => request(Request::Rebalance, args.edit),
        Command::Renew(args) => request(Request::Renew, args),
        Command::Topics(args) => finish(cluster::topic::list::run(args)),
        Command::Topic(command) => finish(cluster::topic::run(command)),
        Command::Groups(args) => finish(cluster::group::list::run(args)),
        Command::Group(command) => finish(cluster::group::run(command)),
        Command::Access(args) => finish(cluster::access::run(args)),
        Command::Logs(args) => finish(cluster::logs::run(args)),
        Command::Replace(args) => finish(cluster::replace::run(args)),
        Command::Elect(args) => finish(cluster::elect::run(args)),
        Command::Restore(args) => finish(cluster::restore::run(args)),
        Command::ExportSecrets(args) => finish(cluster::export_secrets::run(args)),
        Command::Shell(args) => finish(cluster::shell::run(args)),
        Command::Report(args) => finish(cluster::report::run(args)),
        Command::Completion(args) => print(help::completion::script(&args, command())),
        Command::Reference => print(help::command_reference::markdown(command())),
        Command::Run(args) => block_on(true, run::run(*args)),
        Command::Crd(args) => exit(crd::run(&args)),
        Command::Validate(args) => validate::run(&args),
        Command::Plan(args) => block_on(false, plan::run(args)),
        Command::Render(args) => exit(render::run(&args)),
        Command::Capacity(args) => finish(capacity::run(args)),
        Command::ClientConfig(args) => complete(client_config::run(args)),
        Command::Connector(args) => complete(connector::run(args)),
        Command::InstallPlugin(args) => exit(plugin::run(&args)),
        Command::Backup(args) => complete(backup::run(args)),
        Command::BackupPod(args) => block_on(true, agent::backup::run(args)),
        Command::Import(args) => match (args.operator, args.kafka) {
            (Some(import::Operator::Strimzi(args)), _) => finish(import::strimzi::run(args)),
            (None, Some(kafka)) => complete(import::run(kafka, args.output)),
            (None, None) => unparsed(&clap::Error::new(clap::error::ErrorKind::MissingRequiredArgument)),
        },
        Command::SwitchFromStrimzi(args) => finish(cluster::switch::run(args)),
        Command::Mirror(args) => complete(mirror::run(args)),
        Command::Quorum(args) => complete(quorum::run(args)),
        Command::Verify(args) => finish(verify::run(args)),
        Command::AclSync(args) => block_on(false, acl_sync::run(args)),
        Command::MirrorCopy(args) => block_on(true, async { exit(Box::pin(mirror_copy::run(args)).await) }),
        Command::NodeInit(args) => block_on(false, init_node(args)),
        Command::NodeTuning(args) => block_on(false, node_tuning::run(args)),
        Command::Probe(args) => block_on(false, async { exit(probe::server::run(args).await) }),
        Command::WorkerProbe(args) => block_on(false, worker_probe::run(args)),
    }
}

fn finish<E: Error>(command: impl Future<Output = Result<ExitCode, E>>) -> ExitCode {
    block_on(false, async {
        Box::pin(command).await.unwrap_or_else(|error| exit(Err(error)))
    })
}

/// The same for a command that only succeeds or fails.
fn complete<E: Error>(command: impl Future<Output = Result<(), E>>) -> ExitCode {
    finish(async { command.await.map(|()| ExitCode::SUCCESS) })
}

/// Prints the requested help or the error in the arguments. Errors exit with 1 instead of clap's 2, because 2 means
/// "something would change" for `plan`.
fn unparsed(error: &clap::Error) -> ExitCode {
    let _ = error.print();
    if error.use_stderr() {
        ExitCode::FAILURE
    } else {
        ExitCode::SUCCESS
    }
}

/// Runs on two worker threads, or only on this thread: health checks must use few resources.
fn block_on(multi_threaded: bool, future: impl Future<Output = ExitCode>) -> ExitCode {
    let mut builder = if multi_threaded {
        let mut builder = tokio::runtime::Builder::new_multi_thread();
        builder.worker_threads(2);
        builder
    } else {
        tokio::runtime::Builder::new_current_thread()
    };

    match builder.enable_all().build() {
        Ok(runtime) => {
            let code = runtime.block_on(future);
            // Dropping the runtime would wait for lookups of names, which can't be cancelled. While DNS doesn't answer,
            // the kubelet would give up on a probe that has its verdict, and make a healthy broker unready.
            runtime.shutdown_background();
            code
        }
        Err(error) => {
            eprintln!("productionkafka: start a runtime: {error}");
            ExitCode::FAILURE
        }
    }
}

async fn init_node(args: node_init::Args) -> ExitCode {
    match node_init::run(args).await {
        Err(node_init::NodeInitError::StartBlocked(_)) => {
            productionkafka_decisions::model::start_check::BLOCKED_EXIT_CODE.into()
        }
        result => exit(result),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc;
    use std::time::Duration;

    #[test]
    fn a_command_ends_although_a_lookup_still_hangs() {
        let (answer, lookup) = mpsc::channel();

        let code = block_on(false, async {
            let (begins, has_begun) = tokio::sync::oneshot::channel();
            tokio::task::spawn_blocking(move || {
                begins.send(()).unwrap();
                lookup.recv_timeout(Duration::from_secs(30))
            });
            has_begun.await.unwrap();
            ExitCode::SUCCESS
        });

        assert_eq!(code, ExitCode::SUCCESS);
        assert!(answer.send(()).is_ok(), "the command has waited for the lookup");
    }
}
