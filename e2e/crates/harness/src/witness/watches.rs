//! The witness of a suite: which clusters it watches, what the tests expect, and the test that ends the suite.

use super::alarms::Expected;
use super::client::Client;
use super::judge::{self, Excuse};
use super::observer::Observer;
use super::timeline::{self, Second, Timeline, View};
use crate::{Context, Report};
use anyhow::{Context as _, Result, ensure};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

const TEST: &str = "the status agrees with the witness";

/// Time between two views, unless a suite needs them more often.
const VIEW_INTERVAL: Duration = Duration::from_secs(5);

/// Clones share their notes.
#[derive(Clone)]
pub struct Witness<'a> {
    context: &'a Context,
    view_interval: Duration,
    state: Arc<Mutex<State<'a>>>,
}

#[derive(Default)]
struct State<'a> {
    watches: Vec<Watch<'a>>,
    finished: Vec<Timeline>,
    excuses: Vec<Excuse>,
    /// Why views are missing.
    errors: Vec<String>,
}

struct Watch<'a> {
    namespace: String,
    cluster: String,
    begun: Second,
    client: Client<'a>,
    observer: Observer,
}

/// A disagreement is expected until this is dropped.
#[must_use = "the expectation ends when it is dropped"]
pub struct Expectation<'a> {
    witness: Witness<'a>,
    position: usize,
}

impl<'a> Witness<'a> {
    /// A witness that watches nothing yet.
    pub fn new(context: &'a Context) -> Self {
        Self::observing_every(context, VIEW_INTERVAL)
    }

    pub fn observing_every(context: &'a Context, view_interval: Duration) -> Self {
        Self {
            context,
            view_interval,
            state: Arc::default(),
        }
    }

    /// Starts to watch a cluster that is ready, unless that namespace is watched already. It does nothing on the caller's
    /// own Kubernetes, where Prometheus can't reach the operator.
    pub fn watch(&self, namespace: &str, cluster: &str) -> Result<()> {
        if !self.context.is_local() || self.client(namespace).is_ok() {
            return Ok(());
        }

        let observer =
            Observer::start(self.context, namespace, cluster, self.view_interval).context("observe the status")?;
        let client = Client::start(self.context, namespace, cluster).context("start the witness")?;

        self.state().watches.push(Watch {
            namespace: namespace.to_owned(),
            cluster: cluster.to_owned(),
            begun: timeline::now(),
            client,
            observer,
        });
        Ok(())
    }

    pub fn client(&self, namespace: &str) -> Result<Client<'a>> {
        self.read_watch(namespace, |watch| watch.client.clone())
    }

    /// What people have seen of the namespace's cluster since then.
    pub fn views_since(&self, namespace: &str, since: jiff::Timestamp) -> Result<Vec<View>> {
        self.read_watch(namespace, |watch| watch.observer.views_since(since.as_second()))
    }

    fn read_watch<T>(&self, namespace: &str, read: impl FnOnce(&Watch<'a>) -> T) -> Result<T> {
        let state = self.state();
        let watch = state.watches.iter().find(|watch| watch.namespace == namespace);
        watch
            .map(read)
            .with_context(|| format!("namespace {namespace} has no witness"))
    }

    /// Stops watching, and keeps the notes. Call it before a watched namespace is deleted, because they are in a pod's log.
    pub fn leave(&self) -> Result<()> {
        let mut state = self.state();

        for watch in std::mem::take(&mut state.watches) {
            let ended = timeline::now();
            let notes = watch.observer.finish()?;
            state.errors.extend(notes.last_error.map(|error| format!("{error:#}")));

            state.finished.push(Timeline {
                cluster: format!("{}/{}", watch.namespace, watch.cluster),
                begun: watch.begun,
                ended,
                probes: watch.client.probes()?,
                views: notes.views,
            });
            watch.client.delete_pod()?;
        }
        Ok(())
    }

    /// Allows a disagreement, without requiring it. `why` continues the words "as expected because".
    pub fn expect(&self, expected: Expected, why: &'static str) -> Expectation<'a> {
        let mut state = self.state();
        let position = state.excuses.len();
        state.excuses.push(Excuse {
            expected,
            why,
            from: timeline::now(),
            until: Second::MAX,
        });

        Expectation {
            witness: self.clone(),
            position,
        }
    }

    /// Stops watching, and adds the test that fails on a disagreement. It runs whatever `--only` selects.
    pub fn judge(&self, report: &mut Report) {
        let state = self.state();
        let has_watched = !state.watches.is_empty() || !state.finished.is_empty();
        drop(state);

        if has_watched {
            report.prerequisite(TEST, || self.agrees());
        } else {
            report.skip(TEST, "it has watched no cluster");
        }
    }

    fn agrees(&self) -> Result<()> {
        self.leave()?;
        let state = self.state();
        let verdict = judge::judge(&state.finished, &state.excuses);

        println!("          {verdict}");
        for disagreement in &verdict.disagreements {
            println!("          {disagreement}");
        }

        ensure!(
            verdict.has_enough_observations(),
            "only {} of {} s were observed: {:?}",
            verdict.observed,
            verdict.watched,
            state.errors
        );

        let complaints: Vec<&str> = verdict.unexpected().map(|found| found.complaint.as_str()).collect();
        ensure!(complaints.is_empty(), "{}", complaints.join(" | "));
        Ok(())
    }

    fn state(&self) -> MutexGuard<'_, State<'a>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Expectation<'_> {
    fn drop(&mut self) {
        if let Some(excuse) = self.witness.state().excuses.get_mut(self.position) {
            excuse.until = timeline::now();
        }
    }
}
