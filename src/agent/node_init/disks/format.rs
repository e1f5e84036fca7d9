//! The `format` step: inspects the disks, decides, waits until the host name resolves, formats and verifies the result.

use super::format_decision::{Facts, FormatPlan, Voter, format_decision};
use super::log_directories::{Directory, DirectoryState, METADATA_PARTITION, inspect_all, remove_leftover};
use super::storage_tool::{self, Quorum};
use crate::agent::node_init::args::FormatArgs;
use crate::agent::node_init::properties::{NodeConfig, Properties};
use crate::agent::node_init::{NodeInitError, config_files, dns, first_start, kernel_limits};
use base64::Engine as _;
use productionkafka_decisions::model::state::cluster_state::FirstFormat;
use productionkafka_decisions::model::version::KAFKA_VERSION;
use productionkafka_kafka_client::unsafe_recovery::sole_voter::{self, Order, Outcome};
use std::error::Error;
use std::fs;
use std::path::Path;

/// Prefix of the name of an empty file. Kafka ignores files in a log directory that it doesn't know.
const RECOVERED: &str = "productionkafka-recovered-at-";

pub(crate) async fn run(args: &FormatArgs) -> Result<(), NodeInitError> {
    let result = format_if_needed(args).await;

    let message = match &result {
        Ok(()) => kafka_version(&args.storage_tool).map(|version| format!("{KAFKA_VERSION}{version}")),
        Err(error) => Some(explain(error)),
    };
    if let Some(message) = message {
        // Errors are ignored: outside a pod this file does not exist, and `result` is returned anyway.
        let _ = fs::write(&args.termination_log, message);
    }
    result
}

/// The Kafka version in the image, from the file name of its client library.
fn kafka_version(storage_tool: &Path) -> Option<String> {
    let libraries = storage_tool.parent()?.parent()?.join("libs");
    let names = fs::read_dir(libraries).ok()?.flatten().map(|entry| entry.file_name());
    let version = |name: std::ffi::OsString| {
        let name = name.into_string().ok()?;
        Some(name.strip_prefix("kafka-clients-")?.strip_suffix(".jar")?.to_owned())
    };

    names
        .filter_map(version)
        .find(|version| version.starts_with(|c: char| c.is_ascii_digit()))
}

async fn format_if_needed(args: &FormatArgs) -> Result<(), NodeInitError> {
    let facts = gather(args)?;

    for warning in kernel_limits::warnings() {
        eprintln!("warning: {warning}");
    }
    kernel_limits::enforce(args.least_map_count)?;
    dns::check_ndots(Path::new("/"), &args.node_host)?;

    match format_decision(&facts) {
        FormatPlan::Refuse { why } => Err(NodeInitError::Refused(Box::new(why))),
        FormatPlan::AlreadyFormatted { failing } => {
            for path in failing {
                eprintln!(
                    "warning: {} cannot be read; Kafka will run without this disk",
                    path.display()
                );
            }

            println!("node {} is formatted", args.node_id);
            reset_first_start(&facts.config)?;
            become_sole_voter(args, &facts)?;
            dns::wait_until_resolvable(&args.node_host, args.resolve_timeout).await
        }
        FormatPlan::Format {
            initial_voters,
            reason,
            leftovers,
        } => {
            println!("formatting node {}: {reason}", args.node_id);
            dns::wait_until_resolvable(&args.node_host, args.resolve_timeout).await?;

            for path in leftovers {
                remove_leftover(&path).map_err(|source| NodeInitError::Clean { path, source })?;
            }

            let quorum = Quorum::of(facts.config.is_static, initial_voters.as_deref());
            storage_tool::format(args, quorum).await?;
            verify_formatted_directories(args, &facts.config, initial_voters.as_deref())
        }
    }
}

/// Allows a broker to start again if its first start ended before it had any metadata.
fn reset_first_start(config: &NodeConfig) -> Result<(), NodeInitError> {
    let path = config.metadata_directory.join(METADATA_PARTITION);
    if config.is_controller || !path.is_dir() {
        return Ok(());
    }

    if first_start::forget_leader(&path).map_err(|source| NodeInitError::FirstStart { path, source })? {
        println!("its first start ended without metadata: it starts again with an empty disk");
    }
    Ok(())
}

/// Makes this controller the only voter if an administrator has requested it (`sole_voter`).
fn become_sole_voter(args: &FormatArgs, facts: &Facts) -> Result<(), NodeInitError> {
    let Some(log_end) = args.sole_voter else {
        return Ok(());
    };

    let directory = facts
        .directories
        .iter()
        .find(|directory| directory.path == facts.config.metadata_directory);
    let id = directory.and_then(|directory| match &directory.state {
        DirectoryState::Formatted(identity) => uuid_of(identity.directory.as_deref()?),
        _ => None,
    });

    let order = Order {
        partition: &facts.config.metadata_directory.join(METADATA_PARTITION),
        id: i32::try_from(args.node_id).unwrap_or(i32::MAX),
        directory: id.unwrap_or_default(),
        log_end,
        now_ms: jiff::Timestamp::now().as_millisecond(),
    };
    recover_once(&facts.config.metadata_directory, log_end, || {
        match sole_voter::append_sole_voter(&order)? {
            Outcome::Done => println!("controller {} is the only voter from offset {log_end} on", args.node_id),
            Outcome::Already => println!("controller {} is the only voter already", args.node_id),
        }
        Ok(())
    })
}

/// A pod keeps its variables, and runs its init containers again after a reboot of its machine. By then other voters
/// have joined, and the log alone doesn't show that the decision was carried out. So a file on the volume does.
fn recover_once(
    metadata_directory: &Path,
    log_end: i64,
    recover: impl FnOnce() -> Result<(), NodeInitError>,
) -> Result<(), NodeInitError> {
    let path = metadata_directory.join(format!("{RECOVERED}{log_end}"));
    if path.exists() {
        println!("the quorum was recovered at offset {log_end} already");
        return Ok(());
    }

    recover()?;
    let saved = fs::File::create(&path).and_then(|_| fs::File::open(metadata_directory)?.sync_all());
    saved.map_err(|source| NodeInitError::WriteConfig { path, source })
}

/// Kafka writes ids as 22 characters of base64url.
fn uuid_of(text: &str) -> Option<uuid::Uuid> {
    let bytes = base64::engine::general_purpose::URL_SAFE_NO_PAD.decode(text).ok()?;
    uuid::Uuid::from_slice(&bytes).ok()
}

pub(crate) fn read_config(file: &Path) -> Result<NodeConfig, NodeInitError> {
    let path = file.to_owned();
    let properties = Properties::parse(&config_files::read(file)?);
    NodeConfig::from_properties(&properties).map_err(|source| NodeInitError::Config { path, source })
}

fn gather(args: &FormatArgs) -> Result<Facts, NodeInitError> {
    let config = read_config(&args.config)?;
    Ok(Facts {
        node_id: args.node_id,
        cluster_id: args.cluster_id.clone(),
        node_host: args.node_host.clone(),
        initial_voters: args.initial_voters.clone().filter(|voters| !voters.trim().is_empty()),
        permitted: FirstFormat::permitted(&args.first_format, &args.pod_uid),
        directories: inspect_all(&config),
        config,
    })
}

/// Verifies that every directory has the ids of this cluster and node, and that an initial voter's metadata directory
/// has the directory id from the voter list.
fn verify_formatted_directories(
    args: &FormatArgs,
    config: &NodeConfig,
    initial_voters: Option<&str>,
) -> Result<(), NodeInitError> {
    let voter = initial_voters.and_then(|voters| {
        voters
            .split(',')
            .filter_map(Voter::parse)
            .find(|voter| voter.id == args.node_id)
    });

    let is_ours = |directory: &Directory| {
        let DirectoryState::Formatted(identity) = &directory.state else {
            return false;
        };

        let is_metadata_directory = directory.path == config.metadata_directory;
        let has_expected_id = match voter {
            Some(voter) if is_metadata_directory => identity.directory.as_deref() == Some(voter.directory_id),
            _ => true,
        };
        identity.cluster == args.cluster_id && identity.node == args.node_id.to_string() && has_expected_id
    };

    match inspect_all(config).into_iter().find(|directory| !is_ours(directory)) {
        Some(directory) => Err(NodeInitError::NotFormatted {
            tool: args.storage_tool.clone(),
            path: directory.path,
        }),
        None => Ok(()),
    }
}

/// The error and its causes, one per line.
fn explain(error: &NodeInitError) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        text = format!("{text}\nbecause: {cause}");
        source = cause.source();
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use sole_voter::SoleVoterError;

    #[test]
    fn a_recovery_that_has_succeeded_is_not_tried_again_after_a_reboot() {
        let volume = tempfile::tempdir().unwrap();
        let moved = |decided| {
            recover_once(volume.path(), decided, || {
                Err(SoleVoterError::Moved { found: 90, decided }.into())
            })
        };

        assert!(moved(7).is_err());
        assert!(moved(7).is_err(), "a failure doesn't count");

        recover_once(volume.path(), 7, || Ok(())).unwrap();
        assert!(moved(7).is_ok());
        assert!(moved(80).is_err(), "a later decision is tried");
    }
}
