//! Ways in which a user or a viewer could get what belongs to somebody else.

use super::fixture::{
    Librdkafka, OWNER, TIME_LIMIT, apply, create, input, java_pod, kubectl, tool, topic, user, write,
};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::client_pod::Client;
use e2e_harness::setups::manual_manifests::{NAMESPACE, TARGET as CLUSTER};
use e2e_harness::{Context, install, resources};
use serde_json::{Value, json};
use std::thread::sleep;
use std::time::Duration;

/// Prints which topics its open connection may see, and the records that it gets.
const OLD_APPLICATION: &str = "consumer = Consumer(conf | {'group.id': 'reports', 'enable.auto.commit': False})
while True:
    try:
        topics = [name for name in consumer.list_topics(timeout=5).topics if name.startswith('trial-')]
        print('sees', *topics)
        consumer.assign([TopicPartition(name, 0, OFFSET_BEGINNING) for name in topics])
        print(*[m.value() for m in consumer.consume(1, 2) if not m.error()])
    except KafkaException:
        time.sleep(1)";

pub fn name_used_again(context: &Context) -> Result<()> {
    const USER: &str = "pku/trial-reports";
    let [first, second] = input("name-used-again.yaml")?;
    let java = java_pod(context, &[])?;
    for (name, tag) in [("trial-news", "headline"), ("trial-salaries", "salary")] {
        create(context, &topic(name, 1))?;
        write(&java, name, tag, 10)?;
    }

    create(context, &first)?;
    let old = Librdkafka::start(context, "trial-reports")?;
    old.spawn(OLD_APPLICATION)?;
    let wait_printed = |text: &str| {
        context.wait_until(&format!("the old application prints {text}"), TIME_LIMIT, || {
            Ok(old.printed()?.contains(text).then_some(()))
        })
    };
    wait_printed("headline 1")?;

    // The same user is ready at once.
    kubectl(context, &["delete", USER, "--timeout=2m"])?;
    create(context, &first)?;
    kubectl(context, &["delete", USER, "--timeout=2m"])?;

    apply(context, &second)?;
    let waiting = resources::wait_message(context, NAMESPACE, USER, &["NameTaken", "connections of a deleted"])?;
    sleep(Duration::from_secs(15));
    let printed = old.printed()?;
    ensure!(!printed.contains("salar"), "the old application has printed {printed}");

    // The way out that the message names. It also shows that the old connection was open all the time.
    let message = &waiting.condition("Ready").context("a condition")?.message;
    let key = message
        .split(' ')
        .find(|word| word.starts_with("connections_"))
        .context("the key")?;
    let patch = json!([{"op": "remove", "path": format!("/data/{key}")}]).to_string();
    kubectl(
        context,
        &[
            "patch",
            "configmap",
            &format!("{CLUSTER}-former-users"),
            "--type=json",
            "-p",
            &patch,
        ],
    )?;
    resources::wait_ready(context, NAMESPACE, USER, TIME_LIMIT)?;
    wait_printed("trial-salaries")
}

pub fn read(topic: &str, user: &str) -> String {
    let consumer = tool("console-consumer", user);
    format!("{consumer} --topic {topic} --partition 0 --offset 0 --max-messages 1 --timeout-ms 10000")
}

/// Fails unless Kafka denies the user to read the topic. The console consumer ends with success all the same.
pub fn cannot_read(java: &Client<'_>, topic: &str, user: &str) -> Result<()> {
    let attempt = java.attempt(60, &read(topic, user))?;
    ensure!(
        attempt.text.contains("TopicAuthorizationException"),
        "{}",
        attempt.tail()
    );
    Ok(())
}

pub fn streams_role(context: &Context) -> Result<()> {
    const CARDS: &str = "trial-billing-cards";
    const STREAMS: &str = "trial-streams";
    let [mut cards, streams] = input("streams-role.yaml")?;
    // One partition, so that the first one has the records.
    resources::merge(&mut cards, &json!({"spec": {"partitions": 1}}));
    create(context, &cards)?;
    create(context, &streams)?;
    let java = java_pod(context, &[STREAMS])?;
    write(&java, CARDS, "card", 10)?;

    cannot_read(&java, CARDS, STREAMS)?;
    let topics = tool("topics", STREAMS);
    let deletion = java.attempt(60, &format!("{topics} --delete --topic {CARDS}"))?;
    deletion.refused_with(&["does not exist", "TopicAuthorizationException", "Authorization failed"])?;
    ensure!(
        java.run(60, &read(CARDS, OWNER))?.contains("card "),
        "the topic is lost"
    );

    let internal = "--topic trial-billing-totals-changelog";
    java.run(60, &format!("{topics} --create {internal}"))?;
    context.wait_until("the application may delete its topic", TIME_LIMIT, || {
        java.run(60, &format!("{topics} --delete {internal}")).map(|_| Some(()))
    })
}

pub fn invalid_rule(context: &Context) -> Result<()> {
    const LEDGER: &str = "trial-ledger";
    const AUDITOR: &str = "trial-auditor";
    create(context, &topic(LEDGER, 1))?;
    create(
        context,
        &user(
            AUDITOR,
            &json!([{"type": "Consumer", "topic": {"name": LEDGER}, "group": {"name": "audit"}}]),
        ),
    )?;
    let java = java_pod(context, &[AUDITOR])?;
    write(&java, LEDGER, "entry", 1)?;
    ensure!(java.run(60, &read(LEDGER, AUDITOR))?.contains("entry 1"));

    let mut edited = user(AUDITOR, &json!([]));
    let rule =
        json!({"resource": {"type": "Topic", "name": "trial-news"}, "operations": ["Read"], "hosts": ["db.local"]});
    resources::merge(&mut edited, &json!({"spec": {"acls": [rule]}}));
    apply(context, &edited)?;
    resources::wait_message(context, NAMESPACE, &format!("pku/{AUDITOR}"), &["spec.acls[0].hosts"])?;
    context.wait_until("the removed role has no effect", TIME_LIMIT, || {
        cannot_read(&java, LEDGER, AUDITOR).map(Some)
    })
}

/// The words with which a password in this setting is rejected.
fn has_password(key: &str) -> String {
    format!("spec.config[{key}]: has a password")
}

fn with_config(resource: &Value, config: &Value) -> Value {
    let mut changed = resource.clone();
    resources::merge(&mut changed, &json!({"spec": {"config": null}}));
    resources::merge(&mut changed, &json!({"spec": {"config": config}}));
    changed
}

pub fn passwords(context: &Context) -> Result<()> {
    let [workers, connector] = input("passwords-for-viewers.yaml")?;
    apply(context, &workers)?;
    resources::ensure_rejected(apply(context, &connector), &has_password("database.password"))?;

    for (key, value) in [
        ("database.password", json!(1234)),
        (
            "connection.url",
            json!("jdbc:postgresql://db/shop?user=a&password=made-up"),
        ),
        (
            "history.sasl.jaas.config",
            json!("Plain required password=\"made-up\";"),
        ),
    ] {
        for resource in [&workers, &connector] {
            resources::ensure_rejected(
                apply(context, &with_config(resource, &json!({key: value}))),
                &has_password(key),
            )?;
        }
    }

    // The most settings that a connector may have stay within the policy's limit of cost.
    let settings = (0..499).map(|number| (format!("source.{number}.password"), json!("${secret:db:password}")));
    let mut most: serde_json::Map<String, Value> = settings.collect();
    most.insert("connection.url".into(), json!("a".repeat(65_536)));
    apply(context, &with_config(&connector, &most.into()))?;

    stored_password(context, &connector)
}

/// A connector that was stored before the policy existed can be edited, but gets no other password.
fn stored_password(context: &Context, connector: &Value) -> Result<()> {
    let bindings = context.kubectl(&[
        "get",
        "validatingadmissionpolicybinding",
        "-l",
        install::SELECTOR,
        "-o",
        "name",
    ])?;
    let binding = bindings
        .lines()
        .find(|name| name.ends_with("-of-connect"))
        .context("the policy's binding")?;
    let set_action = |action: &str| {
        let patch = json!({"spec": {"validationActions": [action]}}).to_string();
        context.kubectl(&["patch", binding, "--field-manager=helm", "--type=merge", "-p", &patch])
    };

    set_action("Audit")?;
    let stored = context.wait_until("the password is stored", TIME_LIMIT, || {
        apply(context, connector).map(Some)
    });
    set_action("Deny")?;
    stored?;

    let patch = |spec: &Value, more: &[&str]| {
        let patch = json!({"spec": spec}).to_string();
        kubectl(
            context,
            &[&["patch", "pkcr/trial", "--type=merge", "-p", &patch], more].concat(),
        )
        .map(drop)
    };
    context.wait_until("another password is rejected", TIME_LIMIT, || {
        let changed = patch(
            &json!({"config": {"database.password": "another"}}),
            &["--dry-run=server"],
        );
        resources::ensure_rejected(changed, &has_password("database.password")).map(Some)
    })?;
    patch(&json!({"state": "Paused", "config": {"database.user": "shop"}}), &[])?;
    kubectl(context, &["delete", "pkcr/trial", "pkc/trial", "--timeout=1m"]).map(drop)
}

/// The suite `networks` checks that such policies are enforced.
pub fn metrics(context: &Context) -> Result<()> {
    let namespace = |name: &str| json!({"matchLabels": {"kubernetes.io/metadata.name": name}});
    let own_and_monitoring = [
        json!({"podSelector": {}}),
        json!({"namespaceSelector": namespace("monitoring")}),
    ];
    let readers = |policy: Value, pointer: &str| {
        policy
            .pointer(pointer)
            .and_then(Value::as_array)
            .cloned()
            .context("peers")
    };

    let of_nodes = context.kubectl_json(&["-n", NAMESPACE, "get", "networkpolicy", &format!("{CLUSTER}-nodes")])?;
    let mut of_nodes = readers(of_nodes, "/spec/ingress/0/from")?;
    let operator = of_nodes.pop().context("the operator")?;
    ensure!(
        operator.get("namespaceSelector") == Some(&namespace(install::NAMESPACE)),
        "{operator}"
    );
    ensure!(
        of_nodes == own_and_monitoring,
        "{of_nodes:?} may read the metrics of Kafka"
    );

    let of_operator = context.kubectl_json(&[
        "-n",
        install::NAMESPACE,
        "get",
        "networkpolicy",
        "-l",
        install::SELECTOR,
    ])?;
    let of_operator = readers(of_operator, "/items/0/spec/ingress/0/from")?;
    ensure!(
        of_operator == own_and_monitoring,
        "{of_operator:?} may read the metrics of the operator"
    );
    Ok(())
}
