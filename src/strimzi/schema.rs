//! Checks a converted spec against its CRD, except for the CEL rules.

use crate::api::{KafkaConnect, KafkaConnector, KafkaMirror, KafkaTopic, KafkaUser, ProductionKafka};
use kube::CustomResourceExt as _;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::LazyLock;

static DEFINITIONS: LazyLock<BTreeMap<String, Value>> = LazyLock::new(|| {
    let all = [
        ProductionKafka::crd(),
        KafkaTopic::crd(),
        KafkaUser::crd(),
        KafkaConnect::crd(),
        KafkaConnector::crd(),
        KafkaMirror::crd(),
    ];
    all.map(|crd| (crd.spec.names.kind, json!(crd.spec.versions))).into()
});

#[derive(Default)]
pub struct SchemaCheck {
    /// Fields that the CRD doesn't have.
    pub removed: Vec<String>,
    pub violations: Vec<String>,
}

impl SchemaCheck {
    pub fn of(kind: &str, spec: &mut Value) -> Self {
        let schema = DEFINITIONS
            .get(kind)
            .and_then(|versions| versions.pointer("/0/schema/openAPIV3Schema/properties/spec"));

        let mut check = Self::default();
        check.walk(spec, schema.unwrap_or_default(), "spec");
        check
    }

    fn walk(&mut self, value: &mut Value, schema: &Value, path: &str) {
        if let Some(why) = violation(value, schema) {
            self.violations.push(format!("{path} {why}"));
        }

        match value {
            Value::Array(items) => {
                for (index, item) in items.iter_mut().enumerate() {
                    self.walk(
                        item,
                        schema.get("items").unwrap_or_default(),
                        &format!("{path}[{index}]"),
                    );
                }
            }
            Value::Object(fields) => fields.retain(|name, field| {
                let inner = schema
                    .get("properties")
                    .and_then(|properties| properties.get(name))
                    .or(schema.get("additionalProperties"));
                match inner {
                    Some(inner) => self.walk(field, inner, &format!("{path}.{name}")),
                    None => self.removed.push(format!("{path}.{name}")),
                }
                inner.is_some()
            }),
            // Strimzi takes `cpu: 0.5`.
            Value::Number(number) if number.is_f64() && path.contains(".resources.") => {
                *value = number.to_string().into();
            }
            _ => {}
        }
    }
}

fn violation(value: &Value, schema: &Value) -> Option<String> {
    if let Some((text, pattern)) = value.as_str().zip(schema.get("pattern").and_then(Value::as_str))
        && regex::Regex::new(pattern).is_ok_and(|pattern| !pattern.is_match(text))
    {
        return Some(format!("must match {pattern}"));
    }

    let (size, [least, most], unit) = match value {
        Value::String(text) => (
            text.chars().count().try_into().ok()?,
            ["minLength", "maxLength"],
            " characters",
        ),
        Value::Array(items) => (items.len().try_into().ok()?, ["minItems", "maxItems"], " items"),
        Value::Object(fields) => (
            fields.len().try_into().ok()?,
            ["minProperties", "maxProperties"],
            " entries",
        ),
        other => (other.as_i64()?, ["minimum", "maximum"], ""),
    };

    let limit = |name| schema.get(name)?.as_f64()?.to_string().parse::<i64>().ok();
    if let Some(least) = limit(least)
        && size < least
    {
        return Some(format!("needs at least {least}{unit}"));
    }
    if let Some(most) = limit(most)
        && size > most
    {
        return Some(format!("can have at most {most}{unit}"));
    }
    None
}
