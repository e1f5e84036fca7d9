//! Parses certificates and keys in PEM.

use rcgen::{KeyPair, PublicKeyData};
use x509_parser::certificate::X509Certificate;
use x509_parser::pem::Pem;

use super::error::PkiError;

/// The first CERTIFICATE block of `pem`, as DER.
pub(super) fn first_certificate(pem: &str) -> Result<Vec<u8>, PkiError> {
    for block in Pem::iter_from_buffer(pem.as_bytes()) {
        let block = block.map_err(PkiError::DamagedPem)?;
        if block.label == "CERTIFICATE" {
            return Ok(block.contents);
        }
    }
    Err(PkiError::NoCertificate)
}

/// The text of the first CERTIFICATE block, or all of `pem` if there is none.
pub(super) fn first_block(pem: &str) -> &str {
    const END: &str = "-----END CERTIFICATE-----";
    let start = pem.find("-----BEGIN CERTIFICATE-----").unwrap_or_default();
    let end = pem.find(END).map_or(pem.len(), |end| end + END.len());
    pem.get(start..end).unwrap_or(pem)
}

/// All CERTIFICATE blocks of `pem`, as DER. Unreadable blocks are skipped.
pub(super) fn certificates(pem: &str) -> Vec<Vec<u8>> {
    let blocks = Pem::iter_from_buffer(pem.as_bytes()).flatten();
    let certificates = blocks.filter(|block| block.label == "CERTIFICATE");
    certificates.map(|block| block.contents).collect()
}

pub(super) fn certificate(der: &[u8]) -> Result<X509Certificate<'_>, PkiError> {
    match x509_parser::parse_x509_certificate(der) {
        Ok((_, certificate)) => Ok(certificate),
        Err(x509_parser::nom::Err::Error(source) | x509_parser::nom::Err::Failure(source)) => {
            Err(PkiError::DamagedCertificate(source))
        }
        Err(x509_parser::nom::Err::Incomplete(_)) => Err(PkiError::DamagedCertificate(
            x509_parser::error::X509Error::InvalidCertificate,
        )),
    }
}

pub(super) fn private_key(pem: &str) -> Result<KeyPair, PkiError> {
    KeyPair::from_pem(pem).map_err(|_| PkiError::UnreadableKey)
}

/// Whether `key` is the private key of the certificate. Compares only the key bits, because tools encode the algorithm
/// identifiers differently.
pub(super) fn key_belongs_to(key: &KeyPair, certificate: &X509Certificate<'_>) -> bool {
    key.der_bytes() == &*certificate.public_key().subject_public_key.data
}

/// Whether `leaf` names `issuer` and has a valid signature of it. Doesn't check dates.
pub(super) fn is_signed_by(leaf: &X509Certificate<'_>, issuer: &X509Certificate<'_>) -> bool {
    leaf.issuer().as_raw() == issuer.subject().as_raw() && leaf.verify_signature(Some(issuer.public_key())).is_ok()
}

/// Converts an X.509 time. Dates that jiff can't represent become its maximum.
pub(super) fn timestamp(time: x509_parser::time::ASN1Time) -> jiff::Timestamp {
    jiff::Timestamp::from_second(time.timestamp()).unwrap_or(jiff::Timestamp::MAX)
}
