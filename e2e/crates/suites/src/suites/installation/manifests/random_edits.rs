//! Compares `validate` with the API server and the operator, on seeded edits of the examples.

use super::fixture::{NAMESPACE, TIMEOUT, dev, kubectl, renamed, stream, write_input};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::objects::{Resource, kind_of, name_of};
use e2e_harness::plugin::{Plugin, Validation};
use e2e_harness::resources;
use local_cluster::{digest, paths};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const EDITS: usize = 1000;

/// The operator's resources in `examples`, by kind. They belong to the cluster `dev`, and claim no name twice.
pub fn examples() -> Result<Vec<Value>> {
    let folder = paths::repository().join("examples");
    let mut all = Vec::new();
    for file in digest::files(&folder)?
        .iter()
        .filter(|file| file.parent() == Some(&folder))
    {
        all.extend(serde_saphyr::from_multiple::<Value>(&std::fs::read_to_string(file)?)?);
    }
    all.retain(|resource| {
        let version = resource.get("apiVersion").and_then(Value::as_str);
        version.is_some_and(|version| version.starts_with("productionkafka.dev"))
    });
    all.sort_by_key(|resource| kind_of(resource).to_owned());

    for resource in &mut all {
        let spec = match kind_of(resource) {
            "ProductionKafka" => json!({"maintenance": {"deletionProtection": null}}),
            "KafkaConnector" => json!({}),
            "KafkaTopic" => {
                json!({"cluster": "dev", "clusterNamespace": null, "topicName": null, "replicationFactor": 1})
            }
            "KafkaUser" => {
                json!({"cluster": "dev", "clusterNamespace": null, "authentication": {"principalName": null}})
            }
            _ => json!({"cluster": "dev"}),
        };
        resources::merge(resource, &json!({"spec": spec}));
    }
    Ok(all)
}

fn choose<'a, T>(seed: &str, all: &'a [T]) -> Option<&'a T> {
    let number = usize::from_str_radix(digest::hex(seed.as_bytes()).get(..7)?, 16).ok()?;
    all.get(number.checked_rem(all.len())?)
}

fn pointers(value: &Value, pointer: String, all: &mut Vec<String>) {
    for (name, field) in value.as_object().into_iter().flatten() {
        pointers(field, format!("{pointer}/{}", name.replace('/', "~1")), all);
    }
    for (index, item) in value.as_array().into_iter().flatten().enumerate() {
        pointers(item, format!("{pointer}/{index}"), all);
    }
    all.push(pointer);
}

fn replacements(value: &Value) -> Vec<Value> {
    let mut all = vec![Value::Null, json!([value])];
    match value {
        Value::String(text) => all.extend([
            json!(""),
            json!(7),
            json!(text.to_uppercase()),
            json!(format!("{text}x")),
            json!(format!("1{text}")),
            json!(text.repeat(40)),
        ]),
        Value::Number(number) => all.extend([
            json!(0),
            json!(-1),
            json!(2),
            json!(5),
            json!(1.5),
            json!(1_u64 << 40),
            json!(number.to_string()),
        ]),
        Value::Bool(value) => all.extend([json!(!value), json!("true")]),
        Value::Array(items) => all.extend([
            json!([]),
            json!(items.get(1..)),
            items.iter().chain(items).cloned().collect(),
        ]),
        Value::Object(fields) => {
            for name in fields.keys() {
                let mut changed = fields.clone();
                let field = changed.remove(name).unwrap_or_default();
                all.push(json!(changed));
                changed.insert(format!("{name}x"), field);
                all.push(json!(changed));
            }
        }
        Value::Null => {}
    }
    all
}

fn edited(examples: &[Value], seed: usize) -> Option<Value> {
    let mut resource = choose(&format!("resource {seed}"), examples)?.clone();

    // `validate` rejects mirrors that overlap, but the operator only gets some of them, and would accept the oldest.
    if kind_of(&resource) == "KafkaMirror" {
        let topic = json!({"name": format!("edit-{seed}."), "patternType": "Prefixed"});
        resources::merge(&mut resource, &json!({"spec": {"topics": [topic]}}));
    }

    let mut fields = Vec::new();
    pointers(resource.get("spec")?, "/spec".to_owned(), &mut fields);

    let value = resource.pointer_mut(choose(&format!("field {seed}"), &fields)?)?;
    *value = choose(&format!("value {seed}"), &replacements(value))?.clone();
    Some(renamed(resource, &format!("edit-{seed}")))
}

pub fn compare(plugin: &Plugin<'_>) -> Result<()> {
    let examples = examples()?;
    let edits: Vec<Value> = (0..EDITS)
        .map(|seed| edited(&examples, seed).context("an edit"))
        .collect::<Result<_>>()?;
    write_input(plugin, &[edits.as_slice(), &[dev("dev")?]].concat())?;

    let report: Validation = serde_json::from_str(&plugin.expect("validate -f input.yaml -o json", 3, &[])?)?;
    let names_with = |severity: &'static str| -> BTreeSet<&str> {
        let chosen = report.problems.iter().filter(|problem| problem.severity == severity);
        chosen
            .filter_map(|problem| problem.resource.as_deref()?.rsplit('/').next())
            .collect()
    };
    let invalid = names_with("Error");

    let created = kubectl(
        plugin,
        "create --dry-run=server -f input.yaml -o name 2>/dev/null || true",
    )?;
    let created: BTreeSet<&str> = created.lines().filter_map(|line| line.rsplit('/').next()).collect();
    let (mut accepted, mut rejected): (Vec<Value>, Vec<Value>) =
        edits.into_iter().partition(|edit| created.contains(name_of(edit)));
    println!(
        "          the API server rejects {}, and validate {}",
        rejected.len(),
        invalid.len()
    );

    rejected.retain(|edit| !invalid.contains(name_of(edit)));
    ensure!(rejected.is_empty(), "only the API server rejects {}", stream(&rejected));

    // Valid resources of most kinds would start pods, and a connector is only checked while its workers run.
    let doubtful = names_with("Warning");
    accepted.retain(|edit| match kind_of(edit) {
        "KafkaTopic" | "KafkaUser" => !doubtful.contains(name_of(edit)),
        "KafkaConnector" => false,
        _ => invalid.contains(name_of(edit)),
    });
    compare_with_operator(plugin, &accepted, &invalid)
}

fn compare_with_operator(plugin: &Plugin<'_>, edits: &[Value], invalid: &BTreeSet<&str>) -> Result<()> {
    write_input(plugin, edits)?;
    kubectl(plugin, "create -f input.yaml")?;

    plugin.context.wait_until("the operator agrees", TIMEOUT / 2, || {
        let all: Vec<Resource> = plugin.context.list(NAMESPACE, &["pkafka"])?;
        let differs = |resource: &&Resource| {
            let expected = if invalid.contains(resource.metadata.name.as_str()) {
                "Stalled"
            } else {
                "Ready"
            };
            !resource.holds(expected)
        };

        let differing = all.iter().filter(differs);
        let lines: String = differing.map(|resource| format!("\n{}", resource.summary())).collect();
        ensure!(lines.is_empty(), "{lines}");
        Ok(Some(()))
    })?;
    println!("          the operator agrees on {} others", edits.len());

    // Later tests share the namespace, and `export-secrets` fails while a resource there names a missing Secret.
    kubectl(plugin, "delete -f input.yaml --timeout=2m").map(drop)
}
