//! What single settings change. Each variant gets a new cluster with one controller, and Kafka's default client.

use super::cluster::Cluster;
use super::samples::Samples;
use super::tools::{RECORDS, Tools};
use super::{cpu, distance};
use anyhow::Result;
use e2e_harness::Context;
use serde_json::{Value, json};
use std::time::Duration;

pub struct Variant {
    pub name: &'static str,
    tuning: Value,
    client_properties: &'static str,
    /// A round trip between two brokers takes 2 ms.
    is_distant: bool,
}

pub fn variants() -> Vec<Variant> {
    let variant = |name, tuning| Variant {
        name,
        tuning,
        client_properties: "",
        is_distant: false,
    };
    let distant = |name, tuning| Variant {
        is_distant: true,
        ..variant(name, tuning)
    };

    vec![
        variant("defaults", json!({})),
        distant("distant", json!({})),
        distant("distant_kernel_buffers", json!({"profile": "Throughput"})),
        variant("fetch_wait_100", json!({"config": {"replica.fetch.wait.max.ms": 100}})),
        variant("heap_1g", json!({"jvm": {"heap": "1g"}})),
        variant(
            "zgc",
            json!({"jvm": {"options": ["-XX:+UseZGC", "-XX:+ZGenerational"]}}),
        ),
        variant(
            "reference_flush",
            json!({"profile": "Reference", "flush": {"acknowledgeCost": true}}),
        ),
        Variant {
            // Java prefers AES-256.
            client_properties: "ssl.cipher.suites=TLS_AES_128_GCM_SHA256",
            ..variant("aes_128", json!({}))
        },
    ]
}

pub fn run(context: &Context, variant: &Variant, samples: &mut Samples) -> Result<()> {
    let cluster = Cluster::start(context, 1, &variant.tuning)?;
    let _links = variant.is_distant.then(|| distance::add(&cluster)).transpose()?;
    let tools = Tools::start(&cluster, variant.client_properties)?;

    tools.measure_producer(RECORDS, variant.name, samples)?;
    tools.measure_consumer(2 * RECORDS, variant.name, samples)?;
    samples.add_all(variant.name, tools.latency(20)?);
    cpu::measure_idle(&[(variant.name, &cluster)], Duration::from_secs(10), samples)
}
