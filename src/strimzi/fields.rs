//! A resource whose fields are taken out one by one. Paths are JSON pointers.

use super::weight::Weight;
use kube::ResourceExt as _;
use kube::core::{DynamicObject, ObjectMeta};
use serde_json::Value;

pub const CLUSTER_LABEL: &str = "strimzi.io/cluster";
pub const CONFIG: &str = "/spec/kafka/config";

pub struct Source {
    pub api_version: String,
    pub kind: String,
    pub name: String,
    pub metadata: ObjectMeta,
    /// The Kafka or KafkaConnect that it belongs to.
    pub parent: Option<String>,
    body: Value,
    pub notes: Vec<FieldNote>,
}

/// What the user has to know about a field.
pub struct FieldNote {
    pub weight: Weight,
    pub field: String,
    pub message: String,
}

impl Source {
    pub fn new(mut object: DynamicObject) -> Self {
        restore_whole_numbers(&mut object.data);
        Self {
            name: object.name_any(),
            parent: object.labels().get(CLUSTER_LABEL).cloned(),
            api_version: object.types.clone().unwrap_or_default().api_version,
            kind: object.types.unwrap_or_default().kind,
            metadata: object.metadata,
            body: object.data,
            notes: Vec::new(),
        }
    }

    pub fn get(&self, path: &str) -> &Value {
        self.body.pointer(path).unwrap_or_default()
    }

    pub fn has(&self, path: &str) -> bool {
        !self.get(path).is_null()
    }

    pub fn take(&mut self, path: &str) -> Value {
        self.body.pointer_mut(path).map_or_default(Value::take)
    }

    /// Sets a field unless it has a value.
    pub fn inherit(&mut self, path: &str, value: &Value) {
        if value.is_null() || self.has(path) {
            return;
        }

        let place = path.split('/').skip(1).try_fold(&mut self.body, |parent, name| {
            Some(
                parent
                    .as_object_mut()?
                    .entry(name)
                    .or_insert_with(|| serde_json::json!({})),
            )
        });
        if let Some(place) = place {
            place.clone_from(value);
        }
    }

    /// Takes a field if `convert` understands its value.
    pub fn convert<T>(&mut self, path: &str, convert: impl FnOnce(&Value) -> Option<T>) -> Option<T> {
        let converted = convert(self.get(path))?;
        self.take(path);
        Some(converted)
    }

    pub fn text(&mut self, path: &str) -> Option<String> {
        self.convert(path, as_text)
    }

    pub fn number(&mut self, path: &str) -> Option<i64> {
        self.convert(path, as_number)
    }

    /// Takes a field if it has one of these values, and returns the equivalent.
    pub fn choice(&mut self, path: &str, pairs: &[[&'static str; 2]]) -> Option<&'static str> {
        self.convert(path, |value| {
            pairs
                .iter()
                .find(|[theirs, _]| as_text(value).as_deref() == Some(theirs))
                .map(|[_, ours]| *ours)
        })
    }

    /// Takes a field whose value is what this operator does anyway.
    pub fn take_if_equals(&mut self, path: &str, value: &'static str) -> bool {
        self.choice(path, &[[value, value]]).is_some()
    }

    /// Takes fields that have the same name and meaning here.
    pub fn take_fields(&mut self, path: &str, names: &[&str]) -> Value {
        names
            .iter()
            .map(|name| (*name, self.take(&format!("{path}/{name}"))))
            .collect()
    }

    /// Takes a map of settings, with each value as text.
    pub fn settings(&mut self, path: &str) -> serde_json::Map<String, Value> {
        let fields = self.body.pointer_mut(path).and_then(Value::as_object_mut);

        let mut settings = serde_json::Map::new();
        for (name, value) in fields.into_iter().flatten() {
            if let Some(text) = as_text(value) {
                settings.insert(name.clone(), Value::String(text));
                *value = Value::Null;
            }
        }
        settings
    }

    /// The paths of a list's items.
    pub fn items(&self, path: &str) -> Vec<String> {
        (0..self.get(path).as_array().map_or(0, Vec::len))
            .map(|index| format!("{path}/{index}"))
            .collect()
    }

    pub fn note(&mut self, weight: Weight, path: &str, message: impl Into<String>) {
        self.notes.push(FieldNote {
            weight,
            field: field(path),
            message: message.into(),
        });
    }

    /// Takes a field without converting it.
    pub fn leave_out(&mut self, weight: Weight, path: &str, message: impl Into<String>) {
        if !self.take(path).is_null() {
            self.note(weight, path, message);
        }
    }

    /// Paths of the values that nobody has taken. An empty object counts, because it enables a feature in Strimzi.
    pub fn leftovers(&self, path: &str) -> Vec<String> {
        let below = match self.get(path) {
            Value::Null => return Vec::new(),
            Value::Object(fields) if !fields.is_empty() || path == "/spec" || path.ends_with("/config") => fields
                .keys()
                .map(|name| format!("{path}/{}", name.replace('~', "~0").replace('/', "~1")))
                .collect(),
            Value::Array(_) => self.items(path),
            _ => return vec![path.to_owned()],
        };

        below.iter().flat_map(|path| self.leftovers(path)).collect()
    }
}

/// Helm prints 86400000 as `8.64e+07`, and kubectl makes a whole number of it again.
fn restore_whole_numbers(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(restore_whole_numbers),
        Value::Object(fields) => fields.values_mut().for_each(restore_whole_numbers),
        Value::Number(number) if number.is_f64() => {
            if let Ok(whole) = number.as_f64().unwrap_or_default().to_string().parse::<i64>() {
                *value = whole.into();
            }
        }
        _ => {}
    }
}

pub fn as_number(value: &Value) -> Option<i64> {
    as_text(value)?.trim().parse().ok()
}

fn as_text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
        Value::Array(items) => Some(items.iter().map(as_text).collect::<Option<Vec<_>>>()?.join(",")),
        _ => None,
    }
}

/// `spec.listeners[0].name`
fn field(path: &str) -> String {
    let parts = path.split('/').map(|part| {
        if part.parse::<usize>().is_ok() {
            format!("[{part}]")
        } else {
            format!(".{}", part.replace("~1", "/"))
        }
    });
    parts.collect::<String>().trim_start_matches('.').to_owned()
}

/// Adds the fields of `more`, except for empty ones.
pub fn merged(mut object: Value, more: Value) -> Value {
    if let (Some(fields), Value::Object(more)) = (object.as_object_mut(), without_empty(more)) {
        fields.extend(more);
    }
    object
}

/// Removes nulls, and the objects and lists that have nothing else. An empty selector stays: it selects everything.
pub fn without_empty(value: Value) -> Value {
    match value {
        Value::Array(items) if items.is_empty() => Value::Null,
        Value::Array(items) => items.into_iter().map(without_empty).collect(),
        Value::Object(fields) => {
            let mut kept = serde_json::Map::new();
            for (name, field) in fields {
                let may_be_empty = name.ends_with("Selector") || name == "emptyDir";
                let field = if may_be_empty { field } else { without_empty(field) };
                if !field.is_null() {
                    kept.insert(name, field);
                }
            }

            if kept.is_empty() {
                Value::Null
            } else {
                Value::Object(kept)
            }
        }
        other => other,
    }
}
