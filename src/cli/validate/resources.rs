//! The resources of the input by kind, and the references between them.

use super::api_server::{ApiServer, text_at};
use super::problem::{Problems, ResourceId, Severity};
use productionkafka_api::json::typed;
use productionkafka_api::{
    KafkaBackup, KafkaConnect, KafkaConnector, KafkaMirror, KafkaRestore, KafkaTopic, KafkaUser, ProductionKafka,
};
use productionkafka_decisions::model::text::short_list;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::path::Path;
use std::sync::Arc;

const MAX_LISTED_NAMES: usize = 3;

/// It also exists for a resource that is invalid.
pub struct Identity {
    pub file: Arc<Path>,
    pub kind: String,
    pub namespace: String,
    pub name: String,
    /// Of all that is written.
    hash: u64,
}

impl std::fmt::Display for Identity {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{} {}/{}", self.kind, self.namespace, self.name)
    }
}

/// Those that the API server would accept.
pub type OfKind<K> = BTreeMap<ResourceId, Arc<K>>;

#[derive(Default)]
pub struct Resources {
    pub identities: Vec<Identity>,
    /// By namespace and kind, and then by name. A repository can have a resource once for each environment.
    names: BTreeMap<String, BTreeMap<String, Vec<ResourceId>>>,
    /// The problems of resources that one file or folder has twice.
    pub repetitions: Problems,
    /// The other resources that the input has twice. They may be for several environments.
    pub unreported_copies: Vec<ResourceId>,
    pub clusters: OfKind<ProductionKafka>,
    pub topics: OfKind<KafkaTopic>,
    pub users: OfKind<KafkaUser>,
    pub mirrors: OfKind<KafkaMirror>,
    pub connects: OfKind<KafkaConnect>,
    pub connectors: OfKind<KafkaConnector>,
    pub backups: OfKind<KafkaBackup>,
    pub restores: OfKind<KafkaRestore>,
}

pub struct Reference<'a> {
    pub field: &'static str,
    pub kind: &'static str,
    /// `None`: that of the resource.
    pub namespace: Option<&'a str>,
    pub name: &'a str,
}

pub fn set_default_namespace(resource: &mut Value, namespace: &str) {
    if let Some(metadata) = resource.get_mut("metadata").and_then(Value::as_object_mut)
        && metadata
            .get("namespace")
            .is_none_or(|given| given.is_null() || given == "")
    {
        metadata.insert("namespace".into(), namespace.into());
    }
}

fn insert<K: DeserializeOwned>(all: &mut OfKind<K>, id: ResourceId, resource: &Value) -> serde_json::Result<()> {
    all.insert(id, Arc::new(typed(resource)?));
    Ok(())
}

impl Resources {
    pub fn add(&mut self, api_server: &mut ApiServer, file: &Arc<Path>, mut resource: Value, problems: &mut Problems) {
        let id = self.identities.len();
        let identity = Identity {
            file: Arc::clone(file),
            kind: text_at(&resource, "/kind").to_owned(),
            namespace: text_at(&resource, "/metadata/namespace").to_owned(),
            name: text_at(&resource, "/metadata/name").to_owned(),
            hash: BuildHasherDefault::<DefaultHasher>::new().hash_one(&resource),
        };

        let by_name = self
            .names
            .entry(format!("{}/{}", identity.namespace, identity.kind))
            .or_default();
        let copies = by_name.entry(identity.name.clone()).or_default();
        let mut earlier = copies.iter().rev().filter_map(|other| self.identities.get(*other));
        let previous = earlier.find(|other| other.file.parent() == file.parent());
        if let Some(other) = previous.filter(|other| other.file == *file) {
            // An exact copy loses nothing.
            let is_copy = other.hash == identity.hash;
            self.repetitions.add(
                id,
                if is_copy { Severity::Warning } else { Severity::Error },
                "metadata.name",
                "the file has this resource twice, and the last one counts: rename or remove one",
            );
        } else if let Some(other) = previous.filter(|other| other.hash != identity.hash) {
            // No error, because each file of a folder may be meant for another Kubernetes cluster.
            let message = format!(
                "{} has this resource too, and the file that is applied last counts: rename or remove one",
                other.file.display()
            );
            self.repetitions.add(id, Severity::Warning, "metadata.name", message);
        } else if !copies.is_empty() {
            self.unreported_copies.push(id);
        }
        copies.push(id);
        self.identities.push(identity);

        if !api_server.check(id, &mut resource, problems) {
            return;
        }
        note_other_objects(id, resource.get("spec").unwrap_or_default(), "spec", problems);

        let inserted = match text_at(&resource, "/kind") {
            "ProductionKafka" => insert(&mut self.clusters, id, &resource),
            "KafkaTopic" => insert(&mut self.topics, id, &resource),
            "KafkaUser" => insert(&mut self.users, id, &resource),
            "KafkaMirror" => insert(&mut self.mirrors, id, &resource),
            "KafkaConnect" => insert(&mut self.connects, id, &resource),
            "KafkaConnector" => insert(&mut self.connectors, id, &resource),
            "KafkaBackup" => insert(&mut self.backups, id, &resource),
            _ => insert(&mut self.restores, id, &resource),
        };
        if let Err(error) = inserted {
            problems.add(
                id,
                Severity::Error,
                "spec",
                format!("the operator can't read it: {error}"),
            );
        }
    }

    /// Of several resources with this name, it takes the one whose file is nearest.
    pub fn resolve(&self, from: ResourceId, reference: &Reference<'_>, problems: &mut Problems) -> Option<ResourceId> {
        let Reference { field, kind, name, .. } = *reference;
        let source = self.identities.get(from)?;
        let namespace = reference.namespace.unwrap_or(&source.namespace);

        let Some(by_name) = self.names.get(&format!("{namespace}/{kind}")) else {
            let missing = format!("the input has no {kind} {namespace}/{name}");
            match self.namespace_of_shared_cluster(source, reference) {
                Some(other) => {
                    let message =
                        format!("{missing}, but {other}/{name} lists this team: set spec.clusterNamespace to {other}");
                    problems.add(from, Severity::Warning, field, message);
                }
                None => problems.add(from, Severity::NotChecked, field, missing),
            }
            return None;
        };
        let Some(copies) = by_name.get(name) else {
            let others = short_list(by_name.keys().cloned(), MAX_LISTED_NAMES).join(", ");
            let message = format!(
                "{kind} {namespace}/{name} isn't checked, because the input has only {others}: correct the name, or add its file"
            );
            problems.add(from, Severity::Warning, field, message);
            return None;
        };

        let nearness = |id: &&ResourceId| {
            let parts = self.identities.get(**id)?.file.iter().zip(source.file.iter());
            Some(parts.take_while(|(left, right)| left == right).count())
        };
        let nearest = copies.iter().max_by_key(nearness)?;
        if copies
            .iter()
            .any(|other| other != nearest && nearness(&other) == nearness(&nearest))
        {
            let message =
                format!("the input has {kind} {namespace}/{name} several times: validate each environment alone");
            problems.add(from, Severity::NotChecked, field, message);
            return None;
        }
        Some(*nearest)
    }

    /// The namespace of a cluster with the wanted name that has the resource's namespace as a team.
    fn namespace_of_shared_cluster(&self, source: &Identity, reference: &Reference<'_>) -> Option<&str> {
        if !matches!(source.kind.as_str(), "KafkaTopic" | "KafkaUser") {
            return None;
        }

        let shared = self.clusters.values().find(|cluster| {
            let has_team = cluster.spec.teams.iter().any(|team| team.namespace == source.namespace);
            has_team && cluster.metadata.name.as_deref() == Some(reference.name)
        })?;
        shared.metadata.namespace.as_deref()
    }
}

/// Objects of other kinds aren't read, even if the input has them.
fn note_other_objects(id: ResourceId, value: &Value, path: &str, problems: &mut Problems) {
    match value {
        Value::Object(fields) => {
            for (name, field) in fields {
                note_other_objects(id, field, &format!("{path}.{name}"), problems);
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                note_other_objects(id, item, &format!("{path}[{index}]"), problems);
            }
        }
        Value::String(name) if path.ends_with(".secretName") || path.starts_with("spec.secrets[") => {
            problems.add(id, Severity::NotChecked, path, format!("it needs the Secret {name}"));
        }
        Value::String(name) if path.ends_with(".storageClassName") => {
            problems.add(
                id,
                Severity::NotChecked,
                path,
                format!("it needs the StorageClass {name}"),
            );
        }
        _ => {}
    }
}
