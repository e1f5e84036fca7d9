//! Identifies and checks the certificate chain of a server.

use super::inspect::serial_of;
use super::parse;
use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

/// The serial number of the leaf, a space, and a digest of all certificates. A renewal may change only an issuer, and
/// some CAs give each certificate the same serial number.
pub(crate) fn id(certificates: &[Vec<u8>]) -> Option<String> {
    let serial = serial_of(certificates.first()?).ok()?;
    Some(format!(
        "{serial} {}",
        STANDARD.encode(digest(&SHA256, &certificates.concat()))
    ))
}

pub(crate) fn id_of_pem(chain: &str) -> Option<String> {
    id(&parse::certificates(chain))
}

/// `wanted` is an [`id`], or only the serial number of a certificate that the operator has issued.
pub(crate) fn is_wanted(id: &str, wanted: &str) -> bool {
    id == wanted || id.split(' ').next() == Some(wanted)
}
