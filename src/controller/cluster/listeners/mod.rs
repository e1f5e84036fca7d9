//! Reads what Kubernetes has assigned to the listeners, and writes the routes and Secrets that they need.

mod node_addresses;
mod signing_keys;
mod tls_routes;

use super::snapshot::objects::ask_planner;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::{apply, request, secrets};
use jiff::Timestamp;
use kube::ResourceExt;
use kube::core::DynamicObject;
use productionkafka_decisions::model::{Cluster, Node, ObservedListeners};
use productionkafka_decisions::planner::cluster::listeners::addresses::{
    ListenerSnapshot, ServiceSnapshot, plan_addresses, services_to_read,
};
use productionkafka_decisions::planner::cluster::listeners::delegation_key::plan_delegation_key;
use productionkafka_decisions::planner::cluster::listeners::files::{has_unusable_secret, plan_files};
use productionkafka_decisions::planner::cluster::listeners::secret_action::SecretAction;
use productionkafka_decisions::planner::cluster::snapshot::objects::KubernetesView;
use productionkafka_decisions::render;
use productionkafka_decisions::render::labels::{MANAGED_BY, OPERATOR};
use productionkafka_decisions::render::{DesiredObject, ObjectKind};
use productionkafka_kafka_client::secret::SecretData;
use std::collections::{BTreeMap, BTreeSet};

/// What is remembered between reconciliations.
#[derive(Clone, Debug, Default)]
pub struct ListenerCache {
    /// The last result.
    pub addresses: ObservedListeners,
    snapshot: ListenerSnapshot,
    files_read_at: Timestamp,
    /// Secrets that this process has found empty or has emptied.
    empty_secrets: BTreeSet<String>,
    worker_nodes: node_addresses::BrokerPlacement,
    routes: tls_routes::RouteCache,
    signing_keys: signing_keys::KeyCache,
}

pub struct ListenerResult {
    pub addresses: Result<ObservedListeners, ReconcileError>,
    /// A Secret that the spec names can't be used. That is also known if another step has failed.
    pub has_unusable_secret: bool,
}

/// What to do with the Secret that has the brokers' files.
struct FilesUpdate {
    action: SecretAction,
    has_unusable_secret: bool,
}

/// Returns the addresses. A step that fails doesn't stop the others.
pub async fn ensure(context: &Context, view: KubernetesView<'_>, cache: &mut ListenerCache) -> ListenerResult {
    let services = cache.read_services(context, view).await;

    let update = cache.files(context, view).await;
    let has_unusable_secret = update.as_ref().is_ok_and(|update| update.has_unusable_secret);
    let files = async {
        cache
            .apply_secret_action(context, view.cluster, update?.action, render::listener_files_secret)
            .await
    };
    let files = files.await;

    let routes = tls_routes::ensure(context, view.cluster, view.state, &mut cache.routes).await;
    let key = async {
        let action = cache.delegation_key(context, view).await?;
        cache
            .apply_secret_action(context, view.cluster, action, render::delegation_secret)
            .await
    };
    let key = key.await;

    let addresses = async {
        cache.snapshot.accepted_routes = services.and(files).and(routes)?;
        key?;
        cache.next_addresses(context, view).await
    };
    ListenerResult {
        addresses: addresses.await,
        has_unusable_secret,
    }
}

pub struct ListenerForecast {
    pub addresses: ObservedListeners,
    /// Empty without the permission to read Secrets.
    pub secrets: Vec<DesiredObject>,
    pub routes: Vec<DynamicObject>,
}

/// The same without writes, for `plan`.
pub async fn observe(context: &Context, view: KubernetesView<'_>) -> Result<ListenerForecast, ReconcileError> {
    let mut cache = ListenerCache::default();
    cache.read_services(context, view).await?;
    request::allowed(cache.files(context, view).await)?;
    request::allowed(cache.delegation_key(context, view).await)?;

    let routes = tls_routes::list(context, view.cluster).await?;
    cache.snapshot.accepted_routes = routes
        .clone()
        .map(|live| tls_routes::compare(view.cluster, view.state, live).accepted);
    let addresses = cache.next_addresses(context, view).await?;

    let files = cache
        .snapshot
        .files
        .map(|data| render::listener_files_secret(view.cluster, &data.0));
    let key = cache
        .snapshot
        .delegation_key
        .map(|data| render::delegation_secret(view.cluster, &data.0));
    Ok(ListenerForecast {
        addresses,
        secrets: files.into_iter().chain(key).collect(),
        routes: routes.unwrap_or_default(),
    })
}

/// The watch has only the operator's Services, so one of somebody else is read in each reconciliation.
async fn read_aliases(
    context: &Context,
    cluster: &Cluster,
    snapshot: &mut ListenerSnapshot,
) -> Result<(), ReconcileError> {
    let mut free = BTreeSet::new();
    let mut lost = BTreeSet::new();
    for name in &cluster.bootstrap_aliases {
        let key = ObjectKey::new(ObjectKind::Service, &cluster.names.namespace, name);
        let is_watched = context
            .objects
            .child(&key)
            .is_some_and(|child| child.owner_uid.as_ref() == Some(&cluster.uid));
        let live = if is_watched {
            None
        } else {
            request::get(context, &key).await?
        };
        let Some(live) = live else {
            free.insert(name.clone());
            continue;
        };

        // Strimzi leaves our owner reference when it takes its Service back.
        let has_our_owner = live.owner_references().iter().any(|owner| owner.uid == cluster.uid);
        let has_other_manager = live.labels().get(MANAGED_BY).is_some_and(|manager| manager != OPERATOR);
        if has_our_owner && !has_other_manager {
            free.insert(name.clone());
        } else if has_our_owner || snapshot.free_aliases.contains(name) || snapshot.lost_aliases.contains(name) {
            lost.insert(name.clone());
        }
    }

    snapshot.free_aliases = free;
    snapshot.lost_aliases = lost;
    Ok(())
}

impl ListenerCache {
    /// What the brokers get for their listeners.
    pub(crate) const fn broker_files(&self) -> Option<&SecretData> {
        self.snapshot.files.as_ref()
    }

    /// A Service is only read again if the watch has reported another resourceVersion.
    async fn read_services(&mut self, context: &Context, view: KubernetesView<'_>) -> Result<(), ReconcileError> {
        let cluster = view.cluster;
        let nodes = cluster.nodes(view.state);
        let brokers: Vec<&Node<'_>> = nodes.iter().filter(|node| node.roles.broker).collect();
        self.snapshot.node_addresses = self
            .worker_nodes
            .read(context, cluster, &brokers, &view.watched.pods)
            .await?;

        let mut services = BTreeMap::new();
        for name in services_to_read(cluster, &brokers) {
            let key = ObjectKey::new(ObjectKind::Service, &cluster.names.namespace, &name);
            let version = context.objects.child(&key).map(|child| child.resource_version);
            let service = match self.snapshot.services.get(&name) {
                Some(known) if Some(&known.resource_version) == version.as_ref() => Some(known.clone()),
                _ => request::get(context, &key).await?.map(|object| ServiceSnapshot {
                    resource_version: object.metadata.resource_version.unwrap_or_default(),
                    body: object.data,
                }),
            };
            if let Some(service) = service {
                services.insert(name, service);
            }
        }
        self.snapshot.services = services;
        read_aliases(context, cluster, &mut self.snapshot).await
    }

    async fn files(&mut self, context: &Context, view: KubernetesView<'_>) -> Result<FilesUpdate, ReconcileError> {
        let known = self.snapshot.files.as_ref();
        let read_at = self.files_read_at;
        let plan = ask_planner(context, view.cluster, |live| plan_files(view, known, read_at, live)).await?;

        let files = plan.action.data();
        let is_unusable = plan.missing.is_some()
            && ask_planner(context, view.cluster, |live| has_unusable_secret(view, files, live)).await?;
        if let Some(warning) = plan.missing {
            tracing::warn!(cluster = %view.cluster.names.cluster, "{warning}");
        }

        self.snapshot.files = plan.action.data().cloned();
        self.files_read_at = plan.read_at;
        Ok(FilesUpdate {
            action: plan.action,
            has_unusable_secret: is_unusable,
        })
    }

    async fn delegation_key(
        &mut self,
        context: &Context,
        view: KubernetesView<'_>,
    ) -> Result<SecretAction, ReconcileError> {
        let known = self.snapshot.delegation_key.as_ref();
        let action = ask_planner(context, view.cluster, |live| plan_delegation_key(view, known, live)).await?;
        self.snapshot.delegation_key = action.data().cloned();
        Ok(action)
    }

    async fn next_addresses(
        &mut self,
        context: &Context,
        view: KubernetesView<'_>,
    ) -> Result<ObservedListeners, ReconcileError> {
        self.snapshot.signing_keys = self.signing_keys.read(context, view.cluster).await?;

        let snapshot = &self.snapshot;
        let before = &self.addresses;
        let plan = ask_planner(context, view.cluster, |live| {
            plan_addresses(view, snapshot, before, live)
        })
        .await?;
        self.snapshot.advertised = plan.advertised;
        Ok(plan.addresses)
    }

    async fn apply_secret_action(
        &mut self,
        context: &Context,
        cluster: &Cluster,
        action: SecretAction,
        render: fn(&Cluster, &BTreeMap<String, String>) -> DesiredObject,
    ) -> Result<(), ReconcileError> {
        match action {
            SecretAction::Keep => {}
            SecretAction::Write(data) => {
                let secret = render(cluster, &data.0);
                self.empty_secrets.remove(&secret.name);
                secrets::keep(context, &cluster.names, &secret.into()).await?;
            }
            SecretAction::Empty => {
                let namespace = &cluster.names.namespace;
                let empty = render(cluster, &BTreeMap::new());
                let name = empty.name.clone();

                if !self.empty_secrets.contains(&name)
                    && secrets::read(context, namespace, &name)
                        .await?
                        .is_some_and(|data| !data.0.is_empty())
                {
                    tracing::info!(name, "emptying a Secret that is no longer needed");
                    apply::unwatched(context, namespace, &empty.into()).await?;
                }
                self.empty_secrets.insert(name);
            }
        }
        Ok(())
    }
}
