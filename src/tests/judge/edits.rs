//! Generates edits from the schemas of the CRDs, so that a new field is covered without anybody listing it. A field gets a
//! valid value, a boundary or a typing error, or is removed.

use super::dice::Dice;
use super::schemas::{SCHEMAS, admitted, fits, is_required};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

/// Edits that are drawn until the API server accepts one.
const ATTEMPTS: usize = 40;

#[derive(Deserialize)]
struct Words {
    anywhere: Vec<Value>,
    fields: BTreeMap<String, Vec<Value>>,
    mistakes: BTreeMap<String, Vec<Value>>,
    maps: BTreeMap<String, BTreeMap<String, Vec<Value>>>,
}

static WORDS: LazyLock<Words> = LazyLock::new(|| super::read_yaml("words.yaml"));

fn by_longest_end<'a, T>(table: &'a BTreeMap<String, T>, path: &str) -> Option<&'a T> {
    let matching = table.iter().filter(|(end, _)| path.ends_with(end.as_str()));
    matching.max_by_key(|(end, _)| end.len()).map(|(_, words)| words)
}

/// The values for a field that is neither an object nor a list.
fn valid_values(schema: &Value, path: &str) -> Vec<Value> {
    let fitting = |values: &[Value]| Vec::from_iter(values.iter().filter(|value| fits(value, schema)).cloned());

    let own = by_longest_end(&WORDS.fields, path).map_or_default(|words| fitting(words));
    if !own.is_empty() {
        return own;
    }
    if let Some(variants) = schema["enum"].as_array() {
        return fitting(variants);
    }
    if schema["type"] == "boolean" {
        return vec![json!(true), json!(false)];
    }

    let bound = |name: &str| schema[name].as_f64()?.to_string().parse::<i64>().ok();
    // The simulation would start that many pods.
    let highest = bound("maximum").filter(|_| !path.ends_with(".replicas") && !path.ends_with(".partitions"));
    let mut values = fitting(&WORDS.anywhere);
    values.retain(|value| !path.ends_with(".replicas") || value.as_i64() < Some(5));
    values.extend([bound("minimum"), highest].into_iter().flatten().map(Value::from));
    values.extend(schema.get("default").cloned());
    values
}

fn entries_of_map(path: &str) -> BTreeMap<String, Vec<Value>> {
    let plain = || [("blue".to_owned(), vec![json!("blue"), json!("green")])].into();
    by_longest_end(&WORDS.maps, path).cloned().unwrap_or_else(plain)
}

/// One operation of a JSON patch on a spec.
pub type Change = Value;

/// `None` if the change doesn't fit this spec, as happens while a history is shrunk.
pub fn changed(spec: &Value, changes: &[Change]) -> Option<Value> {
    let patch: json_patch::Patch = serde_json::from_value(json!(changes)).unwrap();
    let mut spec = spec.clone();
    json_patch::patch(&mut spec, &patch).ok()?;
    Some(spec)
}

/// A place in a spec.
struct Field<'a> {
    schema: &'a Value,
    /// With the kind, and without the numbers of items: `KafkaUser.acls[].hosts`.
    path: String,
    pointer: String,
}

impl Field<'_> {
    fn property(&self, name: &str) -> Self {
        Self {
            schema: &self.schema["properties"][name],
            path: format!("{}.{name}", self.path),
            pointer: format!("{}/{name}", self.pointer),
        }
    }

    fn item(&self, index: &str) -> Self {
        Self {
            schema: &self.schema["items"],
            path: format!("{}[]", self.path),
            pointer: format!("{}/{index}", self.pointer),
        }
    }

    fn property_names(&self) -> Vec<String> {
        let properties = self.schema["properties"].as_object();
        properties.map_or_default(|properties| properties.keys().cloned().collect())
    }
}

pub struct Editor {
    pub dice: Dice,
    /// The paths of earlier changes. People return to what they have edited, and faults need several edits in one place.
    edited: BTreeSet<String>,
    /// The edit still needs its invalid field.
    owes_mistake: bool,
}

impl Editor {
    pub fn new(seed: u64) -> Self {
        Self {
            dice: Dice::new(seed),
            edited: BTreeSet::new(),
            owes_mistake: false,
        }
    }

    /// Changes of `written` that the API server accepts. Half of the edits have a mistake in one field.
    pub fn edit(&mut self, kind: &str, written: &Value, stored: Option<&Value>) -> Vec<Change> {
        let count = *self.dice.pick(&[1, 2, 2, 3, 3]);
        let has_mistake = self.dice.chance(50);
        let edited_before = self.edited.clone();

        for _ in 0..ATTEMPTS {
            self.edited.clone_from(&edited_before);
            let mut spec = written.clone();
            let mut changes = Vec::new();
            for number in 1..=count {
                self.owes_mistake = has_mistake && number == count;
                let change = self.change(&root(kind), &spec);
                spec = changed(&spec, std::slice::from_ref(&change)).unwrap();
                changes.push(change);
            }

            if !self.owes_mistake && spec != *written && admitted(kind, &spec, stored).is_some() {
                return changes;
            }
        }
        Vec::new()
    }

    fn change(&mut self, field: &Field<'_>, value: &Value) -> Change {
        self.edited.insert(field.path.clone());
        match value {
            Value::Object(fields) if field.schema["properties"].is_object() => self.change_object(field, fields),
            Value::Object(entries) => self.change_map(field, entries),
            Value::Array(items) => self.change_list(field, items),
            _ => json!({"op": "replace", "path": field.pointer, "value": self.value(field)}),
        }
    }

    fn change_object(&mut self, field: &Field<'_>, fields: &Map<String, Value>) -> Change {
        let edited = &self.edited;
        let weight = |name: &String| {
            let path = field.property(name).path;
            let has_words = WORDS.maps.keys().any(|map| map.starts_with(&path));
            1 + 4 * usize::from(fields.contains_key(name))
                + 12 * (usize::from(has_words) + usize::from(edited.contains(&path)))
        };
        let name = self.dice.pick_by_weight(&field.property_names(), weight).clone();
        let property = field.property(&name);

        match fields.get(&name) {
            None => self.add(&property),
            Some(_) if !is_required(field.schema, &name) && self.dice.chance(10) => remove(&property.pointer),
            Some(value) => self.change(&property, value),
        }
    }

    fn change_map(&mut self, field: &Field<'_>, entries: &Map<String, Value>) -> Change {
        let (key, value) = self.entry(field);
        let pointer = format!("{}/{key}", field.pointer);

        if entries.contains_key(&key) && self.dice.chance(25) {
            return remove(&pointer);
        }
        json!({"op": "add", "path": pointer, "value": value})
    }

    fn change_list(&mut self, field: &Field<'_>, items: &[Value]) -> Change {
        if items.is_empty() || self.dice.chance(25) {
            return self.add(&field.item("-"));
        }

        let index = self.dice.below(items.len());
        let item = field.item(&index.to_string());
        if self.dice.chance(25) {
            return remove(&item.pointer);
        }
        self.change(&item, &items[index])
    }

    fn add(&mut self, field: &Field<'_>) -> Change {
        self.edited.insert(field.path.clone());
        json!({"op": "add", "path": field.pointer, "value": self.value(field)})
    }

    /// An object gets its required fields, and about two others.
    fn value(&mut self, field: &Field<'_>) -> Value {
        let schema = field.schema;
        if schema["type"] == "array" {
            return json!([self.value(&field.item("0"))]);
        }
        if schema["additionalProperties"].is_object() {
            let (key, value) = self.entry(field);
            return json!({key: value});
        }
        if schema["type"] != "object" {
            let valid = self.dice.pick(&valid_values(schema, &field.path)).clone();
            return self.perhaps_mistaken(valid, schema, &field.path);
        }

        let mut names = field.property_names();
        let percent = 200 / names.len().max(4);
        names.retain(|name| is_required(schema, name) || self.dice.chance(percent));
        let fields = names
            .iter()
            .map(|name| (name.clone(), self.value(&field.property(name))));
        Value::Object(fields.collect())
    }

    fn entry(&mut self, map: &Field<'_>) -> (String, Value) {
        let entries = Vec::from_iter(entries_of_map(&map.path));
        let (key, values) = self.dice.pick_by_weight(&entries, |(_, values)| values.len());
        let schema = &map.schema["additionalProperties"];

        let mut values = values.clone();
        values.retain(|value| fits(value, schema));
        if values.is_empty() {
            values = valid_values(schema, &map.path);
        }
        let valid = self.dice.pick(&values).clone();
        (key.clone(), self.perhaps_mistaken(valid, schema, &map.path))
    }

    fn perhaps_mistaken(&mut self, valid: Value, schema: &Value, path: &str) -> Value {
        if !self.owes_mistake {
            return valid;
        }

        let mut mistakes = by_longest_end(&WORDS.mistakes, path).cloned().unwrap_or_default();
        if let Some(text) = valid.as_str().filter(|_| mistakes.is_empty()) {
            mistakes.extend([format!("{text}d"), format!("{text}*")].map(Value::from));
        }
        mistakes.retain(|mistake| fits(mistake, schema));
        if mistakes.is_empty() {
            return valid;
        }

        self.owes_mistake = false;
        self.dice.pick(&mistakes).clone()
    }
}

fn root(kind: &str) -> Field<'static> {
    Field {
        schema: &SCHEMAS[kind],
        path: kind.to_owned(),
        pointer: String::new(),
    }
}

fn remove(pointer: &str) -> Change {
    json!({"op": "remove", "path": pointer})
}

/// The paths of the fields, at or below this one, for which the judge has no value.
fn without_value(field: &Field<'_>) -> Vec<String> {
    let schema = field.schema;
    if schema["type"] == "array" {
        return without_value(&field.item("0"));
    }
    if schema["properties"].is_object() {
        let names = field.property_names();
        return names
            .iter()
            .flat_map(|name| without_value(&field.property(name)))
            .collect();
    }

    let of_value = schema.get("additionalProperties").unwrap_or(schema);
    let has_value = of_value["type"] == "object" || !valid_values(of_value, &field.path).is_empty();
    Vec::from_iter((!has_value).then(|| field.path.clone()))
}

#[test]
fn every_field_of_every_kind_gets_a_value() {
    let missing: Vec<String> = SCHEMAS.keys().flat_map(|kind| without_value(&root(kind))).collect();

    assert_eq!(missing, Vec::<String>::new(), "add values to words.yaml");
}
