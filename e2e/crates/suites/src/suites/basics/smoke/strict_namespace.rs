//! Tests a namespace with strict rules: a quota without spare room, default limits, tainted Kubernetes nodes, and
//! policies for labels and user ids. A cluster, its user and its topic must become ready there, and the cluster
//! must restart a node. Then it's upgraded, which restarts all of them.

use anyhow::{Result, bail, ensure};
use e2e_harness::objects::{Cluster, Pod};
use e2e_harness::{Context, Report, resources, say};
use local_cluster::versions::DEFAULT_KAFKA;
use serde_json::json;
use std::collections::BTreeSet;
use std::time::Duration;

pub const NAMESPACE: &str = crate::suites::basics::smoke::fixture::STRICT_NAMESPACE;
const READY: Duration = Duration::from_mins(5);
const ROLLED: Duration = Duration::from_mins(10);
const FIRST: &str = "strict-nodes-0-0";
const TAINT: &str = "dedicated=kafka:NoSchedule";
const POLICY: &str = "first-light-strict";

pub fn run(context: &Context, report: &mut Report) {
    if context.audit.is_none() {
        report.skip("a strict namespace", "it taints all Kubernetes nodes");
        return;
    }
    report.test(
        "in a namespace with quota, limits, taints and policies a cluster gets Ready and restarts",
        || {
            let done = prepare(context).and_then(|()| lives(context));
            let tidied = tidy(context);
            done.and(tidied)
        },
    );
}

fn prepare(context: &Context) -> Result<()> {
    context.restricted_namespace(NAMESPACE)?;
    context.apply(&rules())?;
    context.kubectl(&["taint", "nodes", "--all", "--overwrite", TAINT])?;
    context.apply(&cluster())?;
    Ok(())
}

fn tidy(context: &Context) -> Result<()> {
    context.kubectl(&["taint", "nodes", "--all", "dedicated-"])?;
    for kind in ["validatingadmissionpolicybinding", "validatingadmissionpolicy"] {
        context.kubectl(&["delete", kind, POLICY, "--ignore-not-found"])?;
    }
    resources::clean(context, NAMESPACE)
}

fn lives(context: &Context) -> Result<()> {
    for object in ["pk/strict", "pkt/used", "pku/app"] {
        resources::wait_ready(context, NAMESPACE, object, READY)?;
    }
    let uid = context.kubectl(&["-n", NAMESPACE, "get", "pod", FIRST, "-o=jsonpath={.metadata.uid}"])?;
    context.kubectl(&[
        "-n",
        NAMESPACE,
        "annotate",
        "pod",
        FIRST,
        "productionkafka.dev/restart=now",
    ])?;
    wait_pods_replaced(context, &[uid.trim().to_owned()].into())?;
    upgrade(context)
}

fn upgrade(context: &Context) -> Result<()> {
    let before = pod_uids(context)?;

    let patch = json!({"spec": {"version": DEFAULT_KAFKA}}).to_string();
    context.kubectl(&["-n", NAMESPACE, "patch", "pk", "strict", "--type=merge", "-p", &patch])?;
    let resource = wait_pods_replaced(context, &before)?;

    let version = resource.status.kafka_version.as_deref();
    ensure!(version == Some(DEFAULT_KAFKA), "status.kafkaVersion: {version:?}");
    say(&format!("upgraded to Kafka {DEFAULT_KAFKA}"));
    Ok(())
}

/// Uids of the Kafka pods.
fn pod_uids(context: &Context) -> Result<BTreeSet<String>> {
    let selector = "productionkafka.dev/component=node";
    let pods: Vec<Pod> = context.list(NAMESPACE, &["pods", "-l", selector])?;
    Ok(pods.into_iter().map(|pod| pod.metadata.uid).collect())
}

/// Waits until the pods with these uids are replaced and the cluster has settled.
fn wait_pods_replaced(context: &Context, before: &BTreeSet<String>) -> Result<Cluster> {
    context.wait_until("the pods are replaced", ROLLED, || {
        let resource: Cluster = context.get(NAMESPACE, &["pk", "strict"])?;
        let pods = pod_uids(context)?;
        if pods.len() == 3 && pods.is_disjoint(before) && resource.is_settled() {
            return Ok(Some(resource));
        }
        bail!("{}", resource.summary())
    })
}

/// The quota has memory for three Kafka nodes and one ACL Job. The default CPU limit comes from the LimitRange.
fn rules() -> String {
    format!(
        r#"
apiVersion: v1
kind: ResourceQuota
metadata: {{name: team, namespace: {NAMESPACE}}}
spec: {{hard: {{pods: "4", limits.cpu: "6500m", limits.memory: 3200Mi, requests.memory: 1700Mi}}}}
---
apiVersion: v1
kind: LimitRange
metadata: {{name: usual, namespace: {NAMESPACE}}}
spec: {{limits: [{{type: Container, default: {{cpu: "2"}}, defaultRequest: {{cpu: 20m}}}}]}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {{name: {POLICY}}}
spec:
  matchConstraints:
    resourceRules: [{{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}}]
    namespaceSelector: {{matchLabels: {{kubernetes.io/metadata.name: {NAMESPACE}}}}}
  validations:
  - expression: "has(object.metadata.labels) && 'team' in object.metadata.labels"
    message: every pod needs the label team
  - expression: "object.spec.securityContext.runAsUser >= 1000700000"
    message: runAsUser must be in the namespace's range
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {{name: {POLICY}}}
spec: {{policyName: {POLICY}, validationActions: [Deny]}}
"#
    )
}

fn cluster() -> String {
    format!(
        r#"
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata: {{name: strict, namespace: {NAMESPACE}}}
spec:
  version: 4.3.2
  upgrade: {{finalize: Manual}}
  nodePools:
  - name: nodes
    roles: [Controller, Broker]
    replicas: 3
    storage: {{volumes: [{{size: 1Gi}}]}}
    resources: {{requests: {{cpu: 50m, memory: 512Mi}}, limits: {{memory: 1Gi}}}}
    template:
      labels: {{team: kafka}}
      tolerations: [{{key: dedicated, value: kafka, effect: NoSchedule}}]
  security: {{runAsUser: 1000700000}}
  listeners: [{{name: scram, port: 9094, authentication: {{type: ScramSha512}}}}]
  tuning: {{jvm: {{options: ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]}}}}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata: {{name: used, namespace: {NAMESPACE}}}
spec: {{cluster: strict, partitions: 3}}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {{name: app, namespace: {NAMESPACE}}}
spec:
  cluster: strict
  authentication: {{type: ScramSha512}}
  roles: [{{type: Producer, topic: {{name: used}}}}]
"#
    )
}
