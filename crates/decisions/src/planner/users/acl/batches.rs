//! Chooses the principals whose ACLs the next ACL Job applies. A Job gets ACLs that aren't known to
//! be in Kafka, up to a size limit. If Kafka rejects the ACLs of a principal, each retry waits longer, without
//! delaying other principals.

use crate::model::time::backoff::backoff;
use productionkafka_kafka_client::AclBinding;
use std::collections::hash_map::DefaultHasher;
use std::collections::{BTreeSet, HashMap};
use std::hash::{Hash, Hasher};
use std::time::Duration;

/// Maximum size of a document, in bytes of JSON: a ConfigMap can store 1 MiB, including its metadata.
pub const DOCUMENT: usize = 700_000;
/// Maximum number of documents in one Job.
pub const DOCUMENTS: usize = 8;

const FIRST_RETRY: Duration = Duration::from_secs(10);
const LONGEST_RETRY: Duration = Duration::from_mins(5);

/// The ACLs that a principal should have, identified by their hash.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PrincipalAcls {
    pub principal: String,
    pub hash: u64,
    /// Size of the ACLs in a document, in bytes.
    pub size: usize,
}

impl PrincipalAcls {
    pub fn of(principal: &str, bindings: &BTreeSet<AclBinding>) -> Self {
        Self {
            principal: principal.to_owned(),
            hash: hash(bindings.iter()),
            size: bindings.iter().map(size).sum(),
        }
    }

    /// A principal that should have no ACLs.
    pub fn none(principal: &str) -> Self {
        Self::of(principal, &BTreeSet::new())
    }
}

/// Size of an ACL in a document, in bytes: its strings, which may need escaping, and the names of its fields.
pub fn size(binding: &AclBinding) -> usize {
    const FIELD_NAMES_SIZE: usize = 170;

    let texts = [&binding.principal, &binding.resource_name, &binding.host];
    let escaped_size: usize = texts
        .into_iter()
        .map(|text| text.len() + text.matches(['"', '\\']).count())
        .sum();
    escaped_size + FIELD_NAMES_SIZE
}

/// The principals in Kafka, sorted, with the hash of their ACLs. Works in place, because there may be tens of
/// thousands of ACLs, and they are checked every minute.
pub fn by_principal(bindings: &mut Vec<AclBinding>) -> Vec<(String, u64)> {
    bindings.sort_unstable();
    bindings.dedup();

    let groups = bindings.chunk_by(|left, right| left.principal == right.principal);
    let principal_and_hash = |group: &[AclBinding]| Some((group.first()?.principal.clone(), hash(group.iter())));
    groups.filter_map(principal_and_hash).collect()
}

/// Hash of a principal's sorted ACLs. Only valid within one process.
fn hash<'a>(bindings: impl Iterator<Item = &'a AclBinding>) -> u64 {
    let mut hasher = DefaultHasher::new();
    for binding in bindings {
        binding.hash(&mut hasher);
    }
    hasher.finish()
}

/// Why a principal doesn't have its ACLs yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// Hash of the ACLs that were tried.
    pub hash: u64,
    pub why: String,
    /// Number of failed attempts.
    pub count: u32,
    pub at: jiff::Timestamp,
}

impl Failure {
    /// Time until the next attempt: 10 s after the first failure, then twice as long each time, at most 5 minutes.
    pub fn wait(&self, now: jiff::Timestamp) -> Duration {
        let wait = backoff(FIRST_RETRY, self.count.saturating_sub(1), LONGEST_RETRY);
        // A failure in the future means that the clock was set back.
        let passed = Duration::try_from(now.duration_since(self.at)).unwrap_or(Duration::MAX);
        wait.saturating_sub(passed)
    }
}

/// What is known about the ACLs in Kafka.
#[derive(Clone, Debug, Default)]
pub struct AclState {
    /// Hash of the ACLs that each principal has in Kafka; `None` while a Job is changing them. Before the first
    /// observation, nothing is known. After it, a principal that isn't listed has no ACLs.
    applied: Option<HashMap<String, Option<u64>>>,
    pub failures: HashMap<String, Failure>,
}

impl AclState {
    /// Whether Kafka has exactly these ACLs of the principal.
    pub fn has(&self, acls: &PrincipalAcls) -> bool {
        let Some(applied) = &self.applied else { return false };
        match applied.get(&acls.principal) {
            Some(hash) => *hash == Some(acls.hash),
            None => acls.size == 0,
        }
    }

    /// Records that Kafka has these ACLs.
    pub fn note_applied(&mut self, acls: &PrincipalAcls) {
        self.set(acls, Some(acls.hash));
        self.failures.remove(&acls.principal);
    }

    /// Records that a Job is about to change these ACLs. They are unknown until it has ended.
    pub fn changing(&mut self, acls: &PrincipalAcls) {
        self.set(acls, None);
    }

    fn set(&mut self, acls: &PrincipalAcls, hash: Option<u64>) {
        if let Some(applied) = &mut self.applied {
            applied.insert(acls.principal.clone(), hash);
        }
    }

    /// Why these ACLs aren't applied, if they were tried.
    pub fn failure(&self, acls: &PrincipalAcls) -> Option<&Failure> {
        let failure = self.failures.get(&acls.principal);
        failure.filter(|failure| failure.hash == acls.hash)
    }

    /// Replaces everything that is known by what Kafka reports.
    pub fn seen(&mut self, actual: &[(String, u64)]) {
        let all = actual.iter().map(|(principal, hash)| (principal.clone(), Some(*hash)));
        self.applied = Some(all.collect());
    }

    /// Records another failed attempt.
    pub fn failed(&mut self, acls: &PrincipalAcls, why: &str, now: jiff::Timestamp) {
        let before = self.failure(acls).map_or(0, |failure| failure.count);
        let failure = Failure {
            hash: acls.hash,
            why: why.to_owned(),
            count: before.saturating_add(1),
            at: now,
        };
        self.failures.insert(acls.principal.clone(), failure);
    }

    /// The ACLs to apply next, up to the size limit of one Job. If all that are left have to wait, also returns the
    /// time until the next attempt.
    pub fn next<'a>(
        &self,
        wanted: impl Iterator<Item = &'a PrincipalAcls>,
        now: jiff::Timestamp,
    ) -> (Vec<&'a PrincipalAcls>, Option<Duration>) {
        let mut chosen = Vec::new();
        let mut room = DOCUMENT * DOCUMENTS;
        let mut shortest_wait: Option<Duration> = None;

        for acls in wanted.filter(|acls| !self.has(acls)) {
            if let Some(wait) = self.failure(acls).map(|failure| failure.wait(now))
                && !wait.is_zero()
            {
                shortest_wait = Some(shortest_wait.map_or(wait, |shortest| shortest.min(wait)));
                continue;
            }

            // The first principal is chosen whatever its size, or its ACLs would never be applied.
            let size = acls.size.max(1);
            if size > room && !chosen.is_empty() {
                break;
            }
            room = room.saturating_sub(size);
            chosen.push(acls);
        }

        let wait = if chosen.is_empty() { shortest_wait } else { None };
        (chosen, wait)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_kafka_client::{AclOperation, AclPatternType, AclPermission, AclResourceType};

    fn bindings(principal: &str, count: usize) -> BTreeSet<AclBinding> {
        let binding = |index| AclBinding {
            principal: principal.to_owned(),
            resource_type: AclResourceType::Topic,
            resource_name: format!("topic-{index}"),
            pattern_type: AclPatternType::Literal,
            operation: AclOperation::Read,
            permission: AclPermission::Allow,
            host: "*".to_owned(),
        };
        (0..count).map(binding).collect()
    }

    fn wanted(all: &[(&str, usize)]) -> Vec<PrincipalAcls> {
        let acls = |(principal, count): &(&str, usize)| PrincipalAcls::of(principal, &bindings(principal, *count));
        all.iter().map(acls).collect()
    }

    fn actual(all: &[(&str, usize)]) -> Vec<(String, u64)> {
        let listed = all.iter().flat_map(|(principal, count)| bindings(principal, *count));
        by_principal(&mut listed.collect())
    }

    fn names<'a>(known: &AclState, wanted: &'a [PrincipalAcls], second: i64) -> (Vec<&'a str>, Option<Duration>) {
        let (next, wait) = known.next(wanted.iter(), at(second));
        (next.into_iter().map(|acls| acls.principal.as_str()).collect(), wait)
    }

    fn at(second: i64) -> jiff::Timestamp {
        jiff::Timestamp::from_second(second).unwrap()
    }

    #[test]
    fn retries_wait_longer_each_time_and_never_stop() {
        let wait = |count, passed: i64| {
            let failure = Failure {
                hash: 0,
                why: String::new(),
                count,
                at: at(1_000),
            };
            failure.wait(at(1_000 + passed)).as_secs()
        };

        let waits: Vec<u64> = [1, 2, 3, 4, 5, 6, 100].map(|count| wait(count, 0)).to_vec();
        assert_eq!(waits, [10, 20, 40, 80, 160, 300, 300]);
        assert_eq!((wait(2, 15), wait(2, 20), wait(2, 500)), (5, 0, 0));
        assert_eq!(wait(1, -5), 0, "a clock that goes back doesn't make it longer");
    }

    #[test]
    fn applied_acls_are_skipped_and_failed_ones_delay_no_others() {
        let wanted = wanted(&[("a", 1), ("b", 2), ("c", 0), ("d", 1)]);
        let mut known = AclState::default();
        assert_eq!(
            names(&known, &wanted, 0).0,
            ["a", "b", "c", "d"],
            "before a look nothing is known"
        );

        known.seen(&actual(&[]));
        assert_eq!(
            names(&known, &wanted, 0),
            (vec!["a", "b", "d"], None),
            "who has nothing and wants nothing is done"
        );

        known.changing(&wanted[2]);
        assert!(
            names(&known, &wanted, 0).0.contains(&"c"),
            "a Job may have given it something"
        );

        known.seen(&actual(&[("a", 1), ("c", 1), ("d", 2)]));
        assert_eq!(
            names(&known, &wanted, 0).0,
            ["b", "c", "d"],
            "too many rights aren't what is wanted"
        );

        known.failed(&wanted[1], "no", at(0));
        assert_eq!(names(&known, &wanted, 1), (vec!["c", "d"], None));

        known.note_applied(&wanted[2]);
        known.seen(&actual(&[("a", 1), ("d", 1)]));
        assert_eq!(names(&known, &wanted, 1), (vec![], Some(Duration::from_secs(9))));
        assert_eq!(names(&known, &wanted, 10).0, ["b"]);

        assert_eq!(
            names(&known, &self::wanted(&[("b", 3)]), 1).0,
            ["b"],
            "other rights are tried at once"
        );

        known.note_applied(&wanted[1]);
        assert!(known.failures.is_empty() && names(&known, &wanted, 1).0.is_empty());
    }

    #[test]
    fn a_job_is_limited_in_size_but_includes_at_least_one_principal() {
        let acl_size = super::size(bindings("a", 1).first().unwrap());
        let most = DOCUMENT * DOCUMENTS / acl_size;
        let all = wanted(&[("a", most - most / 20), ("b", most / 10), ("c", 1)]);
        assert_eq!(names(&AclState::default(), &all, 0).0, ["a"]);

        let large = wanted(&[("a", most + 1), ("b", 1)]);
        assert_eq!(names(&AclState::default(), &large, 0).0, ["a"]);
    }
}
