//! A desired object in the form in which it's cached between reconciliations.

use super::applied_cache::{ObjectKey, text_hash};
use crate::render::{DesiredObject, ObjectKind};
use std::fmt;

/// An object as JSON text, which takes a fraction of the memory of a tree of values. While its hash is the one that was
/// applied last, nothing needs its content.
#[derive(Clone)]
pub struct HashedObject {
    pub kind: ObjectKind,
    pub name: String,
    pub hash: u64,
    json: Box<str>,
}

impl From<DesiredObject> for HashedObject {
    fn from(DesiredObject { kind, name, body }: DesiredObject) -> Self {
        let json: Box<str> = body.to_string().as_str().into();
        Self {
            kind,
            name,
            hash: text_hash(&json),
            json,
        }
    }
}

impl HashedObject {
    /// Parses the object.
    pub fn object(&self) -> DesiredObject {
        // The text was written from a value, so it can be read. The API server would reject `null`.
        DesiredObject {
            kind: self.kind,
            name: self.name.clone(),
            body: self.json.parse().unwrap_or_default(),
        }
    }

    pub fn key(&self, namespace: &str) -> ObjectKey {
        ObjectKey::new(self.kind, namespace, &self.name)
    }

    /// Memory that it takes.
    pub fn bytes(&self) -> usize {
        size_of::<Self>() + self.name.len() + self.json.len()
    }
}

/// Leaves the content out, because the object may be a Secret.
impl fmt::Debug for HashedObject {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.kind.as_str(), self.name)
    }
}
