//! Asks Kafka every few seconds which brokers it has fenced. If the answer differs from what the cluster's last
//! reconciliation observed, the cluster is reconciled at once instead of half a minute later.
//!
//! The poll makes no decisions and reports nothing. If Kafka doesn't answer, it does nothing: the next reconciliation
//! checks for itself.

use crate::controller::queue::work_item::WorkItem;
use crate::controller::queue::work_queue::WorkQueue;
use crate::controller::reconcilers::Reconcilers;
use futures::StreamExt;
use productionkafka_decisions::planner::cluster::snapshot::kafka::KafkaSnapshot;
use productionkafka_kafka_client::KafkaAdmin;
use productionkafka_kafka_client::views::ClusterView;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio_util::sync::CancellationToken;

/// Time between polls. A fenced broker is reported within this time and one reconciliation.
const POLL_INTERVAL: Duration = Duration::from_millis(2_500);
/// Time limit for an answer. A late answer is ignored, because the next poll comes soon.
const POLL_TIMEOUT: Duration = Duration::from_secs(2);
/// Clusters that are polled at the same time.
const MAX_CONCURRENT_POLLS: usize = 16;

/// Polls until the process is asked to stop or loses leadership.
pub async fn run(reconcilers: Arc<Reconcilers>, triggers: WorkQueue, shutdown: CancellationToken) {
    while !shutdown.is_cancelled() && reconcilers.context.leads() {
        tokio::select! {
            () = shutdown.cancelled() => return,
            () = tokio::time::sleep(POLL_INTERVAL) => poll_once(&reconcilers, &triggers).await,
        }
    }
}

async fn poll_once(reconcilers: &Reconcilers, triggers: &WorkQueue) {
    let clusters = reconcilers.observed_clusters().into_iter();
    let polls = clusters.map(|cluster| async move {
        let changed = has_changed(cluster.admin.as_ref(), &cluster.kafka).await;
        changed.then(|| cluster.key.clone())
    });
    let polls: Vec<_> = polls.collect();

    let mut changed = futures::stream::iter(polls).buffer_unordered(MAX_CONCURRENT_POLLS);
    while let Some(key) = changed.next().await {
        if let Some(key) = key {
            triggers.send(WorkItem::Cluster(key));
        }
    }
}

async fn has_changed(admin: &dyn KafkaAdmin, facts: &KafkaSnapshot) -> bool {
    let Some(seen) = &facts.brokers else {
        return false;
    };

    match tokio::time::timeout(POLL_TIMEOUT, admin.describe_cluster(true)).await {
        Ok(Ok(current)) => fencing_by_broker(&current) != fencing_by_broker(seen),
        _ => false,
    }
}

/// The registered brokers, and whether each one is fenced.
fn fencing_by_broker(view: &ClusterView) -> BTreeMap<i32, bool> {
    view.brokers.iter().map(|broker| (broker.id, broker.fenced)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_kafka_client::views::BrokerState;

    fn view(brokers: &[(i32, bool)]) -> ClusterView {
        let broker = |(id, fenced): &(i32, bool)| BrokerState {
            id: *id,
            host: "h".into(),
            port: 1,
            rack: None,
            fenced: *fenced,
        };
        ClusterView {
            cluster_id: "c".into(),
            controller_id: Some(*brokers.iter().map(|(id, _)| id).min().unwrap()),
            brokers: brokers.iter().map(broker).collect(),
        }
    }

    #[test]
    fn only_a_change_of_brokers_or_their_fencing_counts() {
        let calm = view(&[(100, false), (101, false)]);
        assert_eq!(
            fencing_by_broker(&calm),
            fencing_by_broker(&view(&[(101, false), (100, false)]))
        );

        let other_controller = ClusterView {
            controller_id: Some(7),
            ..calm.clone()
        };
        assert_eq!(fencing_by_broker(&calm), fencing_by_broker(&other_controller));

        assert_ne!(
            fencing_by_broker(&calm),
            fencing_by_broker(&view(&[(100, false), (101, true)]))
        );
        assert_ne!(fencing_by_broker(&calm), fencing_by_broker(&view(&[(100, false)])));
    }
}
