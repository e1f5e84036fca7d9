//! Connectors and a backup that run during incidents. Numbered lines go from a file into topics, and into the bucket.

use super::backup;
use super::bounded_cluster::{BoundedCluster, CLUSTER, NAMESPACE, TIMEOUT, resource};
use super::manual_manifests::{self, WORKER};
use crate::resources;
use crate::server_pod::{self, PLUGINS, S3};
use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use std::cell::Cell;

/// The connectors, each with the name of the topic that it writes: a source that ignores errors, one with the defaults,
/// and a sink for which no line is valid.
pub const TOLERANT: &str = "tolerant";
pub const STRICT: &str = "strict";
const DEAD_LETTERS: &str = "dead-letters";
const ALL: [&str; 3] = [TOLERANT, STRICT, DEAD_LETTERS];

const FILE: &str = "/tmp/lines";

pub struct Pipelines<'c, 'a> {
    cluster: &'c BoundedCluster<'a>,
    lines: Cell<u32>,
}

impl<'c, 'a> Pipelines<'c, 'a> {
    pub fn start(cluster: &'c BoundedCluster<'a>) -> Result<Self> {
        let context = cluster.context;
        server_pod::start(context, NAMESPACE, &[S3, PLUGINS])?;
        server_pod::s3_keys(context, NAMESPACE, "bucket")?;
        context.apply(&workers(cluster)?.to_string())?;

        for name in ALL {
            let topic = resource("KafkaTopic", name, &json!({"cluster": CLUSTER, "partitions": 2}));
            context.apply(&topic)?;
            context.apply(&resource("KafkaConnector", name, &connector(name)))?;
        }
        let spec = json!({"cluster": CLUSTER, "topics": [{"name": STRICT}], "interval": "10s", "retention": "2h"});
        context.apply(&backup::manifest(NAMESPACE, NAMESPACE, spec)?)?;

        let pipelines = Self {
            cluster,
            lines: Cell::new(0),
        };
        pipelines.wait_ready()?;
        pipelines.append(100)?;
        Ok(pipelines)
    }

    fn wait_ready(&self) -> Result<()> {
        for name in ALL {
            resources::wait_ready(self.cluster.context, NAMESPACE, &format!("pkcr/{name}"), 2 * TIMEOUT)?;
        }
        Ok(())
    }

    /// Each line has about 1 kB.
    pub fn append(&self, count: u32) -> Result<()> {
        let before = self.lines.get();
        let script = format!(
            "seq {} {} | awk '{{ printf \"line-%d %1000s\\n\", $1, \".\" }}' >>{FILE}",
            before + 1,
            before + count
        );
        self.cluster.kubectl(&["exec", WORKER, "--", "sh", "-c", &script])?;
        self.lines.set(before + count);
        Ok(())
    }

    /// Checks that each topic and a restore have every line. Without exactly-once, some may be there twice.
    pub fn verify(&self) -> Result<()> {
        let cluster = self.cluster;
        self.wait_ready()?;
        self.wait_for_lines(&ALL)?;

        backup::wait_saved(cluster.context, NAMESPACE)?;
        let prefix = format!("restored-{}.", self.lines.get());
        cluster.plugin.expect(
            &format!("restore {CLUSTER} --topic {STRICT} --prefix {prefix} --yes"),
            0,
            &[],
        )?;
        self.wait_for_lines(&[&format!("{prefix}{STRICT}")])
    }

    fn wait_for_lines(&self, topics: &[&str]) -> Result<()> {
        let expected = self.lines.get();
        for topic in topics {
            let arguments = format!(
                "--topic {topic} --from-beginning --timeout-ms 8000 2>/dev/null | cut -d ' ' -f 1 | sort -u | grep -c ^line-"
            );

            self.cluster
                .context
                .wait_until(&format!("{topic} has all lines"), TIMEOUT, || {
                    let found: u32 = self
                        .cluster
                        .admin
                        .tool("kafka-console-consumer.sh", &arguments)?
                        .trim()
                        .parse()?;
                    ensure!(found == expected, "it has {found} of {expected}");
                    Ok(Some(()))
                })?;
        }

        println!("          all {expected} lines are in {}", topics.join(", "));
        Ok(())
    }
}

/// A source drops records only without exactly-once.
fn workers(cluster: &BoundedCluster<'_>) -> Result<Value> {
    let printed = manual_manifests::connect_manifests(cluster.context, NAMESPACE)?;
    let (workers, _) = printed.split_once("\n---").context("the manifest of the workers")?;
    let mut workers: Value = serde_saphyr::from_str(workers)?;

    let spec = json!({
        "cluster": CLUSTER,
        "config": {"exactly.once.source.support": "disabled"},
        "acls": ALL.map(|name| json!({"resource": {"type": "Topic", "name": name}, "operations": ["Read", "Write"]})),
    });
    resources::merge(
        &mut workers,
        &json!({"metadata": {"namespace": NAMESPACE}, "spec": spec}),
    );
    Ok(workers)
}

fn connector(name: &str) -> Value {
    let tolerance = if name == STRICT { "none" } else { "all" };
    let mut spec = if name == DEAD_LETTERS {
        json!({
            "class": "org.apache.kafka.connect.file.FileStreamSinkConnector",
            "config": {"topics": STRICT, "file": "/dev/null", "errors.deadletterqueue.topic.name": name},
        })
    } else {
        json!({
            "class": "org.apache.kafka.connect.file.FileStreamSourceConnector",
            "config": {"topic": name, "file": FILE, "value.converter": "org.apache.kafka.connect.storage.StringConverter"},
        })
    };
    resources::merge(
        &mut spec,
        &json!({"connect": "first", "config": {"errors.tolerance": tolerance}}),
    );
    spec
}
