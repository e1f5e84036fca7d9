//! Compares the clients of the old cluster with the NetworkPolicy of the new brokers. Kafka lists only the members of groups,
//! so a pod that has the old address in its spec counts as a client, too.

use super::clusters::Clusters;
use super::findings::{Check, Findings};
use super::old_cluster::{CLUSTER_LABEL, OldCluster};
use crate::cli::error::CommandError;
use crate::cli::kubernetes::objects::Objects;
use k8s_openapi::api::core::v1::{Namespace, Pod};
use k8s_openapi::api::networking::v1::{NetworkPolicy, NetworkPolicyPeer};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::core::{Selector, SelectorExt as _};
use kube::{Api, ResourceExt};
use productionkafka_decisions::model::text::short_list;
use productionkafka_decisions::planner::users::access::workload::{self, Client, Workload};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// Where connections come from.
enum Source {
    Pod {
        pod: Box<Pod>,
        namespace_labels: BTreeMap<String, String>,
    },
    Address(IpAddr),
}

pub async fn check(clusters: &Clusters, findings: &mut Findings) -> Result<(), CommandError> {
    let members = read_member_addresses(&clusters.old, findings).await?;
    let name = format!("{}-brokers", clusters.new.key.name);
    let Some(policy) = clusters.old.objects::<NetworkPolicy>().find(&name).await? else {
        let is_expected = clusters.new.resource.spec.security.network_policy.enabled;
        let problem = is_expected.then(|| format!("NetworkPolicy {name} doesn't exist yet: wait for the new cluster"));
        findings.report(
            Check::Peers,
            Vec::from_iter(problem),
            "the new brokers have no NetworkPolicy".to_owned(),
        );
        return Ok(());
    };

    let sources = find_client_sources(&clusters.old, members).await?;
    let listeners = clusters.listeners();
    let mut problems = BTreeSet::new();
    let mut warnings = BTreeSet::new();
    for source in &sources {
        // Kafka doesn't say which listener a client uses.
        let candidates = listeners
            .iter()
            .filter(|old| old.is_internal || matches!(source, Source::Address(_)))
            .filter_map(|old| old.successor.ok());
        let (open, closed): (Vec<_>, Vec<_>) =
            candidates.partition(|listener| source.is_admitted(&policy, listener.port));

        // A member stays in its group for a while after its pod has ended, so an address without a pod proves nothing.
        let list = if open.is_empty() && matches!(source, Source::Pod { .. }) {
            &mut problems
        } else {
            &mut warnings
        };
        list.extend(closed.iter().map(|listener| {
            format!(
                "{} can't reach listener {}: add it to allowedPeers if it uses that one",
                source.client(),
                listener.name
            )
        }));
    }

    let summary = if warnings.is_empty() {
        format!("allowedPeers admit each known client ({} found)", sources.len())
    } else {
        "each known pod can reach at least one listener: check the warnings above".to_owned()
    };
    for warning in warnings {
        findings.warn(Check::Peers, warning);
    }
    findings.report(Check::Peers, Vec::from_iter(problems), summary);
    Ok(())
}

/// The addresses of all members of groups.
async fn read_member_addresses(old: &OldCluster, findings: &mut Findings) -> Result<BTreeSet<IpAddr>, CommandError> {
    let brokers = old.brokers().await?;
    let mut names = BTreeSet::new();
    let mut addresses = BTreeSet::new();
    for id in &brokers.ids {
        let mut groups = brokers.kafka.list_groups(*id).await?;
        groups.retain(|group| group.has_members);

        for (name, group) in brokers.kafka.describe_groups(*id, groups).await {
            names.insert(name);
            addresses.extend(
                group?
                    .members
                    .iter()
                    .flatten()
                    .filter_map(|member| member.host.rsplit('/').next()?.parse::<IpAddr>().ok()),
            );
        }
    }

    if !names.is_empty() {
        findings.warn(
            Check::Peers,
            format!(
                "these groups have members, which may read records twice unless you stop them first: {}",
                short_list(names.into_iter(), 20).join(", ")
            ),
        );
    }
    Ok(addresses)
}

async fn find_client_sources(old: &OldCluster, members: BTreeSet<IpAddr>) -> Result<Vec<Source>, CommandError> {
    let client = &old.clients.calls;
    let pods = Objects::<Pod>::of(Api::all(client.clone()));
    let namespaces = Objects::<Namespace>::of(Api::all(client.clone())).list("").await?;

    let mut without_pod = members.clone();
    let mut sources = Vec::new();
    for pod in pods.list("").await? {
        // A pod that has ended keeps its address in its status.
        let is_running = pod
            .status
            .as_ref()
            .is_some_and(|status| status.phase.as_deref() == Some("Running"));
        let addresses = if is_running {
            workload::addresses(&pod)
        } else {
            Vec::new()
        };
        without_pod.retain(|address| !addresses.contains(address));

        let is_client = addresses.iter().any(|address| members.contains(address)) || names_old_address(&pod, old);
        let is_infrastructure = pod.labels().get(CLUSTER_LABEL) == Some(&old.name) || Workload::of(&pod).is_managed;
        if is_client && !is_infrastructure {
            let namespace = namespaces
                .iter()
                .find(|namespace| namespace.metadata.name == pod.metadata.namespace);
            sources.push(Source::Pod {
                namespace_labels: namespace.map_or_default(|namespace| namespace.labels().clone()),
                pod: Box::new(pod),
            });
        }
    }

    sources.extend(without_pod.into_iter().map(Source::Address));
    Ok(sources)
}

fn names_old_address(pod: &Pod, old: &OldCluster) -> bool {
    let spec = serde_json::json!(pod.spec).to_string();
    let service = old.bootstrap_service();
    let is_beside = pod.metadata.namespace.as_deref() == Some(old.namespace());

    (is_beside && spec.contains(&service))
        || ['.', ':']
            .iter()
            .any(|next| spec.contains(&format!("{service}.{}{next}", old.namespace())))
}

impl Source {
    fn client(&self) -> Client {
        match self {
            Self::Pod { pod, .. } => Client::Workload(Workload::of(pod)),
            Self::Address(address) => Client::Address(*address),
        }
    }

    fn is_admitted(&self, policy: &NetworkPolicy, port: i32) -> bool {
        policy
            .spec
            .iter()
            .flat_map(|spec| spec.ingress.iter().flatten())
            .filter(|rule| {
                rule.ports
                    .iter()
                    .flatten()
                    .any(|open| open.port == Some(IntOrString::Int(port)))
            })
            .any(|rule| {
                rule.from
                    .as_ref()
                    .is_none_or(|peers| peers.iter().any(|peer| self.is_selected(peer, policy)))
            })
    }

    fn is_selected(&self, peer: &NetworkPolicyPeer, policy: &NetworkPolicy) -> bool {
        match self {
            Self::Address(address) => is_in_block(*address, peer),
            Self::Pod { pod, .. } if peer.ip_block.is_some() => workload::addresses(pod)
                .into_iter()
                .any(|address| is_in_block(address, peer)),
            Self::Pod { pod, namespace_labels } => {
                let is_in_namespace = match &peer.namespace_selector {
                    Some(selector) => matches(selector, namespace_labels),
                    None => pod.metadata.namespace == policy.metadata.namespace,
                };
                is_in_namespace && peer.pod_selector.iter().all(|selector| matches(selector, pod.labels()))
            }
        }
    }
}

fn is_in_block(address: IpAddr, peer: &NetworkPolicyPeer) -> bool {
    let contains = |cidr: &String| {
        cidr.parse::<ipnet::IpNet>()
            .is_ok_and(|network| network.contains(&address))
    };
    peer.ip_block
        .as_ref()
        .is_some_and(|block| contains(&block.cidr) && !block.except.iter().flatten().any(contains))
}

fn matches(selector: &LabelSelector, labels: &BTreeMap<String, String>) -> bool {
    Selector::try_from(selector.clone()).is_ok_and(|selector| selector.matches(labels))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_pod_of_another_namespace_needs_a_peer_for_that_namespace() {
        let pod = json!({"metadata": {"namespace": "shop", "labels": {"app": "web"}}, "status": {"podIPs": [{"ip": "10.0.0.7"}]}});
        let source = Source::Pod {
            pod: serde_json::from_value(pod).unwrap(),
            namespace_labels: BTreeMap::new(),
        };

        for (peers, is_admitted) in [
            (json!(null), true),
            (json!([{"podSelector": {}}]), false),
            (json!([{"namespaceSelector": {}}]), true),
            (
                json!([{"namespaceSelector": {}, "podSelector": {"matchLabels": {"app": "db"}}}]),
                false,
            ),
            (json!([{"ipBlock": {"cidr": "10.0.0.0/8"}}]), true),
            (
                json!([{"ipBlock": {"cidr": "10.0.0.0/8", "except": ["10.0.0.0/24"]}}]),
                false,
            ),
        ] {
            let rule = json!({"from": peers, "ports": [{"port": 9092}]});
            let policy =
                serde_json::from_value(json!({"metadata": {"namespace": "kafka"}, "spec": {"ingress": [rule]}}))
                    .unwrap();

            assert_eq!(source.is_admitted(&policy, 9092), is_admitted, "{peers}");
            assert!(!source.is_admitted(&policy, 9093));
        }
    }
}
