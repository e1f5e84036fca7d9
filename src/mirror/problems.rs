//! What isn't copied, and what somebody has to do about it.

use super::report::LISTED;
use crate::kafka::KafkaError;
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, MutexGuard, PoisonError};

#[derive(Default)]
pub struct Problems(Mutex<Lists>);

#[derive(Default)]
struct Lists {
    /// Problems that may end, by what they are about.
    present: BTreeMap<String, String>,
    /// Records that are missing for good. The oldest come first.
    lasting: VecDeque<String>,
}

impl Problems {
    /// Continues with the problems of an earlier process.
    pub fn new(lasting: Vec<String>) -> Self {
        let lists = Lists {
            lasting: lasting.into(),
            ..Lists::default()
        };
        Self(Mutex::new(lists))
    }

    fn lists(&self) -> MutexGuard<'_, Lists> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reports a problem until it's solved. A second one about the same thing replaces the first.
    pub fn report(&self, about: &str, text: &str) {
        let before = self.lists().present.insert(about.to_owned(), text.to_owned());
        if before.as_deref() != Some(text) {
            tracing::warn!(about, "{text}");
        }
    }

    pub fn solve(&self, about: &str) {
        self.lists().present.remove(about);
    }

    /// Reports records that are missing for good.
    pub fn lose(&self, text: String) {
        tracing::warn!("{text}");
        let lasting = &mut self.lists().lasting;
        lasting.push_back(text);
        if lasting.len() > LISTED {
            lasting.pop_front();
        }
    }

    pub fn forget_losses(&self) {
        self.lists().lasting.clear();
    }

    pub fn losses(&self) -> Vec<String> {
        self.lists().lasting.iter().cloned().collect()
    }

    pub fn present(&self) -> Vec<String> {
        self.lists().present.values().take(LISTED).cloned().collect()
    }
}

/// The message for the other cluster, or one of its brokers, if a request fails.
pub fn no_answer(who: &str, error: &KafkaError) -> String {
    format!(
        "{who} doesn't answer: {}; check its address and credentials in spec.source, firewalls, and that \
         spec.source.morePorts lists the other ports of its brokers",
        error.explain()
    )
}
