//! All entries at one moment. The terminal, the page and their JSON show this type.

use super::dependents::{self, Dependent, Row};
use super::entry::{Diagnosis, Entry, Health, Kind, Node, RecentEvent};
use super::operator_lease::{self, Renewals};
use super::pods::{PodSummary, doubt_health, has_lost_all_brokers, without_ready_brokers};
use super::runbook::Runbook;
use super::{cluster, workloads};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Event;
use kube::ResourceExt as _;
use kube::core::{DynamicObject, ObjectMeta};
use productionkafka_api::{
    KafkaBackup, KafkaConnect, KafkaConnector, KafkaMirror, KafkaRestore, NodePhase, ProductionKafka, json,
};
use productionkafka_decisions::planner::teams::report::Report;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Number of events that are shown for a resource.
const MAX_EVENTS: usize = 10;

/// Stands before each figure while the operator is down.
const LAST_KNOWN: &str = "last known: ";

/// Something that was read from Kubernetes.
#[derive(Clone)]
pub enum Observed {
    Cluster(Arc<ProductionKafka>),
    Mirror(Arc<KafkaMirror>),
    Connect(Arc<KafkaConnect>),
    Connector(Arc<KafkaConnector>),
    Backup(Arc<KafkaBackup>),
    Restore(Arc<KafkaRestore>),
    Dependent(Arc<Dependent>),
    /// With its namespace.
    Report(String, Arc<Report>),
    Event(Arc<Event>),
    Unreadable(Box<Entry>),
    /// No operator has a ready pod.
    OperatorDown,
    /// Why the operator's Deployment can't be seen.
    OperatorUnknown(String),
    /// Those that the reports name.
    Leases(Renewals),
    Note(String),
}

impl Observed {
    pub fn parse(kind: Kind, object: &DynamicObject) -> Self {
        let parsed = match kind {
            Kind::ProductionKafka => json::typed(object).map(Arc::new).map(Self::Cluster),
            Kind::KafkaMirror => json::typed(object).map(Arc::new).map(Self::Mirror),
            Kind::KafkaConnect => json::typed(object).map(Arc::new).map(Self::Connect),
            Kind::KafkaConnector => json::typed(object).map(Arc::new).map(Self::Connector),
            Kind::KafkaBackup => json::typed(object).map(Arc::new).map(Self::Backup),
            Kind::KafkaRestore => json::typed(object).map(Arc::new).map(Self::Restore),
            Kind::TopicsAndUsers => {
                return Self::unreadable(kind, &object.metadata, "no resource has this kind".into());
            }
        };

        parsed.unwrap_or_else(|error| {
            Self::unreadable(
                kind,
                &object.metadata,
                format!("this version can't read the resource; use that of the operator: {error}"),
            )
        })
    }

    pub fn unreadable(kind: Kind, metadata: &ObjectMeta, why: String) -> Self {
        Self::Unreadable(Entry::new(kind, metadata, vec![Diagnosis::new(Health::Unknown, "Unreadable", why)]).into())
    }
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Overview {
    pub time: Timestamp,
    /// The worst first.
    pub items: Vec<Entry>,
    /// The worst first.
    pub topics_and_users: Vec<Row>,
    /// What couldn't be checked.
    pub notes: Vec<String>,
    listeners: Vec<ListenerAddress>,
    pods: Vec<PodSummary>,
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ListenerAddress {
    namespace: String,
    cluster: String,
    pub name: String,
    pub bootstrap_servers: String,
}

impl ListenerAddress {
    fn all_of(cluster: &ProductionKafka) -> impl Iterator<Item = Self> {
        let all = cluster.status.iter().flat_map(|status| &status.listeners);
        all.map(|listener| Self {
            namespace: cluster.namespace().unwrap_or_default(),
            cluster: cluster.name_any(),
            name: listener.name.clone(),
            bootstrap_servers: listener.bootstrap_servers.clone(),
        })
    }

    fn belongs_to(&self, entry: &Entry) -> bool {
        entry.kind == Kind::ProductionKafka && entry.namespace == self.namespace && entry.name == self.cluster
    }
}

impl Overview {
    /// From the statuses alone.
    pub fn of(observed: &[Observed], now: Timestamp) -> Self {
        Self::with_pods(observed, Vec::new(), now)
    }

    pub fn with_pods(observed: &[Observed], pods: Vec<PodSummary>, now: Timestamp) -> Self {
        let mut listeners = Vec::new();
        let mut items = Vec::new();
        let mut rows = Vec::new();
        let mut notes = Vec::new();
        let mut events = Vec::new();
        let mut reports = Vec::new();
        let mut is_outdated = false;
        let mut operator_unknown = None;
        let mut renewals = Renewals::new();
        for observation in observed {
            match observation {
                Observed::Cluster(resource) => {
                    listeners.extend(ListenerAddress::all_of(resource));
                    items.push(if has_lost_all_brokers(resource, &pods) {
                        cluster::entry(&without_ready_brokers(resource), now)
                    } else {
                        cluster::entry(resource, now)
                    });
                }
                Observed::Mirror(resource) => items.push(workloads::mirror(resource, now)),
                Observed::Connect(resource) => items.push(workloads::connect(resource)),
                Observed::Connector(resource) => items.push(workloads::connector(resource)),
                Observed::Backup(resource) => items.push(workloads::backup(resource, now)),
                Observed::Restore(resource) => items.push(workloads::restore(resource)),
                Observed::Dependent(resource) => rows.push(Row::at(resource, now)),
                Observed::Unreadable(entry) => items.push((**entry).clone()),
                Observed::Report(namespace, report) => reports.push((namespace.as_str(), &**report)),
                Observed::Event(event) => events.push(&**event),
                Observed::OperatorDown => is_outdated = true,
                Observed::OperatorUnknown(why) => operator_unknown = Some(why),
                Observed::Leases(read) => renewals.clone_from(read),
                Observed::Note(note) => notes.push(note.clone()),
            }
        }

        rows.sort_by_cached_key(|row| (row.health, row.resource.full_name()));
        items.extend(without_cluster(&rows, &items, &reports, now));

        // The entry of a team says itself whether the operator runs.
        let is_for_team = !items.is_empty() && items.iter().all(|entry| entry.kind == Kind::TopicsAndUsers);
        if let Some(why) = operator_unknown.filter(|_| !is_for_team) {
            notes.push(format!("it's unknown whether the operator runs: {why}"));
        }

        let workers: Vec<Entry> = items
            .iter()
            .filter(|entry| entry.kind == Kind::KafkaConnect)
            .cloned()
            .collect();
        for entry in &mut items {
            if let Some(connect) = workers.iter().find(|connect| entry.belongs_to(connect)) {
                entry.cluster.clone_from(&connect.cluster);
            }
            entry.events = events_of(entry, &events);
            let of_users = super::dependents::facts_of_users(entry, &rows, now);
            entry.facts.extend(of_users);
            if is_outdated {
                mark_outdated(entry, operator_down());
            } else if let Some(report) = report_behind(entry, &reports)
                && let Some(doubt) = operator_lease::doubt(report, &renewals, now)
            {
                mark_outdated(entry, doubt);
            } else {
                doubt_health(entry, &pods);
            }
        }

        items.sort_by_cached_key(|entry| (entry.diagnosis.health, entry.kind, entry.title()));
        let mut overview = Self {
            time: now,
            items,
            topics_and_users: rows,
            notes,
            listeners,
            pods,
        };
        overview.drop_pods_without_entry();
        overview
    }

    /// Keeps the chosen resources, what belongs to them, and the kinds that can't be listed.
    pub fn retain(&mut self, is_chosen: impl Fn(&Entry) -> bool) {
        let chosen: Vec<Entry> = self.items.iter().filter(|entry| is_chosen(entry)).cloned().collect();
        self.items.retain(|entry| {
            entry.name.is_empty() || is_chosen(entry) || chosen.iter().any(|parent| entry.belongs_to(parent))
        });
        self.topics_and_users
            .retain(|row| chosen.iter().any(|cluster| row.resource.belongs_to(cluster)));

        let entries = &self.items;
        self.listeners
            .retain(|listener| entries.iter().any(|entry| listener.belongs_to(entry)));
        self.drop_pods_without_entry();
    }

    fn drop_pods_without_entry(&mut self) {
        let mut used = BTreeSet::new();
        for entry in &self.items {
            used.extend(entry.nodes.iter().map(|node| (&entry.namespace, &node.status.pod)));
        }
        self.pods.retain(|pod| used.contains(&(&pod.namespace, &pod.name)));
    }

    pub fn listeners_of(&self, entry: &Entry) -> Vec<&ListenerAddress> {
        let all = self.listeners.iter();
        all.filter(|listener| listener.belongs_to(entry)).collect()
    }

    /// `None` if the pod doesn't exist, or if pods can't be listed.
    pub fn pod_of(&self, entry: &Entry, node: &Node) -> Option<&PodSummary> {
        let mut all = self.pods.iter();
        all.find(|pod| pod.namespace == entry.namespace && pod.name == node.status.pod)
    }

    /// The entries that belong to no other one.
    pub fn roots(&self) -> Vec<&Entry> {
        let parents: Vec<&Entry> = self
            .items
            .iter()
            .filter(|entry| matches!(entry.kind, Kind::ProductionKafka | Kind::KafkaConnect))
            .collect();
        self.items
            .iter()
            .filter(|entry| !parents.iter().any(|parent| entry.belongs_to(parent)))
            .collect()
    }
}

/// An entry for each cluster that has topics or users here, and isn't among `entries`.
fn without_cluster(rows: &[Row], entries: &[Entry], reports: &[(&str, &Report)], now: Timestamp) -> Vec<Entry> {
    let mut by_cluster: BTreeMap<(&str, &str), Vec<&Row>> = BTreeMap::new();
    for row in rows {
        let cluster = (row.resource.cluster_namespace.as_str(), row.resource.cluster.as_str());
        by_cluster.entry(cluster).or_default().push(row);
    }

    for entry in entries.iter().filter(|entry| entry.kind == Kind::ProductionKafka) {
        by_cluster.remove(&(entry.namespace.as_str(), entry.name.as_str()));
    }
    by_cluster
        .values()
        .filter_map(|rows| dependents::without_cluster(rows, reports, now))
        .collect()
}

/// The report that the entry of a team comes from.
fn report_behind<'a>(entry: &Entry, reports: &[(&str, &'a Report)]) -> Option<&'a Report> {
    let mut all = reports.iter().map(|(_, report)| *report);
    all.find(|report| {
        entry.kind == Kind::TopicsAndUsers
            && report.cluster == entry.name
            && report.cluster_namespace == entry.namespace
    })
}

fn operator_down() -> Diagnosis {
    let message = "no pod of the operator is ready, so nothing is repaired, and the status may be out of date";
    Diagnosis::new(Health::Unknown, "OperatorDown", message).see(Runbook::OperatorDown)
}

fn mark_outdated(entry: &mut Entry, why: Diagnosis) {
    let last = std::mem::replace(&mut entry.diagnosis, why);
    if last.health != Health::Healthy {
        entry.also.insert(0, last);
    }

    if !entry.summary.is_empty() {
        entry.summary.insert_str(0, LAST_KNOWN);
    }
    for fact in entry.facts.iter_mut().filter(|fact| !fact.is_unknown()) {
        fact.value.insert_str(0, LAST_KNOWN);
    }
    for node in &mut entry.nodes {
        node.health = Health::Unknown;
        node.status.phase = NodePhase::Unknown;
    }
}

fn events_of(entry: &Entry, all: &[&Event]) -> Vec<RecentEvent> {
    let kind = entry.kind.to_string();
    let own = all.iter().filter(|event| {
        let object = &event.involved_object;
        object.name.as_ref() == Some(&entry.name)
            && object.namespace.as_ref() == Some(&entry.namespace)
            && object.kind.as_ref() == Some(&kind)
    });

    let recent = own.map(|event| {
        let last = event
            .series
            .as_ref()
            .and_then(|series| series.last_observed_time.as_ref());
        let time = last
            .or(event.event_time.as_ref())
            .map(|time| time.0)
            .or(event.last_timestamp.as_ref().map(|time| time.0));
        RecentEvent {
            time: time.map_or_default(|time| format!("{time:.3}")),
            warning: event.type_.as_deref() == Some("Warning"),
            reason: event.reason.clone().unwrap_or_default(),
            message: event.message.clone().unwrap_or_default(),
        }
    });

    let mut recent: Vec<RecentEvent> = recent.collect();
    recent.sort_by(|left, right| right.time.cmp(&left.time));
    recent.truncate(MAX_EVENTS);
    recent
}
