//! `client-config`: prints the client configuration of a `KafkaUser` for any listener that accepts its credentials.
//! Reads them from the user's Secret, so it works only for users who may read that Secret.

use super::flags::{KubeFlags, OutputFlag};
use super::output;
use crate::k8s::client::ClientError;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{Api, ListParams};
use productionkafka_api::{
    AuthenticationType, ExposureType, KafkaUser, ListenerStatus, ProductionKafka, TeamResource, UserAuthenticationType,
};
use productionkafka_decisions::model::settings::client_tuning::Partitioner;
use productionkafka_decisions::planner::users::credentials::stored_credentials::stored_rotation;
use productionkafka_decisions::render::{ClientCredentials, LIBRDKAFKA_FILE, SYSTEM_TRUST, client_files};
use std::collections::BTreeMap;

/// Arguments of `client-config`.
#[derive(Debug, clap::Args)]
#[command(after_help = "The output holds the user's password or key.\n\nExit codes: 0 success; 1 an error.")]
pub struct Args {
    /// The KafkaUser resource.
    user: String,
    #[command(flatten)]
    kube: KubeFlags,
    #[command(flatten)]
    output: OutputFlag,
    /// Listener of the cluster; without it `spec.listener` of the user, or the first that the user can log in at.
    #[arg(short, long)]
    listener: Option<String>,
    /// For which client. Those of librdkafka and kcat name files of the Secret, mounted at /etc/kafka-credentials.
    #[arg(short, long, default_value = "java")]
    format: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    Java,
    /// Without the settings of the tuning profile, for example for share consumers.
    JavaConnection,
    Librdkafka,
    Kcat,
}

impl Format {
    const fn file(self) -> &'static str {
        match self {
            Self::Java => "client.properties",
            Self::JavaConnection => "connection.properties",
            Self::Librdkafka => "librdkafka.conf",
            Self::Kcat => "kcat.conf",
        }
    }
}

#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error("read {0}")]
    Read(String, #[source] kube::Error),
    #[error("{0}")]
    Unusable(String),
}

pub async fn run(args: Args) -> Result<(), ConfigError> {
    let text = fetch_client_config(&args).await?;
    if args.output.is_json() {
        output::json(&serde_json::json!({"file": args.format.file(), "content": text}));
    } else {
        output::file(&text);
    }
    Ok(())
}

async fn fetch_client_config(args: &Args) -> Result<String, ConfigError> {
    let client = args.kube.client().await?;
    let namespace = client.default_namespace();
    let qualified = |what: &str, name: &str| format!("{what} {namespace}/{name}");

    let users: Api<KafkaUser> = Api::namespaced(client.clone(), namespace);
    // Lists instead of getting, because the operator's own account may only list users.
    let named = ListParams::default().fields(&format!("metadata.name={}", args.user));
    let found = users.list(&named).await;
    let found = found.map_err(|source| ConfigError::Read(qualified("KafkaUser", &args.user), source))?;
    let user = found.items.into_iter().next();
    let user =
        user.ok_or_else(|| ConfigError::Unusable(format!("there's no {}", qualified("KafkaUser", &args.user))))?;

    // A team may have no permission in the cluster's namespace.
    if user.team().is_some() && args.listener.is_none() {
        let name = productionkafka_decisions::model::names::credentials(&args.user);
        let secret = Api::default_namespaced(client.clone())
            .get(&name)
            .await
            .map_err(|source| ConfigError::Read(qualified("Secret", &name), source))?;
        return texts(secret)
            .remove(args.format.file())
            .ok_or_else(|| ConfigError::Unusable(format!("Secret {name} has no {}", args.format.file())));
    }

    let clusters: Api<ProductionKafka> = Api::namespaced(client.clone(), user.cluster_namespace().unwrap_or(namespace));
    let cluster = clusters.get(&user.spec.cluster).await;
    let cluster =
        cluster.map_err(|source| ConfigError::Read(qualified("ProductionKafka", &user.spec.cluster), source))?;
    let listener = listener_for_user(&user, &cluster, args.listener.as_deref()).map_err(ConfigError::Unusable)?;
    if awaits_external_address(&cluster, &listener) {
        output::note(format_args!(
            "warning: listener {} has no external address yet, so the file only works inside Kubernetes; run this \
             command again once the cluster's status shows the address",
            listener.name
        ));
    }

    let secret = user.status.as_ref().and_then(|status| status.secret.clone());
    let secret = secret.ok_or_else(|| {
        ConfigError::Unusable(format!("KafkaUser {} has no Secret yet: see its conditions", args.user))
    })?;
    let secrets: Api<Secret> = Api::namespaced(client.clone(), namespace);
    let mut held = Vec::new();
    let mut secret_names = vec![&secret];
    let is_public = listener.certificate_authority.is_empty();
    // A team can't read the cluster's Secrets. Its own has the CA, too.
    if user.team().is_none() && !is_public {
        secret_names.push(&listener.certificate_authority);
    }
    for name in secret_names {
        let found = secrets.get(name).await;
        held.push(found.map_err(|source| ConfigError::Read(qualified("Secret", name), source))?);
    }

    let mut contents = held.into_iter().map(texts);
    let own = contents.next().unwrap_or_default();
    let authority = contents.next().unwrap_or_default();
    let ca = match authority.get("ca.crt").or(own.get("ca.crt")) {
        Some(ca) if !is_public => ca,
        _ => SYSTEM_TRUST,
    };
    client_file_text(args, &cluster, &own, ca, &listener.bootstrap_servers)
}

/// The status has the name of a Service until a load balancer, node port or route has an address.
fn awaits_external_address(cluster: &ProductionKafka, status: &ListenerStatus) -> bool {
    let mut listeners = cluster.spec.listeners.iter();
    let is_exposed =
        listeners.any(|listener| listener.name == status.name && listener.exposure.kind != ExposureType::Internal);
    let host = status.bootstrap_servers.rsplit_once(':').map(|(host, _port)| host);
    is_exposed && host.is_some_and(|host| host.rsplit('.').next() == Some("svc"))
}

fn texts(secret: Secret) -> BTreeMap<String, String> {
    let data = secret.data.unwrap_or_default().into_iter();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap_or_default();
    data.map(|(key, value)| (key, text(value.0))).collect()
}

fn client_file_text(
    args: &Args,
    cluster: &ProductionKafka,
    own: &BTreeMap<String, String>,
    ca: &str,
    bootstrap: &str,
) -> Result<String, ConfigError> {
    let text = |key: &str| own.get(key).map(String::as_str);
    let rotation = stored_rotation(own)
        .map_err(|unreadable| ConfigError::Unusable(format!("the Secret of KafkaUser {}: {unreadable}", args.user)))?;
    let scram = text("username").zip(text("password"));
    let mtls = text("user.crt").zip(text("user.key"));
    let credentials = match (mtls, scram) {
        (Some((certificate, key)), _) => ClientCredentials::Mtls { certificate, key },
        (None, Some((username, password))) => ClientCredentials::Scram {
            second: rotation.is_some_and(|rotation| rotation.uses_second_mechanism()),
            username,
            password,
        },
        (None, None) if text("audience").is_some() => ClientCredentials::Token,
        (None, None) => {
            let why = format!("the Secret of KafkaUser {} holds no credentials", args.user);
            return Err(ConfigError::Unusable(why));
        }
    };

    let partitioner = text(LIBRDKAFKA_FILE).map_or_default(Partitioner::of_file);
    let mut files = client_files(bootstrap, ca, credentials, cluster.spec.tuning.profile, partitioner);
    Ok(files.remove(args.format.file()).unwrap_or_default())
}

/// The listener with the given name, or the one that the user names, or the first one that accepts its credentials.
fn listener_for_user(
    user: &KafkaUser,
    cluster: &ProductionKafka,
    named: Option<&str>,
) -> Result<ListenerStatus, String> {
    let named = named.or(user.spec.listener.as_deref());
    let kind = match user.spec.authentication.kind {
        UserAuthenticationType::Mtls => AuthenticationType::Mtls,
        UserAuthenticationType::ScramSha512 => AuthenticationType::ScramSha512,
        UserAuthenticationType::ServiceAccount => AuthenticationType::ServiceAccount,
        UserAuthenticationType::External => {
            return Err(
                "the operator doesn't manage its credentials (type External): see docs/authentication.md".to_owned(),
            );
        }
    };

    let accepting: Vec<&str> = cluster
        .spec
        .listeners
        .iter()
        .filter(|listener| listener.is_for_secrets(kind))
        .map(|listener| listener.name.as_str())
        .collect();

    let wanted = match named {
        Some(named) if accepting.contains(&named) => named,
        Some(named) => {
            let those = accepting.join(", ");
            return Err(format!(
                "listener {named} doesn't take {kind:?}: those that do are [{those}]"
            ));
        }
        None => accepting
            .first()
            .ok_or_else(|| format!("no listener of the cluster takes {kind:?}"))?,
    };

    let status = cluster
        .status
        .as_ref()
        .map_or_default(|status| status.listeners.as_slice());
    let found = status.iter().find(|listener| listener.name == wanted);
    found
        .cloned()
        .ok_or_else(|| format!("listener {wanted} has no address yet: see the cluster's status"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn cluster() -> ProductionKafka {
        let listener =
            |name: &str, port: i32, kind: &str| json!({"name": name, "port": port, "authentication": {"type": kind}});
        let address =
            |name: &str| json!({"name": name, "bootstrapServers": format!("{name}:1"), "certificateAuthority": "ca"});
        serde_json::from_value(json!({
            "apiVersion": "productionkafka.dev/v1alpha1",
            "kind": "ProductionKafka",
            "metadata": {"name": "orders"},
            "spec": {
                "nodePools": [],
                "listeners": [
                    listener("mtls", 9095, "Mtls"),
                    listener("scram", 9094, "ScramSha512"),
                    listener("late", 9096, "ScramSha512"),
                ],
                "tuning": {"profile": "Latency"},
            },
            "status": {"listeners": [address("mtls"), address("scram")]},
        }))
        .unwrap()
    }

    fn user(kind: &str) -> KafkaUser {
        serde_json::from_value(json!({
            "apiVersion": "productionkafka.dev/v1alpha1",
            "kind": "KafkaUser",
            "metadata": {"name": "app"},
            "spec": {"cluster": "orders", "authentication": {"type": kind}},
        }))
        .unwrap()
    }

    #[test]
    fn a_listener_is_chosen_that_accepts_the_user() {
        let named =
            |kind: &str, named: Option<&str>| listener_for_user(&user(kind), &cluster(), named).map(|found| found.name);
        assert_eq!(named("ScramSha512", None).unwrap(), "scram");
        assert_eq!(named("Mtls", None).unwrap(), "mtls");
        assert!(
            named("ScramSha512", Some("mtls"))
                .unwrap_err()
                .contains("those that do are [scram, late]")
        );
        assert!(
            named("ScramSha512", Some("late"))
                .unwrap_err()
                .contains("no address yet")
        );
        assert!(named("External", None).unwrap_err().contains("External"));
    }

    #[test]
    fn the_file_contains_the_settings_of_the_profile_and_the_credentials() {
        let args = |format| Args {
            user: "app".into(),
            kube: KubeFlags::default(),
            output: OutputFlag::default(),
            listener: None,
            format,
        };
        let own = [("username", "app"), ("password", "secret")];
        let own = own.map(|(key, value)| (key.to_owned(), value.to_owned())).into();

        let java = client_file_text(&args(Format::Java), &cluster(), &own, "CA", "scram:1").unwrap();
        for line in [
            "linger.ms=0",
            "bootstrap.servers=scram:1",
            "sasl.mechanism=SCRAM-SHA-512",
        ] {
            assert!(java.lines().any(|found| found == line), "{line} isn't in\n{java}");
        }

        let kcat = client_file_text(&args(Format::Kcat), &cluster(), &own, "CA", "scram:1").unwrap();
        assert!(
            kcat.contains("sasl.password=secret") && !kcat.contains("linger"),
            "{kcat}"
        );
        assert!(client_file_text(&args(Format::Java), &cluster(), &BTreeMap::new(), "CA", "x").is_err());
    }

    #[test]
    fn only_an_exposed_listener_with_the_name_of_a_service_awaits_its_address() {
        for (exposure, address, expected) in [
            (
                ExposureType::LoadBalancer,
                "orders-scram-bootstrap.kafka.svc:9094",
                true,
            ),
            (ExposureType::LoadBalancer, "192.0.2.7:9094", false),
            (ExposureType::Internal, "orders-scram-bootstrap.kafka.svc:9094", false),
        ] {
            let mut cluster = cluster();
            cluster.spec.listeners[1].exposure.kind = exposure;
            let mut status = listener_for_user(&user("ScramSha512"), &cluster, Some("scram")).unwrap();
            status.bootstrap_servers = address.to_owned();

            assert_eq!(awaits_external_address(&cluster, &status), expected, "{address}");
        }
    }

    #[test]
    fn the_listener_of_the_user_is_the_default() {
        let mut user = user("ScramSha512");
        user.spec.listener = Some("late".into());
        assert!(
            listener_for_user(&user, &cluster(), None)
                .unwrap_err()
                .contains("listener late")
        );
        assert_eq!(
            listener_for_user(&user, &cluster(), Some("scram")).unwrap().name,
            "scram"
        );
    }
}
