//! Decides what a user's Secret contains. Credentials are created once, rotated step by step (`credential_rotation`),
//! and stored together with everything else that an application needs to connect. Kafka is changed to match the Secret,
//! never the other way round.

mod certificate;
pub mod credential_rotation;
pub mod credentials_input;
pub mod due_secrets;
pub mod open_connections;
mod password;
pub mod password_from;
pub mod revoked_certificates;
pub mod scram;
pub mod scram_password;
pub mod stored_credentials;

use super::input::ClusterFacts;
use super::principals::name_of;
use crate::model::{ClientAuth, Cluster, Finding};
use crate::planner::ready_state::ReadyState;
use crate::planner::reasons::UserReason;
use crate::render::{self, ClientCredentials};
use certificate::next_certificate;
use credential_rotation::Rotation;
use credentials_input::{CredentialsInput, NextCredentials, Supplies, Undecided};
use password::{given_password, next_password};
use productionkafka_api::{KafkaUser, UserAuthenticationType};
use std::collections::BTreeMap;
use stored_credentials::{CERTIFICATE, KEY, PASSWORD, ROTATION, SecretTexts, StoredCredentials};

/// What becomes of a user's Secret.
pub enum CredentialsAction {
    /// The user's credentials belong to somebody else.
    NoSecret,
    /// The user can't go on. That isn't a failure.
    Report(ReadyState),
    Write(Box<DesiredSecret>),
}

pub struct DesiredSecret {
    pub next: NextCredentials,
    /// The credentials, and everything else that an application needs to connect.
    pub texts: BTreeMap<String, String>,
}

/// Determines the content of the user's Secret, and moves the rotation to its next phase if that is due.
pub fn decide(input: &CredentialsInput<'_>, supplies: &Supplies) -> Result<CredentialsAction, Undecided> {
    let user = input.user;
    let Some(method) = login_method(user) else {
        return Ok(CredentialsAction::NoSecret);
    };

    if let Some(state) = listener_problem(user, &method, &input.facts) {
        return Ok(CredentialsAction::Report(state));
    }
    let Some(endpoint) = &input.endpoint else {
        let message = format!(
            "not every broker of cluster {} has the listener for this user yet; see its status",
            user.spec.cluster
        );
        let state = ReadyState::waiting(UserReason::ListenerNotReady, &message);
        return Ok(CredentialsAction::Report(state));
    };

    let given = match given_password(input) {
        Ok(given) => given,
        Err(state) => return Ok(CredentialsAction::Report(state)),
    };
    let next = match method {
        ClientAuth::Mtls => next_certificate(input, supplies)?,
        ClientAuth::ServiceAccount => Some(without_credentials(input)),
        _ => Some(next_password(input, given, supplies)?),
    };
    let (Some(mut next), Some(authority)) = (next, &endpoint.authority) else {
        let state = ReadyState::waiting(UserReason::AuthorityLost, &input.ca_problems.join("; "));
        return Ok(CredentialsAction::Report(state));
    };

    // Unless the spec names a partitioner, a Secret keeps its own, also if it's restored into a new cluster with the records.
    let stored = input.existing.stored.as_ref();
    let own = stored.and_then(|stored| stored.partitioner);
    let partitioner = input.facts.cluster.partitioner.or(own);
    next.credentials.partitioner = partitioner.or(Some(input.facts.partitioner));

    let pinned = if endpoint.is_public {
        render::SYSTEM_TRUST
    } else {
        authority
    };
    let mut texts = secret_contents(
        input.facts.cluster,
        user,
        &next.credentials,
        endpoint.bootstrap.clone(),
        pinned,
    );
    texts.insert("ca.crt".into(), authority.clone());
    Ok(CredentialsAction::Write(Box::new(DesiredSecret { next, texts })))
}

/// Kubernetes issues the tokens of a ServiceAccount, so there is nothing to store or to rotate.
fn without_credentials(input: &CredentialsInput<'_>) -> NextCredentials {
    NextCredentials {
        credentials: StoredCredentials {
            texts: SecretTexts::of([]),
            rotation: Rotation::first(None, input.now),
            until: None,
            partitioner: None,
        },
        entered_phase: None,
    }
}

/// How the user logs in with the credentials in its Secret. `None`: it has no Secret.
pub fn login_method(user: &KafkaUser) -> Option<ClientAuth> {
    match user.spec.authentication.kind {
        UserAuthenticationType::External => None,
        UserAuthenticationType::ScramSha512 => Some(ClientAuth::ScramSha512),
        UserAuthenticationType::Mtls => Some(ClientAuth::Mtls),
        UserAuthenticationType::ServiceAccount => Some(ClientAuth::ServiceAccount),
    }
}

/// The state of a user for whom the cluster has no listener, or none yet.
fn listener_problem(user: &KafkaUser, method: &ClientAuth, facts: &ClusterFacts<'_>) -> Option<ReadyState> {
    let missing = missing_listener(user, facts.cluster)?;

    let named = user.spec.listener.as_deref();
    let mut awaited = facts.listeners.wanted_with(method);
    let Some(listener) = awaited.find(|listener| named.is_none_or(|name| name == listener.name)) else {
        return Some(missing);
    };

    let message = format!(
        "listener {} of cluster {} keeps its former authentication while its clients move to another listener; to end \
         that wait, lower maintenance.listenerOverlap",
        listener.name, user.spec.cluster
    );
    Some(ReadyState::waiting(UserReason::ListenerNotReady, &message))
}

pub fn missing_listener(user: &KafkaUser, cluster: &Cluster) -> Option<ReadyState> {
    let has_listener = cluster.has_listener(&login_method(user)?, user.spec.listener.as_deref());
    (!has_listener).then(|| without_listener(user))
}

fn without_listener(user: &KafkaUser) -> ReadyState {
    let cluster = &user.spec.cluster;
    let kind = user.spec.authentication.kind;
    let Some(name) = &user.spec.listener else {
        let message = format!(
            "cluster {cluster} has no listener with authentication {kind:?}: add one or choose another authentication"
        );
        return ReadyState::refused(UserReason::NoListener, &message);
    };

    let message = format!(
        "cluster {cluster} has no listener {name} with authentication {kind:?}: name another one, or remove the field"
    );
    ReadyState::invalid(UserReason::NoListener, &Finding::error("spec.listener", message))
}

/// Everything that the Secret contains, except `ca.crt`.
fn secret_contents(
    cluster: &Cluster,
    user: &KafkaUser,
    own: &StoredCredentials,
    bootstrap: String,
    authority: &str,
) -> BTreeMap<String, String> {
    let name = name_of(user);
    let text = |key: &str| own.text(key).unwrap_or_default();
    let credentials = match user.spec.authentication.kind {
        UserAuthenticationType::Mtls => ClientCredentials::Mtls {
            certificate: text(CERTIFICATE),
            key: text(KEY),
        },
        UserAuthenticationType::ServiceAccount => ClientCredentials::Token,
        _ => ClientCredentials::Scram {
            second: own.rotation.uses_second_mechanism(),
            username: &name,
            password: text(PASSWORD),
        },
    };

    let partitioner = own.partitioner.unwrap_or_default();
    let mut files = render::client_files(&bootstrap, authority, credentials, cluster.profile, partitioner);
    files.extend(own.texts.iter().map(|(key, text)| (key.to_owned(), text.to_owned())));
    if user.spec.authentication.kind == UserAuthenticationType::Mtls {
        files.insert("user.pem".into(), format!("{}{}", text(KEY), text(CERTIFICATE)));
    }
    files.insert("username".into(), name);
    files.insert("bootstrap.servers".into(), bootstrap);
    if user.spec.authentication.kind == UserAuthenticationType::ServiceAccount {
        files.insert("audience".into(), cluster.names.token_audience());
    } else {
        files.insert(
            ROTATION.into(),
            serde_json::to_string(&own.rotation).unwrap_or_default(),
        );
    }
    files
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::credentials::password_from::Source;
    use crate::planner::users::tests::{World, login, user};
    use serde_json::json;

    fn outcome(input: &CredentialsInput<'_>) -> &'static str {
        let supplies = Supplies {
            random_text: Some("random".into()),
            random_number: Some(0),
            certificate: None,
        };
        match decide(input, &supplies).ok().unwrap() {
            CredentialsAction::NoSecret => "no Secret",
            CredentialsAction::Report(state) => state.reason(),
            CredentialsAction::Write(_) => "written",
        }
    }

    #[test]
    fn a_secret_needs_a_listener_and_credentials() {
        let world = World::empty();
        for (patch, expected) in [
            (json!({}), "written"),
            (login(&json!({"type": "External"})), "no Secret"),
            (json!({"spec": {"listener": "none"}}), "NoListener"),
            (login(&json!({"type": "Mtls"})), "AuthorityLost"),
        ] {
            assert_eq!(outcome(&world.credentials_input(&user("app", &patch))), expected);
        }
    }

    #[test]
    fn a_missing_address_is_reported_before_a_missing_password() {
        let mut world = World::empty();
        world.existing.source = Source::Missing(String::new());
        let app = user("app", &json!({}));

        let mut input = world.credentials_input(&app);
        assert_eq!(outcome(&input), "PasswordUnusable");
        input.endpoint = None;
        assert_eq!(outcome(&input), "ListenerNotReady");
    }
}
