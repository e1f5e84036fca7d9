//! The pods of the applications. Each prints `wrote GREETING` once Kafka has acknowledged it, and `read GREETING`.

use super::fixture::{OWNER, READY, TEAM};
use anyhow::{Result, ensure};
use e2e_harness::{Context, resources};
use local_cluster::build::test_programs::applications::{self, CLIENTS, NODE_PROGRAM, PYTHON_PROGRAMS};
use local_cluster::cluster::containerd;
use local_cluster::versions::DEFAULT_KAFKA;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

const JAVA: &str = "exec java -Xmx128m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dsun.net.inetaddr.ttl=5 -cp";
/// Greetings of each writer that show that it runs.
const LEAST_GREETINGS: usize = 3;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    ProducerAndConsumer,
    Consumer,
    Streams,
}

struct Greeter {
    name: &'static str,
    role: Role,
    /// A shell command. One that begins with a class path is for Java.
    command: &'static str,
}

const ALL: [Greeter; 7] = [
    Greeter {
        name: "spring",
        role: Role::ProducerAndConsumer,
        command: "'/code:/code/spring.jar:/jars/spring/*' greeter.Greeter",
    },
    Greeter {
        name: "streams",
        role: Role::Streams,
        command: "'/code/java.jar:/jars/streams.jar:/opt/kafka/libs/*' Shouter",
    },
    Greeter {
        name: "share",
        role: Role::Consumer,
        command: "'/code/java.jar:/opt/kafka/libs/*' ShareReader",
    },
    Greeter {
        name: "librdkafka",
        role: Role::ProducerAndConsumer,
        command: "exec /opt/conda/bin/python -u /code/with_librdkafka.py",
    },
    Greeter {
        name: "kafka-python",
        role: Role::ProducerAndConsumer,
        command: "exec /opt/conda/bin/python -u /code/with_kafka_python.py",
    },
    Greeter {
        name: "kafkajs",
        role: Role::ProducerAndConsumer,
        command: "cd /tmp; cp /code/*.mjs .; ln -s /app/node_modules .; exec /opt/conda/bin/node with-kafkajs.mjs",
    },
    Greeter {
        name: "franz-go",
        role: Role::ProducerAndConsumer,
        command: "exec /app/franz-go",
    },
];

/// A topic or user of the team.
pub fn resource(kind: &str, name: &str, patch: &Value) -> String {
    let mut spec = json!({"cluster": "orders", "clusterNamespace": OWNER});
    resources::merge(&mut spec, patch);

    let metadata = json!({"name": name, "namespace": TEAM});
    json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec}).to_string()
}

impl Greeter {
    /// The name of its user and of its group.
    fn user(&self) -> String {
        format!("greeter-{}", self.name)
    }

    fn secret(&self) -> String {
        format!("{}-kafka-credentials", self.user())
    }

    fn roles(&self) -> Value {
        let producer = |topic: &str| json!({"type": "Producer", "topic": {"name": topic}});
        let consumer = json!({"type": "Consumer", "topic": {"name": "greetings"}, "group": {"name": self.user()}});
        match self.role {
            Role::ProducerAndConsumer => json!([producer("greetings"), consumer]),
            Role::Consumer => json!([consumer]),
            Role::Streams => {
                json!([producer("greetings-loud"), consumer, {"type": "Streams", "applicationId": self.user()}])
            }
        }
    }

    fn pod(&self) -> Value {
        let confined = json!({"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}});
        let mount = |name: &str, path: &str| json!({"name": name, "mountPath": path});
        let container = |name: &str, image: &str, command: &str| {
            json!({
                "name": name, "image": image, "command": ["sh", "-ec", command], "securityContext": confined,
                "volumeMounts": [mount("code", "/code"), mount("jars", "/jars"), mount("kafka", "/etc/kafka-credentials")],
            })
        };

        let mut spec = json!({
            // A crash must fail the test.
            "restartPolicy": "Never", "terminationGracePeriodSeconds": 5, "enableServiceLinks": false,
            "securityContext": {"runAsNonRoot": true, "runAsUser": 1000, "fsGroup": 1000, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [container("app", CLIENTS, self.command)],
            "volumes": [
                {"name": "code", "configMap": {"name": "code"}},
                {"name": "jars", "emptyDir": {}},
                {"name": "kafka", "secret": {"secretName": self.secret(), "defaultMode": 0o440}},
            ],
        });
        if self.command.starts_with('\'') {
            let image = format!("docker.io/apache/kafka:{DEFAULT_KAFKA}");
            let with_java = json!({
                "initContainers": [container("jars", CLIENTS, "cp -R /app/jars/* /jars")],
                "containers": [container("app", &image, &format!("{JAVA} {}", self.command))],
            });
            resources::merge(&mut spec, &with_java);
        }

        let metadata = json!({"name": self.name, "namespace": TEAM, "labels": {"app": "greeter"}});
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
    }
}

pub struct Greeters<'a> {
    pub context: &'a Context,
}

impl Greeters<'_> {
    fn kubectl(&self, words: &[&str]) -> Result<String> {
        self.context.kubectl(&[&["-n", TEAM], words].concat())
    }

    pub fn create_users(&self) -> Result<()> {
        for topic in ["greetings", "greetings-loud"] {
            self.context
                .apply(&resource("KafkaTopic", topic, &json!({"partitions": 3})))?;
        }
        for greeter in &ALL {
            let spec = json!({"authentication": {"type": "ScramSha512"}, "roles": greeter.roles()});
            self.context.apply(&resource("KafkaUser", &greeter.user(), &spec))?;
        }

        containerd::load(&self.context.target().name, &applications::clients_image()?)?;
        let code = tempfile::tempdir()?;
        applications::compile_java(code.path())?;

        let mut words = vec!["create".to_owned(), "configmap".to_owned(), "code".to_owned()];
        let scripts = PYTHON_PROGRAMS
            .into_iter()
            .chain([NODE_PROGRAM, "spring/application.properties"]);
        let files = scripts
            .map(|file| applications::examples().join(file))
            .chain([code.path().to_owned()]);
        words.extend(files.map(|path| format!("--from-file={}", path.display())));
        self.kubectl(&words.iter().map(String::as_str).collect::<Vec<_>>())?;

        self.kubectl(&["wait", "--for=condition=Ready", "pku,pkt", "--all", "--timeout=3m"])
            .map(drop)
    }

    pub fn start(&self) -> Result<()> {
        let pods: Vec<Value> = ALL.iter().map(Greeter::pod).collect();
        self.context
            .apply(&json!({"apiVersion": "v1", "kind": "List", "items": pods}).to_string())?;

        self.context.wait_until("every application reads", READY, || {
            std::thread::sleep(Duration::from_secs(3));
            for greeter in &ALL {
                let read = self.printed(greeter, "read ")?.len();
                ensure!(
                    read >= 4 * LEAST_GREETINGS,
                    "{} has read {read}: {}",
                    greeter.name,
                    self.last_lines(greeter)
                );
            }
            Ok(Some(()))
        })
    }

    pub fn stop(&self) -> Result<()> {
        self.kubectl(&["delete", "pods", "-l", "app=greeter"]).map(drop)
    }

    fn printed(&self, greeter: &Greeter, prefix: &str) -> Result<BTreeSet<String>> {
        let log = self.kubectl(&["logs", greeter.name, "-c", "app"])?;
        Ok(log
            .lines()
            .filter_map(|line| line.strip_prefix(prefix))
            .map(str::to_owned)
            .collect())
    }

    fn last_lines(&self, greeter: &Greeter) -> String {
        self.kubectl(&["logs", greeter.name, "-c", "app", "--tail=15"])
            .unwrap_or_default()
    }

    fn written(&self) -> Result<BTreeSet<String>> {
        let mut all = BTreeSet::new();
        for writer in ALL.iter().filter(|greeter| greeter.role == Role::ProducerAndConsumer) {
            all.extend(self.printed(writer, "wrote ")?);
        }
        Ok(all)
    }

    /// Every application must read all that is acknowledged during `disturbance`, and every writer must continue after it.
    pub fn exchange_records(&self, disturbance: impl FnOnce() -> Result<()>) -> Result<()> {
        let before = self.written()?;
        disturbance()?;
        let during = self.written()?;

        let after = self
            .context
            .wait_until("every writer continues", Duration::from_mins(2), || {
                std::thread::sleep(Duration::from_secs(3));
                let all = self.written()?;
                for writer in ALL.iter().filter(|greeter| greeter.role == Role::ProducerAndConsumer) {
                    let new = all
                        .difference(&during)
                        .filter(|greeting| greeting.starts_with(writer.name));
                    ensure!(
                        new.count() >= LEAST_GREETINGS,
                        "{}: {}",
                        writer.name,
                        self.last_lines(writer)
                    );
                }
                Ok(Some(all))
            })?;

        let expected: BTreeSet<String> = after.difference(&before).cloned().collect();
        for reader in &ALL {
            self.context
                .wait_until(&format!("{} has read all", reader.name), Duration::from_mins(2), || {
                    let missing = expected.difference(&self.printed(reader, "read ")?).count();
                    ensure!(missing == 0, "{missing} are missing: {}", self.last_lines(reader));
                    Ok(Some(()))
                })?;
        }

        println!(
            "          all {} applications have read {} new records",
            ALL.len(),
            expected.len()
        );
        Ok(())
    }

    /// As the manual says: the applications restart during the overlap.
    pub fn rotate(&self) -> Result<()> {
        let set_overlap = |overlap: &str| {
            let patch = json!({"spec": {"authentication": {"rotation": {"request": "now", "overlap": overlap}}}});
            for greeter in &ALL {
                self.kubectl(&[
                    "patch",
                    "pku",
                    &greeter.user(),
                    "--type=merge",
                    "-p",
                    &patch.to_string(),
                ])?;
            }
            Ok::<(), anyhow::Error>(())
        };

        self.exchange_records(|| {
            set_overlap("1h")?;
            self.context
                .wait_until("the Secrets have the other mechanism", READY, || {
                    for greeter in &ALL {
                        let mechanism =
                            resources::secret_text(self.context, TEAM, &greeter.secret(), "sasl.mechanism")?;
                        ensure!(mechanism == "SCRAM-SHA-256", "{} has {mechanism}", greeter.name);
                    }
                    Ok(Some(()))
                })
        })?;

        self.stop()?;
        self.start()?;
        self.exchange_records(|| {
            set_overlap("1s")?;
            self.context.wait_until("the old passwords are gone", READY, || {
                let phases = self.kubectl(&["get", "pku", "-o", "jsonpath={.items[*].status.rotation.phase}"])?;
                Ok(phases.trim().is_empty().then_some(()))
            })
        })
    }
}
