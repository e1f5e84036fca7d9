//! Certificates of users, signed by the clients CA. They're kept while they're valid, and reissued otherwise.

use super::credentials_input::{CredentialsInput, Issuance, NextCredentials, Supplies, Undecided, rotation_request};
use super::stored_credentials::{CERTIFICATE, KEY, SecretTexts, StoredCredentials};
use crate::pki::{self, ExistingLeaf, LeafDecision, LeafRequest, Renewal, SecretPem, Usages};
use crate::planner::users::credentials::credential_rotation::{Rotation, principal_name};
use crate::planner::users::principals::reported_generation;
use jiff::Timestamp;
use kube::ResourceExt;

/// Keeps or renews the certificate, and continues its rotation. Returns `None` if there is no certificate and the
/// clients CA can't sign one.
pub fn next_certificate(
    input: &CredentialsInput<'_>,
    supplies: &Supplies,
) -> Result<Option<NextCredentials>, Undecided> {
    let user = input.user;
    let stored = input.existing.stored.as_ref();
    let mut rotation = match stored {
        Some(stored) => stored.rotation.clone(),
        // The Secret is lost. The user keeps the number of its last certificate, because earlier names have no ACLs.
        None => Rotation {
            generation: reported_generation(user),
            ..Rotation::first(rotation_request(user), input.now)
        },
    };

    // A deleted user of this name may have had certificates that are still valid. The new user doesn't get their names,
    // even if its Secret is that of the deleted user: others may have the key in it.
    let mut entered_phase = None;
    if let Some(later) = input
        .deleted_generation
        .and_then(|last| rotation.after(last, input.now))
    {
        rotation = later;
    } else if stored.is_some()
        && let Some(next) = rotation.next(&input.rotation_facts())
    {
        entered_phase = Some(next.phase);
        rotation = next;
    }

    let name = principal_name(&user.name_any(), rotation.generation);
    Ok(user_leaf(input, name, supplies)?.map(|leaf| NextCredentials {
        credentials: StoredCredentials {
            texts: SecretTexts::of([(CERTIFICATE, leaf.certificate.to_owned()), (KEY, leaf.key.to_owned())]),
            rotation,
            until: Some(leaf.until),
            partitioner: None,
        },
        entered_phase,
    }))
}

/// A user's certificate and its key.
struct UserLeaf<'a> {
    certificate: &'a str,
    key: &'a str,
    /// When the certificate must be checked again.
    until: Timestamp,
}

/// Returns the certificate with this name. The one in the user's Secret is kept as it is while the clients CA is lost
/// or has expired. `None`: there is no certificate, and none can be issued.
fn user_leaf<'a>(
    input: &CredentialsInput<'a>,
    name: String,
    supplies: &'a Supplies,
) -> Result<Option<UserLeaf<'a>>, Undecided> {
    let now = input.now;
    let stored = input.existing.stored.as_ref();
    let stored = stored.and_then(|stored| stored.text(CERTIFICATE).zip(stored.text(KEY)));
    let Some(ca) = input.signer else {
        return Ok(stored.map(|(certificate, key)| UserLeaf {
            certificate,
            key,
            until: now,
        }));
    };

    let security = &input.facts.cluster.security;
    let request = LeafRequest {
        common_name: name,
        organisation: None,
        dns_names: Vec::new(),
        ip_addresses: Vec::new(),
        usages: Usages::Client,
        algorithm: security.key_algorithm,
        lifetime: security.leaf_lifetime,
    };
    let renewal = Renewal {
        before: security.renew_before,
        ..Renewal::default()
    };
    let judge = |cert_pem: &str, key: &str| {
        let key_pem = &SecretPem::new(key);
        pki::decide(ca, Some(ExistingLeaf { cert_pem, key_pem }), &request, renewal, now)
    };

    if let Some((certificate, key)) = stored
        && let LeafDecision::Keep { until } = judge(certificate, key)
    {
        return Ok(Some(UserLeaf {
            certificate,
            key,
            until,
        }));
    }

    let Some(issued) = &supplies.certificate else {
        let ca = ca.clone();
        return Err(Undecided::NeedsCertificate(Box::new(Issuance { ca, request })));
    };
    let certificate = issued.cert_pem.as_str();
    let key = issued.key_pem.expose();
    let until = match judge(certificate, key) {
        LeafDecision::Keep { until } => until,
        LeafDecision::Issue { .. } => now,
    };

    Ok(Some(UserLeaf {
        certificate,
        key,
        until,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pki::{AuthorityRequest, CertificateAuthority, KeyAlgorithm};
    use crate::planner::users::tests::{World, at, login, user};
    use serde_json::json;
    use std::time::Duration;

    #[test]
    fn a_certificate_is_kept_unless_a_deleted_user_has_had_its_name() {
        let request = AuthorityRequest {
            common_name: "clients".into(),
            organisation: None,
            algorithm: KeyAlgorithm::EcdsaP256,
            lifetime: Duration::from_hours(100_000),
        };
        let now = at(1_800_000_000);
        let ca = CertificateAuthority::generate(&request, now).unwrap();
        let app = user("app", &login(&json!({"type": "Mtls"})));
        let mut world = World::empty();

        // One after the other: the last certificate of a deleted user, and the name in the one that is issued.
        for (deleted_generation, expected) in [
            (None, Some("app")),
            (None, None),
            (Some(2), Some("app~3")),
            (Some(2), None),
        ] {
            let input = CredentialsInput {
                signer: Some(&ca),
                deleted_generation,
                now,
                ..world.credentials_input(&app)
            };

            let mut supplies = Supplies::default();
            let mut issued_name = None;
            if let Err(Undecided::NeedsCertificate(issuance)) = next_certificate(&input, &supplies) {
                supplies.certificate = Some(pki::issue(&issuance.ca, &issuance.request, now).unwrap());
                issued_name = Some(issuance.request.common_name);
            }
            assert_eq!(issued_name.as_deref(), expected);

            let next = next_certificate(&input, &supplies).ok().flatten().unwrap();
            world.existing.stored = Some(next.credentials);
        }

        let without_ca = next_certificate(&world.credentials_input(&app), &Supplies::default());
        assert!(matches!(without_ca, Ok(Some(_))));
    }
}
