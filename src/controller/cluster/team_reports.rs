//! Writes the report for each team into its namespace, and that about all teams into the cluster's. A failure is only
//! logged, because a team can cause one, for example with a ResourceQuota.

use super::cache::ClusterCache;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::{apply, bulk, request};
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::TeamResource as _;
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::cluster::snapshot::users::UsersReport;
use productionkafka_decisions::planner::teams::ledger::AmountsByTeam;
use productionkafka_decisions::planner::teams::report::{self, Details, Report, Service, TeamUsage};
use productionkafka_decisions::planner::teams::usage::{self, UsageInput};
use productionkafka_decisions::planner::topics;
use productionkafka_decisions::render::ObjectKind;
use std::collections::BTreeSet;
use std::sync::Arc;

const INTERVAL: SignedDuration = SignedDuration::from_secs(30);
/// Rounds that a new process needs for its first figures. Until then, it keeps the reports of the last one.
const WARM_UP_ROUNDS: u32 = 6;

/// The last round of reports.
#[derive(Clone)]
pub struct LastReports {
    at: Timestamp,
    rounds: u32,
    service: Service,
    namespaces: BTreeSet<String>,
    /// For the metrics.
    pub usage: Arc<Vec<TeamUsage>>,
}

/// What the reconciliations have found out.
pub struct Observations<'a> {
    pub cache: &'a ClusterCache,
    pub users: &'a UsersReport,
    pub declared_by_topics: &'a AmountsByTeam,
}

/// Returns `None` for a cluster without teams.
pub async fn renew(
    context: &Context,
    key: &ClusterKey,
    observed: Observations<'_>,
    last: Option<LastReports>,
) -> Option<LastReports> {
    let cluster = observed.cache.cluster.as_deref()?;
    let namespaces = namespaces_with_report(context, key, cluster);
    delete_others(context, key, &namespaces).await;
    if namespaces.is_empty() {
        return None;
    }

    let service = Service::of(observed.cache.status.computed.as_ref(), cluster.maintenance.hibernated);
    let is_current = |last: &LastReports| {
        is_recent(last.at, INTERVAL, context.now()) && last.service == service && last.namespaces == namespaces
    };
    if last.as_ref().is_some_and(is_current) {
        return last;
    }

    let of_teams = measure(context, key, cluster, &observed);
    let usage: Vec<TeamUsage> = of_teams.iter().map(|(usage, _)| usage.clone()).collect();
    let report = |teams, details| Report {
        cluster_namespace: key.namespace.clone(),
        cluster: key.name.clone(),
        service: service.clone(),
        operator_lease: context.settings.lease.clone(),
        teams,
        details,
    };
    let mut reports = vec![(key.namespace.clone(), report(usage.clone(), None))];
    for (usage, details) in of_teams
        .into_iter()
        .filter(|(usage, _)| namespaces.contains(&usage.team))
    {
        reports.push((usage.team.clone(), report(vec![usage], Some(details))));
    }

    let rounds = last.map_or(0, |last| last.rounds);
    let writes = reports.into_iter().map(|(namespace, report)| async move {
        if let Err(error) = Box::pin(write(context, &namespace, &report, rounds < WARM_UP_ROUNDS)).await {
            tracing::warn!(namespace, error = %error.chain(), "can't write the report about teams");
        }
    });
    bulk::send(writes.collect()).await;

    Some(LastReports {
        at: context.now(),
        rounds: rounds.saturating_add(1),
        service,
        namespaces,
        usage: Arc::new(usage),
    })
}

/// Only a team with a resource gets a report, because another's namespace may not exist, or may not be watched.
fn namespaces_with_report(context: &Context, key: &ClusterKey, cluster: &Cluster) -> BTreeSet<String> {
    if cluster.teams.is_empty() {
        return BTreeSet::new();
    }

    let topics = context.stores.topics.naming(key).objects;
    let users = context.stores.users.naming(key).objects;
    let of_topics = topics.iter().filter_map(|topic| topic.team());
    let in_use: BTreeSet<&str> = of_topics.chain(users.iter().filter_map(|user| user.team())).collect();

    let teams = cluster.teams.iter().map(|team| &team.namespace);
    let teams = teams.filter(|team| in_use.contains(team.as_str()));
    teams.chain([&key.namespace]).cloned().collect()
}

fn measure(
    context: &Context,
    key: &ClusterKey,
    cluster: &Cluster,
    observed: &Observations<'_>,
) -> Vec<(TeamUsage, Details)> {
    let monitors = &observed.cache.monitors;
    let view = observed
        .cache
        .kafka
        .last
        .as_ref()
        .and_then(|kafka| kafka.partitions.as_ref());

    let resources = context.stores.topics.naming(key).objects;

    usage::of_teams(&UsageInput {
        teams: &cluster.teams,
        min_in_sync_replicas: usize::try_from(cluster.min_in_sync_replicas).unwrap_or_default(),
        managed_topics: &resources.iter().map(|topic| topics::name_of(topic)).collect(),
        partitions: view.map(|view| view.partitions.as_slice()),
        rates: &monitors.disk_usage.rates,
        lags: monitors.consumer_lag.of_all_groups().as_deref(),
        thresholds: &cluster.thresholds,
        status: observed.cache.status.computed.as_ref(),
        now: context.now(),
        users: &context.stores.users_of(cluster),
        activity: &observed.users.activity,
        declared: [observed.declared_by_topics, &observed.users.declared],
    })
}

async fn write(context: &Context, namespace: &str, report: &Report, is_warming_up: bool) -> Result<(), ReconcileError> {
    let desired = report.config_map(namespace);
    let key = apply::key_of(namespace, &desired);

    let is_of_former_process = context.applied.get(&key).is_none();
    if is_warming_up
        && is_of_former_process
        && let Some(stored) = stored_report(context, &key).await?
        && !report.has_news(&stored)
    {
        return Ok(());
    }
    apply::child(context, namespace, &desired).await.map(drop)
}

async fn stored_report(context: &Context, key: &ObjectKey) -> Result<Option<Report>, ReconcileError> {
    let live = request::get(context, key).await?;
    Ok(live.and_then(|live| Report::of_object(&live).ok()))
}

/// Deletes the cluster's reports in all other namespaces.
pub async fn delete_others(context: &Context, cluster: &ClusterKey, namespaces: &BTreeSet<String>) {
    for (key, uid) in context.objects.named(ObjectKind::ConfigMap, &report::name(cluster)) {
        if !namespaces.contains(&key.namespace)
            && let Err(error) = apply::delete(context, &key, &uid).await
        {
            tracing::warn!(namespace = key.namespace, error = %error.chain(), "can't delete the report for a team");
        }
    }
}
