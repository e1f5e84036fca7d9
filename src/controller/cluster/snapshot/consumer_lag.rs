//! Reads the lag of the consumer groups twice a minute, for the metrics and the status. Nothing is decided from it. A
//! reading may wait for cold disks, so it runs beside the reconciliation.

use futures::FutureExt as _;
use jiff::{SignedDuration, Timestamp};
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::cluster::snapshot::GroupLags;
use productionkafka_decisions::planner::cluster::snapshot::kafka::KafkaSnapshot;
use productionkafka_decisions::planner::cluster::status::lag::gap_message;
use productionkafka_kafka_client::groups::lag::{Gap, GroupLag, seconds_between};
use productionkafka_kafka_client::groups::lag_query::{LagQuery, LagReading};
use productionkafka_kafka_client::groups::search::LagMemory;
use productionkafka_kafka_client::{KafkaAdmin, LogEnds};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

const INTERVAL: SignedDuration = SignedDuration::from_secs(20);
const TIMEOUT: Duration = Duration::from_mins(2);
/// For each measure, the worst first: a metric must not have too many label values.
const MAX_REPORTED_GROUPS: usize = 100;

/// A number of a group that has a metric.
#[derive(Clone, Copy, PartialEq, Eq, strum::VariantArray)]
pub enum Measure {
    Records,
    Unknown,
    Age,
    TimeLeft,
    RetentionUsed,
    Deleted,
    TransactionWait,
}

impl Measure {
    /// `None` if it is unknown, or doesn't apply.
    fn of(self, lag: &GroupLag, now: Timestamp) -> Option<i64> {
        match self {
            Self::Records => (lag.gap.is_none() || lag.records > 0).then_some(lag.records),
            Self::Unknown => lag.gap.is_some().then_some(1),
            Self::Age => lag.age_seconds(now),
            Self::TimeLeft => lag.seconds_left(now),
            Self::RetentionUsed => lag.expiry.map(|expiry| expiry.used_percent),
            Self::Deleted => (lag.deleted > 0).then_some(lag.deleted),
            Self::TransactionWait => lag.waits_since.map(|since| seconds_between(since, now)),
        }
    }
}

#[derive(Clone, Default)]
pub struct ConsumerLag {
    started_at: Option<Timestamp>,
    last: Arc<Lags>,
    /// The task that reads fills it, so the metrics needn't wait for the next reconciliation.
    next: Arc<OnceLock<Arc<Lags>>>,
}

/// The result of the readings so far.
#[derive(Default)]
struct Lags {
    at: Timestamp,
    groups: BTreeMap<String, ReportedGroup>,
    /// Every group of the last complete reading, for the reports of teams.
    all: Option<Arc<BTreeMap<String, GroupLag>>>,
    memory: Arc<LagMemory>,
    has_failed: bool,
    /// Why `groups` is incomplete or old. A single failure changes no status.
    problem: Option<String>,
}

#[derive(Clone, Copy)]
struct ReportedGroup {
    lag: GroupLag,
    /// Two readings have found the same oldest record, so its age grows between readings, too.
    stands_still: bool,
}

impl ConsumerLag {
    /// Asks the unfenced brokers, unless the last reading is recent or hasn't ended.
    pub fn start_reading(&mut self, admin: &Arc<dyn KafkaAdmin>, kafka: &KafkaSnapshot, ends: &Arc<LogEnds>) {
        let pause = match self.next.get() {
            Some(_) => INTERVAL,
            None => SignedDuration::try_from(TIMEOUT).unwrap_or(INTERVAL),
        };
        if self.started_at.is_some_and(|at| is_recent(at, pause, kafka.at)) {
            return;
        }
        *self = Self {
            started_at: Some(kafka.at),
            last: Arc::clone(self.latest()),
            next: Arc::default(),
        };

        let mut partitions = kafka.partitions.iter().flat_map(|view| &view.partitions);
        let lacks_coordinator =
            partitions.any(|partition| partition.topic == "__consumer_offsets" && partition.leader.is_none());
        let problem = lacks_coordinator.then(|| "a partition of __consumer_offsets has no leader".to_owned());
        let query = LagQuery {
            coordinators: kafka.all_serving().collect(),
            ends: Arc::clone(ends),
            memory: Arc::clone(&self.last.memory),
        };

        let mut reading = self.clone().read(Arc::clone(admin), query, problem).boxed();
        if (&mut reading).now_or_never().is_none() {
            tokio::spawn(reading);
        }
    }

    async fn read(self, admin: Arc<dyn KafkaAdmin>, query: LagQuery, problem: Option<String>) {
        let lags = match tokio::time::timeout(TIMEOUT, admin.group_lags(query)).await {
            Ok(Ok(reading)) => self.last.with_reading(reading, problem),
            Ok(Err(error)) => self.last.with_failure(&error.explain()),
            Err(_) => self
                .last
                .with_failure(&format!("no answer within {} s", TIMEOUT.as_secs())),
        };
        self.next.get_or_init(|| Arc::new(lags));
    }

    fn latest(&self) -> &Arc<Lags> {
        self.next.get().unwrap_or(&self.last)
    }

    /// Forgets the groups, which can't be read any more.
    pub fn clear(&mut self, now: Timestamp) {
        let empty = Lags {
            at: now,
            ..Lags::default()
        };
        *self = Self {
            last: Arc::new(empty),
            ..Self::default()
        };
    }

    /// `None` until this process has a result.
    pub fn lags(&self) -> Option<GroupLags> {
        let lags = self.latest();
        let groups = lags.groups.iter();

        (lags.at != Timestamp::UNIX_EPOCH || lags.problem.is_some()).then(|| GroupLags {
            groups: groups.map(|(name, group)| (name.clone(), group.lag)).collect(),
            problem: lags.problem.clone(),
        })
    }

    /// `None` unless the last reading has reached all coordinators.
    pub fn of_all_groups(&self) -> Option<Arc<BTreeMap<String, GroupLag>>> {
        self.latest().all.clone()
    }

    /// The series of one metric.
    pub fn worst(&self, measure: Measure, now: Timestamp) -> BTreeMap<&str, i64> {
        self.latest().worst(measure, now)
    }
}

impl Lags {
    fn worst(&self, measure: Measure, now: Timestamp) -> BTreeMap<&str, i64> {
        let values = self.groups.iter().filter_map(|(name, group)| {
            let at = if group.stands_still { now } else { self.at };
            Some((name.as_str(), measure.of(&group.lag, at)?))
        });

        let mut values: Vec<(&str, i64)> = values.collect();
        values.sort_by_key(|(_, value)| if measure == Measure::TimeLeft { *value } else { -*value });
        values.into_iter().take(MAX_REPORTED_GROUPS).collect()
    }

    fn with_failure(&self, cause: &str) -> Self {
        Self {
            at: self.at,
            groups: self.groups.clone(),
            all: None,
            memory: Arc::clone(&self.memory),
            has_failed: true,
            problem: if self.has_failed {
                Some(format!("the lag can't be read: {cause:.300}"))
            } else {
                self.problem.clone()
            },
        }
    }

    /// A group that can't be read keeps its last lag, so that a failure doesn't end its alert.
    fn with_reading(&self, reading: LagReading, problem: Option<String>) -> Self {
        let failure = reading.failures.first_key_value();
        let failure = failure
            .map(|(broker, error)| format!("broker {broker} doesn't report its groups: {:.300}", error.explain()));
        let mut problem = failure.or(problem);
        let is_complete = problem.is_none();
        let mut groups = BTreeMap::new();
        if problem.is_some() {
            groups.clone_from(&self.groups);
        }

        let mut without_commit = None;
        for (name, mut lag) in reading.groups {
            let last = self.groups.get(&name).map(|group| group.lag);
            match lag.gap {
                Some(Gap::Unreadable) => {
                    problem.get_or_insert_with(|| gap_message(&name, Gap::Unreadable));
                }
                // A new member takes a few seconds for its first commit.
                Some(Gap::NoCommit) if last.is_some_and(|last| last.gap == lag.gap) => {
                    without_commit.get_or_insert_with(|| gap_message(&name, Gap::NoCommit));
                }
                _ => {}
            }

            if let Some(last) = last.filter(|last| lag.gap == Some(Gap::Unreadable) && last.records >= lag.records) {
                lag = GroupLag { gap: lag.gap, ..last };
            }
            let stands_still = last.is_some_and(|last| last.oldest == lag.oldest);
            groups.insert(name, ReportedGroup { lag, stands_still });
        }

        let all = groups.iter().map(|(name, group)| (name.clone(), group.lag));
        let all = is_complete.then(|| Arc::new(all.collect()));
        let mut lags = Self {
            at: reading.at,
            groups,
            all,
            memory: Arc::new(reading.memory),
            has_failed: problem.is_some(),
            problem: problem.filter(|_| self.has_failed).or(without_commit),
        };
        lags.keep_worst();
        lags
    }

    fn keep_worst(&mut self) {
        let measures = <Measure as strum::VariantArray>::VARIANTS.iter();
        let worst = measures.flat_map(|measure| self.worst(*measure, self.at).into_keys());
        let names: BTreeSet<String> = worst.map(str::to_owned).collect();
        self.groups.retain(|name, _| names.contains(name));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_kafka_client::KafkaError;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn behind(records: i64, oldest: i64) -> GroupLag {
        GroupLag {
            records,
            oldest: Some(at(oldest)),
            ..GroupLag::default()
        }
    }

    fn reading<const N: usize>(groups: [(&str, GroupLag); N]) -> LagReading {
        LagReading {
            at: at(1000),
            groups: groups.map(|(name, lag)| (name.to_owned(), lag)).into(),
            ..LagReading::default()
        }
    }

    #[test]
    fn a_failed_request_keeps_the_last_lag_and_is_reported() {
        let lags = Lags::default().with_reading(reading([("slow", behind(105, 0))]), None);
        let lags = lags.with_reading(reading([("slow", GroupLag::unknown(Gap::Unreadable))]), None);
        assert_eq!(lags.problem, None);

        let mut partial = reading([("fast", GroupLag::default())]);
        partial
            .failures
            .insert(100, KafkaError::missing("ListGroups", &"a group"));
        let lags = lags.with_reading(partial, None);
        assert_eq!(
            lags.worst(Measure::Records, at(1000)),
            [("slow", 105), ("fast", 0)].into()
        );
        assert!(lags.problem.as_ref().unwrap().starts_with("broker 100 doesn't report"));

        let lags = lags.with_reading(reading([]), None);
        assert!(lags.groups.is_empty() && lags.problem.is_none());
    }

    #[test]
    fn a_group_without_a_commit_is_named_until_it_commits_and_keeps_the_lag_of_its_other_partitions() {
        let partly = GroupLag {
            records: 20_000,
            ..GroupLag::unknown(Gap::NoCommit)
        };
        let groups = [("new", GroupLag::unknown(Gap::NoCommit)), ("partly", partly)];

        let lags = Lags::default()
            .with_reading(reading(groups), None)
            .with_failure("timeout");
        assert_eq!(
            lags.worst(Measure::Unknown, at(1000)),
            [("new", 1), ("partly", 1)].into()
        );
        assert_eq!(lags.worst(Measure::Records, at(1000)), [("partly", 20_000)].into());

        let lags = lags.with_reading(reading([("new", behind(3, 0))]), None);
        assert!(lags.worst(Measure::Unknown, at(1000)).is_empty());
    }

    #[test]
    fn a_group_that_never_commits_makes_no_single_failure_visible() {
        let never = || reading([("registry", GroupLag::unknown(Gap::NoCommit))]);
        let lags = Lags::default().with_reading(never(), None).with_reading(never(), None);

        assert!(lags.problem.is_some());
        assert_eq!(lags.with_failure("timeout").problem, lags.problem);
        assert_eq!(
            lags.with_reading(never(), Some("no leader".into())).problem,
            lags.problem
        );
    }

    #[test]
    fn each_measure_has_its_own_worst_groups() {
        let mut many = reading([("quiet", behind(1, 0))]);
        many.groups
            .extend((2..1000).map(|index| (format!("g{index}"), behind(index, 990))));

        let lags = Lags::default().with_reading(many, None);

        let records = lags.worst(Measure::Records, at(1000));
        assert_eq!((records.len(), records["g999"]), (MAX_REPORTED_GROUPS, 999));
        assert_eq!(lags.worst(Measure::Age, at(1000))["quiet"], 1000);
        assert!(lags.groups.len() <= 2 * MAX_REPORTED_GROUPS);
    }

    #[test]
    fn between_readings_only_the_age_of_a_group_that_stands_still_grows() {
        let lags = Lags::default().with_reading(reading([("a", behind(5, 900)), ("b", behind(5, 900))]), None);
        let lags = lags.with_reading(reading([("a", behind(5, 900)), ("b", behind(5, 995))]), None);

        assert_eq!(lags.worst(Measure::Age, at(1020)), [("a", 120), ("b", 5)].into());
    }
}
