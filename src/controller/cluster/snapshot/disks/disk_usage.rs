//! Reads how full the brokers' volumes are. Each broker is asked once a minute, for the status, the metrics and the
//! forecast together. The last values of a broker that doesn't answer are used for a while, then count as unknown.

use super::log_dirs::read_log_dirs;
use super::retentions::Retentions;
use crate::controller::cluster::snapshot::broker_load::LoadCache;
use crate::controller::cluster::snapshot::kafka::KafkaReading;
use crate::controller::cluster::snapshot::replicas;
use jiff::{SignedDuration, Timestamp};
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::capacity::forecast::{ForecastInput, forecast};
use productionkafka_decisions::planner::capacity::rates::PartitionRates;
use productionkafka_decisions::planner::capacity::{FillHistory, Forecast, Usage, trend};
use productionkafka_decisions::planner::cluster::disks::{disk_protection, volume_growth};
use productionkafka_decisions::planner::cluster::input::DiskInput;
use productionkafka_decisions::planner::cluster::snapshot::kafka::KafkaSnapshot;
use productionkafka_decisions::planner::reassignment::load::{ClusterLoad, PartitionUsage};
use productionkafka_decisions::planner::reassignment::{Broker, BrokerState};
use productionkafka_kafka_client::{KafkaAdmin, KafkaError, LogDir};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Minimum time between two requests to a broker whose volume may soon be full.
const MIN_INTERVAL: SignedDuration = SignedDuration::from_secs(4);
/// Older values aren't reported.
const MAX_AGE: SignedDuration = SignedDuration::from_mins(5);

type Answers<'a> = BTreeMap<i32, &'a [LogDir]>;

/// The last disk usage, and what follows from its changes.
#[derive(Clone, Debug, Default)]
pub struct DiskUsage {
    /// When the brokers were last asked, whether they answered or not, and what the cluster looked like then.
    asked: Option<(Timestamp, Scope)>,
    seen: Option<(Timestamp, Arc<Usage>)>,
    pub rates: Arc<PartitionRates>,
    retentions: Retentions,
    /// By broker and log directory.
    fill_histories: BTreeMap<i32, BTreeMap<String, FillHistory>>,
    pub load: Option<Arc<ClusterLoad>>,
    /// Days until the first volume is full. Until this process has enough samples, the forecast of the last one.
    pub days: Option<i32>,
}

/// The brokers to ask, and the number of partitions. If this changes, the last values are outdated.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Scope {
    serving: Vec<i32>,
    /// Registered brokers, fenced or not.
    registered: Vec<i32>,
    partitions: usize,
}

impl Scope {
    fn of(kafka: &KafkaSnapshot) -> Option<Self> {
        let brokers = &kafka.brokers.as_ref()?.brokers;
        Some(Self {
            serving: kafka.all_serving().collect(),
            registered: brokers.iter().map(|broker| broker.id).collect(),
            partitions: kafka.partitions.as_ref()?.partitions.len(),
        })
    }
}

impl DiskUsage {
    pub fn usage(&self) -> Option<&Arc<Usage>> {
        self.seen.as_ref().map(|(_, usage)| usage)
    }

    /// Uses the forecast of an earlier process until the first request, so that a restart of the operator doesn't clear
    /// a warning.
    pub fn resume(&mut self, days: Option<i32>) {
        if self.asked.is_none() {
            self.days = days;
        }
    }

    /// Asks the unfenced brokers if the last values are outdated. `input` has the last usage.
    pub async fn observe(&mut self, input: DiskInput<'_>, kafka: &KafkaReading, metrics: &LoadCache) {
        let now = input.now;
        self.seen.take_if(|(at, _)| !is_recent(*at, MAX_AGE, now));

        let (Some(admin), Some(kafka)) = (kafka.admin.as_deref(), kafka.current.as_deref()) else {
            return;
        };
        let Some(scope) = Scope::of(kafka) else { return };
        let interval = input.cluster.timing.disk_interval;
        let is_fresh = |(at, asked_scope): &(Timestamp, Scope)| *asked_scope == scope && is_recent(*at, interval, now);
        if scope.serving.is_empty() {
            return;
        }
        if self.asked.as_ref().is_some_and(is_fresh) {
            return self.observe_endangered(admin, input, &scope).await;
        }

        let answers = read_log_dirs(admin, scope.serving.clone()).await;
        let answers = successful(&answers);
        if let Some(view) = &kafka.partitions
            && !answers.is_empty()
        {
            let rates = Arc::make_mut(&mut self.rates);
            rates.record(now, &view.partitions, &answers);
            if let Some(consumed) = metrics.consumed() {
                rates.record_consumers(&consumed);
            }
            self.retentions.observe(admin, &self.rates, now).await;

            let mut usage = self.merge_with_last_usage(now, &answers, &scope.registered);
            self.forecast(input, &answers, &mut usage);
            self.seen = Some((now, Arc::new(usage)));
            if let Some(load) = cluster_load(input, kafka, &answers, &self.rates) {
                self.load = Some(Arc::new(load));
            }
        }
        self.asked = Some((now, scope));
    }

    /// Between two readings of all brokers, asks those whose volumes may soon be full.
    async fn observe_endangered(&mut self, admin: &dyn KafkaAdmin, input: DiskInput<'_>, scope: &Scope) {
        let now = input.now;
        let Some(before) = self.usage().cloned() else { return };
        let watched = disk_protection::watched(input);
        let due = watched.filter(|volume| !is_recent(volume.read_at, MIN_INTERVAL, now));
        let brokers: BTreeSet<i32> = due
            .map(|volume| volume.node)
            .filter(|id| scope.serving.contains(id))
            .collect();
        if brokers.is_empty() {
            return;
        }

        let answers = read_log_dirs(admin, brokers.into_iter().collect()).await;
        let answers = successful(&answers);
        if !answers.is_empty() {
            let usage = Usage {
                volumes: self.merge_with_last_usage(now, &answers, &scope.registered).volumes,
                ..Usage::clone(&before)
            };
            self.seen = Some((now, Arc::new(usage)));
        }
    }

    fn forecast(&mut self, input: DiskInput<'_>, log_dirs: &Answers<'_>, usage: &mut Usage) {
        let facts = ForecastInput {
            log_dirs,
            rates: &self.rates,
            retentions: &self.retentions.topics,
            trend: trend::daily_growth(&input.state.observed.daily_samples),
            reserve: &|volume| volume_growth::reserve(input, volume),
        };

        match forecast(&facts, usage) {
            Forecast::Unknown => {}
            Forecast::NotSoon => self.days = None,
            Forecast::Days(days) => self.days = Some(days),
        }
    }

    /// Keeps the last values of registered brokers that didn't answer. Topic sizes are only updated once all brokers
    /// have answered.
    fn merge_with_last_usage(&mut self, now: Timestamp, answers: &Answers<'_>, registered: &[i32]) -> Usage {
        let mut usage = Usage::of(answers.iter().map(|(id, dirs)| (*id, *dirs)));

        self.fill_histories.retain(|id, _| registered.contains(id));
        for volume in &mut usage.volumes {
            volume.read_at = now;
            let of_broker = self.fill_histories.entry(volume.node).or_default();
            of_broker.entry(volume.path.clone()).or_default().record(volume);

            if let Some(before) = self.usage().and_then(|usage| usage.volume(volume.node, &volume.path)) {
                volume.follow(before);
            }
        }

        let missing: Vec<i32> = registered
            .iter()
            .copied()
            .filter(|id| !answers.contains_key(id))
            .collect();
        if !missing.is_empty()
            && let Some(before) = self.usage()
        {
            let kept = before.volumes.iter().filter(|volume| missing.contains(&volume.node));
            usage.volumes.extend(kept.cloned());
            usage.topics.clone_from(&before.topics);
            usage.data = before.data;
        }

        usage
    }
}

/// The loads as a rebalance would find them. `None` if a broker hasn't answered.
fn cluster_load(
    input: DiskInput<'_>,
    kafka: &KafkaSnapshot,
    answers: &Answers<'_>,
    rates: &PartitionRates,
) -> Option<ClusterLoad> {
    let registered = &kafka.brokers.as_ref()?.brokers;
    let brokers = registered.iter().map(|broker| {
        let dirs = answers.get(&broker.id)?;
        let free = dirs
            .iter()
            .map(|dir| replicas::free_bytes(dir, input.cluster.max_fill_percent()));
        Some(Broker {
            id: broker.id,
            rack: broker.rack.clone(),
            state: BrokerState::Serving,
            capacity_bytes: Some(free.flatten().fold(replicas::stored_bytes(dirs), u64::saturating_add)),
        })
    });
    let brokers: Vec<Broker> = brokers.collect::<Option<_>>()?;

    let partitions = kafka.partitions.as_ref()?.partitions.iter().map(|partition| {
        let rate = rates
            .get(&partition.topic, partition.partition)
            .copied()
            .unwrap_or_default();
        PartitionUsage {
            replicas: &partition.replicas,
            bytes: rate.bytes,
            traffic: rate.traffic(),
        }
    });
    Some(ClusterLoad::of(&brokers, &partitions, rates.is_known()))
}

pub fn successful(answers: &BTreeMap<i32, Result<Vec<LogDir>, KafkaError>>) -> Answers<'_> {
    let answers = answers.iter();
    answers
        .filter_map(|(id, dirs)| Some((*id, dirs.as_deref().ok()?)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_decisions::planner::capacity::units::Bytes;
    use productionkafka_kafka_client::{LogDirReplica, TopicPartition};

    impl DiskUsage {
        fn record(&mut self, now: Timestamp, answers: &Answers<'_>, registered: &[i32]) {
            self.seen = Some((now, Arc::new(self.merge_with_last_usage(now, answers, registered))));
        }
    }

    fn dir(used: i64, topic: &str) -> LogDir {
        LogDir {
            path: "/a".into(),
            error: None,
            total_bytes: Some(100),
            usable_bytes: Some(100 - used),
            replicas: vec![LogDirReplica {
                partition: TopicPartition::new(topic, 0),
                size_bytes: used,
                offset_lag: 0,
                future: false,
            }],
        }
    }

    #[test]
    fn a_broker_that_does_not_answer_keeps_its_last_values() {
        let at = |second: i64| Timestamp::from_second(second).unwrap();
        let most = [dir(80, "big")];
        let half = [dir(50, "small")];
        let mut disk_usage = DiskUsage::default();
        disk_usage.record(
            at(0),
            &BTreeMap::from([(100, &most[..]), (101, &half[..])]),
            &[100, 101],
        );
        let topic = |disk_usage: &DiskUsage| disk_usage.usage().unwrap().topics[0].topic.clone();
        assert_eq!(
            (topic(&disk_usage), disk_usage.usage().unwrap().data),
            ("big".to_owned(), Bytes(130))
        );

        let emptier = [dir(40, "small")];
        disk_usage.record(at(60), &BTreeMap::from([(101, &emptier[..])]), &[100, 101]);
        let percents = |disk_usage: &DiskUsage| {
            let volumes = disk_usage.usage().unwrap().volumes.iter();
            volumes
                .map(|volume| (volume.node, volume.percent()))
                .collect::<BTreeMap<_, _>>()
        };
        assert_eq!(percents(&disk_usage), [(100, 80), (101, 40)].into());
        assert_eq!(
            (topic(&disk_usage), disk_usage.usage().unwrap().data),
            ("big".to_owned(), Bytes(130))
        );

        disk_usage.record(at(120), &BTreeMap::from([(101, &emptier[..])]), &[101]);
        assert_eq!(
            percents(&disk_usage),
            [(101, 40)].into(),
            "who isn't registered any more is forgotten"
        );
        assert_eq!(topic(&disk_usage), "small");
    }
}
