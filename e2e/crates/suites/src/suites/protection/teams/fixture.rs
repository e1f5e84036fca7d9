//! A cluster with the teams `shop` and `bank`, each of which has a topic and a user.

use anyhow::Result;
use e2e_harness::{Context, install, resources};
use local_cluster::exec;
use serde_json::{Value, json};
use std::time::Duration;

pub const READY: Duration = Duration::from_mins(3);

/// The arguments of Kafka's tools in a pod with one user's Secret.
pub const LOGIN: &str =
    "--bootstrap-server $(cat /secrets/*/bootstrap.servers) --command-config /secrets/*/client.properties";

/// Applies a resource with the permissions of the team alone.
pub fn apply(context: &Context, team: &str, [kind, name]: [&str; 2], patch: &Value) -> Result<()> {
    let mut spec = json!({"cluster": "dev", "clusterNamespace": "kafka"});
    resources::merge(
        &mut spec,
        &json!({"authentication": (kind == "KafkaUser").then_some(json!({"type": "ScramSha512"}))}),
    );
    resources::merge(&mut spec, patch);
    let resource =
        json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec});
    exec::output_with_input(
        &mut context.command(&["kubectl", "--as", team, "-n", team, "apply", "-f", "-"])?,
        &resource.to_string(),
    )
    .map(drop)
}

pub fn start(context: &Context, teams: &Value) -> Result<()> {
    install::operator(context, "")?;
    context.restricted_namespace("kafka")?;
    let listener = json!({"name": "scram", "port": 9094, "authentication": {"type": "ScramSha512"}, "allowedPeers": [{"podSelector": {"matchLabels": {"app": "other"}}}]});
    let tokens = json!({"name": "tokens", "port": 9095, "authentication": {"type": "ServiceAccount"}});
    let spec = json!({"teams": teams, "listeners": [listener, tokens], "defaultUserQuotas": {"producerByteRate": 1_000_000, "consumerByteRate": 1_000_000}});
    context.apply(&resources::example("dev.yaml", "dev", &json!({"spec": spec}))?.to_string())?;

    for (team, topic) in [("shop", "shop.carts"), ("bank", "bank.accounts")] {
        context.restricted_namespace(team)?;
        context.kubectl(&[
            "-n",
            team,
            "create",
            "rolebinding",
            "team",
            "--clusterrole=admin",
            "--user",
            team,
        ])?;

        apply(
            context,
            team,
            ["KafkaTopic", topic],
            &json!({"deletionPolicy": "Delete"}),
        )?;
        apply(
            context,
            team,
            ["KafkaUser", &format!("{team}-app")],
            &json!({"roles": [{"type": "Producer", "topic": {"name": topic}}]}),
        )?;

        resources::wait_ready(context, team, &format!("pku/{team}-app"), READY)?;
        resources::wait_ready(context, team, &format!("pkt/{topic}"), READY)?;
    }
    Ok(())
}

/// Lets everybody connect to the pods of these namespaces during `work`, as the tools of a test have to.
pub fn with_open_namespaces(context: &Context, namespaces: &[&str], work: impl FnOnce() -> Result<()>) -> Result<()> {
    for namespace in namespaces {
        let metadata = json!({"name": "open", "namespace": namespace});
        let spec = json!({"podSelector": {}, "ingress": [{}]});
        let policy =
            json!({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": metadata, "spec": spec});
        context.apply(&policy.to_string())?;
    }

    let result = work();
    for namespace in namespaces {
        context.kubectl(&["-n", namespace, "delete", "networkpolicy", "open"])?;
    }
    result
}

/// Changes the cluster with one operation of a JSON patch.
pub fn patch_cluster(context: &Context, operation: &Value) -> Result<()> {
    let patch = json!([operation]).to_string();
    context
        .kubectl(&["-n", "kafka", "patch", "pk", "dev", "--type=json", "-p", &patch])
        .map(drop)
}
