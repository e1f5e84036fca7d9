//! The admission policy lets the operator replace the pod of a mirror or a worker on a lost Kubernetes node.

use super::fixture::TIMEOUT;
use anyhow::{Context as _, Result};
use e2e_harness::client_pod::Client;
use e2e_harness::{Context, TestCluster, install, resources};
use local_cluster::exec;
use serde_json::{Value, json};

/// The policy sees only the name and the labels of a pod.
const POD: &str = "mirror-lost-0";

pub fn policy(cluster: TestCluster<'_>) -> Result<()> {
    let pod = Client::start(cluster.context, cluster.namespace, POD, &[])?;
    let outcome = dry_runs(cluster);
    pod.delete()?;
    outcome
}

fn dry_runs(cluster: TestCluster<'_>) -> Result<()> {
    let TestCluster { context, namespace, .. } = cluster;
    cluster.kubectl(&["label", "pod", POD, "app.kubernetes.io/managed-by=productionkafka"])?;

    let leader = context.wait_until("an operator leads", TIMEOUT, || install::leader(context))?;
    let of_leader = json!({"authentication.kubernetes.io/pod-name": [leader]});

    let delete = format!("-n {namespace} delete pod {POD} --dry-run=server --wait=false");
    as_operator(context, &of_leader, &delete).context("the leader's deletion")?;
    resources::ensure_rejected(as_operator(context, &json!({}), &delete), "this operator doesn't lead")?;

    let eviction = json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": POD}});
    let path = format!("/api/v1/namespaces/{namespace}/pods/{POD}/eviction?dryRun=All");
    let evict = format!("create --raw '{path}' -f /dev/fd/3 3<<'END'\n{eviction}\nEND");
    resources::ensure_rejected(
        as_operator(context, &of_leader, &evict),
        "may evict pods of Kafka nodes only",
    )
}

/// Runs `kubectl` as the operator's account. `extra` is what the token of a pod would add, and needs a kubeconfig.
fn as_operator(context: &Context, extra: &Value, arguments: &str) -> Result<String> {
    let mut config = context.kubectl_json(&["config", "view", "--raw", "--minify"])?;
    let account = format!("system:serviceaccount:{}:productionkafka", install::NAMESPACE);
    let user = config.pointer_mut("/users/0/user").context("a user")?;
    resources::merge(user, &json!({"as": account, "as-user-extra": extra}));

    let line = format!("kubectl --kubeconfig=/dev/stdin {arguments}");
    exec::output_with_input(&mut context.command(&["sh", "-c", &line])?, &config.to_string())
}
