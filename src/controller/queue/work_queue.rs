//! The work queue. It runs one reconciliation at a time per work item, merges triggers that arrive close together, and
//! retries failed items after a growing wait. Each item is reconciled again after a while, even without a trigger.
//! Different items are reconciled in parallel, up to a limit, and one namespace leaves some of it to the others.

use super::requeue::{LONGEST_RETRY, retry};
use super::work_item::WorkItem;
use crate::controller::reconcilers::Reconcilers;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_runtime::metrics::Outcome;
use productionkafka_runtime::mutex::lock;
use productionkafka_runtime::server::Heartbeat;
use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

/// Triggers of a cluster within this time cause one reconciliation.
const DEBOUNCE: Duration = Duration::from_millis(40);
/// The same for users and topics, whose triggers may come by the thousand.
const BULK_DEBOUNCE: Duration = Duration::from_millis(200);
/// Reconciliations that run at the same time.
const CONCURRENCY: usize = 8;
/// Those of one namespace. Its clusters may all answer slowly.
const NAMESPACE_CONCURRENCY: usize = 6;
/// Time limit of a reconciliation. Each call in it has a shorter limit of its own.
const TIME_LIMIT: Duration = Duration::from_mins(2);

/// Triggers reconciliations. It holds each item once, because nobody takes them while the process waits for leadership.
#[derive(Clone, Default)]
pub struct WorkQueue(Arc<TriggeredItems>);

#[derive(Default)]
struct TriggeredItems {
    items: Mutex<HashSet<WorkItem>>,
    any: Notify,
}

impl WorkQueue {
    /// Triggers a reconciliation.
    pub fn send(&self, item: WorkItem) {
        self.items().insert(item);
        self.0.any.notify_one();
    }

    /// Waits for triggers, and takes the items.
    pub async fn take(&self) -> HashSet<WorkItem> {
        loop {
            let items = std::mem::take(&mut *self.items());
            if !items.is_empty() {
                return items;
            }
            self.0.any.notified().await;
        }
    }

    fn items(&self) -> MutexGuard<'_, HashSet<WorkItem>> {
        lock(&self.0.items)
    }
}

#[derive(Default)]
struct Slot {
    due: Option<Instant>,
    running: bool,
    /// The running reconciliation may take much memory.
    large: bool,
    /// It was triggered while running.
    again: bool,
    failures: u32,
}

/// Runs reconciliations until the process is asked to stop or loses leadership, then waits for those that still run.
pub async fn run(
    reconcilers: Arc<Reconcilers>,
    triggers: WorkQueue,
    shutdown: CancellationToken,
    heartbeat: Heartbeat,
) {
    let mut slots: HashMap<WorkItem, Slot> = HashMap::new();
    let mut running: JoinSet<(WorkItem, Option<NextReconciliation>)> = JoinSet::new();

    while !shutdown.is_cancelled() && reconcilers.context.leads() {
        heartbeat.beat();
        let now = Instant::now();
        start_due(&reconcilers, &mut slots, &mut running, now);

        let latest = now + Duration::from_secs(5);
        let wake = next_due(&slots, now).map_or(latest, |due| due.min(latest));
        tokio::select! {
            () = shutdown.cancelled() => break,
            items = triggers.take() => items.into_iter().for_each(|item| schedule(&mut slots, item)),
            Some(Ok((key, next))) = running.join_next(), if !running.is_empty() => finish_item(&mut slots, key, next),
            () = tokio::time::sleep_until(wake) => {}
        }
    }

    while running.join_next().await.is_some() {}
}

fn debounce(item: &WorkItem) -> Duration {
    match item {
        WorkItem::Cluster(_) | WorkItem::Mirrors(_) | WorkItem::Backups(_) => DEBOUNCE,
        WorkItem::Users(_) | WorkItem::Topics(_) | WorkItem::Connect(_) => BULK_DEBOUNCE,
    }
}

/// When an item is reconciled again.
struct NextReconciliation {
    after: Duration,
    failed: bool,
}

fn schedule(slots: &mut HashMap<WorkItem, Slot>, key: WorkItem) {
    let debounce = debounce(&key);
    let slot = slots.entry(key).or_default();
    if slot.running {
        slot.again = true;
    } else {
        let triggered = Instant::now() + backoff_of(slot).unwrap_or(debounce);
        slot.due = Some(slot.due.map_or(triggered, |due| due.min(triggered)));
    }
}

/// Wait after a trigger if the resource has failed more than 3 times in a row. It replaces the shorter debounce time,
/// so that triggers don't cause many attempts that fail.
fn backoff_of(slot: &Slot) -> Option<Duration> {
    (slot.failures > 3).then(|| Duration::from_millis(500))
}

fn start_due(
    reconcilers: &Arc<Reconcilers>,
    slots: &mut HashMap<WorkItem, Slot>,
    running: &mut JoinSet<(WorkItem, Option<NextReconciliation>)>,
    now: Instant,
) {
    while let Some(key) = next_item(slots, now, |item| reconcilers.is_large(item)) {
        let Some(slot) = slots.get_mut(&key) else { return };
        *slot = Slot {
            running: true,
            large: reconcilers.is_large(&key),
            due: None,
            ..*slot
        };

        let reconcilers = Arc::clone(reconcilers);
        let failures = slot.failures;
        running.spawn(async move {
            let next = reconcile_once(&reconcilers, &key, failures).await;
            (key, next)
        });
    }
}

/// The due item to start next: one of the namespace for which the fewest run, and of those the one that has waited
/// longest. Only one large item runs at a time. `None`: nothing is due, or it has to wait until another item ends.
fn next_item(slots: &HashMap<WorkItem, Slot>, now: Instant, is_large: impl Fn(&WorkItem) -> bool) -> Option<WorkItem> {
    let mut running_by_namespace: HashMap<&str, usize> = HashMap::new();
    let mut is_large_running = false;
    for (item, slot) in slots.iter().filter(|(_, slot)| slot.running) {
        *running_by_namespace.entry(&item.cluster().namespace).or_default() += 1;
        is_large_running |= slot.large;
    }

    if running_by_namespace.values().sum::<usize>() >= CONCURRENCY {
        return None;
    }

    let running_beside = |item: &WorkItem| {
        running_by_namespace
            .get(item.cluster().namespace.as_str())
            .copied()
            .unwrap_or(0)
    };
    let idle = slots.iter().filter(|(_, slot)| !slot.running);
    let due = idle.filter_map(|(item, slot)| Some((item, slot.due.filter(|due| *due <= now)?)));
    let startable =
        due.filter(|(item, _)| running_beside(item) < NAMESPACE_CONCURRENCY && !(is_large_running && is_large(item)));
    let next = startable.min_by_key(|(item, due)| (running_beside(item), *due));
    next.map(|(item, _)| item.clone())
}

/// When the next item is due. Items that are due already wait until another one ends.
fn next_due(slots: &HashMap<WorkItem, Slot>, now: Instant) -> Option<Instant> {
    let idle = slots.values().filter(|slot| !slot.running);
    idle.filter_map(|slot| slot.due).filter(|due| *due > now).min()
}

fn finish_item(slots: &mut HashMap<WorkItem, Slot>, key: WorkItem, next: Option<NextReconciliation>) {
    let debounce = debounce(&key);
    let Some(next) = next else {
        // The resource may have been created again while this reconciliation found none.
        if slots.remove(&key).is_some_and(|slot| slot.again) {
            schedule(slots, key);
        }
        return;
    };

    let slot = slots.entry(key).or_default();
    slot.running = false;
    slot.failures = if next.failed {
        slot.failures.saturating_add(1)
    } else {
        0
    };

    let after = if std::mem::take(&mut slot.again) && !next.failed {
        debounce.min(next.after)
    } else {
        next.after
    };
    slot.due = Some(Instant::now() + after);
}

/// Runs one reconciliation, and records its duration and outcome. Returns `None` if the resource doesn't exist.
async fn reconcile_once(reconcilers: &Reconcilers, key: &WorkItem, failures: u32) -> Option<NextReconciliation> {
    let started = Instant::now();
    let kind = key.kind();
    let cluster @ ClusterKey { namespace, name } = key.cluster();
    let result = tokio::time::timeout(TIME_LIMIT, reconcilers.reconcile(key)).await;
    let failed = !matches!(result, Ok(Some(Ok(_))));

    let (outcome, after) = match result {
        Ok(None) => return None,
        Ok(Some(Ok(requeue))) => (requeue.outcome, jittered(requeue.again, cluster)),
        Ok(Some(Err(error))) => {
            let category = <&str>::from(error.category());
            tracing::warn!(kind, %namespace, %name, category, error = %error.chain(), "reconciliation failed");
            (Outcome::Failed, retry(error.first_retry(), failures))
        }
        Err(_) => {
            tracing::error!(kind, %namespace, %name, "reconciliation took too long");
            (Outcome::Abandoned, LONGEST_RETRY)
        }
    };

    let metrics = &reconcilers.context.metrics;
    metrics.reconciled(kind, outcome, started.elapsed());
    Some(NextReconciliation { after, failed })
}

/// Adds up to a tenth to the wait, depending on the cluster's namespace and name, so that clusters created together
/// aren't always reconciled at the same time.
fn jittered(after: Duration, cluster: &ClusterKey) -> Duration {
    let spread = cluster
        .namespace
        .bytes()
        .chain(cluster.name.bytes())
        .fold(0_u32, |sum, byte| sum.wrapping_mul(31).wrapping_add(u32::from(byte)))
        % 100;
    after + after.mul_f64(f64::from(spread) / 1_000.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn triggers_that_nobody_takes_merge() {
        let queue = WorkQueue::default();
        let item = |name: &str| {
            WorkItem::Users(ClusterKey {
                namespace: "kafka".into(),
                name: name.into(),
            })
        };

        for _ in 0..1_000 {
            queue.send(item("orders"));
        }
        assert_eq!(queue.take().await, HashSet::from([item("orders")]));

        let later = queue.clone();
        let waiting = tokio::spawn(async move { later.take().await });
        tokio::task::yield_now().await;
        queue.send(item("audit"));
        assert_eq!(waiting.await.unwrap(), HashSet::from([item("audit")]));
    }

    #[test]
    fn clusters_of_the_same_name_are_not_all_due_at_once() {
        let wait = |team| {
            jittered(
                Duration::from_secs(30),
                &ClusterKey {
                    namespace: format!("team-{team}"),
                    name: "kafka".into(),
                },
            )
        };
        assert!((0..100).map(wait).collect::<HashSet<_>>().len() > 50);
    }

    #[test]
    fn a_namespace_with_many_slow_clusters_leaves_room_for_others() {
        let item = |namespace: &str, number: usize| {
            WorkItem::Cluster(ClusterKey {
                namespace: namespace.into(),
                name: format!("c{number}"),
            })
        };
        let now = Instant::now();
        let due = |after: u64| Slot {
            due: Some(now + Duration::from_secs(after)),
            ..Slot::default()
        };
        let mut slots: HashMap<WorkItem, Slot> = (0..20).map(|number| (item("many", number), due(0))).collect();

        let start = |slots: &mut HashMap<WorkItem, Slot>, is_large: bool| {
            let later = now + Duration::from_secs(1);
            let next = next_item(slots, later, |_| is_large)?;
            let slot = slots.get_mut(&next).unwrap();
            slot.running = true;
            slot.large = is_large;
            Some(next)
        };

        let started = std::iter::from_fn(|| start(&mut slots, false)).count();
        assert_eq!(started, NAMESPACE_CONCURRENCY);

        slots.extend((0..4).map(|number| (item("few", number), due(1))));
        assert_eq!(start(&mut slots, true).unwrap().cluster().namespace, "few");
        assert_eq!(start(&mut slots, true), None, "one large item runs at a time");
        assert_eq!(start(&mut slots, false).unwrap().cluster().namespace, "few");
        assert_eq!(start(&mut slots, false), None);

        assert_eq!(next_due(&slots, now), Some(now + Duration::from_secs(1)));
        assert_eq!(next_due(&slots, now + Duration::from_secs(1)), None);
    }

    #[test]
    fn a_resource_created_again_during_its_last_reconciliation_is_reconciled_again() {
        let key = WorkItem::Cluster(ClusterKey {
            namespace: "kafka".into(),
            name: "orders".into(),
        });
        let mut slots = HashMap::new();

        for again in [false, true] {
            schedule(&mut slots, key.clone());
            slots.get_mut(&key).unwrap().running = true;
            if again {
                schedule(&mut slots, key.clone());
            }

            finish_item(&mut slots, key.clone(), None);
            let is_due = slots.get(&key).is_some_and(|slot| slot.due.is_some() && !slot.running);
            assert_eq!(is_due, again);
        }
    }
}
