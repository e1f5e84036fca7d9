//! Tests what the API server rejects: deleting a protected cluster or an object that it needs, and requests in the
//! operator's name that the operator never sends.

mod attempts;

use super::deletion_protection::FINALIZER;
use anyhow::{Context as _, Result, bail, ensure};
use attempts::{LABELS, OPEN, harmless_pod, job, object, tries, with};
use e2e_harness::objects::Metadata;
use e2e_harness::resources::ensure_rejected;
use e2e_harness::setups::certificates::cluster::{CLUSTER, NAMESPACE, test_cluster};
use e2e_harness::{Context, Report, install, say};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

const ALLOW_DELETION: &str = "productionkafka.dev/allow-deletion";
const HAS_DATA: &str = "has data of ProductionKafka orders";

pub fn run(context: &Context, report: &mut Report) {
    report.test("a protected cluster and what it needs can't be deleted", || {
        protected(context)
    });
    report.test("the permission to write ConfigMaps changes no record", || {
        records(context)
    });
    report.test("the operator's account may do nothing but what it does", || {
        confined(context)
    });
    report.test("the operator's account runs images of the listed repositories only", || {
        install::operator(
            context,
            "admissionPolicies: {images: [localhost/productionkafka/, docker.io/apache/kafka, docker.io/library/kafka:4.]}\n",
        )?;
        let outcome = images(context);
        install::operator(context, "")?;
        outcome
    });
}

/// Fails unless the command is rejected with an error that contains `because`.
fn refused(context: &Context, words: &[&str], because: &str) -> Result<()> {
    match context.kubectl(words) {
        Ok(done) => bail!("{} went through: {}", words.join(" "), done.trim()),
        Err(error) => {
            let said = format!("{error:#}");
            ensure!(
                said.contains(because),
                "{}: not {because:?} but {said}",
                words.join(" ")
            );
            Ok(())
        }
    }
}

fn records(context: &Context) -> Result<()> {
    let as_admin = |line: &str| context.kubectl(&[vec!["-n", NAMESPACE], line.split(' ').collect()].concat());
    as_admin("create role config-writer --resource=configmaps --verb=get,create,patch,delete")?;
    as_admin("create rolebinding config-writer --role=config-writer --user=config-writer")?;

    let as_writer = |words: &str| format!("{words} -n {NAMESPACE} --as=config-writer --dry-run=server");
    let allowed = |words: &str| context.kubectl(&as_writer(words).split(' ').collect::<Vec<_>>());
    let rejected = |words: &str| {
        let line = as_writer(words);
        refused(
            context,
            &line.split(' ').collect::<Vec<_>>(),
            "is a record of the Kafka operator",
        )
    };

    // Without this consent, a second policy rejects some requests, and the API server names either of the two.
    context.allow_namespace_deletion(NAMESPACE)?;
    let state = format!("configmap {CLUSTER}-identity");
    allowed("create configmap unrelated")?;
    allowed(&format!("label {state} team=storage"))?;
    as_admin(&format!(
        r#"patch {state} --dry-run=server -p {{"data":{{"more":""}}}}"#
    ))?;

    rejected(&format!(r#"patch {state} -p {{"data":{{"more":""}}}}"#))?;
    context.wait_until("the consent is in force", Duration::from_secs(30), || {
        as_admin(&format!("delete {state} --dry-run=server")).map(Some)
    })?;
    rejected(&format!("label {state} app.kubernetes.io/managed-by-"))?;
    rejected(&format!("delete {state}"))?;

    let labels = json!({"app.kubernetes.io/managed-by": "productionkafka", "productionkafka.dev/cluster": CLUSTER});
    for record in ["deleted-users", "finished-restores"] {
        let metadata = json!({"name": format!("{CLUSTER}-{record}"), "labels": labels});
        let forged = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata});
        with_file(&forged, |path| rejected(&format!("create -f {path}")))?;
    }
    as_admin(&format!("annotate namespace {NAMESPACE} {ALLOW_DELETION}-"))?;
    as_admin("delete role,rolebinding config-writer").map(drop)
}

pub fn protect(context: &Context, on: bool) -> Result<()> {
    test_cluster(context).patch(&json!({"maintenance": {"deletionProtection": on}}))
}

/// What outlives the resource needs the annotation. The field protects the resource.
pub fn protected(context: &Context) -> Result<()> {
    let delete = |what: &str| context.kubectl(&["-n", NAMESPACE, "delete", what, "--dry-run=server"]);
    let annotate = |what: &str, word: &str| context.kubectl(&["-n", NAMESPACE, "annotate", "--overwrite", what, word]);

    for what in [
        format!("pvc/data-0-{CLUSTER}-brokers-100-0"),
        format!("secret/{CLUSTER}-cluster-ca"),
        format!("secret/{CLUSTER}-clients-ca"),
        format!("configmap/{CLUSTER}-identity"),
    ] {
        annotate(&what, &format!("{ALLOW_DELETION}=other"))?;
        ensure_rejected(delete(&what), HAS_DATA)?;
        annotate(&what, &format!("{ALLOW_DELETION}=other, {CLUSTER}"))?;
        delete(&what)?;
        annotate(&what, &format!("{ALLOW_DELETION}-"))?;
    }
    kept_from_updates(context)?;

    // Objects that the operator recreates may be deleted.
    delete(&format!("secret/{CLUSTER}-operator-tls"))?;

    let resource = format!("pk/{CLUSTER}");
    protect(context, true)?;
    holds(context, true)?;
    ensure_rejected(delete(&resource), "is protected from deletion")?;
    refused(
        context,
        &["-n", NAMESPACE, "delete", "pk", "--all", "--dry-run=server"],
        "is protected from deletion",
    )?;

    protect(context, false)?;
    holds(context, false)?;
    delete(&resource).map(drop)
}

/// Updates can't bypass the protection, but the changes that the documentation asks users to make are allowed.
fn kept_from_updates(context: &Context) -> Result<()> {
    let claim = format!("pvc/data-0-{CLUSTER}-brokers-100-0");
    let authority = format!("secret/{CLUSTER}-cluster-ca");
    let identity = format!("configmap/{CLUSTER}-identity");
    let data = |key: &str, value: Value| json!({"data": {key: value}}).to_string();
    let labels = |key: &str, value: Value| json!({"metadata": {"labels": {key: value}}}).to_string();
    let managed = "app.kubernetes.io/managed-by";
    let owner =
        json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": "ProductionKafka", "name": CLUSTER, "uid": "1"});
    let lost = [
        (&claim, labels(managed, Value::Null)),
        (&claim, labels("productionkafka.dev/cluster", json!("other"))),
        (&claim, json!({"metadata": {"ownerReferences": [owner]}}).to_string()),
        (&authority, labels(managed, json!("somebody"))),
        (&authority, data("ca.key", Value::Null)),
        (&authority, data("ca.key", json!("eA=="))),
        (&authority, data("ca.crt", json!(""))),
        (&identity, labels("productionkafka.dev/cluster", Value::Null)),
        (&identity, json!({"data": null}).to_string()),
    ];

    let patch = |what: &str, patch: &str| {
        let words = [
            "-n",
            NAMESPACE,
            "patch",
            what,
            "--type=merge",
            "--dry-run=server",
            "-p",
            patch,
        ];
        words.map(str::to_owned)
    };

    for (what, change) in &lost {
        let words = patch(what, change);
        refused(context, &words.each_ref().map(String::as_str), HAS_DATA)?;
    }

    let size = json!({"spec": {"resources": {"requests": {"storage": "9Gi"}}}}).to_string();
    for (what, change) in [
        (&claim, size),
        (&claim, labels("velero.io/restore-name", json!("monday"))),
        (&authority, data("next.key", json!("eA=="))),
        (&identity, data("identity.json", json!("{}"))),
    ] {
        let words = patch(what, &change);
        context
            .kubectl(&words.each_ref().map(String::as_str))
            .context("a change that people are told to make")?;
    }
    Ok(())
}

/// Waits until the cluster has the finalizer of the deletion protection, or doesn't have it.
pub fn holds(context: &Context, wanted: bool) -> Result<()> {
    let resource = format!("pk/{CLUSTER}");
    context.wait_until("the finalizer follows the protection", Duration::from_secs(30), || {
        let words = [
            "-n",
            NAMESPACE,
            "get",
            &resource,
            "-o",
            "jsonpath={.metadata.finalizers}",
        ];
        let has = context.kubectl(&words)?.contains(FINALIZER);
        Ok((has == wanted).then_some(()))
    })
}

#[derive(Deserialize)]
struct Policy {
    metadata: Metadata,
    status: Option<PolicyStatus>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct PolicyStatus {
    observed_generation: Option<i64>,
    type_checking: Option<TypeChecking>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct TypeChecking {
    expression_warnings: Option<Vec<Value>>,
}

/// Checks that the API server reports no type errors in the chart's policies.
fn checked(context: &Context) -> Result<()> {
    let policies: Vec<Policy> = context.list_global(&["validatingadmissionpolicy", "-l", install::SELECTOR])?;

    ensure!(policies.len() >= 5, "{} policies", policies.len());
    for policy in policies {
        let name = policy.metadata.name;
        let status = wait_type_checked(context, &name)?;

        let warnings = status.type_checking.and_then(|result| result.expression_warnings);
        ensure!(warnings.is_none(), "{name}: {warnings:?}");
    }
    Ok(())
}

/// Kubernetes sets `observedGeneration` together with the result of the type check.
fn wait_type_checked(context: &Context, name: &str) -> Result<PolicyStatus> {
    context.wait_until(&format!("{name} is type-checked"), Duration::from_mins(1), || {
        let policy: Policy = context.get_global(&["validatingadmissionpolicy", name])?;
        let generation = policy.metadata.generation.context("the policy has a generation")?;
        Ok(policy
            .status
            .filter(|status| status.observed_generation == Some(generation)))
    })
}

fn confined(context: &Context) -> Result<()> {
    context.kubectl(&["create", "namespace", OPEN])?;
    context.kubectl(&["-n", OPEN, "create", "serviceaccount", "admin"])?;
    checked(context)?;

    let account = format!("--as={}", install::ACCOUNT);
    let all = tries();
    let outcomes = all.iter().map(|(what, object, because)| {
        with_file(object, |path| {
            let words = ["create", "--dry-run=server", "-f", path, &account];
            refused(context, &words, because).with_context(|| (*what).to_owned())
        })
    });
    let others = [foreign_objects(context, &account), no_pods_but_kafka(context, &account)];
    let through: Vec<String> = outcomes
        .chain(others)
        .filter_map(Result::err)
        .map(|error| format!("{error:#}"))
        .collect();
    ensure!(through.is_empty(), "{}", through.join("\n"));

    with_file(&job(&[]), |path| {
        let words = ["create", "--dry-run=server", "-f", path, &account];
        context.kubectl(&words).map(drop)
    })
    .context("a harmless Job of its own")?;
    changed_by_others(context, &account).context("an object that somebody has changed")?;
    say(&format!("{} attempts in the operator's name refused", all.len() + 6));

    context.delete_namespace(OPEN)
}

fn with_file(object: &Value, act: impl FnOnce(&str) -> Result<()>) -> Result<()> {
    let file = tempfile::NamedTempFile::new()?;
    std::fs::write(file.path(), object.to_string())?;
    act(&file.path().to_string_lossy())
}

/// The operator's account may not change objects of others, nor the spec of the operator's resources.
fn foreign_objects(context: &Context, account: &str) -> Result<()> {
    let dry = |words: &[&str], because: &str| {
        let words = [&["-n", NAMESPACE, "--dry-run=server", account], words].concat();
        refused(context, &words, because)
    };

    let foreign = "only touch objects with the label";
    dry(&["delete", "configmap/kube-root-ca.crt"], foreign)?;
    let labelled = json!({"metadata": {"labels": BTreeMap::from(LABELS)}}).to_string();
    dry(&["patch", "configmap", "kube-root-ca.crt", "-p", &labelled], foreign)?;

    // The CA of another Kafka operator may have the same name.
    let name = "secret/shop-cluster-ca";
    let authority = "--from-literal=ca.key=x";
    context.kubectl(&["-n", OPEN, "create", "secret", "generic", "shop-cluster-ca", authority])?;
    let words = ["-n", OPEN, "patch", name, "--dry-run=server", "-p", &labelled, account];
    refused(context, &words, foreign)?;

    let spec = json!({"spec": {"maintenance": {"paused": true}}}).to_string();
    dry(
        &["patch", &format!("pk/{CLUSTER}"), "--type=merge", "-p", &spec],
        "may not change the spec of a resource",
    )
}

/// The operator's account may evict only Kafka pods, and may create pods only in dry runs.
fn no_pods_but_kafka(context: &Context, account: &str) -> Result<()> {
    let name = "shop-7d9f-abcde";
    let eviction =
        json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name, "namespace": OPEN}});
    let path = format!("/api/v1/namespaces/{OPEN}/pods/{name}/eviction?dryRun=All");
    with_file(&eviction, |file| {
        let words = ["create", "--raw", &path, "-f", file, account];
        refused(context, &words, "may evict pods of Kafka nodes only")
    })?;
    with_file(&object(("v1", "Pod"), &harmless_pod()), |file| {
        let tried = ["create", "--dry-run=server", "-f", file, account];
        context.kubectl(&tried).context("a dry run")?;
        refused(
            context,
            &["create", "-f", file, account],
            "create pods in a dry run only",
        )
    })
}

/// If others have changed forbidden fields of an object, the operator may still update it, but not add to these
/// fields.
fn changed_by_others(context: &Context, account: &str) -> Result<()> {
    let selector = json!({"app": "shop"});
    let service = json!({"selector": selector, "ports": [{"port": 443}], "externalIPs": ["192.0.2.1"]});
    let pod = json!({
        "automountServiceAccountToken": false,
        "containers": [{"name": "theirs", "image": "x", "ports": [{"containerPort": 80, "hostPort": 80}]}],
    });
    let set = json!({"replicas": 0, "serviceName": "x", "selector": {"matchLabels": selector},
        "template": {"metadata": {"labels": selector}, "spec": pod}});

    for (kind, spec) in [(("v1", "Service"), service), (("apps/v1", "StatefulSet"), set)] {
        context.apply(&object(kind, &spec).to_string())?;
        let what = format!("{}/intruder", kind.1);
        let words = ["-n", OPEN, "annotate", &what, "a=b", "--dry-run=server", account];
        context.kubectl(&words)?;
    }

    let more = json!({"spec": {"externalIPs": ["192.0.2.1", "192.0.2.2"]}}).to_string();
    let words = [
        "-n",
        OPEN,
        "patch",
        "service/intruder",
        "--dry-run=server",
        "-p",
        &more,
        account,
    ];
    refused(context, &words, "may not give Services external addresses or names")
}

fn images(context: &Context) -> Result<()> {
    let account = format!("--as={}", install::ACCOUNT);
    let run = |image: &str| {
        let job = with(
            job(&[("/containers/0/image", json!(image))]),
            &[("/metadata/namespace", json!(NAMESPACE))],
        );
        with_file(&job, |path| {
            let words = ["create", "--dry-run=server", "-f", path, &account];
            context.kubectl(&words).map(drop)
        })
    };
    let digest = "a".repeat(64);
    let others = "images of these registries and repositories only";

    context.wait_until("the list is in force", Duration::from_secs(30), || {
        Ok(run("docker.io/other/kafka").is_err().then_some(()))
    })?;

    for image in ["", ":4.3.1", "/x", &format!("@sha256:{digest}")] {
        run(&format!("docker.io/apache/kafka{image}"))?;
    }
    run("docker.io/library/kafka:4.3.1")?;

    for image in [
        "docker.io/apache/kafka-x:1",
        "docker.io/apache/kafkas",
        "docker.io/library/kafka:3.9",
    ] {
        let Err(error) = run(image) else {
            bail!("{image} went through");
        };
        ensure!(format!("{error:#}").contains(others), "{image}: {error:#}");
    }
    Ok(())
}
