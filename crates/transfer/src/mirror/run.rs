//! The mirror's process: follows its role, starts and stops the work that belongs to it, and reports.

use super::clients::Clients;
use super::peer::{Mirrors, Observation, PeerWatch, SourceCluster};
use super::report::notices;
use super::report::problems::{Problem, Severity, Subject};
use super::report::report_topic::ReportError;
use super::report::reporter::Reporter;
use super::report::{Engine, PendingDecision, Report};
use super::roles::{self, Mark, Notice, Peer, Situation, State, Step};
use super::session::{Drain, Session, Summary, Terms};
use super::settings::Settings;
use super::work::{Idle, Reason, Work};
use super::{mirror_maker, overrides};
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{MirrorPhase, MirrorRole, PromotionEffect};
use productionkafka_kafka_client::KafkaError;
use productionkafka_kafka_client::client::bootstrap::ConnectionError;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use thiserror::Error;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

/// Time between two decisions.
const DECISION_INTERVAL: Duration = Duration::from_millis(250);
/// Pause after copying was interrupted.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The other cluster counts as gone if it hasn't answered for this time.
const SOURCE_GONE_AFTER: SignedDuration = SignedDuration::from_secs(10);
/// With more lag, the phase is `CatchingUp`.
const MAX_MIRRORING_LAG: SignedDuration = SignedDuration::from_secs(10);

#[derive(Debug, Error)]
pub enum RunError {
    #[error(transparent)]
    Connection(#[from] ConnectionError),
    #[error(transparent)]
    Report(#[from] ReportError),
}

/// Runs until a shutdown is requested, or another pod replaces this one. `tls` and `source` are folders with the
/// credentials for the two clusters.
pub async fn run(settings: Settings, tls: &Path, source: &Path, shutdown: &CancellationToken) -> Result<(), RunError> {
    let clients = Clients::new(settings, tls, source).await?;
    run_until(clients, shutdown.cancelled()).await
}

pub(super) async fn run_until(clients: Clients, stop: impl Future<Output = ()>) -> Result<(), RunError> {
    let mut stop = std::pin::pin!(stop);
    let mut mirror = tokio::select! {
        () = &mut stop => return Ok(()),
        mirror = Mirror::start(Arc::new(clients)) => mirror?,
    };

    tokio::select! {
        () = stop => {}
        error = mirror.follow_role() => return Err(error.into()),
    }

    mirror.work.stop().await;
    Ok(())
}

struct Mirror {
    clients: Arc<Clients>,
    reporter: Reporter,
    peer: PeerWatch,
    work: Work,
    /// When the mark was stored. Only later observations of the other cluster count.
    marked_at: Instant,
    /// Since when the other cluster has accepted no writes.
    source_closed_at: Option<Timestamp>,
    interruption: Option<Interruption>,
}

/// Why copying was interrupted, and when.
struct Interruption {
    problem: Problem,
    at: Instant,
}

/// The other cluster, as far as it counts for a decision.
struct SourceState {
    /// `None` if it can't be reached, or is the wrong cluster.
    mirrors: Option<Mirrors>,
    is_wrong: bool,
    problems: Vec<Problem>,
}

impl SourceState {
    fn peer(&self) -> Option<&Report> {
        self.mirrors.as_ref()?.peer.as_ref()
    }
}

impl Mirror {
    async fn start(clients: Arc<Clients>) -> Result<Self, ReportError> {
        let reporter = Reporter::start(Arc::clone(&clients)).await?;
        Ok(Self {
            marked_at: Instant::now(),
            peer: PeerWatch::start(Arc::clone(&clients), reporter.report.cluster_id.clone()),
            clients,
            reporter,
            work: Work::None,
            source_closed_at: None,
            interruption: None,
        })
    }

    async fn follow_role(&mut self) -> ReportError {
        loop {
            // The other mark must be read after the own one was stored. Otherwise both clusters could miss the other's
            // claim, and both take over.
            let observation = self.peer.last.borrow().clone();
            if let Some(observation) = observation
                && observation.begun >= self.marked_at
                && let Err(error) = self.act_on_observation(observation).await
            {
                return error;
            }

            if let Err(error) = self.reporter.write_if_due().await {
                return error;
            }
            sleep(DECISION_INTERVAL).await;
        }
    }

    async fn act_on_observation(&mut self, observation: Observation) -> Result<(), ReportError> {
        let mut source = self.identify_source(observation);
        self.note_closing(&source);

        let drain = self.drain(&source);
        if let Work::Copying(session) = &mut self.work {
            session.set_drain(drain);
            if let Some(error) = session.failure().await {
                self.interrupt(&error);
            }
        }

        // The session doesn't know the problems of the pair, such as topics that only the other mirror names.
        let summary = self.work.summary();
        let is_drained = summary.is_drained && !source.problems.iter().any(Problem::blocks_switch);
        let step = roles::next(&self.situation(&source, is_drained));
        if let Some(mark) = step.mark {
            return self.store_mark(mark, step.notice).await;
        }

        // An interruption is reported until the next session has checked everything.
        if summary.is_checked {
            self.interruption = None;
        }
        let mut problems = std::mem::take(&mut source.problems);
        if let Some(interruption) = &self.interruption {
            problems.push(interruption.problem.clone());
        }

        self.note_lead(&source);
        self.note_undecided(&source, &summary);
        self.reporter.update(summary, problems);
        self.note_phase(step.notice, source.is_wrong, drain);

        self.choose_work(step, &source).await
    }

    /// Ignores the mirrors of a wrong cluster, as if it couldn't be reached.
    fn identify_source(&mut self, observation: Observation) -> SourceState {
        let identity = match observation.cluster {
            Some(cluster) => self.accept_source(cluster),
            None => Ok(()),
        };
        let is_wrong = identity.is_err();

        match identity.and(observation.mirrors) {
            Ok(mirrors) => SourceState {
                problems: mirrors.problems(&self.reporter.report.topics, self.clients.settings.partitioner),
                mirrors: Some(mirrors),
                is_wrong,
            },
            Err(text) => SourceState {
                problems: vec![Problem::new(Severity::Missing, Subject::Source, text)],
                mirrors: None,
                is_wrong,
            },
        }
    }

    /// Checks that the other cluster is the same as before, and not this one.
    fn accept_source(&mut self, cluster: SourceCluster) -> Result<(), String> {
        let SourceCluster { id, answered_at } = cluster;
        let report = &mut self.reporter.report;
        if id == report.cluster_id {
            return Err(format!(
                "nothing is copied: the cluster in spec.source is this cluster itself ({id}); correct its address"
            ));
        }

        // The stored positions are offsets in the earlier cluster.
        if !report.source_id.is_empty() && id != report.source_id {
            return Err(format!(
                "nothing is copied: the cluster in spec.source has another cluster id ({id}) than before ({}); correct \
                 its address, or accept the new cluster with a new spec.acknowledge",
                report.source_id
            ));
        }

        report.source_id = id;
        report.source_seen = Some(answered_at);
        Ok(())
    }

    fn note_closing(&mut self, source: &SourceState) {
        // In a drill, a cluster accepts writes although it doesn't lead.
        let is_closed = source
            .peer()
            .is_some_and(|peer| peer.mark.state != State::Leads && !peer.open);

        if !is_closed {
            self.source_closed_at = None;
        } else if self.source_closed_at.is_none() {
            self.source_closed_at = Some(Timestamp::now());
        }
    }

    /// What a takeover without a loss waits for, if one is wanted and the other cluster allows it.
    fn drain(&self, source: &SourceState) -> Option<Drain> {
        if self.clients.settings.spec.role != MirrorRole::Primary {
            return None;
        }

        let mirrors = source.mirrors.as_ref()?;
        if mirrors.peer.is_some() {
            self.source_closed_at.map(Drain::Closed)
        } else if self.clients.settings.spec.promotion.needs_closed_source() {
            Some(Drain::RejectsWrites)
        } else {
            Some(Drain::Quiet)
        }
    }

    fn situation(&self, source: &SourceState, is_drained: bool) -> Situation {
        let report = &self.reporter.report;
        let spec = &self.clients.settings.spec;
        let peer = match (source.peer(), &source.mirrors) {
            (Some(peer), _) => Peer::Known(self.effective_mark(peer)),
            // An unreadable report may say that the other cluster leads. A follower copies on, because the problem
            // about that report blocks its takeover.
            (None, Some(mirrors)) if mirrors.unreadable.is_empty() || report.mark.state == State::Follows => {
                Peer::Foreign
            }
            (None, _) => Peer::Unreachable,
        };

        Situation {
            mark: report.mark,
            role: spec.role,
            loss: spec.promotion.loss,
            is_used: report.accepted.as_ref() == Some(&spec.promotion.request),
            peer,
            is_drained,
            has_priority: report.cluster_id < report.source_id,
        }
    }

    fn effective_mark(&self, peer: &Report) -> Mark {
        let mut mark = peer.mark;

        // A follower that was the last to lead was closed, and has stopped waiting because this mirror was deleted and
        // created again. It may still have records that are missing here.
        if self.clients.settings.spec.role == MirrorRole::Primary
            && mark.state == State::Follows
            && peer.primary_epoch > self.reporter.report.primary_epoch
        {
            mark.state = State::Closed;
        }
        mark
    }

    /// While only this cluster accepts writes, it lacks none of the other one's.
    fn note_lead(&mut self, source: &SourceState) {
        let report = &mut self.reporter.report;
        if report.mark.state == State::Leads && source.peer().is_some_and(|peer| !peer.open) {
            report.followed_until = report.source_seen;
        }
    }

    fn note_undecided(&mut self, source: &SourceState, summary: &Summary) {
        let undecided = &mut self.reporter.report.undecided;
        if source.is_wrong {
            *undecided = Some(PendingDecision::OtherSource);
        } else if summary.is_diverged {
            *undecided = Some(PendingDecision::Divergence);
        } else if summary.is_checked {
            *undecided = None;
        }
    }

    /// The work for the new role starts only with a later observation, once the mark is stored.
    async fn store_mark(&mut self, mark: Mark, notice: Notice) -> Result<(), ReportError> {
        tracing::info!(epoch = mark.epoch, state = %mark.state, claims = mark.claims, "the role of this cluster changes");
        if mark.state != self.reporter.report.mark.state {
            self.work.stop().await;
            self.reporter.update(Summary::default(), Vec::new());
        }

        // MirrorMaker outlives its session, and must not write to topics that applications write to.
        if !matches!(self.work, Work::Copying(_)) && !self.fence_mirror_maker().await? {
            return Ok(());
        }

        if mark.state == State::Leads
            && let Err(error) = self.prepare_for_writes().await
        {
            tracing::warn!(
                error = error.explain(),
                "this cluster takes over before it is fully prepared"
            );
        }

        let report = &mut self.reporter.report;
        let promotion = &self.clients.settings.spec.promotion;
        if mark.state == State::Leads {
            report.primary_epoch = mark.epoch;
            report.is_new = false;
            report.was_drill = false;
            report.effect = PromotionEffect::default();
            report.complete_until = None;
            report.counted_at = None;
            report.behind.clear();
        }
        if roles::uses_up(mark, promotion.loss) {
            report.accepted = Some(promotion.request.clone());
        }
        report.mark = mark;
        self.note_phase(notice, false, None);

        self.reporter.write().await?;
        self.marked_at = Instant::now();
        Ok(())
    }

    /// Aborts a transaction that an earlier pod has left open, so that readers don't wait for it, and restores the
    /// settings of the copies.
    async fn prepare_for_writes(&self) -> Result<(), KafkaError> {
        let clients = &self.clients;
        let aborted = clients.target.start_producer(&clients.settings.own_name()).await;

        // The settings are restored even if the transaction wasn't aborted.
        overrides::restore(clients).await?;
        aborted.map(drop)
    }

    async fn choose_work(&mut self, step: Step, source: &SourceState) -> Result<(), ReportError> {
        let report = &self.reporter.report;
        let peer = source.peer().map(|peer| peer.mirror.clone());
        let accepts_divergence = report.accepted_divergence == Some(report.primary_epoch);

        if step.copies {
            let has_led = report.primary_epoch > 0;
            let prefixes = source.mirrors.as_ref().map(|mirrors| mirrors.prefixes.clone());
            let terms = Terms {
                source_id: report.source_id.clone(),
                primary_epoch: report.primary_epoch,
                peer: if has_led { peer } else { None },
                accepts_divergence,
                excluded: prefixes.unwrap_or_default(),
            };
            return self.ensure_copy_session(terms).await;
        }

        // The broker with the peer's report may be the only one that doesn't answer.
        let may_continue = matches!(step.notice, Notice::SourceGone | Notice::Claiming) && !source.is_wrong;
        if may_continue && matches!(self.work, Work::Copying(_)) {
            return Ok(());
        }

        let reason = if report.mark.state == State::Leads {
            Reason::Primary
        } else if let Some(peer) = peer
            && step.notice == Notice::Replaced
            && !accepts_divergence
        {
            Reason::Replaced(peer)
        } else {
            Reason::Waiting
        };
        self.idle(reason).await
    }

    async fn idle(&mut self, reason: Reason) -> Result<(), ReportError> {
        if matches!(&self.work, Work::Idle(idle) if idle.reason == reason) {
            return Ok(());
        }

        self.work.stop().await;
        if !self.fence_mirror_maker().await? {
            return Ok(());
        }

        self.interruption = None;
        self.work = Work::Idle(Idle::start(Arc::clone(&self.clients), reason));
        Ok(())
    }

    async fn ensure_copy_session(&mut self, terms: Terms) -> Result<(), ReportError> {
        let is_paused = self
            .interruption
            .as_ref()
            .is_some_and(|interruption| interruption.at.elapsed() < RETRY_INTERVAL);
        if is_paused || matches!(&self.work, Work::Copying(session) if *session.terms() == terms) {
            return Ok(());
        }

        // A session starts at the stored positions, so it would repeat what MirrorMaker has copied beyond them.
        self.work.stop().await;
        if !self.fence_mirror_maker().await? {
            return Ok(());
        }

        let clients = Arc::clone(&self.clients);
        let producer = match clients.target.start_producer(&clients.settings.own_name()).await {
            Ok(producer) => producer,
            Err(error) => {
                self.interrupt(&error.explain());
                return Ok(());
            }
        };

        // The engine is stored before the connector exists, so that the next pod fences it after a crash.
        if clients.settings.mirror_maker.is_some() {
            self.reporter.report.engine = Engine::MirrorMaker;
        }
        // A pod that was replaced finds that out here, and ends before it copies anything.
        self.reporter.write().await?;

        self.work = Work::Copying(Session::start(clients, producer, terms, &self.reporter.report));
        Ok(())
    }

    /// Makes sure that MirrorMaker doesn't copy, and that the positions say how far it has. Returns false if that has
    /// to be tried again.
    async fn fence_mirror_maker(&mut self) -> Result<bool, ReportError> {
        if self.reporter.report.engine == Engine::BuiltIn {
            return Ok(true);
        }

        // Each report shows that this pod wasn't replaced. The second one also saves the losses.
        self.reporter.write().await?;
        let clients = Arc::clone(&self.clients);
        let followed_until = self.reporter.report.followed_until();
        let fenced = async {
            let producer = clients.target.start_producer(&clients.settings.own_name()).await?;
            let positions = mirror_maker::fence(&clients, followed_until).await?;
            Ok::<_, KafkaError>((producer, positions))
        }
        .await;
        self.reporter.write().await?;

        let committed = match fenced {
            Ok((mut producer, positions)) => mirror_maker::commit(&clients, &mut producer, &positions, None).await,
            Err(error) => Err(error),
        };
        if let Err(error) = &committed {
            let text = format!("MirrorMaker can't be stopped safely yet: {}", error.explain());
            let problem = Problem::new(Severity::Missing, "copying", text);
            self.reporter.report.next = format!("retry: {}", problem.text);
            self.reporter.update(Summary::default(), vec![problem.clone()]);
            self.interruption = Some(Interruption {
                problem,
                at: Instant::now(),
            });

            sleep(RETRY_INTERVAL).await;
            return Ok(false);
        }

        self.reporter.report.engine = Engine::BuiltIn;
        Ok(true)
    }

    fn interrupt(&mut self, why: &str) {
        let text = format!("copying was interrupted and starts again: {why}");
        self.interruption = Some(Interruption {
            problem: Problem::new(Severity::Missing, "copying", text),
            at: Instant::now(),
        });
        self.work = Work::None;
    }

    /// Notes the phase, and what it waits for.
    fn note_phase(&mut self, notice: Notice, is_wrong_source: bool, drain: Option<Drain>) {
        let now = Timestamp::now();
        let report = &mut self.reporter.report;
        if notice == Notice::Drill && !report.open {
            report.drills += 1;
            report.was_drill = true;
        }
        report.open = report.mark.state == State::Leads || notice == Notice::Drill;

        // A short interruption is no reason to leave the phases of copying.
        let is_gone = report
            .source_seen
            .is_none_or(|seen| now.duration_since(seen) > SOURCE_GONE_AFTER);
        let is_copying =
            matches!(self.work, Work::Copying(_)) && self.clients.settings.spec.role == MirrorRole::Standby;
        let is_brief = notice == Notice::SourceGone && !is_gone && !is_wrong_source && is_copying;
        let shown = if is_brief { Notice::Copying } else { notice };

        let is_caught_up = report
            .complete_until
            .is_some_and(|until| now.duration_since(until) < MAX_MIRRORING_LAG);
        report.phase = match notices::phase(shown) {
            Some(phase) => phase,
            None if is_caught_up => MirrorPhase::Mirroring,
            None => MirrorPhase::CatchingUp,
        };

        let is_blocked = notice == Notice::Draining || (notice == Notice::SourceGone && is_wrong_source);
        report.awaits_write_block =
            notice == Notice::Draining && drain == Some(Drain::RejectsWrites) && report.blocks_switch.is_none();
        report.next = match &report.blocks_switch {
            Some(problem) if is_blocked => format!("fix: {problem}"),
            _ if report.awaits_write_block => notices::AWAITS_WRITE_BLOCK.to_owned(),
            _ => notices::next_action(shown).to_owned(),
        };
    }
}
