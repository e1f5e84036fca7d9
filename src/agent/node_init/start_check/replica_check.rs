//! Compares the logs of a broker that is about to start with those of the other brokers.
//!
//! The pod asks them itself, so the check also works while the operator is down.

use super::log_exchange::{LogExchange, Tls};
use super::stale_replicas::{self, Absences};
use super::stored_logs::{self, StoredReplicas, UnflushedWrites};
use crate::agent::node_init::NodeInitError;
use crate::agent::node_init::properties::NodeConfig;
use crate::agent::probe::node::{BROKER_PORT, CONTROLLER_PORT, identity, transport};
use futures::future::join_all;
use productionkafka_decisions::model::start_check::StartCheck;
use productionkafka_decisions::planner::start_check::broker_start::{LocalLog, StartObstacle};
use productionkafka_decisions::planner::start_check::start_decision::{
    FullerReplica, KafkaFacts, KnownLogs, SHORT_WAIT, StartDecision, StartInput, VolumeFacts,
};
use productionkafka_kafka_client::{
    ClientOptions, Endpoint, Endpoints, KafkaAdmin as _, KafkaClient, KafkaError, PartitionState, QuorumView, Target,
};
use productionkafka_runtime::server::AdminServer;
use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::net::Ipv6Addr;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::TcpStream;

const TLS_DIRECTORY: &str = "/etc/kafka/tls";
/// It includes the DNS lookup.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
const ELECTIONS_PER_REQUEST: usize = 1000;
/// After this time, it is worth waiting for Kafka to say which replicas are stale. A new pod's network may not work at once.
const LONG_ABSENCE: Duration = Duration::from_hours(1);

/// A port in the pod of another broker.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Port {
    Open,
    /// Only a pod that runs can refuse a connection. Kafka opens the port for replication after it has recovered its logs.
    Closed,
    Unreachable,
}

impl Port {
    async fn probe(host: &str, number: u16) -> Self {
        match tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect((host, number))).await {
            Ok(Ok(_)) => Self::Open,
            Ok(Err(error)) if error.kind() == ErrorKind::ConnectionRefused => Self::Closed,
            Ok(Err(_)) | Err(_) => Self::Unreachable,
        }
    }
}

pub struct ReplicaCheck<'a> {
    broker: i32,
    config: &'a NodeConfig,
    writes: UnflushedWrites,
    stored: StoredReplicas,
    /// An earlier check has found that another replica has more records.
    was_behind: bool,
    attempts: usize,
    /// A broker has answered the last check.
    has_kafka_answered: bool,
    /// What the previous container knew, until the exchange begins.
    inherited: KnownLogs,
    /// Present once another broker may need this one's logs, or the other way round.
    exchange: Option<Arc<LogExchange>>,
}

impl<'a> ReplicaCheck<'a> {
    pub fn new(config: &'a NodeConfig, writes: UnflushedWrites, was_behind: bool, inherited: KnownLogs) -> Self {
        Self {
            broker: config.node_id.cast_signed(),
            config,
            writes,
            stored: StoredReplicas::default(),
            was_behind,
            attempts: 0,
            has_kafka_answered: false,
            inherited,
            exchange: None,
        }
    }

    pub async fn run(&mut self, cluster: &StartCheck, waited: Duration) -> Result<StartDecision, NodeInitError> {
        self.stored = StoredReplicas::list(&self.config.directories, self.writes);
        let volumes = self.volume_facts(cluster);
        let client = self.client_for_peers(cluster).await?;
        self.attempts += 1;

        let kafka = self.ask_kafka(&client, cluster, volumes).await;
        let kafka = kafka.map_err(|error| error.explain());
        self.has_kafka_answered = kafka.is_ok();
        // With both roles, Kafka could only answer the brokers that wait once they have started and given it a quorum.
        let may_be_awaited = self.config.is_controller && kafka.is_err();
        let input = StartInput {
            broker: self.broker,
            brokers: cluster.brokers_with_records(),
            abandoned: cluster.abandoned.clone(),
            volumes,
            kafka: kafka.as_ref().map_err(String::as_str),
            is_first_controller: may_be_awaited && !self.is_open_on_any_peer(cluster, CONTROLLER_PORT).await,
            waited,
        };

        // A broker that has offered to copy goes on with that, because the others wait for it.
        let copies = input.needs_peers() || self.exchange.is_some() && volumes.lacks_only_ends();
        // While no Kafka answers, an open port belongs to a broker that waits. The probe costs less than reading all logs.
        if copies || may_be_awaited && (self.exchange.is_some() || self.is_open_on_any_peer(cluster, BROKER_PORT).await)
        {
            self.ensure_log_exchange(cluster, volumes).await?.catch_up().await;
        }
        let known = self.known_logs();
        let decision = input.decide(&known, |partition| self.local_log(partition, volumes, &known));

        if !decision.obstacles.is_empty() {
            // Brokers that have crashed would otherwise wait for this one, too.
            self.ensure_log_exchange(cluster, volumes).await?;
        }
        if let Err(error) = elect(&client, &decision.elections).await {
            eprintln!("can't elect the fuller replicas: {}", error.explain());
        }

        let is_behind = |obstacle: &StartObstacle| matches!(obstacle, StartObstacle::FewerRecords { .. });
        self.was_behind |= decision.obstacles.iter().any(is_behind);
        Ok(decision)
    }

    /// Call this once nothing blocks the start. Without an answer, it drops nothing, because the others may need this broker
    /// for their quorum.
    pub async fn drop_stale_replicas(&mut self, cluster: &StartCheck) -> Result<(), NodeInitError> {
        const RETRY_PAUSE: Duration = Duration::from_secs(2);

        let absences = Absences::read(&self.config.directories);
        let is_long = absences.longest() >= LONG_ABSENCE;
        if self.stored.replicas.is_empty() || !(is_long || self.has_kafka_answered) {
            return Ok(());
        }

        let began = Instant::now();
        let stale = loop {
            let client = self.client_for_peers(cluster).await?;
            self.attempts += 1;
            let error = match stale_replicas::find(&client, self.broker, &self.stored, &absences).await {
                Ok(stale) => break stale,
                Err(error) => error.explain(),
            };

            if !is_long || began.elapsed() > SHORT_WAIT || self.are_peers_starting(cluster).await {
                eprintln!("can't find out whether compacted topics have missed deletions: {error}");
                return Ok(());
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        };

        for replica in stale {
            let path = replica.path.display();
            // Kafka takes a volume offline that it can't write to, so the replica stays unused.
            match stale_replicas::remove(&replica.path) {
                Ok(()) => println!("dropped {path}, which may have missed deletions; Kafka copies it again"),
                Err(error) => eprintln!("can't drop {path}, which may have missed deletions: {error}"),
            }
        }
        Ok(())
    }

    /// Whether the network works, and Kafka listens on no other broker, as after a hibernation.
    async fn are_peers_starting(&self, cluster: &StartCheck) -> bool {
        let starting = self.peers_with_port(cluster, BROKER_PORT, Port::Closed).await;
        !starting.is_empty() && !self.is_open_on_any_peer(cluster, BROKER_PORT).await
    }

    pub fn known_logs(&self) -> KnownLogs {
        match &self.exchange {
            Some(exchange) => exchange.known().clone(),
            None => self.inherited.clone(),
        }
    }

    /// Whether any broker has read more of its logs since the last call.
    pub fn take_progress(&self) -> bool {
        self.exchange.as_ref().is_some_and(|exchange| exchange.take_progress())
    }

    fn volume_facts(&self, cluster: &StartCheck) -> VolumeFacts {
        let has_crashed = self.stored.has_crashed;
        let mut directories = self.config.directories.iter().enumerate();

        VolumeFacts {
            has_crashed,
            // A crash explains a short log. After a clean shutdown, only an older volume does.
            may_be_snapshot: self.was_behind && !has_crashed || cluster.recreated_claims.contains(&self.broker),
            has_lost_one: directories
                .any(|(index, path)| cluster.has_used(self.broker, index) && stored_logs::is_unused(path)),
        }
    }

    async fn ask_kafka(
        &self,
        client: &KafkaClient,
        cluster: &StartCheck,
        volumes: VolumeFacts,
    ) -> Result<KafkaFacts, KafkaError> {
        // This comes first. Otherwise a broker that finishes its start meanwhile would neither answer nor count as starting.
        let starting = if volumes.has_crashed {
            self.peers_with_port(cluster, BROKER_PORT, Port::Closed).await
        } else {
            BTreeSet::new()
        };

        let mut partitions = client.partitions_with_elr().await?.partitions;
        partitions.retain(|partition| partition.replicas.contains(&self.broker));

        let mut compared = partitions.clone();
        if !cluster.abandoned.contains(&self.broker) {
            compared.retain(|partition| volumes.compares(self.broker, partition));
        }
        for partition in &mut compared {
            partition.replicas.retain(|broker| *broker != self.broker);
        }
        let (logs, errors) = client.replica_logs(&compared).await;
        for (broker, error) in errors {
            eprintln!("broker {broker} doesn't report its logs: {}", error.explain());
        }

        let mut serving = BTreeSet::new();
        if volumes.has_crashed && !compared.is_empty() {
            let brokers = client.describe_cluster(false).await?.brokers;
            serving = brokers.iter().map(|broker| broker.id).collect();
        }

        let mut recovering = BTreeSet::new();
        if !starting.is_empty() && !compared.is_empty() {
            match client.describe_quorum(Target::Brokers).await {
                Ok(quorum) => recovering = &starting & &followers_of_metadata_log(&quorum),
                Err(error) => eprintln!("can't find out which brokers recover their logs: {}", error.explain()),
            }
        }

        // Brokers forward this request to the active controller.
        let may_block_quorum = self.config.is_controller && (volumes.has_lost_one || volumes.may_be_snapshot);
        let lacks_quorum = may_block_quorum && client.describe_quorum(Target::Brokers).await.is_err();

        Ok(KafkaFacts {
            partitions,
            logs,
            lacks_quorum,
            serving,
            starting,
            recovering,
        })
    }

    fn peers(&self, cluster: &StartCheck) -> BTreeMap<i32, Endpoint> {
        let others = cluster.brokers.iter().filter(|(id, _)| **id != self.broker);
        let endpoints = others.map(|(id, host)| {
            let endpoint = Endpoint {
                node_id: Some(*id),
                address: format!("{host}:{BROKER_PORT}"),
                server_name: host.clone(),
            };
            (*id, endpoint)
        });
        endpoints.collect()
    }

    async fn is_open_on_any_peer(&self, cluster: &StartCheck, number: u16) -> bool {
        !self.peers_with_port(cluster, number, Port::Open).await.is_empty()
    }

    async fn peers_with_port(&self, cluster: &StartCheck, number: u16, wanted: Port) -> BTreeSet<i32> {
        let peers = self.peers(cluster);
        let ports = join_all(peers.values().map(|peer| Port::probe(&peer.server_name, number))).await;

        let matching = peers.keys().zip(ports).filter(|(_, port)| *port == wanted);
        matching.map(|(broker, _)| *broker).collect()
    }

    async fn client_for_peers(&self, cluster: &StartCheck) -> Result<KafkaClient, NodeInitError> {
        let mut brokers: Vec<Endpoint> = self.peers(cluster).into_values().collect();
        // Otherwise the same dead brokers could use up the time of every attempt.
        let first = self.attempts.checked_rem(brokers.len()).unwrap_or(0);
        brokers.rotate_left(first);

        let options = ClientOptions {
            client_id: "productionkafka-node-init".to_owned(),
            retries: 0,
            ..ClientOptions::default()
        };
        let transport = transport(Path::new(TLS_DIRECTORY))
            .await
            .map_err(|error| NodeInitError::Certificate(error.into()))?;
        Ok(KafkaClient::new(
            transport,
            Endpoints {
                brokers,
                controllers: Vec::new(),
            },
            options,
        ))
    }

    /// The first call begins to answer the other brokers, and then reads the ends of all logs.
    async fn ensure_log_exchange(
        &mut self,
        cluster: &StartCheck,
        volumes: VolumeFacts,
    ) -> Result<Arc<LogExchange>, NodeInitError> {
        if let Some(exchange) = &self.exchange {
            return Ok(Arc::clone(exchange));
        }

        let identity = identity(Path::new(TLS_DIRECTORY))
            .await
            .map_err(|error| NodeInitError::Certificate(error.into()))?;
        let tls = Tls::new(&identity).map_err(|error| NodeInitError::Certificate(error.into()))?;
        let inherited = std::mem::take(&mut self.inherited);
        let exchange = LogExchange::new(tls, self.peers(cluster), &self.stored, inherited);
        let exchange = Arc::new(exchange);

        match AdminServer::bind((Ipv6Addr::UNSPECIFIED, BROKER_PORT).into()).await {
            Ok(server) => {
                tokio::spawn(Arc::clone(&exchange).serve(server.into_listener()));
            }
            Err(error) => eprintln!("other brokers can't copy records from this one: {error}"),
        }

        let count = exchange.read_own_logs(volumes.lacks_only_ends()).await;
        println!("logs read for the comparison: {count}");
        Ok(Arc::clone(self.exchange.insert(exchange)))
    }

    fn local_log(&self, partition: &PartitionState, volumes: VolumeFacts, known: &KnownLogs) -> Option<LocalLog> {
        let Some(replica) = self.stored.of(partition) else {
            return (!self.stored.has_unreadable_volume).then_some(LocalLog::MISSING);
        };

        let mut local = LocalLog {
            may_be_stale: volumes.may_be_snapshot,
            ..LocalLog::MISSING
        };
        // Only the ends of partitions without a leader are compared and reported.
        if partition.leader.is_none() {
            let end = match known.own.get(&partition.id().to_string()) {
                Some(log) => log.end,
                None => replica.valid_end().ok()?.end,
            };
            local.end_offset = end.offset;
            local.epoch = end.epoch;
        }
        Some(local)
    }
}

/// The nodes whose Kafka runs. Each of them fetches the metadata log twice a second.
fn followers_of_metadata_log(quorum: &QuorumView) -> BTreeSet<i32> {
    const MAX_SILENCE_MS: i64 = 10_000;

    // The times are on the leader's clock, and the leader's own is the present one.
    let nodes = || quorum.voters.iter().chain(&quorum.observers);
    let now = nodes().filter_map(|node| node.last_fetch_ms).max().unwrap_or_default();
    let recent = nodes().filter(|node| node.last_fetch_ms.is_some_and(|time| now - time < MAX_SILENCE_MS));
    recent.map(|node| node.id).collect()
}

async fn elect(client: &KafkaClient, elections: &[FullerReplica]) -> Result<(), KafkaError> {
    // Another order of the replicas would make one broker the preferred leader of all these partitions.
    let (unopposed, elections): (Vec<_>, Vec<_>) = elections.iter().partition(|election| election.is_only_candidate);
    for batch in unopposed.chunks(ELECTIONS_PER_REQUEST) {
        let ids = batch.iter().map(|election| election.partition.id()).collect();
        for (id, outcome) in client.elect_unclean_leaders(ids).await? {
            match outcome {
                Ok(()) => println!("elected the only remaining replica of {id}"),
                Err(cause) => eprintln!("can't elect the only remaining replica of {id}: {cause}"),
            }
        }
    }

    if elections.is_empty() {
        return Ok(());
    }

    let moves = client.list_partition_reassignments().await?;
    for FullerReplica { partition, broker, .. } in elections {
        let id = partition.id();
        match client.force_leader(partition, *broker, moves.contains_key(&id)).await? {
            None => println!("elected broker {broker} for {id}, because it has more records"),
            Some(cause) => eprintln!("can't elect broker {broker} for {id}: {cause}"),
        }
    }
    Ok(())
}
