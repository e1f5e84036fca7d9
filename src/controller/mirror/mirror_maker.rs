//! The MirrorMaker workers of a mirror. The operator only runs them: the mirror's pod manages their connector.

use super::cache::MirrorCache;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::workload::{self, Pods, WorkloadCache};
use crate::error::ReconcileError;
use crate::k8s::secrets;
use kube::ResourceExt;
use productionkafka_api::{KafkaMirror, MirrorMaker};
use productionkafka_decisions::model::listeners::ports;
use productionkafka_decisions::model::validate::workers as validate;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::MirrorReason;
use productionkafka_decisions::render::mirror::WORKERS;
use productionkafka_decisions::render::pods::workload::Group;
use productionkafka_decisions::render::workers::mirror_maker::Logins;
use productionkafka_decisions::render::workers::{mirror_maker as render, objects};
use productionkafka_kafka_client::secret::SecretData;
use productionkafka_transfer::connect::Worker;
use productionkafka_transfer::mirror::settings::{self, WorkerSettings};

pub struct Input<'a> {
    pub mirror: &'a KafkaMirror,
    pub handle: &'a ClusterHandle,
    /// The credentials for the other cluster.
    pub source: &'a SecretData,
    /// This cluster is the primary one, so there's nothing to copy.
    pub is_idle: bool,
}

/// What the mirror's pod needs of its workers.
pub struct AppliedWorkers {
    /// `None` while the spec is rejected and there are no workers. The pod copies by itself then.
    pub settings: Option<WorkerSettings>,
    /// Why the workers don't run as the spec says. That must not block a takeover.
    pub problem: Option<ReadyState>,
}

/// Applies the workers, or deletes them if the mirror has none.
pub async fn apply(
    context: &Context,
    input: &Input<'_>,
    cached: &mut MirrorCache,
) -> Result<Option<AppliedWorkers>, ReconcileError> {
    let mirror = input.mirror;
    let ClusterHandle { cluster, state, .. } = input.handle;
    let group = render::group(mirror);
    let cache = &mut cached.mirror_maker;
    let Some(spec) = &mirror.spec.mirror_maker else {
        *cache = WorkloadCache::default();
        workload::delete(context, &group, &[group.tls_secret(), render::logins_secret(&group)]).await?;
        return Ok(None);
    };

    workload::certificate(context, cluster, &group, &mut cache.rest_certificate).await?;
    let leaf = cached.pod.client_certificate.as_ref();
    let certificate_files = leaf.map_or_default(|leaf| leaf.data.0.clone());
    let bootstrap = cluster.internal_bootstrap(state);
    let logins = Logins::new(&mirror.spec.source, &input.source.0, &bootstrap, &certificate_files);
    let problem = match &logins {
        Ok(logins) => Box::pin(apply_workers(context, input, spec, logins, cache)).await.err(),
        Err(key) => Some(ReadyState::refused(
            MirrorReason::SecretIncomplete,
            &format!("the Secret in spec.source.authentication has no key {key}: add it"),
        )),
    };

    let settings = WorkerSettings {
        workers: (0..spec.pods.replicas).map(|number| address(&group, number)).collect(),
        tls: WORKERS.into(),
        logins: logins.map_or_default(|logins| logins.references(&group)),
    };
    let workers_exist = workload::exists(context, &group);
    let is_rejected = problem.as_ref().is_some_and(ReadyState::is_refused);

    Ok(Some(AppliedWorkers {
        settings: (workers_exist || !is_rejected).then_some(settings),
        problem,
    }))
}

fn address(group: &Group, number: i32) -> Worker {
    let host = group.host(&group.pod(number));
    Worker {
        address: format!("{host}:{}", ports::CONNECT),
        host,
    }
}

async fn apply_workers(
    context: &Context,
    input: &Input<'_>,
    spec: &MirrorMaker,
    logins: &Logins,
    cache: &mut WorkloadCache,
) -> Result<(), ReadyState> {
    let ClusterHandle { cluster, state, .. } = input.handle;
    let prefix = settings::workers_prefix(&input.mirror.name_any());
    let mut desired = render::workers(input.mirror, spec, cluster, state, prefix);
    if input.is_idle {
        desired.replicas = 0;
    }

    let group = &desired.group;
    let names = validate::template_secrets(spec.pods.template.as_ref()).collect();
    workload::read_secrets(context, group, names, &mut cache.secrets).await?;
    let findings = validate::pods(&spec.version, &spec.pods, "spec.mirrorMaker", &cache.secrets.facts);
    if let Err(state) = ReadyState::check(&findings) {
        workload::keep_template(context, group, Some(desired.replicas), &cache.secrets).await?;
        return Err(state);
    }

    let secret = logins.secret(group);
    let mounted = format!("{} {}", cache.secrets.hash, secret.body);
    secrets::keep(context, &cluster.names, &secret.into()).await?;
    let certificate = workload::certificate(context, cluster, group, &mut cache.rest_certificate).await?;
    let credentials = certificate.credentials(&mounted);
    let wanted = objects(&desired, &context.settings.operator_image, &credentials);

    let pods = Pods::observe(context, group).await;
    workload::apply(context, &wanted, cache).await?;
    if input.is_idle {
        return Ok(());
    }
    workload::check_workers(context, &pods, &wanted, cache).await
}
