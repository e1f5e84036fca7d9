//! A thread that notes what people see of one cluster, again and again.

use super::alerts::Alerts;
use super::status::Status;
use super::timeline::{self, Second, View};
use crate::Context;
use anyhow::{Result, anyhow};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

/// The thread ends soon after this is dropped.
pub struct Observer {
    /// Nothing is sent. The thread notices when the channel closes.
    running: Sender<()>,
    thread: JoinHandle<()>,
    notes: Arc<Mutex<Notes>>,
}

#[derive(Default)]
pub struct Notes {
    pub views: Vec<View>,
    /// Why the last missing view is missing.
    pub last_error: Option<anyhow::Error>,
}

struct Sources {
    context: Context,
    namespace: String,
    cluster: String,
    status: Status,
    alerts: Alerts,
}

impl Observer {
    pub fn start(context: &Context, namespace: &str, cluster: &str, interval: Duration) -> Result<Self> {
        let mut sources = Sources {
            context: Context::new(context.target().clone())?,
            namespace: namespace.to_owned(),
            cluster: cluster.to_owned(),
            status: Status::watch(context, namespace, cluster)?,
            alerts: Alerts::start(context)?,
        };

        let notes: Arc<Mutex<Notes>> = Arc::default();
        let shared = Arc::clone(&notes);
        let (running, closed) = mpsc::channel();
        let thread = thread::spawn(move || {
            while closed.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
                match sources.view() {
                    Ok(view) => lock(&shared).views.push(view),
                    Err(error) => lock(&shared).last_error = Some(error),
                }
            }
        });
        Ok(Self { running, thread, notes })
    }

    pub fn views_since(&self, since: Second) -> Vec<View> {
        let notes = lock(&self.notes);
        notes.views.iter().filter(|view| view.time >= since).cloned().collect()
    }

    pub fn finish(self) -> Result<Notes> {
        drop(self.running);
        self.thread
            .join()
            .map_err(|_| anyhow!("observing the status crashed"))?;

        let notes = std::mem::take(&mut *lock(&self.notes));
        Ok(notes)
    }
}

fn lock(notes: &Mutex<Notes>) -> MutexGuard<'_, Notes> {
    notes.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Sources {
    fn view(&mut self) -> Result<View> {
        let alerts = self.alerts.current(&self.context, &self.namespace, &self.cluster)?;
        let time = timeline::now();
        let shown = self.status.current(&self.context)?;

        Ok(View {
            time,
            headline: shown.headline,
            columns: shown.columns,
            alerts,
        })
    }
}
