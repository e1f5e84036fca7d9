//! `verify`: checks the security controls that a reviewer would check, on a running cluster. Uses the permissions of
//! the user who runs it, changes nothing, and reports for each control what it found, or why it couldn't check.

mod account;
mod ask;
mod attempts;
mod readers;

use self::account::{Account, Clients, deployment};
use self::ask::{MAX_CONCURRENT_REQUESTS, ask};
use super::error::{CommandError, exit_code};
use super::flags::KubeFlags;
use super::kubernetes::cluster_name::ClusterName;
use super::kubernetes::objects::Namespaced;
use super::output;
use crate::k8s::client::{ClientError, KubeContext};
use account::value;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::admissionregistration::v1::ValidatingAdmissionPolicyBinding;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, PersistentVolumeClaim, Pod, Secret};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{Api, ListParams};
use kube::{Client, CustomResourceExt as _, ResourceExt};
use productionkafka_api::{KafkaMirror, KafkaTopic, KafkaUser, ProductionKafka};
use productionkafka_decisions::planner::security_controls::live_objects::LiveObjects;
use productionkafka_decisions::planner::security_controls::verdict::Verdict;
use productionkafka_decisions::planner::security_controls::{
    Answer, Certificates, Outcome, judge, public_part, secrets,
};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::process::ExitCode;

/// Arguments of `verify`.
#[derive(Debug, clap::Args)]
#[command(after_help = "Exit codes: 0 no control failed; 3 a control failed; 1 an error.")]
pub struct Args {
    #[command(flatten)]
    name: ClusterName,
    #[command(flatten)]
    kube: KubeFlags,
    /// The operator's account, as namespace:name.
    #[arg(long, default_value = "productionkafka-system:productionkafka")]
    operator: String,
    /// Controls that may fail, by number: known and accepted.
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    except: Vec<u8>,
    #[arg(short, long, default_value = "table")]
    output: Output,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Output {
    Table,
    Json,
    /// As static analysis tools write it (OASIS SARIF 2.1.0).
    Sarif,
}

#[derive(Debug, thiserror::Error)]
pub enum VerifyError {
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error(transparent)]
    Name(#[from] CommandError),
    #[error("read {0}")]
    Read(String, #[source] kube::Error),
}

pub async fn run(args: Args) -> Result<ExitCode, VerifyError> {
    let client = args.kube.client().await?;
    let name = args.name.resolve(&client).await?;
    let outcomes = judge(&observe_live_objects(&client, client.default_namespace(), &name, &args).await?);

    match args.output {
        Output::Table => output::print(outcome_table(&outcomes, &args.except)),
        Output::Json => output::json(&document(&name, &outcomes)),
        Output::Sarif => output::json(&sarif_report(&name, &outcomes)),
    }

    let failed = outcomes
        .iter()
        .any(|outcome| outcome.verdict == Verdict::Fail && !args.except.contains(&outcome.id));
    Ok(exit_code(failed))
}

async fn observe_live_objects(
    client: &Client,
    namespace: &str,
    name: &str,
    args: &Args,
) -> Result<LiveObjects, VerifyError> {
    let objects = read_cluster_objects(client, namespace, name).await?;
    let secret_names = secrets(name, &objects.pods);
    let account = Account::parse(&args.operator);

    let (definitions, attempts, certificates, readers, users, mirrors) = tokio::join!(
        ask("read the definitions", definitions(client)),
        ask("try dangerous settings", attempts::of(client, namespace, name)),
        ask("read Secrets", read_certificates(client, namespace, secret_names)),
        ask(
            "ask who may read Secrets",
            readers::of_keys(client, namespace, name, account.as_ref())
        ),
        ask("list KafkaUsers", users(client, namespace)),
        ask("list KafkaMirrors", mirrors(client, namespace)),
    );

    let seen = LiveObjects {
        definitions,
        attempts,
        certificates,
        readers,
        users,
        mirrors,
        workers: Answer(
            workers(client, namespace)
                .await
                .map_err(|error| format!("can't {error}")),
        ),
        ..objects
    };

    match account {
        Some(account) => Ok(observe_operator(client, namespace, &account, &args.kube.cluster, seen).await),
        None => Ok(seen),
    }
}

/// Adds what concerns the operator and its ServiceAccount.
async fn observe_operator(
    client: &Client,
    namespace: &str,
    account: &Account,
    cluster: &KubeContext,
    seen: LiveObjects,
) -> LiveObjects {
    let operator = deployment(client, account).await;
    let Some(clients) = Clients::of(account, cluster).await else {
        return LiveObjects { operator, ..seen };
    };

    let what = "ask in the name of the operator's account";
    let (rules, own_rules, elsewhere) = tokio::join!(
        ask(what, clients.rules(namespace)),
        ask(what, clients.own_rules(namespace)),
        ask(what, clients.elsewhere(client, account, &operator)),
    );

    LiveObjects {
        rules: rules.0.ok(),
        own_rules,
        elsewhere,
        operator,
        ..seen
    }
}

/// Reads the resource and the Kubernetes objects of the cluster.
async fn read_cluster_objects(client: &Client, namespace: &str, name: &str) -> Result<LiveObjects, VerifyError> {
    let clusters: Api<ProductionKafka> = Api::namespaced(client.clone(), namespace);
    let named = |what: &str| format!("{what} of {namespace}/{name}");
    let resource = clusters
        .get(name)
        .await
        .map_err(|error| VerifyError::Read(named("ProductionKafka"), error))?;

    let namespaces: Api<Namespace> = Api::all(client.clone());
    let labels = format!("productionkafka.dev/cluster={name}");
    let pods = list::<Pod>(client, namespace, &format!("{labels},productionkafka.dev/node-id")).await?;

    Ok(LiveObjects {
        resource: value(&resource),
        namespace: namespaces.get(namespace).await.map_or_default(|found| value(&found)),
        files: read_mounted_config_maps(client, namespace, &pods).await?,
        claims: list::<PersistentVolumeClaim>(client, namespace, &labels).await?,
        budgets: list::<PodDisruptionBudget>(client, namespace, &labels).await?,
        policies: list::<NetworkPolicy>(client, namespace, &labels).await?,
        admission: admission(client).await,
        pods,
        ..LiveObjects::default()
    })
}

async fn workers(client: &Client, namespace: &str) -> Result<Box<LiveObjects>, VerifyError> {
    let labels = "app.kubernetes.io/managed-by=productionkafka,app.kubernetes.io/name=kafka-connect";
    let pods = list::<Pod>(client, namespace, labels).await?;
    Ok(Box::new(LiveObjects {
        files: read_mounted_config_maps(client, namespace, &pods).await?,
        policies: list::<NetworkPolicy>(client, namespace, labels).await?,
        pods,
        ..LiveObjects::default()
    }))
}

async fn list<K: Namespaced + Serialize>(
    client: &Client,
    namespace: &str,
    labels: &str,
) -> Result<Vec<Value>, VerifyError> {
    let api: Api<K> = Api::namespaced(client.clone(), namespace);
    let found = api.list(&ListParams::default().labels(labels)).await;
    let found = found.map_err(|error| VerifyError::Read(format!("{} of {namespace}", K::plural(&())), error))?;
    Ok(found.items.iter().map(value).collect())
}

/// Contents of the ConfigMaps that the pods mount.
async fn read_mounted_config_maps(
    client: &Client,
    namespace: &str,
    pods: &[Value],
) -> Result<BTreeMap<String, BTreeMap<String, String>>, VerifyError> {
    let volumes = pods
        .iter()
        .filter_map(|pod| pod.pointer("/spec/volumes")?.as_array())
        .flatten();
    let names: BTreeSet<&str> = volumes
        .filter_map(|volume| volume.pointer("/configMap/name")?.as_str())
        .collect();

    let api: Api<ConfigMap> = Api::namespaced(client.clone(), namespace);
    let mut all = BTreeMap::new();
    for name in names {
        let map = api
            .get(name)
            .await
            .map_err(|error| VerifyError::Read(format!("ConfigMap {namespace}/{name}"), error))?;
        all.insert(map.name_any(), map.data.unwrap_or_default());
    }
    Ok(all)
}

/// Names of the admission policies that reject requests; `None` if the bindings can't be read.
async fn admission(client: &Client) -> Option<Vec<String>> {
    let api: Api<ValidatingAdmissionPolicyBinding> = Api::all(client.clone());
    let found = api.list(&ListParams::default()).await.ok()?;
    let bound = found.items.into_iter().filter_map(enforced_policy);
    Some(bound.collect())
}

/// A binding with only `Warn` or `Audit` lets every request pass.
fn enforced_policy(binding: ValidatingAdmissionPolicyBinding) -> Option<String> {
    let spec = binding.spec?;
    let denies = spec.validation_actions?.iter().any(|action| action == "Deny");
    if denies { spec.policy_name } else { None }
}

/// Custom resource definitions of this operator.
async fn definitions(client: &Client) -> Result<Vec<Value>, kube::Error> {
    let api: Api<CustomResourceDefinition> = Api::all(client.clone());
    let names = [
        ProductionKafka::crd_name(),
        KafkaUser::crd_name(),
        KafkaTopic::crd_name(),
    ];
    let mut all = Vec::new();
    for name in names {
        all.push(value(&api.get(name).await?));
    }
    Ok(all)
}

/// The public parts of the Secrets. Secrets that don't exist are left out.
async fn read_certificates(
    client: &Client,
    namespace: &str,
    names: BTreeSet<String>,
) -> Result<Certificates, kube::Error> {
    let api: Api<Secret> = Api::namespaced(client.clone(), namespace);
    let read = names.into_iter().map(|name| {
        let api = api.clone();
        async move { api.get_opt(&name).await.map(|found| (name, found)) }
    });
    let found: Vec<(String, Option<Secret>)> = stream::iter(read)
        .buffered(MAX_CONCURRENT_REQUESTS)
        .try_collect()
        .await?;

    let public = |secret: Secret| {
        let data = secret.data.unwrap_or_default().into_iter();
        data.map(|(key, bytes)| (key, public_part(&String::from_utf8_lossy(&bytes.0))))
            .filter(|(_, text)| !text.is_empty())
            .collect()
    };
    let existing = found.into_iter().filter_map(|(name, found)| Some((name, found?)));
    Ok(existing.map(|(name, secret)| (name, public(secret))).collect())
}

async fn users(client: &Client, namespace: &str) -> Result<Vec<Value>, kube::Error> {
    let api: Api<KafkaUser> = Api::namespaced(client.clone(), namespace);
    let found = api.list(&ListParams::default()).await?;
    Ok(found.items.iter().map(value).collect())
}

/// There are none if their definition isn't installed.
async fn mirrors(client: &Client, namespace: &str) -> Result<Vec<Value>, kube::Error> {
    let api: Api<KafkaMirror> = Api::namespaced(client.clone(), namespace);
    match api.list(&ListParams::default()).await {
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(Vec::new()),
        found => Ok(found?.items.iter().map(value).collect()),
    }
}

fn outcome_table(outcomes: &[Outcome], except: &[u8]) -> String {
    let mut text = String::new();
    for outcome in outcomes {
        let accepted = outcome.verdict == Verdict::Fail && except.contains(&outcome.id);
        let verdict = if accepted { "accepted" } else { outcome.verdict.name() };
        let _ = writeln!(
            text,
            "{:>2}  {verdict:<11}  {}: {}",
            outcome.id, outcome.title, outcome.evidence
        );
        if !outcome.advice.is_empty() {
            let _ = writeln!(text, "                 → {}", outcome.advice);
        }
    }

    let count = |verdict: Verdict| outcomes.iter().filter(|outcome| outcome.verdict == verdict).count();
    let _ = writeln!(
        text,
        "{} passed, {} failed, {} not applicable, {} not checked",
        count(Verdict::Pass),
        count(Verdict::Fail),
        count(Verdict::NotApplicable),
        count(Verdict::NotChecked)
    );
    text
}

fn document(name: &str, outcomes: &[Outcome]) -> Value {
    let control = |outcome: &Outcome| {
        json!({
            "id": outcome.id,
            "title": outcome.title,
            "verdict": outcome.verdict.name(),
            "evidence": outcome.evidence,
            "advice": outcome.advice,
        })
    };
    json!({"cluster": name, "controls": outcomes.iter().map(control).collect::<Vec<_>>()})
}

fn sarif_report(name: &str, outcomes: &[Outcome]) -> Value {
    let rule = |outcome: &Outcome| {
        json!({
            "id": format!("PK{:02}", outcome.id),
            "shortDescription": {"text": outcome.title},
        })
    };
    let result = |outcome: &Outcome| {
        let kind = match outcome.verdict {
            Verdict::Pass => "pass",
            Verdict::Fail => "fail",
            Verdict::NotApplicable => "notApplicable",
            Verdict::NotChecked => "open",
        };
        let level = if outcome.verdict == Verdict::Fail {
            "error"
        } else {
            "none"
        };
        json!({
            "ruleId": format!("PK{:02}", outcome.id), "kind": kind, "level": level,
            "message": {"text": format!("{} {}", outcome.evidence, outcome.advice).trim()},
            "locations": [{"logicalLocations": [{"fullyQualifiedName": name, "kind": "resource"}]}],
        })
    };

    json!({
        "$schema": "https://json.schemastore.org/sarif-2.1.0.json",
        "version": "2.1.0",
        "runs": [{
            "tool": {"driver": {"name": "productionkafka verify", "rules": outcomes.iter().map(rule).collect::<Vec<_>>()}},
            "results": outcomes.iter().map(result).collect::<Vec<_>>(),
        }],
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_binding_that_only_warns_enforces_no_policy() {
        for (actions, expected) in [(["Audit", "Deny"], Some("a")), (["Audit", "Warn"], None)] {
            let binding = serde_json::json!({"spec": {"policyName": "a", "validationActions": actions}});

            let enforced = enforced_policy(serde_json::from_value(binding).unwrap());

            assert_eq!(enforced.as_deref(), expected, "{actions:?}");
        }
    }
}
