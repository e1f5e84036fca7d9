//! Reads how full the brokers' volumes are. Each broker is asked once a minute, for the status, the metrics and the
//! forecast together. The last values of a broker that doesn't answer are used for a while, then count as unknown.

use crate::controller::context::Context;
use crate::kafka::{KafkaAdmin, LogDir};
use crate::model::age::is_recent;
use crate::planner::capacity::{Forecast, Trend, Usage};
use crate::planner::cluster::snapshot::kafka::KafkaSnapshot;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Minimum time between two requests: for each one, a broker goes through all its logs.
const INTERVAL: SignedDuration = SignedDuration::from_secs(55);
/// Older values aren't reported.
const MAX_AGE: SignedDuration = SignedDuration::from_mins(5);

/// The last disk usage, and its trend.
#[derive(Clone, Debug, Default)]
pub struct DiskUsage {
    /// When the brokers were last asked, whether they answered or not, and what the cluster looked like then.
    asked: Option<(Timestamp, Scope)>,
    seen: Option<(Timestamp, Arc<Usage>)>,
    trend: Arc<Trend>,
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

    /// Asks the unfenced brokers if the last values are outdated.
    pub async fn observe(&mut self, context: &Context, admin: Option<&dyn KafkaAdmin>, kafka: Option<&KafkaSnapshot>) {
        let now = context.now();
        self.seen.take_if(|(at, _)| !is_recent(*at, MAX_AGE, now));

        let (Some(admin), Some(scope)) = (admin, kafka.and_then(Scope::of)) else {
            return;
        };
        let is_fresh = |(at, asked_scope): &(Timestamp, Scope)| *asked_scope == scope && is_recent(*at, INTERVAL, now);
        if scope.serving.is_empty() || self.asked.as_ref().is_some_and(is_fresh) {
            return;
        }

        let answers = admin.describe_log_dirs(scope.serving.clone()).await.unwrap_or_default();
        let answers = answers
            .iter()
            .filter_map(|(id, dirs)| Some((*id, dirs.as_deref().ok()?)));
        let answers: BTreeMap<i32, &[LogDir]> = answers.collect();
        if !answers.is_empty() {
            self.record(now, &answers, &scope.registered);
        }
        self.asked = Some((now, scope));
    }

    /// Keeps the last values of registered brokers that didn't answer. Topic sizes are only updated once all brokers
    /// have answered.
    fn record(&mut self, now: Timestamp, answers: &BTreeMap<i32, &[LogDir]>, registered: &[i32]) {
        let mut usage = Usage::of(answers.iter().map(|(id, dirs)| (*id, *dirs)));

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

        let trend = Arc::make_mut(&mut self.trend);
        trend.add(now.as_second(), &usage);
        match trend.forecast(&usage) {
            Forecast::Unknown => {}
            Forecast::NotSoon => self.days = None,
            Forecast::Days(days) => self.days = Some(days),
        }
        self.seen = Some((now, Arc::new(usage)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::{LogDirReplica, TopicPartition};
    use crate::planner::capacity::units::Bytes;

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

    #[test]
    fn the_forecast_of_an_earlier_process_is_kept_until_there_are_enough_samples() {
        let fill_after = |minutes: i64, resumed: Option<i32>| {
            let mut disk_usage = DiskUsage::default();
            disk_usage.resume(resumed);
            for minute in 0..=minutes {
                let now = Timestamp::from_second(minute * 60).unwrap();
                disk_usage.record(now, &BTreeMap::from([(100, &[dir(50, "t")][..])]), &[100]);
            }
            disk_usage.days
        };

        assert_eq!(fill_after(0, None), None);
        assert_eq!(fill_after(0, Some(5)), Some(5));
        assert_eq!(fill_after(59, Some(5)), Some(5));
        assert_eq!(fill_after(60, Some(5)), None, "it doesn't grow any more");
    }
}
