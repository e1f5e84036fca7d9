//! A desired object in the form in which it's cached between reconciliations.

use super::applied_cache::{ObjectKey, local_hash};
use crate::error::ReconcileError;
use productionkafka_decisions::render::{DesiredObject, ObjectKind};
use serde_json::Value;
use std::fmt;
use std::sync::Arc;

/// Objects that are compressed together. Reading one of them decompresses all, so the number must not grow with the
/// cluster.
const OBJECTS_PER_BLOCK: usize = 32;
/// zstd's fastest usual level. The objects of a cluster repeat each other so much that higher ones gain little.
const COMPRESSION_LEVEL: i32 = 1;

/// An object as JSON text, which takes a fraction of the memory of a tree of values. While its hash is the one that was
/// applied last, nothing needs its content.
#[derive(Clone)]
pub struct HashedObject {
    pub kind: ObjectKind,
    pub name: String,
    pub hash: u64,
    texts: Arc<Texts>,
    /// Position of its JSON in `texts`, in bytes.
    start: usize,
    length: usize,
}

/// The JSON of some objects, one after the other.
enum Texts {
    Plain(Box<[u8]>),
    Compressed { bytes: Box<[u8]>, plain_length: usize },
}

impl Texts {
    fn compressed(plain: Vec<u8>) -> Self {
        match zstd::bulk::compress(&plain, COMPRESSION_LEVEL) {
            // A copy, because shrinking the buffer would leave holes in the heap.
            Ok(bytes) => Self::Compressed {
                bytes: bytes.as_slice().into(),
                plain_length: plain.len(),
            },
            Err(_) => Self::Plain(plain.into()),
        }
    }

    fn parse(&self, start: usize, length: usize) -> Option<Value> {
        let parse = |plain: &[u8]| serde_json::from_slice(plain.get(start..)?.get(..length)?).ok();
        match self {
            Self::Plain(plain) => parse(plain),
            Self::Compressed { bytes, plain_length } => parse(&zstd::bulk::decompress(bytes, *plain_length).ok()?),
        }
    }
}

impl From<DesiredObject> for HashedObject {
    fn from(object: DesiredObject) -> Self {
        let json = object.body.to_string();
        Self::within(&Arc::new(Texts::Plain(json.as_bytes().into())), 0, &object, &json)
    }
}

impl HashedObject {
    /// For objects that stay in memory: they take a fraction of it, and a little longer to read.
    pub fn compressed(objects: &[DesiredObject]) -> Vec<Self> {
        let mut hashed = Vec::with_capacity(objects.len());
        for block in objects.chunks(OBJECTS_PER_BLOCK) {
            let jsons: Vec<String> = block.iter().map(|object| object.body.to_string()).collect();
            let texts = Arc::new(Texts::compressed(jsons.concat().into_bytes()));

            let mut start = 0;
            for (object, json) in block.iter().zip(&jsons) {
                hashed.push(Self::within(&texts, start, object, json));
                start += json.len();
            }
        }

        hashed
    }

    fn within(texts: &Arc<Texts>, start: usize, object: &DesiredObject, json: &str) -> Self {
        Self {
            kind: object.kind,
            name: object.name.clone(),
            hash: local_hash(json),
            texts: Arc::clone(texts),
            start,
            length: json.len(),
        }
    }

    /// Parses the object.
    pub fn object(&self) -> Result<DesiredObject, ReconcileError> {
        let kind = self.kind;
        let name = self.name.clone();
        match self.texts.parse(self.start, self.length) {
            Some(body) => Ok(DesiredObject { kind, name, body }),
            None => Err(ReconcileError::CachedObject {
                kind: kind.as_str(),
                name,
            }),
        }
    }

    pub fn key(&self, namespace: &str) -> ObjectKey {
        ObjectKey::new(self.kind, namespace, &self.name)
    }

    /// Memory that it takes without compression. The compressed size would tell something about the content of Secrets.
    pub fn bytes(&self) -> usize {
        size_of::<Self>() + self.name.len() + self.length
    }
}

/// Leaves the content out, because the object may be a Secret.
impl fmt::Debug for HashedObject {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.kind.as_str(), self.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_object_that_cannot_be_parsed_is_an_error() {
        let body = (0..200).fold(json!(1), |inner, _| json!([inner]));
        let object = HashedObject::from(DesiredObject {
            kind: ObjectKind::Service,
            name: "deep".into(),
            body,
        });
        assert!(object.object().err().unwrap().to_string().contains("Service deep"));
    }

    #[test]
    fn compressed_objects_have_the_same_content_and_hash_in_less_memory() {
        let object = |number: usize| DesiredObject {
            kind: ObjectKind::ConfigMap,
            name: format!("map-{number}"),
            body: json!({"data": {"number": number, "text": "größe=1\n".repeat(200 + number)}}),
        };
        let objects: Vec<DesiredObject> = (0..=2 * OBJECTS_PER_BLOCK).map(object).collect();

        let mut compressed = Vec::new();
        let used = allocation_counter::measure(|| compressed = HashedObject::compressed(&objects)).bytes_current;

        assert_eq!(compressed.len(), objects.len());
        for (compressed, object) in compressed.iter().zip(objects) {
            assert_eq!(compressed.object().unwrap().body, object.body);
            assert_eq!(compressed.hash, HashedObject::from(object).hash);
        }

        let plain: usize = compressed.iter().map(HashedObject::bytes).sum();
        assert!(usize::try_from(used).unwrap() < plain / 5, "{used} of {plain} bytes");
    }
}
