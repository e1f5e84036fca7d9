//! Asks Kubernetes in a dry run whether it would create a pod of a workload. The answers are remembered for a while,
//! because a workload that waits is reconciled every few seconds.

use crate::controller::context::Context;
use crate::controller::resource::is_older;
use crate::error::ReconcileError;
use crate::k8s::pods::mounts;
use crate::k8s::pods::pod_dry_run::{self, Creator};
use crate::k8s::pods::pod_rejection::PodSource;
use crate::k8s::request::bounded;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Pod, PodTemplateSpec};
use kube::ResourceExt;
use kube::api::Api;
use kube::core::DynamicObject;
use productionkafka_api::{MOST_WORKERS, json};
use productionkafka_decisions::planner::cluster::rolling_update::pod_templates::TEMPLATE;
use productionkafka_decisions::render::hash_of;
use productionkafka_decisions::render::pods::workload::{Group, WorkloadObjects};
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;

const REHEARSAL_INTERVAL: Duration = Duration::from_secs(15);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Purpose {
    /// The pod replaces one that runs, and gets its share of a quota.
    Replacement,
    MissingPod,
}

pub struct Trial<'a> {
    pub workload: &'a WorkloadObjects,
    /// The StatefulSet that would create the pod.
    pub live: &'a DynamicObject,
    /// The StatefulSet with the pod template to try.
    pub tried: &'a Value,
    pub purpose: Purpose,
}

/// Recent answers and their times, by purpose and hash of the pod template.
#[derive(Default)]
pub struct Rehearsals(BTreeMap<(Purpose, String), (Option<String>, Timestamp)>);

impl Rehearsals {
    /// Why the pod couldn't start; `None` if nothing is in its way.
    pub async fn obstacle(&mut self, context: &Context, trial: Trial<'_>) -> Result<Option<String>, ReconcileError> {
        let now = context.now();
        self.0
            .retain(|_, (_, at)| !is_older(Some(*at), REHEARSAL_INTERVAL, now));

        let template = trial.tried.pointer(TEMPLATE).unwrap_or(&Value::Null);
        let key = (trial.purpose, hash_of(template.to_string().as_bytes()));
        if let Some((obstacle, _)) = self.0.get(&key) {
            return Ok(obstacle.clone());
        }

        let obstacle = Box::pin(rehearse(context, &trial, template)).await?;
        self.0.insert(key, (obstacle.clone(), now));
        Ok(obstacle)
    }
}

async fn rehearse(context: &Context, trial: &Trial<'_>, template: &Value) -> Result<Option<String>, ReconcileError> {
    let workload = trial.workload;
    let Group { namespace, name, .. } = &workload.group;
    let template: PodTemplateSpec = json::typed(template)
        .map_err(|error| ReconcileError::content("StatefulSet", namespace, name, error.to_string()))?;
    let source = PodSource::Workload {
        kind: workload.kind,
        has_template: workload.has_template,
    };
    let creator = Creator::of_stateful_set(namespace, name, trial.live.uid().unwrap_or_default(), source);

    if trial.purpose == Purpose::MissingPod {
        return pod_dry_run::refusal(context, creator, template, None).await;
    }

    // The workload's own settings are written together with the template.
    let settings: Vec<_> = workload.secret_settings.iter().chain([&workload.settings]).collect();
    if let Some(missing) = mounts::missing(context, namespace, &template, &settings).await? {
        return Ok(Some(missing));
    }
    let old_pod = first_to_restart(context, &workload.group).await?;
    let refusal = pod_dry_run::refusal(context, creator, template, old_pod.as_ref()).await?;
    Ok(refusal.map(|refusal| format!("Kubernetes rejects its new pod: {refusal}")))
}

/// A StatefulSet replaces the pod with the highest number first.
async fn first_to_restart(context: &Context, group: &Group) -> Result<Option<Pod>, ReconcileError> {
    let namespace = &group.namespace;
    let mut names = (0..MOST_WORKERS).rev().map(|number| group.pod(number));
    let Some(name) = names.find(|name| context.stores.pod(namespace, name).is_some()) else {
        return Ok(None);
    };

    let pods: Api<Pod> = Api::namespaced(context.client.clone(), namespace);
    bounded("get", "Pod", namespace, &name, pods.get_opt(&name)).await
}
