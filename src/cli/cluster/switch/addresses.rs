//! Takes Services and the CA's Secret from Strimzi. They are changed in place, so that they keep their cluster IP, node port
//! and load balancer, and are never missing.

use super::clusters::Clusters;
use super::old_cluster::{discover, items, text};
use crate::cli::error::CommandError;
use crate::cli::kubernetes::field_managers::FIELD_MANAGER;
use k8s_openapi::api::core::v1::{Secret, Service};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::ResourceExt;
use productionkafka_api::{ExposureType, Listener};
use productionkafka_decisions::render::labels::{self, BROKER, Component, MANAGED_BY};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

type Labels = BTreeMap<String, String>;

pub async fn redirect(clusters: &Clusters) -> Result<(), CommandError> {
    take_alias(clusters, &clusters.old.bootstrap_service()).await?;

    for old in clusters.listeners().iter().filter(|old| !old.is_internal) {
        if let Ok(listener) = old.successor {
            take_external(clusters, &old.service, listener).await?;
            keep_routes(clusters, &old.service).await?;
        }
    }
    Ok(())
}

/// Gives a Service of `bootstrapAliases` to the operator, which maintains it from then on.
pub async fn take_alias(clusters: &Clusters, name: &str) -> Result<(), CommandError> {
    let spec = &clusters.new.resource.spec;
    let services = clusters.old.objects::<Service>();
    if spec.bootstrap_aliases.iter().all(|alias| alias != name) {
        return Ok(());
    }
    let Some(service) = services.find(name).await? else {
        return Ok(());
    };

    let ports: Vec<Value> = spec
        .listeners
        .iter()
        .filter(|listener| listener.exposure.kind == ExposureType::Internal)
        .map(|listener| json!({"name": listener.name, "port": listener.port, "targetPort": listener.name}))
        .collect();
    let labels = replacing_strimzis(service.labels(), labels::labels(&clusters.new.names(), Component::Node));
    let patch = json!({
        "metadata": {"labels": labels, "ownerReferences": owners(clusters)},
        "spec": {"selector": selector(clusters, &service), "ports": ports, "publishNotReadyAddresses": null},
    });
    services.patch(name, patch).await.map(drop)
}

/// This Service gets no owner: its address can't be created again, so it must outlive both clusters' resources.
async fn take_external(clusters: &Clusters, name: &str, listener: &Listener) -> Result<(), CommandError> {
    let services = clusters.old.objects::<Service>();
    let service = services.get(name).await?;

    let mut ports = service.spec.clone().unwrap_or_default().ports.unwrap_or_default();
    for port in &mut ports {
        port.target_port = Some(IntOrString::String(listener.name.clone()));
    }

    let patch = json!({
        "metadata": without_owner(service.labels()),
        "spec": {"selector": selector(clusters, &service), "ports": ports},
    });
    services.patch(name, patch).await.map(drop)
}

/// Kubernetes would delete the Ingress or Route in front of the Service together with Strimzi's `Kafka`.
async fn keep_routes(Clusters { old, .. }: &Clusters, service: &str) -> Result<(), CommandError> {
    for (group, kind) in [
        ("networking.k8s.io", "Ingress"),
        ("route.openshift.io", "Route"),
        ("gateway.networking.k8s.io", "TLSRoute"),
    ] {
        let is_used = items(&old.resource.data, "/spec/kafka/listeners")
            .iter()
            .any(|listener| text(listener, "/type").eq_ignore_ascii_case(kind));
        if !is_used {
            continue;
        }
        let Some(routes) = discover(&old.clients.calls, old.namespace(), group, kind).await? else {
            continue;
        };

        for route in routes.list(&old.selector()).await? {
            if route.data.to_string().contains(&format!("\"{service}\"")) {
                routes
                    .patch(&route.name_any(), json!({"metadata": without_owner(route.labels())}))
                    .await?;
            }
        }
    }
    Ok(())
}

/// Applications mount this Secret. It keeps Strimzi's own labels, without which Strimzi would generate another CA.
pub async fn take_ca_secret(clusters: &Clusters) -> Result<(), CommandError> {
    let name = format!("{}-cluster-ca-cert", clusters.old.name);
    let metadata = if clusters.new.resource.spec.security.tls.ca_secret_alias.as_ref() == Some(&name) {
        json!({"labels": {MANAGED_BY: labels::OPERATOR, labels::CLUSTER: clusters.new.key.name}, "ownerReferences": owners(clusters)})
    } else {
        json!({"ownerReferences": null})
    };

    clusters
        .old
        .objects::<Secret>()
        .patch(&name, json!({"metadata": metadata}))
        .await
        .map(drop)
}

fn owners(Clusters { new, .. }: &Clusters) -> Value {
    json!([labels::owner(
        "ProductionKafka",
        &new.key.name,
        &new.resource.uid().unwrap_or_default()
    )])
}

fn without_owner(labels: &Labels) -> Value {
    let labels = replacing_strimzis(labels, [(MANAGED_BY.to_owned(), FIELD_MANAGER.to_owned())].into());
    json!({"labels": labels, "ownerReferences": null})
}

fn selector(clusters: &Clusters, service: &Service) -> Map<String, Value> {
    let former = service.spec.clone().unwrap_or_default().selector.unwrap_or_default();
    replacing(former.keys(), labels::role_selector(&clusters.new.names(), BROKER))
}

/// Labels of the user stay, because load balancers and routers may select by them.
fn replacing_strimzis(former: &Labels, new: Labels) -> Map<String, Value> {
    replacing(former.keys().filter(|key| key.starts_with("strimzi.io/")), new)
}

/// A merge patch that removes some keys, and sets others.
fn replacing<'a>(removed: impl Iterator<Item = &'a String>, new: Labels) -> Map<String, Value> {
    let mut patch: Map<String, Value> = removed.map(|key| (key.clone(), Value::Null)).collect();
    patch.extend(new.into_iter().map(|(key, value)| (key, value.into())));
    patch
}
