//! Runs the commands that the status advises as they are printed, each in a situation that prints it. `elect` needs a
//! blocked start, so a test of power cuts runs that one.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::setups::bounded_cluster::{BoundedCluster, CLUSTER, NAMESPACE, TIMEOUT, address, broker_pool};
use e2e_harness::witness::Expected;
use e2e_harness::{Processes, resources};
use serde_json::json;

/// Waits until `status` advises a command with these words.
fn advised(cluster: &BoundedCluster<'_>, words: &str) -> Result<String> {
    let what = format!("the status advises `{words}`");
    cluster.context.wait_until(&what, TIMEOUT, || {
        let status = cluster
            .plugin
            .sh(&format!("productionkafka status -n {NAMESPACE} -o json || true"))?;

        // A command is a text of its own, or a message has it in backticks.
        let mut commands = status.split(['"', '`']).filter(|text| text.starts_with("kubectl "));
        let command = commands.find(|command| command.contains(words));
        Ok(Some(command.context(cluster.status("nextAction")?)?.to_owned()))
    })
}

/// Runs that command, and checks its output. The exit code 3 says that the command has found a problem.
pub fn follow(cluster: &BoundedCluster<'_>, words: &str, expected: &str) -> Result<()> {
    let command = advised(cluster, words)?;
    println!("          $ {command}");

    let line = if command.contains("--watch") {
        format!("timeout 5 {command} || [ $? = 124 ]")
    } else {
        format!("{command} || [ $? = 3 ]")
    };
    let printed = cluster.plugin.sh(&line)?;
    ensure!(
        printed.contains(expected),
        "`{command}` should print {expected:?}: {printed:.2000}"
    );
    Ok(())
}

pub fn of_running_cluster(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    follow(cluster, "verify", "images are pinned by digest")?;

    cluster.create_topic("backlog", "100:101:102", 2)?;
    cluster.write("backlog", 100)?;
    let reset = "--group late --topic backlog --reset-offsets --to-earliest --execute";
    cluster.admin.tool("kafka-consumer-groups.sh", reset)?;
    cluster.edit(&json!({"monitoring/thresholds/consumerLagWarning": 10}))?;
    cluster.leave_free(100, 1, 250)?;

    follow(cluster, "groups --lagging", "late")?;
    follow(cluster, &format!("topics {CLUSTER}"), "backlog")?;
    cluster.in_volume(100, 1, "rm most")?;
    cluster.delete_topic("backlog")?;

    cluster.plugin.expect("pause orders", 0, &[])?;
    cluster.edit(&json!({"logging": {"format": "Json"}}))?;
    follow(cluster, "status --watch", "Paused")?;
    follow(cluster, "resume", CLUSTER)?;

    let _outage = cluster.witness.expect(Expected::Outage, "the cluster is hibernated");
    cluster.edit(&json!({"maintenance/hibernated": true, "logging": {}}))?;
    follow(cluster, "wake", CLUSTER)?;
    cluster.wait_nothing_to_do()
}

pub fn of_failed_nodes(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let _unavailable = cluster.witness.expect(
        Expected::OtherPartitionsUnavailable,
        "only the hanging broker has single-0",
    );
    cluster.create_topic("single", "100", 1)?;
    let uid = cluster.pod_uid(100)?;

    let _hanging = cluster.freeze(100)?;
    follow(cluster, "topics --under-replicated", "witness")?;
    follow(cluster, "logs --node", "INFO")?;

    // Kafka can't spare this broker for long, so only a restart is left.
    follow(cluster, &format!("stop {CLUSTER}"), "use `restart --node`")?;
    cluster.plugin.expect("restart orders --node 100", 0, &["requested"])?;
    cluster.wait_replaced(100, &uid)?;
    cluster.wait_nothing_to_do()?;

    let mut controller = Processes::of(cluster.context, NAMESPACE, &["orders-controllers-0-0"])?;
    controller.stop()?;
    cluster.wait_status("conditions[?(@.type==\"Ready\")].status", "False")?;
    follow(cluster, "quorum", "controller 0")?;
    controller.go_on()?;

    cluster.wait_nothing_to_do()?;
    cluster.delete_topic("single")
}

pub fn of_missing_objects(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let context = cluster.context;
    let class = json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "absent"},
        "provisioner": "example.com/absent", "volumeBindingMode": "WaitForFirstConsumer",
    });
    context.apply(&class.to_string())?;
    let mut pool = broker_pool("waiting", 1, &[]);
    resources::merge(
        &mut pool,
        &json!({"storage": {"volumes": [{"size": "1Gi", "storageClassName": "absent"}]}}),
    );
    cluster.edit(&json!({"nodePools/-": pool}))?;

    let login = ["--from-literal=username=a", "--from-literal=password=b"];
    cluster.kubectl(&[&["create", "secret", "generic", "east"], &login[..]].concat())?;
    let source =
        json!({"bootstrapServers": [address(100)], "authentication": {"type": "ScramSha512", "secretName": "east"}});
    let mirror = json!({"cluster": CLUSTER, "source": source, "topics": [{"name": "copied"}]});
    context.apply(&resources::resource("KafkaMirror", NAMESPACE, "east", &mirror).to_string())?;

    follow(cluster, "mirror status", "doesn't allow this mirror")?;
    follow(cluster, "annotate secret", "annotated")?;
    context.wait_until("the mirror has its pod", TIMEOUT, || {
        Ok(cluster
            .kubectl(&["get", "pods", "-o", "name"])?
            .contains("east")
            .then_some(()))
    })?;
    cluster.kubectl(&["delete", "pkm/east", "secret/east"])?;

    follow(cluster, "describe pvc", "example.com/absent")?;
    cluster.edit(&json!({"nodePools/2/replicas": 0}))?;
    cluster.wait_nothing_to_do()
}
