//! The MirrorMaker workers of a `KafkaMirror`, and their logins to both clusters.

use super::group::Workers;
use super::pod::{OAUTH_MODULE, PLAIN_MODULE};
use crate::model::connect::{SecretReference, with_secret_paths};
use crate::model::settings::properties::{self, Properties};
use crate::model::{Cluster, ClusterState};
use crate::render::desired_object::DesiredObject;
use crate::render::network_policies::Manager;
use crate::render::pods::environment::SCRAM_MODULE;
use crate::render::pods::helper_pod;
use crate::render::pods::workload::Group;
use crate::render::settings::client_properties::{self, ClientCredentials, quoted};
use crate::render::{labels, mirror};
use kube::ResourceExt;
use productionkafka_api::{EgressRule, KafkaMirror, MirrorAuthenticationType, MirrorMaker, MirrorSource, MirrorTls};
use std::collections::BTreeMap;

type Texts = BTreeMap<String, String>;

const SETTINGS: [(&str, &str); 7] = [
    ("plugin.discovery", "service_load"),
    // The mirror's pod reads the offsets from one partition.
    ("offset.storage.partitions", "1"),
    ("status.storage.partitions", "1"),
    ("producer.compression.type", "lz4"),
    ("producer.linger.ms", "10"),
    ("producer.max.request.size", "67108864"),
    ("producer.buffer.memory", "67108864"),
];
const OAUTH_HANDLER: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler";

pub fn group(mirror: &KafkaMirror) -> Group {
    let name = mirror.name_any();
    let labels = labels::mirror_maker_labels(&mirror.spec.cluster, &name);
    Group::owned_by(mirror, format!("mirrormaker-{name}"), labels)
}

/// Name of the Secret with the logins.
pub fn logins_secret(group: &Group) -> String {
    format!("{}-logins", group.name)
}

/// `prefix`: the workers' group, and the beginning of their topics.
pub fn workers<'a>(
    mirror: &'a KafkaMirror,
    spec: &'a MirrorMaker,
    cluster: &'a Cluster,
    state: &ClusterState,
    prefix: String,
) -> Workers<'a> {
    let group = group(mirror);

    Workers {
        cluster,
        replicas: spec.pods.replicas,
        inherited: helper_pod::inherited(cluster, state),
        group_id: prefix.clone(),
        topics: prefix,
        version: &spec.version,
        pods: &spec.pods,
        plugins: &[],
        service_account: None,
        loggers: BTreeMap::new(),
        manager: Manager::Mirror(mirror.metadata.name.as_deref().unwrap_or_default()),
        egress: vec![EgressRule {
            to: Vec::new(),
            ports: mirror::ports(mirror).into_iter().collect(),
        }],
        credentials: logins_secret(&group),
        secrets: vec![logins_secret(&group)],
        trusted_certificates: &[],
        token_endpoint: mirror.spec.source.authentication.token_endpoint.as_deref(),
        config: SETTINGS.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
        group,
    }
}

/// Settings of Java clients for both clusters. There's no `Debug`, because they contain keys.
pub struct Logins {
    source: Texts,
    target: Texts,
}

impl Logins {
    /// `source_secret`: the Secret for the other cluster. `target_secret`: the certificate of the mirror's pod. The
    /// error is a key that is missing in a Secret.
    pub fn new(
        source: &MirrorSource,
        source_secret: &Texts,
        bootstrap: &[String],
        target_secret: &Texts,
    ) -> Result<Self, &'static str> {
        let credentials = ClientCredentials::Mtls {
            certificate: value(target_secret, "tls.crt")?,
            key: value(target_secret, "tls.key")?,
        };
        Ok(Self {
            source: source_login(source, source_secret)?,
            target: client_properties::java(&bootstrap.join(","), value(target_secret, "ca.crt")?, credentials),
        })
    }

    fn connector_settings(&self) -> impl Iterator<Item = (String, &String)> {
        let sides = [("source", &self.source), ("target", &self.target)].into_iter();
        sides.flat_map(|(side, settings)| {
            settings
                .iter()
                .map(move |(key, value)| (format!("{side}.cluster.{key}"), value))
        })
    }

    /// Has the workers' own login, and a file for each setting of the connector.
    pub fn secret(&self, group: &Group) -> DesiredObject {
        let worker_login = (
            "client.properties".to_owned(),
            properties::text(&self.target).into_bytes(),
        );
        let files = self
            .connector_settings()
            .map(|(key, value)| (key, value.clone().into_bytes()));
        group.secret(&logins_secret(group), files.chain([worker_login]))
    }

    /// The settings of the connector, as references to that Secret. So no key is stored in Kafka.
    pub fn references(&self, group: &Group) -> Texts {
        let secret = &logins_secret(group);
        let reference = |key: &str| with_secret_paths(&SecretReference { secret, key }.text());
        self.connector_settings()
            .map(|(key, _)| (key.clone(), reference(&key)))
            .collect()
    }
}

fn value<'a>(secret: &'a Texts, key: &'static str) -> Result<&'a str, &'static str> {
    secret.get(key).map(|text| text.trim_end_matches('\n')).ok_or(key)
}

fn source_login(source: &MirrorSource, secret: &Texts) -> Result<Texts, &'static str> {
    let mut settings = Texts::new();
    let mut set = |key: &str, value: &str| settings.insert(key.to_owned(), value.to_owned());
    let tls = source.tls.unwrap_or_default();
    let authentication = &source.authentication;
    let sasl = source_sasl(source, secret)?;
    let transport = if tls == MirrorTls::Disabled { "PLAINTEXT" } else { "SSL" };
    let sasl_prefix = if sasl.is_some() { "SASL_" } else { "" };

    set("bootstrap.servers", &source.bootstrap_servers.join(","));
    set("security.protocol", &format!("{sasl_prefix}{transport}"));

    if tls == MirrorTls::SecretCa || secret.contains_key("ca.crt") {
        set("ssl.truststore.type", "PEM");
        set("ssl.truststore.certificates", value(secret, "ca.crt")?);
    }
    if authentication.kind == MirrorAuthenticationType::Mtls {
        set("ssl.keystore.type", "PEM");
        set("ssl.keystore.certificate.chain", value(secret, "user.crt")?);
        set("ssl.keystore.key", value(secret, "user.key")?);
    }

    if let Some(sasl) = sasl {
        let options: String = sasl
            .options
            .iter()
            .map(|(name, value)| format!(" {name}={}", quoted(value)))
            .collect();
        set("sasl.mechanism", sasl.mechanism);
        set("sasl.jaas.config", &format!("{} required{options};", sasl.module));
    }
    if let Some(endpoint) = &authentication.token_endpoint {
        set("sasl.login.callback.handler.class", OAUTH_HANDLER);
        set("sasl.oauthbearer.token.endpoint.url", endpoint);
        set("sasl.oauthbearer.header.urlencode", "true");
    }

    Ok(settings)
}

struct Sasl<'a> {
    mechanism: &'static str,
    module: &'static str,
    options: BTreeMap<String, &'a str>,
}

fn source_sasl<'a>(source: &'a MirrorSource, secret: &'a Texts) -> Result<Option<Sasl<'a>>, &'static str> {
    // In the Secret of a `KafkaUser`, the mechanism alternates with each new password.
    let generated = Properties::parse(value(secret, "client.properties").unwrap_or_default());
    let is_second = generated.get("sasl.mechanism") == Some("SCRAM-SHA-256");
    let (mechanism, module) = match source.authentication.kind {
        MirrorAuthenticationType::Mtls | MirrorAuthenticationType::None => return Ok(None),
        MirrorAuthenticationType::OAuth => return oauth_sasl(source, secret).map(Some),
        MirrorAuthenticationType::Plain => ("PLAIN", PLAIN_MODULE),
        MirrorAuthenticationType::ScramSha512 if !is_second => ("SCRAM-SHA-512", SCRAM_MODULE),
        MirrorAuthenticationType::ScramSha512 | MirrorAuthenticationType::ScramSha256 => {
            ("SCRAM-SHA-256", SCRAM_MODULE)
        }
    };

    let options = [
        ("username".into(), value(secret, "username")?.trim()),
        ("password".into(), value(secret, "password")?),
    ]
    .into();
    Ok(Some(Sasl {
        mechanism,
        module,
        options,
    }))
}

fn oauth_sasl<'a>(source: &'a MirrorSource, secret: &'a Texts) -> Result<Sasl<'a>, &'static str> {
    let authentication = &source.authentication;
    let mut options = BTreeMap::from([
        ("clientId".into(), value(secret, "client-id")?.trim()),
        ("clientSecret".into(), value(secret, "client-secret")?),
    ]);
    if let Some(scope) = authentication.scope.as_deref() {
        options.insert("scope".into(), scope);
    }
    for (name, text) in &authentication.extensions {
        options.insert(format!("extension_{name}"), text.as_str());
    }

    if let Ok(ca) = value(secret, "ca.crt") {
        options.extend([
            ("ssl.truststore.type".into(), "PEM"),
            ("ssl.truststore.certificates".into(), ca),
        ]);
    }

    Ok(Sasl {
        mechanism: "OAUTHBEARER",
        module: OAUTH_MODULE,
        options,
    })
}
