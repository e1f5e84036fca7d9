//! The mirror's process: follows its role, copies, and reports.

use super::notices::{self, Said};
use super::problems::{Problems, no_answer};
use super::report::{LISTED, Report};
use super::roles::{self, Mark, Notice, Peer, Situation, State, Step};
use super::session::{Clients, Session, find_brokers};
use super::settings::{Settings, own_name};
use super::{divergence, report_topic, source};
use crate::api::{MirrorPhase, MirrorRole, PromotionEffect, PromotionLoss, TopicBehind};
use crate::kafka::bootstrap::{self, ConnectionError};
use crate::kafka::{KafkaClient, KafkaError};
use crate::runtime::shutdown::Shutdown;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use thiserror::Error;
use tokio::time::{Instant, sleep};

/// Time between two checks of topics, of groups, and of the other cluster's mark.
const REFRESH: Duration = Duration::from_secs(5);
const GROUPS: Duration = Duration::from_secs(3);
const PEER: Duration = Duration::from_secs(2);
/// Time between two reports, and between two that say the same.
const REPORT: Duration = Duration::from_secs(2);
const REPEAT: Duration = Duration::from_secs(15);
const RENEW: Duration = Duration::from_hours(12);
/// Pause while nothing is copied, and after an error.
const PAUSE: Duration = Duration::from_millis(500);
const LONGEST_PAUSE: Duration = Duration::from_secs(5);
/// The other cluster counts as gone if it hasn't answered for this time.
const GONE: SignedDuration = SignedDuration::from_secs(10);
/// A cluster without a mirror counts as closed if no log has grown for this time.
pub(super) const QUIET: Duration = Duration::from_secs(10);
/// Consumer groups get this time to read the rest on a closed cluster.
const READ_REST: SignedDuration = SignedDuration::from_secs(10);

#[derive(Debug, Error)]
pub enum RunError {
    #[error(transparent)]
    Connection(#[from] ConnectionError),
    #[error("read the mirror's own report: {}", .0.explain())]
    Report(KafkaError),
}

/// Runs until a shutdown is requested. `tls` and `source` are folders with the credentials for the two clusters.
pub async fn run(settings: Settings, tls: &Path, source: &Path, shutdown: &Shutdown) -> Result<(), RunError> {
    let target = bootstrap::open(&settings.bootstrap, tls, "productionkafka-mirror").await?;
    let mut mirror = Mirror::start(Arc::new(settings), Arc::new(target)).await?;
    tokio::select! {
        () = shutdown.requested() => {}
        () = mirror.work(source) => {}
    }
    Ok(())
}

pub(super) struct Mirror {
    settings: Arc<Settings>,
    target: Arc<KafkaClient>,
    problems: Arc<Problems>,
    report: Report,
    /// The last report that was written, and when.
    written: Option<(Report, Instant)>,
    source: Option<Source>,
    pause: Duration,
}

/// The connection to the other cluster.
struct Source {
    client: Arc<KafkaClient>,
    session: Option<Session>,
    /// Topic with the reports of the mirror that copies in the opposite direction, and its last report.
    peer_topic: Option<String>,
    peer: Option<Report>,
    times: BTreeMap<&'static str, Instant>,
    /// Since when the other cluster has accepted no writes.
    closed: Option<Timestamp>,
}

impl Source {
    /// Whether everything was copied after the other cluster had stopped accepting writes, with the positions of groups.
    fn is_drained(&self) -> bool {
        let Some(session) = &self.session else { return false };
        if self.peer.is_none() {
            // A log that can't be read doesn't grow either, so each one must have been read during the quiet time.
            let is_seen = Timestamp::now()
                .checked_sub(QUIET)
                .is_ok_and(|since| session.is_complete_since(since));
            let is_complete = session.missing().values().all(|records| *records == 0);
            return is_seen && is_complete && session.last_growth.elapsed() >= QUIET;
        }
        let Some(closed) = self.closed else { return false };
        let is_read = session.followed.unread == 0 || Timestamp::now().duration_since(closed) > READ_REST;
        session.is_complete_since(closed) && is_read && session.followed.at > Some(closed)
    }

    /// Whether something is due that happens again after this time.
    fn is_due(&mut self, what: &'static str, every: Duration) -> bool {
        let is_due = self.times.get(what).is_none_or(|last| last.elapsed() >= every);
        if is_due {
            self.times.insert(what, Instant::now());
        }
        is_due
    }
}

impl Mirror {
    pub(super) async fn start(settings: Arc<Settings>, target: Arc<KafkaClient>) -> Result<Self, RunError> {
        let topic = settings.own_name();
        let cluster = find_brokers(&target).await.map_err(RunError::Report)?;
        let last = report_topic::read(&target, &topic).await.map_err(RunError::Report)?;
        if last.is_none() {
            report_topic::create(&target, &topic).await.map_err(RunError::Report)?;
        }
        let role = settings.spec.role;
        let mut report = last.unwrap_or_else(|| Report {
            mark: Mark::new(role),
            led: Mark::new(role).epoch,
            ..Report::default()
        });
        report.mirror.clone_from(&settings.name);
        report.cluster_id = cluster.cluster_id;
        // An `Accept` that stays in the manifest stays used. Otherwise the next planned switch would lose records.
        if role == MirrorRole::Standby && settings.spec.promotion.loss != PromotionLoss::Accept {
            report.accepted = None;
        } else if roles::uses_up(report.mark, settings.spec.promotion.loss) {
            report.accepted = Some(settings.spec.promotion.request.clone());
        }
        Ok(Self {
            problems: Arc::new(Problems::new(std::mem::take(&mut report.lost))),
            settings,
            target,
            report,
            written: None,
            source: None,
            pause: PAUSE,
        })
    }

    pub(super) async fn work(&mut self, files: &Path) {
        loop {
            match self.turn(files).await {
                Ok(()) => self.pause = PAUSE,
                Err(problem) => {
                    self.problems.report("connection", &problem);
                    self.source = None;
                    sleep(self.pause).await;
                    self.pause = (self.pause * 2).min(LONGEST_PAUSE);
                }
            }
            if let Err(error) = self.tell().await {
                tracing::warn!(error = error.explain(), "can't write the report");
                sleep(PAUSE).await;
            }
        }
    }

    /// One look at the other cluster, and what follows from it.
    async fn turn(&mut self, files: &Path) -> Result<(), String> {
        let connected = self.look(files).await;
        let step = roles::next(&self.situation(connected.is_ok()));
        self.say(step.notice);
        if let Some(mark) = step.mark {
            self.adopt(mark).await?;
            if step.notice == Notice::Replaced || (mark.state == State::Follows && self.report.led > 0) {
                self.list_divergence().await;
            }
            return Ok(());
        }
        self.report.open = self.report.mark.state == State::Leads || step.notice == Notice::Drill;
        if step.copies {
            connected?;
            return self.copy(step).await;
        }
        if let Some(source) = &mut self.source {
            source.session = None;
        }
        sleep(PAUSE).await;
        connected
    }

    /// Connects to the other cluster if necessary, and reads its report.
    async fn look(&mut self, files: &Path) -> Result<(), String> {
        if self.source.is_none() {
            let client = source::connect(&self.settings.spec.source, files).await;
            let client = client.map_err(|error| format!("can't connect to the other cluster: {error}"))?;
            self.source = Some(Source {
                client: Arc::new(client),
                session: None,
                peer_topic: None,
                peer: None,
                times: BTreeMap::new(),
                closed: None,
            });
        }
        let Some(source) = &mut self.source else { return Ok(()) };
        if !source.is_due("peer", PEER) {
            return Ok(());
        }
        let unreachable = |error: KafkaError| no_answer("the other cluster", &error);
        let client = Arc::clone(&source.client);
        let cluster = find_brokers(&client).await.map_err(unreachable)?;
        if source.peer_topic.is_none() && source.is_due("peer topic", REFRESH) {
            let found = report_topic::find_peer(&client, &self.report.cluster_id).await;
            source.peer_topic = found.map_err(unreachable)?;
        }
        if let Some(topic) = &source.peer_topic {
            source.peer = report_topic::read(&client, topic).await.map_err(unreachable)?;
        }
        self.report.source_id = cluster.cluster_id;
        self.report.source_seen = Some(Timestamp::now());
        self.problems.solve("connection");
        let is_closed = source
            .peer
            .as_ref()
            .is_some_and(|peer| peer.mark.state != State::Leads && !peer.open);
        source.closed = is_closed.then(|| source.closed.unwrap_or_else(Timestamp::now));
        Ok(())
    }

    fn situation(&self, is_connected: bool) -> Situation {
        let source = self.source.as_ref().filter(|_| is_connected);
        let peer = match source.map(|source| &source.peer) {
            None => Peer::Unreachable,
            Some(None) => Peer::Foreign,
            Some(Some(peer)) => Peer::Known(peer.mark),
        };
        let promotion = &self.settings.spec.promotion;
        Situation {
            mark: self.report.mark,
            role: self.settings.spec.role,
            loss: promotion.loss,
            is_used: self.report.accepted.as_ref() == Some(&promotion.request),
            peer,
            is_drained: source.is_some_and(Source::is_drained),
            has_priority: self.report.cluster_id < self.report.source_id,
        }
    }

    fn clients(&self, source: &Source) -> Clients {
        Clients {
            source: Arc::clone(&source.client),
            target: Arc::clone(&self.target),
            settings: Arc::clone(&self.settings),
            problems: Arc::clone(&self.problems),
        }
    }

    /// Reports what only this cluster has, after the other one has taken over.
    async fn list_divergence(&self) {
        let source = self.source.as_ref();
        let Some((source, peer)) = source.and_then(|source| Some((source, source.peer.as_ref()?))) else {
            return;
        };
        match divergence::only_here(&self.clients(source), &peer.mirror).await {
            Ok(found) => found.into_iter().for_each(|text| self.problems.lose(text)),
            Err(error) => tracing::warn!(error = error.explain(), "can't compare the records of the two clusters"),
        }
    }

    /// Stores a new mark. Only then does anything follow from it.
    async fn adopt(&mut self, mark: Mark) -> Result<(), String> {
        tracing::info!(?mark, "the role of this cluster changes");
        let session = self.source.as_ref().and_then(|source| source.session.as_ref());
        if let Some(session) = session
            && let Err(error) = session.renew_positions().await
        {
            tracing::warn!(error = error.explain(), "the other cluster may copy some records back");
        }
        let before = self.report.clone();
        if mark.state == State::Leads {
            self.report.led = mark.epoch;
        }
        if roles::uses_up(mark, self.settings.spec.promotion.loss) {
            self.report.accepted = Some(self.settings.spec.promotion.request.clone());
        }
        if mark.epoch != self.report.mark.epoch {
            self.problems.forget_losses();
        }
        self.report.mark = mark;
        self.report.open = mark.state == State::Leads;
        if let Some(source) = &mut self.source {
            source.session = None;
            source.times.clear();
        }
        self.written = None;
        let told = self.tell().await;
        if told.is_err() {
            // Kafka may have stored the mark. A new process reads it.
            self.report = before;
        }
        told.map_err(|error| format!("can't store the role of this cluster: {}", error.explain()))
    }

    /// Copies for a while, with everything that belongs to it.
    async fn copy(&mut self, step: Step) -> Result<(), String> {
        let failed = |error: KafkaError| format!("copying was interrupted and starts again: {}", error.explain());
        let clients = self.source.as_ref().map(|source| self.clients(source));
        let Some((source, clients)) = self.source.as_mut().zip(clients) else {
            return Ok(());
        };
        if source.session.is_none() {
            let peer = source.peer.as_ref().filter(|_| self.report.led > 0);
            let peer = peer.map(|peer| own_name(&peer.mirror));
            source.session = Some(Session::begin(clients, self.report.led, peer).await.map_err(failed)?);
        }
        let is_outdated = source.session.as_ref().is_some_and(|session| session.is_outdated);
        let refresh = if is_outdated { PEER } else { REFRESH };
        let (topics, groups) = (source.is_due("topics", refresh), source.is_due("groups", GROUPS));
        let renew = source.is_due("positions", RENEW);
        let Some(session) = &mut source.session else {
            return Ok(());
        };
        if topics {
            session.refresh().await.map_err(failed)?;
        }
        session.copy().await.map_err(failed)?;
        if groups {
            session.follow_groups().await.map_err(failed)?;
        }
        if renew {
            session.renew_positions().await.map_err(failed)?;
        }
        self.measure(step);
        Ok(())
    }

    fn measure(&mut self, step: Step) {
        let Some(session) = self.source.as_ref().and_then(|source| source.session.as_ref()) else {
            return;
        };
        let behind = session.missing();
        self.report.effect = PromotionEffect {
            lost_records: behind.values().sum(),
            reread_records: session.followed.reread,
        };
        let mut behind: Vec<TopicBehind> = behind
            .into_iter()
            .filter(|(_, records)| *records > 0)
            .map(|(topic, records)| TopicBehind {
                topic: topic.to_owned(),
                records,
            })
            .collect();
        behind.sort_by_key(|one| std::cmp::Reverse(one.records));
        behind.truncate(LISTED);
        self.report.behind = behind;
        self.report.complete_until = session.complete_until().or(self.report.complete_until);
        if step.notice == Notice::Copying {
            let delay = self
                .report
                .complete_until
                .map(|until| Timestamp::now().duration_since(until));
            let is_near = delay.is_some_and(|delay| delay < SignedDuration::from_secs(10));
            self.report.phase = if is_near {
                MirrorPhase::Mirroring
            } else {
                MirrorPhase::CatchingUp
            };
        }
    }

    /// Notes the phase, and what it waits for.
    fn say(&mut self, notice: Notice) {
        let Said { phase, next } = notices::say(notice);
        let is_gone = |seen: Timestamp| Timestamp::now().duration_since(seen) > GONE;
        // A short interruption is no reason to change the phase.
        if notice != Notice::SourceGone || self.report.source_seen.is_none_or(is_gone) {
            self.report.phase = phase.unwrap_or(self.report.phase);
            next.clone_into(&mut self.report.next);
        }
    }

    /// Writes the report if it says something new, or the last one is old.
    async fn tell(&mut self) -> Result<(), KafkaError> {
        self.report.problems = self.problems.present();
        self.report.lost = self.problems.losses();
        let now = Instant::now();
        let is_due = self.written.as_ref().is_none_or(|(last, at)| {
            let age = now.duration_since(*at);
            let is_urgent =
                (last.phase, last.open, &last.problems) != (self.report.phase, self.report.open, &self.report.problems);
            is_urgent || age >= REPEAT || (age >= REPORT && *last != self.report)
        });
        if !is_due {
            return Ok(());
        }
        let mut report = self.report.clone();
        report.at = Some(Timestamp::now());
        report_topic::write(&self.target, &self.settings.own_name(), &report).await?;
        self.written = Some((self.report.clone(), now));
        Ok(())
    }
}
