//! The Kafka client of a connector logs in with a token of Keycloak.
//!
//! MirrorMaker's heartbeat connector creates its topic with such a client, and only the token's user may create that topic.

use super::external_clients::bootstrap;
use super::fixture::{CLUSTER, NAMESPACE, READY, user};
use anyhow::Result;
use e2e_harness::plugin::Plugin;
use e2e_harness::resources::{self, SMALL_JVM};
use e2e_harness::setups::identity_providers::{self, AUTHORITY, SHOP, TOKENS};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, TestCluster};
use local_cluster::versions::{DEFAULT_KAFKA, MIRROR_MAKER};
use serde_json::{Map, Value, json};

pub const SUITE: Suite = Suite {
    name: "connector-oauth",
    about: "a connector logs in to Kafka with a token of Keycloak",
    nodes: 1,
    kafka: &[DEFAULT_KAFKA, MIRROR_MAKER],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: None,
};

/// The Secret of the workers' own user, which has the CA of the brokers.
const OWN_LOGIN: &str = "connect-pipes-kafka-credentials";

/// The Secret with the client's secret, which the API server doesn't accept in a connector's settings.
const CLIENT_SECRET: &str = "shop-oauth";

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("connector-oauth", "it needs the images of a local cluster");
        return Ok(report);
    }

    if report.setup("Keycloak, Kafka and a worker run", || start(context)) {
        report.test("a token endpoint that the workers don't list is rejected", || {
            apply_connector(context, &format!("{TOKENS}/other"))?;
            resources::wait_message(
                context,
                NAMESPACE,
                "pkcr/heartbeat",
                &["allowed.urls", "spec.jvm.options"],
            )
            .map(drop)
        });
        report.test("a connector logs in with a token of a listed endpoint", || {
            apply_connector(context, TOKENS)?;
            resources::wait_ready(context, NAMESPACE, "pkcr/heartbeat", READY)?;

            let plugin = Plugin::install(context, NAMESPACE)?;
            plugin.eventually("topics", 0, &["heartbeats"]).map(drop)
        });
    }
    resources::end(context, NAMESPACE, report)
}

fn acls(operation: &str) -> Value {
    json!([{"resource": {"type": "Topic", "name": "heartbeats"}, "operations": [operation]}])
}

fn start(context: &Context) -> Result<()> {
    resources::clean(context, NAMESPACE)?;
    context.restricted_namespace(NAMESPACE)?;
    identity_providers::start(context)?;

    let scram = json!({"name": "scram", "port": 9094, "authentication": {"type": "ScramSha512"}});
    let spec = json!({"listeners": [scram, identity_providers::listeners().first()], "tuning": {"jvm": {"options": SMALL_JVM}}});
    let patch = json!({"metadata": {"name": CLUSTER, "namespace": NAMESPACE}, "spec": spec});
    let cluster = resources::example("dev.yaml", "dev", &patch)?;
    TestCluster::new(context, NAMESPACE, CLUSTER).start(&cluster.to_string(), READY)?;
    user(
        context,
        SHOP,
        &json!({"authentication": {"type": "External"}, "acls": acls("Create")}),
    )?;

    let metadata = json!({"name": CLIENT_SECRET, "namespace": NAMESPACE});
    let secret =
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"secret": "shop-secret"}});
    context.apply(&secret.to_string())?;

    let endpoints = format!("-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={TOKENS}");
    let options = [&SMALL_JVM[..], &[endpoints.as_str()]].concat();
    let workers = json!({
        "cluster": CLUSTER, "version": MIRROR_MAKER, "replicas": 1, "secrets": [AUTHORITY, OWN_LOGIN, CLIENT_SECRET],
        "acls": acls("Write"),
        "egress": [{"ports": [8443, 9099]}], "jvm": {"options": options},
        "resources": {"requests": {"cpu": "50m"}, "limits": {"memory": "1Gi"}},
    });
    context.apply(&resources::resource("KafkaConnect", NAMESPACE, "pipes", &workers).to_string())?;
    resources::wait_ready(context, NAMESPACE, "pkc/pipes", READY).map(drop)
}

fn apply_connector(context: &Context, token_endpoint: &str) -> Result<()> {
    let reference = format!("${{secret:{CLIENT_SECRET}:secret}}");
    let client = [
        format!("bootstrap.servers={}", bootstrap(context, "oauth")?),
        identity_providers::oauth_settings(OWN_LOGIN).replace("/secrets/", "/etc/connect/secrets/"),
        identity_providers::client_credentials(SHOP, &reference).replace(TOKENS, token_endpoint),
    ]
    .join("\n");
    let settings = client.lines().filter_map(|line| line.split_once('='));
    let of_target: Map<String, Value> = settings
        .map(|(key, value)| (format!("target.cluster.{key}"), json!(value)))
        .collect();

    let mut config = json!({"source.cluster.alias": "here", "heartbeats.topic.replication.factor": "1"});
    resources::merge(&mut config, &of_target.into());
    let spec = json!({"connect": "pipes", "class": "org.apache.kafka.connect.mirror.MirrorHeartbeatConnector", "config": config});
    context
        .apply(&resources::resource("KafkaConnector", NAMESPACE, "heartbeat", &spec).to_string())
        .map(drop)
}
