//! Two teams share a cluster from their own namespaces, on a local cluster of its own that enforces NetworkPolicies.

mod bench;
mod fixture;
mod restarts;
mod self_service;
mod service_accounts;

use anyhow::{Context as _, Result, ensure};
use e2e_harness::client_pod::{BIN, Client};
use e2e_harness::plugin::Plugin;
use e2e_harness::setups::own_cluster;
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, resources};
use fixture::{LOGIN, READY, apply, patch_cluster, start};
use serde_json::{Value, json};

pub const SUITE: Suite = Suite {
    name: "teams",
    about: "two teams share a cluster, and one tries to reach the other",
    nodes: 0,
    kafka: &[],
    operator: true,
    namespaces: &[],
    run,
    bench: Some(bench::run),
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("teams", "it starts a local cluster");
        return Ok(report);
    }

    own_cluster::on_own_cluster(context, "--nodes=1", |own| tests(own, &mut report))?;
    Ok(report)
}

fn tests(context: &Context, report: &mut Report) -> Result<()> {
    let table: Value = serde_saphyr::from_str(include_str!("../../../../../../inputs/teams/attempts.yaml"))?;
    if !report.setup("each team gets its topic, and a Secret in its own namespace", || {
        start(context, table.get("teams").context("teams")?)
    }) {
        return Ok(());
    }

    let plugin = Plugin::install(context, "kafka")?;
    let shop = Client::start(context, "shop", "app", &["shop-app-kafka-credentials"])?;
    let write = |topic: &str| {
        shop.attempt(
            20,
            &format!("echo record | {BIN}/kafka-console-producer.sh {LOGIN} --sync --topic {topic}"),
        )
    };
    // The listener has `allowedPeers`, so this also needs the NetworkPolicy of `shell`.
    let state = || {
        plugin.expect("shell dev -- sh -c 'L=\"--bootstrap-server $BOOTSTRAP --command-config $CONFIG\"; kafka-acls.sh $L --list; kafka-topics.sh $L --describe; kafka-configs.sh $L --describe --entity-type users' | grep -v shell- | sort", 0, &["User:bank-app"])
    };

    // Kubernetes renews no token within eight minutes, so the other tests run meanwhile.
    let mut applications = None;
    report.test(
        "Java and librdkafka log in with a ServiceAccount, and no other token works",
        || {
            applications
                .insert(service_accounts::Applications::start(context)?)
                .reject_other_tokens()
        },
    );

    report.test("a team writes to its own topic only", || {
        let own = write("shop.carts")?;
        ensure!(own.succeeded, "{}", own.tail());
        write("bank.accounts")?.refused_with(&["TopicAuthorizationException"])
    });

    report.test(
        "each attempt is rejected with its reason, and changes nothing in Kafka",
        || {
            let before = state()?;
            attempts(context, &table)?;
            let after = state()?;
            ensure!(after == before, "{before}\nhas become\n{after}");
            Ok(())
        },
    );

    report.test("only the kubelet reaches the port of its probes", || {
        closed_probes(context)
    });

    self_service::tests(context, &plugin, &shop, report);

    report.test("a lowered ceiling caps a user, and the cluster stays healthy", || {
        lower_ceiling(context)?;
        context.wait_until("Kafka has the lower quota", READY, || {
            let state = state()?;
            ensure!(state.contains("'bank-app' are producer_byte_rate=20480"), "{state}");
            Ok(Some(()))
        })?;
        plugin.eventually("status dev", 0, &["Healthy", "not ready"]).map(drop)
    });

    report.test(
        "they work through a new signing key and a renewed token, and an expired one fails",
        || {
            applications
                .as_ref()
                .context("the applications haven't started")?
                .outlive_their_tokens()
        },
    );

    report.test(
        "a removed team loses its password, its ACLs and the network, and no topic",
        || {
            patch_cluster(context, &json!({"op": "remove", "path": "/spec/teams/0"}))?;
            context.kubectl(&["-n", "shop", "delete", "pkt", "shop.carts", "--timeout=90s"])?;

            resources::wait_message(context, "shop", "pku/shop-app", &["NotAllowed"])?;
            let left = state()?;
            let attempt = write("shop.carts")?;
            ensure!(
                left.contains("Topic: shop.carts") && !left.contains("shop-app"),
                "{left}"
            );
            ensure!(
                !attempt.succeeded && !attempt.text.contains("Authentication"),
                "it reaches Kafka: {}",
                attempt.tail()
            );
            Ok(())
        },
    );

    report.test("a topic that is made through Kafka's API holds up no restart", || {
        restarts::pass_a_topic_without_a_spare_replica(context)
    });
    Ok(())
}

/// The pod is ready, so the kubelet reaches that port. A pod of the cluster's own namespace reaches the one for metrics.
fn closed_probes(context: &Context) -> Result<()> {
    let nodes = ["-n", "kafka", "get", "pods", "-l", "productionkafka.dev/node-id"];
    let address = context.kubectl(&[&nodes[..], &["-o", "jsonpath={.items[0].status.podIP}"]].concat())?;
    let neighbour = Client::start(context, "kafka", "neighbour", &[])?;
    let get = |path: &str| neighbour.attempt(20, &format!("timeout 10 wget -q -O /dev/null http://{address}:{path}"));

    let metrics = get("9404/metrics")?;
    ensure!(metrics.succeeded, "{}", metrics.tail());
    ensure!(
        !get("9089/ready")?.succeeded,
        "another pod can ask whether the node is ready"
    );
    Ok(())
}

/// Gives `bank-app` a quota, and lowers the cluster's default below it.
fn lower_ceiling(context: &Context) -> Result<()> {
    let roles = json!([{"type": "Producer", "topic": {"name": "bank.accounts"}}]);
    let spec = json!({"roles": roles, "quotas": {"producerByteRate": 900_000}});
    apply(context, "bank", ["KafkaUser", "bank-app"], &spec)?;
    resources::wait_ready(context, "bank", "pku/bank-app", READY)?;

    let lowered = r#"{"spec": {"defaultUserQuotas": {"producerByteRate": 20480}}}"#;
    context.kubectl(&["-n", "kafka", "patch", "pk", "dev", "--type=merge", "-p", lowered])?;
    resources::wait_message(context, "bank", "pku/bank-app", &["is above 20480"]).map(drop)
}

fn attempts(context: &Context, table: &Value) -> Result<()> {
    for attempt in table.get("attempts").and_then(Value::as_array).context("attempts")? {
        let [kind, name, says] =
            ["kind", "name", "says"].map(|field| attempt.get(field).and_then(Value::as_str).unwrap_or_default());
        apply(context, "shop", [kind, name], attempt.get("spec").unwrap_or_default())?;
        resources::wait_message(context, "shop", &format!("{kind}/{name}"), &[says, "False"])?;
        context.kubectl(&["-n", "shop", "delete", kind, name, "--timeout=90s"])?;
    }

    for (patch, says) in [
        (
            r#"pkt shop.carts -p '{"spec":{"topicName":"bank.accounts"}}'"#,
            "can't be changed",
        ),
        (
            r#"pku shop-app -p '{"spec":{"authentication":{"principalName":"bank-app"}}}'"#,
            "can't be changed",
        ),
        (
            r#"pku shop-app -p '{"spec":{"clusterNamespace":null}}'"#,
            "can't be changed",
        ),
        (
            r#"pku shop-app --subresource status -p '{"status":{"principal":"User:bank-app"}}'"#,
            "forbidden",
        ),
    ] {
        let answer = context.sh(&format!(
            "kubectl --as shop -n shop patch --type merge {patch} 2>&1 || true"
        ))?;
        ensure!(answer.contains(says), "{patch}: {answer}");
    }
    Ok(())
}
