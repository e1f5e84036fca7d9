//! Routine commands take no more than they should: viewers get no credentials, `topic empty` splits no transaction, and
//! deleting everything in the namespace costs no record.

use super::fixture::{Librdkafka, OWNER, TIME_LIMIT, apply, create, input, java_pod, kubectl, tool, topic, write};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::plugin::Plugin;
use e2e_harness::resources::{self, ensure_rejected};
use e2e_harness::setups::manual_manifests::{self, NAMESPACE, TARGET as CLUSTER};
use e2e_harness::{Context, Report};
use local_cluster::exec;
use serde_json::json;
use std::time::Duration;

const HAS_DATA: &str = "has data of ProductionKafka orders";
const START_LIMIT: Duration = Duration::from_mins(8);

pub fn tests(context: &Context, report: &mut Report) {
    report.test("guards: the role view reads no connector", || viewers(context));
    report.test("guards: topic empty leaves an open transaction whole", || {
        open_transaction(context)
    });
    report.test("guards: a uid as precondition deletes no PVC", || precondition(context));
    report.test(
        "guards: the manifests start a cluster after everything was deleted",
        || everything_deleted(context),
    );
}

fn viewers(context: &Context) -> Result<()> {
    let [connector] = input("other-names-for-passwords.yaml")?;
    apply(context, &connector)?;
    for role in ["view", "edit"] {
        let name = format!("trial-{role}");
        let subject = json!({"kind": "User", "name": name});
        let binding = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": {"name": name},
            "roleRef": {"kind": "ClusterRole", "name": role}, "subjects": [subject],
        });
        apply(context, &binding)?;
    }

    context.wait_until("both roles are in force", TIME_LIMIT, || {
        kubectl(context, &["get", "pk", "--as=trial-view"])?;
        kubectl(context, &["get", "pkcr/trial-catalog", "--as=trial-edit"]).map(Some)
    })?;
    for kind in ["pkcr", "pkc"] {
        ensure_rejected(kubectl(context, &["get", kind, "--as=trial-view"]), "forbidden")?;
    }
    kubectl(context, &["delete", "pkcr/trial-catalog", "--timeout=1m"])?;

    let plugin = Plugin::install(context, NAMESPACE)?;
    let printed = plugin.sh(&format!(
        "productionkafka status -n {NAMESPACE} --as trial-view 2>&1 || true"
    ))?;
    ensure!(printed.contains("no KafkaConnector is shown"), "{printed}");
    ensure!(!printed.contains("Unreadable"), "{printed}");
    Ok(())
}

fn open_transaction(context: &Context) -> Result<()> {
    const TOPIC: &str = "trial-transfers";
    const BANK: &str = "trial-bank";
    let all = |kind: &str| json!({"resource": {"type": kind, "name": TOPIC}, "operations": ["All"]});
    let spec = json!({
        "cluster": CLUSTER, "authentication": {"type": "ScramSha512"},
        "acls": [all("Topic"), all("Group"), all("TransactionalId")],
    });
    create(context, &topic(TOPIC, 1))?;
    create(context, &resources::resource("KafkaUser", NAMESPACE, BANK, &spec))?;

    let bank = Librdkafka::start(context, BANK)?;
    bank.spawn(
        "import os
producer = Producer(conf | {'transactional.id': 'trial-transfers', 'transaction.timeout.ms': 300000})
producer.init_transactions(60)
producer.begin_transaction()
producer.produce('trial-transfers', 'old')
producer.commit_transaction(30)
producer.begin_transaction()
producer.produce('trial-transfers', 'debit')
producer.flush(30)
print('open')
while not os.path.exists('/tmp/commit'):
    time.sleep(0.2)
producer.produce('trial-transfers', 'credit')
producer.commit_transaction(30)
consumer = Consumer(conf | {'group.id': 'trial-transfers'})
consumer.assign([TopicPartition('trial-transfers', 0, OFFSET_BEGINNING)])
print('read', [m.value().decode() for m in consumer.consume(2, 30)])",
    )?;
    let printed = |word: &str| {
        context.wait_until(&format!("the producer prints {word}"), TIME_LIMIT, || {
            Ok(Some(bank.printed()?).filter(|text| text.contains(word)))
        })
    };

    printed("open")?;
    let command = format!("topic empty {CLUSTER} {TOPIC} --execute");
    Plugin::install(context, NAMESPACE)?.expect(&command, 0, &["an open transaction keeps"])?;
    bank.run("open('/tmp/commit', 'w')")?;

    let read = printed("read")?;
    ensure!(read.contains("read ['debit', 'credit']"), "{read}");
    Ok(())
}

/// Controllers and cleanup tools send such requests.
fn precondition(context: &Context) -> Result<()> {
    let format = "jsonpath={.items[0].metadata.name} {.items[0].metadata.uid}";
    let first = kubectl(context, &["get", "pvc", "-o", format])?;
    let (name, uid) = first.trim().split_once(' ').context("a PVC")?;

    let path = format!("/api/v1/namespaces/{NAMESPACE}/persistentvolumeclaims/{name}");
    let options =
        json!({"apiVersion": "v1", "kind": "DeleteOptions", "dryRun": ["All"], "preconditions": {"uid": uid}});
    let mut delete = context.command(&["kubectl", "delete", "--raw", &path, "-f", "-"])?;
    ensure_rejected(exec::output_with_input(&mut delete, &options.to_string()), HAS_DATA)
}

fn everything_deleted(context: &Context) -> Result<()> {
    const TOPIC: &str = "trial-survivors";
    const RECORDS: usize = 100;
    create(context, &topic(TOPIC, 3))?;
    write(&java_pod(context, &[])?, TOPIC, "record", RECORDS)?;

    let deletion = kubectl(context, &["delete", "pk,pvc,configmap,secret", "--all", "--wait=false"]);
    ensure_rejected(deletion, HAS_DATA)?;

    // Without this, the last node would wait five minutes for the quorum that has gone.
    let pods = format!("productionkafka.dev/cluster={CLUSTER}");
    context.wait_until("the pods are gone", TIME_LIMIT, || {
        let printed = kubectl(
            context,
            &["delete", "pods", "-l", &pods, "--grace-period=20", "--wait=false"],
        )?;
        Ok(printed.contains("No resources found").then_some(()))
    })?;
    let deletion = context.kubectl(&["delete", "namespace", NAMESPACE, "--dry-run=server"]);
    ensure_rejected(deletion, "allow-deletion=orders")?;

    context.apply(&manual_manifests::readme_cluster()?.to_string())?;
    resources::wait_ready(context, NAMESPACE, &format!("pk/{CLUSTER}"), START_LIMIT)?;

    // The user's Secret was deleted, too, so the first attempts may have the former password.
    let options =
        format!("--topic {TOPIC} --group {TOPIC} --from-beginning --max-messages {RECORDS} --timeout-ms 30000");
    let read = format!(
        "{} {options} --command-property enable.auto.commit=false",
        tool("console-consumer", OWNER)
    );
    context.wait_until("all records are read", START_LIMIT, || {
        let count = java_pod(context, &[])?.run(60, &read)?.lines().count();
        ensure!(count == RECORDS, "{count} of {RECORDS} records are left");
        Ok(Some(()))
    })
}
