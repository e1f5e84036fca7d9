//! The pods of one backup or restore: validates them, applies them, and reads their reports.

use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::workload::{self, Pods, WorkloadCache};
use jiff::SignedDuration;
use kube::ResourceExt;
use productionkafka_api::{BackupPods, KafkaBackup, KafkaRestore};
use productionkafka_decisions::model::principals::{self, Names};
use productionkafka_decisions::model::validate::backup as validate;
use productionkafka_decisions::model::validate::findings::Findings;
use productionkafka_decisions::model::{Cluster, ClusterState, stars};
use productionkafka_decisions::planner::cluster::certificates::desired::of_helper;
use productionkafka_decisions::planner::ready_state::{self, ReadyState};
use productionkafka_decisions::planner::reasons::CommonReason;
use productionkafka_decisions::render::backup as render;
use productionkafka_decisions::render::backup::BackupInput;
use productionkafka_decisions::render::pods::workload::{Group, WorkloadObjects};
use productionkafka_transfer::backup::settings::{Request, Schedule, Settings, Task};
use serde::de::DeserializeOwned;

pub struct Workload<'a> {
    pub group: Group,
    /// Name of the `ProductionKafka`.
    pub cluster: &'a str,
    pub principal: Names,
    /// Without what belongs to the cluster: its uid and its brokers.
    pub settings: Settings,
    /// The spec of a backup, as JSON.
    spec: Option<String>,
    replicas: i32,
    pods: &'a BackupPods,
    /// Pods that exist run on as they are while the spec is rejected.
    accepted: Result<(), ReadyState>,
}

/// What is known of the pods.
pub struct Observation<R> {
    /// Succeeds if their objects are applied, none of them fails, and the reports could be read.
    pub running: Result<(), ReadyState>,
    /// By the number of the pod.
    pub reports: Vec<Option<R>>,
}

impl<R> From<ReadyState> for Observation<R> {
    fn from(state: ReadyState) -> Self {
        Self {
            running: Err(state),
            reports: Vec::new(),
        }
    }
}

fn accepted(resource: &impl ResourceExt, findings: &Findings) -> Result<(), ReadyState> {
    match ready_state::of_stub(resource) {
        Some(state) => Err(state),
        None => ReadyState::check(findings),
    }
}

impl<'a> Workload<'a> {
    pub fn of_backup(backup: &'a KafkaBackup) -> Self {
        let spec = &backup.spec;
        let mut findings = Findings::default();
        let interval = validate::interval(spec, &mut findings);
        let retention = validate::retention(spec, interval, &mut findings);
        let stars = stars::of_selection(&spec.topics, &spec.groups);
        let schedule = Schedule {
            interval,
            retention: spec.retention.is_some().then_some(retention),
            least_retention: None,
            pods: spec.replicas,
        };

        let settings = Settings {
            name: backup.name_any(),
            uid: backup.uid().unwrap_or_default(),
            generation: backup.metadata.generation.unwrap_or_default(),
            cluster_uid: String::new(),
            take_over_from: spec.take_over_from.clone(),
            bootstrap: Vec::new(),
            storage: spec.storage.clone(),
            topics: spec.topics.clone(),
            exclude_topics: spec.exclude_topics.clone(),
            groups: spec.groups.clone(),
            task: Task::Backup(schedule),
            has_tiered_storage: false,
        };

        Self {
            group: render::group(backup, "backup", &spec.cluster),
            cluster: &spec.cluster,
            principal: principals::BACKUP,
            settings,
            spec: serde_json::to_string(spec).ok(),
            replicas: spec.replicas,
            pods: &spec.pods,
            accepted: accepted(backup, &findings).and(ReadyState::check_stars(&stars)),
        }
    }

    /// For a backup with its last valid spec, which isn't validated again.
    pub fn of_last_valid(backup: &'a KafkaBackup, least_retention: Option<SignedDuration>) -> Self {
        let mut workload = Self::of_backup(backup);
        workload.accepted = Ok(());
        if let Task::Backup(schedule) = &mut workload.settings.task {
            schedule.least_retention = least_retention;
        }
        workload
    }

    pub fn of_restore(restore: &'a KafkaRestore) -> Self {
        let spec = &restore.spec;
        let mut findings = stars::of_selection(&spec.topics, &spec.groups);
        let request = Request {
            until: validate::until(spec, &mut findings),
            end_at_checkpoint: spec.end_at_checkpoint,
            accept_loss: spec.accept_loss.clone(),
            prefix: spec.prefix.clone().unwrap_or_default(),
            dry_run: spec.dry_run,
        };

        let settings = Settings {
            name: restore.name_any(),
            uid: restore.uid().unwrap_or_default(),
            generation: restore.metadata.generation.unwrap_or_default(),
            cluster_uid: String::new(),
            take_over_from: None,
            bootstrap: Vec::new(),
            storage: spec.storage.clone(),
            topics: spec.topics.clone(),
            exclude_topics: spec.exclude_topics.clone(),
            groups: spec.groups.clone(),
            task: Task::Restore(request),
            has_tiered_storage: false,
        };

        Self {
            group: render::group(restore, "restore", &spec.cluster),
            cluster: &spec.cluster,
            principal: principals::RESTORE,
            settings,
            spec: None,
            replicas: 1,
            pods: &spec.pods,
            accepted: accepted(restore, &findings),
        }
    }

    pub async fn reconcile<R: DeserializeOwned>(
        &self,
        context: &Context,
        handle: &ClusterHandle,
        cache: &mut WorkloadCache,
    ) -> Observation<R> {
        let running = self.apply_and_check(context, handle, cache).await;

        let mut reports = Vec::new();
        for pod in 0..self.replicas {
            match self.last_report(handle, pod).await {
                Ok(report) => reports.push(report),
                Err(why) => {
                    let message = format!("can't read the report of pod {}: {why}", self.group.pod(pod));
                    return running
                        .err()
                        .unwrap_or_else(|| ReadyState::waiting(CommonReason::Failed, &message))
                        .into();
                }
            }
        }

        Observation { running, reports }
    }

    /// `None` if the pod has never reported. The error says why the report can't be read.
    async fn last_report<R: DeserializeOwned>(&self, handle: &ClusterHandle, pod: i32) -> Result<Option<R>, String> {
        let value = handle.admin.last_value(self.settings.report_topic(pod)).await;
        let value = value.map_err(|error| error.explain())?;

        let report = value.map(|value| serde_json::from_slice(&value)).transpose();
        report.map_err(|error| format!("{:.200}; a newer version may have written it", error.to_string()))
    }

    async fn apply_and_check(
        &self,
        context: &Context,
        handle: &ClusterHandle,
        cache: &mut WorkloadCache,
    ) -> Result<(), ReadyState> {
        let applied = Box::pin(self.apply_objects(context, handle, cache)).await;
        let pods = Pods::observe(context, &self.group).await;
        let applied = applied?;

        if let Some(failure) = pods.failure() {
            return Err(ReadyState::waiting(CommonReason::PodFailed, &failure));
        }
        // The last report of a pod stays in Kafka after the pod is gone, so it doesn't prove that anything runs.
        workload::check_created(context, &applied, cache).await
    }

    pub async fn apply_objects(
        &self,
        context: &Context,
        handle: &ClusterHandle,
        cache: &mut WorkloadCache,
    ) -> Result<WorkloadObjects, ReadyState> {
        let group = &self.group;
        let storage = &self.settings.storage;

        self.accepted.clone()?;
        let secrets = validate::secrets(storage, self.pods).collect();
        workload::read_secrets(context, group, secrets, &mut cache.secrets).await?;
        ReadyState::check(&validate::pods(storage, self.pods, &cache.secrets.facts))?;

        let wanted = of_helper(&handle.cluster, self.principal.common_name(), &group.client_secret());
        let serial = workload::client_certificate(context, handle, group, &wanted, cache).await?;

        let image = &context.settings.operator_image;
        let objects = self.objects(&handle.cluster, &handle.state, image, &serial);
        workload::apply(context, &objects, cache).await?;
        Ok(objects)
    }

    /// `certificate`: its serial number.
    pub fn objects(
        &self,
        cluster: &Cluster,
        state: &ClusterState,
        operator_image: &str,
        certificate: &str,
    ) -> WorkloadObjects {
        let settings = Settings {
            cluster_uid: cluster.uid.clone(),
            bootstrap: cluster.internal_bootstrap(state),
            has_tiered_storage: matches!(self.settings.task, Task::Restore(_)) && cluster.has_tiered_storage(state),
            ..self.settings.clone()
        };

        render::objects(&BackupInput {
            group: &self.group,
            cluster,
            state,
            storage: &self.settings.storage,
            pods: self.pods,
            replicas: self.replicas,
            operator_image,
            settings: serde_json::to_string(&settings).unwrap_or_default(),
            spec: self.spec.as_deref(),
            certificate,
        })
    }

    /// The state while a pod hasn't reported on the current spec.
    pub fn starting(&self, pod: usize) -> ReadyState {
        let name = &self.group.name;
        ReadyState::waiting(
            CommonReason::Starting,
            &format!(
                "wait: pod {name}-{pod} hasn't reported yet; if this lasts, see its log and the events of StatefulSet \
                 {name}"
            ),
        )
    }
}
