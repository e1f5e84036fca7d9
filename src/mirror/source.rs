//! Connects to the other cluster with the credentials of its Secret.

use super::token::{self, TokenError};
use crate::api::{MirrorAuthentication, MirrorAuthenticationType, MirrorSource};
use crate::kafka::bootstrap::{ConnectionError, endpoint, read};
use crate::kafka::{
    ClientIdentity, ClientOptions, Endpoints, KafkaClient, Login, ScramMechanism, Secret, TlsError, Transport, tls,
};
use std::path::Path;
use std::sync::Arc;
use thiserror::Error;

#[derive(Debug, Error)]
pub enum SourceError {
    #[error(transparent)]
    Connection(#[from] ConnectionError),
    #[error("use the certificates in the Secret: {0}")]
    Tls(#[from] TlsError),
    #[error(transparent)]
    Token(#[from] TokenError),
}

/// A client for the other cluster. `dir`: the keys of the Secret as files.
pub async fn connect(source: &MirrorSource, dir: &Path) -> Result<KafkaClient, SourceError> {
    let transport = transport(&source.authentication, dir).await?;
    let brokers = source.bootstrap_servers.iter().map(|address| endpoint(address));
    let endpoints = Endpoints {
        brokers: brokers.collect::<Result<_, _>>()?,
        controllers: Vec::new(),
    };
    let options = ClientOptions {
        client_id: "productionkafka-mirror".to_owned(),
        ..ClientOptions::default()
    };
    Ok(KafkaClient::new(transport, endpoints, options))
}

async fn transport(authentication: &MirrorAuthentication, dir: &Path) -> Result<Transport, SourceError> {
    let ca = read(&dir.join("ca.crt")).await?;
    let login = match authentication.kind {
        MirrorAuthenticationType::Mtls => {
            let identity = ClientIdentity {
                ca,
                chain: read(&dir.join("user.crt")).await?,
                key: Secret::new(read(&dir.join("user.key")).await?),
            };
            return Ok(Transport::Tls(identity.client_config()?));
        }
        MirrorAuthenticationType::Plain => {
            let (user, password) = account(dir, ["username", "password"]).await?;
            Login::Plain { user, password }
        }
        MirrorAuthenticationType::ScramSha512 => {
            let (user, password) = account(dir, ["username", "password"]).await?;
            let mechanism = mechanism(dir).await;
            Login::Scram {
                mechanism,
                user,
                password,
            }
        }
        MirrorAuthenticationType::OAuth => {
            let (id, secret) = account(dir, ["client-id", "client-secret"]).await?;
            let endpoint = authentication.token_endpoint.as_deref().unwrap_or_default();
            let config = tls::anonymous(&ca)?;
            Login::Token(token::request(endpoint, &id, &secret, config).await?)
        }
    };
    Ok(Transport::Sasl(tls::anonymous(&ca)?, Arc::new(login)))
}

async fn account(dir: &Path, keys: [&str; 2]) -> Result<(String, Secret), SourceError> {
    let [name, password] = keys.map(|key| dir.join(key));
    let name = String::from_utf8_lossy(&read(&name).await?).trim().to_owned();
    let mut password = read(&password).await?;
    while password.last() == Some(&b'\n') {
        password.pop();
    }
    Ok((name, Secret::new(password)))
}

/// The mechanism of the current password. In the Secret of a `KafkaUser` it alternates with each new password, and the
/// properties for Java clients name it.
async fn mechanism(dir: &Path) -> ScramMechanism {
    let properties = read(&dir.join("client.properties")).await.unwrap_or_default();
    if String::from_utf8_lossy(&properties).contains("SCRAM-SHA-256") {
        ScramMechanism::Sha256
    } else {
        ScramMechanism::Sha512
    }
}
