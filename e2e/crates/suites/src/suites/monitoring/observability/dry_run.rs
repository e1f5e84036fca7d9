//! Makes twenty changes to a running cluster. Each must restart exactly the pods and change exactly the objects
//! that `productionkafka plan` listed.

use super::fixture::{CLUSTER, NAMESPACE, test_cluster};
use anyhow::{Context as _, Result, bail, ensure};
use e2e_harness::dry_run::{self, Planned};
use e2e_harness::objects::{Object, Pod};
use e2e_harness::{Context, Report, say};
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

/// The longest change restarts every node.
const DONE: Duration = Duration::from_mins(8);
/// Without Jobs, which Kubernetes deletes some time after they are done.
const KINDS: &str = "configmap,secret,service,networkpolicy,poddisruptionbudget,persistentvolumeclaim,statefulset";

type Edit = (&'static str, fn(&mut Value));

/// Changes of the spec. Each adds to the earlier ones.
#[expect(clippy::semicolon_if_nothing_returned, reason = "one expression each")]
const EDITS: [Edit; 20] = [
    ("a retention", |spec| {
        set(spec, "/tuning/config/log.retention.ms", json!("86400000"))
    }),
    ("a greatest message", |spec| {
        set(spec, "/tuning/config/message.max.bytes", json!("2000000"))
    }),
    ("a limit of connections", |spec| {
        set(spec, "/tuning/config/max.connections.per.ip", json!("60"))
    }),
    ("a setting that is read at start", |spec| {
        set(spec, "/tuning/config/queued.max.requests", json!("600"))
    }),
    ("deletion protection", |spec| {
        set(spec, "/maintenance/deletionProtection", json!(true))
    }),
    ("a threshold", |spec| {
        set(spec, "/monitoring/thresholds/consumerLagWarning", json!(200))
    }),
    ("quotas of everybody", |spec| {
        set(spec, "/defaultUserQuotas/producerByteRate", json!(50_000_000))
    }),
    ("a workload", |spec| {
        set(spec, "/capacity/workload/messagesPerSecond", json!(20))
    }),
    ("larger disks", |spec| {
        set(spec, "/nodePools/1/storage/volumes/0/size", json!("3Gi"))
    }),
    ("peers of a listener", |spec| {
        let peer = json!([{"podSelector": {"matchLabels": {"app": "readings"}}}]);
        set(spec, "/listeners/0/allowedPeers", peer);
    }),
    ("no network policies", |spec| {
        set(spec, "/security/networkPolicy/enabled", json!(false))
    }),
    ("network policies", |spec| {
        set(spec, "/security/networkPolicy/enabled", json!(true))
    }),
    ("a listener", |spec| {
        let listener = json!({"name": "mtls", "port": 9095, "authentication": {"type": "Mtls"}});
        if let Some(all) = spec.pointer_mut("/listeners").and_then(Value::as_array_mut) {
            all.push(listener);
        }
    }),
    ("a heap", |spec| set(spec, "/tuning/jvm/heap", json!("300m"))),
    ("a label of pods", |spec| {
        set(spec, "/nodePools/1/template/labels/team", json!("readings"))
    }),
    ("a request of processors", |spec| {
        set(spec, "/nodePools/1/resources/requests/cpu", json!("60m"))
    }),
    ("another profile", |spec| set(spec, "/tuning/profile", json!("Latency"))),
    ("one listener less", |spec| {
        if let Some(all) = spec.pointer_mut("/listeners").and_then(Value::as_array_mut) {
            all.pop();
        }
    }),
    ("a super user", |spec| {
        set(spec, "/security/authorization/superUsers", json!(["User:admin"]))
    }),
    ("a fourth broker", |spec| set(spec, "/nodePools/1/replicas", json!(4))),
];

pub fn run(context: &Context, report: &mut Report) {
    report.test("twenty edits happen as planned", || {
        let outcome = all(context);
        // Without this, the suite could not delete the cluster after a failure.
        let free = json!({"spec": {"maintenance": {"deletionProtection": false}}}).to_string();
        context.kubectl(&["-n", NAMESPACE, "patch", "pk", CLUSTER, "--type=merge", "-p", &free])?;
        outcome
    });
}

fn all(context: &Context) -> Result<()> {
    let mut restarted = 0;
    for (number, (name, edit)) in EDITS.into_iter().enumerate() {
        restarted += happens(context, edit).with_context(|| format!("edit {}, {name}", number + 1))?;
    }
    say(&format!("{} edits, {restarted} restarts", EDITS.len()));
    Ok(())
}

/// Sets a field, and creates its missing parents.
fn set(value: &mut Value, pointer: &str, new: Value) {
    let mut at = value;
    for key in pointer.split('/').skip(1) {
        at = match at {
            Value::Array(items) => match key.parse::<usize>().ok().and_then(|index| items.get_mut(index)) {
                Some(item) => item,
                None => return,
            },
            other => {
                if !other.is_object() {
                    *other = json!({});
                }
                match other.as_object_mut() {
                    Some(fields) => fields.entry(key).or_insert(Value::Null),
                    None => return,
                }
            }
        };
    }

    *at = new;
}

/// Plans a change, makes it, and compares the result. Returns the number of restarted pods.
fn happens(context: &Context, edit: fn(&mut Value)) -> Result<usize> {
    let cluster = test_cluster(context);
    let mut wanted = cluster.resource()?.json;
    edit(wanted.get_mut("spec").context("a spec")?);
    let plan = dry_run::whole(context, wanted.clone())?;
    ensure!(plan.exit_code == 0 || plan.exit_code == 2, "{}", plan.text());

    let objects = objects(context)?;
    let pods = pod_creations(context)?;

    let spec = json!([{"op": "replace", "path": "/spec", "value": wanted.get("spec")}]).to_string();
    cluster.kubectl(&["patch", "pk", CLUSTER, "--type=json", "-p", &spec])?;
    wait_plan_is_empty(context)?;

    same_restarts(&plan, &pods, &pod_creations(context)?)?;
    same_objects(&plan, &objects, &self::objects(context)?)?;
    Ok(plan.pods.len())
}

/// Waits until no change is in progress, and a plan of the current spec is empty.
fn wait_plan_is_empty(context: &Context) -> Result<()> {
    context.wait_until("nothing is left to do", DONE, || {
        let now = test_cluster(context).resource()?;
        if !now.is_current() || now.holds("Reconciling") || !now.holds("Ready") {
            bail!("{}", now.summary());
        }
        let left = dry_run::whole(context, now.json)?;
        ensure!(left.exit_code == 0, "{}", left.text());
        Ok(Some(()))
    })
}

/// Uid and creation time of every Kafka pod, by name.
type Pods = BTreeMap<String, (String, Timestamp)>;

fn pod_creations(context: &Context) -> Result<Pods> {
    let pods = test_cluster(context).pods()?;
    let named = |pod: Pod| (pod.metadata.name, (pod.metadata.uid, pod.metadata.creation_timestamp));
    Ok(pods.into_iter().map(named).collect())
}

fn same_restarts(plan: &Planned, before: &Pods, after: &Pods) -> Result<()> {
    let mut restarted: Vec<(&Timestamp, &String)> = after
        .iter()
        .filter(|(name, (uid, _))| before.get(*name).is_some_and(|(former, _)| former != uid))
        .map(|(name, (_, created))| (created, name))
        .collect();
    restarted.sort();
    let names: Vec<&String> = restarted.into_iter().map(|(_, name)| name).collect();
    ensure!(
        names == plan.pods.iter().collect::<Vec<_>>(),
        "planned {:?}, restarted {names:?}",
        plan.pods
    );
    Ok(())
}

/// The operator's objects by kind and name, without fields that others set. Objects of users are left out, because
/// they depend on other resources.
type Objects = BTreeMap<String, String>;

fn objects(context: &Context) -> Result<Objects> {
    let list: Vec<Value> = context.list(
        NAMESPACE,
        &[KINDS, "-l", "app.kubernetes.io/managed-by=productionkafka"],
    )?;

    let mut all = Objects::new();
    for mut said in list {
        let object = Object::deserialize(&said)?;
        if object.metadata.owner().is_some_and(|owner| owner.kind == "KafkaUser") {
            continue;
        }

        if let Some(fields) = said.as_object_mut() {
            fields.remove("status");
        }
        if let Some(metadata) = said.pointer_mut("/metadata").and_then(Value::as_object_mut) {
            metadata.retain(|field, _| matches!(field.as_str(), "labels" | "annotations" | "ownerReferences"));
        }
        all.insert(format!("{} {}", object.kind, object.metadata.name), said.to_string());
    }

    // Only the finalizers of the `ProductionKafka` itself are compared.
    let finalizers = test_cluster(context).resource()?.metadata.finalizers;
    all.insert(format!("ProductionKafka {CLUSTER}"), finalizers.join(" "));
    Ok(all)
}

fn same_objects(plan: &Planned, before: &Objects, after: &Objects) -> Result<()> {
    let mut happened: Vec<String> = Vec::new();
    for (name, said) in after {
        match before.get(name) {
            None => happened.push(format!("Create {name}")),
            Some(former) if former != said => happened.push(format!("Change {name}")),
            Some(_) => {}
        }
    }
    happened.extend(
        before
            .keys()
            .filter(|name| !after.contains_key(*name))
            .map(|name| format!("Delete {name}")),
    );

    let mut planned: Vec<String> = plan
        .objects
        .iter()
        .map(|change| format!("{} {} {}", change.action, change.kind, change.name))
        .collect();

    planned.sort();
    happened.sort();
    let missing: Vec<&String> = happened.iter().filter(|change| !planned.contains(change)).collect();
    let more: Vec<&String> = planned.iter().filter(|change| !happened.contains(change)).collect();
    ensure!(
        missing.is_empty() && more.is_empty(),
        "not planned: {missing:?}; planned, and not happened: {more:?}"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_edit_changes_the_spec() {
        let mut spec = super::super::fixture::spec();
        for (name, edit) in EDITS {
            let before = spec.clone();
            edit(&mut spec);
            assert_ne!(before, spec, "{name}");
        }
    }
}
