//! Logs in with SASL: a password (PLAIN, SCRAM), or a token (OAUTHBEARER).

use super::{Connection, answer};
use crate::errors::{BrokerError, ErrorCode, KafkaError, ProtocolFault};
use crate::secret::Secret;
use crate::users::scram;
use crate::views::ScramMechanism;
use aws_lc_rs::{constant_time, digest, hmac, rand};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use kafka_protocol::messages::{SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest};
use kafka_protocol::protocol::StrBytes;
use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::time::Duration;

/// Versions of the two requests since Kafka 2.5. Later ones don't exist.
const HANDSHAKE_VERSION: i16 = 1;
const AUTHENTICATE_VERSION: i16 = 2;
/// More iterations than any server uses. A hostile server could ask for billions.
const MAX_ITERATIONS: u32 = 1_000_000;

/// What a client logs in with.
#[derive(Clone, Debug)]
pub enum Login {
    Plain {
        user: String,
        password: Secret,
    },
    Scram {
        mechanism: ScramMechanism,
        user: String,
        password: Secret,
    },
    Token {
        token: Secret,
        /// Passed to the broker with the token (KIP-342).
        extensions: BTreeMap<String, String>,
    },
}

impl Login {
    fn mechanism(&self) -> &'static str {
        match self {
            Self::Plain { .. } => "PLAIN",
            Self::Scram { mechanism, .. } => mechanism.into(),
            Self::Token { .. } => "OAUTHBEARER",
        }
    }
}

/// Logs in on a new connection, and returns how long the login lasts if the server limits that. If the server rejects
/// the credentials, the error contains its message.
pub(crate) async fn log_in(connection: &Connection, login: &Login) -> Result<Option<Duration>, KafkaError> {
    let api = "SaslHandshake";
    let request = SaslHandshakeRequest::default().with_mechanism(StrBytes::from_static_str(login.mechanism()));
    let body = connection.exchange(api, &request, HANDSHAKE_VERSION).await?;
    let response = answer::read::<SaslHandshakeRequest>(body, HANDSHAKE_VERSION)
        .ok_or_else(|| connection.fault(api, ProtocolFault::Undecodable))?;

    let offered: Vec<&str> = response.mechanisms.iter().map(StrBytes::as_str).collect();
    let message = format!("the server offers {}, not {}", offered.join(", "), login.mechanism());
    checked(connection, api, response.error_code, Some(&message))?;

    let last_response = match login {
        Login::Plain { user, password } => {
            let auth_bytes = [b"\0", user.as_bytes(), b"\0", password.expose()].concat();
            send(connection, auth_bytes).await?
        }
        Login::Token { token, extensions } => with_token(connection, token, extensions).await?,
        Login::Scram {
            mechanism,
            user,
            password,
        } => with_scram(connection, *mechanism, user, password).await?,
    };

    let lifetime = u64::try_from(last_response.session_lifetime_ms).ok();
    Ok(lifetime.filter(|millis| *millis > 0).map(Duration::from_millis))
}

/// The message of RFC 7628. A server that rejects the token says why in an ordinary response.
async fn with_token(
    connection: &Connection,
    token: &Secret,
    extensions: &BTreeMap<String, String>,
) -> Result<SaslAuthenticateResponse, KafkaError> {
    let extensions = extensions.iter().map(|(name, value)| format!("{name}={value}\x01"));
    let extensions: String = extensions.collect();
    let auth_bytes = [
        b"n,,\x01auth=Bearer ",
        token.expose(),
        b"\x01",
        extensions.as_bytes(),
        b"\x01",
    ]
    .concat();

    let response = send(connection, auth_bytes).await?;
    if !response.auth_bytes.is_empty() {
        let why = String::from_utf8_lossy(&response.auth_bytes);
        let message = format!("the token is rejected: {why:.300}");
        let code = ErrorCode::SASL_AUTHENTICATION_FAILED;
        checked(connection, "SaslAuthenticate", code.0, Some(&message))?;
    }
    Ok(response)
}

async fn send(connection: &Connection, auth_bytes: Vec<u8>) -> Result<SaslAuthenticateResponse, KafkaError> {
    let api = "SaslAuthenticate";
    let request = SaslAuthenticateRequest::default().with_auth_bytes(auth_bytes.into());
    let body = connection.exchange(api, &request, AUTHENTICATE_VERSION).await?;
    let response = answer::read::<SaslAuthenticateRequest>(body, AUTHENTICATE_VERSION)
        .ok_or_else(|| connection.fault(api, ProtocolFault::Undecodable))?;

    let message = response.error_message.as_ref().map(StrBytes::as_str);
    checked(connection, api, response.error_code, message)?;
    Ok(response)
}

fn checked(connection: &Connection, api: &'static str, code: i16, message: Option<&str>) -> Result<(), KafkaError> {
    BrokerError::check(code, message).map_err(|error| connection.rejection(api, error))
}

/// The messages of RFC 5802. The client also checks that the server knows the password.
async fn with_scram(
    connection: &Connection,
    mechanism: ScramMechanism,
    user: &str,
    password: &Secret,
) -> Result<SaslAuthenticateResponse, KafkaError> {
    let unreadable = || connection.fault("SaslAuthenticate", ProtocolFault::Undecodable);

    let mut random = [0_u8; 24];
    rand::fill(&mut random).map_err(|_| unreadable())?;
    let exchange = ScramExchange::begin(user, &STANDARD.encode(random));
    let challenge = send(connection, format!("n,,{}", exchange.bare).into_bytes()).await?;

    let challenge = std::str::from_utf8(&challenge.auth_bytes).map_err(|_| unreadable())?;
    let answer = exchange
        .answer_challenge(challenge, mechanism, password)
        .ok_or_else(unreadable)?;
    let proof = send(connection, answer.text.into_bytes()).await?;

    let server_signature = proof
        .auth_bytes
        .strip_prefix(b"v=")
        .and_then(|text| STANDARD.decode(text).ok());
    let server_signature = server_signature.ok_or_else(unreadable)?;
    constant_time::verify_slices_are_equal(&server_signature, &answer.expected).map_err(|_| unreadable())?;
    Ok(proof)
}

struct ScramExchange {
    nonce: String,
    /// The first message without its GS2 header.
    bare: String,
}

struct ScramAnswer {
    text: String,
    /// The server's signature, if it knows the password.
    expected: Vec<u8>,
}

impl ScramExchange {
    fn begin(user: &str, nonce: &str) -> Self {
        let user = user.replace('=', "=3D").replace(',', "=2C");
        Self {
            nonce: nonce.to_owned(),
            bare: format!("n={user},r={nonce}"),
        }
    }

    fn answer_challenge(&self, challenge: &str, mechanism: ScramMechanism, password: &Secret) -> Option<ScramAnswer> {
        let part = |name: &str| challenge.split(',').find_map(|part| part.strip_prefix(name));
        let nonce = part("r=").filter(|nonce| nonce.starts_with(&self.nonce))?;
        let salt = STANDARD.decode(part("s=")?).ok()?;
        let iterations = part("i=")?.parse::<NonZeroU32>().ok()?;
        if iterations.get() > MAX_ITERATIONS {
            return None;
        }

        let salted = scram::salted(mechanism, password, &salt, iterations);
        // `biws` is the GS2 header `n,,` in base64.
        let without_proof = format!("c=biws,r={nonce}");
        let auth_message = format!("{},{challenge},{without_proof}", self.bare);

        let (algorithm, hash) = match mechanism {
            ScramMechanism::Sha256 => (hmac::HMAC_SHA256, &digest::SHA256),
            ScramMechanism::Sha512 => (hmac::HMAC_SHA512, &digest::SHA512),
        };
        let sign = |key: &[u8], text: &[u8]| hmac::sign(&hmac::Key::new(algorithm, key), text);

        let client_key = sign(salted.expose(), b"Client Key");
        let stored_key = digest::digest(hash, client_key.as_ref());
        let signature = sign(stored_key.as_ref(), auth_message.as_bytes());
        let proof: Vec<u8> = client_key
            .as_ref()
            .iter()
            .zip(signature.as_ref())
            .map(|(key_byte, signature_byte)| key_byte ^ signature_byte)
            .collect();

        let server_key = sign(salted.expose(), b"Server Key");
        Some(ScramAnswer {
            text: format!("{without_proof},p={}", STANDARD.encode(proof)),
            expected: sign(server_key.as_ref(), auth_message.as_bytes()).as_ref().to_vec(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Computed with Python's `hashlib` and `hmac` from the same messages.
    const PROOF: &str = "g+nbMaP0i3r+lJJvG1RRZ/X8QU8Pxd1YBa6kV2WdMvUg3SRK159dTrCde6Dq\
        S1o7NYdSCvs2gUbnwaCD3cQGzw==";

    #[test]
    fn a_scram_challenge_is_answered_as_in_rfc_5802() {
        let exchange = ScramExchange::begin("a=b,c", "abc");
        assert_eq!(exchange.bare, "n=a=3Db=2Cc,r=abc");
        let password = Secret::new("pencil");
        let answer = exchange
            .answer_challenge("r=abcdef,s=c2FsdA==,i=4096", ScramMechanism::Sha512, &password)
            .unwrap();
        assert_eq!(answer.text, format!("c=biws,r=abcdef,p={PROOF}"));

        let rejected = [
            "r=other,s=c2FsdA==,i=4096",
            "r=abcdef,i=4096",
            "r=abcdef,s=c2FsdA==,i=2000000000",
        ];
        for challenge in rejected {
            assert!(
                exchange
                    .answer_challenge(challenge, ScramMechanism::Sha512, &password)
                    .is_none(),
                "{challenge}"
            );
        }
    }
}
