//! Numbers every write of the operator, to the API server or to Kafka, and injects a fault at one of them.

use std::sync::{Mutex, MutexGuard, OnceLock};
use tokio::sync::Notify;

/// What happens at the chosen write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The operator is killed before the write is carried out.
    KillBefore,
    /// The write is carried out, but the operator is killed before it gets the answer.
    KillUnanswered,
    /// The operator is killed after the answer, before its next request.
    KillAfter,
    /// The write isn't carried out, and the answer has this status.
    Refuse(u16),
    /// The write is carried out, but the connection breaks before the answer.
    LoseAnswer,
}

/// How to answer a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Passage {
    Free,
    /// The operator was killed: the request never gets an answer.
    Closed,
    Struck(Fault),
}

#[derive(Default)]
struct State {
    plan: Option<(usize, Fault)>,
    /// A fault for the next write whose description contains this text.
    awaited: Option<(&'static str, Fault)>,
    trace: Vec<String>,
    dead: bool,
}

/// All requests of the operator pass here.
#[derive(Default)]
pub struct Gate {
    state: Mutex<State>,
    death: Notify,
    /// Called before each write, when all earlier ones have taken effect.
    observer: OnceLock<Box<dyn Fn() + Send + Sync>>,
}

impl Gate {
    pub fn new(plan: Option<(usize, Fault)>) -> Self {
        Self {
            state: Mutex::new(State {
                plan,
                ..State::default()
            }),
            ..Self::default()
        }
    }

    /// Injects the fault at the write with that number.
    pub fn arm(&self, fault: (usize, Fault)) {
        self.lock().plan = Some(fault);
    }

    /// Injects the fault at the next write whose description contains the text.
    pub fn arm_at(&self, text: &'static str, fault: Fault) {
        self.lock().awaited = Some((text, fault));
    }

    pub fn observe(&self, observer: impl Fn() + Send + Sync + 'static) {
        assert!(self.observer.set(Box::new(observer)).is_ok());
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// Called for a request that changes nothing.
    pub fn read(&self) -> Passage {
        if self.lock().dead { self.die() } else { Passage::Free }
    }

    /// Called for a request that changes something.
    pub fn write(&self, what: String) -> Passage {
        if let Some(observer) = self.observer.get() {
            observer();
        }

        let mut state = self.lock();
        if state.dead {
            drop(state);
            return self.die();
        }

        if let Some((_, fault)) = state
            .awaited
            .take_if(|(text, _)| what.contains(*text) && !what.contains("dryRun"))
        {
            state.plan = Some((state.trace.len() + 1, fault));
        }
        state.trace.push(what);

        let Some((_, fault)) = state.plan.filter(|(number, _)| *number == state.trace.len()) else {
            return Passage::Free;
        };
        state.dead = matches!(fault, Fault::KillBefore | Fault::KillUnanswered | Fault::KillAfter);
        drop(state);

        match fault {
            Fault::KillBefore => self.die(),
            fault => Passage::Struck(fault),
        }
    }

    /// Notifies the driver that the operator was killed.
    pub fn die(&self) -> Passage {
        self.death.notify_one();
        Passage::Closed
    }

    /// Waits until the operator is killed.
    pub async fn death(&self) {
        self.death.notified().await;
    }

    pub fn is_dead(&self) -> bool {
        self.lock().dead
    }

    /// Lets a new process send requests.
    pub fn revive(&self) {
        self.lock().dead = false;
    }

    /// The number of writes so far, including rejected ones.
    pub fn writes(&self) -> usize {
        self.lock().trace.len()
    }

    pub fn trace(&self) -> Vec<String> {
        self.lock().trace.clone()
    }
}
