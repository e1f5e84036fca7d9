//! Settings for producers and consumers by profile, for Java clients and for librdkafka. Producers ignore settings for
//! consumers and vice versa, so one file serves both.
//!
//! No profile weakens a guarantee: each record is acknowledged by all in-sync replicas, exactly once and in order.

pub use productionkafka_api::Partitioner;
use productionkafka_api::Profile;

/// One setting for both libraries; `None`: the library has no such key or doesn't need it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientSetting {
    pub java: Option<(&'static str, &'static str)>,
    pub librdkafka: Option<(&'static str, &'static str)>,
    pub why: &'static str,
}

/// A setting with the same key in both libraries.
const fn both(key: &'static str, value: &'static str, why: &'static str) -> ClientSetting {
    ClientSetting {
        java: Some((key, value)),
        librdkafka: Some((key, value)),
        why,
    }
}

/// A setting with a different key in each library.
const fn each(
    java: (&'static str, &'static str),
    librdkafka: (&'static str, &'static str),
    why: &'static str,
) -> ClientSetting {
    ClientSetting {
        java: Some(java),
        librdkafka: Some(librdkafka),
        why,
    }
}

const fn java(key: &'static str, value: &'static str, why: &'static str) -> ClientSetting {
    ClientSetting {
        java: Some((key, value)),
        librdkafka: None,
        why,
    }
}

const GUARANTEES: [ClientSetting; 4] = [
    both("acks", "all", "an acknowledged record is on every replica in sync"),
    both(
        "enable.idempotence",
        "true",
        "a record that is sent again is written once",
    ),
    both(
        "isolation.level",
        "read_committed",
        "records of transactions that were given up are never seen",
    ),
    both(
        "auto.offset.reset",
        "earliest",
        "a group skips no record that a new partition gets before the group has found that partition",
    ),
];

const LZ4: ClientSetting = each(
    ("compression.type", "lz4"),
    ("compression.codec", "lz4"),
    "less network and disk for little CPU",
);

const fn linger(milliseconds: &'static str, why: &'static str) -> ClientSetting {
    each(
        ("linger.ms", milliseconds),
        ("queue.buffering.max.ms", milliseconds),
        why,
    )
}

const BALANCED: [ClientSetting; 3] = [
    LZ4,
    both("batch.size", "32768", "batches of 32 KiB compress well"),
    linger("5", "a batch waits 5 ms at most"),
];

const THROUGHPUT: [ClientSetting; 6] = [
    LZ4,
    both("batch.size", "131072", "fewer and larger requests"),
    linger("20", "a batch waits up to 20 ms to fill"),
    java(
        "buffer.memory",
        "67108864",
        "64 MiB hold the batches of many partitions",
    ),
    both("fetch.min.bytes", "65536", "a fetch is answered once it is worth it"),
    each(
        ("fetch.max.wait.ms", "500"),
        ("fetch.wait.max.ms", "500"),
        "or after half a second",
    ),
];

const LATENCY: [ClientSetting; 4] = [
    LZ4,
    both("batch.size", "16384", "what has come together while a request was out"),
    linger("0", "no record waits for another"),
    both("fetch.min.bytes", "1", "a record is answered as soon as it is there"),
];

/// Fixed values for producers and consumers.
const REFERENCE: [ClientSetting; 12] = [
    LZ4,
    both("batch.size", "32768", "fixed by the profile: 32 KiB"),
    linger("10", "fixed by the profile"),
    java("buffer.memory", "67108864", "fixed by the profile: 64 MiB"),
    both(
        "retries",
        "2147483647",
        "fixed by the profile: until delivery.timeout.ms",
    ),
    both(
        "max.in.flight.requests.per.connection",
        "5",
        "fixed by the profile; in order all the same, as producers are idempotent",
    ),
    both("fetch.min.bytes", "1024", "fixed by the profile"),
    each(
        ("fetch.max.wait.ms", "500"),
        ("fetch.wait.max.ms", "500"),
        "fixed by the profile",
    ),
    java("max.poll.records", "500", "fixed by the profile"),
    both(
        "session.timeout.ms",
        "30000",
        "fixed by the profile; not with group.protocol=consumer",
    ),
    both(
        "heartbeat.interval.ms",
        "10000",
        "fixed by the profile; not with group.protocol=consumer",
    ),
    both("auto.commit.interval.ms", "5000", "fixed by the profile"),
];

/// All settings of a profile, including the guarantees that every profile has.
pub fn client_settings(profile: Profile) -> impl Iterator<Item = ClientSetting> {
    let own: &[ClientSetting] = match profile {
        Profile::Balanced => &BALANCED,
        Profile::Throughput => &THROUGHPUT,
        Profile::Latency => &LATENCY,
        Profile::Reference => &REFERENCE,
    };
    GUARANTEES.iter().chain(own).copied()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn no_profile_sets_a_key_twice_or_weakens_a_guarantee() {
        for profile in Profile::ALL {
            let keys = |for_library: fn(&ClientSetting) -> Option<(&'static str, &'static str)>| {
                let keys: Vec<_> = client_settings(profile)
                    .filter_map(|setting| for_library(&setting))
                    .map(|(key, _)| key)
                    .collect();
                let distinct: BTreeSet<_> = keys.iter().copied().collect();
                assert_eq!(distinct.len(), keys.len(), "{profile:?}: {keys:?}");
                distinct
            };

            for keys in [keys(|setting| setting.java), keys(|setting| setting.librdkafka)] {
                for guarantee in ["acks", "enable.idempotence", "isolation.level", "auto.offset.reset"] {
                    assert!(keys.contains(guarantee), "{profile:?} {guarantee}");
                }
            }
            assert!(client_settings(profile).all(|setting| !setting.why.is_empty()));
        }
    }
}
