//! The pod of a worker: an unmodified Kafka image, and the operator's binary for the readiness probe.

use super::group::{TLS, Workers};
use crate::model::ports;
use crate::render::client_properties::MOUNT as CREDENTIALS;
use crate::render::environment::{NO_CONFIG_PROVIDERS, SCRAM_MODULE, variable};
use crate::render::hashes::{content_hash, hash_of};
use crate::render::volumes::{files, keys, mount, scratch, tools};
use crate::render::{containers, helper_pod, labels, probes};
use k8s_openapi::api::core::v1::{
    Container, ContainerPort, ExecAction, PodSpec, PodTemplateSpec, Probe, TopologySpreadConstraint,
};
use std::collections::BTreeMap;

const CONFIG: &str = "/etc/connect/config";
pub const PROPERTIES: &str = "worker.properties";
pub const LOGGING: &str = "log4j2.yaml";
/// Seconds. Tasks get 20 of them to commit their offsets.
const GRACE_PERIOD: i64 = 60;

/// Changes with everything that a worker reads when it starts, so that Kubernetes replaces the pods one by one.
pub fn template(workers: &Workers<'_>, config: &BTreeMap<String, String>) -> PodTemplateSpec {
    let certificate = workers.certificate;
    let inputs = [
        &content_hash(config),
        &certificate.chain,
        &certificate.ca,
        workers.credentials_revision,
    ];
    let mut metadata = helper_pod::metadata(workers.cluster, workers.labels());
    let annotations = metadata.annotations.get_or_insert_default();
    annotations.insert(labels::REVISION.into(), hash_of(inputs.join("\n").as_bytes()));
    let volumes = vec![
        files("config", workers.name),
        keys("tls", workers.name),
        keys("credentials", workers.credentials_secret),
        scratch("tmp", "256Mi"),
        scratch("tools", "128Mi"),
    ];
    let spread = |key: &str| TopologySpreadConstraint {
        topology_key: key.to_owned(),
        max_skew: 1,
        when_unsatisfiable: "ScheduleAnyway".into(),
        label_selector: Some(labels::matching(workers.labels())),
        ..TopologySpreadConstraint::default()
    };
    let spec = PodSpec {
        init_containers: Some(vec![containers::prepare(workers.operator_image, workers.resources)]),
        termination_grace_period_seconds: Some(GRACE_PERIOD),
        topology_spread_constraints: Some(
            ["topology.kubernetes.io/zone", "kubernetes.io/hostname"]
                .map(spread)
                .into(),
        ),
        ..helper_pod::spec(workers.cluster, worker(workers), volumes)
    };
    PodTemplateSpec {
        metadata: Some(metadata),
        spec: Some(spec),
    }
}

fn worker(workers: &Workers<'_>) -> Container {
    let probe = [
        containers::TOOL,
        "worker-probe",
        "--tls",
        TLS,
        "--host",
        &workers.host("probe"),
    ];
    Container {
        command: Some(containers::command(&["sh", "-ec", &start(workers)])),
        env: Some(vec![
            variable("KAFKA_HEAP_OPTS", "-XX:MaxRAMPercentage=50 -XX:+ExitOnOutOfMemoryError"),
            // Without a value, Kafka's script enables JMX.
            variable("KAFKA_JMX_OPTS", " "),
            variable(
                "KAFKA_LOG4J_OPTS",
                &format!("-Dlog4j2.configurationFile={CONFIG}/{LOGGING}"),
            ),
            // A connector's settings must not read the worker's files, or load code with a login module (CVE-2023-25194).
            variable(
                "KAFKA_OPTS",
                &format!("{NO_CONFIG_PROVIDERS} -Dorg.apache.kafka.allowed.login.modules={SCRAM_MODULE}"),
            ),
            variable("LOG_DIR", "/tmp/logs"),
        ]),
        ports: Some(vec![ContainerPort {
            name: Some("https".into()),
            container_port: ports::CONNECT,
            protocol: Some("TCP".into()),
            ..ContainerPort::default()
        }]),
        volume_mounts: Some(vec![
            mount("config", CONFIG, true),
            mount("tls", TLS, true),
            mount("credentials", CREDENTIALS, true),
            mount("tmp", "/tmp", false),
            tools(true),
        ]),
        // There's no liveness probe: a worker is also unhealthy while Kafka is down, and a restart wouldn't help.
        readiness_probe: Some(Probe {
            exec: Some(ExecAction {
                command: Some(containers::command(&probe)),
            }),
            ..probes::readiness()
        }),
        ..containers::container("worker", workers.image, workers.resources)
    }
}

/// Copies the login into the settings, for the worker and each kind of client. With a config provider instead, connectors
/// could refer to the password, too.
fn start(workers: &Workers<'_>) -> String {
    let host = workers.host("$HOSTNAME");
    format!(
        r#"umask 077
{{
  cat {CONFIG}/{PROPERTIES}
  echo "rest.advertised.host.name={host}"
  for client in "" producer. consumer. admin.; do
    sed -nE "s/^(bootstrap|security|sasl|ssl|socket)[.]/$client&/p" {CREDENTIALS}/client.properties
  done
}} > /tmp/{PROPERTIES}
exec /opt/kafka/bin/kafka-run-class.sh org.apache.kafka.connect.cli.ConnectDistributed /tmp/{PROPERTIES}
"#
    )
}
