//! Compares two JSON schemas: the new one must accept everything that the released one accepts, with the same meaning.

use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// Keywords for lower and upper limits.
const LOWER: [&str; 4] = ["minimum", "minLength", "minItems", "minProperties"];
const UPPER: [&str; 4] = ["maximum", "maxLength", "maxItems", "maxProperties"];
/// Keywords that may be removed, but not changed or added.
const SAME_OR_GONE: [&str; 3] = ["pattern", "format", "const"];
/// Keywords that must not change, because the same manifest would then have another meaning.
const SAME: [&str; 4] = [
    "default",
    "nullable",
    "x-kubernetes-int-or-string",
    "x-kubernetes-preserve-unknown-fields",
];

/// What the new schema no longer accepts, each with the path of the field.
pub fn narrowed(released: &Value, new: &Value, path: &str) -> Vec<String> {
    let mut all = Vec::new();
    let mut found = |what: String| all.push(format!("{path}: {what}"));
    if let (Some(before), Some(now)) = (released.get("type"), new.get("type"))
        && !words(before).is_subset(&words(now))
    {
        found(format!("the type was {before} and is {now}"));
    }
    if new.get("type").is_some() && released.get("type").is_none() && path.contains('.') {
        found(format!("any type was accepted, now only {}", new["type"]));
    }
    for keyword in SAME {
        if released
            .get(keyword)
            .is_some_and(|before| Some(before) != new.get(keyword))
        {
            found(format!("`{keyword}` was {} and is {}", released[keyword], new[keyword]));
        }
    }
    // Only the operator writes a status, and it has always written times in that format.
    let is_time_in_status = path.contains(".status.") && new.get("format").is_some_and(|format| format == "date-time");
    for keyword in SAME_OR_GONE {
        if keyword == "format" && is_time_in_status {
            continue;
        }
        if new.get(keyword).is_some_and(|now| Some(now) != released.get(keyword)) {
            found(format!("`{keyword}` was {} and is {}", released[keyword], new[keyword]));
        }
    }
    for (keywords, is_narrower) in [(LOWER, f64::gt as fn(&f64, &f64) -> bool), (UPPER, f64::lt)] {
        for keyword in keywords {
            let (before, now) = (number(released, keyword), number(new, keyword));
            if now.is_some_and(|now| before.is_none_or(|before| is_narrower(&now, &before))) {
                found(format!("`{keyword}` was {} and is {}", released[keyword], new[keyword]));
            }
        }
    }
    if let Some(now) = new.get("enum") {
        let gone = released.get("enum").map(|before| missing(before, now));
        match gone {
            None => found(format!("any value was accepted, now only {now}")),
            Some(gone) if !gone.is_empty() => found(format!("values are gone: {}", gone.join(", "))),
            Some(_) => {}
        }
    }
    let required = missing(&new["required"], &released["required"]);
    if !required.is_empty() {
        found(format!("fields are required now: {}", required.join(", ")));
    }
    for rule in rules(new).difference(&rules(released)) {
        if !rule.contains("oldSelf") && !is_of_new_field(rule, released) && !is_of_new_type(rule, released) {
            found(format!("a new rule may reject what was accepted: {rule}"));
        }
    }
    all.extend(below(released, new, path));
    all
}

/// True if the rule only applies when a field is set that the released schema doesn't have.
fn is_of_new_field(rule: &str, released: &Value) -> bool {
    let field = rule
        .strip_prefix("!has(self.")
        .and_then(|rest| rest.split_once(") || "));
    field.is_some_and(|(field, _)| released["properties"].get(field).is_none())
}

/// True if the rule only applies to a `type` that the released schema doesn't have.
fn is_of_new_type(rule: &str, released: &Value) -> bool {
    let kind = rule
        .strip_prefix("self.type != '")
        .and_then(|rest| rest.split_once("' || "));
    let kinds = released["properties"]["type"]["enum"].as_array();
    kind.zip(kinds)
        .is_some_and(|((kind, _), kinds)| kinds.iter().all(|known| known != kind))
}

/// Compares all fields, list items and map values.
fn below(released: &Value, new: &Value, path: &str) -> Vec<String> {
    let mut all = Vec::new();
    for (name, before) in fields(released) {
        let path = format!("{path}.{name}");
        match new["properties"].get(name) {
            Some(now) => all.extend(narrowed(before, now, &path)),
            None => all.push(format!("{path}: the field is gone")),
        }
    }
    for (keyword, mark) in [("items", "[]"), ("additionalProperties", ".*")] {
        if let Some(before) = released.get(keyword).filter(|before| before.is_object()) {
            all.extend(narrowed(before, &new[keyword], &format!("{path}{mark}")));
        }
    }
    all
}

fn fields(schema: &Value) -> impl Iterator<Item = (&String, &Value)> {
    schema["properties"].as_object().into_iter().flat_map(Map::iter)
}

fn number(schema: &Value, keyword: &str) -> Option<f64> {
    schema.get(keyword).and_then(Value::as_f64)
}

/// A value or a list of values, as a set.
fn words(value: &Value) -> BTreeSet<String> {
    match value {
        Value::Array(all) => all.iter().map(Value::to_string).collect(),
        Value::Null => BTreeSet::new(),
        one => BTreeSet::from([one.to_string()]),
    }
}

/// The values in `all` that aren't in `there`.
fn missing(all: &Value, there: &Value) -> Vec<String> {
    words(all).difference(&words(there)).cloned().collect()
}

fn rules(schema: &Value) -> BTreeSet<String> {
    let all = schema["x-kubernetes-validations"].as_array();
    let rule = |one: &Value| one["rule"].as_str().unwrap_or_default().to_owned();
    all.into_iter().flatten().map(rule).collect()
}

#[cfg(test)]
mod tests {
    use super::narrowed;
    use serde_json::{Value, json};

    fn object(field: &Value) -> Value {
        json!({"type": "object", "properties": {"size": field}})
    }

    #[test]
    fn incompatible_changes_are_found() {
        let released = json!({"type": "integer", "minimum": 1, "maximum": 9, "enum": [1, 2], "default": 1});
        for (now, word) in [
            (json!({"type": "string", "default": 1}), "type"),
            (json!({"type": "integer", "minimum": 2, "default": 1}), "minimum"),
            (json!({"type": "integer", "maximum": 8, "default": 1}), "maximum"),
            (json!({"type": "integer", "enum": [1, 3], "default": 1}), "gone: 2"),
            (json!({"type": "integer", "default": 2}), "default"),
            (json!({"type": "integer"}), "default"),
            (json!({"type": "integer", "pattern": "x", "default": 1}), "pattern"),
            (
                json!({"type": "integer", "default": 1, "x-kubernetes-validations": [{"rule": "self > 1"}]}),
                "rule",
            ),
        ] {
            let found = narrowed(&object(&released), &object(&now), "spec");
            assert!(found.len() == 1 && found[0].contains(word), "{now}: {found:?}");
            assert!(found[0].starts_with("spec.size: "), "{found:?}");
        }
        let gone = narrowed(&object(&released), &json!({"type": "object"}), "spec");
        assert_eq!(gone, ["spec.size: the field is gone"]);
        let required = json!({"type": "object", "properties": {"size": released}, "required": ["size"]});
        let found = narrowed(&object(&released), &required, "spec");
        assert!(found.len() == 1 && found[0].contains("required"), "{found:?}");
    }

    #[test]
    fn compatible_changes_are_accepted() {
        let released =
            json!({"type": "array", "items": object(&json!({"type": "string", "maxLength": 5, "pattern": "a"}))});
        let mut new = released.clone();
        new["items"]["properties"]["size"] = json!({"type": "string", "maxLength": 6});
        new["items"]["properties"]["more"] = json!({"type": "string", "enum": ["a"]});
        new["x-kubernetes-validations"] = json!([{"rule": "self == oldSelf"}]);
        new["items"]["x-kubernetes-validations"] = json!([{"rule": "!has(self.more) || self.size == 'a'"}]);
        assert_eq!(narrowed(&released, &new, "spec"), Vec::<String>::new());
    }
}
