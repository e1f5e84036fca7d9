//! The fields in which two specs differ.

use serde::Serialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

pub struct ChangedField {
    /// An item of a list is named by its field `name`: `spec.nodePools[brokers].replicas`.
    pub path: String,
    pub old: Value,
    pub new: Value,
}

impl ChangedField {
    /// Whether a whole item of a list is added or removed.
    pub fn is_item(&self) -> bool {
        self.path.ends_with(']') && (self.old.is_null() || self.new.is_null())
    }
}

pub fn between_specs<S: Serialize>(old: &S, new: &S) -> Vec<ChangedField> {
    below(&json!(old), &json!(new), "spec")
}

pub fn paths_between_specs<S: Serialize>(old: &S, new: &S) -> Vec<String> {
    between_specs(old, new).into_iter().map(|field| field.path).collect()
}

fn below(old: &Value, new: &Value, path: &str) -> Vec<ChangedField> {
    if old == new {
        return Vec::new();
    }

    let whole = ChangedField {
        path: path.to_owned(),
        old: old.clone(),
        new: new.clone(),
    };
    let (Some(old), Some(new), false) = (parts(old, path), parts(new, path), whole.is_item()) else {
        return vec![whole];
    };

    let paths: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
    let of_part = |path: &String| {
        let [old, new] = [&old, &new].map(|parts| parts.get(path).copied().unwrap_or(&Value::Null));
        below(old, new, path)
    };
    paths.into_iter().flat_map(of_part).collect()
}

/// The fields of an object, or the items of a list that have names, by their paths. `None` for all other values.
fn parts<'a>(value: &'a Value, path: &str) -> Option<BTreeMap<String, &'a Value>> {
    match value {
        Value::Null => Some(BTreeMap::new()),
        Value::Object(fields) => Some(
            fields
                .iter()
                .map(|(name, field)| (format!("{path}.{name}"), field))
                .collect(),
        ),
        Value::Array(items) => {
            let named = |item: &'a Value| Some((format!("{path}[{}]", item.get("name")?.as_str()?), item));
            items.iter().map(named).collect()
        }
        _ => None,
    }
}

/// The end of the message about a rejected edit. It's empty if nothing waits.
pub fn waiting_clause(changes: &[String]) -> String {
    const MAX_LISTED: usize = 12;
    const MAX_CHARS: usize = 120;

    if changes.is_empty() {
        return String::new();
    }
    let shortened = changes.iter().map(|change| super::first_chars(change, MAX_CHARS));
    format!(
        "; these changes wait: {}",
        super::short_list(shortened, MAX_LISTED).join(", ")
    )
}
