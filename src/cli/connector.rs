//! `connector`: shows and changes the offsets of a `KafkaConnector`. It reaches a worker through the API server, with
//! the caller's own permissions.

use super::flags::KubeFlags;
use super::kubernetes::objects::Namespaced;
use super::kubernetes::port_forward::client_identity;
use super::manifests::text;
use super::output;
use crate::k8s::client::ClientError;
use bytes::Bytes;
use futures::future::BoxFuture;
use http::{Request, Response, StatusCode};
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::api::{Api, ListParams};
use productionkafka_api::{ConnectorState, KafkaConnect, KafkaConnector, KafkaUser};
use productionkafka_decisions::model::connect::ConnectNames;
use productionkafka_decisions::model::listeners::ports;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::connect::access::{WorkerAccess, missing_acl};
use productionkafka_decisions::render::labels::CONNECT;
use productionkafka_decisions::render::workers::connect::group;
use productionkafka_kafka_client::{AclOperation, AclResourceType, TlsError};
use productionkafka_runtime::http::{exchange, start_tls};
use productionkafka_transfer::connect::{ConnectClient, ConnectError, LARGEST, Offset, Transport};
use serde::Deserialize;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// Workers give up after 90 s themselves.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(100);

/// Arguments of `connector`.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// How far the connector has read.
    #[command(subcommand)]
    Offsets(Offsets),
}

#[derive(Debug, clap::Subcommand)]
enum Offsets {
    /// Print the offsets as JSON.
    Get(ConnectorArgs),
    /// Change offsets of a stopped connector, and print the former ones.
    Set {
        #[command(flatten)]
        place: ConnectorArgs,
        /// JSON as `get` prints it, or `-` for standard input. Partitions that it doesn't name keep their offsets.
        #[arg(short, long, value_name = "FILE")]
        file: PathBuf,
    },
    /// Delete all offsets of a stopped connector, and print them. It starts from the beginning afterwards.
    Reset(ConnectorArgs),
}

#[derive(Debug, clap::Args)]
struct ConnectorArgs {
    /// The KafkaConnector resource.
    name: String,
    #[command(flatten)]
    kube: KubeFlags,
    /// Format of the output.
    #[arg(short, long = "output", default_value = "json", value_parser = ["json"], value_name = "FORMAT")]
    output: String,
}

#[derive(Debug, thiserror::Error)]
pub enum ConnectorError {
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error("read {0}")]
    Read(String, #[source] Box<kube::Error>),
    #[error("read the offsets in {}", .0.display())]
    File(PathBuf, #[source] io::Error),
    #[error("KafkaConnector {0} isn't stopped: set its spec.state to Stopped first")]
    NotStopped(String),
    #[error("no worker of KafkaConnect {0} is ready: see its status")]
    NoWorker(String),
    #[error("use the certificate of the workers")]
    Tls(#[from] TlsError),
    #[error("a reset deletes the group of the sink, but {0}")]
    GroupNotDeleted(String, #[source] ConnectError),
    #[error(transparent)]
    Connect(#[from] ConnectError),
}

pub async fn run(args: Args) -> Result<(), ConnectorError> {
    let Command::Offsets(command) = args.command;
    let (Offsets::Get(place) | Offsets::Set { place, .. } | Offsets::Reset(place)) = &command;
    let client = place.kube.clients().await?.watches;
    let namespace = client.default_namespace();

    let connector: KafkaConnector = get(&client, namespace, &place.name).await?;
    if !matches!(command, Offsets::Get(_)) && connector.spec.state != ConnectorState::Stopped {
        return Err(ConnectorError::NotStopped(place.name.clone()));
    }

    let name = ConnectNames(&connector.spec.connect).connector(&place.name);
    let worker = connect_to_ready_worker(&client, namespace, &connector.spec.connect).await?;
    output::print(format_args!(
        "{:#}\n",
        serde_json::json!({"offsets": worker.offsets(&name).await?})
    ));

    match &command {
        Offsets::Get(_) => return Ok(()),
        Offsets::Set { file, .. } => {
            let offsets = read(file).map_err(|error| ConnectorError::File(file.clone(), error))?;
            worker.set_offsets(&name, &offsets).await?;
        }
        Offsets::Reset(_) => {
            if let Err(error) = worker.reset_offsets(&name).await {
                return Err(explain_reset(&client, &connector, error).await);
            }
        }
    }

    output::note(format_args!(
        "changed the offsets of KafkaConnector {}; the former ones are printed above",
        place.name
    ));
    Ok(())
}

/// Connect resets a sink by deleting its group (KIP-875), and doesn't say why that fails.
async fn explain_reset(client: &kube::Client, connector: &KafkaConnector, error: ConnectError) -> ConnectorError {
    let group = connector.spec.config.get("consumer.override.group.id");
    let (Some(group), Some(StatusCode::INTERNAL_SERVER_ERROR)) = (group, error.status()) else {
        return error.into();
    };

    let name = ConnectNames(&connector.spec.connect).objects();
    let user = get::<KafkaUser>(client, client.default_namespace(), &name).await;
    let access = user.map_or_default(|user| WorkerAccess::of(&user, &[]));
    if !access.lacks(AclOperation::Delete, AclResourceType::Group, group) {
        return error.into();
    }
    ConnectorError::GroupNotDeleted(missing_acl(AclOperation::Delete, AclResourceType::Group, group), error)
}

fn read(path: &Path) -> io::Result<Vec<Offset>> {
    #[derive(Deserialize)]
    struct Document {
        offsets: Vec<Offset>,
    }

    let file: Box<dyn Read> = if path == "-" {
        Box::new(output::activity::stdin())
    } else {
        Box::new(std::fs::File::open(path)?)
    };
    let mut bytes = Vec::new();
    if file.take(LARGEST as u64).read_to_end(&mut bytes)? == LARGEST {
        return Err(io::ErrorKind::FileTooLarge.into());
    }

    let document: Document = serde_json::from_str(&text::decode(&bytes).map_err(io::Error::other)?)?;
    Ok(document.offsets)
}

async fn get<K: Namespaced>(client: &kube::Client, namespace: &str, name: &str) -> Result<K, ConnectorError> {
    let read = Api::namespaced(client.clone(), namespace).get(name).await;
    read.map_err(|error| ConnectorError::Read(format!("{} {name}", K::kind(&())), error.into()))
}

async fn connect_to_ready_worker(
    client: &kube::Client,
    namespace: &str,
    connect: &str,
) -> Result<ConnectClient, ConnectorError> {
    let group = group(&get::<KafkaConnect>(client, namespace, connect).await?);
    let pods: Api<Pod> = Api::namespaced(client.clone(), namespace);
    let listed = pods
        .list(&ListParams::default().labels(&format!("{CONNECT}={connect}")))
        .await;
    let listed = listed.map_err(|error| ConnectorError::Read("the workers' pods".into(), error.into()))?;

    let pod = listed
        .iter()
        .map(KafkaPod::of)
        .find(|pod| pod.ready && !pod.terminating);
    let pod = pod.ok_or_else(|| ConnectorError::NoWorker(connect.to_owned()))?.name;

    let identity = client_identity(&get::<Secret>(client, namespace, &group.tls_secret()).await?);
    let host = group.host(&pod);
    let tls = identity.client_config()?;
    Ok(ConnectClient::over(
        host.clone(),
        Arc::new(WorkerTunnel { pods, pod, host, tls }),
        REQUEST_TIMEOUT,
    ))
}

struct WorkerTunnel {
    pods: Api<Pod>,
    pod: String,
    host: String,
    tls: Arc<rustls::ClientConfig>,
}

impl Transport for WorkerTunnel {
    fn send(&self, request: Request<Bytes>) -> BoxFuture<'_, io::Result<Response<Bytes>>> {
        Box::pin(async move {
            let port = u16::try_from(ports::CONNECT).map_err(io::Error::other)?;
            let forwarder = self.pods.portforward(&self.pod, &[port]).await;
            let mut forwarder =
                forwarder.map_err(|error| io::Error::other(format!("forward a port of the pod: {error}")))?;
            let stream = forwarder.take_stream(port).ok_or(io::ErrorKind::NotConnected)?;

            exchange(
                start_tls(stream, &self.host, Arc::clone(&self.tls)).await?,
                request,
                LARGEST,
            )
            .await
        })
    }
}
