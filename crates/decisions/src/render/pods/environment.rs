//! Environment variables of the containers, most of them for Kafka's start scripts. They must not contain secrets:
//! keys and passwords are in files.

use super::file_paths::{JAAS, KERBEROS, LISTENER_FILES, signing_keys_url};
use super::pod_additions;
use crate::model::listeners::ports;
use crate::model::pool::is_collector;
use crate::model::state::cluster_state::format_key;
use crate::model::{ClientAuth, ClientListener, Cluster, Node, Pool};
use crate::render::input::Input;
use crate::render::listeners::listener_properties;
use crate::render::tiered_storage;
use k8s_openapi::api::core::v1::{ConfigMapKeySelector, EnvVar, EnvVarSource, ObjectFieldSelector};
use std::collections::BTreeSet;

/// Id of the Kafka cluster that `format` formats volumes for.
pub const CLUSTER_ID: &str = "PK_CLUSTER_ID";

/// The advertised listeners of a broker, if they depend on its Kubernetes node.
pub const ADVERTISED_LISTENERS: &str = "PK_ADVERTISED_LISTENERS";

/// Initial voters of the quorum, for `format`. It's set only during the quorum bootstrap and isn't part of the
/// revision.
pub const INITIAL_VOTERS: &str = "PK_INITIAL_VOTERS";

/// Variables that `format` needs to create an initial voter. They're set only during the quorum bootstrap and aren't
/// part of the revision.
pub const FIRST_DAY: [&str; 3] = [INITIAL_VOTERS, FIRST_FORMAT, POD_UID];

/// End offset of the metadata log of a controller that is to become the only voter. It isn't part of the revision.
pub const SOLE_VOTER: &str = "PK_SOLE_VOTER";

/// Permission to format a volume for this particular pod. The operator grants it after checking the pod's PVC.
const FIRST_FORMAT: &str = "PK_FIRST_FORMAT";
const POD_UID: &str = "PK_POD_UID";

/// Minimum heap in MiB for G1 regions of 16 MiB. A smaller heap would have too few of them.
const LARGE_HEAP_MIB: u64 = 4096;

/// Environment variable with JVM flags.
const JVM: &str = "KAFKA_JVM_PERFORMANCE_OPTS";
/// JVM flags for Kafka's storage tool, which runs for about a second.
const STORAGE_JVM: &str =
    "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:SharedArchiveFile=/opt/kafka/storage.jsa -Xshare:auto -Xlog:cds=off";

/// Disables config providers, which could read files and the environment (CVE-2024-31141).
pub const NO_CONFIG_PROVIDERS: &str = "-Dorg.apache.kafka.automatic.config.providers=none";

/// The file sets how long DNS results are cached.
const SYSTEM_PROPERTIES: [&str; 2] = [
    "-Djava.security.properties=/etc/kafka/operator/java.security",
    NO_CONFIG_PROVIDERS,
];

/// The JMX exporter with a collector that needs much less CPU time. Its source is in `images/operator/metrics-agent`.
pub(crate) const AGENT: &str = "-javaagent:/opt/productionkafka/metrics-agent.jar";

pub const SCRAM_MODULE: &str = "org.apache.kafka.common.security.scram.ScramLoginModule";

/// Environment of the container `kafka`.
pub fn kafka(input: &Input<'_>, node: &Node<'_>) -> Vec<EnvVar> {
    let cluster = input.cluster;
    let heap = node.pool.heap_mib;

    let mut variables = vec![
        variable("EXTRA_ARGS", "-name kafkaServer"),
        variable("KAFKA_HEAP_OPTS", &format!("-Xms{heap}m -Xmx{heap}m")),
        // Not empty: with an empty value, Kafka's script would open JMX without authentication.
        variable("KAFKA_JMX_OPTS", " "),
        variable(JVM, &jvm_flags(cluster, node.pool)),
        variable(
            "KAFKA_LOG4J_OPTS",
            "-Dlog4j2.configurationFile=/etc/kafka/operator/log4j2.yaml",
        ),
        variable("KAFKA_OPTS", &options(input, node)),
        variable("LOG_DIR", "/tmp/kafka-logs"),
        // Host name for the probes, as in the node's certificate.
        variable("PK_NODE_HOST", &node.names.host),
    ];

    if let Some(advertised) = listener_properties::by_kubernetes_node(input, node) {
        variables.extend(
            advertised
                .variables
                .iter()
                .map(|(name, field)| from_pod_field(name, field)),
        );
        variables.push(variable(ADVERTISED_LISTENERS, &advertised.listeners));
    }
    variables.extend(pod_additions::environment(&node.pool.template));

    variables
}

/// Renames the JVM's settings, and returns the shell command that sets them. Otherwise a tool that somebody starts with
/// `kubectl exec` would inherit the server's heap, and fail on the port of its exporter.
pub fn only_for_server(variables: &mut Vec<EnvVar>) -> String {
    let mut command = vec!["export".to_owned()];
    for variable in variables.iter_mut() {
        let name = variable.name.as_str();
        if ["KAFKA_HEAP_OPTS", JVM, "KAFKA_LOG4J_OPTS", "KAFKA_OPTS"].contains(&name) {
            command.push(format!("{name}=\"$PK_{name}\""));
            variable.name = format!("PK_{name}");
        }
    }

    // Tools share the container's memory limit.
    variables.push(variable("KAFKA_HEAP_OPTS", "-Xmx64m"));
    command.join(" ")
}

/// Environment of the init container `format`, which starts a JVM only if a volume isn't formatted yet.
pub fn format(input: &Input<'_>, node: &Node<'_>) -> Vec<EnvVar> {
    let state = input.state;
    let mut variables = vec![
        variable("KAFKA_HEAP_OPTS", "-Xmx128m"),
        // Not empty: with an empty value, Kafka's script enables JMX, whose module makes part of the class data
        // archive unusable.
        variable("KAFKA_JMX_OPTS", " "),
        variable(JVM, &storage_jvm(input.cluster, node.pool)),
        variable("LOG_DIR", "/tmp/kafka-logs"),
        variable(CLUSTER_ID, state.cluster_id.as_str()),
    ];
    if let Some(count) = input.cluster.least_map_count {
        variables.push(variable("PK_LEAST_MAP_COUNT", &count.to_string()));
    }

    // After the bootstrap, a lost volume must never be formatted as an initial voter again: the controller would start
    // with the initial set of voters.
    let is_initial_voter = node.roles.controller
        && !state.bootstrapped
        && state.directory_ids.contains_key(&node.id)
        && !input.withhold_voters.contains(&node.id);
    if is_initial_voter {
        variables.push(permit(input, node));
        variables.push(variable(INITIAL_VOTERS, &state.initial_voters));
    }

    variables.push(variable("PK_NODE_HOST", &node.names.host));
    variables.push(variable("PK_NODE_ID", &node.id.to_string()));
    if let Some(recovery) = &state.recovery
        && recovery.survivor == node.id
    {
        variables.push(variable(SOLE_VOTER, &recovery.log_end.to_string()));
    }
    if is_initial_voter {
        variables.push(from_pod_field(POD_UID, "metadata.uid"));
    }

    variables
}

/// Adds the user's `-XX` flags except garbage collectors and sizes, which wouldn't fit the small heap. If a JVM can't
/// start on a Kubernetes node without one of them, the storage tool needs it, too.
fn storage_jvm(cluster: &Cluster, pool: &Pool) -> String {
    let user_flags = cluster
        .jvm_options_of(pool)
        .filter(|flag| flag.starts_with("-XX:") && !is_collector(flag) && !flag.contains("Size="));
    std::iter::once(STORAGE_JVM)
        .chain(user_flags)
        .collect::<Vec<_>>()
        .join(" ")
}

fn permit(input: &Input<'_>, node: &Node<'_>) -> EnvVar {
    let key = ConfigMapKeySelector {
        name: input.cluster.names.identity(),
        key: format_key(node.id),
        // A formatted volume needs no permission.
        optional: Some(true),
    };

    variable_from(
        FIRST_FORMAT,
        EnvVarSource {
            config_map_key_ref: Some(key),
            ..EnvVarSource::default()
        },
    )
}

fn from_pod_field(name: &str, field: &str) -> EnvVar {
    let field = ObjectFieldSelector {
        api_version: Some("v1".into()),
        field_path: field.into(),
    };

    variable_from(
        name,
        EnvVarSource {
            field_ref: Some(field),
            ..EnvVarSource::default()
        },
    )
}

pub fn variable_from(name: &str, source: EnvVarSource) -> EnvVar {
    EnvVar {
        name: name.to_owned(),
        value: None,
        value_from: Some(source),
    }
}

pub fn variable(name: &str, value: &str) -> EnvVar {
    EnvVar {
        name: name.to_owned(),
        value: Some(value.to_owned()),
        value_from: None,
    }
}

fn options(input: &Input<'_>, node: &Node<'_>) -> String {
    let listeners = listener_properties::reachable(input, node);
    let mut options: Vec<String> = SYSTEM_PROPERTIES.map(str::to_owned).to_vec();

    options.push(format!(
        "-Dorg.apache.kafka.allowed.login.modules={}",
        modules(&listeners)
    ));
    options.extend(authentication_options(&listeners));
    options.extend(tiered_storage::of(input.cluster, node).and_then(tiered_storage::trust_store_option));
    if input.cluster.jmx_exporter {
        options.push(format!(
            "{AGENT}={}:/etc/kafka/operator/jmx-exporter.yaml",
            ports::METRICS
        ));
    }

    options.join(" ")
}

/// Allows only the login modules that the listeners need. Others can load code or query directories elsewhere
/// (CVE-2023-25194, CVE-2025-27818; without this list, Kafka rejects only those two by default).
fn modules(listeners: &[&ClientListener]) -> String {
    let named = listeners.iter().filter_map(|listener| match listener.authentication {
        ClientAuth::Plain(_) => Some("org.apache.kafka.common.security.plain.PlainLoginModule"),
        ClientAuth::OAuth(_) | ClientAuth::ServiceAccount => {
            Some("org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule")
        }
        ClientAuth::Kerberos(_) => Some("com.sun.security.auth.module.Krb5LoginModule"),
        _ => None,
    });
    let all: BTreeSet<&str> = named.chain([SCRAM_MODULE]).collect();
    all.into_iter().collect::<Vec<_>>().join(",")
}

/// JVM options for authentication: where its files are, and which URLs Kafka may call (CVE-2025-27817). Each option is
/// set only once, because a JVM uses the last one.
fn authentication_options(listeners: &[&ClientListener]) -> Vec<String> {
    let mut has_plain = false;
    let mut has_kerberos = false;
    let mut jwks_endpoints = Vec::new();

    for listener in listeners {
        match &listener.authentication {
            ClientAuth::Plain(_) => has_plain = true,
            ClientAuth::OAuth(oauth) => jwks_endpoints.push(oauth.jwks_endpoint.clone()),
            ClientAuth::ServiceAccount => jwks_endpoints.push(signing_keys_url()),
            ClientAuth::Kerberos(_) => has_kerberos = true,
            _ => {}
        }
    }

    let mut options = Vec::new();
    if has_plain {
        options.push(format!("-Djava.security.auth.login.config={LISTENER_FILES}/{JAAS}"));
    }
    if has_kerberos {
        options.push(format!("-Djava.security.krb5.conf={KERBEROS}/krb5.conf"));
    }
    if !jwks_endpoints.is_empty() {
        let urls = "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls";
        options.push(format!("{urls}={}", jwks_endpoints.join(",")));
    }
    options
}

/// JVM flags that Kafka recommends. If the user selects another garbage collector, G1 and its flags are left out.
fn jvm_flags(cluster: &Cluster, pool: &Pool) -> String {
    let mut flags = vec![
        "-server",
        "-Djava.awt.headless=true",
        "-XX:MetaspaceSize=96m",
        "-XX:MinMetaspaceFreeRatio=50",
        "-XX:MaxMetaspaceFreeRatio=80",
        // A broker that is out of memory may hang without failing. If it exits, other brokers take over as leaders.
        "-XX:+ExitOnOutOfMemoryError",
        // The class data archive of the image makes each start seconds faster.
        "-XX:SharedArchiveFile=/opt/kafka/kafka.jsa",
        "-Xshare:auto",
        // The JVM ignores an archive that doesn't match. Its warning would look like an error of Kafka.
        "-Xlog:cds=off",
    ];

    if !cluster.jvm_options_of(pool).any(is_collector) {
        flags.extend([
            "-XX:+UseG1GC",
            "-XX:MaxGCPauseMillis=20",
            "-XX:InitiatingHeapOccupancyPercent=35",
            "-XX:+ExplicitGCInvokesConcurrent",
        ]);
        if pool.heap_mib >= LARGE_HEAP_MIB {
            flags.push("-XX:G1HeapRegionSize=16M");
        }
    }

    flags.extend(cluster.jvm_options_of(pool));
    flags.join(" ")
}
