//! Which mirror may copy into which topics. A mirror keeps what `status.ownedTopics` lists, so that no new mirror
//! stops it. Topics without an owner go to the oldest mirror that asks for them. No topic has two owners. Pure.

use kube::ResourceExt;
use productionkafka_api::{KafkaMirror, Pattern, PatternType};
use productionkafka_decisions::model::Finding;
use productionkafka_decisions::stored::mirror_topics;
use std::sync::Arc;

/// A mirror and its topics.
pub struct Ownership {
    pub mirror: Arc<KafkaMirror>,
    /// All its copies; or, if `spec.topics` is rejected, those that it had before.
    pub topics: Vec<Pattern>,
    /// Why `spec.topics` is rejected.
    pub rejection: Option<Finding>,
}

impl Ownership {
    /// The mirror as it runs: with the topics that it owns, and all other fields as they are written.
    pub fn effective(&self) -> KafkaMirror {
        let mut mirror = KafkaMirror::clone(&self.mirror);
        if self.rejection.is_some() {
            let prefix = self.mirror.spec.topic_prefix.as_deref();
            mirror.spec.topics = self.topics.iter().filter_map(|copy| copy.without(prefix)).collect();
        }
        mirror
    }
}

/// The mirrors of a cluster that aren't being deleted, the oldest first.
pub fn of(mirrors: &[Arc<KafkaMirror>]) -> Vec<Ownership> {
    let mut present: Vec<&Arc<KafkaMirror>> = mirrors.iter().collect();
    present.retain(|mirror| mirror.metadata.deletion_timestamp.is_none());
    present.sort_by_key(|mirror| (mirror.creation_timestamp(), mirror.name_any()));

    let mut all: Vec<Ownership> = Vec::new();
    for mirror in present {
        all.push(Ownership {
            mirror: Arc::clone(mirror),
            topics: owned_before(mirror),
            rejection: None,
        });
    }

    // The newest comes first, so that the oldest keeps a pattern that several have.
    all.reverse();
    each_with_others(&mut all, give_up_shared);
    all.reverse();

    each_with_others(&mut all, claim);
    all
}

fn each_with_others(all: &mut Vec<Ownership>, change: fn(&mut Ownership, &[Ownership])) {
    for index in 0..all.len() {
        let mut owner = all.remove(index);
        change(&mut owner, all);
        all.insert(index, owner);
    }
}

/// What the mirror has owned so far, without topics that it no longer asks for.
fn owned_before(mirror: &KafkaMirror) -> Vec<Pattern> {
    let copies = mirror.spec.copies();
    let mut owned = mirror_topics::owned(mirror);
    owned.retain(|topic| copies.iter().any(|copy| copy.overlaps(topic)));
    owned
}

/// Stored statuses may list overlapping topics, which would copy records twice. The narrower pattern yields, so that
/// each topic is still copied.
fn give_up_shared(owner: &mut Ownership, others: &[Ownership]) {
    let taken = || others.iter().flat_map(|other| &other.topics);
    owner.topics.retain(|topic| !taken().any(|wider| wider.covers(topic)));
}

fn claim(owner: &mut Ownership, others: &[Ownership]) {
    let copies = owner.mirror.spec.copies();
    let new = copies.iter().filter(|topic| !owner.topics.contains(topic));
    match overlap(new, others) {
        Some(text) => {
            let message = format!("{text}: remove it from one of them");
            owner.rejection = Some(Finding::error("spec.topics", message));
        }
        None => owner.topics = copies,
    }
}

/// Describes the first of these patterns that overlaps with one of another mirror.
fn overlap<'a>(mut topics: impl Iterator<Item = &'a Pattern>, others: &[Ownership]) -> Option<String> {
    topics.find_map(|topic| {
        others.iter().find_map(|other| {
            let owned = other.topics.iter().find(|owned| owned.overlaps(topic))?;
            let text = format!(
                "KafkaMirror {} already copies {}",
                other.mirror.name_any(),
                shown(owned)
            );
            Some(if owned == topic {
                text
            } else {
                format!("{text}, which overlaps with {}", shown(topic))
            })
        })
    })
}

fn shown(pattern: &Pattern) -> String {
    match pattern.pattern_type {
        PatternType::Literal => pattern.name.clone(),
        PatternType::Prefixed => format!("{}*", pattern.name),
    }
}
