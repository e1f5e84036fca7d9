//! The brokers' PVCs are restored under their names, into another StorageClass, and then the resource is created. With
//! `WaitForFirstConsumer` they aren't bound until a pod uses them. The local cluster has no snapshots, so each PVC selects the
//! volume that has the records.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::Context;
use e2e_harness::objects::Pvc;
use e2e_harness::setups::six_nodes::application::Application;
use e2e_harness::setups::six_nodes::{CLUSTER, NAMESPACE, test_cluster};
use e2e_harness::test_cluster::ROLLED;
use e2e_harness::witness::{Expected, Witness};
use serde_json::{Value, json};

const BROKERS: &str = "productionkafka.dev/broker=true";
const CLASS: &str = "restored";

pub fn unbound_claims(context: &Context, application: &Application<'_>, witness: &Witness<'_>) -> Result<()> {
    let cluster = test_cluster(context);
    let _expected = witness.expect(Expected::Outage, "the cluster is hibernated, deleted and restored");

    let claims = claims_in_use(context)?;
    cluster.change(&json!({"maintenance": {"hibernated": true}}))?;
    let stopped = cluster.wait_for("the cluster is hibernated", ROLLED, |resource| {
        resource.reason("Ready") == Some("Hibernated")
    })?;
    cluster.kubectl(&["delete", "pk", CLUSTER, "--cascade=foreground"])?;

    // With a provisioner, the scheduler could choose another Kubernetes node, where the PVC would get an empty volume.
    let class = json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": CLASS},
        "provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer",
    });
    context.apply(&class.to_string())?;
    claims.iter().try_for_each(|claim| restore(context, claim))?;

    let mut spec: Value = stopped.spec()?;
    *spec.pointer_mut("/maintenance/hibernated").context("hibernated")? = json!(false);
    let storage = spec
        .pointer_mut("/nodePools/1/storage/volumes")
        .context("the brokers' volumes")?;
    *storage = json!([{"size": "1Gi", "storageClassName": CLASS}]);
    let metadata = json!({"name": CLUSTER, "namespace": NAMESPACE});
    context.apply(&json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": "ProductionKafka", "metadata": metadata, "spec": spec}).to_string())?;
    cluster.wait_settled(cluster.generation()?)?;

    let now = claims_in_use(context)?;
    ensure!(now == claims, "the brokers run on {now:?}, not on {claims:?}");
    application.has_its_records()
}

fn claims_in_use(context: &Context) -> Result<Vec<String>> {
    let path = "jsonpath={.items[*].spec.volumes[*].persistentVolumeClaim.claimName}";
    let names = context.kubectl(&["-n", NAMESPACE, "get", "pods", "-l", BROKERS, "-o", path])?;
    Ok(names.split_whitespace().map(str::to_owned).collect())
}

/// Replaces a PVC by an unbound one that selects the same volume.
fn restore(context: &Context, name: &str) -> Result<()> {
    let claim: Pvc = context.get(NAMESPACE, &["pvc", name])?;
    let volume = claim.volume_name()?;

    let patch = |patch: Value| context.kubectl(&["patch", "pv", volume, "--type=merge", "-p", &patch.to_string()]);
    patch(json!({"metadata": {"labels": {"restores": name}}, "spec": {"persistentVolumeReclaimPolicy": "Retain"}}))?;
    context.delete_claim(NAMESPACE, CLUSTER, name)?;
    context.kubectl(&["-n", NAMESPACE, "wait", "--for=delete", &format!("pvc/{name}")])?;
    patch(json!({"spec": {"claimRef": null, "storageClassName": CLASS}}))?;

    let restored = json!({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim",
        "metadata": {"name": name, "namespace": NAMESPACE, "labels": claim.metadata.labels},
        "spec": {
            "accessModes": ["ReadWriteOnce"], "storageClassName": CLASS, "resources": claim.spec.resources,
            "selector": {"matchLabels": {"restores": name}},
        },
    });
    context.apply(&restored.to_string()).map(drop)
}
