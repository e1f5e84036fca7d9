//! What is remembered of the users of a cluster between reconciliations. All of it can be lost: it's read again from
//! Secrets and Kafka.

use super::applications::monitor::Monitor;
use super::pending_deletions::stored_record::StoredRecord;
use crate::controller::resource::ClusterMissing;
use jiff::Timestamp;
use kube::ResourceExt;
use productionkafka_api::{KafkaUser, TeamResource};
use productionkafka_decisions::planner::cluster::snapshot::users::UsersReport;
use productionkafka_decisions::planner::users::credentials::revoked_certificates::Former;
use productionkafka_decisions::planner::users::foreign_access::Others;
use productionkafka_decisions::planner::users::known::{KnownAcls, KnownUser};
use productionkafka_decisions::planner::users::ownership;
use productionkafka_decisions::planner::users::plan::UsersPlan;
use productionkafka_decisions::planner::users::roles::listings::ListedTopics;
use productionkafka_decisions::planner::users::snapshot::UsersSnapshot;
use productionkafka_kafka_client::AclBinding;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

/// What is remembered of all users of a cluster.
#[derive(Default)]
pub struct UsersCache {
    pub users: HashMap<String, KnownUser>,
    pub cluster_missing: ClusterMissing,
    /// Last observation of Kafka.
    pub snapshot: Option<UsersSnapshot>,
    pub acls: KnownAcls,
    pub(super) internal_topics: InternalTopicsCache,
    pub deleted_certificates: Record,
    /// The users that have credentials or ACLs from the operator.
    pub(super) managed: StoredRecord,
    /// The users that were deleted while Kafka didn't answer, and those that a removed team has left behind.
    pub(super) deleted: StoredRecord,
    /// Uids of teams' users whose access is revoked, until their status says so.
    pub revoked: std::collections::HashSet<String>,
    /// Reconciliations in a row that have left new ACLs to a later Job.
    pub job_delays: u8,
    /// The ACLs of clients without a login that were written last.
    pub anonymous: BTreeSet<AclBinding>,
    pub(super) share_groups: ShareGroupsCache,
    /// No documents of finished Jobs are left.
    pub is_clean: bool,
    pub applications: Monitor,
    /// What the cluster's status says about its users.
    pub report: UsersReport,
}

/// What was last read of the internal topics of Streams.
#[derive(Default)]
pub(super) struct InternalTopicsCache {
    pub topics: ListedTopics,
    /// The prefixes that Kafka has a record of; `None` if that isn't known.
    pub recorded: Option<BTreeSet<String>>,
}

#[derive(Default)]
pub(super) struct ShareGroupsCache {
    /// Groups that need no settings any more.
    pub configured: BTreeSet<String>,
    /// The share groups behind a prefix that Kafka has listed last.
    pub listed: BTreeSet<String>,
    pub listed_at: Option<Timestamp>,
}

impl UsersCache {
    /// Keeps what is known of exactly these resources. Of one that is new here, or was deleted and created again, only
    /// its status is known: which ACLs and quotas belong to others, or that it was never applied.
    pub(super) fn follow<'a>(&mut self, users: impl Iterator<Item = &'a Arc<KafkaUser>>, now: Timestamp) {
        let by_name: HashMap<String, &Arc<KafkaUser>> = users.map(|user| (user.full_name(), user)).collect();
        self.users.retain(|name, known| {
            let user = by_name.get(name);
            user.is_some_and(|user| user.uid().unwrap_or_default() == known.uid)
        });

        for (name, user) in by_name {
            let known = self.users.entry(name).or_insert_with(|| KnownUser {
                uid: user.uid().unwrap_or_default(),
                ..KnownUser::default()
            });
            if known.ownership.others.is_none() {
                known.ownership.others = Others::recorded(user);
                known.ownership.first_seen = Some(ownership::first_seen(user, known.ownership.first_seen, now));
            }
        }
    }

    /// Remembers the plan, for the steps that carry it out and for the next plan.
    pub(super) fn record(&mut self, plan: &UsersPlan, staying: &[Arc<KafkaUser>], leaving: &[Arc<KafkaUser>]) {
        self.report.declared.clone_from(plan.declared());
        for (users, is_staying) in [(staying, true), (leaving, false)] {
            for name in users.iter().map(|user| user.full_name()) {
                if let Some(known) = self.users.get_mut(&name) {
                    plan.record(&name, known, is_staying);
                }
            }
        }
    }
}

/// The record of certificates of deleted users: as it should be, and as its ConfigMap was last read.
#[derive(Default)]
pub struct Record {
    pub(crate) wanted: Former,
    pub(crate) stored: Former,
    /// `resourceVersion` of the ConfigMap; `None` if it doesn't exist.
    pub(crate) version: Option<String>,
    pub(crate) is_read: bool,
}

impl Record {
    /// What the ConfigMap has, or had before it was deleted.
    pub(crate) fn known(&self) -> Former {
        if self.version.is_some() {
            self.stored.clone()
        } else {
            self.wanted.clone()
        }
    }
}
