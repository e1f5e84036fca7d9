//! The PKCS#12 stores in a user's Secret. A new store has new salts, so the existing ones are kept while they have the
//! right content. Otherwise each start of the operator would change the Secret, and restart its applications.

use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::secrets;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kube::ResourceExt as _;
use productionkafka_api::KafkaUser;
use productionkafka_decisions::model::names;
use productionkafka_decisions::pki::{self, Leaf, PkiError, SecretPem};
use productionkafka_decisions::planner::users::credentials::stored_credentials::{CERTIFICATE, KEY};
use productionkafka_decisions::render::content_hash;
use productionkafka_decisions::render::workers::STORE_PASSWORD;
use productionkafka_kafka_client::secret::SecretData;
use std::collections::BTreeMap;

const CA: &str = "ca.crt";
const TRUST_STORE: &str = "ca.p12";
const KEY_STORE: &str = "user.p12";

/// A hash of the stores and of their sources. The stores themselves aren't opened: whoever may edit the Secret could
/// give one billions of iterations.
const CHECKSUM: &str = "pkcs12.sha256";

type Files = BTreeMap<String, Vec<u8>>;

/// The keys to add to a Secret that has these texts.
pub async fn files(
    context: &Context,
    user: &KafkaUser,
    texts: &BTreeMap<String, String>,
) -> Result<Files, ReconcileError> {
    if !user.spec.pkcs12 {
        return Ok(Files::new());
    }

    let namespace = user.namespace().unwrap_or_default();
    let name = names::credentials(&user.name_any());
    let existing = secrets::encoded(context, &namespace, &name).await?;

    let mut files = match existing.and_then(|existing| still_valid(&existing, texts)) {
        Some(stores) => stores,
        None => create(texts).map_err(|error| {
            let problem = format!("can't create its PKCS#12 stores: {error}");
            ReconcileError::content("Secret", &namespace, &name, problem)
        })?,
    };

    files.insert(CHECKSUM.to_owned(), checksum(&files, texts).into());
    for (store, password) in [(TRUST_STORE, "ca.password"), (KEY_STORE, "user.password")] {
        if files.contains_key(store) {
            files.insert(password.to_owned(), STORE_PASSWORD.into());
        }
    }
    Ok(files)
}

/// `existing` has its values in base64.
fn still_valid(existing: &SecretData, texts: &BTreeMap<String, String>) -> Option<Files> {
    let decoded = |key: &str| STANDARD.decode(existing.0.get(key)?).ok();
    let stores: Files = [TRUST_STORE, KEY_STORE]
        .into_iter()
        .filter_map(|key| Some((key.to_owned(), decoded(key)?)))
        .collect();

    (decoded(CHECKSUM)? == checksum(&stores, texts).as_bytes()).then_some(stores)
}

fn create(texts: &BTreeMap<String, String>) -> Result<Files, PkiError> {
    let trusted = texts.get(CA).map_or_default(String::as_str);
    let trust_store = pki::trust_store(trusted, STORE_PASSWORD)?;
    let mut stores = Files::from([(TRUST_STORE.to_owned(), trust_store.expose().to_vec())]);

    if let Some((certificate, key)) = texts.get(CERTIFICATE).zip(texts.get(KEY)) {
        let leaf = Leaf {
            cert_pem: certificate.clone(),
            key_pem: SecretPem::new(key.clone()),
        };
        let key_store = pki::key_store(&leaf, STORE_PASSWORD)?;
        stores.insert(KEY_STORE.to_owned(), key_store.expose().to_vec());
    }
    Ok(stores)
}

fn checksum(stores: &Files, texts: &BTreeMap<String, String>) -> String {
    let sources = [CA, CERTIFICATE]
        .into_iter()
        .filter_map(|key| Some((key.to_owned(), texts.get(key)?.clone())));
    let stores = stores.iter().map(|(key, store)| (key.clone(), STANDARD.encode(store)));
    content_hash(&sources.chain(stores).collect())
}
