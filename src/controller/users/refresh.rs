//! Observes the users in Kafka when the last observation is too old.

use super::cache::UsersCache;
use super::reconciliation::Reconciliation;
use crate::controller::cluster::handle::ClusterHandle;
use crate::error::{ReconcileError, in_kafka};
use productionkafka_decisions::planner::users::acl::batches::{self, PrincipalAcls};
use productionkafka_decisions::planner::users::acl::user_acls::AclsByPrincipal;
use productionkafka_decisions::planner::users::snapshot::UsersSnapshot;
use productionkafka_decisions::planner::users::{ownership, validation};
use productionkafka_kafka_client::users::acls::AclFilter;
use productionkafka_kafka_client::{AclBinding, KafkaAdmin, QuotaFilter, QuotaMatch};
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// What an observation has found, besides the snapshot in the cache.
#[derive(Default)]
pub(super) struct Observation {
    /// Everything has to be compared with Kafka.
    pub is_full: bool,
    /// The ACLs of the principals that had the right ones at the observation before, and have others now.
    pub changed_acls: AclsByPrincipal,
}

/// Observes Kafka if that is due.
pub(super) async fn observe_kafka(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
) -> Result<Observation, ReconcileError> {
    let newest = ownership::newest(reconciliation.users());
    let endangered = ownership::endangered(reconciliation.users());
    let now = reconciliation.context.now();
    let observation = refresh(handle.admin.as_ref(), reconciliation.cache, newest, &endangered, now).await?;

    if let Some(snapshot) = &reconciliation.cache.snapshot {
        reconciliation.cache.report.impostors = Some(validation::impostors(snapshot));
    }
    Ok(observation)
}

/// Observes Kafka if the last observation is too old, or older than the `newest` resource. ACLs that a Job is changing
/// stay unknown. `endangered`: principals whose individual ACLs are remembered.
pub(super) async fn refresh(
    admin: &dyn KafkaAdmin,
    cache: &mut UsersCache,
    newest: Option<jiff::Timestamp>,
    endangered: &BTreeSet<String>,
    now: jiff::Timestamp,
) -> Result<Observation, ReconcileError> {
    let last = cache.snapshot.as_ref();
    let is_full = last.is_none_or(|snapshot| snapshot.is_due(now) && cache.acls.jobs.is_empty());
    let newest = if cache.acls.expects_acls(now) {
        Some(now)
    } else {
        newest
    };
    if !is_full && !last.is_some_and(|snapshot| snapshot.is_outdated(newest, now)) {
        return Ok(Observation::default());
    }
    let compared = match last {
        Some(snapshot) if !is_full => snapshot.compared,
        _ => now,
    };

    let filter = QuotaFilter {
        user: Some(QuotaMatch::Any),
        client_id: None,
        strict: true,
    };

    // One request after the other, because each response may list tens of thousands of entries. The memory needed to
    // read one is then free for the next.
    let scram = admin.describe_user_scram(Vec::new()).await;
    let scram = scram.map_err(in_kafka("read SCRAM credentials"))?;
    let quotas = admin.describe_client_quotas(filter).await;
    let quotas = quotas.map_err(in_kafka("read quotas"))?;
    let acls = admin.describe_acls(AclFilter::any()).await;
    let mut acls = acls.map_err(in_kafka("read ACLs"))?;

    let mut individual_acls = BTreeMap::<String, BTreeSet<AclBinding>>::new();
    let is_endangered = |name: &str| {
        endangered.contains(name) || name.split_once('~').is_some_and(|(base, _)| endangered.contains(base))
    };
    for acl in acls.iter().filter(|acl| is_endangered(&acl.principal)) {
        individual_acls
            .entry(acl.principal.clone())
            .or_default()
            .insert(acl.clone());
    }

    let entries = scram.len() + quotas.len() + acls.len();
    let actual = batches::by_principal(&mut acls);
    let in_place = grants_in_place(cache);

    // A Job of an earlier process may be changing any principal, so the ACLs that were read prove nothing while it
    // runs.
    if cache.acls.jobs.iter().all(|job| job.grants.is_some()) {
        cache.acls.in_kafka.seen(&actual);
        for grant in cache
            .acls
            .jobs
            .iter()
            .filter_map(|job| job.grants.as_ref())
            .flat_map(HashMap::values)
        {
            // If Kafka has what the Job writes, the Job can't change it any more.
            if !cache.acls.in_kafka.has(grant) {
                cache.acls.in_kafka.changing(grant);
            }
        }
    }

    let changed = in_place.into_iter().filter(|grant| !cache.acls.in_kafka.has(grant));
    let mut changed_acls: AclsByPrincipal = changed.map(|grant| (grant.principal, BTreeSet::new())).collect();
    for acl in acls {
        if let Some(found) = changed_acls.get_mut(&acl.principal) {
            found.insert(acl);
        }
    }

    cache.snapshot = Some(UsersSnapshot {
        at: now,
        compared,
        scram,
        quotas,
        principals: actual.into_iter().map(|(principal, _)| principal).collect(),
        acls: individual_acls,
        entries,
    });
    Ok(Observation { is_full, changed_acls })
}

/// The ACLs of settled users that Kafka is known to have.
fn grants_in_place(cache: &UsersCache) -> Vec<PrincipalAcls> {
    let settled = cache.users.values().filter(|known| known.status.is_settled);
    let grants = settled.flat_map(|known| &known.access.grants);
    grants.filter(|grant| cache.acls.in_kafka.has(grant)).cloned().collect()
}
