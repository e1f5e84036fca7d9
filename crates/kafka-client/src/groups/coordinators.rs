//! Calls to the brokers that coordinate groups and transactions. A coordinator moves when its broker restarts, so each
//! call finds the new one and is repeated there.

use crate::client::KafkaClient;
use crate::client::call::Api;
use crate::connection::endpoint::Target;
use crate::errors::{BrokerError, ErrorCode, KafkaError};
use crate::log::{Positions, Producer};
use crate::partition::TopicPartition;
use crate::wire::groups::ListGroups;
pub use crate::wire::groups::ListedGroup;
use crate::wire::positions::{ReadPositions, SetPositions};
use crate::wire::transactions::{
    CommitInTransaction, CoordinatorType, EndTransaction, FindCoordinators, NextProducerId, StartProducer,
};
use futures::future::join_all;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Kafka aborts a transaction that takes longer.
const TRANSACTION_TIMEOUT: Duration = Duration::from_mins(1);
/// Time for a coordinator to move.
const COORDINATOR_MOVE_TIMEOUT: Duration = Duration::from_secs(20);
const FIRST_PAUSE: Duration = Duration::from_millis(10);
const LONGEST_PAUSE: Duration = Duration::from_millis(500);
/// Names in one `FindCoordinator` request, and groups in one `OffsetFetch` request.
const NAMES_PER_REQUEST: usize = 50;
/// Positions in one request. Kafka stores them as one record batch, which is limited to 1 MB.
const POSITIONS_PER_REQUEST: usize = 500;
const POSITION_BYTES_PER_REQUEST: usize = 400 * 1024;

/// The coordinator of a group or of a transactional id, which is remembered until it moves.
#[derive(Clone, Debug)]
pub struct Coordinator {
    kind: CoordinatorType,
    name: String,
    broker: Option<i32>,
}

impl Coordinator {
    pub fn of_group(name: &str) -> Self {
        Self {
            kind: CoordinatorType::Groups,
            name: name.to_owned(),
            broker: None,
        }
    }
}

/// The only producer with a transactional id.
#[derive(Clone, Debug)]
pub struct Transactional {
    pub producer: Producer,
    coordinator: Coordinator,
}

impl Transactional {
    pub fn id(&self) -> &str {
        &self.coordinator.name
    }
}

/// The positions of each group, or why they can't be read.
pub type GroupPositions = BTreeMap<String, Result<Positions, KafkaError>>;

impl KafkaClient {
    /// Uses up the producer id that this broker would give to its next client.
    pub async fn next_producer_id(&self, broker: i32) -> Result<i64, KafkaError> {
        self.caller.call(Target::Node(broker), NextProducerId).await
    }

    /// Becomes the only producer with this transactional id. Its predecessor can't write any more, and its open
    /// transaction is aborted.
    pub async fn start_producer(&self, id: &str) -> Result<Transactional, KafkaError> {
        let mut coordinator = Coordinator {
            kind: CoordinatorType::Transactions,
            ..Coordinator::of_group(id)
        };
        let producer = self
            .coordinated(&mut coordinator, start_producer_request(id, None))
            .await?;
        Ok(Transactional { producer, coordinator })
    }

    /// Gets a new epoch. That fails if another producer has started with the same id.
    pub async fn restart_producer(&self, own: &mut Transactional) -> Result<(), KafkaError> {
        let api = start_producer_request(own.id(), Some(own.producer));
        own.producer = self.coordinated(&mut own.coordinator, api).await?;
        Ok(())
    }

    /// Stores positions of a group, if the transaction is committed.
    pub async fn commit_in_transaction(
        &self,
        transaction: &Transactional,
        group: &mut Coordinator,
        positions: Positions,
    ) -> Result<(), KafkaError> {
        for positions in split_into_requests(positions) {
            let api = CommitInTransaction {
                transactional_id: transaction.id().to_owned(),
                producer: transaction.producer,
                group: group.name.clone(),
                positions,
            };
            self.coordinated(group, api).await?;
        }
        Ok(())
    }

    /// Commits or aborts a transaction, and prepares the next one.
    pub async fn end_transaction(&self, transaction: &mut Transactional, commit: bool) -> Result<(), KafkaError> {
        let api = EndTransaction {
            transactional_id: transaction.id().to_owned(),
            producer: transaction.producer,
            commit,
        };
        transaction.producer = self.coordinated(&mut transaction.coordinator, api).await?;
        Ok(())
    }

    /// Sets positions of a group. Kafka rejects them while the group has members.
    pub async fn set_positions(&self, group: &mut Coordinator, positions: Positions) -> Result<(), KafkaError> {
        for positions in split_into_requests(positions) {
            let name = group.name.clone();
            self.coordinated(group, SetPositions { group: name, positions }).await?;
        }
        Ok(())
    }

    /// The positions of a group in these partitions, or in all. Waits for transactions that change them.
    pub async fn positions(&self, group: &str, of: Option<Vec<TopicPartition>>) -> Result<Positions, KafkaError> {
        let mut coordinator = Coordinator::of_group(group);
        let api = ReadPositions {
            groups: vec![group.to_owned()],
            partitions: of,
            is_stable: true,
        };

        let mut retries = Retries::new();
        loop {
            let outcome = self.coordinated(&mut coordinator, api.clone()).await?.remove(group);
            let outcome = outcome.ok_or_else(|| KafkaError::missing(ReadPositions::NAME, &group))?;

            match outcome {
                Ok(positions) => return Ok(positions),
                Err(error) => {
                    let broker = coordinator.broker.take().unwrap_or(-1);
                    retries
                        .pause(KafkaError::rejected(ReadPositions::NAME, broker, error))
                        .await?;
                }
            }
        }
    }

    /// The broker that coordinates a group, whether that exists or not, with one attempt.
    pub(super) async fn coordinator_of(&self, group: &str) -> Result<i32, KafkaError> {
        let names = [group.to_owned()];
        let found = self.find_coordinators(CoordinatorType::Groups, &names).await.pop();
        let (_, broker) = found.ok_or_else(|| KafkaError::missing(FindCoordinators::NAME, &group))?;
        broker
    }

    /// The groups that a broker coordinates, and that the client may describe.
    pub async fn list_groups(&self, broker: i32) -> Result<Vec<ListedGroup>, KafkaError> {
        self.caller.call(Target::Node(broker), ListGroups).await
    }

    /// All positions of these groups, with one attempt. `is_stable`: a position that an open transaction changes is an
    /// error.
    pub async fn positions_of(&self, groups: &[String], is_stable: bool) -> GroupPositions {
        let mut all = GroupPositions::new();
        let mut by_broker: BTreeMap<i32, Vec<String>> = BTreeMap::new();
        for names in groups.chunks(NAMES_PER_REQUEST) {
            let found = self.find_coordinators(CoordinatorType::Groups, names).await;
            for (name, broker) in found {
                match broker {
                    Ok(broker) => by_broker.entry(broker).or_default().push(name),
                    Err(error) => {
                        all.insert(name, Err(error));
                    }
                }
            }
        }

        let mut requests = Vec::new();
        for (broker, groups) in by_broker {
            requests.push(self.positions_at(broker, groups, is_stable));
        }
        all.extend(join_all(requests).await.into_iter().flatten());
        all
    }

    pub(super) async fn positions_at(&self, broker: i32, groups: Vec<String>, is_stable: bool) -> GroupPositions {
        let mut all = GroupPositions::new();
        for names in groups.chunks(NAMES_PER_REQUEST) {
            let api = ReadPositions {
                groups: names.to_vec(),
                partitions: None,
                is_stable,
            };
            let answer = self.caller.call(Target::Node(broker), api).await;
            all.extend(outcomes_by_name(
                names,
                answer,
                ReadPositions::NAME,
                &format!("broker {broker}"),
            ));
        }
        all
    }

    async fn find_coordinators(
        &self,
        kind: CoordinatorType,
        names: &[String],
    ) -> Vec<(String, Result<i32, KafkaError>)> {
        let api = FindCoordinators {
            kind,
            names: names.to_vec(),
        };
        let answer = self.caller.call(Target::Brokers, api).await;
        outcomes_by_name(names, answer, FindCoordinators::NAME, "the cluster")
    }

    pub(super) async fn coordinated<A: Api + Clone>(
        &self,
        coordinator: &mut Coordinator,
        api: A,
    ) -> Result<A::Output, KafkaError> {
        let mut retries = Retries::new();
        loop {
            match self.at_coordinator(coordinator, api.clone()).await {
                Ok(output) => return Ok(output),
                Err(error) => {
                    coordinator.broker = None;
                    retries.pause(error).await?;
                }
            }
        }
    }

    async fn at_coordinator<A: Api>(&self, coordinator: &mut Coordinator, api: A) -> Result<A::Output, KafkaError> {
        if coordinator.broker.is_none() {
            let names = [coordinator.name.clone()];
            let found = self.find_coordinators(coordinator.kind, &names).await.pop();
            coordinator.broker = found.map(|(_, broker)| broker).transpose()?;
        }

        self.caller
            .call(Target::Node(coordinator.broker.unwrap_or(-1)), api)
            .await
    }
}

pub(super) struct Retries {
    deadline: Instant,
    pause: Duration,
}

impl Retries {
    pub(super) fn new() -> Self {
        Self {
            deadline: Instant::now() + COORDINATOR_MOVE_TIMEOUT,
            pause: FIRST_PAUSE,
        }
    }

    /// Waits before the next attempt. Returns the error if there is none.
    pub(super) async fn pause(&mut self, error: KafkaError) -> Result<(), KafkaError> {
        // A topic of the same name may be created meanwhile, and must not get the positions of the deleted one.
        let is_deleted = error.code() == Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
        if is_deleted || !error.is_transient() || Instant::now() >= self.deadline {
            return Err(error);
        }

        sleep(self.pause).await;
        self.pause = (self.pause * 2).min(LONGEST_PAUSE);
        Ok(())
    }
}

fn start_producer_request(id: &str, current: Option<Producer>) -> StartProducer {
    StartProducer {
        transactional_id: id.to_owned(),
        timeout_ms: i32::try_from(TRANSACTION_TIMEOUT.as_millis()).unwrap_or(i32::MAX),
        current,
    }
}

/// The outcome for each name of a request.
pub(crate) fn outcomes_by_name<T>(
    names: &[String],
    mut answer: Result<BTreeMap<String, Result<T, BrokerError>>, KafkaError>,
    api: &'static str,
    address: &str,
) -> Vec<(String, Result<T, KafkaError>)> {
    let rejected = |error| KafkaError::Broker {
        api,
        address: address.to_owned(),
        error,
    };

    let outcome = |name: &String| {
        let outcome = match answer.as_mut().map(|all| all.remove(name)) {
            Ok(Some(outcome)) => outcome.map_err(rejected),
            Ok(None) => Err(KafkaError::missing(api, name)),
            Err(error) => Err(error.clone()),
        };
        (name.clone(), outcome)
    };

    names.iter().map(outcome).collect()
}

/// Splits positions into those of one request each.
fn split_into_requests(positions: Positions) -> Vec<Positions> {
    let mut requests: Vec<Positions> = Vec::new();
    let mut budget = 0_usize;

    for (id, position) in positions {
        let size = id.topic.len() + position.note.len();
        if size > budget || requests.last().is_none_or(|last| last.len() >= POSITIONS_PER_REQUEST) {
            requests.push(Positions::new());
            budget = POSITION_BYTES_PER_REQUEST;
        }

        budget = budget.saturating_sub(size);
        if let Some(last) = requests.last_mut() {
            last.insert(id, position);
        }
    }

    requests
}
