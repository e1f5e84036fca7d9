//! What the workers accept, and what their connectors can reach.

use anyhow::{Result, ensure};
use e2e_harness::Server;
use e2e_harness::resources::secret_text;
use e2e_harness::setups::debezium::{Pipeline, READY, WORKERS};
use local_cluster::build::operator;
use serde_json::json;

const OWN: &str = "connect-pipes-rest-tls";

/// A forwarded port, which no NetworkPolicy restricts.
struct Rest<'a> {
    it: &'a Pipeline<'a>,
    folder: tempfile::TempDir,
    _forward: Server,
}

impl<'a> Rest<'a> {
    fn open(it: &'a Pipeline<'a>) -> Result<Self> {
        let words = [
            "kubectl",
            "-n",
            it.namespace,
            "port-forward",
            "connect-pipes-0",
            "19443:9443",
        ];
        let rest = Self {
            it,
            folder: tempfile::tempdir()?,
            _forward: Server::start(&mut it.context.command(&words)?)?,
        };
        it.context.wait_until("the worker answers", READY, || {
            rest.request(Some(OWN), "/health").map(Some)
        })?;
        Ok(rest)
    }

    /// `secret` has the client's certificate. Options of curl may follow the path.
    fn request(&self, secret: Option<&str>, path: &str) -> Result<String> {
        let context = self.it.context;
        let namespace = self.it.namespace;
        let file = self.folder.path().join("client.pem");

        let mut login = String::new();
        if let Some(secret) = secret {
            std::fs::write(
                &file,
                secret_text(context, namespace, secret, "tls.key")?
                    + &secret_text(context, namespace, secret, "tls.crt")?,
            )?;
            login = format!("--cert {}", file.display());
        }

        let host = format!("any.connect-pipes.{namespace}.svc:19443");
        context.sh(&format!(
            "curl -ksS -m 30 --noproxy '*' --resolve {host}:127.0.0.1 {login} https://{host}{path}"
        ))
    }
}

pub fn rest_api(it: &Pipeline<'_>) -> Result<()> {
    // Even a super user of Kafka is a stranger here.
    for stranger in [None, Some("dev-operator-tls")] {
        let answer = Rest::open(it)?
            .request(stranger, "/connectors")
            .map_err(|error| format!("{error:#}"));
        ensure!(
            answer.as_ref().is_err_and(|error| error.contains("curl: (")),
            "{stranger:?} got {answer:?}"
        );
    }

    let [first, second] = WORKERS;
    let line = format!(
        "nc -w 3 {} 9443 -e true 2>&1 && echo open; true",
        it.field(&format!("pod/{first}"), ".status.podIP")?
    );
    let own = it.exec(second, &line)?;
    let other = it.exec("files", &line)?;
    ensure!(
        own == "open" && other.contains("timed out"),
        "a worker gets {own:?}, another pod {other:?}"
    );
    Ok(())
}

pub fn grants(it: &Pipeline<'_>) -> Result<()> {
    let attempts = [
        (
            "database.password",
            "${secret:dev-cluster-ca:ca.key}",
            "isn't in spec.secrets",
        ),
        (
            "database.password",
            "${secret:../credentials:client.properties}",
            "isn't in spec.secrets",
        ),
        ("database.password", "${secret:shop-db:../../tls/tls.key}", "has no key"),
        // As a password, the admission policy would reject this before the operator sees it.
        (
            "database.user",
            "${file:/tmp/worker.properties:sasl.jaas.config}",
            "config provider",
        ),
        ("config.providers", "file", "any file"),
        ("producer.override.bootstrap.servers", "silent:5432", "InvalidConfig"),
        (
            "producer.override.sasl.jaas.config",
            "com.sun.security.auth.module.JndiLoginModule required;",
            "InvalidConfig",
        ),
    ];
    for (key, value, refusal) in attempts {
        it.apply("shop", "curious", &json!({"config": {key: value}}))?;
        it.says("pkcr/curious", &[key, refusal])?;
    }

    // The database is no longer one of the pods that `spec.egress` names.
    it.kubectl(&["label", "pod", "postgres", "role-"])?;
    std::thread::sleep(std::time::Duration::from_secs(3));
    it.apply("shop", "curious", &json!({"state": "Stopped"}))?;
    let blocked = it.says("pkcr/curious", &["spec.egress"]);
    it.kubectl(&["label", "pod", "postgres", "role=server"])?;
    it.kubectl(&["delete", "pkcr", "curious"])?;
    blocked?;

    without_the_operator(it)?;

    it.patch("pkc/pipes", &json!({"secrets": ["shop-db", "lake", "dev-cluster-ca"]}))?;
    it.says("pkc/pipes", &["InvalidSpec", "dev-cluster-ca"])?;
    it.patch("pkc/pipes", &json!({"secrets": ["shop-db", "lake"]}))
}

/// The workers themselves resolve only references to the listed Secrets.
fn without_the_operator(it: &Pipeline<'_>) -> Result<()> {
    let rest = Rest::open(it)?;
    for (path, is_resolved) in [
        ("secrets/shop-db:password", true),
        ("tls:tls.key", false),
        ("secrets/../credentials:client.properties", false),
    ] {
        let config = json!({"connector.class": "PostgresConnector", "errors.retry.timeout": format!("${{secret:/etc/connect/{path}}}")});
        let request = format!(
            "/connector-plugins/PostgresConnector/config/validate -X PUT -H content-type:application/json -d '{config}'"
        );
        let answer = rest.request(Some(OWN), &request)?;
        ensure!(
            answer.contains("Invalid value") && answer.contains("value resolved from") == is_resolved,
            "{path}: {answer:.500}"
        );
    }
    Ok(())
}

pub fn controls(it: &Pipeline<'_>) -> Result<()> {
    let text = it.context.sh(&format!(
        "{} verify dev -n {}; true",
        operator::binary().display(),
        it.namespace
    ))?;
    for id in ["48", "49", "50"] {
        ensure!(
            text.lines()
                .any(|line| line.split_whitespace().take(2).eq([id, "pass"])),
            "control {id} doesn't pass: {text}"
        );
    }
    Ok(())
}
