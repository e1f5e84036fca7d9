//! Builds the resources of situations.yaml. The operator's unit tests and the suite `plugin` both include this file.

use json_patch::merge;
use serde_json::{Value, json};

pub fn resources(namespace: &str) -> anyhow::Result<Vec<Value>> {
    let file: Value = serde_saphyr::from_str(include_str!("../../../../../../src/overview/tests/situations.yaml"))?;
    let mut all = Vec::new();
    for (kind, situations) in fields(file.get("situations")) {
        for (name, patch) in fields(Some(situations)) {
            let mut resource = json!({
                "apiVersion": "productionkafka.dev/v1alpha1", "kind": kind,
                "metadata": {"name": name, "namespace": namespace, "generation": 1}, "status": {"observedGeneration": 1},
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
    Ok(all)
}

fn fields(object: Option<&Value>) -> impl Iterator<Item = (&String, &Value)> {
    object.and_then(Value::as_object).into_iter().flatten()
}
