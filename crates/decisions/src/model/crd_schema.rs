//! Checks a value against the structural schema of a CRD, as the API server does: empty fields are removed, missing ones
//! get their default, and unknown ones are rejected.

use super::text::similar_names::nearest;
use super::validate::findings::Findings;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use regex::Regex;
use serde_json::{Map, Value, json};
use std::collections::{HashMap, HashSet};

/// The schema of a whole resource.
pub fn of(definition: &CustomResourceDefinition) -> Value {
    let version = definition.spec.versions.first();
    json!(version.and_then(|version| version.schema.as_ref()?.open_api_v3_schema.as_ref()))
}

/// Compiles each pattern once.
#[derive(Default)]
pub struct Patterns(HashMap<String, Option<Regex>>);

impl Patterns {
    fn is_match(&mut self, pattern: &str, text: &str) -> bool {
        let compiled = self
            .0
            .entry(pattern.to_owned())
            .or_insert_with(|| Regex::new(pattern).ok());
        compiled.as_ref().is_none_or(|pattern| pattern.is_match(text))
    }
}

pub struct UnknownField {
    pub path: String,
    /// A known field with a similar name.
    pub meant: Option<String>,
}

pub struct SchemaCheck<'a> {
    pub unknown: Vec<UnknownField>,
    pub violations: Findings,
    patterns: &'a mut Patterns,
    adds_defaults: bool,
}

impl<'a> SchemaCheck<'a> {
    /// Afterwards, `value` has its defaults, and no empty or unknown fields.
    pub fn of(value: &mut Value, schema: &Value, path: &str, patterns: &'a mut Patterns) -> Self {
        let mut check = Self::new(patterns, true);
        check.walk(value, schema, path);
        check
    }

    /// Like [`Self::of`], for a manifest that people will read and keep.
    pub fn without_defaults(value: &mut Value, schema: &Value, path: &str, patterns: &'a mut Patterns) -> Self {
        let mut check = Self::new(patterns, false);
        check.walk(value, schema, path);
        check
    }

    fn new(patterns: &'a mut Patterns, adds_defaults: bool) -> Self {
        Self {
            unknown: Vec::new(),
            violations: Findings::default(),
            patterns,
            adds_defaults,
        }
    }

    fn walk(&mut self, value: &mut Value, schema: &Value, path: &str) {
        if let Some(whole) = value.as_number().and_then(whole) {
            *value = whole.into();
        }
        if let Some(why) = type_violation(value, schema) {
            return self.violations.add(path, why);
        }
        if let Some(why) = limit_violation(value, schema, self.patterns) {
            return self.violations.add(path, why);
        }

        match value {
            Value::Object(fields) => self.check_object(fields, schema, path),
            Value::Array(items) => self.check_list(items, schema, path),
            _ => {}
        }
    }

    fn check_list(&mut self, items: &mut [Value], schema: &Value, path: &str) {
        let mut seen = HashSet::new();
        for (index, item) in items.iter_mut().enumerate() {
            let path = format!("{path}[{index}]");
            self.walk(item, schema.get("items").unwrap_or_default(), &path);

            let identity = match schema.get("x-kubernetes-list-type").and_then(Value::as_str) {
                Some("set") => item.to_string(),
                Some("map") => words(schema, "x-kubernetes-list-map-keys")
                    .filter_map(|key| item.get(key))
                    .map(Value::to_string)
                    .collect(),
                _ => continue,
            };
            if !identity.is_empty() && !seen.insert(identity.clone()) {
                self.violations.add(
                    path,
                    format!("{identity:.100} is in the list twice: change or remove one"),
                );
            }
        }
    }

    fn check_object(&mut self, fields: &mut Map<String, Value>, schema: &Value, path: &str) {
        if let Some(schema) = schema.get("additionalProperties") {
            fields.retain(|_, value| !value.is_null());
            for (key, value) in fields {
                self.walk(value, schema, &format!("{path}[{key}]"));
            }
            return;
        }
        let Some(known) = schema.get("properties").and_then(Value::as_object) else {
            return;
        };
        let path_of = |name: &str| {
            if path.is_empty() {
                name.to_owned()
            } else {
                format!("{path}.{name}")
            }
        };

        for name in fields.keys().filter(|name| !known.contains_key(*name)) {
            let meant = nearest(name, known.keys().map(String::as_str));
            self.unknown.push(UnknownField {
                path: path_of(name),
                meant: meant.map(str::to_owned),
            });
        }
        fields.retain(|name, value| known.contains_key(name) && !value.is_null());

        for (name, schema) in known {
            if self.adds_defaults
                && let Some(default) = schema.get("default").filter(|default| !default.is_null())
            {
                fields.entry(name).or_insert_with(|| default.clone());
            }
            if let Some(value) = fields.get_mut(name) {
                self.walk(value, schema, &path_of(name));
            }
        }

        for name in words(schema, "required").filter(|name| !fields.contains_key(*name)) {
            self.violations.add(path_of(name), "is required: add it");
        }
    }
}

fn words<'a>(schema: &'a Value, keyword: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    schema
        .get(keyword)
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
}

/// Converts `3.0` and `3e0` to the integer 3, like `kubectl`.
fn whole(number: &serde_json::Number) -> Option<i64> {
    let float = number
        .as_f64()
        .filter(|float| number.is_f64() && float.fract() == 0.0)?;
    format!("{float:.0}").parse().ok()
}

fn type_violation(value: &Value, schema: &Value) -> Option<String> {
    let choices: Vec<&str> = words(schema, "enum").collect();
    let takes_both = schema.get("x-kubernetes-int-or-string").is_some();

    let wanted: &str = match schema.get("type").and_then(Value::as_str) {
        _ if !choices.is_empty() && !choices.iter().any(|choice| value == choice) => {
            &format!("one of {}", choices.join(", "))
        }
        _ if takes_both && !value.is_i64() && !value.is_string() => "a whole number, or a text in quotes",
        Some("string") if !value.is_string() => "a text, in quotes",
        Some("integer") if !value.is_i64() => "a whole number, without quotes",
        Some("number") if !value.is_number() => "a number, without quotes",
        Some("boolean") if !value.is_boolean() => "true or false, without quotes",
        Some("array") if !value.is_array() => "a list",
        Some("object") if !value.is_object() => "a map",
        _ => return None,
    };
    Some(format!("{:.60} isn't valid: write {wanted}", value.to_string()))
}

/// Checks the pattern, the length and the range of one value.
fn limit_violation(value: &Value, schema: &Value, patterns: &mut Patterns) -> Option<String> {
    if let Some((text, pattern)) = value.as_str().zip(schema.get("pattern").and_then(Value::as_str))
        && !patterns.is_match(pattern, text)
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
        // This is how the schema of a setting rules out lists and maps.
        if most == 0 && !unit.is_empty() {
            return Some("must be a single value: write a list as a text, such as compact,delete".to_owned());
        }
        return Some(format!("can have at most {most}{unit}"));
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use kube::CustomResourceExt as _;
    use productionkafka_api::ProductionKafka;

    #[test]
    fn unknown_fields_are_reported_and_empty_ones_get_their_default() {
        let template = json!({"labels": {"any": "x"}, "affinity": {"nodeAfinity": {}}});
        let mut resource = json!({"spec": {
            "tunning": {"profile": "Latency"},
            "tuning": null,
            "highAvailability": {"replicationFactor": 3.0},
            "nodePools": [{"name": "a", "replica": 3, "template": template}],
            "zzz": 1,
        }});

        let unknown = SchemaCheck::of(
            &mut resource,
            &of(&ProductionKafka::crd()),
            "",
            &mut Patterns::default(),
        )
        .unknown;

        assert_eq!(
            unknown
                .iter()
                .map(|field| (field.path.as_str(), field.meant.as_deref()))
                .collect::<Vec<_>>(),
            [
                ("spec.tunning", Some("tuning")),
                ("spec.zzz", None),
                ("spec.nodePools[0].replica", Some("replicas")),
                ("spec.nodePools[0].template.affinity.nodeAfinity", Some("nodeAffinity")),
            ]
        );
        assert_eq!(resource["spec"]["tuning"]["profile"], "Balanced");
        assert_eq!(resource["spec"]["highAvailability"]["replicationFactor"], json!(3));
    }
}
