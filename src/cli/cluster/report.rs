//! `report`: an archive for support. It must not read Secrets or ConfigMaps.

use super::selected::{ClusterArgs, SelectedCluster};
use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::kubernetes::objects::Objects;
use crate::cli::manifests::yaml;
use crate::cli::output::terminal::Progress;
use crate::cli::{output, quorum};
use flate2::write::GzEncoder;
use futures::{AsyncReadExt as _, StreamExt as _, stream};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::{Api, ListParams, LogParams};
use kube::core::{ApiResource, DynamicObject, GroupVersionKind};
use productionkafka_api::{GROUP, VERSION};
use productionkafka_decisions::render::labels::{CLUSTER, operator_selector};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::path::PathBuf;
use tokio::task::JoinHandle;

const OWN_KINDS: [&str; 7] = [
    "KafkaTopic",
    "KafkaUser",
    "KafkaMirror",
    "KafkaBackup",
    "KafkaRestore",
    "KafkaConnect",
    "KafkaConnector",
];
/// API groups and kinds.
const CHILDREN: [[&str; 2]; 7] = [
    ["", "Pod"],
    ["", "Service"],
    ["", "PersistentVolumeClaim"],
    ["apps", "StatefulSet"],
    ["batch", "Job"],
    ["policy", "PodDisruptionBudget"],
    ["networking.k8s.io", "NetworkPolicy"],
];
const REDACTED: &str = "(redacted)";
const MAX_CONCURRENT_LOGS: usize = 6;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Exit codes: 0 the archive is complete; 3 parts are missing, which missing.txt in it lists; 1 an \
                  error."
)]
pub struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// The archive. It must not exist yet. By default, NAME-TIME.tar.gz.
    #[arg(short, long)]
    file: Option<PathBuf>,
    /// Lines of each log.
    #[arg(long, default_value_t = 5000, value_name = "LINES")]
    tail: u32,
}

struct Report {
    cluster: SelectedCluster,
    archive: tar::Builder<GzEncoder<File>>,
    tail: u32,
    missing: Vec<String>,
    progress: Progress,
}

/// A list of objects that is being read.
struct Listing {
    kind: &'static str,
    objects: JoinHandle<Result<Vec<DynamicObject>, CommandError>>,
}

/// The log of one run of a container.
struct Log {
    namespace: String,
    pod: String,
    container: String,
    is_previous: bool,
}

pub async fn run(args: Args) -> CommandResult {
    let cluster = SelectedCluster::open(&args.cluster).await?;
    let path = args.file.unwrap_or_else(|| {
        format!(
            "{}-{}.tar.gz",
            cluster.key.name,
            jiff::Timestamp::now().strftime("%Y%m%d-%H%M%S")
        )
        .into()
    });

    let failed = |error| CommandError::Io(format!("write {}", path.display()), error);
    let archive = tar::Builder::new(GzEncoder::new(
        File::create_new(&path).map_err(failed)?,
        flate2::Compression::fast(),
    ));

    let report = Report {
        cluster,
        archive,
        tail: args.tail,
        missing: Vec::new(),
        progress: Progress::start("reading resources"),
    };
    let missing = Box::pin(report.write_archive()).await.map_err(failed)?;

    for part in &missing {
        output::note(format_args!("missing: {part}"));
    }
    let file = path.display().to_string();
    args.cluster
        .output
        .print(&json!({"file": file, "missing": missing}), || {
            format!(
                "wrote {file}\nIt has no Secrets. Logs and messages are unchanged, so read them before you share it.\n"
            )
        });
    Ok(exit_code(!missing.is_empty()))
}

impl Report {
    /// Returns what is missing.
    async fn write_archive(mut self) -> io::Result<Vec<String>> {
        let status = self.cluster.resource.status.clone().unwrap_or_default();
        self.add("quorum.txt", quorum::report(&self.cluster.key, &status).as_bytes())?;

        // The lists are read while the logs are written.
        let cluster = &self.cluster;
        let of_cluster = ListParams::default().labels(&format!("{CLUSTER}={}", cluster.key.name));
        // The API server answers from its cache three times as fast.
        let own =
            OWN_KINDS.map(|kind| Listing::start(cluster, [GROUP, VERSION, kind], ListParams::default().match_any()));
        let children = CHILDREN.map(|[group, kind]| Listing::start(cluster, [group, "v1", kind], of_cluster.clone()));
        let events = Listing::start(cluster, ["", "v1", "Event"], ListParams::default());

        self.add_logs().await?;
        self.progress.show("reading resources");
        self.add_resources(own, children, events).await?;

        self.add("missing.txt", self.missing.join("\n").as_bytes())?;
        self.archive.into_inner()?.finish()?;
        Ok(self.missing)
    }

    async fn add_resources(&mut self, own: [Listing; 7], children: [Listing; 7], events: Listing) -> io::Result<()> {
        let name = self.cluster.key.name.clone();
        self.add_objects("ProductionKafka", json!([self.cluster.resource]))?;

        let mut names = BTreeSet::from([name.clone()]);
        let mut connects = BTreeSet::new();
        let text = |object: &DynamicObject, path: &str| {
            object
                .data
                .pointer(path)
                .and_then(Value::as_str)
                .unwrap_or_default()
                .to_owned()
        };

        for Listing { kind, objects } in own {
            let mut objects = self.or_missing(objects.await?);
            objects.retain(|object| {
                text(object, "/spec/cluster") == name || connects.contains(&text(object, "/spec/connect"))
            });
            if kind == "KafkaConnect" {
                connects.extend(objects.iter().map(DynamicObject::name_any));
            }
            names.extend(objects.iter().map(DynamicObject::name_any));
            self.add_objects(kind, json!(objects))?;
        }

        for Listing { kind, objects } in children {
            let objects = self.or_missing(objects.await?);
            names.extend(objects.iter().map(DynamicObject::name_any));
            self.add_objects(kind, json!(objects))?;
        }

        let mut events = self.or_missing(events.objects.await?);
        events.retain(|event| names.contains(&text(event, "/involvedObject/name")));
        self.add_objects("Event", json!(events))
    }

    /// Notes why a part is missing, and leaves it empty.
    fn or_missing<T: Default>(&mut self, part: Result<T, CommandError>) -> T {
        part.inspect_err(|error| self.missing.push(error.to_string()))
            .unwrap_or_default()
    }

    /// Those of the cluster's pods and of the operator's.
    async fn add_logs(&mut self) -> io::Result<()> {
        let client = self.cluster.clients.calls.clone();
        let selector = ListParams::default().labels_from(&operator_selector().into_iter().collect());
        let pods = Objects::<Pod>::of(Api::all(client.clone()));
        let operators = self.or_missing(pods.list_as("the pods of", "productionkafka", &selector).await);
        let logs: Vec<Log> = self
            .cluster
            .pods
            .iter()
            .chain(&operators)
            .flat_map(Log::all_of)
            .collect();

        let tail = self.tail;
        let reads = stream::iter(logs).map(async |log| (log.read(&client, tail).await, log));
        let mut reads = reads.buffered(MAX_CONCURRENT_LOGS);
        while let Some(((text, result), log)) = reads.next().await {
            self.progress.show(&format!("reading the logs of {}", log.pod));
            self.or_missing(result);
            self.add(&log.path(), &text)?;
        }
        Ok(())
    }

    fn add_objects(&mut self, kind: &str, mut objects: Value) -> io::Result<()> {
        redact_credentials(&mut objects, kind.starts_with("KafkaConnect"));
        self.add(
            &format!("resources/{kind}.yaml"),
            yaml::to_string(&objects).map_err(io::Error::other)?.as_bytes(),
        )
    }

    fn add(&mut self, path: &str, content: &[u8]) -> io::Result<()> {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        header.set_mtime(jiff::Timestamp::now().as_second().unsigned_abs());
        self.archive
            .append_data(&mut header, format!("{}/{path}", self.cluster.key.name), content)
    }
}

impl Listing {
    fn start(cluster: &SelectedCluster, [group, version, kind]: [&'static str; 3], params: ListParams) -> Self {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
        let api = Api::default_namespaced_with(cluster.clients.calls.clone(), &resource);
        Self {
            kind,
            objects: tokio::spawn(async move { Objects { api, kind }.list_as(kind, "*", &params).await }),
        }
    }
}

impl Log {
    fn all_of(pod: &Pod) -> Vec<Self> {
        let statuses = pod.status.iter();
        let containers = statuses.flat_map(|status| [&status.init_container_statuses, &status.container_statuses]);

        let mut all = Vec::new();
        for container in containers.flatten().flatten() {
            let log = |is_previous| Self {
                namespace: pod.namespace().unwrap_or_default(),
                pod: pod.name_any(),
                container: container.name.clone(),
                is_previous,
            };
            all.push(log(false));
            if container.restart_count > 0 {
                all.push(log(true));
            }
        }
        all
    }

    /// In the archive.
    fn path(&self) -> String {
        let suffix = if self.is_previous { "-previous" } else { "" };
        format!("logs/{}/{}{suffix}.log", self.pod, self.container)
    }

    /// Also returns what has arrived before an error.
    async fn read(&self, client: &kube::Client, tail: u32) -> (Vec<u8>, Result<usize, CommandError>) {
        let pods = Objects::<Pod>::in_namespace(client, &self.namespace);
        let params = LogParams {
            container: Some(self.container.clone()),
            previous: self.is_previous,
            timestamps: true,
            tail_lines: Some(tail.into()),
            ..LogParams::default()
        };

        let mut text = Vec::new();
        let read = async {
            let mut stream = Box::pin(pods.api.log_stream(&self.pod, &params).await?);
            stream.read_to_end(&mut text).await.map_err(kube::Error::ReadEvents)
        };
        let result = pods.call("read the log of", &self.pod, read).await;
        (text, result)
    }
}

/// Removes the values into which people write credentials. Any setting of a connector can be one.
fn redact_credentials(value: &mut Value, is_connect: bool) {
    let is_credential = |name: &str| {
        ["password", "secret", "jaas", "token", "credential"]
            .iter()
            .any(|word| name.to_lowercase().contains(word))
    };

    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| redact_credentials(item, is_connect)),
        Value::String(option) if option.starts_with('-') && is_credential(option) => *option = REDACTED.into(),
        Value::Object(fields) => {
            fields.remove("managedFields");
            for (name, field) in fields {
                let hidden: Vec<&mut Value> = match (name.as_str(), &mut *field) {
                    ("env", Value::Array(all)) => all
                        .iter_mut()
                        .filter_map(|variable| variable.get_mut("value"))
                        .collect(),
                    ("config", Value::Object(all)) => all
                        .iter_mut()
                        .filter(|(key, _)| is_connect || is_credential(key))
                        .map(|(_, setting)| setting)
                        .collect(),
                    // Tools keep copies of the whole spec in annotations.
                    ("annotations", Value::Object(all)) => all
                        .iter_mut()
                        .filter(|(key, _)| !key.starts_with(GROUP))
                        .map(|(_, annotation)| annotation)
                        .collect(),
                    ("url", url) if url.as_str().is_some_and(|url| url.contains('?')) => vec![url],
                    _ => Vec::new(),
                };
                for value in hidden {
                    *value = REDACTED.into();
                }
                redact_credentials(field, is_connect);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_in_resources_are_removed() {
        let mut object = json!({
            "metadata": {"annotations": {
                "kubectl.kubernetes.io/last-applied-configuration": "hunter2",
                "productionkafka.dev/restart": "kept",
            }},
            "spec": {
                "config": {"connection.uri": "mongodb://a:hunter2@db"},
                "template": {"env": [{"name": "A", "value": "hunter2"}]},
                "jvm": {"options": ["-Dhttps.proxyPassword=hunter2"]},
                "archives": [{"url": "https://a/b?sig=hunter2"}],
            },
        });

        redact_credentials(&mut object, true);
        let text = object.to_string();
        assert!(
            !text.contains("hunter2") && text.contains("kept") && text.contains("connection.uri"),
            "{text}"
        );
    }
}
