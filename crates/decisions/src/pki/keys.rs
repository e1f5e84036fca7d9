//! Generates private keys and serial numbers.

use super::error::PkiError;
use productionkafka_api::KeyAlgorithm;
use rcgen::{KeyPair, RsaKeySize, SerialNumber};

pub(crate) fn generate_key(algorithm: KeyAlgorithm) -> Result<KeyPair, PkiError> {
    match algorithm {
        KeyAlgorithm::EcdsaP256 => KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256),
        KeyAlgorithm::EcdsaP384 => KeyPair::generate_for(&rcgen::PKCS_ECDSA_P384_SHA384),
        KeyAlgorithm::Rsa3072 => KeyPair::generate_rsa_for(&rcgen::PKCS_RSA_SHA256, RsaKeySize::_3072),
        KeyAlgorithm::Rsa4096 => KeyPair::generate_rsa_for(&rcgen::PKCS_RSA_SHA256, RsaKeySize::_4096),
    }
    .map_err(|source| PkiError::GenerateKey {
        algorithm: algorithm.into(),
        source,
    })
}

/// A positive random 128-bit serial number. RFC 5280 §4.1.2.2 allows up to 20 octets; the CA/Browser Forum requires 64
/// random bits.
pub(crate) fn random_serial() -> Result<SerialNumber, PkiError> {
    let mut bytes = [0_u8; 16];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| PkiError::GenerateSerial)?;

    // The first bit is the sign. The second is set so that the number always has 16 octets.
    let [first, ..] = &mut bytes;
    *first = (*first & 0x7f) | 0x40;
    Ok(SerialNumber::from_slice(&bytes))
}
