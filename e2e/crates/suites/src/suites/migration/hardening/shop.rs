//! Three applications with different client libraries. Each writes and reads the topic of its own name, and takes its whole
//! configuration from one Secret.

use super::fixture::{ADDRESS, NAMESPACE, READY};
use anyhow::{Result, ensure};
use e2e_harness::Context;
use e2e_harness::client_pod::{BIN, Client};
use local_cluster::build::kafka;
use local_cluster::build::test_programs::applications::{self, CLIENTS, PYTHON_PROGRAMS};
use local_cluster::cluster::containerd;
use local_cluster::versions::DEFAULT_KAFKA;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub const NAMES: [&str; 3] = ["carts", "prices", "reviews"];
/// The Secret for the open listener.
const OPEN: &str = "open";
const LEAST_RECORDS: usize = 5;

const JAVA: &str = r#"export KAFKA_HEAP_OPTS=-Xmx64m KAFKA_JVM_PERFORMANCE_OPTS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' LOG_DIR=/tmp
cd /etc/kafka-credentials
flags="--bootstrap-server $(cat bootstrap.servers) --command-config connection.properties --topic reviews"
/opt/kafka/bin/kafka-verifiable-producer.sh $flags --throughput 2 --value-prefix $(($(date +%s) % 1000000)) &
/opt/kafka/bin/kafka-console-consumer.sh $flags --group reviews --from-beginning | while read -r line; do echo "read $line"; done"#;

pub struct Shop<'a> {
    context: &'a Context,
    /// What Kafka has acknowledged to the pods so far, by application.
    written: RefCell<BTreeMap<&'static str, BTreeSet<String>>>,
}

impl<'a> Shop<'a> {
    pub fn new(context: &'a Context) -> Self {
        Self {
            context,
            written: RefCell::default(),
        }
    }

    fn kubectl(&self, words: &[&str]) -> Result<String> {
        self.context.kubectl(&[&["-n", NAMESPACE], words].concat())
    }

    pub fn create(&self) -> Result<()> {
        containerd::load(&self.context.target().name, &applications::clients_image()?)?;
        let files =
            PYTHON_PROGRAMS.map(|file| format!("--from-file={}", applications::examples().join(file).display()));
        let [first, second] = &files;
        self.kubectl(&["create", "configmap", "code", first, second])?;

        let settings = format!("bootstrap.servers={ADDRESS}");
        let data = json!({
            "bootstrap.servers": ADDRESS, "security.protocol": "PLAINTEXT", "connection.conf": settings,
            "connection.properties": settings, "sasl.mechanism": "PLAIN", "username": "", "password": "",
        });
        let metadata = json!({"name": OPEN, "namespace": NAMESPACE});
        let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": data});
        self.context.apply(&secret.to_string())?;

        for name in NAMES {
            self.context.apply(&deployment(name, OPEN).to_string())?;
        }
        self.work()
    }

    pub fn stop(&self, name: &'static str) -> Result<()> {
        self.collect(name)?;
        self.kubectl(&["scale", "deployment", name, "--replicas=0"])?;
        self.context.wait_until(&format!("{name} has stopped"), READY, || {
            let pods = self.kubectl(&["get", "pods", "-l", &format!("name={name}"), "-o", "name"])?;
            Ok(pods.is_empty().then_some(()))
        })
    }

    /// With their configuration unchanged.
    pub fn start(&self) -> Result<()> {
        self.kubectl(&["scale", "deployment", "-l", "app=shop", "--replicas=1"])?;
        self.work()?;

        for name in NAMES {
            let read = self.printed(name)?.read;
            let first = self.written.borrow().get(name).and_then(|all| all.first().cloned());
            ensure!(
                first.is_some_and(|first| !read.contains(&first)),
                "the group of {name} has begun again"
            );
        }
        Ok(())
    }

    pub fn log_in(&self, name: &'static str) -> Result<()> {
        self.stop(name)?;
        let secret = format!("{name}-kafka-credentials");
        self.context.apply(&deployment(name, &secret).to_string())?;
        self.kubectl(&["scale", "deployment", name, "--replicas=1"])?;
        self.work()
    }

    /// Waits until each application has written and read new records. None may have crashed.
    pub fn work(&self) -> Result<()> {
        let mut before = BTreeMap::new();
        for name in NAMES {
            before.insert(name, self.printed(name).map_or_default(|printed| printed.wrote));
        }

        for (name, before) in &before {
            self.context
                .wait_until(&format!("{name} works"), Duration::from_mins(3), || {
                    std::thread::sleep(Duration::from_secs(2));
                    let Printed { wrote, read, tail } = self.printed(name)?;
                    let new = wrote.difference(before).filter(|value| read.contains(*value));
                    ensure!(new.count() >= LEAST_RECORDS, "{tail}");
                    Ok(Some(()))
                })?;
        }

        let counts = "jsonpath={.items[*].status.containerStatuses[*].restartCount}";
        let restarts = self.kubectl(&["get", "pods", "-l", "app=shop", "-o", counts])?;
        ensure!(restarts.trim() == "0 0 0", "restarts: {restarts}");
        Ok(())
    }

    fn collect(&self, name: &'static str) -> Result<()> {
        let wrote = self.printed(name)?.wrote;
        self.written.borrow_mut().entry(name).or_default().extend(wrote);
        Ok(())
    }

    fn printed(&self, name: &str) -> Result<Printed> {
        let log = self.kubectl(&["logs", &format!("deployment/{name}")])?;
        let after = |prefix| {
            log.lines()
                .filter_map(move |line: &str| Some(line.strip_prefix(prefix)?.to_owned()))
        };

        let events = log.lines().filter(|line| line.contains("producer_send_success"));
        let events = events.flat_map(serde_json::from_str::<Value>);
        let of_java = events.filter_map(|event| Some(event.get("value")?.as_str()?.to_owned()));
        Ok(Printed {
            wrote: after("wrote ").chain(of_java).collect(),
            read: after("read ").collect(),
            tail: log.lines().rev().take(8).collect::<Vec<_>>().join(" | "),
        })
    }

    /// Each user finds all acknowledged records in its topic, and is denied the topic of the next one.
    pub fn check_topics(&self) -> Result<()> {
        for name in NAMES {
            self.stop(name)?;
        }

        let secrets = NAMES.map(|name| format!("{name}-kafka-credentials"));
        let pod = Client::start(
            self.context,
            NAMESPACE,
            "reader",
            &secrets.each_ref().map(String::as_str),
        )?;
        for (name, other) in NAMES.iter().zip(NAMES.iter().cycle().skip(1)) {
            let consume = |topic: &str| {
                format!(
                    "cd /secrets/{name}-kafka-credentials; {BIN}/kafka-console-consumer.sh --bootstrap-server \
                     $(cat bootstrap.servers) --command-config connection.properties \
                     --topic {topic} --partition 0 --offset earliest --timeout-ms 8000"
                )
            };

            let text = pod.run(60, &consume(name))?;
            let found: BTreeSet<&str> = text.lines().collect();
            let written = self.written.borrow().get(name).cloned().unwrap_or_default();
            let lost = written.iter().filter(|value| !found.contains(value.as_str())).count();

            println!(
                "          {name}: {lost} of {} acknowledged records are lost",
                written.len()
            );
            ensure!(lost == 0 && !written.is_empty());

            let denied = pod.attempt(60, &consume(other))?;
            ensure!(denied.text.contains("TopicAuthorizationException"), "{}", denied.tail());
        }
        Ok(())
    }
}

struct Printed {
    wrote: BTreeSet<String>,
    read: BTreeSet<String>,
    tail: String,
}

fn deployment(name: &str, secret: &str) -> Value {
    let [librdkafka, kafka_python] = PYTHON_PROGRAMS;
    let python = |file: &str| {
        let rename = format!(r#"s/"greetings"/"{name}"/; s/"greeter-[a-z-]*"/"{name}"/"#);
        format!("sed '{rename}' /code/{file} > /tmp/app.py; exec /opt/conda/bin/python -u /tmp/app.py")
    };
    let (image, command) = match name {
        "carts" => (CLIENTS.to_owned(), python(librdkafka)),
        "prices" => (CLIENTS.to_owned(), python(kafka_python)),
        _ => (kafka::image_name(DEFAULT_KAFKA), JAVA.to_owned()),
    };

    let mount = |name: &str, path: &str| json!({"name": name, "mountPath": path});
    let pod = json!({
        "terminationGracePeriodSeconds": 1, "enableServiceLinks": false,
        "securityContext": {"runAsNonRoot": true, "runAsUser": 1000, "fsGroup": 1000, "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [{
            "name": "app", "image": image, "command": ["sh", "-ec", command],
            "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
            "volumeMounts": [mount("code", "/code"), mount("kafka", "/etc/kafka-credentials")],
        }],
        "volumes": [{"name": "code", "configMap": {"name": "code"}}, {"name": "kafka", "secret": {"secretName": secret}}],
    });

    let labels = json!({"app": "shop", "name": name});
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "namespace": NAMESPACE, "labels": labels},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}},
    })
}
