//! Logs in with SASL: a password (PLAIN, SCRAM), or a token (OAUTHBEARER).

use super::answer;
use super::connection::Connection;
use super::errors::{BrokerError, ErrorCode, KafkaError, ProtocolFault};
use super::scram;
use super::views::ScramMechanism;
use crate::secret::Secret;
use aws_lc_rs::{constant_time, digest, hmac, rand};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use kafka_protocol::messages::{SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest};
use kafka_protocol::protocol::StrBytes;
use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::time::Duration;

/// Versions of the two requests since Kafka 2.5. Later ones don't exist.
const HANDSHAKE: i16 = 1;
const AUTHENTICATE: i16 = 2;
/// More iterations than any server uses. A hostile server could ask for billions.
const MOST_ITERATIONS: u32 = 1_000_000;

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
    const fn mechanism(&self) -> &'static str {
        match self {
            Self::Plain { .. } => "PLAIN",
            Self::Scram { mechanism, .. } => match mechanism {
                ScramMechanism::Sha256 => "SCRAM-SHA-256",
                ScramMechanism::Sha512 => "SCRAM-SHA-512",
            },
            Self::Token { .. } => "OAUTHBEARER",
        }
    }
}

/// Logs in on a new connection, and returns how long the login lasts if the server limits that. If the server rejects the
/// credentials, the error contains its message.
pub(super) async fn log_in(connection: &Connection, login: &Login) -> Result<Option<Duration>, KafkaError> {
    let api = "SaslHandshake";
    let request = SaslHandshakeRequest::default().with_mechanism(StrBytes::from_static_str(login.mechanism()));
    let body = connection.exchange(api, &request, HANDSHAKE).await?;
    let response = answer::read::<SaslHandshakeRequest>(body, HANDSHAKE)
        .ok_or_else(|| connection.fault(api, ProtocolFault::Undecodable))?;
    let offered: Vec<&str> = response.mechanisms.iter().map(StrBytes::as_str).collect();
    let message = format!("the server offers {}, not {}", offered.join(", "), login.mechanism());
    checked(connection, api, response.error_code, Some(&message))?;
    let last = match login {
        Login::Plain { user, password } => {
            let words = [b"\0", user.as_bytes(), b"\0", password.expose()].concat();
            send(connection, words).await?
        }
        Login::Token { token, extensions } => with_token(connection, token, extensions).await?,
        Login::Scram {
            mechanism,
            user,
            password,
        } => with_scram(connection, *mechanism, user, password).await?,
    };
    let lifetime = u64::try_from(last.session_lifetime_ms).ok();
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
    let words = [
        b"n,,\x01auth=Bearer ",
        token.expose(),
        b"\x01",
        extensions.as_bytes(),
        b"\x01",
    ]
    .concat();
    let response = send(connection, words).await?;
    if !response.auth_bytes.is_empty() {
        let (code, why) = (
            ErrorCode::SASL_AUTHENTICATION_FAILED,
            String::from_utf8_lossy(&response.auth_bytes),
        );
        checked(
            connection,
            "SaslAuthenticate",
            code.0,
            Some(&format!("the token is rejected: {why:.300}")),
        )?;
    }
    Ok(response)
}

async fn send(connection: &Connection, words: Vec<u8>) -> Result<SaslAuthenticateResponse, KafkaError> {
    let api = "SaslAuthenticate";
    let request = SaslAuthenticateRequest::default().with_auth_bytes(words.into());
    let body = connection.exchange(api, &request, AUTHENTICATE).await?;
    let response = answer::read::<SaslAuthenticateRequest>(body, AUTHENTICATE)
        .ok_or_else(|| connection.fault(api, ProtocolFault::Undecodable))?;
    let message = response.error_message.as_ref().map(StrBytes::as_str);
    checked(connection, api, response.error_code, message)?;
    Ok(response)
}

fn checked(connection: &Connection, api: &'static str, code: i16, message: Option<&str>) -> Result<(), KafkaError> {
    BrokerError::check(code, message).map_err(|error| KafkaError::Broker {
        api,
        address: connection.address().to_owned(),
        error,
    })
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
    let first = ScramExchange::begin(user, &STANDARD.encode(random));
    let challenge = send(connection, format!("n,,{}", first.bare).into_bytes()).await?;
    let challenge = std::str::from_utf8(&challenge.auth_bytes).map_err(|_| unreadable())?;
    let answer = first.answer(challenge, mechanism, password).ok_or_else(unreadable)?;
    let proof = send(connection, answer.text.into_bytes()).await?;
    let given = proof
        .auth_bytes
        .strip_prefix(b"v=")
        .and_then(|text| STANDARD.decode(text).ok());
    let given = given.ok_or_else(unreadable)?;
    constant_time::verify_slices_are_equal(&given, &answer.expected).map_err(|_| unreadable())?;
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

    fn answer(&self, challenge: &str, mechanism: ScramMechanism, password: &Secret) -> Option<ScramAnswer> {
        let part = |name: &str| challenge.split(',').find_map(|part| part.strip_prefix(name));
        let nonce = part("r=").filter(|nonce| nonce.starts_with(&self.nonce))?;
        let salt = STANDARD.decode(part("s=")?).ok()?;
        let iterations = part("i=")?.parse::<NonZeroU32>().ok()?;
        let salted =
            (iterations.get() <= MOST_ITERATIONS).then(|| scram::salted(mechanism, password, &salt, iterations))?;
        let end = format!("c=biws,r={nonce}");
        let all = format!("{},{challenge},{end}", self.bare);
        let (with, hash) = match mechanism {
            ScramMechanism::Sha256 => (hmac::HMAC_SHA256, &digest::SHA256),
            ScramMechanism::Sha512 => (hmac::HMAC_SHA512, &digest::SHA512),
        };
        let sign = |key: &[u8], text: &[u8]| hmac::sign(&hmac::Key::new(with, key), text);
        let key = sign(salted.expose(), b"Client Key");
        let stored = digest::digest(hash, key.as_ref());
        let signature = sign(stored.as_ref(), all.as_bytes());
        let proof: Vec<u8> = key
            .as_ref()
            .iter()
            .zip(signature.as_ref())
            .map(|(one, other)| one ^ other)
            .collect();
        let server = sign(salted.expose(), b"Server Key");
        Some(ScramAnswer {
            text: format!("{end},p={}", STANDARD.encode(proof)),
            expected: sign(server.as_ref(), all.as_bytes()).as_ref().to_vec(),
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
            .answer("r=abcdef,s=c2FsdA==,i=4096", ScramMechanism::Sha512, &password)
            .unwrap();
        assert_eq!(answer.text, format!("c=biws,r=abcdef,p={PROOF}"));
        let refused = [
            "r=other,s=c2FsdA==,i=4096",
            "r=abcdef,i=4096",
            "r=abcdef,s=c2FsdA==,i=2000000000",
        ];
        for challenge in refused {
            assert!(
                exchange.answer(challenge, ScramMechanism::Sha512, &password).is_none(),
                "{challenge}"
            );
        }
    }
}
