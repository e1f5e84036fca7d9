//! The ACLs of a user, under each of its names in Kafka. Pure.

use super::cache::UserCache;
use super::foreign_access::Others;
use super::principals::{bindings_of, principal};
use crate::api::{KafkaUser, Pattern, UserAuthenticationType};
use crate::kafka::AclBinding;
use crate::planner::acl::batches::PrincipalAcls;
use crate::planner::acl::fence;
use std::collections::BTreeSet;

/// All ACLs that Kafka should have under this name: those that the resource lists, and those that were there before it.
/// Writes to `closed` topics are denied.
pub fn wanted(user: &KafkaUser, others: Option<&Others>, closed: &[Pattern], name: &str) -> BTreeSet<AclBinding> {
    let mut all = bindings_of(user, name);
    let others = others.into_iter().flat_map(|others| &others.acls);
    all.extend(others.map(|acl| AclBinding {
        principal: format!("User:{name}"),
        ..acl.clone()
    }));
    all.extend(fence::denials(&format!("User:{name}"), &all, closed));
    all
}

/// The user's ACLs under each of its names. A user with certificates has two names during a rotation.
pub fn grants(user: &KafkaUser, cached: &UserCache, closed: &[Pattern]) -> Vec<PrincipalAcls> {
    let (with, without) = match &cached.own {
        Some(own) if user.spec.authentication.kind == UserAuthenticationType::Mtls => own.rotation.generations(),
        _ => (vec![1], Vec::new()),
    };
    let full = with.into_iter().map(|generation| {
        let name = principal(user, generation);
        let wanted = wanted(user, cached.others.as_ref(), closed, &name);
        PrincipalAcls::of(&format!("User:{name}"), &wanted)
    });
    let empty = without
        .into_iter()
        .map(|generation| PrincipalAcls::none(&format!("User:{}", principal(user, generation))));
    full.chain(empty).collect()
}
