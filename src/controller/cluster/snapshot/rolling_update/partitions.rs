//! Reads from Kafka what the rollout planner needs. It's read after the pods were listed.

use jiff::Timestamp;
use productionkafka_decisions::planner::cluster::snapshot::kafka::FETCH_TIMEOUT_MS;
use productionkafka_decisions::planner::rolling_update::{Broker, KafkaView, Partition, Quorum, Voter};
use productionkafka_kafka_client::KafkaAdmin;
use productionkafka_kafka_client::connection::endpoint::Target;
use productionkafka_kafka_client::errors::KafkaError;
use productionkafka_kafka_client::partition::{Reassignment, TopicPartition};
use productionkafka_kafka_client::views::{ClusterView, PartitionState, PartitionsView, QuorumView};
use std::collections::{BTreeMap, BTreeSet};

/// Reads everything at once. Returns `None` if Kafka can't be reached. An incomplete result is marked as such.
/// `error` is set to the first error of any request, also if there is a result.
pub async fn observe(admin: &dyn KafkaAdmin, now: Timestamp, error: &mut Option<String>) -> Option<KafkaView> {
    let requests = futures::future::join4(
        admin.describe_quorum(Target::Brokers),
        admin.describe_cluster(true),
        admin.partitions_with_elr(),
        admin.list_partition_reassignments(),
    );
    let (quorum, cluster, partitions, moving) = requests.await;
    let quorum = match quorum {
        Ok(quorum) => Ok(quorum),
        // Brokers are down: ask the controllers instead.
        Err(_) => admin.describe_quorum(Target::Controllers).await,
    };

    let errors = [
        quorum.as_ref().err(),
        cluster.as_ref().err(),
        partitions.as_ref().err(),
        moving.as_ref().err(),
    ];
    *error = errors.into_iter().flatten().next().map(KafkaError::explain);
    if quorum.is_err() && cluster.is_err() && partitions.is_err() {
        return None;
    }

    let topics = partitions.as_ref().map_or_default(topics);
    let minimums = if topics.is_empty() {
        Ok(BTreeMap::new())
    } else {
        admin.min_in_sync_replicas(topics).await
    };
    *error = error.take().or(minimums.as_ref().err().map(KafkaError::explain));

    let answers = Answers {
        quorum,
        cluster,
        partitions,
        moving,
        minimums,
    };
    Some(view_of(now, answers))
}

fn topics(view: &PartitionsView) -> Vec<String> {
    let names: BTreeSet<&String> = view.partitions.iter().map(|partition| &partition.topic).collect();
    names.into_iter().cloned().collect()
}

type Answer<T> = Result<T, KafkaError>;
type Minimums = BTreeMap<String, Result<usize, productionkafka_kafka_client::errors::BrokerError>>;

struct Answers {
    quorum: Answer<QuorumView>,
    cluster: Answer<ClusterView>,
    partitions: Answer<PartitionsView>,
    moving: Answer<BTreeMap<TopicPartition, Reassignment>>,
    minimums: Answer<Minimums>,
}

fn view_of(taken_at: Timestamp, answers: Answers) -> KafkaView {
    let Answers {
        quorum,
        cluster,
        partitions,
        moving,
        minimums,
    } = answers;

    let has_topic_errors = partitions.as_ref().is_ok_and(|view| !view.errors.is_empty());
    let answered = quorum.is_ok() && cluster.is_ok() && partitions.is_ok() && moving.is_ok();
    let mut complete = answered && !has_topic_errors && minimums.is_ok();

    let found = partitions.map_or_default(|view| view.partitions);
    let mut all = Vec::with_capacity(found.len());
    for state in found {
        let minimum = minimums
            .as_ref()
            .ok()
            .and_then(|minimums| minimums.get(&state.topic)?.as_ref().ok());
        complete &= minimum.is_some();

        let id = TopicPartition::new(state.topic.as_str(), state.partition);
        let reassignment = moving.as_ref().ok().and_then(|moving| moving.get(&id));
        all.push(partition(state, minimum.copied().unwrap_or(usize::MAX), reassignment));
    }

    let brokers = cluster.map_or_default(|view| brokers(&view));
    KafkaView {
        taken_at,
        complete,
        quorum: quorum.map_or_default(|view| voters(&view, &brokers)),
        brokers,
        partitions: all,
    }
}

fn partition(state: PartitionState, min_isr: usize, reassignment: Option<&Reassignment>) -> Partition {
    Partition {
        topic: state.topic,
        partition: state.partition,
        replicas: state.replicas,
        isr: state.isr,
        elr: state.elr.unwrap_or_default(),
        min_isr,
        leader: state.leader,
        reassigning: reassignment.is_some(),
        adding: reassignment.map_or_default(|ongoing| ongoing.adding.clone()),
    }
}

fn voters(view: &QuorumView, brokers: &BTreeMap<i32, Broker>) -> Quorum {
    let caught_up = view.caught_up(FETCH_TIMEOUT_MS);
    let voter = |id: i32| Voter {
        id,
        caught_up: caught_up.contains(&id),
    };
    Quorum {
        leader: view.leader_id,
        stale_brokers: view.with_stale_metadata(brokers.iter().filter(|(_, broker)| !broker.fenced).map(|(id, _)| *id)),
        voters: view.voters.iter().map(|replica| voter(replica.id)).collect(),
    }
}

fn brokers(view: &ClusterView) -> BTreeMap<i32, Broker> {
    let broker =
        |broker: &productionkafka_kafka_client::views::BrokerState| (broker.id, Broker { fenced: broker.fenced });
    view.brokers.iter().map(broker).collect()
}
