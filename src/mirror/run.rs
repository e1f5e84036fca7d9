//! The mirror's process: follows its role, starts and stops the work that belongs to it, and reports.

use super::clients::Clients;
use super::mirror_maker;
use super::notices::{self, NoticeReport};
use super::overrides;
use super::peer::{Mirrors, Observation, PeerWatch};
use super::problems::{Problem, SOURCE, Severity};
use super::report::{Engine, PendingDecision};
use super::report_topic::ReportError;
use super::reporter::Reporter;
use super::roles::{self, Mark, Notice, Peer, Situation, State, Step};
use super::session::{Drain, Session, Summary, Terms};
use super::settings::Settings;
use super::work::{Idle, Reason, Work};
use crate::api::{MirrorPhase, MirrorRole, PromotionEffect};
use crate::kafka::KafkaError;
use crate::kafka::bootstrap::ConnectionError;
use crate::runtime::shutdown::Shutdown;
use jiff::{SignedDuration, Timestamp};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use thiserror::Error;
use tokio::time::{Instant, sleep};

/// Time between two decisions.
const TURN: Duration = Duration::from_millis(250);
/// Pause after copying was interrupted.
const PAUSE: Duration = Duration::from_secs(1);
/// The other cluster counts as gone if it hasn't answered for this time.
const GONE: SignedDuration = SignedDuration::from_secs(10);
/// The phase is `Mirroring` while the copy is less old.
const NEAR: SignedDuration = SignedDuration::from_secs(10);

#[derive(Debug, Error)]
pub enum RunError {
    #[error(transparent)]
    Connection(#[from] ConnectionError),
    #[error(transparent)]
    Report(#[from] ReportError),
}

/// Runs until a shutdown is requested, or another pod replaces this one. `tls` and `source` are folders with the credentials
/// for the two clusters.
pub async fn run(settings: Settings, tls: &Path, source: &Path, shutdown: &Shutdown) -> Result<(), RunError> {
    run_until(Clients::new(settings, tls, source).await?, shutdown.requested()).await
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
    marked: Instant,
    /// Since when the other cluster has accepted no writes.
    closed: Option<Timestamp>,
    /// Why copying was interrupted, and when.
    interruption: Option<(Problem, Instant)>,
}

/// The other cluster, as far as it counts for a decision.
struct Other {
    /// `None` if it can't be reached, or is the wrong cluster.
    mirrors: Option<Mirrors>,
    is_wrong: bool,
    problems: Vec<Problem>,
}

impl Mirror {
    async fn start(clients: Arc<Clients>) -> Result<Self, ReportError> {
        let reporter = Reporter::start(Arc::clone(&clients)).await?;
        Ok(Self {
            marked: Instant::now(),
            peer: PeerWatch::start(Arc::clone(&clients), reporter.report.cluster_id.clone()),
            clients,
            reporter,
            work: Work::None,
            closed: None,
            interruption: None,
        })
    }

    async fn follow_role(&mut self) -> ReportError {
        loop {
            let observation = self.peer.last.borrow().clone();
            let turn = match observation.filter(|observation| observation.begun >= self.marked) {
                Some(observation) => self.turn(observation).await,
                None => Ok(()),
            };
            if let Err(error) = turn {
                return error;
            }
            if let Err(error) = self.reporter.write_if_due().await {
                return error;
            }
            sleep(TURN).await;
        }
    }

    async fn turn(&mut self, observation: Observation) -> Result<(), ReportError> {
        let mut other = self.identify(observation);
        let drain = self.drain(other.mirrors.as_ref());
        if let Work::Copying(session) = &mut self.work {
            session.set_drain(drain);
            if let Some(error) = session.failure().await {
                self.interrupt(&error);
            }
        }
        let summary = self.work.summary();
        let is_drained = summary.is_drained && !other.problems.iter().any(Problem::blocks_switch);
        let step = roles::next(&self.situation(other.mirrors.as_ref(), is_drained));
        if let Some(mark) = step.mark {
            return self.adopt(mark, step.notice).await;
        }
        if summary.is_checked {
            self.interruption = None;
        }
        other
            .problems
            .extend(self.interruption.iter().map(|(problem, _)| problem.clone()));
        self.note_undecided(&other, &summary);
        self.reporter.update(summary, std::mem::take(&mut other.problems));
        self.say(step.notice, other.is_wrong);
        self.choose_work(step, &other).await
    }

    /// Checks that the other cluster is the same as before, and not this one.
    fn identify(&mut self, observation: Observation) -> Other {
        let report = &mut self.reporter.report;
        let mut wrong = None;
        match observation.cluster {
            Some((id, _)) if id == report.cluster_id => {
                wrong = Some(format!(
                    "nothing is copied: the cluster in spec.source is this cluster itself ({id}); correct its address"
                ));
            }
            Some((id, _)) if !report.source_id.is_empty() && id != report.source_id => {
                wrong = Some(format!(
                    "nothing is copied: the cluster in spec.source has another cluster id ({id}) than before ({}); correct its \
                     address, or accept the new cluster with a new spec.acknowledge",
                    report.source_id
                ));
            }
            Some((id, at)) => (report.source_id, report.source_seen) = (id, Some(at)),
            None => {}
        }
        let is_wrong = wrong.is_some();
        let mirrors = wrong.map_or(observation.mirrors, Err);
        let problems = match &mirrors {
            Ok(mirrors) => mirrors.problems(&report.topics),
            Err(text) => vec![Problem::new(Severity::Missing, SOURCE, text.clone())],
        };
        Other {
            mirrors: mirrors.ok(),
            is_wrong,
            problems,
        }
    }

    /// What a takeover without a loss waits for, if one is wanted and the other cluster allows it.
    fn drain(&mut self, mirrors: Option<&Mirrors>) -> Option<Drain> {
        let peer = mirrors.map(|mirrors| mirrors.peer.as_ref());
        let is_closed = peer
            .flatten()
            .is_some_and(|peer| peer.mark.state != State::Leads && !peer.open);
        self.closed = is_closed.then(|| self.closed.unwrap_or_else(Timestamp::now));
        if self.clients.settings.spec.role != MirrorRole::Primary {
            return None;
        }
        peer?.map_or(Some(Drain::Quiet), |_| self.closed.map(Drain::Closed))
    }

    fn situation(&self, mirrors: Option<&Mirrors>, is_drained: bool) -> Situation {
        let (report, spec) = (&self.reporter.report, &self.clients.settings.spec);
        Situation {
            mark: report.mark,
            role: spec.role,
            loss: spec.promotion.loss,
            is_used: report.accepted.as_ref() == Some(&spec.promotion.request),
            peer: match mirrors.map(|mirrors| &mirrors.peer) {
                None => Peer::Unreachable,
                Some(None) => Peer::Foreign,
                // It was closed, and has given up waiting because this mirror was deleted and created again. It may still have
                // records that are missing here.
                Some(Some(peer))
                    if spec.role == MirrorRole::Primary
                        && peer.mark.state == State::Follows
                        && peer.primary_epoch > report.primary_epoch =>
                {
                    Peer::Known(Mark {
                        state: State::Closed,
                        ..peer.mark
                    })
                }
                Some(Some(peer)) => Peer::Known(peer.mark),
            },
            is_drained,
            has_priority: report.cluster_id < report.source_id,
        }
    }

    fn note_undecided(&mut self, other: &Other, summary: &Summary) {
        let undecided = &mut self.reporter.report.undecided;
        if other.is_wrong {
            *undecided = Some(PendingDecision::OtherSource);
        } else if summary.is_diverged {
            *undecided = Some(PendingDecision::Divergence);
        } else if summary.is_checked {
            *undecided = None;
        }
    }

    /// Stores a new mark. Only then does anything follow from it.
    async fn adopt(&mut self, mark: Mark, notice: Notice) -> Result<(), ReportError> {
        tracing::info!(?mark, "the role of this cluster changes");
        if mark.state != self.reporter.report.mark.state {
            self.work.stop().await;
            self.reporter.update(Summary::default(), Vec::new());
        }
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
        let (report, promotion) = (&mut self.reporter.report, &self.clients.settings.spec.promotion);
        if mark.state == State::Leads {
            (report.primary_epoch, report.is_new, report.effect) = (mark.epoch, false, PromotionEffect::default());
            (report.complete_until, report.counted_at, report.behind) = (None, None, Vec::new());
        }
        if roles::uses_up(mark, promotion.loss) {
            report.accepted = Some(promotion.request.clone());
        }
        report.mark = mark;
        self.say(notice, false);
        self.reporter.write().await?;
        self.marked = Instant::now();
        Ok(())
    }

    /// Aborts a transaction that an earlier pod has left open, so that readers don't wait for it, and restores the settings of
    /// the copies.
    async fn prepare_for_writes(&self) -> Result<(), KafkaError> {
        let clients = &self.clients;
        let aborted = clients.target.start_producer(&clients.settings.own_name()).await;
        overrides::restore(clients).await.and(aborted.map(drop))
    }

    async fn choose_work(&mut self, step: Step, other: &Other) -> Result<(), ReportError> {
        let (report, mirrors) = (&self.reporter.report, other.mirrors.as_ref());
        let peer = mirrors.and_then(|mirrors| Some(mirrors.peer.as_ref()?.mirror.clone()));
        if step.copies {
            let terms = Terms {
                source_id: report.source_id.clone(),
                primary_epoch: report.primary_epoch,
                peer: peer.filter(|_| report.primary_epoch > 0),
                accepts_divergence: report.accepted_divergence == Some(report.primary_epoch),
                excluded: mirrors.map(|mirrors| mirrors.prefixes.clone()).unwrap_or_default(),
            };
            return self.copy(terms).await;
        }
        // The broker with the peer's report may be the only one that doesn't answer.
        let may_continue = matches!(step.notice, Notice::SourceGone | Notice::Claiming) && !other.is_wrong;
        let reason = match (report.mark.state, peer, &self.work) {
            (_, _, Work::Copying(_)) if may_continue => return Ok(()),
            (State::Leads, ..) => Reason::Primary,
            (_, Some(peer), _)
                if step.notice == Notice::Replaced && report.accepted_divergence != Some(report.primary_epoch) =>
            {
                Reason::Replaced(peer)
            }
            _ => Reason::Waiting,
        };
        if !matches!(&self.work, Work::Idle(idle) if idle.reason == reason) {
            self.work.stop().await;
            if !self.fence_mirror_maker().await? {
                return Ok(());
            }
            self.interruption = None;
            self.work = Work::Idle(Idle::start(Arc::clone(&self.clients), reason));
        }
        Ok(())
    }

    async fn copy(&mut self, terms: Terms) -> Result<(), ReportError> {
        let is_paused = self.interruption.as_ref().is_some_and(|(_, at)| at.elapsed() < PAUSE);
        if is_paused || matches!(&self.work, Work::Copying(session) if *session.terms() == terms) {
            return Ok(());
        }
        self.work.stop().await;
        if !self.fence_mirror_maker().await? {
            return Ok(());
        }
        let clients = Arc::clone(&self.clients);
        match clients.target.start_producer(&clients.settings.own_name()).await {
            Ok(producer) => {
                if clients.settings.mirror_maker.is_some() {
                    self.reporter.report.engine = Engine::MirrorMaker;
                }
                // A pod that was replaced finds that out here, and ends before it copies anything.
                self.reporter.write().await?;
                self.work = Work::Copying(Session::start(clients, producer, terms, &self.reporter.report));
            }
            Err(error) => self.interrupt(&error.explain()),
        }
        Ok(())
    }

    /// Makes sure that MirrorMaker doesn't copy, and that the positions say how far it has. Returns false if that has to be tried again.
    async fn fence_mirror_maker(&mut self) -> Result<bool, ReportError> {
        if self.reporter.report.engine == Engine::BuiltIn {
            return Ok(true);
        }
        // Each report shows that this pod wasn't replaced. The second one also saves the losses.
        self.reporter.write().await?;
        let clients = Arc::clone(&self.clients);
        let fenced = async {
            Ok((
                clients.target.start_producer(&clients.settings.own_name()).await?,
                mirror_maker::fence(&clients).await?,
            ))
        };
        let fenced = fenced.await;
        self.reporter.write().await?;
        let stored = match fenced {
            Ok((mut producer, positions)) => mirror_maker::commit(&clients, &mut producer, &positions, None).await,
            Err(error) => Err(error),
        };
        if let Err(error) = &stored {
            let problem = Problem::new(
                Severity::Missing,
                "copying",
                format!("MirrorMaker can't be stopped safely yet: {}", error.explain()),
            );
            self.reporter.report.next = format!("retry: {}", problem.text);
            self.reporter.update(Summary::default(), vec![problem.clone()]);
            self.interruption = Some((problem, Instant::now()));
            sleep(PAUSE).await;
            return Ok(false);
        }
        self.reporter.report.engine = Engine::BuiltIn;
        Ok(true)
    }

    fn interrupt(&mut self, why: &str) {
        let text = format!("copying was interrupted and starts again: {why}");
        self.interruption = Some((Problem::new(Severity::Missing, "copying", text), Instant::now()));
        self.work = Work::None;
    }

    /// Notes the phase, and what it waits for.
    fn say(&mut self, notice: Notice, is_wrong_source: bool) {
        let (report, now) = (&mut self.reporter.report, Timestamp::now());
        report.open = report.mark.state == State::Leads || notice == Notice::Drill;
        let is_gone = report.source_seen.is_none_or(|seen| now.duration_since(seen) > GONE);
        // A short interruption is no reason to leave the phases of copying.
        let is_copying =
            matches!(self.work, Work::Copying(_)) && self.clients.settings.spec.role == MirrorRole::Standby;
        let is_brief = notice == Notice::SourceGone && !is_gone && !is_wrong_source && is_copying;
        let NoticeReport { phase, next } = notices::say(if is_brief { Notice::Copying } else { notice });
        let is_near = report
            .complete_until
            .is_some_and(|until| now.duration_since(until) < NEAR);
        report.phase = phase.unwrap_or(if is_near {
            MirrorPhase::Mirroring
        } else {
            MirrorPhase::CatchingUp
        });
        let is_blocked = notice == Notice::Draining || (notice == Notice::SourceGone && is_wrong_source);
        report.next = match report.blocks_switch.as_ref().filter(|_| is_blocked) {
            Some(problem) => format!("fix: {problem}"),
            None => next.to_owned(),
        };
    }
}
