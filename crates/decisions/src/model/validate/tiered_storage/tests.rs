use super::*;
use crate::test_support::resource::valid_resource;
use serde_json::{Value, json};

fn spec(version: &str, more: &Value) -> ProductionKafkaSpec {
    let mut storage = json!({
        "plugin": {"archives": [{"url": "https://example.com/plugin.tgz", "sha512": "1"}]},
        "config": {"chunk.size": 4_194_304},
        "className": crate::model::tiered_storage::aiven_plugin::CLASS,
        "egress": [{"ports": [443]}],
    });
    json_patch::merge(&mut storage, more);
    ProductionKafkaSpec {
        version: version.to_owned(),
        tiered_storage: serde_json::from_value(storage).unwrap(),
        ..valid_resource().spec
    }
}

#[test]
fn what_is_known_to_fail_gets_a_warning() {
    let heuristic = json!({"config": {"compression.heuristic.enabled": true}});

    for (version, more, expected) in [
        ("4.3.2", json!({}), &[][..]),
        ("4.4.0", json!({}), &["PluginIncompatible"]),
        ("4.4.0", json!({"className": "Another"}), &[]),
        ("4.3.2", heuristic.clone(), &["PluginIncompatible"]),
        ("4.2.2", heuristic, &[]),
        ("4.3.2", json!({"egress": []}), &["EgressMissing"]),
        (
            "4.3.2",
            json!({"metricsDomain": "aiven_kafka"}),
            &["PluginMetricsMissing"],
        ),
        ("4.3.2", json!({"metricsDomain": "aiven.kafka"}), &[]),
    ] {
        let warnings = warnings(&spec(version, &more), &ValidationFacts::default());

        let reasons: Vec<&str> = warnings.iter().map(crate::model::Finding::event_reason).collect();
        assert_eq!(reasons, expected, "{version} {more}");
    }
}

#[test]
fn what_keeps_brokers_from_running_is_rejected() {
    let placeholder = json!({"plugin": {"archives": [{"url": "https://example.com/a.tgz", "sha512": "00"}]}});

    for (more, expected) in [
        (json!({}), None),
        (json!({"config": {"chunk.size": null}}), Some("has no default")),
        (placeholder, Some("is a placeholder")),
        (json!({"config": {"fetch.chunk.cache.path": "/tmp"}}), Some("evicts")),
    ] {
        let mut findings = Findings::default();
        check_later_rules(&spec("4.3.2", &more), &mut findings);

        assert_eq!(findings.0.is_empty(), expected.is_none(), "{more}");
        assert!(findings.summary(500).contains(expected.unwrap_or_default()), "{more}");
    }
}

#[test]
fn a_cache_needs_a_volume_that_is_larger() {
    for (volume, bytes, expected) in [
        (Some("20Gi"), 16_i64 << 30, None),
        (Some("16Gi"), 16 << 30, Some("at most 90 %")),
        (Some("20Gi"), -1, Some("at most 90 %")),
        (Some("20"), 1, Some("between 1Mi")),
        (None, 1, Some("is missing")),
    ] {
        let config = json!({"fetch.chunk.cache.path": "/var/lib/kafka/plugin-cache", "fetch.chunk.cache.size": bytes});
        let spec = spec("4.3.2", &json!({"cacheSize": volume, "config": config}));

        let mut findings = Findings::default();
        settings::check_cache(&spec.tiered_storage.unwrap(), &mut findings);

        assert_eq!(findings.0.is_empty(), expected.is_none(), "{volume:?} {bytes}");
        assert!(findings.summary(500).contains(expected.unwrap_or_default()));
    }
}

#[test]
fn upload_buffers_may_take_half_of_the_heap() {
    for (heap, part_bytes, expected) in [("256m", None, 1), ("512m", None, 0), ("256m", Some(5 << 20), 0)] {
        let config = json!({"storage.s3.bucket.name": "a", "storage.s3.multipart.upload.part.size": part_bytes});
        let mut spec = spec("4.3.2", &json!({"config": config}));
        spec.tuning.jvm.heap = heap.into();

        let warnings = warnings(&spec, &ValidationFacts::default());

        assert_eq!(warnings.len(), expected, "{heap} {part_bytes:?}");
    }
}

#[test]
fn a_subdirectory_of_the_cache_volume_is_rejected() {
    let config = json!({"fetch.chunk.cache.path": "/var/lib/kafka/plugin-cache/chunks", "fetch.chunk.cache.size": 1});
    let spec = spec("4.3.2", &json!({"cacheSize": "1Gi", "config": config}));

    let mut findings = Findings::default();
    settings::check_cache(&spec.tiered_storage.unwrap(), &mut findings);

    assert!(findings.summary(500).contains("doesn't exist in a new pod"));
}
