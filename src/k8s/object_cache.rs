//! Tables of objects as the watches report them.

use kube::runtime::watcher::Event;
use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

/// A set of objects fed by one watch. A restarted watch replaces its share when its list is complete.
pub(crate) struct Table<K, V> {
    pub(crate) rows: BTreeMap<K, V>,
    fresh: Option<BTreeMap<K, V>>,
}

impl<K: Ord, V> Table<K, V> {
    pub(crate) fn new() -> Self {
        Self {
            rows: BTreeMap::new(),
            fresh: None,
        }
    }

    /// Applies an event, of whose object `row` makes a row. Returns the rows that vanished with the end of a list.
    pub(crate) fn feed<O>(&mut self, event: Event<O>, row: impl Fn(&O) -> (K, V)) -> Vec<(K, V)> {
        match event {
            Event::Init => self.fresh = Some(BTreeMap::new()),
            Event::InitApply(object) => self.fresh.get_or_insert_default().extend([row(&object)]),
            Event::InitDone => {
                let former = std::mem::replace(&mut self.rows, self.fresh.take().unwrap_or_default());
                return former
                    .into_iter()
                    .filter(|(key, _)| !self.rows.contains_key(key))
                    .collect();
            }
            Event::Apply(object) => self.rows.extend([row(&object)]),
            Event::Delete(object) => drop(self.rows.remove(&row(&object).0)),
        }

        Vec::new()
    }
}

/// The object of an event. `None` at the start and at the end of a list.
pub(crate) const fn object_of<O>(event: &Event<O>) -> Option<&O> {
    match event {
        Event::Apply(object) | Event::InitApply(object) | Event::Delete(object) => Some(object),
        Event::Init | Event::InitDone => None,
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
