//! The tasks of one cluster's probe: one for its topic, and two for each broker. They end when this is dropped.

use super::access::Access;
use super::state::Shared;
use super::targets::Targets;
use super::{listeners, topic, writes};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio_util::task::AbortOnDropHandle;

type Task = AbortOnDropHandle<()>;

pub struct ClusterProbe {
    pub shared: Arc<Shared>,
    /// If it's off, it only deletes its topic.
    is_on: bool,
    _topic: Task,
    writes: BTreeMap<i32, Task>,
    /// By broker and process.
    listeners: BTreeMap<(i32, String), Task>,
}

impl ClusterProbe {
    pub fn start(access: Access, is_on: bool, clock: fn() -> Timestamp) -> Self {
        let shared = Arc::new(Shared::new(access, clock));
        Self {
            _topic: spawn(topic::run(Arc::clone(&shared), is_on)),
            shared,
            is_on,
            writes: BTreeMap::new(),
            listeners: BTreeMap::new(),
        }
    }

    pub fn set_access(&self, access: Access) {
        let mut state = self.shared.state();
        access.client.use_brokers(state.targets.endpoints.clone());
        state.access = Arc::new(access);
    }

    /// The checks of the brokers that haven't changed go on, with their connections.
    pub fn set_targets(&mut self, targets: &Targets) {
        let shared = &self.shared;
        let mut state = shared.state();
        let is_broker = |id: &i32| targets.brokers.contains_key(id);

        // A task that was just ended may still have recorded something.
        state.results.brokers.retain(|id, _| is_broker(id));
        state.counters.writes.retain(|id, _| is_broker(id));
        state.counters.listeners.retain(|(id, _), _| is_broker(id));
        state.working.retain(|id| targets.process(*id).is_some());
        if state.targets == *targets {
            return;
        }

        state.access.client.use_brokers(targets.endpoints.clone());
        state.targets.clone_from(targets);
        shared.refresh.notify_one();
        if !self.is_on {
            return;
        }

        self.writes.retain(|id, _| is_broker(id));
        self.listeners
            .retain(|(id, process), _| targets.process(*id) == Some(process));
        for (&id, process) in &targets.brokers {
            let writing = self.writes.entry(id);
            writing.or_insert_with(|| spawn(writes::run(Arc::clone(shared), id)));

            if let Some(process) = process {
                state.results.set_process(id, process, shared.now().at);
                let checking = self.listeners.entry((id, process.clone()));
                checking.or_insert_with(|| spawn(listeners::run(Arc::clone(shared), id)));
            }
        }
    }
}

fn spawn(task: impl Future<Output = ()> + Send + 'static) -> Task {
    AbortOnDropHandle::new(tokio::spawn(task))
}
