//! Brokers that wait for their start tell each other where their logs end, and copy what they lack.

mod connection;
#[cfg(test)]
mod tests;

use super::log_copy::{self, Appender, Chunk, ChunkSource};
use super::stored_logs::{Replica, StoredReplicas};
use crate::kafka::{Endpoint, LogEnd};
use crate::planner::start_decision::{KnownLogs, MissingRecords, Peer, StoredLog, StoredLogs};
pub use connection::Tls;
use connection::{Connection, Request};
use futures::future::join_all;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

/// A replica that lacks more hasn't lost it in a crash. It was out of sync, and Kafka copies it with its throttles.
const MAX_COPY_BYTES: u64 = 4 << 30;
const ACCEPT_RETRY_INTERVAL: Duration = Duration::from_millis(100);

pub struct LogExchange {
    tls: Tls,
    /// The other brokers.
    peers: BTreeMap<i32, Endpoint>,
    replicas: BTreeMap<String, Replica>,
    known: Mutex<KnownLogs>,
}

impl LogExchange {
    /// Reads the ends of all logs.
    pub fn new(tls: Tls, peers: BTreeMap<i32, Endpoint>, stored: &StoredReplicas, accepts_copies: bool) -> Self {
        let own = stored.replicas.iter().filter_map(|(partition, replica)| {
            let valid = replica.valid_end();
            let valid = valid.inspect_err(|error| eprintln!("can't read the log of {partition}: {error}"));
            let log = StoredLog {
                topic_id: replica.topic_id.clone()?,
                end: valid.ok()?.end,
                // After a clean shutdown, Kafka wouldn't index the copied records.
                accepts_copies: accepts_copies && replica.recovery_point.is_some(),
            };
            Some((partition.clone(), log))
        });
        let known = KnownLogs {
            own: own.collect(),
            peers: BTreeMap::new(),
        };

        Self {
            tls,
            peers,
            replicas: stored.replicas.clone(),
            known: Mutex::new(known),
        }
    }

    pub fn known(&self) -> MutexGuard<'_, KnownLogs> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Asks all other brokers for their logs, and copies what they have more.
    pub async fn catch_up(&self) {
        self.compare_all().await;
        let mut copies = self.known().copies();
        if copies.is_empty() {
            return;
        }

        copies.sort_by_key(|missing| missing.broker);
        for of_broker in copies.chunk_by(|left, right| left.broker == right.broker) {
            // The next check tries again.
            if let Err(error) = self.copy_all(of_broker).await {
                eprintln!("the copy of records was interrupted: {error}");
            }
        }

        // The others wait until they know that this broker has their records.
        self.compare_all().await;
    }

    async fn compare_all(&self) {
        let answers = join_all(self.peers.keys().map(|broker| self.compare(*broker))).await;

        for (broker, answer) in self.peers.keys().zip(answers) {
            match answer {
                Ok(logs) => self.remember(*broker, logs),
                Err(error) => match self.known().peers.get_mut(broker) {
                    Some(peer) => peer.is_waiting = false,
                    None => eprintln!("broker {broker} doesn't answer the comparison of logs: {error}"),
                },
            }
        }
    }

    async fn compare(&self, broker: i32) -> io::Result<StoredLogs> {
        let mut connection = self.connect(broker).await?;
        let logs = self.known().own.clone();
        connection.send(&Request::Compare { logs }).await?;
        connection.receive().await
    }

    fn remember(&self, broker: i32, logs: StoredLogs) {
        self.known().peers.insert(broker, Peer { logs, is_waiting: true });
    }

    async fn connect(&self, broker: i32) -> io::Result<Connection> {
        let peer = self.peers.get(&broker).ok_or(ErrorKind::NotFound)?;
        self.tls.connect(&peer.address, &peer.server_name).await
    }

    /// All of these come from one broker.
    async fn copy_all(&self, copies: &[MissingRecords]) -> io::Result<()> {
        let Some(first) = copies.first() else { return Ok(()) };
        let mut connection = self.connect(first.broker).await?;

        for missing in copies {
            let MissingRecords { partition, broker, end } = missing;
            match self.copy(&mut connection, missing).await? {
                Ok(from) => println!(
                    "copied the offsets {from} to {} of {partition} from broker {broker}",
                    end.offset - 1
                ),
                Err(why) => {
                    eprintln!("can't copy the end of {partition} from broker {broker}: {why}");
                    self.update(partition, |log| log.accepts_copies = false);
                }
            }
        }
        Ok(())
    }

    /// Returns the first copied offset. The outer error is one of the connection, and the inner one is final.
    async fn copy(&self, connection: &mut Connection, missing: &MissingRecords) -> io::Result<io::Result<i64>> {
        let replica = self.replicas.get(&missing.partition).ok_or(ErrorKind::NotFound)?;
        let mut appender = match replica.valid_end() {
            Ok(valid) => Appender::new(replica.path.clone(), valid),
            Err(error) => return Ok(Err(error)),
        };
        let from = appender.end().offset;

        while missing.end.is_after(appender.end()) {
            let result = match read(connection, &missing.partition, appender.end()).await? {
                None => Err(io::Error::other("its log doesn't have the last batch of this one")),
                Some(chunk) if chunk.source.remaining_bytes > MAX_COPY_BYTES => Err(io::Error::other(format!(
                    "more than {} GiB are missing",
                    MAX_COPY_BYTES >> 30
                ))),
                Some(chunk) => appender.append(&chunk),
            };
            if let Err(error) = result {
                return Ok(Err(error));
            }
            self.update(&missing.partition, |log| log.end = appender.end());
        }
        Ok(Ok(from))
    }

    fn update(&self, partition: &str, change: impl FnOnce(&mut StoredLog)) {
        if let Some(log) = self.known().own.get_mut(partition) {
            change(log);
        }
    }

    /// Answers the other brokers until the process ends, and so frees the port for Kafka.
    pub async fn serve(self: Arc<Self>, listener: TcpListener) {
        let mut connections = JoinSet::new();
        loop {
            while connections.try_join_next().is_some() {}

            match listener.accept().await {
                Ok((stream, _)) => {
                    // The other side reports errors. Most are of Kafka's clients, which expect a broker here.
                    connections.spawn(Arc::clone(&self).answer(stream));
                }
                Err(_) => tokio::time::sleep(ACCEPT_RETRY_INTERVAL).await,
            }
        }
    }

    async fn answer(self: Arc<Self>, stream: TcpStream) -> io::Result<()> {
        let mut connection = self.tls.accept(stream).await?;

        // ACL Jobs and mirrors have certificates of the same CA, but may not read all records.
        let peer = self
            .peers
            .iter()
            .find(|(_, peer)| connection.is_from(&peer.server_name));
        let (&broker, _) = peer.ok_or(ErrorKind::PermissionDenied)?;

        loop {
            match connection.receive().await? {
                Request::Compare { logs } => {
                    let own = self.known().own.clone();
                    connection.send(&own).await?;
                    self.remember(broker, logs);
                }
                Request::Read { partition, after } => {
                    let chunk = self.read_own(&partition, after).await;
                    connection.send(&chunk.as_ref().map(|chunk| chunk.source)).await?;
                    if let Some(chunk) = chunk {
                        connection.send_bytes(&chunk.batches).await?;
                    }
                }
            }
        }
    }

    async fn read_own(&self, partition: &str, after: LogEnd) -> Option<Chunk> {
        let path = self.replicas.get(partition)?.path.clone();
        let read = tokio::task::spawn_blocking(move || log_copy::read_after(&path, after)).await;

        read.unwrap_or_else(|error| Err(error.into()))
            .inspect_err(|error| eprintln!("can't read the log of {partition}: {error}"))
            .ok()?
    }
}

async fn read(connection: &mut Connection, partition: &str, after: LogEnd) -> io::Result<Option<Chunk>> {
    let partition = partition.to_owned();
    connection.send(&Request::Read { partition, after }).await?;

    let Some(source) = connection.receive::<Option<ChunkSource>>().await? else {
        return Ok(None);
    };
    let batches = connection.receive_bytes().await?;
    Ok(Some(Chunk { source, batches }))
}
