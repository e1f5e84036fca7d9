//! What the decision about a user's credentials is based on. It draws no random value and creates no key: it asks for
//! them with [`Undecided`].

use super::password_from::Source;
use super::stored_credentials::StoredCredentials;
use crate::model::quantities;
use crate::pki::{CertificateAuthority, Leaf, LeafRequest};
use crate::planner::users::credentials::credential_rotation::{Facts, Phase};
use crate::planner::users::foreign_access::Others;
use crate::planner::users::input::ClusterFacts;
use jiff::Timestamp;
use productionkafka_api::{KafkaUser, UserAuthenticationType};
use productionkafka_kafka_client::ScramCredential;
use std::time::Duration;

pub struct CredentialsInput<'a> {
    pub user: &'a KafkaUser,
    pub facts: ClusterFacts<'a>,
    /// `None` until every broker has the user's listener.
    pub endpoint: Option<Endpoint>,
    /// The clients CA, unless it's lost or has expired.
    pub signer: Option<&'a CertificateAuthority>,
    /// Why CAs are lost.
    pub ca_problems: Vec<&'a str>,
    pub existing: &'a ExistingCredentials,
    pub observed: &'a ObservedUser,
    /// Number of the last certificate of a deleted user with this name, while that certificate may be valid.
    pub deleted_generation: Option<u32>,
    pub now: Timestamp,
}

impl CredentialsInput<'_> {
    pub fn rotation_facts(&self) -> Facts<'_> {
        Facts {
            request: rotation_request(self.user),
            other_password: false,
            in_place_since: self.observed.in_place_since,
            overlap: rotation_overlap(self.user),
            now: self.now,
        }
    }
}

/// How applications reach the user's listener.
pub struct Endpoint {
    pub bootstrap: String,
    /// The CA certificates that they must trust; `None` if the cluster CA is lost.
    pub authority: Option<String>,
    /// They trust the CAs of their system.
    pub is_public: bool,
}

/// The user's credentials that exist already.
pub struct ExistingCredentials {
    /// Those in its own Secret.
    pub stored: Option<StoredCredentials>,
    pub source: Source,
}

/// The last observation of a user in Kafka.
#[derive(Default)]
pub struct ObservedUser {
    /// Since when Kafka has been observed to have everything that the current phase of the rotation needs.
    pub in_place_since: Option<Timestamp>,
    /// What Kafka had before the operator managed the user; `None` if the operator manages it already.
    pub before: Option<Others>,
    /// The user's credentials in Kafka. Their iteration counts show the password that each of them holds.
    pub credentials: Vec<ScramCredential>,
}

impl ObservedUser {
    /// Whether the user logs in with a password, and Kafka has one.
    pub fn has_password(&self, user: &KafkaUser) -> bool {
        user.spec.authentication.kind == UserAuthenticationType::ScramSha512 && !self.credentials.is_empty()
    }

    /// Whether Kafka had that password before the operator managed the user.
    pub fn is_adopted(&self, user: &KafkaUser) -> bool {
        self.before.is_some() && self.has_password(user)
    }

    pub fn iterations(&self) -> Vec<u32> {
        self.credentials
            .iter()
            .filter_map(|credential| u32::try_from(credential.iterations).ok())
            .collect()
    }
}

/// How long old credentials stay valid during a rotation; a day unless the spec says otherwise. A mistake in that field
/// must not end an overlap early.
pub fn rotation_overlap(user: &KafkaUser) -> Duration {
    const DAY: Duration = Duration::from_hours(24);
    const UNTIL_CORRECTED: Duration = Duration::from_hours(366 * 24);

    let given = user.spec.authentication.rotation.as_ref();
    given.map_or(DAY, |rotation| {
        quantities::duration(&rotation.overlap).unwrap_or(UNTIL_CORRECTED)
    })
}

/// `spec.authentication.rotation.request`.
pub fn rotation_request(user: &KafkaUser) -> Option<&str> {
    user.spec.authentication.rotation.as_ref()?.request.as_deref()
}

/// Why there is no decision. The caller adds what is needed to the [`Supplies`], and asks again.
pub enum Undecided {
    NeedsRandomText,
    NeedsRandomNumber,
    NeedsCertificate(Box<Issuance>),
}

/// A certificate to issue, with a new key.
pub struct Issuance {
    pub ca: CertificateAuthority,
    pub request: LeafRequest,
}

/// What the decision has asked for. It needs at most one of each.
#[derive(Default)]
pub struct Supplies {
    pub random_text: Option<String>,
    pub random_number: Option<u16>,
    pub certificate: Option<Leaf>,
}

/// The credentials to store.
pub struct NextCredentials {
    pub credentials: StoredCredentials,
    /// The phase of a rotation that begins with them.
    pub entered_phase: Option<Phase>,
}
