//! The kubelet's probes. A process inside the Kafka container answers them, and checks its own node.
//!
//! Startup succeeds when the node answers `ApiVersions`.
//!
//! Readiness also needs a broker to be registered and not fenced. If the cluster can't tell, the broker stays ready,
//! because a quorum that is down must not remove every broker from its Services. A controller must lead the quorum, or
//! follow the leader and have all of the metadata log.
//!
//! Liveness fails only if the node refuses the connection. The state of the cluster doesn't matter.

mod connections;
mod controller_role;
pub(crate) mod node;
pub(crate) mod server;

use connections::Connections;
use controller_role::Role;
use node::{Args, CONTROLLER_PORT, Kind, Node, ProbeError, Verdict, own, read};
use productionkafka_kafka_client::{ClusterView, KafkaAdmin, Target};
use std::io;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout, timeout_at};

/// Time limit of a whole probe. The kubelet's own limit is a little longer.
const LIMIT: Duration = Duration::from_secs(4);

async fn verdict(args: &Args, kind: Kind, connections: &mut Connections) -> Verdict {
    match probe_node(args, kind, connections).await {
        Ok(verdict) => verdict,
        // If the probe can't send its request, it must not cause a restart of the node.
        Err(_) if kind == Kind::Live => Verdict::Yes,
        Err(error) => Verdict::No(error.to_string()),
    }
}

async fn probe_node(args: &Args, kind: Kind, connections: &mut Connections) -> Result<Verdict, ProbeError> {
    let node = Node::parse(&args.config, &read(&args.config).await?)?;
    let address = format!("127.0.0.1:{}", node.port());
    let deadline = Instant::now() + LIMIT;

    let result = match kind {
        Kind::Live => connect(&address).await,
        Kind::Startup | Kind::Ready => {
            let client = connections.to(args, own(args, address)).await?;
            ask(client.as_ref(), kind == Kind::Ready && node.broker).await
        }
    };

    let verdict = judge(kind, node, &result);
    let is_unanswered = verdict != Verdict::Yes || (node.broker && result == ProbeResult::Speaks);
    if kind != Kind::Ready || is_unanswered {
        connections.close();
    }

    let needs_quorum_check = kind == Kind::Ready && node.controller && verdict == Verdict::Yes;
    if !needs_quorum_check {
        return Ok(verdict);
    }

    let own = connections
        .to(args, own(args, format!("127.0.0.1:{CONTROLLER_PORT}")))
        .await?;
    let role = controller_role::role(args, node, own.as_ref(), connections, deadline).await?;
    if role == Role::Untold {
        connections.close();
    }
    Ok(controller_role::judge(node.id, &role))
}

/// How far the probe got.
#[derive(Debug, Clone, PartialEq, Eq)]
enum ProbeResult {
    /// Nothing listens on the port.
    Refused,
    /// The node doesn't answer `ApiVersions`, for this reason.
    Mute(String),
    /// The node answered `ApiVersions`. It was not asked to describe the cluster, or could not do it.
    Speaks,
    /// The node also described the cluster.
    Cluster(ClusterView),
}

async fn connect(address: &str) -> ProbeResult {
    match timeout(LIMIT, TcpStream::connect(address)).await {
        Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused => ProbeResult::Refused,
        Ok(Err(error)) => ProbeResult::Mute(error.to_string()),
        Err(_) => ProbeResult::Mute("no connection in time".to_owned()),
        Ok(Ok(_)) => ProbeResult::Speaks,
    }
}

async fn ask(client: &dyn KafkaAdmin, about_the_cluster: bool) -> ProbeResult {
    let deadline = Instant::now() + LIMIT;
    if let Err(error) = client.describe_features(Target::Brokers).await {
        return ProbeResult::Mute(error.explain());
    }
    if !about_the_cluster {
        return ProbeResult::Speaks;
    }

    match timeout_at(deadline, client.describe_cluster(true)).await {
        Ok(Ok(cluster)) => ProbeResult::Cluster(cluster),
        Ok(Err(_)) | Err(_) => ProbeResult::Speaks,
    }
}

fn judge(kind: Kind, node: Node, result: &ProbeResult) -> Verdict {
    match (kind, result) {
        (Kind::Startup, ProbeResult::Refused) => Verdict::NotYet,
        (_, ProbeResult::Refused) => Verdict::No(format!("port {} refuses connections", node.port())),
        (Kind::Startup | Kind::Ready, ProbeResult::Mute(why)) => Verdict::No(why.clone()),
        (Kind::Ready, ProbeResult::Cluster(cluster)) => membership(node.id, cluster),
        (Kind::Live, _)
        | (Kind::Startup, ProbeResult::Cluster(_))
        | (Kind::Ready | Kind::Startup, ProbeResult::Speaks) => Verdict::Yes,
    }
}

/// Checks that the broker is registered and not fenced. Kafka reports no controller if it knows no live broker. A
/// fenced broker then stays ready, because the cause may be the cluster and not the broker.
fn membership(id: i32, cluster: &ClusterView) -> Verdict {
    let own = cluster.brokers.iter().find(|broker| broker.id == id);
    match own {
        Some(broker) if !broker.fenced => Verdict::Yes,
        _ if cluster.controller_id.is_none() => Verdict::Yes,
        Some(_) => Verdict::No(format!("broker {id} is fenced")),
        None => Verdict::No(format!("broker {id} is not registered")),
    }
}

#[cfg(test)]
mod tests;
