//! `import`: prints resources for the topics and users of an existing Kafka cluster, as YAML to review and apply. Only
//! reads. Anything that a resource can't express is reported separately.

mod resources;
pub mod strimzi;

use self::resources::Snapshot;
use super::flags::ManifestFlag;
use super::manifests::yaml;
use super::output;
use productionkafka_kafka_client::client::bootstrap::{self, ConnectionError};
use productionkafka_kafka_client::configs::{ConfigResource, ConfigSource};
use productionkafka_kafka_client::{AclFilter, KafkaAdmin, KafkaError, QuotaFilter, QuotaMatch};
use std::collections::BTreeSet;
use std::path::PathBuf;
use thiserror::Error;

/// Clap doesn't wrap the usage, which would be longer than a line of `--help`.
const USAGE: &str = "productionkafka import [OPTIONS] --bootstrap <HOST:PORT> --tls <DIR>
           --cluster <NAME> --namespace <NAMESPACE>
       productionkafka import <COMMAND>";

#[derive(Debug, clap::Args)]
#[command(args_conflicts_with_subcommands = true, arg_required_else_help = true, override_usage = USAGE)]
pub struct Sources {
    #[command(subcommand)]
    pub operator: Option<Operator>,
    #[command(flatten)]
    pub kafka: Option<Args>,
    #[command(flatten)]
    pub output: ManifestFlag,
}

#[derive(Debug, clap::Subcommand)]
pub enum Operator {
    /// Convert the resources of Strimzi, from files or from a namespace. It changes nothing.
    Strimzi(strimzi::Args),
}

/// Write resources for what exists in a Kafka cluster.
#[derive(Debug, Clone, clap::Args)]
pub struct Args {
    /// Brokers to ask, `host:port`; each must show a certificate for its host.
    #[arg(long, value_delimiter = ',', required = true, value_name = "HOST:PORT")]
    bootstrap: Vec<String>,
    /// Directory with `tls.crt`, `tls.key` and `ca.crt` of somebody who may describe topics, configurations, users and ACLs.
    #[arg(long, value_name = "DIR")]
    tls: PathBuf,
    /// `ProductionKafka` that the resources shall belong to.
    #[arg(long, value_name = "NAME")]
    cluster: String,
    /// Namespace of the resources.
    #[arg(short, long, value_name = "NAMESPACE")]
    namespace: String,
}

#[derive(Debug, Error)]
pub enum ImportError {
    #[error(transparent)]
    Connection(#[from] ConnectionError),
    #[error("ask Kafka: {}", .0.explain())]
    Kafka(#[from] KafkaError),
    #[error(transparent)]
    Yaml(#[from] yaml::YamlError),
}

/// Prints the resources to standard output, and notes about them to standard error.
pub async fn run(args: Args, format: ManifestFlag) -> Result<(), ImportError> {
    let client = bootstrap::open(&args.bootstrap, &args.tls, "productionkafka-import").await?;
    let snapshot = read_kafka_snapshot(&client).await?;
    let imported = resources::of(&snapshot, &args.cluster, &args.namespace);

    for topic in &imported.topics {
        format.print(topic)?;
    }
    for user in &imported.users {
        format.print(user)?;
    }
    for note in &imported.notes {
        output::note(format_args!("note: {note}"));
    }
    Ok(())
}

async fn read_kafka_snapshot(admin: &dyn KafkaAdmin) -> Result<Snapshot, KafkaError> {
    let view = admin.partitions().await?;
    let mut snapshot = Snapshot::default();
    for partition in view.partitions.iter().filter(|partition| !partition.internal) {
        let topic = snapshot.topics.entry(partition.topic.clone()).or_default();
        topic.replicas.push(partition.replicas.len());
    }

    let names: BTreeSet<String> = snapshot.topics.keys().cloned().collect();
    let resources = names.into_iter().map(ConfigResource::Topic).collect();
    for (resource, entries) in admin.describe_configs(resources).await? {
        let ConfigResource::Topic(name) = resource else {
            continue;
        };
        let Some(topic) = snapshot.topics.get_mut(&name) else {
            continue;
        };

        match entries {
            Ok(entries) => {
                let own = entries
                    .into_iter()
                    .filter(|entry| entry.source == ConfigSource::DynamicTopic);
                topic.config = own.filter_map(|entry| Some((entry.name, entry.value?))).collect();
            }
            Err(error) => {
                snapshot.unreadable_topics.insert(name, error);
            }
        }
    }

    let quotas = QuotaFilter {
        user: Some(QuotaMatch::Any),
        client_id: None,
        strict: true,
    };
    snapshot.passwords = admin.describe_user_scram(Vec::new()).await?.into_keys().collect();
    snapshot.quotas = admin.describe_client_quotas(quotas).await?;
    snapshot.acls = admin.describe_acls(AclFilter::any()).await?;
    Ok(snapshot)
}
