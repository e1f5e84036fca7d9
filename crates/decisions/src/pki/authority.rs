//! Creates a certificate authority (CA), or loads one from a Secret.
//!
//! A loaded CA is checked before it signs anything: CA flag, keyCertSign and matching key. Its expiry is checked where
//! the time is known, in `leaf::issue` and by the caller.

use super::error::PkiError;
use super::inspect::{CertificateFacts, facts};
use super::validity::{OutOfRange, set_validity};
use super::{KeyAlgorithm, keys, parse};
use productionkafka_kafka_client::secret::SecretPem;
use rcgen::{BasicConstraints, CertificateParams, DistinguishedName, DnType, IsCa, Issuer, KeyPair, KeyUsagePurpose};
use std::time::Duration;
use x509_parser::asn1_rs::Tag;
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::ParsedExtension;

/// Name, lifetime and key algorithm of a new CA.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuthorityRequest {
    pub common_name: String,
    pub organisation: Option<String>,
    pub algorithm: KeyAlgorithm,
    pub lifetime: Duration,
}

/// A CA certificate with its private key.
#[derive(Clone, Debug)]
pub struct CertificateAuthority {
    cert_pem: String,
    key_pem: SecretPem,
    der: Vec<u8>,
    facts: CertificateFacts,
}

impl CertificateAuthority {
    /// Creates a self-signed CA that may sign only leaf certificates (path length 0) and certificate revocation lists.
    pub fn generate(request: &AuthorityRequest, now: jiff::Timestamp) -> Result<Self, PkiError> {
        let common_name = &request.common_name;
        if common_name.is_empty() {
            return Err(PkiError::EmptyCommonName);
        }
        Self::self_signed_with_key(&keys::generate_key(request.algorithm)?, None, request, now)
    }

    /// A new certificate for the same name and key that ends later. Clients that trust the former certificate trust
    /// everything signed under the new one.
    pub fn renewed(&self, lifetime: Duration, now: jiff::Timestamp) -> Result<Self, PkiError> {
        let request = AuthorityRequest {
            common_name: self.facts.subject_cn.clone(),
            organisation: self.facts.organisation.clone(),
            // Not used: the existing key is kept.
            algorithm: KeyAlgorithm::default(),
            lifetime,
        };

        // OpenSSL finds the issuer of a certificate by this identifier, so clients with the former certificate need the same.
        let key_id = self
            .certificate()?
            .iter_extensions()
            .find_map(|extension| match extension.parsed_extension() {
                ParsedExtension::SubjectKeyIdentifier(id) => Some(id.0.to_vec()),
                _ => None,
            });
        Self::self_signed_with_key(&parse::private_key(self.key_pem.expose())?, key_id, &request, now)
    }

    /// Whether [`Self::renewed`] gives a certificate with the same name, issuer and constraints.
    pub(crate) fn is_renewable(&self) -> bool {
        let Ok(certificate) = self.certificate() else {
            return false;
        };
        let subject = certificate.subject();
        let organisation = self
            .facts
            .organisation
            .as_ref()
            .map_or_default(|name| format!("O={name}, "));

        subject == certificate.issuer()
            && subject.to_string() == format!("{organisation}CN={}", self.facts.subject_cn)
            && subject
                .iter_attributes()
                .all(|attribute| attribute.attr_value().tag() == Tag::Utf8String)
            && !self.has_name_constraints()
    }

    fn self_signed_with_key(
        key: &KeyPair,
        key_id: Option<Vec<u8>>,
        request: &AuthorityRequest,
        now: jiff::Timestamp,
    ) -> Result<Self, PkiError> {
        let common_name = &request.common_name;
        let mut params = CertificateParams::default();
        set_validity(&mut params, now, request.lifetime, None).map_err(|OutOfRange| PkiError::ValidityOutOfRange {
            common_name: common_name.clone(),
        })?;
        params.serial_number = Some(keys::random_serial()?);
        params.distinguished_name = distinguished_name(request.organisation.as_deref(), common_name);
        if let Some(id) = key_id {
            params.key_identifier_method = rcgen::KeyIdMethod::PreSpecified(id);
        }
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];

        let sign_error = |source| PkiError::Sign {
            common_name: common_name.clone(),
            source,
        };
        let certificate = params.self_signed(key).map_err(sign_error)?;
        Self::from_pem(&certificate.pem(), &key.serialize_pem())
    }

    /// Loads the `ca.crt` and `ca.key` of a Secret. If `cert_pem` contains several certificates, the first is the
    /// signer, and all are appended to the chain of every leaf.
    pub fn from_pem(cert_pem: &str, key_pem: &str) -> Result<Self, PkiError> {
        let der = parse::first_certificate(cert_pem)?;
        let key = parse::private_key(key_pem)?;
        let certificate = parse::certificate(&der)?;
        let subject = certificate.subject().to_string();

        if !may_sign_certificates(&certificate) {
            return Err(PkiError::NotAnAuthority { subject });
        }
        if !parse::key_belongs_to(&key, &certificate) {
            return Err(PkiError::AuthorityKeyMismatch { subject });
        }

        let facts = facts(&certificate);
        Issuer::from_ca_cert_der(&der.as_slice().into(), &key)
            .map_err(|source| PkiError::UnusableAuthority { subject, source })?;

        Ok(Self {
            cert_pem: with_final_newline(cert_pem),
            key_pem: SecretPem::new(key_pem),
            der,
            facts,
        })
    }

    /// The CA certificate alone, in PEM. Trust only this one: trusting its issuer as well would trust all CAs of that
    /// issuer.
    pub fn own_pem(&self) -> String {
        with_final_newline(parse::first_block(&self.cert_pem))
    }

    /// The CA certificate with its chain, in PEM. Some applications accept only a chain that ends at a root.
    pub fn cert_pem(&self) -> &str {
        &self.cert_pem
    }

    /// The private key in PEM (PKCS#8).
    pub fn key_pem(&self) -> &SecretPem {
        &self.key_pem
    }

    pub fn facts(&self) -> &CertificateFacts {
        &self.facts
    }

    /// An expired CA can't sign, and all that it has signed has expired with it.
    pub(crate) fn has_expired(&self, now: jiff::Timestamp) -> bool {
        self.facts.not_after <= now
    }

    /// Whether a certificate of its chain restricts the names that it may sign.
    pub fn has_name_constraints(&self) -> bool {
        let restricts = |der: &Vec<u8>| {
            parse::certificate(der).is_ok_and(|certificate| !matches!(certificate.name_constraints(), Ok(None)))
        };
        parse::certificates(&self.cert_pem).iter().any(restricts)
    }

    pub(super) fn issuer(&self) -> Result<Issuer<'static, KeyPair>, PkiError> {
        let key = parse::private_key(self.key_pem.expose())?;
        Issuer::from_ca_cert_der(&self.der.as_slice().into(), key).map_err(|source| PkiError::UnusableAuthority {
            subject: self.facts.subject_cn.clone(),
            source,
        })
    }

    pub(super) fn certificate(&self) -> Result<X509Certificate<'_>, PkiError> {
        parse::certificate(&self.der)
    }
}

/// A subject with O before CN in DER. Java reverses the order when it prints the name (RFC 2253), as `CN=…,O=…`.
pub(super) fn distinguished_name(organisation: Option<&str>, common_name: &str) -> DistinguishedName {
    let mut name = DistinguishedName::new();
    if let Some(organisation) = organisation {
        name.push(DnType::OrganizationName, organisation);
    }
    name.push(DnType::CommonName, common_name);
    name
}

fn may_sign_certificates(certificate: &X509Certificate<'_>) -> bool {
    // RFC 5280 §4.2.1.3: without this extension the key may be used for anything.
    let key_usage_allows = match certificate.key_usage() {
        Ok(Some(usage)) => usage.value.key_cert_sign(),
        Ok(None) => true,
        Err(_) => false,
    };
    certificate.is_ca() && key_usage_allows
}

fn with_final_newline(pem: &str) -> String {
    format!("{}\n", pem.trim_end())
}
