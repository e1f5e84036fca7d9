//! A new cluster with three brokers of 2Gi, TLS and SCRAM, one topic and one user.

use anyhow::{Context as _, Result};
use e2e_harness::kafka_tools::Admin;
use e2e_harness::{Context, Processes, install, resources};
use serde_json::{Value, json};
use std::time::Duration;

pub const NAMESPACE: &str = "traffic";
pub const NAME: &str = "orders";
pub const TOPIC: &str = "orders";
pub const SECRET: &str = "app-kafka-credentials";
pub const METRICS_PORT: u16 = 9404;
pub const TIMEOUT: Duration = Duration::from_mins(5);

const NODES: &str = "productionkafka.dev/component=node";

pub struct Cluster<'a> {
    pub context: &'a Context,
    pub namespace: &'static str,
    pub nodes: Vec<Node>,
}

pub struct Node {
    pub pod: String,
    /// Of Kafka's JVM.
    pub process_id: String,
}

impl<'a> Cluster<'a> {
    /// Replaces the previous cluster.
    pub fn start(context: &'a Context, controllers: i32, tuning: &Value) -> Result<Self> {
        Self::start_in(context, NAMESPACE, controllers, &json!({"tuning": tuning}))
    }

    /// `fields` are merged into the cluster's spec.
    pub fn start_in(context: &'a Context, namespace: &'static str, controllers: i32, fields: &Value) -> Result<Self> {
        resources::clean(context, namespace)?;
        context.restricted_namespace(namespace)?;

        let pools = [
            pool("controllers", "Controller", controllers),
            pool("brokers", "Broker", 3),
        ];
        let listener = json!({"name": "scram", "port": 9094, "authentication": {"type": "ScramSha512"}});
        let mut cluster = json!({"nodePools": pools, "listeners": [listener]});
        resources::merge(&mut cluster, fields);
        create(context, namespace, "ProductionKafka", NAME, &cluster)?;
        create(
            context,
            namespace,
            "KafkaTopic",
            TOPIC,
            &json!({"cluster": NAME, "partitions": 12}),
        )?;

        let roles = json!([
            {"type": "Producer", "topic": {"name": TOPIC}},
            {"type": "Consumer", "topic": {"name": TOPIC}, "group": {"name": "perf-", "patternType": "Prefixed"}},
        ]);
        let user = json!({"cluster": NAME, "authentication": {"type": "ScramSha512"}, "roles": roles});
        create(context, namespace, "KafkaUser", "app", &user)?;

        Ok(Self {
            context,
            namespace,
            nodes: nodes(context, namespace)?,
        })
    }

    /// Stops the operator, and restarts all nodes without probes. The shell script `prepare` can change the variables of
    /// Kafka's start script and the file `/tmp/server.properties`.
    pub fn restart_without_operator(&mut self, prepare: &str) -> Result<()> {
        let context = self.context;
        let namespace = self.namespace;
        install::scale(context, 0)?;

        let script = format!(
            r#"cat /etc/kafka/operator/server.properties > /tmp/server.properties
            export KAFKA_LOG4J_OPTS="$PK_KAFKA_LOG4J_OPTS"
            {prepare}
            /opt/productionkafka/productionkafka probe &
            exec /opt/kafka/bin/kafka-server-start.sh /tmp/server.properties"#
        );
        // The startup probe ends before anything is measured.
        let container =
            json!({"name": "kafka", "command": ["sh", "-c", script], "readinessProbe": null, "livenessProbe": null});
        let patch = json!({"spec": {"template": {"spec": {"containers": [container]}}}}).to_string();
        for set in context
            .kubectl(&["-n", namespace, "get", "statefulsets", "-o", "name"])?
            .lines()
        {
            context.kubectl(&["-n", namespace, "patch", set, "-p", &patch])?;
        }

        context.kubectl(&["-n", namespace, "delete", "pods", "-l", NODES, "--grace-period=15"])?;
        context.wait_ready_pods(namespace, NODES, self.nodes.len(), TIMEOUT)?;
        self.nodes = nodes(context, namespace)?;
        Ok(())
    }

    /// Deletes the resource but not its objects, and starts the operator again, which then leaves this cluster alone.
    pub fn abandon(&self) -> Result<()> {
        self.context.kubectl(&[
            "-n",
            self.namespace,
            "delete",
            "pk",
            NAME,
            "--cascade=orphan",
            "--wait=false",
        ])?;
        install::scale(self.context, 1)
    }

    pub fn brokers(&self) -> impl Iterator<Item = &Node> + Clone {
        self.nodes.iter().filter(|node| node.pod.contains("-brokers-"))
    }

    pub fn admin(&self) -> Result<Admin<'a>> {
        let broker = self.brokers().next().context("the cluster has no broker")?;
        Admin::start(self.context, self.namespace, NAME, &broker.pod)
    }

    /// Requests metrics in the format and with the compression that Prometheus asks for.
    pub fn scrape(&self, node: &Node, port: u16, query: &str) -> Result<String> {
        self.context.sh(&format!(
            "nsenter --target {} --net curl -fsS --max-time 120 --noproxy '*' --globoff --compressed \
             -H 'Accept: application/openmetrics-text' 'http://127.0.0.1:{port}/metrics{query}'",
            node.process_id
        ))
    }
}

impl Drop for Cluster<'_> {
    /// The operator has to remove its finalizers, and the next suite needs it.
    fn drop(&mut self) {
        if let Err(error) = install::scale(self.context, 1) {
            println!("can't start the operator again: {error:#}");
        }
    }
}

fn pool(name: &str, role: &str, replicas: i32) -> Value {
    let mut pool = resources::pool(name, role, replicas);
    let sizes = json!({"storage": {"volumes": [{"size": "20Gi"}]}, "resources": {"limits": {"memory": "2Gi"}}});
    resources::merge(&mut pool, &sizes);
    pool
}

fn create(context: &Context, namespace: &str, kind: &str, name: &str, spec: &Value) -> Result<()> {
    context.apply(&resources::resource(kind, namespace, name, spec).to_string())?;
    resources::wait_ready(
        context,
        namespace,
        &format!("{kind}.productionkafka.dev/{name}"),
        TIMEOUT,
    )
    .map(drop)
}

fn nodes(context: &Context, namespace: &str) -> Result<Vec<Node>> {
    let names = context.kubectl(&["-n", namespace, "get", "pods", "-l", NODES, "-o", "name"])?;

    let mut nodes = Vec::new();
    for pod in names.lines().filter_map(|line| line.strip_prefix("pod/")) {
        nodes.push(Node {
            pod: pod.to_owned(),
            process_id: Processes::of(context, namespace, &[pod])?.ids().to_owned(),
        });
    }
    Ok(nodes)
}
