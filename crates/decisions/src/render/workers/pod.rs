//! The pod of a worker: an unmodified Kafka image, and the operator's binary for the readiness probe.

use super::group::{STORE, TLS, Workers};
use super::{jmx_exporter, plugins};
use crate::model::connect::{SECRETS, TOKEN_ENDPOINTS};
use crate::model::listeners::ports;
use crate::model::tiered_storage::TRUST_STORE_OPTIONS;
use crate::model::version::default_image;
use crate::render::labels::{ISTIO_SIDECAR, LINKERD_SIDECAR};
use crate::render::pods::environment::{NO_CONFIG_PROVIDERS, SCRAM_MODULE, variable};
use crate::render::pods::{affinity, cloud_identity, containers, helper_pod, local_storage, probes};
use crate::render::volumes::{files, keys, mount, scratch, some_keys, tools};
use k8s_openapi::api::core::v1::{
    Container, ContainerPort, EnvVar, ExecAction, PodSpec, PodTemplateSpec, Probe, Volume, VolumeMount,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use productionkafka_api::{PodTemplate, Quantity, Resources};

const CONFIG: &str = "/etc/connect/config";
const SECRET_CONFIG: &str = "/etc/connect/secret-config";
const CREDENTIALS: &str = "/etc/connect/credentials";
/// Has a directory for each entry of `trustedCertificates`.
const TRUSTED: &str = "/etc/connect/trusted";
const EXPORTER: &str = "/opt/productionkafka/jmx_prometheus_javaagent.jar";
pub const PROPERTIES: &str = "worker.properties";
pub const SECRET_PROPERTIES: &str = "config.properties";
pub const LOGGING: &str = "log4j2.yaml";
pub const PLAIN_MODULE: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";
pub const OAUTH_MODULE: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";
/// Seconds. Tasks get 20 of them to commit their offsets.
const GRACE_PERIOD: i64 = 60;
/// A restarted broker has another address, which Java would otherwise learn only after 30 s.
const JVM_OPTIONS: [&str; 3] = [
    "-XX:+ExitOnOutOfMemoryError",
    "-Dsun.net.inetaddr.ttl=5",
    "-Dsun.net.inetaddr.negative.ttl=1",
];
/// For plugins, and for the files that connectors buffer.
const LOCAL_STORAGE: &str = "8Gi";

pub fn template(workers: &Workers<'_>, operator_image: &str) -> PodTemplateSpec {
    let given = workers.pods.template.as_ref();
    let base = given.cloned().unwrap_or_else(|| workers.inherited.clone());
    let resources = resources(workers);
    let plugins = workers
        .plugins
        .iter()
        .map(|plugin| plugins::container(plugin, operator_image, &resources));

    let mut spec = PodSpec {
        init_containers: Some(
            std::iter::once(containers::prepare(operator_image, &resources))
                .chain(plugins)
                .collect(),
        ),
        service_account_name: workers.service_account.clone(),
        termination_grace_period_seconds: Some(GRACE_PERIOD),
        topology_spread_constraints: Some(workers.group.spread(given)),
        ..helper_pod::spec(
            base.clone(),
            workers.cluster,
            worker_container(workers, &resources),
            volumes(workers),
        )
    };
    if let Some(given) = given {
        helper_pod::add(given, &mut spec);
    }
    affinity::avoid(&mut spec, workers.group.labels.clone());
    local_storage::cover_volumes(&mut spec, workers.pods.resources.as_ref());

    let mut metadata = helper_pod::metadata(base, workers.group.labels.clone());
    if let Some(given) = given {
        keep_sidecars(given, &mut metadata);
    }

    let mut template = PodTemplateSpec {
        metadata: Some(metadata),
        spec: Some(spec),
    };
    cloud_identity::add_label(&mut template);
    template
}

/// Workers may need a sidecar to reach a database in a mesh. They get one only if their own template asks for it.
fn keep_sidecars(given: &PodTemplate, metadata: &mut ObjectMeta) {
    if let Some(value) = given.labels.get(ISTIO_SIDECAR) {
        metadata
            .labels
            .get_or_insert_default()
            .insert(ISTIO_SIDECAR.into(), value.clone());
    }
    if let Some(value) = given.annotations.get(LINKERD_SIDECAR) {
        metadata
            .annotations
            .get_or_insert_default()
            .insert(LINKERD_SIDECAR.into(), value.clone());
    }
}

fn resources(workers: &Workers<'_>) -> Resources {
    let amount = |name: &str, text: &str| (name.to_owned(), Quantity(text.to_owned()));
    let mut resources = workers.pods.resources.clone().unwrap_or_else(|| Resources {
        requests: [amount("cpu", "250m"), amount("memory", "2Gi")].into(),
        limits: [amount("memory", "2Gi")].into(),
    });

    let storage = "ephemeral-storage";
    if !resources.limits.contains_key(storage) && !resources.requests.contains_key(storage) {
        resources.requests.extend([amount(storage, "512Mi")]);
        resources.limits.extend([amount(storage, LOCAL_STORAGE)]);
    }

    resources
}

fn volumes(workers: &Workers<'_>) -> Vec<Volume> {
    let mut volumes = vec![
        files("config", &workers.group.name),
        some_keys(
            "tls",
            &workers.group.tls_secret(),
            &["ca.crt", "tls.crt", "tls.key", STORE],
        ),
        some_keys("connect-credentials", &workers.credentials, &["client.properties"]),
        scratch("tmp", LOCAL_STORAGE),
        scratch("tools", "128Mi"),
        scratch(plugins::VOLUME, LOCAL_STORAGE),
    ];
    if workers.has_secret_config() {
        volumes.push(keys("connect-config", &workers.group.settings_secret()));
    }

    let secrets = workers.secrets.iter().enumerate();
    volumes.extend(secrets.map(|(index, name)| keys(&format!("connect-secret-{index}"), name)));

    for (index, trusted) in workers.trusted_certificates.iter().enumerate() {
        let name = format!("connect-trusted-{index}");
        volumes.push(some_keys(&name, &trusted.secret_name, &[trusted.key.as_str()]));
    }
    volumes
}

fn mounts(workers: &Workers<'_>) -> Vec<VolumeMount> {
    let mut mounts = vec![
        mount("config", CONFIG, true),
        mount("tls", TLS, true),
        mount("connect-credentials", CREDENTIALS, true),
        mount("tmp", "/tmp", false),
        tools(true),
        mount(plugins::VOLUME, plugins::DIRECTORY, true),
    ];
    if workers.has_secret_config() {
        mounts.push(mount("connect-config", SECRET_CONFIG, true));
    }

    let secrets = workers.secrets.iter().enumerate();
    mounts.extend(
        secrets.map(|(index, name)| mount(&format!("connect-secret-{index}"), &format!("{SECRETS}/{name}"), true)),
    );

    for index in 0..workers.trusted_certificates.len() {
        mounts.push(mount(
            &format!("connect-trusted-{index}"),
            &format!("{TRUSTED}/{index}"),
            true,
        ));
    }
    mounts
}

fn worker_environment(workers: &Workers<'_>) -> Vec<EnvVar> {
    let jvm = &workers.pods.jvm;
    let heap = match jvm.heap.as_deref() {
        None | Some("auto") => "-XX:MaxRAMPercentage=50".to_owned(),
        Some(size) => format!("-Xmx{size}"),
    };

    // The JVM takes the last value of a property, so the user's come after these.
    let trust_store = (!workers.trusted_certificates.is_empty()).then(|| format!("@/tmp/{TRUST_STORE_OPTIONS}"));
    let options: Vec<&str> = JVM_OPTIONS
        .into_iter()
        .chain(trust_store.as_deref())
        .chain(jvm.options.iter().map(String::as_str))
        .collect();

    // Kafka's script puts KAFKA_OPTS last, so the user's token endpoints count only if they are repeated here.
    let given = jvm
        .options
        .iter()
        .filter_map(|option| option.strip_prefix(TOKEN_ENDPOINTS));
    let token_endpoints: Vec<&str> = workers.token_endpoint.into_iter().chain(given).collect();

    // A connector's settings must not read the worker's files, or load code with a login module (CVE-2023-25194).
    let mut kafka_options = format!(
        "{NO_CONFIG_PROVIDERS} -Dorg.apache.kafka.allowed.login.modules={SCRAM_MODULE},{PLAIN_MODULE},{OAUTH_MODULE} \
         {TOKEN_ENDPOINTS}{}",
        token_endpoints.join(",").replace('$', "$$")
    );

    if workers.exports_metrics() {
        let agent = format!(
            " -javaagent:{EXPORTER}={}:{CONFIG}/{}",
            ports::METRICS,
            jmx_exporter::FILE
        );
        kafka_options.push_str(&agent);
    }

    vec![
        variable("KAFKA_HEAP_OPTS", &heap),
        // Without a value, Kafka's script enables JMX.
        variable("KAFKA_JMX_OPTS", " "),
        variable("KAFKA_JVM_PERFORMANCE_OPTS", &options.join(" ")),
        variable(
            "KAFKA_LOG4J_OPTS",
            &format!("-Dlog4j2.configurationFile={CONFIG}/{LOGGING}"),
        ),
        variable("KAFKA_OPTS", &kafka_options),
        variable("LOG_DIR", "/tmp/logs"),
    ]
}

fn worker_container(workers: &Workers<'_>, resources: &Resources) -> Container {
    let probe = [
        containers::TOOL,
        "worker-probe",
        "--tls",
        TLS,
        "--host",
        &workers.group.host("probe"),
    ];

    let image = workers.pods.image.clone();
    let image = image.unwrap_or_else(|| default_image(workers.version));

    Container {
        command: Some(containers::command(&["sh", "-ec", &start(workers)])),
        env: Some(worker_environment(workers)),
        ports: Some(container_ports(workers)),
        volume_mounts: Some(mounts(workers)),
        // There's no liveness probe: a worker is also unhealthy while Kafka is down, and a restart wouldn't help.
        readiness_probe: Some(Probe {
            exec: Some(ExecAction {
                command: Some(containers::command(&probe)),
            }),
            http_get: None,
            ..probes::readiness()
        }),
        ..containers::container("worker", &image, resources)
    }
}

fn container_ports(workers: &Workers<'_>) -> Vec<ContainerPort> {
    let mut all = vec![containers::port("https", ports::CONNECT)];
    if workers.exports_metrics() {
        all.push(containers::port("metrics", ports::METRICS));
    }
    all
}

/// Copies the login into the settings, for the worker and each kind of client. With a config provider instead,
/// connectors could refer to the password, too.
fn start(workers: &Workers<'_>) -> String {
    let host = workers.group.host("$HOSTNAME");
    let trust = trust_command(workers);
    let files = if workers.has_secret_config() {
        format!("{SECRET_CONFIG}/{SECRET_PROPERTIES} {CONFIG}/{PROPERTIES}")
    } else {
        format!("{CONFIG}/{PROPERTIES}")
    };
    format!(
        r#"umask 077
{trust}{{
  cat {files}
  echo "rest.advertised.host.name={host}"
  for client in "" producer. consumer. admin.; do
    sed -nE "s/^(bootstrap|security|sasl|ssl)[.]/$client&/p" {CREDENTIALS}/client.properties
  done
}} > /tmp/{PROPERTIES}
exec /opt/kafka/bin/kafka-run-class.sh org.apache.kafka.connect.cli.ConnectDistributed /tmp/{PROPERTIES}
"#
    )
}

/// The line that adds `trustedCertificates` to the CAs of the image, if there are any. The schema allows no character
/// in a key that a shell would interpret.
fn trust_command(workers: &Workers<'_>) -> String {
    let entries = workers.trusted_certificates.iter().enumerate();
    let files: Vec<String> = entries
        .map(|(index, trusted)| format!("{TRUSTED}/{index}/{}", trusted.key))
        .collect();
    if files.is_empty() {
        return String::new();
    }
    format!("{} node-init trust --to /tmp {}\n", containers::TOOL, files.join(" "))
}
