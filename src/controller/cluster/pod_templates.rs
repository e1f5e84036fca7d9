//! Writes the pod templates of StatefulSets when `planner::cluster::rolling_update` allows it, and restarts their pods.

use super::render_cache::RenderedCluster;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::{ObjectKey, local_hash};
use crate::k8s::apply::{self, HashedObject};
use crate::k8s::pods::eviction::{self, Removal, RemovalMethod};
use crate::k8s::request;
use kube::core::DynamicObject;
use productionkafka_api::ProductionKafkaStatus;
use productionkafka_decisions::model::ClusterState;
use productionkafka_decisions::model::state::observed_state::CarriedRevision;
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::rolling_update::carried_revisions::{
    NodeObjects, carried, comparable_status, config_map_of, confirmed_revision, may_be_carried,
};
use productionkafka_decisions::planner::cluster::rolling_update::pod_templates::{
    RestartOrder, TemplateUpdate, restart_order, revision, update_of, with_template_of,
};
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::render::{DesiredObject, ObjectKind};

/// The cluster state in which pods keep the revisions that another version of the operator has given them. `None`: there
/// is none to add. It writes nothing, and reads only the nodes whose revision has changed without an edit of the spec.
pub async fn with_carried_revisions(
    context: &Context,
    rendered: &RenderedCluster,
    status: Option<&ProductionKafkaStatus>,
    pods: &[KafkaPod],
    is_stored_spec: bool,
) -> Result<Option<ClusterState>, ReconcileError> {
    let Some(status) = comparable_status(status, rendered.cluster.generation, is_stored_spec) else {
        return Ok(None);
    };

    let mut work = Vec::new();
    for node in rendered.cluster.nodes(&rendered.state) {
        let set = &node.names.stateful_set;
        if let Some(confirmed) = confirmed_revision(status, node.id, pods)
            && rendered.revisions.get(set).is_some_and(|wanted| wanted != confirmed)
        {
            let set = set.clone();
            let id = node.id;
            work.push(async move { Ok((id, carried_revision(context, rendered, &set, confirmed).await?)) });
        }
    }

    let results = apply::run_concurrently(work).await?.into_iter();
    let found: Vec<_> = results.filter_map(|(id, revision)| Some((id, revision?))).collect();
    if found.is_empty() {
        return Ok(None);
    }

    let mut state = rendered.state.clone();
    let revisions = &mut state.observed.carried_revisions;
    revisions.retain(|id, _| rendered.state.disks.contains_key(id));
    revisions.extend(found);
    Ok(Some(state))
}

async fn carried_revision(
    context: &Context,
    rendered: &RenderedCluster,
    set: &str,
    confirmed: &str,
) -> Result<Option<CarriedRevision>, ReconcileError> {
    let key = |kind, name: &str| ObjectKey::new(kind, &rendered.cluster.names.namespace, name);
    let wanted = |kind, name: &str| {
        let object = rendered
            .children()
            .find(|object| object.kind == kind && object.name == name);
        object.map(HashedObject::object).transpose()
    };

    let live_set = request::get(context, &key(ObjectKind::StatefulSet, set)).await?;
    let (Some(live_set), Some(wanted_set)) = (live_set, wanted(ObjectKind::StatefulSet, set)?) else {
        return Ok(None);
    };
    let (Some(live_name), Some(wanted_name)) = (config_map_of(&live_set.data), config_map_of(&wanted_set.body)) else {
        return Ok(None);
    };
    if !may_be_carried(confirmed, &live_set.data, &wanted_set.body) {
        return Ok(None);
    }

    let live_files = request::get(context, &key(ObjectKind::ConfigMap, live_name)).await?;
    let (Some(live_files), Some(wanted_files)) = (live_files, wanted(ObjectKind::ConfigMap, wanted_name)?) else {
        return Ok(None);
    };

    let live = NodeObjects {
        set: &live_set.data,
        config_map: &live_files.data,
    };
    let wanted = NodeObjects {
        set: &wanted_set.body,
        config_map: &wanted_files.body,
    };
    Ok(carried(confirmed, &live, &wanted))
}

/// Applies the StatefulSets. Those whose template has to wait keep the one that they have.
pub async fn apply(context: &Context, input: &BaseInput<'_>, sets: &[&HashedObject]) -> Result<(), ReconcileError> {
    let nodes = input.nodes();
    let work = sets.iter().filter_map(|desired| {
        let node = nodes.iter().find(|node| node.names.stateful_set == desired.name);
        let update = node.map_or(TemplateUpdate::AtOnce, |node| update_of(input, node));
        let key = desired.key(&input.cluster.names.namespace);

        // No watch event reports that a pod can't be created, so the StatefulSet is read each time.
        let is_missing = matches!(update, TemplateUpdate::Missing { .. });
        let is_waiting = !is_missing && apply::is_settled(context, &key, mark(desired, &update));
        let is_settled = is_waiting || apply::is_settled(context, &key, desired.hash);
        (!is_settled).then(|| apply_template(context, key, desired, update))
    });

    apply::run_concurrently(work.collect()).await?;
    Ok(())
}

/// The hash that the applied-object cache stores for a StatefulSet whose template waits.
fn mark(desired: &HashedObject, update: &TemplateUpdate) -> u64 {
    local_hash((desired.hash, update))
}

async fn apply_template(
    context: &Context,
    key: ObjectKey,
    desired: &HashedObject,
    update: TemplateUpdate,
) -> Result<(), ReconcileError> {
    let live = request::get(context, &key).await?;
    let object = desired.object()?;

    let kept = live.as_ref().filter(|live| update.keeps(live, &object));
    let (child, mark) = match kept {
        Some(live) => (with_template_of(live, &object), mark(desired, &update)),
        None => (object, desired.hash),
    };

    let comparison = apply::compared(&key, live, &child)?;
    apply::settle(context, key, comparison, mark).await?;
    Ok(())
}

/// Restarts one node: applies the new pod template to its StatefulSet and removes its pod. The intent must be in the
/// status already.
///
/// A node that has to wait must keep its current template, because its pod may crash in the meantime. So this first
/// checks with a dry run whether Kubernetes would evict the pod. If the operator stops between the two writes, the next
/// reconciliation finds the node in `status.rollout.current` and continues.
pub struct NodeRestart<'a> {
    pub context: &'a Context,
    pub namespace: &'a str,
    /// The desired StatefulSet; `None` if the pod is recreated from the existing template.
    pub set: Option<&'a HashedObject>,
    pub pod: &'a str,
    pub uid: &'a str,
    pub evict: bool,
    pub is_repair: bool,
    /// Replaces the pod's own grace period.
    pub grace_seconds: Option<u32>,
}

impl NodeRestart<'_> {
    /// Returns the reason if Kubernetes refuses to remove the pod now.
    pub async fn execute(&self) -> Result<Option<String>, ReconcileError> {
        let change = match self.set {
            Some(set) => Change::of(self.context, self.namespace, set).await?,
            None => None,
        };
        let method = if self.evict {
            RemovalMethod::Evict
        } else {
            RemovalMethod::Delete
        };

        let order = change
            .as_ref()
            .and_then(|change| restart_order(&change.live, &change.object, self.is_repair));
        match order.zip(change) {
            None => Ok(self.remove(method).await?.refusal()),
            Some((RestartOrder::TemplateFirst, change)) => self.template_first(&change, method).await,
            Some((RestartOrder::PodFirst, change)) => {
                let removal = self.remove(method).await?;
                if matches!(removal, Removal::Done) {
                    change.apply().await?;
                }
                Ok(removal.refusal())
            }
        }
    }

    async fn template_first(
        &self,
        change: &Change<'_>,
        method: RemovalMethod,
    ) -> Result<Option<String>, ReconcileError> {
        if self.evict {
            // A webhook may not support dry runs. In that case only the eviction itself shows the answer.
            match self.remove(RemovalMethod::DryRun).await {
                Ok(Removal::Done) | Err(ReconcileError::Kubernetes { .. }) => {}
                Ok(other) => return Ok(other.refusal()),
                Err(error) => return Err(error),
            }
        }

        change.apply().await?;
        let refusal = self.remove(method).await?.refusal();
        if refusal.is_some() {
            change.revert().await?;
        }
        Ok(refusal)
    }

    async fn remove(&self, method: RemovalMethod) -> Result<Removal, ReconcileError> {
        let pod = eviction::PodReference {
            namespace: self.namespace,
            name: self.pod,
            uid: self.uid,
        };
        eviction::evict_or_delete(self.context, pod, method, self.grace_seconds).await
    }
}

/// A pod template that is applied when its node is restarted.
struct Change<'a> {
    context: &'a Context,
    key: ObjectKey,
    live: DynamicObject,
    desired: &'a HashedObject,
    object: DesiredObject,
}

impl<'a> Change<'a> {
    /// Reads the StatefulSet live. Returns `None` if it doesn't exist.
    async fn of(
        context: &'a Context,
        namespace: &str,
        desired: &'a HashedObject,
    ) -> Result<Option<Self>, ReconcileError> {
        let key = desired.key(namespace);
        let live = request::get(context, &key).await?;
        let object = desired.object()?;
        Ok(live.map(|live| Self {
            context,
            key,
            live,
            desired,
            object,
        }))
    }

    async fn apply(&self) -> Result<(), ReconcileError> {
        self.write(&self.object, self.desired.hash).await
    }

    /// Restores the template that the pod runs, because the pod isn't restarted after all.
    async fn revert(&self) -> Result<(), ReconcileError> {
        let runs = revision(&self.live.data).unwrap_or_default().to_owned();
        let child = with_template_of(&self.live, &self.object);
        self.write(&child, mark(self.desired, &TemplateUpdate::InTurn { runs }))
            .await
    }

    async fn write(&self, child: &DesiredObject, mark: u64) -> Result<(), ReconcileError> {
        let comparison = apply::Comparison {
            live: None,
            ..apply::compared(&self.key, Some(self.live.clone()), child)?
        };
        apply::settle(self.context, self.key.clone(), comparison, mark).await?;
        Ok(())
    }
}
