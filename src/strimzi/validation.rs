//! Checks a converted resource with the operator's own rules. A single setting that they reject is left out with a
//! note.

use super::fields::Source;
use super::weight::Weight;
use kube::CustomResourceExt as _;
use productionkafka_api::{KafkaConnect, KafkaConnector, KafkaMirror, KafkaTopic, KafkaUser, ProductionKafka};
use productionkafka_decisions::model::crd_schema::{self, Patterns, SchemaCheck};
use productionkafka_decisions::model::settings::broker_keys;
use productionkafka_decisions::model::validate::workers;
use productionkafka_decisions::model::version::CATALOGUE;
use productionkafka_decisions::model::{Finding, Findings, ValidationFacts, validate};
use productionkafka_decisions::planner::users::acl::bindings;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// By kind.
static SCHEMAS: LazyLock<BTreeMap<String, Value>> = LazyLock::new(|| {
    let definitions = [
        ProductionKafka::crd(),
        KafkaTopic::crd(),
        KafkaUser::crd(),
        KafkaConnect::crd(),
        KafkaConnector::crd(),
        KafkaMirror::crd(),
    ];
    let schemas = definitions.map(|crd| (crd.spec.names.kind.clone(), crd_schema::of(&crd)));
    schemas.into()
});

/// The resource works without an entry of these.
const OPTIONAL: [&str; 9] = [
    "volumes",
    "volumeMounts",
    "config",
    "loggers",
    "options",
    "env",
    "labels",
    "annotations",
    "topologySpreadConstraints",
];

/// Returns why the resource can't be used.
pub fn repair(kind: &str, resource: &mut Value, source: &mut Source) -> Vec<String> {
    let mut violations = Vec::new();
    if let Some(spec) = resource.get_mut("spec") {
        quote_fractional_quantities(spec, false);

        let schema = SCHEMAS.get(kind).and_then(|schema| schema.pointer("/properties/spec"));
        let mut patterns = Patterns::default();
        let check = SchemaCheck::without_defaults(spec, schema.unwrap_or_default(), "spec", &mut patterns);

        violations.extend(check.violations.0.iter().map(ToString::to_string));
        for field in check.unknown.into_iter().map(|field| field.path) {
            let message = format!(
                "{field} doesn't exist in a {kind}, and is left out: look for an equivalent in docs/reference.md"
            );
            source.note(Weight::Lost, "/spec", message);
        }
    }

    loop {
        let found = validation_findings(kind, resource).unwrap_or_else(|why| {
            // What violates the schema can't be parsed either.
            if violations.is_empty() {
                violations.push(why);
            }
            Vec::new()
        });
        let Some(removed) = found
            .iter()
            .find(|finding| remove_optional_entry(resource, &finding.path).is_some())
        else {
            let all = violations.into_iter().chain(found.iter().map(ToString::to_string));
            return all.map(|why| rejection(kind, &why)).collect();
        };
        source.note(Weight::Lost, "/spec", format!("left out of the {kind}: {removed}"));
    }
}

/// Strimzi takes `cpu: 0.5`, but a quantity must be a text or a whole number.
fn quote_fractional_quantities(value: &mut Value, is_in_resources: bool) {
    match value {
        Value::Array(items) => {
            for item in items {
                quote_fractional_quantities(item, is_in_resources);
            }
        }
        Value::Object(fields) => {
            for (name, field) in fields {
                quote_fractional_quantities(field, is_in_resources || name == "resources");
            }
        }
        Value::Number(number) if is_in_resources && number.is_f64() => *value = number.to_string().into(),
        _ => {}
    }
}

pub(super) fn rejection(kind: &str, why: &str) -> String {
    format!("the {kind} would be invalid: {why}; change that in a copy of the input")
}

fn parsed<K: DeserializeOwned>(resource: &Value, longest_name: usize) -> Result<K, String> {
    let name = resource
        .pointer("/metadata/name")
        .and_then(Value::as_str)
        .unwrap_or_default();
    let is_label = |part: &str| {
        !part.is_empty()
            && part
                .bytes()
                .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
    };
    if name.len() > longest_name || !name.split('.').all(is_label) {
        return Err(format!(
            "its name {name:?} needs 1 to {longest_name} lower-case letters, digits or dashes"
        ));
    }

    serde_path_to_error::deserialize(resource).map_err(|error| error.to_string())
}

fn validation_findings(kind: &str, resource: &Value) -> Result<Vec<Finding>, String> {
    let zones = Some(["a", "b", "c"].map(str::to_owned).into());
    let facts = ValidationFacts {
        cluster_domain: "cluster.local".into(),
        zones,
        protects: true,
        allows_exceptions: true,
        ..ValidationFacts::default()
    };

    match kind {
        "ProductionKafka" => {
            let cluster = parsed::<ProductionKafka>(resource, 30)?;
            return Ok(validate(&cluster, &facts).err().unwrap_or_default().0);
        }
        "KafkaConnect" => {
            let connect = parsed::<KafkaConnect>(resource, 40)?;
            let found = workers::connect(&connect.spec, &facts).0;
            return Ok(found.into_iter().filter(|finding| !finding.is_awaited()).collect());
        }
        "KafkaUser" => {
            let user = parsed::<KafkaUser>(resource, 60)?;
            if let Some(why) = bindings::finding(&user.spec, None) {
                return Err(why.to_string());
            }
        }
        "KafkaConnector" => drop(parsed::<KafkaConnector>(resource, 120)?),
        "KafkaMirror" => drop(parsed::<KafkaMirror>(resource, 20)?),
        _ => return Ok(invalid_settings(&parsed::<KafkaTopic>(resource, 253)?).0),
    }
    Ok(Vec::new())
}

fn invalid_settings(topic: &KafkaTopic) -> Findings {
    let mut findings = Findings::default();
    for (name, value) in &topic.spec.config {
        if let Some(newest) = CATALOGUE.last()
            && let Some(why) = broker_keys::topic_problem(name, value, *newest)
        {
            findings.add(format!("spec.config[{name}]"), why);
        }
    }
    findings
}

/// Removes the optional entry in a path such as `spec.nodePools[brokers].jvm.options[-Dx]`.
fn remove_optional_entry(value: &mut Value, path: &str) -> Option<Value> {
    if path == ".jvm.heap" {
        return value.get_mut("jvm")?.as_object_mut()?.remove("heap");
    }

    let (fields, rest) = path.trim_start_matches('.').split_once('[')?;
    let (key, rest) = rest.split_once(']')?;
    let is_optional = OPTIONAL.contains(&fields.rsplit('.').next()?) && fields != "storage.volumes";

    match value.pointer_mut(&format!("/{}", fields.replace('.', "/")))? {
        Value::Object(entries) if is_optional => entries.remove(key),
        Value::Array(items) => {
            let is_meant = |item: &Value| {
                ["name", "mountPath"]
                    .iter()
                    .any(|field| item.get(field).is_some_and(|name| name == key))
                    || item.as_str().is_some_and(|text| text.starts_with(key))
            };
            let index = items
                .iter()
                .position(is_meant)
                .or(key.parse().ok())
                .filter(|index| *index < items.len())?;

            if is_optional {
                Some(items.remove(index))
            } else {
                remove_optional_entry(items.get_mut(index)?, rest)
            }
        }
        _ => None,
    }
}
