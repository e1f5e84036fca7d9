//! What the decisions about users are based on.

use super::foreign_access::Others;
use super::known::{KnownAcls, KnownUser};
use super::snapshot::UsersSnapshot;
use crate::model::Cluster;
use crate::model::listeners::listener_changes::ListenerRecords;
use crate::model::principals::Principals;
use crate::model::settings::client_tuning::Partitioner;
use productionkafka_api::{KafkaUser, TeamResource};
use std::collections::{BTreeSet, HashMap};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

/// All that the plan depends on.
pub struct UsersInput<'a> {
    pub users: Users<'a>,
    pub facts: ClusterFacts<'a>,
    pub snapshot: Option<&'a UsersSnapshot>,
    /// Kafka was observed just now, and everything is compared with it.
    pub is_full: bool,
    /// ACLs and quotas that no resource lists are deleted.
    pub prunes: bool,
    /// A resource of the namespace was never read.
    pub has_unread_resource: bool,
    /// Names in Kafka of users whose resource is gone, and that still have access.
    pub unrevoked: &'a BTreeSet<String>,
}

/// The users of a cluster, and what is known of them.
#[derive(Clone, Copy)]
pub struct Users<'a> {
    /// Users that aren't being deleted.
    pub staying: &'a [Arc<KafkaUser>],
    /// Users that are being deleted, or whose team was removed.
    pub leaving: &'a [Arc<KafkaUser>],
    /// By the full name of the resource.
    pub known: &'a HashMap<String, KnownUser>,
    pub acls: &'a KnownAcls,
}

impl<'a> Users<'a> {
    pub fn get(self, user: &KafkaUser) -> Option<&'a KnownUser> {
        self.known.get(&user.full_name())
    }

    /// What the user's principal has that doesn't belong to the resource; `None` if the resource was never applied.
    pub fn others_of(self, user: &KafkaUser) -> Option<&'a Others> {
        self.get(user)?.ownership.others.as_ref()
    }

    /// Whether the operator manages the user in Kafka.
    pub fn is_applied(self, user: &KafkaUser) -> bool {
        self.others_of(user).is_some()
    }
}

/// The cluster, as far as it matters to its users.
#[derive(Clone, Copy)]
pub struct ClusterFacts<'a> {
    pub cluster: &'a Cluster,
    pub listeners: &'a ListenerRecords,
    pub metadata_version: Option<i32>,
    pub principals: Principals,
    pub partitioner: Partitioner,
    /// The limit of `protectDisks` in bytes per second, while it throttles writes.
    pub throttle: Option<u32>,
    /// `protectDisks` denies writes.
    pub denies_writes: bool,
    /// Hash of the cluster's data that the users' Secrets contain.
    pub inputs_hash: u64,
}

impl ClusterFacts<'_> {
    /// Hash of everything from which the content of a user's Secret follows.
    pub fn secret_inputs_hash(&self, user: &KafkaUser) -> u64 {
        let mut hasher = DefaultHasher::new();
        (self.inputs_hash, user.metadata.generation).hash(&mut hasher);
        hasher.finish()
    }
}
