//! Logs in to the new cluster as the applications will: with Strimzi's Secrets, its CA and the old host name.

use super::clusters::Clusters;
use super::findings::{Check, Findings};
use super::old_cluster::{OldCluster, discover, text};
use crate::cli::error::CommandError;
use crate::cli::kubernetes::objects::Objects;
use crate::cli::kubernetes::port_forward::{bytes, client_options, identity};
use crate::k8s::guarded::Guarded;
use crate::strimzi::convert::STRIMZI;
use crate::strimzi::options::MIRROR_USER_SUFFIX;
use futures::StreamExt as _;
use kube::ResourceExt;
use kube::api::DynamicObject;
use productionkafka_api::{AuthenticationType, ConditionType, KafkaUser, conditions};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::render::labels::BROKER;
use productionkafka_kafka_client::connection::tls::{self, Trust};
use productionkafka_kafka_client::secret::Secret;
use productionkafka_kafka_client::{Endpoint, Endpoints, KafkaClient, Login, ScramMechanism, Transport};
use productionkafka_runtime::telemetry::with_causes;
use std::collections::BTreeSet;

const CONCURRENT_LOGINS: usize = 8;

/// A listener of a new broker, with what its clients trust.
struct Server {
    listener: String,
    authentication: AuthenticationType,
    endpoint: Endpoint,
    ca: Vec<u8>,
}

pub async fn check(clusters: &Clusters, findings: &mut Findings) -> Result<(), CommandError> {
    let old = &clusters.old;
    let servers = find_login_servers(clusters).await?;
    let ready = ready_users(clusters).await?;
    let users = old_users(old).await?;

    let mut problems = Vec::new();
    let mut logins = Vec::new();
    for user in &users {
        let name = user.name_any();
        let authentication = match text(&user.data, "/spec/authentication/type") {
            "scram-sha-512" => Some(AuthenticationType::ScramSha512),
            "tls" => Some(AuthenticationType::Mtls),
            _ => None,
        };
        let own: Vec<&Server> = servers
            .iter()
            .filter(|server| Some(server.authentication) == authentication)
            .collect();

        if !ready.contains(&name) {
            problems.push(format!(
                "user {name} has no Ready KafkaUser on the new cluster: import it, or see its status"
            ));
        } else if own.is_empty() {
            findings.warn(
                Check::Logins,
                format!("user {name} has no Secret or no listener, so its login wasn't tried"),
            );
        } else {
            logins.extend(own.into_iter().map(|server| login_problem(old, user, server)));
        }
    }

    let success = format!(
        "each login with Strimzi's Secrets has succeeded ({} tried)",
        logins.len()
    );
    let results: Vec<_> = futures::stream::iter(logins)
        .buffered(CONCURRENT_LOGINS)
        .collect()
        .await;
    problems.extend(results.into_iter().flatten());
    findings.report(Check::Logins, problems, success);
    Ok(())
}

async fn old_users(old: &OldCluster) -> Result<Vec<DynamicObject>, CommandError> {
    let Some(api) = discover(
        &old.clients.calls,
        old.watched_namespace("userOperator"),
        STRIMZI,
        "KafkaUser",
    )
    .await?
    else {
        return Ok(Vec::new());
    };

    let mut users = api.list(&old.selector()).await?;
    users.retain(|user| !user.name_any().ends_with(MIRROR_USER_SUFFIX));
    Ok(users)
}

/// Any certificate of the clients CA can log in, but only these users have their ACLs.
async fn ready_users(Clusters { old, new }: &Clusters) -> Result<BTreeSet<String>, CommandError> {
    let mut names = BTreeSet::new();
    for namespace in new
        .resource
        .spec
        .teams
        .iter()
        .map(|team| &team.namespace)
        .chain([&new.key.namespace])
    {
        // A user that can't be read isn't ready either.
        let users = Objects::<Guarded<KafkaUser>>::in_namespace(&old.clients.calls, namespace);
        for user in users.list("").await?.into_iter().filter_map(|user| user.0.0.ok()) {
            let is_ready = user
                .status
                .as_ref()
                .is_some_and(|status| conditions::is_true(&status.conditions, ConditionType::Ready));
            if is_ready && ClusterKey::named_by(&user) == new.key {
                names.extend(user.spec.authentication.principal_name.or(user.metadata.name));
            }
        }
    }
    Ok(names)
}

async fn find_login_servers(clusters: &Clusters) -> Result<Vec<Server>, CommandError> {
    let Clusters { old, new } = clusters;
    let secrets = old.objects();
    let Some(broker) = new
        .pods
        .iter()
        .filter(|pod| pod.labels().contains_key(BROKER))
        .map(KafkaPod::of)
        .find(|pod| pod.ready)
    else {
        return Err(CommandError::Failed(format!(
            "no broker of ProductionKafka {} is ready",
            new.key.name
        )));
    };

    let mut servers = Vec::new();
    for former in clusters.listeners() {
        let Ok(mut listener) = former.successor else { continue };
        let mut ca = old.ca().await?;

        // A password is the same for all listeners, so one with TLS stands in for one without.
        if !listener.has_tls() {
            let Some(with_tls) = new
                .resource
                .spec
                .listeners
                .iter()
                .find(|other| other.is_for_secrets(listener.authentication.kind))
            else {
                continue;
            };
            listener = with_tls;
            ca = bytes(&secrets.get(&new.names().cluster_ca_cert()).await?, "ca.crt");
        }
        if let Some(own) = &listener.certificate {
            ca.push(b'\n');
            ca.extend(bytes(&secrets.get(&own.secret_name).await?, "ca.crt"));
        }

        // The status of a paused Kafka has no addresses.
        let Some(host) = former.hosts.first().or(listener.alternative_names.first()) else {
            continue;
        };
        let port = broker.port_of(&listener.name).unwrap_or(listener.port);
        servers.push(Server {
            listener: listener.name.clone(),
            authentication: listener.authentication.kind,
            endpoint: Endpoint {
                node_id: None,
                address: format!("{}:{port}", broker.name),
                server_name: host.clone(),
            },
            ca,
        });
    }
    Ok(servers)
}

async fn login_problem(old: &OldCluster, user: &DynamicObject, server: &Server) -> Option<String> {
    let error = log_in(old, user, server).await.err()?;
    Some(format!(
        "user {} can't log in at listener {}: import the Secrets again if they have changed ({})",
        user.name_any(),
        server.listener,
        with_causes(&error)
    ))
}

async fn log_in(old: &OldCluster, user: &DynamicObject, server: &Server) -> Result<(), CommandError> {
    let name = user.name_any();
    let secret_name = match text(&user.data, "/status/secret") {
        "" => &name,
        other => other,
    };
    let secrets = Objects::in_namespace(&old.clients.calls, old.watched_namespace("userOperator"));
    let secret = secrets.get(secret_name).await?;

    let transport = if server.authentication == AuthenticationType::Mtls {
        let identity = identity(&secret, "user", server.ca.clone());
        Transport::Tunnel(identity.client_config_with(Trust::AlsoSystem)?, old.dialer())
    } else {
        let login = Login::Scram {
            mechanism: ScramMechanism::Sha512,
            user: name,
            password: Secret::new(bytes(&secret, "password")),
        };
        Transport::TunnelWithLogin(tls::anonymous(&server.ca, Trust::AlsoSystem)?, old.dialer(), login)
    };

    let endpoints = Endpoints {
        brokers: vec![server.endpoint.clone()],
        controllers: Vec::new(),
    };
    KafkaClient::new(transport, endpoints, client_options())
        .layout(Some(Vec::new()))
        .await?;
    Ok(())
}
