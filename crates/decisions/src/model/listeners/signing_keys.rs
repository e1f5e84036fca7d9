//! The public keys with which Kubernetes signs the tokens of ServiceAccounts. Brokers have no token with which to ask for
//! them, so they get a copy in a ConfigMap. Kafka reads that file again whenever it has changed.

use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// Key of the ConfigMap, and name of the file.
pub const KEYS_FILE: &str = "jwks.json";
const ISSUER_FILE: &str = "issuer";

/// Hundreds of keys fit into it.
const MAX_BYTES: usize = 256 << 10;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SigningKeys {
    /// The claim `iss` of the tokens.
    pub issuer: String,
    /// A JSON Web Key Set (RFC 7517).
    key_set: String,
}

#[derive(Deserialize)]
struct Discovery {
    issuer: String,
}

#[derive(Deserialize, serde::Serialize)]
struct KeySet {
    keys: Vec<Value>,
}

impl SigningKeys {
    /// From the API server's answers to `/.well-known/openid-configuration` and `/openid/v1/jwks`.
    pub fn parse(discovery: &str, key_set: &str) -> Result<Self, String> {
        let Discovery { issuer } =
            serde_json::from_str(discovery).map_err(|error| format!("there is no issuer: {error}"))?;
        Self::checked(issuer, key_set)
    }

    /// From the data of the ConfigMap.
    pub fn of_files(files: &Value) -> Option<Self> {
        let text = |name: &str| files.get(name)?.as_str();
        Self::checked(text(ISSUER_FILE)?.to_owned(), text(KEYS_FILE)?).ok()
    }

    /// Brokers would reject every token with an unusable file.
    fn checked(issuer: String, key_set: &str) -> Result<Self, String> {
        if key_set.len() > MAX_BYTES {
            return Err(format!("the keys have more than {MAX_BYTES} bytes"));
        }
        let mut set: KeySet =
            serde_json::from_str(key_set).map_err(|error| format!("the keys can't be read: {error}"))?;
        if set.keys.is_empty() || issuer.is_empty() {
            return Err("there is no key or no issuer".to_owned());
        }

        // Each API server may have another order.
        set.keys.sort_by_cached_key(Value::to_string);
        Ok(Self {
            issuer,
            key_set: serde_json::to_string(&set).unwrap_or_default(),
        })
    }

    pub fn files(&self) -> BTreeMap<String, String> {
        [(ISSUER_FILE, &self.issuer), (KEYS_FILE, &self.key_set)]
            .map(|(name, text)| (name.to_owned(), text.clone()))
            .into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DISCOVERY: &str = r#"{"issuer": "https://kubernetes.default.svc"}"#;

    #[test]
    fn keys_have_one_order_and_survive_their_config_map() {
        let keys = SigningKeys::parse(DISCOVERY, r#"{"keys": [{"kid": "b"}, {"kid": "a"}]}"#).unwrap();
        let reordered = SigningKeys::parse(DISCOVERY, r#"{"keys": [{"kid": "a"}, {"kid": "b"}]}"#).unwrap();

        assert_eq!(keys, reordered);
        assert_eq!(SigningKeys::of_files(&serde_json::json!(keys.files())), Some(keys));
    }

    #[test]
    fn an_answer_without_keys_is_rejected() {
        for (discovery, key_set) in [
            (DISCOVERY, r#"{"keys": []}"#),
            (DISCOVERY, "<html>"),
            ("{}", r#"{"keys": [{}]}"#),
        ] {
            assert!(SigningKeys::parse(discovery, key_set).is_err(), "{discovery} {key_set}");
        }
    }
}
