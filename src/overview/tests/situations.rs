//! Builds the resources of situations.yaml. The suite `plugin` reads them from a generated file.

use json_patch::merge;
use serde_json::{Value, json};

pub fn resources() -> Vec<Value> {
    let file: Value = serde_saphyr::from_str(include_str!("situations.yaml")).unwrap();
    let mut all = Vec::new();
    for (kind, situations) in fields(file.get("situations")) {
        for (name, patch) in fields(Some(situations)) {
            let mut resource = json!({
                "apiVersion": "productionkafka.dev/v1alpha1", "kind": kind,
                "metadata": {"name": name, "namespace": "kafka", "generation": 1}, "status": {"observedGeneration": 1},
            });
            merge(
                &mut resource,
                file.pointer(&format!("/healthy/{kind}")).unwrap_or_default(),
            );
            merge(&mut resource, &json!({"status": patch}));

            let conditions = fields(resource.pointer("/status/conditions")).map(|(kind, one)| {
                json!({"type": kind, "status": one.get(0), "reason": one.get(1), "message": one.get(2), "lastTransitionTime": "2026-12-01T09:00:00Z"})
            });
            let nodes = resource
                .pointer("/status/nodes")
                .map(|nodes| fields(Some(nodes)).map(|(_, node)| node).collect::<Vec<_>>());
            let lists = json!({"status": {"conditions": conditions.collect::<Vec<_>>(), "nodes": nodes}});
            merge(&mut resource, &lists);
            all.push(resource);
        }
    }
    all
}

fn fields(object: Option<&Value>) -> impl Iterator<Item = (&String, &Value)> {
    object.and_then(Value::as_object).into_iter().flatten()
}

#[test]
fn the_browser_test_gets_the_same_resources() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/e2e/inputs/situations.jsonl");
    let lines: String = resources().iter().map(|resource| format!("{resource}\n")).collect();
    // JSON allows these control characters, but they would garble a terminal that shows the file.
    let lines = lines.replace('\u{9b}', r"\u009b").replace('\u{202e}', r"\u202e");

    if std::env::var("INSTA_UPDATE").as_deref() == Ok("always") {
        std::fs::write(path, &lines).unwrap();
    }

    let is_current = std::fs::read_to_string(path).unwrap() == lines;
    assert!(
        is_current,
        "{path} is stale: run `INSTA_UPDATE=always make unit TEST=overview`"
    );
}
