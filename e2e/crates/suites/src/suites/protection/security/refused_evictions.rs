//! Another policy rejects evictions, as during a change freeze. A requested restart must wait, report the policy's
//! message, retry rarely, and happen once the policy is deleted.

use anyhow::{Result, ensure};
use e2e_harness::setups::certificates::cluster::{CLUSTER, NAMESPACE, node_processes, wait_certificates_current};
use e2e_harness::{Context, Report, install, say};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::time::Duration;

const POLICY: &str = "e2e-frozen";
const WORDS: &str = "changes are frozen until Monday";
const TIME_LIMIT: Duration = Duration::from_mins(1);
/// The operator retries often for ten seconds, then every ten seconds.
const WATCHED: Duration = Duration::from_secs(22);

pub fn run(context: &Context, report: &mut Report) {
    report.test("the status names a policy that rejects evictions", || {
        freeze(context)?;
        let outcome = waits(context);
        for kind in ["validatingadmissionpolicybinding", "validatingadmissionpolicy"] {
            context.kubectl(&["delete", kind, POLICY, "--ignore-not-found"])?;
        }
        let before = outcome?;
        goes_on(context, &before)
    });
}

fn freeze(context: &Context) -> Result<()> {
    let named = |kind: &str, spec: Value| {
        json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": {"name": POLICY}, "spec": spec})
            .to_string()
    };

    let evictions =
        json!({"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods/eviction"], "operations": ["CREATE"]});
    let policy = json!({
        "matchConstraints": {"resourceRules": [evictions]},
        "validations": [{"expression": format!("request.namespace != '{NAMESPACE}'"), "message": WORDS}],
    });
    context.apply(&named("ValidatingAdmissionPolicy", policy))?;
    let binding = json!({"policyName": POLICY, "validationActions": ["Deny"]});
    context.apply(&named("ValidatingAdmissionPolicyBinding", binding))?;

    let pod = format!("{CLUSTER}-brokers-101-0");
    let eviction = json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod, "namespace": NAMESPACE},
        "deleteOptions": {"dryRun": ["All"]}});
    let file = tempfile::NamedTempFile::new()?;
    std::fs::write(file.path(), eviction.to_string())?;
    let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{pod}/eviction");
    let file = file.path().to_string_lossy().into_owned();
    context.wait_until("the policy is in force", TIME_LIMIT, || {
        let answer = context.kubectl(&["create", "--raw", &path, "-f", &file]);
        Ok(answer
            .is_err_and(|error| format!("{error:#}").contains(WORDS))
            .then_some(()))
    })
}

/// A field of the cluster's status.
fn said(context: &Context, field: &str) -> Result<String> {
    let path = format!("jsonpath={{.status.{field}}}");
    context.kubectl(&["-n", NAMESPACE, "get", "pk", CLUSTER, "-o", &path])
}

type Pods = std::collections::BTreeMap<String, (String, String)>;

fn waits(context: &Context) -> Result<Pods> {
    let before = node_processes(context)?;
    let pod = format!("{CLUSTER}-brokers-102-0");

    context.kubectl(&[
        "-n",
        NAMESPACE,
        "annotate",
        "pod",
        &pod,
        "productionkafka.dev/restart=now",
    ])?;

    let told = context.wait_until("the refusal is told", TIME_LIMIT, || {
        let next = said(context, "nextAction")?;
        Ok((next.starts_with("wait: ") && next.contains(WORDS)).then_some(next))
    })?;
    say(&told);

    std::thread::sleep(WATCHED / 2);
    let since = Timestamp::now();
    std::thread::sleep(WATCHED);
    ensure!(node_processes(context)? == before, "a pod went");
    let blocked = said(context, "rollout.blockedBy[0]")?;
    ensure!(blocked.contains(WORDS), "blocked by {blocked:?}");

    if let Some(audit) = &context.audit {
        let entries = audit.since(since, install::ACCOUNT)?;
        let asked = entries
            .iter()
            .filter(|entry| entry.right().contains("pods/eviction"))
            .count();
        ensure!((1..=4).contains(&asked), "asked {asked} times in {WATCHED:?}");
        say(&format!("asked {asked} times in {} s", WATCHED.as_secs()));
    }
    Ok(before)
}

fn goes_on(context: &Context, before: &Pods) -> Result<()> {
    let pod = format!("{CLUSTER}-brokers-102-0");
    context.wait_until("the pod is another one", Duration::from_mins(2), || {
        Ok((node_processes(context)?.get(&pod) != before.get(&pod)).then_some(()))
    })?;
    wait_certificates_current(context)?;
    let after = node_processes(context)?;
    let changed: Vec<&String> = before
        .iter()
        .filter(|(name, was)| after.get(*name) != Some(*was))
        .map(|(name, _)| name)
        .collect();
    ensure!(changed == [&pod], "restarted: {changed:?}");
    let next = said(context, "nextAction")?;
    ensure!(!next.is_empty() && !next.contains(WORDS), "it says {next:?}");
    Ok(())
}
