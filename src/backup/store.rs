//! Opens the client for S3, Azure Blob Storage, Google Cloud Storage or a local directory.

use super::error::BackupError;
use crate::api::ObjectStorage;
use crate::secret::Redacted;
use object_store::aws::AmazonS3Builder;
use object_store::azure::MicrosoftAzureBuilder;
use object_store::gcp::GoogleCloudStorageBuilder;
use object_store::local::LocalFileSystem;
use object_store::prefix::PrefixStore;
use object_store::{Certificate, ClientOptions, ObjectStore, RetryConfig};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::str::FromStr;
use std::time::Duration;

/// The keys of a Secret that count, by the scheme of the address. The clouds' own tools use the same names for variables.
const KEYS: [(&str, &[&str]); 3] = [
    (
        "s3",
        &["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"],
    ),
    ("az", &["AZURE_STORAGE_ACCOUNT_KEY", "AZURE_STORAGE_SAS_TOKEN"]),
    ("gs", &["GOOGLE_SERVICE_ACCOUNT_KEY"]),
];

/// What is used besides the variables of the process.
#[derive(Debug, Default)]
pub struct Credentials {
    keys: BTreeMap<&'static str, Redacted<String>>,
    /// More CAs to trust, in PEM.
    pub ca: String,
}

impl Credentials {
    /// `secret`: a directory with the keys of the Secret as files.
    pub fn read(storage: &ObjectStorage, secret: &Path) -> Result<Self, BackupError> {
        let read = |name: &str| match std::fs::read_to_string(secret.join(name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            text => text
                .map(Some)
                .map_err(|error| BackupError::Invalid(format!("can't read {name} of the Secret: {error}"))),
        };
        let names = KEYS
            .iter()
            .find(|(scheme, _)| storage.url.starts_with(scheme))
            .map_or(&[][..], |(_, names)| names);
        let mut keys = BTreeMap::new();
        for name in names {
            let value = read(name)?.map(|text| {
                text.trim_matches(|c: char| c.is_whitespace() || c == '\u{feff}')
                    .to_owned()
            });
            keys.extend(value.map(|text| (*name, Redacted::new(text))));
        }
        // Otherwise the library would try the identity of the Kubernetes node.
        match names
            .first()
            .filter(|_| keys.keys().all(|name| *name == "AWS_SESSION_TOKEN") && storage.service_account_name.is_none())
        {
            Some(name) => Err(BackupError::Invalid(format!(
                "the Secret in spec.storage has no key {name}: add it"
            ))),
            None => Ok(Self {
                keys,
                ca: read("ca.crt")?.unwrap_or_default(),
            }),
        }
    }

    /// The keys and these other settings, as a builder takes them.
    fn with<'a, K: FromStr>(&'a self, others: [(&'a str, Option<&'a str>); 2]) -> impl Iterator<Item = (K, &'a str)> {
        let all = self
            .keys
            .iter()
            .map(|(name, value)| (*name, Some(value.expose())))
            .chain(others);
        all.filter_map(|(name, value)| Some((name.to_ascii_lowercase().parse().ok()?, value?)))
    }

    /// The operator's image has no trust store.
    fn client_options(&self, allows_http: bool) -> object_store::Result<ClientOptions> {
        let mut roots = Certificate::from_pem_bundle(self.ca.as_bytes())?;
        for root in webpki_root_certs::TLS_SERVER_ROOT_CERTS {
            roots.push(Certificate::from_der(root)?);
        }
        let options = ClientOptions::new()
            .with_no_system_certificates(true)
            .with_allow_http(allows_http)
            .with_timeout(Duration::from_mins(1));
        Ok(roots.into_iter().fold(options, ClientOptions::with_root_certificate))
    }
}

/// `None` if the address has an unknown scheme.
pub fn open(storage: &ObjectStorage, credentials: &Credentials) -> object_store::Result<Option<Box<dyn ObjectStore>>> {
    let Some((scheme, rest)) = storage.url.split_once("://") else {
        return Ok(Some(Box::new(LocalFileSystem::new_with_prefix(&storage.url)?)));
    };
    let (bucket, path) = rest.split_once('/').unwrap_or((rest, ""));
    let endpoint = storage
        .endpoint
        .as_deref()
        .map(|endpoint| endpoint.trim_end_matches('/'));
    let options = credentials.client_options(endpoint.is_some_and(|endpoint| endpoint.starts_with("http:")))?;
    // Each caller tries again by itself, after it has reported the error.
    let retry = RetryConfig {
        max_retries: 3,
        retry_timeout: Duration::from_secs(20),
        ..RetryConfig::default()
    };
    let store: Box<dyn ObjectStore> = match scheme {
        "s3" => {
            let builder = AmazonS3Builder::from_env()
                .with_bucket_name(bucket)
                .with_client_options(options)
                .with_retry(retry);
            let settings = credentials.with([("endpoint", endpoint), ("region", storage.region.as_deref())]);
            Box::new(
                settings
                    .fold(builder, |builder, (key, value)| builder.with_config(key, value))
                    .build()?,
            )
        }
        "az" => {
            let builder = MicrosoftAzureBuilder::from_env()
                .with_container_name(bucket)
                .with_client_options(options)
                .with_retry(retry);
            let settings = credentials.with([("endpoint", endpoint), ("account_name", storage.account.as_deref())]);
            Box::new(
                settings
                    .fold(builder, |builder, (key, value)| builder.with_config(key, value))
                    .build()?,
            )
        }
        "gs" => {
            let builder = GoogleCloudStorageBuilder::from_env()
                .with_client_options(options)
                .with_retry(retry);
            let settings = credentials.with([("base_url", endpoint), ("bucket", Some(bucket))]);
            Box::new(
                settings
                    .fold(builder, |builder, (key, value)| builder.with_config(key, value))
                    .build()?,
            )
        }
        _ => return Ok(None),
    };
    Ok(Some(Box::new(PrefixStore::new(store, path))))
}
