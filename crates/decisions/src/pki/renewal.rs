//! Decides whether a stored leaf certificate can be kept or must be issued again.
//!
//! | stored leaf | decision |
//! |---|---|
//! | none | `Missing` |
//! | not readable as certificate and key | `Unreadable` |
//! | key of another certificate | `KeyMismatch` |
//! | another issuer, or its signature is invalid | `WrongIssuer` |
//! | another subject, names or usages than requested | `NamesChanged` |
//! | another key algorithm than requested | `AlgorithmChanged` |
//! | starts further in the future than clocks may differ | `NotYetValid` |
//! | issued before a user requested a new one | `Requested` |
//! | in its renewal window, and a new one would be valid for longer | `Expiring` |
//! | otherwise | `Keep` until the renewal window opens |

use super::authority::CertificateAuthority;
use super::inspect::{CertificateFacts, facts};
use super::leaf::LeafRequest;
use super::parse;
use super::validity::{BACKDATE, end_of};
use std::collections::BTreeSet;
use std::time::Duration;
use x509_parser::certificate::X509Certificate;

/// A stored leaf certificate with its key.
#[derive(Clone, Copy, Debug)]
pub struct ExistingLeaf<'a> {
    /// `tls.crt`: the leaf, possibly followed by its chain.
    pub cert_pem: &'a str,
    /// `tls.key`.
    pub key_pem: &'a super::SecretPem,
}

/// When a leaf is renewed although it matches the request.
#[derive(Clone, Copy, Debug, Default)]
pub struct Renewal {
    /// How long before its end.
    pub before: Duration,
    /// Renew halfway through the lifetime. For certificates of Kafka nodes, which may be put into use late: a node with
    /// the former one has the second half of its lifetime to switch.
    pub in_the_middle: bool,
    /// When a user requested a new leaf. A time in the future takes effect at that time.
    pub asked: Option<jiff::Timestamp>,
}

/// What to do with a leaf.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeafDecision {
    /// Keep it; check again at `until`.
    Keep {
        until: jiff::Timestamp,
    },
    Issue {
        reason: IssueReason,
    },
}

/// Why a new leaf is needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
pub enum IssueReason {
    Missing,
    Unreadable,
    KeyMismatch,
    WrongIssuer,
    NamesChanged,
    AlgorithmChanged,
    NotYetValid,
    Requested,
    /// The trusted CAs differ from those stored with the leaf. [`decide`] never returns this, because it knows only the
    /// issuing CA.
    TrustChanged,
    Expiring,
}

/// Decides whether `existing` satisfies `wanted` under `ca`.
///
/// Renewal starts `renewal.before` the end, or up to a tenth of that earlier, so that leaves issued together aren't
/// renewed together. It never starts in the first half of the lifetime: otherwise a `before` longer than the lifetime
/// would cause a new leaf on every call. A leaf that ends with its CA is kept to the end, because a new one wouldn't be
/// valid for longer.
pub fn decide(
    ca: &CertificateAuthority,
    existing: Option<ExistingLeaf<'_>>,
    wanted: &LeafRequest,
    renewal: Renewal,
    now: jiff::Timestamp,
) -> LeafDecision {
    let Some(existing) = existing else {
        return LeafDecision::Issue {
            reason: IssueReason::Missing,
        };
    };

    match accepted_facts(ca, existing, wanted) {
        Ok(facts) => by_time(ca, &facts, wanted, renewal, now),
        Err(reason) => LeafDecision::Issue { reason },
    }
}

/// Facts of the leaf, if everything except its dates matches the request.
fn accepted_facts(
    ca: &CertificateAuthority,
    existing: ExistingLeaf<'_>,
    wanted: &LeafRequest,
) -> Result<CertificateFacts, IssueReason> {
    let der = parse::first_certificate(existing.cert_pem).map_err(|_| IssueReason::Unreadable)?;
    let leaf = parse::certificate(&der).map_err(|_| IssueReason::Unreadable)?;
    let key = parse::private_key(existing.key_pem.expose()).map_err(|_| IssueReason::Unreadable)?;

    if !parse::key_belongs_to(&key, &leaf) {
        return Err(IssueReason::KeyMismatch);
    }
    if !is_issued_by(ca, &leaf) {
        return Err(IssueReason::WrongIssuer);
    }

    let facts = facts(&leaf);
    if !has_wanted_names_and_usages(&facts, wanted) {
        return Err(IssueReason::NamesChanged);
    }
    if facts.public_key == wanted.algorithm.into() {
        Ok(facts)
    } else {
        Err(IssueReason::AlgorithmChanged)
    }
}

fn is_issued_by(ca: &CertificateAuthority, leaf: &X509Certificate<'_>) -> bool {
    ca.certificate()
        .is_ok_and(|authority| parse::is_signed_by(leaf, &authority))
}

fn has_wanted_names_and_usages(facts: &CertificateFacts, wanted: &LeafRequest) -> bool {
    facts.subject_cn == wanted.common_name
        && facts.organisation == wanted.organisation
        && facts.usages == Some(wanted.usages)
        && facts.dns_names.iter().collect::<BTreeSet<_>>() == wanted.dns_names.iter().collect()
        && facts.ip_addresses.iter().collect::<BTreeSet<_>>() == wanted.ip_addresses.iter().collect()
}

fn by_time(
    ca: &CertificateAuthority,
    facts: &CertificateFacts,
    wanted: &LeafRequest,
    renewal: Renewal,
    now: jiff::Timestamp,
) -> LeafDecision {
    if facts.not_before > now {
        return LeafDecision::Issue {
            reason: IssueReason::NotYetValid,
        };
    }
    if is_asked_anew(facts, renewal.asked, now) {
        return LeafDecision::Issue {
            reason: IssueReason::Requested,
        };
    }

    let until = renewal_time(facts, renewal);
    let renewed_end = end_of(now, wanted.lifetime, Some(ca.facts().not_after));
    let would_live_longer = renewed_end.is_some_and(|end| end.as_second() > facts.not_after.as_second());
    let until = if now < until {
        until
    } else if would_live_longer || facts.not_after <= now {
        return LeafDecision::Issue {
            reason: IssueReason::Expiring,
        };
    } else {
        facts.not_after
    };

    // A request with a time in the future takes effect at that time.
    let asked = renewal.asked.filter(|asked| *asked > now);
    LeafDecision::Keep {
        until: asked.map_or(until, |asked| until.min(asked)),
    }
}

/// Whether a new certificate was requested since this one was issued. Compares whole seconds, as certificates store no
/// fractions.
pub(crate) fn is_asked_anew(facts: &CertificateFacts, asked: Option<jiff::Timestamp>, now: jiff::Timestamp) -> bool {
    asked.is_some_and(|asked| asked <= now && made_at(facts).as_second() < asked.as_second())
}

/// When the certificate was issued.
pub(crate) fn made_at(facts: &CertificateFacts) -> jiff::Timestamp {
    let made = facts.not_before.checked_add(BACKDATE);
    made.unwrap_or(facts.not_before).min(facts.not_after)
}

/// `renewal.before` the end or a little earlier, but never in the first half of the lifetime.
fn renewal_time(facts: &CertificateFacts, renewal: Renewal) -> jiff::Timestamp {
    let made = made_at(facts);
    let half_life = facts.not_after.duration_since(made).as_secs() / 2;
    let middle = made
        .checked_add(jiff::SignedDuration::from_secs(half_life))
        .unwrap_or(facts.not_after);
    if renewal.in_the_middle {
        return middle;
    }

    let before = renewal.before + renewal.before.mul_f64(spread(&facts.serial_hex) / 10.0);
    let start = facts.not_after.checked_sub(before);
    start.map_or(middle, |start| start.max(middle))
}

/// A number from 0 to 1, derived from the random serial number.
fn spread(serial_hex: &str) -> f64 {
    let last = serial_hex.get(serial_hex.len().saturating_sub(4)..).unwrap_or_default();
    u16::from_str_radix(last, 16).map_or(0.0, |value| f64::from(value) / f64::from(u16::MAX))
}
