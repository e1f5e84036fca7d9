//! The schemas of the CRDs, and what the API server does with them: it adds defaults, and rejects what breaks a limit or a
//! CEL rule.

use kube_cel::CompiledSchema;
use regex::Regex;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

/// The schema of the whole resource, by kind.
static ROOTS: LazyLock<BTreeMap<String, Value>> = LazyLock::new(|| {
    let by_kind = |crd| {
        let mut crd: Value = json!(crd);
        let kind = crd["spec"]["names"]["kind"].as_str().unwrap().to_owned();
        (kind, crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"].take())
    };
    crate::cli::crd::all().map(by_kind).into()
});

/// The schema of `spec`, by kind.
pub static SCHEMAS: LazyLock<BTreeMap<String, Value>> = LazyLock::new(|| {
    let of_spec = |(kind, root): (&String, &Value)| (kind.clone(), root["properties"]["spec"].clone());
    ROOTS.iter().map(of_spec).collect()
});

thread_local! {
    static RULES: RefCell<BTreeMap<String, CompiledSchema>> = RefCell::default();
    static PATTERNS: RefCell<BTreeMap<String, Regex>> = RefCell::default();
}

/// The spec as the API server stores it, unless it rejects it. `stored`: the resource that gets it, whose status says
/// which fields can still change.
pub fn admitted(kind: &str, written: &Value, stored: Option<&Value>) -> Option<Value> {
    let schema = &SCHEMAS[kind];
    let spec = kube_cel::apply_defaults(schema, written);

    let obeys_rules = || {
        let mut resource = stored.cloned().unwrap_or_else(|| json!({"metadata": {"name": "new"}}));
        resource["spec"] = spec.clone();
        RULES.with_borrow_mut(|all| {
            let rules = all
                .entry(kind.to_owned())
                .or_insert_with(|| kube_cel::compile_schema(&ROOTS[kind]));
            kube_cel::validate_compiled(rules, &resource, stored).is_ok()
        })
    };
    (fits(&spec, schema) && obeys_rules()).then_some(spec)
}

pub fn is_required(schema: &Value, field: &str) -> bool {
    schema["required"]
        .as_array()
        .is_some_and(|all| all.contains(&json!(field)))
}

/// Checks everything except the CEL rules.
pub fn fits(value: &Value, schema: &Value) -> bool {
    let is_within = |number: i64, least: &str, most: &str| {
        let bound = |name: &str| {
            schema[name]
                .as_f64()
                .map(|bound| bound.to_string().parse::<i128>().unwrap())
        };
        bound(least).is_none_or(|least| least <= number.into()) && bound(most).is_none_or(|most| most >= number.into())
    };
    let has_size = |size: usize, least, most| is_within(size.try_into().unwrap(), least, most);
    let has_type = |name: &str| schema["type"].is_null() || schema["type"] == name;

    if schema["enum"].as_array().is_some_and(|all| !all.contains(value)) {
        return false;
    }
    match value {
        Value::Null => false,
        Value::Bool(_) => has_type("boolean"),
        Value::Number(number) => has_type("integer") && is_within(number.as_i64().unwrap(), "minimum", "maximum"),
        Value::String(text) => {
            has_type("string") && has_size(text.len(), "minLength", "maxLength") && has_pattern(text, schema)
        }
        Value::Array(items) => {
            has_size(items.len(), "minItems", "maxItems")
                && are_distinct(items, schema)
                && items.iter().all(|item| fits(item, &schema["items"]))
        }
        Value::Object(fields) => {
            let mut required = schema["required"].as_array().into_iter().flatten();
            let of_field = |name: &str| {
                schema["properties"]
                    .get(name)
                    .unwrap_or(&schema["additionalProperties"])
            };
            required.all(|name| fields.contains_key(name.as_str().unwrap()))
                && fields.iter().all(|(name, field)| fits(field, of_field(name)))
        }
    }
}

fn has_pattern(text: &str, schema: &Value) -> bool {
    let Some(pattern) = schema["pattern"].as_str() else {
        return true;
    };

    PATTERNS.with_borrow_mut(|all| {
        let compiled = all
            .entry(pattern.to_owned())
            .or_insert_with(|| Regex::new(pattern).unwrap());
        compiled.is_match(text)
    })
}

fn are_distinct(items: &[Value], schema: &Value) -> bool {
    let identity = |item: &Value| match schema["x-kubernetes-list-map-keys"].as_array() {
        Some(keys) => keys.iter().map(|key| item[key.as_str().unwrap()].to_string()).collect(),
        None => item.to_string(),
    };

    let is_keyed = matches!(schema["x-kubernetes-list-type"].as_str(), Some("set" | "map"));
    !is_keyed || items.iter().map(identity).collect::<BTreeSet<String>>().len() == items.len()
}

#[test]
fn the_login_of_a_user_can_change_only_until_it_is_applied() {
    let spec = |login: &str| json!({"cluster": "orders", "authentication": {"type": login}});
    let is_admitted = |login: &str, status: Value| {
        let stored = json!({"metadata": {"name": "app"}, "spec": spec("Mtls"), "status": status});
        admitted("KafkaUser", &spec(login), Some(&stored)).is_some()
    };

    assert!(is_admitted("External", json!({"observedGeneration": 1})));
    assert!(is_admitted("Mtls", json!({"observedGeneration": 1, "applied": true})));
    assert!(!is_admitted(
        "External",
        json!({"observedGeneration": 1, "applied": true})
    ));
}
