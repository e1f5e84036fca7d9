//! A file with CAs that a user provides for a trust store.

use super::error::PkiError;
use super::parse;

/// Returns its text if it has certificates, and all are readable.
pub(crate) fn check_trusted_file(text: &str) -> Result<&str, PkiError> {
    // Editors on Windows begin a file with a byte order mark.
    let pem = text.trim_start_matches('\u{feff}');

    parse::first_certificate(pem)?;
    for der in parse::certificates(pem) {
        parse::certificate(&der)?;
    }
    Ok(pem)
}
