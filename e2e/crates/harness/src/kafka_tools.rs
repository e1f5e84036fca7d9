//! A pod with Kafka's own tools, connected as super user to a broker's internal listener. Suites check the
//! operator's work with them, because they share no code with the operator.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context as _, Result};

use super::Context;
use super::client_pod::{BIN, Client};

/// How long to retry a tool that fails.
const RETRY_TIMEOUT: Duration = Duration::from_mins(2);
const PROPERTIES: &str = "/tmp/admin.properties";

/// A pod with administrator access to one Kafka cluster.
pub struct Admin<'a> {
    context: &'a Context,
    pod: Client<'a>,
    bootstrap: String,
}

impl<'a> Admin<'a> {
    /// Starts the pod. It uses the operator's client certificate. `broker` is the name of a broker pod that keeps
    /// running.
    pub fn start(context: &'a Context, namespace: &str, cluster: &str, broker: &str) -> Result<Self> {
        let secret = format!("{cluster}-operator-tls");
        let pod = Client::start(context, namespace, "admin", &[&secret])?;
        pod.run(10, &files(&secret))
            .context("write the administrator's files")?;

        let bootstrap = format!("{broker}.{cluster}-nodes.{namespace}.svc:9091");
        Ok(Self {
            context,
            pod,
            bootstrap,
        })
    }

    /// Connects through other brokers, given as `host:port,host:port`.
    pub fn set_bootstrap(&mut self, servers: String) {
        self.bootstrap = servers;
    }

    /// Runs one of Kafka's scripts and returns its standard output.
    pub fn tool(&self, tool: &str, arguments: &str) -> Result<String> {
        self.tool_within(60, tool, arguments)
    }

    pub fn tool_within(&self, seconds: u32, tool: &str, arguments: &str) -> Result<String> {
        let connect = format!("--bootstrap-server {} --command-config {PROPERTIES}", self.bootstrap);
        self.pod.run(seconds, &format!("{BIN}/{tool} {connect} {arguments}"))
    }

    /// Runs a Java class of a jar that was copied into the pod, and returns its standard output. The class gets
    /// `words`, the path of the client settings, and `arguments`.
    pub fn java(&self, jar: &str, words: &str, arguments: &str) -> Result<String> {
        let settings = format!(
            "(cat {PROPERTIES}; echo bootstrap.servers={}) > /tmp/java.properties",
            self.bootstrap
        );
        let java = format!("java -Xmx384m -XX:+UseSerialGC -cp '{jar}:/opt/kafka/libs/*'");
        self.pod.run(
            1_200,
            &format!("{settings} && {java} {words} /tmp/java.properties {arguments}"),
        )
    }

    /// Copies a local file into the pod.
    pub fn put(&self, file: &str, to: &str) -> Result<()> {
        self.pod.put(file, to)
    }

    /// Writes a short text into a file in the pod. The text must not contain single quotes.
    pub fn write(&self, to: &str, text: &str) -> Result<()> {
        self.pod.run(10, &format!("printf %s '{text}' > {to}")).map(drop)
    }

    /// Runs a command of `kafka-metadata-shell.sh` on a file of the metadata log. The command is sent after 6 s,
    /// because the shell accepts commands before it has read the whole file (`MetadataShell.waitUntilCaughtUp`). If the
    /// file ends within a batch, the shell may never read enough, and the file must be copied again.
    pub fn metadata(&self, file: &str, command: &str) -> Result<String> {
        let typed = format!("(sleep 6; echo '{command}'; sleep 2; echo exit)");
        let line = format!("{typed} | {BIN}/kafka-metadata-shell.sh --snapshot {file}");
        self.pod.run(30, &line)
    }

    /// Ids of the registered controllers, running or not, as reported by one of them.
    pub fn controllers(&self, controller: &str) -> Result<BTreeSet<i32>> {
        let tool =
            format!("{BIN}/kafka-cluster.sh list-endpoints --bootstrap-controller {controller} --config {PROPERTIES}");
        Ok(listed(&self.pod.run(60, &tool)?))
    }

    /// Replicas of each partition as broker ids, as `kafka-topics.sh` prints them. The probe places its own.
    pub fn replicas(&self) -> Result<BTreeMap<String, Vec<i32>>> {
        let mut all = replicas(&self.tool("kafka-topics.sh", "--describe")?);
        all.retain(|partition, _| !partition.starts_with("__productionkafka-probe-"));
        Ok(all)
    }

    /// The sum of the end offsets of a topic's partitions. The topic has at most that many records.
    pub fn sum_of_end_offsets(&self, topic: &str) -> Result<u64> {
        let printed = self.tool_within(30, "kafka-get-offsets.sh", &format!("--topic {topic}"))?;
        sum_of_offsets(&printed).with_context(|| format!("parse the end offsets of {topic}: {printed:.300}"))
    }

    /// All ACLs in the form `User:a READ TOPIC orders LITERAL ALLOW *`, as `kafka-acls.sh` lists them.
    pub fn rights(&self) -> Result<BTreeSet<String>> {
        Ok(rights(&self.tool("kafka-acls.sh", "--list")?))
    }

    /// Ids of the registered brokers that aren't fenced. Retries, because the tool times out early on a busy machine.
    pub fn brokers(&self) -> Result<BTreeSet<i32>> {
        let ask = || Ok(Some(brokers(&self.tool("kafka-broker-api-versions.sh", "")?)));
        self.context.wait_until("Kafka tells its brokers", RETRY_TIMEOUT, ask)
    }
}

fn files(secret: &str) -> String {
    format!(
        "cd /tmp
         cat /secrets/{secret}/tls.key /secrets/{secret}/tls.crt > admin.pem
         printf 'security.protocol=SSL\\nssl.truststore.type=PEM\\nssl.keystore.type=PEM\\n' > {PROPERTIES}
         printf 'ssl.truststore.location=/secrets/{secret}/ca.crt\\n' >> {PROPERTIES}
         printf 'request.timeout.ms=30000\\n' >> {PROPERTIES}
         printf 'ssl.keystore.location=/tmp/admin.pem\\n' >> {PROPERTIES}"
    )
}

/// Parses lines such as `orders:0:1200`. `None` if a partition has no offset.
fn sum_of_offsets(text: &str) -> Option<u64> {
    let offset = |line: &str| line.rsplit_once(':')?.1.parse::<u64>().ok();
    text.lines().map(offset).sum()
}

/// Parses lines with tab-separated fields such as `Topic: a`, `Partition: 0`, `Leader: 100`, `Replicas:
/// 100,101,102`.
fn replicas(text: &str) -> BTreeMap<String, Vec<i32>> {
    let field = |line: &str, name: &str| {
        let value = line
            .split('\t')
            .find_map(|part| part.trim().strip_prefix(name)?.strip_prefix(": "));
        value.map(str::to_owned)
    };
    let partition = |line: &str| {
        let name = format!("{}-{}", field(line, "Topic")?, field(line, "Partition")?);
        let ids = field(line, "Replicas")?;
        Some((name, ids.split(',').filter_map(|id| id.parse().ok()).collect()))
    };

    text.lines().filter_map(partition).collect()
}

/// Parses lines with `ResourcePattern(resourceType=TOPIC, name=a, patternType=LITERAL)`, each followed by its ACLs,
/// `(principal=User:a, host=*, operation=READ, permissionType=ALLOW)`.
fn rights(text: &str) -> BTreeSet<String> {
    // A principal may contain commas, so its end is found by the next field's name.
    let field = |line: &str, name: &str, end: &str| {
        let rest = line.split_once(&format!("{name}="))?.1;
        Some(rest.split(end).next()?.trim_end_matches(')').to_owned())
    };

    let mut resource = String::new();
    let mut acls = BTreeSet::new();
    for line in text.lines() {
        if line.contains("ResourcePattern(") {
            let value = |name: &str| {
                let end = if name == "patternType" { ")" } else { ", " };
                field(line, name, end).unwrap_or_default()
            };
            resource = format!("{} {} {}", value("resourceType"), value("name"), value("patternType"));
        } else if let Some(principal) = field(line, "principal", ", host=") {
            let value = |name: &str| {
                let end = if name == "permissionType" { ")" } else { ", " };
                field(line, name, end).unwrap_or_default()
            };
            acls.insert(format!(
                "{principal} {} {resource} {} {}",
                value("operation"),
                value("permissionType"),
                value("host")
            ));
        }
    }
    acls
}

/// Reads the first column of a table as ids.
fn listed(text: &str) -> BTreeSet<i32> {
    let id = |line: &str| line.split_whitespace().next()?.parse().ok();
    text.lines().filter_map(id).collect()
}

/// Parses lines such as `host:9091 (id: 100 rack: a isFenced: false) -> (`.
fn brokers(text: &str) -> BTreeSet<i32> {
    let id = |line: &str| line.split_once("(id: ")?.1.split_once(' ')?.0.parse().ok();
    text.lines()
        .filter(|line| line.contains("isFenced: false"))
        .filter_map(id)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn end_offsets_are_only_added_up_if_each_partition_has_one() {
        assert_eq!(sum_of_offsets("orders:0:1200\norders:1:34\n"), Some(1234));
        assert_eq!(sum_of_offsets("orders:0:1200\norders:1:\n"), None);
    }

    #[test]
    fn replicas_of_partitions_are_parsed() {
        let text = "Topic: a\tTopicId: x\tPartitionCount: 1\tReplicationFactor: 3\tConfigs: \n\
            \tTopic: a\tPartition: 0\tLeader: 100\tReplicas: 100,102,101\tIsr: 100,102\tElr: \tLastKnownElr: \n";
        assert_eq!(
            replicas(text),
            BTreeMap::from([("a-0".to_owned(), vec![100, 102, 101])])
        );
    }

    #[test]
    fn acls_are_parsed_with_their_resource() {
        let text = "Current ACLs for resource \
            `ResourcePattern(resourceType=TOPIC, name=a, patternType=PREFIXED)`: \n \t\
            (principal=User:CN=x,O=y, host=*, operation=READ, permissionType=ALLOW)\n \t\
            (principal=User:b, host=10.0.0.1, operation=WRITE, permissionType=DENY) \n";
        let expected = [
            "User:CN=x,O=y READ TOPIC a PREFIXED ALLOW *",
            "User:b WRITE TOPIC a PREFIXED DENY 10.0.0.1",
        ];
        assert_eq!(rights(text), expected.map(str::to_owned).into());
    }

    #[test]
    fn fenced_brokers_are_left_out() {
        let text = "h:9091 (id: 100 rack: a isFenced: false) -> (\n\tProduce(0): 0\n)\n\
            h:9091 (id: 101 rack: b isFenced: true) -> (\n";
        assert_eq!(brokers(text), BTreeSet::from([100]));
    }
}
