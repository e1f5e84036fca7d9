//! `restore`: lists what a backup has, or creates a `KafkaRestore`, shows its dry run, asks, and follows it. The
//! restore's pod reads the bucket, so the caller needs no keys for it.

mod text;

use super::selected::ClusterArgs;
use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::flags::{self, OutputFlag};
use crate::cli::kubernetes::objects::Objects;
use crate::cli::output;
use crate::cli::output::terminal::Progress;
use jiff::Timestamp;
use kube::api::{DeleteParams, ListParams};
use kube::{Client, ResourceExt as _};
use productionkafka_api::conditions::is_true;
use productionkafka_api::{
    ConditionType, KafkaBackup, KafkaRestore, KafkaRestoreSpec, KafkaRestoreStatus, ObjectStorage, Pattern,
    PatternType, RestorePhase, SavedTopic, TopicWildcard,
};
use serde_json::json;
use std::io::{self, IsTerminal as _};
use std::process::ExitCode;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Exit codes: 0 restored, or without --yes possible; 3 a topic is blocked, or records are missing; 1 an \
                  error."
)]
pub struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// A topic to restore, or the beginning of names and a `*`. Without it, the command lists the saved topics.
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    topic: Vec<String>,
    /// A topic to leave out. A `*` at its beginning or end stands for any text.
    #[arg(long, value_name = "NAME", value_delimiter = ',', requires = "topic")]
    exclude: Vec<String>,
    /// A topic that is restored without the records of missing or damaged objects.
    #[arg(long, value_name = "NAME", value_delimiter = ',', requires = "topic")]
    accept_loss: Vec<String>,
    /// The point in time, for example 2026-12-01T09:30:00Z. By default the latest, or for one deleted topic its last.
    #[arg(long, value_name = "TIME", requires = "topic")]
    until: Option<Timestamp>,
    /// End all records at the last checkpoint before that time, or with `=false` none. By default, transactions end there.
    #[arg(long, value_name = "BOOL", requires = "topic", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    end_at_checkpoint: Option<bool>,
    /// Text before the name of each restored topic and group.
    #[arg(long, requires = "topic")]
    prefix: Option<String>,
    /// The KafkaBackup whose storage is read. By default, the only one of the cluster.
    #[arg(long, value_name = "NAME", value_parser = flags::name)]
    backup: Option<String>,
    /// Restore without asking.
    #[arg(long, requires = "topic")]
    yes: bool,
}

/// A `KafkaRestore` that this command has created.
struct Restore {
    restores: Objects<KafkaRestore>,
    name: String,
}

pub async fn run(args: Args) -> CommandResult {
    let client = args.cluster.kube.client().await?;
    let format = args.cluster.output;
    let cluster = args.cluster.name.resolve(&client).await?;
    let backup = find_backup(&client, &cluster, &args).await?;

    if args.topic.is_empty() {
        let status = backup.status.clone().unwrap_or_default();
        format.styled(&status, &text::saved_topics(&backup.name_any(), &status));
        return Ok(ExitCode::SUCCESS);
    }

    let spec = dry_run_spec(&args, cluster, &backup);
    if let (None, Some(until)) = (args.until, &spec.until) {
        output::note(format_args!("the topic was deleted, so this restores it as of {until}"));
    }

    let restore = Restore::create_dry_run(&client, &backup, spec).await?;
    let plan = restore.wait_for_phase(RestorePhase::Planned).await?;
    if !format.is_json() {
        output::styled(text::plan(&plan));
    }

    let is_blocked = plan.phase != Some(RestorePhase::Planned);
    if is_blocked || !(args.yes || is_confirmed(format)?) {
        restore.delete().await?;
        let advice = if is_blocked {
            "correct that, or add --exclude or --accept-loss"
        } else {
            "add --yes to restore"
        };
        format.styled(&plan, &format!("nothing was restored: {advice}\n"));
        return Ok(exit_code(is_blocked));
    }

    restore.start().await?;
    let result = restore.wait_for_phase(RestorePhase::Succeeded).await?;
    format.styled(&result, &text::result(&restore.name, &result));
    Ok(exit_code(!is_true(&result.conditions, ConditionType::Complete)))
}

async fn find_backup(client: &Client, cluster: &str, args: &Args) -> Result<KafkaBackup, CommandError> {
    let namespace = client.default_namespace();
    let all = Objects::<KafkaBackup>::new(client);
    if let Some(name) = &args.backup {
        return all.get(name).await;
    }

    let mut backups = all.list_as("the backups of", cluster, &ListParams::default()).await?;
    backups.retain(|backup| backup.spec.cluster == cluster);

    if backups.len() > 1 {
        let names: Vec<String> = backups.iter().map(KafkaBackup::name_any).collect();
        return Err(CommandError::Failed(format!(
            "ProductionKafka {cluster} has the backups {}: choose one with --backup",
            names.join(", ")
        )));
    }
    backups.pop().ok_or_else(|| {
        CommandError::Failed(format!(
            "namespace {namespace} has no KafkaBackup of cluster {cluster}: name that of another cluster with --backup, \
             or apply a KafkaRestore"
        ))
    })
}

fn dry_run_spec(args: &Args, cluster: String, backup: &KafkaBackup) -> KafkaRestoreSpec {
    let wildcards = |names: &[String]| names.iter().cloned().map(TopicWildcard).collect();
    let saved = backup.status.as_ref().map_or(&[][..], |status| &status.topics);

    let until = match (args.until, args.topic.as_slice()) {
        (Some(until), _) => Some(until.to_string()),
        (None, [topic]) => last_moment_if_deleted(topic, saved),
        (None, _) => None,
    };
    KafkaRestoreSpec {
        cluster,
        // A restore writes no objects, so its CRD rejects the key that encrypts them.
        storage: ObjectStorage {
            kms_key_id: None,
            ..backup.spec.storage.clone()
        },
        topics: args.topic.iter().map(|name| pattern(name)).collect(),
        exclude_topics: wildcards(&args.exclude),
        groups: vec![pattern("*")],
        until,
        end_at_checkpoint: args.end_at_checkpoint,
        accept_loss: wildcards(&args.accept_loss),
        prefix: args.prefix.clone(),
        dry_run: true,
        pods: backup.spec.pods.clone(),
    }
}

fn pattern(name: &str) -> Pattern {
    match name.strip_suffix('*') {
        Some(start) if !start.is_empty() => Pattern {
            name: start.to_owned(),
            pattern_type: PatternType::Prefixed,
        },
        _ => Pattern {
            name: name.to_owned(),
            pattern_type: PatternType::Literal,
        },
    }
}

/// A `KafkaTopic` creates a deleted topic again. As long as that one is empty, people mean the former.
fn last_moment_if_deleted(name: &str, saved: &[SavedTopic]) -> Option<String> {
    let mut topics = saved.iter().filter(|topic| topic.name == name);
    if topics.clone().any(|topic| topic.bytes > Some(0)) {
        return None;
    }
    topics.find_map(|topic| topic.until.clone())
}

fn is_confirmed(format: OutputFlag) -> Result<bool, CommandError> {
    if format.is_json() || !io::stdin().is_terminal() {
        return Ok(false);
    }

    output::print("Restore these topics? [y/N] ");
    let mut answer = String::new();
    io::stdin()
        .read_line(&mut answer)
        .map_err(|error| CommandError::Io("read the answer".to_owned(), error))?;
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}

impl Restore {
    async fn create_dry_run(
        client: &Client,
        backup: &KafkaBackup,
        spec: KafkaRestoreSpec,
    ) -> Result<Self, CommandError> {
        let name = format!(
            "{:.24}-{}",
            backup.name_any(),
            Timestamp::now().strftime("%Y%m%d-%H%M%S")
        );
        let restores = Objects::new(client);

        restores.create(&KafkaRestore::new(&name, spec)).await?;
        output::note(format_args!(
            "created KafkaRestore {name} as a dry run; it stays if you interrupt this command"
        ));
        Ok(Self { restores, name })
    }

    async fn start(&self) -> Result<(), CommandError> {
        let patch = json!({"spec": {"dryRun": false}});
        self.restores.patch(&self.name, patch).await.map(drop)
    }

    async fn delete(&self) -> Result<(), CommandError> {
        self.restores.delete_named(&self.name, &DeleteParams::default()).await
    }

    /// Shows the progress until the restore has this phase, or is blocked.
    async fn wait_for_phase(&self, goal: RestorePhase) -> Result<KafkaRestoreStatus, CommandError> {
        let progress = Progress::start("waiting for the operator");
        loop {
            let resource = self.restores.get(&self.name).await?;
            let generation = resource.metadata.generation;

            if let Some(status) = resource
                .status
                .filter(|status| status.observed_generation == generation)
            {
                if status.phase == Some(goal) || status.phase == Some(RestorePhase::Blocked) {
                    return Ok(status);
                }
                if is_true(&status.conditions, ConditionType::Stalled) {
                    let why = status.next_action.unwrap_or_default();
                    return Err(CommandError::Failed(format!("KafkaRestore {}: {why}", self.name)));
                }
                progress.show(&text::progress(&status));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_deleted_topic_is_meant_unless_its_successor_has_records() {
        let topic = |bytes: Option<i64>, until: Option<&str>| SavedTopic {
            name: "orders".to_owned(),
            bytes,
            until: until.map(str::to_owned),
            ..SavedTopic::default()
        };

        for (successor, until) in [(None, Some("newest")), (Some(0), Some("newest")), (Some(1), None)] {
            let mut saved = vec![topic(None, Some("newest")), topic(None, Some("older"))];
            saved.extend(successor.map(|bytes| topic(Some(bytes), None)));

            assert_eq!(last_moment_if_deleted("orders", &saved).as_deref(), until);
            assert_eq!(last_moment_if_deleted("other", &saved), None);
        }
    }
}
