//! The resources themselves, as the watches report them, up to a limit for each kind and namespace.
//!
//! | a resource that doesn't fit | is kept as | so it |
//! |---|---|---|
//! | has a spec that was accepted before | itself | is reconciled as always |
//! | was applied and edited, or is deleted | a stub without most fields | is rejected, keeps its name, can be deleted |
//! | was never applied | its name only | is reported; it has nothing in Kafka |
//!
//! A resource that this version can't read keeps its last readable version and doesn't affect the others.

use super::limits::{self, Amount, MemoryLimit};
use super::object_cache::WatchNamespace;
use kube::ResourceExt;
use kube::core::DeserializeGuard;
use kube::runtime::watcher::Event;
use productionkafka_api::metadata::STUB;
use productionkafka_api::{ConditionType, KafkaResource};
use productionkafka_runtime::mutex::lock;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Arc, Mutex};

#[cfg(test)]
mod tests;

/// The operator reads only annotations with this prefix.
const ANNOTATION_PREFIX: &str = "productionkafka.dev/";

/// Edits of applied resources may exceed the limit by this part of it, so that a full namespace can still rotate a
/// password.
const RESERVE_DIVISOR: usize = 8;

/// Metadata can grow without a new generation. With more bytes than this, a resource is checked like an edited one.
const USUAL_METADATA_BYTES: usize = 4 << 10;

/// A stub keeps all finalizers, so a resource with more than these gets none.
const MAX_STUB_FINALIZERS: usize = 32;

/// The reason of the condition `Ready` of a resource that doesn't fit.
pub const OVER_LIMIT_REASON: &str = "OperatorMemoryExhausted";

/// A kind of resource that has a limit.
pub trait Limited: KafkaResource {
    /// What one namespace may have with the chart's default memory limit.
    const LIMIT: Amount;

    /// What the operator has done for it, according to its status.
    fn phase(&self) -> ResourcePhase {
        ResourcePhase::of(self, self.observed_generation() > Some(0), false)
    }

    /// Removes everything that isn't needed to reject the resource and to delete it.
    fn shrink(&mut self);

    /// Memory of what the operator remembers for the resource, in bytes, if the estimate for its JSON doesn't cover
    /// that.
    fn remembered(&self) -> usize {
        0
    }

    /// The namespace of its cluster, if that isn't its own.
    fn other_namespace(&self) -> Option<&str> {
        None
    }
}

/// What the operator has done for a resource, according to its status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResourcePhase {
    New,
    /// An earlier spec was applied, or the resource waits for the operator to release it.
    Applied,
    /// The present spec was within the limit when the operator saw it first.
    Accepted,
}

impl ResourcePhase {
    /// `has_finalizer`: the operator's own.
    pub fn of(resource: &impl KafkaResource, is_applied: bool, has_finalizer: bool) -> Self {
        let metadata = resource.meta();
        let is_accepted = resource.observed_generation() == metadata.generation
            && !reports_over_limit(resource)
            && limits::estimate(metadata) <= USUAL_METADATA_BYTES;

        if is_applied && is_accepted {
            Self::Accepted
        } else if (is_applied && resource.finalizers().len() <= MAX_STUB_FINALIZERS)
            || (has_finalizer && metadata.deletion_timestamp.is_some())
        {
            Self::Applied
        } else {
            Self::New
        }
    }
}

fn reports_over_limit(resource: &impl KafkaResource) -> bool {
    let ready = resource.condition(ConditionType::Ready);
    ready.is_some_and(|ready| ready.reason == OVER_LIMIT_REASON)
}

/// Whether the current version of a resource is the one that is kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowState {
    Current,
    /// This version of the operator can't read it.
    Unreadable,
    /// It would need this many bytes.
    OverLimit(usize),
}

/// Resources of a namespace, and whether there may be others.
pub struct Selection<K> {
    pub objects: Vec<Arc<K>>,
    pub completeness: Completeness,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Completeness {
    Complete,
    /// Some are outdated, or are missing and were never applied.
    Partial,
    /// One was never read, so it may own any topic or user.
    Unknown,
}

struct Row<K> {
    kept: Option<Arc<K>>,
    bytes: usize,
    state: RowState,
    /// Its status says that it's over the limit, or that is being written.
    is_reported: bool,
    /// False from the start of a list until the list has it.
    is_listed: bool,
}

struct Namespace<K> {
    rows: BTreeMap<String, Row<K>>,
    used: Amount,
    /// Number of rows that aren't current.
    exceptions: usize,
    /// How many rows name a cluster in each other namespace.
    named_namespaces: HashMap<String, usize>,
}

pub struct ResourceCache<K> {
    namespaces: Mutex<HashMap<String, Namespace<K>>>,
    limit: Amount,
}

impl<K: Limited> Default for ResourceCache<K> {
    fn default() -> Self {
        Self::new(MemoryLimit::default())
    }
}

impl<K: Limited> ResourceCache<K> {
    pub fn new(memory: MemoryLimit) -> Self {
        let limit = Amount {
            count: memory.scaled(K::LIMIT.count),
            bytes: memory.scaled(K::LIMIT.bytes),
        };
        Self {
            namespaces: Mutex::default(),
            limit,
        }
    }

    /// The message for a resource that doesn't fit.
    pub fn limit_message(&self) -> String {
        format!(
            "with this {}, its namespace would be over the operator's limit for that kind, {} resources or {} MiB: \
             delete some of them, make this one smaller, or raise the operator's memory limit (chart value \
             resources.limits)",
            K::KIND,
            self.limit.count,
            self.limit.bytes.div_ceil(1 << 20)
        )
    }

    /// Takes in an event. Returns what became of its object.
    pub fn event(&self, share: &WatchNamespace, event: Event<DeserializeGuard<K>>) -> Option<RowState> {
        let mut all = lock(&self.namespaces);
        let watched = all
            .iter_mut()
            .filter(|(name, _)| share.as_ref().is_none_or(|share| share == *name));

        match event {
            Event::Init => {
                for row in watched.flat_map(|(_, namespace)| namespace.rows.values_mut()) {
                    row.is_listed = false;
                }
            }
            Event::InitDone => {
                for (_, namespace) in watched {
                    namespace.end_list(self.limit);
                }
            }
            Event::InitApply(guard) | Event::Apply(guard) => {
                let namespace = all
                    .entry(guard.namespace().unwrap_or_default())
                    .or_insert_with(Namespace::new);
                let name = guard.name_any();
                let before = namespace.remove(&name);
                let row = match guard.0 {
                    Ok(object) => self.row_within_limit(object, before.as_ref(), namespace.used),
                    Err(_) => Row {
                        state: RowState::Unreadable,
                        is_listed: true,
                        ..before.unwrap_or_else(|| Row::of(None, RowState::Unreadable))
                    },
                };

                let state = row.state;
                namespace.insert(name, row);
                return Some(state);
            }
            Event::Delete(guard) => {
                all.get_mut(&guard.namespace().unwrap_or_default())?
                    .remove(&guard.name_any());
            }
        }

        all.retain(|_, namespace| !namespace.rows.is_empty());
        None
    }

    /// `others`: what the other resources of its namespace use.
    fn row_within_limit(&self, mut object: K, before: Option<&Row<K>>, others: Amount) -> Row<K> {
        slim(&mut object);

        let phase = object.phase();
        let bytes = size(&object);
        let is_no_larger = before.is_some_and(|before| before.kept.is_some() && bytes <= before.bytes);
        if phase == ResourcePhase::Accepted
            || is_no_larger
            || fits(self.limit, others, bytes, phase != ResourcePhase::New)
        {
            return Row {
                kept: Some(Arc::new(object)),
                bytes,
                ..Row::of(None, RowState::Current)
            };
        }

        if phase == ResourcePhase::New {
            return Row {
                is_reported: reports_over_limit(&object),
                ..Row::of(None, RowState::OverLimit(bytes))
            };
        }

        object.shrink();
        object.annotations_mut().insert(STUB.to_owned(), self.limit_message());
        Row::of(Some(object), RowState::OverLimit(bytes))
    }

    pub fn get(&self, namespace: &str, name: &str) -> Option<Arc<K>> {
        lock(&self.namespaces).get(namespace)?.rows.get(name)?.kept.clone()
    }

    /// The resources that name a cluster, whether it allows them or not. The completeness is that of its own namespace,
    /// so that a team affects nobody else.
    pub fn naming(&self, cluster: &productionkafka_decisions::model::names::ClusterKey) -> Selection<K>
    where
        K: productionkafka_api::TeamResource,
    {
        let names_cluster = |resource: &K| {
            resource.cluster_namespace() == Some(&cluster.namespace) && resource.cluster_name() == cluster.name
        };
        let mut selection = self.select(&cluster.namespace, names_cluster);

        for team in self.teams_of(&cluster.namespace) {
            selection.objects.extend(self.select(&team, names_cluster).objects);
        }

        selection
    }

    /// The other namespaces that have a resource for a cluster in this one.
    fn teams_of(&self, namespace: &str) -> BTreeSet<String> {
        let all = lock(&self.namespaces);
        let teams = all
            .iter()
            .filter(|(_, team)| team.named_namespaces.contains_key(namespace));
        teams.map(|(name, _)| name.clone()).collect()
    }

    /// The namespaces with a resource that is over the limit or can't be read. Usually there is none.
    pub(crate) fn namespaces_with_exceptions(&self) -> BTreeSet<String> {
        let all = lock(&self.namespaces);
        let with_exceptions = all.iter().filter(|(_, namespace)| namespace.exceptions > 0);
        with_exceptions.map(|(name, _)| name.clone()).collect()
    }

    /// The objects of all namespaces.
    pub fn all(&self) -> impl Iterator<Item = Arc<K>> + use<K> {
        let all = lock(&self.namespaces);
        let rows = all.values().flat_map(|namespace| namespace.rows.values());
        rows.filter_map(|row| row.kept.clone()).collect::<Vec<_>>().into_iter()
    }

    /// The objects of a namespace that satisfy `is_selected`, by name.
    pub fn select(&self, namespace: &str, is_selected: impl Fn(&K) -> bool) -> Selection<K> {
        let all = lock(&self.namespaces);
        let rows = all.get(namespace).into_iter().flat_map(|cached| cached.rows.values());
        let completeness = rows.clone().map(|row| match (row.state, &row.kept) {
            (RowState::Unreadable, None) => Completeness::Unknown,
            (RowState::Unreadable, Some(_)) | (RowState::OverLimit(_), None) => Completeness::Partial,
            (RowState::Current, _) | (RowState::OverLimit(_), Some(_)) => Completeness::Complete,
        });

        Selection {
            completeness: completeness.max().unwrap_or(Completeness::Complete),
            objects: rows
                .filter_map(|row| row.kept.as_ref())
                .filter(|object| is_selected(object))
                .cloned()
                .collect(),
        }
    }

    /// How many objects have a current version that isn't kept.
    pub fn unreadable(&self) -> usize {
        lock(&self.namespaces)
            .values()
            .map(|namespace| namespace.exceptions)
            .sum()
    }

    /// Returns the names of up to `most` objects that were dropped for exceeding the memory limit and whose status
    /// doesn't report that yet. Each is returned once.
    pub fn take_unreported(&self, namespace: &str, most: usize) -> Vec<String> {
        let mut all = lock(&self.namespaces);
        let rows = all
            .get_mut(namespace)
            .filter(|cached| cached.exceptions > 0)
            .into_iter()
            .flat_map(|cached| &mut cached.rows);
        let unreported =
            rows.filter(|(_, row)| row.kept.is_none() && !row.is_reported && row.state != RowState::Unreadable);

        let taken = unreported.take(most).map(|(name, row)| {
            row.is_reported = true;
            name.clone()
        });
        taken.collect()
    }

    /// Whether an object that was over the limit fits by now. Only a new list brings it.
    pub fn needs_list(&self) -> bool {
        let has_room = |namespace: &Namespace<K>| {
            namespace.rows.values().any(|row| {
                let others = Amount {
                    bytes: namespace.used.bytes - row.bytes,
                    ..namespace.used
                };
                matches!(row.state, RowState::OverLimit(bytes) if fits(self.limit, others, bytes, row.kept.is_some()))
            })
        };

        let all = lock(&self.namespaces);
        all.values().filter(|namespace| namespace.exceptions > 0).any(has_room)
    }

    #[cfg(test)]
    pub fn in_use(&self) -> usize {
        lock(&self.namespaces)
            .values()
            .map(|namespace| namespace.used.bytes)
            .sum()
    }
}

fn fits(limit: Amount, others: Amount, bytes: usize, is_applied: bool) -> bool {
    let total_bytes = others.bytes.saturating_add(bytes);
    if is_applied {
        total_bytes <= limit.bytes.saturating_add(limit.bytes / RESERVE_DIVISOR)
    } else {
        others.count < limit.count && total_bytes <= limit.bytes
    }
}

fn size(object: &impl Limited) -> usize {
    limits::estimate(object).saturating_add(object.remembered())
}

impl<K: Limited> Row<K> {
    fn of(kept: Option<K>, state: RowState) -> Self {
        Self {
            bytes: kept.as_ref().map_or(0, size),
            kept: kept.map(Arc::new),
            state,
            is_reported: false,
            is_listed: true,
        }
    }

    fn other_namespace(&self) -> Option<&str> {
        self.kept.as_ref()?.other_namespace()
    }
}

impl<K: Limited> Namespace<K> {
    fn new() -> Self {
        Self {
            rows: BTreeMap::new(),
            used: Amount::default(),
            exceptions: 0,
            named_namespaces: HashMap::new(),
        }
    }

    fn insert(&mut self, name: String, row: Row<K>) {
        self.used.count += usize::from(row.kept.is_some());
        self.used.bytes += row.bytes;
        self.exceptions += usize::from(row.state != RowState::Current);
        if let Some(named) = row.other_namespace() {
            *self.named_namespaces.entry(named.to_owned()).or_default() += 1;
        }
        self.rows.insert(name, row);
    }

    fn remove(&mut self, name: &str) -> Option<Row<K>> {
        let row = self.rows.remove(name)?;
        self.used.count -= usize::from(row.kept.is_some());
        self.used.bytes -= row.bytes;
        self.exceptions -= usize::from(row.state != RowState::Current);
        if let Some(named) = row.other_namespace()
            && let Some(count) = self.named_namespaces.get_mut(named)
        {
            *count -= 1;
            if *count == 0 {
                self.named_namespaces.remove(named);
            }
        }
        Some(row)
    }

    /// Removes what the list didn't have. A list is sorted by name, so new resources may have taken the room of
    /// accepted ones that came later. The newest of them give it back.
    fn end_list(&mut self, limit: Amount) {
        let gone = self.rows.iter().filter(|(_, row)| !row.is_listed);
        for name in gone.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
            self.remove(&name);
        }

        let kept = self
            .rows
            .values()
            .filter(|row| row.state == RowState::Current)
            .filter_map(|row| row.kept.clone());
        let mut new: Vec<Arc<K>> = kept.filter(|object| object.phase() == ResourcePhase::New).collect();
        new.sort_by_key(|object| object.creation_timestamp());

        while (self.used.count > limit.count || self.used.bytes > limit.bytes)
            && let Some(newest) = new.pop()
            && let Some(row) = self.remove(&newest.name_any())
        {
            self.insert(
                newest.name_any(),
                Row {
                    is_reported: reports_over_limit(newest.as_ref()),
                    ..Row::of(None, RowState::OverLimit(row.bytes))
                },
            );
        }
    }
}

/// Removes what the operator doesn't read and what may be most of an object.
fn slim(object: &mut impl ResourceExt) {
    let metadata = object.meta_mut();
    // An emptied list or map would keep its memory.
    metadata.managed_fields = None;
    metadata.labels = None;
    metadata.owner_references = None;
    metadata.annotations.take_if(|annotations| {
        annotations.retain(|name, _| name.starts_with(ANNOTATION_PREFIX));
        annotations.is_empty()
    });
}
