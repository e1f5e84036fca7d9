//! Reads what validation needs to know of Kubernetes and Kafka: once per generation, and repeatedly while the resource
//! is rejected.

use super::disks::volume_claims::claims_of;
use super::objects::{names_of, of_cluster};
use super::zones;
use crate::controller::cluster::state::{self, StateCache};
use crate::controller::cluster::{accepted_spec, remaining_objects};
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::request::{self, allowed, bounded};
use crate::k8s::secrets;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::storage::v1::StorageClass;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use kube::core::PartialObjectMeta;
use productionkafka_api::{Listener, ProductionKafka};
use productionkafka_decisions::model::disks::encryption_at_rest;
use productionkafka_decisions::model::names::{ClusterKey, cluster_key};
use productionkafka_decisions::model::tiered_storage::CA_KEY;
use productionkafka_decisions::model::validate::facts::{AcceptedSpec, ExistingNode, StorageClassFact, Subject};
use productionkafka_decisions::model::validate::listeners;
use productionkafka_decisions::model::validate::pods::pod_template;
use productionkafka_decisions::model::version::METADATA;
use productionkafka_decisions::model::{ClusterState, ValidationFacts, Zones};
use productionkafka_decisions::pki;
use productionkafka_decisions::planner::cluster::listeners::certificate_names::ListenerInUse;
use productionkafka_decisions::planner::cluster::listeners::own_chain::OwnChain;
use productionkafka_decisions::planner::cluster::snapshot::kafka::KafkaSnapshot;
use productionkafka_decisions::render::labels::{BROKER, MANAGED_BY, NODE_ID, OPERATOR, POOL};
use productionkafka_kafka_client::secret::SecretData;
use std::collections::{BTreeMap, BTreeSet};

/// Annotations that mark the default StorageClass. Kubernetes still supports the older one.
const DEFAULT_CLASS: [&str; 2] = [
    "storageclass.kubernetes.io/is-default-class",
    "storageclass.beta.kubernetes.io/is-default-class",
];

/// What is cached. Anything missing is read from the API server or the resource's status.
#[derive(Clone, Copy, Default)]
pub struct CachedFacts<'a> {
    pub accepted: Option<&'a accepted_spec::AcceptedSpec>,
    pub kafka: Option<&'a KafkaSnapshot>,
}

pub async fn gather(
    context: &Context,
    resource: &ProductionKafka,
    remembered: CachedFacts<'_>,
    state_cache: &mut StateCache,
) -> Result<ValidationFacts, ReconcileError> {
    let names = names_of(context, resource);
    let key = &cluster_key(&names);
    let topology = resource
        .spec
        .high_availability
        .rack
        .as_ref()
        .map(|rack| rack.topology_key.as_str());

    let worker_nodes = async {
        match topology {
            Some(topology) => zones::worker_nodes(context, topology).await,
            None => Ok(None),
        }
    };
    let (storage_classes, worker_nodes, existing, claims, state) = Box::pin(futures::future::try_join5(
        storage_classes(context),
        worker_nodes,
        existing(context, key, resource),
        claims_of(context, key),
        state::load(context, &names, state_cache),
    ))
    .await?;

    let state = if state.is_some() {
        state
    } else {
        let exists = !existing.is_empty() || !claims.is_empty();
        state_cache.recalled = remaining_objects::identity(context, resource, &names, exists).await?;
        state_cache.recalled.clone()
    };

    let places = match topology {
        Some(topology) => {
            let lookup = zones::ZoneLookup {
                context,
                resource,
                names: &names,
                topology,
                worker_nodes: worker_nodes.as_deref().unwrap_or_default(),
                claims: &claims,
                state: state.as_ref(),
            };
            lookup.zones().await?
        }
        None => Zones::default(),
    };

    let labelled = worker_nodes.as_ref().zip(topology);
    let version = bounded("get", "version", "", "", context.client.apiserver_version());
    let (secrets, accepted, version) = futures::future::join3(
        read_named_secrets(context, resource, key),
        accepted_spec::resource(context, resource, remembered.accepted),
        version,
    )
    .await;
    let mut secrets = secrets?;
    if let Some(state) = state.as_ref().filter(|state| state.bootstrapped) {
        secrets
            .check_listeners_in_use(context, resource, state, &existing)
            .await?;
    }
    let accepted = accepted?;

    Ok(ValidationFacts {
        storage_classes,
        zones: labelled.map(|(worker_nodes, topology)| zones::names_of(worker_nodes, topology)),
        node_address_types: node_address_types(context, resource).await?,
        places,
        existing,
        claims,
        secrets: secrets.keys,
        unusable: secrets.unusable,
        own_secrets: secrets.own,
        metadata_version: metadata_version(resource, remembered.kafka, state.as_ref()),
        state,
        cluster_domain: context.settings.cluster_domain.clone(),
        may_delete_volumes: context.settings.may_delete_volumes,
        protects: context.settings.protects,
        allows_exceptions: context.settings.allows_exceptions,
        timing: context.environment.timing,
        kubernetes: version.ok().and_then(|version| minor(&version.minor)),
        accepted: accepted.map(|accepted| AcceptedSpec {
            generation: accepted.metadata.generation.unwrap_or_default(),
            spec: accepted.spec,
        }),
        subject: Subject::Resource,
    })
}

async fn node_address_types(
    context: &Context,
    resource: &ProductionKafka,
) -> Result<Option<BTreeSet<String>>, ReconcileError> {
    let mut listeners = resource.spec.listeners.iter();
    if listeners.all(|listener| listener.exposure.address_type_to_read().is_none()) {
        return Ok(None);
    }

    let nodes = zones::list_nodes(context, ListParams::default(), |node| node.status?.addresses).await?;
    let addresses = nodes
        .unwrap_or_default()
        .into_iter()
        .flat_map(Option::unwrap_or_default);
    Ok(Some(addresses.map(|address| address.type_).collect()))
}

/// Some providers report a minor version such as `34+`.
fn minor(text: &str) -> Option<u32> {
    text.trim_end_matches(|c: char| !c.is_ascii_digit()).parse().ok()
}

/// Facts about the Secrets that the resource names.
#[derive(Default)]
struct Secrets {
    /// Keys of each Secret; `None`: Secrets may not be read.
    keys: Option<BTreeMap<String, BTreeSet<String>>>,
    /// Problems of certificates, by name of the Secret.
    unusable: BTreeMap<String, String>,
    /// Secrets that pods would mount although they belong to the operator.
    own: BTreeSet<String>,
    /// The certificates of listeners that brokers could use, by name of the Secret.
    chains: BTreeMap<String, ChainTexts>,
}

struct ChainTexts {
    chain: String,
    cas: String,
}

impl Secrets {
    /// Counts a certificate as unusable if it would lock out the clients of a listener that works.
    async fn check_listeners_in_use(
        &mut self,
        context: &Context,
        resource: &ProductionKafka,
        state: &ClusterState,
        existing: &[ExistingNode],
    ) -> Result<(), ReconcileError> {
        if self.chains.is_empty() {
            return Ok(());
        }

        let names = names_of(context, resource);
        let files = allowed(secrets::read(context, &names.namespace, &names.listener_files()).await)?.flatten();

        let objection = |listener: &Listener| {
            let secret = &listener.certificate.as_ref()?.secret_name;
            let brokers = existing.iter().filter(|node| node.broker);
            let in_use = ListenerInUse {
                record: state.observed.listeners.in_use(&listener.name, &listener.exposure)?,
                pod_hosts: brokers.map(|node| names.node(&node.pool, node.id).host).collect(),
                files: files.as_ref(),
            };
            let ChainTexts { chain, cas } = self.chains.get(secret)?;
            Some((
                secret.clone(),
                in_use.objection(OwnChain { chain, cas }, context.now())?,
            ))
        };
        self.unusable
            .extend(resource.spec.listeners.iter().filter_map(objection));
        Ok(())
    }
}

/// Reads the Secrets that listeners and pod templates name.
async fn read_named_secrets(
    context: &Context,
    resource: &ProductionKafka,
    key: &ClusterKey,
) -> Result<Secrets, ReconcileError> {
    let mut found = BTreeMap::new();
    let mut unusable = BTreeMap::new();
    let mut own = BTreeSet::new();
    let mut chains = BTreeMap::new();

    for named in resource.spec.listeners.iter().flat_map(listeners::named) {
        let name = named.secret;
        let read = secrets::read(context, &key.namespace, &name).await;
        let Some(data) = allowed(read)? else {
            return Ok(Secrets::default());
        };
        let Some(SecretData(data)) = data else { continue };

        if named.keys == listeners::CERTIFICATE {
            let text = |key: &str| data.get(key).map_or_default(String::as_str);
            if let Some(problem) = pki::own_certificate_problem(text("tls.crt"), text("tls.key"), context.now()) {
                unusable.insert(name.clone(), problem);
            } else {
                let texts = ChainTexts {
                    chain: text("tls.crt").to_owned(),
                    cas: text("ca.crt").to_owned(),
                };
                chains.insert(name.clone(), texts);
            }
        }
        found.insert(name, data.into_keys().collect());
    }

    let storage = resource.spec.tiered_storage.as_ref();
    let bucket_ca = storage.and_then(|storage| storage.ca_secret_name.as_deref());
    for name in pod_template::secrets(&resource.spec) {
        let read = request::get(context, &secrets::secret_key(&key.namespace, name)).await;
        let Some(object) = allowed(read)? else {
            return Ok(Secrets::default());
        };
        let Some(object) = object else { continue };

        if object
            .labels()
            .get(MANAGED_BY)
            .is_some_and(|manager| manager == OPERATOR)
        {
            own.insert(name.to_owned());
        }
        let SecretData(data) = SecretData::decoded(&object.data);
        if bucket_ca == Some(name)
            && let Some(text) = data.get(CA_KEY)
            && let Err(error) = pki::check_trusted_file(text)
        {
            unusable.insert(name.to_owned(), error.to_string());
        }
        found.insert(name.to_owned(), data.into_keys().collect());
    }

    Ok(Secrets {
        keys: Some(found),
        unusable,
        own,
        chains,
    })
}

/// The level that Kafka reported last or that the status has, unless the cluster state has a higher one.
fn metadata_version(
    resource: &ProductionKafka,
    kafka: Option<&KafkaSnapshot>,
    state: Option<&ClusterState>,
) -> Option<i32> {
    let features = kafka.and_then(|facts| facts.features.as_ref());
    let seen = features.and_then(|features| features.finalized.get(METADATA));
    let written = resource.status.as_ref().and_then(|status| status.metadata_version);
    let recorded = state.and_then(|state| state.observed.metadata_version);
    seen.map(|level| i32::from(*level)).or(written).max(recorded)
}

/// Returns `None` if the operator may not list StorageClasses.
async fn storage_classes(context: &Context) -> Result<Option<Vec<StorageClassFact>>, ReconcileError> {
    let api: Api<StorageClass> = Api::all(context.client.clone());
    let list = bounded("list", "StorageClass", "", "", api.list(&ListParams::default())).await;
    let Some(list) = allowed(list)? else { return Ok(None) };

    let fact = |class: &StorageClass| StorageClassFact {
        name: class.name_any(),
        expands: class.allow_volume_expansion.unwrap_or_default(),
        default: is_default(class),
        provisioner: class.provisioner.clone(),
        parameters: class.parameters.clone().unwrap_or_default(),
        vouched: class.annotations().get(encryption_at_rest::ANNOTATION).cloned(),
    };
    Ok(Some(list.items.iter().map(fact).collect()))
}

async fn existing(
    context: &Context,
    key: &ClusterKey,
    resource: &ProductionKafka,
) -> Result<Vec<ExistingNode>, ReconcileError> {
    let owner = resource.uid().unwrap_or_default();
    let api: Api<StatefulSet> = Api::namespaced(context.client.clone(), &key.namespace);
    let selector = of_cluster(&key.name);
    let list = bounded("list", "StatefulSet", &key.namespace, "", api.list_metadata(&selector)).await?;
    Ok(list.items.iter().filter_map(|set| existing_node(set, &owner)).collect())
}

fn existing_node(set: &PartialObjectMeta<StatefulSet>, owner: &str) -> Option<ExistingNode> {
    let labels = set.labels();
    Some(ExistingNode {
        id: labels.get(NODE_ID)?.parse().ok()?,
        pool: labels.get(POOL)?.clone(),
        broker: labels.contains_key(BROKER),
        owned: set.owner_references().iter().any(|reference| reference.uid == owner),
    })
}

fn is_default(class: &StorageClass) -> bool {
    let mut marks = DEFAULT_CLASS.iter().filter_map(|mark| class.annotations().get(*mark));
    marks.any(|value| value == "true")
}
