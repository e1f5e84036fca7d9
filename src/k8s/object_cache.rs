//! The resources themselves, as the watches report them. A resource that this version can't read, or that there's no memory
//! for, keeps its last readable version and doesn't affect the others.

use super::memory_budget::{self, Claim, MemoryBudget, Purpose, Reservation};
use kube::ResourceExt;
use kube::core::DeserializeGuard;
use kube::runtime::watcher::Event;
use serde::Serialize;
use std::collections::{BTreeMap, HashMap};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The operator reads only annotations with this prefix.
const OWN: &str = "productionkafka.dev/";

/// A resource whose memory counts.
pub trait Counted: ResourceExt + Clone + Serialize {
    /// What a new resource needs memory for.
    const NEW: Purpose;

    /// What the resource needs memory for, if it takes this many bytes.
    fn purpose(&self, bytes: usize) -> Purpose;

    /// Memory of what the operator remembers for the resource, in bytes, if that is more than the estimate for the resource
    /// itself covers: its JSON has twice as many values as its fields.
    fn remembered(&self) -> usize {
        0
    }

    /// Whether the status says that the resource is ignored.
    fn says_ignored(&self) -> bool;
}

/// One object, by namespace and name.
struct Row<K> {
    /// The last version that was read; `None`: there has been none.
    kept: Option<Arc<Kept<K>>>,
    state: RowState,
    /// The object's status says that it's ignored.
    is_reported: bool,
}

/// An object and the memory reserved for it.
struct Kept<K> {
    object: Arc<K>,
    memory: Reservation,
}

/// Whether the current version of an object is the one that is kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowState {
    Current,
    /// This version of the operator can't read it.
    Unreadable,
    /// Its namespace uses too much memory for it, which needs this many bytes.
    TooLarge(usize),
}

/// Whole objects of one kind, by namespace and name.
pub struct ResourceCache<K> {
    tables: Mutex<Tables<Row<K>>>,
    memory: Arc<MemoryBudget>,
    /// False while every row has always been current. Then an event needn't go through all rows to count the others.
    has_exceptions: AtomicBool,
}

impl<K: Counted> ResourceCache<K> {
    pub fn new(memory: &Arc<MemoryBudget>) -> Self {
        Self {
            tables: Mutex::default(),
            memory: Arc::clone(memory),
            has_exceptions: AtomicBool::new(false),
        }
    }

    /// Takes in an event. Returns what became of its object.
    pub fn event(&self, share: &WatchNamespace, event: Event<DeserializeGuard<K>>) -> Option<RowState> {
        let mut tables = lock(&self.tables);
        let table = tables.entry(share.clone()).or_insert_with(Table::new);
        let row = |guard: &DeserializeGuard<K>| {
            let key = (guard.namespace().unwrap_or_default(), guard.name_any());
            let before = table.rows.get(&key).and_then(|row| row.kept.clone());
            let row = self.row(guard, before);
            (key, row)
        };
        let event: CacheEvent<(String, String), Row<K>> = feed(event, row);
        let state = match &event {
            CacheEvent::Listed(_, row) | CacheEvent::Set(_, row) => Some(row.state),
            _ => None,
        };
        self.has_exceptions
            .fetch_or(state.is_some_and(|state| state != RowState::Current), Ordering::Relaxed);
        table.feed(event);
        state
    }

    fn row(&self, guard: &DeserializeGuard<K>, before: Option<Arc<Kept<K>>>) -> Row<K> {
        let Ok(object) = &guard.0 else {
            return Row {
                kept: before,
                state: RowState::Unreadable,
                is_reported: false,
            };
        };
        let is_same = |kept: &Arc<Kept<K>>| {
            let (new, old) = (object.meta(), kept.object.meta());
            new.resource_version.is_some() && (&new.uid, &new.resource_version) == (&old.uid, &old.resource_version)
        };
        if before.as_ref().is_some_and(is_same) {
            return Row {
                kept: before,
                state: RowState::Current,
                is_reported: false,
            };
        }
        let (object, is_reported) = (slim(object), object.says_ignored());
        let bytes = memory_budget::estimate(&object).saturating_add(object.remembered());
        let memory = self.memory.reserve(&Claim {
            namespace: &object.namespace().unwrap_or_default(),
            purpose: object.purpose(bytes),
            bytes,
            replaced: before.as_ref().map_or(0, |kept| kept.memory.bytes),
        });
        match memory {
            Some(memory) => Row {
                kept: Some(Arc::new(Kept {
                    object: Arc::new(object),
                    memory,
                })),
                state: RowState::Current,
                is_reported,
            },
            None => Row {
                kept: before,
                state: RowState::TooLarge(bytes),
                is_reported,
            },
        }
    }

    pub fn get(&self, namespace: &str, name: &str) -> Option<Arc<K>> {
        let key = (namespace.to_owned(), name.to_owned());
        let tables = lock(&self.tables);
        let mut rows = tables.values().filter_map(|table| table.rows.get(&key));
        rows.find_map(|row| Some(Arc::clone(&row.kept.as_ref()?.object)))
    }

    /// The objects of a namespace that satisfy `is`, by name.
    pub fn select(&self, namespace: &str, is: impl Fn(&K) -> bool) -> Vec<Arc<K>> {
        let tables = lock(&self.tables);
        let mut found: Vec<Arc<K>> = rows_of(&tables, namespace)
            .filter_map(|(_, row)| Some(&row.kept.as_ref()?.object))
            .filter(|object| is(object))
            .map(Arc::clone)
            .collect();
        found.sort_by(|one, other| one.meta().name.cmp(&other.meta().name));
        found
    }

    /// How many objects have a current version that isn't kept.
    pub fn unreadable(&self) -> usize {
        self.count_exceptions(|_, _| true)
    }

    /// Whether the current version of each object of a namespace is kept.
    pub fn is_complete(&self, namespace: &str) -> bool {
        rows_of(&lock(&self.tables), namespace).all(|(_, row)| row.state == RowState::Current)
    }

    /// Names of ignored objects whose status doesn't say so yet, at most this many. Each is returned once.
    pub fn take_unreported(&self, namespace: &str, most: usize) -> Vec<String> {
        let mut tables = lock(&self.tables);
        let rows = tables
            .values_mut()
            .flat_map(|table| table.rows.range_mut(keys_of(namespace)));
        let unreported = rows
            .filter(|(_, row)| row.kept.is_none() && !row.is_reported && matches!(row.state, RowState::TooLarge(_)));
        let told = unreported.take(most).map(|((_, name), row)| {
            row.is_reported = true;
            name.clone()
        });
        told.collect()
    }

    /// Whether there's no memory for the current version of an object.
    pub fn is_too_large(&self, namespace: &str, name: &str) -> bool {
        let key = (namespace.to_owned(), name.to_owned());
        let tables = lock(&self.tables);
        let mut rows = tables.values().filter_map(|table| table.rows.get(&key));
        rows.any(|row| matches!(row.state, RowState::TooLarge(_)))
    }

    /// Ignores the newest objects of a namespace until this many bytes are free. Returns how many are.
    pub fn ignore(&self, namespace: &str, bytes: usize) -> usize {
        let mut tables = lock(&self.tables);
        let mut newest: Vec<_> = rows_of(&tables, namespace)
            .filter_map(|(key, row)| Some((row.kept.as_ref()?.object.creation_timestamp(), key.clone())))
            .collect();
        newest.sort_by(|one, other| other.cmp(one));
        let mut freed = 0;
        for (_, key) in newest {
            if freed >= bytes {
                break;
            }
            let rows = tables.values_mut().flat_map(Table::all_rows);
            for row in rows.filter_map(|rows| rows.get_mut(&key)) {
                if let Some(kept) = row.kept.take() {
                    self.has_exceptions.store(true, Ordering::Relaxed);
                    row.is_reported = false;
                    row.state = RowState::TooLarge(kept.memory.bytes);
                    // Two lists may share an object.
                    freed += Arc::into_inner(kept).map_or(0, |kept| kept.memory.bytes);
                }
            }
        }
        freed
    }

    /// Whether there's memory by now for an object that wasn't kept. Only a new list brings it.
    pub fn needs_list(&self) -> bool {
        let fits = |namespace: &str, bytes| {
            self.memory.has_room(&Claim {
                namespace,
                purpose: K::NEW,
                bytes,
                replaced: 0,
            })
        };
        self.count_exceptions(|namespace, state| matches!(state, RowState::TooLarge(bytes) if fits(namespace, bytes)))
            > 0
    }

    fn count_exceptions(&self, is: impl Fn(&str, RowState) -> bool) -> usize {
        let tables = lock(&self.tables);
        if !self.has_exceptions.load(Ordering::Relaxed) {
            return 0;
        }
        let rows = tables.values().flat_map(|table| &table.rows);
        rows.filter(|((namespace, _), row)| row.state != RowState::Current && is(namespace, row.state))
            .count()
    }
}

/// Removes what the operator doesn't read and what may be most of an object: managed fields, and annotations of others.
fn slim<K: ResourceExt + Clone>(object: &K) -> K {
    let mut object = object.clone();
    let metadata = object.meta_mut();
    // An emptied list or map would keep its memory.
    metadata.managed_fields = None;
    metadata.annotations.take_if(|all| {
        all.retain(|name, _| name.starts_with(OWN));
        all.is_empty()
    });
    object
}

impl<K: Counted> Default for ResourceCache<K> {
    fn default() -> Self {
        Self::new(&Arc::default())
    }
}

/// A set of objects fed by one watch. A restarted watch replaces its share when its list is complete.
pub(crate) struct Table<K, V> {
    pub(crate) rows: BTreeMap<K, V>,
    fresh: Option<BTreeMap<K, V>>,
}

impl<K, V> Table<K, V> {
    /// The rows, and those of the list that isn't complete yet.
    fn all_rows(&mut self) -> impl Iterator<Item = &mut BTreeMap<K, V>> {
        std::iter::once(&mut self.rows).chain(&mut self.fresh)
    }
}

impl<K: Ord + Clone, V> Table<K, V> {
    pub(crate) fn new() -> Self {
        Self {
            rows: BTreeMap::new(),
            fresh: None,
        }
    }

    /// Applies an event; returns the keys that vanished with the end of a list.
    pub(crate) fn feed(&mut self, event: CacheEvent<K, V>) -> Vec<K> {
        match event {
            CacheEvent::Start => self.fresh = Some(BTreeMap::new()),
            CacheEvent::Listed(key, value) => {
                self.fresh.get_or_insert_with(BTreeMap::new).insert(key, value);
            }
            CacheEvent::End => {
                let fresh = self.fresh.take().unwrap_or_default();
                let gone = self
                    .rows
                    .keys()
                    .filter(|key| !fresh.contains_key(*key))
                    .cloned()
                    .collect();
                self.rows = fresh;
                return gone;
            }
            CacheEvent::Set(key, value) => {
                self.rows.insert(key, value);
            }
            CacheEvent::Gone(key) => {
                self.rows.remove(&key);
            }
        }
        Vec::new()
    }
}

pub(crate) enum CacheEvent<K, V> {
    Start,
    Listed(K, V),
    End,
    Set(K, V),
    Gone(K),
}

pub(crate) fn feed<O, K, V>(event: Event<O>, row: impl Fn(&O) -> (K, V)) -> CacheEvent<K, V> {
    match event {
        Event::Init => CacheEvent::Start,
        Event::InitApply(object) => {
            let (key, value) = row(&object);
            CacheEvent::Listed(key, value)
        }
        Event::InitDone => CacheEvent::End,
        Event::Apply(object) => {
            let (key, value) = row(&object);
            CacheEvent::Set(key, value)
        }
        Event::Delete(object) => CacheEvent::Gone(row(&object).0),
    }
}

/// The namespace that a watch is bound to; `None`: all.
pub type WatchNamespace = Option<String>;

/// Rows by namespace and name, per watch.
pub(crate) type Tables<V> = HashMap<WatchNamespace, Table<(String, String), V>>;

/// The rows of one namespace. Finding them takes no longer if other namespaces have many.
pub(crate) fn rows_of<'a, V>(
    tables: &'a Tables<V>,
    namespace: &str,
) -> impl Iterator<Item = (&'a (String, String), &'a V)> {
    tables
        .values()
        .flat_map(move |table| table.rows.range(keys_of(namespace)))
}

fn keys_of(namespace: &str) -> Range<(String, String)> {
    (namespace.to_owned(), String::new())..(namespace.to_owned(), char::MAX.to_string())
}

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::KafkaTopic;
    use serde_json::json;

    #[test]
    fn annotations_for_others_take_no_memory() {
        let object = json!({"metadata": {"name": "orders", "namespace": "kafka", "annotations": {
            "example.com/notes": "long", "productionkafka.dev/restart": "2026-01-31T12:00:00Z",
        }}, "spec": {"cluster": "orders"}});
        let objects = ResourceCache::<KafkaTopic>::default();
        objects.event(&None, Event::Apply(serde_json::from_value(object).unwrap()));
        let kept = objects.get("kafka", "orders").unwrap();
        let names: Vec<_> = kept.annotations().keys().collect();
        assert_eq!(names, ["productionkafka.dev/restart"]);
    }

    fn topic(name: &str, spec: &serde_json::Value) -> DeserializeGuard<KafkaTopic> {
        let object = json!({
            "apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaTopic",
            "metadata": {"name": name, "namespace": "kafka"}, "spec": spec,
        });
        serde_json::from_value(object).unwrap()
    }

    #[test]
    fn a_namespace_with_too_many_resources_takes_no_memory_from_others() {
        let named = |namespace: &str, name: &str, version: u32| -> DeserializeGuard<KafkaTopic> {
            let metadata =
                json!({"name": name, "namespace": namespace, "uid": name, "resourceVersion": version.to_string()});
            let config = json!({"retention.ms": "x".repeat(2_000)});
            let object = json!({"metadata": metadata, "spec": {"cluster": "orders", "config": config}});
            serde_json::from_value(object).unwrap()
        };
        let objects = ResourceCache::<KafkaTopic>::new(&Arc::new(MemoryBudget::of(100_000)));
        let add = |object| objects.event(&None, Event::Apply(object));
        let many: Vec<_> = (0..100)
            .map(|number| add(named("many", &format!("t{number}"), 1)))
            .collect();
        assert_eq!(many[0], Some(RowState::Current));
        assert!(
            matches!(many[99], Some(RowState::TooLarge(2_000..6_000))),
            "{:?}",
            many[99]
        );
        assert_eq!(add(named("few", "t0", 1)), Some(RowState::Current));
        assert!(objects.is_complete("few") && !objects.is_complete("many"));
        assert!(!objects.needs_list());
        let kept = objects.select("many", |_| true).len();

        // A new list needs no memory for what is there already.
        objects.event(&None, Event::Init);
        for number in 0..100 {
            objects.event(&None, Event::InitApply(named("many", &format!("t{number}"), 1)));
        }
        objects.event(&None, Event::InitApply(named("few", "t0", 1)));
        objects.event(&None, Event::InitDone);
        assert_eq!(objects.select("many", |_| true).len(), kept);

        for number in 0..kept / 2 {
            objects.event(&None, Event::Delete(named("many", &format!("t{number}"), 2)));
        }
        assert!(objects.needs_list(), "there's memory for others by now");
    }

    #[test]
    fn what_cannot_be_read_keeps_its_last_form_until_it_goes() {
        let objects = ResourceCache::<KafkaTopic>::default();
        let good = json!({"cluster": "orders", "partitions": 3});
        let bad = json!({"cluster": {"of": "the future"}});
        objects.event(&None, Event::Apply(topic("known", &good)));
        objects.event(&None, Event::Apply(topic("known", &bad)));
        objects.event(&None, Event::Apply(topic("new", &bad)));
        assert_eq!(objects.get("kafka", "known").unwrap().spec.partitions, 3);
        assert_eq!((objects.get("kafka", "new"), objects.unreadable()), (None, 2));
        objects.event(&None, Event::Init);
        objects.event(&None, Event::InitApply(topic("known", &bad)));
        objects.event(&None, Event::InitApply(topic("new", &good)));
        objects.event(&None, Event::InitDone);
        assert!(
            objects.get("kafka", "known").is_some(),
            "a list that's made anew loses nothing"
        );
        assert!(objects.get("kafka", "new").is_some());
        assert_eq!(objects.unreadable(), 1);
        objects.event(&None, Event::Delete(topic("known", &bad)));
        assert_eq!((objects.get("kafka", "known"), objects.unreadable()), (None, 0));
    }
}
