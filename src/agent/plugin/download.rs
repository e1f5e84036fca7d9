//! Downloads a file, and checks its SHA-512. The checksum is what proves the content, so plain HTTP is safe, too.

use super::error::{LARGEST, Problem};
use aws_lc_rs::digest::{Context, SHA512};
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;
use ureq::tls::{PemItem, RootCerts, TlsConfig, parse_pem};

#[derive(Clone, Debug)]
pub struct Archive {
    sha512: String,
    url: String,
}

impl FromStr for Archive {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (sha512, url) = text.split_once('=').ok_or("write SHA512=URL")?;
        Ok(Self {
            sha512: sha512.to_ascii_lowercase(),
            url: url.to_owned(),
        })
    }
}

impl Archive {
    pub fn file_name(&self) -> &str {
        let path = self.url.split(['?', '#']).next().unwrap_or_default();
        path.rsplit('/').next().unwrap_or_default()
    }

    pub fn download(&self, ca: Option<&Path>, to: &mut impl Write) -> Result<(), Problem> {
        let body = agent(ca)?.get(&self.url).call()?.into_body();
        let mut body = BufReader::with_capacity(1 << 16, body.into_with_config().limit(LARGEST).reader());

        let mut digest = Context::new(&SHA512);
        while let bytes @ [_, ..] = body.fill_buf().map_err(ureq::Error::from)? {
            digest.update(bytes);
            to.write_all(bytes)?;
            let count = bytes.len();
            body.consume(count);
        }

        let found: String = digest
            .finish()
            .as_ref()
            .iter()
            .map(|byte| format!("{byte:02x}"))
            .collect();
        if found == self.sha512 {
            Ok(())
        } else {
            Err(Problem::Checksum(found))
        }
    }
}

fn agent(ca: Option<&Path>) -> Result<ureq::Agent, Problem> {
    let mut roots = RootCerts::WebPki;
    if let Some(path) = ca {
        let mut certificates = Vec::new();
        for item in parse_pem(&std::fs::read(path)?) {
            if let PemItem::Certificate(certificate) = item? {
                certificates.push(certificate);
            }
        }
        roots = certificates.into();
    }

    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let tls = TlsConfig::builder()
        .unversioned_rustls_crypto_provider(provider)
        .root_certs(roots);

    let config = ureq::Agent::config_builder()
        .tls_config(tls.build())
        .timeout_connect(Some(Duration::from_secs(15)))
        .timeout_global(Some(Duration::from_mins(15)));
    Ok(config.build().into())
}
