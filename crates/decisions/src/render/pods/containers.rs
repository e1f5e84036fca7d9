//! The three containers of a node's pod: the init containers `prepare` and `format`, then Kafka with its unmodified
//! image.

use super::file_paths::{DELEGATION, DELEGATION_FILE, STARTING};
use super::{environment, probes, security_context};
use crate::model::Node;
use crate::model::listeners::ports;
use crate::model::local_storage::RESOURCE as LOCAL_STORAGE;
use crate::render::input::Input;
use crate::render::listeners::listener_properties;
use crate::render::settings::startup_config;
use crate::render::{tiered_storage, volumes};
use k8s_openapi::api::core::v1::{
    Container, ContainerPort, Lifecycle, LifecycleHandler, ResourceRequirements, SleepAction,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use productionkafka_api::{LogFormat, Resources};
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// The image as README builds it. Nobody can publish another one under this name.
pub const DEFAULT_OPERATOR_IMAGE: &str = concat!("localhost/productionkafka/operator:", env!("CARGO_PKG_VERSION"));

/// Init container that copies the operator's static binary into the pod.
pub const PREPARE: &str = "prepare";

/// Environment variable with the hash of the node's files.
pub const CONFIG_HASH: &str = "PK_CONFIG_HASH";

/// Name of the volume in a pool's template that gets heap dumps.
const HEAP_DUMPS: &str = "heap-dumps";

/// Defaults for a container's logs and `emptyDir` volumes. The limit is raised for a pod with larger volumes.
const LOCAL_STORAGE_REQUEST: &str = "64Mi";
const LOCAL_STORAGE_LIMIT: &str = "1Gi";
/// Delay in seconds. The controlled shutdown of a broker takes 3 s on an idle Kubernetes node (heartbeats every 2 s).
const CONTROLLER_STOP_DELAY_SECONDS: i64 = 6;
/// `exec`, because the JVM must be the process that receives SIGTERM.
const START: &str = "exec /opt/kafka/bin/kafka-server-start.sh";
/// The copy of the configuration that Kafka starts with, made of several files.
const MERGED_CONFIG: &str = "/tmp/server.properties";
pub const TOOL: &str = "/opt/productionkafka/productionkafka";

/// Copies the static binary and the metrics agent from the operator's image.
pub fn prepare(operator_image: &str, resources: &Resources) -> Container {
    Container {
        command: Some(command(&[
            "/productionkafka",
            "node-init",
            PREPARE,
            "--to",
            "/opt/productionkafka",
        ])),
        volume_mounts: Some(vec![volumes::tools(false)]),
        ..container(PREPARE, operator_image, resources)
    }
}

/// Checks the volumes and formats new ones. This uses the Kafka image that will run on them, because an older Kafka
/// can't read a newer format (KIP-1170).
pub fn format(input: &Input<'_>, node: &Node<'_>) -> Container {
    Container {
        command: Some(command(&[TOOL, "node-init", "format"])),
        env: Some(environment::format(input, node)),
        volume_mounts: Some(volumes::for_format(node)),
        ..container("format", &input.cluster.image, &node.pool.resources)
    }
}

/// The container that runs Kafka. It starts only if its files match `files_hash`.
pub fn kafka(input: &Input<'_>, node: &Node<'_>, files_hash: &str) -> Container {
    let mut variables = environment::kafka(input, node);
    let export = environment::only_for_server(&mut variables);
    variables.push(environment::variable(CONFIG_HASH, files_hash));

    // The JVM writes heap dumps to its working directory, and that of the image is read-only.
    let mut mounts = node.pool.template.volume_mounts.iter();
    let heap_dumps = mounts.find(|mount| mount.name == HEAP_DUMPS);

    Container {
        command: Some(command(&["sh", "-c", &start_script(input, node, &export)])),
        env: Some(variables),
        working_dir: heap_dumps.map(|mount| mount.mount_path.clone()),
        ports: Some(container_ports(input, node)),
        volume_mounts: Some(volumes::for_kafka(input, node)),
        startup_probe: Some(probes::startup()),
        readiness_probe: Some(probes::readiness()),
        liveness_probe: Some(probes::liveness()),
        lifecycle: outlive_brokers(node),
        ..container("kafka", &input.cluster.image, &node.pool.resources)
    }
}

/// Starts the process that answers the kubelet, checks the files, and starts Kafka. Some settings aren't part of the
/// node's ConfigMap: those that a broker starts with, which may change without a restart, and the master key for
/// delegation tokens, which must not be in a ConfigMap, an argument or the environment. They're added to a copy of the
/// configuration in the pod's `emptyDir` volume.
fn start_script(input: &Input<'_>, node: &Node<'_>, export: &str) -> String {
    let mut configure = format!("{TOOL} node-init configure");
    if node.roles.broker {
        let _ = write!(configure, " --starting={}/{}", STARTING, startup_config::FILE);
    }
    if input.cluster.security.delegation_tokens.is_some() {
        let _ = write!(configure, " --delegation={DELEGATION}/{DELEGATION_FILE}");
    }
    if listener_properties::by_kubernetes_node(input, node).is_some_and(|advertised| advertised.needs_node_addresses) {
        let _ = write!(
            configure,
            " --node-addresses={STARTING}/{}",
            startup_config::NODE_ADDRESSES
        );
    }

    let config = if let Some(storage) = tiered_storage::of(input.cluster, node) {
        configure.push_str(&tiered_storage::configure_flags(storage));
        tiered_storage::MERGED_CONFIG
    } else {
        MERGED_CONFIG
    };

    let start = with_address(input, node, format!("{export} && {START} {config}"));

    let probe = match input.cluster.log_format {
        LogFormat::Text => "probe",
        LogFormat::Json => "probe --log-format=json",
    };

    // `configure` waits for as long as the broker must not start. Meanwhile the shell is process 1, which ignores
    // SIGTERM without a trap, and a shell runs a trap only between commands or in `wait`.
    format!("trap 'exit 143' TERM; {TOOL} {probe} & {configure} & wait $! && {start}")
}

/// With node ports, a broker advertises the address of the Kubernetes node that its pod runs on. If only the operator
/// knows that address, `configure` writes it to the configuration instead.
fn with_address(input: &Input<'_>, node: &Node<'_>, start: String) -> String {
    if listener_properties::by_kubernetes_node(input, node).is_some_and(|advertised| !advertised.needs_node_addresses) {
        format!(
            "{start} --override \"advertised.listeners=${}\"",
            environment::ADVERTISED_LISTENERS
        )
    } else {
        start
    }
}

/// Delays the shutdown of controllers. When a whole cluster is deleted, brokers need a controller for their controlled
/// shutdown. Without one they wait 5 minutes (hard-coded in Kafka's BrokerServer).
fn outlive_brokers(node: &Node<'_>) -> Option<Lifecycle> {
    let is_only_controller = node.roles.controller && !node.roles.broker;
    is_only_controller.then(|| Lifecycle {
        pre_stop: Some(LifecycleHandler {
            sleep: Some(SleepAction {
                seconds: CONTROLLER_STOP_DELAY_SECONDS,
            }),
            ..LifecycleHandler::default()
        }),
        ..Lifecycle::default()
    })
}

/// Init containers request the same resources as Kafka. That changes neither the request nor the QoS class of the pod.
pub fn container(name: &str, image: &str, given: &Resources) -> Container {
    Container {
        resources: Some(resources(given)),
        ..without_resources(name, image)
    }
}

/// Common settings of all containers.
pub fn without_resources(name: &str, image: &str) -> Container {
    Container {
        name: name.to_owned(),
        image: Some(image.to_owned()),
        image_pull_policy: Some("IfNotPresent".into()),
        security_context: Some(security_context::container()),
        // Puts the last messages of Kafka or the JVM before a crash into the pod's status.
        termination_message_policy: Some("FallbackToLogsOnError".into()),
        ..Container::default()
    }
}

pub fn command(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| (*word).to_owned()).collect()
}

/// The given resources, with a request and a limit for local storage. If only one of the two is given, the
/// other gets the same value.
fn resources(given: &Resources) -> ResourceRequirements {
    let named = given.limits.get(LOCAL_STORAGE).or(given.requests.get(LOCAL_STORAGE));
    let amounts = |amounts: &BTreeMap<String, productionkafka_api::Quantity>, default: &str| {
        let mut all: BTreeMap<String, Quantity> = amounts
            .iter()
            .map(|(name, quantity)| (name.clone(), Quantity(quantity.0.clone())))
            .collect();
        all.entry(LOCAL_STORAGE.into())
            .or_insert_with(|| Quantity(named.map_or(default, |quantity| &quantity.0).to_owned()));
        all
    };

    ResourceRequirements {
        requests: Some(amounts(&given.requests, LOCAL_STORAGE_REQUEST)),
        limits: Some(amounts(&given.limits, LOCAL_STORAGE_LIMIT)),
        claims: None,
    }
}

pub fn port(name: &str, number: i32) -> ContainerPort {
    ContainerPort {
        name: Some(name.to_owned()),
        container_port: number,
        protocol: Some("TCP".into()),
        ..ContainerPort::default()
    }
}

fn container_ports(input: &Input<'_>, node: &Node<'_>) -> Vec<ContainerPort> {
    let mut exposed = Vec::new();
    if node.roles.controller {
        exposed.push(port("controller", ports::CONTROLLER));
    }
    if node.roles.broker {
        exposed.push(port("replication", ports::REPLICATION));
        let clients = listener_properties::reachable(input, node);
        exposed.extend(clients.iter().map(|listener| port(&listener.name, listener.pod_port())));
    }
    if input.cluster.jmx_exporter {
        exposed.push(port("metrics", ports::METRICS));
    }

    exposed
}
