//! Whether anybody vouches for a report. A team can't see the operator's pods, but it may read the Lease that the operator
//! renews every few seconds anyway.

use super::entry::{Diagnosis, Health};
use super::runbook::Runbook;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::coordination::v1::Lease;
use kube::{Api, Client};
use productionkafka_decisions::planner::teams::report::{LeaseName, Report};
use productionkafka_runtime::telemetry::with_causes;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(10);
/// Several times the duration of the Lease, because the clocks of the operator and of this computer differ.
const MAX_AGE: SignedDuration = SignedDuration::from_mins(1);
/// Each operator has one.
const MAX_LEASES: usize = 20;

/// When its holder has last renewed each Lease, which is `None` without a holder, or why that is unknown.
pub type Renewals = BTreeMap<LeaseName, Result<Option<Timestamp>, String>>;

pub async fn read(client: &Client, names: BTreeSet<LeaseName>) -> Renewals {
    let mut reads = Vec::new();
    for name in names.into_iter().filter(LeaseName::is_valid).take(MAX_LEASES) {
        reads.push(async move {
            let renewal = read_one(client, &name).await;
            (name, renewal)
        });
    }
    futures::future::join_all(reads).await.into_iter().collect()
}

async fn read_one(client: &Client, lease: &LeaseName) -> Result<Option<Timestamp>, String> {
    let api: Api<Lease> = Api::namespaced(client.clone(), &lease.namespace);
    let found = match tokio::time::timeout(TIMEOUT, api.get_opt(&lease.name)).await {
        Ok(Ok(found)) => found,
        Ok(Err(kube::Error::Api(status))) => return Err(status.message.clone()),
        Ok(Err(error)) => return Err(with_causes(&error)),
        Err(_) => return Err(format!("no answer within {} s", TIMEOUT.as_secs())),
    };

    let spec = found.and_then(|lease| lease.spec).unwrap_or_default();
    let is_held = spec.holder_identity.is_some_and(|holder| !holder.is_empty());
    Ok(spec.renew_time.filter(|_| is_held).map(|time| time.0))
}

/// `None` if the report is current.
pub fn doubt(report: &Report, renewals: &Renewals, now: Timestamp) -> Option<Diagnosis> {
    const UNCONFIRMED: &str = "ReportUnconfirmed";

    let renewal = report.operator_lease.as_ref().map(|lease| renewals.get(lease));
    let (reason, why) = match renewal {
        Some(Some(Ok(Some(renewed)))) if now.duration_since(*renewed) <= MAX_AGE => return None,
        Some(Some(Ok(_))) => ("OperatorDown", "no operator is running".to_owned()),
        Some(Some(Err(error))) => (UNCONFIRMED, format!("the operator's Lease can't be read ({error})")),
        Some(None) => (UNCONFIRMED, "the operator's Lease hasn't been read".to_owned()),
        None => (
            UNCONFIRMED,
            "the operator is older than this command, or runs without a Lease".to_owned(),
        ),
    };

    let message = format!("{why}, so the report may be out of date; if this lasts, ask the cluster's owner");
    Some(Diagnosis::new(Health::Unknown, reason, message).see(Runbook::OperatorDown))
}
