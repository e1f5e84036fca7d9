//! Moves a topic and its consumer group from a Kafka that this operator doesn't manage, with the steps of
//! `docs/mirrors.md`. That Kafka is one process in a pod, configured by hand.

use super::sites::{self, EAST, MOVED, Sites, WEST, connect};
use anyhow::{Result, bail, ensure};
use e2e_harness::client_pod::{BIN, Client, numbered};
use e2e_harness::objects::Mirror;
use e2e_harness::{Context, Report, say};
use local_cluster::cluster::pki;
use serde_json::{Value, json};
use std::time::Duration;

/// Name of the old cluster's pod and Service, of the Secrets, and of the mirror.
const OLD: &str = "old";
const PASSWORD: &str = "of-the-old-cluster";
const COUNT: usize = 1000;
const GROUP: &str = "app-moved";

/// Clients log in with SASL/PLAIN, or use a listener without TLS and login. Tools in the pod use a listener of its own.
const SERVER: &str = "process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:9093
listeners=CLIENTS://:9092,OPEN://:9095,CONTROLLER://localhost:9093,LOCAL://localhost:9094
advertised.listeners=CLIENTS://old.east.svc:9092,OPEN://old.east.svc:9095,LOCAL://localhost:9094
listener.security.protocol.map=CLIENTS:SASL_SSL,OPEN:PLAINTEXT,CONTROLLER:PLAINTEXT,LOCAL:PLAINTEXT
controller.listener.names=CONTROLLER
inter.broker.listener.name=LOCAL
sasl.enabled.mechanisms=PLAIN
ssl.keystore.type=PEM
ssl.keystore.location=/secrets/old/keystore.pem
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
group.initial.rebalance.delay.ms=0
log.dirs=/tmp/kafka
";

pub fn run(sites: &Sites<'_>, report: &mut Report) {
    report.test(
        "a topic and its group move here from a Kafka that this operator doesn't manage, also without TLS and login",
        || migrate(sites),
    );
}

fn migrate(sites: &Sites<'_>) -> Result<()> {
    let context = sites.context;
    let old = start(context)?;
    let local = format!("--bootstrap-server localhost:9094 --topic {MOVED}");
    let read = |connect: &str| {
        format!("{BIN}/kafka-console-consumer.sh {connect} --group {GROUP} --timeout-ms 5000 2>/dev/null | wc -l")
    };

    old.run(
        90,
        &format!(
            "{BIN}/kafka-topics.sh {local} --create --partitions 3 && {} | {BIN}/kafka-console-producer.sh {local}",
            numbered("old", COUNT)
        ),
    )?;
    let all = old.run(60, &read(&format!("{local} --from-beginning")))?;
    ensure!(all.trim() == COUNT.to_string(), "the group has read {all} records");

    let open =
        json!({"bootstrapServers": ["old.east.svc:9095"], "tls": "Disabled", "authentication": {"type": "None"}});
    follow(context, &open, false)?;
    let secure =
        json!({"bootstrapServers": ["old.east.svc:9092"], "authentication": {"type": "Plain", "secretName": OLD}});
    follow(context, &secure, true)?;

    role(context, "Primary", &secure)?;
    context.wait_until("the mirror waits for the old Kafka", Duration::from_mins(1), || {
        let mirror: Mirror = context.get(WEST, &["pkm", OLD])?;
        let is_waiting = mirror.status.problems.concat().contains("still accepts writes");
        ensure!(is_waiting, "{}", mirror.summary());
        Ok(Some(()))
    })?;
    old.run(
        60,
        &format!("{BIN}/kafka-configs.sh {local} --alter --add-config max.message.bytes=0"),
    )?;
    wait_writes_allowed(context)?;

    let new = format!("{} --topic {MOVED}", connect());
    sites::wait_writable(context, &sites.west, MOVED, "new")?;
    let more = sites.west.run(60, &read(&new))?;
    ensure!(
        more.trim() == "1",
        "the group reads {more} records instead of the new one"
    );

    let there = format!(
        "{BIN}/kafka-console-consumer.sh {new} --group {GROUP}-again --from-beginning --timeout-ms 5000 2>/dev/null | wc -l"
    );
    let there = sites.west.run(60, &there)?;
    ensure!(there.trim() == (COUNT + 1).to_string(), "{there} records are here");
    say(&format!(
        "{COUNT} records and the group's position moved; it reads on with the new one"
    ));

    context.kubectl(&["-n", WEST, "delete", "pkm", OLD])?;
    old.delete()
}

/// Starts the old cluster, and gives west the credentials for it.
fn start(context: &Context) -> Result<Client<'_>> {
    let authority = pki::authority("authority-of-the-old-cluster")?;
    let (chain, key) = pki::server(&authority, &["old.east.svc"])?;
    let module = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    let users = format!("listener.name.clients.plain.sasl.jaas.config={module} user_mirror=\"{PASSWORD}\";\n");
    let allowed = json!({"productionkafka.dev/credentials-of": OLD});
    let secrets = [
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": OLD, "namespace": EAST},
            "stringData": {"keystore.pem": key + &chain, "server.properties": SERVER.to_owned() + &users}}),
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": OLD, "namespace": WEST, "annotations": allowed},
            "stringData": {"ca.crt": authority.pem(), "username": "mirror", "password": PASSWORD}}),
        json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": OLD, "namespace": EAST},
            "spec": {"selector": {"client": OLD}, "ports": [{"name": "clients", "port": 9092}, {"name": "open", "port": 9095}]}}),
    ];
    for object in secrets {
        context.apply(&object.to_string())?;
    }

    let pod = Client::start(context, EAST, OLD, &[OLD])?;
    let settings = format!("/secrets/{OLD}/server.properties");
    let start = format!(
        "{BIN}/kafka-storage.sh format -t $({BIN}/kafka-storage.sh random-uuid) -c {settings} && \
         export KAFKA_HEAP_OPTS=-Xmx256m LOG_DIR=/tmp/logs && \
         ({BIN}/kafka-server-start.sh {settings} > /tmp/server.log 2>&1 < /dev/null &)"
    );
    pod.run(60, &start)?;

    context.wait_until("the old Kafka answers", Duration::from_mins(1), || {
        let asked = pod.attempt(
            20,
            &format!("{BIN}/kafka-topics.sh --bootstrap-server localhost:9094 --list"),
        )?;
        let log = pod.attempt(10, "tail -3 /tmp/server.log")?;
        ensure!(asked.succeeded, "{}", log.tail());
        Ok(Some(()))
    })?;
    Ok(pod)
}

/// Copies everything from this source, and checks the condition `Secure`.
fn follow(context: &Context, source: &Value, is_secure: bool) -> Result<()> {
    role(context, "Standby", source)?;

    let mirror = context.wait_until("everything is copied", Duration::from_mins(2), || {
        let mirror: Mirror = context.get(WEST, &["pkm", OLD])?;
        let is_copied = ["Ready", "CaughtUp", "Complete"].iter().all(|kind| mirror.holds(kind));
        ensure!(mirror.is_current() && is_copied, "{}", mirror.summary());
        Ok(Some(mirror))
    })?;

    let secure = mirror.condition("Secure").map(|condition| condition.status.as_str());
    let expected = if is_secure { "True" } else { "False" };
    ensure!(secure == Some(expected), "Secure is {secure:?}");
    Ok(())
}

fn role(context: &Context, role: &str, source: &Value) -> Result<()> {
    let mirror = json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaMirror",
    "metadata": {"name": OLD, "namespace": WEST},
    "spec": {
        "cluster": "orders",
        "role": role,
        "source": source,
        "topics": [{"name": MOVED}],
    }});
    context.apply(&mirror.to_string()).map(drop)
}

fn wait_writes_allowed(context: &Context) -> Result<()> {
    context.wait_until("applications may write here", Duration::from_mins(2), || {
        let mirror: Mirror = context.get(WEST, &["pkm", OLD])?;
        if mirror.status.writes.as_deref() == Some("Allowed") {
            return Ok(Some(()));
        }
        bail!("{}", mirror.summary())
    })
}
