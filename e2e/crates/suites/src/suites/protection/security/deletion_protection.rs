//! Tests deletions that bypass the admission policy. A finalizer must block the deletion of a protected cluster,
//! which keeps running. Deleting its namespace must still work.
//!
//! Except for the suite's own cluster, the clusters here have no running pods. Only their objects matter.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::objects::{Cluster, Condition, Object};
use e2e_harness::setups::certificates::cluster::{self, CLUSTER, NAMESPACE};
use e2e_harness::setups::certificates::setup;
use e2e_harness::{Context, RELEASE, Report, install, say};
use local_cluster::exec;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

pub const NAME: &str = "trust-ends";
pub const FINALIZER: &str = "productionkafka.dev/deletion-protection";
const BINDING: &str = "validatingadmissionpolicybinding/productionkafka-system-productionkafka-protected-clusters";
/// The deletion of the first one is released by removing the protection, that of the second by deleting the
/// namespace.
const CLUSTERS: [&str; 2] = ["orders", "readings"];
const TIME_LIMIT: Duration = Duration::from_mins(1);

pub fn run(context: &Context, report: &mut Report) {
    report.test(
        "a protected cluster that's deleted past admission is held, until it's let go or its namespace ends",
        || {
            start(context, &CLUSTERS)?;
            without_policy(context, || held(context))
        },
    );
    report.test(
        "with its annotation, a namespace ends whatever is protected in it",
        || ends(context),
    );
    report.test(
        "helm uninstall takes nothing of a cluster, and a namespace ends without an operator once its finalizers are off",
        || {
            let outcome = uninstalled(context);
            install::operator(context, "")?;
            outcome?;
            cluster::wait_certificates_current(context)
        },
    );
}

fn protected(name: &str) -> Value {
    let mut resource = setup::resource();
    let mut set = |pointer: &str, field: &str, value: Value| {
        if let Some(fields) = resource.pointer_mut(pointer).and_then(Value::as_object_mut) {
            fields.insert(field.to_owned(), value);
        }
    };
    set("/metadata", "namespace", json!(NAME));
    set("/metadata", "name", json!(name));
    set("/spec", "maintenance", json!({"deletionProtection": true}));
    // Use own CAs instead of the Secret of the suite's cluster. They must also be kept.
    set("/spec", "security", json!({}));
    for pool in ["/spec/nodePools/0", "/spec/nodePools/1"] {
        set(pool, "template", json!({"nodeSelector": {"suite": "nowhere"}}));
    }
    resource
}

fn start(context: &Context, names: &[&str]) -> Result<()> {
    context.restricted_namespace(NAME)?;
    for name in names {
        context.apply(&protected(name).to_string())?;
    }
    for name in names {
        context.wait_until(
            &format!("{name} is protected and has what it needs"),
            TIME_LIMIT,
            || {
                let resource = resource(context, name)?.context("no resource")?;
                let owned = owned(context, name, "statefulsets")?.len() == 4 && owned(context, name, "pvc")?.len() == 4;
                Ok((owned && resource.metadata.has_finalizer(FINALIZER)).then_some(()))
            },
        )?;
    }
    Ok(())
}

fn resource(context: &Context, name: &str) -> Result<Option<Cluster>> {
    let text = context.kubectl(&["-n", NAME, "get", "pk", name, "--ignore-not-found", "-o", "json"])?;
    if text.trim().is_empty() {
        return Ok(None);
    }
    Ok(Some(serde_json::from_str(&text)?))
}

/// Uids of the cluster's objects of a kind, without those that are being deleted.
fn owned(context: &Context, name: &str, kind: &str) -> Result<Vec<String>> {
    let selector = format!("productionkafka.dev/cluster={name}");
    let all: Vec<Object> = context.list(NAME, &[kind, "-l", &selector])?;
    let stays = all.into_iter().filter(|object| !object.metadata.is_being_deleted());
    Ok(stays.map(|object| object.metadata.uid).collect())
}

/// Runs `act` without the policy that rejects the deletion of protected clusters.
pub fn without_policy(context: &Context, act: impl FnOnce() -> Result<()>) -> Result<()> {
    without(context, BINDING, act)
}

/// Runs `act` while an object of the chart is deleted, then restores it. Helm must be its field manager again, or
/// the next installation would fail.
pub fn without(context: &Context, what: &str, act: impl FnOnce() -> Result<()>) -> Result<()> {
    let mut object = context.kubectl_json(&["get", what])?;
    keep(&mut object, &["name", "labels", "annotations"]);
    context.kubectl(&["delete", what])?;
    let outcome = act();
    context.apply_as("helm", &object.to_string())?;
    outcome
}

/// Deletes a cluster. Retries until the API server has noticed that the policy is deleted.
pub fn delete(context: &Context, (namespace, name): (&str, &str), cascade: &str) -> Result<()> {
    let cascade = format!("--cascade={cascade}");
    context.wait_until("the deletion is let through", TIME_LIMIT, || {
        let words = ["-n", namespace, "delete", "pk", name, &cascade, "--wait=false"];
        context.kubectl(&words).map(|_| Some(()))
    })
}

/// Removes all finalizers of a cluster.
pub fn release(context: &Context, namespace: &str, name: &str) -> Result<()> {
    let none = json!({"metadata": {"finalizers": null}}).to_string();
    let words = ["-n", namespace, "patch", "pk", name, "--type=merge", "-p", &none];
    context.kubectl(&words).map(drop)
}

fn held(context: &Context) -> Result<()> {
    for (name, cascade) in CLUSTERS.into_iter().zip(["background", "foreground"]) {
        delete(context, (NAME, name), cascade)?;
    }

    for name in CLUSTERS {
        context.wait_until(&format!("{name} is held, with all that it has"), TIME_LIMIT, || {
            let resource = resource(context, name)?.context("it's gone")?;
            let said = resource.holds("DeletionHeld") && !resource.metadata.has_finalizer("foregroundDeletion");
            let whole = owned(context, name, "statefulsets")?.len() == 4;
            Ok((said && whole).then_some(()))
        })?;
    }

    let sets = owned(context, "orders", "statefulsets")?;
    // Longer than the garbage collector takes, and than the interval of the operator's checks.
    std::thread::sleep(Duration::from_secs(12));
    ensure!(
        owned(context, "orders", "statefulsets")? == sets,
        "a StatefulSet was made again"
    );
    for name in CLUSTERS {
        ensure!(
            owned(context, name, "statefulsets")?.len() == 4,
            "{name} lost StatefulSets"
        );
    }

    let free = json!({"spec": {"maintenance": {"deletionProtection": false}}}).to_string();
    context.kubectl(&["-n", NAME, "patch", "pk", "orders", "--type=merge", "-p", &free])?;
    context.wait_until("it's let go, and its volumes stay", TIME_LIMIT, || {
        let gone = resource(context, "orders")?.is_none() && owned(context, "orders", "statefulsets")?.is_empty();
        Ok((gone && owned(context, "orders", "pvc")?.len() == 4).then_some(()))
    })?;
    ensure!(resource(context, "readings")?.is_some(), "the other one went along");

    let since = std::time::Instant::now();
    context.delete_namespace(NAME)?;
    say(&format!(
        "the namespace of the held one ended after {:.1} s",
        since.elapsed().as_secs_f64()
    ));
    Ok(())
}

/// Removes all metadata of an object except these fields.
pub fn keep(object: &mut Value, fields: &[&str]) {
    if let Some(metadata) = object.pointer_mut("/metadata").and_then(Value::as_object_mut) {
        metadata.retain(|field, _| fields.contains(&field.as_str()));
    }
}

fn ends(context: &Context) -> Result<()> {
    start(context, &["orders"])?;
    context.delete_namespace(NAME)
}

/// Uninstalls both charts. The clusters must stay, and deleting a namespace must work as documented.
fn uninstalled(context: &Context) -> Result<()> {
    start(context, &["orders"])?;
    let kept = || -> Result<_> {
        let selector = format!("productionkafka.dev/cluster={CLUSTER}");
        let kinds = "pods,pvc,statefulsets,secrets,configmaps,services";
        let all: Vec<Object> = context.list(NAMESPACE, &[kinds, "-l", &selector])?;
        let uids: BTreeSet<String> = all.into_iter().map(|object| object.metadata.uid).collect();
        Ok((cluster::node_processes(context)?, uids))
    };
    let before = kept()?;

    for chart in [RELEASE, "productionkafka-crds"] {
        let words = [
            "helm",
            "uninstall",
            "--namespace",
            install::NAMESPACE,
            chart,
            "--wait",
            "--timeout",
            "120s",
        ];
        exec::output(&mut context.command(&words)?)?;
    }
    context.wait_ready_pods(install::NAMESPACE, install::SELECTOR, 0, TIME_LIMIT)?;

    ensure!(kept()? == before, "something went along");
    context.kubectl(&["-n", NAMESPACE, "get", "pk", CLUSTER])?;
    by_hand(context)
}

#[derive(Deserialize)]
struct Namespace {
    status: NamespaceStatus,
}

#[derive(Deserialize)]
struct NamespaceStatus {
    #[serde(default)]
    conditions: Vec<Condition>,
}

fn by_hand(context: &Context) -> Result<()> {
    context.kubectl(&["delete", "namespace", NAME, "--wait=false"])?;
    context.wait_until("the namespace says what it waits for", TIME_LIMIT, || {
        let namespace: Namespace = context.get_global(&["namespace", NAME])?;
        let names_it = |condition: &Condition| condition.message.contains(FINALIZER);
        Ok(namespace.status.conditions.iter().any(names_it).then_some(()))
    })?;
    release(context, NAME, "orders")?;
    context.delete_namespace(NAME)
}
