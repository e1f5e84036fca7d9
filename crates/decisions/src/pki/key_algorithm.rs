//! Algorithms of the keys in certificates.

use productionkafka_api::KeyAlgorithm;

/// Public key type with its size.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
pub enum PublicKeyAlgorithm {
    #[strum(to_string = "ECDSA P-256")]
    EcdsaP256,
    #[strum(to_string = "ECDSA P-384")]
    EcdsaP384,
    #[strum(to_string = "ECDSA P-521")]
    EcdsaP521,
    Ed25519,
    #[strum(to_string = "RSA {bits}")]
    Rsa {
        bits: usize,
    },
    #[strum(to_string = "unknown")]
    Other,
}

impl From<KeyAlgorithm> for PublicKeyAlgorithm {
    fn from(algorithm: KeyAlgorithm) -> Self {
        match algorithm {
            KeyAlgorithm::EcdsaP256 => Self::EcdsaP256,
            KeyAlgorithm::EcdsaP384 => Self::EcdsaP384,
            KeyAlgorithm::Rsa3072 => Self::Rsa { bits: 3072 },
            KeyAlgorithm::Rsa4096 => Self::Rsa { bits: 4096 },
        }
    }
}
