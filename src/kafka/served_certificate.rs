//! Reads the certificate that a server presents. The client presents no certificate and sends no request. The result
//! only decides whether a broker must be told again to reload its certificate files.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use super::connection_pool::Dialer;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, aws_lc_rs, verify_tls12_signature, verify_tls13_signature};
use rustls::{ClientConfig, DigitallySignedStruct, Error, SignatureScheme};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

/// The server's own certificate in DER; `None` if the server did not present one within `limit`.
pub async fn certificate(dialer: &dyn Dialer, address: &str, limit: Duration) -> Option<Vec<u8>> {
    let recorder = Arc::new(CertificateRecorder::default());
    // A server that requires a client certificate ends the handshake after it has presented its own, so the handshake's
    // result does not matter.
    let _ = timeout(limit, handshake(dialer, address, Arc::clone(&recorder))).await;
    recorder
        .certificate
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .take()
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
    certificate: Mutex<Option<Vec<u8>>>,
}

impl Default for CertificateRecorder {
    fn default() -> Self {
        Self {
            provider: Arc::new(aws_lc_rs::default_provider()),
            certificate: Mutex::new(None),
        }
    }
}

impl CertificateRecorder {
    /// Stores the certificate if the server has its private key.
    fn record_if_proven(
        &self,
        certificate: &CertificateDer<'_>,
        verdict: Result<HandshakeSignatureValid, Error>,
    ) -> Result<HandshakeSignatureValid, Error> {
        if verdict.is_ok() {
            *self.certificate.lock().unwrap_or_else(PoisonError::into_inner) = Some(certificate.to_vec());
        }
        verdict
    }
}

impl ServerCertVerifier for CertificateRecorder {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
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
        self.record_if_proven(certificate, verdict)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        let verdict = verify_tls13_signature(message, certificate, signed, algorithms);
        self.record_if_proven(certificate, verdict)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
