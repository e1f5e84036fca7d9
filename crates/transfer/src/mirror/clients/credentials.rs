//! The credentials for the other cluster. Each new connection reads them from the files of the Secret, so a new
//! password or certificate needs no restart.

use super::token::{self, TokenError, TokenRequest, Tokens};
use futures::FutureExt;
use futures::future::BoxFuture;
use productionkafka_api::{MirrorAuthenticationType, MirrorSource, MirrorTls};
use productionkafka_kafka_client::client::bootstrap::{ConnectionError, read};
use productionkafka_kafka_client::connection::tls::{self, Trust};
use productionkafka_kafka_client::{Access, ClientIdentity, Credentials, Login, ScramMechanism, Secret, TlsError};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use thiserror::Error;

#[derive(Debug, Error)]
enum CredentialsError {
    #[error(transparent)]
    File(#[from] ConnectionError),
    #[error("use the certificates in the Secret: {0}")]
    Tls(#[from] TlsError),
    #[error(transparent)]
    Token(#[from] TokenError),
}

pub struct SecretFiles {
    source: MirrorSource,
    /// Has the keys of the Secret as files.
    dir: PathBuf,
    tokens: Tokens,
}

struct Account {
    name: String,
    password: Secret,
}

impl Credentials for SecretFiles {
    fn current(&self) -> BoxFuture<'_, Result<Access, String>> {
        async { self.access().await.map_err(|error| error.to_string()) }.boxed()
    }
}

impl SecretFiles {
    pub fn new(source: &MirrorSource, dir: &Path) -> Arc<Self> {
        Arc::new(Self {
            source: source.clone(),
            dir: dir.to_owned(),
            tokens: Tokens::default(),
        })
    }

    async fn access(&self) -> Result<Access, CredentialsError> {
        let tls = match (self.source.tls, self.source.authentication.kind) {
            (Some(MirrorTls::Disabled), _) => None,
            (_, MirrorAuthenticationType::Mtls) => {
                let identity = ClientIdentity {
                    ca: self.ca().await?,
                    chain: read(&self.dir.join("user.crt")).await?,
                    key: Secret::new(read(&self.dir.join("user.key")).await?),
                };
                Some(identity.client_config_with(self.trust())?)
            }
            _ => Some(tls::anonymous(&self.ca().await?, self.trust())?),
        };

        let login = self.login().await?;
        Ok(Access { tls, login })
    }

    /// Without TLS to the brokers, this is for the OAuth provider.
    fn trust(&self) -> Trust {
        match self.source.tls.unwrap_or_default() {
            MirrorTls::SecretCa => Trust::Given,
            MirrorTls::PublicCa | MirrorTls::Disabled => Trust::AlsoPublic,
        }
    }

    /// `ca.crt` is optional if the public CAs are trusted.
    async fn ca(&self) -> Result<Vec<u8>, ConnectionError> {
        match read(&self.dir.join("ca.crt")).await {
            Err(ConnectionError::Read { source, .. })
                if source.kind() == ErrorKind::NotFound && self.trust() == Trust::AlsoPublic =>
            {
                Ok(Vec::new())
            }
            ca => ca,
        }
    }

    async fn login(&self) -> Result<Option<Login>, CredentialsError> {
        let mechanism = match self.source.authentication.kind {
            MirrorAuthenticationType::Mtls | MirrorAuthenticationType::None => return Ok(None),
            MirrorAuthenticationType::OAuth => return self.token().await.map(Some),
            MirrorAuthenticationType::Plain => None,
            MirrorAuthenticationType::ScramSha256 => Some(ScramMechanism::Sha256),
            MirrorAuthenticationType::ScramSha512 => Some(self.mechanism().await),
        };

        let Account { name: user, password } = self.account("username", "password").await?;
        Ok(Some(match mechanism {
            None => Login::Plain { user, password },
            Some(mechanism) => Login::Scram {
                mechanism,
                user,
                password,
            },
        }))
    }

    async fn token(&self) -> Result<Login, CredentialsError> {
        let authentication = &self.source.authentication;
        let client = self.account("client-id", "client-secret").await?;
        let request = TokenRequest {
            endpoint: authentication.token_endpoint.as_deref().unwrap_or_default(),
            scope: authentication.scope.as_deref(),
            id: &client.name,
            secret: &client.password,
            tls: tls::anonymous(&self.ca().await?, self.trust())?,
            proxy: token::proxy(|name| std::env::var(name).ok()),
        };

        Ok(Login::Token {
            token: self.tokens.current(request).await?,
            extensions: authentication.extensions.clone(),
        })
    }

    async fn account(&self, name_key: &str, password_key: &str) -> Result<Account, ConnectionError> {
        let name = read(&self.dir.join(name_key)).await?;
        let mut password = read(&self.dir.join(password_key)).await?;

        // A Secret that was created from a file often ends with a newline.
        while password.last() == Some(&b'\n') {
            password.pop();
        }

        Ok(Account {
            name: String::from_utf8_lossy(&name).trim().to_owned(),
            password: Secret::new(password),
        })
    }

    /// The mechanism of the current password. In the Secret of a `KafkaUser` it alternates with each new password, and
    /// the properties for Java clients name it.
    async fn mechanism(&self) -> ScramMechanism {
        let properties = read(&self.dir.join("client.properties")).await.unwrap_or_default();
        let properties = String::from_utf8_lossy(&properties);
        let mut entries = properties.lines().filter_map(|line| line.split_once('='));
        if entries.any(|(key, value)| key.trim() == "sasl.mechanism" && value.trim() == "SCRAM-SHA-256") {
            ScramMechanism::Sha256
        } else {
            ScramMechanism::Sha512
        }
    }
}
