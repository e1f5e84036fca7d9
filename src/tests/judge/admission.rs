//! Evaluates the chart's admission policies for a person who deletes an object. Policies with parameters are left out: they
//! need an option, or are about namespaces.

use crate::cli::manifests::yaml;
use crate::tests::simulation::Key;
use kube_cel::KubeCelExt as _;
use kube_cel::cel::parser::Parser;
use kube_cel::cel::{self, Context};
use regex::Regex;
use serde_json::{Value, json};
use std::collections::HashMap;
use std::sync::LazyLock;

static POLICIES: LazyLock<Vec<Value>> = LazyLock::new(|| {
    let template = include_str!("../../../charts/productionkafka/templates/policies.yaml");
    let whole_lines = Regex::new(r"(?ms)^\{\{.*?\}\}$").unwrap();
    let values = Regex::new(r"\{\{.*?\}\}").unwrap();
    let text = whole_lines.replace_all(template, "");
    let text = values.replace_all(&text, r#""of-the-release""#);

    // The library for CEL fails on a missing field in `a.?b`, but not in the equivalent `a[?"b"]`.
    let text = Regex::new(r"\.\?(\w+)").unwrap().replace_all(&text, r#"[?"$1"]"#);

    let is_wanted = |document: &&str| document.contains("DELETE") && !document.contains("paramKind");
    let documents = text.split("\n---\n").filter(is_wanted);
    documents
        .map(|document| yaml::from_str::<Value>(document).unwrap()["spec"].take())
        .collect()
});

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub fn allows_deletion(key: &Key, object: &Value) -> bool {
    let mut matching = POLICIES
        .iter()
        .filter(|policy| matches(&policy["matchConstraints"], key, object));
    matching.all(|policy| admits(policy, key, object))
}

fn matches(constraints: &Value, key: &Key, object: &Value) -> bool {
    let labels = &object["metadata"]["labels"];
    let selector = &constraints["objectSelector"];
    let mut wanted = selector["matchLabels"].as_object().into_iter().flatten();
    let meets = |expression: &Value| {
        let label = &labels[expression["key"].as_str().unwrap()];
        match expression["operator"].as_str().unwrap() {
            "Exists" => !label.is_null(),
            "DoesNotExist" => label.is_null(),
            other => panic!("the judge doesn't know the operator {other}"),
        }
    };

    let has_rule = items(&constraints["resourceRules"]).any(|rule| {
        items(&rule["resources"]).any(|plural| *plural == key.plural)
            && items(&rule["operations"]).any(|verb| verb == "DELETE")
    });
    has_rule && wanted.all(|(name, value)| labels[name] == *value) && items(&selector["matchExpressions"]).all(meets)
}

fn evaluate(context: &Context<'_>, entry: &Value) -> Result<cel::Value, cel::ExecutionError> {
    let parser = Parser::new().enable_optional_syntax(true);
    context.resolve(&parser.parse(entry["expression"].as_str().unwrap()).unwrap())
}

fn admits(policy: &Value, key: &Key, object: &Value) -> bool {
    // This one asks whether the person may read Secrets, and an administrator may.
    if policy["validations"].to_string().contains("authorizer.") {
        return true;
    }

    let request = json!({
        "operation": "DELETE", "name": key.name, "namespace": key.namespace, "userInfo": {"username": "administrator"},
        "kind": {"kind": object["kind"]}, "resource": {"resource": key.plural},
    });
    let mut context = Context::default().with_all();
    context.add_function("dyn", |value: cel::Value| -> cel::ResolveResult { Ok(value) });
    for (name, value) in [
        ("object", &Value::Null),
        ("oldObject", object),
        ("namespaceObject", &json!({"metadata": {"name": key.namespace}})),
        ("request", &request),
    ] {
        context.add_variable(name, value).unwrap();
    }

    let holds = |context: &Context<'_>, entry: &Value| {
        let result = evaluate(context, entry).unwrap_or_else(|error| panic!("{key}: {entry}: {error}"));
        result == cel::Value::Bool(true)
    };
    if !items(&policy["matchConditions"]).all(|condition| holds(&context, condition)) {
        return true;
    }

    // Kubernetes evaluates a variable only when it is used, so one that fails is no error yet.
    let mut variables: HashMap<String, cel::Value> = HashMap::new();
    for variable in items(&policy["variables"]) {
        if let Ok(value) = evaluate(&context, variable) {
            variables.insert(variable["name"].as_str().unwrap().to_owned(), value);
        }
        context.add_variable_from_value("variables", variables.clone());
    }
    items(&policy["validations"]).all(|validation| holds(&context, validation))
}

#[test]
fn a_bound_pvc_needs_the_annotation() {
    let labels = json!({"app.kubernetes.io/managed-by": "productionkafka", "productionkafka.dev/cluster": "orders"});
    let mut claim = json!({
        "kind": "PersistentVolumeClaim", "metadata": {"name": "data", "labels": labels}, "spec": {"volumeName": "disk"},
    });
    let key = Key::new("persistentvolumeclaims", "data");
    assert!(!allows_deletion(&key, &claim));

    claim["metadata"]["annotations"] = json!({"productionkafka.dev/allow-deletion": "orders"});
    assert!(allows_deletion(&key, &claim));
}
