use super::*;
use crate::model::validate::tests::valid_resource;
use serde_json::{Value, json};

fn spec(version: &str, more: &Value) -> ProductionKafkaSpec {
    let mut storage = json!({
        "plugin": {"archives": [{"url": "https://example.com/plugin.tgz", "sha512": "0"}]},
        "className": crate::model::aiven_plugin::CLASS,
        "egress": [{"ports": [443]}],
    });
    storage
        .as_object_mut()
        .unwrap()
        .extend(more.as_object().unwrap().clone());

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
            json!({"config": {"fetch.chunk.cache.path": "/tmp"}}),
            &["PluginCacheTooSmall"],
        ),
    ] {
        let warnings = tiered_storage_warnings(&spec(version, &more), &ValidationFacts::default());

        let reasons: Vec<&str> = warnings.iter().map(|warning| warning.reason).collect();
        assert_eq!(reasons, expected, "{version} {more}");
    }
}

#[test]
fn a_cache_needs_a_volume_that_is_larger() {
    for (volume, bytes, expected) in [
        (Some("20Gi"), 16_i64 << 30, None),
        (Some("16Gi"), 16 << 30, Some("at most 90 %")),
        (Some("20Gi"), -1, Some("at most 90 %")),
        (Some("20"), 1, Some("isn't between")),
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
