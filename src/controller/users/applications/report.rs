//! Passes what the brokers have shown to the statuses of the cluster and of its users.

use crate::controller::users::reconciliation::Reconciliation;
use productionkafka_api::{ApplicationsStatus, TeamResource};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::users::applications::activity::Activity;
use productionkafka_decisions::planner::users::applications::findings;
use productionkafka_decisions::planner::users::foreign_access::was_applied;
use std::sync::Arc;
use std::time::Duration;

/// Continues with what the statuses have, before a new process writes the first of them.
pub fn resume(reconciliation: &mut Reconciliation<'_>, key: &ClusterKey) {
    let context = reconciliation.context;
    let monitor = &mut reconciliation.cache.applications;
    if monitor.is_resumed {
        return;
    }
    monitor.is_resumed = true;

    let resource = context.stores.clusters.get(&key.namespace, &key.name);
    let status = resource.as_ref().and_then(|resource| resource.status.as_ref());
    if let Some(old) = status.and_then(|status| status.applications.as_ref()) {
        monitor
            .findings
            .resume(&old.failed_logins, &old.throttled, context.now());
        monitor.findings.resume_unexplained(&old.unknown_logins, context.now());
        monitor.without_quota_metrics.extend(&old.unknown_throttling);
    }
    for old in reconciliation.staying.iter().filter_map(|user| user.status.as_ref()) {
        monitor
            .findings
            .resume(&old.failed_logins, &old.throttled, context.now());
    }

    let lasting = monitor.judge(context.now());
    tell_users(reconciliation, &lasting);
}

/// Reads the brokers that are due. That can take seconds, so it comes after all other steps, and not while work is left.
pub async fn observe(reconciliation: &mut Reconciliation<'_>) {
    let context = reconciliation.context;
    let monitor = &mut reconciliation.cache.applications;

    if let Some(handle) = reconciliation.cluster {
        if reconciliation.requeue.again.is_zero() || !monitor.read(context, handle, &reconciliation.staying).await {
            return;
        }
    } else {
        monitor.forget_brokers();
    }

    let mut lasting = monitor.judge(context.now());
    // Without a quota, nobody can be throttled.
    let snapshot = reconciliation.cache.snapshot.as_ref();
    if snapshot.is_some_and(|snapshot| snapshot.quotas.is_empty()) {
        lasting.unknown_throttling.clear();
    }
    if let Some(snapshot) = snapshot {
        reconciliation.cache.report.activity = Arc::new(Activity {
            failed_logins: monitor.findings.without_user(&lasting.failed_logins),
            ..monitor.activity(&reconciliation.staying, snapshot, context.now())
        });
    }

    if tell_users(reconciliation, &lasting) {
        reconciliation.requeue.sooner(Duration::ZERO);
    }
    reconciliation.cache.report.applications = Some(findings::listed(lasting));
}

/// Returns whether the part of any user has changed.
fn tell_users(reconciliation: &mut Reconciliation<'_>, lasting: &ApplicationsStatus) -> bool {
    let mut has_changed = false;
    for user in &reconciliation.staying {
        let Some(known) = reconciliation.cache.users.get_mut(&user.full_name()) else {
            continue;
        };

        // A resource that the operator doesn't manage may have the name of another team's user.
        let own = findings::of_user(lasting, user).filter(|_| was_applied(user));
        if known.status.applications.as_deref() != own.as_ref() {
            known.status.applications = own.map(Box::new);
            known.status.has_news = true;
            has_changed = true;
        }
    }
    has_changed
}
