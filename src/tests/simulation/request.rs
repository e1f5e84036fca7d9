//! A parsed request to the API server.

use http::{Method, Request};
use http_body_util::BodyExt;
use kube::client::Body;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt;

/// Identifies an object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Key {
    pub plural: String,
    pub namespace: String,
    pub name: String,
}

impl Key {
    /// Whether this is a pod or a StatefulSet beside the Kafka nodes.
    pub fn is_helper(&self) -> bool {
        matches!(self.plural.as_str(), "pods" | "statefulsets")
            && ["connect-", "mirror", "backup-", "restore-"]
                .iter()
                .any(|start| self.name.starts_with(start))
    }

    /// `name` may begin with another namespace and a slash.
    pub fn new(plural: &str, name: &str) -> Self {
        let namespace = if matches!(plural, "namespaces" | "nodes" | "persistentvolumes" | "storageclasses") {
            ""
        } else {
            super::driver::NAMESPACE
        };
        let (namespace, name) = name.split_once('/').unwrap_or((namespace, name));
        Self {
            plural: plural.into(),
            namespace: namespace.into(),
            name: name.into(),
        }
    }
}

impl fmt::Display for Key {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.plural, self.name)
    }
}

pub struct Call {
    pub method: Method,
    /// Without a name, the request is for the collection.
    pub key: Key,
    pub subresource: Option<String>,
    pub query: BTreeMap<String, String>,
    pub content_type: String,
    pub metadata_only: bool,
    pub body: Value,
    /// The body has a character that the API server's YAML parser rejects, or takes for a line break.
    pub has_raw_control_character: bool,
}

impl fmt::Display for Call {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.method, self.key)?;
        if let Some(sub) = &self.subresource {
            write!(formatter, "/{sub}")?;
        }
        formatter.write_str(if self.is_dry_run() { "?dryRun=All" } else { "" })
    }
}

impl Call {
    pub async fn read(request: Request<Body>) -> Self {
        let (parts, body) = request.into_parts();
        let header = |name| {
            parts
                .headers
                .get(name)
                .and_then(|value| value.to_str().ok())
                .unwrap_or_default()
                .to_owned()
        };
        let bytes = body.collect().await.unwrap().to_bytes();
        let (key, subresource) = place(parts.uri.path());
        let accept = header(http::header::ACCEPT);

        Self {
            key,
            subresource,
            query: parts.uri.query().map_or_default(pairs),
            content_type: header(http::header::CONTENT_TYPE),
            metadata_only: accept.contains("as=PartialObjectMetadata"),
            body: serde_json::from_slice(&bytes).unwrap_or(Value::Null),
            has_raw_control_character: !bytes.is_ascii() && String::from_utf8_lossy(&bytes).contains(is_not_yaml),
            method: parts.method,
        }
    }

    pub fn is_write(&self) -> bool {
        self.method != Method::GET && !(self.method == Method::PATCH && self.is_dry_run())
    }

    pub fn is_dry_run(&self) -> bool {
        self.query.get("dryRun").map(String::as_str) == Some("All")
    }

    pub fn manager(&self) -> &str {
        self.query.get("fieldManager").map_or_default(String::as_str)
    }
}

/// As `yaml_parser_update_buffer` and `is_break` of go-yaml decide it.
fn is_not_yaml(character: char) -> bool {
    let is_allowed = matches!(character, ' '..='~' | '\u{a0}'..='\u{fffd}' | '\u{10000}'..);
    !is_allowed || matches!(character, '\u{feff}' | '\u{2028}' | '\u{2029}')
}

/// Parses `/api/v1/namespaces/ns/plural/name/sub`, `/apis/group/version/plural/name`, …
fn place(path: &str) -> (Key, Option<String>) {
    let mut words: Vec<&str> = path.trim_matches('/').split('/').collect();
    words.drain(..if words[0] == "api" { 2 } else { 3 });
    let namespace = if words[0] == "namespaces" && words.len() > 2 {
        words.drain(..2).nth(1).unwrap()
    } else {
        ""
    };

    let word = |index: usize| words.get(index).copied().unwrap_or_default().to_owned();
    let key = Key {
        plural: word(0),
        namespace: namespace.to_owned(),
        name: word(1),
    };
    (key, words.get(2).map(|&sub| sub.to_owned()))
}

fn pairs(query: &str) -> BTreeMap<String, String> {
    let split = |pair: &str| pair.split_once('=').map(|(key, value)| (decoded(key), decoded(value)));
    query.split('&').filter_map(split).collect()
}

fn decoded(text: &str) -> String {
    let mut bytes = text.bytes();
    let mut plain = Vec::new();
    while let Some(byte) = bytes.next() {
        plain.push(match byte {
            b'+' => b' ',
            b'%' => {
                let hex: String = bytes.by_ref().take(2).map(char::from).collect();
                u8::from_str_radix(&hex, 16).unwrap()
            }
            byte => byte,
        });
    }
    String::from_utf8(plain).unwrap()
}
