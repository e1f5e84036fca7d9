//! The pods of a group of workers, as the watch has delivered them.

use crate::controller::context::Context;
use crate::controller::lost_pod;
use k8s_openapi::api::core::v1::ObjectReference;
use productionkafka_api::MOST_WORKERS;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::CommonReason;
use productionkafka_decisions::render::workers::Group;

#[derive(Default)]
pub struct Pods {
    pub all: Vec<KafkaPod>,
    /// Why a pod on a lost Kubernetes node can't be replaced.
    stuck: Option<String>,
}

impl Pods {
    /// Also replaces pods whose Kubernetes node is lost.
    pub async fn observe(context: &Context, group: &Group, owner: &ObjectReference) -> Self {
        let all: Vec<KafkaPod> = (0..MOST_WORKERS)
            .filter_map(|number| context.stores.pod(&group.namespace, &group.pod(number)))
            .collect();

        let mut stuck = None;
        for pod in &all {
            stuck = stuck.or(lost_pod::replace(context, owner, &pod.name).await);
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

    /// Succeeds if exactly this many workers are ready with this revision.
    pub fn check(&self, group: &Group, replicas: i32, revision: &str) -> Result<(), ReadyState> {
        let waiting = |reason: CommonReason, message: String| Err(ReadyState::waiting(reason, &message));
        if let Some(failure) = self.failure() {
            return waiting(CommonReason::WorkerFailed, failure);
        }

        let wanted: Vec<String> = (0..replicas).map(|number| group.pod(number)).collect();
        if let Some(name) = wanted.iter().find(|name| self.all.iter().all(|pod| pod.name != **name)) {
            let set = &group.name;
            return waiting(
                CommonReason::WorkersNotReady,
                format!(
                    "wait: Kubernetes hasn't created pod {name}; if this lasts, see the events of StatefulSet {set}"
                ),
            );
        }

        if let Some(KafkaPod { name, .. }) = self.all.iter().find(|pod| !pod.ready && !pod.terminating) {
            return waiting(
                CommonReason::WorkersNotReady,
                format!("wait: worker {name} isn't ready; if this lasts, see its log"),
            );
        }

        let is_outdated = |pod: &&KafkaPod| {
            pod.terminating || pod.revision.as_deref() != Some(revision) || !wanted.contains(&pod.name)
        };
        match self.all.iter().rfind(is_outdated) {
            Some(KafkaPod { name, .. }) => waiting(
                CommonReason::Updating,
                format!("wait: worker {name} is being restarted or removed"),
            ),
            None => Ok(()),
        }
    }
}
