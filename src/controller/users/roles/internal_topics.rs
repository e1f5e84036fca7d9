//! Allows Streams applications their internal topics as soon as Kafka has them.
//!
//! Streams reads a topic right after it has created it, and stops if that is denied (`StoreChangelogReader`). The pod of an
//! ACL Job would take seconds, so the operator writes these ACLs itself. It must not do so while a Job may change the same
//! principal.

use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::internal_acls;
use crate::controller::resource::is_older;
use crate::controller::users::cache::UsersCache;
use crate::controller::users::reconciliation::Reconciliation;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::resource_cache::Completeness;
use jiff::Timestamp;
use productionkafka_api::{KafkaUser, TeamResource};
use productionkafka_decisions::planner::users::acl::batches::PrincipalAcls;
use productionkafka_decisions::planner::users::acl::neighbours::Neighbours;
use productionkafka_decisions::planner::users::acl::prefixes::{self, ClaimedPrefixes};
use productionkafka_decisions::planner::users::acl::user_acls::{has_application, settled_acls, wanted_acls};
use productionkafka_decisions::planner::users::roles::listings::{ListedTopics, MISSING_TIME};
use productionkafka_kafka_client::KafkaAdmin;
use std::collections::BTreeSet;

/// Reads the topics, records the prefixes, and changes the ACLs that depend on them. No user may get its ACLs after a
/// failure: its application would lose its topics, or get those of another.
pub async fn follow(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    is_full: bool,
) -> Result<(), ReconcileError> {
    let admin = handle.admin.as_ref();
    let users = reconciliation.staying.iter().chain(&reconciliation.leaving);
    let claimed = ClaimedPrefixes::of(users.map(AsRef::as_ref), &handle.cluster);
    let recorded = recorded_prefixes(admin, reconciliation.cache, is_full).await?;

    let known = &mut reconciliation.cache.internal_topics;
    let user_count = reconciliation.staying.len();
    if claimed.of_topics.is_empty() && recorded.is_empty() {
        known.topics = ListedTopics::default();
    } else {
        list_topics(admin, &mut known.topics, user_count, reconciliation.context.now()).await?;
    }
    if !claimed.of_topics.is_empty() {
        reconciliation.requeue.sooner(known.topics.interval(user_count));
    }
    if known.topics.has_missing() {
        reconciliation.requeue.sooner(MISSING_TIME);
    }

    let knows_all_users = reconciliation.completeness == Completeness::Complete;
    let (wanted, neighbours) = claimed.with_recorded(&recorded, known.topics.names(), knows_all_users);
    if wanted != recorded {
        known.recorded = None;
        internal_acls::replace(admin, &prefixes::records(&recorded), &prefixes::records(&wanted)).await?;
    }
    known.recorded = Some(wanted);

    if neighbours != reconciliation.cache.acls.neighbours {
        change_acls(reconciliation, admin, neighbours).await;
    }
    Ok(())
}

async fn recorded_prefixes(
    admin: &dyn KafkaAdmin,
    cache: &mut UsersCache,
    is_full: bool,
) -> Result<BTreeSet<String>, ReconcileError> {
    if !is_full && let Some(recorded) = &cache.internal_topics.recorded {
        return Ok(recorded.clone());
    }

    let keeper = prefixes::keeper();
    let observed = cache.snapshot.as_ref().filter(|_| is_full);
    if observed.is_some_and(|snapshot| !snapshot.principals.contains(&keeper)) {
        return Ok(BTreeSet::new());
    }
    Ok(prefixes::recorded(internal_acls::acls_of(admin, keeper).await?))
}

async fn list_topics(
    admin: &dyn KafkaAdmin,
    topics: &mut ListedTopics,
    user_count: usize,
    now: Timestamp,
) -> Result<(), ReconcileError> {
    if !is_older(topics.at, topics.interval(user_count), now) {
        return Ok(());
    }

    match admin.partitions().await {
        Ok(view) => topics.note(&view, now),
        Err(error) if topics.at.is_some() => {
            tracing::debug!(%error, "can't list the topics; the ACLs of internal topics stay as they are");
        }
        Err(error) => return Err(in_kafka("read the topics")(error)),
    }
    Ok(())
}

/// Changes the principals that have had the right ACLs until now. The others, and those for which this fails, are left to an
/// ACL Job.
async fn change_acls(reconciliation: &mut Reconciliation<'_>, admin: &dyn KafkaAdmin, neighbours: Neighbours) {
    let cache = &mut *reconciliation.cache;
    let users = reconciliation.staying.iter().map(AsRef::as_ref);
    let users: Vec<&KafkaUser> = users.filter(|user| has_application(user)).collect();

    let mut settled = Vec::new();
    for user in users {
        let Some(known) = cache.users.get_mut(&user.full_name()) else {
            continue;
        };
        known.status.is_settled = false;
        settled.push((user, settled_acls(user, known, &cache.acls)));
    }
    cache.acls.neighbours = neighbours;

    for (user, by_principal) in settled {
        let Some(known) = cache.users.get(&user.full_name()) else {
            continue;
        };
        for (principal, before) in by_principal {
            let wanted = wanted_acls(user, known, &cache.acls, &principal);
            let grant = PrincipalAcls::of(&principal, &wanted);
            if let Err(error) = internal_acls::replace(admin, &before, &wanted).await {
                tracing::warn!(
                    principal,
                    error = error.chain(),
                    "can't change the ACLs of internal topics"
                );
                cache.acls.in_kafka.changing(&grant);
                return;
            }
            cache.acls.in_kafka.note_applied(&grant);
        }
    }
}
