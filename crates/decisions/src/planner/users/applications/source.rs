//! Says who has an address from which logins fail, and whose credentials its pod has.

use crate::model::names;
use crate::planner::users::access::workload::{self, Client, Workload};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{Pod, PodSpec};
use productionkafka_api::{KafkaUser, TeamResource};
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

/// A pod that has ended keeps its address in its status. It counts only if it has started this shortly before.
const SHORT_LIFE: SignedDuration = SignedDuration::from_mins(5);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Source {
    pub client: Client,
    /// Full names of the KafkaUsers whose Secrets the pod has.
    pub users: Vec<String>,
}

impl Source {
    /// Finds the pod that had the address at that time.
    pub fn of(address: IpAddr, at: Timestamp, pods: &[Pod], users: &[Arc<KafkaUser>]) -> Self {
        let holders = pods.iter().filter(|pod| had_address(pod, address, at));
        let Some(pod) = holders.max_by_key(|pod| started_at(pod)) else {
            return Self {
                client: Client::Address(address),
                users: Vec::new(),
            };
        };

        let secrets = pod.spec.as_ref().map_or_default(secrets_of);
        let own = users
            .iter()
            .filter(|user| user.metadata.namespace == pod.metadata.namespace && has_secret_in(user, &secrets));
        Self {
            client: Client::Workload(Workload::of(pod)),
            users: own.map(|user| user.full_name()).collect(),
        }
    }
}

fn started_at(pod: &Pod) -> Option<Timestamp> {
    Some(pod.status.as_ref()?.start_time.as_ref()?.0)
}

fn had_address(pod: &Pod, address: IpAddr, at: Timestamp) -> bool {
    let phase = pod.status.as_ref().and_then(|status| status.phase.as_deref());
    let has_ended = matches!(phase, Some("Succeeded" | "Failed"));
    let has_run = |start: Timestamp| start <= at && (!has_ended || at.duration_since(start) < SHORT_LIFE);

    workload::addresses(pod).contains(&address) && started_at(pod).is_some_and(has_run)
}

fn has_secret_in(user: &KafkaUser, secrets: &BTreeSet<&str>) -> bool {
    let generated = user.metadata.name.as_deref().map(names::credentials);
    let given = user.spec.authentication.password_from.as_ref();
    let own = [
        generated.as_ref(),
        user.spec.secret_alias.as_ref(),
        given.map(|from| &from.secret_name),
    ];
    own.into_iter().flatten().any(|name| secrets.contains(name.as_str()))
}

/// The Secrets that a pod mounts or has in its environment.
fn secrets_of(spec: &PodSpec) -> BTreeSet<&str> {
    let mut secrets: BTreeSet<&String> = BTreeSet::new();

    for volume in spec.volumes.iter().flatten() {
        secrets.extend(volume.secret.as_ref().and_then(|secret| secret.secret_name.as_ref()));
        let projected = volume.projected.as_ref().and_then(|volume| volume.sources.as_ref());
        let sources = projected.into_iter().flatten();
        secrets.extend(sources.filter_map(|source| Some(&source.secret.as_ref()?.name)));
    }

    for container in spec.containers.iter().chain(spec.init_containers.iter().flatten()) {
        let references = container.env.iter().flatten().flat_map(|entry| &entry.value_from);
        secrets.extend(references.filter_map(|from| Some(&from.secret_key_ref.as_ref()?.name)));
        let imports = container.env_from.iter().flatten();
        secrets.extend(imports.filter_map(|from| Some(&from.secret_ref.as_ref()?.name)));
    }
    secrets.into_iter().map(String::as_str).collect()
}
