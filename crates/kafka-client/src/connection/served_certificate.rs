//! Reads the certificate that a server presents. The client presents no certificate and sends no request. The result
//! only decides whether a broker must be told again to reload its certificate files.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use super::pool::Dialer;
use crate::mutex::lock;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, aws_lc_rs, verify_tls12_signature, verify_tls13_signature};
use rustls::{ClientConfig, DigitallySignedStruct, Error, SignatureScheme};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

/// All certificates that the server presents, in DER, its own first. `None` if it presented none within `limit`.
pub async fn chain(dialer: &dyn Dialer, address: &str, limit: Duration) -> Option<Vec<Vec<u8>>> {
    let recorder = Arc::new(CertificateRecorder::default());
    // A server that requires a client certificate ends the handshake after it has presented its own, so the handshake's
    // result does not matter.
    let _ = timeout(limit, handshake(dialer, address, Arc::clone(&recorder))).await;

    let Presented { chain, is_proven } = std::mem::take(&mut *recorder.presented());
    is_proven.then_some(chain)
}

async fn handshake(dialer: &dyn Dialer, address: &str, recorder: Arc<CertificateRecorder>) -> Option<()> {
    let config = ClientConfig::builder_with_provider(Arc::clone(&recorder.provider))
        .with_safe_default_protocol_versions()
        .ok()?
        .dangerous()
        .with_custom_certificate_verifier(recorder)
        .with_no_client_auth();

    let tcp = dialer.dial(address).await.ok()?;
    let name = ServerName::try_from("kafka").ok()?;
    TlsConnector::from(Arc::new(config)).connect(name, tcp).await.ok()?;
    Some(())
}

/// Accepts any certificate and stores it. The signature in the handshake proves that the server has the private key.
#[derive(Debug)]
struct CertificateRecorder {
    provider: Arc<CryptoProvider>,
    presented: Mutex<Presented>,
}

#[derive(Debug, Default)]
struct Presented {
    chain: Vec<Vec<u8>>,
    is_proven: bool,
}

impl Default for CertificateRecorder {
    fn default() -> Self {
        Self {
            provider: Arc::new(aws_lc_rs::default_provider()),
            presented: Mutex::default(),
        }
    }
}

impl CertificateRecorder {
    fn presented(&self) -> MutexGuard<'_, Presented> {
        lock(&self.presented)
    }
}

impl ServerCertVerifier for CertificateRecorder {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        issuers: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.presented().chain = std::iter::once(leaf).chain(issuers).map(|der| der.to_vec()).collect();
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        let verdict = verify_tls12_signature(message, certificate, signed, algorithms);
        self.presented().is_proven = verdict.is_ok();
        verdict
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        let verdict = verify_tls13_signature(message, certificate, signed, algorithms);
        self.presented().is_proven = verdict.is_ok();
        verdict
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
