//! Reads a few brokers in each reconciliation of the users, and remembers what they have shown.

use super::broker::{self, Metrics, Rejections};
use super::sources::Sources;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{ApplicationsStatus, KafkaUser, QuotaField};
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::users::access::decision::Access;
use productionkafka_decisions::planner::users::access::rejected_login::RejectedLogin;
use productionkafka_decisions::planner::users::applications::activity::{Activity, Denials, UserRate};
use productionkafka_decisions::planner::users::applications::findings::{Findings, LONGEST_LOG};
use productionkafka_decisions::planner::users::snapshot::UsersSnapshot;
use productionkafka_runtime::scrape::ReadingQueue;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Time between two readings of a broker while nothing is wrong.
const INTERVAL: SignedDuration = SignedDuration::from_secs(55);
/// Shortest time between two groups of readings.
const PAUSE: SignedDuration = SignedDuration::from_secs(15);
const MAX_READS: usize = 10;
/// Kafka's rate shows a failure for up to three samples of 30 s, so the log is read that much further back.
const RATE_WINDOW: SignedDuration = SignedDuration::from_secs(90);
/// A problem doesn't end while a broker can't be read, as in an outage, unless that lasts longer than this.
const LONGEST_WAIT: SignedDuration = SignedDuration::from_mins(5);

#[derive(Default)]
pub struct Monitor {
    pub(super) findings: Findings,
    /// `findings` has what the statuses had when this process started.
    pub(super) is_resumed: bool,
    /// Brokers whose pods are older than the metrics of quotas.
    pub(super) without_quota_metrics: BTreeSet<i32>,
    brokers: BTreeMap<i32, Broker>,
    denials: Denials,
    sources: Sources,
    read_at: Timestamp,
    /// All brokers were read up to this time when the findings were last judged.
    checked_until: Timestamp,
}

struct Broker {
    tried_at: Timestamp,
    /// When it last answered.
    answered_at: Option<Timestamp>,
    /// Failed logins that it had counted then.
    failures: Option<f64>,
    denials: Option<f64>,
    /// `None` if it hasn't reported them at the last attempt.
    rates: Option<Vec<UserRate>>,
}

struct Reading {
    id: i32,
    /// `None` if the pod doesn't export that.
    throttled: Option<Vec<(String, QuotaField)>>,
    /// `None` if no login has failed.
    logins: Option<Vec<RejectedLogin>>,
    denials: Vec<Access>,
}

impl Monitor {
    /// Reads the brokers that have waited longest. Returns false if none is due yet.
    pub(super) async fn read(&mut self, context: &Context, handle: &ClusterHandle, users: &[Arc<KafkaUser>]) -> bool {
        let now = context.now();
        if is_recent(self.read_at, PAUSE, now) {
            return false;
        }

        let pods = ready_brokers(context, handle);
        self.follow(&pods, now);

        let interval = if self.findings.is_active(now) { PAUSE } else { INTERVAL };
        let mut due: Vec<_> = self.brokers.iter_mut().zip(pods.values()).collect();
        due.retain(|((_, known), _)| !is_recent(known.tried_at, interval, now));
        due.sort_by_key(|((_, known), _)| known.tried_at);
        if due.is_empty() && !pods.is_empty() {
            return false;
        }
        self.read_at = now;

        let teams = &handle.cluster.teams;
        let queue = ReadingQueue::default();
        let mut reads = Vec::new();
        for ((_, known), pod) in due.into_iter().take(MAX_READS) {
            reads.push(known.read(context, pod, &queue, !teams.is_empty()));
        }
        let readings = futures::future::join_all(reads).await;
        let readings: Vec<Reading> = readings.into_iter().flatten().collect();
        for access in readings.iter().flat_map(|reading| &reading.denials) {
            self.denials.note(access, teams, now);
        }

        let logins = self.note(readings, now);
        let namespace = &handle.key.namespace;
        self.sources.look_up(context, &logins, namespace, users).await;
        for login in logins {
            if let Some(source) = self.sources.get(login.address) {
                self.findings.note_login(source, login.reason, login.at.min(now));
            }
        }
        true
    }

    /// Keeps exactly these brokers. A new one waits for its first reading, which would slow down its start.
    fn follow(&mut self, pods: &BTreeMap<i32, KafkaPod>, now: Timestamp) {
        self.brokers.retain(|id, _| pods.contains_key(id));
        self.without_quota_metrics.retain(|id| pods.contains_key(id));
        for id in pods.keys() {
            self.brokers.entry(*id).or_insert(Broker {
                tried_at: now,
                answered_at: None,
                failures: None,
                denials: None,
                rates: None,
            });
        }
    }

    /// Returns the failed logins, whose addresses have to be looked up first.
    fn note(&mut self, readings: Vec<Reading>, now: Timestamp) -> Vec<RejectedLogin> {
        let mut logins = Vec::new();
        for reading in readings {
            if reading.throttled.is_some() {
                self.without_quota_metrics.remove(&reading.id);
            } else {
                self.without_quota_metrics.insert(reading.id);
            }

            for (user, quota) in reading.throttled.iter().flatten() {
                self.findings.note_throttle(user, *quota, now);
            }
            if reading.logins.as_ref().is_some_and(Vec::is_empty) {
                self.findings.note_unexplained(reading.id, now);
            }
            logins.extend(reading.logins.into_iter().flatten());
        }
        logins
    }

    /// Forgets the brokers of a cluster that doesn't run, so that its problems end.
    pub(super) fn forget_brokers(&mut self) {
        self.brokers.clear();
    }

    pub(super) fn activity(&mut self, users: &[Arc<KafkaUser>], snapshot: &UsersSnapshot, now: Timestamp) -> Activity {
        self.denials.prune(users, now);

        let of_brokers: Option<Vec<&Vec<UserRate>>> = self.brokers.values().map(|known| known.rates.as_ref()).collect();
        let of_brokers = of_brokers.filter(|all| !all.is_empty());
        let rates: Option<Vec<&UserRate>> = of_brokers.map(|all| all.into_iter().flatten().collect());
        Activity::of(rates.as_deref(), &self.denials, snapshot)
    }

    /// Everything that lasts.
    pub(super) fn judge(&mut self, now: Timestamp) -> ApplicationsStatus {
        let read_until = |answered_at: Option<Timestamp>, tried_at: Timestamp| {
            let earliest = tried_at.checked_sub(LONGEST_WAIT).unwrap_or(tried_at);
            answered_at.unwrap_or(self.checked_until).max(earliest)
        };
        let of_brokers = self
            .brokers
            .values()
            .map(|known| read_until(known.answered_at, known.tried_at));
        self.checked_until = of_brokers.min().unwrap_or_else(|| read_until(None, now));

        ApplicationsStatus {
            unknown_throttling: self.without_quota_metrics.iter().copied().collect(),
            ..self.findings.judge(self.checked_until)
        }
    }
}

impl Broker {
    async fn read(
        &mut self,
        context: &Context,
        pod: &KafkaPod,
        queue: &ReadingQueue,
        has_teams: bool,
    ) -> Option<Reading> {
        let now = context.now();
        let period = now.duration_since(self.tried_at) + RATE_WINDOW;
        self.tried_at = now;
        self.rates = None;

        let Metrics {
            failures,
            has_recent_failure,
            throttled,
            rates,
            denials,
        } = queue.run(broker::metrics(context, pod, has_teams)).await?;
        self.answered_at = Some(now);
        self.rates = failures.is_some().then_some(rates);

        // The counter also shows a failure that the rate has forgotten since.
        let has_risen = self.failures.is_some() && failures > self.failures;
        let has_failed_login = has_risen || has_recent_failure;
        let has_denial = denials > self.denials;
        self.failures = failures;
        self.denials = denials;

        let logged = if has_failed_login || has_denial {
            broker::rejections(context, pod, period.clamp(RATE_WINDOW, LONGEST_LOG)).await
        } else {
            Rejections::default()
        };
        Some(Reading {
            id: pod.node_id?,
            throttled: failures.is_some().then_some(throttled),
            logins: has_failed_login.then_some(logged.logins),
            denials: logged.denials,
        })
    }
}

/// The pods whose exporters can be asked, by node id.
fn ready_brokers(context: &Context, handle: &ClusterHandle) -> BTreeMap<i32, KafkaPod> {
    if !handle.cluster.jmx_exporter {
        return BTreeMap::new();
    }

    let nodes = handle.cluster.nodes(&handle.state);
    let brokers = nodes.iter().filter(|node| node.roles.broker);
    let ids: BTreeSet<i32> = brokers.map(|node| node.id).collect();

    let pods = context.stores.pods_of(&handle.key).into_iter();
    pods.filter(|pod| pod.ready && !pod.terminating)
        .filter_map(|pod| Some((pod.node_id.filter(|id| ids.contains(id))?, pod)))
        .collect()
}
