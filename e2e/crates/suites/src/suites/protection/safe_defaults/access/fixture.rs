//! What the tests in this folder share.

use anyhow::{Context as _, Result};
use e2e_harness::client_pod::{BIN, Client};
use e2e_harness::setups::manual_manifests::{NAMESPACE, TARGET as CLUSTER};
use e2e_harness::{Context, resources};
use local_cluster::build::test_programs::applications::{self, LIBRDKAFKA};
use local_cluster::cluster::containerd;
use local_cluster::paths;
use serde_json::{Value, json};
use std::time::Duration;

pub const TIME_LIMIT: Duration = Duration::from_mins(2);

/// Label of all resources and pods of these tests.
const LABEL: (&str, &str) = ("suite", "safe-access");
/// The user that may write and read all topics of these tests.
pub const OWNER: &str = "trial-owner";

pub fn kubectl(context: &Context, words: &[&str]) -> Result<String> {
    context.kubectl(&[&["-n", NAMESPACE], words].concat())
}

/// The resources of a file in `e2e/inputs/safe-defaults`.
pub fn input<const COUNT: usize>(file: &str) -> Result<[Value; COUNT]> {
    let text = std::fs::read_to_string(paths::repository().join("e2e/inputs/safe-defaults").join(file))?;
    let documents = text.split("\n---\n").map(serde_saphyr::from_str::<Value>);
    let documents = documents.collect::<Result<Vec<_>, _>>()?;
    documents
        .try_into()
        .ok()
        .with_context(|| format!("{file} has {COUNT} resources"))
}

pub fn apply(context: &Context, resource: &Value) -> Result<()> {
    let mut resource = resource.clone();
    resources::merge(
        &mut resource,
        &json!({"metadata": {"namespace": NAMESPACE, "labels": {LABEL.0: LABEL.1}}}),
    );
    context.apply(&resource.to_string()).map(drop)
}

/// Applies a resource, and waits until it's ready.
pub fn create(context: &Context, resource: &Value) -> Result<()> {
    apply(context, resource)?;
    let text = |pointer: &str| {
        resource
            .pointer(pointer)
            .and_then(Value::as_str)
            .context("a kind and a name")
    };
    let object = format!("{}/{}", text("/kind")?, text("/metadata/name")?);
    resources::wait_ready(context, NAMESPACE, &object, TIME_LIMIT).map(drop)
}

pub fn topic(name: &str, partitions: u32) -> Value {
    resources::resource(
        "KafkaTopic",
        NAMESPACE,
        name,
        &json!({"cluster": CLUSTER, "partitions": partitions}),
    )
}

pub fn user(name: &str, roles: &Value) -> Value {
    let spec = json!({"cluster": CLUSTER, "authentication": {"type": "ScramSha512"}, "roles": roles});
    resources::resource("KafkaUser", NAMESPACE, name, &spec)
}

fn secret_of(user: &str) -> String {
    format!("{user}-kafka-credentials")
}

/// Creates [`OWNER`], and starts a pod with Kafka's tools that has its Secret and those of `others`.
pub fn java_pod<'a>(context: &'a Context, others: &[&str]) -> Result<Client<'a>> {
    let all = json!({"name": "trial-", "patternType": "Prefixed"});
    let roles = json!([{"type": "Producer", "topic": all}, {"type": "Consumer", "topic": all, "group": all}]);
    create(context, &user(OWNER, &roles))?;

    let secrets: Vec<String> = [OWNER].iter().chain(others).map(|user| secret_of(user)).collect();
    let secrets: Vec<&str> = secrets.iter().map(String::as_str).collect();
    Client::start(context, NAMESPACE, "trial-java", &secrets)
}

/// The command of one of Kafka's tools, with the generated `client.properties` of a user.
pub fn tool(name: &str, user: &str) -> String {
    let folder = format!("/secrets/{}", secret_of(user));
    format!(
        "{BIN}/kafka-{name}.sh --bootstrap-server $(cat {folder}/bootstrap.servers) --command-config {folder}/client.properties"
    )
}

/// Writes the records `<tag> 1` to `<tag> <count>` from Java, with the keys 1 to `count`.
pub fn write(java: &Client<'_>, topic: &str, tag: &str, count: usize) -> Result<()> {
    let records = format!("awk 'BEGIN {{ for (i = 1; i <= {count}; i++) print i \"\\t{tag} \" i }}'");
    let producer = tool("console-producer", OWNER);
    java.run(
        60,
        &format!("{records} | {producer} --topic {topic} --reader-property parse.key=true"),
    )
    .map(drop)
}

/// A pod with Python and librdkafka, and with the Secret of one user.
pub struct Librdkafka<'a>(&'a Context);

impl<'a> Librdkafka<'a> {
    const POD: &'static str = "trial-librdkafka";

    /// `conf` has the generated `librdkafka.conf`.
    const PRELUDE: &'static str = "import time\n\
        from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition\n\
        conf = dict(line.split('=', 1) for line in open('/etc/kafka-credentials/librdkafka.conf').read().splitlines())\n";

    pub fn start(context: &'a Context, user: &str) -> Result<Self> {
        containerd::load(&context.target().name, &applications::librdkafka_image()?)?;
        kubectl(
            context,
            &["delete", "pod", Self::POD, "--ignore-not-found", "--grace-period=1"],
        )?;

        let spec = json!({
            "restartPolicy": "Never", "terminationGracePeriodSeconds": 1, "enableServiceLinks": false,
            "securityContext": {"runAsNonRoot": true, "runAsUser": 1000, "fsGroup": 1000, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [{
                "name": "app", "image": LIBRDKAFKA, "command": ["/opt/conda/bin/python", "-c", "import time; time.sleep(3600)"],
                "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
                "volumeMounts": [{"name": "kafka", "mountPath": "/etc/kafka-credentials"}, {"name": "tmp", "mountPath": "/tmp"}],
            }],
            "volumes": [{"name": "kafka", "secret": {"secretName": secret_of(user)}}, {"name": "tmp", "emptyDir": {}}],
        });
        let metadata = json!({"name": Self::POD, "labels": {"app": Self::POD}});
        apply(
            context,
            &json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}),
        )?;
        context.wait_ready_pods(NAMESPACE, &format!("app={}", Self::POD), 1, TIME_LIMIT)?;
        Ok(Self(context))
    }

    /// Runs a program that ends by itself, and returns its output.
    pub fn run(&self, program: &str) -> Result<String> {
        let program = format!("{}{program}", Self::PRELUDE);
        kubectl(
            self.0,
            &["exec", Self::POD, "--", "/opt/conda/bin/python", "-c", &program],
        )
    }

    /// Starts a program that runs as long as the pod.
    pub fn spawn(&self, program: &str) -> Result<()> {
        let program = format!("{}{program}", Self::PRELUDE);
        let line = "/opt/conda/bin/python -u -c \"$0\" </dev/null >/tmp/printed 2>/tmp/errors &";
        kubectl(self.0, &["exec", Self::POD, "--", "sh", "-c", line, &program]).map(drop)
    }

    /// What that program has printed.
    pub fn printed(&self) -> Result<String> {
        self.run("print(open('/tmp/printed').read())")
    }
}

/// Deletes the resources and pods of these tests.
pub fn clean(context: &Context) -> Result<()> {
    let selector = format!("{}={}", LABEL.0, LABEL.1);
    kubectl(
        context,
        &["delete", "pkcr,pkc,pku,pkt", "-l", &selector, "--timeout=2m"],
    )?;
    kubectl(
        context,
        &[
            "delete",
            "pod",
            "trial-java",
            Librdkafka::POD,
            "--ignore-not-found",
            "--grace-period=1",
        ],
    )
    .map(drop)
}
