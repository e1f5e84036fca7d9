//! Decides who gets a name in Kafka when its user is deleted and another resource asks for the same name. Pure.
//!
//! Applications keep their access only if that resource can take over: it is valid, has the same authentication, and brings
//! a password that replaces the old one. Otherwise the access is revoked first, because the user may have been deleted for a
//! leaked password.

use super::Reconciliation;
use super::cache::UserCache;
use super::principals::{has_finalizer, name_of};
use crate::api::{KafkaUser, UserAuthenticationType};
use crate::controller::resource::ReadyState;
use kube::ResourceExt;
use std::collections::{BTreeMap, HashMap, HashSet};

/// Failures in a row after which a revocation doesn't wait for a successor any longer.
const ATTEMPTS: u32 = 3;

impl Reconciliation<'_> {
    /// Notes which users have to wait until the access of a deleted one is revoked.
    pub(super) fn note_predecessors(&mut self) {
        let deleted = self
            .leaving
            .iter()
            .filter(|user| has_finalizer(user) && self.is_applied(user));
        let deleted: HashMap<String, &KafkaUser> = deleted.map(|user| (name_of(user), user.as_ref())).collect();
        for user in &self.staying {
            let Some(cached) = self.cache.users.get_mut(&user.name_any()) else {
                continue;
            };
            let former = deleted.get(&name_of(user)).filter(|_| cached.others.is_none());
            let former = former.filter(|former| cached.waits_for.is_some() || !can_take_over(user, cached, former));
            cached.waits_for = former.map(|former| former.name_any());
        }
    }

    /// Notes which users are rejected.
    pub(super) fn note_rejections(&mut self, ready_states: &BTreeMap<String, ReadyState>) {
        for (name, cached) in &mut self.cache.users {
            let ready_state = ready_states.get(name);
            cached.rejection = ready_state.filter(|state| state.is_refused()).map(ReadyState::reason);
        }
    }

    /// Names in Kafka that the users who stay have taken over.
    pub(super) fn names_in_use(&self) -> HashSet<String> {
        let applied = self.staying.iter().filter(|user| self.is_applied(user));
        applied.map(|user| name_of(user)).collect()
    }

    fn is_applied(&self, user: &KafkaUser) -> bool {
        self.cache
            .users
            .get(&user.name_any())
            .is_some_and(|cached| cached.others.is_some())
    }
}

fn can_take_over(user: &KafkaUser, cached: &UserCache, former: &KafkaUser) -> bool {
    let authentication = &user.spec.authentication;
    let has_password = authentication.password_from.is_some() || cached.own.is_some();
    authentication.kind == former.spec.authentication.kind
        && (has_password || authentication.kind != UserAuthenticationType::ScramSha512)
        && // One that has only waited for its name is checked once it gets that.
cached.rejection.is_none_or(|reason| reason == "NameTaken")
        && cached.failures < ATTEMPTS
        && cached.finalizer_failed_at.is_none()
}
