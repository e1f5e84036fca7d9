//! The pods of a workload, as the watch has delivered them, and why one is missing.

use super::cache::WorkloadCache;
use super::lost_pod;
use super::objects::live_set;
use super::rehearsal::{Purpose, Trial};
use crate::controller::context::Context;
use crate::controller::resource::is_older;
use productionkafka_api::MOST_WORKERS;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::{CommonReason, MirrorReason, Reason};
use productionkafka_decisions::render::pods::workload::{Group, WorkloadKind, WorkloadObjects};
use productionkafka_transfer::connect::Config;
use std::time::Duration;

/// A StatefulSet replaces a pod within this time, unless Kubernetes rejects the new one.
const POD_CREATION_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Default)]
pub struct Pods {
    pub all: Vec<KafkaPod>,
    /// Why a pod on a lost Kubernetes node can't be replaced.
    pub stuck: Option<String>,
}

impl Pods {
    /// Also replaces pods whose Kubernetes node is lost.
    pub async fn observe(context: &Context, group: &Group) -> Self {
        let all: Vec<KafkaPod> = (0..MOST_WORKERS)
            .filter_map(|number| context.stores.pod(&group.namespace, &group.pod(number)))
            .collect();

        let mut stuck = None;
        for pod in &all {
            stuck = stuck.or(lost_pod::replace(context, group, pod).await);
        }

        Self { all, stuck }
    }

    pub fn ready(&self) -> impl Iterator<Item = &KafkaPod> {
        self.all.iter().filter(|pod| pod.ready && !pod.terminating)
    }

    /// Why a pod doesn't run.
    pub fn failure(&self) -> Option<String> {
        let failure = |pod: &KafkaPod| {
            if pod.ready {
                return None;
            }
            Some(format!("pod {}: {}", pod.name, pod.trouble.as_ref()?))
        };
        self.stuck.clone().or_else(|| self.all.iter().find_map(failure))
    }
}

/// Succeeds if all pods exist. If one is missing for long, a dry run shows whether Kubernetes rejects it.
pub async fn check_created(
    context: &Context,
    applied: &WorkloadObjects,
    cache: &mut WorkloadCache,
) -> Result<(), ReadyState> {
    check_first(context, applied, applied.replicas, cache).await
}

/// The same for the first `count` pods.
pub async fn check_first(
    context: &Context,
    applied: &WorkloadObjects,
    count: i32,
    cache: &mut WorkloadCache,
) -> Result<(), ReadyState> {
    let group = &applied.group;
    let mut pods = (0..count).map(|number| group.pod(number));
    let Some(pod) = pods.find(|pod| context.stores.pod(&group.namespace, pod).is_none()) else {
        cache.missing_since = None;
        return Ok(());
    };

    let (failed, starting): (Reason, Reason) = match applied.kind {
        WorkloadKind::Mirror => (MirrorReason::PodNotRunning.into(), MirrorReason::PodNotRunning.into()),
        WorkloadKind::Backup => (CommonReason::PodFailed.into(), CommonReason::Starting.into()),
        WorkloadKind::Connect | WorkloadKind::MirrorMaker => {
            (CommonReason::WorkerFailed.into(), CommonReason::WorkersNotReady.into())
        }
    };

    let since = *cache.missing_since.get_or_insert(context.now());
    if is_older(Some(since), POD_CREATION_TIMEOUT, context.now())
        && let Some(live) = live_set(context, group).await?
    {
        let trial = Trial {
            workload: applied,
            live: &live,
            tried: &live.data,
            purpose: Purpose::MissingPod,
        };
        if let Some(refusal) = cache.rehearsals.obstacle(context, trial).await? {
            let message = format!("Kubernetes doesn't create pod {pod}: {refusal}");
            return Err(ReadyState::waiting(failed, &message));
        }
    }

    let set = &group.name;
    let message =
        format!("wait: Kubernetes hasn't created pod {pod}; if this lasts, see the events of StatefulSet {set}");
    Err(ReadyState::waiting(starting, &message))
}

/// Succeeds if exactly the applied number of workers is ready, with the applied revision.
pub async fn check_workers(
    context: &Context,
    pods: &Pods,
    applied: &WorkloadObjects,
    cache: &mut WorkloadCache,
) -> Result<(), ReadyState> {
    let waiting = |reason: CommonReason, message: String| Err(ReadyState::waiting(reason, &message));
    if let Some(failure) = pods.failure() {
        // It ends with the worker's log, which may quote a Secret.
        let failure = cache.secrets.redact(&failure, &Config([].into()));
        return waiting(CommonReason::WorkerFailed, failure);
    }
    check_created(context, applied, cache).await?;

    let wanted: Vec<String> = (0..applied.replicas).map(|number| applied.group.pod(number)).collect();
    let is_ready = |name: &&String| {
        pods.all
            .iter()
            .any(|pod| pod.name == **name && (pod.ready || pod.terminating))
    };
    if let Some(name) = wanted.iter().find(|name| !is_ready(name)) {
        return waiting(
            CommonReason::WorkersNotReady,
            format!("wait: worker {name} isn't ready; if this lasts, see its log"),
        );
    }

    let is_outdated = |pod: &&KafkaPod| {
        pod.terminating || pod.revision.as_ref() != Some(&applied.revision) || !wanted.contains(&pod.name)
    };
    match pods.all.iter().rfind(is_outdated) {
        Some(KafkaPod { name, .. }) => waiting(
            CommonReason::Updating,
            format!("wait: worker {name} is being restarted or removed"),
        ),
        None => Ok(()),
    }
}
