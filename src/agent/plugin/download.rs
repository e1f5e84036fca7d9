//! Downloads a file, and checks its SHA-512. The checksum is what proves the content, so plain HTTP is safe, too.

use super::error::{LARGEST, Problem};
use aws_lc_rs::digest::{Context, SHA512};
use productionkafka_decisions::model::text::hex::hex_digits;
use productionkafka_runtime::http_client::{self, describe};
use reqwest::{Client, Proxy};
use rustls::{ClientConfig, RootCertStore};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;
use std::io::Write;
use std::path::Path;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(15);
/// Time for a whole download, with its redirects.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_mins(15);
/// The first of these that is set names the proxy, for both HTTP and HTTPS.
const PROXY_VARIABLES: [&str; 3] = ["ALL_PROXY", "HTTPS_PROXY", "HTTP_PROXY"];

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
    pub fn sha512(&self) -> &str {
        &self.sha512
    }

    pub fn file_name(&self) -> &str {
        let path = self.url.split(['?', '#']).next().unwrap_or_default();
        path.rsplit('/').next().unwrap_or_default()
    }

    pub fn download(&self, ca: Option<&Path>, to: &mut impl Write) -> Result<(), Problem> {
        let proxy = http_client::proxy(&PROXY_VARIABLES, |name| std::env::var(name).ok());
        let client = client(ca, proxy)?;

        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let result = runtime.block_on(self.fetch_and_verify(&client, LARGEST, to));
        // Dropping the runtime would wait for a DNS lookup that has outlasted the timeout.
        runtime.shutdown_background();
        result
    }

    async fn fetch_and_verify(&self, client: &Client, largest: u64, to: &mut impl Write) -> Result<(), Problem> {
        let mut response = client.get(self.url.as_str()).send().await.map_err(failed)?;
        let status = response.status();
        if !status.is_success() {
            return Err(Problem::Download(format!("http status: {status}")));
        }

        let mut digest = Context::new(&SHA512);
        let mut size = 0_u64;
        while let Some(chunk) = response.chunk().await.map_err(failed)? {
            size += chunk.len() as u64;
            if size > largest {
                return Err(Problem::TooLarge);
            }
            digest.update(&chunk);
            to.write_all(&chunk)?;
        }

        let found = hex(digest);
        if found == self.sha512 {
            Ok(())
        } else {
            Err(Problem::Checksum(found))
        }
    }
}

pub fn hex(digest: Context) -> String {
    hex_digits(digest.finish().as_ref())
}

fn failed(error: reqwest::Error) -> Problem {
    Problem::Download(describe(error))
}

/// The client follows up to ten redirects, which is the default of reqwest.
fn client(ca: Option<&Path>, proxy: Option<Proxy>) -> Result<Client, Problem> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let tls = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(|error| Problem::Download(error.to_string()))?
        .with_root_certificates(roots(ca)?)
        .with_no_client_auth();

    http_client::builder(tls, proxy)
        .connect_timeout(CONNECT_TIMEOUT)
        .timeout(DOWNLOAD_TIMEOUT)
        .build()
        .map_err(failed)
}

fn roots(ca: Option<&Path>) -> Result<RootCertStore, Problem> {
    let mut roots = RootCertStore::empty();
    let Some(path) = ca else {
        roots.extend(webpki_roots::TLS_SERVER_ROOTS.iter().cloned());
        return Ok(roots);
    };

    let pem = std::fs::read(path)?;
    // The parser's error quotes its input, and a file from a Secret may contain a key.
    let certificates = CertificateDer::pem_slice_iter(&pem)
        .collect::<Result<Vec<_>, _>>()
        .map_err(|_| Problem::Download(format!("read {}: its PEM is damaged", path.display())))?;

    // The file may be a system's whole bundle, in which one unusable certificate must not disable the others.
    roots.add_parsable_certificates(certificates);
    Ok(roots)
}

#[cfg(test)]
mod tests {
    use super::{Archive, Proxy, client};
    use aws_lc_rs::digest::{SHA512, digest};
    use productionkafka_runtime::test_support::{Server, response};

    /// Expects the content `code`, and allows no more bytes than it has.
    async fn fetch(server: &Server, ca: &str, proxy: Option<Proxy>) -> Result<Vec<u8>, String> {
        let checksum = digest(&SHA512, b"code");
        let archive = Archive {
            sha512: checksum.as_ref().iter().map(|byte| format!("{byte:02x}")).collect(),
            url: format!("https://{}/a.jar?signature=hunter2", server.address),
        };

        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), ca).unwrap();
        let client = client(Some(file.path()), proxy).unwrap();

        let mut content = Vec::new();
        archive
            .fetch_and_verify(&client, 4, &mut content)
            .await
            .map_err(|error| error.to_string())?;
        Ok(content)
    }

    #[tokio::test]
    async fn a_redirect_is_followed_without_passing_on_the_query() {
        let server = Server::with_tls(vec![
            response("302 Found\r\nlocation: /moved", ""),
            response("200 OK", "code"),
        ]);

        let content = fetch(&server, &server.certificate, None).await.unwrap();

        assert_eq!(content, b"code");
        let requests = server.requests();
        assert!(requests[1].starts_with("GET /moved "), "{requests:?}");
        assert!(!requests[1].contains("hunter2"), "{requests:?}");
    }

    #[tokio::test]
    async fn a_refusal_and_an_oversized_file_are_errors() {
        for (status, reason) in [("404 Not Found", "http status: 404"), ("200 OK", "it is larger than")] {
            let server = Server::with_tls(vec![response(status, "codes")]);

            let error = fetch(&server, &server.certificate, None).await.unwrap_err();

            assert!(error.contains(reason), "{reason}: {error}");
        }
    }

    #[tokio::test]
    async fn an_error_has_the_root_cause_and_not_the_url() {
        let server = Server::with_tls(vec![response("200 OK", "code")]);
        let other = Server::with_tls(Vec::new());

        let error = fetch(&server, &other.certificate, None).await.unwrap_err();

        assert!(error.contains("invalid peer certificate"), "{error}");
        assert!(!error.contains("hunter2"), "{error}");
    }

    #[tokio::test]
    async fn a_proxy_is_asked_for_a_tunnel() {
        let server = Server::with_tls(vec![response("200 OK", "code")]);
        let gateway = Server::plain(vec![response("403 Forbidden", "")]);
        let proxy = Proxy::all(format!("http://{}", gateway.address)).unwrap();

        let error = fetch(&server, &server.certificate, Some(proxy)).await.unwrap_err();

        let request = gateway.requests().concat();
        assert!(
            request.starts_with(&format!("CONNECT {} ", server.address)),
            "{request}"
        );
        assert!(error.contains("tunnel"), "{error}");
    }
}
