//! Looks up the pods behind the addresses from which logins fail, a few at a time.

use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::request::{allowed, bounded};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, ListParams};
use productionkafka_api::{KafkaUser, LoginFailure};
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::users::access::rejected_login::RejectedLogin;
use productionkafka_decisions::planner::users::applications::source::Source;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

/// Kubernetes gives the address of a pod that has ended to another one.
const VALIDITY: SignedDuration = SignedDuration::from_mins(5);
/// Addresses that one reconciliation looks up. With `VALIDITY`, it also limits how many are remembered.
const MAX_LOOKUPS: usize = 5;
const TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(super) struct Sources(BTreeMap<IpAddr, Lookup>);

struct Lookup {
    /// `None` if Kubernetes hasn't answered.
    at: Option<Timestamp>,
    source: Source,
}

impl Sources {
    /// `None` until the address was looked up.
    pub fn get(&self, address: IpAddr) -> Option<&Source> {
        self.0.get(&address).map(|lookup| &lookup.source)
    }

    /// Only the pods in the cluster's `namespace` and in those of its users are named. Whoever may read the cluster's
    /// status learns nothing of other namespaces.
    pub async fn look_up(
        &mut self,
        context: &Context,
        logins: &[RejectedLogin],
        namespace: &str,
        users: &[Arc<KafkaUser>],
    ) {
        let now = context.now();
        self.0
            .retain(|_, lookup| lookup.at.is_some_and(|at| is_recent(at, VALIDITY, now)));

        let unknown = logins.iter().filter(|login| !self.0.contains_key(&login.address));
        let latest: BTreeMap<IpAddr, &RejectedLogin> = unknown.map(|login| (login.address, login)).collect();
        let mut due: Vec<&RejectedLogin> = latest.into_values().collect();
        // Health checks must not use up the limit.
        due.sort_by_key(|login| login.reason == LoginFailure::Tls);

        let of_users = users.iter().filter_map(|user| user.metadata.namespace.as_deref());
        let namespaces: BTreeSet<&str> = of_users.chain([namespace]).collect();

        let mut lookups = Vec::new();
        for login in due.into_iter().take(MAX_LOOKUPS) {
            let listing = tokio::time::timeout(TIMEOUT, pods_with(context, login.address, &namespaces));
            lookups.push(async move {
                // Without its pod, the client is still reported by its address. The next reading looks it up again.
                let pods = listing.await.ok().and_then(Result::ok);
                let lookup = Lookup {
                    at: pods.is_some().then_some(now),
                    source: Source::of(login.address, login.at, &pods.unwrap_or_default(), users),
                };
                (login.address, lookup)
            });
        }
        self.0.extend(futures::future::join_all(lookups).await);
    }
}

async fn pods_with(
    context: &Context,
    address: IpAddr,
    namespaces: &BTreeSet<&str>,
) -> Result<Vec<Pod>, ReconcileError> {
    // The API server answers from its cache, and doesn't read all pods from etcd.
    let selector = format!("status.podIP={address}");
    let params = ListParams::default().fields(&selector).match_any();

    let everywhere: Api<Pod> = Api::all(context.client.clone());
    if let Some(mut list) = allowed(bounded("list", "Pod", "*", "*", everywhere.list(&params)).await)? {
        list.items
            .retain(|pod| namespaces.contains(pod.metadata.namespace.as_deref().unwrap_or_default()));
        return Ok(list.items);
    }

    let mut pods = Vec::new();
    for namespace in namespaces {
        let api: Api<Pod> = Api::namespaced(context.client.clone(), namespace);
        pods.extend(bounded("list", "Pod", namespace, "*", api.list(&params)).await?.items);
    }
    Ok(pods)
}
