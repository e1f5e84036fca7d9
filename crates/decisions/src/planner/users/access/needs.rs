//! The roles and ACLs that a workload needs for what it was seen to do.

use super::decision::Access;
use crate::model::text::{first_chars, short_list};
use crate::planner::users::acl::neighbours::is_named_like_internal;
use productionkafka_kafka_client::{AclOperation, AclResourceType};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Limits of a `KafkaUser`.
const MAX_RULES: usize = 100;
const MAX_RESOURCE_NAME: usize = 249;
/// A number with this many digits at the end of a name is taken for a random one, as in `console-consumer-48213`.
const RANDOM_DIGITS: usize = 5;

/// What a workload was allowed to do.
pub(super) struct Needs<'a> {
    operations: BTreeMap<Resource<'a>, BTreeSet<AclOperation>>,
    /// Ids of Streams applications.
    streams: BTreeSet<&'a str>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Resource<'a> {
    kind: AclResourceType,
    name: &'a str,
    is_prefix: bool,
}

impl<'a> Needs<'a> {
    pub(super) fn of(accesses: &'a BTreeSet<Access>, topics: &BTreeSet<String>, notes: &mut Vec<String>) -> Self {
        let mut operations: BTreeMap<Resource<'_>, BTreeSet<AclOperation>> = BTreeMap::new();
        for access in accesses.iter().filter(|access| access.is_allowed && !access.is_listing) {
            // In an ACL, `*` would stand for all names.
            let can_be_named = access.name != "*" && (1..=MAX_RESOURCE_NAME).contains(&access.name.len());
            if !can_be_named || access.resource_type == AclResourceType::User {
                let name = first_chars(&access.name, 40);
                notes.push(format!(
                    "no ACL of a KafkaUser can name {:?} {name:?}, so it's left out",
                    access.resource_type
                ));
            } else if access.operation != AclOperation::IdempotentWrite {
                let resource = Resource {
                    kind: access.resource_type,
                    name: &access.name,
                    is_prefix: false,
                };
                operations.entry(resource).or_default().insert(access.operation);
            }
        }
        notes.dedup();

        // A tool that lists the topics before it reads their settings must still find them.
        for access in accesses
            .iter()
            .filter(|access| access.is_allowed && access.is_topic_listing())
        {
            let resource = Resource {
                kind: access.resource_type,
                name: &access.name,
                is_prefix: false,
            };
            if let Some(needed) = operations.get_mut(&resource) {
                needed.insert(AclOperation::Describe);
            }
        }

        let mut needs = Self {
            operations,
            streams: BTreeSet::new(),
        };
        for id in needs.streams_applications() {
            needs.add_streams(id, topics, notes);
        }
        needs.replace_generated_names(notes);
        needs
    }

    /// The groups whose internal topics the workload writes. Any consumer can read a topic with such a name.
    fn streams_applications(&self) -> Vec<&'a str> {
        let writes_internal_topic = |id: &&str| {
            self.operations.iter().any(|(resource, operations)| {
                resource.is_internal_topic_of(id) && operations.contains(&AclOperation::Write)
            })
        };
        let groups = self
            .operations
            .keys()
            .filter(|resource| resource.kind == AclResourceType::Group);

        groups.map(|group| group.name).filter(writes_internal_topic).collect()
    }

    /// A Streams application creates its topics when it starts, so it gets the role, unless topics of others look like its own.
    fn add_streams(&mut self, id: &'a str, topics: &BTreeSet<String>, notes: &mut Vec<String>) {
        let is_own = |topic: &str| {
            self.operations
                .keys()
                .any(|resource| resource.name == topic && resource.is_internal_topic_of(id))
        };
        let others: Vec<String> = topics
            .iter()
            .filter(|topic| is_below(topic, id) && is_named_like_internal(topic) && !is_own(topic))
            .cloned()
            .collect();

        if others.is_empty() {
            self.streams.insert(id);
            self.operations.retain(|resource, _| match resource.kind {
                AclResourceType::Group => resource.name != id,
                AclResourceType::Topic => !resource.is_internal_topic_of(id),
                _ => !is_below(resource.name, id),
            });
            return;
        }

        notes.push(format!("a new internal topic of the Streams application {id} needs another ACL, because the role Streams would also let \
             it write and delete these topics: {}", short_list(others.into_iter(), 10).join(", ")));
        for (resource, operations) in &mut self.operations {
            if resource.is_internal_topic_of(id) {
                // Streams restores its stores, checks the topics' settings, and deletes repartitioned records.
                operations.extend([AclOperation::Read, AclOperation::DescribeConfigs, AclOperation::Delete]);
            }
        }
    }

    /// A group or a transactional id with a random part has another name after the next start.
    fn replace_generated_names(&mut self, notes: &mut Vec<String>) {
        let mut new_notes = BTreeSet::new();
        for (mut resource, operations) in std::mem::take(&mut self.operations) {
            let kind = resource.kind;
            match resource.before_random_part() {
                Some("") => {
                    new_notes.insert(format!(
                        "a {kind:?} has a random name, so the next start fails: give the name a prefix, and allow that"
                    ));
                }
                Some(prefix) => {
                    new_notes.insert(format!("the rest of {kind:?} {prefix:?} looks random, so it gets this prefix: check that no other workload uses it"));
                    resource.name = prefix;
                    resource.is_prefix = true;
                }
                None => {}
            }
            self.operations.entry(resource).or_default().extend(operations);
        }
        notes.extend(new_notes);
    }

    pub(super) fn roles(&self) -> Vec<Value> {
        let role = |id| json!({"type": "Streams", "applicationId": id});
        self.streams.iter().map(role).collect()
    }

    pub(super) fn acls(&self, notes: &mut Vec<String>) -> Vec<Value> {
        if self.operations.len() > MAX_RULES {
            notes.push(format!(
                "a KafkaUser can have {MAX_RULES} of these {} entries: replace names by prefixes",
                self.operations.len()
            ));
        }

        let rule = |(resource, operations): (&Resource<'_>, &BTreeSet<AclOperation>)| {
            let mut operations = operations.clone();
            if operations.contains(&AclOperation::Read) || operations.contains(&AclOperation::Write) {
                operations.remove(&AclOperation::Describe);
            }
            let resource = match resource.kind {
                AclResourceType::Cluster => json!({"type": resource.kind}),
                _ if resource.is_prefix => {
                    json!({"type": resource.kind, "name": resource.name, "patternType": "Prefixed"})
                }
                _ => json!({"type": resource.kind, "name": resource.name}),
            };
            json!({"resource": resource, "operations": operations})
        };
        self.operations.iter().map(rule).collect()
    }
}

impl<'a> Resource<'a> {
    fn is_internal_topic_of(self, application: &str) -> bool {
        self.kind == AclResourceType::Topic && is_below(self.name, application) && is_named_like_internal(self.name)
    }

    /// The name up to a UUID or a long number, if it has one.
    fn before_random_part(self) -> Option<&'a str> {
        if !matches!(self.kind, AclResourceType::Group | AclResourceType::TransactionalId) {
            return None;
        }

        let begins_uuid = |start: &usize| {
            self.name
                .get(*start..start + uuid::fmt::Hyphenated::LENGTH)
                .is_some_and(|text| uuid::Uuid::try_parse(text).is_ok())
        };
        if let Some(start) = (0..self.name.len()).find(begins_uuid) {
            return self.name.get(..start);
        }

        let prefix = self.name.trim_end_matches(|last: char| last.is_ascii_digit());
        (self.name.len() - prefix.len() >= RANDOM_DIGITS).then_some(prefix)
    }
}

fn is_below(name: &str, application: &str) -> bool {
    name.strip_prefix(application).is_some_and(|rest| rest.starts_with('-'))
}
