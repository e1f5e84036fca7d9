//! Mutual TLS with Kafka: the client trusts one CA and presents one client certificate.
//!
//! The crypto provider is passed explicitly, so no process-wide default has to be installed. A broker whose
//! certificate was signed only by a public CA is rejected, unless the caller trusts those.

use std::sync::Arc;

use rustls::client::{Resumption, WantsClientCert};
use rustls::crypto::aws_lc_rs;
use rustls::server::WebPkiClientVerifier;
use rustls::{ClientConfig, ConfigBuilder, RootCertStore, ServerConfig};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use thiserror::Error;

use crate::secret::Secret;

/// PEM texts of the client's certificate and key, and of the CA that the client trusts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientIdentity {
    /// Certificates of the CA that signed the brokers' certificates. During a CA rotation there may be several.
    pub ca: Vec<u8>,
    /// The client's certificate, then its intermediates.
    pub chain: Vec<u8>,
    /// The client's private key, PKCS#8.
    pub key: Secret,
}

/// The CAs that a client trusts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Trust {
    /// Only those that it is given.
    Given,
    /// Also the public CAs that Mozilla trusts. None has to be given.
    AlsoPublic,
    /// Also those of this computer, or those that `SSL_CERT_FILE` or `SSL_CERT_DIR` name.
    AlsoSystem,
}

/// Why one of the PEM texts can't be used.
#[derive(Debug, Clone, Error)]
pub enum TlsError {
    /// It has no source, because the parser's error quotes its input. Even a file with certificates may contain a key.
    #[error("read the PEM of the {what}: it is missing or damaged; check its BEGIN and END lines and its line breaks")]
    Pem { what: &'static str },
    #[error("the PEM of the {what} holds no certificate")]
    Empty { what: &'static str },
    #[error("use the {what} for TLS")]
    Refused { what: &'static str, source: rustls::Error },
}

impl ClientIdentity {
    /// A configuration for TLS 1.2 and 1.3. Session resumption is disabled, so that certificates are presented on each
    /// connection.
    pub fn client_config(&self) -> Result<Arc<ClientConfig>, TlsError> {
        self.client_config_with(Trust::Given)
    }

    pub fn client_config_with(&self, trust: Trust) -> Result<Arc<ClientConfig>, TlsError> {
        let mut config = trusting(&self.ca, trust)?
            .with_client_auth_cert(certificates(&self.chain, "client certificate")?, self.private_key()?)
            .map_err(|source| TlsError::Refused {
                what: "client certificate and key",
                source,
            })?;
        config.resumption = Resumption::disabled();
        Ok(Arc::new(config))
    }

    /// A server that presents this certificate, and requires one of the same CA from its clients.
    pub fn server_config(&self) -> Result<ServerConfig, TlsError> {
        let refused = |source| TlsError::Refused {
            what: "server certificate and key",
            source,
        };
        let provider = Arc::new(aws_lc_rs::default_provider());

        let roots = Arc::new(root_store(&self.ca, Trust::Given)?);
        let clients = WebPkiClientVerifier::builder_with_provider(roots, Arc::clone(&provider))
            .build()
            .map_err(|error| refused(rustls::Error::General(error.to_string())))?;

        ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(refused)?
            .with_client_cert_verifier(clients)
            .with_single_cert(certificates(&self.chain, "server certificate")?, self.private_key()?)
            .map_err(refused)
    }

    fn private_key(&self) -> Result<PrivateKeyDer<'static>, TlsError> {
        PrivateKeyDer::from_pem_slice(self.key.expose()).map_err(|_| TlsError::Pem { what: "client key" })
    }
}

/// A configuration for a server that doesn't ask for a certificate, because the client logs in with SASL. `ca`: PEM of
/// the certificates that it trusts.
pub fn anonymous(ca: &[u8], trust: Trust) -> Result<Arc<ClientConfig>, TlsError> {
    Ok(Arc::new(trusting(ca, trust)?.with_no_client_auth()))
}

fn trusting(ca: &[u8], trust: Trust) -> Result<ConfigBuilder<ClientConfig, WantsClientCert>, TlsError> {
    let builder = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
    let builder = builder
        .with_safe_default_protocol_versions()
        .map_err(|source| TlsError::Refused {
            what: "protocol versions",
            source,
        })?;
    Ok(builder.with_root_certificates(root_store(ca, trust)?))
}

fn root_store(ca: &[u8], trust: Trust) -> Result<RootCertStore, TlsError> {
    let what = "certificate authority";
    let mut store = RootCertStore::empty();

    if trust == Trust::AlsoSystem {
        let system = rustls_native_certs::load_native_certs();
        for error in system.errors {
            tracing::warn!(%error, "can't read a CA of the system");
        }
        store.add_parsable_certificates(system.certs);
    }
    if trust == Trust::AlsoPublic {
        store.extend(webpki_roots::TLS_SERVER_ROOTS.iter().cloned());
        if ca.is_empty() {
            return Ok(store);
        }
    }

    for certificate in certificates(ca, what)? {
        store
            .add(certificate)
            .map_err(|source| TlsError::Refused { what, source })?;
    }
    Ok(store)
}

fn certificates(text: &[u8], what: &'static str) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let found = CertificateDer::pem_slice_iter(text)
        .collect::<Result<Vec<_>, _>>()
        .map_err(|_| TlsError::Pem { what })?;

    if found.is_empty() {
        Err(TlsError::Empty { what })
    } else {
        Ok(found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_error_has_a_key_whose_line_breaks_were_lost() {
        let joined = "-----BEGIN PRIVATE KEY----- c2VjcmV0 -----END PRIVATE KEY-----\n";
        let identity = ClientIdentity {
            ca: Vec::new(),
            chain: Vec::new(),
            key: Secret::new(joined.to_owned()),
        };

        let of_key = identity.private_key().unwrap_err();
        assert_eq!(format!("{of_key:?}"), r#"Pem { what: "client key" }"#);
        let of_chain = certificates(joined.as_bytes(), "chain").unwrap_err();
        assert_eq!(format!("{of_chain:?}"), r#"Pem { what: "chain" }"#);
    }
}
