//! The places that a broker had in the lists of replicas before a demotion. They come from rebalances by traffic or from
//! people, so nothing could compute them again.
//!
//! Each partition takes five bytes: four of a hash of its name, and the place. If two partitions share a hash, one of them
//! may get another of its own replicas as its leader, and nothing else happens.

use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Places of all brokers together. They take a third of the room that a ConfigMap has.
pub const MAX_PLACES: usize = 50_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PartitionHash([u8; 4]);

impl PartitionHash {
    pub fn of(topic: &str, partition: i32) -> Self {
        let hash = digest(&SHA256, format!("{topic}-{partition}").as_bytes());
        Self(hash.as_ref().first_chunk().copied().unwrap_or_default())
    }
}

/// Place 0 is that of the preferred leader.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct FormerPlaces(pub BTreeMap<PartitionHash, u8>);

impl From<FormerPlaces> for String {
    fn from(places: FormerPlaces) -> Self {
        let entries = places.0.into_iter();
        let bytes = entries.flat_map(|(hash, place)| hash.0.into_iter().chain([place]));
        STANDARD.encode(bytes.collect::<Vec<u8>>())
    }
}

impl TryFrom<String> for FormerPlaces {
    type Error = base64::DecodeError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let bytes = STANDARD.decode(text)?;
        let (entries, []) = bytes.as_chunks::<5>() else {
            return Err(base64::DecodeError::InvalidLength(bytes.len()));
        };

        let entries = entries.iter().map(|[hash @ .., place]| (PartitionHash(*hash), *place));
        Ok(Self(entries.collect()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_places_stay_readable() {
        let places = FormerPlaces([(PartitionHash::of("payments", 7), 1)].into());

        assert_eq!(String::from(places.clone()), "uNHc2wE=");
        assert_eq!(FormerPlaces::try_from("uNHc2wE=".to_owned()), Ok(places));
        assert!(FormerPlaces::try_from("AAAA".to_owned()).is_err());
    }
}
