//! Applications of the team `bank` that follow the manual's recipes, with real tokens of the local API server.

use super::fixture::{READY, apply};
use anyhow::{Result, ensure};
use e2e_harness::client_pod::BIN;
use e2e_harness::{Context, resources, say};
use local_cluster::build::test_programs::applications;
use local_cluster::cluster::{Spec, containerd, pki};
use local_cluster::versions::DEFAULT_KAFKA;
use local_cluster::{build::kafka, exec};
use serde_json::{Value, json};
use std::thread::sleep;
use std::time::{Duration, Instant};

const AUDIENCE: &str = "kafka.kafka.dev";
const MOUNT: &str = "/etc/kafka-credentials";
/// The shortest that Kubernetes allows.
const LIFETIME: Duration = Duration::from_mins(10);
/// Kafka accepts a token for 30 s after its end.
const UNTIL_REJECTED: Duration = Duration::from_secs(LIFETIME.as_secs() + 40);

const WITH_LIBRDKAFKA: &str = include_str!("../../../../../../../examples/applications/with_service_account.py");

pub struct Applications<'a> {
    context: &'a Context,
    first_token: String,
    begun: Instant,
}

impl<'a> Applications<'a> {
    /// Both write and read all the time. Once they do, Kubernetes gets a new signing key.
    pub fn start(context: &'a Context) -> Result<Self> {
        containerd::load(&context.target().name, &applications::librdkafka_image()?)?;
        context.kubectl(&["-n", "bank", "create", "serviceaccount", "ledger"])?;
        apply(context, "bank", ["KafkaTopic", "bank.ledger"], &json!({}))?;
        let roles = json!([
            {"type": "Producer", "topic": {"name": "bank.ledger"}},
            {"type": "Consumer", "topic": {"name": "bank.ledger"}, "group": {"name": "bank.", "patternType": "Prefixed"}},
        ]);
        apply(
            context,
            "bank",
            ["KafkaUser", "ledger"],
            &json!({"authentication": {"type": "ServiceAccount"}, "roles": roles}),
        )?;
        resources::wait_ready(context, "bank", "pku/ledger", READY)?;

        context.apply(&pod().to_string())?;
        context.wait_ready_pods("bank", "app=ledger", 1, READY)?;
        let started = Self {
            context,
            begun: Instant::now(),
            first_token: in_pod(context, &format!("cat {MOUNT}/token"), "")?,
        };
        started.both_write_and_read()?;
        change_signing_key(context)?;
        Ok(started)
    }

    fn log(&self, container: &str) -> Result<String> {
        self.context.kubectl(&["-n", "bank", "logs", "ledger", "-c", container])
    }

    /// Waits until each has read more of its own records.
    fn both_write_and_read(&self) -> Result<()> {
        for (container, own) in [("java", "java-"), ("librdkafka", "read librdkafka-")] {
            let count = || Ok::<_, anyhow::Error>(self.log(container)?.matches(own).count());
            let before = count()?;
            self.context
                .wait_until(&format!("{container} reads its records"), READY, || {
                    ensure!(count()? > before + 3, "{:.2000}", self.log(container)?);
                    Ok(Some(()))
                })?;
        }
        Ok(())
    }

    /// What Kafka's producer prints with this token.
    fn write_with(&self, token: &str) -> Result<String> {
        let url = "file:/tmp/token";
        let line = format!(
            "cat > /tmp/token; echo other | KAFKA_OPTS={} timeout 40 {BIN}/kafka-console-producer.sh {} --sync \
             --command-property sasl.oauthbearer.token.endpoint.url={url} 2>&1; echo exit=$?",
            allowing(url),
            arguments()
        );
        in_pod(self.context, &line, token)
    }

    fn token_of(&self, namespace: &str, account: &str, audience: &str) -> Result<String> {
        self.context
            .kubectl(&["-n", namespace, "create", "token", account, "--audience", audience])
    }

    pub fn reject_other_tokens(&self) -> Result<()> {
        // The token has the new key, which takes up to two minutes to reach the broker.
        let own = self.token_of("bank", "ledger", AUDIENCE)?;
        let changed = Instant::now();
        self.context.wait_until("the broker has the new key", READY, || {
            let printed = self.write_with(&own)?;
            ensure!(
                printed.contains("exit=0") && !printed.contains("Exception"),
                "{printed:.1000}"
            );
            Ok(Some(()))
        })?;
        say(&format!("the new key works after {} s", changed.elapsed().as_secs()));

        self.context
            .kubectl(&["-n", "shop", "create", "serviceaccount", "ledger"])?;
        for (token, expected) in [
            (self.token_of("bank", "ledger", "kafka.kafka.other")?, "invalid_token"),
            (self.token_of("shop", "ledger", AUDIENCE)?, "AuthorizationException"),
        ] {
            let printed = self.write_with(&token)?;
            ensure!(printed.contains(expected), "{printed:.2000}");
        }
        Ok(())
    }

    pub fn outlive_their_tokens(&self) -> Result<()> {
        sleep(UNTIL_REJECTED.saturating_sub(self.begun.elapsed()));
        let printed = self.write_with(&self.first_token)?;
        ensure!(printed.contains("invalid_token"), "{printed:.2000}");

        // The header of a token names its key.
        let token = in_pod(self.context, &format!("cat {MOUNT}/token"), "")?;
        ensure!(
            token.split('.').next() != self.first_token.split('.').next(),
            "the pod's token has the former key"
        );

        self.both_write_and_read()?;
        for container in ["java", "librdkafka"] {
            let log = self.log(container)?;
            let failure = log
                .lines()
                .find(|line| line.contains("ERROR") || line.contains("Error") || line.contains("FAIL"));
            ensure!(failure.is_none(), "{container}: {failure:?}");
        }
        Ok(())
    }
}

fn allowing(url: &str) -> String {
    format!("-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={url}")
}

fn arguments() -> String {
    format!(
        "--bootstrap-server $(cat {MOUNT}/bootstrap.servers) --command-config {MOUNT}/client.properties --topic bank.ledger"
    )
}

fn in_pod(context: &Context, line: &str, input: &str) -> Result<String> {
    let words = [
        "kubectl", "-n", "bank", "exec", "-i", "ledger", "-c", "java", "--", "sh", "-c", line,
    ];
    exec::output_with_input(&mut context.command(&words)?, input)
}

fn pod() -> Value {
    let with_java = format!(
        "(i=0; while sleep 1; do i=$((i + 1)); echo java-$i; done) | {BIN}/kafka-console-producer.sh {0} --sync & \
         {BIN}/kafka-console-consumer.sh {0} --group bank.java --from-beginning",
        arguments()
    );
    let variables = json!([
        {"name": "KAFKA_OPTS", "value": allowing(&format!("file:{MOUNT}/token"))},
        {"name": "KAFKA_HEAP_OPTS", "value": "-Xmx128m -XX:TieredStopAtLevel=1"},
        {"name": "LOG_DIR", "value": "/tmp"},
    ]);
    let container = |name: &str, image: String, command: Value| {
        json!({
            "name": name, "image": image, "imagePullPolicy": "IfNotPresent", "command": command, "env": variables,
            "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
            "volumeMounts": [{"name": "kafka", "mountPath": MOUNT}],
        })
    };

    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "ledger", "namespace": "bank", "labels": {"app": "ledger"}},
        "spec": {
            "serviceAccountName": "ledger",
            "restartPolicy": "Never",
            "securityContext": {"runAsNonRoot": true, "runAsUser": 1000, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [
                container("java", kafka::image_name(DEFAULT_KAFKA), json!(["sh", "-c", with_java])),
                container("librdkafka", applications::LIBRDKAFKA.to_owned(), json!(["/opt/conda/bin/python", "-u", "-c", WITH_LIBRDKAFKA, "bank.ledger", "bank.librdkafka"])),
            ],
            "volumes": [{"name": "kafka", "projected": {"sources": [
                {"secret": {"name": "ledger-kafka-credentials"}},
                {"serviceAccountToken": {"path": "token", "audience": AUDIENCE, "expirationSeconds": LIFETIME.as_secs()}},
            ]}}],
        },
    })
}

/// Restarts the API server of the suite's own cluster with the same arguments.
fn change_signing_key(context: &Context) -> Result<()> {
    let spec = Spec::read(&context.target().name)?;
    pki::add_signing_key(&spec)?;

    context.sh(&format!(
        "cd '{}'; old=$(cat pid/apiserver); cat /proc/$old/cmdline > apiserver.arguments; kill -KILL $old; sleep 1; \
         setsid xargs -0 -a apiserver.arguments env >> log/apiserver.log 2>&1 < /dev/null &",
        spec.folder.display()
    ))?;
    context.wait_until("the API server answers again", READY, || {
        context.kubectl(&["get", "--raw", "/readyz"]).map(|_| Some(()))
    })
}
