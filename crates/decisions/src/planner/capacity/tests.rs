//! Rates and forecasts on generated histories, in which replicas grow and lose segments as in Kafka.

use super::forecast::{Forecast, ForecastInput, forecast};
use super::moving_average::{DAY, HOUR};
use super::rates::{ConsumerRates, PartitionRates, whole};
use super::retention::Retention;
use super::{Usage, trend};
use crate::model::state::observed_state::DailySamples;
use crate::planner::reassignment::load::float;
use jiff::Timestamp;
use productionkafka_kafka_client::{
    ConfigEntry, ConfigSource, LogDir, LogDirReplica, PartitionState, TopicId, TopicPartition,
};
use std::collections::{BTreeMap, VecDeque};
use std::f64::consts::TAU;

const GIB: f64 = 1_073_741_824.0;
const VOLUME: f64 = 1_000.0 * GIB;
const BROKER: i32 = 100;
/// Seconds between two readings.
const STEP: i32 = 600;
/// The shares of the partitions in the writes.
const SHARES: [f64; 4] = [0.1, 0.1, 0.2, 0.6];

struct Segment {
    bytes: f64,
    last_write: f64,
}

/// One topic on one volume.
struct History {
    retention: Retention,
    /// Part of the volume that is written on the first day.
    daily_writes: f64,
    /// Part of that by which the writes rise each day.
    rise: f64,
    second: i32,
    logs: [VecDeque<Segment>; 4],
    rates: PartitionRates,
    samples: DailySamples,
    reserve: u64,
}

impl History {
    fn new(retention_days: f64, daily_writes: f64, rise: f64) -> Self {
        Self {
            retention: Retention {
                seconds: retention_days * DAY,
                segment_bytes: GIB,
                ..Retention::UNLIMITED
            },
            daily_writes,
            rise,
            second: 0,
            logs: Default::default(),
            rates: PartitionRates::default(),
            samples: DailySamples::new(),
            reserve: 0,
        }
    }

    /// By day, applications write three times as much as by night.
    fn write(&mut self) {
        self.second += STEP;
        let now = f64::from(self.second);
        let swing = 1.0 + 0.5 * (TAU * now / DAY).sin();
        let bytes = VOLUME * self.daily_writes * (1.0 + self.rise * now / DAY) * swing * f64::from(STEP) / DAY;

        for (log, share) in self.logs.iter_mut().zip(SHARES) {
            let open = log.pop_back_if(|segment| segment.bytes < GIB);
            log.push_back(Segment {
                bytes: open.map_or(0.0, |segment| segment.bytes) + bytes * share,
                last_write: now,
            });

            // Kafka checks the retention less often than the operator reads the sizes.
            if self.second % (5 * STEP) == 0 {
                log.retain(|segment| now - segment.last_write < self.retention.seconds);
            }
        }
    }

    fn log_dir(&self) -> LogDir {
        let replica = |(number, log): (i32, &VecDeque<Segment>)| LogDirReplica {
            partition: TopicPartition::new("t", number),
            size_bytes: whole(log.iter().map(|segment| segment.bytes).sum()).cast_signed(),
            offset_lag: 0,
            future: false,
        };
        let replicas: Vec<LogDirReplica> = (0..).zip(&self.logs).map(replica).collect();

        let total = whole(VOLUME).cast_signed();
        LogDir {
            path: "/a".into(),
            error: None,
            total_bytes: Some(total),
            usable_bytes: Some((total - replicas.iter().map(|replica| replica.size_bytes).sum::<i64>()).max(0)),
            replicas,
        }
    }

    fn step(&mut self) -> Forecast {
        self.write();
        let dirs = [self.log_dir()];
        let log_dirs = BTreeMap::from([(BROKER, &dirs[..])]);
        self.rates.record(at(self.second), &partitions(BROKER), &log_dirs);

        let mut usage = Usage::of([(BROKER, &dirs[..])]);
        let input = ForecastInput {
            log_dirs: &log_dirs,
            rates: &self.rates,
            retentions: &[("t".to_owned(), self.retention)].into(),
            trend: trend::daily_growth(&self.samples),
            reserve: &|_| self.reserve,
        };
        let result = forecast(&input, &mut usage);

        let samples = usage
            .level
            .and_then(|level| trend::with_sample(&self.samples, self.second.into(), level.0));
        self.samples = samples.unwrap_or_else(|| self.samples.clone());
        result
    }

    fn run(&mut self, hours: i32) -> Vec<Forecast> {
        (0..hours * 3_600 / STEP).map(|_| self.step()).collect()
    }

    fn days_until_really_full(&mut self) -> f64 {
        let begun = self.second;
        while self.log_dir().usable_bytes > Some(0) {
            (0..6).for_each(|_| self.write());
        }
        f64::from(self.second - begun) / DAY
    }
}

fn at(second: i32) -> Timestamp {
    Timestamp::from_second(second.into()).unwrap()
}

fn partitions(leader: i32) -> Vec<PartitionState> {
    let state = |partition| PartitionState {
        topic: "t".into(),
        topic_id: TopicId::default(),
        partition,
        leader: Some(leader),
        replicas: vec![leader],
        isr: vec![leader],
        elr: None,
        last_leader: None,
        offline: Vec::new(),
        internal: false,
    };
    (0..4).map(state).collect()
}

#[test]
fn the_days_until_a_volume_is_full_are_right_within_a_fifth() {
    for (what, mut history, observed_days) in [
        ("no retention", History::new(f64::INFINITY, 0.02, 0.0), 5),
        ("a retention that doesn't fit", History::new(60.0, 0.04, 0.0), 4),
        ("traffic that rises slowly", History::new(7.0, 0.05, 0.012), 40),
        ("traffic that rises fast", History::new(3.0, 0.1, 0.03), 30),
    ] {
        for hours in [24 * observed_days, 6, 6, 6] {
            let forecast = history.run(hours).pop().unwrap();
            let Forecast::Days(days) = forecast else {
                panic!("{what}: {forecast:?}")
            };

            let mut future = History::new(history.retention.seconds / DAY, history.daily_writes, history.rise);
            (0..history.second / STEP).for_each(|_| future.write());
            let real = future.days_until_really_full();
            println!("{what}: {days} days forecast, {real:.0} real");
            assert!((f64::from(days) / real - 1.0).abs() <= 0.2, "{what}: {days}, {real}");
        }
    }
}

#[test]
fn a_new_cluster_that_levels_off_raises_no_alarm() {
    for (days, level) in [(7.0, 0.6), (7.0, 0.84), (30.0, 0.84)] {
        let mut history = History::new(days, level / days, 0.0);
        // The first day has no whole cycle of day and night yet.
        history.run(24);
        let forecasts = history.run(24 * 45);
        assert!(
            forecasts.iter().all(|forecast| *forecast == Forecast::NotSoon),
            "{days} days, {level}"
        );
    }
}

#[test]
fn the_forecast_needs_an_hour_and_counts_up_to_the_largest_size() {
    let mut history = History::new(f64::INFINITY, 0.1, 0.0);
    assert_eq!(history.run(1).pop(), Some(Forecast::Unknown));
    assert_eq!(history.run(23).pop(), Some(Forecast::Days(9)));

    history.reserve = whole(20.0 * VOLUME);
    assert_eq!(history.step(), Forecast::NotSoon);
}

#[test]
fn a_hot_partition_shows_in_writes_and_reads_although_retention_deletes() {
    let mut history = History::new(0.25, 1.0, 0.0);
    history.run(48);
    history.rates.record_consumers(&[("t", 1_000.0)].into());

    for (number, share) in (0..).zip(SHARES) {
        let rate = history.rates.get("t", number).unwrap();
        let written = rate.written.day.rate() / (VOLUME * share / DAY);
        assert!((written - 1.0).abs() < 0.1, "{number}: {written}");
        assert!(
            (float(rate.traffic().consumed) / (1_000.0 * share) - 1.0).abs() < 0.05,
            "{rate:?}"
        );
    }
}

#[test]
fn the_larger_log_of_a_new_leader_is_no_traffic() {
    let mut history = History::new(7.0, 0.1, 0.0);
    let mut rates = PartitionRates::default();
    rates.record(at(0), &partitions(100), &[(100, &[history.log_dir()][..])].into());

    history.run(5);
    rates.record(at(60), &partitions(101), &[(101, &[history.log_dir()][..])].into());
    assert_eq!(rates.written_topics().count(), 0);
}

#[test]
fn reads_that_pass_to_another_broker_count_once() {
    let mut brokers = [ConsumerRates::default(), ConsumerRates::default()];
    for minute in 0..90 {
        let seconds = 60.0 * f64::from(minute);
        brokers[0].record(at(60 * minute), [("t", 100.0 * seconds.min(HOUR))].into_iter());
        brokers[1].record(
            at(60 * minute),
            (seconds > HOUR).then_some(("t", 100.0 * (seconds - HOUR))).into_iter(),
        );
    }
    assert!((ConsumerRates::by_topic(&brokers)["t"] - 100.0).abs() < 1.0);
}

#[test]
fn only_deleting_topics_have_a_limit_and_tiered_ones_their_local_retention() {
    for (settings, expected) in [
        ("cleanup.policy=delete retention.ms=100000 retention.bytes=-1", 1_050.0),
        (
            "cleanup.policy=compact,delete retention.ms=-1 retention.bytes=200",
            250.0,
        ),
        ("cleanup.policy=compact retention.ms=100000", f64::INFINITY),
        (
            "cleanup.policy=delete retention.ms=100000 local.retention.ms=1000",
            1_050.0,
        ),
        (
            "cleanup.policy=delete retention.ms=100000 local.retention.ms=1000 remote.storage.enable=true",
            60.0,
        ),
        (
            "cleanup.policy=delete retention.ms=100000 local.retention.ms=-2 remote.storage.enable=true",
            1_050.0,
        ),
    ] {
        let entry = |setting: &str| ConfigEntry {
            name: setting.split_once('=').unwrap().0.into(),
            value: Some(setting.split_once('=').unwrap().1.into()),
            source: ConfigSource::DynamicTopic,
            read_only: false,
            sensitive: false,
            synonyms: Vec::new(),
        };
        let entries: Vec<ConfigEntry> = settings.split(' ').chain(["segment.bytes=50"]).map(entry).collect();
        assert_eq!(
            whole(Retention::of(&entries).max_bytes(10.0)),
            whole(expected),
            "{settings}"
        );
    }
}

#[test]
fn one_sample_a_day_is_kept_for_90_days_and_a_single_jump_is_no_trend() {
    let mut samples = DailySamples::new();
    for day in 0..100 {
        samples = trend::with_sample(&samples, day * 86_400, if day < 12 { 100 } else { 900 }).unwrap();
        assert_eq!(trend::with_sample(&samples, day * 86_400 + 86_399, 0), None);
        assert_eq!(whole(trend::daily_growth(&samples)), 0, "day {day}");
    }
    assert_eq!((samples.len(), samples.keys().next()), (90, Some(&10)));
}

#[test]
fn a_preview_gets_the_same_traffic_once_it_is_known() {
    let traffic = std::collections::BTreeMap::from([("hot".to_owned(), vec![[1_000_000, 3_000_000], [0, 7]])]);
    assert_eq!(PartitionRates::of_traffic(traffic.clone()).traffic(), Some(traffic));
    assert_eq!(PartitionRates::default().traffic(), None);
}
